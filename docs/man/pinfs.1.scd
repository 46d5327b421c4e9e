pinfs(1)

# NAME

pinfs - keep pins and folders on several machines, and show that cluster as files

# SYNOPSIS

*pinfs* [*-f*] [*-d*] [*-o* _OPTION_,...] [*--bootstrap* _ADDR_]... [*--no-trust*] [_MOUNTPOINT_]++
*pinfs* *--join* _INVITATION_|*-* [*--on-demand*] [*-f*] [*-o* _OPTION_,...] [_MOUNTPOINT_]++
*pinfs* [*-o* _OPTION_,...] _FOLDER_ _MOUNTPOINT_++
*pinfs* [*-f*] [*-d*] [*-o* _OPTION_,...] *--no-mount*++
*pinfs* *--init* [*--force*] [*--consensus* *crdt*|*raft*] [*--peers* _ADDR_,...] [*--bootstrap* _ADDR_]... [*--custom-secret*] [*--randomports*] [*-o config=*_DIR_]++
*pinfs* *--check* [*-o* _OPTION_,...] [_MOUNTPOINT_]++
*pinfs* *--export* [*-o* _OPTION_,...] [_FOLDER_]++
*pinfs* *--version* | *--help*

# DESCRIPTION

*pinfs* keeps pins and folders on several machines, and shows the state of that cluster as files in a mounted folder, by
default _~/pinfs_. What you copy to _files/_ in that folder is stored in the cluster, and every machine can read and change it.

The content is stored with IPFS, which identifies each file or folder by a hash, called its *CID*. A *pin* is the instruction
to keep the content of one CID, and the *pinset* is the list of all pins. Each machine normally runs one *peer*, which is a
*pinfs* process that agrees on the pinset with the other peers. Beside each peer runs *Kubo*, the IPFS program that stores the
content. *pinfs* is a peer of IPFS Cluster, so it can also replace *ipfs-cluster-service*, or share a cluster with it.

Pins are files too. You create them with *touch*(1) or *echo*, and delete them with *rm*(1). A copy of _state/export_, called a
*dump*, backs up the pinset without the content. Copying a dump to _state/import_ restores the pinset.

This page describes the program and its options, and *pinfs-tree*(7) describes every file of the mount. If you are new to
*pinfs*, begin with _docs/files.md_, which shows how to work with folders. _docs/glossary.md_ explains the terms. SEE ALSO says
where these pages are installed.

*Configuration.* The configuration folder is the same one that *ipfs-cluster-service* uses: _$IPFS_CLUSTER_PATH_, or
_~/.ipfs-cluster_. *pinfs.json*(5) describes its files. The argument _FOLDER_ selects another configuration folder. A _FOLDER_
without a slash is taken as a mere label, as *fstab*(5) allows, unless a folder of that name contains _service.json_. _~_ and
_$HOME_ at the start of a path are always expanded.

*First start.* If the default folder is missing or empty, *pinfs* creates the configuration as *--init* does. It also tells you
if no Kubo answers; *pinfs-kubo* installs and runs one. This happens only at a terminal, and only if no option refers to an
existing peer. In all other cases, a missing configuration is an error, because the cause may be a disk that is not mounted.
That applies to services, *fstab*(5) and scripts, and to a folder that you have named or that is not empty.

*Background.* Without *-f*, *pinfs* continues in the background when the mount is ready, and logs to *syslog*(3). The exit
status says whether the mount has succeeded. The process keeps no folders, files or locks of its caller.

*HTTP.* *pinfs* serves the HTTP interfaces of *ipfs-cluster-service* at the addresses in _service.json_. It also serves a web
page at the address of the REST API, which is http://127.0.0.1:9094/ by default. See _docs/web-page.md_, _docs/http.md_, and
the sections _api_ in *pinfs.json*(5).

*Mount point.* *pinfs* creates a missing mount point if it is the default _~/pinfs_ or a path that contains a slash, and
removes it again at the end. After a crash, such a mount point stays until the next start, and only root can access it. A mount
point that already exists is not changed. If a killed *pinfs* has left a dead mount there, that mount is detached first. A live
mount is an error. The mount point and the folders of the peer must not contain each other.

While *pinfs* is not running, programs such as *rsync --delete* mistake a remaining mount point for an empty pinset. So a script
should first test for a file of the mount, as with *test -e /mnt/pinfs/health/ready*. *mountpoint -q* is not enough, because it
also succeeds in a container that has this folder as a volume.

*Owners.* The folders of the peer must belong to the user who runs *pinfs*, or to root. No other user may have write permission
there, not even through a group. For the volumes of containers, which are mount points with the mode 0777, there is only a
warning.

*Links.* _service.json_, _identity.json_, _peerstore_ and _data.mdb_ may be symbolic links. These links are followed and kept,
even if their target is missing. Whole folders may be links too, but their targets must exist. Files that only *pinfs* writes
must not be links. If root runs the peer of another user, links may lead only to files of that user. After the stop, that user
owns all files again, except in a data folder that belongs to root.

# OPTIONS

*-f*
	Stay in the foreground, and log to the terminal.

*-d*
	Work as with *-f*, and log every request. Core files and debuggers work only with this option, because a core file contains
	the cluster secret and the private key.

*--join* _INVITATION_
	Join the cluster of the peer whose _peers/invite_ has printed this invitation, and start. With *-*, the invitation is read
	from standard input, which keeps it out of *ps*(1) and the history of the shell. The text may be a whole mail, and line
	breaks, quotes and letter case do not matter. Together with *--init*, only the configuration is written. See JOINING.

*--on-demand*
	Set *fuse.on_demand* in _service.json_, so that this peer holds no copies from now on, and fetches only what is read. See
	*pinfs.json*(5). The option is valid for a start, and with *--init*.

*--bootstrap* _ADDR_
	Connect to another peer, and add it to _peerstore_. _ADDR_ is a multiaddress that ends in _/p2p/_ and the ID of that peer,
	such as _/ip4/192.0.2.7/tcp/9096/p2p/12D3KooW..._. In crdt mode, the other peer is trusted in this run. In raft mode, a peer
	without a cluster joins the cluster of the other peer. You can repeat the option, for up to 64 addresses together with those
	of *--peers*.

	Standard error says when the peer has joined. Otherwise it says which address and port has failed, or that the secret
	differs, and the peer keeps trying. Without *-f*, the command waits for up to 5 s for this answer.

*--no-trust*
	Do not trust the peers of *--bootstrap*.

*--no-mount*
	Run without the mounted folder. This is for places where FUSE is not permitted, such as an unprivileged container. The HTTP
	interfaces and the web page remain, and _docs/http.md_ names the routes that take the place of the files.

*--check*
	Check everything that a start with the same options needs, and print a line for each part. *BAD* means that a start would
	fail, or that Kubo does not answer. The exit status is then 1, or 78 if the configuration is at fault. *warn* means that
	something is unsafe, such as changes in _files/_ that only this peer has.

*--export*
	Print the pinset of a stopped peer, which may also be an *ipfs-cluster-service*. _FOLDER_ is its configuration folder, even a
	damaged one, or its data folder or store. If there is output and the exit status is 1, changes of *ipfs-cluster-service* are
	missing from the output. Warnings name the changes in _files/_ that only this peer has. Temporary files are created in
	_$TMPDIR_ or _/var/tmp_.

*--version*, *-V*
	Print the version. The output contains *without raft* if *pinfs* was built without libraft, and supports only crdt mode.

*--help*, *-h*
	Print the usage.

*-s*
	This option is ignored, because one thread always handles all requests.

## Creating a configuration

*--init*
	Create _service.json_, _identity.json_ and _peerstore_, either all of them or none. The values of *CLUSTER_\** variables are
	written to the files. Existing files are kept, so if only _identity.json_ is missing, only that file is created. The following
	options are valid only with *--init*.

*--force*
	Replace _service.json_ by one with default values and a new secret. With *--peers*, replace _peerstore_ too. The identity and
	the pinset are always kept. To get a new identity, move _identity.json_ away first.

*--consensus* *crdt*|*raft*
	Choose how the peers agree on the pinset. In crdt mode, which is the default, each peer accepts changes by itself, and the
	peers merge them. In raft mode, the peers elect a leader, and each change needs a majority of them.

*--peers* _ADDR_,...
	Name other peers by their multiaddresses, separated by commas or spaces. The addresses have the same form as for
	*--bootstrap*, which adds one more. They are written to _peerstore_, and their IDs are written to _trusted\_peers_ in crdt
	mode, or to _init\_peerset_ in raft mode.

	In crdt mode, name all peers, because the changes of peers that are not trusted are rejected. In raft mode, these peers create
	a new cluster together. To join an existing cluster, use *--bootstrap* at the first start instead.

*--custom-secret*
	Read the cluster secret from the first non-blank line of standard input instead of creating one. The secret has 64
	hexadecimal digits, and overrides *CLUSTER_SECRET*. If _service.json_ exists and *--force* is not given, only its secret
	changes.

*--randomports*
	Use free ports instead of the default ones, for the cluster and for the HTTP interfaces. Addresses in *CLUSTER_\** variables
	stay as they are. If _service.json_ exists and *--force* is not given, only its ports change. In this way, a second user of a
	machine can run a peer of the same cluster.

*--http-rights* *mount*|*all*
	Choose what users of the machine may do over HTTP without a password. With *mount*, the default, they may do what they may do
	in the mount. With *all*, they may do everything. If _service.json_ exists and *--force* is not given, only this setting
	changes.

A file that is replaced is kept with the time in its name, such as _service.json.2026-11-25T02:25:06Z_.

## Mount options

*-o config=*_DIR_
	Use this configuration folder.

*-o offline*
	Contact neither other peers nor Kubo. Use this to read, import or reset the pinset of a peer that is stopped. _health/ready_
	is 0, and pins stay queued until the next normal start.

	_files/_ is read-only, and shows all that this machine has: stored files, earlier versions, and changes that are not stored
	yet. The blocks come from Kubo's repository, which is *IPFS_PATH* or _~/.ipfs_, or _.ipfs_ beside the configuration folder.
	Kubo need not run. A block that is not there fails at once with ENETDOWN.

*-o ro*
	Reject every change with EROFS. With *offline,ro*, *pinfs* also works on a read-only disk or copy, and writes nothing there.

*-o fresh*
	Ignore the store of *ipfs-cluster-service* until that store changes again. See MIGRATION.

*-o salvage*
	Take over the store of *ipfs-cluster-service* even if it is damaged or, in crdt mode, if removed pins can return.

*-o access=*_GROUP_
	Let only this group and the owner enter the mount. The users of the next two groups must be in this group too.

*-o write=*_GROUP_
	Let this group change pins and peers. That covers _pins/_, _files/_, _status/_, _batch_, _ipfs/gc_, _ipfs/release_,
	_ipfs/scrub_, _peers/add_, _peers/remove_, _peers/repin_, _peers/balance_ and _peers/maintenance_.

*-o backup=*_GROUP_
	Let this group read and write _state/_ and _backups/_, and read _audit_.

*-o allow_other*
	Let other users access the mount. Without this option, the kernel refuses them, whatever the groups allow. Users other than
	root can give it only if _/etc/fuse.conf_ has the line _user_allow_other_.

These options also apply to HTTP; see *http_rights* in *pinfs.json*(5). A group is given as a name or a number. The primary group
of the user who runs *pinfs* has no permissions unless it is named here.

The general options of *mount*(8) and *fstab*(5) are ignored. These are rw, defaults, auto, noauto, user, users, nouser, group,
owner, nofail, \_netdev, x-..., comment=..., and the options for access times, such as relatime. All other options go to libfuse;
see *mount.fuse3*(8). The mount always has default_permissions, and by default it has noatime, nosuid and nodev. Programs in
_files/_ can be run, unless *-o noexec* forbids that.

# JOINING

*--join* first connects to the peer that has made the invitation, and says whether its ports for pins and for content can be
reached. If that peer does not answer, or has another secret by now, nothing is changed, and the exit status is 1. If the text
is not a complete invitation, the exit status is 2.

Then *pinfs* writes the secret, the consensus mode, *cluster_name*, *trusted_peers* and *fuse.merge* of the cluster to
_service.json_, and the addresses of the inviting peer to _peerstore_. All other settings stay, and replaced files are kept with
the time in their name. From then on, a plain start connects to that cluster. If *trusted_peers* is a list of IDs, *pinfs* prints
the ID that you have to add to that list on the other peers.

A peer that has run alone brings its pins and folders along, whichever mode it has had. If the old or the new mode is raft, all
changes in _files/_ must be stored beforehand, and the former pinset also stays in _raft.old.0_. Such a peer refuses the
invitation to a private cluster if that cluster has become public since the invitation was made.

A peer that has been in a cluster with other peers accepts only an invitation from that same cluster. It then takes only the
addresses and a new secret from it. In all cases, *CLUSTER_SECRET* and *CLUSTER_CRDT_CLUSTERNAME* must be unset, or must agree
with the invitation.

An invitation works for any number of machines, for as long as the secret and one of the addresses stay the same. To revoke it,
change the secret, as _docs/operating.md_ describes. _docs/joining.md_ is the guide to adding machines.

# FSTAB AND SYSTEMD

Both of these forms of an *fstab*(5) line mount the peer whose configuration folder is in the first field. *pinfs* must be in the
path of the system.

```
pinfs#/etc/pinfs  /mnt/pinfs  fuse        allow_other,nosuid,nodev,_netdev,nofail  0 0
/etc/pinfs        /mnt/pinfs  fuse.pinfs  allow_other,nosuid,nodev,_netdev,nofail  0 0
```

The unit *pinfs@.service* runs the peer of a user, and mounts it at that user's _~/pinfs_. The start is complete when the mount
is ready. It may take any time, as long as it makes progress.

```
alice$ pinfs --init
root# systemctl enable --now pinfs@alice
```

_/etc/default/pinfs-USER_ may set *IPFS_CLUSTER_PATH*, *PINFS_MOUNT* and *PINFS_OPTIONS*. Do not give the unit a mount namespace,
as PrivateTmp=, ProtectSystem= and similar settings do, because that would hide the mount from other processes. If a folder of
the peer is on a disk of its own, run *systemctl edit pinfs@USER*, and add *RequiresMountsFor=/mnt/disk* in the section *[Unit]*.

*./run --install* in the source folder sets up the user units *pinfs.service* and *pinfs-kubo.service* instead, which do not need
root. They read the same variables from _~/.config/pinfs/service.env_. See _docs/installing.md_.

# MIGRATION

If the configuration folder has a store of *ipfs-cluster-service* (pebble, leveldb, badger, badger3 or raft), *pinfs* takes over
its pins. In crdt mode, it also takes over what *ipfs-cluster-service* changes there later. *pinfs* never writes to that store. If
several stores have pins, or if removed pins could return, the start fails and says what you can choose. _docs/replacing.md_ has
the procedures, including the way back.

# PRIVACY

When *pinfs-kubo* creates a Kubo repository for a new cluster, that Kubo is private: only a Kubo with the same _swarm.key_ can
connect to it. The key is derived from *cluster.secret*, and changes with it. An empty secret gives no privacy. A peer that joins
a cluster becomes private or public as the other peers are. The content is not encrypted on the disks.

*pinfs-kubo public* removes the key and lets Kubo use the public IPFS network. You need that to pin content from outside of the
cluster. *pinfs-kubo private* undoes it. Both commands accept *-o config=*, and restart a Kubo that *pinfs-kubo* runs. Peers
exchange content only if all of them are private or all are public, so run the command on each machine.

A private repository has the mode 0700. It has no gateway, unless you have set *Addresses.Gateway* in Kubo's configuration.

Repositories that *pinfs-kubo* has not created are never changed. If the Kubo of a peer lacks the key, or has that of an earlier
secret, _health/problems_ names that peer and the file to copy.

# IDLE MACHINES

While no pin changes and no member comes or goes, *pinfs* and the private Kubo of *pinfs-kubo* write nothing, so their disks can
sleep. The last writes follow a change by some minutes. After that, only work that is due writes:

- the scrub, the expiry of a pin or an earlier version, the end of a record, and the retry of a failed pin;
- once a day, the notes about the members and their free space. While all members are off, there is a note every six hours, for a day;
- Kubo's own IPNS record, a minute after its start and then once a day. In a repository of an earlier release, Kubo rewrites it
  every four hours, unless you run *ipfs config Ipns.RepublishPeriod 24h*.

Ten seconds after the last change and the last use of the mount or of HTTP, the peer rests: it does its periodic work every ten
seconds, not each second. It then needs up to ten seconds to notice a change of its Kubo, such as a crash. Any use of the peer
ends the rest at once. A resting peer wakes up less than once a second, apart from the messages of other machines. *pinfs-kubo*
wakes up once a second. A peer in raft mode wakes up more than ten times a second, and Kubo itself more often still.

# SIGNALS

SIGTERM, SIGINT, SIGHUP and *fusermount3 -u MOUNTPOINT* stop the peer, even if a container or a program still holds the mount.
SIGHUP does not if it is ignored, as under *nohup*(1).

During a stop, new changes are rejected with EROFS, and a running import is aborted without effect. Changes that were accepted
are finished, and the mount is detached. For up to 4 s, the peer first stores the changes in _files/_ and lets another peer copy
them. The log names the changes that are left. The process exits after 10 s at most.

Before there is a mount, these signals end a start at once, and the next start repeats or completes its work. If root starts the
peer of another user, the signals take effect only when there is a mount.

# DURABILITY

A change of the pinset is on disk when its call returns 0. That call is the *write*(2) that completes a pin, the *utimensat*(2) or
*close*(2) of *touch*, *unlink*(2), or the *close*(2) or *fsync*(2) of a dump or a batch. Neither SIGKILL nor a power failure
loses such a change. The content of a pin is on disk when its status is _pinned_, provided that Kubo runs on the same machine,
which includes a container. For changes in _files/_, see "Writing" in *pinfs-tree*(7).

Kubo does not sync its blocks. So *pinfs* syncs the file systems of Kubo's repository before it sets that status, and before it
pins a version of _files/_ that it has written. It looks for the repository at the *IPFS_PATH* of Kubo, at its own *IPFS_PATH*,
and at _~/.ipfs_. If it cannot read the repository, or the repository is on a FUSE file system, it syncs all file systems. Any
slow disk of the machine then causes a delay. *pinfs* syncs nothing for a Kubo that it reaches through a network card or a tunnel.

*Checks.* Kubo's pin alone does not prove that a copy is whole. So a version of _files/_ becomes _pinned_ only after *pinfs* has
read its new blocks back and hashed them. The blocks that it shares with a copy that counts already are not read again. The same
check applies to any pin whose fetch may have been interrupted. Other pins become _pinned_ when Kubo has fetched them, and are
hashed at the next scrub, as are the copies from before an upgrade. _status/CID.json_ says when a copy was checked. When a pin moves
to another peer, that peer hashes its copy before the old one is given up. Peers that run *ipfs-cluster-service* or an earlier
release check nothing, and are taken at their word.

*Scrub.* Each peer hashes all its copies every 30 days, or as *scrub_interval* in *pinfs.json*(5) says. The first scrub begins within
a week, and each scrub begins with the copies that were never hashed. It reads the shared blocks of a folder's versions once, rests
four times as long as it works, and continues after a restart. _ipfs/scrub_ shows the progress, and a write to it starts a scrub.

*Damaged blocks.* *pinfs* compares each block that it reads with its CID, and builds no version on a wrong one. If a read, a check or
a scrub finds a wrong or lost block, *pinfs* fetches it from another peer. If the block does not arrive, a read fails with EIO, and
the pin gets the status _pin_error_, so the copy does not count. _status/damaged_ names the path, and _health/problems_ says what to
do. The pin is retried until a peer with a copy is up, or until you write the good file to _files/_ again.

Kubo fetches no block that it has, so a wrong block must be removed first. In a repository that *pinfs* has created and can write
to, *pinfs* moves its file to _blocks/.damaged_. In other repositories, run *ipfs repo verify --heal*, or set *heal_with_repo_verify*.
While a wrong block is in place, *pinfs* starts no garbage collection, which could delete the intact blocks below it.

Blocks with another hash function than SHA-1, SHA-2, SHA-3 or BLAKE2b are not hashed; *pinfs* only checks that they exist and are not
empty. If *pinfs* cannot read the repository, it checks through Kubo's RPC. A failed write then stays hidden while the block is in
the page cache.

*Failed sync.* If Kubo's disk fails to write, no pin becomes _pinned_, *sync* in _files/_ fails with EIO, and the changes stay in
the log. That lasts, also after a restart, until *pinfs* has read the new blocks back from the disk with the right hashes. If some
are damaged, _health/problems_ says so. Repair the disk, and run *ipfs repo verify --drop*; *pinfs* then stores or fetches the
content again. A sync of all file systems reports no errors, so *pinfs* notices no failure then. While Kubo runs, *pinfs* keeps
the file systems of its repository open.

A crash of the machine can lose the last lines of _audit_ and _events_. A crash of *pinfs* can lose the last second of _events_.

*Full disk.* Changes fail with ENOSPC until there is space again. Reading works, and so does a new start, unless it is the first
start of the peer.

*Failing disk.* Changes fail with EIO. If the database library LMDB cannot write a meta page of _lmdb/data.mdb_, it stops using
the file, and *pinfs* exits with the status 1. *pinfs* also exits if a part of the file cannot be read. Check the disk, and start
*pinfs* again.

If a file of a store of *ipfs-cluster-service* cannot be read while its pins are taken over or exported, *pinfs* names the file
and exits with the status 1. Copy the folder to an intact disk, and add *-o salvage* if files are damaged.

# ENVIRONMENT

*IPFS_CLUSTER_PATH*
	This is the configuration folder, unless *-o config=* names one.

*CLUSTER_\**
	These variables override values of _service.json_. See *pinfs.json*(5).

*PINFS_CREATE*
	If this variable is set, as it is by _./run_, *pinfs* creates a missing _service.json_ in any folder, even without a terminal.
	With *--bootstrap*, it does so only if *CLUSTER_SECRET* is set. The start then prints where the files and the web page are.

*PINFS_RUN*
	_./run_ sets this variable to its own path. Commands in messages then begin with that path, and not with *pinfs*,
	*pinfs-kubo* or *man*, which work only after an installation.

*IPFS_PATH*
	This is Kubo's repository, by default _~/.ipfs_. If the Kubo at the configured address runs with this repository, _files/_
	reads the blocks directly from there. That is faster than asking Kubo, and also works while Kubo is stopped. Kubo's denylists
	do not apply to these blocks. See also DURABILITY.

*HOME*
	The defaults _~/.ipfs-cluster_, _~/.ipfs_ and _~/pinfs_ are in this folder.

*SSL_CERT_FILE*, *SSL_CERT_DIR*
	These variables name certificates of authorities. Set them for a Kubo behind TLS whose certificate the system does not trust.

# EXIT STATUS

0
	In the background, the folder is mounted. In the foreground, it has been unmounted. Any other command has succeeded.

1
	An error has occurred at run time, or the mount point cannot be created or is in use. The reason is on standard error.

2
	The usage, a mount option or a group is wrong, or the mount point contains a folder of the peer or lies in one.

75
	The configuration folder is in use. The message names the process and its mount point.

78
	The configuration is missing or wrong, or other users control a folder of the peer.

# FILES

These files are in the configuration folder:

_service.json_, _identity.json_, _peerstore_
	These files have the configuration, the private key, and the addresses of other peers. See *pinfs.json*(5).

_cluster.lock_
	This file locks the folder while a peer runs. A file that a crash has left locks nothing.

_lmdb/data.mdb_, _lmdb/lock.mdb_
	This database has the pinset, its history, and the status of each pin.

_lmdb/backups/_, _lmdb/audit_, _lmdb/events_
	These have the content of _backups/_, _audit_ and _events_ in the mount. Older lines are in _audit.old_ and _events.old_, and
	still older changes are in _audit.kept_.

_lmdb/files/log/_
	This log has the changes in _files/_ that are not stored in the cluster yet. Only *pinfs* can read it.

_lmdb/files/writers_
	This file has the last stamps that this peer has given to versions of _files/_. Losing it does no harm, and neither
	does restoring an older copy.

_lmdb/import.json_
	This is the last dump that was accepted.

_raft/_, _raft.old.N/_
	These folders have the present and the former log, vote and snapshots of a peer in raft mode. Beside a store of
	*ipfs-cluster-service*, the folder is called _raft.pinfs/_.

_store-copy/data.mdb_, _store-copy/increments-\*_
	These are a copy of the pinset, and the changes since that copy. They are used if _data.mdb_ is damaged, and for backups of
	the configuration folder. While pins change, the changes are appended once a minute, plus a second for each MB of the
	store. The copy is renewed after a minute plus 100 seconds for each MB, or after a day. In raft mode, each update renews it.
	A backup must have all of _store-copy/_, because its _data.mdb_ alone can be a day old.

_kubo-network_, _swarm.key_, _revoked-keys_
	The first file contains *private* or *open*. The second one has the key that is derived from the secret, and the third one
	the fingerprints of earlier keys. See PRIVACY.

_joining_, _joining.pins_
	*--join* creates these files, which exist until the peer has joined. The first one names the inviting peer. The second one has
	the pins that this peer brings to a cluster in raft mode.

_new-cluster_
	*--init* creates this file. It allows a peer in raft mode that has no cluster to start one, once.

_store-id_
	This file identifies the pinset of this peer, so that a missing data disk is noticed. In crdt mode, delete it to accept a new,
	empty pinset in place of a lost one. If the file cannot be read, the pinset counts as missing.

This file is in the repository of Kubo, if *pinfs-kubo* has created that repository:

_pinfs-pins-ID.json_
	This is a recent dump of the pinset, without the secret or a key. ID is the beginning of the ID in _store-id_. If the
	configuration folder is lost, the next start prints the command that imports the newest of these files. *pinfs* never
	deletes them.

# EXAMPLES

These commands mount the peer, pin a CID, and unmount:

```
$ pinfs
$ touch ~/pinfs/pins/bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
$ fusermount3 -u ~/pinfs
```

These commands store a folder in the cluster while the peer is mounted, and show how many copies it has:

```
$ cp -r ~/site ~/pinfs/files/
$ sync ~/pinfs/files/site
$ cat ~/pinfs/status/copies
```

# SEE ALSO

*pinfs-tree*(7), *pinfs.json*(5), *mount.fuse3*(8), *fusermount3*(1)

The pages that the manuals call _docs/NAME.md_ are in the source folder. The Debian package installs them below
_/usr/share/doc/pinfs_, and *./run --install* below _~/.local/share/doc/pinfs_. With another prefix, they are below
_share/doc/pinfs_ there.
