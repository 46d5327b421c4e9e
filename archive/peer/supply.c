#include "archive/peer/supply.h"

#include <errno.h>
#include <stdlib.h>

#include "archive/disk/proof.h"
#include "cluster/context/options.h"
#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "types/cid_block.h"

#define FETCH_MS 5000
#define FAILED_FETCHES_MAX 3

/* A block that waits for its turn, or for the end of the blocks below it. */
struct step {
	uint32_t n_lacking, n_unsafe; /* those of struct supply before the blocks below it */
	uint16_t cid_len;
	bool is_entered;
	bool is_leaf;
	/* Kubo has its parent. Asking the RPC for other blocks would cost more than sending them.
	 */
	bool is_expected;
};

/* Where the bytes in supply.block come from. */
enum origin {
	FROM_NOWHERE,
	FROM_CID, /* an identity CID, which Kubo does not store */
	FROM_KUBO,
	FROM_ARCHIVE,
	FROM_ARCHIVE_IN_VAIN, /* Kubo still has wrong bytes. */
};

int supply_init(struct supply *supply, const struct archive_peer *peer, struct packs *packs,
		struct err *e)
{
	int r;

	*supply = (struct supply){ .packs = packs, .steps.folder = peer->job->spool_folder.s };
	supply->loose.folder = supply->steps.folder;
	supply->kubo_config = cluster_fetching_config(peer->cluster);
	r = blocking_kubo_init(&supply->kubo, &supply->kubo_config, &peer->job->is_cancelled);
	if (r < 0)
		return err_copy(e, r, &supply->kubo.error);
	supply->kubo.block_timeout_ms = FETCH_MS;
	supply->has_repository =
	    kubo_disk_find(supply->kubo.config, &supply->repository) == KUBO_DISK_RUNNING;
	r = parcel_init(&supply->parcel, peer, e);
	if (r < 0)
		blocking_kubo_deinit(&supply->kubo);
	return r;
}

void supply_deinit(struct supply *supply)
{
	parcel_deinit(&supply->parcel);
	blocking_kubo_deinit(&supply->kubo);
	packed_block_deinit(&supply->block);
	spool_deinit(&supply->steps);
	spool_deinit(&supply->loose);
}

/* ---- finding a block ---- */

static int set_block(struct supply *supply, const void *data, size_t n)
{
	buf_reset(&supply->block.data);
	return buf_append(&supply->block.data, data, n);
}

/* Reads and hashes Kubo's copy. Returns 0, -ENOENT, -EIO if a damaged copy stays, or another
 * -errno. */
static int read_from_kubo(struct supply *supply, const struct cid *cid, bool is_expected)
{
	uint8_t *data;
	size_t n;
	int r = supply->has_repository
		    ? kubo_disk_read_or_discard(&supply->repository, cid, &data, &n)
		    : -ENOENT;

	if (r == 0) {
		r = set_block(supply, data, n);
		free(data);
		return r;
	}
	if (!is_expected && packs_find(supply->packs, cid, NULL) &&
	    kubo_damage_find(cid, NULL) == 0)
		return -ENOENT;
	r = blocking_kubo_get_local(&supply->kubo, cid, &supply->block.data);
	/* Kubo can overwrite a file that it cannot read. */
	if (r == -EIO && kubo_damage_is(cid, KUBO_DAMAGE_UNREADABLE))
		return -ENOENT;
	return r == -EREMOTEIO || r == -EFBIG ? -ENOENT : r;
}

/* Reads the block into supply.block. Returns an enum origin, or -errno. */
static int find_block(struct supply *supply, const struct cid *cid, const struct step *step,
		      struct err *e)
{
	struct blocking_kubo *kubo = &supply->kubo;
	size_t n;
	const uint8_t *known = cid_block(cid, &n);
	bool is_wrong;
	int r =
	    known ? set_block(supply, known, n) : read_from_kubo(supply, cid, step->is_expected);

	buf_reset(&supply->block.link_list);
	if (r == -ENOMEM)
		return err_sys(e, r, "cannot read a block");
	if (known)
		return *cid_multihash(cid, &n) == MULTIHASH_IDENTITY ? FROM_CID : FROM_ARCHIVE;
	if (r == 0)
		return FROM_KUBO;
	if (r != -ENOENT && r != -EIO)
		return err_set(
		    e, r, "cannot ask Kubo (%.350s): check that it runs, and repeat the command",
		    kubo->error.msg);
	is_wrong = r == -EIO;
	r = packs_read(supply->packs, cid, &supply->block, e);
	if (r == 1)
		return is_wrong ? FROM_ARCHIVE_IN_VAIN : FROM_ARCHIVE;
	if (r < 0 || step->is_leaf || supply->fetches_left == 0)
		return r < 0 ? r : FROM_NOWHERE;
	/* The damaged copy of another member can lead to blocks that the archive has. */
	if (blocking_kubo_get_block(kubo, cid, &supply->block.data) == 0)
		return FROM_KUBO;
	supply->fetches_left--;
	return FROM_NOWHERE;
}

/* Begins to list the links of supply.block. Returns false if they cannot be read. */
static bool find_links(struct supply *supply, const struct cid *cid, struct dag_links *ret)
{
	struct buf *list = &supply->block.link_list;

	if (packed_block_links(&supply->block, cid, ret) == 0)
		return true;
	return blocking_kubo_get_as_cbor(&supply->kubo, cid, list) == 0 &&
	       dag_links_begin(ret, CODEC_DAG_CBOR, list->data, list->len) == 0;
}

/* ---- the stack ---- */

static int push(struct spool *steps, const struct cid *cid, struct step step)
{
	const int r = spool_append(steps, cid->bytes, cid->len);

	step.cid_len = cid->len;
	return r < 0 ? r : spool_append(steps, &step, sizeof(step));
}

static void pop(struct spool *steps, struct cid *ret_cid, struct step *ret)
{
	steps->len -= sizeof(*ret);
	memcpy(ret, steps->data + steps->len, sizeof(*ret));
	steps->len -= ret->cid_len;
	ret_cid->len = ret->cid_len;
	memcpy(ret_cid->bytes, steps->data + steps->len, ret->cid_len);
}

/* Pushes @links with the first one on top, so that packs are read from front to back. Returns 0,
 * -EBADMSG if they are invalid or too many, or another -errno. */
static int push_links(struct supply *supply, struct dag_links links, bool is_expected)
{
	struct dag_links counted = links;
	struct dag_link link;
	size_t bytes = 0, at;
	int r;

	while ((r = dag_links_next(&counted, &link)) == 1)
		bytes += link.cid_len + sizeof(struct step);
	if (r < 0 || supply->steps.len + bytes > PROOF_STACK_MAX)
		return -EBADMSG;
	r = spool_reserve(&supply->steps, bytes);
	if (r < 0)
		return r;
	supply->steps.len += bytes;
	for (at = supply->steps.len; dag_links_next(&links, &link) == 1;) {
		const struct step step = { .cid_len = (uint16_t)link.cid_len,
					   .is_leaf = link.is_leaf,
					   .is_expected = is_expected };

		at -= link.cid_len + sizeof(step);
		memcpy(supply->steps.data + at, link.cid, link.cid_len);
		memcpy(supply->steps.data + at + link.cid_len, &step, sizeof(step));
	}
	return 0;
}

/* ---- the walk ---- */

/* Supplies one block, and pushes its links. Returns 0, SUPPLY_NO_ROOM or -errno. */
static int enter(struct supply *supply, const struct cid *cid, const struct step *step,
		 struct err *e)
{
	const struct buf *data = &supply->block.data;
	struct dag_links links;
	const struct step entered = { .n_lacking = supply->n_lacking,
				      .n_unsafe = supply->n_unsafe,
				      .is_entered = true };
	int origin, r = push(&supply->steps, cid, entered);

	if (r == 0)
		r = push(&supply->loose, cid, entered);
	if (r < 0)
		return archive_job_spool_failure(supply->parcel.peer->job, r, e);
	r = packs_mark(supply->packs, cid, SUPPLY_MARK_VISITED | SUPPLY_MARK_SAFE, e);
	if (r < 0)
		return r;
	origin = find_block(supply, cid, step, e);
	if (origin < 0)
		return origin;
	archive_job_touch(supply->parcel.peer->job);
	supply->has_wrong_block |= origin == FROM_ARCHIVE_IN_VAIN;
	supply->n_lacking += origin == FROM_NOWHERE || origin == FROM_ARCHIVE_IN_VAIN;
	if (origin == FROM_KUBO || origin == FROM_ARCHIVE)
		r = parcel_put(&supply->parcel, cid, data->len > 0 ? (const void *)data->data : "",
			       data->len, origin == FROM_KUBO, e);
	if (r != 0 || origin == FROM_NOWHERE)
		return r;
	r = find_links(supply, cid, &links) ? push_links(supply, links, origin != FROM_ARCHIVE)
					    : -EBADMSG;
	supply->n_lacking += r == -EBADMSG;
	return r < 0 && r != -EBADMSG ? archive_job_spool_failure(supply->parcel.peer->job, r, e)
				      : 0;
}

/* Empties the stack, so that a later walk enters the unfinished blocks again. */
static void abandon(struct supply *supply)
{
	struct step step;
	struct cid cid;

	while (supply->steps.len > 0) {
		pop(&supply->steps, &cid, &step);
		if (step.is_entered)
			packs_unmark(supply->packs, &cid, SUPPLY_MARK_VISITED | SUPPLY_MARK_SAFE);
	}
}

/* Records what the walk has found below a block. */
static int leave(struct supply *supply, const struct cid *cid, const struct step *step,
		 struct err *e)
{
	if (supply->n_unsafe != step->n_unsafe)
		packs_unmark(supply->packs, cid, SUPPLY_MARK_SAFE);
	return supply->n_lacking == step->n_lacking
		   ? 0
		   : packs_mark(supply->packs, cid, SUPPLY_MARK_LACKING, e);
}

/* Walks from @root, which has the @step, and skips the blocks with the mark @skipped. Returns an
 * enum supply_result, or -errno. */
static int walk(struct supply *supply, const struct cid *root, struct step step, unsigned skipped,
		struct err *e)
{
	struct archive_job *job = supply->parcel.peer->job;
	struct cid cid;
	int r = push(&supply->steps, root, step);

	if (r < 0)
		return archive_job_spool_failure(job, r, e);
	supply->n_lacking = supply->n_unsafe = 0;
	while (supply->steps.len > 0) {
		unsigned marks;

		r = archive_job_check(job, e);
		if (r < 0)
			return r;
		pop(&supply->steps, &cid, &step);
		marks = packs_marks(supply->packs, &cid);
		if (step.is_entered) {
			r = leave(supply, &cid, &step, e);
		} else if (marks & skipped) {
			supply->n_lacking += !!(marks & SUPPLY_MARK_LACKING);
			supply->n_unsafe += !(marks & SUPPLY_MARK_SAFE);
		} else {
			r = enter(supply, &cid, &step, e);
		}
		if (r == SUPPLY_NO_ROOM)
			abandon(supply);
		if (r != 0)
			return r;
	}
	return supply->n_lacking > 0 ? SUPPLY_LACKING : SUPPLY_WHOLE;
}

static bool is_taken(int result, bool takes_holes)
{
	return result == SUPPLY_WHOLE || (result == SUPPLY_LACKING && takes_holes);
}

int supply_tree(struct supply *supply, const struct cid *root, const struct archive_report *report,
		bool takes_holes, struct err *e)
{
	const size_t loose_before = supply->loose.len;
	struct packed_facts facts = { .has_links = true };
	struct step step = { .is_leaf = cid_codec(root) == CODEC_RAW };
	int r;

	packs_find(supply->packs, root, &facts);
	step.is_expected = report->is_damaged || (facts.has_links && !supply->has_repository);
	supply->fetches_left = report->is_damaged ? FAILED_FETCHES_MAX : 0;
	supply->parcel.is_repair = report->is_damaged;
	r = walk(supply, root, step, SUPPLY_MARK_VISITED, e);
	/* A collection may have deleted blocks. They are supplied again only if a holder will copy
	 * the tree. */
	if (is_taken(r, takes_holes) && supply->n_unsafe > 0)
		r = walk(supply, root, step, SUPPLY_MARK_SAFE, e);
	if (is_taken(r, takes_holes))
		supply->loose.len = loose_before;
	return r;
}

int supply_hole(struct supply *supply, const struct cid *hole, struct err *e)
{
	supply->fetches_left = 0;
	supply->parcel.is_repair = true;
	return walk(supply, hole, (struct step){ .is_expected = true }, SUPPLY_MARK_VISITED, e);
}

bool supply_is_in_kubo(struct supply *supply, const struct cid *cid)
{
	archive_job_touch(supply->parcel.peer->job);
	return blocking_kubo_get_local(&supply->kubo, cid, NULL) == 0;
}

void supply_release(struct supply *supply, bool has_failures)
{
	struct step step;
	struct cid cid;

	parcel_release(&supply->parcel);
	while (supply->loose.len > 0) {
		pop(&supply->loose, &cid, &step);
		packs_unmark(supply->packs, &cid, SUPPLY_MARK_SAFE);
	}
	if (has_failures)
		packs_unmark_all(supply->packs, SUPPLY_MARK_SAFE);
}
