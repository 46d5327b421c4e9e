pinfs-http(7)

# NAME

pinfs-http - the HTTP interfaces of pinfs

# DESCRIPTION

*pinfs*(1) serves the REST API, the Pinning Service API and the IPFS proxy of
*ipfs-cluster-service*, a web page, and metrics. This page has their rules, and
the routes that *pinfs* adds. _docs/http.md_ is the guide to addresses,
passwords and clients, and _docs/replacing.md_ lists the requests whose result
differs from that of *ipfs-cluster-service*.

An interface runs if its section of *pinfs.json*(5) exists, except with
*-o offline*. If an address is in use, _health/problems_ names it, and *pinfs*
keeps trying.

The mount and HTTP show each other's changes, at once for pins, and within a
second for _files/_. A change is durable before *pinfs* replies.

# RIGHTS

*With passwords.* At an interface with *basic_auth_credentials*, each password
gives all rights, and other clients have none. *POST /token* returns a token for
*Authorization: Bearer*, which is valid until the user's password changes.

*Without passwords.* "Without a password" in _docs/http.md_ has the table of
rights. Its column for backups includes saved dumps, restores, the latest
changes and the mass-removal limit. All readers get the dump of the present
pins. The modes in _files/_ restrict all users but the owner and root, except in
the proxy. The download of a folder with a file that the user may not read gets
403. If *fuse.http_rights* is not *mount*, any token works at the Pinning
Service API.

*After a takeover,* *fuse.http_rights* is missing. All clients can then use the
routes of *ipfs-cluster-service*, which include the whole proxy and Pinning
Service API. The table of rights applies to all other routes: _/_, _/web/_, and
those under "Additions". The value *all* opens these too.

*The invitation* contains the cluster secret. So with any settings, *pinfs*
sends it only over a connection that the owner has opened on the same machine.
Without a password, a page at a local name does not get it either. DAILY BACKUPS
have the same protection, but a password opens them too.

*Logs.* _audit_ records the user of each change, as a *uid* or as the name that
came with a password. *http_log_file*, or the proxy's *log_file*, gets a line
for each request, in Apache's common format.

# BROWSERS

*Pages of other sites* may use the routes outside of _/web/_, as far as
*cors_allowed_origins* and *cors_allowed_methods* permit. *pinfs --init* lists
no origin. A listed site can read the pins, including the names and CIDs of
folders, but no content. The other *cors\_* settings control the corresponding
CORS headers. The metrics have none.

*Wildcards.* An origin may contain one "\*". Without a password, it counts only
for the scheme, for the port, or before a domain of at least two labels, as in
_https://\*.example.com_. Use only a domain that you control. The origins "\*"
and "null", and patterns such as _http://\*_, then match no site, and *headers*
cannot allow them either.

*The proxy* admits the sites that *API.HTTPHeaders* of Kubo lists. It has no
password, so if that list has "\*", all other sites get 403.

*Host names.* With neither a password nor TLS, the web page needs an IP address,
_localhost_, a name in _.localhost_, or a name that *cors_allowed_origins*
lists. Programs can use any name, unless they send the headers of a browser, as
PowerShell does without *-UserAgent curl*.

*Local names* have no dot, or end in _.local_, _.lan_, _.internal_ or
_.home.arpa_. Anyone in the network can claim such a name, and later point it at
this machine. So it is refused if *fuse.owner_only* is on and the browser would
get the rights of an account. Otherwise it works, and its page can read and
change the files.

*Behind a reverse proxy,* a request without a password has the rights of the
user who runs that proxy. It has none if it carries *X-Forwarded-For*,
*X-Real-IP* or *Forwarded*. If the proxy replaces *Host*, the address in the
browser counts as the host name.

# REST API

## Additions

These additions let a peer run without a mount:

- A *POST* of _/state/allow/N_, _/peers/repin_, _/peers/balance/1_,
  _/peers/remove/ID_, _/peers/maintenance/1h_ or _/health/dismiss/KIND_ has the
  effect of the same write in the mount.
- The name of a peer works in place of its ID in routes, in *peer_id* and in
  allocations. An unknown or ambiguous name gets 400.
- *GET /web/backup* returns a dump. A backup with the content needs the mount,
  or the setting *fuse.daily_archives*.
- *GET /pins/CID* has the keys *checked* and *transfer* of _status/CID.json_.
  The list of all pins lacks them.
- When *POST /web/batch* or *POST /web/undo* unpins a folder that was made in
  _files/_, the folder becomes an earlier version. The reply counts it in
  *unpinned* and in *retained*. *DELETE /pins/CID* removes the pin at once.

## Adding content

*POST /add* streams files, folders, links and CAR files to this peer's Kubo.
Impossible options, such as sharding, and a lack of peers are reported before
anything is sent. With *progress=true*, the reply streams the CIDs and the bytes
so far.

This peer's Kubo pins the content from the first block on, until all allocated
peers have fetched it. Until the cluster has the pin, _status/_ shows a
temporary CID as *unpin_queued*. If the request fails or *pinfs* is killed,
*pinfs* normally removes its pin from Kubo, but not one that you have made
there. If the pin times out in raft mode, it may still be committed, so the
content stays until that is decided.

A CAR file may have only a part of its tree. The reply then comes when its
blocks are stored, and the pin waits for the rest, from further uploads or from
the network. The parts can come in any order, and each names the same root. In a
repository that *pinfs* has created, their blocks stay until the pin is removed,
or its holders have all of it. In any other, a garbage collection can delete
them until the tree is complete. A part does not count as a copy.

An existing pin only gains: it gets a name, metadata and origins if it has none,
a later expiry, and more copies. *warning* in the last value of the reply names
the options that it has kept. *POST /pins/CID* changes a pin freely, or by the
same rule with *add=true*.

# SHARED FOLDERS

The routes below _/web/files/_ of the REST API read and change _files/_; see
*pinfs-files*(7).

*path* is relative to _files/_. It can lead into an earlier version, as in
_papers~versions/2026-12-24T09-30-00Z/report.pdf_, but never through a symbolic
link. In parameters, bodies and replies, "%" and each byte of a name that is not
valid UTF-8 are written as %XX. A URL encodes that text once more.

## Reading

*GET list?path=*
	Describe a file or folder. For a folder, *names* has all its names. For
	_files/_ itself, *rewindable* says whether the client may use *rewind*.

*POST entries?path=*
	Describe the entries of that folder whose names are in the body, a JSON
	array of at most 1000. Where they are known, a name directly in _files/_
	also has *copies*, and *changed* and *machine* of its last version, and
	*replication*, its minimum and maximum number of copies.

*GET content?path=*
	Return a file, or a *Range* of it, or a folder as a tar file. *HEAD*,
	*If-Range*, *If-Match* and *If-None-Match* follow RFC 9110. The *ETag* of a
	file is its CID, so it has none while its changes are not stored, and
	neither has a tar file. A tar file whose links to the same folders would
	repeat over 10 million entries gets 400, or breaks off if the repeats come
	late.

*GET search?path=&text=*
	List in *found* up to 200 entries below *path* whose names contain all words
	of *text*, without regard to order, case and accents. Names with *text* in
	one piece come first. *text* is not escaped. *searched* and *skipped* count
	the names that were read and those that could not be. *stopped* is "results"
	if there are more, and "time" after 10 seconds.

## Changing

*PUT content?path=&replace=true&time=*
	Store the body as a file, which gets its name only when it is complete, and
	make missing folders. Without *replace*, an existing name gets 409. *time*
	is the optional modification time, in milliseconds since 1970.

*POST folder?path=*
	Make a folder, and the missing ones above it.

*POST rename?path=&to=*
	Move a file or folder, unless *to* exists.

*POST copy?path=&to=*
	Copy one without reading its content, also from an earlier version. The
	request gets 409 if *to* exists, or if a program is writing one of the
	files. A copy that fails leaves nothing behind.

*POST remove?path=*
	Delete up to 1000 files and whole folders whose names are in the body from
	that folder.

*POST copies?path=&copies=*
	Set the number of copies of a name directly in _files/_ to a number or
	"all", as _status/copies_ does.

*POST choice?path=&choice=*
	Set this peer's choice for such a name to "yes", "no" or "auto", as
	_status/keep_ does. The request gets 507 if no other peer would keep the
	folder.

	The entry of a stored name has the object *keep*, with the *name* that a
	choice needs, the *choice*, and whether that still *waits*. *here* says
	whether this peer is a holder, and *by_default* whether it would be with
	"auto". *others* has *id*, *name* and *up* of the other holders, and *spare*
	counts the further peers that could become one.

## Earlier versions and conflicts

*GET history?path=*
	List the different states of a file or folder in up to 1000 earlier
	versions, the newest first.

*GET changes?path=&from=*
	Compare the folder *path* with the folder *from*. *added*, *changed* and
	*removed* each have a *count*, and up to 100 *paths*. A whole folder counts
	as one, and ends with "/". A file's new time or mode is a change, and a
	rename is a removal and an addition.

*GET deleted?path=*
	List up to 1000 entries below *path* that only its latest 1000 earlier
	versions have, each with the *path* that *restore* needs.

*GET removed*
	List up to 1000 names that were deleted from _files/_ and still have a
	version.

*POST restore?path=*
	Bring back a path of an earlier version, which replaces the present file or
	folder.

*POST restore/names?path=*
	Do that for up to 1000 entries of that folder, whose names are in the body,
	and stop at the first one that fails.

*GET conflicts*
	List up to 200 conflict copies, each with its original.

*POST resolve?path=&keep=*
	End the conflict of the copy *path*. *keep* is "copy" or "original".

*changes* and *deleted* stop after 20000 entries or 10 seconds. *more* is true
if they have stopped, or have left out what is missing or not permitted. Missing
content can delay them and *search* by another 15 seconds.

*remove*, *restore* and *resolve* first store the pending changes of the folder.
The array *undo* in their reply has the paths that *restore* needs to bring back
what they deleted or replaced. If no version can be stored within 5 seconds, the
change is made all the same, and *undo* lacks its path. *restore* and *resolve*
treat an SQLite database in a folder and its _-wal_, _-shm_ and _-journal_ as
one file, if their content shows that they are one, or cannot be read.

## Setting all folders back

*POST rewind?time=&allow=*
	Import _files/~versions/TIME.json_, and reply with the keys of
	_state/import.result_. Only clients with all rights may do that. To undo it,
	send *POST /web/restore?backup=* with the *backup* of the reply, if it has
	one. The line in _audit_ has the time as *set_back_to*.

*POST rewind/check?time=*
	Preview that import. *folders* says for each affected name whether it is
	"set\_back", "restored" or "removed"; the last kind is listed only up to
	4 KiB. To pass the mass-removal limit, give the sum of the reply's *removed*
	and *displaced* as *allow*.

*POST vanished?time=*
	Import _files/~versions/TIME.vanished.json_, with the same rights. *folders*
	has the *name* of each folder that returns, and its former name as *was*.
	The status is 404 if no folder is left to bring back.

*GET vanished?time=*
	List these *folders*, and change nothing.

*GET rewind/times?until=*
	List in *times* the latest 200 times at which folders have changed, without
	reading content. Each has its *time*, the moment *before* it for *rewind*,
	and the *count* of its folders. If *more* is true, give the last *before* as
	*until*. Up to 50 *folders* have these keys:

	- *name*, and *change*: "added", "changed", "removed", "set\_back",
	  "restored", or "oldest" if no older state is kept;
	- the *cid* of the new or removed version, the *machine* that has made the
	  change or "", and *size_before* and *size*, the bytes of all blocks or 0;
	- *before* and *after*, the times of both states in _files/~versions/_.

## Errors of shared folders

- 400 means an invalid name or parameter.
- 403 means missing rights, file modes, the mass-removal limit, or a change in
  an earlier version.
- 404 means a missing path, or content that an offline Kubo lacks.
- 409 means a name that is taken, a path through a file, or a simultaneous
  change of the folder.
- 502 means that Kubo has not answered.
- 503 means that the peer is stopping, lacks its pinset, or serves 256 such
  requests already.
- 504 means that no reachable peer has sent the content in time.
- 507 means that there is no space.

# DISK SPACE

*GET /web/space*
	Reply with the last count of _ipfs/space_ (*pinfs-tree*(7)), without
	counting. The reply has these keys:

	- *used* and *free* are the bytes that *df* shows, or null.
	- *freed_bytes* is what the last garbage collection has freed, or null.
	- *pins* is the number of pins.
	- *can_count* and *can_free* say whether this client may count, and free.
	- *counting* is null, or has the *stage*, its steps *done* and *total*, and
	  the *blocks* so far.
	- *error* is null, or says why the last count has failed.
	- *count* is null, or has *time_ms*, *is_outdated*, the sums *present*,
	  *earlier* and *rest*, the lines *shared* and *others*, and the largest
	  *rows*. A row has *kind*, *name*, *present*, *earlier*, *size*,
	  *is_removed*, and for a pin *cid*.

*POST /web/space/count*
	Count, and then give the same reply. That needs the right to write. The
	count stops if the client leaves.

*POST /web/free?name=*
	Do what a write to _ipfs/free_ does (*pinfs-files*(7)), and reply with
	*freed_bytes* when the garbage collection has ended. If the client leaves
	earlier, the work continues. The name is escaped like a *path* of SHARED
	FOLDERS.

	Only the owner may send it, on the same machine; other clients get 403. If
	content stays, the reply is 409 with the reason. If there is nothing to give
	up, it is 404.

*GET /web/free?name=*
	Say what the *POST* would give up, or reply 404, and change nothing. The
	reply has the *name*, and these keys:

	- *can_free* says whether this client may send the *POST*, and the peer is
	  not read-only.
	- *is_removed* says whether the name has no present version, so that the
	  folder itself is lost.
	- *versions* counts the earlier versions, in the pinset or only on this
	  peer.
	- *oldest_ms* and *newest_ms* are the Unix times at which the first and the
	  last of them were stored.
	- *other_holders* are the other machines that hold the folder, and keep
	  their local history.

# DAILY BACKUPS

*GET /web/archive?n=&path=* reads the archives of the daily backups. *n* counts
the paths in _archive/daily_ from 0, and the key *daily* of *GET /web/saves* is
their number. No request sets or returns such a path, or starts a command.

An archive has all files regardless of their modes. So the route is only for the
owner on the same machine, and for clients with a password. *fuse.http_rights*
and the mount's options do not change that.

*path* is escaped as for SHARED FOLDERS, and leads into the tree that
*pinfs -o archive=*_FOLDER_ shows. The empty path lists the snapshots.

*A file* is sent with the headers, ranges and conditions of
_/web/files/content_, but its *ETag* is not a CID. At damaged or missing bytes,
the connection closes before *Content-Length* is reached. A symbolic link is
sent as its target. With *list=true*, both get 409.

*A folder* is listed in *entries*, up to 100 at a time, sorted by name. Each has
a *name*, a *type*, a *time*, and for a file a *size*. An entry that cannot be
read has *missing* in place of the last two. *remaining* counts the further
entries. To get them, give *next* as the parameter *after*. *partial* is true if
damage has taken names. The parameter *text* lists only the names that contain
all its words, as in *search*.

A disk that hangs delays only the requests for its own archive. The errors are:

- 403 means another user or machine without a password.
- 404 means a missing path, or no daily archive with that number.
- 409 means a path through a file.
- 500 means damaged or missing content, or an error of the disk.
- 503 means that the disk is not mounted, or serves 12 requests already.
- 504 means that the disk has been busy with one step for 30 seconds.

# WEB PAGE

The REST API serves the web page at */*, also with *--no-mount*. The page has
the rules and limits of the mount, and its rights unless a password is set or
*http\_rights* is *all*. Readers see no editing controls. _docs/web-page.md_
introduces it.

- Only the owner sees the invitation and frees earlier versions, on the same
  machine. Only the owner there, and users with a password, can look into the
  daily backups. Without a password, all that needs *127.0.0.1* or *localhost*.
- With the rights of the mount, only the owner, root, and users with a password
  can set all folders back.
- An HTML or SVG file opens in a sandbox, without scripts and without access to
  the peer.

## The verdict

The header of each view has the verdict. The title of the tab has it too if a
problem needs attention, or if *pinfs* fails to answer within 10 seconds.

"Your files are safe" ignores notices about missing files in earlier versions.
For that sentence, pins that _files/_ did not make, and folders beyond the
newest 1000, need only their minimum of copies.

The overview renews the verdict every 2 seconds, and other views every 5. Those
count copies, and failed pins on other machines, only if the pinset has at most
2000 pins. A hidden tab counts nothing, and asks for problems once a minute.

## Overview

Problems are listed with the most severe one first, and a button that deletes
something asks first. The age of the backup is that of this peer's last complete
save, daily or by hand.

The machines and their free space are those of _peers/list_. The last check of a
machine is the start of its last complete scrub. New versions are checked when
they arrive. "Details" has the ID, the version and the connections of a machine,
its maintenance, and "Take out of service". The fragments *#machines* and
*#peers* lead to the list of machines.

"Undo" normally stays beside a change as long as its folder has not changed
again. For other pins, it reverts each pin that has not changed again. The
undone state of a folder becomes an earlier version.

## Statuses of files

The column "Kept" names the machines that keep a folder. It says no more if the
folder is stored, and no copy is lacking. Otherwise it adds one of these:

1 of 2 copies
	A machine that is online does not have the present version yet. The words
	are red if the folder has fewer copies than its minimum.

being stored
	This machine has changes that are not in a version yet.

being copied
	No machine that keeps the folder has the whole version yet. Leave this
	machine on.

being written
	A program has a file there open for writing.

being fetched
	You have chosen to keep it here, and the copy is not complete yet.

handing over
	The copy stays here until other machines have confirmed theirs.

not stored
	The changes are only here. The reason is above the list.

not here yet
	The content has not arrived from another machine.

kept elsewhere
	Only other machines keep it, and none of them supplies it at the moment.

missing
	The content is damaged or lost. The overview says what brings it back.

lacks files, incomplete
	A part is lost, or has not arrived. The overview names the files.

## Working with files

"Keep on this machine" and "Do not keep on this machine" in the menu of a row
write *yes* or *no* to _status/keep_. The page asks before only one machine
would keep the folder. "For now" under "Kept" means that a number of copies can
move the folder away. The words in that column open a dialog that can always
keep it here, or forget the choice. After a handover of at least 1 MB, the
dialog offers "Free up space" while the local history has the former copy.

- *Uploads* keep their modification times. A file appears only when all of it
  has arrived, and closing the page ends an upload. But if unstored changes take
  over a third of the free space, a large file is the hidden _.upload-ID_ until
  it is complete, and _health/problems_ names it after a crash.
- *A name that exists* makes an upload ask. "Keep both" gives the new file a
  number, as in _image (2).jpg_. Only "Replace" overwrites a file. If one upload
  has several files of one name, or another client takes the name meanwhile, the
  later file gets a number without a question.
- *Moving and copying* never replace anything. A copy takes no space until it is
  changed. The history stays with the former place, and a new name directly in
  _files/_ usually gets the default number of copies, so check that after
  "Undo".
- *Deleting* can be undone for as long as versions stay. A file is then under
  "Deleted files" of its folder, and a name that was directly in _files/_ is
  under "Deleted". A renamed or moved file counts as deleted there. Changes that
  could not be stored cannot be brought back. The page asks first if storing has
  failed, or for over 100 items.
- *Search* filters the open folder while you type, and Enter searches its
  subfolders too. It finds the names that contain all words, in any order, and
  with any case and accents. In subfolders, it stops after 200 results or 10
  seconds. A folder with more than 1000 items is always sorted by name. With
  more than 200, the search of the browser finds only the rows in view.
- *Small previews* are the thumbnails that cameras embed in JPEG files. The page
  loads at most a twentieth of a file for that, or shows an icon.
- *Names* show a line break as ↵. Other control characters, marks that change
  the direction of text, and bytes that are not UTF-8 appear as the replacement
  character. Symbolic links are not followed.
- *Sharing a link* is offered only in a public cluster. The link leads to a
  public gateway, by default _https://dweb.link_. It shows the content as it was
  then, for as long as the cluster keeps a version with that content.

## Set all folders back

This button is in "Backup". Use the page of a machine that keeps the folders.
The dialog lists which folders and files have changed at each time, and on which
machine.

- A time says when the change was complete on this machine. Changes of different
  folders that follow each other within half a second share an entry.
- After an hour, fewer states are kept. An entry then includes all changes since
  the state before it, and names only the machine of the last one.
- A machine gives its name itself. No machine is named for deleting, renaming or
  restoring a whole folder.
- Changes that are not stored yet stay, and so do other pins, unless they have
  taken the name of a folder.
- "Undo …" in the overview reverts it, and is there unless folders have only
  come back. It restores the whole pinset, so it undoes later changes too. Its
  preview names them.

## Pins and Space

"Pins" hides the earlier versions of folders until you choose to show them. It
edits or removes up to 100000 pins at once. Files that are dropped outside
"Files" become pins of their own. Unpinning a folder of _files/_ leaves an
earlier version, as deleting it does. If you unpin that too, the local history
of each holder keeps it for a week by default, or until you free the space.

"Space" counts by itself if files or pins have changed, but with over 10000 pins
it waits for "Count now" or "Count again". Leaving the view stops a count. The
button "Free" of a folder does what _ipfs/free_ does, and "Delete unused
content" what _ipfs/gc_ does. Neither is offered if it would free less than
1 MB. So earlier versions whose content several names share need _ipfs/free_.

## Backup

"Backup" lists the snapshots of the daily backups, and numbers several disks in
the order of _archive/daily_. It neither shows nor sets the path of an archive,
and starts no save or restore of one. You can eject a disk a second after the
page has last read it.

"Browse all snapshots" shows each state that each file of a folder has in any
snapshot, with the last snapshot that has it. Files with the same name, size and
time count as one state. It takes the first 100 matching names from each
snapshot, so use the filter in a larger folder. The filter finds names in the
open folder only. To put a file back, download it, and upload it in "Files". A
whole folder needs a terminal. An incomplete snapshot is marked, and a download
that meets damaged or missing bytes fails.

"Saved pin lists", at the end of the view, unfolds the dumps in _backups/_. If a
restore would also change or remove pins, the page first offers to add only the
missing ones. That is the import method *add*, which *method=add* selects for
*POST /web/restore*. The page does not restore a dump without pins.

# PINNING SERVICE API

*pinfs* implements version 1.0.0.

*Requests.* The *requestid* is the CID. Pinning a CID again makes the pin
recursive, removes an expiry time, and otherwise changes only the *name*,
*origins* and *meta* that you give. When *POST /pins/{requestid}* replaces a
pin, Kubo keeps the old content until the new one is pinned.

*Status.* A pin is "failed" if a peer could not pin it, and "pinned" if all
reachable peers that are to hold it have it. Otherwise *info.status_details* has
the reason, if one is known.

*Listings.* *GET /pins* returns at most 1000 pins, beginning with the one that
reached this peer last. Without *status*, it returns only pinned ones. On the
first page, *count* is the number of all matches. Later, it exceeds the number
of results if there are more. Without *cid* or an exact *name*, a listing may
read the whole pinset. Other requests are served meanwhile.

*The next page* begins after the *created* of the last pin, which you pass as
*before*, with its milliseconds. *pinfs* keeps them unique, so *created* can be
up to 30 s ahead in a large batch. Above 7000 pins in a second, all digits are
necessary.

# IPFS PROXY

The proxy forwards all commands to the Kubo at its *node_multiaddress*, except
for these:

*pin add*, *pin rm*, *pin update*, *pin ls*
	These change the pinset without waiting for content, or list it, without
	indirect pins. *--cid-base* can be base16, base32, base32upper, base36 or
	base58btc. These requests work by CID even without Kubo, although the
	program *ipfs* first asks for Kubo's version.

*add*, *dag import*, *block put --pin*, *dag put --pin*
	These pin in Kubo, and then in the cluster. An existing pin only gains, as
	under "Adding content", and the header *Warning* names the options that it
	has kept. If the content is allocated to other peers, this Kubo unpins it
	when they have it, even if you had pinned it there before.

*repo gc*
	This collects garbage on all peers. It ends no local history of _files/_.

*repo stat*
	This adds up the repository sizes of all peers.

Users who may read can use *id*, *pin ls*, *repo stat* and *version*. Users who
may change pins can use all commands. If Kubo has passwords
(*API.Authorizations*), clients need one, except to list and change pins by CID.
Web pages may do what Kubo's *API.HTTPHeaders* permits; see BROWSERS.

If Kubo is behind TLS, set *node_https*, and if necessary *SSL_CERT_FILE*
(*pinfs*(1)). The replies to the *pin* and *repo* commands above get the headers
that *extract_headers_extra* names. Their values are those of Kubo's reply to
*extract_headers_path*, by default _/api/v0/version_.

# PARAMETERS

If a route does not implement a parameter, or a key of a JSON body, *pinfs*
ignores it where that is harmless. If the result could differ from what the
client asked for, *pinfs* replies 400 and changes nothing. Kubo decides about
the commands that are forwarded to it.

- Misspellings of a route's parameters, such as *fliter=x*, are refused.
- Unknown names are refused in changes and in listings of pins. They are ignored
  where the path alone determines the reply, as in *GET /pins/CID*.
- Cache busters and gateway parameters are ignored: *\_*, *nocache*,
  *t=*_NUMBER_, a number alone, and *api_key*.
- *quiet*, *progress*, *encoding=json*, *timeout* and *wait* are ignored. A
  change never waits for content. *encoding=xml* is refused in a change or a
  listing of pins, except in the proxy.
- Options of Kubo or of other routes are ignored if the route follows them
  anyway, as with *pin=true*, *only-hash=false*, or *chunker* in
  *POST /pins/CID*. *dry-run* is refused, and so are *pin=false* without
  *no-pin=true*, and *recursive=false* without *mode=direct*.
- Filters and pages that a listing lacks are ignored only if they exclude
  nothing, as with *offset=0* or *status=*.
- Where a route lacks *local=true*, it is ignored in reading, in pinning and in
  the proxy. It is refused in other changes, such as *DELETE /pins/CID*.
- Options of a pin are ignored in its removal, and not compared with the pin. A
  *cid* that differs from the path is refused.

# LIMITS

These keys of an interface's section set its limits. When a time limit is
exceeded, *pinfs* closes the connection without a reply.

*max_header_bytes*
	The request line and the headers may have this many bytes plus 4096, by
	default 8192 in all, and at most 1 MiB. A longer request gets 431.

*read_header_timeout*
	This is the time until the headers are complete, by default 5 s.

*read_timeout*, *write_timeout*
	These are the times from then until the body is complete, and until the
	reply is sent. By default, they have no limit.

*idle_timeout*
	This is the time without traffic, except during an upload, by default 2 min.
	In the proxy, it is 1 min, and applies only between requests.

An address accepts 4096 connections, or half of *ulimit -Hn* if that is less.
One client address gets half of them. Above 128 connections, *pinfs* closes each
one after its reply.

# SEE ALSO

*pinfs*(1), *pinfs.json*(5), *pinfs-tree*(7), *pinfs-files*(7), _docs/http.md_,
_docs/web-page.md_
