# shellcheck shell=bash
# For journeys of the view "Files" in Chromium. Each test gets a new peer with a real Kubo. Load it after common and http.

setup() {
	skip_without_kubo
	command -v chromium >/dev/null || skip "chromium is not installed"
	kubo_init # tells the peer where the repository is
	[ -e "$BATS_FILE_TMPDIR/kubo.pid" ] || kubo_start
	daemon_fresh
	F=$M/files D=$BATS_TEST_TMPDIR
}

# browse: runs the commands on standard input in Chromium (see browse.py).
browse() {
	timeout $((90 * PINFS_SLOW)) python3 "$BATS_TEST_DIRNAME/lib/browse.py" "$(api_url)" "$D/chromium"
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

# store PATH:TEXT...: does the same in files/, and waits until the files are stored.
store() {
	put "$F" "$@"
	sync "$F/"
}

# holds FOLDER PATH:TEXT...: whether the folder has exactly these files.
holds() {
	diff <(printf '%s\n' "${@:2}" | sort) <(cd "$1" && grep -r '' | sort)
}
