#include "cluster/safety/complete.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/context/context.h"
#include "cluster/members/others.h"
#include "cluster/tracker/tracker.h"
#include "util/clock.h"
#include "util/path.h"
#include "util/quote.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define ID_TEXT (2 * STORE_ID_BYTES)
#define ALONE_MS 60000 /* within this time, the other peers would have found a new one */
#define OWN_MS 3000    /* within this time, running peers with known addresses are connected */

/* In place of an ID: no store of this peer has had the pinset yet. */
static const char no_id[] = "00000000000000000000000000000000";
/* A second line: see COMPLETE_OWN. */
static const char own[] = "\nnot compared";

/* ---- the file ---- */

/* Reads the file: the ID, a space, the data folder, perhaps @own, a newline. */
static int read_file(const struct complete *x, struct buf *ret)
{
	int r = path_read(x->path, PATH_MAX + ID_TEXT + 2 + sizeof(own), ret, NULL);

	while (r == 0 && ret->len > 0 && ret->data[ret->len - 1] == '\n')
		ret->len--;
	if (r == 0)
		r = buf_terminate(ret);
	return r == 0 && ret->len < ID_TEXT + 2 ? -EBADMSG : r;
}

/* There is only one attempt, also if it fails. */
static void write_file(const struct cluster *c, const char *id, const char *more)
{
	struct buf text = BUF_INIT(0);
	struct err e = { 0 };

	if (id[0] && buf_printf(&text, "%s %s%s\n", id, c->opt.data_folder, more) == 0 &&
	    path_write_atomic(c->complete->path, text.data, text.len, 0600, &e) < 0)
		log_warn("%s; a later start will not notice if the data folder is missing", e.msg);
	buf_deinit(&text);
}

/* ---- the state ---- */

static bool is_removed(const struct complete *x)
{
	return access(x->path, F_OK) < 0;
}

void complete_confirm(struct cluster *c)
{
	struct complete *x = c->complete;
	const int before = atomic_load(&x->state);

	if (is_removed(x)) /* lists work already, and the new file must not interrupt that */
		atomic_store(&x->state, COMPLETE);
	write_file(c, x->id, "");
	x->named = true;
	atomic_store(&x->state, COMPLETE);
	if (before != COMPLETE)
		log_info("this peer has its pinset");
}

void complete_reset(struct cluster *c)
{
	struct complete *x = c->complete;

	x->named = false;
	atomic_store(&x->state, COMPLETE);
	unlink(x->path);
	complete_tick(c);
}

/* Empty if the store has no ID. */
static void name_store(struct store *s, char ret[ID_TEXT + 1])
{
	uint8_t id[STORE_ID_BYTES];

	ret[0] = '\0';
	if (s && store_id(s, id) == 0)
		for (unsigned i = 0; i < STORE_ID_BYTES; i++)
			snprintf(ret + (size_t)2 * i, 3, "%02x", id[i]);
}

bool cluster_had_pins(const char *config_folder, struct store *except)
{
	struct complete x = { .path = path_join(config_folder, CLUSTER_STORE_ID) };
	struct buf file = BUF_INIT(0);
	bool had = x.path && read_file(&x, &file) == 0 &&
		   strncmp((const char *)file.data, no_id, ID_TEXT) != 0;

	name_store(except, x.id);
	had = had && strncmp((const char *)file.data, x.id, ID_TEXT) != 0;

	buf_deinit(&file);
	free(x.path);
	return had;
}

static bool has_pins(const struct cluster *c)
{
	struct store_info info;

	return store_info_read(c->opt.store, &info) == 0 && info.pins > 0;
}

void complete_check(struct cluster *c)
{
	/* It has just joined a cluster: lists are refused until it has the pins. */
	bool lacks =
	    atomic_load(&c->complete->state) == COMPLETE_NEW && cluster_known_others(c) > 0;

	if (cluster_has_peerset(c) && !has_pins(c) && !lacks)
		complete_reset(c);
}

int complete_new(struct cluster *c)
{
	struct complete *x = c->complete = calloc(1, sizeof(*x));
	struct buf file = BUF_INIT(0);

	if (x)
		x->path = path_join(c->opt.config_folder, CLUSTER_STORE_ID);
	if (!x || !x->path)
		return -ENOMEM;
	name_store(c->opt.store, x->id);
	if (read_file(x, &file) == 0) {
		char *text = (char *)file.data, *folder = text + ID_TEXT + 1;
		char *more = strstr(folder, own);

		if (more)
			*more = '\0';
		if (strncmp(text, x->id, ID_TEXT) == 0 && more)
			atomic_store(&x->state, COMPLETE_OWN);
		else if (strncmp(text, x->id, ID_TEXT) == 0)
			x->named = strcmp(folder, c->opt.data_folder) == 0;
		else if (strncmp(text, no_id, ID_TEXT) == 0)
			atomic_store(&x->state, COMPLETE_NEW);
		else if ((x->missing = strdup(folder)))
			atomic_store(&x->state, COMPLETE_MISSING);
	}
	buf_deinit(&file);
	return 0;
}

static void complete_expect(struct cluster *c, bool lacks)
{
	struct complete *x = c->complete;

	if (c->opt.read_only || atomic_load(&x->state) != COMPLETE ||
	    (!lacks && (x->named || has_pins(c) || cluster_known_others(c) == 0)))
		return;
	write_file(c, no_id, "");
	x->named = false;
	x->new_ms = uv_now(c->opt.loop);
	atomic_store(&x->state, COMPLETE_NEW);
}

void cluster_expect_pins(struct cluster *c, bool lacks)
{
	if (cluster_is_blank(c))
		lacks |= !has_pins(c); /* it belongs to no raft cluster, or has lost it */
	complete_expect(c, lacks);
}

bool complete_lacks_blocks(const struct cluster *c)
{
	struct consensus_sync sync;

	return cluster_sync(c, &sync) && sync.wanted > 0;
}

/* crdt: whether a new peer has pins, but none that others had to send: no block is missing that its
 * history refers to, and no other peer is connected. Then the pins are a pinset of its own. */
static bool has_own_pins(const struct cluster *c)
{
	return c->consensus && !cluster_has_peerset(c) &&
	       atomic_load(&c->complete->state) == COMPLETE_NEW &&
	       atomic_load(&c->complete->connected_ms) == 0 && !complete_lacks_blocks(c) &&
	       has_pins(c);
}

/* From now on, those of the others are later changes, so lists work while they arrive. */
static void complete_keep_own(struct cluster *c)
{
	write_file(c, c->complete->id, own);
	atomic_store(&c->complete->state, COMPLETE_OWN);
}

/* A lone peer without pins does not name its store: its data folder can be removed. */
static bool is_due(const struct cluster *c)
{
	const struct complete *x = c->complete;
	int state = atomic_load(&x->state);

	if (state == COMPLETE)
		return has_pins(c);
	if (cluster_has_peerset(c))
		return c->consensus->ops->caught_up(c->consensus);
	return is_removed(x) || (state != COMPLETE_MISSING && cluster_known_others(c) == 0 &&
				 uv_now(c->opt.loop) - x->new_ms >= ALONE_MS);
}

void cluster_compare_pins(struct cluster *c)
{
	bool others = !cluster_has_peerset(c) && cluster_known_others(c) > 0;

	c->complete->new_ms = uv_now(c->opt.loop);
	atomic_store(&c->complete->comparing, others);
}

static void complete_compare(struct cluster *c)
{
	struct complete *x = c->complete;

	complete_ask(c);
	if (atomic_load(&x->connected_ms) == 0 && uv_now(c->opt.loop) - x->new_ms >= ALONE_MS)
		atomic_store(&x->comparing, false);
}

void complete_tick(struct cluster *c)
{
	struct complete *x = c->complete;

	if (atomic_load(&x->comparing))
		complete_compare(c);
	if (x->named || c->opt.read_only)
		return;
	if (atomic_load(&x->role) != COMPLETE_AS_LONE)
		complete_expect(c, false);
	if (is_due(c))
		complete_confirm(c);
	else if (atomic_load(&x->state) != COMPLETE)
		complete_ask(c);
	if (has_own_pins(c) && uv_now(c->opt.loop) - x->new_ms >= OWN_MS)
		complete_keep_own(c);
}

void complete_set_role(struct cluster *c, enum complete_role role)
{
	atomic_store(&c->complete->role, role);
}

void complete_found(struct cluster *c)
{
	if (!c->complete->named && atomic_load(&c->complete->state) == COMPLETE &&
	    !cluster_has_peerset(c))
		complete_confirm(c);
}

bool complete_has_joined(struct cluster *c)
{
	const struct complete *x = c->complete;

	if (!x->has_compared)
		complete_tick(c);
	if (cluster_has_peerset(c))
		return c->consensus->ops->caught_up(c->consensus);
	if (!x->has_compared)
		complete_ask(c);
	return x->has_compared && c->consensus->ops->caught_up(c->consensus);
}

void complete_free(struct cluster *c)
{
	struct complete *x = c->complete;

	if (!x)
		return;
	/* in case the first pins were made in the last second */
	if (x->path && !x->named && atomic_load(&x->state) == COMPLETE && has_pins(c))
		complete_confirm(c);
	free(x->path);
	free(x->missing);
	free(x);
}

bool cluster_store_missing(const struct cluster *c)
{
	return atomic_load(&c->complete->state) == COMPLETE_MISSING &&
	       cluster_complete(c, NULL) < 0;
}

int cluster_complete(const struct cluster *c, struct err *why)
{
	const struct complete *x = c->complete;
	int state = atomic_load(&x->state);
	bool raft = cluster_has_peerset(c); /* only the members know whether they lack pins */
	char word[PATH_MAX];

	/* The file may have been written again since the state was read. */
	if (state == COMPLETE || is_removed(x) || atomic_load(&x->state) == COMPLETE)
		return 0;
	quote_shell(x->path, word, sizeof(word));
	if (state != COMPLETE_MISSING) {
		err_set(why, -ENODATA,
			COMPLETE_NEW_TEXT " and does not have the pins of the other peers yet. If "
					  "it stays so, start these peers, or see peers/ for what "
					  "separates them%s%s",
			raft ? "" : ". To begin with the pins that are here, run: rm ",
			raft ? "" : word);
		return state == COMPLETE_OWN || has_own_pins(c) ? 0 : -ENODATA;
	}
	return err_set(
	    why, -ENODATA,
	    "the pinset of this peer is missing: it was in %s, and %s has a new store. If a disk "
	    "is not mounted, stop pinfs, mount the disk, and start pinfs again. To begin with a "
	    "new pinset, copy a dump to state/import%s%s",
	    x->missing,
	    strcmp(x->missing, c->opt.data_folder) == 0 ? "this folder now" : c->opt.data_folder,
	    raft ? "" : ", or run: rm ", raft ? "" : word);
}

bool cluster_caught_up(const struct cluster *c)
{
	return !atomic_load(&c->complete->comparing) &&
	       atomic_load(&c->complete->role) != COMPLETE_AS_NEWCOMER &&
	       (cluster_has_peerset(c) || atomic_load(&c->complete->state) == COMPLETE) &&
	       (!c->consensus || c->consensus->ops->caught_up(c->consensus));
}

bool cluster_is_behind(const struct cluster *c, bool started)
{
	struct consensus *engine = c->consensus;
	struct consensus_sync sync = { 0 };

	if (!engine) /* closing */
		return false;
	if (cluster_sync(c, &sync) && started && sync.last_heard_s == 0 &&
	    cluster_known_others(c) > 0)
		return true;
	/* Blocks that no peer has provided so far can still arrive, and pin the CID again, unless
	 * they are lost for good. */
	return !engine->ops->caught_up(engine) ||
	       (sync.lost > 0 && clock_mono_ms() - sync.lost_ms < TRACKER_BEHIND_MS);
}
