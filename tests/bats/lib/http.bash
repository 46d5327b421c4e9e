# shellcheck shell=bash
# shellcheck disable=SC2154 # common has set C
# Requests to the REST API of the peer with the configuration $C. Load it after common.

# api METHOD PATH [curl options]: prints the body of the answer; code then prints its status.
api() {
	local method=$1 path=$2
	shift 2
	curl -s -m $((10 * PINFS_SLOW)) -X "$method" -o - -w '%{stderr}%{http_code}' "$@" \
		"$(api_url)$path" 2>"$BATS_TEST_TMPDIR/code" || {
		local status=$?
		echo "no answer" # which jq -e refuses, unlike an empty text
		return "$status"
	}
}

code() {
	cat "$BATS_TEST_TMPDIR/code"
}

api_url() {
	jq_remembered -r '.api.restapi.http_listen_multiaddress | if type == "array" then .[0] else . end
		| split("/") | "http://\(.[2]):\(.[4])"' "$C/service.json"
}
