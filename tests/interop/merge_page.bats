#!/usr/bin/env bats
# What the routes of the web page change in files/ is merged with the changes of another peer.
# bats file_tags=root
load ../bats/lib/common
load lib/hosts
load lib/merge

# shellcheck disable=SC2034 # for lib/merge
members=(1 2)

setup_file() {
	journey_begin
	have_kubo || return 0
	two_hosts
}

setup() {
	skip_without_kubo
	host_plug 2
	wait_for 60 are_connected 1 2
}

# page METHOD ROUTE [curl options]: a request to a route below /web/files/ of peer 1, which must succeed.
page() {
	local port
	port=$(jq_remembered -r '[.api.restapi.http_listen_multiaddress] | flatten[0] / "/" | .[4]' "$(cfg 1)/service.json")
	on 1 curl -s --fail-with-body -m $((30 * PINFS_SLOW)) -X "$1" "${@:3}" "http://127.0.0.1:$port/web/files/$2"
}

has_conflicts() {
	page GET conflicts | jq -e ".conflicts | length == $1"
}

@test "a folder that the page deletes or restores keeps what another peer has written there meanwhile" {
	local undo
	share album trip/{a,b,deep/c}:old notes:old
	page POST entries -d '["album"]' | jq -e '.entries[0] | .copies == [2, 2] and .machine == "host1"'

	stage "deleting"
	host_unplug 2
	undo=$(page POST 'remove?path=album' -d '["trip"]' | jq -er '.undo[0]')
	change 2 album trip/b:new
	host_plug 2
	becomes album trip/b:new notes:old

	stage "restoring"
	host_unplug 2
	page POST "restore?path=$undo"
	change 2 album notes:new trip/d:new
	host_plug 2
	becomes album trip/{a,b,deep/c}:old trip/d:new notes:new
	page GET 'history?path=album/trip/b' | jq -e '.versions | length >= 3'
}

@test "the page lists a conflict of databases once, and keeps one of them on both peers" {
	local conflict kept log=$'\x37\x7f\x06\x82'
	share shop data.db:0
	host_unplug 2
	change 1 shop data.db:1 "data.db-wal:${log}1"
	change 2 shop data.db:2 "data.db-wal:${log}2"
	host_plug 2
	wait_for 60 has_conflicts 1
	wait_for 60 is_settled shop 1 2
	conflict=$(page GET conflicts | jq '.conflicts[0]')
	kept=$(page GET "content?path=$(jq -r .copy.path <<<"$conflict")")
	jq -e --arg machine "host$kept" '.copy.machine == $machine and .original.path == "shop/data.db"' <<<"$conflict"
	page POST "resolve?keep=copy&path=$(jq -r .copy.path <<<"$conflict")"
	has_conflicts 0
	becomes shop "data.db:$kept" "data.db-wal:$log$kept"
}
