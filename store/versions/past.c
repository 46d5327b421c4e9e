#include "store/versions/past.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "types/cid_block.h"
#include "types/cid_set.h"
#include "types/pin_json.h"
#include "types/versions/version_info.h"
#include "util/order.h"

/* An import removes a version, and the record of the imported one opens a little later. So a name
 * counts as removed only if it stays away for longer than this. */
#define ABSENCE_MS 5000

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

/* ---- the changes ---- */

struct change_search {
	const struct store_txn *txn;
	const atomic_bool *abort;
	past_change_fn each;
	void *arg;
	struct pin pin;
};

/* Follows one name through time. */
struct name_trail {
	const struct past_name *name;
	const struct span *last; /* the latest state so far; NULL if the name does not exist */
	int64_t absent_ms;       /* since when the name shows nothing after @last, or INT64_MAX */
	int64_t previous_ms;     /* the time of the last reported change */
	struct cid_set seen;     /* the versions so far */
};

/* Appends each time at which @timeline can change the state of its name. Because of is_recorded,
 * these include the full seconds around a span. */
static int add_borders(const struct timeline *timeline, struct buf *times)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < timeline->n; i++) {
		const struct span *span = &timeline->spans[i];
		const int64_t start_ms = span->record.opened_ms;
		const int64_t end_ms =
		    span->until_ms < INT64_MAX - 1000 ? span->until_ms : start_ms;
		const int64_t borders[] = { start_ms / 1000 * 1000, start_ms, end_ms,
					    end_ms / 1000 * 1000 + 1000 };

		r = buf_append(times, borders, sizeof(borders));
	}
	return r;
}

static bool is_last_version(const struct name_trail *trail, const struct span *span)
{
	return trail->last && bytes_compare(trail->last->record.cid, trail->last->record.cid_len,
					    span->record.cid, span->record.cid_len) == 0;
}

/* Returns the state of the name at @time_ms, or NULL. The pinset does not tell that a version had
 * another name, or was removed for a while. So for a version with records, the pinset only
 * continues a record, as after a handover. */
static const struct span *find_state(const struct store_txn *txn, const struct name_trail *trail,
				     int64_t time_ms)
{
	const bool has_records = is_recorded(&trail->name->records, time_ms);
	const struct timeline *timeline =
	    has_records ? &trail->name->records : &trail->name->pinset;
	const struct span *span = NULL;
	struct cid cid;

	for (size_t i = timeline->n; !span && i-- > 0;)
		if (span_covers(&timeline->spans[i], time_ms))
			span = &timeline->spans[i];
	if (!span || has_records || span == trail->last ||
	    (is_last_version(trail, span) && trail->last->record.state == RECORD_EDITED))
		return span;
	record_cid(&span->record, &cid);
	return records_of_cid(txn, &cid).may_exist ? NULL : span;
}

/* Returns the kind of the change to the version @pin, or -ENOMEM. */
static int classify_arrival(struct name_trail *trail, const struct pin *pin)
{
	const int was_seen = cid_set_add(&trail->seen, &pin->cid);

	if (was_seen < 0)
		return was_seen;
	if (was_seen)
		return trail->last ? PAST_SET_BACK : PAST_RESTORED;
	if (trail->last)
		return PAST_CHANGED;
	return trail->seen.n == 1 && cid_defined(&pin->pin_update) ? PAST_OLDEST : PAST_ADDED;
}

/* Reports that the name has the state @span at @time_ms, or with @is_removed that it has lost it.
 */
static int report_change(struct change_search *search, struct name_trail *trail,
			 const struct span *span, bool is_removed, int64_t time_ms)
{
	struct past_change change = {
		.folder = trail->name->folder,
		.time_ms = trail->absent_ms < time_ms ? trail->absent_ms : time_ms,
		.complete_ms = time_ms,
		.previous_ms = trail->previous_ms,
		.pin = &search->pin,
		.size_before = trail->last ? trail->last->record.size : 0,
		.size = is_removed ? 0 : span->record.size,
	};
	int r;

	pin_reset(&search->pin);
	r = record_decode(&span->record, &search->pin);
	if (r == 0)
		r = is_removed ? PAST_REMOVED : classify_arrival(trail, &search->pin);
	if (r < 0)
		return r;
	change.kind = (enum past_change_kind)r;
	trail->previous_ms = change.time_ms;
	trail->last = is_removed ? NULL : span;
	trail->absent_ms = INT64_MAX;
	return search->each(search->arg, &change);
}

/* Advances @trail to @time_ms. */
static int follow_name(struct change_search *search, struct name_trail *trail, int64_t time_ms)
{
	const struct span *span = find_state(search->txn, trail, time_ms);

	if (!span) {
		if (trail->last && trail->absent_ms == INT64_MAX)
			trail->absent_ms = time_ms;
		return 0;
	}
	if (trail->last && !record_has_successor(&trail->last->record) &&
	    trail->absent_ms < time_ms - ABSENCE_MS) {
		const int r = report_change(search, trail, trail->last, true, trail->absent_ms);

		if (r < 0)
			return r;
	}
	if (!is_last_version(trail, span))
		return report_change(search, trail, span, false, time_ms);
	trail->last = span;
	trail->absent_ms = INT64_MAX;
	return 0;
}

/* A name whose last state has ended was removed, unless it has a present version whose record has
 * not opened again yet. */
static int report_last_absence(struct change_search *search, struct name_trail *trail)
{
	const struct timeline *pinset = &trail->name->pinset;

	for (size_t i = pinset->n; i-- > 0;) {
		const struct span *span = &pinset->spans[i];

		if (span->record.state != RECORD_OPEN)
			continue;
		if (is_last_version(trail, span))
			return 0;
		return report_change(search, trail, span, false, trail->absent_ms + 1000);
	}
	return report_change(search, trail, trail->last, true, trail->absent_ms);
}

static int report_changes_of_name(void *arg, const struct past_name *name)
{
	struct change_search *search = arg;
	struct name_trail trail = { .name = name,
				    .absent_ms = INT64_MAX,
				    .previous_ms = INT64_MIN };
	struct buf borders = BUF_INIT(0);
	int64_t *times;
	size_t n;
	int r = add_borders(&name->records, &borders);

	if (r == 0)
		r = add_borders(&name->pinset, &borders);
	times = (void *)borders.data;
	n = borders.len / sizeof(*times);
	if (n > 0)
		qsort(times, n, sizeof(*times), int64_compare);
	cid_set_init(&trail.seen);
	for (size_t i = 0; r == 0 && i < n && (r = check_abort(search->abort)) == 0; i++)
		if (i == 0 || times[i] != times[i - 1])
			r = follow_name(search, &trail, times[i]);
	if (r == 0 && trail.last && trail.absent_ms != INT64_MAX)
		r = report_last_absence(search, &trail);
	cid_set_deinit(&trail.seen);
	buf_deinit(&borders);
	return r;
}

int past_changes(const struct store_txn *txn, const atomic_bool *abort, past_change_fn each,
		 void *arg)
{
	struct change_search search = { .txn = txn, .abort = abort, .each = each, .arg = arg };
	int r;

	pin_init(&search.pin);
	r = each_name(txn, abort, report_changes_of_name, &search);
	pin_deinit(&search.pin);
	return r;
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
