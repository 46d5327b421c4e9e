#!/usr/bin/env bats
# ipfs/free on two holders. Host 2 has a disk of 100 MiB for its data folder and for a Kubo repository that pinfs created.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root,asan,btrfs-release
load ../bats/lib/common
load lib/hosts
load lib/merge

setup_file() {
	journey_begin
	have_kubo || return 0
	kubo_disk 2 100m
	mkdir "$(cfg 2)"
	mkdir -m 700 "$BATS_FILE_TMPDIR/disk/peer"
	mount --bind "$BATS_FILE_TMPDIR/disk/peer" "$(cfg 2)"
	kubo_hosts 1 2
	ours_init 1 "$connect_soon"
	ours_init 2 "$connect_soon"
	peers_know 2 1
	ours_start 1
	ours_start 2
}

setup() {
	skip_without_kubo
	wait_for 60 are_connected 1 2
}

# film NAME: stores a folder with a note and a film of 3 MB on both hosts, and sets $film to the CID of that version.
film() {
	put "$(files 1)/$1" "note:$1"
	head -c 3000000 /dev/urandom >"$(files 1)/$1/film"
	sync "$(files 1)/$1"
	wait_for 60 is_settled "$1" 1 2
	film=$(present 1 "$1" .cid)
}

# free N TEXT: writes a line to ipfs/free of host N.
free() {
	bash -c 'printf "%b\n" "$1" >"$2/ipfs/free"' _ "$2" "$(mnt "$1")"
}

has_film() {
	ipfs_on "$1" cat --offline "$2/film" >/dev/null
}

# has_freed_film N: whether the last collection of host N has ended, and reports the size of a film.
has_freed_film() {
	jq -e '.peer_map[] | .running == null and .freed_bytes > 2900000 and .freed_bytes < 3100000' "$(mnt "$1")/ipfs/gc.result"
}

@test "ipfs/free frees the earlier versions of one name on one machine, and other holders keep their records" {
	local taxes
	film taxes
	taxes=$film
	film 'my films'
	refused "No such file" free 1 'my films'
	why_says 'no earlier versions and no records of "my films"' "$(mnt 1)"
	rm -r "$(files 1)/taxes" "$(files 1)/taxes~versions" "$(files 1)/my films/film"
	free 1 '\xef\xbb\xbffiles/my films/\r'
	fails has_film 1 "$film"
	holds "$(files 1)/my films" 'note:my films'
	jq -se 'any(.op == "free" and .name == "my films" and .freed_bytes > 2900000)' "$(mnt 1)/audit"

	stage "the other holder has only records, and frees them by name"
	wait_for 60 is_settled 'my films' 1 2
	wait_for 30 fails test -e "$(mnt 2)/pins/$film.json"
	ipfs_on 2 repo gc >/dev/null
	has_film 2 "$film"
	rest 2 'web/free?name=my%20films' |
		jq -e '.can_free and .versions >= 1 and (.is_removed | not) and (.other_holders | length) == 1'
	rest 2 'web/free?name=my%20films' -X POST | jq -e '.freed_bytes > 2900000'
	has_freed_film 2
	fails has_film 2 "$film"
	has_film 2 "$taxes"
	free 2 taxes
	has_freed_film 2
	refused "No such file" free 2 taxes
}

@test "ipfs/free fails while a removed file is open, and can be repeated" {
	local fd
	film played
	exec {fd}<"$(files 1)/played/film"
	rm -r "$(files 1)/played"
	refused "Device or resource busy" free 1 played
	why_says 'still has the removed file "film" open' "$(mnt 1)"
	[ "$(wc -c <&"$fd")" = 3000000 ]
	exec {fd}<&-
	free 1 played
	has_freed_film 1
}

@test "ipfs/free keeps the last whole copy of a folder that still exists" {
	film grown
	head -c 100M /dev/urandom >"$(files 1)/grown/large"
	sync "$(files 1)/grown"
	wait_for 60 status_is "$(present 1 grown .cid)" pin_error "$(mnt 2)"
	refused "Device or resource busy" free 2 grown
	why_says "$film stays, because it may be the last whole copy" "$(mnt 2)"
	has_film 2 "$film"
	rm -r "$(files 2)/grown"
	free 2 grown
	fails has_film 2 "$film"
}

@test "ipfs/free works after a start on a full disk, without the other machine" {
	local filler=$BATS_FILE_TMPDIR/disk/filler
	film last
	pinfs_stop "$(mnt 1)"
	pinfs_stop "$(mnt 2)"
	filler_write "$filler"
	ours_start 2
	[ "$(stat -f -c %a "$filler")" -gt 0 ] # Kubo could start now.
	rm "$(files 2)/last/film"
	free 2 last
	has_freed_film 2
	holds "$(files 2)/last" note:last
}
