/* README: one screen of help. */
#include "fs/text.h"
#include "util/program.h"

static const char readme[] =
    "A command failed? The file `why` has the reason: cat why\n"
    "\n"
    "This folder shows a cluster of machines, each of which runs a peer. The cluster stores what "
    "you copy to files/:\n"
    "\n"
    "  cp -r ~/site files/                      a folder, as the pin \"site\"\n"
    "  cat files/site/index.html                the same on every machine\n"
    "  rsync -a --delete ~/site/ files/site/    a new version; earlier ones: ls "
    "files/site~versions/\n"
    "  rm -r files/site                         removes it on all machines\n"
    "  ls files/~versions/                      all folders in the past; to go back, import "
    "TIME.json\n"
    "  sync files/site                          waits until one peer has it; others: cat "
    "status/files\n"
    "  cat status/conflicts                     copies of files that two peers have changed\n"
    "  cat status/copies                        how many peers have each folder\n"
    "  echo 2 site > status/copies              sets that number; without a name, for new folders\n"
    "  echo no site > status/keep               no copy on this machine; also: yes, auto (an "
    "unlisted file)\n"
    "  rsync -a files/ ~/files-backup/          a copy as ordinary files; files is a link, so keep "
    "the slash\n"
    "\n"
    "The unlisted folder archive/ makes complete backups, of all pins with their content and "
    "versions:\n"
    "\n"
    "  echo /mnt/usb/pinfs > archive/daily      makes a backup in that folder every day; cat shows "
    "the state\n"
    "  echo /mnt/usb/pinfs > archive/save       adds a snapshot to that folder; progress: cat "
    "archive/result\n"
    "  echo /mnt/usb/pinfs > archive/restore    brings back what is lacking; also: check, heal, "
    "prune\n"
    "  pinfs -o archive=/mnt/usb/pinfs ~/old    shows all snapshots as folders, to copy single "
    "files\n"
    "\n"
    "A pin tells the cluster to keep the content with a certain IPFS address, its CID. Pins are "
    "files, too:\n"
    "\n"
    "  pin                echo {} > pins/CID.json\n"
    "  pin with options   echo '{\"name\":\"site\"}' > pins/CID.json\n"
    "  unpin              rm pins/CID.json\n"
    "  many at once       cp cids.txt batch                  (per line: CID, +CID {options}, "
    "-CID)\n"
    "  show one           cat pins/CID.json\n"
    "  by name            ls by-name/NAME\n"
    "  status             cat status/CID.json; ls status/by/error; cat status/errors\n"
    "  try again          echo 1 > status/CID.json\n"
    "\n"
    "  back up            cp state/export backup.json        (the list of pins; no backup of the "
    "content)\n"
    "  test a backup      cp backup.json state/check         (then: cat state/check.result)\n"
    "  restore            cp backup.json state/import        (replaces all pins on all machines)\n"
    "  did it work        cat state/import.result            (some versions of cp hide a failure)\n"
    "  reset the peer     rm -r state                        (empties it; a dump stays in "
    "backups/)\n"
    "  undo               cp backups/NAME state/import       (an import, a reset, many removals)\n"
    "  undo rm            all pins removed within the last hour return with\n"
    "    jq -nc 'INDEX(inputs | select(.op == \"change\" and .time > (now - 3600 | todate)); "
    ".cid)[]\n"
    "      | select(.after == null).before' audit | cat > batch\n"
    "\n"
    "  what changed       tail -f events; tail audit         (inotify sees only changes made "
    "through this mount)\n"
    "  add a machine      cat peers/invite\n"
    "  other peers        cat peers/list; echo MULTIADDRESS > peers/add\n"
    "  is it healthy      cat health/ready health/problems\n"
    "  end an alarm       echo KIND > health/dismiss         (see health/problems.json)\n"
    "  check all copies   echo 1 > ipfs/scrub; cat ipfs/scrub status/damaged\n"
    "  what uses space    echo count > ipfs/space; cat ipfs/space\n"
    "  free space         echo NAME > ipfs/free              (deletes its earlier versions for "
    "good)\n"
    "  Kubo               cat ipfs/repo.json; echo 1 > ipfs/gc   (deletes removed content for "
    "good)\n";

static int render_readme(struct call *call, uint64_t ino, struct buf *out, int64_t *ret_mtime_ns)
{
	int r = buf_printf(
	    out,
	    "%s"
	    "  no Kubo?           %s installs and runs this IPFS program, which stores the "
	    "content\n"
	    "\n"
	    "Removing many pins within a minute is refused: `why` has the command that allows "
	    "it.\n",
	    readme, program_kubo_command());

	if (r < 0)
		return r;
	if (program_started_by_run())
		return buf_printf(
		    out, "Manual: %s PAGE, with pinfs, pinfs-files, pinfs-tree or pinfs.json.\n",
		    program_man_command());
	return buf_str(out, "Manual: pinfs(1), pinfs-files(7), pinfs-tree(7), pinfs.json(5).\n");
}
TEXT_OPS(readme);
