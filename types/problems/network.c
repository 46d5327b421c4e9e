/* The problems between peers, and between their Kubos. */
#include "types/problem_kinds.h"

#define PUBLISHES .effect = EFFECT_PUBLISHES, .harm = "lets anyone read all files and pins"
#define MAKE_PRIVATE                                                                               \
	": ", "run here: {command}, and restart Kubo if you have started it yourself",             \
	    .command = "{@private}", .when = "own_kubo"
#define ASK_FOR_STEPS                                                                              \
	": ", "run here, and follow the steps that it prints: {command}", .command = "{@private}", \
									  .unless = "own_kubo"
/* Two members cannot find each other if the only peer that knew both is gone. */
#define ADD_ADDRESS                                                                                \
	"if a running machine of the cluster is not in peers/list, write an address from its "     \
	"peers/self to peers/add here"
#define SET_RELAY                                                                                  \
	"; or ",                                                                                   \
	    "set fuse.relay to true in service.json on {without_relay}, and restart pinfs there, " \
	    "so that the existing connections carry this one",                                     \
	    .when = "without_relay"

/* clang-format off */
const struct problem_type problem_types_of_network[PROBLEM_NR] = {
	[PROBLEM_SECRET_EMPTY] = {
		"secret_empty", SEVERITY_WARNING,
		"cluster.secret is empty: any machine that can reach this peer can join the "
		"cluster",
		{ { "; ", "set the same secret in service.json on every peer" } },
		.meaning = "The configuration has no `cluster.secret`, so any machine that reaches "
			   "this peer can connect to it.",
		.see = "docs/machines.md#change-the-cluster-secret",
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
		.meaning = "In crdt mode, other peers ignore the changes of this peer, because "
			   "their `trusted_peers` lacks it. Usually this peer was added later, or "
			   "has a new identity.",
	},
	[PROBLEM_REMOVED_PEER_TRUSTED] = {
		"removed_peer_trusted", SEVERITY_WARNING,
		"peer {peer} was removed, but can still change all pins",
		{ { ": ",
		    "if others control that machine, set a new cluster.secret, or "
		    "consensus.crdt.trusted_peers without it, on all peers (\"Shut out a "
		    "machine\" in docs/machines.md)" },
		  { ". ", "This peer now knows no other one: " ADD_ADDRESS, .when = "alone" } },
		.meaning = "A removed peer can still change pins, because it knows the secret and "
			   "is still trusted. The report lasts while that peer is up, and "
			   "otherwise for up to an hour after the removal.",
		.see = "docs/machines.md#shut-out-a-machine",
	},
	[PROBLEM_NOT_LISTENING] = {
		"not_listening", SEVERITY_ERROR,
		"not listening on any address: other peers cannot connect to this one",
		{ { "; ", "correct cluster.listen_multiaddress" } },
		.meaning = "This peer has no address at which others can connect to it, and lacks "
			   "a connection to some or all of them. Usually "
			   "`cluster.listen_multiaddress` has no usable TCP address.",
		.see = "docs/network.md#ports-and-firewalls",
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
		.meaning = "The address of a known peer has answered with another secret within "
			   "the last hour, usually because one of the two has missed a change of "
			   "the secret. That proves no identity: a peer of another cluster at that "
			   "address causes it too.",
		.see = "docs/machines.md#change-the-cluster-secret",
	},
	[PROBLEM_SECRETS_DIFFER] = {
		"secrets_differ", SEVERITY_ERROR,
		"connections failed, probably because the secrets differ: {connections} since "
		"the start, the last one at {time}",
		{ { "; ", "compare cluster.secret, unless another cluster runs in this network" } },
		.meaning = "This peer is connected to no other one, and a connection has failed "
			   "within the last 10 minutes as it does with a wrong secret. A peer of "
			   "another cluster in the same network causes that too, unless this "
			   "peer is alone and has pins. Replies in HTTP or TLS do not count.",
		.see = "docs/machines.md#change-the-cluster-secret",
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
		.meaning = "This peer knows other trusted peers, but is connected to none of them. "
			   "Usually they are off, this machine has no network, or a firewall "
			   "blocks the port.",
		.see = "docs/network.md#ports-and-firewalls",
	},
	[PROBLEM_IDENTITY_CLONED] = {
		"identity_cloned", SEVERITY_ERROR,
		"two running peers have the same identity {peer} probably because a machine was "
		"cloned",
		{ { ": ",
		    "on one of them stop pinfs, remove identity.json, run {@pinfs} --init, and "
		    "start it again" } },
		.meaning = "Two running peers have the same peer ID, so the cluster cannot tell "
			   "them apart. Usually a machine or its configuration folder was copied.",
	},
	[PROBLEM_PEER_WITHOUT_TCP] = {
		"peer_without_tcp", SEVERITY_ERROR,
		"peer {peer} cannot be dialled: it announces no plain TCP address, only others "
		"such as WebSocket",
		{ { "; ", "add a /tcp address to its cluster.listen_multiaddress" } },
		.meaning = "Another peer is not connected, and announces only addresses that pinfs "
			   "cannot dial, such as WebSocket ones. pinfs needs a plain TCP address.",
	},
	[PROBLEM_BEHIND_NAT] = {
		"behind_nat", SEVERITY_ERROR,
		"this peer is behind NAT, and peers outside its network cannot connect to it",
		{ { ": ",
		    "forward the TCP port on the router, and set cluster.announce_multiaddress "
		    "to {address}" } },
		.meaning = "This peer is behind a router with NAT, and has no connection to "
			   "another running peer. Peers outside its network cannot dial it.",
		.see = "docs/network.md#machines-behind-nat",
	},
	[PROBLEM_NOT_SUBSCRIBED] = {
		"not_subscribed", SEVERITY_ERROR,
		"none of the {peer_count} connected trusted peers subscribes to this cluster's "
		"changes, so none are sent or received",
		{ { "; ",
		    "check that all peers use crdt with the same consensus.crdt.cluster_name, "
		    "and that no other running peer has this peer's identity (a cloned machine)" } },
		.meaning = "In crdt mode, trusted peers are connected, but none of them exchanges "
			   "changes with this one. Usually `consensus.crdt.cluster_name` differs, "
			   "or they use raft.",
	},
	[PROBLEM_PING_EXPIRED] = {
		"ping_expired", SEVERITY_WARNING,
		"peer {peer} counts as down: its ping received at {time} had expired {seconds} "
		"s earlier, because it was delayed or that peer's clock is behind",
		.meaning = "The ping of another peer had already expired when it arrived, so that "
			   "peer counts as down. Its clock is behind that of this peer, or the "
			   "network has delayed the ping.",
	},
	[PROBLEM_PING_TOO_LONG] = {
		"ping_too_long", SEVERITY_WARNING,
		"a failure of peer {peer} would be noticed late: its ping received at {time} is "
		"valid for {seconds} s, because that peer's clock is ahead or its "
		"monitor_ping_interval is much longer than here",
		.meaning = "The ping of another peer is valid for minutes, so a failure of that "
			   "peer would be noticed late. Its clock is ahead, or its "
			   "`monitor_ping_interval` is much longer than here.",
	},
	[PROBLEM_CLOCK_AHEAD] = {
		"clock_ahead", SEVERITY_WARNING,
		"this peer's clock is {seconds} s ahead of the other peers' clocks, which "
		"decide when pins expire",
		{ { "; ", "correct the clock that is wrong" } },
		.meaning = "The clock of this peer is ahead of the clocks of the other peers. "
			   "pinfs lets pins and versions expire by their time, so that they do not "
			   "end early.",
		.see = "docs/repair.md#a-wrong-date",
	},
	[PROBLEM_KUBO_SHARED] = {
		"kubo_shared", SEVERITY_WARNING,
		"peer {peer} uses the same Kubo as this peer, so what both pin is stored only "
		"once",
		{ { "; ", "give each peer its own Kubo (node_multiaddress)" } },
		.meaning = "Another peer uses the same Kubo as this one, so their two copies of a "
			   "pin are really one. Usually both run on one machine, with the default "
			   "address of Kubo.",
		.see = "docs/kubo.md#which-kubo-a-peer-uses",
	},
	[PROBLEM_KUBO_SHARDING_DIFFERS] = {
		"kubo_sharding_differs", SEVERITY_WARNING,
		"the Kubo of peer {peer} gives large folders other CIDs than that of this peer",
		{ { "; ",
		    "set Import.UnixFSHAMTDirectorySizeThreshold and "
		    "UnixFSHAMTDirectorySizeEstimation alike (there: {there}; here: {here})" } },
		.meaning = "The Kubo of another peer has other settings for splitting large "
			   "folders into blocks. So the two can give the same folder different "
			   "CIDs.",
	},
	[PROBLEM_FILES_EXPOSED] = {
		"files_exposed", SEVERITY_ERROR,
		"Kubo is not private, so other IPFS nodes can read the folders that it has, and "
		"files/ takes no new content",
		{ { ": ", "to make Kubo private, run on every machine: {command}",
		    .command = "{@private}" },
		  { "; ", "to keep Kubo public instead, which {harm}, run: {command}",
		    .command = "{@public}", PUBLISHES } },
		.meaning = "The cluster has folders, and this peer's Kubo has no key, but the user "
			   "has not chosen a public Kubo on this machine. Usually the user had that "
			   "Kubo before pinfs, or the machine has joined a public cluster.",
		.see = "docs/kubo.md#who-can-read-the-content",
	},
	[PROBLEM_KUBO_WITHOUT_KEY] = {
		"kubo_without_key", SEVERITY_ERROR,
		"the cluster is private, but the Kubo of this peer runs without the key, so any "
		"IPFS node can read its content",
		{ { ": ", "stop that Kubo, and start it with: {command}", .command = "{@kubo}",
		    .when = "own_kubo" },
		  { ASK_FOR_STEPS } },
		.meaning = "The cluster is private, but this peer's Kubo runs without the key, so "
			   "any IPFS node can read its content. Usually pinfs has not set up that "
			   "Kubo, or Kubo has started before it got the key.",
		.see = "docs/kubo.md#who-can-read-the-content",
	},
	[PROBLEM_KUBO_KEY_REVOKED] = {
		"kubo_key_revoked", SEVERITY_ERROR,
		"the Kubo of this peer runs with the revoked key of an earlier cluster.secret, "
		"so machines that were shut out can still read its content",
		{ { MAKE_PRIVATE },
		  { ASK_FOR_STEPS } },
		.meaning = "The cluster secret has changed, but this peer's Kubo still runs with "
			   "the key of an earlier secret. So a machine that was shut out can still "
			   "read its content.",
		.see = "docs/kubo.md#a-kubo-that-pinfs-has-not-set-up",
	},
	[PROBLEM_KUBO_KEY_DIFFERS] = {
		"kubo_key_differs", SEVERITY_ERROR,
		"the Kubo of this peer runs with another key than the one of cluster.secret, so "
		"it exchanges no content with the peers that have that one",
		{ { MAKE_PRIVATE },
		  { ASK_FOR_STEPS } },
		.meaning = "This peer's Kubo runs with a `swarm.key` that does not belong to the "
			   "cluster secret. It exchanges no content with the Kubos that have the "
			   "key of the cluster.",
		.see = "docs/kubo.md#who-can-read-the-content",
	},
	[PROBLEM_PEER_LACKS_KEY] = {
		"peer_lacks_key", SEVERITY_ERROR,
		"the Kubo of peer {peer} {unless certain}does not connect, and probably "
		"{end}{unless other_key}lacks the key{end}{if other_key}has another key than "
		"the one{end} of this private cluster, so the two exchange no content",
		{ { ": ",
		    "copy {kubo_key:word} to its repository, and take the other steps of "
		    "docs/kubo.md#a-kubo-that-pinfs-has-not-set-up" },
		  { "; ", "if that peer is a pinfs, run there instead: {@private}",
		    .when = "derived_key" },
		  { "; ", "to open the Kubo of this peer instead, which {harm}, run here: {@public}",
		    .unless = "other_key", PUBLISHES } },
		.meaning = "This peer's Kubo is private, and that of another peer has no key or "
			   "another one, so the two exchange no content. If that peer does not "
			   "report its key, like `ipfs-cluster-service`, pinfs infers the cause "
			   "from the missing connection.",
		.see = "docs/kubo.md#a-kubo-that-pinfs-has-not-set-up",
	},
	[PROBLEM_PEER_IS_PRIVATE] = {
		"peer_is_private", SEVERITY_ERROR,
		"the Kubo of peer {peer} is in a private network, and that of this peer {unless "
		"certain}probably {end}lacks the key, so the two exchange no content",
		{ { ": ",
		    "its key is not that of the present cluster.secret; health/problems on that "
		    "peer says what to do",
		    .when = "other_key" },
		  { ": ",
		    "run here: {command}, and {if own_kubo}restart Kubo if you have started it "
		    "yourself{end}{unless own_kubo}follow the steps that it prints{end}",
		    .command = "{@private}", .unless = "other_key" },
		  { "; ", "to open the cluster instead, which {harm}, run there: {@public}",
		    .unless = "other_key", PUBLISHES } },
		.meaning = "The Kubo of another peer is private, and that of this peer lacks the "
			   "key, so the two exchange no content.",
		.see = "docs/kubo.md#who-can-read-the-content",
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
		.meaning = "A pin receives no content, and the private Kubo of this peer fetches "
			   "only from nodes that have its key. Usually the CID comes from the "
			   "public IPFS network, or the peer with the content is off.",
		.see = "docs/kubo.md#who-can-read-the-content",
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
		.meaning = "Two running peers have no connection, neither directly nor through a "
			   "relay. Usually a firewall blocks the port, or both are behind NAT.",
		.see = "docs/network.md#ports-and-firewalls",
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
		.meaning = "The Kubos of two running peers have no connection, neither directly "
			   "nor through a tunnel, so they exchange no content. Usually a firewall "
			   "or NAT blocks Kubo's port.",
		.see = "docs/network.md#ports-and-firewalls",
	},
	[PROBLEM_MORE_PORTS_CLOSED] = {
		"more_ports_closed", SEVERITY_ERROR,
		"further connections between peers that fail: {connections}",
		{ { "; ", "see peers/list", .kind = REMEDY_SHOW_PEERS } },
		.meaning = "More than 8 connections have the problem `peer_port_closed` or "
			   "`kubo_port_closed`. This report counts the rest.",
	},
};
/* clang-format on */
