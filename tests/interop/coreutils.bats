#!/usr/bin/env bats
# ./run, and the commands of README.md and of the mount's README, with each set of basic tools. A command has the same
# result with all of them, or a failure that the user can see.
#
#   RUST_COREUTILS=FOLDER   the programs of another version than that of the package rust-coreutils
# shellcheck disable=SC2154,SC2016 # The libraries set these variables, and the shell of the user expands the commands.
# bats file_tags=root,brief
load ../bats/lib/common
load ../bats/lib/source
load lib/hosts
load lib/examples

rust_tools=${RUST_COREUTILS:-/usr/lib/cargo/bin/coreutils}

setup_file() {
	journey_begin
	host_add 1
}

setup() {
	skip_without_kubo
	accounts_there || skip "there are no ordinary users"
	users_make
	programs=$(home alice)/bin
}

teardown() {
	journey_log
	[ -n "${BATS_TEST_COMPLETED:-}" ] || at alice 'cat ~/pinfs/{why,health/problems}' || true
	stop alice
}

# types COMMANDS: runs them as alice. The output of a failed test shows each one.
types() {
	at alice "set -x; $1"
}

readme_works() {
	stage "./run creates a repository with a limit and a key, and the examples of README.md work"
	page_open README.md
	absent=bob type_rest
	types 'grep -E "\"StorageMax\": \"[1-9][0-9]*MB\"" ~/.ipfs/config; cmp ~/.ipfs/swarm.key ~/.ipfs-cluster/swarm.key'
}

files_work() {
	stage "a folder is copied, stored, removed and set back"
	types 'mkdir -p ~/site/images; echo one >~/site/index.html; seq 50000 >~/site/images/large
		cp -r ~/site files/; sync files/site; diff -r ~/site files/site
		echo second >~/site/index.html; rsync -a --delete ~/site/ files/site/
		cat files/site~stored | grep "^baf" >~/cid; cp files/site~stored ~/cid-copy; cmp ~/cid ~/cid-copy
		[ "$(cat files/site~versions/*/index.html)" = one ]
		echo 1 site >status/copies; cat status/copies | grep " site$"
		echo yes site >status/keep; cat status/keep | grep -x "yes site"'
	types "dump=files/~versions/$(moment).json"'
		rm -r files/site; sync files/; [ ! -e files/site ]
		ls files/~versions/ | grep .
		cat "$dump" | grep -Ff ~/cid
		cp "$dump" state/import; grep "\"state\": \"done\"" state/import.result
		diff -r ~/site files/site'
}

pins_work() {
	stage "pins are made, listed, retried, removed and brought back"
	types 'echo {} >pins/bafkqaaa.json; cat pins/bafkqaaa.json | grep bafkqaaa
		echo 1 >status/bafkqaaa.json; cat status/bafkqaaa.json | grep peer_map
		echo -bafkqaaa >~/cids.txt; cp ~/cids.txt batch; [ ! -e pins/bafkqaaa.json ]
		echo bafkqaaa | cat >batch; [ -e pins/bafkqaaa.json ]
		echo "{\"name\":\"copied\"}" >~/pin.json; cp ~/pin.json pins/bafkqaaa.json; ls by-name/copied | grep bafkqaaa
		cp state/export ~/backup.json; cp ~/backup.json state/check; grep "\"state\": \"done\"" state/check.result
		rm pins/bafkqaaa.json; cp state/export ~/fewer.json; cp ~/backup.json state/import; cp ~/fewer.json state/import
		cp "backups/$(jq -r .backup state/import.result)" state/import; [ -e pins/bafkqaaa.json ]
		tail audit | grep "\"import\""
		cat status/{errors,conflicts,files,damaged} health/problems why; ls status/by/error
		for file in README peers/list peers/invite health/ready ipfs/repo.json ipfs/scrub archive/result events; do
			cat "$file" | grep -c .
		done'
	fails is_reported
}

is_reported() {
	at alice 'grep dump_refused health/problems.json'
}

failures_are_visible() {
	local command
	stage "a truncated dump is a problem until a restore succeeds"
	types 'head -c 100 ~/backup.json >~/cut.json'
	for command in 'cp ~/cut.json state/import' 'cat ~/cut.json >state/import' 'tee state/import <~/cut.json' \
		'cp ~/cut.json ~/moved.json; mv ~/moved.json state/import'; do
		types "$command" || true
		is_reported
		types 'grep "\"state\": \"failed\"" state/import.result; cp ~/backup.json state/import'
		fails is_reported
	done

	stage "bad input and a failed backup fail the command"
	types 'printf "bafkqaaa\ngarbage\n" >~/bad'
	for command in 'cp ~/bad batch' 'cat ~/bad >pins/bafkqaaa.json' 'cp ~/bad state/import' 'touch pins/garbage.json' \
		'echo /no/folder | tee archive/save' 'cp -r ~/site .'; do
		fails types "$command"
	done

	stage "sync fails while nothing can be stored"
	types 'ipfs shutdown'
	wait_for 30 test ! -e "$(home alice)/.ipfs/api"
	types 'echo eggs >files/notes/new'
	for command in 'sync files/notes' 'sync files/notes/new' 'sync files/' 'cat files/notes~stored'; do
		run -1 types "$command"
	done
}

all_commands_work() {
	readme_works
	files_work
	pins_work
	failures_are_visible
}

@test "the commands work with the GNU coreutils" {
	use_gnu cat cp df head ls mkdir mv rm sync tail tee touch
	all_commands_work
}

@test "the commands work with the Rust coreutils" {
	[ -x "$rust_tools/cp" ] || skip "rust-coreutils is not installed"
	ln -s "$rust_tools"/* "$programs"
	all_commands_work
}

@test "the commands work with BusyBox" {
	command -v busybox || skip "busybox is not installed"
	busybox --install -s "$programs"
	all_commands_work
}
