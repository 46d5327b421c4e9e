#!/usr/bin/env bats
# "From a phone" in docs/web-page.md works as it is printed. The phone is a small window of Chromium on another host.
# Screenshots are in the folder $PINFS_SHOTS, if that is set.
# shellcheck disable=SC2154 # The libraries set these variables.
# bats file_tags=root
load ../bats/lib/common
load ../bats/lib/source
load lib/hosts
load lib/examples

URL=https://192.168.1.20:9094

setup_file() {
	journey_begin
	host_add 1
	host_add 2
	on 1 ip address add 192.168.1.20/24 dev eth0
	on 2 ip address add 192.168.1.30/24 dev eth0
}

setup() {
	skip_without_kubo
	command -v chromium >/dev/null || skip "chromium is not installed"
	accounts_there || skip "there are no ordinary users"
	users_make
	C=$(home alice)/.ipfs-cluster D=$BATS_TEST_TMPDIR
}

teardown() {
	journey_log
	stop alice
}

# example LANGUAGE: prints the code block of that language in the section.
example() {
	sed -n '/^## From a phone/,$p' "$project/docs/web-page.md" | sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" | grep .
}

# edit_settings: changes the lines of service.json as the section tells a user with an editor.
edit_settings() {
	example json >"$D/lines"
	sed -i -e '/"restapi": {/,/^    }/{/"http_listen_multiaddress"/d;/"basic_auth_credentials"/d}' \
		-e "/\"restapi\": {/r $D/lines" "$C/service.json"
}

# status_of PATH [curl options]: prints the status that the phone gets, which verifies the certificate.
status_of() {
	on 2 curl -s -m 20 --cacert "$C/server.pem" -o /dev/null -w '%{http_code}' "${@:2}" "$URL/$1"
}

@test "a phone reaches the page with the certificate and the password, and is refused without the password" {
	start alice ./run ''
	at alice 'mkdir ~/pinfs/files/notes; echo milk >~/pinfs/files/notes/list.txt; sync ~/pinfs/files/notes'
	run -7 on 2 curl -s -m 20 "${URL/https/http}/"

	stage "the certificate has what phones require, and only its owner can read the key"
	at alice "$(example sh)" | grep -i 'sha256 fingerprint='
	openssl x509 -in "$C/server.pem" -noout -ext extendedKeyUsage | grep 'Server Authentication'
	run -1 openssl x509 -in "$C/server.pem" -noout -checkend $((825 * 86400))
	[ "$(openssl x509 -in "$C/server.pem" -noout -ext basicConstraints | grep -o 'CA:[A-Z]*')" = CA:FALSE ]
	[ "$(stat -c %a "$C/server.key")" = 600 ]

	stage "after the restart, only the right password opens the page and the files"
	edit_settings
	stop alice
	start alice ./run 'In a browser:   https://127.0.0.1:9094/'
	wait_for 30 prints alice 'cat ~/pinfs/health/problems' ''
	[ "$(status_of '')" = 401 ]
	[ "$(status_of 'web/files/content?path=notes/list.txt')" = 401 ]
	[ "$(status_of 'web/files/content?path=notes/list.txt' -u alice:wrong)" = 401 ]
	[ "$(status_of 'web/files/content?path=notes/list.txt' -u 'alice:a long password')" = 200 ]
	at alice "curl -sf --cacert $C/server.pem -u 'alice:a long password' -X POST https://127.0.0.1:9094/web/invitation" | grep -e --join

	stage "the browser warns once, asks for the password, and then downloads and uploads files"
	echo picture >"$D/photo.jpg"
	# The headless shell has no page for the warning.
	JOURNEY_BROWSER=chromium on 2 timeout $((90 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/../bats/lib/browse.py" "$URL" "$D/chromium" <<-EOF
		screen 360x740
		login
		open files
		wait Your connection is not private
		shot ${PINFS_SHOTS:-$D}/phone-warning.png
		click button Advanced
		click link Proceed to 192.168.1.20
		wait unauthorized
		gone notes
		login alice:a long password
		reload
		wait link notes
		shot ${PINFS_SHOTS:-$D}/phone-files.png
		click link notes
		wait link list.txt
		check document.documentElement.scrollWidth <= screen.width
		attach $D/photo.jpg
		wait link photo.jpg
		save $D/saved
		click link Download as a tar file
		downloaded completed
		open overview
		wait Your files are stored, but only on alice-pc.
		shot ${PINFS_SHOTS:-$D}/phone-overview.png
		click button Add a machine
		wait The invitation cannot be shown.
	EOF
	tar -xOf "$D/saved/notes.tar" notes/list.txt | grep -x milk
	prints alice 'cat ~/pinfs/files/notes/photo.jpg' picture
}
