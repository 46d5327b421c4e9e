#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "content/internal.h"
#include "types/hash.h"
#include "types/name.h"
#include "util/clock.h"
#include "util/path.h"

static struct change **place_of_name(struct content *c, const char *name, size_t n)
{
	struct change **p = &c->changes.table[hash_short(name, n) % CHANGES_TABLE];

	while (*p && (strncmp((*p)->name, name, n) != 0 || (*p)->name[n] != '\0'))
		p = &(*p)->next;
	return p;
}

/* Whether another member has changed the name since, and nothing was changed here. */
static bool is_over(struct content *c, const struct change *x)
{
	struct named_pin pin;
	struct cid base;

	if (!publish_is_safe(x))
		return false;
	if (local_pin(&c->local, x->name, LOCAL_BASE, &base) < 0)
		return name_find(c, NULL, x->name, &pin) == 0;
	if (name_use(c, x->name, &base) == NAME_SHOWS)
		return false;
	/* It can be shown in place of a version that cannot be fetched. */
	return name_find(c, NULL, x->name, &pin) < 0 || !cid_equal(&pin.cid, &base);
}

struct change *change_find(struct content *c, const char *name)
{
	struct change *x = *place_of_name(c, name, strlen(name));

	return x && !is_over(c, x) ? x : NULL;
}

static struct change *change_new(struct content *c, const char *name)
{
	struct change **p = place_of_name(c, name, strlen(name)), *x = *p;
	struct named_pin pin;

	if (!x) {
		x = calloc(1, sizeof(*x) + strlen(name) + 1);
		if (!x)
			return NULL;
		strcpy(x->name, name);
		x->version.safe = true; /* there is nothing to store yet */
		x->caller = (struct content_caller){ getuid(), getpid(), "files" };
		list_add_tail(&c->changes.all, &x->link);
		*p = x;
	}
	x->safe_until = x->version.until = local_since(&c->local, name);
	x->pin_ns = name_find(c, NULL, name, &pin) == 0 ? pin.time_ns : clock_now_ns();
	return x;
}

void change_end(struct content *c, struct change *x)
{
	*place_of_name(c, x->name, strlen(x->name)) = x->next;
	list_del(&x->link);
	version_clear(c, &x->version);
	free(x);
}

/* Adds the last user to the others, of whom @next is none. */
static void keep_other_uids(struct content_caller *who, uid_t next)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < who->n_other_uids; i++)
		if (who->other_uids[i] != next)
			who->other_uids[kept++] = who->other_uids[i];
	if (kept < CONTENT_OTHER_UIDS_MAX)
		who->other_uids[kept++] = who->uid;
	who->n_other_uids = kept;
}

/* The next version is a change by the user of this task. */
static void note_caller(struct content_task *t, struct change *x)
{
	struct content_caller *who = &x->caller;
	const bool is_first = x->count == x->stored, is_other_user = who->uid != t->uid;

	if (is_first)
		who->n_other_uids = 0;
	else if (is_other_user)
		keep_other_uids(who, t->uid);
	if (is_first || is_other_user || who->pid != t->thread)
		task_caller(t, who);
	if (is_other_user) /* without this note, the audit names the user of the peer */
		local_set_user(&t->content->local, x->name, who->uid);
}

static void note(struct content *c, struct change *x)
{
	if (c->running)
		note_caller(c->running, x);
	x->last_ms = clock_mono_ms();
	if (x->count == x->stored)
		x->since_ms = x->last_ms;
	x->count = ++c->changes.count;
	x->status = 0;
	publish_soon(c, false);
}

struct change *change_at(struct content *c, const char *path)
{
	return *place_of_name(c, path, strcspn(path, "/"));
}

struct change *change_note_path(struct content *c, const char *path)
{
	struct change *x = change_at(c, path);

	if (x)
		note(c, x);
	return x;
}

struct change *change_of(struct content *c, const struct node *n)
{
	const struct node *top = node_top(c, n);

	return top ? *place_of_name(c, top->name, strlen(top->name)) : NULL;
}

void change_note(struct content *c, struct node *n)
{
	struct change *x = n->gone ? NULL : change_of(c, n);

	if (x)
		note(c, x);
	n->changed = c->changes.count;
}

/* The version of another member takes the place of the copy. Files that are open there are content
 * again, of which the next write makes a new copy. */
static int discard(struct content *c, const struct change *x)
{
	list_each_entry (const struct content_open, o, &c->open, link) {
		struct node *n = node_find(c, o->node);

		if (o->writes && n && n->local && !n->gone && change_of(c, n) == x)
			node_end_local(n);
	}
	c->discarded = true;
	return local_discard(&c->local, x->name);
}

int change_begin(struct content_task *t, const char *name)
{
	struct content *c = t->content;
	struct named_pin pin = { .cid.len = 0 };
	struct change *x = change_find(c, name);
	int r;

	if (x) {
		x->last_ms = clock_mono_ms(); /* it stays for now */
		return 0;
	}
	if (!c->folder)
		return err_set(&t->error, -EROFS, "files/ is read-only here");
	r = c->local.names < 0 ? changes_open(c, true, &t->error) : 0;
	if (r == 0)
		r = name_find(c, NULL, name, &pin);
	if (r == -ENOENT && earlier_is_folder(c, name))
		return earlier_refuse(t);
	if (r == -ENOENT && name_check(name) < 0)
		return err_set(
		    &t->error, name_check(name),
		    "this is the name of a pin: UTF-8, and at most %d bytes. Inside of a "
		    "folder, any name is possible",
		    NAME_FOLDER_MAX);
	if (r < 0 && r != -ENOENT)
		return r;
	x = *place_of_name(c, name, strlen(name));
	r = x ? discard(c, x) : 0;
	if (r == 0)
		r = local_create(&c->local, name, &pin.cid);
	if (r < 0)
		return err_sys(&t->error, r, "cannot make a local copy");
	x = change_new(c, name);
	if (!x)
		return -ENOMEM;
	x->last_ms = clock_mono_ms();
	publish_soon(c, false); /* it ends if nothing changes */
	return 0;
}

static int load(struct content *c)
{
	DIR *dir = local_open_folder(&c->local, ".");
	const struct dirent *x;
	int r = dir ? 0 : -errno;

	while (r == 0 && (x = path_next_entry(dir))) {
		struct change *new = change_new(c, x->d_name);

		r = new ? 0 : -ENOMEM;
		if (r < 0)
			break;
		note(c, new);
		new->borrows = true; /* that is not noted on disk */
		local_user(&c->local, new->name, &new->caller.uid);
	}
	if (dir)
		closedir(dir);
	return r;
}

int changes_open(struct content *c, bool create, struct err *e)
{
	int r = c->folder ? local_open(&c->local, c->folder, create, e) : 0;

	if (r < 0 || c->local.names < 0)
		return r;
	atomic_store(&c->used, true);
	r = load(c);
	if (r == 0)
		r = publish_start(c);
	if (r < 0) /* the next change tries it again */
		local_close(&c->local);
	return r;
}

bool content_is_used(struct content *c)
{
	return atomic_load(&c->used);
}

void changes_free(struct content *c)
{
	while (!list_empty(&c->changes.all))
		change_end(c, container_of(c->changes.all.next, struct change, link));
}
