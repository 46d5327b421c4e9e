#include "archive/view/names.h"

#include <errno.h>
#include <sys/stat.h>

#include "content/names.h"
#include "store/versions/history.h"
#include "types/name.h"

#define SUFFIX_MAX 9 /* what name_add_suffix appends */

_Static_assert(NAME_FOLDER_MAX + SUFFIX_MAX <= NAME_MAX, "each name has room for a suffix");

/* A pin that files/ lists. */
struct head {
	const struct view_record *record;
	bool has_name_alone;
	char suffix[SUFFIX_MAX + 1]; /* It is empty until it is needed. */
};

void view_names_init(struct view_names *names, struct view_source *source)
{
	*names = (struct view_names){ .dump = NULL };
	view_dumps_init(&names->dumps, source);
}

void view_names_deinit(struct view_names *names)
{
	view_dumps_deinit(&names->dumps);
	buf_deinit(&names->heads);
}

static int report_damage(struct err *e)
{
	return err_set(
	    e, -EIO,
	    "some pins of the snapshot are unknown, since its list of pins cannot be read "
	    "completely; check that the archive's disk is mounted, or try another snapshot");
}

/* ---- the pins of one name ---- */

static size_t count_heads(const struct buf *heads)
{
	return heads->len / sizeof(struct head);
}

static struct head *head_at(const struct buf *heads, size_t index)
{
	return (struct head *)(void *)heads->data + index;
}

static const char *suffix_of(struct head *head)
{
	struct cid cid;

	if (head->suffix[0])
		return head->suffix;
	view_record_cid(head->record, &cid);
	return name_add_suffix(head->suffix, &cid);
}

static int add_head(void *heads, const struct view_record *record, struct err *e)
{
	const struct head head = { .record = record, .has_name_alone = !record->is_suffixed };

	return buf_append(heads, &head, sizeof(head)) < 0 ? view_fail(e, -ENOMEM) : 0;
}

/* The present pins of a name. The serial of a history's entry is an index into @pins. */
struct rivals {
	struct view_dumps *dumps;
	struct buf pins;
	struct err *e;
};

static int read_vector(void *arg, const struct history_entry *entry, struct version_vector *ret)
{
	const struct rivals *rivals = arg;
	const struct view_record *record = head_at(&rivals->pins, entry->serial)->record;
	const struct pin *pin;
	int r;

	if (!record->has_vector)
		return 0;
	r = view_dumps_read_pin(rivals->dumps, record, &pin, rivals->e);
	if (r == 0)
		r = version_vector_read(pin, ret);
	return r < 0 ? r : 0;
}

/* Replaces the pins in @names->heads by the heads among them. */
static int choose_heads(struct view_names *names, struct err *e)
{
	struct rivals rivals = { &names->dumps, names->heads, e };
	struct resolved resolved = { 0 };
	struct cid cid;
	int r = 0;

	names->heads = (struct buf)BUF_INIT(0);
	for (size_t i = 0; r == 0 && i < count_heads(&rivals.pins); i++) {
		const struct view_record *record = head_at(&rivals.pins, i)->record;
		const struct history_entry entry = { .state = HISTORY_PRESENT,
						     .timestamp = record->timestamp,
						     .suffixed = record->is_suffixed,
						     .serial = i };

		view_record_cid(record, &cid);
		r = history_add(&resolved.history, &entry, &cid);
	}
	if (r == 0)
		r = history_resolve_added(&resolved, read_vector, &rivals);
	for (size_t i = 0; r == 0 && i < resolved.n_heads; i++) {
		struct head *head = head_at(&rivals.pins, resolved.heads[i]->serial);

		head->has_name_alone = resolved.heads[i] == resolved.shown;
		r = buf_append(&names->heads, head, sizeof(*head));
	}
	resolved_deinit(&resolved);
	buf_deinit(&rivals.pins);
	return r == -ENOMEM ? view_fail(e, r) : r;
}

static int find_any(void *arg, const struct view_record *record, struct err *e)
{
	return 1;
}

/* Sets @names->heads to the heads of @name. */
static int resolve(struct view_names *names, const struct view_dump *dump, const char *name,
		   struct err *e)
{
	int r;

	if (names->dump == dump && strcmp(names->name, name) == 0)
		return 0;
	names->dump = NULL;
	buf_reset(&names->heads);
	r = view_dumps_each_named(&names->dumps, dump, name, add_head, &names->heads, e);
	if (r == 0 && count_heads(&names->heads) > 1)
		r = choose_heads(names, e);
	if (r < 0)
		return r;
	names->dump = dump;
	strcpy(names->name, name);
	return 0;
}

/* ---- lookups ---- */

typedef int (*search_fn)(struct view_names *names, const struct view_dump *dump, const char *name,
			 const struct view_record **ret, struct err *e);

/* Finds the head of @name with @suffix, or with "" the one that has the name alone. As in files/,
 * that one is found with its suffix too. */
static int search_head(struct view_names *names, const struct view_dump *dump, const char *name,
		       const char *suffix, const struct view_record **ret, struct err *e)
{
	const int r = resolve(names, dump, name, e);

	if (r < 0)
		return r;
	for (size_t i = 0; i < count_heads(&names->heads); i++) {
		struct head *head = head_at(&names->heads, i);

		if (suffix[0] ? strcmp(suffix_of(head), suffix) == 0 : head->has_name_alone) {
			*ret = head->record;
			return 0;
		}
	}
	return -ENOENT;
}

static int search_file(struct view_names *names, const struct view_dump *dump, const char *name,
		       const struct view_record **ret, struct err *e)
{
	const char *suffix = strrchr(name, '~');
	char start[NAME_MAX + 1];
	const int r = view_dumps_each_named(&names->dumps, dump, name, find_any, NULL, e);

	if (r != 0)
		return r < 0 ? r : search_head(names, dump, name, "", ret, e);
	if (!suffix)
		return -ENOENT;
	*(char *)mempcpy(start, name, (size_t)(suffix - name)) = '\0';
	return search_head(names, dump, start, suffix, ret, e);
}

static int search_cid(struct view_names *names, const struct view_dump *dump, const char *name,
		      const struct view_record **ret, struct err *e)
{
	struct cid cid;

	if (cid_parse(name, strlen(name), &cid, NULL) < 0)
		return -ENOENT;
	return view_dumps_find_cid(&names->dumps, dump, &cid, ret, e);
}

/* A dump that lacks pins is only loaded again if it lacks the wanted one. */
static int find(struct view_names *names, struct view_dump *dump, search_fn search,
		const char *name, struct view_pin *ret, struct err *e)
{
	const struct view_record *record = NULL;
	int r = dump->is_loaded ? search(names, dump, name, &record, e) : -ENOENT;

	if (r == -ENOENT && (!dump->is_loaded || dump->lacks_pins)) {
		names->dump = NULL;
		r = view_dumps_load(&names->dumps, dump, e);
		if (r == 0)
			r = search(names, dump, name, &record, e);
	}
	if (r < 0)
		return r == -ENOENT && dump->lacks_pins ? report_damage(e) : r;
	view_record_cid(record, &ret->cid);
	ret->time = record->time;
	return 0;
}

int view_names_find_file(struct view_names *names, struct view_dump *dump, const char *name,
			 struct view_pin *ret, struct err *e)
{
	return find(names, dump, search_file, name, ret, e);
}

int view_names_find_cid(struct view_names *names, struct view_dump *dump, const char *name,
			struct view_pin *ret, struct err *e)
{
	return find(names, dump, search_cid, name, ret, e);
}

/* ---- listings ---- */

struct lister {
	struct view_names *names;
	const struct view_dump *dump;
	struct view_listing *listing;
};

/* The first blocks of a million pins would take long to read, so only the codec tells a type. */
static int add_entry(struct view_listing *listing, const char *name, const struct cid *cid,
		     struct err *e)
{
	const struct view_entry entry = { name, cid_codec(cid) == CODEC_DAG_PB ? 0 : S_IFREG };

	return view_listing_add(listing, &entry, e);
}

static int list_heads(void *arg, const struct view_record *record, struct err *e)
{
	const struct lister *lister = arg;
	const struct buf *heads = &lister->names->heads;
	int r;

	if (record->name_len == 0)
		return 0;
	r = resolve(lister->names, lister->dump, view_record_name(record), e);
	if (r == -EIO && !lister->names->dumps.source->is_unreadable) {
		report_damage(&lister->listing->damage);
		return 0;
	}
	for (size_t i = 0; r == 0 && i < count_heads(heads); i++) {
		struct head *head = head_at(heads, i);
		char name[NAME_MAX + 1];
		struct cid cid;

		strcpy(stpcpy(name, view_record_name(record)),
		       head->has_name_alone ? "" : suffix_of(head));
		view_record_cid(head->record, &cid);
		r = add_entry(lister->listing, name, &cid, e);
	}
	return r;
}

static int list_unnamed(void *arg, const struct view_record *record, struct err *e)
{
	const struct lister *lister = arg;
	char text[CID_TEXT_MAX + 1];
	struct cid cid;

	if (!record->is_unnamed)
		return 0;
	view_record_cid(record, &cid);
	/* A longer CID contains its block, which is therefore in pins.json. */
	return cid_format(&cid, text) <= NAME_MAX ? add_entry(lister->listing, text, &cid, e) : 0;
}

static int list(struct view_names *names, struct view_dump *dump, view_record_fn fn,
		struct view_listing *listing, struct err *e)
{
	struct lister lister = { names, dump, listing };
	int r;

	names->dump = NULL;
	r = view_dumps_each(&names->dumps, dump, fn, &lister, e);
	if (r == 0 && dump->lacks_pins)
		report_damage(&listing->damage);
	return r;
}

int view_names_list_files(struct view_names *names, struct view_dump *dump,
			  struct view_listing *listing, struct err *e)
{
	return list(names, dump, list_heads, listing, e);
}

int view_names_list_cids(struct view_names *names, struct view_dump *dump,
			 struct view_listing *listing, struct err *e)
{
	return list(names, dump, list_unnamed, listing, e);
}
