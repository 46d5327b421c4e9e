#include "content/names.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "content/fallback.h"
#include "content/internal.h"
#include "store/holes.h"
#include "store/pinset.h"
#include "store/versions/timeline.h"
#include "types/hash.h"
#include "types/name.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/order.h"

/* The number of characters of a CID in the suffix of "NAME~k3q7xyza". */
#define SUFFIX_LEN 8
#define PAGE_NAMES 4096
#define EARLIER_MAX 10000          /* Further earlier versions of a name are not shown. */
#define STALLED_MS (5 * 60 * 1000) /* A stalled version is retried after this time. */

#define STORED "~stored"

/* The fields of an earlier version that decide its order and its name in NAME~versions. */
struct dated_pin {
	int64_t timestamp;  /* the Unix time at which the version was stored */
	int64_t untimed;    /* see version_info.untimed */
	int64_t replaced;   /* see named_pin.replaced */
	const uint8_t *cid; /* points into the store's transaction */
	size_t cid_len;
};

/* Orders pins by time, newest first, and then by CID. */
static int compare_pins(const void *a, const void *b)
{
	const struct dated_pin *x = a, *y = b;

	return x->timestamp != y->timestamp
		   ? (x->timestamp < y->timestamp) - (x->timestamp > y->timestamp)
		   : bytes_compare(x->cid, x->cid_len, y->cid, y->cid_len);
}

/* Decodes @row into @pin, and returns whether files/ shows it. Unreadable pins and the parts of
 * sharded content are not shown. */
static bool is_name(const struct pin_row *row, struct pin *pin)
{
	pin_reset(pin);
	return pinset_decode(row, pin, NULL) == 0 && pin->type != PIN_TYPE_CLUSTERDAG &&
	       pin->type != PIN_TYPE_SHARD;
}

static int add_dated(const struct pin *pin, const uint8_t *cid, size_t cid_len, int64_t closed_s,
		     struct buf *out)
{
	struct version_info info;
	struct dated_pin dated = { .cid = cid, .cid_len = cid_len };

	version_info_read(pin, &info);
	dated.timestamp = info.stored;
	dated.untimed = info.untimed;
	dated.replaced = closed_s != 0 ? closed_s : version_earlier_since(&info);
	return buf_append(out, &dated, sizeof(dated));
}

/* Appends a struct dated_pin for each earlier version of @folder in the pinset. @pin is scratch
 * space. */
static int add_earlier(const struct store_txn *txn, const char *folder, struct pin *pin,
		       struct buf *out)
{
	uint64_t name, serial = 0;
	struct pin_row row;
	int r = names_find(txn, folder, strlen(folder), &name);

	while (r == 0 && out->len < EARLIER_MAX * sizeof(struct dated_pin) &&
	       (r = names_next_pin(txn, name, serial, &serial)) == 0)
		if (pinset_row(txn, serial, &row) == 0 && is_name(&row, pin) &&
		    version_pin_is_earlier(pin))
			r = add_dated(pin, row.cid, row.cid_len, 0, out);
	return r == -ENOENT ? 0 : r;
}

/* Does the same for the versions of @folder that have vanished. Of several records of one CID, the
 * last one counts. */
static int add_vanished(const struct store_txn *txn, const char *folder, struct pin *pin,
			struct buf *out)
{
	struct timeline timeline = { .n = 0 };
	struct cid_set seen;
	struct cid cid;
	int r = timeline_read_records(txn, folder, &timeline);

	cid_set_init(&seen);
	for (size_t i = timeline.n; r >= 0 && i-- > 0;) {
		const struct version_record *record = &timeline.spans[i].record;

		record_cid(record, &cid);
		r = cid_set_add(&seen, &cid);
		if (r != 0 || record->state != RECORD_VANISHED ||
		    !span_is_lost(txn, &timeline.spans[i]))
			continue;
		pin_reset(pin);
		if (record_decode(record, pin) == 0)
			r = add_dated(pin, record->cid, record->cid_len, record->closed_ms / 1000,
				      out);
	}
	cid_set_deinit(&seen);
	timeline_deinit(&timeline);
	return r < 0 ? r : 0;
}

/* Fills the empty @out with a struct dated_pin for each entry of NAME~versions, newest first. */
static int list_earlier(const struct store_txn *txn, const char *folder, struct buf *out)
{
	struct pin pin;
	int r;

	pin_init(&pin);
	r = add_earlier(txn, folder, &pin, out);
	if (r == 0)
		r = add_vanished(txn, folder, &pin, out);
	pin_deinit(&pin);
	if (r == 0 && out->len > 0)
		qsort(out->data, out->len / sizeof(struct dated_pin), sizeof(struct dated_pin),
		      compare_pins);
	return r;
}

void name_folder_of_shown(const char *shown, char ret[NAME_FOLDER_MAX + 1])
{
	char name[NAME_MAX + 1];

	name_folder(name, name_of_shown(shown, name), ret);
}

char *name_add_suffix(char *name, const struct cid *cid)
{
	char text[CID_TEXT_MAX + 1];
	size_t n = cid_format(cid, text);

	return strcat(strcat(name, "~"), text + (n > SUFFIX_LEN ? n - SUFFIX_LEN : 0));
}

/* Calls @each for the earlier versions of the name @folder, which are named by their
 * times. Duplicate names get a suffix. Stops at the first result other than 0, and returns it. */
static int each_earlier(const struct store_txn *txn, const char *folder, name_each each, void *arg)
{
	struct buf all = BUF_INIT(0);
	char name[NAME_MAX + SUFFIX_LEN + 2];
	int r = list_earlier(txn, folder, &all);
	int64_t last = INT64_MAX;
	struct named_pin pin = { .incomplete = 0 };
	struct tm tm;

	for (size_t i = 0; r == 0 && i < all.len / sizeof(struct dated_pin); i++) {
		const struct dated_pin *dated =
		    (const struct dated_pin *)(const void *)all.data + i;

		if (cid_from_bytes(dated->cid, dated->cid_len, &pin.cid, NULL) < 0 ||
		    !gmtime_r(&dated->timestamp, &tm))
			continue;
		pin.time_ns = clock_ns_of(dated->untimed ? dated->untimed : dated->timestamp, 0);
		pin.replaced = dated->replaced;
		strftime(name, sizeof(name), "%Y-%m-%dT%H-%M-%SZ", &tm);
		if (dated->timestamp == last)
			name_add_suffix(name, &pin.cid);
		last = dated->timestamp;
		r = each(arg, name, &pin);
	}
	buf_deinit(&all);
	return r;
}

static int last_own_edit(void *actors, const struct version_vector *vector, uint64_t *ret)
{
	return actors_last_edit(actors, vector, ret);
}

/* Calls @each for the heads of the name @folder. The head that has the name is called @shown, and
 * the others also get a suffix. Stops at the first result other than 0, and returns it. */
static int each_head(struct content *content, const struct store_txn *txn, const char *folder,
		     const char *shown, name_each each, void *arg)
{
	const struct history_viewer viewer = { last_own_edit, &content->actors };
	char name[NAME_MAX + SUFFIX_LEN + 2];
	struct named_pin pin = { .incomplete = 0 };
	struct resolved resolved = { 0 };
	struct tm tm;
	int r = history_resolve(txn, folder, &viewer, &resolved);

	for (size_t i = 0; r == 0 && i < resolved.n_heads; i++) {
		const struct history_entry *head = resolved.heads[i];

		if (!gmtime_r(&head->timestamp, &tm))
			continue;
		history_cid(&resolved.history, head, &pin.cid);
		pin.time_ns = clock_ns_of(head->untimed ? head->untimed : head->timestamp, 0);
		snprintf(name, sizeof(name), "%s", shown);
		if (head != resolved.shown)
			name_add_suffix(name, &pin.cid);
		r = each(arg, name, &pin);
	}
	resolved_deinit(&resolved);
	return r;
}

/* Calls each_head for the name that files/ shows as @shown, or with @earlier calls each_earlier.
 * For heads, returns -ENOENT if no pin has that name. */
static int each_shown(struct content *content, const struct store_txn *txn, const char *shown,
		      bool earlier, name_each each, void *arg)
{
	char name[256], folder[NAME_FOLDER_MAX + 1];
	size_t n = name_of_shown(shown, name);
	uint64_t number;
	int r;

	n = name_folder(name, n, folder);
	if (earlier)
		return each_earlier(txn, folder, each, arg);
	r = names_find(txn, folder, n, &number);
	return r < 0 ? r : each_head(content, txn, folder, shown, each, arg);
}

int names_page(struct content *content, uint64_t *at, name_each each, void *arg)
{
	char folder[NAME_FOLDER_MAX + 1], shown[NAME_FOLDER_MAX + 1];
	struct store_txn *txn;
	const char *name;
	uint64_t count;
	size_t n;
	int r = store_read(content->store, &txn), more = 0;

	if (r < 0)
		return r;
	for (unsigned i = 0; r == 0 && i < PAGE_NAMES; i++) {
		more = names_next(txn, *at, at, &name, &n, &count);
		if (more < 0)
			break;
		if (n == strlen(NAME_UNNAMED) && memcmp(name, NAME_UNNAMED, n) == 0)
			continue;
		name_shown(name, n, shown);
		snprintf(folder, sizeof(folder), "%.*s", (int)n, name);
		r = each_head(content, txn, folder, shown, each, arg);
	}
	store_read_end(txn);
	return r < 0 ? r : more == 0;
}

/* Copies @name without @suffix to @ret. Returns false if @name does not end with the suffix, or
 * consists only of it. */
static bool without_suffix(const char *name, const char *suffix, char ret[NAME_MAX + 1])
{
	const size_t n = strlen(name), cut = strlen(suffix);

	if (n <= cut || strcmp(name + n - cut, suffix) != 0)
		return false;
	snprintf(ret, NAME_MAX + 1, "%.*s", (int)(n - cut), name);
	return true;
}

bool name_of_versions(const char *folder, char ret[NAME_MAX + 1])
{
	return without_suffix(folder, NAME_VERSIONS, ret);
}

bool name_of_stored(const char *file, char ret[NAME_MAX + 1])
{
	ret[0] = '\0';
	return strcmp(file, STORED) == 0 || without_suffix(file, STORED, ret);
}

bool name_without_suffix(const char *shown, const struct cid *cid, char ret[NAME_MAX + 1])
{
	char suffix[SUFFIX_LEN + 2] = "";

	return without_suffix(shown, name_add_suffix(suffix, cid), ret);
}

int name_versions(struct content *content, const char *folder, name_each each, void *arg)
{
	char name[NAME_MAX + 1];
	struct store_txn *txn;
	int r = name_of_versions(folder, name) ? store_read(content->store, &txn) : -ENOENT;

	if (r < 0)
		return r;
	r = each_shown(content, txn, name, true, each, arg);
	store_read_end(txn);
	return r;
}

static int find_any(void *arg, const char *name, const struct named_pin *pin)
{
	return 1;
}

bool name_has_versions(struct content *content, const char *folder)
{
	return name_versions(content, folder, find_any, NULL) == 1;
}

struct search {
	const char *name;
	struct named_pin *ret;
};

/* Copies @pin to the struct search @arg and returns 1, if it has the wanted name. */
static int find_same(void *arg, const char *name, const struct named_pin *pin)
{
	char suffixed[NAME_MAX + 2 * (SUFFIX_LEN + 1) + 1];
	const struct search *search = arg;

	/* Accept the suffixed name of the newest pin too, because it may have been listed that way
	 * before it became the newest. */
	if (strcmp(name, search->name) != 0 &&
	    strcmp(name_add_suffix(strcpy(suffixed, name), &pin->cid), search->name) != 0)
		return 0;
	*search->ret = *pin;
	return 1;
}

/* Searches the store for the present pin of @name, which may have a suffix. A suffixed name gets no
 * ret->author, so that it never falls back to another version. */
static int search_present(struct content *content, const struct store_txn *txn, const char *name,
			  struct cached_name *ret)
{
	struct search search = { name, &ret->pin };
	const size_t n = strlen(name);
	char other[NAME_MAX + 1];
	struct version_info info;
	struct pin_row row;
	struct pin pin;
	int r = each_shown(content, txn, name, false, find_same, &search);
	const bool has_name_alone = r == 1;

	if (r == -ENOENT && n > SUFFIX_LEN + 1) {
		snprintf(other, sizeof(other), "%.*s", (int)(n - SUFFIX_LEN - 1), name);
		r = each_shown(content, txn, other, false, find_same, &search);
	}
	if (r != 1)
		return r == 0 ? -ENOENT : r;
	ret->author.len = 0;
	pin_init(&pin);
	if (has_name_alone && pinset_find(txn, &ret->pin.cid, &row) == 0 && is_name(&row, &pin)) {
		version_info_read(&pin, &info);
		ret->author = info.author;
		ret->serial = row.serial;
	}
	pin_deinit(&pin);
	return 0;
}

/* Finds the present pin of @name, through the cache of lookups. *@ret is valid until the next
 * call. */
static int find_present(struct content *content, const struct store_txn *txn, const char *name,
			const struct cached_name **ret)
{
	struct cached_name *cached =
	    &content->names.cached[hash_short(name, strlen(name)) % NAMES_CACHED];
	const struct store_info *info = store_info(txn);
	/* A lost root changes which head has the name, so with holes, each commit invalidates the
	 * cache. The complement keeps the two kinds of revision apart. */
	const uint64_t revision =
	    atomic_load(&content->blocks.has_no_holes) ? info->revision : ~holes_revision(txn);
	int r;

	*ret = cached;
	if (cached->revision != 0 && cached->revision == revision &&
	    strcmp(cached->name, name) == 0)
		return 0;
	cached->revision = 0;
	r = search_present(content, txn, name, cached);
	/* Do not cache while the index of names is being built: names then appear without a new
	 * revision. */
	if (r == 0 && info->names_after == 0 && strlen(name) < sizeof(cached->name)) {
		strcpy(cached->name, name);
		cached->revision = revision;
	}
	return r;
}

uint64_t name_version_key(const struct cid *root)
{
	return hash_short(root->bytes, root->len) | 1;
}

static bool has_stalled(const struct content *content, uint64_t incomplete)
{
	for (size_t i = 0; i < NAMES_STALLED; i++)
		if (content->names.stalled[i].version == incomplete &&
		    clock_mono_ms() < content->names.stalled[i].until_ms)
			return true;
	return false;
}

bool name_mark_stalled(struct content *content, uint64_t incomplete)
{
	const unsigned at = content->names.next_stalled % NAMES_STALLED;

	if (has_stalled(content, incomplete))
		return false;
	content->names.stalled[at].version = incomplete;
	content->names.stalled[at].until_ms = clock_mono_ms() + STALLED_MS;
	content->names.next_stalled++;
	return true;
}

/* Replaces the present version @ret by its substitute, if there is one. */
static void fall_back(struct content *content, const struct store_txn *txn, struct named_pin *ret)
{
	const struct history_viewer viewer = { last_own_edit, &content->actors };
	struct substitute fallback;

	if (fallback_find(txn, &ret->cid, &viewer, &fallback) < 0)
		return;
	cid_copy(&ret->cid, &fallback.cid);
	ret->time_ns = clock_ns_of(fallback.stored, 0);
	ret->incomplete = 0;
}

/* Marks the present version @ret as incomplete unless its copy is whole or usable. Then falls back
 * if a fetch has failed or the author is down. A peer to which the pin is not allocated ignores
 * whether the author is down, because it reads from the holders. */
static void choose_version(struct content *content, const struct store_txn *txn,
			   const struct cached_name *present, struct named_pin *ret)
{
	struct status_row status;

	if (present->author.len == 0 || status_get(txn, present->serial, &status) < 0 ||
	    status.status == STATUS_PINNED ||
	    (status.was_pinned && history_is_usable(txn, &ret->cid)))
		return;
	ret->incomplete = name_version_key(&ret->cid);
	if (has_stalled(content, ret->incomplete) ||
	    (status.status != STATUS_REMOTE &&
	     !content->cluster.is_up(content->cluster.arg, &present->author)))
		fall_back(content, txn, ret);
}

static int find_in_root(struct content *content, const char *name, bool falls_back,
			struct named_pin *ret)
{
	const struct cached_name *present;
	struct store_txn *txn;
	int r = store_read(content->store, &txn);

	if (r < 0)
		return r;
	r = find_present(content, txn, name, &present);
	if (r == 0)
		*ret = present->pin;
	if (r == 0 && falls_back)
		choose_version(content, txn, present, ret);
	store_read_end(txn);
	return r;
}

/* Reads the metadata of the pin @cid. @ret is zeroed if there is no such pin. */
static void read_info(struct content *content, const struct cid *cid, struct version_info *ret)
{
	struct store_txn *txn;
	struct pin pin;

	*ret = (struct version_info){ 0 };
	if (store_read(content->store, &txn) < 0)
		return;
	pin_init(&pin);
	if (pinset_read(txn, cid, &pin, NULL) == 0)
		version_info_read(&pin, ret);
	pin_deinit(&pin);
	store_read_end(txn);
}

bool name_is_made_pin(struct content *content, const struct cid *cid)
{
	struct version_info info;

	read_info(content, cid, &info);
	return version_is_made(&info);
}

bool name_is_displaced_pin(struct content *content, const struct cid *cid)
{
	struct version_info info;

	read_info(content, cid, &info);
	return info.end == VERSION_DISPLACED;
}

bool name_is_own_pin(struct content *content, const struct cid *cid)
{
	struct version_info info;

	read_info(content, cid, &info);
	return version_is_made(&info) && peerid_equal(&info.author, &content->cluster.self);
}

enum status name_status_here(struct content *content, const struct cid *cid)
{
	struct status_row status;
	struct store_txn *txn;
	struct pin_row row;
	bool has_status;

	if (store_read(content->store, &txn) < 0)
		return STATUS_UNDEFINED;
	has_status = pinset_find(txn, cid, &row) == 0 && status_get(txn, row.serial, &status) == 0;
	store_read_end(txn);
	return has_status ? status.status : STATUS_UNDEFINED;
}

bool name_is_pinned_here(struct content *content, const struct cid *cid)
{
	return name_status_here(content, cid) == STATUS_PINNED;
}

bool name_is_usable_here(struct content *content, const struct cid *cid)
{
	struct store_txn *txn;
	bool is_usable;

	if (store_read(content->store, &txn) < 0)
		return false;
	is_usable = history_is_usable(txn, cid);
	store_read_end(txn);
	return is_usable;
}

int name_present(struct content *content, const char *name, struct named_pin *ret)
{
	return find_in_root(content, name, false, ret);
}

int name_find(struct content *content, const char *versions, const char *name,
	      struct named_pin *ret)
{
	struct search search = { name, ret };
	int r;

	if (!versions)
		return find_in_root(content, name, true, ret);
	r = name_versions(content, versions, find_same, &search);
	if (r < 0)
		return r;
	return r == 1 ? 0 : -ENOENT;
}

enum name_use name_use(struct content *content, const char *name, const struct cid *cid)
{
	char its[NAME_MAX + 1], suffixed[NAME_MAX + SUFFIX_LEN + 2];
	enum name_use ret = NAME_LACKS;
	struct store_txn *txn;
	struct pin_row row;
	const char *folder;
	uint64_t number, count;
	struct pin pin;
	size_t n;

	if (store_read(content->store, &txn) < 0)
		return ret;
	pin_init(&pin);
	if (pinset_find(txn, cid, &row) == 0 && pinset_name_number(txn, &row, &number) == 0 &&
	    names_get(txn, number, &folder, &n, &count) == 0) {
		const bool is_earlier = is_name(&row, &pin) && version_pin_is_earlier(&pin);

		name_shown(folder, n, its);
		name_add_suffix(strcpy(suffixed, its), cid);
		if (strcmp(its, name) == 0 || strcmp(suffixed, name) == 0)
			ret = is_earlier ? NAME_HAD : NAME_SHOWS;
		else
			ret = is_earlier || change_has_removed(&content->overlay, its, cid) ||
				      change_has_removed(&content->overlay, suffixed, cid)
				  ? NAME_CAN_GET
				  : NAME_TAKEN;
	}
	pin_deinit(&pin);
	store_read_end(txn);
	return ret;
}

void name_report_damage(struct content *content, const char *versions, const char *name,
			const struct cid *block)
{
	struct named_pin pin, present;

	if (name_find(content, versions, name, &pin) < 0)
		return;
	/* While a name falls back, the block can be from either version. */
	if (versions ||
	    (name_present(content, name, &present) == 0 && cid_equal(&present.cid, &pin.cid)))
		content->cluster.report_damage(content->cluster.arg, &pin.cid, block);
}
