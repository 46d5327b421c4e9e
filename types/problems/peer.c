/* The problems of the process, its pinset, and the consensus. */
#include "types/problem_kinds.h"
#include "util/disk_space.h"

#define RESTORE_COPY "{@pinfs} --export {copy:word} | sed '1i {import_options}' > {import:word}"

/* clang-format off */
const struct problem_type problem_types_of_peer[PROBLEM_NR] = {
	[PROBLEM_PINSET_MISSING] = {
		"pinset_missing", SEVERITY_ALARM,
		"the pinset of this peer is missing: it was in {former_folder}, and {if "
		"moved}{folder}{end}{unless moved}this folder now{end} has a new store"
		"{if copy}. The copy in {copy} has {pins} {pins|pin|pins}, as of {time}{end}",
		/* A line ends with its command, so that users can paste it. */
		{ { ". ",
		    "If a disk is not mounted, stop pinfs, mount the disk, and start pinfs "
		    "again{if brief}. Otherwise see health/problems{end}" },
		  { ". ", "To begin with a new pinset, copy a dump to state/import",
		    .kind = REMEDY_IMPORT, .unless = "copy" },
		  { ". ", "Otherwise, to restore the copy, run: {command}",
		    .command = RESTORE_COPY, .when = "import", .unless = "other_peers" },
		  { ". ",
		    "Otherwise start the other peers, which send the pins. Restoring the copy "
		    "{harm}. So only if they are all lost, run: {command}",
		    .command = RESTORE_COPY, .when = "other_peers",
		    DESTROYS("gives up what the other peers have changed in these pins since") },
		  { ", or ", "give up the missing pins, and run: {command}",
		    .command = "rm {store_id:word}", .when = "store_id", .unless = "copy",
		    DESTROYS("gives up the pins that only the missing pinset has") } },
		.meaning = "The peer has found a new store in place of the one with its pin list, "
			   "so it refuses changes. Usually the disk with the data folder is not "
			   "mounted, or that folder was deleted.",
		.see = "docs/repair.md#a-data-disk-that-is-not-mounted",
	},
	[PROBLEM_STORE_ID_UNREADABLE] = {
		"store_id_unreadable", SEVERITY_ERROR,
		"the pinset of this peer may be missing: store-id, which identifies it, cannot "
		"be read ({reason})",
		{ { ". ", "Check the disk and the rights, and start pinfs again" },
		  { ". ", "If {folder} has the right pinset, first run: {command}",
		    .command = "rm {store_id:word}" } },
		.meaning = "The file `store-id` is damaged or unreadable. The peer cannot tell "
			   "whether its store is the right one, so it treats its pin list as "
			   "missing.",
		.see = "docs/repair.md#a-disk-that-reports-errors",
	},
	/* Other peers get this text as an error, and rely on its first four words. */
	[PROBLEM_PINSET_AWAITED] = {
		"pinset_awaited", SEVERITY_NOTICE,
		"this peer is new{if blocks_left}, and is catching up with the other peers: up "
		"to about {blocks_left} blocks of the history are left, and {blocks_merged} "
		"were merged since the start{end}{unless blocks_left} and does not have the "
		"pins of the other peers yet{end}",
		{ { ". ",
		    "If it stays so, start these peers, or see peers/ for what separates them",
		    .page = "If it stays so, start these peers", .unless = "blocks_left",
		    .kind = REMEDY_SHOW_PEERS },
		  { ". ", "To begin with the pins that are here, run: {command}",
		    .command = "rm {store_id:word}", .when = "store_id",
		    .unless = "blocks_left" } },
		.meaning = "The peer is new or was emptied, and has not received the pins of the "
			   "other peers yet. That lasts while these are off or unreachable.",
	},
	[PROBLEM_CATCHING_UP] = {
		"catching_up", SEVERITY_NOTICE,
		"catching up with the other peers: up to about {blocks_left} blocks of the "
		"history are left, and {blocks_merged} were merged since the start",
		.meaning = "In crdt mode, the peer is still fetching at least 100 blocks of the "
			   "change log, usually because it was off. Its pin list lacks these "
			   "changes meanwhile.",
	},
	[PROBLEM_STORE_DAMAGED] = {
		"store_damaged", SEVERITY_ALARM,
		"the data file was damaged: pinfs renamed it to {path}, and continued with an "
		"earlier copy, if there was one",
		{ { ". ", "Check the pins and the disk" },
		  { ", ", "then delete this file, which {harm}",
		    DESTROYS("discards any later changes that are still in it") } },
		.meaning = "The file `data.mdb` with the pin list was damaged, so the peer has "
			   "continued with `store-copy`, or with an empty pin list. The report "
			   "lasts while `data.mdb.damaged` exists.",
		.see = "docs/repair.md#a-damaged-pin-list",
	},
	[PROBLEM_PINSET_DAMAGED] = {
		"pinset_damaged", SEVERITY_ALARM,
		"{if lost}this peer has lost {lost} {lost|pin|pins} to damage in its data file, so "
		"its listings and dumps are incomplete; no content was unpinned{end}"
		"{if cids} ({cids}){end}"
		"{unless lost}pins in {path} are damaged, and cannot be repaired ({reason}), so "
		"dumps fail, and store-copy is not updated{end}",
		{ { ". ",
		    "Check the disk. If other peers have these pins, start those peers, and pinfs "
		    "restores the pins. Otherwise pin them again, for example from a dump in "
		    "backups/",
		    .when = "lost" },
		  { ". ",
		    "Let pinfs write to that file, and it repairs the pins. Until then, the option "
		    "--export prints a repaired dump of the stopped peer",
		    .when = "is_retried" },
		  { ". ",
		    "Check the disk. Then stop the peer, rename that file, and start the peer, "
		    "which continues with store-copy",
		    .when = "needs_copy" },
		  { ". ", "To do without the lost pins, end this report with: {command}",
		    DISMISSES("pinset_damaged"), .when = "lost" } },
		.meaning = "Single pins in `data.mdb` are damaged, usually by a faulty disk or "
			   "faulty memory. Either pinfs has found no intact copy of them, or it "
			   "cannot write the repair.",
		.see = "docs/repair.md#a-damaged-pin-list",
	},
	[PROBLEM_PINSET_WENT_BACK] = {
		"pinset_went_back", SEVERITY_ALARM,
		"the pinset of this peer has gone back to {time}, because the peer has started "
		"from store-copy: any later changes of pins and folders are missing",
		{ { ". ", "If other peers have them, start these peers" },
		  { ". ",
		    "Otherwise use archive/restore if you have a later archive, or look for a "
		    "later dump among your backups, in backups/ and in Kubo's repository, as "
		    "docs/repair.md describes" },
		  { ". ", "When you have checked the pins, end this report with: {command}",
		    DISMISSES("pinset_went_back") } },
		.meaning = "The peer has started from `store-copy`, usually because its store was "
			   "damaged. That copy can lack the latest changes of pins and folders.",
		.see = "docs/repair.md#a-damaged-pin-list",
	},
	[PROBLEM_STATE_FILE_DAMAGED] = {
		"state_file_damaged", SEVERITY_WARNING,
		"the file {file} was damaged or unreadable, so this peer has lost some or all of "
		"its content. The former file is kept as {path}",
		{ { ". ", "{advice}" },
		  { ". ", "Then delete the former file, which ends this report: {command}",
		    .command = "rm -r {path:word}",
		    DESTROYS("deletes what is left of that file") } },
		.meaning = "A small file of pinfs, such as the list of daily backups, was invalid "
			   "or unreadable. pinfs has renamed it, and has kept only its valid "
			   "entries.",
		.see = "docs/repair.md#a-damaged-state-file",
	},
	[PROBLEM_STORE_COPY_FAILED] = {
		"store_copy_failed", SEVERITY_WARNING,
		"the copy of the pinset in {folder} cannot be updated ({reason}), so a backup "
		"of this peer or a repair of its store would lack the latest changes",
		{ { ": ", "make room on that disk; pinfs keeps trying", .when = "lacks_space" },
		  { ": ", "see the log, and check the folder and its disk; pinfs keeps trying",
		    .unless = "lacks_space" } },
		.meaning = "The peer cannot update `store-copy`, the spare copy of its pin list. "
			   "Usually the disk with the configuration folder is full or read-only.",
	},
	[PROBLEM_REPOSITORY_DUMP_FAILED] = {
		"repository_dump_failed", SEVERITY_WARNING,
		"the dump of the pinset in Kubo's repository cannot be updated ({reason}), so a "
		"recovery from that repository would lack the latest changes",
		{ { ": ", "make room on that disk; pinfs keeps trying", .when = "lacks_space" },
		  SEES_SPACE_IF_LACKING,
		  { ": ", "see the log, and check the folder and its disk; pinfs keeps trying",
		    .unless = "lacks_space" } },
		.meaning = "The peer cannot update the saved pin list in Kubo's repository, which "
			   "helps if the configuration folder is lost. Usually Kubo's disk is "
			   "full.",
		.see = "docs/repair.md#the-configuration-folder-is-lost",
	},
	[PROBLEM_HTTP_NOT_LISTENING] = {
		"http_not_listening", SEVERITY_ERROR,
		"{section} cannot listen on {address}: {reason}; retrying every {seconds} "
		"seconds",
		.meaning = "An HTTP interface cannot listen on one of its addresses. Usually "
			   "another program, such as a second peer, has that port.",
		.see = "docs/http.md#configure-addresses",
	},
	[PROBLEM_HTTP_WITHOUT_PASSWORD] = {
		"http_without_password", SEVERITY_WARNING,
		"{section} listens on {address}, which other machines can reach, and asks for "
		"no password",
		{ { ": ",
		    "{unless proxy}set basic_auth_credentials, or {end}listen on 127.0.0.1" } },
		.meaning = "Other machines can reach an HTTP interface that asks for no password, "
			   "so they can use it. The IPFS proxy has no password at all.",
		.see = "docs/http.md#secure-it",
	},
	[PROBLEM_HTTP_WITHOUT_TLS] = {
		"http_without_tls", SEVERITY_WARNING,
		"{section} listens on {address}, which other machines can reach, and receives "
		"passwords without encryption",
		{ { ": ", "set ssl_cert_file and ssl_key_file, or listen on 127.0.0.1" } },
		.meaning = "Other machines can reach an HTTP interface that has passwords but no "
			   "certificate, so the passwords cross the network unencrypted.",
		.see = "docs/http.md#secure-it",
	},
	[PROBLEM_HTTP_USERS_UNKNOWN] = {
		"http_users_unknown", SEVERITY_ERROR,
		"{section} refuses clients without a password, because the kernel does not tell "
		"who they are",
		{ { ": ", "load its module tcp_diag, or set basic_auth_credentials" } },
		.meaning = "An HTTP interface without a password has to know which local user "
			   "connects, but the kernel does not tell it. Usually the kernel module "
			   "`tcp_diag` is missing.",
		.see = "docs/http.md#without-a-password",
	},
	[PROBLEM_OFFLINE] = {
		"offline", SEVERITY_NOTICE,
		"offline (option offline): this peer contacts neither Kubo nor other peers",
		.meaning = "The peer was started with `-o offline`, so it contacts neither Kubo "
			   "nor other peers.",
		.see = "docs/repair.md#pinfs-does-not-start",
	},
	[PROBLEM_CHANGES_BLOCKED] = {
		"changes_blocked", SEVERITY_ERROR,
		"pins cannot be changed: {reason}",
		.meaning = "In raft mode, this peer cannot change pins at present. Usually it "
			   "knows no leader, belongs to no cluster yet, or lacks disk space.",
		.see = "docs/raft.md",
	},
	[PROBLEM_REMOVAL_REFUSED] = {
		"removal_refused", SEVERITY_WARNING,
		"a mass removal was refused: mass-removal limit: {removed} of {pins} pins "
		"already removed in this burst, {requested} more requested, the limit is "
		"{limit}",
		{ { "; ", "to allow it: {command}", .command = "echo {allowance} > state/allow",
		    .kind = REMEDY_ALLOW_REMOVALS,
		    DESTROYS("lets any program remove up to {allowance} pins from all machines") } },
		.page = "a mass removal was refused: {removed} of {pins} pins already removed "
			"in this burst, {requested} more requested, the limit is {limit}",
		.meaning = "Within the last minute, the mass-removal limit has stopped a command "
			   "or program that tried to remove many pins. The pins that it had "
			   "removed before stay removed.",
		.see = "docs/pins.md#remove-many-pins",
	},
	[PROBLEM_TAKEOVER_FAILED] = {
		"takeover_failed", SEVERITY_ERROR,
		"could not take over the pins of ipfs-cluster-service: {reason}; retrying",
		.meaning = "In raft mode, this peer could not start the new cluster with the pins "
			   "of `ipfs-cluster-service`. It keeps trying.",
		.see = "docs/replacing.md#replacing-go-peers-in-raft-mode",
	},
	[PROBLEM_TAKEOVER_RUNNING] = {
		"takeover_running", SEVERITY_NOTICE,
		"peer {peer} is taking over the pins of ipfs-cluster-service",
		.meaning = "All peers of a former raft cluster of `ipfs-cluster-service` run pinfs "
			   "now. The one with the latest changes is starting the new cluster.",
		.see = "docs/replacing.md#replacing-go-peers-in-raft-mode",
	},
	[PROBLEM_TAKEOVER_WAITING] = {
		"takeover_waiting", SEVERITY_ERROR,
		"waiting to take over the pins of ipfs-cluster-service",
		{ { ": ",
		    "start pinfs on {peers}, too; if it runs there, write the address to "
		    "peers/add" },
		  { ". ",
		    "If a peer is lost for good, see health/problems on {latest_peer}, which "
		    "has later changes than this peer",
		    .when = "latest_peer" },
		  { ". ",
		    "If a peer is lost for good, start the cluster here: stop pinfs, run "
		    "{@pinfs} --export > ~/pins.json, start pinfs, and run cp ~/pins.json "
		    "state/import; the others then join it. That {harm}",
		    .unless = "latest_peer",
		    DESTROYS("discards the changes that only the lost peers have") } },
		.meaning = "This peer has replaced `ipfs-cluster-service` in raft mode, and waits "
			   "for the other peers of that cluster, which may have later changes. "
			   "Usually one does not run pinfs yet.",
		.see = "docs/replacing.md#replacing-go-peers-in-raft-mode",
	},
	[PROBLEM_RAFT_WITHOUT_CLUSTER] = {
		"raft_without_cluster", SEVERITY_ERROR,
		"",
		{ { "",
		    "to start a new raft cluster with the pins that are here, if this peer has "
		    "none to return to, which {harm}, run: {command}",
		    .command = "touch {path:word}",
		    DESTROYS("gives up all pins that are not here") } },
		.page = "this peer belongs to no raft cluster",
		.meaning = "In raft mode, this peer belongs to no cluster, for example because its "
			   "raft log was lost. It could start a new one, but waits for you to "
			   "decide that.",
		.see = "docs/raft.md",
	},
	[PROBLEM_RAFT_QUORUM_LOST] = {
		"raft_quorum_lost", SEVERITY_ERROR,
		"most voters are unreachable",
		{ { NULL, "start these peers", .page = "start these peers",
		    .kind = REMEDY_SHOW_PEERS },
		  { "; ",
		    "if they are lost for good, start a new cluster on the remaining peer with "
		    "the highest applied_index in state/info.json: {command}; then run rm -r "
		    "state on each other peer before it joins. That {harm}",
		    .command = "cp state/export ~/pins.json && rm -r state && cp ~/pins.json "
			       "state/import",
		    DESTROYS("discards the changes that the chosen peer lacks") } },
		.meaning = "In raft mode, there is no leader, and at least half of the voters have "
			   "been silent for 30 seconds. No pin can be changed until a majority is "
			   "back.",
		.see = "docs/raft.md#two-of-three-peers-are-lost",
	},
	[PROBLEM_RAFT_FOREIGN_PEER] = {
		"raft_foreign_peer", SEVERITY_ERROR,
		"peer {peer} belongs to another raft cluster, and neither gets the changes of "
		"the other",
		{ { "; ",
		    "keep the one that has a leader and more pins (see state/info.json): on "
		    "each peer of the other one, run rm -r state, then write the address of a "
		    "kept peer to peers/add. That {harm}, so first copy its state/export",
		    DESTROYS("discards the pins that only the other cluster has") } },
		.meaning = "A peer that this one has contact with belongs to another raft cluster, "
			   "so the two have separate pin lists. Usually each has started a cluster "
			   "of its own.",
		.see = "docs/raft.md",
	},
	[PROBLEM_RAFT_DISK_FAILED] = {
		"raft_disk_failed", SEVERITY_ERROR,
		"peer {peer} cannot write to its disk: {reason}",
		.meaning = "Another peer of the raft cluster cannot write to its disk, usually "
			   "because that is full. Changes need a majority of voters that can "
			   "write.",
		.see = "docs/raft.md#disks-in-raft-mode",
	},
	[PROBLEM_RAFT_VOTER_UNREACHABLE] = {
		"raft_voter_unreachable", SEVERITY_WARNING,
		"voter {peer} unreachable for {seconds} s",
		{ { "; ",
		    "if it is lost for good, {command}, or it keeps counting towards the "
		    "quorum. That {harm}",
		    .command = "rm peers/{peer:word}.json",
		    .page = "if it is lost for good, remove it, or it keeps counting towards "
			    "the quorum",
		    .when = "quorum", .kind = REMEDY_REMOVE_PEER,
		    DESTROYS("removes {peer} from the cluster, and its copies no longer count") } },
		.meaning = "A voter that is not in maintenance has been silent for 30 seconds. It "
			   "still counts for the size of the majority, so the cluster survives "
			   "fewer further failures.",
		.see = "docs/raft.md#one-of-three-peers-is-lost",
	},
	[PROBLEM_DUMP_REFUSED] = {
		"dump_refused", SEVERITY_ERROR,
		"the dump written to state/{file} at {time} was refused, but the command may "
		"have ended without an error",
		{ { "; ", "repeat it when this is corrected: {reason}" },
		  { NULL, "end this report: {command}", DISMISSES("dump_refused") } },
		.meaning = "A saved pin list was refused by `state/import` or `state/check`, but "
			   "the writing program may have missed the error, as a shell does with "
			   "`>`. The report lasts for a day, or until an import succeeds.",
		.see = "docs/pins.md#restore-the-pin-list",
	},
	[PROBLEM_HISTORY_MISSING] = {
		"history_missing", SEVERITY_ERROR,
		"CRDT blocks are missing and currently unavailable: {blocks}; retrying",
		{ { ". ", "They have changes of the pinset, so start the peers that are off" },
		  { ". ",
		    "If their peer was lost or reset, only those changes are gone. Then end this "
		    "report: {command}",
		    DISMISSES("history_missing") } },
		.meaning = "In crdt mode, the change log refers to blocks that no reachable peer "
			   "has, so this peer lacks some changes of pins. Usually the peer that "
			   "made them is off, lost or reset.",
	},
	[PROBLEM_STORE_UNWRITABLE] = {
		"store_unwritable", SEVERITY_ERROR,
		"{reason}",
		.meaning = "The peer cannot write to its data folder, so no pin can be changed. "
			   "Usually the disk is full or read-only, or another program has replaced "
			   "`data.mdb`.",
		.see = "docs/repair.md#a-disk-that-is-full-or-read-only",
	},
	[PROBLEM_DISK_NEARLY_FULL] = {
		"disk_nearly_full", SEVERITY_WARNING,
		"the disk of the data folder is nearly full: {free_mib} MiB are free"
		"{if lacks_inodes}, but it " DISK_LACKS_INODES "{end}",
		{ { ". ", "If the content is on that disk, see what takes the space with `{command}`",
		    SHOWS_SPACE },
		  FREES_SPACE },
		.meaning = "The disk with the data folder has less than 256 MiB free, or too few "
			   "inodes. When it is full, pins and files cannot be changed.",
		.see = "docs/space.md#free-the-space-of-a-folder",
	},
	[PROBLEM_STORE_NEARLY_FULL] = {
		"store_nearly_full", SEVERITY_WARNING,
		"data.mdb has reached {used_mib} of at most {limit_mib} MiB",
		{ { ": ",
		    "raise datastore.lmdb.map_size, or the address-space limit of the process" } },
		.meaning = "The file `data.mdb` with the pin list has reached 15/16 of its maximum "
			   "size. At the maximum, no pin can be changed.",
	},
};
/* clang-format on */
