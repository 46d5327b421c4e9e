/* The problems between peers, and between their Kubos. */
#include "types/problem_kinds.h"

#define PUBLISHES .effect = EFFECT_PUBLISHES, .harm = "lets anyone read all files and pins"
#define MAKE_PRIVATE                                                                               \
	": ", "run here: {command}, and restart Kubo if you have started it yourself",             \
	    .command = "{@private}", .when = "own_kubo"
/* Since 0.37, Kubo's default settings use public services, so Kubo refuses to start with them and a
 * key. Earlier versions lack the profile. The version of another peer's Kubo can be unknown. */
#define RESTART_WITH_KEY                                                                           \
	"run \"ipfs config profile apply autoconf-off\" (only with Kubo 0.37 or later), and "      \
	"restart that Kubo"
#define COPY_KEY                                                                                   \
	": ", "copy {cluster_key:word} to {kubo_key:word}, " RESTART_WITH_KEY, .unless = "own_kubo"
/* Two members cannot find each other if the only peer that knew both is gone. */
#define ADD_ADDRESS                                                                                \
	"if a running machine of the cluster is not in peers/list, write an address from its "     \
	"peers/self to peers/add here"
#define SET_RELAY                                                                                  \
	"; or ",                                                                                   \
	    "set fuse.relay to true in service.json on {without_relay}, and restart pinfs there "  \
	    "(it must be later than 0.2.0), so that the existing connections carry this one",      \
	    .when = "without_relay"

/* clang-format off */
const struct problem_type problem_types_of_network[PROBLEM_NR] = {
	[PROBLEM_SECRET_EMPTY] = {
		"secret_empty", SEVERITY_WARNING,
		"cluster.secret is empty: any machine that can reach this peer can join the "
		"cluster",
		{ { "; ", "set the same secret in service.json on every peer" } },
	},
	[PROBLEM_NOT_TRUSTED] = {
		"not_trusted", SEVERITY_ERROR,
		"peers that ignore the pins of this peer, because they do not trust it: "
		"{peer_count}, for instance {peer}",
		{ { "; ",
		    "add {self} to consensus.crdt.trusted_peers in service.json there, and "
		    "restart them",
		    .page = "add {self:word} to consensus.crdt.trusted_peers in service.json "
			    "there, and restart them" } },
	},
	[PROBLEM_REMOVED_PEER_TRUSTED] = {
		"removed_peer_trusted", SEVERITY_WARNING,
		"peer {peer} was removed, but can still change all pins",
		{ { ": ",
		    "if others control that machine, set a new cluster.secret, or "
		    "consensus.crdt.trusted_peers without it, on all peers (\"Shut out a "
		    "machine\" in docs/machines.md)" },
		  { ". ", "This peer now knows no other one: " ADD_ADDRESS, .when = "alone" } },
	},
	[PROBLEM_NOT_LISTENING] = {
		"not_listening", SEVERITY_ERROR,
		"not listening on any address: other peers cannot connect to this one",
		{ { "; ", "correct cluster.listen_multiaddress" } },
	},
	[PROBLEM_PEER_SECRET_DIFFERS] = {
		"peer_secret_differs", SEVERITY_WARNING,
		"peer {peer} probably has another cluster secret: its address answered with one "
		"at {time}",
		{ { ". ",
		    "On the machine with the older secret, stop pinfs, and join with a new "
		    "invitation from the other one" },
		  { ". ",
		    "If you have changed the secret to shut that peer out, write its ID to "
		    "peers/remove instead; see docs/machines.md" } },
	},
	[PROBLEM_SECRETS_DIFFER] = {
		"secrets_differ", SEVERITY_ERROR,
		"connections failed, probably because the secrets differ: {connections} since "
		"the start, the last one at {time}",
		{ { "; ", "compare cluster.secret, unless another cluster runs in this network" } },
	},
	[PROBLEM_NOT_CONNECTED] = {
		"not_connected", SEVERITY_ERROR,
		"the other machines may be off: this peer is not connected to any of the "
		"{peer_count} other trusted peers, so changes are neither sent nor received",
		{ { "; ",
		    "if those peers run, check that they can be reached at a /tcp address{if "
		    "unreached}, and that no firewall blocks {unreached}{end}{if more} and the "
		    "others in peers/list{end}" },
		  { "; ", ADD_ADDRESS, .unless = "raft" } },
	},
	[PROBLEM_IDENTITY_CLONED] = {
		"identity_cloned", SEVERITY_ERROR,
		"two running peers have the same identity {peer} probably because a machine was "
		"cloned",
		{ { ": ",
		    "on one of them stop pinfs, remove identity.json, run {@pinfs} --init, and "
		    "start it again" } },
	},
	[PROBLEM_PEER_WITHOUT_TCP] = {
		"peer_without_tcp", SEVERITY_ERROR,
		"peer {peer} cannot be dialled: it announces no plain TCP address, only others "
		"such as WebSocket",
		{ { "; ", "add a /tcp address to its cluster.listen_multiaddress" } },
	},
	[PROBLEM_BEHIND_NAT] = {
		"behind_nat", SEVERITY_ERROR,
		"this peer is behind NAT, and peers outside its network cannot connect to it",
		{ { ": ",
		    "forward the TCP port on the router, and set cluster.announce_multiaddress "
		    "to {address}" } },
	},
	[PROBLEM_NOT_SUBSCRIBED] = {
		"not_subscribed", SEVERITY_ERROR,
		"none of the {peer_count} connected trusted peers subscribes to this cluster's "
		"changes, so none are sent or received",
		{ { "; ",
		    "check that all peers use crdt with the same consensus.crdt.cluster_name, "
		    "and that no other running peer has this peer's identity (a cloned machine)" } },
	},
	[PROBLEM_PING_EXPIRED] = {
		"ping_expired", SEVERITY_WARNING,
		"peer {peer} counts as down: its ping received at {time} had expired {seconds} "
		"s earlier, because it was delayed or that peer's clock is behind",
	},
	[PROBLEM_PING_TOO_LONG] = {
		"ping_too_long", SEVERITY_WARNING,
		"a failure of peer {peer} would be noticed late: its ping received at {time} is "
		"valid for {seconds} s, because that peer's clock is ahead or its "
		"monitor_ping_interval is much longer than here",
	},
	[PROBLEM_CLOCK_AHEAD] = {
		"clock_ahead", SEVERITY_WARNING,
		"this peer's clock is {seconds} s ahead of the other peers' clocks, which "
		"decide when pins expire",
		{ { "; ", "correct the clock that is wrong" } },
	},
	[PROBLEM_KUBO_SHARED] = {
		"kubo_shared", SEVERITY_WARNING,
		"peer {peer} uses the same Kubo as this peer, so what both pin is stored only "
		"once",
		{ { "; ", "give each peer its own Kubo (node_multiaddress)" } },
	},
	[PROBLEM_KUBO_SHARDING_DIFFERS] = {
		"kubo_sharding_differs", SEVERITY_WARNING,
		"the Kubo of peer {peer} gives large folders other CIDs than that of this peer",
		{ { "; ",
		    "set Import.UnixFSHAMTDirectorySizeThreshold and "
		    "UnixFSHAMTDirectorySizeEstimation alike (there: {there}; here: {here})" } },
	},
	[PROBLEM_KUBO_WITHOUT_KEY] = {
		"kubo_without_key", SEVERITY_ERROR,
		"the cluster is private, but the Kubo of this peer runs without the key, so any "
		"IPFS node can read its content",
		{ { ": ", "stop that Kubo, and start it with: {command}", .command = "{@kubo}",
		    .when = "own_kubo" },
		  { COPY_KEY } },
	},
	[PROBLEM_KUBO_KEY_REVOKED] = {
		"kubo_key_revoked", SEVERITY_ERROR,
		"the Kubo of this peer runs with the revoked key of an earlier cluster.secret, "
		"so machines that were shut out can still read its content",
		{ { MAKE_PRIVATE },
		  { COPY_KEY } },
	},
	[PROBLEM_KUBO_KEY_DIFFERS] = {
		"kubo_key_differs", SEVERITY_ERROR,
		"the Kubo of this peer runs with another key than the one of cluster.secret, so "
		"it exchanges no content with the peers that have that one",
		{ { MAKE_PRIVATE },
		  { COPY_KEY } },
	},
	[PROBLEM_PEER_LACKS_KEY] = {
		"peer_lacks_key", SEVERITY_ERROR,
		"the Kubo of peer {peer} {unless certain}does not connect, and probably "
		"{end}{unless other_key}lacks the key{end}{if other_key}has another key than "
		"the one{end} of this private cluster, so the two exchange no content",
		{ { ": ",
		    "copy {kubo_key:word} to its repository (usually as ~/.ipfs/swarm.key), "
		    RESTART_WITH_KEY },
		  { "; ", "if pinfs has created that repository, run there instead: {@private}",
		    .when = "derived_key" } },
	},
	[PROBLEM_PEER_IS_PRIVATE] = {
		"peer_is_private", SEVERITY_ERROR,
		"the Kubo of peer {peer} is in a private network, and that of this peer {unless "
		"certain}probably {end}lacks the key, so the two exchange no content",
		{ { ": ",
		    "its key is not that of the present cluster.secret; health/problems on that "
		    "peer says what to do",
		    .when = "other_key" },
		  { MAKE_PRIVATE, .unless = "other_key" },
		  { ": ",
		    "copy its ~/.ipfs/swarm.key to the repository of this peer's Kubo, "
		    RESTART_WITH_KEY,
		    .when = "other_kubo", .unless = "other_key" },
		  { "; ", "to open the cluster instead, which {harm}, run there: {@public}",
		    .unless = "other_key", PUBLISHES } },
	},
	[PROBLEM_CONTENT_OUTSIDE] = {
		"content_outside", SEVERITY_WARNING,
		"pins wait for content that no peer sends (see status/by/pinning); the cluster "
		"is private, so Kubo fetches nothing from other nodes, not even from origins",
		{ { ". ",
		    "Add the content to the Kubo of a peer, or start the peer that has it" },
		  { ". ",
		    "To open the cluster to the public IPFS network, which {harm}, run on every "
		    "machine: {command}",
		    .command = "{@public}", PUBLISHES } },
		.page = "pins wait for content that no peer sends; the cluster is private, so "
			"Kubo fetches nothing from other nodes, not even from origins",
	},
	[PROBLEM_PEER_PORT_CLOSED] = {
		"peer_port_closed", SEVERITY_ERROR,
		"{if from}peer {from}{end}{unless from}this peer{end} cannot connect to {if "
		"to}peer {to}{end}{unless to}this peer{end} at {address}, although both run",
		{ { ": ",
		    "open this TCP port in the firewall of that machine; if both are behind "
		    "NAT, forward the port on the router of one, and add the address of that "
		    "router to its cluster.announce_multiaddress" },
		  { SET_RELAY } },
	},
	[PROBLEM_KUBO_PORT_CLOSED] = {
		"kubo_port_closed", SEVERITY_ERROR,
		"the Kubo of {if from}peer {from}{end}{unless from}this peer{end} cannot "
		"connect to the Kubo of {if to}peer {to}{end}{unless to}this peer{end} at "
		"{address}, so they exchange no content",
		{ { ": ",
		    "open this TCP port in the firewall of that machine, or forward it on its "
		    "router if it is behind NAT, and check that Addresses.Swarm of that Kubo "
		    "has it; one direction is enough" },
		  { SET_RELAY },
		  { "; ",
		    "if the port is open, check that both have the same swarm.key, or none; a "
		    "tunnel replaces the port only if both peers run pinfs, trust each other, "
		    "and share the loopback interface with their Kubos",
		    .when = "no_tunnel" } },
	},
	[PROBLEM_MORE_PORTS_CLOSED] = {
		"more_ports_closed", SEVERITY_ERROR,
		"further connections between peers that fail: {connections}",
		{ { "; ", "see peers/list", .kind = REMEDY_SHOW_PEERS } },
	},
};
/* clang-format on */
