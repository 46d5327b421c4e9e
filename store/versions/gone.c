#include "store/versions/gone.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/versions/history.h"
#include "types/cid_block.h"
#include "types/cid_set.h"
#include "types/hash.h"
#include "types/pin_json.h"
#include "util/array.h"
#include "util/order.h"
#include "util/utf8.h"

#define ACCIDENT_MS 60000 /* rule 4 */
#define DUMP_HEADER "{\"import\":{\"method\":\"merge\"}}\n"
#define NEW_SUFFIX ".restored"

/* A record of any name, for rule 3. */
struct sighting {
	uint64_t cid_hash, serial;
};

/* ---- one name ---- */

static bool counts(const struct gone *gone, const struct version_record *record)
{
	return record->state != RECORD_OPEN && record->state != RECORD_RESET &&
	       record->closed_ms > gone->since_ms &&
	       !(gone->ignores && gone->ignores(gone->arg, record->closed_ms));
}

static bool has_vanished(const struct gone *gone, const struct store_txn *txn,
			 const struct span *span)
{
	return span->record.state == RECORD_VANISHED && counts(gone, &span->record) &&
	       span_is_lost(txn, span);
}

/* Returns 1 if @folder has a version in the @state, 0 if not, or -errno. */
static int has_version(const struct store_txn *txn, const char *folder, enum history_state state)
{
	struct history history = { .n = 0 };
	int r = history_read(txn, folder, &history);

	for (size_t i = 0; r == 0 && i < history.n; i++)
		r = history.entries[i].state == state;
	history_deinit(&history);
	return r;
}

/* Returns 1 if @last, the last state of @folder, cannot be found in files/ or in NAME~versions of
 * other peers. Otherwise returns 0 or -errno. */
static int is_gone(const struct gone *gone, const struct store_txn *txn, const char *folder,
		   const struct span *last)
{
	int r;

	if (!counts(gone, &last->record) || !span_is_lost(txn, last))
		return 0;
	r = has_version(txn, folder, HISTORY_PRESENT);
	/* A version that was replaced, or given to other peers, can have had successors that this
	 * peer has never held. */
	if (r == 0 && last->record.state != RECORD_VANISHED)
		r = has_version(txn, folder, HISTORY_EARLIER);
	return r < 0 ? r : !r;
}

/* Returns 1 if @next is neither an edit of another version, nor one of the first @n states in
 * @timeline that a user has brought back. Otherwise returns 0 or -errno. */
static int is_new_folder(const struct timeline *timeline, size_t n, const struct span *next)
{
	struct pin pin;
	int r;

	for (size_t i = 0; i < n; i++)
		if (bytes_compare(timeline->spans[i].record.cid, timeline->spans[i].record.cid_len,
				  next->record.cid, next->record.cid_len) == 0)
			return 0;
	pin_init(&pin);
	r = record_decode(&next->record, &pin);
	r = r == -ENOMEM ? r : r == 0 && !cid_defined(&pin.pin_update);
	pin_deinit(&pin);
	return r;
}

/* Returns 1 if a new folder has followed the span @i of @folder, 0 if not, or -errno. */
static int was_made_anew(const struct store_txn *txn, const char *folder,
			 const struct timeline *timeline, size_t i)
{
	const int64_t closed_ms = timeline->spans[i].record.closed_ms;
	struct timeline pinset = { .n = 0 };
	size_t next = 0;
	int r;

	if (i + 1 < timeline->n)
		return timeline->spans[i + 1].record.opened_ms < closed_ms
			   ? 0
			   : is_new_folder(timeline, i + 1, &timeline->spans[i + 1]);
	/* This peer has no copy of a later state. The pinset has only whole seconds. */
	r = timeline_read_pinset(txn, folder, &pinset);
	while (next < pinset.n && pinset.spans[next].record.opened_ms + 1000 <= closed_ms)
		next++;
	if (r == 0 && next < pinset.n)
		r = is_new_folder(timeline, i + 1, &pinset.spans[next]);
	timeline_deinit(&pinset);
	return r;
}

/* Completes @version with the values of @record, and appends it. */
static int add_version(struct gone *gone, const struct version_record *record,
		       struct gone_version version)
{
	version.key = record->key;
	version.opened_ms = record->opened_ms;
	version.closed_ms = record->closed_ms;
	version.cid_hash = hash_short(record->cid, record->cid_len);
	version.serial = record_serial(record);
	version.is_outdated = record_has_successor(record);
	version.was_deleted = record->state == RECORD_RETIRED;
	if (array_room(gone->versions, gone->n) < 0)
		return -ENOMEM;
	gone->versions[gone->n++] = version;
	return 0;
}

/* Adds the span @last, and the versions that were present beside it. Returns 1 or -ENOMEM. */
static int add_folder(struct gone *gone, const struct store_txn *txn,
		      const struct timeline *timeline, size_t last, bool is_made_anew)
{
	const struct version_record *record = &timeline->spans[last].record;
	struct gone_version version = { .name_at = gone->names.len, .is_made_anew = is_made_anew };
	char shown[NAME_FOLDER_MAX + 1];
	int r;

	name_shown(record->folder, record->folder_len, shown);
	version.is_temporary = name_is_temporary(shown, strlen(shown));
	r = buf_append(&gone->names, shown, strlen(shown) + 1);
	if (r == 0)
		r = add_version(gone, record, version);
	version.is_concurrent = true;
	for (size_t i = last; r == 0 && i-- > 0;)
		if (timeline->spans[i].record.closed_ms > record->opened_ms &&
		    has_vanished(gone, txn, &timeline->spans[i]))
			r = add_version(gone, &timeline->spans[i].record, version);
	return r < 0 ? r : 1;
}

static int add_sightings(struct gone *gone, const struct timeline *timeline)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < timeline->n; i++) {
		const struct version_record *record = &timeline->spans[i].record;

		if (record->closed_ms > gone->since_ms)
			r = buf_append(&gone->sightings,
				       &(struct sighting){ hash_short(record->cid, record->cid_len),
							   record_serial(record) },
				       sizeof(struct sighting));
	}
	return r;
}

int gone_add(struct gone *gone, const struct store_txn *txn, const struct timeline *timeline)
{
	char folder[NAME_FOLDER_MAX + 1];
	size_t last = timeline->n - 1;
	int r = add_sightings(gone, timeline);

	record_folder(&timeline->spans[last].record, folder);
	if (r == 0)
		r = is_gone(gone, txn, folder, &timeline->spans[last]);
	if (r != 0)
		return r < 0 ? r : add_folder(gone, txn, timeline, last, false);
	while (last > 0 && timeline->spans[last].record.state != RECORD_VANISHED)
		last--;
	if (!has_vanished(gone, txn, &timeline->spans[last]))
		return 0;
	r = was_made_anew(txn, folder, timeline, last);
	return r <= 0 ? r : add_folder(gone, txn, timeline, last, true);
}

/* ---- all names ---- */

/* Sorts the sightings by their CIDs, and keeps the latest one of each. Returns their number. */
static size_t keep_latest(struct sighting *all, size_t n)
{
	size_t n_kept = 0;

	qsort(all, n, sizeof(*all), uint64_compare);
	for (size_t i = 0; i < n; i++)
		if (n_kept == 0 || all[i].cid_hash != all[n_kept - 1].cid_hash)
			all[n_kept++] = all[i];
		else if (all[i].serial > all[n_kept - 1].serial)
			all[n_kept - 1] = all[i];
	return n_kept;
}

/* Applies rule 3. */
static void drop_moved(struct gone *gone)
{
	struct sighting *sightings = (void *)gone->sightings.data;
	const size_t n_sightings = keep_latest(sightings, gone->sightings.len / sizeof(*sightings));
	size_t n = 0;

	for (size_t i = 0; i < gone->n; i++) {
		struct gone_version version = gone->versions[i];
		const struct sighting *latest = bsearch(&version.cid_hash, sightings, n_sightings,
							sizeof(*sightings), uint64_compare);

		version.is_concurrent = n > 0 && gone->versions[n - 1].name_at == version.name_at;
		if (latest && latest->serial == version.serial)
			gone->versions[n++] = version;
	}
	gone->n = n;
}

void gone_finish(struct gone *gone)
{
	int64_t normal_ms = INT64_MIN; /* the last time that is known to precede the accident */

	if (gone->n > 0)
		drop_moved(gone);
	buf_deinit(&gone->sightings);
	for (size_t i = 0; i < gone->n; i++) {
		const struct gone_version *version = &gone->versions[i];

		if (version->is_temporary)
			continue;
		if (version->opened_ms > normal_ms)
			normal_ms = version->opened_ms;
		if (!version->was_deleted && version->closed_ms - ACCIDENT_MS > normal_ms)
			normal_ms = version->closed_ms - ACCIDENT_MS;
	}
	for (size_t i = 0; i < gone->n; i++)
		gone->versions[i].stays_deleted =
		    gone->versions[i].was_deleted && gone->versions[i].closed_ms <= normal_ms;
}

const char *gone_name(const struct gone *gone, const struct gone_version *version)
{
	return (const char *)gone->names.data + version->name_at;
}

void gone_deinit(struct gone *gone)
{
	free(gone->versions);
	buf_deinit(&gone->names);
	buf_deinit(&gone->sightings);
	*gone = (struct gone){ .n = 0 };
}

/* ---- the dump ---- */

struct dumping {
	const struct store_txn *txn;
	struct cid_set new_names;       /* the names that rule 2 has given, each hashed to a CID */
	char name[NAME_FOLDER_MAX + 1]; /* the latest of them */
	struct pin pin;
	struct buf line;
	struct spool *out;
};

static int read_all(struct gone *gone, const struct store_txn *txn, const atomic_bool *abort)
{
	struct timeline timeline = { .n = 0 };
	int r = 0;

	while (r >= 0 && (r = timeline_read_next(txn, &timeline)) == 0)
		r = abort && atomic_load(abort) ? -ECANCELED : gone_add(gone, txn, &timeline);
	timeline_deinit(&timeline);
	gone_finish(gone);
	return r == -ENOENT ? 0 : r;
}

/* Takes dumping->name, unless a pin, a record or the dump has it. Returns 1 if the name is in use,
 * 0 if it was free, or -errno. */
static int take_name(struct dumping *dumping)
{
	struct version_record record = { .state = RECORD_OPEN };
	char folder[NAME_FOLDER_MAX + 1];
	const size_t n = name_folder(dumping->name, strlen(dumping->name), folder);
	struct cid key;
	int r = has_version(dumping->txn, folder, HISTORY_PRESENT);

	if (r != 0)
		return r;
	r = records_next(dumping->txn, folder, &record.key, &record);
	if (r != -ENOENT)
		return r < 0 ? r : 1;
	cid_of_block(CODEC_RAW, folder, n, &key);
	return cid_set_add(&dumping->new_names, &key);
}

/* Sets dumping->name to a free name for dumping->pin. */
static int choose_name(struct dumping *dumping)
{
	/* files/ shows a name of this length whole, even if each byte has to be escaped. */
	const size_t max = (NAME_FOLDER_MAX - sizeof(NEW_SUFFIX "-4294967295")) / 3;
	const struct pin_text *former = &dumping->pin.name;
	const int n = (int)utf8_cut(former->p, former->n, max);
	int r = 1;

	for (unsigned i = 1; r == 1; i++) {
		char number[sizeof("-4294967295")] = "";

		if (i > 1)
			snprintf(number, sizeof(number), "-%u", i);
		snprintf(dumping->name, sizeof(dumping->name), "%.*s" NEW_SUFFIX "%s", n, former->p,
			 number);
		r = take_name(dumping);
	}
	return r;
}

/* Appends the line of @version, and leaves its pin in dumping->pin. */
static int write_version(struct dumping *dumping, const struct gone_version *version)
{
	struct version_record record;
	int r = records_get(dumping->txn, &version->key, &record);

	pin_reset(&dumping->pin);
	buf_reset(&dumping->line);
	if (r == 0)
		r = record_decode(&record, &dumping->pin);
	if (r == 0)
		r = version_info_revive(&dumping->pin);
	if (r == 0 && version->is_made_anew) {
		r = choose_name(dumping);
		dumping->pin.name = (struct pin_text){ dumping->name, strlen(dumping->name) };
	}
	if (r == 0)
		r = pin_json_line(&dumping->pin, &dumping->line);
	if (r == 0)
		r = buf_byte(&dumping->line, '\n');
	return r < 0 ? r : spool_append(dumping->out, dumping->line.data, dumping->line.len);
}

int gone_dump(const struct store_txn *txn, int64_t since_ms, const atomic_bool *abort,
	      gone_name_fn each, void *arg, struct spool *out, struct err *e)
{
	struct dumping dumping = { .txn = txn, .out = out };
	struct gone gone = { .since_ms = since_ms };
	size_t n_written = 0;
	int r = read_all(&gone, txn, abort);

	cid_set_init(&dumping.new_names);
	pin_init(&dumping.pin);
	if (r == 0)
		r = spool_append(out, DUMP_HEADER, strlen(DUMP_HEADER));
	for (size_t i = 0; r == 0 && i < gone.n; i++) {
		const struct gone_version *version = &gone.versions[i];
		char folder[NAME_FOLDER_MAX + 1], shown[NAME_FOLDER_MAX + 1];

		if (version->stays_deleted)
			continue;
		n_written++;
		r = write_version(&dumping, version);
		if (r < 0 || !each || (version->is_concurrent && !version->is_made_anew))
			continue;
		name_shown(folder, name_folder(dumping.pin.name.p, dumping.pin.name.n, folder),
			   shown);
		r = each(arg, gone_name(&gone, version), shown);
	}
	if (r == 0 && n_written == 0)
		r = err_set(
		    e, -ENODATA,
		    "no folder that has vanished since that time is left to bring back: the "
		    "folders have returned already, or this machine has deleted its copies. "
		    "If files/ lacks one, try another machine, or a backup");
	buf_deinit(&dumping.line);
	pin_deinit(&dumping.pin);
	cid_set_deinit(&dumping.new_names);
	gone_deinit(&gone);
	return r;
}
