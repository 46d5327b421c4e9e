#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "content/internal.h"
#include "types/hash.h"
#include "util/clock.h"

#define NUMBER_MASK ((UINT64_C(1) << CONTENT_NODE_BITS) - 1)

/* ---- tables ---- */

static struct node **bucket_of(struct nodes *s, uint64_t number)
{
	struct node **p = &s->table[number % NODES_TABLE];

	while (*p && (*p)->number != number)
		p = &(*p)->next;
	return p;
}

/* The start of the chain with this name. */
static struct node **names_of(struct nodes *s, uint64_t parent, const char *name)
{
	return &s->names[(parent ^ hash_short(name, strlen(name))) % NODES_TABLE];
}

static void take_name(struct nodes *s, struct node *n)
{
	struct node **p = names_of(s, n->parent, n->name);

	n->next_name = *p;
	*p = n;
}

void node_remove(struct content *c, struct node *n)
{
	struct node **p;

	if (n->gone)
		return;
	for (p = names_of(&c->nodes, n->parent, n->name); *p != n; p = &(*p)->next_name)
		;
	*p = n->next_name;
	n->gone = true;
}

struct node *node_find(struct content *c, uint64_t number)
{
	return *bucket_of(&c->nodes, number);
}

struct node *node_named(struct content *c, uint64_t parent, const char *name)
{
	struct node *n = *names_of(&c->nodes, parent, name);

	while (n && (n->parent != parent || strcmp(n->name, name) != 0))
		n = n->next_name;
	return n;
}

const struct node *node_top(struct content *c, const struct node *n)
{
	while (n && n->parent != CONTENT_ROOT)
		n = node_find(c, n->parent);
	return n && !n->gone ? n : NULL;
}

/* ---- nodes ---- */

void node_cid(const struct node *n, struct cid *ret)
{
	ret->len = n->cid_len;
	if (n->cid_len > 0)
		memcpy(ret->bytes, n->cid, n->cid_len);
}

int node_set_cid(struct node *n, const struct cid *cid)
{
	uint8_t *p = cid->len > n->cid_len ? realloc(n->cid, cid->len) : n->cid;

	if (cid->len > 0 && !p)
		return -ENOMEM;
	n->cid = p;
	n->cid_len = cid->len;
	if (cid->len > 0)
		memcpy(p, cid->bytes, cid->len);
	return 0;
}

/* The same after each start, so that backup programs recognise files by it. */
static uint64_t number_of(const struct node *n)
{
	struct {
		uint64_t parent, type;
		uint8_t name[16], cid[16];
	} id = { n->parent, n->attr.mode & S_IFMT, { 0 }, { 0 } };
	uint64_t hash[2];

	hash_blake2b(id.name, sizeof(id.name), n->name, strlen(n->name));
	if (!S_ISDIR(n->attr.mode))
		hash_blake2b(id.cid, sizeof(id.cid), n->cid ? (const void *)n->cid : "",
			     n->cid_len);
	hash_blake2b(hash, sizeof(hash), &id, sizeof(id));
	return hash[0] & NUMBER_MASK;
}

bool node_is(struct node *n, const struct cid *cid, const struct attr *attr)
{
	if ((n->attr.mode & S_IFMT) != (attr->mode & S_IFMT))
		return false;
	if (S_ISDIR(attr->mode))
		return true;
	if (!cid)
		return n->local;
	if (n->stored && n->changed <= n->stored->count && cid->len == sizeof(n->stored->cid) &&
	    memcmp(n->stored->cid, cid->bytes, cid->len) == 0)
		node_end_local(n);
	return !n->local && n->cid_len == cid->len && memcmp(n->cid, cid->bytes, cid->len) == 0;
}

void node_refresh(struct node *n)
{
	struct stat st;

	if (n->local && n->fd >= 0 && fstat(n->fd, &st) == 0)
		attr_of_file(&st, &n->attr);
}

void node_end_local(struct node *n)
{
	struct cid cid = { .len = sizeof(n->stored->cid) };

	node_refresh(n);
	if (n->stored)
		memcpy(cid.bytes, n->stored->cid, cid.len);
	n->local = false;
	n->stale = !n->stored || n->changed > n->stored->count || node_set_cid(n, &cid) < 0;
}

static void node_free(struct node *n)
{
	if (n->fd >= 0)
		close(n->fd);
	free(n->cid);
	free(n->stored);
	free(n->name);
	free(n);
}

static struct node *node_new(struct content *c, uint64_t parent, const char *name,
			     const struct cid *cid, const struct attr *attr)
{
	struct nodes *s = &c->nodes;
	struct node *n = calloc(1, sizeof(*n));
	const struct change *x;

	if (!n)
		return NULL;
	*n = (struct node){ .parent = parent, .attr = *attr, .local = !cid, .fd = -1 };
	n->name = strdup(name);
	if (!n->name || (cid && node_set_cid(n, cid) < 0)) {
		node_free(n);
		return NULL;
	}
	n->number = number_of(n);
	while (n->number <= CONTENT_ROOT || *bucket_of(s, n->number))
		n->number = (n->number + 1) & NUMBER_MASK;
	*bucket_of(s, n->number) = n;
	take_name(s, n);
	x = cid ? NULL : change_of(c, n);
	n->changed = x ? x->count : 0;
	return n;
}

struct node *node_get(struct content *c, uint64_t parent, const char *name, const struct cid *cid,
		      const struct attr *attr)
{
	struct node *n = node_named(c, parent, name);

	if (n && !node_is(n, cid, attr)) {
		n->stale = true;
		node_remove(c, n);
		n = NULL;
	}
	if (!n)
		n = node_new(c, parent, name, cid, attr);
	if (!n)
		return NULL;
	n->references++;
	n->attr = *attr;
	return n;
}

int node_move(struct content *c, struct node *n, uint64_t parent, const char *name)
{
	char *copy = strdup(name);
	struct change *x;

	node_remove(c, n);
	if (!copy)
		return -ENOMEM;
	free(n->name);
	n->name = copy;
	n->parent = parent;
	n->under = 0;
	n->gone = false;
	n->changed = c->changes.count;
	take_name(&c->nodes, n);
	x = S_ISDIR(n->attr.mode) ? change_of(c, n) : NULL;
	if (x)
		x->got_folder = c->changes.count;
	return 0;
}

void node_close(struct node *n)
{
	if (n->opens > 0 || n->fd < 0)
		return;
	node_refresh(n);
	close(n->fd);
	n->fd = -1;
}

/* Whether the next version of its name looks for the node, or for one below it. */
static bool is_for_version(struct content *c, const struct node *n)
{
	return !n->gone && (n->changed || S_ISDIR(n->attr.mode)) && change_of(c, n);
}

/* Ends the node at @p, unless the kernel or a version needs it. */
static bool end(struct content *c, struct node **p)
{
	struct node *n = *p;

	if (n->references > 0 || is_for_version(c, n))
		return false;
	node_remove(c, n);
	*p = n->next;
	node_free(n);
	return true;
}

void content_forget(struct content *c, uint64_t node, uint64_t count)
{
	struct node **p = bucket_of(&c->nodes, node), *n = *p;

	if (!n)
		return;
	n->references -= count < n->references ? count : n->references;
	if (n->references == 0 && !end(c, p))
		c->nodes.kept = true;
}

void nodes_end_kept(struct content *c)
{
	bool kept = false;

	for (size_t i = 0; c->nodes.kept && i < NODES_TABLE; i++)
		for (struct node **p = &c->nodes.table[i]; *p;)
			if (!end(c, p)) {
				kept |= (*p)->references == 0;
				p = &(*p)->next;
			}
	c->nodes.kept = kept;
}

void nodes_deinit(struct content *c)
{
	for (size_t i = 0; i < NODES_TABLE; i++)
		while (c->nodes.table[i]) {
			struct node *n = c->nodes.table[i];

			c->nodes.table[i] = n->next;
			node_free(n);
		}
}

/* ---- attributes ---- */

/* Copies of the files need the permissions of their owner, and the owner can always read. */
void attr_of_block(const struct unixfs *u, int64_t pin_ns, struct attr *ret)
{
	static const mode_t types[] = { S_IFREG | 0644, S_IFDIR | 0755, S_IFDIR | 0755,
					S_IFLNK | 0777 };
	mode_t mode = types[u->type];

	if (u->mode && u->type != UNIXFS_LINK)
		mode = (mode & S_IFMT) | (u->mode & 0777) | (S_ISDIR(mode) ? 0500 : 0400);
	*ret = (struct attr){ .mode = mode,
			      .opaque = u->opaque,
			      .size = u->size,
			      .mtime_ns = u->has_time ? u->mtime_ns : pin_ns };
}

void attr_of_file(const struct stat *st, struct attr *ret)
{
	*ret = (struct attr){ .mode = local_shown_mode(st->st_mode),
			      .size = S_ISDIR(st->st_mode) ? 0 : (uint64_t)st->st_size,
			      .mtime_ns = clock_ns_of(st->st_mtim.tv_sec, st->st_mtim.tv_nsec) };
}

void node_show(const struct node *n, struct content_node *ret)
{
	const struct attr *a = &n->attr;
	bool fixed = !n->local && !S_ISDIR(a->mode);

	*ret = (struct content_node){
		.st = { .st_ino = n->number,
			.st_mode = a->mode,
			.st_nlink = 1,
			.st_size = (off_t)a->size,
			.st_blksize = 1 << 17,
			.st_blocks = (blkcnt_t)((a->size + 511) / 512) },
		.name_timeout =
		    n->parent == CONTENT_ROOT && !a->provisional ? CONTENT_BURST : CONTENT_SHORT,
		.attr_timeout = fixed ? CONTENT_FOR_EVER : CONTENT_SHORT,
		.versions = a->versions,
		.written = n->writers > 0,
		.guest = n->guest,
	};
	ret->st.st_atim = ret->st.st_ctim = ret->st.st_mtim = clock_timespec(a->mtime_ns);
}
