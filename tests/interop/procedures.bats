#!/usr/bin/env bats
# The procedures of docs/machines.md, backup.md, restore.md, pins.md, repair.md and raft.md work as they are printed, on
# machines with the default configuration and with folders in files/. lib/examples.bash reads them from the pages, and
# compares their output.
# shellcheck disable=SC2154,SC2016,SC2034 # The libraries set and read these variables, and the shells of the users expand the commands.
# bats file_tags=root,long
load ../bats/lib/common
load ../bats/lib/source
load lib/hosts
load lib/examples

machine_of+=([carol]=3 [dave]=4)
account_of+=([carol]=user [dave]=other)

setup_file() {
	journey_begin
	for n in 1 2 3 4; do
		host_add "$n"
	done
}

setup() {
	skip_without_kubo
	accounts_there || skip "there are no ordinary users"
	users_make
}

teardown() {
	journey_log
	for who in "${!machine_of[@]}"; do
		stop "$who"
	done
}

# follow PAGE HEADING: runs the commands of that section.
follow() {
	stage "$1: $2"
	page_open "docs/$1" "$2"
	type_rest
}

# join WHO: the machine joins with the last invitation that was printed.
join() {
	start "$1" "./run --join $invitation" 'Joined: ...'
}

two_machines() {
	follow machines.md "A second machine"
	follow machines.md "What happens to files/"
}

# has_copies WHO COPIES FOLDER
has_copies() {
	prints "$1" "grep ' $3\$' ~/pinfs/status/copies" "$2 bafy... $3"
}

# store_only_on WHO FOLDER: makes a folder whose only copy is on that machine.
store_only_on() {
	at "$1" "mkdir ~/pinfs/files/$2; echo $2 >~/pinfs/files/$2/file; sync ~/pinfs/files/"
	# Alice records only a version that she has held.
	wait_for 30 at alice "test -e ~/pinfs/status/by/pinned/\$(jq -r .cid ~/pinfs/by-name/$2/*.json).json"
	wait_for 30 at "$1" "jq '.replication_factor_min = 1 | .replication_factor_max = 1 | .allocations = [\"$1-pc\"]' \
		~/pinfs/by-name/$2/*.json >~/pin.json; cp ~/pin.json ~/pinfs/by-name/$2/*.json"
	wait_for 30 has_copies alice 1/1 "$2"
	wait_for 30 at alice 'jq -e ".recorded > 0 and .kept == 0" ~/pinfs/status/summary'
	wait_for 30 at alice 'echo 1 >~/pinfs/ipfs/gc'
	wait_for 30 fails at alice "ipfs pin ls --type recursive \$(jq -r .cid ~/pinfs/by-name/$2/*.json)"
	wait_for 30 at alice 'ipfs repo gc'
}

# forget WHO: stops the machine, and deletes its peer and its Kubo repository.
forget() {
	stop "$1"
	at "$1" 'rm -r ~/.ipfs-cluster ~/.ipfs ~/.local/share/pinfs'
}

# date_snapshot DAY: gives the snapshot that was saved last the name that the examples have for that day of December.
date_snapshot() {
	at alice "mv \"\$(jq -r .snapshot ~/pinfs/archive/result)\" $disks/usb/pinfs/2026-12-$1T03-00-00Z.car"
}

# save_on DAY: saves by hand, and names the snapshot after that day.
save_on() {
	at alice "mkdir -p $disks/usb/pinfs; echo $disks/usb/pinfs >~/pinfs/archive/save"
	date_snapshot "$1"
}

@test "one command turns on daily backups, and three get a file back on a machine with only the program and the disk" {
	start alice ./run ''
	at alice 'mkdir ~/pinfs/files/docs; echo draft >~/pinfs/files/docs/tax.txt'
	follow backup.md "Back up every day"
	at alice "grep -F $disks/usb/pinfs ~/pinfs/archive/daily; echo off >~/pinfs/archive/daily
		mv $disks/usb/pinfs/{*Z,2026-12-23T03-00-00Z}.car; echo final >~/pinfs/files/docs/tax.txt"
	follow backup.md "Save by hand"
	date_snapshot 24
	at alice 'rm ~/pinfs/files/docs/tax.txt'
	save_on 25

	forget alice
	install_pinfs alice
	follow restore.md "One file"
	prints alice 'cat ~/tax.txt' final
	at alice 'test ! -e ~/.ipfs-cluster; test ! -e ~/.ipfs'
}

@test "an archive brings back a folder, a pin, the files before ransomware, and a whole cluster" {
	two_machines
	install_pinfs alice
	at alice 'touch ~/pinfs/pins/bafkqablimvwgy3y.json'
	save_on 24
	follow backup.md "Check an archive"

	at alice 'cd ~/pinfs; rm -r files/photos pins/bafkqablimvwgy3y.json; sync files/; rm -r files/photos~versions; cd'
	wait_for 30 prints bob 'ls ~/pinfs/files/' ''
	follow restore.md "A folder or a pin"
	at alice "${commands[0]/photos/bafkqablimvwgy3y}"
	wait_for 30 prints bob 'cat ~/pinfs/files/photos/hello.txt' hello
	wait_for 30 at bob 'test -e ~/pinfs/pins/bafkqablimvwgy3y.json'

	stage "the files are encrypted, their versions end, and a later snapshot has only the damage"
	at bob 'echo YOUR FILES ARE ENCRYPTED >~/pinfs/files/photos/hello.txt; sync ~/pinfs/files/; rm -r ~/pinfs/files/photos~versions'
	wait_for 30 at alice 'grep ENCRYPTED ~/pinfs/files/photos/hello.txt; test ! -e ~/pinfs/files/photos~versions'
	save_on 25
	follow restore.md "Ransomware that is noticed late"
	wait_for 30 prints bob 'cat ~/pinfs/files/photos/hello.txt' hello

	wait_for 30 at alice 'echo 1 photos >~/pinfs/status/copies'
	save_on 26
	at alice "rm $disks/usb/pinfs/2026-12-24*.car; jq .cid ~/pinfs/archive/dump >~/saved"
	follow backup.md "Which snapshots stay"
	follow backup.md "Keep a copy elsewhere"

	stage "all machines and the first disk are lost"
	forget alice
	forget bob
	rm -r "$disks/usb"
	mv "$disks/nas" "$disks/usb"
	at alice 'ipfs init --empty-repo --profile=autoconf-off,test'
	page_open docs/restore.md "Open an archive without pinfs"
	type_next
	at alice "ROOT=$(cut -f 2 <<<"$printed")"
	type_next
	at alice "CID=$(jq -r .cid <<<"$printed")"
	type_rest
	prints alice 'cat ~/photos/hello.txt; rm -r ~/.ipfs' hello

	page_open docs/machines.md "A second machine"
	type_until mkdir
	follow restore.md Everything
	at alice 'jq .cid ~/pinfs/state/export | diff ~/saved -'
	wait_for 30 prints bob 'cat ~/pinfs/files/photos/hello.txt' hello
	wait_for 30 has_copies bob 1/1 photos
}

@test "after the loss of their only holder, an archive heals one folder, and replaces one that has changed since" {
	start alice ./run ''
	invitation=$(at alice "sed -n 's/.*--join //p' ~/pinfs/peers/invite")
	join carol
	store_only_on carol photos
	save_on 24
	wait_for 30 at alice 'ipfs repo gc'
	stop carol
	at alice 'echo carol-pc >~/pinfs/peers/remove'
	has_copies alice 0/1 photos
	follow repair.md "Folders that have lost all copies"
	wait_for 30 has_copies alice 1/1 photos
	prints alice 'cat ~/pinfs/files/photos/file' photos

	stage "the folder changes, and Kubo's repository is lost"
	at alice 'echo later >~/pinfs/files/photos/file; sync ~/pinfs/files/'
	wait_for 30 has_copies alice 1/1 photos
	stop alice
	at alice 'rm -r ~/.ipfs ~/.local/share/pinfs'
	start alice ./run ''
	wait_for 30 has_copies alice 0/1 photos
	page_open docs/restore.md "A folder or a pin"
	type_next
	wait_for 30 at alice 'grep -F "archive=" ~/pinfs/health/problems'
	at alice 'cd ~/pinfs; grep -o "test -e [^\`]*" health/problems | bash -e; sync files/; cd'
	prints alice 'cat ~/pinfs/files/photos/file' photos
}

@test "a dump and a copy of the files are restored to their cluster and to a new one" {
	two_machines
	at alice 'touch ~/pinfs/pins/bafkqablimvwgy3y.json'
	follow backup.md "Without an archive"

	at alice 'rm ~/pinfs/files/photos/hello.txt; echo new >~/pinfs/files/photos/new; sync ~/pinfs/files/'
	follow restore.md "Restore files"
	wait_for 30 prints bob 'ls ~/pinfs/files/photos' hello.txt

	at alice 'rm ~/pinfs/pins/bafkqablimvwgy3y.json; echo new >~/pinfs/files/photos/new; sync ~/pinfs/files/'
	follow pins.md "Restore the pin list"
	wait_for 30 prints bob 'ls ~/pinfs/files/photos' hello.txt
	wait_for 30 at bob 'test -e ~/pinfs/pins/bafkqablimvwgy3y.json'

	stage "all machines are lost"
	forget alice
	forget bob
	page_open docs/machines.md "A second machine"
	type_until mkdir
	follow restore.md "From the backup of the files"
	follow pins.md "Restore without the folders"
	wait_for 30 prints bob 'cat ~/pinfs/files/photos/hello.txt' hello
	wait_for 30 at bob 'test -e ~/pinfs/pins/bafkqablimvwgy3y.json'
}

@test "a folder that is lost with all its versions returns from the backup" {
	two_machines
	follow backup.md "Without an archive"
	at alice 'rm -r ~/pinfs/files/photos; sync ~/pinfs/files/; rm -r ~/pinfs/files/photos~versions'
	wait_for 30 prints bob 'ls ~/pinfs/files/' ''
	follow restore.md "Restore files"
	wait_for 30 prints bob 'cat ~/pinfs/files/photos/hello.txt' hello
}

@test "a damaged block without a second copy is found, and repaired from the backup" {
	local block
	timers heal=1s
	start alice ./run ''
	at alice 'mkdir ~/pinfs/files/photos; echo hello >~/pinfs/files/photos/hello.txt'
	save_on 24
	wait_for 30 has_copies alice 1/1 photos
	block=$(at alice 'ipfs refs "$(cat ~/pinfs/files/photos~stored)"')
	python3 "$project/tests/interop/lib/blocks.py" damage "$(home alice)/.ipfs" <<<"flipped $block"
	follow repair.md "Damaged content"
	prints alice "ipfs cat $block" hello
}

@test "a machine without copies leaves with ordinary files, which have their times, modes and links" {
	local listing='find . -mindepth 1 -printf "%p %y %m %Ts %l\n" | sort'
	start bob ./run ''
	at bob 'mkdir -p ~/original/photos/empty; cd ~/original/photos; echo first >hello.txt; head -c 1M /dev/urandom >tool
		chmod 750 tool; ln -s hello.txt link; cp -a ~/original/photos ~/pinfs/files/; sync ~/pinfs/files/
		echo second >hello.txt; touch -hd 2020-02-02 ./* .; cd
		rsync -a ~/original/photos ~/pinfs/files/; sync ~/pinfs/files/'
	start alice "$(at bob 'tail -n 1 ~/pinfs/peers/invite') --on-demand" 'Joined: ...'
	follow installing.md "Leave with ordinary files"
	follow installing.md "Take earlier versions and pins along"
	forget alice
	diff <(at bob "cd ~/original; $listing") <(at alice "cd ~/my-files; $listing")
	diff -r "$(home bob)/original" "$(home alice)/my-files"
	prints alice 'cat ~/photos-versions/*/hello.txt' first
}

@test "after ransomware on one machine, three commands on another one bring every file back" {
	local time
	two_machines
	at alice 'cd ~/pinfs/files; mkdir -p letters/2026 work; echo dear >letters/2026/first.txt; head -c 3M /dev/urandom >work/plan
		sync ./; cd'
	for name in photos letters work; do
		wait_for 60 has_copies alice 2/2 "$name"
	done
	at alice 'cp -a ~/pinfs/files/. ~/expected'
	time=$(moment)

	stage "the ransomware on bob-pc overwrites all files, removes the versions and the pins, and collects garbage"
	wait_for 30 at bob 'test -s ~/pinfs/files/work/plan'
	at bob 'find ~/pinfs/files/ -type f | while read -r file; do echo "YOUR FILES ARE ENCRYPTED" >"$file"; done; sync ~/pinfs/files/'
	for name in photos letters work; do
		wait_for 60 at alice "grep -r ENCRYPTED ~/pinfs/files/~versions/*/$name"
	done
	at bob 'cd ~/pinfs; for folder in files/*; do rm -r "$folder~versions"; done; rm pins/*.json; cd'
	wait_for 60 at alice 'jq -e ".pins == 0 and .unpins == 0" ~/pinfs/status/summary'
	at bob 'curl -sf -X POST http://127.0.0.1:9094/ipfs/gc'
	wait_for 30 at alice 'grep "folders have vanished" ~/pinfs/health/problems'
	stop bob

	stage "restore.md: Set all folders back in time"
	page_open docs/restore.md "Set all folders back in time"
	[ "${#commands[@]}" -le 3 ]
	# The number of times depends on the run, so the first output is not compared line by line.
	at alice "${commands[0]} >~/states; grep ':hello\$' ~/states; grep ENCRYPTED ~/states; TIME=$time"
	absent=alice type_next
	type_rest
	wait_for 30 at alice 'diff -r ~/expected ~/pinfs/files/'
	start bob ./run ''
	for name in photos letters work; do
		wait_for 60 has_copies alice 2/2 "$name"
	done
	at alice 'diff -r ~/expected ~/pinfs/files/'
	wait_for 30 prints bob 'cat ~/pinfs/files/letters/2026/first.txt' dear
}

# commands_in_item TEXT: prints, in one line, the commands in the item of pins.md that begins with the text.
commands_in_item() {
	sed -n "/^- $1/,/\`\.\$/ { p; /\`\.\$/q }" "$project/docs/pins.md" | grep -oE '`(rm|sync|mv) [^`]*' | tr -d '`' |
		paste -sd ';'
}

@test "a pin with a name is restored to a new cluster beside its copy, and the user keeps one of them" {
	start alice ./run ''
	at alice 'cd ~/pinfs; echo "{\"name\":\"hello\"}" >pins/bafkqablimvwgy3y.json; cd'
	follow backup.md "Without an archive"
	choices=("$(commands_in_item "To keep the copy")" "$(commands_in_item "Keep the pin")")
	for choice in 0 1; do
		forget alice
		start alice ./run ''
		follow restore.md "From the backup of the files"
		follow pins.md "Restore without the folders"
		wait_for 60 at alice 'grep "2 versions that cannot be merged" ~/pinfs/health/problems'
		at alice "cd ~/pinfs; ${choices[choice]}; sync files/; diff -r ~/files-backup/ files/; cd"
		wait_for 30 fails at alice 'grep merged ~/pinfs/health/problems'
		[ "$(at alice 'grep -c "bafkqablimvwgy3y hello" ~/pinfs/status/copies || true')" = "$choice" ]
	done
}

@test "a lost machine is replaced" {
	two_machines
	join carol
	wait_for 30 has_copies alice 3/3 photos
	stop carol
	follow machines.md "Replace a lost machine"
	prints dave 'cat ~/pinfs/files/photos/hello.txt' hello
}

@test "a stolen laptop is shut out and removed while it runs" {
	two_machines
	join carol
	wait_for 30 has_copies alice 3/3 photos
	page_open docs/machines.md "A stolen laptop"
	type_until --new-secret
	for who in alice bob; do
		wait_for 30 gone "$(pid_of "$(home "$who")")"
		stop "$who"
	done
	at carol 'echo stolen >~/pinfs/files/photos/stolen; sync ~/pinfs/files/photos'
	at alice 'cd ~/src/pinfs'
	type_rest
	wait_for 30 has_copies alice 2/2 photos
	at alice 'echo later >~/pinfs/files/photos/later'
	wait_for 60 prints bob 'cat ~/pinfs/files/photos/later' later
	at bob 'test ! -e ~/pinfs/files/photos/stolen'
	at carol 'test ! -e ~/pinfs/files/photos/later; test -z "$(ipfs swarm peers)"'
}

# as_neighbour COMMAND...: runs the command as another user of alice-pc.
as_neighbour() {
	local -a becoming
	becoming other
	on 1 "${becoming[@]}" "$@"
}

@test "other users can read the content only after opting out, and not with the password of the manual" {
	local cid
	follow installing.md "Without installing"
	at alice 'mkdir ~/pinfs/files/taxes; echo account-4711 >~/pinfs/files/taxes/bank; sync ~/pinfs/files/'
	cid=$(at alice 'jq -r .cid ~/pinfs/by-name/taxes/*.json')
	fails as_neighbour curl -sf -X POST "http://127.0.0.1:5001/api/v0/cat?arg=$cid/bank"
	stop alice
	at alice 'cd ~/src/pinfs; ./run --init --no-owner-only'
	start alice ./run 'Kubo is private...'
	as_neighbour curl -sf -X POST "http://127.0.0.1:5001/api/v0/cat?arg=$cid/bank"
	stop alice
	at alice "$(sed -n '/^## Give Kubo a password/,/^## Supported/ s/^\$ //p' "$project/SECURITY.md")"
	start alice ./run 'Kubo is private...'
	at alice 'echo later >~/pinfs/files/taxes/later; sync ~/pinfs/files/'
	as_neighbour ls "$(home alice)"
	fails as_neighbour grep -r account-4711 "$(home alice)"/{.ipfs,.ipfs-cluster,.local,pinfs} -q
	fails as_neighbour curl -sf -X POST "http://127.0.0.1:5001/api/v0/cat?arg=$cid/bank"
	fails as_neighbour curl -sf -X POST "http://127.0.0.1:9095/api/v0/cat?arg=$cid/bank"
	fails as_neighbour curl -sf "http://127.0.0.1:8080/ipfs/$cid/bank"
	fails as_neighbour curl -sf "http://127.0.0.1:9094/web/files/content?path=taxes/bank"
	at alice 'cd ~/src/pinfs; ./run --public 2>&1 | grep "^Kubo is public"; ./run --private 2>&1 | grep "^Kubo is private"'
}

@test "a machine with the only copy of a folder is removed, also if too few machines remain" {
	start alice ./run ''
	invitation=$(at alice "sed -n 's/.*--join //p' ~/pinfs/peers/invite")
	join carol
	store_only_on carol letters
	at carol 'mkdir ~/pinfs/files/photos; echo 1 >~/pinfs/files/photos/file; sync ~/pinfs/files/'
	wait_for 30 at carol 'echo 2 photos >~/pinfs/status/copies'
	at carol 'echo 2 >~/pinfs/files/photos/file'

	page_open docs/machines.md "Remove a machine"
	type_until peers/remove
	run -1 at carol "${commands[next]}"
	[[ $output == *"No space left on device"* ]]
	follow machines.md "If too few machines remain"
	follow machines.md "Remove a machine"
	stop carol
	prints alice 'cat ~/pinfs/files/{letters/file,photos/file,photos~versions/*/file}' $'letters\n2\n1'
	wait_for 60 fails at alice 'grep "^carol-pc *up" ~/pinfs/peers/list'
	wait_for 30 fails at alice 'grep "not connected" ~/pinfs/health/problems'
}

@test "a folder whose only copy was on a lost machine returns from the backup" {
	start alice ./run ''
	invitation=$(at alice "sed -n 's/.*--join //p' ~/pinfs/peers/invite")
	join carol
	store_only_on carol photos
	follow backup.md "Without an archive"
	wait_for 30 at alice 'ipfs repo gc'
	stop carol
	at alice 'echo carol-pc >~/pinfs/peers/remove'
	has_copies alice 0/1 photos
	page_open docs/repair.md "Replace a folder that cannot be healed"
	type_until '~versions'
	wait_for 30 at alice 'jq -es "length > 0 and all(.name == \"photos\" and .earlier_version)" ~/pinfs/status/missing'
	type_rest
	wait_for 30 has_copies alice 1/1 photos
	prints alice 'cat ~/pinfs/files/photos/file' photos
}

# bats test_tags=extended
@test "in raft mode, a machine with the only copy of a folder is removed, and so is a lost one" {
	skip_without_raft
	at alice 'src/pinfs/run --init --consensus raft'
	two_machines
	join carol
	store_only_on carol letters
	follow machines.md "Remove a machine"
	forget carol
	prints alice 'cat ~/pinfs/files/letters/file' letters
	wait_for 30 prints alice 'jq ".peerset | length" ~/pinfs/state/info.json' 2

	join carol
	wait_for 30 has_copies alice 3/3 photos
	stop carol
	wait_for 60 at alice 'grep "^carol-pc *down" ~/pinfs/peers/list'
	follow raft.md "One of three peers is lost"
	at alice '[ "$(jq ".peerset | length" ~/pinfs/state/info.json)" = 2 ]'
}
