/* The problems of files/. */
#include "types/problem_kinds.h"

/* clang-format off */
const struct problem_type problem_types_of_files[PROBLEM_NR] = {
	[PROBLEM_LOG_DAMAGED] = {
		"log_damaged", SEVERITY_ALARM,
		"the log of the changes in files/ was damaged, so some of them are lost. Known "
		"to be affected: {if files}{files}{end}{unless files}no file{end}",
		{ { ". ", "Check your last changes" },
		  { ". ",
		    "Then remove the folder with the whole list and the damaged files: {path}",
		    DESTROYS("deletes what is left of the lost changes") } },
	},
	[PROBLEM_FOLLOWER_HAS_CHANGES] = {
		"follower_has_changes", SEVERITY_ERROR,
		"this peer is a follower, so it cannot store its own changes in files/, and the "
		"names that status/files lists do not follow the other peers",
		{ { ". ", "To keep the changes, copy these names out of files/ with cp -a" },
		  { ". ",
		    "To discard the changes and follow again, stop pinfs, run this command, and "
		    "start pinfs: {command}",
		    .command = "mv {log:word} {discarded_log:word}",
		    DESTROYS("discards the changes of this peer that are not stored") } },
	},
	[PROBLEM_LOG_FAILED] = {
		"log_failed", SEVERITY_ERROR,
		"{reason}",
	},
	[PROBLEM_CHANGES_UNCONVERTED] = {
		"changes_unconverted", SEVERITY_ERROR,
		"{reason}",
	},
	[PROBLEM_CHANGES_OFFLINE] = {
		"changes_offline", SEVERITY_WARNING,
		"{reason}",
	},
	[PROBLEM_FOLDER_UNSTORED] = {
		"folder_unstored", SEVERITY_ERROR,
		"files/{name} cannot be stored in the cluster, so its changes are only on this "
		"peer, which retries: {reason}",
		{ SEES_SPACE_IF_LACKING },
	},
	[PROBLEM_FILE_UNFINISHED] = {
		"file_unfinished", SEVERITY_ERROR,
		"files/{path} {reason}",
		{ { ": ", "write it again, store it as it is with touch",
		    .page = "write it again, or store it as it is with touch" },
		  { ", or ", "remove it", DESTROYS("deletes what was written to that file") } },
	},
	[PROBLEM_MORE_UNSTORED] = {
		"more_unstored", SEVERITY_ERROR,
		"{name_count} more names in files/ cannot be stored in the cluster",
		{ { "; ", "see status/files" } },
	},
	[PROBLEM_FOLDER_UNWANTED] = {
		"folder_unwanted", SEVERITY_WARNING,
		"no machine is meant to keep files/{name}, so its copies stay where they are, "
		"and no machine fetches its changes",
		{ { ". ", "Run this on a machine that has room for it: {command}",
		    .command = "echo yes {spelling:word} > status/keep", .kind = REMEDY_KEEP } },
		.page = "no machine is meant to keep {name}, so its copies stay where they are, "
			"and no machine fetches its changes",
	},
	[PROBLEM_NAMES_REMOVED] = {
		"names_removed", SEVERITY_ALARM,
		"{name_count} names were removed in files/ since {time}, and can be brought "
		"back until their earlier versions expire",
		{ { ". ", "If that was intended, end this report with: {command}",
		    DISMISSES("names_removed") },
		  { "; ",
		    "to bring back one: mv files/NAME~versions/TIME files/NAME. All: {command}",
		    .command = "jq -c 'select(.metadata[\"pinfs.end\"] == \"removed\" and "
			       ".metadata.replaced >= \"{time}\") | del(.metadata.replaced, "
			       ".expire_at)' state/export | cat > batch",
		    .kind = REMEDY_RESTORE_REMOVED } },
		.page = "{name_count} folders or files were removed since {time}, and can be "
			"brought back until their earlier versions expire",
	},
	[PROBLEM_FOLDERS_VANISHED] = {
		"folders_vanished", SEVERITY_ALARM,
		"{name_count} {name_count|folder has|folders have} vanished from files/ without "
		"earlier versions: {names}{if more}, ...{end}. This machine keeps its own copy "
		"in files/~versions/{version}/ for {days} days, unless you write to ipfs/gc, "
		"which deletes it",
		{ { ". ", "If that was intended, end this report with: {command}",
		    DISMISSES("folders_vanished") },
		  { "; ",
		    "if files were overwritten before that time, choose an earlier one from "
		    "files/~versions/. To bring back one folder, move it from there to files/. "
		    "To set all folders on all machines back, so that later changes remain only "
		    "as earlier versions: {command}",
		    .command = "cp files/~versions/{version}.json state/import",
		    .kind = REMEDY_REWIND } },
		.page = "{name_count} {name_count|folder has|folders have} vanished without "
			"earlier versions: {names}{if more} and others{end}. This machine keeps "
			"its own copy from {time} for {days} days, unless you free up space here",
	},
	[PROBLEM_VERSION_NOT_RETURNED] = {
		"version_not_returned", SEVERITY_ALARM,
		"files/{name} had a version before this peer was reset that no other peer has "
		"sent back{if more}, and so had {more} more folders{end}. This machine keeps it in "
		"files/~versions/{version}/ for {days} days from the reset, unless you write to "
		"ipfs/gc, which deletes it",
		{ { ". ", "If that was intended, end these reports with: {command}",
		    DISMISSES("version_not_returned") },
		  { "; ",
		    "to bring it back, and merge it with the present folder: {command}",
		    .page = "To bring it back, and merge it with the present folder: {command}",
		    .command = "jq -c 'select(.cid == \"{cid}\")' files/~versions/{version}.json | "
			       "cat > batch" } },
		.page = "{name} had a version before this machine was reset that no other machine "
			"has sent back{if more}, and so had {more} more folders{end}. This machine "
			"keeps it for {days} days from the reset, unless you free up space here",
	},
	[PROBLEM_VERSION_KEPT] = {
		"version_kept", SEVERITY_WARNING,
		"this machine keeps the version of files/{name} from {time} beyond its expiry, "
		"because it may have files that are missing now{if more}. The same applies "
		"to {more} more {more|version|versions} in ipfs/kept{end}",
		{ { ". ",
		    "Copy them before you remove what status/damaged lists. To show that version "
		    "as files/{new_name}: {command}",
		    .command = "jq -nc '.name = \"{new_name}\"' | cat > pins/{cid}.json" },
		  { "; ", "to give up the kept version: {command}",
		    .page = "To give up the kept version: {command}",
		    .command = "echo {cid} > ipfs/release",
		    DESTROYS("deletes the files that only this version has") } },
	},
	/* service.json has the secret, so the first command keeps the mode and owner of that file. */
	[PROBLEM_VERSIONS_APART] = {
		"versions_apart", SEVERITY_ERROR,
		"{path} has {versions} versions that {if mergeable}have not been merged: "
		"{end}{unless mergeable}cannot be merged, because {end}{reason}",
		{ { ". ",
		    "To have the changes of several peers merged in future, run this on each "
		    "machine, and restart its peer: {command}",
		    .command = "j=$(jq '.fuse.merge = true' {config:word}) && printf '%s\\n' "
			       "\"$j\" > {config:word}",
		    .when = "config" },
		  { "{if config}; {end}{unless config}. {end}",
		    "{if config}to{end}{unless config}To{end} keep one of them under another "
		    "name: {command}",
		    .page = "To keep one of them under another name: {command}",
		    .command = "mv {version:word} {new_path:word}", .when = "new_path" },
		  { "; ", "to remove it: {command}",
		    .command = "{if incomplete}rm pins/{cid}.json{end}{unless incomplete}rm -r "
			       "{version:word}{end}",
		    DESTROYS("removes {version} from all machines, with the changes that only "
			     "it has") } },
	},
	[PROBLEM_MORE_VERSIONS_APART] = {
		"more_versions_apart", SEVERITY_ERROR,
		"{name_count} more names in files/ have versions that stay apart",
		{ { "; ", "list them with {command}", .command = "ls -d files/*~????????" } },
	},
	[PROBLEM_VERSIONS_EVICTED] = {
		"versions_evicted", SEVERITY_WARNING,
		"Kubo is short of space, so earlier versions of files/ end before their time, "
		"the brief ones first{if keeps_days}, down to one for each day{end}",
		{ SEES_SPACE, RAISES_LIMIT, FREES_SPACE,
		  { ". ",
		    "Or write to ipfs/gc{unless removed_versions}, which deletes all unpinned "
		    "content here{end}{if removed_versions}. That write also deletes the "
		    "{removed_versions} removed versions, of at most {removed_mb} MB, that only "
		    "files/~versions of this machine still shows{end}",
		    COLLECTS } },
	},
};
/* clang-format on */
