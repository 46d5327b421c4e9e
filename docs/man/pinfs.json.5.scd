pinfs.json(5)

# NAME

pinfs.json - the configuration folder of pinfs

# DESCRIPTION

*pinfs*(1) uses the same configuration files and keys as *ipfs-cluster-service*. *pinfs --init* creates the files.
_docs/glossary.md_ explains terms such as peer, pin and Kubo, and *pinfs*(1) says where that page is installed.

_service.json_
	This is the configuration. It has the mode 0600. The sections *fuse* and *datastore.lmdb* belong to *pinfs*, and
	*ipfs-cluster-service* ignores them.

_identity.json_
	This file contains the *id* and the *private_key* of the peer. It has the mode 0600. The key must be an Ed25519 key,
	not an RSA key.

_peerstore_
	This file has the addresses of other peers, one multiaddress on each line. A multiaddress is a network address in the
	notation of IPFS, such as _/ip4/192.0.2.7/tcp/9096_. Lines that do not begin with a slash are comments. *pinfs*
	maintains the lines between two comments of its own, and keeps all other lines. The file can be a mount point, as with
	_docker -v FILE:FILE_.

The files may be encoded in UTF-8, with or without a byte-order mark, or in UTF-16. Lines may end in LF, CR LF or CR.
In the mount, _config/service.json_ shows all values that are in force, without the secrets.

These rules apply to _service.json_:

- The section *cluster* is required, and so is exactly one of *consensus.crdt* and *consensus.raft*.
- A section or key that is missing or *null* has the default that this page gives after "=". Keys marked [z] are an
  exception: if their section exists and the key is missing, the value is false, 0 or empty, as in *ipfs-cluster-service*.
- Keys are not case-sensitive.
- Each value may be written as a string, such as "3", "true", "a,b" for a list, or "key:value" for an object.
  Durations are written like "1h30m", "15s" or "500ms".
- An unknown section or key is ignored with a warning. A wrong value stops the start with the exit status 78.
- The key *source*, which names a configuration on a web server, is not supported.

*Environment.* Each key can be overridden by an environment variable. Its name consists of the prefix of the section,
"\_", and the key in capitals without underscores, as in *CLUSTER\_REPLICATIONFACTORMIN*. A key of a nested object has
another "\_" before it, as in *CLUSTER\_CRDT\_BATCHING\_MAXBATCHSIZE*. The value is a string as described above, or JSON.
White space and quotation marks around it are removed, and an empty variable counts as unset. An unknown
*CLUSTER\_\** variable is ignored with a warning. *CLUSTER\_ID* and *CLUSTER\_PRIVATEKEY* override the identity.

*Settings without effect.* *pinfs* only checks some keys, and keeps them for *ipfs-cluster-service*. At each start, the
log lists such keys if they differ from their default. It also lists the listen addresses that *pinfs* does not use.

# SECTION cluster

The environment variables of this section have the prefix *CLUSTER*.

*peername* = the host name of the machine
	This is the name of the peer in _status/_, in _peers/_ and in the mount table. Users of the mount can write it in place
	of the peer's ID.

*secret* = created by --init; 64 hexadecimal digits or ""
	This is the key of the private network that the peers form. With "", any machine that can reach the peer can join the
	cluster, and the log and _health/problems_ warn about that. The key of a private Kubo is derived from the secret; see
	PRIVACY in *pinfs*(1).

*replication_factor_min*, *replication_factor_max* = -1; from 1 up, or -1 for every peer
	These are the smallest and the largest number of copies for pins that have no factors of their own. Either both are -1
	or neither is, and the minimum must not exceed the maximum. If there are fewer peers than the minimum, such pins fail
	with ENOSPC.

*disable_repinning* = true [z]
	This key decides what happens to pins that have fewer live copies than *replication_factor_min*. With true,
	_health/problems_ reports them, and writing to _peers/repin_ reallocates them.

	With false, they are reallocated to live peers automatically. By default, that happens 45 s after the last *ping*
	metric of a peer has expired. It does not happen during the _peers/maintenance_ of that peer. It also does not happen
	while more peers are down than up, because then this peer is probably the one that is cut off.

	With either value, a peer that fails for an hour to pin available content gives its place to another peer. That happens
	once for each pin.

*follower_mode* = false
	With true, the peer rejects pins, unpins, imports and changes in _files/_ with EROFS. You can still *touch* a pin to
	retry it, and use _backups/_ and _state/check_. You can also run *rm -r state*, after which the peer fetches everything
	again from the peers that it trusts.

*leave_on_shutdown* = false [z]
	With true, a peer in raft mode leaves the peerset (the list of the cluster's peers) at each stop, and starts without a
	cluster. The key has no effect in crdt mode, which has no peerset.

*listen_multiaddress* = ["/ip4/0.0.0.0/tcp/9096", "/ip4/0.0.0.0/udp/9096/quic"]; at least one [z]
	The peer listens on these IP addresses and TCP ports. The value is one string or a list. QUIC addresses have no effect,
	here or in *ipfs-cluster-service*, because QUIC does not support private networks.

*announce_multiaddress*, *no_announce_multiaddress* = []
	The peer announces the addresses of the first key instead of its own ones. It never announces those of the second key.

*peer_addresses* = []
	The peer connects to these peers at the start.

*peerstore_file* = "", which means _peerstore_ in the configuration folder
	This is the file with the addresses of other peers.

*mdns_interval* = "10s"
	The peer discovers other peers in the local network by mDNS, unless the value is 0. The length of the interval has no
	effect.

*dial_peer_timeout* = "3s"; above 0
	This is the time limit for connecting to one address.

*connection_manager*
	This object has the keys *high_water* = 400, *low_water* = 100 and *grace_period* = "2m0s". All must be above 0, and
	*low_water* must not exceed *high_water*. When there are more than *high_water* connections, the least used ones are
	closed until *low_water* are left. Connections that are younger than *grace_period* are not closed. There are never
	more than 512 connections.

*pin_recover_interval* = "12m0s"; above 0
	At this interval, the peer compares the pinset with Kubo's pins, and retries the pins that are in error. It is also the
	longest time between two attempts for one pin.

*state_sync_interval* = "5m0s"; above 0
	At this interval, the peer checks expired pins again, in case the peer that was to remove them has not done so. After
	changes, it also checks for pins with too few live copies. A pin is normally removed within a second of its expiry, by
	the median of the peers' clocks.

*monitor_ping_interval* = "15s"; above 0
	This is half the lifetime of the *ping* metric, by which a peer shows that it is alive. A peer that was connected
	counts as alive for twice this time.

*pin_only_on_trusted_peers*, *pin_only_on_untrusted_peers* = false; not both
	These keys restrict which peers get pins that have replication factors. They have no effect in raft mode, where only
	the peers of the peerset pin.

*pubsub*
	This object has the keys *heartbeat_interval* = "10s", *d_factor* = 4, *history_gossip* = 2 and *history_length* = 6,
	which must be above 0, and *flood_publish* = false. Its key *seen_messages_ttl* = "30m0s" has no effect, because
	messages are always remembered for half an hour.

*id*, *private_key*
	Old configurations have the identity here. It is used only if _identity.json_ is missing.

These keys have no effect:

- *enable_relay_hop* = true [z]. There are no relays, so one of any two peers must be reachable for the other.
- *peer_watch_interval* = "5s".
- *resource_manager*, with *enabled* = true [z], *memory_limit_bytes* = 0 and *file_descriptors_limit* = 0. The memory
  and the streams of each peer are always limited.

# SECTION consensus.crdt

This section selects crdt mode, which is the default. In this mode, each peer accepts changes by itself, and the peers
exchange and merge them. The environment variables have the prefix *CLUSTER\_CRDT*.

*cluster_name* = "ipfs-cluster"
	This is the name of the pubsub topic on which the peers announce changes. It must be the same on all peers of a cluster.

*trusted_peers* = ["\*"] [z]
	This peer accepts the changes of the peers with these IDs, and "\*" stands for all peers. The ID of a peer is *id* in its
	_identity.json_. Names do not work here, because each peer chooses its own name.

*batching*
	This object has the keys *max_batch_size* = 0 (from 0 up) and *max_batch_age* = "0s". If both are above 0, changes are
	collected and sent to other peers together. That happens when so many changes are waiting, when the oldest one has
	reached that age, and at a stop. Each change is still durable, visible and acknowledged at once. Otherwise, each change
	is sent at once, and simultaneous changes are sent together. The key *max_queue_size* = 50000 has no effect, because
	changes wait on disk.

*repair_interval* = "1h0m0s"; from 0 up
	At this interval, the peer asks again for missing blocks that were unavailable. With 0, it does not ask on a schedule.

*rebroadcast_interval* = "1m0s"; above 0
	At this interval, the peer announces the heads (the latest entries) of its history, so that other peers notice changes
	that they have missed.

*peerset_metric* = "ping"
	A peer counts as part of the cluster while it has a valid metric of this name.

# SECTION consensus.raft

This section selects raft mode. In this mode, the peers elect a leader, and each change needs a majority of them. The
environment variables have the prefix *CLUSTER\_RAFT*.

*data_folder* = ""
	This is the folder of the raft log and its snapshots. The path is absolute, or relative to the configuration folder.
	"" means _raft_.

*init_peerset* = []
	These peers create a new cluster together. The peer with the smallest ID creates it, and the others join as soon as they
	reach that peer.

*wait_for_leader_timeout* = "15s"
	A change waits this long for a leader. When there has been no leader for this time, changes fail at once.

*election_timeout* = "1s", *heartbeat_timeout* = "1s"
	The longer of these two times counts. If the peers hear nothing from the leader for between once and twice that time,
	they elect another one. The leader sends ten heartbeats in that time. *heartbeat_timeout* must be neither longer than
	*election_timeout* nor shorter than *leader_lease_timeout* = "500ms", which has no other effect.

*snapshot_threshold* = 8192, *trailing_logs* = 10240
	A snapshot replaces the log when it has *snapshot_threshold* new entries. After a snapshot, *trailing_logs* entries are
	kept for peers that are behind. With a large pinset, a snapshot also waits until the entries have a sixteenth of the
	size of the pinset, but for 16 MiB at most. 64 MiB of entries always cause a snapshot.

*backups_rotate* = 6
	This is the number of former folders _raft.old.N_ that are kept, and also the number of dumps in _backups/_.

The keys *network_timeout*, *commit_retries*, *commit_retry_delay*, *commit_timeout*, *max_append_entries*,
*snapshot_interval* and *datastore_namespace* have no effect.

# SECTION pin_tracker.stateless

This section controls how the peer makes Kubo follow the pinset. The environment variables have the prefix
*CLUSTER\_STATELESS*.

*concurrent_pins* = 10; above 0
	The peer makes this many pin and unpin calls to Kubo at the same time, and fewer while Kubo is slow. A call that has
	made no progress for a second does not count. There may be 8 times as many such calls of each of three kinds: new pins,
	pins whose content was not found at once, and unpins.

*priority_pin_max_age* = "24h0m0s", *priority_pin_max_retries* = 5; above 0
	A pin in error that is older than this, or was tried more often, is retried after the other pins in error. Pins in
	error never delay new pins.

*scrub_interval* = "720h0m0s"; from 0 up
	The peer hashes all its copies this often; see DURABILITY in *pinfs*(1). Each peer shortens the interval by up to a tenth,
	so that the peers scrub at different times. With 0, a scrub begins only when you write to _ipfs/scrub_.

The key *max_pin_queue_size* = 1000000 has no effect, because the queue is on disk.

# SECTION ipfs_connector.ipfshttp

This section describes the connection to Kubo's HTTP RPC. The environment variables have the prefix *CLUSTER\_IPFSHTTP*.

*node_multiaddress* = "/ip4/127.0.0.1/tcp/5001"
	This is the address of Kubo. It begins with ip4, ip6 or dns, and continues with tcp. For TLS, add _/https_, _/tls/http_
	or _/tls/sni/NAME/http_. For a Unix socket, write _/unix/PATH_.

	*A shared Kubo.* Several peers, such as those of two users of a machine, can use one Kubo. That Kubo has one set of pins
	for all of them. If one peer removes a pin that another peer needs, the other peer pins it again within seconds. If
	Kubo's command _diag cmds_ is not permitted, it does so only at *pin\_recover\_interval*. A garbage collection in
	between can delete the content. To prevent that, set *unpin\_disable* on each peer. Peers of the same cluster should
	not share a Kubo, because their copies are really one copy. _health/problems_ names such peers.

*auth_secret* = ""
	This is a secret from Kubo's *API.Authorizations*, in the form that it has there: _bearer:TOKEN_ or
	_basic:USER:PASSWORD_. Its *AllowedPaths* must contain _/api/v0_.

*pin_timeout* = "2m0s"; from 0 up
	A pin call fails after this time without progress. If many pins wait for missing content, the first attempt ends after
	2 seconds. Each further attempt may take four times as long, up to this value.

*unpin_timeout* = "3h0m0s", *repogc_timeout* = "24h0m0s", *ipfs_request_timeout* = "5m0s"; from 0 up
	These are the time limits for unpin calls, for garbage collection, and for all other calls.

*unpin_disable* = false
	With true, the peer never unpins in Kubo. Unpins stay in the status unpin\_error. They are carried out after a start
	without this option, unless the CID has been pinned again. The temporary pins that protect an upload are still removed
	at its end, if *pinfs* is running then.

*heal_with_repo_verify* = false
	*pinfs* touches no files in a repository that it has not created, and Kubo does not replace a wrong block by itself. With
	true, *pinfs* saves the bytes of wrong blocks in its data folder, lets Kubo remove them as *ipfs repo verify --drop* does,
	and fetches them again. That reads the whole repository and also removes the wrong blocks of other programs. It happens at
	most once a day. With false, _health/problems_ names the command that you can run yourself.

*connect_swarms_delay* = "30s"; from 0 up
	*pinfs* connects Kubo to the Kubo of each other peer, so that it finds their content. It does so as soon as both run,
	and again when the connection is lost. This key is the longest pause between two attempts. With 0, *pinfs* never makes
	these connections.

*informer_trigger_interval* = 0; from 0 up
	The peer publishes the metrics of the *informer* sections again after this many events. The events are pins that start
	or finish in Kubo, garbage collections, and streams of blocks from other peers. With 0, the metrics are published only
	twice per *metric\_ttl*.

# SECTION fuse

This section configures the mount. The environment variables have the prefix *CLUSTER\_FUSE*.

*access*, *write*, *backup* = ""
	These keys name groups, as the options *-o access=*, *write=* and *backup=* of *pinfs*(1) do. The options override them.

*http_rights* = ""
	This key says what users of the machine may do over HTTP without a password. With "mount", which *pinfs --init* writes,
	they may do what they may do in the mount. With "all", they may do everything. "" is the same as "all", but the log and
	*pinfs --check* warn about it.

*audit_days* = 90; above 0
	Lines of _audit_ are deleted at this age. They are deleted in whole files of at most 16 MiB, and only by a peer that has
	run for a day.

*versions_days* = 7; above 0
	Earlier versions in _files/_ stay for this many days. "Earlier versions" in *pinfs-tree*(7) says to which versions that
	applies. For the pin of a version, the value of the peer that replaces it counts. Each peer uses its own value for its records.

*keep_records* = true
	The peer keeps its own history of the folders that it holds, which no other machine can remove; see "Records" in
	*pinfs-tree*(7). With false, all its records end at the next start. Kubo then unpins a version as soon as its pin is removed
	or has moved away, and a full disk can end all earlier versions.

*merge* = false
	With true, the changes that several peers make to one folder of _files/_ are merged. *pinfs --init* and a first start
	write true. Once this peer has been in a cluster with another one, its new versions get stamps, which record when each
	entry was written. A name directly in _files/_ then no longer has the CID that *ipfs add -r* gives. With false, only
	the successors of stamped versions get stamps, and other versions that diverge stay apart.

*on_demand* = false
	With true, this peer holds no copies. It shows everything and fetches what is read. It keeps what was written on it
	until other peers have that. See "Peers without copies" in *pinfs-tree*(7).

*max_unpins* = 0; from 1 up, 0 or -1
	This is the mass-removal limit of *pinfs-tree*(7), which is the number of pins that one burst may remove. With 0, the
	limit is 100 pins or 10 % of the pins, whichever is more. With -1, there is no limit, not even for imports.

*backups_rotate* = 6; above 0
	This is the number of dumps in _backups/_. In raft mode, *consensus.raft.backups\_rotate* applies instead.

*commit_deadline* = "30s"; from "1s" to "1h"
	A change that waits for the disk or for other peers fails with ETIMEDOUT after this time. _why_ then says whether it may
	still be committed. If the kernel has a time limit of its own for FUSE requests, the deadline is at most half of that.

*mount_options* = []
	These options are passed to libfuse. The value is one string or a list, such as "allow\_other".

# SECTION datastore.lmdb

This section says where the peer keeps its data. The environment variables have the prefix *CLUSTER\_LMDB*.

*folder* = "lmdb"
	This is the data folder. The path is absolute, or relative to the configuration folder.

*map_size* = 1099511627776; from 16777216 to 70368744177664
	This many bytes of address space are reserved for the data, which cannot grow beyond that size. The reservation uses no
	disk space or memory, and may be changed between two starts. Less address space may be available, as with the 39-bit
	kernels of small boards or with *ulimit -v*. The peer then uses the largest possible size, and logs it.

# OTHER SECTIONS

*pinfs* checks all of these sections as *ipfs-cluster-service* 1.1.6 does, and shows them in _config/service.json_. Only
the keys that are mentioned here have an effect.

*informer.\**
	An informer publishes metrics about this peer, and runs only if its section exists. A peer that lacks the metrics that
	*allocate_by* names gets no allocations.

*informer.disk*
	The keys are *metric_ttl* = "30s" and *metric_type*, which is "freespace" (the default) or "reposize".

*informer.pinqueue*
	The keys are *metric_ttl* = "30s" and *weight_bucket_size* = 100000 [z].

*informer.tags*
	The keys are *metric_ttl* = "30s" and *tags* = {"group": "default"} [z]. The peer publishes one metric for each tag. The
	name of a tag has at most 124 bytes, and its value at most 4096.

*informer.numpin*
	The key is *metric_ttl* = "10s". The metric is the number of pins. *ipfs-cluster-service* never publishes it.

*allocator.balanced*
	*allocate_by* = ["tag:group", "freespace"] names up to 8 metrics that decide which peers pin, the most important one
	first. A peer needs all of them. If the section is missing, the value is ["freespace"].

*monitor.pubsubmon*
	At *check_interval* = "15s", the peer looks for expired metrics, which cause alerts.

*api.restapi*, *api.pinsvcapi*
	All keys have an effect except *libp2p_listen_multiaddress*, *id* and *private_key*. *headers* = {} has names with lists
	of values, which are added to each JSON answer. _docs/http.md_ describes the keys for access, sizes and time limits. A
	time limit of "0s" means that there is none.

*api.ipfsproxy*
	All keys have an effect, and *idle_timeout* = "1m0s". *node_multiaddress* = "/ip4/127.0.0.1/tcp/5001" is the address
	of Kubo's RPC. Only *extract_headers_ttl* means nothing, because the headers are always up to date.

*observations.metrics*
	If *enable_stats* = false is set to true, the peer serves the text of _health/pinfs.prom_ as _/metrics_, without a
	password. The address is *prometheus_endpoint* = "/ip4/127.0.0.1/tcp/8888".

*observations.tracing*
	No key has an effect.

*datastore.pebble*, *datastore.badger*, *datastore.badger3*, *datastore.leveldb*
	*folder* says where *pinfs* looks for a store of *ipfs-cluster-service*. See MIGRATION in *pinfs*(1).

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
