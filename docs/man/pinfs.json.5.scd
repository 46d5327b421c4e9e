pinfs.json(5)

# NAME

pinfs.json - the configuration folder of pinfs

# DESCRIPTION

*pinfs*(1) uses the configuration files and keys of *ipfs-cluster-service*. The
files may be in UTF-8, with or without a byte-order mark, or in UTF-16, and
lines may end in LF, CR LF or CR.

_service.json_ (mode 0600)
	This is the configuration. *ipfs-cluster-service* ignores the sections
	*fuse* and *datastore.lmdb*. In the mount, _config/service.json_ shows the
	values in force, without the secrets.

_identity.json_ (mode 0600)
	This file has the *id* and the Ed25519 *private_key* of the peer. RSA keys
	are not supported.

_peerstore_
	This file has one address of another peer on each line, as a multiaddress
	such as _/ip4/192.0.2.7/tcp/9096/p2p/ID_. Lines that do not begin with a
	slash are comments. *pinfs* changes only the lines between two comments of
	its own. The file can be a mount point.

These rules apply to _service.json_:

- It needs the section *cluster*, and either *consensus.crdt* or
  *consensus.raft*.
- A missing or *null* section or key has the default that follows "=" below. But
  a key marked [z] is false, 0 or empty if it is missing from an existing
  section, as in *ipfs-cluster-service*.
- Keys are not case-sensitive. Each value may be a string, such as "3", "true",
  "a,b" for a list, "key:value" for an object, or "1h30m" for a duration.
- A wrong value normally stops the start with the exit status 78. An unknown
  section, key or *CLUSTER\_\** variable causes a warning.
- Keys without effect are only checked.
- The key *source*, for a configuration on a web server, is not supported.

*Environment.* A variable overrides each key. Its name is the prefix of the
section, "\_", and the key in capitals without underscores, as in
*CLUSTER\_REPLICATIONFACTORMIN*. A nested key gets another "\_", as in
*CLUSTER\_CRDT\_BATCHING\_MAXBATCHSIZE*. The value is a string as above, or
JSON. White space and quotation marks around it are removed, and an empty
variable counts as unset. *CLUSTER\_ID* and *CLUSTER\_PRIVATEKEY* override the
identity.

# SECTION cluster

The prefix of the variables is *CLUSTER*.

*peername* = the host name
	This name stands for the peer in the mount and in the mount table. Users can
	write it in place of the ID.

*secret* = "" (*pinfs --init* creates one); 64 hexadecimal digits or ""
	Only peers with the same secret can connect. With "", any machine can join,
	and _health/problems_ warns about that. See also PRIVACY in *pinfs*(1).

*replication_factor_min*, *replication_factor_max* = -1; from 1 up, or both -1
	Pins without factors of their own get at least and at most this many copies,
	where -1 means every peer. The minimum must not exceed the maximum. With
	fewer peers than the minimum, such pins fail with ENOSPC, except in imports.

*disable_repinning* = true [z]
	With true, _health/problems_ reports pins that have fewer live copies than
	their minimum, and a write to _peers/repin_ reallocates them. With false,
	that happens automatically, by default 45 s after the *ping* metric of a
	peer has expired. It does not happen during the _peers/maintenance_ of that
	peer, or while more peers are down than up.

	With either value, a peer that has failed ten times to pin content that
	others have gives its place to a peer without a copy, once for each pin. A
	follower does not.

*follower_mode* = false
	With true, pins, unpins, imports and changes in _files/_ fail with EROFS.
	You can still *touch* a pin to retry it, and use _backups/_ and
	_state/check_. After *rm -r state*, the peer fetches everything again.

	Earlier pins of a follower reach only the peers that trust it. Its folders
	with unstored changes do not follow, and _health/problems_ shows a command
	that discards these changes. First copy what you need out of the folders
	that _status/files_ lists.

*leave_on_shutdown* = false [z]
	With true, a peer in raft mode leaves its cluster at each stop, and starts
	without one. It stays a member if the others would have no majority without
	it. The key has no effect in crdt mode.

*listen_multiaddress* = "/ip4/0.0.0.0/tcp/9096" and a QUIC address [z]
	The peer listens on this address, or list of addresses. At least one is
	required. Only TCP addresses have an effect, so the default
	"/ip4/0.0.0.0/udp/9096/quic" has none. New configurations also have
	"/ip6/::/tcp/9096". The peer starts if it can listen on one address, so it
	needs no IPv6. It leaves out "::" if that port is in use at "0.0.0.0".

*announce_multiaddress*, *no_announce_multiaddress* = []
	The peer announces the addresses of the first key instead of its own, and
	never those of the second key.

*peer_addresses* = []
	The peer connects to these peers at the start.

*peerstore_file* = ""
	If this key names a file, the peer uses it in place of _peerstore_.

*mdns_interval* = "10s"
	With 0, the peer does not look for peers in the local network by mDNS. All
	other values have the same effect.

*dial_peer_timeout* = "3s"; above 0
	This is the time limit for connecting to one address.

*connection_manager*
	Above *high_water* = 400 connections, the least used ones are closed until
	*low_water* = 100 are left, except those to configured or discovered peers,
	or younger than *grace_period* = "2m0s". All must be above 0, and
	*low_water* must not exceed *high_water*. At 512, the peer accepts no more.

*pin_recover_interval* = "12m0s"; above 0
	This often, the peer compares the pinset with Kubo's pins. A failed pin is
	due for a retry after this time at most.

*state_sync_interval* = "5m0s"; above 0
	This often, the peer looks for expired pins that another peer has failed to
	remove, and after changes for pins with too few live copies. Normally, a pin
	is removed within a second of its expiry, by the median of the peers'
	clocks.

*monitor_ping_interval* = "15s"; above 0
	Peers show that they are alive by the metric *ping*, which is valid for
	twice this time. A peer that was connected counts as alive for as long.
	Pings and the metric of *informer.disk* make most of the traffic of an idle
	peer. A longer interval and a longer *metric_ttl* on all peers reduce it,
	but a dead peer or Kubo is then noticed later.

*pin_only_on_trusted_peers*, *pin_only_on_untrusted_peers* = false; not both
	In crdt mode, these restrict which peers get pins with replication factors.
	In raft mode, only the peers of the peerset get them.

*pubsub*
	The keys are *flood_publish* = false and, above 0, *heartbeat_interval* =
	"10s", *d_factor* = 4, *history_gossip* = 2 and *history_length* = 6.
	*seen_messages_ttl* = "30m0s" has no effect.

*id*, *private_key*
	These keys of old configurations count only if _identity.json_ is missing.

*enable_relay_hop* = true [z], *peer_watch_interval* = "5s" and
*resource_manager* have no effect. For relays, see *fuse.relay*.

# SECTION consensus.crdt

This section selects crdt mode, in which each peer accepts changes by itself,
and the peers merge them. The prefix is *CLUSTER\_CRDT*.

*cluster_name* = "ipfs-cluster"
	The peers announce changes under this name, so all need the same one.

*trusted_peers* = ["\*"] [z]
	The peer accepts the changes of the peers with these IDs, or of all with
	"\*". Names do not work here, because each peer chooses its own.

*batching*
	If *max_batch_size* = 0 (from 0 up) and *max_batch_age* = "0s" are both
	above 0, changes are sent to other peers only when one of these limits is
	reached, at an import, and at a stop. Each change is still durable, visible
	and acknowledged at once. *max_queue_size* = 50000 has no effect.

*repair_interval* = "1h0m0s"; from 0 up
	This often, the peer asks again for unavailable blocks of the history. With
	0, it does not ask on a schedule.

*rebroadcast_interval* = "1m0s"; above 0
	About this often, the peer announces its latest changes, so that other peers
	notice what they have missed.

*peerset_metric* = "ping"
	A peer is part of the cluster while it has a valid metric of this name.

# SECTION consensus.raft

This section selects raft mode, in which the peers elect a leader, and each
change needs a majority. The prefix is *CLUSTER\_RAFT*.

*data_folder* = "", which means _raft_
	This folder has the log and the snapshots. The path is absolute, or relative
	to the configuration folder.

*init_peerset* = []
	These peers create a new cluster together. The one with the smallest ID
	begins, and the others join when they reach it.

*wait_for_leader_timeout* = "15s"
	A change waits this long for a leader, and then as long for its commit.
	After this time without a leader, changes fail at once. Imports and large
	batches have more time for their commit.

*election_timeout* = "1s", *heartbeat_timeout* = "1s"
	The leader sends ten heartbeats in *election_timeout*. If the peers hear
	none for between once and twice that time, they elect another leader.
	*heartbeat_timeout* only has to lie between *leader_lease_timeout* = "500ms"
	and *election_timeout*.

*snapshot_threshold* = 8192, *trailing_logs* = 10240
	A snapshot is taken after *snapshot_threshold* new entries, if they have a
	sixteenth of the size of the pinset, or 16 MiB. 64 MiB of entries always
	cause one. Up to *trailing_logs* entries, or 16 MiB, then stay for peers
	that are behind.

*backups_rotate* = 6
	The peer keeps this many folders _raft.old.N_, and recent dumps in
	_backups/_.

*network_timeout*, *commit_retries*, *commit_retry_delay*, *commit_timeout*,
*max_append_entries*, *snapshot_interval* and *datastore_namespace* have no
effect.

# SECTION pin_tracker.stateless

This section controls how the peer makes Kubo follow the pinset. The prefix is
*CLUSTER\_STATELESS*.

*concurrent_pins* = 10; above 0
	The peer makes this many calls at a time for each of three kinds: new pins,
	retries and stalled pins, and local work such as unpins. It makes fewer
	while Kubo is slow, and up to 8 times as many while some stall. From 10 on,
	it does that for small new pins too. So to spare a weak Kubo, choose a value
	below 10.

*priority_pin_max_age* = "24h0m0s", *priority_pin_max_retries* = 5; above 0
	A failed pin that is older, or was tried more often, is retried after the
	others. A requested retry first gives every pin a short attempt.

*scrub_interval* = "720h0m0s"; from 0 up
	The peer hashes all its copies this often; see DURABILITY in *pinfs*(1).
	Each peer shortens the time by up to a tenth, so that they scrub at
	different times. With 0, only a write to _ipfs/scrub_ starts a scrub.

*scrub_bytes_per_second* = 0; from 0 up
	A scrub reads at most this much on average, in bursts of several
	megabytes. 0 means no limit. It does not apply to a scrub that was started
	with "fast", nor to the checks of new, moved or damaged copies. A terabyte
	in 30 days needs 400000.

*max_pin_queue_size* = 1000000 has no effect, because the queue is on disk.

# SECTION ipfs_connector.ipfshttp

This section describes the connection to Kubo. The prefix is
*CLUSTER\_IPFSHTTP*.

*node_multiaddress* = "/ip4/127.0.0.1/tcp/5001"
	The address of Kubo begins with ip4, ip6 or dns, and continues with tcp. For
	TLS, add _/https_, _/tls/http_ or _/tls/sni/NAME/http_. For a Unix socket,
	write _/unix/PATH_. The default also stands for the socket of
	*fuse.owner_only*, here and in *api.ipfsproxy*.

	Several peers can share one Kubo. If one removes a pin that another needs,
	that peer pins it again within seconds, or at *pin_recover_interval* if Kubo
	forbids _diag cmds_. A garbage collection in between can delete the content,
	unless each peer sets *unpin_disable*. Peers of one cluster should not share
	a Kubo, because their copies are really one. _health/problems_ names them.

*auth_secret* = ""
	This is a secret from Kubo's *API.Authorizations*, as _bearer:TOKEN_ or
	_basic:USER:PASSWORD_. Its *AllowedPaths* must contain _/api/v0_.

*pin_timeout* = "2m0s"; from 0 up
	A pin call fails after this time without progress. If many pins wait for
	missing content, their first attempts are shorter. A pin stays queued until
	one attempt has had the whole time, so thousands of CIDs that no node has
	take hours to fail. New pins and requested retries start at once all the
	same.

*unpin_timeout* = "3h0m0s", *repogc_timeout* = "24h0m0s"; from 0 up
	These are the time limits for unpin calls and for garbage collection. A
	collection frees nothing before it has read all pinned content. If it
	reaches its limit, _health/problems_ says so.

*ipfs_request_timeout* = "5m0s"; from 0 up
	This is the default limit for other calls.

*unpin_disable* = false
	With true, the peer never unpins in Kubo, except for the temporary pin of an
	upload that ends while *pinfs* runs. Unpins have the status unpin\_error
	until a start without this option carries them out, unless the CID is pinned
	again. A copy that lacks a block keeps its pin too, which makes garbage
	collections fail.

*heal_with_repo_verify* = false
	With true, *pinfs* also heals wrong blocks in a repository that it has not
	created. It saves their bytes in its data folder, lets Kubo remove them as
	*ipfs repo verify --drop* does, and fetches them again. That reads the whole
	repository, also removes the wrong blocks of other programs, and happens at
	most once a day.

	For changed files of *ipfs add --nocopy*, and with Kubo before 0.39, it uses
	*ipfs block rm* for the known blocks, which can happen more often. Such a
	file itself is not touched. Bytes that Kubo does not deliver, as with
	*Datastore.HashOnRead*, are not saved.

*connect_swarms_delay* = "30s"; from 0 up
	*pinfs* keeps Kubo connected to the Kubo of each other peer, with at most
	this pause between attempts. With 0, it makes no such connections. For an
	exception, see *relay*.

*informer_trigger_interval* = 0; from 0 up
	The peer publishes the *informer* metrics twice per *metric_ttl*, and also
	after this many events, unless the value is 0. Events are pins that start or
	finish, garbage collections, and streams of blocks from other peers. OTHER
	SECTIONS names an exception for unchanged values.

# SECTION fuse

This section configures the mount. The prefix is *CLUSTER\_FUSE*.

*access*, *write*, *backup* = ""
	These name the groups of the mount options in *pinfs*(1), which override
	them.

*mount_options* = []
	This string or list, such as "allow\_other", is passed to libfuse.

*daily_archives* = []
	This string or list has up to 16 absolute paths that get daily backups. Each
	new one acts like one write to _archive/daily_; see *pinfs-tree*(7). A
	refusal is the problem *daily_failed*, and the peer tries again at its next
	start, or each hour if the folder does not exist. A path that leaves the
	setting gets no more backups. After a write of *off*, it gets none until you
	write it to _archive/daily_, or start once without it. _config/service.json_
	in the mount hides the value.

*http_rights* = "" (*pinfs --init* writes "mount")
	With "mount", local users without a password have the same rights over HTTP
	as in the mount. With "all", all clients may do everything. "", as in the
	configuration of *ipfs-cluster-service*, is "all" for the routes of that
	program, with a warning, and "mount" for the routes that *pinfs* adds.

*merge* = true
	With true, the changes of several peers to one folder of _files/_ are
	merged. Once the peer has been in a cluster with another one, its versions
	get stamps, which record when each entry was written. Their CIDs then differ
	from those of *ipfs add -r*. With false, only the successors of stamped
	versions get stamps, and other versions that diverge stay apart.

*on_demand* = false
	With true, the peer holds only the names with *yes* in _status/keep_. It
	shows everything, fetches what is read, and keeps what was written on it
	until other peers have that.

*owner_only* = true
	With true, the Kubo of *pinfs-kubo* gets a socket that other accounts cannot
	use; see PRIVACY in *pinfs*(1).
	And a browser that would get the rights of an account by *http_rights* is
	refused at local names such as _nas.local_, unless *cors_allowed_origins*
	lists them.

*relay* = false (*pinfs --init* and a first start write true)
	With true, members that cannot reach each other connect through a member
	that both reach, and their Kubo nodes connect through a tunnel between the
	peers. Both ends and the relay need this setting. A firewall between members
	then does not separate them. Only trusted members can use a relay or a
	tunnel, and they reach only members and their Kubo nodes. The setting has no
	effect if the secret is empty and all peers are trusted.

	*ipfs-cluster-service* accepts relayed connections without a setting. RELAYS
	in *pinfs*(1) has the limits.

*versions_days* = 7; above 0
	Earlier versions in _files/_ stay for this many days, or for an hour; see
	*pinfs-files*(7). For the pin of a version, the value of the peer that
	replaces it counts. For its records, each peer uses its own value. A peer
	also waits this long for a silent peer that may have missing files.

*keep_records* = true
	The peer keeps records, its own history of the folders that it holds; see
	*pinfs-files*(7). With false, all its records end at the next start. Kubo
	then unpins a version as soon as its pin is removed or has moved, and a full
	disk can end all earlier versions.

*max_unpins* = 0; from 1 up, 0 or -1
	One burst may remove this many pins, and two more for each pin that is added
	meanwhile; see the mass-removal limit in *pinfs-tree*(7). 0 means 100 pins
	or 10 % of all, whichever is more. With -1, there is no limit, not even for
	imports.

*backups_rotate* = 6; above 0
	In crdt mode, _backups/_ keeps this many recent dumps.

*audit_days* = 90; above 0
	A peer that has run for a day deletes lines of _audit_ at this age, in whole
	files. Full files of 16 MiB are rotated out earlier. The same age applies to
	_state/removed.all_.

*commit_deadline* = "30s"; from "1s" to "1h"
	A change of pins in the mount fails with ETIMEDOUT after this time, with
	exceptions in *pinfs-tree*(7). _why_ says whether it may still be committed.
	The deadline is at most half of any kernel time limit for FUSE requests.

# SECTION datastore.lmdb

The prefix is *CLUSTER\_LMDB*.

*folder* = "lmdb"
	This is the data folder. The path is absolute, or relative to the
	configuration folder.

*map_size* = 1099511627776; from 16777216 to 70368744177664
	The data cannot grow beyond this many bytes. The size reserves only address
	space, and may change between starts. If less is available, as with 39-bit
	kernels or *ulimit -v*, the peer uses and logs the largest possible size.

# OTHER SECTIONS

In these sections, only the keys named here have an effect. An *informer*
publishes metrics about this peer. An *informer* or *api* runs only if its
section exists.

A metric is valid for its *metric_ttl*, and is published twice in that time. But
with the default *metric_ttl*, tags and *pinqueue* can be valid for 10.5 minutes
if all live peers run *pinfs*. So the tags of a dead peer, and a tag that was
removed, can stay listed for that long, and their alerts come as late. A dead
peer still gets no pins, since its *ping* expires. Any other *metric_ttl* holds
exactly, and so does that of the informer that publishes the *peerset_metric*.

*informer.disk*
	The keys are *metric_ttl* = "30s" and *metric_type* = "freespace", which can
	also be "reposize".

*informer.pinqueue*
	The keys are *metric_ttl* = "30s" and *weight_bucket_size* = 100000 [z].

*informer.tags*
	The keys are *metric_ttl* = "30s" and *tags* = {"group": "default"} [z].
	Each tag is a metric, with a name of up to 124 bytes and a value of up to
	4096.

*informer.numpin*
	The key is *metric_ttl* = "10s". The metric counts this peer's copies.

*allocator.balanced*
	*allocate_by* = ["tag:group", "freespace"] names up to 8 metrics that decide
	which peers pin, the most important one first. A peer that lacks one gets no
	allocations. Without the section, the value is ["freespace"].

*monitor.pubsubmon*
	At *check_interval* = "15s", the peer raises alerts for expired metrics.

*api.restapi*, *api.pinsvcapi*
	All keys have an effect except *libp2p_listen_multiaddress*, *id* and
	*private_key*; see *pinfs-http*(7). *headers* = {} has names with lists of
	values, which are added to each JSON reply. A time limit of "0s" means none.

*api.ipfsproxy*
	All keys have an effect except *extract_headers_ttl*. Kubo is at
	*node_multiaddress* = "/ip4/127.0.0.1/tcp/5001".

*observations.metrics*
	If *enable_stats* = false is set to true, the peer serves _/metrics_ without
	a password at *prometheus_endpoint* = "/ip4/127.0.0.1/tcp/8888".

*observations.tracing*
	No key has an effect.

*datastore.pebble*, *datastore.badger*, *datastore.badger3*, *datastore.leveldb*
	*folder* names a store of *ipfs-cluster-service*; see MIGRATION in
	*pinfs*(1).

# EXAMPLES

```
{
  "cluster": {
    "secret": "<64 hexadecimal digits>",
    "listen_multiaddress": ["/ip4/0.0.0.0/tcp/9096"]
  },
  "consensus": { "crdt": { "trusted_peers": ["*"] } },
  "fuse": { "write": "pinners", "mount_options": ["allow_other"] },
  "datastore": { "lmdb": { "folder": "/var/lib/pinfs" } }
}
```

# SEE ALSO

*pinfs*(1), *pinfs-tree*(7), *pinfs-files*(7), *pinfs-http*(7),
_docs/glossary.md_
