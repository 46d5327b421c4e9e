#include "folders/joining/own_names.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/pins/change.h"
#include "content/content.h"
#include "folders/internal.h"
#include "folders/joining/own_pins.h"
#include "ipfs/kubo_disk.h"
#include "types/unixfs.h"
#include "types/versions/version_info.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/quote.h"

#define LOG_AREA "files"
#include "util/log.h"

#define PINS_PER_REQUEST 256
#define ID_END_LEN 8 /* A peer without a name uses this many characters of its ID. */

enum rename_kind {
	RENAME_FOLDER,
	RENAME_FILE,
	RENAME_VERSIONS, /* This peer has only earlier versions of the name. */
	RENAME_SAME,     /* The cluster has the same CID under the other name, which stays. */
};

/* A top-level name with unstored changes. */
struct unstored_name {
	char name[NAME_MAX + 1];
	struct cid base; /* the version that was changed; undefined if the name is new */
	bool is_file, is_removed;
};

/* One rename. Both names are spelled as files/ shows them. */
struct rename {
	enum rename_kind kind;
	char from[NAME_FOLDER_MAX + 1], to[NAME_FOLDER_MAX + 1];
};

/* Each of the first two stages searches the pinset on a thread of the pool, and then changes the
 * pins that it has found. */
enum stage {
	STAGE_SHARED, /* Each pin that both sides have gets the value that wins. */
	STAGE_NAMES,  /* The own pins get their new names. */
	STAGE_UNSTORED,
	STAGE_DONE,
};

struct own_names {
	struct folders *folders;
	int (*save)(const struct folders *folders);
	struct own_limits limits;
	bool has_limits;

	enum stage stage;
	bool is_busy; /* A search or a request is running, and uses the next four members. */
	bool has_searched;
	struct buf unstored; /* struct unstored_name */
	struct buf serials;  /* the pins that remain to be changed, from the end of the array */
	struct err error;    /* why the last search or request has failed, if the code is set */
	uv_work_t work;

	pthread_mutex_t lock; /* protects @renames */
	struct buf renames;   /* struct rename */
};

/* ---- the list of renames ---- */

/* Copies the rename with the index @i to @ret. Returns false if the list is shorter. */
static bool rename_at(struct own_names *names, size_t i, struct rename *ret)
{
	bool exists;

	pthread_mutex_lock(&names->lock);
	exists = i < names->renames.len / sizeof(*ret);
	if (exists)
		memcpy(ret, names->renames.data + i * sizeof(*ret), sizeof(*ret));
	pthread_mutex_unlock(&names->lock);
	return exists;
}

static int add_rename(struct own_names *names, const struct rename *rename)
{
	int r;

	pthread_mutex_lock(&names->lock);
	r = buf_append(&names->renames, rename, sizeof(*rename));
	pthread_mutex_unlock(&names->lock);
	return r;
}

static bool find_rename(struct own_names *names, const char *from, struct rename *ret)
{
	for (size_t i = 0; rename_at(names, i, ret); i++)
		if (ret->kind != RENAME_SAME && strcmp(ret->from, from) == 0)
			return true;
	return false;
}

static bool is_new_name(struct own_names *names, const char *name)
{
	struct rename rename;

	for (size_t i = 0; rename_at(names, i, &rename); i++)
		if (rename.kind != RENAME_SAME && strcmp(rename.to, name) == 0)
			return true;
	return false;
}

static int describe(const struct rename *rename, struct buf *out)
{
	char from[QUOTE_WORD_MAX], to[QUOTE_WORD_MAX];

	quote_line(rename->from, strlen(rename->from), from, sizeof(from));
	quote_line(rename->to, strlen(rename->to), to, sizeof(to));
	if (rename->kind == RENAME_SAME)
		return buf_printf(out, "The cluster already has your \"%s\", with the name \"%s\".",
				  from, to);
	if (rename->kind == RENAME_VERSIONS)
		return buf_printf(out,
				  "The cluster uses the name \"%s\", so your earlier versions are "
				  "now in \"%s~versions\".",
				  from, to);
	return buf_printf(out, "The cluster has a %s \"%s\", so yours is now \"%s\".",
			  rename->kind == RENAME_FILE ? "file" : "folder", from, to);
}

static void log_rename(struct cluster *cluster, const struct rename *rename)
{
	json_t *doc = json_pack("{ssss}", "name", rename->from, "new_name", rename->to);
	char *members = doc ? json_dumps(doc, JSON_COMPACT | JSON_EMBED) : NULL;
	struct buf line = BUF_INIT(0);

	if (describe(rename, &line) == 0)
		log_info("%.*s", (int)line.len, (const char *)line.data);
	if (members) {
		event_line(cluster, "rename", "%r", members);
		audit_line(cluster, NULL, "rename", members, 0, NULL);
	}
	buf_deinit(&line);
	free(members);
	json_decref(doc);
}

/* ---- choosing names ---- */

static const struct unstored_name *find_unstored(const struct own_names *names, const char *name)
{
	const struct unstored_name *all = (const void *)names->unstored.data;

	for (size_t i = 0; i < names->unstored.len / sizeof(*all); i++)
		if (strcmp(all[i].name, name) == 0)
			return &all[i];
	return NULL;
}

/* Returns whether @cid is a file. Content whose root block cannot be read from the local repository
 * of Kubo counts as a folder. */
static bool is_file(const struct cluster *cluster, const struct cid *cid)
{
	struct path repository;
	struct unixfs block;
	uint8_t *data = NULL;
	size_t n = 0;
	bool ret;

	if (cid_defined(cid) &&
	    kubo_disk_find(cluster->opt.kubo_config, &repository) != KUBO_DISK_NONE)
		kubo_disk_read(&repository, cid, &data, &n, NULL);
	ret = data && unixfs_decode(cid, data, n, &block) == 0 && block.type == UNIXFS_FILE;
	free(data);
	return ret;
}

/* Chooses an unused name for @from, and adds the rename to the list. */
static int choose_name(struct own_names *names, const struct store_txn *txn, const char *from,
		       const struct name_sides *sides, struct rename *ret)
{
	const struct unstored_name *unstored = find_unstored(names, from);
	const bool as_file =
	    unstored ? unstored->is_file : is_file(names->folders->cluster, &sides->sample);
	const char *host = names->folders->cluster->opt.config->peername;
	char id[PEERID_TEXT_MAX];
	uint64_t taken;
	int r = 0;

	peerid_format(&names->folders->cluster->opt.self, id);
	if (!host || !host[0])
		host = id + strlen(id) - ID_END_LEN;
	*ret = (struct rename){ .kind = as_file ? RENAME_FILE : RENAME_FOLDER };
	if (!sides->own.has_present)
		ret->kind = RENAME_VERSIONS;
	snprintf(ret->from, sizeof(ret->from), "%s", from);
	for (unsigned number = 1; r == 0; number++) {
		own_pins_new_name(from, as_file, host, number, ret->to);
		if (!is_new_name(names, ret->to) && !find_unstored(names, ret->to))
			r = own_pins_find_name(txn, ret->to, &taken);
	}
	return r == -ENOENT ? add_rename(names, ret) : r;
}

/* Records that an own folder loses its name, because the cluster has the same CID under another
 * name. Returns 1 if @ret was added to the list, 0 if nothing was added, or -ENOMEM. */
static int note_same(struct own_names *names, const struct pin *own, const struct pin *theirs,
		     struct rename *ret)
{
	struct version_info info;
	struct rename known;

	version_info_read(own, &info);
	if (!version_is_made(&info) || version_is_earlier(&info) || theirs->name.n == 0 ||
	    pin_text_compare(&own->name, &theirs->name) == 0)
		return 0;
	*ret = (struct rename){ .kind = RENAME_SAME };
	own_pins_shown_name(own, ret->from);
	own_pins_shown_name(theirs, ret->to);
	for (size_t i = 0; rename_at(names, i, &known); i++)
		if (strcmp(known.from, ret->from) == 0 && strcmp(known.to, ret->to) == 0)
			return 0;
	return add_rename(names, ret) < 0 ? -ENOMEM : 1;
}

/* If the cluster's pin has no name, gives it the name of the own pin. Its other options stay. */
static int lend_name(const struct pin *own, struct pin *theirs)
{
	if (theirs->name.n > 0 || own->name.n == 0 || version_pin_is_earlier(own))
		return 0;
	return pin_copy_text(theirs, &theirs->name, own->name.p, own->name.n);
}

/* ---- searching, on a thread of the pool ---- */

static int search_shared(struct own_names *names, const struct own_view *view)
{
	struct pinset_iter iter;
	struct pin_sides sides;
	struct rename same;
	struct pin_row row;
	int r = pinset_iter_serials(view->txn, 0, &iter);

	if (r < 0)
		return r;
	pin_sides_init(&sides);
	while (r == 0 && (r = pinset_next(&iter, &row)) == 0 && row.serial < names->limits.serial) {
		r = own_pins_read(view, &row, &sides);
		if (r < 0 || !cid_defined(&sides.own.cid) || !cid_defined(&sides.theirs.cid))
			continue;
		if (own_pins_choose(&sides) == &sides.theirs)
			r = note_same(names, &sides.own, &sides.theirs, &same);
		if (r >= 0)
			r = buf_append(&names->serials, &row.serial, sizeof(row.serial));
	}
	pin_sides_deinit(&sides);
	pinset_iter_end(&iter);
	return r == -ENOENT ? 0 : r;
}

/* Counts the name with @unstored changes for the newcomer's side, unless the changes are based on a
 * pin of the cluster with that name. */
static int add_unstored(const struct own_view *view, const struct unstored_name *unstored,
			struct name_sides *sides)
{
	char shown[NAME_FOLDER_MAX + 1] = "";
	struct pin_sides base;
	struct pin_row row;
	int r =
	    cid_defined(&unstored->base) ? pinset_find(view->txn, &unstored->base, &row) : -ENOENT;

	pin_sides_init(&base);
	if (r == 0)
		r = own_pins_read(view, &row, &base);
	if (r == 0 && own_pins_choose(&base) == &base.theirs)
		own_pins_shown_name(&base.theirs, shown);
	pin_sides_deinit(&base);
	if (strcmp(shown, unstored->name) != 0) {
		sides->own.is_of_files = true;
		sides->own.has_present |= !unstored->is_removed;
		sides->own.has_earlier |= unstored->is_removed;
	}
	return r == -ENOENT ? 0 : r;
}

static int search_name(struct own_names *names, const struct own_view *view, const char *name)
{
	const struct unstored_name *unstored = find_unstored(names, name);
	struct name_sides sides;
	struct rename rename;
	int r;

	if (find_rename(names, name, &rename) || is_new_name(names, name))
		return 0;
	r = own_pins_of_name(view, name, &sides);
	if (r == 0 && unstored)
		r = add_unstored(view, unstored, &sides);
	return r == 0 && own_pins_clash(&sides)
		   ? choose_name(names, view->txn, name, &sides, &rename)
		   : r;
}

static int list_pins_of(struct own_names *names, const struct store_txn *txn, const char *name)
{
	uint64_t number, serial = 0;
	int r = own_pins_find_name(txn, name, &number);

	while (r == 0 && (r = names_next_pin(txn, number, serial, &serial)) == 0)
		r = buf_append(&names->serials, &serial, sizeof(serial));
	return r == -ENOENT ? 0 : r;
}

static int search_names(struct own_names *names, const struct own_view *view)
{
	char shown[NAME_FOLDER_MAX + 1];
	uint64_t number = 0, count;
	struct rename rename;
	const char *folder;
	size_t n;
	int r = 0;

	while (r == 0 && (r = names_next(view->txn, number, &number, &folder, &n, &count)) == 0) {
		if (n == strlen(NAME_UNNAMED) && memcmp(folder, NAME_UNNAMED, n) == 0)
			continue;
		name_shown(folder, n, shown);
		if (count > 1 || find_unstored(names, shown))
			r = search_name(names, view, shown);
	}
	if (r == -ENOENT)
		r = 0;
	for (size_t i = 0; r == 0 && rename_at(names, i, &rename); i++)
		if (rename.kind != RENAME_SAME)
			r = list_pins_of(names, view->txn, rename.from);
	return r;
}

static void search(uv_work_t *work)
{
	struct own_names *names = container_of(work, struct own_names, work);
	struct store_txn *txn;
	int r = store_read(names->folders->cluster->opt.store, &txn);

	if (r == 0) {
		const struct own_view view = { names->folders->cluster, txn, names->limits };

		r = names->stage == STAGE_SHARED ? search_shared(names, &view)
						 : search_names(names, &view);
		store_read_end(txn);
	}
	if (r < 0)
		err_sys(&names->error, r, "cannot read the pinset");
}

static void searched(uv_work_t *work, int status)
{
	struct own_names *names = container_of(work, struct own_names, work);
	const int r =
	    names->error.code == 0 && own_names_have_begun(names) ? names->save(names->folders) : 0;

	if (r < 0)
		err_sys(&names->error, r, "cannot save the new names");
	names->is_busy = false;
	names->has_searched = names->error.code == 0;
	work_end(names->folders->cluster);
}

/* Returns whether this peer had any pin before it joined. */
static bool has_own_pins(const struct own_names *names, const struct store_txn *txn)
{
	struct pinset_iter iter;
	struct pin_row row;
	bool ret = true;

	if (pinset_iter_serials(txn, 0, &iter) == 0) {
		ret = pinset_next(&iter, &row) == 0 && row.serial < names->limits.serial;
		pinset_iter_end(&iter);
	}
	return ret;
}

static int append_unstored(void *list, const char *name, const struct cid *base, mode_t mode)
{
	struct unstored_name entry = { .is_file = S_ISREG(mode), .is_removed = mode == 0 };

	snprintf(entry.name, sizeof(entry.name), "%s", name);
	cid_copy(&entry.base, base);
	return buf_append(list, &entry, sizeof(entry));
}

/* Lists the names with unstored changes. Returns -EINPROGRESS while the store is still indexing
 * names, as after many pins have arrived, because the search needs that index. A peer without own
 * pins or changes does not wait for the index. */
static int prepare_names(struct own_names *names, struct err *e)
{
	struct content *content = names->folders->content;
	struct store_txn *txn;
	int r = 0;

	buf_reset(&names->unstored);
	if (content)
		r = content_each_unstored(content, append_unstored, &names->unstored);
	if (r == 0)
		r = store_read(names->folders->cluster->opt.store, &txn);
	if (r < 0)
		return r == -EAGAIN ? -EINPROGRESS : err_sys(e, r, "cannot list the own folders");
	if (store_info(txn)->names_after > 0 &&
	    (names->unstored.len > 0 || has_own_pins(names, txn)))
		r = -EINPROGRESS;
	store_read_end(txn);
	return r;
}

static int begin_search(struct own_names *names, struct err *e)
{
	int r = names->stage == STAGE_NAMES ? prepare_names(names, e) : 0;

	if (r < 0)
		return r;
	buf_reset(&names->serials);
	r = uv_queue_work(names->folders->cluster->opt.loop, &names->work, search, searched);
	if (r < 0)
		return err_sys(e, r, "cannot search the pinset");
	names->is_busy = true;
	work_begin(names->folders->cluster);
	return -EINPROGRESS;
}

/* ---- changing pins ---- */

struct fitting {
	struct change_plan plan;
	struct own_names *names;
	size_t first; /* The request is for own_names.serials from this index on. */
};

/* Sets *ret to the value that the pin gets in this stage, or to NULL if the pin stays unchanged. */
static int fit_sides(struct own_names *names, struct pin_sides *sides, struct pin **ret)
{
	struct pin *pin = own_pins_choose(sides);
	char shown[NAME_FOLDER_MAX + 1];
	struct rename rename;

	*ret = cid_defined(&pin->cid) ? pin : NULL;
	if (names->stage == STAGE_SHARED)
		return pin == &sides->theirs ? lend_name(&sides->own, pin) : 0;
	own_pins_shown_name(pin, shown);
	if (pin == &sides->own && find_rename(names, shown, &rename))
		return own_pins_rename(pin, rename.to);
	*ret = NULL;
	return 0;
}

static int fill(struct change_plan *plan, struct cluster_request *rq, const struct store_txn *txn,
		struct err *e)
{
	const struct fitting *fitting = container_of(plan, struct fitting, plan);
	struct own_names *names = fitting->names;
	const struct own_view view = { names->folders->cluster, txn, names->limits };
	const uint64_t *serials = (const void *)names->serials.data;
	struct pin_sides sides;
	int r = 0;

	pin_sides_init(&sides);
	for (size_t i = fitting->first; r == 0 && i < names->serials.len / sizeof(*serials); i++) {
		struct pin *pin = NULL;
		struct pin_row row;

		if (pinset_row(txn, serials[i], &row) < 0)
			continue;
		r = own_pins_read(&view, &row, &sides);
		if (r == 0)
			r = fit_sides(names, &sides, &pin);
		if (r == 0 && pin) {
			rq->items[rq->n_items].as_it_was = true;
			r = pin_copy(&rq->items[rq->n_items++].pin, pin);
		}
	}
	pin_sides_deinit(&sides);
	return r;
}

static void changed(struct cluster_request *rq, int status)
{
	const struct fitting *fitting =
	    container_of(cluster_change_of(rq)->plan, struct fitting, plan);
	struct own_names *names = fitting->names;

	if (status < 0)
		err_set(&names->error, status, "%s", rq->error.msg);
	else
		names->serials.len = fitting->first * sizeof(uint64_t);
	names->is_busy = false;
	cluster_request_free(rq);
}

static int begin_change(struct own_names *names, struct err *e)
{
	const size_t n = names->serials.len / sizeof(uint64_t);
	struct fitting *fitting = calloc(1, sizeof(*fitting));
	struct cluster_request *rq = NULL;

	if (fitting) {
		fitting->names = names;
		fitting->first = n > PINS_PER_REQUEST ? n - PINS_PER_REQUEST : 0;
		fitting->plan =
		    (struct change_plan){ .items_max = n - fitting->first, .fill = fill };
		rq = cluster_change_planned(&fitting->plan);
	}
	if (!rq)
		return err_sys(e, -ENOMEM, "cannot change the own pins");
	rq->who.peer = names->folders->cluster->opt.self;
	rq->done = changed;
	names->is_busy = true;
	request_start_own(names->folders->cluster, rq);
	return -EINPROGRESS;
}

/* ---- the stages ---- */

static int rename_unstored(struct own_names *names, struct err *e)
{
	struct content *content = names->folders->content;
	struct rename rename;
	int r = 0;

	for (size_t i = 0; r == 0 && content && rename_at(names, i, &rename); i++)
		if (rename.kind != RENAME_SAME)
			r = content_rename_unstored(content, rename.from, rename.to);
	if (r < 0)
		return r == -EAGAIN ? -EINPROGRESS
				    : err_sys(e, r, "cannot rename unstored changes");
	for (size_t i = 0; rename_at(names, i, &rename); i++)
		log_rename(names->folders->cluster, &rename);
	names->stage = STAGE_DONE;
	return 0;
}

int own_names_fit(struct own_names *names, struct err *e)
{
	if (names->folders->cluster->opt.config->follower_mode) /* A follower changes no pin. */
		return 0;
	if (names->is_busy)
		return -EINPROGRESS;
	if (names->error.code < 0) {
		*e = names->error;
		names->error = (struct err){ 0 };
		return e->code;
	}
	if (names->has_searched && names->serials.len == 0) {
		names->has_searched = false;
		names->stage++;
	}
	if (names->stage < STAGE_UNSTORED)
		return names->has_searched ? begin_change(names, e) : begin_search(names, e);
	return names->stage == STAGE_UNSTORED ? rename_unstored(names, e) : 0;
}

static void set_limits(struct own_names *names, struct own_limits limits)
{
	names->has_limits = true;
	names->limits = limits;
	if (cluster_has_peerset(names->folders->cluster))
		names->limits.serial = names->limits.block = 0;
}

bool own_names_record_limits(struct own_names *names)
{
	struct store_info info;

	if (names->has_limits || store_info_read(names->folders->cluster->opt.store, &info) < 0)
		return false;
	set_limits(names, (struct own_limits){ info.next_serial, info.next_block, clock_now_s() });
	return true;
}

/* ---- pins that were set aside ---- */

/* Gives @pin the new name of its folder, if the folder needs one. Returns 1 if the rename @ret was
 * added to the list, and otherwise 0 or -errno. */
static int fit_name(struct own_names *names, const struct own_view *view, struct pin *pin,
		    struct rename *ret)
{
	char shown[NAME_FOLDER_MAX + 1];
	struct name_sides sides;
	int r;

	own_pins_shown_name(pin, shown);
	if (find_rename(names, shown, ret))
		return own_pins_rename(pin, ret->to);
	r = own_pins_of_name(view, shown, &sides);
	name_side_add(&sides.own, pin);
	sides.own.has_present = true; /* The present version may come later in the dump. */
	cid_copy(&sides.sample, &pin->cid);
	if (r < 0 || !own_pins_clash(&sides))
		return r;
	r = choose_name(names, view->txn, shown, &sides, ret);
	if (r == 0)
		r = own_pins_rename(pin, ret->to);
	return r < 0 ? r : 1;
}

int own_names_fit_pin(struct own_names *names, struct pin *pin)
{
	struct store_txn *txn;
	struct rename rename;
	struct pin stored;
	bool is_added = true;
	int r = store_read(names->folders->cluster->opt.store, &txn);

	if (r < 0)
		return r;
	pin_init(&stored);
	r = pinset_read(txn, &pin->cid, &stored, NULL);
	if (r == 0)
		is_added = version_pin_is_earlier(&stored) && !version_pin_is_earlier(pin);
	else if (r == -ENOENT)
		r = 0;
	if (!is_added)
		r = note_same(names, pin, &stored, &rename);
	else if (r == 0 && pin->name.n > 0)
		r = fit_name(names,
			     &(struct own_view){ names->folders->cluster, txn, names->limits }, pin,
			     &rename);
	pin_deinit(&stored);
	store_read_end(txn);
	if (r == 1)
		log_rename(names->folders->cluster, &rename);
	return r < 0 ? r : is_added;
}

/* ---- the state ---- */

bool own_names_have_begun(struct own_names *names)
{
	struct rename first;

	return rename_at(names, 0, &first);
}

int own_names_report(struct own_names *names, struct buf *out)
{
	struct rename rename;
	int r = 0;

	for (size_t i = 0; r == 0 && rename_at(names, i, &rename); i++) {
		r = describe(&rename, out);
		if (r == 0)
			r = buf_byte(out, '\n');
	}
	return r;
}

int own_names_write(struct own_names *names, json_t *doc)
{
	json_t *list = json_array();
	struct rename rename;
	int r = json_object_set_new(doc, "renames", list);

	for (size_t i = 0; r == 0 && rename_at(names, i, &rename); i++)
		r = json_array_append_new(list,
					  json_pack("[iss]", rename.kind, rename.from, rename.to));
	if (r == 0 && names->has_limits)
		r = json_object_set_new(doc, "own",
					json_pack("[III]", (json_int_t)names->limits.serial,
						  (json_int_t)names->limits.block,
						  (json_int_t)names->limits.time_s));
	return r == 0 ? 0 : -ENOMEM;
}

int own_names_read(struct own_names *names, const json_t *doc)
{
	json_int_t serial, block, time_s;
	json_t *entry;
	size_t i;
	int r = 0;

	if (json_unpack(json_object_get(doc, "own"), "[III]", &serial, &block, &time_s) == 0)
		set_limits(names, (struct own_limits){ (uint64_t)serial, (uint64_t)block, time_s });
	json_array_foreach (json_object_get(doc, "renames"), i, entry) {
		struct rename rename;
		const char *from, *to;
		int kind;

		if (r < 0 || json_unpack(entry, "[iss]", &kind, &from, &to) < 0 || kind < 0 ||
		    kind > RENAME_SAME)
			continue;
		rename = (struct rename){ .kind = (enum rename_kind)kind };
		snprintf(rename.from, sizeof(rename.from), "%s", from);
		snprintf(rename.to, sizeof(rename.to), "%s", to);
		r = add_rename(names, &rename);
	}
	return r;
}

int own_names_new(struct folders *folders, int (*save)(const struct folders *folders),
		  struct own_names **ret)
{
	struct own_names *names = calloc(1, sizeof(*names));

	if (!names)
		return -ENOMEM;
	names->folders = folders;
	names->save = save;
	buf_init(&names->unstored, 0);
	buf_init(&names->serials, 0);
	buf_init(&names->renames, 0);
	pthread_mutex_init(&names->lock, NULL);
	*ret = names;
	return 0;
}

void own_names_free(struct own_names *names)
{
	if (!names)
		return;
	buf_deinit(&names->unstored);
	buf_deinit(&names->serials);
	buf_deinit(&names->renames);
	pthread_mutex_destroy(&names->lock);
	free(names);
}
