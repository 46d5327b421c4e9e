pinfs(1)

# NAME

pinfs - an IPFS Cluster peer whose interface is a mounted folder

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

*pinfs* runs a peer of an IPFS Cluster and shows it as a folder. Pins are files: create them with *touch*(1) or *echo*,
delete them with *rm*(1). Copying _state/export_ backs up the pinset, without the content; copying a dump to
_state/import_ restores it. *pinfs-tree*(7) describes every file.

The configuration folder is the same that *ipfs-cluster-service* uses: _$IPFS_CLUSTER_PATH_, or _~/.ipfs-cluster_. See
*pinfs.json*(5). _FOLDER_ selects another one; without a slash it is only a name, as *fstab*(5) allows, unless a folder
of that name contains _service.json_. _~_ and _$HOME_ at the start of a path are always expanded.

*First start.* At a terminal, and without any option about an existing peer, *pinfs* creates a missing or empty default
folder as *--init* does, and says if no Kubo node answers; *pinfs-kubo* installs and runs one. Everywhere else
(services, *fstab*(5), scripts, a folder that is named or not empty) a missing configuration is an error, because a disk
may not be mounted.

*Background.* Without *-f*, *pinfs* continues in the background when the mount is ready, and logs to *syslog*(3). The
exit status says whether the mount succeeded. The process keeps no folders, files or locks of its caller.

*HTTP.* *pinfs* serves the HTTP interfaces of *ipfs-cluster-service* at the addresses in _service.json_, and a web page
at the address of the REST API, by default http://127.0.0.1:9094/. See *pinfs.json*(5), section _api_.

*Mount point.* *pinfs* creates a missing mount point, the default _~/pinfs_ or a path that contains a slash, and removes
it at the end. After a crash, it stays until the next start, and only root can access it. An existing mount point is not
changed. A dead mount of a killed *pinfs* is detached first; a live one is an error. The mount point and the peer's
folders must not contain each other.

While *pinfs* is not running, programs such as *rsync --delete* take a mount point that stays for an empty pinset. First
test for a file of the mount: *test -e /mnt/pinfs/health/ready*. *mountpoint -q* also succeeds in a container whose
volume is that folder.

*Owners.* The peer's folders must belong to the user who runs *pinfs*, or to root. No other user may have write
permission there, also not through a group with other members. For volumes of containers (mount points with mode 0777)
there is only a warning.

*Links.* Symbolic links to _service.json_, _identity.json_, _peerstore_ and _data.mdb_ are followed and kept, even if
their target is missing, and so are links to whole folders, which must exist. Files that only *pinfs* writes must not be
links. If root runs the peer of another user, links may lead only to files of that user, who owns all files again after
the stop, except in a data folder of root.

# OPTIONS

*-f*
	Stay in the foreground and log to the terminal.

*-d*
	Like *-f*, and log every request. Core files and debuggers work only with this option, because a core file contains the
	cluster secret and the private key.

*--join* _INVITATION_
	Join the cluster of the member whose _peers/invite_ has printed this word, and start. With *-*, it is read from
	standard input, which keeps it out of *ps*(1) and the history of the shell. The text may be a whole mail: line
	breaks, quotes and letter case do not matter. With *--init*, only the configuration is written. See JOINING.

*--on-demand*
	Set *fuse.on_demand* in _service.json_, so that this peer holds no copies from now on: see *pinfs.json*(5). It is
	valid for a start, and with *--init*.

*--bootstrap* _ADDR_
	Connect to this peer, given as a multiaddress that ends in _/p2p/_ and its ID, and add it to _peerstore_. In crdt it is
	trusted in this run; in raft, a peer without a cluster joins the one of this peer. May be repeated, up to 64 addresses
	with those of *--peers*. Standard error says when the peer has joined, or which address and port has failed, or that
	the secret differs; the peer then keeps trying. Without *-f*, the command waits up to 5 s for this answer.

*--no-trust*
	Do not trust the peers of *--bootstrap*.

*--no-mount*
	Run without the folder, where FUSE is not permitted, as in an unprivileged container. The HTTP interfaces and the web
	page remain; _docs/http.md_ names the routes in place of files.

*--check*
	Check everything that a start needs, with the same options, and print a line for each part. *BAD* means that a start
	would fail, or Kubo does not answer (exit status 1, or 78 for the configuration), *warn* that something is unsafe,
	such as changes in _files/_ that only this peer has.

*--export*
	Print the pinset of a stopped peer, also of *ipfs-cluster-service*. _FOLDER_ is its configuration folder, also a
	damaged one, or a data folder or store. Status 1 with output: changes of *ipfs-cluster-service* are missing. Temporary
	files are in _$TMPDIR_ or _/var/tmp_. Warnings name the changes in _files/_ that only this peer has.

*--version*, *-V*
	Print the version, with *without raft* if *pinfs* was built without libraft and supports only crdt.

*--help*, *-h*
	Print the usage.

*-s*
	Ignored: one thread always handles all requests.

## Creating a configuration

*--init*
	Create _service.json_, _identity.json_ and _peerstore_, all or none. Values of *CLUSTER_\** variables are written to
	the files. Existing files are kept: if only _identity.json_ is missing, only that is created. The following options are
	valid only with *--init*.

*--force*
	Replace _service.json_ by one with default values and a new secret, and with *--peers* also _peerstore_. Identity and
	pinset are always kept; for a new identity, move _identity.json_ away first.

*--consensus* *crdt*|*raft*
	The consensus protocol. The default is crdt.

*--peers* _ADDR_,...
	Multiaddresses of other peers, as for *--bootstrap*, which adds one more, separated by commas or spaces. They are
	written to _peerstore_, and their IDs to _trusted\_peers_ (crdt) or _init\_peerset_ (raft). In crdt, name all peers:
	changes of peers that are not trusted are rejected. In raft, these peers create a new cluster together; to join an
	existing one, use *--bootstrap* at the first start instead.

*--custom-secret*
	Read the cluster secret, 64 hexadecimal digits, from the first non-blank line of standard input instead of creating
	one. It overrides *CLUSTER_SECRET*. Without *--force*, only the secret of an existing _service.json_ changes.

*--randomports*
	Use free ports instead of the default ones, for the cluster and the HTTP interfaces. Addresses in *CLUSTER_\**
	variables stay. Without *--force*, only the ports of an existing _service.json_ change, so that a second user of a
	machine can run a peer of the same cluster.

*--http-rights* *mount*|*all*
	What users of the machine may do over HTTP without a password: what they may do in the mount, which is the default, or
	everything. Without *--force*, only this changes in an existing _service.json_.

Replaced files are kept with the time in their name, such as _service.json.2026-11-25T02:25:06Z_.

## Mount options

*-o config=*_DIR_
	The configuration folder.

*-o offline*
	Contact neither other peers nor Kubo: to read, import or reset the pinset of a peer that is stopped. _health/ready_ is
	0, and pins stay queued until the next normal start.

*-o ro*
	Reject every change with EROFS. With *offline,ro*, *pinfs* also works on a read-only disk or copy, and writes nothing
	there.

*-o fresh*
	Ignore the store of *ipfs-cluster-service* until it changes again.

*-o salvage*
	Take it over even if it is damaged or, in crdt mode, if removed pins can return.

*-o access=*_GROUP_
	Only this group and the owner can enter the mount. Members of the groups below must be in it too.

*-o write=*_GROUP_
	This group may change pins and members: _pins/_, _files/_, _status/_, _batch_, _ipfs/gc_, _ipfs/release_, _peers/add_,
	_peers/remove_, _peers/repin_ and _peers/maintenance_.

*-o backup=*_GROUP_
	This group may read and write _state/_ and _backups/_, and read _audit_.

*-o allow_other*
	Let other users access the mount. Without it the kernel refuses them, whatever the groups allow. Users other than root
	need the line _user_allow_other_ in _/etc/fuse.conf_.

These options also apply to HTTP, see *http_rights* in *pinfs.json*(5). A group is a name or a number. The primary group
of the user who runs *pinfs* has no permissions unless it is named here. The general options of *mount*(8) and *fstab*(5) (rw, defaults, auto, noauto, user, users, nouser, group, owner,
nofail, \_netdev, x-..., comment=..., and those for access times, such as relatime) are ignored; all others go to
libfuse, see *mount.fuse3*(8). The mount always has default_permissions, and by default noatime, nosuid and nodev.
Programs in _files/_ can be run, unless *-o noexec* forbids that.

# JOINING

*--join* first connects to the inviting member, and says whether its ports for pins and for content can be reached. If
that member does not answer, or has another secret by now, nothing is changed, and the exit status is 1. A text that is
no whole invitation gives the status 2.

Then the secret, the consensus mode, *cluster_name*, *trusted_peers* and *fuse.merge* of the cluster are written to
_service.json_, and the member's addresses to _peerstore_. All other settings stay, and replaced files are kept with the
time in their name. From then on, each start is that of a member. If *trusted_peers* is a list, *pinfs* prints the ID
that has to be added on the other members.

A peer that has run alone brings its pins and folders along, whichever mode it has had. It refuses the invitation to a
private cluster that has become public since then. If the old or the new mode is
raft, all changes in _files/_ must be stored before, and the former pinset also stays in _raft.old.0_. A peer that has
had members is refused unless the invitation comes from its own cluster: then it only takes the addresses and a new
secret. *CLUSTER_SECRET* and *CLUSTER_CRDT_CLUSTERNAME* must be unset, or agree with the invitation.

An invitation works as long as the secret and one of the addresses stay the same, and for any number of machines. To
revoke it, change the secret (_docs/operating.md_).

# FSTAB AND SYSTEMD

Both forms of an *fstab*(5) line mount the peer whose folder is in the first field. *pinfs* must be in the system's
path:

```
pinfs#/etc/pinfs  /mnt/pinfs  fuse        allow_other,nosuid,nodev,_netdev,nofail  0 0
/etc/pinfs        /mnt/pinfs  fuse.pinfs  allow_other,nosuid,nodev,_netdev,nofail  0 0
```

The unit *pinfs@.service* runs the peer of a user, mounted at that user's _~/pinfs_. The start is complete when the
mount is ready, and may take any time while it makes progress:

```
alice$ pinfs --init
root# systemctl enable --now pinfs@alice
```

_/etc/default/pinfs-USER_ may set *IPFS_CLUSTER_PATH*, *PINFS_MOUNT* and *PINFS_OPTIONS*. Do not give the unit a mount
namespace (PrivateTmp=, ProtectSystem= and similar), which would hide the mount from other processes. If a folder of the
peer is on a disk of its own, run *systemctl edit pinfs@USER* and add *RequiresMountsFor=/mnt/disk* in the section
*[Unit]*.

*./run --install* in the source folder sets up the user units *pinfs.service* and *pinfs-kubo.service* instead, which
need no root. They read the same variables from _~/.config/pinfs/service.env_. See _docs/installing.md_.

# MIGRATION

If the folder has a store of *ipfs-cluster-service* (pebble, leveldb, badger, badger3 or raft), *pinfs* takes over its
pins, and in crdt mode also what the Go program changes later. It never writes there. If several stores have pins, or
removed pins could return, the start fails and says what to choose. _docs/joining.md_ has the procedures, also for the
way back.

# PRIVACY

A Kubo repository that *pinfs-kubo* creates for a new cluster is private: only nodes with its _swarm.key_ can connect.
That key is derived from *cluster.secret*, and follows it; an empty secret gives no privacy. A peer that joins takes the
mode of the members. The content is not encrypted on the disks.

*pinfs-kubo public* removes the key and lets Kubo use the public IPFS network, which pins of content outside the cluster
need. *pinfs-kubo private* undoes that. Both take *-o config=*, and restart a Kubo that *pinfs-kubo* runs. Members
exchange content only if they have the same mode, so run the command on each of them.

Other repositories are never changed. _health/problems_ names a member whose Kubo lacks the key, and the file to copy.

# SIGNALS

SIGTERM, SIGINT, SIGHUP (unless it is ignored, as by *nohup*(1)) and *fusermount3 -u MOUNTPOINT* stop the peer, also
if a container or a program still holds the mount. New changes are rejected with EROFS, a running import is aborted
without effect, accepted changes are finished, and the mount is detached. For up to 4 s, the peer first stores the changes
in _files/_ and lets another member copy them; the log names those that are left. After 10 s at most, the process exits. Before
there is a mount, these signals end a start at once, and the next one repeats or completes its work. If root starts the
peer of another user, they wait until there is a mount.

# DURABILITY

A change is on disk when its call returns 0: the *write*(2) that completes a pin, the *utimensat*(2) or *close*(2) of
*touch*, *unlink*(2), and the *close*(2) or *fsync*(2) of a dump or batch. SIGKILL and a power failure lose no such
change. The content of a pin is on disk when its status is _pinned_, if Kubo runs on the same machine, also in a
container.

Kubo does not sync its blocks. So *pinfs* syncs the file systems of Kubo's repository before it sets this status, and
before it pins a version of _files/_ that it has written. It looks for the repository at *IPFS_PATH* of Kubo, at its own
*IPFS_PATH*, and at _~/.ipfs_. If it cannot read the repository, or that is on a FUSE file system, it syncs all file
systems, so that any slow disk of the machine causes a delay. It syncs nothing for a Kubo that it reaches through a
network card or a tunnel.

The last lines of _audit_ and _events_ can be lost at a crash of the machine, and the last second of _events_ at a crash
of *pinfs*.

*Full disk.* Changes fail with ENOSPC until there is space again. Reading works, and so does a new start, except the
first one of a peer.

*Failing disk.* Changes fail with EIO. If LMDB cannot write a meta page of _lmdb/data.mdb_, it stops using the file, and
*pinfs* exits with status 1, as it does if a part of the file cannot be read. Check the disk and start *pinfs* again.
If a file of a store of *ipfs-cluster-service* cannot be read while its pins are taken over or exported, *pinfs* also
exits with status 1, and names the file. Copy the folder to an intact disk, and add *-o salvage* if files are damaged.

# ENVIRONMENT

*IPFS_CLUSTER_PATH*
	The configuration folder, unless *-o config=* names one.

*CLUSTER_\**
	Override values of _service.json_, see *pinfs.json*(5).

*PINFS_CREATE*
	If it is set, as by _./run_, *pinfs* creates a missing _service.json_ in any folder, also without a terminal. With
	*--bootstrap*, it does so only if *CLUSTER_SECRET* is set. The start prints where the files and the web page are.

*PINFS_RUN*
	_./run_ sets it to its own path. Commands in messages then begin with that path, and not with *pinfs*, *pinfs-kubo* or
	*man*, which work only after an installation.

*IPFS_PATH*
	Kubo's repository, by default _~/.ipfs_. If the Kubo at the configured address runs with it, _files/_ reads the
	blocks there, which is faster than asking Kubo, and also works while Kubo is stopped. Kubo's denylists do not apply to
	these blocks. See also DURABILITY.

*HOME*
	The location of the defaults _~/.ipfs-cluster_, _~/.ipfs_ and _~/pinfs_.

*SSL_CERT_FILE*, *SSL_CERT_DIR*
	Certificates of authorities, for a Kubo behind TLS whose certificate the system does not trust.

# EXIT STATUS

[- 0
:[ mounted (in the background), unmounted (in the foreground), or done
|  1
:  runtime error, or the mount point cannot be created or is in use; the reason is on standard error
|  2
:  wrong usage, mount option or group, or a mount point that contains a folder of the peer or lies in one
|  75
:  the folder is in use; the message names the process and its mount point
|  78
:  the configuration is missing or wrong, or other users control a folder of the peer

# FILES

In the configuration folder:

[- _service.json_, _identity.json_, _peerstore_
:[ configuration, private key, addresses of peers: *pinfs.json*(5)
|  _cluster.lock_
:  the lock; a file left by a crash locks nothing
|  _lmdb/data.mdb_, _lmdb/lock.mdb_
:  the pinset, its history, and the status of each pin
|  _lmdb/backups/_, _lmdb/audit_, _lmdb/events_
:  the content of _backups/_, _audit_ and _events_; older lines are in _audit.old_ and _events.old_, older changes in
   _audit.kept_
|  _lmdb/files/log/_
:  what was changed in _files/_ and is not stored in the cluster yet. Only pinfs can read it
|  _lmdb/files/writers_
:  the last stamps that this peer has given to versions of _files/_. To lose it does no harm
|  _lmdb/import.json_
:  the last accepted dump
|  _raft/_, _raft.old.N/_
:  log, vote and snapshots of a raft peer; former ones. Beside a store of *ipfs-cluster-service*: _raft.pinfs/_
|  _store-copy/data.mdb_
:  a copy of the pinset, for a _data.mdb_ that is damaged, and for backups of the folder
|  _kubo-network_, _swarm.key_
:  *private* or *open*, and the key that is derived from the secret; see PRIVACY
|  _joining_, _joining.pins_
:  created by *--join*, until the peer has joined: the inviting member, and the own pins that a raft cluster is to get
|  _new-cluster_
:  created by *--init*: a raft peer without a cluster may start one, once
|  _store-id_
:  names the pinset of this peer, so that a missing data disk is noticed. In crdt mode, delete it to accept a new, empty pinset instead of a lost one

# EXAMPLES

Mount, pin, unmount:

```
$ pinfs
$ touch ~/pinfs/pins/bafybeifqyjywbg27ady3r647sid2y2ug3x3rekrmgwbrh4bddcnveukzee.json
$ fusermount3 -u ~/pinfs
```

# SEE ALSO

*pinfs-tree*(7), *pinfs.json*(5), *mount.fuse3*(8), *fusermount3*(1)

Pages that the manuals call _docs/NAME.md_ are in _/usr/share/doc/pinfs_, or in _share/doc/pinfs_ below another prefix.
