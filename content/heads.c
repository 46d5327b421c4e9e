#include "content/heads.h"

#include <errno.h>
#include <string.h>

#include "content/internal.h"
#include "content/names.h"
#include "store/pinset.h"
#include "store/versions/notes.h"
#include "types/name.h"
#include "types/versions/version_info.h"

typedef int (*stamped_each)(void *arg, const struct version_info *info,
			    struct version_vector *vector);

/* Calls @each for the pin @serial if it exists and has a stamp. Returns that result, 0 or
 * -errno. */
static int visit_stamped(const struct store_txn *txn, uint64_t serial, stamped_each each, void *arg)
{
	struct version_vector vector = { .n_seen = 0 };
	struct version_info info;
	struct pin_row row;
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	if (pinset_row(txn, serial, &row) == 0 && pinset_decode(&row, &pin, NULL) == 0)
		r = version_vector_read(&pin, &vector);
	if (r == 1) {
		version_info_read(&pin, &info);
		r = each(arg, &info, &vector);
	}
	version_vector_deinit(&vector);
	pin_deinit(&pin);
	return r;
}

/* Calls @each for the pins with this @name that have a stamp. Stops at the first result other than
 * 0. */
static int each_stamped(struct content *content, const char *name, stamped_each each, void *arg)
{
	char folder[NAME_FOLDER_MAX + 1];
	uint64_t number, serial = 0;
	struct store_txn *txn;
	int r = store_read(content->store, &txn);

	if (r < 0)
		return r;
	r = names_find(txn, folder, name_folder(name, strlen(name), folder), &number);
	while (r == 0 && (r = names_next_pin(txn, number, serial, &serial)) == 0)
		r = visit_stamped(txn, serial, each, arg);
	store_read_end(txn);
	return r == -ENOENT ? 0 : r;
}

/* Calls @each for the stamped pins that share an actor with @version, under any name. Stops at the
 * first result other than 0. content_cluster.list_relatives says which pins can be missing. */
static int each_relative(struct content *content, const struct version_vector *version,
			 stamped_each each, void *arg)
{
	struct buf serials = BUF_INIT(0);
	struct store_txn *txn;
	int r = content->cluster.list_relatives(content->cluster.arg, version, &serials);

	if (r == 0)
		r = store_read(content->store, &txn);
	if (r == 0) {
		for (size_t i = 0; r == 0 && i < serials.len / sizeof(uint64_t); i++)
			r = visit_stamped(txn, ((uint64_t *)(void *)serials.data)[i], each, arg);
		store_read_end(txn);
	}
	buf_deinit(&serials);
	return r;
}

/* Reads the version vector of a version that has left the pinset, which a name can still show as
 * its last complete version. If the store has no note of it, the version counts as an origin. */
static int read_kept(const struct store_txn *txn, const char *shown, const struct cid *cid,
		     struct version_vector *ret)
{
	char name[NAME_MAX + 1], folder[NAME_FOLDER_MAX + 1];
	const size_t n = name_of_shown(shown, name);
	int r;

	name_folder(name, n, folder);
	r = notes_read_vector(txn, folder, cid, ret);
	return r == 0 || r == -ENOMEM ? r : version_vector_of_origin(cid, name, n, ret);
}

int heads_read_vector(struct content *content, const char *shown, const struct cid *cid,
		      struct version_vector *ret)
{
	char name[NAME_MAX + 1];
	struct store_txn *txn;
	struct pin pin;
	int r;

	if (name_without_suffix(shown, cid, name))
		return 0;
	r = store_read(content->store, &txn);
	if (r < 0)
		return r;
	pin_init(&pin);
	r = pinset_read(txn, cid, &pin, NULL);
	if (r == 0)
		r = version_vector_of_pin(&pin, ret);
	else if (r != -ENOMEM)
		r = read_kept(txn, shown, cid, ret);
	pin_deinit(&pin);
	store_read_end(txn);
	return r < 0 ? r : 0;
}

/* ---- a folder that was removed ---- */

/* The version with the highest stamp that keep_last has seen, and how that version ended. */
struct last_version {
	struct version_vector *vector;
	enum version_end end;
};

static int keep_last(void *arg, const struct version_info *info, struct version_vector *vector)
{
	struct last_version *last = arg;

	if (stamp_compare(version_vector_stamp(vector), version_vector_stamp(last->vector)) <= 0)
		return 0;
	last->end = info->end;
	return version_vector_copy(last->vector, vector);
}

/* A relative may have been superseded a moment ago, as by "rm -r site; mkdir site". */
static int stop_at_present(void *arg, const struct version_info *info,
			   struct version_vector *vector)
{
	return !version_is_earlier(info);
}

int heads_find_removed(struct content *content, const char *shown, struct version_vector *ret)
{
	struct last_version last = { ret, VERSION_PRESENT };
	char name[NAME_MAX + 1];
	int r;

	name_of_shown(shown, name);
	r = each_stamped(content, name, keep_last, &last);
	if (r < 0 || (last.end != VERSION_REMOVED && last.end != VERSION_DISPLACED) ||
	    each_relative(content, ret, stop_at_present, NULL) != 0)
		version_vector_deinit(ret);
	return r;
}

/* ---- a folder that was renamed ---- */

/* A renamed folder is searched among this many of the newest pins. */
#define RENAME_ROWS_MAX 500

struct rename_search {
	const struct cid *cid;
	struct version_vector version, other;
	struct pin pin;
	unsigned n_rows;
	/* The newest present pin that continues @version, and the name that files/ has for it. */
	struct cid found;
	char name[NAME_FOLDER_MAX + 1];
};

static int match_continuation(void *arg, const struct pin_row *row)
{
	struct rename_search *search = arg;
	struct version_info info;
	struct cid cid;

	if (search->n_rows++ == RENAME_ROWS_MAX)
		return -ENOENT;
	pin_reset(&search->pin);
	if (pinset_decode(row, &search->pin, NULL) < 0 ||
	    cid_from_bytes(row->cid, row->cid_len, &cid, NULL) < 0)
		return 0;
	version_info_read(&search->pin, &info);
	if (version_is_earlier(&info))
		return 0;
	if (!cid_equal(&cid, search->cid) &&
	    !(version_vector_read(&search->pin, &search->other) == 1 &&
	      version_vector_related(&search->other, &search->version) &&
	      version_vector_covers(&search->other, &search->version)))
		return 0;
	cid_copy(&search->found, &cid);
	name_folder(search->pin.name.p, search->pin.name.n, search->name);
	return -ENOENT;
}

int heads_follow_rename(struct content *content, const struct cid *cid, char shown[NAME_MAX + 1])
{
	struct rename_search search = { .cid = cid };
	struct named_pin present;
	struct store_txn *txn;
	struct pin_row row;
	uint64_t at = 0;
	int r = heads_read_vector(content, shown, cid, &search.version);

	pin_init(&search.pin);
	if (r < 0)
		goto out;
	r = store_read(content->store, &txn);
	if (r < 0)
		goto out;
	/* A pin without stamps keeps its CID and its row. */
	if (pinset_find(txn, cid, &row) < 0 || match_continuation(&search, &row) == 0)
		r = pinset_turn(txn, true, &at, match_continuation, &search);
	store_read_end(txn);
	if (r >= 0 && cid_defined(&search.found) &&
	    name_present(content, search.name, &present) == 0 &&
	    cid_equal(&present.cid, &search.found))
		strcpy(shown, search.name);
out:
	pin_deinit(&search.pin);
	version_vector_deinit(&search.version);
	version_vector_deinit(&search.other);
	return r < 0 ? r : 0;
}

/* ---- a version that was merged ---- */

struct successor_search {
	const struct version_vector *version;
	struct buf *cids;
};

static int add_successor(void *arg, const struct version_info *info, struct version_vector *vector)
{
	const struct successor_search *search = arg;

	if (version_is_earlier(info) || !version_vector_supersedes(vector, search->version))
		return 0;
	return buf_append(search->cids, &vector->cid, sizeof(vector->cid));
}

int heads_list_successors(struct content *content, const struct version_vector *version,
			  struct buf *ret)
{
	return each_relative(content, version, add_successor,
			     &(struct successor_search){ version, ret });
}

static int add_present(void *cids, const struct version_info *info, struct version_vector *vector)
{
	return version_is_earlier(info) ? 0 : buf_append(cids, &vector->cid, sizeof(vector->cid));
}

int heads_list_relatives(struct content *content, const struct version_vector *version,
			 struct buf *ret)
{
	return each_relative(content, version, add_present, ret);
}
