#include "archive/disk/survey.h"

#include <errno.h>

#include "archive/disk/packs_internal.h"
#include "archive/disk/proof.h"

struct findings {
	struct archive_folder *folder;
	uint64_t n_admitted, n_lost; /* the pins of one snapshot that fail the proof */
};

int archive_survey_report(struct archive_folder *folder, const struct pin *pin, struct err *e)
{
	if (!(packs_marks(folder->packs, &pin->cid) & PACK_MARK_REPORTED))
		archive_job_add_missing(folder->job, &pin->cid, &pin->name);
	return packs_mark(folder->packs, &pin->cid, PACK_MARK_REPORTED, e);
}

static int mark_admitted(void *packs, const struct cid *cid, const struct pin_text *name,
			 struct err *e)
{
	return cid ? packs_mark(packs, cid, PACK_MARK_ADMITTED, e) : 0;
}

int archive_survey_mark_admitted(struct archive_snapshot *snapshot, struct err *e)
{
	return archive_snapshot_each_missing(snapshot, mark_admitted, snapshot->folder->packs, e);
}

static int prove_pin(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	struct findings *findings = arg;
	struct packs *packs = findings->folder->packs;
	struct cid root;
	const int r = archive_pin_root(pin, &root) ? proof_tree(packs, &root, PROOF_QUICK, e) : 1;

	if (r != 0)
		return r < 0 ? r : 0;
	if (packs_marks(packs, &pin->cid) & PACK_MARK_ADMITTED) {
		findings->n_admitted++;
		return 0;
	}
	findings->n_lost++;
	return archive_survey_report(findings->folder, pin, e);
}

/* Returns 1 if the admitted pins explain why the content fails the proof, 0 if not, or -errno. */
static int prove_pins(struct archive_snapshot *snapshot, struct err *e)
{
	struct archive_folder *folder = snapshot->folder;
	struct findings findings = { .folder = folder };
	int r = archive_snapshot_read_dump(snapshot, e);

	if (r < 0)
		return r;
	r = archive_survey_mark_admitted(snapshot, e);
	if (r == 0)
		r = archive_dump_each(folder->job, &snapshot->dump, prove_pin, &findings, e);
	packs_unmark_all(folder->packs, PACK_MARK_ADMITTED);
	return r < 0 ? r : !snapshot->lacks_pins && findings.n_lost == 0 && findings.n_admitted > 0;
}

/* Returns 1, 0 if the snapshot is broken, or -errno. The dump of a complete one is not read, so it
 * costs only what it does not share with the others. */
static int prove_snapshot(struct archive_snapshot *snapshot, struct err *e)
{
	struct packs *packs = snapshot->folder->packs;
	int r = proof_tree(packs, &snapshot->content, PROOF_QUICK, e);

	if (r == 0)
		r = prove_pins(snapshot, e);
	if (r > 0)
		r = proof_tree(packs, &snapshot->dump_file, PROOF_QUICK, e);
	if (r > 0)
		r = proof_tree(packs, &snapshot->info_file, PROOF_QUICK, e);
	return r > 0 ? !snapshot->is_damaged : r;
}

int archive_survey_run(struct archive_folder *folder, struct err *e)
{
	const char *first = NULL;
	size_t n_broken = 0;

	archive_job_step(folder->job, "proving the snapshots");
	for (size_t i = 0; i < folder->n_snapshots; i++) {
		struct archive_snapshot snapshot;
		struct err failure = { 0 };
		int r = archive_snapshot_open(&snapshot, folder, folder->snapshots[i], &failure);

		if (r == 0)
			r = prove_snapshot(&snapshot, &failure);
		archive_snapshot_close(&snapshot);
		if (r < 0 && r != -EIO)
			return failure.code < 0 ? err_copy(e, r, &failure) : r;
		if (r > 0)
			continue;
		archive_job_add_broken(folder->job, snapshot.path.s);
		if (n_broken++ == 0)
			first = folder->snapshots[i];
	}
	if (!first)
		return 0;
	return err_set(
	    e, -EIO,
	    "%zu of %zu snapshots cannot be read or have lost content, such as %.80s, see "
	    "\"broken\" and \"missing\" in archive/result; a new save repairs what the cluster "
	    "still has, and so do the files from a copy of the archive; otherwise remove "
	    "those snapshots, which gives up what only they have",
	    n_broken, folder->n_snapshots, first);
}

void archive_survey_judge(struct archive_folder *folder, bool has_passed)
{
	struct archive_job *job = folder->job;

	if (folder->packs->n_found_bad > 0 || archive_job_broken(job) > 0)
		job->findings.health = ARCHIVE_DAMAGED;
	else if (has_passed)
		job->findings.health = ARCHIVE_SOUND;
}
