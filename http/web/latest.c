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
#include "cluster/members/peer_names.h"
#include "cluster/pins/change.h"
#include "cluster/safety/backup.h"
#include "http/web/web.h"
#include "store/pinset.h"
#include "types/cid_set.h"
#include "types/json_scan.h"
#include "types/version_info.h"
#include "util/array.h"
#include "util/clock.h"
#include "util/rfc3339.h"

#define PIECE_BYTES (256u << 10)
#define MERGE_S 10 /* many pins that arrive with such pauses are one change */
#define CHANGES_MAX 1000
#define NAMES_MAX 3 /* that are listed of a change of many pins */

struct latest {
	struct http_request *rq;
	struct store_txn *t; /* read transaction of this turn */
	size_t limit;
	json_t *changes;
	struct cluster_request *undo; /* undoes the change; NULL: the changes are listed */
	uint64_t audit;               /* the start of the audit */
	uint64_t start, end;          /* what is left to read of it */
	uint64_t from;                /* where reading began */
	size_t piece;                 /* bytes to read; more than usual for a long line */
	struct buf text;
	struct pin before, after, stored;
	struct pin_json_keys keys; /* the keys that were given for @before */
	enum pin_mode mode;

	/* The change whose lines are being read: those of one request, the last one first. */
	json_t *change;     /* NULL: none */
	struct buf who;     /* the members of its lines from "op" on, before the pin */
	uint64_t first, at; /* position of its first line, and behind its last one */
	int64_t time_s;     /* time of the line that was read last */
	struct cid_set seen;
	json_int_t added, changed, removed;
	json_int_t expired; /* how many of the removed pins had expired */
	size_t left_as_is;  /* pins that are as it left them, so that they can be undone */
	bool whole;         /* undone as a whole or not at all */
};

/* ---- one change ---- */

/* Whether the operation changes many pins, which the audit does not list. */
static bool is_bulk(const char *op)
{
	return strncmp(op, "import\"", 7) == 0 || strncmp(op, "batch\"", 6) == 0 ||
	       strncmp(op, "cleanup\"", 8) == 0 || strncmp(op, "merge\"", 6) == 0;
}

static int end_change(struct latest *x)
{
	const char *backup = json_string_value(json_object_get(x->change, "backup"));
	json_t *j = x->change;
	struct backup found;

	if (!j)
		return 0;
	if (backup && backups_find(cluster_backups(x->rq->cluster), backup, &found) < 0)
		json_object_del(j, "backup");
	if (x->expired > 0 && x->expired == x->added + x->changed + x->removed)
		json_object_set_new(j, "op", json_string("expire"));
	x->change = NULL;
	if (json_array_size(json_object_get(j, "names")) == 0 && x->seen.n > 0) {
		json_decref(j); /* only parts of sharded content, or of allocations */
		return 0;
	}
	json_object_set_new(
	    j, "id", json_sprintf("%" PRIu64 "-%" PRIu64 "-%" PRIu64, x->audit, x->first, x->at));
	json_object_set_new(
	    j, "can_undo",
	    json_boolean(x->left_as_is > 0 && (!x->whole || x->left_as_is == x->seen.n)));
	if (x->seen.n > 0)
		json_object_update_new(j, json_pack("{sI,sI,sI}", "added", x->added, "changed",
						    x->changed, "removed", x->removed));
	return json_array_append_new(x->changes, j) < 0 ? -ENOMEM : 0;
}

/* Reads who made the change, and what is known of a change without single pins. */
static int begin_change(struct latest *x, const char *line, size_t n, const char *op, uint64_t end)
{
	struct buf head = BUF_INIT(0);
	struct peerid id;
	const char *peer, *program;
	char name[PEER_NAME_MAX];
	int r = buf_append(&head, line, n);

	if (r == 0 && head.data[n - 1] != '}')
		r = buf_byte(&head, '}');
	if (r == 0)
		x->change = json_loadb((const char *)head.data, head.len, 0, NULL);
	buf_deinit(&head);
	if (!x->change)
		return r;
	peer = json_string_value(json_object_get(x->change, "peer"));
	if (peer && peerid_parse(peer, strlen(peer), &id, NULL) == 0) {
		cluster_peer_name(x->rq->cluster, &id, name);
		if (name[0])
			json_object_set_new(x->change, "peer", json_string(name));
	}
	program = json_string_value(json_object_get(x->change, "program"));
	x->whole = program && strcmp(program, "files") == 0;
	json_object_set_new(x->change, "names", json_array());
	x->at = end;
	x->added = x->changed = x->removed = x->expired = x->left_as_is = 0;
	cid_set_deinit(&x->seen);
	cid_set_init(&x->seen);
	buf_reset(&x->who);
	return buf_append(&x->who, op, n - (size_t)(op - line));
}

/* Reads a pin or null at the start of @s, and what follows it. 1: a pin; 0: null; -errno. */
static int read_pin(struct scan *s, struct pin *ret, struct pin_json_keys *ret_keys,
		    enum pin_mode *ret_mode)
{
	size_t from = s->at;

	if (scan_peek(s) == SCAN_NULL)
		return scan_null(s);
	if (scan_skip(s) < 0)
		return -EINVAL;
	return pin_json_decode(s->text + from, s->at - from, ret, ret_mode, ret_keys, NULL) < 0
		   ? -EINVAL
		   : 1;
}

/* Whether the pin is still as the change left it: -errno, 0 or 1. */
static int is_present(struct latest *x, const struct cid *cid, const struct pin *after)
{
	struct pin_row row;
	int r = pinset_find(x->t, cid, &row);

	if (r < 0 || !after)
		return r == -ENOENT ? !after : r;
	r = pinset_decode(&row, &x->stored, NULL);
	return r < 0 ? r : change_state(&x->stored) == change_state(after);
}

/* One of the pins is NULL if the CID was not pinned. */
static int add_undo(struct latest *x, const struct cid *cid, struct pin *before,
		    const struct pin *after)
{
	struct cluster_request *rq = x->undo;
	struct cluster_item *item;

	if (array_room(rq->items, rq->n_items) < 0)
		return -ENOMEM;
	item = &rq->items[rq->n_items++];
	*item = (struct cluster_item){ .unpin = !before,
				       .if_pinned = true,
				       .reverts = true,
				       .left = change_state(after),
				       .keys = x->keys,
				       .mode = x->mode };
	pin_init(&item->pin);
	cid_copy(&item->pin.cid, cid);
	if (!before)
		return 0;
	item->undoes = pin_factors_agree(before->replication_min, before->replication_max);
	if (before->expire_at <= clock_now_s())
		before->expire_at = PIN_TIME_UNSET; /* otherwise it would expire again at once */
	return pin_copy(&item->pin, before);
}

/* Members move copies all the time: this is no change for a user. */
static bool is_move(const struct latest *x, const struct pin *before, const struct pin *after)
{
	struct pin moved = *before;

	moved.allocations = after->allocations;
	moved.n_allocations = after->n_allocations;
	return *x->who.data == 'm' && pin_equal_but_time(&moved, after);
}

static void add_name(struct latest *x, const struct cid *cid, const struct pin *p, bool was,
		     bool is)
{
	json_t *names = json_object_get(x->change, "names");

	x->added += !was;
	x->changed += was && is;
	x->removed += !is;
	x->expired += !is && p->expire_at != PIN_TIME_UNSET && p->expire_at <= x->time_s;
	if (json_array_size(names) < NAMES_MAX)
		json_array_append_new(names, p->name.n ? json_stringn(p->name.p, p->name.n)
						       : json_string(cid_text(cid).s));
	json_object_set_new(x->change, "cid", json_string(cid_text(cid).s));
}

/* @text: ,"cid":"...","before":PIN,"after":PIN, in which one can be null. */
static int add_pin(struct latest *x, const char *text, size_t n, const struct cid *cid)
{
	static const char before[] = "\"before\":", after[] = ",\"after\":";
	const char *from = memmem(text, n, before, strlen(before));
	struct scan s = { .text = text, .n = n };
	struct pin_json_keys keys;
	enum pin_mode mode;
	struct version_info version = { 0 };
	const struct pin *p;
	int was, is, r;

	if (!from)
		return 0;
	s.at = (size_t)(from - text) + strlen(before);
	was = read_pin(&s, &x->before, &x->keys, &x->mode);
	s.at += strlen(after);
	is = was < 0 || s.at >= n ? -EINVAL : read_pin(&s, &x->after, &keys, &mode);
	if (is < 0)
		return 0;
	if (is)
		version_info_read(&x->after, &version);
	x->whole |= version.marked || version_is_earlier(&version);
	if (x->undo)
		return add_undo(x, cid, was ? &x->before : NULL, is ? &x->after : NULL);
	r = is_present(x, cid, is ? &x->after : NULL);
	x->left_as_is += r == 1;
	p = is ? &x->after : &x->before;
	if (r >= 0 && (p->type == PIN_TYPE_DATA || p->type == PIN_TYPE_META) && /* with its parts */
	    !(was && is && is_move(x, &x->before, &x->after)))
		add_name(x, cid, p, was, is);
	return r < 0 ? r : 0;
}

/* ---- the audit ---- */

/* Whether a line belongs to the change that is being read. Each pin is there once. */
static bool continues(struct latest *x, const char *op, size_t n, int64_t time_s,
		      const struct cid *cid)
{
	if (!x->change || n != x->who.len || memcmp(op, x->who.data, n) != 0)
		return false;
	return cid_defined(cid) ? x->time_s - time_s <= 1 && !cid_set_has(&x->seen, cid)
				: *op == 'm' && x->time_s - time_s <= MERGE_S;
}

/* 1: the reply is complete. */
static int examine(struct latest *x, const char *line, size_t n, uint64_t end)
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
	if (!continues(x, op, head - (size_t)(op - line), time_s, &cid)) {
		r = end_change(x);
		if (r == 0 && json_array_size(x->changes) == x->limit)
			return 1;
		if (r == 0)
			r = begin_change(x, line, head, op, end);
	}
	x->time_s = time_s;
	x->first = end - n - 1;
	if (r < 0 || !pin || !x->change)
		return r;
	r = cid_set_add(&x->seen, &cid);
	return r < 0 ? r : add_pin(x, pin, n - (size_t)(pin - line), &cid);
}

/* Examines the last lines that are left. 1: there are more; 0: the reply is complete, or the rest
 * was deleted meanwhile. */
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

static void send_undo(struct latest *x)
{
	struct cluster_request *rq = x->undo;
	struct cluster_change *change = cluster_change_of(rq);

	if (rq->n_items == 0 || x->end > x->start) {
		http_fail(x->rq, 409, "This cannot be undone any more.");
		return;
	}
	change->whole = x->whole;
	change->allowed = web_number(x->rq, "allow");
	if (rq->n_items > BATCH_HELD_CHANGES || x->from - x->start > BATCH_HELD_BYTES) {
		struct item_cursor *cursor = malloc(sizeof(*cursor));

		if (!cursor) {
			http_fail_with(x->rq, -ENOMEM, NULL);
			return;
		}
		*cursor = (struct item_cursor){ rq->items, rq->items + rq->n_items };
		change->source =
		    (struct cluster_source){ .next = next_item, .free = free, .arg = cursor };
	}
	x->undo = NULL;
	http_ask(x->rq, rq, web_on_changed);
}

static void run(struct http_request *rq)
{
	struct latest *x = rq->arg;
	int r = store_read(cluster_store(rq->cluster), &x->t);

	if (r == 0) {
		r = read_piece(x);
		store_read_end(x->t);
	}
	if (r == 1) {
		http_next_turn(rq, run);
		return;
	}
	if (r == 0 && x->undo) {
		send_undo(x);
		return;
	}
	if (x->change && x->end > x->start) {
		json_decref(x->change); /* incomplete: the next page begins with it */
		x->change = NULL;
		x->end = x->at;
	}
	if (r == 0)
		r = end_change(x);
	if (r < 0)
		http_fail_with(rq, r, NULL);
	else
		http_reply_value(rq, json_pack("{s:O,s:o}", "changes", x->changes, "next",
					       x->end > x->start ? json_sprintf("%" PRIu64, x->end)
								 : json_null()));
}

static void latest_free(void *arg)
{
	struct latest *x = arg;

	json_decref(x->change);
	buf_deinit(&x->who);
	cluster_request_free(x->undo);
	buf_deinit(&x->text);
	json_decref(x->changes);
	cid_set_deinit(&x->seen);
	pin_deinit(&x->before);
	pin_deinit(&x->after);
	pin_deinit(&x->stored);
	free(x);
}

static struct latest *latest_new(struct http_request *rq)
{
	struct latest *x = http_arg_new(rq, sizeof(*x), latest_free);

	if (!x)
		return NULL;
	x->rq = rq;
	x->piece = PIECE_BYTES;
	x->limit = web_limit(rq, 10, CHANGES_MAX);
	x->changes = json_array();
	pin_init(&x->before);
	pin_init(&x->after);
	pin_init(&x->stored);
	cid_set_init(&x->seen);
	return x;
}

void web_get_changes(struct http_request *rq)
{
	struct latest *x = latest_new(rq);
	uint64_t before = web_number(rq, "before");
	int64_t mtime_ns;

	if (!x)
		return;
	journal_range(cluster_audit(rq->cluster), &x->audit, &x->end, &mtime_ns);
	x->start = x->audit;
	if (before > 0 && before < x->end)
		x->end = before > x->start ? before : x->start;
	x->from = x->end;
	run(rq);
}

void web_post_undo(struct http_request *rq)
{
	const char *change = http_query_given(&rq->query, "change", "");
	struct latest *x = web_may_allow(rq) ? latest_new(rq) : NULL;

	if (!x)
		return;
	if (sscanf(change, "%" SCNu64 "-%" SCNu64 "-%" SCNu64, &x->audit, &x->start, &x->end) !=
		3 ||
	    x->start < x->audit || x->end < x->start) {
		http_fail(rq, 400, "\"%s\" is no change", change);
		return;
	}
	x->from = x->end;
	x->undo = cluster_change_new(0);
	if (x->undo)
		run(rq);
	else
		http_fail_with(rq, -ENOMEM, NULL);
}
