/* Where the present content of a path is: in a local copy, or in Kubo. */
#include <errno.h>
#include <string.h>

#include "content/internal.h"
#include "types/hash.h"

#define PLACE_DEPTH_MAX 1024

static int add_name(struct place *p, const char *name)
{
	size_t at = strlen(p->path), n = strlen(name);

	if (at + n + sizeof(LOCAL_NOW) + 1 > sizeof(p->path))
		return -ENAMETOOLONG;
	if (at > 0)
		p->path[at++] = '/';
	memcpy(p->path + at, name, n + 1);
	return 0;
}

int place_local(struct content *c, struct place *p)
{
	struct local_entry e;
	int r = local_find(c->local.names, p->path, &e);

	if (r < 0)
		return r;
	p->kind = e.unchanged ? PLACE_CONTENT : PLACE_LOCAL;
	p->size = e.size;
	p->st = e.st;
	if (e.unchanged)
		cid_copy(&p->cid, &e.cid);
	return 0;
}

/* @versions: the folder that the pin is in, or NULL for the root. */
static int find_pin(struct content_task *t, struct place *p, const char *versions, const char *name)
{
	struct named_pin pin;
	int r = name_find(t->content, versions, name, &pin);

	if (r < 0)
		return r;
	p->kind = PLACE_CONTENT;
	t->incomplete = pin.incomplete;
	p->pin_ns = pin.time_ns;
	p->size = 0;
	cid_copy(&p->cid, &pin.cid);
	return 0;
}

static int find_name(struct content_task *t, struct place *p, const char *name)
{
	struct content *c = t->content;
	const struct change *x = change_find(c, name);
	int r;

	if (x) {
		p->pin_ns = x->pin_ns;
		strcat(p->path, LOCAL_NOW);
		return place_local(c, p);
	}
	r = find_pin(t, p, NULL, name);
	if (r == -ENOENT && earlier_is_folder(c, name)) {
		p->kind = PLACE_VERSIONS;
		return 0;
	}
	return r;
}

int place_child(struct content_task *t, struct place *p, struct node *folder, const char *name)
{
	const enum place_kind in = p->kind;
	char versions[NAME_MAX + 1];
	struct cid cid;
	int r;

	if (in == PLACE_VERSIONS)
		strcpy(versions, p->path);
	r = add_name(p, name);
	if (r < 0)
		return r;
	if (in == PLACE_VERSIONS)
		return find_pin(t, p, versions, name);
	if (in == PLACE_ROOT)
		return find_name(t, p, name);
	if (in == PLACE_LOCAL)
		return S_ISDIR(p->st.st_mode) ? place_local(t->content, p) : -ENOTDIR;
	r = folder_find(t, &p->cid, folder, name, &cid, &p->size);
	if (r == 0)
		cid_copy(&p->cid, &cid);
	return r;
}

int place_entry(struct content_task *t, uint64_t folder, const char *name, bool edits,
		struct place *ret)
{
	int r = place_of(t, folder, edits, ret);

	if (r == 0 && edits && ret->kind == PLACE_ROOT)
		r = change_begin(t, name);
	return r != 0 ? r : place_child(t, ret, NULL, name);
}

/* Like place_child for a folder that the kernel knows, whose CID is remembered. */
static int enter(struct content_task *t, struct place *p, struct node *n)
{
	uint64_t under = p->kind == PLACE_CONTENT ? hash_short(p->cid.bytes, p->cid.len) : 0;
	int r;

	if (under && n->under == under) {
		node_cid(n, &p->cid);
		return add_name(p, n->name);
	}
	r = place_child(t, p, NULL, n->name);
	if (r == 0 && p->kind == PLACE_CONTENT && node_set_cid(n, &p->cid) == 0)
		n->under = under;
	return r;
}

int place_of(struct content_task *t, uint64_t folder, bool edits, struct place *ret)
{
	struct node *chain[PLACE_DEPTH_MAX];
	size_t n = 0;
	int r = 0;

	for (uint64_t at = folder; at != CONTENT_ROOT; at = chain[n++]->parent) {
		if (n == PLACE_DEPTH_MAX)
			return -ENAMETOOLONG;
		chain[n] = node_find(t->content, at);
		if (!chain[n] || chain[n]->gone)
			return -ESTALE;
	}
	ret->kind = PLACE_ROOT;
	ret->pin_ns = 0;
	ret->st.st_mode = 0;
	ret->path[0] = '\0';
	while (r == 0 && n-- > 0) {
		if (edits && ret->kind == PLACE_ROOT)
			r = change_begin(t, chain[n]->name);
		if (r == 0)
			r = enter(t, ret, chain[n]);
		if (r == 0 && edits && ret->kind == PLACE_CONTENT)
			r = edit_expand(t, ret);
	}
	return r == -ENOENT ? -ESTALE : r;
}
