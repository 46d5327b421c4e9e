/* The commands `restore` and `heal`. They select the pins, and delivery.c does the rest. */
#include <errno.h>
#include <stdio.h>

#include "archive/disk/snapshot.h"
#include "archive/peer/ask.h"
#include "archive/peer/delivery.h"
#include "archive/peer/refill.h"
#include "archive/peer/restore_report.h"
#include "cluster/context/context.h"
#include "cluster/links/exposure.h"
#include "cluster/pins/change.h"
#include "cluster/safety/complete.h"
#include "store/pinset.h"
#include "types/versions/version_info.h"
#include "util/quote.h"

#define ADVICE_MAX 400
#define LACKS "the cluster still lacks content"

/* The pins of a command, as lines of a dump. */
struct selection {
	struct archive_job *job;
	struct packs *packs;
	const struct adding *adding; /* NULL for `heal` */
	struct spool present, earlier;
	struct pin pin; /* the pin in question */
	struct buf line;
	bool has_folders; /* A selected pin was made in files/. */
	/* The latest earlier version of a chosen name or CID, and when it was stored. */
	struct pin latest;
	int64_t latest_time;
};

static void selection_init(struct selection *selection, struct archive_folder *folder,
			   const struct adding *adding)
{
	*selection =
	    (struct selection){ .job = folder->job, .packs = folder->packs, .adding = adding };
	selection->present.folder = selection->earlier.folder = folder->job->spool_folder.s;
	pin_init(&selection->pin);
	pin_init(&selection->latest);
	archive_job_step(folder->job, "selecting the pins");
}

static void selection_deinit(struct selection *selection)
{
	spool_deinit(&selection->present);
	spool_deinit(&selection->earlier);
	pin_deinit(&selection->pin);
	pin_deinit(&selection->latest);
	buf_deinit(&selection->line);
}

static int selection_add(struct selection *selection, const struct pin *pin, const void *line,
			 size_t n)
{
	struct version_info info;

	version_info_read(pin, &info);
	selection->has_folders |= version_is_made(&info);
	archive_job_count(selection->job, ARCHIVE_PINS, 1);
	return spool_append(version_is_earlier(&info) ? &selection->earlier : &selection->present,
			    line, n);
}

/* ---- the steps of both commands ---- */

/* Refuses a peer that has lost its pinset, or belongs to no raft cluster. Only the user knows
 * whether the pinset will return. */
static int refuse_without_pinset(const struct archive_peer *peer, struct err *e)
{
	const bool is_raft = cluster_has_peerset(peer->cluster);
	const struct path file =
	    is_raft ? path_in(peer->job->mount_point.s, "state/import")
		    : path_in(cluster_options(peer->cluster)->config_folder, CLUSTER_STORE_ID);
	char word[256];

	return err_set(e, -ENODATA,
		       "this peer lacks its pinset: mount its disk or start the other peers, see "
		       "health/problems. If the pinset is lost for good, begin an empty one before "
		       "archive/restore, with: %s %s",
		       is_raft ? "echo '{\"import\":{\"peerset\":\"single\"}}' >" : "rm",
		       quote_shell(file.s, word, sizeof(word)));
}

/* Refuses a peer that cannot carry the command out. One that lacks the pinset would
 * overwrite the options of its pins, or would not heal them. One that has only failed to catch up
 * continues, since the other peers may be lost. */
static int check_peer(const struct archive_peer *peer, struct err *e)
{
	const struct cluster_options *options = cluster_options(peer->cluster);
	struct err reason = { 0 };
	int r = 0;

	if (options->offline || options->read_only || !peer->content)
		return err_set(e, -EROFS,
			       "this peer runs offline or read-only, so it cannot give content to "
			       "Kubo: start it normally, or use another peer");
	if (!cluster_has_peerset(peer->cluster) && cluster_store_missing(peer->cluster))
		return refuse_without_pinset(peer, e);
	if (peer->job->command == ARCHIVE_RESTORE)
		r = change_check_peer(peer->cluster, CHANGE_INPUT_PINS, e);
	archive_job_step(peer->job, "waiting for the pinset");
	if (r == 0)
		r = archive_await_pinset(peer, e);
	if (r < 0)
		return r;
	r = cluster_complete(peer->cluster, &reason);
	if (r < 0 && cluster_is_blank(peer->cluster))
		return refuse_without_pinset(peer, e);
	return r < 0 ? err_copy(e, r, &reason) : 0;
}

/* Delivers the selected pins, the present ones first. It replaces @advice if pins are missing for
 * another reason than the archive. */
static int deliver(const struct archive_peer *peer, const struct selection *selection,
		   char advice[ADVICE_MAX], struct err *e)
{
	struct delivery *delivery;
	int r = selection->has_folders ? exposure_admit(peer->cluster, e) : 0;

	if (r < 0)
		return err_wrap(e, r, "no folder is restored");
	r = delivery_new(peer, selection->packs, selection->adding, &delivery, e);
	if (r < 0)
		return r;
	r = selection->adding ? 0 : delivery_refill(delivery, e);
	if (r < 0)
		goto out;
	r = delivery_run(delivery, &selection->present, e);
	if (r < 0)
		goto out;
	r = delivery_run(delivery, &selection->earlier, e);
	if (r < 0)
		goto out;
	r = delivery_finish(delivery, e);
	delivery_advise(delivery, advice, ADVICE_MAX);
out:
	delivery_free(delivery);
	return r;
}

/* ---- heal ---- */

static int select_row(void *arg, const struct pin_row *row)
{
	struct selection *selection = arg;
	int r = pinset_decode(row, &selection->pin, NULL);

	buf_reset(&selection->line);
	if (r == 0)
		r = pin_json_line(&selection->pin, &selection->line);
	if (r < 0)
		return r;
	r = buf_byte(&selection->line, '\n');
	return r < 0 ? r
		     : selection_add(selection, &selection->pin, selection->line.data,
				     selection->line.len);
}

static int select_pinset(const struct archive_peer *peer, struct selection *selection,
			 struct err *e)
{
	uint64_t at = 0;
	int r = 1;

	while (r == 1 && !peer->job->is_cancelled) {
		struct store_txn *txn;

		r = store_read(cluster_store(peer->cluster), &txn);
		if (r < 0)
			break;
		r = pinset_turn(txn, false, &at, select_row, selection);
		store_read_end(txn);
	}
	return r < 0 ? err_sys(e, r, "cannot list the pins in %s", peer->job->spool_folder.s)
		     : archive_job_check(peer->job, e);
}

static int heal_pinset(const struct archive_peer *peer, struct archive_folder *folder,
		       struct err *e)
{
	char advice[ADVICE_MAX] =
	    "the archive lacks it too: heal from another archive, or add the content again";
	struct selection selection;
	int r;

	selection_init(&selection, folder, NULL);
	r = select_pinset(peer, &selection, e);
	if (r == 0)
		r = deliver(peer, &selection, advice, e);
	selection_deinit(&selection);
	if (r == 0)
		r = refill_report(peer, e);
	return r < 0 ? r : archive_job_conclude(peer->job, LACKS, advice, e);
}

int archive_peer_heal(const struct archive_peer *peer, struct err *e)
{
	struct archive_folder folder;
	int r = check_peer(peer, e);

	if (r < 0)
		return r;
	r = archive_folder_open(&folder, peer->job, e);
	if (r == 0)
		r = heal_pinset(peer, &folder, e);
	archive_folder_close(&folder);
	return r;
}

/* ---- restore ---- */

/* Returns whether the pinset has @cid, or cannot be read. */
static bool may_be_pinned(const struct archive_peer *peer, const struct cid *cid)
{
	struct store_txn *txn;
	struct pin_row row;
	bool is_found;

	if (store_read(cluster_store(peer->cluster), &txn) < 0)
		return true;
	is_found = pinset_find(txn, cid, &row) != -ENOENT;
	store_read_end(txn);
	return is_found;
}

static int select_saved(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	struct selection *selection = arg;
	struct version_info info;
	int r = adding_renew(selection->adding, pin);

	/* The pinset can have the pin with a later expiry, and without its content. */
	if (r == 0 && !may_be_pinned(selection->adding->peer, &pin->cid)) {
		archive_job_count(selection->job, ARCHIVE_PINS, 1);
		archive_job_count(selection->job, ARCHIVE_PINS_DONE, 1);
		archive_job_count(selection->job, ARCHIVE_PINS_EXPIRED, 1);
		return 0;
	}
	version_info_read(pin, &info);
	if (r >= 0 && selection->adding->is_chosen && version_is_earlier(&info) &&
	    info.stored >= selection->latest_time) {
		selection->latest_time = info.stored;
		r = pin_copy(&selection->latest, pin);
	}
	if (r >= 0)
		r = selection_add(selection, pin, line, n);
	if (r < 0)
		return archive_job_spool_failure(selection->job, r, e);
	return pin->name.n == 0 || version_is_earlier(&info)
		   ? 0
		   : packs_mark(selection->packs, &pin->cid, ADDING_MARK_PRESENT, e);
}

static int report_folder(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	struct version_info info;

	version_info_read(pin, &info);
	return pin->name.n == 0 || info.suffixed ? 0 : restore_report_folder(arg, pin, e);
}

/* Writes what to do about content that the archive lacks. */
static void advise_snapshot(const struct archive_snapshot *snapshot, char advice[ADVICE_MAX])
{
	const char *complete = archive_folder_newest_complete(snapshot->folder);

	if (complete && strcmp(strrchr(snapshot->path.s, '/') + 1, complete) != 0)
		snprintf(advice, ADVICE_MAX,
			 "the snapshot lacks it, and all else is restored; the newest complete "
			 "snapshot is %s",
			 complete);
	else
		snprintf(advice, ADVICE_MAX,
			 "the archive lacks it, and all else is restored; try another copy of the "
			 "archive, or an older snapshot");
}

static int restore_snapshot(const struct archive_peer *peer, struct archive_snapshot *snapshot,
			    struct err *e)
{
	struct archive_folder *folder = snapshot->folder;
	struct adding adding = { .peer = peer,
				 .packs = folder->packs,
				 .saved = snapshot->time,
				 .is_chosen = folder->selection.s[0] != '\0' };
	struct restore_report report = { .peer = peer };
	struct buf unstored = BUF_INIT(0);
	struct selection selection;
	char advice[ADVICE_MAX];
	int gaps, r;

	advise_snapshot(snapshot, advice);
	selection_init(&selection, folder, &adding);
	r = archive_snapshot_each_selected(snapshot, select_saved, &selection, e);
	if (r < 0)
		goto out;
	if (selection.present.len == 0 && cid_defined(&selection.latest.cid))
		adding.offered = &selection.latest.cid;
	/* The pinset must know of a folder that was just removed. Changes that stay unstored are no
	 * obstacle, since they may be waiting for the content of this restore. */
	archive_job_step(peer->job, "waiting for the changes in files/");
	r = archive_await_changes(peer, &unstored, e);
	if (r < 0)
		goto out;
	r = deliver(peer, &selection, advice, e);
	if (r < 0)
		goto out;
	if (adding.offered)
		r = restore_report_folder(&report, &selection.latest, e);
	else
		r = archive_dump_each(peer->job, &selection.present, report_folder, &report, e);
	if (r < 0)
		goto out;
	/* The report also helps with a damaged snapshot, whose lost pins the older ones may have.
	 */
	gaps = archive_snapshot_report_gaps(snapshot, e);
	r = restore_report_finish(&report, snapshot, e);
	if (r == 0)
		r = gaps;
out:
	restore_report_deinit(&report);
	buf_deinit(&unstored);
	selection_deinit(&selection);
	return r < 0 ? r : archive_job_conclude(peer->job, LACKS, advice, e);
}

int archive_peer_restore(const struct archive_peer *peer, struct err *e)
{
	struct archive_snapshot snapshot;
	struct archive_folder folder;
	int r = check_peer(peer, e);

	if (r < 0)
		return r;
	r = archive_folder_open(&folder, peer->job, e);
	if (r < 0)
		goto out;
	r = archive_snapshot_open_chosen(&snapshot, &folder, e);
	if (r == 0)
		r = restore_snapshot(peer, &snapshot, e);
	archive_snapshot_close(&snapshot);
out:
	archive_folder_close(&folder);
	return r;
}
