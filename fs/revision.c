#include "fs/revision.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/hash.h"
#include "util/clock.h"

#define KEPT_MS 2000           /* lifetime of an unopened revision after the last lookup */
#define KEPT_MAX 256           /* maximum number of unopened revisions */
#define KEPT_BYTES (16u << 20) /* maximum total size of unopened revisions */

struct revision_set {
	struct hash_table by_node;
	struct list unopened; /* least recently used first */
	unsigned n_unopened;
	size_t unopened_bytes;
};

struct revision_set *revision_set_new(void)
{
	struct revision_set *set = calloc(1, sizeof(*set));

	if (!set)
		return NULL;
	list_init(&set->unopened);
	return set;
}

static void revision_free(struct revision_set *set, struct revision *revision)
{
	hash_table_remove(&set->by_node, &revision->by_node);
	buf_deinit(&revision->text);
	free(revision);
}

void revision_set_free(struct revision_set *set)
{
	if (!set)
		return;
	hash_table_each (struct revision, revision, &set->by_node, by_node)
		revision_free(set, revision);
	hash_table_deinit(&set->by_node);
	free(set);
}

uint64_t revision_node(uint64_t file, const void *content, size_t n)
{
	uint64_t bits = hash_short(content, n) & NODE_CONTENT_MASK;

	return node_with_revision(file, bits ? bits : 1);
}

/* ---- unopened revisions ---- */

static void set_unopened(struct revision_set *set, struct revision *revision)
{
	list_add_tail(&set->unopened, &revision->age);
	set->n_unopened++;
	set->unopened_bytes += revision->text.len;
}

static void set_opened(struct revision_set *set, struct revision *revision)
{
	assert(set->n_unopened > 0 && set->unopened_bytes >= revision->text.len);
	list_del(&revision->age);
	set->n_unopened--;
	set->unopened_bytes -= revision->text.len;
}

/* Evicts the least recently used unopened revisions until all three KEPT_ limits are met. */
static void evict_unopened(struct revision_set *set, int64_t now)
{
	while (!list_empty(&set->unopened)) {
		struct revision *revision = container_of(set->unopened.next, struct revision, age);

		if (now - revision->used_ms <= KEPT_MS && set->n_unopened <= KEPT_MAX &&
		    set->unopened_bytes <= KEPT_BYTES)
			return;
		set_opened(set, revision);
		revision_free(set, revision);
	}
}

/* ---- finding and adding ---- */

struct revision *revision_find(struct revision_set *set, uint64_t node)
{
	/* A node ID is its own hash, so a match needs no comparison. */
	hash_table_each_match (struct revision, revision, &set->by_node, node, by_node) {
		revision->used_ms = clock_mono_ms();
		if (revision->files == 0) {
			list_del(&revision->age);
			list_add_tail(&set->unopened, &revision->age);
		}
		return revision;
	}
	return NULL;
}

static bool has_text(const struct revision *revision, const struct buf *text)
{
	return revision->text.len == text->len &&
	       (text->len == 0 || memcmp(revision->text.data, text->data, text->len) == 0);
}

/*
 * Adds the revision @text of @node, or returns the one that exists already.
 *
 * Normal path: the node is free, and the set takes the text over. Failure case: another text has
 * the same node, since a node has only 19 bits of the content's hash, and among 700 revisions a
 * collision is likely; the new text then gets the next free node.
 */
int revision_add(struct revision_set *set, uint64_t node, struct buf *text, int64_t mtime_ns,
		 struct revision **ret)
{
	struct revision *revision = revision_find(set, node);

	while (revision && !has_text(revision, text)) {
		uint64_t bits = ((node >> NODE_SERIAL_BITS) + 1) & NODE_CONTENT_MASK;

		node = (node & NODE_PRIVATE) | node_with_revision(node_file(node), bits ? bits : 1);
		revision = revision_find(set, node);
	}
	if (!revision) {
		revision = calloc(1, sizeof(*revision));
		if (!revision)
			return -ENOMEM;
		revision->node = node;
		revision->text = *text;
		revision->mtime_ns = revision->ctime_ns = mtime_ns;
		revision->used_ms = clock_mono_ms();
		*text = (struct buf){ .max = text->max };
		evict_unopened(set, revision->used_ms);
		hash_table_add(&set->by_node, &revision->by_node, node);
		set_unopened(set, revision);
	}
	*ret = revision;
	return 0;
}

struct revision *revision_ref(struct revision_set *set, struct revision *revision)
{
	if (revision->files++ == 0)
		set_opened(set, revision);
	return revision;
}

void revision_unref(struct revision_set *set, struct revision *revision)
{
	if (!revision)
		return;
	assert(revision->files > 0);
	if (--revision->files > 0)
		return;
	revision->used_ms = clock_mono_ms();
	set_unopened(set, revision);
	evict_unopened(set, revision->used_ms);
}
