#include "folders/copies/folder_copies.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/state_file.h"
#include "cluster/members/members.h"
#include "cluster/members/newcomer.h"
#include "cluster/members/seen.h"
#include "cluster/pins/candidates.h"
#include "cluster/pins/change_internal.h"
#include "cluster/pins/pinning.h"
#include "cluster/safety/complete.h"
#include "folders/internal.h"
#include "folders/joining/own_pins.h"
#include "folders/versions/supersede.h"
#include "store/versions/history.h"
#include "util/clock.h"
#include "util/container.h"
#include "util/rfc3339.h"

#define LOG_AREA "files"
#include "util/log.h"

#define STATE_FILE "copies"
#define STATE_BYTES_MAX (1u << 20)
#define DEFAULT_KEY "default_copies"
#define COMMANDS_MAX COPIES_LINES_MAX /* A further command replaces the oldest one. */
/* How long a command is remembered. A peer that was offline for longer no longer counts as a
 * member. */
#define COMMAND_S (SEEN_DAYS * 24 * 3600LL)
#define RETRY_MS 10000

/* A number of copies, and when it was set. The later setting wins. A zeroed struct means that none
 * is set. */
struct setting {
	int32_t copies;
	int64_t time_s;
};

struct command {
	char name[NAME_FOLDER_MAX + 1];
	struct setting setting;
	bool had_pin; /* The folder has had a pin, so the command ends when that is gone. */
};

/* The loop's thread changes the first two members under folders.lock. */
struct folder_copies {
	struct setting fallback; /* the default for new folders */
	struct buf commands;     /* struct command, the oldest first */
	/* The default was set while the peer was alone, so it ends if the peer joins a cluster. */
	bool is_provisional;

	uint64_t revision; /* the revision of the pinset with which the commands were compared */
	bool is_repeating;
	int64_t retry_ms;
};

/* ---- the file, and pings ---- */

static json_t *setting_json(struct setting setting)
{
	return json_pack("[iI]", setting.copies, (json_int_t)setting.time_s);
}

static struct setting setting_of(const json_t *value)
{
	const json_int_t copies = json_integer_value(json_array_get(value, 0));
	const json_int_t time_s = json_integer_value(json_array_get(value, 1));

	if (copies == 0 || copies < COPIES_ALL || copies > PIN_LIST_MAX || time_s <= 0 ||
	    time_s > RFC3339_MAX)
		return (struct setting){ 0 };
	return (struct setting){ (int32_t)copies, time_s };
}

static struct command *commands_of(const struct folder_copies *copies, size_t *ret_n)
{
	*ret_n = copies->commands.len / sizeof(struct command);
	return (void *)copies->commands.data;
}

static int save(const struct folders *folders, struct err *e)
{
	const struct folder_copies *copies = folders->folder_copies;
	json_t *list = json_array();
	json_t *doc = json_pack("{sosbso}", DEFAULT_KEY, setting_json(copies->fallback),
				"provisional", copies->is_provisional, "folders", list);
	size_t n;
	const struct command *all = commands_of(copies, &n);
	int r = doc ? 0 : -ENOMEM;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = json_array_append_new(
		    list,
		    json_pack("[sob]", all[i].name, setting_json(all[i].setting), all[i].had_pin));
	r = state_file_write(folders->cluster, STATE_FILE, r == 0 ? doc : NULL, e);
	json_decref(doc);
	return r;
}

static void save_or_warn(const struct folders *folders)
{
	struct err e = { 0 };

	if (save(folders, &e) < 0)
		log_warn("could not save the numbers of copies: %s", e.msg);
}

static bool is_command(json_t *entry)
{
	return json_unpack_ex(entry, NULL, JSON_VALIDATE_ONLY, "[s[II]]") == 0;
}

static bool prune_file(json_t *doc)
{
	json_t *setting = json_object_get(doc, DEFAULT_KEY);
	const bool had_invalid_command = state_file_prune_list(doc, "folders", is_command);

	if (!setting || json_unpack_ex(setting, NULL, JSON_VALIDATE_ONLY, "[II]") == 0)
		return had_invalid_command;
	json_object_del(doc, DEFAULT_KEY);
	return true;
}

static int load(struct folders *folders)
{
	static const struct state_format format = { STATE_FILE, STATE_BYTES_MAX, JSON_OBJECT,
						    prune_file };
	struct folder_copies *copies = folders->folder_copies;
	json_t *doc, *entry;
	size_t i;
	const int r = state_file_read(state_file_data_folder(folders->cluster), &format, &doc);

	if (r < 0)
		return r;
	copies->fallback = setting_of(json_object_get(doc, DEFAULT_KEY));
	copies->is_provisional = json_is_true(json_object_get(doc, "provisional"));
	json_array_foreach (json_object_get(doc, "folders"), i, entry) {
		const char *name = json_string_value(json_array_get(entry, 0));
		struct command command = { .setting = setting_of(json_array_get(entry, 1)),
					   .had_pin = json_is_true(json_array_get(entry, 2)) };

		snprintf(command.name, sizeof(command.name), "%s", name);
		if (command.setting.copies != 0)
			buf_append(&copies->commands, &command, sizeof(command));
	}
	json_decref(doc);
	return 0;
}

static void set_default(struct folders *folders, struct setting setting, bool is_provisional)
{
	pthread_mutex_lock(&folders->lock);
	folders->folder_copies->fallback = setting;
	pthread_mutex_unlock(&folders->lock);
	folders->folder_copies->is_provisional = is_provisional;
}

/* Ends the provisional state once this peer has met a cluster. A newcomer drops its default, and
 * adopts the cluster's. It also drops its commands, whose names may now mean folders of the
 * cluster. */
static void end_provisional(struct folders *folders)
{
	struct folder_copies *copies = folders->folder_copies;
	const enum newcomer_state state = newcomer_state(folders->cluster);

	if (state == NEWCOMER_ALONE || !copies->is_provisional || folders->cluster->opt.offline)
		return;
	copies->is_provisional = false;
	if (state != NEWCOMER_MEMBER) {
		set_default(folders, (struct setting){ 0 }, false);
		pthread_mutex_lock(&folders->lock);
		buf_reset(&copies->commands);
		pthread_mutex_unlock(&folders->lock);
	}
	save_or_warn(folders);
}

int folder_copies_add_to_ping(struct folders *folders, json_t *ping)
{
	const struct folder_copies *copies = folders->folder_copies;

	if (copies->fallback.copies == 0 ||
	    (copies->is_provisional && newcomer_state(folders->cluster) != NEWCOMER_MEMBER))
		return 0;
	return json_object_set_new(ping, DEFAULT_KEY, setting_json(copies->fallback)) == 0
		   ? 0
		   : -ENOMEM;
}

void folder_copies_note_ping(struct folders *folders, const struct metric *ping)
{
	const struct folder_copies *copies = folders->folder_copies;
	struct setting heard;
	json_t *doc;

	if (ping->value_len == 0 ||
	    !memmem(ping->value, ping->value_len, DEFAULT_KEY, strlen(DEFAULT_KEY)) ||
	    !cluster_is_participant(folders->cluster, &ping->peer))
		return;
	doc = json_loadb(ping->value, ping->value_len, 0, NULL);
	heard = setting_of(json_object_get(doc, DEFAULT_KEY));
	json_decref(doc);
	end_provisional(folders);
	/* If the times are equal, the larger number wins. As an unsigned number, COPIES_ALL is the
	 * largest. */
	if (copies->is_provisional || heard.time_s < copies->fallback.time_s ||
	    (heard.time_s == copies->fallback.time_s &&
	     (uint32_t)heard.copies <= (uint32_t)copies->fallback.copies))
		return;
	set_default(folders, heard, false);
	save_or_warn(folders);
}

int32_t folder_copies_default(struct folders *folders)
{
	int32_t copies;

	pthread_mutex_lock(&folders->lock);
	copies = folders->folder_copies->fallback.copies;
	pthread_mutex_unlock(&folders->lock);
	return copies;
}

/* ---- the list of commands ---- */

static struct command *find_command(const struct folder_copies *copies, const char *name)
{
	size_t n;
	struct command *all = commands_of(copies, &n);

	for (size_t i = 0; i < n; i++)
		if (strcmp(all[i].name, name) == 0)
			return &all[i];
	return NULL;
}

static void forget(struct folders *folders, struct command *command)
{
	struct buf *list = &folders->folder_copies->commands;

	pthread_mutex_lock(&folders->lock);
	list->len -= sizeof(*command);
	memmove(command, command + 1, (size_t)(list->data + list->len - (uint8_t *)command));
	pthread_mutex_unlock(&folders->lock);
}

static int remember(struct folders *folders, const struct command *command)
{
	struct folder_copies *copies = folders->folder_copies;
	struct command *old = find_command(copies, command->name);
	int r;

	if (!old && copies->commands.len == copies->commands.max)
		old = (void *)copies->commands.data;
	if (old)
		forget(folders, old);
	pthread_mutex_lock(&folders->lock);
	r = buf_append(&copies->commands, command, sizeof(*command));
	pthread_mutex_unlock(&folders->lock);
	return r;
}

/* ---- pins ---- */

/* Reads the pin that files/ lists as @shown. If there is none, found_exists(@ret) is false. */
static int read_present(const struct store_txn *txn, const char *shown, struct found *ret,
			struct err *e)
{
	struct resolved resolved = { 0 };
	char name[NAME_MAX + 1];
	struct cid cid = { .len = 0 };
	int r = history_resolve_name(txn, name, name_of_shown(shown, name), NULL, &resolved);

	if (resolved.n_present > 0 && !resolved.present[0]->suffixed)
		history_cid(&resolved.history, resolved.present[0], &cid);
	resolved_deinit(&resolved);
	return r < 0 ? r : found_read(txn, &cid, ret, e);
}

/* Returns the end of a message about too few peers. */
static const char *choices_hint(const struct candidates_view *view)
{
	return view->choice_of ? "; a peer with \"no\" in its status/keep does not count" : "";
}

/* Sets @item to the pin @from with the number of copies in @setting, and allocates as many members
 * as are available. A member that is no longer allocated keeps its copy until the others have
 * theirs (cluster/replicas/handover.c). Members with `no` get the allocations that are left, so
 * that the minimum falls when the version becomes an earlier one. */
static int place(struct cluster_request *rq, const struct pin *from, struct setting setting,
		 struct cluster_item *item, struct err *e)
{
	struct pin wanted;
	int r;

	pin_init(&wanted);
	r = pin_copy(&wanted, from);
	wanted.replication_min = wanted.replication_max = setting.copies;
	if (r == 0)
		r = version_info_set_copies_time(&wanted, setting.time_s);
	if (r == 0)
		r = pinning_place(cluster_change_of(rq)->candidates, NULL, &wanted, &wanted,
				  &item->pin, e);
	if (r == 0)
		r = pinning_add_givers(cluster_change_of(rq)->candidates, &item->pin);
	item->as_it_was = true;
	pin_deinit(&wanted);
	if (r == 0 && setting.copies > 0 && item->pin.n_allocations == 0)
		return err_set(
		    e, -ENOSPC,
		    "no peer can hold a copy at the moment: see peers/list for the reason%s",
		    choices_hint(cluster_change_of(rq)->candidates));
	return r;
}

int folder_copies_apply(struct folders *folders, struct cluster_request *rq,
			struct cluster_item *item, struct err *e)
{
	char shown[NAME_FOLDER_MAX + 1];
	const struct command *command;
	struct setting setting;

	own_pins_shown_name(&item->pin, shown);
	pthread_mutex_lock(&folders->lock);
	command = find_command(folders->folder_copies, shown);
	if (command && !command->had_pin)
		setting = command->setting;
	else
		setting = (struct setting){ .copies = folders->folder_copies->fallback.copies };
	pthread_mutex_unlock(&folders->lock);
	if (setting.copies == 0)
		return 0;
	item->pin.type = PIN_TYPE_DATA;
	item->pin.max_depth = PIN_DEPTH_RECURSIVE;
	return place(rq, &item->pin, setting, item, e);
}

/* ---- requests ---- */

struct order {
	struct command command; /* Its name is empty for the default. */
	bool is_unstored;
	bool lasts; /* The command is remembered, unless the pin was made by hand. */
};

struct copies_change {
	struct change_plan plan;
	struct folders *folders;
	bool repeats; /* This peer repeats earlier commands. */
	size_t n;
	struct order orders[];
};

/* Checks that enough members can hold @pin. A member that holds it already counts, even if that
 * member accepts no new pins. */
static int check_members(const struct candidates_view *view, const struct command *command,
			 const struct pin *pin, struct err *e)
{
	char name[NAME_MAX + 1];
	/* @pin is empty if the folder has no version yet. */
	const struct pin named = { .name = { name, name_of_shown(command->name, name) } };
	size_t n = candidates_count_takers(view, &named);

	for (size_t i = 0; i < pin->n_allocations; i++)
		n += candidates_keeps_pin(view, pin, &pin->allocations[i]) &&
		     !candidates_is_taker(view, pin, candidates_find(view, &pin->allocations[i]));
	if (command->setting.copies <= (int64_t)n)
		return 0;
	return err_set(
	    e, -ENOSPC,
	    "files/%s cannot have %d copies: %zu of the peers can hold one now. Write a "
	    "lower number or \"all\", or see peers/list for peers that are down or full%s",
	    command->name, command->setting.copies, n, choices_hint(view));
}

static int check_order(struct cluster_request *rq, struct order *order, const struct found *present,
		       struct err *e)
{
	struct command *command = &order->command;
	const int64_t last_s = version_info_copies_time(&present->pin);

	if (!found_exists(present) && !order->is_unstored)
		return err_set(e, -ENOENT, "files/%s does not exist: ls files/ lists the names",
			       command->name);
	if (found_exists(present) && present->pin.type != PIN_TYPE_DATA)
		return err_set(e, -EINVAL,
			       "files/%s is sharded content, whose parts have their own numbers of "
			       "copies: add it again with other replication factors",
			       command->name);
	command->had_pin = found_exists(present);
	order->lasts = !command->had_pin || version_is_made(&present->info);
	if (command->setting.time_s <= last_s && last_s < RFC3339_MAX)
		command->setting.time_s = last_s + 1;
	return check_members(cluster_change_of(rq)->candidates, command, &present->pin, e);
}

static bool lacks_command(const struct found *present, const struct command *command)
{
	return found_exists(present) && version_is_made(&present->info) &&
	       version_info_copies_time(&present->pin) < command->setting.time_s;
}

static int fill(struct change_plan *plan, struct cluster_request *rq, const struct store_txn *txn,
		struct err *e)
{
	struct copies_change *change = container_of(plan, struct copies_change, plan);
	struct found present;
	int r = 0;

	if (rq->cluster->opt.config->follower_mode)
		return err_set(e, -EROFS, CHANGE_FOLLOWER);
	found_init(&present);
	for (struct order *order = change->orders; r == 0 && order < change->orders + change->n;
	     order++) {
		if (!order->command.name[0])
			continue;
		r = read_present(txn, order->command.name, &present, e);
		if (r == 0 && !change->repeats)
			r = check_order(rq, order, &present, e);
		if (r < 0 || !found_exists(&present) ||
		    (change->repeats && !lacks_command(&present, &order->command)))
			continue;
		/* Advance the timestamp, as any change of options does. The pin thus stays the
		 * newest of its name. */
		if (present.pin.timestamp < clock_now_s())
			present.pin.timestamp = clock_now_s();
		else if (present.pin.timestamp < RFC3339_MAX)
			present.pin.timestamp++;
		r = place(rq, &present.pin, order->command.setting, &rq->items[rq->n_items++], e);
	}
	found_deinit(&present);
	return r;
}

static void audit_order(struct cluster_request *rq, const struct command *command)
{
	json_t *doc = json_pack("{ss?si}", "name", command->name[0] ? command->name : NULL,
				"copies", command->setting.copies);
	char *members = doc ? json_dumps(doc, JSON_COMPACT | JSON_EMBED) : NULL;

	audit_line(rq->cluster, &rq->who, "copies", members, 0, NULL);
	free(members);
	json_decref(doc);
}

static int succeeded(struct change_plan *plan, struct cluster_request *rq)
{
	struct copies_change *change = container_of(plan, struct copies_change, plan);
	struct folders *folders = change->folders;
	struct cluster *cluster = folders->cluster;
	struct folder_copies *state = folders->folder_copies;
	int r = 0;

	end_provisional(folders);
	state->is_provisional |= newcomer_state(cluster) == NEWCOMER_ALONE;
	for (struct order *order = change->orders; r == 0 && order < change->orders + change->n;
	     order++) {
		struct setting *setting = &order->command.setting;

		audit_order(rq, &order->command);
		if (order->command.name[0]) {
			r = order->lasts ? remember(folders, &order->command) : 0;
			continue;
		}
		if (setting->time_s <= state->fallback.time_s)
			setting->time_s = state->fallback.time_s + 1;
		set_default(folders, *setting, state->is_provisional);
		if (cluster->members)
			members_publish_disk(cluster->members); /* also sends a ping */
	}
	state->revision = 0;
	return r < 0 ? err_sys(&rq->error, r, "cannot note the number of copies")
		     : save(folders, &rq->error);
}

static struct copies_change *change_new(struct folders *folders, size_t n)
{
	struct copies_change *change = calloc(1, sizeof(*change) + n * sizeof(struct order));

	if (!change)
		return NULL;
	change->plan = (struct change_plan){ .items_max = n, .fill = fill };
	change->folders = folders;
	return change;
}

struct cluster_request *folder_copies_change_new(struct folders *folders,
						 const struct copies_line *lines, size_t n)
{
	struct copies_change *change = change_new(folders, n);

	if (!change)
		return NULL;
	change->plan.succeeded = succeeded;
	for (; change->n < n; change->n++) {
		struct order *order = &change->orders[change->n];

		strcpy(order->command.name, lines[change->n].name);
		order->command.setting = (struct setting){ lines[change->n].copies, clock_now_s() };
		order->is_unstored = lines[change->n].is_unstored;
	}
	return cluster_change_planned(&change->plan);
}

/* ---- repeating commands ---- */

static void repeated(struct cluster_request *rq, int status)
{
	struct folder_copies *copies = rq->arg;

	copies->is_repeating = false;
	if (status < 0) {
		copies->revision = 0;
		copies->retry_ms = clock_mono_ms() + RETRY_MS;
	}
	cluster_request_free(rq);
}

static bool has_ended(const struct command *command, const struct found *present)
{
	if (clock_now_s() - command->setting.time_s > COMMAND_S)
		return true;
	if (!found_exists(present))
		return command->had_pin;
	return version_info_copies_time(&present->pin) > command->setting.time_s;
}

/* Forgets the commands that have ended, and adds those to @due that have to be repeated. */
static void compare(struct folders *folders, const struct store_txn *txn, struct copies_change *due)
{
	struct found present;
	bool has_changed = false;
	size_t n;
	struct command *all = commands_of(folders->folder_copies, &n);

	found_init(&present);
	for (size_t i = n; i-- > 0;) {
		if (read_present(txn, all[i].name, &present, NULL) < 0)
			continue;
		if (has_ended(&all[i], &present)) {
			forget(folders, &all[i]);
			has_changed = true;
			continue;
		}
		has_changed |= found_exists(&present) && !all[i].had_pin;
		pthread_mutex_lock(&folders->lock);
		all[i].had_pin = found_exists(&present);
		pthread_mutex_unlock(&folders->lock);
		if (lacks_command(&present, &all[i]))
			due->orders[due->n++].command = all[i];
	}
	found_deinit(&present);
	if (has_changed)
		save_or_warn(folders);
}

void folder_copies_tick(struct folders *folders)
{
	struct cluster *cluster = folders->cluster;
	struct folder_copies *copies = folders->folder_copies;
	struct copies_change *due = NULL;
	struct cluster_request *rq;
	struct store_txn *txn;

	end_provisional(folders);
	if (copies->commands.len == 0 || copies->is_repeating ||
	    clock_mono_ms() < copies->retry_ms || cluster->opt.offline ||
	    cluster_importing(cluster) || !cluster_caught_up(cluster) ||
	    store_read(cluster->opt.store, &txn) < 0)
		return;
	if (store_info(txn)->revision != copies->revision && store_info(txn)->names_after == 0)
		due = change_new(folders, copies->commands.len / sizeof(struct command));
	if (due) {
		copies->revision = store_info(txn)->revision;
		due->repeats = true;
		compare(folders, txn, due);
	}
	store_read_end(txn);
	if (!due || due->n == 0) {
		free(due);
		return;
	}
	rq = cluster_change_planned(&due->plan);
	if (!rq)
		return;
	rq->who.peer = cluster->opt.self;
	rq->done = repeated;
	rq->arg = copies;
	copies->is_repeating = true;
	request_start_own(cluster, rq);
}

int folder_copies_new(struct folders *folders)
{
	folders->folder_copies = calloc(1, sizeof(*folders->folder_copies));
	if (!folders->folder_copies)
		return -ENOMEM;
	buf_init(&folders->folder_copies->commands, COMMANDS_MAX * sizeof(struct command));
	return load(folders);
}

void folder_copies_free(struct folders *folders)
{
	if (folders->folder_copies)
		buf_deinit(&folders->folder_copies->commands);
	free(folders->folder_copies);
}
