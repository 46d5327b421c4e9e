#include "cluster/tracker/damage.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/tracker/tracker_internal.h"
#include "ipfs/kubo_damage.h"
#include "util/quote.h"

#define PATH_SHOWN 200 /* bytes of a path in an error text */

void damage_init(struct tracker *tracker)
{
	list_init(&tracker->damage.copies);
}

static void free_copy(struct tracker *tracker, struct damaged_copy *copy)
{
	pthread_mutex_lock(&tracker->lock);
	list_del(&copy->link);
	pthread_mutex_unlock(&tracker->lock);
	tracker->damage.n_copies--;
	tracker->damage.n_marks -= copy->result.marks.n;
	kubo_walk_result_deinit(&copy->result);
	free(copy);
}

void damage_deinit(struct tracker *tracker)
{
	list_each_entry_safe (struct damaged_copy, copy, &tracker->damage.copies, link)
		free_copy(tracker, copy);
}

const struct damaged_copy *damage_find(const struct tracker *tracker, const struct cid *cid)
{
	list_each_entry (const struct damaged_copy, copy, &tracker->damage.copies, link)
		if (cid_equal(&copy->cid, cid))
			return copy;
	return NULL;
}

void damage_remove(struct tracker *tracker, const struct cid *cid)
{
	list_each_entry_safe (struct damaged_copy, copy, &tracker->damage.copies, link) {
		if (cid_equal(&copy->cid, cid)) {
			free_copy(tracker, copy);
			return;
		}
	}
}

void damage_abandon(struct tracker *tracker, const struct cid *cid)
{
	const struct damaged_copy *copy = damage_find(tracker, cid);
	struct kubo_damage entry;
	struct cid block;

	/* If the copy has more bad blocks than it lists, any block can be one of them. */
	for (size_t i = 0; copy && kubo_damage_at(i, &entry); i++) {
		kubo_damage_cid(&entry, &block);
		if (copy->result.n_bad > copy->result.n_listed || damage_has_block(copy, &block))
			kubo_damage_abandon(&block);
	}
	damage_remove(tracker, cid);
}

void damage_prune(struct tracker *tracker)
{
	struct store_txn *txn;
	struct cid cid;

	if (tracker->damage.n_copies == 0 || store_read(tracker->opt.store, &txn) < 0)
		return;
	list_each_entry_safe (struct damaged_copy, copy, &tracker->damage.copies, link) {
		cid_copy(&cid, &copy->cid);
		if (keep_stored_reasons(tracker, txn, &cid) == 0)
			damage_abandon(tracker, &cid);
	}
	store_read_end(txn);
}

void damage_add(struct tracker *tracker, const struct cid *cid, struct check_time checked,
		struct kubo_walk_result *result)
{
	struct tracker_damage *damage = &tracker->damage;
	struct damaged_copy *copy;

	damage_remove(tracker, cid);
	copy = damage->n_copies < DAMAGED_COPIES_MAX ? calloc(1, sizeof(*copy)) : NULL;
	if (!copy)
		return;
	cid_copy(&copy->cid, cid);
	copy->checked = checked;
	copy->result = *result;
	*result = (struct kubo_walk_result){ .bytes = 0 };
	if (damage->n_marks + copy->result.marks.n > DAMAGED_MARKS_MAX) {
		block_marks_deinit(&copy->result.marks);
		copy->result.has_marks = false;
	}
	damage->n_copies++;
	damage->n_marks += copy->result.marks.n;
	pthread_mutex_lock(&tracker->lock);
	list_add_tail(&damage->copies, &copy->link);
	pthread_mutex_unlock(&tracker->lock);
}

bool damage_has_block(const struct damaged_copy *copy, const struct cid *cid)
{
	const struct cid_text text = cid_text(cid);

	for (size_t i = 0; i < copy->result.n_listed; i++)
		if (strcmp(copy->result.listed[i].cid, text.s) == 0)
			return true;
	return false;
}

void damage_error(const char *path, const char *cid, char ret[STATUS_ERROR_MAX])
{
	char shown[PATH_SHOWN];

	quote_line(path, strlen(path), shown, sizeof(shown));
	snprintf(ret, STATUS_ERROR_MAX,
		 STATUS_DAMAGED "%s%s" STATUS_BEFORE_BLOCK "%.160s" STATUS_AFTER_BLOCK
				" on this peer; "
				"health/problems says what to do",
		 shown, *shown ? ": " : "", cid);
}

int tracker_each_damage(struct tracker *tracker, tracker_damage_fn each, void *arg)
{
	int r = 0;

	pthread_mutex_lock(&tracker->lock);
	list_each_entry (const struct damaged_copy, copy, &tracker->damage.copies, link)
		for (size_t i = 0; r == 0 && i < copy->result.n_listed; i++)
			r = each(arg, &copy->cid, copy->result.listed[i].cid,
				 copy->result.listed[i].path);
	pthread_mutex_unlock(&tracker->lock);
	return r;
}
