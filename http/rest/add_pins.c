#include "http/rest/add_pins.h"

#include <errno.h>

#include "cluster/context/options.h"
#include "cluster/pins/uploads.h"
#include "http/internal.h"

#define UNPIN_MS 3000 /* for one call, which a shutdown waits for */

int add_pins_guard(struct add_pins *p, const struct cid *guard)
{
	int r = buf_append(&p->guards, guard, sizeof(*guard));

	if (r == 0)
		uploads_begin(p->cluster, guard, 1);
	return r;
}

int add_pins_add_root(struct add_pins *p, const struct cid *root)
{
	struct add_root x = { .ours = false };

	cid_copy(&x.cid, root);
	return buf_append(&p->roots, &x, sizeof(x));
}

size_t add_pins_roots(const struct add_pins *p, const struct add_root **ret)
{
	*ret = (const struct add_root *)(const void *)p->roots.data;
	return p->roots.len / sizeof(**ret);
}

static struct add_root *add_pins_next(struct add_pins *p)
{
	return (struct add_root *)(void *)p->roots.data + p->next;
}

static void add_pins_continue(struct add_pins *p);

static void on_pinned(void *arg, int status, const struct err *e)
{
	struct add_pins *p = arg;

	if (status < 0) {
		p->done(p->arg, status, e);
		return;
	}
	p->next++;
	add_pins_continue(p);
}

static void add_pins_pin(struct add_pins *p, bool ours)
{
	struct add_root *root = add_pins_next(p);
	int r;

	root->ours = ours;
	if (ours)
		uploads_begin(p->cluster, &root->cid, 1);
	r = kubo_pin_add(p->kubo, &root->cid, -1, false, NULL, NULL, on_pinned, p, NULL);
	if (r < 0)
		p->done(p->arg, r, NULL);
}

/* Kubo replaces a direct pin by a recursive one, which then stays, too. */
static void on_direct(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct add_pins *p = arg;

	if (status < 0)
		p->done(p->arg, status, e);
	else
		add_pins_pin(p, kind == KUBO_UNPINNED);
}

static void on_recursive(void *arg, int status, enum kubo_pin_kind kind, const struct err *e)
{
	struct add_pins *p = arg;
	struct add_root *root = status < 0 ? NULL : add_pins_next(p);

	if (status == 0 && kind == KUBO_RECURSIVE) {
		/* Another request can have pinned the same content. */
		root->ours = uploads_owns(p->cluster, &root->cid);
		if (root->ours)
			uploads_begin(p->cluster, &root->cid, 1);
		on_pinned(p, 0, NULL);
		return;
	}
	if (status == 0)
		status = kubo_pin_ls_one(p->kubo, &root->cid, KUBO_DIRECT, on_direct, p, NULL);
	if (status < 0)
		p->done(p->arg, status, e);
}

static void add_pins_continue(struct add_pins *p)
{
	const struct add_root *roots;
	size_t n;
	int r;

	n = add_pins_roots(p, &roots);
	while (p->next < n && roots[p->next].ours)
		p->next++;
	if (p->next == n) {
		p->done(p->arg, 0, NULL);
		return;
	}
	r = kubo_pin_ls_one(p->kubo, &roots[p->next].cid, KUBO_RECURSIVE, on_recursive, p, NULL);
	if (r < 0)
		p->done(p->arg, r, NULL);
}

void add_pins_secure(struct add_pins *p, kubo_done done, void *arg)
{
	p->next = 0;
	p->done = done;
	p->arg = arg;
	add_pins_continue(p);
}

/* Passes all CIDs that this upload has pinned to @fn, if possible at once. */
static void add_pins_pass(const struct add_pins *p,
			  void (*fn)(struct cluster *c, const struct cid *cids, size_t n))
{
	struct buf cids = BUF_INIT(0);
	const struct add_root *roots;
	size_t n = add_pins_roots(p, &roots);

	for (size_t i = 0; i < n; i++)
		if (roots[i].ours && buf_append(&cids, &roots[i].cid, sizeof(struct cid)) < 0)
			fn(p->cluster, &roots[i].cid, 1);
	if (cids.len > 0)
		fn(p->cluster, (const struct cid *)(const void *)cids.data,
		   cids.len / sizeof(struct cid));
	buf_deinit(&cids);
}

void add_pins_lend(const struct add_pins *p)
{
	add_pins_pass(p, uploads_begin);
}

void add_pins_end(struct add_pins *p)
{
	add_pins_pass(p, uploads_end);
	buf_reset(&p->roots);
}

/* ---- guards ----
 * With unpin_disable the tracker unpins nothing. But the option is for the pins of users, and the
 * guards are not among them: they are unpinned here. */

static void next_guard(struct add_pins *p);

static void on_unpinned(void *arg, int status, const struct err *e)
{
	struct add_pins *p = arg;
	const struct cid *guard = (const struct cid *)(const void *)p->guards.data + p->next;

	if (status == 0 || status == -ENOENT)
		uploads_forget(p->cluster, guard, 1);
	else if (status != -ETIMEDOUT) /* Kubo is collecting garbage */
		uploads_end(p->cluster, guard, 1);
	if (status != -ETIMEDOUT)
		p->next++;
	next_guard(p);
}

static void next_guard(struct add_pins *p)
{
	const struct cid *guards = (const struct cid *)(const void *)p->guards.data;
	size_t n = p->guards.len / sizeof(*guards);

	if (p->front->stopping)
		n = p->next; /* the others remain in the list of unpins */
	if (p->next < n && kubo_pin_rm(p->kubo, &guards[p->next], on_unpinned, p, NULL) == 0)
		return;
	if (p->next < n)
		uploads_end(p->cluster, &guards[p->next], n - p->next);
	kubo_close(p->kubo, p->ended, p->arg);
}

void add_pins_end_guards(struct add_pins *p, struct http_front *front, void (*ended)(void *arg),
			 void *arg)
{
	struct kubo_config config = *cluster_options(p->cluster)->kubo_config;
	bool refused = config.unpin_disable;

	config.unpin_disable = false;
	config.unpin_timeout_ms = UNPIN_MS;
	if (front->stopping || p->guards.len == 0) {
		ended(arg);
	} else if (!refused || kubo_new(&front->loop, &config, &p->kubo, NULL) < 0) {
		uploads_end(p->cluster, (const struct cid *)(const void *)p->guards.data,
			    p->guards.len / sizeof(struct cid));
		ended(arg);
	} else {
		p->front = front;
		p->next = 0;
		p->ended = ended;
		p->arg = arg;
		next_guard(p);
	}
}

void add_pins_deinit(struct add_pins *p)
{
	buf_deinit(&p->guards);
	buf_deinit(&p->roots);
}
