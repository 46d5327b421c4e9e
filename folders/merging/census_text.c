#include "folders/merging/census_text.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/log_events.h"
#include "types/hash.h"
#include "types/name.h"
#include "util/array.h"
#include "util/clock.h"
#include "util/order.h"
#include "util/path.h"
#include "util/quote.h"
#include "util/timer.h"

#define APART_MS timer_ms("files_apart", 5 * 60 * 1000)
#define PROBLEM_LINES_MAX 20
#define SUFFIX_LEN 8 /* the end of a CID in NAME~abcd1234 */

/* ---- paths ---- */

struct top_path {
	char s[sizeof("files/") + NAME_FOLDER_MAX + 1 + SUFFIX_LEN];
};

/* Returns files/NAME, or with @has_suffix files/NAME~abcd1234, which always leads to this pin. */
static struct top_path path_of(const struct census_pin *pin, bool has_suffix)
{
	char folder[NAME_FOLDER_MAX + 1], name[NAME_FOLDER_MAX + 1], cid[CID_TEXT_MAX + 1];
	const size_t n = cid_format(&pin->vector.cid, cid);
	const char *suffix = cid + (n > SUFFIX_LEN ? n - SUFFIX_LEN : 0);
	struct top_path path;

	name_shown(folder, name_folder(pin->vector.name, strlen(pin->vector.name), folder), name);
	snprintf(path.s, sizeof(path.s), "files/%s%s%.*s", name, has_suffix ? "~" : "",
		 has_suffix ? SUFFIX_LEN : 0, suffix);
	return path;
}

/* Replaces the text of @ret by the path of a conflict copy. */
static int path_of_copy(const struct census_pin *pin, const char *copy, struct buf *ret)
{
	int r;

	buf_reset(ret);
	r = buf_printf(ret, "%s%s%s", path_of(pin, pin->suffixed).s, *copy ? "/" : "", copy);
	return r < 0 ? r : buf_terminate(ret);
}

/* ---- status/conflicts ---- */

struct lines {
	char **v;
	size_t n;
};

/* Quotes @line and appends it to @lines. */
static int add_line(struct lines *lines, struct buf *line)
{
	struct buf quoted = BUF_INIT(0);

	if (buf_terminate(line) < 0 || quote_append(&quoted, (const char *)line->data) < 0 ||
	    buf_terminate(&quoted) < 0 || array_room(lines->v, lines->n) < 0) {
		buf_deinit(&quoted);
		return -ENOMEM;
	}
	lines->v[lines->n++] = (char *)quoted.data;
	return 0;
}

static int add_copies(struct lines *lines, const struct census_pin *pin)
{
	char word[QUOTE_WORD_MAX];
	struct buf line = BUF_INIT(0);
	int r = 0;

	version_vector_each_conflict (copy, &pin->vector) {
		r = path_of_copy(pin, copy, &line);
		if (r < 0)
			goto out;
		r = add_line(lines, &line);
		if (r < 0)
			goto out;
	}
	if (pin->vector.has_more_conflicts) {
		buf_reset(&line);
		r = buf_printf(&line, "more conflict copies: find %s -name '*.conflict-*'",
			       quote_shell(path_of(pin, pin->suffixed).s, word, sizeof(word)));
		if (r == 0)
			r = add_line(lines, &line);
	}
out:
	buf_deinit(&line);
	return r;
}

static int compare_lines(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Several heads of a folder can list the same conflict copy, which is shown only once. */
int census_list_conflicts(const struct census *census, struct buf *out)
{
	struct lines lines = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < census->n_pins; i++)
		if (!census->pins[i].successor)
			r = add_copies(&lines, &census->pins[i]);
	if (lines.n > 1)
		qsort(lines.v, lines.n, sizeof(*lines.v), compare_lines);
	for (size_t i = 0; r == 0 && i < lines.n; i++)
		if (i == 0 || strcmp(lines.v[i - 1], lines.v[i]) != 0)
			r = buf_printf(out, "%s\n", lines.v[i]);
	for (size_t i = 0; i < lines.n; i++)
		free(lines.v[i]);
	free(lines.v);
	return r;
}

/* ---- events ---- */

/* A conflict copy is identified by its path and either the name or the actor of its folder: a
 * rename changes the name, and a merge of namesakes changes the actor. */
struct copy_id {
	uint64_t hashes[2];
};

static struct copy_id id_of(const struct version_vector *vector, const char *copy)
{
	const uint64_t path = hash_short(copy, strlen(copy));
	const uint64_t by_name[] = { path, hash_short(vector->name, strlen(vector->name)) };
	const uint64_t by_actor[] = { path, census_actor_of(vector) };

	return (struct copy_id){ { hash_short(by_name, sizeof(by_name)),
				   hash_short(by_actor, sizeof(by_actor)) } };
}

static bool is_among(const struct buf *sorted, const struct copy_id *id)
{
	const size_t n = sorted->len / sizeof(uint64_t);

	return n > 0 &&
	       (bsearch(&id->hashes[0], sorted->data, n, sizeof(uint64_t), uint64_compare) ||
		bsearch(&id->hashes[1], sorted->data, n, sizeof(uint64_t), uint64_compare));
}

static int list_ids(const struct census *census, struct buf *ret)
{
	for (size_t i = 0; i < census->n_pins; i++)
		version_vector_each_conflict (copy, &census->pins[i].vector) {
			const struct copy_id id = id_of(&census->pins[i].vector, copy);

			if (buf_append(ret, id.hashes, sizeof(id.hashes)) < 0)
				return -ENOMEM;
		}
	if (ret->len > 0)
		qsort(ret->data, ret->len / sizeof(uint64_t), sizeof(uint64_t), uint64_compare);
	return 0;
}

/* Returns whether a head that precedes @pin in its split also lists the conflict copy. */
static bool is_listed_before(const struct census_pin *pin, const char *copy)
{
	for (size_t i = 0; pin->split && pin->split->pins[i] != pin; i++)
		version_vector_each_conflict (other, &pin->split->pins[i]->vector)
			if (strcmp(other, copy) == 0)
				return true;
	return false;
}

int census_conflict_paths(const struct census *census, struct buf *out)
{
	const size_t prefix = strlen("files/");
	struct buf path = BUF_INIT(0);
	bool has_more = false;
	int r = 0;

	for (size_t i = 0; i < census->n_pins; i++) {
		const struct census_pin *pin = &census->pins[i];

		if (pin->successor)
			continue;
		has_more |= pin->vector.has_more_conflicts;
		version_vector_each_conflict (copy, &pin->vector) {
			if (r < 0 || is_listed_before(pin, copy))
				continue;
			r = path_of_copy(pin, copy, &path);
			if (r == 0)
				r = buf_append(out, path.data + prefix, path.len + 1 - prefix);
		}
	}
	buf_deinit(&path);
	return r < 0 ? r : has_more;
}

void census_announce_conflicts(struct cluster *cluster, const struct census *old,
			       const struct census *census, uint64_t first_serial)
{
	struct buf known = BUF_INIT(0), path = BUF_INIT(0);
	const int r = list_ids(old, &known);

	for (size_t i = 0; r == 0 && i < census->n_pins; i++) {
		const struct census_pin *pin = &census->pins[i];

		if (pin->successor || pin->serial < first_serial)
			continue;
		version_vector_each_conflict (copy, &pin->vector) {
			const struct copy_id id = id_of(&pin->vector, copy);

			if (!is_among(&known, &id) && !is_listed_before(pin, copy) &&
			    path_of_copy(pin, copy, &path) == 0)
				event_line(cluster, "conflict", "\"cid\":%s,\"path\":%s",
					   cid_text(&pin->vector.cid).s, (const char *)path.data);
		}
	}
	buf_deinit(&known);
	buf_deinit(&path);
}

/* ---- health/problems ---- */

struct problem_report {
	struct problems *problems;
	const char *config_folder;
	size_t lines; /* number of lines, including those beyond PROBLEM_LINES_MAX */
};

/* Reports a name whose versions stay unmerged. The remedies rename or remove the version @odd. */
static void add_problem(struct problem_report *report, const struct census_pin *odd,
			size_t versions, bool is_mergeable, const char *reason)
{
	const struct top_path name = path_of(odd, false), suffixed = path_of(odd, true);
	/* rm -r would then have to read missing blocks, or to visit every path. */
	const bool may_lack_blocks =
	    odd->has_holes || (odd->split && odd->split->progress.error.code < 0);
	struct top_path renamed = suffixed;

	if (++report->lines > PROBLEM_LINES_MAX)
		return;
	renamed.s[strlen(name.s)] = '-';
	problems_add(report->problems, PROBLEM_VERSIONS_APART, fact_text("path", name.s),
		     fact_number("versions", versions), fact_flag("mergeable", is_mergeable),
		     fact_text("reason", reason), fact_text("version", suffixed.s),
		     fact_text("cid", cid_text(&odd->vector.cid).s),
		     fact_flag("incomplete", may_lack_blocks));
	/* Without its root, a version could not be stored under a new name. */
	if (!odd->lacks_root)
		problems_add_fact(report->problems, fact_text("new_path", renamed.s));
	if (report->config_folder)
		problems_add_fact(
		    report->problems,
		    fact_text("config", path_in(report->config_folder, "service.json").s));
}

/* Returns whether @split is to be reported. The time is counted for each head, because one head can
 * stay unmerged while the others are merged repeatedly. A refusal is final, so it is reported at
 * once. */
static bool is_overdue(const struct split *split)
{
	const int64_t limit_ms = clock_mono_ms() - APART_MS;

	if (split->n_heads < 2)
		return false;
	if (split->progress.error.code == -E2BIG)
		return true;
	for (size_t i = 0; i < split->n_heads; i++)
		if (split->pins[i]->apart_ms <= limit_ms)
			return true;
	return split->progress.since_ms <= limit_ms;
}

/* Returns whether @a comes after @b among the pins of a name, which begin with the newest. */
static bool is_older(const struct census_pin *a, const struct census_pin *b)
{
	if (a->timestamp != b->timestamp)
		return a->timestamp < b->timestamp;
	return bytes_compare(a->vector.cid.bytes, a->vector.cid.len, b->vector.cid.bytes,
			     b->vector.cid.len) > 0;
}

/* Returns the head that the user is advised to rename or remove. After a failure, that is the head
 * that most likely lacks blocks. After a refusal it is the oldest: such heads can be unrelated, and
 * the name would then leave with the newest one (supersede_keep_suffix). */
static const struct census_pin *find_odd_head(const struct split *split)
{
	const struct census_pin *odd = split->pins[split->n_heads - 1];

	for (size_t i = 0; split->progress.error.code == -E2BIG && i < split->n_heads; i++)
		if (is_older(split->pins[i], odd))
			odd = split->pins[i];
	return odd;
}

static void report_split(struct problem_report *report, const struct split *split)
{
	const struct census_pin *odd = find_odd_head(split);
	const char *reason = split->progress.error.msg;

	if (report->config_folder)
		reason = "fuse.merge is off on this peer";
	else if (odd->lacks_root)
		reason = "no machine has the first block of one of them, which is merged if its "
			 "content returns";
	else if (!*reason)
		reason = "no peer that holds one of them has finished a merge; see "
			 "health/problems on those peers";
	add_problem(report, odd, split->n_heads, true, reason);
}

/* Returns whether @pin represents a folder that will still have the pin's name after all merges. */
static bool represents_folder(const struct census_pin *pin)
{
	const struct census_pin *named = pin->split ? pin->split->pins[0] : pin;

	for (size_t i = 0; pin->split && i < pin->split->n_heads; i++)
		if (stamp_compare(pin->split->pins[i]->vector.named, named->vector.named) > 0)
			named = pin->split->pins[i];
	return named == pin;
}

/* Returns whether heads_find groups the folder of @pin with other folders of the same name. */
static bool joins_namesakes(const struct census_pin *pin)
{
	for (size_t i = 0; pin->split && i < pin->split->n_heads; i++)
		if (version_vector_has_origin(&pin->split->pins[i]->vector))
			return false;
	return !version_vector_is_empty(&pin->vector) && !version_vector_has_origin(&pin->vector);
}

/* Pins that were made by hand can share a name, as nightly builds do. If a user has edited the
 * newest one, the others are not versions of that folder. Returns the timestamp up to which pins of
 * the name count as such other pins.
 */
static int64_t time_of_origin(const struct census *census, const struct present_key *first)
{
	int64_t time = 0;

	for (const struct present_key *key = first; key; key = present_next(&census->index, key)) {
		const struct census_pin *pin = census_find_pin(census, key->serial);

		if (pin && pin->untimed > time)
			time = pin->untimed;
	}
	return time;
}

/* Reports a name that several folders share. @first is the first key of the name in the index. */
static void report_name(struct problem_report *report, const struct census *census,
			const struct present_key *first)
{
	const int64_t origin_s = time_of_origin(census, first);
	size_t folders = 0, joining = 0, versions = 0, stamped = 0;
	const struct census_pin *oldest = NULL;
	const char *why = "they began as different folders";

	for (const struct present_key *key = first; key; key = present_next(&census->index, key)) {
		const struct census_pin *pin = census_find_pin(census, key->serial);

		if (!pin || !represents_folder(pin) ||
		    (!pin->is_version && !pin->is_update && pin->timestamp <= origin_s))
			continue;
		if (pin->split && is_overdue(pin->split))
			return; /* the name has a line already */
		folders++;
		joining += joins_namesakes(pin);
		versions += pin->is_version;
		stamped += !version_vector_is_empty(&pin->vector);
		if (!oldest || is_older(pin, oldest))
			oldest = pin;
	}
	if (folders < 2 || joining == folders || versions == 0)
		return;
	if (versions < folders)
		why = "one was not made in files/, or was made by a "
		      "Go peer or an earlier release of pinfs";
	else if (stamped < folders)
		why = "one was stored while fuse.merge was off, or before "
		      "its peer knew other peers";
	add_problem(report, oldest, folders, false, why);
}

/* Returns whether the key @i is the first of several keys with the same name. */
static bool begins_shared_name(const struct present_index *index, size_t i)
{
	const struct present_key *key = &index->keys[i];

	return key->kind == PRESENT_NAME && present_next(index, key) &&
	       (i == 0 || !present_next(index, key - 1));
}

void census_report(const struct census *census, const char *config_folder,
		   struct problems *problems)
{
	struct problem_report report = { .problems = problems, .config_folder = config_folder };

	for (size_t i = 0; i < census->n_splits; i++)
		if (is_overdue(&census->splits[i]))
			report_split(&report, &census->splits[i]);
	for (size_t i = 0; census->n_pins > 0 && i < census->index.n; i++)
		if (begins_shared_name(&census->index, i))
			report_name(&report, census, &census->index.keys[i]);
	if (report.lines > PROBLEM_LINES_MAX)
		problems_add(problems, PROBLEM_MORE_VERSIONS_APART,
			     fact_number("name_count", report.lines - PROBLEM_LINES_MAX));
}
