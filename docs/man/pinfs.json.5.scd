pinfs.json(5)

# NAME

pinfs.json - the configuration folder of pinfs

# DESCRIPTION

*pinfs*(1) uses the files and keys of *ipfs-cluster-service*. *pinfs --init* creates them.

[- _service.json_
:[ the configuration, mode 0600. The sections *fuse* and *datastore.lmdb* belong to *pinfs*; *ipfs-cluster-service*
   ignores them
|  _identity.json_
:  *id* and *private\_key* of the peer, mode 0600. The key must be Ed25519, not RSA
|  _peerstore_
:  addresses of other peers, one multiaddress per line. Lines that do not begin with a slash are comments. *pinfs*
   maintains the lines between two comments of its own and keeps all others. It can be a mount point (_docker -v
   FILE:FILE_)

The files may be in UTF-8, with or without a byte-order mark, or UTF-16, with line ends LF, CR LF or CR.
_config/service.json_ in the mount shows all values in force, without secrets.

Rules for _service.json_:

- The section *cluster* and exactly one of *consensus.crdt* and *consensus.raft* are required.
- A missing section or key, or *null*, has the default below. Exception: a missing key marked [z] in an existing section
  is false, 0 or empty, as in *ipfs-cluster-service*.
- Keys are not case-sensitive. Each value may be a string: "3", "true", "a,b" for a list, "key:value" for an object.
  Durations are written like "1h30m", "15s" or "500ms".
- An unknown section or key is ignored with a warning. A wrong value stops the start with status 78.
- *source* (a configuration on a web server) is not supported.

*Environment.* A variable overrides each key: the prefix of the section, "\_", and the key in capitals without
underscores. Keys of a nested object have another "\_" before them: *CLUSTER\_REPLICATIONFACTORMIN*,
*CLUSTER\_CRDT\_BATCHING\_MAXBATCHSIZE*. The values are such strings, or JSON. An empty variable counts as unset, white
space and quotation marks around a value are removed, and an unknown *CLUSTER\_\** variable is ignored with a warning.
*CLUSTER\_ID* and *CLUSTER\_PRIVATEKEY* override the identity.

*Settings without effect.* Some keys are only checked and kept for *ipfs-cluster-service*. The log lists those that
differ from their default at each start, with listen addresses that *pinfs* does not use.

# SECTION cluster

Prefix *CLUSTER*.

*peername* = the host's name
	Name of the peer in _status/_, _peers/_ and the mount table. Users of the mount can write it in place of the ID.

*secret* = created by --init; 64 hexadecimal digits or ""
	Key of the private network. With "", any host that can reach the peer can join the cluster; the log and
	_health/problems_ warn about it. The key of a private Kubo is derived from it, see PRIVACY in *pinfs*(1).

*replication_factor_min*, *replication_factor_max* = -1; from 1 up, or -1 for every peer
	For pins without their own factors. Both or none are -1, and min is at most max. With fewer peers than the minimum,
	such pins fail with ENOSPC.

*disable_repinning* = true [z]
	false: pins with fewer live copies than *replication_factor_min* are reallocated to live peers automatically, by
	default 45 s after the last *ping* of a member has expired. This does not happen during its _peers/maintenance_, nor
	while more members are down than up, because then this peer is probably cut off. true: _health/problems_ reports
	such pins, and _peers/repin_ reallocates them. In both cases, a peer that fails to pin available content for an hour
	gives its place to another one, once for each pin.

*follower_mode* = false
	Reject pins, unpins and imports with EROFS. Still allowed: *touch* of a pin to retry, _backups/_, _state/check_, and
	*rm -r state*, after which the peer fetches everything again from the peers it trusts.

*leave_on_shutdown* = false [z]
	Raft: leave the peerset at each stop, and start without a cluster. No effect in crdt, which has no peerset.

*listen_multiaddress* = ["/ip4/0.0.0.0/tcp/9096", "/ip4/0.0.0.0/udp/9096/quic"]; at least one [z]
	IP addresses with a TCP port, one string or a list. QUIC has no effect, in *ipfs-cluster-service* neither: it does not
	support private networks.

*announce_multiaddress*, *no_announce_multiaddress* = []
	Addresses to announce instead of the own ones, and addresses never to announce.

*peer_addresses* = []
	Peers to connect to at the start.

*peerstore_file* = "", which means _peerstore_ in the configuration folder
	The file with addresses of peers.

*mdns_interval* = "10s"
	Discover peers in the local network by mDNS; 0: do not. The value itself has no effect.

*dial_peer_timeout* = "3s"; above 0
	Time limit for connecting to one address.

*connection_manager*
	*high_water* = 400, *low_water* = 100, *grace_period* = "2m0s"; all above 0, low at most high. Above *high_water*
	connections, the least used are closed down to *low_water*, except those younger than *grace_period*. There are never
	more than 512.

*pin_recover_interval* = "12m0s"; above 0
	How often the pinset is compared with Kubo, and pins in error are retried. Also the longest time between two attempts
	for one pin.

*state_sync_interval* = "5m0s"; above 0
	How often expired pins are checked again, in case the peer that was to remove them did not, and, after changes, pins
	with too few live copies. A pin is normally removed within a second of its expiry, by the median clock of the members.

*monitor_ping_interval* = "15s"; above 0
	Half the lifetime of the *ping* metric. A peer that was connected counts as alive for twice this time.

*pin_only_on_trusted_peers*, *pin_only_on_untrusted_peers* = false; not both
	Which peers get pins with replication factors. No effect in raft, where only members pin.

*pubsub*
	*heartbeat_interval* = "10s", *d_factor* = 4, *history_gossip* = 2, *history_length* = 6; all above 0. *flood_publish*
	= false. *seen_messages_ttl* = "30m0s" has no effect: messages are remembered for half an hour.

*id*, *private_key*
	The identity in old configurations; used only if _identity.json_ is missing.

No effect: *enable_relay_hop* = true [z] (there are no relays, so one of two peers must be reachable),
*peer_watch_interval* = "5s", and *resource_manager* with *enabled* = true [z], *memory_limit_bytes* = 0 and
*file_descriptors_limit* = 0 (memory and streams of each peer are always limited).

# SECTION consensus.crdt

Prefix *CLUSTER\_CRDT*.

*cluster_name* = "ipfs-cluster"
	Name of the pubsub topic; the same on all peers of a cluster.

*trusted_peers* = ["\*"] [z]
	IDs of the peers whose changes are accepted; "\*" for all. A peer's ID is *id* in its _identity.json_. Names do not work
	here, because each peer chooses its own.

*batching*
	*max_batch_size* = 0; from 0 up. *max_batch_age* = "0s". If both are above 0, changes are sent to other peers together,
	when so many are waiting or the oldest is so old, and at a stop. Each change is still durable, visible and acknowledged
	at once. Otherwise each change is sent at once, and simultaneous ones together. *max_queue_size* = 50000 has no effect,
	because changes wait on disk.

*repair_interval* = "1h0m0s"; from 0 up
	How often missing blocks that were unavailable are requested again; 0: never by time.

*rebroadcast_interval* = "1m0s"; above 0
	How often the heads of this peer's history are announced, so that others notice missed changes.

*peerset_metric* = "ping"
	Peers with a valid metric of this name are members.

# SECTION consensus.raft

Prefix *CLUSTER\_RAFT*.

*data_folder* = ""
	Folder of the log and its snapshots, absolute or within the configuration folder. "": _raft_.

*init_peerset* = []
	The peers that create a new cluster together. The one with the smallest ID creates it; the others join as soon as they
	reach it.

*wait_for_leader_timeout* = "15s"
	How long a change waits for a leader. When there has been none for so long, changes fail at once.

*election_timeout* = "1s", *heartbeat_timeout* = "1s"
	If the members hear nothing from the leader for the longer of the two, up to twice that time, they elect another one.
	The leader sends ten heartbeats in that time. *heartbeat_timeout* must be neither longer than *election_timeout* nor
	shorter than *leader_lease_timeout* = "500ms", which has no other effect.

*snapshot_threshold* = 8192, *trailing_logs* = 10240
	Entries of the log before a snapshot replaces them, and entries kept after it for members that are behind. With a large
	pinset, a snapshot waits for more entries: a sixteenth of its size, at most 16 MiB. 64 MiB of entries always cause one.

*backups_rotate* = 6
	Number of former folders _raft.old.N_, and of dumps in _backups/_.

No effect: *network_timeout*, *commit_retries*, *commit_retry_delay*, *commit_timeout*, *max_append_entries*,
*snapshot_interval*, *datastore_namespace*.

# SECTION pin_tracker.stateless

Prefix *CLUSTER\_STATELESS*.

*concurrent_pins* = 10; above 0
	Simultaneous pin and unpin calls to Kubo; fewer while Kubo is slow. Calls without progress for a second do not count:
	there may be 8 times as many each of new pins, of pins that were not found at once, and of unpins.

*priority_pin_max_age* = "24h0m0s", *priority_pin_max_retries* = 5; above 0
	Pins in error that are older, or were tried more often, are retried after the others in error. Pins in error never
	delay new pins.

No effect: *max_pin_queue_size* = 1000000, because the queue is on disk.

# SECTION ipfs_connector.ipfshttp

Prefix *CLUSTER\_IPFSHTTP*. Kubo's HTTP RPC.

*node_multiaddress* = "/ip4/127.0.0.1/tcp/5001"
	Its address: ip4, ip6 or dns, then tcp, followed by _/https_, _/tls/http_ or _/tls/sni/NAME/http_ for TLS; or
	_/unix/PATH_ for a socket.

	*A shared Kubo.* Several peers, such as two users of a machine, can use one Kubo, which has one set of pins for all. If
	one peer removes a pin that another one needs, the other pins it again within seconds (or at *pin\_recover\_interval*,
	if Kubo's command _diag cmds_ is not permitted). A garbage collection in that moment can delete the content;
	*unpin\_disable* on each peer prevents it. Peers of one cluster should not share a Kubo, because their copies are one:
	_health/problems_ names them.

*auth_secret* = ""
	A secret of Kubo's *API.Authorizations*, as written there: _bearer:TOKEN_ or _basic:USER:PASSWORD_.
	Its *AllowedPaths* must have _/api/v0_.

*pin_timeout* = "2m0s"; from 0 up
	A pin call fails after this time without progress. If many pins wait for missing content, the first attempt ends after
	2 seconds, and each further one after four times as long, up to this value.

*unpin_timeout* = "3h0m0s", *repogc_timeout* = "24h0m0s", *ipfs_request_timeout* = "5m0s"; from 0 up
	Time limits for unpin calls, garbage collection, and all other calls.

*unpin_disable* = false
	Never unpin in Kubo. Unpins are kept in status unpin\_error, and done after a start without this option unless the CID
	is pinned again. The temporary pins that protect an upload are removed at its end, if pinfs is still running.

*connect_swarms_delay* = "30s"; from 0 up
	Kubo is connected to the Kubo node of each other member as soon as both run, so that it finds their content, and again
	when the connection is lost. This is the longest pause between two attempts; 0: pinfs never connects Kubo to them.

*informer_trigger_interval* = 0; from 0 up
	Publish the metrics of the sections *informer* again after so many pins started or finished in Kubo, garbage
	collections and streams of blocks from others. 0: only twice per *metric\_ttl*.

# SECTION fuse

Prefix *CLUSTER\_FUSE*. The mount.

*access*, *write*, *backup* = ""
	Groups, overridden by *-o access=*, *write=* and *backup=* of *pinfs*(1).

*http_rights* = ""
	What users of the machine may do over HTTP without a password: "mount", which *pinfs --init* writes: what they may do in
	the mount; "all": everything. "" is the same as "all", but the log and *pinfs --check* warn of it.

*audit_days* = 90; above 0
	Age at which lines of _audit_ are deleted, in whole files of at most 16 MiB, by a peer that has run for a day.

*versions_days* = 7; above 0
	Days for which the earlier versions of _files/_ stay; "Earlier versions" in *pinfs-tree*(7) says which ones. The value of
	the member that replaces a version counts.

*merge* = false
	Merge the changes that several members make to one folder of _files/_. *pinfs --init* and a first start write true. Once
	this peer has had another member, its new versions get stamps, so a top-level name no longer has the CID of *ipfs add -r*.
	With false, only the successors of stamped versions get stamps, and other versions that diverge stay apart.

*on_demand* = false
	This member holds no copies: it shows everything, fetches what is read, and keeps what it wrote until other members have it.
	See "Members without copies" in *pinfs-tree*(7).

*max_unpins* = 0; from 1 up, 0 or -1
	The mass-removal limit of *pinfs-tree*(7) for one burst. 0: max(100, 10 % of the pins). -1: no limit, also for imports.

*backups_rotate* = 6; above 0
	Number of dumps in _backups/_. In raft, *consensus.raft.backups\_rotate* applies instead.

*commit_deadline* = "30s"; from "1s" to "1h"
	Time after which a change that waits for the disk or other peers fails with ETIMEDOUT; _why_ says whether it may still
	be committed. At most half of the kernel's own limit for FUSE requests, if there is one.

*mount_options* = []
	Options for libfuse, one string or a list, such as "allow\_other".

# SECTION datastore.lmdb

Prefix *CLUSTER\_LMDB*.

*folder* = "lmdb"
	Folder of the data, absolute or within the configuration folder.

*map_size* = 1099511627776; from 16777216 to 70368744177664
	Bytes of address space for the data, which is also its maximum size. It uses no disk space or memory, and may be
	changed between two starts. If less address space is available (39-bit kernels of small boards, *ulimit -v*), the
	largest possible size is used and logged.

# OTHER SECTIONS

All are checked as by *ipfs-cluster-service* 1.1.6 and shown in _config/service.json_.

[[ *Section*
:[ *Keys with an effect*
|  informer.\*
:  An informer runs only if its section exists. A peer without the metrics that *allocate\_by* names gets no allocations
|  informer.disk
:  *metric\_ttl* = "30s", *metric\_type* = "freespace" or "reposize"
|  informer.pinqueue
:  *metric\_ttl* = "30s", *weight\_bucket\_size* = 100000 [z]
|  informer.tags
:  *metric\_ttl* = "30s", *tags* = {"group": "default"} [z]: one metric for each tag; names of at most 124 bytes, values
   of 4096
|  informer.numpin
:  *metric\_ttl* = "10s": the number of pins; *ipfs-cluster-service* never publishes it
|  allocator.balanced
:  *allocate\_by* = ["tag:group", "freespace"]; at most 8 names. Metrics that decide which peers pin, the most important
   first; a peer needs all of them. ["freespace"] if the section is missing
|  monitor.pubsubmon
:  *check\_interval* = "15s": how often expired metrics are detected, which cause alerts
|  api.restapi, api.pinsvcapi
:  all but *libp2p\_listen\_multiaddress*, *id* and *private\_key*. *headers* = {}: names with lists of values, added to
   each JSON answer. _docs/http.md_ describes access, sizes and time limits ("0s": none)
|  observations.metrics
:  *enable\_stats* = false: serve the text of _health/pinfs.prom_ as _/metrics_, without a password, at
   *prometheus\_endpoint* = "/ip4/127.0.0.1/tcp/8888"
|  observations.tracing
:  none
|  api.ipfsproxy
:  all; *idle\_timeout* = "1m0s". *node\_multiaddress* = "/ip4/127.0.0.1/tcp/5001" is Kubo's RPC.
   *extract\_headers\_ttl* means nothing, since the headers are always up to date
|  datastore.pebble, badger, badger3, leveldb
:  *folder*: where to look for a store of *ipfs-cluster-service*, see *pinfs*(1)

# EXAMPLES

```
{
  "cluster": {
    "peername": "store1",
    "secret": "<64 hexadecimal digits>",
    "listen_multiaddress": ["/ip4/0.0.0.0/tcp/9096"],
    "pin_recover_interval": "1h"
  },
  "consensus": { "crdt": { "trusted_peers": ["*"] } },
  "ipfs_connector": { "ipfshttp": { "node_multiaddress": "/dns4/kubo/tcp/5001" } },
  "fuse": { "write": "pinners", "mount_options": ["allow_other"], "max_unpins": 1000 },
  "datastore": { "lmdb": { "folder": "/var/lib/pinfs" } }
}
```

# SEE ALSO

*pinfs*(1), *pinfs-tree*(7)
