#!/usr/bin/env bats
# Several users of one mount: text written by one cannot deceive the others, and refusals of one
# user neither appear to others nor displace theirs.
# bats file_tags=root
load lib/common

writers=70002
esc=$'\e'

setup_file() {
	journey_begin
	setpriv --reuid 65534 true 2>/dev/null || return 0
	pinfs_init "$C"
	# Other users must be able to reach the mount point.
	chmod a+x "$BATS_RUN_TMPDIR" "${BATS_FILE_TMPDIR%/*}" "$BATS_FILE_TMPDIR"
	pinfs_start "$M" "$C" -o "allow_other,write=$writers"
}

setup() {
	setpriv --reuid 65534 true 2>/dev/null || skip "there is only one user here"
	cid=$(cid_of "$BATS_TEST_NAME")
	pin=$M/pins/$cid.json
}

teardown() {
	journey_log
	[ -z "${kubo_pid:-}" ] || stop_pid "$kubo_pid"
}

# user ID CMD...: runs CMD as this user, in the group of -o write=.
user() {
	setpriv --reuid "$1" --regid "$1" --groups "$writers" -- "${@:2}"
}

# refuse_user ID N: causes N different refusals of that user.
refuse_user() {
	# shellcheck disable=SC2016 # of the other shell
	user "$1" bash -c 'for ((i = 0; i < $2; i++)); do echo "{\"x$i\":1}" >"$1"; done' - "$pin" "$2" \
		2>/dev/null || true
}

# kubo_says CODE BODY: starts a fake Kubo that answers every call with this.
kubo_says() {
	python3 - "$kubo_port" "$1" "$2" <<-'PYTHON' 3>&- &
		import http.server, sys
		class Answer(http.server.BaseHTTPRequestHandler):
		    def log_message(self, *args): pass
		    def do_POST(self):
		        self.send_response(int(sys.argv[2]))
		        self.send_header('Content-Type', 'application/json')
		        self.send_header('Content-Length', str(len(sys.argv[3].encode())))
		        self.end_headers()
		        self.wfile.write(sys.argv[3].encode())
		http.server.HTTPServer(('127.0.0.1', int(sys.argv[1])), Answer).serve_forever()
	PYTHON
	kubo_pid=$!
	wait_for 10 bash -c "exec 4<>/dev/tcp/127.0.0.1/$kubo_port"
}

@test "control characters in a key are quoted in why" {
	user 3002 tee "$pin" >/dev/null 2>&1 <<-'JSON' || true
		{"\u001b[2J\n2026-12-21T00:00:00Z rm: forged\u202e":1}
	JSON
	grep -F 'forged\u202e' "$M/why"
	run ! grep -F "$esc" "$M/why"
	run ! grep '^2026-12-21T00:00:00Z rm' "$M/why"
}

@test "the name of a program is quoted in why" {
	cp "$(command -v tee)" "$BATS_TEST_TMPDIR/${esc}[31mtee"
	echo '{"x":1}' | "$BATS_TEST_TMPDIR/${esc}[31mtee" "$pin" >/dev/null 2>&1 || true
	why_says '\x1b[31mtee pins/'
}

@test "a pin's name cannot control a terminal that shows audit" {
	local name=$'\xc2\x9b31m\xe2\x80\xae\x7fend'
	jq -cn --arg name "$name" '{name: $name}' | tee "$pin" >/dev/null
	tail -n 1 "$M/audit" | grep -F '\u009b31m\u202e\u007fend'
	[ "$(tail -n 1 "$M/audit" | jq -r .after.name)" = "$name" ]
}

@test "readable names of any language stay readable in why" {
	echo '{"schlüssel-名前":1}' | tee "$pin" >/dev/null 2>&1 || true
	why_says 'schlüssel-名前'
}

@test "Kubo's answers are quoted by --check, in the log and in health/problems" {
	kubo_says 500 '{"Message":"no \u001b[31m\n<0>kernel: forged","Code":0,"Type":"error"}'
	IPFS_CLUSTER_PATH=$C "$PINFS" --check >"$BATS_TEST_TMPDIR/check" 2>&1 || true
	grep -F 'no \x1b[31m\n<0>kernel: forged' "$BATS_TEST_TMPDIR/check"
	wait_for 20 grep -F 'forged' "$M/health/problems"
	run ! grep -F "$esc" "$M/health/problems" "$M.log" "$BATS_TEST_TMPDIR/check"
	run ! grep '^<0>kernel' "$M/health/problems" "$M.log" "$BATS_TEST_TMPDIR/check"
}

@test "the latest error of Kubo is shown" {
	wait_for 20 grep -F 'connection refused' "$M/health/problems"
	kubo_says 403 'Forbidden'
	wait_for 20 grep -F 'Code: 403' "$M/health/problems"
	run ! grep -F 'connection refused' "$M/health/problems" "$M/ipfs/id.json" "$M/ipfs/repo.json"
	grep -F 'Code: 403' "$M/ipfs/id.json"
}

@test "graph.dot is valid for any peer name" {
	local name=$'<b>&"\\\e[31m\n}; a -> b;\u202e \\'
	command -v dot >/dev/null || skip "there is no dot here"
	pinfs_init "$(cfg 2)"
	config_set "$(cfg 2)" '.cluster.peername = $name' --arg name "$name"
	pinfs_start "$(mnt 2)" "$(cfg 2)"
	dot -Tsvg "$(mnt 2)/health/graph.dot" >"$BATS_TEST_TMPDIR/svg" 2>"$BATS_TEST_TMPDIR/dot.log"
	[ ! -s "$BATS_TEST_TMPDIR/dot.log" ]
	grep -F '&lt;b&gt;&amp;&quot;' "$BATS_TEST_TMPDIR/svg"
	pinfs_stop "$(mnt 2)"
}

@test "a pin that was removed three times has one file in status/" {
	for _ in 1 2 3; do
		touch "$pin"
		rm "$pin"
	done
	[ "$(find "$M/status" -maxdepth 1 -name "$cid.json" | wc -l)" -eq 1 ]
	[ "$(find "$M/status/by/unpin_queued" -name "$cid.json" | wc -l)" -eq 1 ]
	[ "$(jq .unpins "$M/status/summary")" -eq 1 ]
}

@test "refusals do not displace the removal of a pin from audit" {
	local line
	config_set "$C" '.cluster.peername = "alpha"'
	echo '{"name":"precious"}' >"$pin"
	rm "$pin"
	# More than fits into three files of 16 MiB.
	line=$(tail -n 1 "$M/audit")
	pinfs_stop "$M"
	perl -e 'my $l = q({"time":"2026-12-21T00:00:00Z","op":"refused","path":") . "x" x 980 . qq("}\n);
		print $l x 16500' >"$BATS_TEST_TMPDIR/refusals"
	for _ in 1 2 3; do
		cat "$BATS_TEST_TMPDIR/refusals" >>"$C/lmdb/audit"
		pinfs_start "$M" "$C" -o "allow_other,write=$writers"
		echo x 2>/dev/null >"$pin" || true
		tail -n 1 "$M/audit" | grep -F refused
		pinfs_stop "$M"
	done
	pinfs_start "$M" "$C" -o "allow_other,write=$writers"
	grep -Fx "$line" "$M/audit"
	head -n 1 "$M/audit" | jq -e .op
}

@test "a user cannot displace the refusals of another user from why" {
	refuse_user 3004 1
	refuse_user 3003 300
	[ "$(user 3004 grep -c 'unknown key' "$M/why")" -eq 1 ]
	[ "$(user 3003 grep -c 'unknown key' "$M/why")" -eq 64 ]
	[ "$(grep -c 'unknown key "x0"' "$M/why")" -ge 1 ]
}

@test "why ends with the permissions that its reader lacks" {
	setpriv --reuid 3005 --regid 3005 --clear-groups cat "$M/why" >"$BATS_TEST_TMPDIR/why"
	grep -F "pins/: Permission denied: user 3005 may not change pins: only user 0 and group $writers" \
		"$BATS_TEST_TMPDIR/why"
	grep -F 'the mount option -o backup=GROUP allows a group' "$BATS_TEST_TMPDIR/why"
	run ! user 3006 grep -F 'may not change pins' "$M/why"
	run ! grep -F 'pinfs state/' "$M/why"
}

@test "only the group of -o write= changes status/keep, and all read it" {
	local reader=(setpriv --reuid 70011 --regid 70011 --clear-groups)
	user 70010 tee "$M/status/keep" <<<'yes docs'
	refused "Permission denied" "${reader[@]}" tee "$M/status/keep" <<<'auto docs'
	[ "$("${reader[@]}" grep -v '^#' "$M/status/keep")" = 'yes docs' ]
	jq -se 'any(.uid == 70010 and .name == "docs")' "$M/audit"
}
