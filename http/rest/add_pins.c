#include "http/rest/add_pins.h"

#include <assert.h>
#include <errno.h>

#include "cluster/context/options.h"
#include "cluster/pins/uploads.h"
#include "http/internal.h"
#include "ipfs/kubo_add.h"
#include "store/holes.h"

#define UNPIN_MS 3000 /* for one call, which a shutdown waits for */

int add_pins_guard(struct add_pins *pins, const struct cid *guard)
{
	int r = buf_append(&pins->guards, guard, sizeof(*guard));

	if (r == 0)
		uploads_begin(pins->cluster, guard, 1);
	return r;
}

int add_pins_add_root(struct add_pins *pins, const struct cid *root)
{
	struct add_root entry = { .ours = false };

	cid_copy(&entry.cid, root);
	return buf_append(&pins->roots, &entry, sizeof(entry));
}

size_t add_pins_roots(const struct add_pins *pins, const struct add_root **ret)
{
	*ret = (const struct add_root *)(const void *)pins->roots.data;
	return pins->roots.len / sizeof(**ret);
}

static struct add_root *add_pins_next(struct add_pins *pins)
{
	return (struct add_root *)(void *)pins->roots.data + pins->next;
}

static void add_pins_continue(struct add_pins *pins);

static void on_pinned(void *arg, int status, const struct err *e)
{
	struct add_pins *pins = arg;

	if (status < 0) {
		pins->done(pins->arg, status, e);
		return;
	}
	pins->next++;
	add_pins_continue(pins);
}

static void add_pins_pin(struct add_pins *pins, bool ours)
{
	struct add_root *root = add_pins_next(pins);
	int r;

	root->ours = ours;
	if (ours)
		uploads_begin(pins->cluster, &root->cid, 1);
	r = kubo_pin_add(pins->kubo, &root->cid, -1, false, NULL, NULL, on_pinned, pins, NULL);
	if (r < 0)
		pins->done(pins->arg, r, NULL);
}

/* Kubo replaces a direct pin by a recursive one, which then stays, too. */
static void on_direct(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct add_pins *pins = arg;

	if (status < 0)
		pins->done(pins->arg, status, e);
	else
		add_pins_pin(pins, kind == KUBO_UNPINNED);
}

static void on_tree(void *arg, int status, const struct err *e)
{
	struct add_pins *pins = arg;

	add_pins_next(pins)->is_partial = status == -ENOENT;
	if (status == -ENOENT) {
		on_pinned(pins, 0, NULL);
		return;
	}
	if (status == 0)
		status = kubo_pin_ls_one(pins->kubo, &add_pins_next(pins)->cid, KUBO_DIRECT,
					 on_direct, pins, NULL);
	if (status < 0)
		pins->done(pins->arg, status, e);
}

static bool may_have_holes(const struct add_pins *pins, const struct cid *root)
{
	struct partial_copy copy;
	struct store_txn *txn;
	int r = store_read(cluster_store(pins->cluster), &txn);

	if (r < 0)
		return true;
	r = holes_get_copy(txn, root, &copy);
	store_read_end(txn);
	return r != -ENOENT;
}

static void on_recursive(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct add_pins *pins = arg;
	struct add_root *root = status < 0 ? NULL : add_pins_next(pins);

	if (status == 0 && kind == KUBO_RECURSIVE) {
		root->is_partial = pins->may_be_partial && may_have_holes(pins, &root->cid);
		/* Another request can have pinned the same content. */
		root->ours = uploads_owns(pins->cluster, &root->cid);
		if (root->ours)
			uploads_begin(pins->cluster, &root->cid, 1);
		on_pinned(pins, 0, NULL);
		return;
	}
	if (status == 0 && pins->may_be_partial)
		status = kubo_has_tree(pins->kubo, &root->cid, on_tree, pins, NULL);
	else if (status == 0)
		status =
		    kubo_pin_ls_one(pins->kubo, &root->cid, KUBO_DIRECT, on_direct, pins, NULL);
	if (status < 0)
		pins->done(pins->arg, status, e);
}

static void add_pins_continue(struct add_pins *pins)
{
	const struct add_root *roots;
	size_t n;
	int r;

	n = add_pins_roots(pins, &roots);
	while (pins->next < n && roots[pins->next].ours)
		pins->next++;
	if (pins->next == n) {
		pins->done(pins->arg, 0, NULL);
		return;
	}
	r = kubo_pin_ls_one(pins->kubo, &roots[pins->next].cid, KUBO_RECURSIVE, on_recursive, pins,
			    NULL);
	if (r < 0)
		pins->done(pins->arg, r, NULL);
}

void add_pins_secure(struct add_pins *pins, kubo_done done, void *arg)
{
	pins->next = 0;
	pins->done = done;
	pins->arg = arg;
	add_pins_continue(pins);
}

/* Passes all CIDs that this upload has pinned to @fn, if possible at once. */
static void add_pins_pass(const struct add_pins *pins,
			  void (*fn)(struct cluster *cluster, const struct cid *cids, size_t n))
{
	struct buf cids = BUF_INIT(0);
	const struct add_root *roots;
	size_t n = add_pins_roots(pins, &roots);

	for (size_t i = 0; i < n; i++)
		if (roots[i].ours && buf_append(&cids, &roots[i].cid, sizeof(struct cid)) < 0)
			fn(pins->cluster, &roots[i].cid, 1);
	if (cids.len > 0)
		fn(pins->cluster, (const struct cid *)(const void *)cids.data,
		   cids.len / sizeof(struct cid));
	buf_deinit(&cids);
}

void add_pins_lend(const struct add_pins *pins)
{
	add_pins_pass(pins, uploads_begin);
}

void add_pins_end(struct add_pins *pins)
{
	add_pins_pass(pins, uploads_end);
	buf_reset(&pins->roots);
}

/* ---- parts; each CAR file has one root and one guard, with the same index ---- */

static const struct cid *guard_at(const struct add_pins *pins, size_t index)
{
	assert(index < pins->guards.len / sizeof(struct cid));
	return (const struct cid *)(const void *)pins->guards.data + index;
}

bool add_pins_keep_parts(struct add_pins *pins)
{
	const struct add_root *roots;
	const size_t n = add_pins_roots(pins, &roots);
	bool has_parts = false;

	if (!pins->may_be_partial || !uploads_keeps_parts(pins->cluster))
		return false;
	for (size_t i = 0; i < n; i++) {
		if (roots[i].is_partial)
			uploads_add_part(pins->cluster, &roots[i].cid, guard_at(pins, i));
		has_parts |= roots[i].is_partial;
	}
	return has_parts;
}

int add_pins_check_parts(const struct add_pins *pins, struct err *e)
{
	const struct add_root *roots;
	const size_t n = add_pins_roots(pins, &roots);

	for (size_t i = 0; i < n; i++)
		if (roots[i].is_partial && !uploads_is_part(pins->cluster, guard_at(pins, i)))
			return err_set(
			    e, -EIO,
			    "cannot keep this part of %.200s, because the store has not "
			    "recorded it: see health/problems, and upload the part again",
			    cid_text(&roots[i].cid).s);
	return 0;
}

/* ---- guards ----
 * With unpin_disable the tracker unpins nothing. But the option is for the pins of users, and the
 * guards are not among them: they are unpinned here. */

static void next_guard(struct add_pins *pins);

static void on_unpinned(void *arg, int status, const struct err *e)
{
	struct add_pins *pins = arg;
	const struct cid *guard = guard_at(pins, pins->next);

	if (status == 0 || status == -ENOENT)
		uploads_forget(pins->cluster, guard, 1);
	else if (status != -ETIMEDOUT) /* Kubo is collecting garbage */
		uploads_end(pins->cluster, guard, 1);
	if (status != -ETIMEDOUT)
		pins->next++;
	next_guard(pins);
}

static void next_guard(struct add_pins *pins)
{
	const struct cid *guards = (const struct cid *)(const void *)pins->guards.data;
	size_t n = pins->guards.len / sizeof(*guards);

	if (pins->front->stopping)
		n = pins->next; /* the others remain in the list of unpins */
	for (; pins->next < n; pins->next++) {
		if (uploads_may_unpin(pins->cluster, &guards[pins->next]) &&
		    kubo_pin_rm(pins->kubo, &guards[pins->next], on_unpinned, pins, NULL) == 0)
			return;
		uploads_end(pins->cluster, &guards[pins->next], 1);
	}
	kubo_close(pins->kubo, pins->ended, pins->arg);
}

void add_pins_end_guards(struct add_pins *pins, struct http_front *front, void (*ended)(void *arg),
			 void *arg)
{
	struct kubo_config config = *cluster_options(pins->cluster)->kubo_config;
	bool refused = config.unpin_disable;

	config.unpin_disable = false;
	config.unpin_timeout_ms = UNPIN_MS;
	if (front->stopping || pins->guards.len == 0) {
		ended(arg);
	} else if (!refused || kubo_new(&front->loop, &config, &pins->kubo, NULL) < 0) {
		uploads_end(pins->cluster, (const struct cid *)(const void *)pins->guards.data,
			    pins->guards.len / sizeof(struct cid));
		ended(arg);
	} else {
		pins->front = front;
		pins->next = 0;
		pins->ended = ended;
		pins->arg = arg;
		next_guard(pins);
	}
}

void add_pins_deinit(struct add_pins *pins)
{
	buf_deinit(&pins->guards);
	buf_deinit(&pins->roots);
}
