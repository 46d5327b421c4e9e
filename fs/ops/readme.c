/* README: the ten most common tasks on a screen of 24 lines of 80 columns, and then others. */
#include "fs/text.h"
#include "util/program.h"

static const char readme[] =
    "A command failed? The file `why` has the reason: cat why\n"
    "\n"
    "This folder shows the files and pins of a cluster. The most common tasks:\n"
    "\n"
    "store a folder       cp -r ~/photos files/\n"
    "get a file back      ls files/photos~versions/*/cat.jpg      # shows each TIME\n"
    "                     cp -a files/photos~versions/TIME/cat.jpg files/photos/\n"
    "is all well?         cat health/problems status/files        # empty if it is\n"
    "add a machine        cat peers/invite                        # prints a command\n"
    "back up every day    echo /mnt/usb/pinfs > archive/daily     # an empty folder\n"
    "restore a backup     echo /mnt/usb/pinfs > archive/restore   # removes nothing\n"
    "free space           echo photos > ipfs/free   # purges its earlier versions\n"
    "pin and unpin        echo {} > pins/CID.json   # CID: an address in IPFS\n"
    "                     rm pins/CID.json\n"
    "undo rm of pins      cat state/removed         # the pins of the last hour\n"
    "                     cp state/removed batch\n"
    "save the pin list    cp state/export ~/pins.json             # has no content\n"
    "  and restore it     cp ~/pins.json state/import             # replaces all pins\n"
    "\n"
    "More commands follow. To read this file from its start: less README\n"
    "\n"
    "Files are the same on every machine:\n"
    "\n"
    "  rsync -a --delete ~/site/ files/site/   makes a new version\n"
    "  rm -r files/site                        deletes it on all machines\n"
    "  ls files/site~versions/                 its earlier versions\n"
    "  ls files/~versions/                     all folders in the past; to go back,\n"
    "                                          import TIME.json\n"
    "  sync files/site                         waits until one machine has it; for\n"
    "                                          the others: cat status/files\n"
    "  cat status/conflicts                    files that two machines have changed\n"
    "  cat status/copies                       how many machines have each folder\n"
    "  echo 2 site > status/copies             sets that number; without a name, for\n"
    "                                          new folders\n"
    "  echo no site > status/keep              no copy here; also: yes, auto\n"
    "  rsync -a files/ ~/files-backup/         a copy as ordinary files; files is a\n"
    "                                          link, so keep the slash\n"
    "\n"
    "Complete backups have all pins, with their content and versions:\n"
    "\n"
    "  cat archive/daily                       the state of the daily backups\n"
    "  echo /mnt/usb/pinfs > archive/save      adds a snapshot now; progress:\n"
    "                                          cat archive/result\n"
    "  echo /mnt/usb/pinfs > archive/check     also: heal, prune\n"
    "  pinfs -o archive=/mnt/usb/pinfs ~/old   shows all snapshots as folders, to\n"
    "                                          copy single files\n"
    "\n"
    "A pin tells the cluster to keep the content of one CID:\n"
    "\n"
    "  pin with options   echo '{\"name\":\"site\"}' > pins/CID.json\n"
    "  change one option  echo 'CID {\"expire_in\":\"90d\"}' > batch\n"
    "  many at once       cp cids.txt batch    (lines: CID pins, -CID unpins, and\n"
    "                                          CID {options} changes only those)\n"
    "  show one           cat pins/CID.json\n"
    "  by name            ls by-name/NAME\n"
    "  status             cat status/CID.json; ls status/by/error; cat status/errors\n"
    "  try again          echo 1 > status/CID.json\n"
    "  add missing pins   echo '{\"import\":{\"method\":\"add\"}}' | cat - ~/pins.json \\\n"
    "                     > state/import               (changes no other pin)\n"
    "  test a saved list  cp ~/pins.json state/check; cat state/check.result\n"
    "  did it import      cat state/import.result      (cp can hide a failure)\n"
    "  reset the machine  rm -r state                  (backups/ keeps the pin list)\n"
    "  undo               cp backups/NAME state/import (an import or a reset)\n"
    "  undo an older rm   edit a copy of state/removed.all, and copy that to batch\n"
    "\n"
    "The cluster, and Kubo:\n"
    "\n"
    "  what changed       tail -f events; tail audit   (inotify sees only changes\n"
    "                                                  made through this mount)\n"
    "  other machines     cat peers/list; echo MULTIADDRESS > peers/add\n"
    "  is it ready        cat health/ready\n"
    "  end an alarm       echo KIND > health/dismiss   (see health/problems.json)\n"
    "  check all copies   echo 1 > ipfs/scrub; cat ipfs/scrub status/damaged\n"
    "  what uses space    echo count > ipfs/space; cat ipfs/space ipfs/repo.json\n"
    "  free more space    echo 1 > ipfs/gc    (deletes removed content for good)\n";

static int render_readme(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	int r = buf_printf(
	    out,
	    "%s"
	    "  no Kubo?           %s installs and runs this IPFS program,\n"
	    "                     which stores the content\n"
	    "\n"
	    "ls does not show archive/, status/keep, state/removed and peers/invite.\n"
	    "Removing many pins at once is refused: `why` has the command that allows it.\n",
	    readme, program_kubo_command());

	if (r < 0)
		return r;
	if (program_started_by_run())
		return buf_printf(out,
				  "Manual: %s PAGE, with pinfs, pinfs-files, pinfs-tree, "
				  "pinfs-http or pinfs.json.\n",
				  program_man_command());
	return buf_str(
	    out,
	    "Manual: pinfs(1), pinfs-files(7), pinfs-tree(7), pinfs-http(7), pinfs.json(5).\n");
}
TEXT_OPS(readme);
