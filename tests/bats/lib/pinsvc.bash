# shellcheck shell=bash
# shellcheck disable=SC2154 # common has set C and peers_bin
# Requests to the Pinning Service API of the peer with the configuration $C, with the token in
# $BATS_FILE_TMPDIR/token. Load it after common.

svc_url() {
	jq_remembered -r '.api.pinsvcapi.http_listen_multiaddress | split("/") | "http://\(.[2]):\(.[4])"' "$C/service.json"
}

# svc METHOD PATH [curl options]: prints the body of the answer; code then prints its status.
svc() {
	local method=$1 path=$2
	shift 2
	curl -s -g -m $((10 * PINFS_SLOW)) -X "$method" -o - -w '%{stderr}%{http_code}' "$@" \
		"$(svc_url)$path" 2>"$BATS_FILE_TMPDIR/code"
}

# pins METHOD PATH [curl options]: the same with the token.
pins() {
	svc "$@" -H "Authorization: Bearer $(cat "$BATS_FILE_TMPDIR/token")"
}

code() {
	cat "$BATS_FILE_TMPDIR/code"
}

# svc_counts STATUS N: there are N pins in this status.
svc_counts() {
	pins GET "/pins?limit=1&status=$1" | jq -e ".count == $2"
}

# remote ARGS...: the real `ipfs pin remote`.
remote() {
	IPFS_PATH=$BATS_FILE_TMPDIR/kubo timeout $((30 * PINFS_SLOW)) "$peers_bin/ipfs" pin remote "$@"
}
