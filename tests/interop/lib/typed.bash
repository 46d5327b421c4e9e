# shellcheck shell=bash disable=SC2154 # what hosts, ../bats/lib/common and the journey set
# Types the commands of a page in docs/ as they are printed there. Load it after hosts. $page is the page, and
# host_of[alice] the number of alice's host.

# commands HEADING: prints the commands below that heading and before the next one, each with the name of its user.
commands() {
	awk -v heading="$1" '
		sub(/^###? /, "") { inside = $0 == heading }
		/^```/ { code = !code; next }
		inside && code' "$page"
}

# home_of N: sets where the peer of host N has its configuration, mount and program.
home_of() {
	local home=$BATS_FILE_TMPDIR/home$1
	mkdir -p "$home/bin"
	[ -e "$home/bin/pinfs" ] || ln -s "$PINFS" "$home/bin/pinfs"
	[ -e "$home/.ipfs-cluster" ] || ln -s "$(cfg "$1")" "$home/.ipfs-cluster"
	echo "$home"
}

# type_as WHO: runs those lines of standard input that belong to WHO, in the home of that host; fails if there
# are none. A peer runs in the foreground, so that its process ID is known.
type_as() {
	local line words n=${host_of[$1]} home typed=0
	home=$(home_of "$n")
	while IFS= read -r line; do
		[[ $line == "$1\$ "* ]] || continue
		typed=1
		line=${line#*\$ }
		line=${line//\/ip4\/10.77.0.1\/tcp\/9096\/p2p\/12D3KooWAlice/$(peer_address 1)}
		echo "$1\$ $line"
		line=${line//\~\/pinfs/$(mnt "$n")}
		if [[ $line == "pinfs "* && $line != *" --init"* ]]; then
			read -ra words <<<"$line"
			PINFS=$home/bin/pinfs ours_start "$n" "${words[@]:1:${#words[@]}-2}"
		else
			HOME=$home PATH=$home/bin:$PATH timeout 60 bash -c "$line"
		fi
	done
	[ "$typed" -eq 1 ]
}
