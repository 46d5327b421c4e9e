# shellcheck shell=bash disable=SC2154 # what hosts and ../bats/lib/common set
# Folders in files/ that several hosts change. Load it after hosts.

# The filter for ours_init that lets the Kubos connect soon.
# shellcheck disable=SC2034 # for the tests
connect_soon='.ipfs_connector.ipfshttp.connect_swarms_delay = "1s"'

# files N: prints the folder files/ of host N.
files() {
	echo "$(mnt "$1")/files"
}

# kubo_hosts N...: creates these hosts, each with a Kubo that the others can reach.
kubo_hosts() {
	local n
	for n in "$@"; do
		host_add "$n"
		kubo_in_reach "$n"
		host_kubo "$n"
	done
}

# kubo_disk N SIZE: mounts a disk of this size at $BATS_FILE_TMPDIR/disk, with a repository for the Kubo of host N that
# counts as created by pinfs. Call it before kubo_hosts.
kubo_disk() {
	mkdir "$BATS_FILE_TMPDIR/disk"
	small_disk_mount "$BATS_FILE_TMPDIR/disk" "$2"
	(kubo_init_at "$BATS_FILE_TMPDIR/disk/kubo" 5001)
	touch "$BATS_FILE_TMPDIR/disk/kubo/created-by-pinfs"
	ln -s disk/kubo "$BATS_FILE_TMPDIR/kubo$1"
}

# peers_remove N...: stops pinfs on these hosts, and removes its configuration and data.
peers_remove() {
	local n
	for n in "$@"; do
		[ ! -e "$(mnt "$n").pid" ] || pinfs_stop "$(mnt "$n")"
		rm -rf "$(cfg "$n")" "$(mnt "$n").log"
	done
	detach_all
}

# ipfs_on N ARGUMENT...: runs the command of Kubo on host N.
ipfs_on() {
	on "$1" env IPFS_PATH="$BATS_FILE_TMPDIR/kubo$1" timeout $((60 * PINFS_SLOW)) "$peers_bin/ipfs" "${@:2}"
}

# are_connected N...: whether the pinfs and the Kubo of each of these hosts are connected to the others.
are_connected() {
	local n other
	for n in "$@"; do
		for other in "$@"; do
			[ "$n" = "$other" ] || [ "$(json_value alive "$(mnt "$n")/peers/$(peer_id "$other").json")" = true ] || return
		done
		[ "$(kubo_on "$n" swarm/peers | jq '[.Peers[]?.Peer] | unique | length')" -ge $(($# - 1)) ] || return
	done
}

# present N NAME [FILTER]: prints the present pins with this name on host N, or a value of each.
present() {
	jq_remembered -rc --arg name "$2" "select(.name == \$name and .metadata.replaced == null) | ${3:-.}" "$(mnt "$1")/state/export"
}

# has_versions COUNT NAME N...: whether these hosts have the same present pins with this name, and that many.
has_versions() {
	local n cids
	cids=$(present "$3" "$2" .cid)
	[ "$(wc -w <<<"$cids")" = "$1" ] || return
	for n in "${@:4}"; do
		[ "$(present "$n" "$2" .cid)" = "$cids" ] || return
	done
}

# is_settled NAME N...: whether these hosts have one version of the name, with all content and no unstored change. A member
# that has not answered is asked again only after 30 seconds, so status/files need not know that it has the content.
is_settled() {
	local n cid
	has_versions 1 "$@" || return
	cid=$(present "$2" "$1" .cid)
	for n in "${@:2}"; do
		status_is "$cid" pinned "$(mnt "$n")" || return
		! grep "^$1[:/]" "$(mnt "$n")/status/files" | grep -v 'no other peer has it yet' || return
		! compgen -G "$(files "$n")/$1~????????" || return
	done
}

# put FOLDER PATH:TEXT...: writes these files of one line, and creates their folders.
put() {
	local file path
	for file in "${@:2}"; do
		path=$1/${file%%:*}
		mkdir -p "${path%/*}"
		echo "${file#*:}" >"$path"
	done
}

# lines_in FOLDER: prints PATH:TEXT for each line of each file.
lines_in() (
	cd "$1" && timeout $((20 * PINFS_SLOW)) grep -ra '' | sort
)

# holds FOLDER PATH:TEXT...: whether the folder has exactly these files. Prints the differences.
holds() {
	diff <(printf '%s\n' "${@:2}" | sort) <(lines_in "$1")
}

# is_everywhere NAME PATH:TEXT...: whether the hosts in $members have one version of the folder, with these files.
is_everywhere() {
	local n
	is_settled "$1" "${members[@]}" || return
	for n in "${members[@]}"; do
		holds "$(files "$n")/$1" "${@:2}" || return
	done
}

# becomes NAME PATH:TEXT...: waits for that.
becomes() {
	wait_for 60 is_everywhere "$@" || {
		describe "$1"
		return 1
	}
}

# describe NAME: prints what each host in $members has of the name.
describe() {
	local n
	for n in "${members[@]}"; do
		echo "--- files/$1 on host $n"
		present "$n" "$1" '[.cid, .metadata]' || true
		ls "$(files "$n")/" || true
		lines_in "$(files "$n")/$1" | head -n 40
		cat "$(mnt "$n")"/{status/files,health/problems} || true
	done
}

# share NAME PATH:TEXT...: stores a new folder on host 1, and waits until all hosts have it.
share() {
	local n
	put "$(files 1)/$1" "${@:2}"
	sync "$(files 1)/$1"
	becomes "$@"
	for n in "${members[@]}"; do # until then, a new member has no state/export
		wait_for 30 grep -qx 1 "$(mnt "$n")/health/ready"
	done
}

# change N NAME PATH:TEXT...: writes these files into a folder on host N, and stores it.
change() {
	put "$(files "$1")/$2" "${@:3}"
	sync "$(files "$1")/$2"
}

# actors_of N NAME: prints the actors that the version vector of the present version lists on host N, one on each line.
actors_of() {
	present "$1" "$2" '.metadata["pinfs.version"]' | python3 -c '
import base64, io, sys
def number(stream):
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte - 128 + 128 * number(stream)
def fields(data):
    stream = io.BytesIO(data)
    while stream.tell() < len(data):
        tag, value = number(stream), number(stream)
        yield tag >> 3, stream.read(value) if tag & 7 == 2 else value
for field, value in fields(base64.b64decode(sys.stdin.read())):
    if field == 3:
        print(dict(fields(value))[2])'
}

# fill_actors NAME: fills the version vector of a stamped folder to 500 actors, as further starts with edits would have.
fill_actors() {
	local pin vector
	pin=$(present 1 "$1")
	vector=$(jq -r '.metadata["pinfs.version"]' <<<"$pin" | python3 -c '
import base64, sys
actors = range(128, 128 + 4 * (500 - int(sys.argv[1])), 4)
more = b"".join(b"\x1a\x05\x08\x02\x10" + bytes([128 | actor & 127, actor >> 7]) for actor in actors)
print(base64.b64encode(base64.b64decode(sys.stdin.read()) + more).decode())' "$(actors_of 1 "$1" | wc -l)")
	jq -c --arg vector "$vector" '{import: {method: "merge"}}, (.metadata["pinfs.version"] = $vector)' <<<"$pin" >"$BATS_TEST_TMPDIR/dump"
	cp "$BATS_TEST_TMPDIR/dump" "$(mnt 1)/state/import"
	wait_for 30 grep -qF "$vector" "$(mnt 2)/state/export"
}

# one_has N NAME PATH:TEXT...: whether one of the present versions of the name on host N has exactly these files.
one_has() {
	local folder
	for folder in "$(files "$1")/$2" "$(files "$1")/$2"~????????; do
		! holds "$folder" "${@:3}" || return 0
	done
	return 1
}

# reports N NAME: whether health/problems of host N has a line about the folder. Prints the line.
reports() {
	grep -F "files/$2" "$(mnt "$1")/health/problems"
}

# merge_another NAME: lets hosts 1 and 2 merge a new folder. Folders that have not been merged by then were left out.
merge_another() {
	share "$1" a:0
	put "$(files 1)/$1" b:1
	put "$(files 2)/$1" c:2
	sync "$(files 1)/$1" "$(files 2)/$1"
	becomes "$1" a:0 b:1 c:2
}
