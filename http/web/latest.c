/*
 * The latest changes of pins for the web page, and undoing them. The audit has them: it is read
 * backwards, one piece in each turn, and only as far as the page shows. A change is listed and
 * undone as a whole, however many lines it has.
 *
 * A change is named by the positions of its lines in the audit, "START-FROM-TO" (see journal_read).
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/options.h"
#include "cluster/context/request.h"
#include "cluster/import/batch.h"
#include "cluster/journal/journal.h"
#include "cluster/members/members_json.h"
#include "cluster/members/peer_names.h"
#include "cluster/pins/change.h"
#include "cluster/safety/backup.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "types/cid_set.h"
#include "types/json_scan.h"
#include "types/name.h"
#include "types/versions/version_info.h"
#include "util/array.h"
#include "util/clock.h"
#include "util/rfc3339.h"

#define PIECE_BYTES (256u << 10)
#define MERGE_S 10 /* bulk merges at most this far apart count as one change */
#define CHANGES_MAX 1000
#define FOLDERS_MAX 100
#define NAMES_MAX 3 /* how many pin names are listed for one change */

struct latest {
	struct http_request *rq;
	struct store_txn *txn; /* read transaction of this turn */
	size_t limit;
	json_t *changes;
	struct cluster_request *undo; /* undoes the change; NULL: the changes are listed */
	uint64_t audit;               /* the start of the audit */
	uint64_t start, end;          /* the range of the audit that is still unread */
	uint64_t from;                /* where reading began */
	size_t piece;                 /* bytes to read; more than usual for a long line */
	struct buf text;
	struct pin before, after, stored;
	struct pin_json_keys keys; /* the keys that were given for @before */
	enum pin_mode mode;

	/* The change whose lines are being read: those of one request, the last one first. */
	json_t *change;     /* NULL: none */
	struct buf who;     /* the members of its lines from "op" on, before the pin */
	uint64_t first, at; /* start of its first line, and end of its last line */
	int64_t time_s;     /* time of the line that was read last */
	struct cid_set seen;
	json_int_t added, changed, removed;
	json_int_t expired; /* how many of the removed pins had expired */
	size_t left_as_is;  /* pins that have not changed since, and so can be reverted */
	bool whole;         /* undone as a whole or not at all */
	/* The machine that has stored the new versions of the change, or "". With
	 * @has_other_author, some pin may have been changed on a different machine. */
	char machine[PEER_NAME_MAX];
	bool has_other_author;
};

/* ---- one change ---- */

/* Whether the operation changes many pins, which the audit does not list. */
static bool is_bulk(const char *op)
{
	return strncmp(op, "import\"", 7) == 0 || strncmp(op, "batch\"", 6) == 0 ||
	       strncmp(op, "cleanup\"", 8) == 0 || strncmp(op, "merge\"", 6) == 0;
}

static int end_change(struct latest *latest)
{
	const char *backup = json_string_value(json_object_get(latest->change, "backup"));
	json_t *j = latest->change;
	struct backup found;

	if (!j)
		return 0;
	/* Neither a dump that is gone nor an empty one can be restored. */
	if (backup && (backups_find(cluster_backups(latest->rq->cluster), backup, &found) < 0 ||
		       found.size == 0))
		json_object_del(j, "backup");
	if (latest->expired > 0 &&
	    latest->expired == latest->added + latest->changed + latest->removed)
		json_object_set_new(j, "op", json_string("expire"));
	latest->change = NULL;
	if (json_array_size(json_object_get(j, "names")) == 0 && latest->seen.n > 0) {
		json_decref(j); /* only parts of sharded content or allocations have changed */
		return 0;
	}
	json_object_set_new(j, "id",
			    json_sprintf("%" PRIu64 "-%" PRIu64 "-%" PRIu64, latest->audit,
					 latest->first, latest->at));
	json_object_set_new(j, "can_undo",
			    json_boolean(latest->left_as_is > 0 &&
					 (!latest->whole || latest->left_as_is == latest->seen.n)));
	if (latest->machine[0] && !latest->has_other_author)
		json_object_set_new(j, "machine", json_string(latest->machine));
	if (latest->seen.n > 0)
		json_object_update_new(j, json_pack("{sI,sI,sI}", "added", latest->added, "changed",
						    latest->changed, "removed", latest->removed));
	return json_array_append_new(latest->changes, j) < 0 ? -ENOMEM : 0;
}

/* Starts a change from the fields of @line that describe no single pin, such as the author. */
static int begin_change(struct latest *latest, const char *line, size_t n, const char *op,
			uint64_t end)
{
	struct buf head = BUF_INIT(0);
	struct peerid id;
	const char *peer, *program;
	char name[PEER_NAME_MAX];
	int r = buf_append(&head, line, n);

	if (r == 0 && head.data[n - 1] != '}')
		r = buf_byte(&head, '}');
	if (r == 0)
		latest->change = json_loadb((const char *)head.data, head.len, 0, NULL);
	buf_deinit(&head);
	if (!latest->change)
		return r;
	peer = json_string_value(json_object_get(latest->change, "peer"));
	if (peer && peerid_parse(peer, strlen(peer), &id, NULL) == 0) {
		cluster_peer_name(latest->rq->cluster, &id, name);
		if (name[0])
			json_object_set_new(latest->change, "peer", json_string(name));
	}
	program = json_string_value(json_object_get(latest->change, "program"));
	latest->whole = program && strcmp(program, "files") == 0;
	json_object_set_new(latest->change, "names", json_array());
	json_object_set_new(latest->change, "folders", json_object());
	latest->at = end;
	latest->machine[0] = '\0';
	latest->has_other_author = false;
	latest->added = latest->changed = latest->removed = latest->expired = latest->left_as_is =
	    0;
	cid_set_deinit(&latest->seen);
	cid_set_init(&latest->seen);
	buf_reset(&latest->who);
	return buf_append(&latest->who, op, n - (size_t)(op - line));
}

/* Reads a pin or null at the position of @scan. Returns 1 for a pin, 0 for null, or -errno. */
static int read_pin(struct scan *scan, struct pin *ret, struct pin_json_keys *ret_keys,
		    enum pin_mode *ret_mode)
{
	size_t from = scan->at;

	if (scan_peek(scan) == SCAN_NULL)
		return scan_null(scan);
	if (scan_skip(scan) < 0)
		return -EINVAL;
	return pin_json_decode(scan->text + from, scan->at - from, ret, ret_mode, ret_keys, NULL) <
		       0
		   ? -EINVAL
		   : 1;
}

/* Returns 1 if the pin is still as the change left it, 0 if it is not, or -errno. */
static int is_present(struct latest *latest, const struct cid *cid, const struct pin *after)
{
	struct pin_row row;
	int r = pinset_find(latest->txn, cid, &row);

	if (r < 0 || !after)
		return r == -ENOENT ? !after : r;
	r = pinset_decode(&row, &latest->stored, NULL);
	return r < 0 ? r : change_state(&latest->stored) == change_state(after);
}

/* Adds an item that reverts one pin. @before or @after is NULL if the CID was not pinned then. */
static int add_undo(struct latest *latest, const struct cid *cid, struct pin *before,
		    const struct pin *after)
{
	struct cluster_request *undo = latest->undo;
	struct cluster_item *item;

	if (array_room(undo->items, undo->n_items) < 0)
		return -ENOMEM;
	item = &undo->items[undo->n_items++];
	*item = (struct cluster_item){ .unpin = !before,
				       .if_pinned = true,
				       .reverts = true,
				       .left = change_state(after),
				       .keys = latest->keys,
				       .mode = latest->mode };
	pin_init(&item->pin);
	cid_copy(&item->pin.cid, cid);
	if (!before)
		return 0;
	item->undoes = pin_factors_agree(before->replication_min, before->replication_max);
	if (before->expire_at <= clock_now_s())
		before->expire_at = PIN_TIME_UNSET; /* otherwise it would expire again at once */
	return pin_copy(&item->pin, before);
}

/* Returns whether a merge changed only the allocations. Members move copies all the time, so such
 * changes are not shown. */
static bool is_move(const struct latest *latest, const struct pin *before, const struct pin *after)
{
	struct pin moved = *before;

	moved.allocations = after->allocations;
	moved.n_allocations = after->n_allocations;
	return *latest->who.data == 'm' && pin_equal_but_time(&moved, after);
}

/* What a line of the audit does to a pin, as a user sees it. The pin of a removed folder stays as
 * an earlier version, but counts as removed, and as added when it returns. */
enum effect {
	EFFECT_ADDS,
	EFFECT_CHANGES,
	EFFECT_REMOVES
};

/* @before or @after is NULL if the CID was not pinned then. */
static enum effect effect_of(const struct version_info *before, const struct version_info *after)
{
	if (!before)
		return EFFECT_ADDS;
	if (!after || (before->end == VERSION_PRESENT && after->end == VERSION_REMOVED))
		return EFFECT_REMOVES;
	if (before->end == VERSION_REMOVED && after->end == VERSION_PRESENT)
		return EFFECT_ADDS;
	return EFFECT_CHANGES;
}

static void add_name(struct latest *latest, const struct cid *cid, const struct pin *pin,
		     enum effect effect, bool is_pinned)
{
	json_t *names = json_object_get(latest->change, "names");

	latest->added += effect == EFFECT_ADDS;
	latest->changed += effect == EFFECT_CHANGES;
	latest->removed += effect == EFFECT_REMOVES;
	latest->expired +=
	    !is_pinned && pin->expire_at != PIN_TIME_UNSET && pin->expire_at <= latest->time_s;
	if (json_array_size(names) < NAMES_MAX)
		json_array_append_new(names, pin->name.n ? json_stringn(pin->name.p, pin->name.n)
							 : json_string(cid_text(cid).s));
	json_object_set_new(latest->change, "cid", json_string(cid_text(cid).s));
}

/* The key "folders" of a change says for each folder whether it has a present version "before" and
 * "after". A change lacks that key if it has other pins too, or too many folders. @pin is NULL if
 * the CID was not pinned at that @side. */
static void note_folder(struct latest *latest, const struct pin *pin,
			const struct version_info *version, const char *side)
{
	json_t *folders = json_object_get(latest->change, "folders"), *folder;
	char name[NAME_FOLDER_MAX + 1];

	if (!pin || !folders)
		return;
	if (!version_is_of_files(version) || json_object_size(folders) == FOLDERS_MAX) {
		json_object_del(latest->change, "folders");
		return;
	}
	snprintf(name, sizeof(name), "%.*s", (int)pin->name.n, pin->name.n ? pin->name.p : "");
	if (!json_object_get(folders, name))
		json_object_set_new(folders, name, json_object());
	folder = json_object_get(folders, name);
	if (!version_is_earlier(version))
		json_object_set_new(folder, side, json_true());
}

/* Records which machine has changed a pin. The audit does not know that for the changes of other
 * peers, but the pin of a new version names the machine that has stored it. @before and @after are
 * zeroed if the CID was not pinned then. */
static void note_machine(struct latest *latest, enum effect effect,
			 const struct version_info *before, const struct version_info *after)
{
	const struct peerid *self = &cluster_options(latest->rq->cluster)->self;
	char machine[PEER_NAME_MAX] = "";

	if (effect == EFFECT_CHANGES && version_is_earlier(after))
		return; /* A version is replaced by the machine that stores its successor. */
	/* A version that only returns, as by an undo, still names its first machine. */
	if (version_is_made(after) && !version_is_earlier(after) &&
	    after->stored != before->stored && !peerid_equal(&after->author, self))
		version_info_host(&latest->after, machine, sizeof(machine));
	if (!machine[0] || (latest->machine[0] && strcmp(machine, latest->machine) != 0))
		latest->has_other_author = true;
	strcpy(latest->machine, machine);
}

/* Adds a pin to the current change. @text contains "before":PIN,"after":PIN, where one PIN can be
 * null. */
static int add_pin(struct latest *latest, const char *text, size_t n, const struct cid *cid)
{
	static const char before[] = "\"before\":", after[] = ",\"after\":";
	const char *from = memmem(text, n, before, strlen(before));
	struct scan scan = { .text = text, .n = n };
	struct pin_json_keys keys;
	enum pin_mode mode;
	struct version_info old_version = { 0 }, version = { 0 };
	enum effect effect;
	const struct pin *pin;
	int was_pinned, is_pinned, r;

	if (!from)
		return 0;
	scan.at = (size_t)(from - text) + strlen(before);
	was_pinned = read_pin(&scan, &latest->before, &latest->keys, &latest->mode);
	scan.at += strlen(after);
	is_pinned = was_pinned < 0 || scan.at >= n ? -EINVAL
						   : read_pin(&scan, &latest->after, &keys, &mode);
	if (is_pinned < 0)
		return 0;
	if (is_pinned)
		version_info_read(&latest->after, &version);
	if (was_pinned)
		version_info_read(&latest->before, &old_version);
	effect = effect_of(was_pinned ? &old_version : NULL, is_pinned ? &version : NULL);
	/* A removed folder can return alone, but the pins of an edit depend on each other. */
	if (effect != EFFECT_REMOVES)
		latest->whole |= version.has_own_keys || version_is_earlier(&version);
	if (latest->undo)
		return add_undo(latest, cid, was_pinned ? &latest->before : NULL,
				is_pinned ? &latest->after : NULL);
	r = is_present(latest, cid, is_pinned ? &latest->after : NULL);
	latest->left_as_is += r == 1;
	pin = is_pinned ? &latest->after : &latest->before;
	/* The meta pin of sharded content stands for all its parts. */
	if (r < 0 || (pin->type != PIN_TYPE_DATA && pin->type != PIN_TYPE_META) ||
	    (was_pinned && is_pinned && is_move(latest, &latest->before, &latest->after)))
		return r < 0 ? r : 0;
	add_name(latest, cid, pin, effect, is_pinned);
	note_folder(latest, was_pinned ? &latest->before : NULL, &old_version, "before");
	note_folder(latest, is_pinned ? &latest->after : NULL, &version, "after");
	if (*latest->who.data == 'm')
		note_machine(latest, effect, &old_version, &version);
	return 0;
}

/* ---- the audit ---- */

/* Returns whether a line belongs to the current change. A change contains each pin only once. */
static bool continues(struct latest *latest, const char *op, size_t n, int64_t time_s,
		      const struct cid *cid)
{
	if (!latest->change || n != latest->who.len || memcmp(op, latest->who.data, n) != 0)
		return false;
	return cid_defined(cid) ? latest->time_s - time_s <= 1 && !cid_set_has(&latest->seen, cid)
				: *op == 'm' && latest->time_s - time_s <= MERGE_S;
}

/* Processes one line of the audit. Returns 1 if the reply is complete, otherwise 0 or -errno. */
static int examine(struct latest *latest, const char *line, size_t n, uint64_t end)
{
	static const char time[] = "{\"time\":\"", op_key[] = "\"op\":\"",
			  cid_key[] = ",\"cid\":\"";
	const char *op = memmem(line, n, op_key, strlen(op_key));
	const char *pin = memmem(line, n, cid_key, strlen(cid_key)), *quote = NULL;
	size_t head = pin ? (size_t)(pin - line) : n;
	struct cid cid = { 0 };
	int64_t time_s;
	int r = 0;

	if (!op || (size_t)(op - line) < strlen(time) + 2 ||
	    rfc3339_parse(line + strlen(time), (size_t)(op - 2 - line) - strlen(time), &time_s) < 0)
		return 0;
	op += strlen(op_key);
	if (pin) {
		pin += strlen(cid_key);
		quote = memchr(pin, '"', n - (size_t)(pin - line));
	}
	if (pin ? *op == 'r' || !quote || cid_parse(pin, (size_t)(quote - pin), &cid, NULL) < 0
		: !is_bulk(op))
		return 0; /* a copy that moved, or no change of pins */
	if (!continues(latest, op, head - (size_t)(op - line), time_s, &cid)) {
		r = end_change(latest);
		if (r == 0 && json_array_size(latest->changes) == latest->limit)
			return 1;
		if (r == 0)
			r = begin_change(latest, line, head, op, end);
	}
	latest->time_s = time_s;
	latest->first = end - n - 1;
	if (r < 0 || !pin || !latest->change)
		return r;
	r = cid_set_add(&latest->seen, &cid);
	return r < 0 ? r : add_pin(latest, pin, n - (size_t)(pin - line), &cid);
}

/* Examines the last unread lines. Returns 1 if more lines remain, 0 if the reply is complete or the
 * rest of the audit was deleted meanwhile, or -errno. */
static int read_piece(struct latest *latest)
{
	uint64_t from = latest->end - latest->start > latest->piece ? latest->end - latest->piece
								    : latest->start;
	size_t n = (size_t)(latest->end - from);
	const char *first, *end, *newline;
	int r = buf_reserve(&latest->text, n);

	if (r < 0)
		return r;
	first = (const char *)latest->text.data;
	end = first + n;
	if (journal_read(cluster_audit(latest->rq->cluster), latest->audit, from - latest->audit,
			 latest->text.data, n) != (ssize_t)n)
		return 0;
	if (from > latest->start) {
		newline = memchr(first, '\n', n);
		first = newline ? newline + 1 : end;
	}
	latest->piece = first == end ? 2 * latest->piece : PIECE_BYTES;
	while (first < end) {
		const char *line;

		newline = memrchr(first, '\n', (size_t)(end - 1 - first));
		line = newline ? newline + 1 : first;
		r = examine(latest, line, (size_t)(end - 1 - line), latest->end);
		if (r != 0)
			return r < 0 ? r : 0;
		latest->end -= (uint64_t)(end - line);
		end = line;
	}
	return latest->end > latest->start;
}

/* The items of a change that is too large for one transaction, as a struct cluster_source. */
struct item_cursor {
	struct cluster_item *next, *end;
};

static int next_item(void *arg, struct cluster_item *ret, struct err *e)
{
	struct item_cursor *cursor = arg;
	struct cluster_item *item = cursor->next;

	if (item == cursor->end)
		return 0;
	cursor->next++;
	pin_deinit(&ret->pin);
	*ret = *item;
	pin_init(&item->pin);
	return 1;
}

static void send_undo(struct latest *latest)
{
	struct cluster_request *undo = latest->undo;
	struct cluster_change *change = cluster_change_of(undo);

	if (undo->n_items == 0 || latest->end > latest->start) {
		http_fail(latest->rq, 409, "This cannot be undone any more.");
		return;
	}
	change->whole = latest->whole;
	change->retains = true;
	change->allowed = web_number(latest->rq, "allow");
	if (undo->n_items > BATCH_HELD_CHANGES || latest->from - latest->start > BATCH_HELD_BYTES) {
		struct item_cursor *cursor = malloc(sizeof(*cursor));

		if (!cursor) {
			http_fail_with(latest->rq, -ENOMEM, NULL);
			return;
		}
		*cursor = (struct item_cursor){ undo->items, undo->items + undo->n_items };
		change->source =
		    (struct cluster_source){ .next = next_item, .free = free, .arg = cursor };
	}
	latest->undo = NULL;
	http_ask(latest->rq, undo, web_on_changed);
}

static void run(struct http_request *rq)
{
	struct latest *latest = rq->arg;
	int r = store_read(cluster_store(rq->cluster), &latest->txn);

	if (r == 0) {
		r = read_piece(latest);
		store_read_end(latest->txn);
	}
	if (r == 1) {
		http_next_turn(rq, run);
		return;
	}
	if (r == 0 && latest->undo) {
		send_undo(latest);
		return;
	}
	if (latest->change && latest->end > latest->start) {
		json_decref(latest->change); /* the next page begins with this incomplete change */
		latest->change = NULL;
		latest->end = latest->at;
	}
	if (r == 0)
		r = end_change(latest);
	if (r < 0)
		http_fail_with(rq, r, NULL);
	else
		http_reply_value(
		    rq,
		    json_pack("{s:O,s:o,s:o}", "changes", latest->changes, "peername",
			      shown_text(cluster_options(rq->cluster)->config->peername), "next",
			      latest->end > latest->start ? json_sprintf("%" PRIu64, latest->end)
							  : json_null()));
}

static void latest_free(void *arg)
{
	struct latest *latest = arg;

	json_decref(latest->change);
	buf_deinit(&latest->who);
	cluster_request_free(latest->undo);
	buf_deinit(&latest->text);
	json_decref(latest->changes);
	cid_set_deinit(&latest->seen);
	pin_deinit(&latest->before);
	pin_deinit(&latest->after);
	pin_deinit(&latest->stored);
	free(latest);
}

static struct latest *latest_new(struct http_request *rq)
{
	struct latest *latest = http_arg_new(rq, sizeof(*latest), latest_free);

	if (!latest)
		return NULL;
	latest->rq = rq;
	latest->piece = PIECE_BYTES;
	latest->limit = web_limit(rq, 10, CHANGES_MAX);
	latest->changes = json_array();
	pin_init(&latest->before);
	pin_init(&latest->after);
	pin_init(&latest->stored);
	cid_set_init(&latest->seen);
	return latest;
}

void web_get_changes(struct http_request *rq)
{
	struct latest *latest = latest_new(rq);
	uint64_t before = web_number(rq, "before");
	int64_t mtime_ns;

	if (!latest)
		return;
	journal_range(cluster_audit(rq->cluster), &latest->audit, &latest->end, &mtime_ns);
	latest->start = latest->audit;
	if (before > 0 && before < latest->end)
		latest->end = before > latest->start ? before : latest->start;
	latest->from = latest->end;
	run(rq);
}

void web_post_undo(struct http_request *rq)
{
	const char *change = http_query_given(&rq->query, "change", "");
	struct latest *latest = web_may_allow(rq) ? latest_new(rq) : NULL;

	if (!latest)
		return;
	if (sscanf(change, "%" SCNu64 "-%" SCNu64 "-%" SCNu64, &latest->audit, &latest->start,
		   &latest->end) != 3 ||
	    latest->start < latest->audit || latest->end < latest->start) {
		http_fail(rq, 400, "\"%s\" is no change", change);
		return;
	}
	latest->from = latest->end;
	latest->undo = cluster_change_new(0);
	if (latest->undo)
		run(rq);
	else
		http_fail_with(rq, -ENOMEM, NULL);
}
