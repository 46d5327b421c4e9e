#!/usr/bin/env bats
# Metrics for Prometheus, and the limits and settings of the HTTP interfaces.
# bats file_tags=asan
load lib/common

setup_file() {
	journey_begin
	pinfs_init "$C"
	config_set "$C" '.api.restapi |= (.headers = {"X-Site": ["a", "b"]} | .read_timeout = "1s")
		| .observations.metrics = {enable_stats: true, prometheus_endpoint: "/ip4/127.0.0.1/tcp/18888"}'
	pinfs_start "$M" "$C"
	API=$(jq -r '.api.restapi.http_listen_multiaddress | if type == "array" then .[0] else . end
		| split("/") | "\(.[2]):\(.[4])"' "$C/service.json")
	export API
}

@test "Prometheus reads the metrics of health/pinfs.prom without a password" {
	wait_for 20 grep pinfs_pins_lacking_copies "$M/health/pinfs.prom" # This metric follows the first count.
	curl -sS -m 20 -D "$BATS_TEST_TMPDIR/head" -H 'Host: peer.example.com:18888' \
		http://127.0.0.1:18888/metrics >"$BATS_TEST_TMPDIR/metrics"
	grep -i '^content-type: text/plain; version=0.0.4' "$BATS_TEST_TMPDIR/head"
	grep -x 'ipfscluster_pins 0' "$BATS_TEST_TMPDIR/metrics"
	grep -x 'pinfs_ready 1' "$BATS_TEST_TMPDIR/metrics"
	diff <(grep '^# TYPE' "$BATS_TEST_TMPDIR/metrics") <(grep '^# TYPE' "$M/health/pinfs.prom")
	[ "$(curl -s -m 20 -o /dev/null -w '%{http_code}' http://127.0.0.1:18888/id)" = 404 ]
}

@test "every JSON reply has the configured headers" {
	[ "$(curl -sS -m 20 -D - -o /dev/null "http://$API/id" | grep -ci '^x-site: [ab]')" = 2 ]
}

@test "headers that are too long are refused with 431 and plain text" {
	run -0 curl -sS -m 20 -w '%{http_code}' -H "X-Long: $(printf 'x%.0s' {1..8150})" "http://$API/id"
	[ "$output" = "431 Request Header Fields Too Large431" ]
	[ "$(curl -sS -m 20 -o /dev/null -w '%{http_code}' -H "X-Long: $(printf 'x%.0s' {1..7900})" "http://$API/id")" = 200 ]
}

@test "a connection is closed if the body of its request does not arrive in time" {
	exec 9<>"/dev/tcp/${API/://}"
	printf 'POST /pins/recover HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n1' >&9
	run -0 timeout $((10 * PINFS_SLOW)) cat <&9
	[ -z "$output" ]
	exec 9>&-
}

# listens_on_all FILTER SCHEME: restarts the peer on all addresses, with the settings in the jq filter.
listens_on_all() {
	pinfs_stop "$M"
	config_set "$C" ".api.restapi |= (.http_listen_multiaddress = \"/ip4/0.0.0.0/tcp/19094\" | $1)"
	pinfs_start "$M" "$C"
	wait_for 5 curl -sk "$2://127.0.0.1:19094/health"
}

@test "an address that other hosts can reach without a password or TLS is reported as a problem" {
	config_set "$C" 'del(.fuse.http_rights)'
	listens_on_all . http
	grep 'api.restapi .*asks for no password' "$M/health/problems"
	listens_on_all '.basic_auth_credentials = {"ann": "secret"}' http
	grep 'api.restapi .*receives passwords without encryption' "$M/health/problems"
	openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -keyout "$C/key.pem" \
		-out "$C/cert.pem" 2>/dev/null
	listens_on_all '.ssl_key_file = "key.pem" | .ssl_cert_file = "cert.pem"' https
	run ! grep -F api.restapi "$M/health/problems"

	stage "--check warns of a certificate or key that cannot be read"
	run "$PINFS" --check -o "config=$C"
	[[ $output == *"ok    configuration"* && $output != *"warn  TLS"* ]]
	mv "$C/key.pem" "$C/moved.pem"
	run "$PINFS" --check -o "config=$C"
	[[ $output == *"warn  TLS: cannot open $C/key.pem: "*"api.restapi does not listen"* ]]
	cp "$C/cert.pem" "$C/key.pem"
	run "$PINFS" --check -o "config=$C"
	[[ $output == *"warn  TLS: "*"not a valid certificate and its key"* ]]

	stage "the key is not set"
	pinfs_stop "$M"
	config_set "$C" 'del(.api.restapi.ssl_key_file)'
	pinfs_start "$M" "$C"
	grep -F 'api.restapi cannot listen on /ip4/0.0.0.0/tcp/19094: ssl_key_file is not set' "$M/health/problems"
	run ! curl -s http://127.0.0.1:19094/health
}
