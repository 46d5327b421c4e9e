#include "store/past.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/cid_block.h"
#include "types/cid_set.h"
#include "types/pin_json.h"
#include "types/version_info.h"
#include "util/order.h"

/* What this peer knows about one name. */
struct past_name {
	char folder[NAME_FOLDER_MAX + 1];
	struct timeline records, pinset;
};

typedef int (*name_fn)(void *arg, const struct past_name *name);

static int check_abort(const atomic_bool *abort)
{
	return abort && atomic_load(abort) ? -ECANCELED : 0;
}

/* Decodes @row into @pin if it can be a version. Returns 1 for a named version of files/, 0 for any
 * other pin, or -errno. */
static int read_version(const struct pin_row *row, struct pin *pin)
{
	struct version_info info;
	int r;

	if (!version_info_may_be_in(row->value, row->value_len))
		return 0;
	pin_reset(pin);
	r = pinset_decode(row, pin, NULL);
	if (r < 0)
		return r;
	version_info_read(pin, &info);
	return version_is_of_files(&info) && pin->name.n > 0;
}

/* ---- the names ---- */

/* Hashes a name, so that a struct cid_set can contain it. */
static struct cid key_of_name(const char *name, size_t n)
{
	struct cid key;

	cid_of_block(CODEC_RAW, name, n, &key);
	return key;
}

/* One iteration over all names that have records or versions. */
struct name_search {
	const struct store_txn *txn;
	struct cid_set seen; /* the names, each hashed to a CID */
	struct past_name name;
	struct pin pin;
	name_fn each;
	void *arg;
};

/* Visits search->name.folder, unless that has happened already. */
static int visit(struct name_search *search)
{
	struct past_name *name = &search->name;
	const struct cid key = key_of_name(name->folder, strlen(name->folder));
	int r = cid_set_add(&search->seen, &key);

	if (r != 0)
		return r < 0 ? r : 0;
	r = timeline_read_records(search->txn, name->folder, &name->records);
	if (r == 0)
		r = timeline_read_pinset(search->txn, name->folder, &name->pinset);
	return r < 0 ? r : search->each(search->arg, name);
}

static int visit_recorded(struct name_search *search)
{
	struct timeline timeline = { .n = 0 };
	int r = 0;

	while (r == 0 && (r = timeline_read_next(search->txn, &timeline)) == 0) {
		record_folder(&timeline.spans[0].record, search->name.folder);
		r = visit(search);
	}
	timeline_deinit(&timeline);
	return r == -ENOENT ? 0 : r;
}

/* The store has no index of versions. */
static int visit_pinset(struct name_search *search, const atomic_bool *abort)
{
	struct pinset_iter iter;
	struct pin_row row;
	int r = pinset_iter_serials(search->txn, 0, &iter);

	if (r < 0)
		return r;
	while (r == 0 && (r = check_abort(abort)) == 0 && (r = pinset_next(&iter, &row)) == 0) {
		r = read_version(&row, &search->pin);
		if (r != 1)
			continue;
		name_folder(search->pin.name.p, search->pin.name.n, search->name.folder);
		r = visit(search);
	}
	pinset_iter_end(&iter);
	return r == -ENOENT ? 0 : r;
}

static int each_name(const struct store_txn *txn, const atomic_bool *abort, name_fn each, void *arg)
{
	struct name_search search = { .txn = txn, .each = each, .arg = arg };
	int r;

	cid_set_init(&search.seen);
	pin_init(&search.pin);
	r = visit_recorded(&search);
	if (r == 0)
		r = visit_pinset(&search, abort);
	pin_deinit(&search.pin);
	cid_set_deinit(&search.seen);
	timeline_deinit(&search.name.records);
	timeline_deinit(&search.name.pinset);
	return r;
}

/* ---- the versions at one time ---- */

struct moment {
	int64_t time_ms;
	past_version_fn each;
	void *arg;
};

/* The pinset has only whole seconds, so the records decide for each second that they reach into. */
static bool is_recorded(const struct timeline *records, int64_t time_ms)
{
	const int64_t second_ms = time_ms - time_ms % 1000;

	for (size_t i = records->n; i-- > 0;)
		if (records->spans[i].record.opened_ms < second_ms + 1000 &&
		    records->spans[i].until_ms > second_ms)
			return true;
	return false;
}

static int each_covering(void *arg, const struct past_name *name)
{
	const struct moment *moment = arg;
	const struct timeline *timeline =
	    is_recorded(&name->records, moment->time_ms) ? &name->records : &name->pinset;
	bool is_first = true;
	struct pin pin;
	int r = 0;

	pin_init(&pin);
	for (size_t i = timeline->n; r == 0 && i-- > 0;) {
		if (!span_covers(&timeline->spans[i], moment->time_ms))
			continue;
		pin_reset(&pin);
		r = record_decode(&timeline->spans[i].record, &pin);
		if (r == 0)
			r = moment->each(moment->arg, name->folder, &pin, is_first);
		is_first = false;
	}
	pin_deinit(&pin);
	return r;
}

int past_each_of(const struct store_txn *txn, const char *folder, int64_t time_ms,
		 past_version_fn each, void *arg)
{
	struct past_name name = { .folder = "" };
	int r = timeline_read_records(txn, folder, &name.records);

	strncat(name.folder, folder, NAME_FOLDER_MAX);
	if (r == 0 && !is_recorded(&name.records, time_ms))
		r = timeline_read_pinset(txn, folder, &name.pinset);
	if (r == 0)
		r = each_covering(&(struct moment){ time_ms, each, arg }, &name);
	timeline_deinit(&name.records);
	timeline_deinit(&name.pinset);
	return r;
}

int past_each(const struct store_txn *txn, int64_t time_ms, const atomic_bool *abort,
	      past_version_fn each, void *arg)
{
	return each_name(txn, abort, each_covering, &(struct moment){ time_ms, each, arg });
}

/* ---- the times of changes ---- */

struct time_search {
	int64_t now_ms;
	struct buf *times;
};

static int add_times_of_span(struct time_search *search, const struct span *span)
{
	int64_t time_ms = span_first_time(span, search->now_ms);
	const int r = buf_append(search->times, &time_ms, sizeof(time_ms));

	if (r < 0 || span->record.state == RECORD_OPEN || span->is_replaced)
		return r;
	time_ms = span_last_time(span);
	return buf_append(search->times, &time_ms, sizeof(time_ms));
}

/* Where both have a state, the records are the more exact account. */
static int add_times_of_name(void *arg, const struct past_name *name)
{
	const struct timeline *records = &name->records;
	int r = 0;

	for (size_t i = 0; r == 0 && i < records->n; i++)
		r = add_times_of_span(arg, &records->spans[i]);
	for (size_t i = 0; r == 0 && i < name->pinset.n; i++) {
		const struct span *span = &name->pinset.spans[i];

		if (!is_recorded(records, span->record.opened_ms))
			r = add_times_of_span(arg, span);
	}
	return r;
}

int past_times(const struct store_txn *txn, int64_t now_ms, const atomic_bool *abort,
	       struct buf *ret)
{
	const int r =
	    each_name(txn, abort, add_times_of_name, &(struct time_search){ now_ms, ret });
	int64_t *times = (void *)ret->data;
	const size_t n = ret->len / sizeof(*times);
	size_t n_distinct = 0;

	if (r < 0 || n == 0)
		return r;
	qsort(times, n, sizeof(*times), int64_compare);
	for (size_t i = 0; i < n; i++)
		if (i == 0 || times[i] != times[n_distinct - 1])
			times[n_distinct++] = times[i];
	ret->len = n_distinct * sizeof(*times);
	return 0;
}

/* ---- the dump ---- */

struct dumping {
	int64_t time_ms;
	/* With true, this pass takes the names that the records decide, and otherwise the rest. */
	bool takes_recorded;
	struct cid_set written;
	struct cid_set names;   /* the names of the written versions, each hashed to a CID */
	struct cid_set staying; /* the present versions that stay as they are */
	struct pin pin;
	struct buf line;
	struct spool *out;
};

static int write_pin(struct dumping *dumping)
{
	int r;

	buf_reset(&dumping->line);
	r = pin_json_line(&dumping->pin, &dumping->line);
	if (r == 0)
		r = buf_byte(&dumping->line, '\n');
	return r < 0 ? r : spool_append(dumping->out, dumping->line.data, dumping->line.len);
}

static int write_version(void *arg, const char *folder, const struct pin *pin, bool is_first)
{
	struct dumping *dumping = arg;
	const struct cid name = key_of_name(pin->name.p, pin->name.n);
	int r = cid_set_add(&dumping->written, &pin->cid);

	if (r != 0)
		return r < 0 ? r : 0;
	pin_reset(&dumping->pin);
	r = cid_set_add(&dumping->names, &name);
	if (r >= 0)
		r = pin_copy(&dumping->pin, pin);
	if (r == 0)
		r = version_info_revive(&dumping->pin);
	return r < 0 ? r : write_pin(dumping);
}

/* Returns the earlier one of @next and the first span that begins after @time_ms. Sets @is_covered
 * if a span covers that time. */
static const struct span *find_next(const struct timeline *timeline, int64_t time_ms,
				    const struct span *next, bool *is_covered)
{
	for (size_t i = 0; i < timeline->n; i++) {
		const struct span *span = &timeline->spans[i];

		*is_covered |= span_covers(span, time_ms);
		if (span->record.opened_ms > time_ms &&
		    (!next || span->record.opened_ms < next->record.opened_ms))
			next = span;
	}
	return next;
}

/* Returns 1 if the name had a state at the time that this peer does not know, or else 0 or -errno.
 * That is so if no span covers the time, and the next known version was made from another one. */
static int has_unknown_state(struct dumping *dumping, const struct past_name *name)
{
	bool is_covered = false;
	const struct span *next = find_next(&name->records, dumping->time_ms, NULL, &is_covered);
	int r;

	next = find_next(&name->pinset, dumping->time_ms, next, &is_covered);
	if (is_covered || !next)
		return 0;
	pin_reset(&dumping->pin);
	r = record_decode(&next->record, &dumping->pin);
	return r < 0 ? r : cid_defined(&dumping->pin.pin_update);
}

static int write_name(void *arg, const struct past_name *name)
{
	struct dumping *dumping = arg;
	struct cid cid;
	int r;

	if (is_recorded(&name->records, dumping->time_ms) != dumping->takes_recorded)
		return 0;
	r = has_unknown_state(dumping, name);
	if (r == 0)
		return each_covering(&(struct moment){ dumping->time_ms, write_version, dumping },
				     name);
	for (size_t i = 0; r >= 0 && i < name->pinset.n; i++) {
		record_cid(&name->pinset.spans[i].record, &cid);
		if (name->pinset.spans[i].record.state == RECORD_OPEN)
			r = cid_set_add(&dumping->staying, &cid);
	}
	return r < 0 ? r : 0;
}

/* Returns whether the ordinary @pin would compete with a restored folder for its name, although it
 * was no ordinary pin at that time. */
static bool has_taken_name(const struct store_txn *txn, const struct dumping *dumping,
			   const struct pin *pin)
{
	struct cid name;

	if (pin->name.n == 0 || dumping->names.n == 0)
		return false;
	name = key_of_name(pin->name.p, pin->name.n);
	return cid_set_has(&dumping->names, &name) && (pin->timestamp >= dumping->time_ms / 1000 ||
						       records_of_cid(txn, &pin->cid).may_exist);
}

/* Writes the pin of @row if the import is to leave it as it is. An import keeps earlier versions
 * that its dump lacks. */
static int write_present(const struct store_txn *txn, struct dumping *dumping,
			 const struct pin_row *row)
{
	const int is_version = read_version(row, &dumping->pin);
	int r = is_version;

	if (is_version == 0) {
		pin_reset(&dumping->pin);
		r = pinset_decode(row, &dumping->pin, NULL);
	}
	if (r < 0)
		return r;
	if (cid_set_has(&dumping->written, &dumping->pin.cid) ||
	    (is_version ? !cid_set_has(&dumping->staying, &dumping->pin.cid)
			: has_taken_name(txn, dumping, &dumping->pin)))
		return 0;
	return write_pin(dumping);
}

static int write_all_present(const struct store_txn *txn, const atomic_bool *abort,
			     struct dumping *dumping)
{
	struct pinset_iter iter;
	struct pin_row row;
	int r = pinset_iter_keys(txn, NULL, &iter);

	if (r < 0)
		return r;
	while (r == 0 && (r = check_abort(abort)) == 0 && (r = pinset_next(&iter, &row)) == 0)
		r = write_present(txn, dumping, &row);
	pinset_iter_end(&iter);
	return r == -ENOENT ? 0 : r;
}

int past_dump(const struct store_txn *txn, int64_t time_ms, const atomic_bool *abort,
	      struct spool *out)
{
	struct dumping dumping = { .time_ms = time_ms, .takes_recorded = true, .out = out };
	int r;

	cid_set_init(&dumping.written);
	cid_set_init(&dumping.names);
	cid_set_init(&dumping.staying);
	pin_init(&dumping.pin);
	/* A CID can have only one name. The records come first, since the pinset has no former
	 * names. */
	r = each_name(txn, abort, write_name, &dumping);
	dumping.takes_recorded = false;
	if (r == 0)
		r = each_name(txn, abort, write_name, &dumping);
	if (r == 0)
		r = write_all_present(txn, abort, &dumping);
	buf_deinit(&dumping.line);
	pin_deinit(&dumping.pin);
	cid_set_deinit(&dumping.staying);
	cid_set_deinit(&dumping.names);
	cid_set_deinit(&dumping.written);
	return r;
}
