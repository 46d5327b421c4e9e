#!/usr/bin/env bats
# Uploads during failures: Kubo is down, slow or full, or pinfs is killed.
# bats file_tags=asan,btrfs-release
load lib/common
load lib/http

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_start
	pinfs_init "$C"
	pinfs_start "$M" "$C"
}

setup() {
	skip_without_kubo
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	exec 4>&-
	journey_log
}

# upload_begin: uploads the file `first`, and another one that the test writes to descriptor 4. The reply is in `answer`.
upload_begin() {
	echo "first of $BATS_TEST_NUMBER" >first
	mkfifo rest
	curl -s -F file=@first -F file=@rest "$(api_url)/add?cid-version=1" >answer 4>&- 3>&- &
	client=$!
	exec 4>rest
	head -c 100000 /dev/zero >&4
	cid=$(cid_of "$(cat first)"$'\n')
}

# recorded: pinfs has recorded that Kubo pins something for an upload.
recorded() {
	ls "$M"/status/[Qb]*.json
}

failed_with() {
	jq -e --arg text "$1" '.code == 500 and (.message | contains($text))' answer
}

# answered: there is a reply. Sends more of the body, because curl reads replies only between two pieces.
answered() {
	head -c 200000 /dev/zero >&4 || true
	[ -s answer ]
}

@test "after a kill of pinfs, the next start removes the pins of unfinished uploads from Kubo" {
	upload_begin
	wait_for 10 kubo_pinned "$cid"
	wait_for 10 recorded
	pinfs_kill9 "$M"
	exec 4>&-
	wait "$client" && false
	kubo_pinned "$cid"
	pinfs_start "$M" "$C"
	wait_for 20 fails kubo_pinned "$cid"
	[ -z "$(ls "$M/pins")" ]
}

# name_in_kubo CID: the name of its recursive pin; fails if there is none.
name_in_kubo() {
	kubo_rpc "pin/ls?arg=$1&type=recursive&names=true" | jq -er '.Keys[].Name'
}

still_mine() {
	[ "$(name_in_kubo "$cid")" = mine ]
}

# pinned_before: a user has pinned the content of the file `first` in Kubo.
pinned_before() {
	echo "first of $BATS_TEST_NUMBER" >first
	cid=$(kubo_rpc 'add?cid-version=1&pin-name=mine' -F file=@first | jq -r .Hash)
	still_mine
}

@test "an interrupted upload leaves a pin that a user has made in Kubo" {
	pinned_before
	upload_begin
	wait_for 10 recorded
	kill "$client"
	stays 4 still_mine
	wait_for 10 fails recorded
}

@test "a CAR file is added without a pin, and leaves a pin that a user has made in Kubo" {
	pinned_before
	kubo_rpc "dag/export?arg=$cid" >first.car
	api POST '/add?format=car&no-pin=true' -F file=@first.car | jq -e --arg cid "$cid" '.cid == $cid'
	stays 4 still_mine
	kubo_rpc "pin/rm?arg=$cid"
	api POST '/add?format=car&no-pin=true' -F file=@first.car | jq -e --arg cid "$cid" '.cid == $cid'
	stays 1 fails kubo_pinned "$cid"
}

# uploads_are N: Kubo is adding content for N requests.
uploads_are() {
	[ "$(kubo_rpc diag/cmds | jq 'map(select(.Active and .Command == "add")) | length')" = "$1" ]
}

@test "an interrupted upload does not unpin content that another client is uploading" {
	upload_begin
	mkfifo more
	curl -s -F file=@first -F file=@more "$(api_url)/add?cid-version=1" 4>&- 3>&- &
	exec 5>"more"
	wait_for 10 uploads_are 2
	wait_for 10 kubo_pinned "$cid"
	kill $!
	exec 5>&-
	wait_for 10 uploads_are 1
	stays 3 kubo_pinned "$cid"
	exec 4>&-
	wait "$client"
	rm "$M/pins/$cid.json"
	wait_for 20 fails kubo_pinned "$cid" recursive
	rm "$M"/pins/*
}

@test "a client may pause for longer than idle_timeout" {
	pinfs_stop "$M"
	CLUSTER_RESTAPI_IDLETIMEOUT=${PINFS_SLOW}s pinfs_start "$M" "$C"
	jq -e --arg idle "${PINFS_SLOW}s" '.api.restapi.idle_timeout == $idle' "$M/config/service.json"
	upload_begin
	stays $((PINFS_SLOW + 2)) alive "$client"
	exec 4>&-
	wait "$client"
	jq -se 'map(.name) == ["first", "rest"]' answer
	rm "$M"/pins/*
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
}

progress_shown() {
	head -c 1M /dev/zero >&4
	grep '"cid":null,"bytes":' answer
}

# reports_progress URL: during an upload to that address.
reports_progress() {
	mkfifo rest
	curl -ksN -F file=@rest "$1/add?cid-version=1&progress=true" >answer 4>&- 3>&- &
	client=$!
	exec 4>rest
	wait_for 10 progress_shown
	exec 4>&-
	wait "$client"
	cid=$(tail -n 1 answer | jq -r .cid)
	rm "$M/pins/$cid.json"
	jq -e --arg id "$(jq -r .id "$M/peers/self")" 'select(.cid).allocations == [$id]' answer
}

@test "progress is reported during the upload, and the root CID at its end" {
	reports_progress "$(api_url)"
}

most_memory() {
	awk '/VmHWM/ { print $2 }' "/proc/$(pid_of "$M")/status"
}

# stalled: the client has sent more than 1 MB, and nothing since the last call.
stalled() {
	local before=${sent:-0}
	sent=$(awk '/rchar/ { print $2 }' "/proc/$client/io")
	[ "$sent" -gt 1000000 ] && [ "$sent" = "$before" ]
}

@test "a slow Kubo slows the client down, and pinfs needs no more memory" {
	local allowed_kb=16000
	! has_sanitizer || allowed_kb=48000 # It keeps freed memory and stack frames.
	truncate -s 300M large
	before=$(most_memory)
	kill -STOP "$(cat "$BATS_FILE_TMPDIR/kubo.pid")"
	curl -s -F file=@large "$(api_url)/add?cid-version=1&no-pin=true" >answer 3>&- &
	client=$!
	wait_for 10 stalled
	[ "$sent" -lt 300000000 ]
	kill -CONT "$(cat "$BATS_FILE_TMPDIR/kubo.pid")"
	wait "$client"
	jq -e '.size > 300000000' answer
	[ "$(most_memory)" -lt $((before + allowed_kb)) ]
}

@test "if Kubo dies during an upload, the client gets an error at once, and nothing is pinned" {
	upload_begin
	wait_for 10 kubo_pinned "$cid"
	kubo_kill9
	wait_for 10 answered
	failed_with "127.0.0.1:$kubo_port"
	api POST /add -F file=@first >answer
	failed_with "connection refused"
	kubo_start
	wait_for 30 fails kubo_pinned "$cid"
	[ -z "$(ls "$M/pins")" ]
}

@test "a client that is refused during its upload can send on while it reads the reply" {
	python3 - "$(api_url)" <<-'END' >answer
		import socket, sys, urllib.parse

		url = urllib.parse.urlsplit(sys.argv[1])
		s = socket.create_connection((url.hostname, url.port), 10)

		def send(text):
		    s.sendall(b"%x\r\n%s\r\n" % (len(text), text))

		s.sendall(b"POST /add?format=car HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n"
		          b"Content-Type: multipart/form-data; boundary=x\r\n\r\n")
		send(b'--x\r\nContent-Disposition: form-data; name="file"; filename="a"\r\n'
		     b"Content-Type: application/x-directory\r\n\r\n\r\n")
		reply = b""
		while piece := s.recv(10000):
		    reply += piece
		for _ in range(100):
		    send(b"\r\nmore")
		print(reply.partition(b"\r\n\r\n")[2].decode())
	END
	failed_with "not of type file"
}

@test "a peer in follower mode refuses uploads" {
	pinfs_stop "$M"
	CLUSTER_FOLLOWERMODE=true pinfs_start "$M" "$C"
	api POST /add -F file=@"$C/service.json" >answer
	failed_with "follower mode"
	pinfs_stop "$M"
	pinfs_start "$M" "$C"
}

# only_pinned CID...: Kubo has no other recursive pins.
only_pinned() {
	[ "$(kubo_rpc 'pin/ls?type=recursive' | jq -r '.Keys | keys[]' | sort)" = "$(printf '%s\n' "$@" | sort)" ]
}

# unpins_are N: pinfs has recorded so many CIDs that Kubo has to unpin, now or later.
unpins_are() {
	jq -e ".unpins == $1" "$M/status/summary"
}

@test "with unpin_disable, uploads leave nothing pinned in Kubo but their content" {
	wait_for 20 unpins_are 0
	pinfs_stop "$M"
	mapfile -t before < <(kubo_rpc 'pin/ls?type=recursive' | jq -r '.Keys | keys[]')
	config_set "$C" '.ipfs_connector.ipfshttp.unpin_disable = true'
	pinfs_start "$M" "$C"
	echo "first of $BATS_TEST_NUMBER" >first
	cid=$(api POST '/add?cid-version=1' -F file=@first | jq -r .cid)
	wait_for 10 only_pinned "${before[@]}" "$cid"
	wait_for 10 unpins_are 0
	upload_begin
	wait_for 10 unpins_are 1
	kill "$client"
	wait_for 10 unpins_are 0
	only_pinned "${before[@]}" "$cid"
	rm "$M/pins/$cid.json"
	pinfs_stop "$M"
	config_set "$C" '.ipfs_connector.ipfshttp.unpin_disable = false'
	pinfs_start "$M" "$C"
}

# uploads_until_end PID: while that process runs, uploads files, whose names are numbers.
uploads_until_end() {
	local n=0
	while alive "$1"; do
		n=$((n + 1))
		echo "$BATS_TEST_NUMBER $n" | api POST '/add?cid-version=1' -F "file=@-;filename=$n" || return
	done
}

@test "an upload that ends during an import waits for it, and is pinned then" {
	dump_lines 30000 >dump
	allow_all
	import_dump dump 3>&- &
	uploads_until_end $! >answers
	jq -se 'length > 0 and all(.name and .cid)' answers
	[ -e "$M/pins/$(tail -n 1 answers | jq -r .cid).json" ]
}

@test "over TLS, progress and errors are reported during the upload, too" {
	pinfs_stop "$M"
	openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -keyout "$C/key.pem" \
		-out "$C/cert.pem" 2>/dev/null
	config_set "$C" '.api.restapi |= (.ssl_key_file = "key.pem" | .ssl_cert_file = "cert.pem")'
	pinfs_start "$M" "$C"
	url=$(api_url)
	reports_progress "https${url#http}"
	head -c 100M /dev/zero |
		curl -ks --limit-rate $((10240 / PINFS_SLOW))K -m $((5 * PINFS_SLOW)) -F file=@- \
			"https${url#http}/add?replication-min=5&replication-max=5" >answer
	failed_with "not enough peers"
	pinfs_stop "$M"
	config_set "$C" '.api.restapi |= del(.ssl_key_file, .ssl_cert_file)'
	pinfs_start "$M" "$C"
}

# bats test_tags=root
@test "if Kubo's disk is full, the client gets an error, and nothing is pinned" {
	kubo_stop
	small_disk_mount "$IPFS_PATH/blocks" 36m || skip "no file systems can be mounted here"
	kubo_start
	head -c 60M /dev/urandom >large
	api POST "/add?cid-version=1" -F file=@large >answer
	failed_with "no space left on device"
	[ -z "$(ls "$M/pins")" ]
}

@test "an upload may have options of Kubo that ask for nothing else than what it does" {
	echo "$BATS_TEST_NAME" >file
	cid=$(cid_of "$BATS_TEST_NAME"$'\n')
	api POST '/add?cid-version=1&pin=false&no-pin=true' -F file=@file | jq -e --arg cid "$cid" '.cid == $cid'
	[ ! -e "$M/pins/$cid.json" ]
	api POST '/add?cid-version=1&pin=true&quiet&only-hash=false&timestamp=1' -F file=@file |
		jq -e --arg cid "$cid" '.cid == $cid'
	rm "$M/pins/$cid.json"
}

# bats test_tags=extended
@test "no garbage collection deletes a block of a complete CAR file" {
	python3 "$BATS_TEST_DIRNAME/lib/car-part.py" 4000 1 4000 >tree.car
	while [ ! -e answer ]; do kubo_rpc repo/gc >/dev/null || true; done 3>&- &
	api POST '/add?format=car' -m 120 -F file=@tree.car >reply || true
	mv reply answer
	wait $!
	cid=$(jq -er .cid answer)
	kubo_pinned "$cid" recursive
	kubo_rpc "refs?recursive=true&arg=$cid" -m $((120 * PINFS_SLOW)) >refs
	[ "$(grep -c '"Err":""' refs)" = 4000 ]
	rm "$M/pins/$cid.json"
}
