# shellcheck shell=bash disable=SC2154 # what the sourcing file sets
# A real Kubo, for the tests and bench/cluster. The sourcing script sets peers_bin.

# kubo_repo FOLDER ADDRESS PORT: creates a repository for an isolated Kubo, unless it exists, and exports
# the variables with which Kubo uses it. Its API is at ADDRESS and PORT.
# The filter for loopback keeps tunnels out.
kubo_repo() {
	export IPFS_PATH=$1 IPFS_TELEMETRY=off
	[ ! -d "$IPFS_PATH" ] || return 0
	"$peers_bin/ipfs" init --empty-repo --profile=server,test
	kubo_config ".AutoConf.Enabled = false | .AutoTLS.Enabled = false | .Bootstrap = [] | .DNS.Resolvers = {}
		| .Routing.DelegatedRouters = [] | .Ipns.DelegatedPublishers = [] | .Provide.Enabled = false
		| .Swarm.DisableNatPortMap = true | .Routing.Type = \"none\"
		| .Addresses.API = \"/ip4/$2/tcp/$3\" | .Addresses.Gateway = \"/ip4/$2/tcp/$(($3 + 1))\"
		| .Swarm.AddrFilters += [\"/ip4/127.0.0.0/ipcidr/8\"]
		| .Addresses.Swarm = [\"/ip4/127.0.0.1/tcp/$(($3 + 2))\"]"
}

# kubo_config FILTER: changes the configuration in $IPFS_PATH by a jq filter. Each call of "ipfs config" would take
# longer.
kubo_config() {
	local changed
	changed=$(jq "$1" "$IPFS_PATH/config") || return
	echo "$changed" >"$IPFS_PATH/config"
}
