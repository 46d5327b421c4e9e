#include "daemon/go_store.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/state_file.h"
#include "cluster/safety/complete.h"
#include "daemon/go_find.h"
#include "daemon/go_take.h"
#include "types/hash.h"
#include "util/path.h"
#include "util/program.h"
#include "util/quote.h"

#define LOG_AREA "store"
#include "util/log.h"

#define STAMP_MAX 32 /* the limit of the stored format */
#define HISTORY_MAX 12

/* ---- the stamp ---- */

struct go_stamp {
	int64_t time;
	char history[HISTORY_MAX + 1]; /* empty: none contains the store */
	bool is_damaged;               /* The file exists, but has no time, or cannot be read. */
};

/* Version 0.1.0 had the file in the data folder. Without a file, the stamp is empty. */
static int read_stamp(const struct config *config, struct go_stamp *ret, struct err *e)
{
	char *data = config_resolve_folder(config, config->store.folder);
	const struct path path =
	    path_in(data && path_lacks(config->folder, GO_STORE_STAMP) ? data : config->folder,
		    GO_STORE_STAMP);
	struct buf text = BUF_INIT(0);
	int r = path_read(path.s, STAMP_MAX, &text, NULL);

	*ret = (struct go_stamp){ 0 };
	if (r == 0)
		r = state_file_decode(&text);
	ret->is_damaged = r < 0 ? !path_error_is_absence(r)
				: sscanf((const char *)text.data, "%" SCNd64 " %12s", &ret->time,
					 ret->history) < 1;
	buf_deinit(&text);
	free(data);
	return path_error_is_failure(r)
		   ? err_set(e, r, "cannot read %s: %s. Check the disk, or remove that file",
			     path.s, strerror(-r))
		   : 0;
}

/* A name that changes when the pinset is removed or replaced. */
static void name_history(struct store *store, char ret[HISTORY_MAX + 1])
{
	struct {
		uint8_t id[STORE_ID_BYTES];
		uint64_t generation;
	} of = { 0 };
	struct store_info info;
	uint8_t hash[16];

	ret[0] = 0;
	if (store_id(store, of.id) < 0 || store_info_read(store, &info) < 0)
		return;
	of.generation = info.generation;
	hash_blake2b(hash, sizeof(hash), &of, sizeof(of));
	for (unsigned i = 0; i < HISTORY_MAX / 2; i++)
		snprintf(ret + (size_t)2 * i, 3, "%02x", hash[i]);
}

static int write_stamp(const struct config *config, const struct go_stamp *stamp, struct err *e)
{
	char text[STAMP_MAX + 1];
	struct go_stamp before;

	if (read_stamp(config, &before, NULL) == 0 && before.time == stamp->time &&
	    strcmp(before.history, stamp->history) == 0)
		return 0; /* nothing to write, so a start succeeds on a full disk */
	snprintf(text, sizeof(text), "%" PRId64 "%s%s", stamp->time, *stamp->history ? " " : "",
		 stamp->history);
	return path_write_atomic(path_in(config->folder, GO_STORE_STAMP).s, text, strlen(text),
				 0600, e);
}

/* ---- which store ---- */

/* Whether pinfs has had no pins here, and a raft peer no cluster either. */
static bool is_new(const struct config *config, struct store *store)
{
	char *raft = config->consensus == CONFIG_RAFT ? go_raft_own_folder(config) : NULL;
	bool has_cluster = raft && !raft_node_is_new(raft);
	struct store_info info;

	free(raft);
	if (has_cluster || cluster_had_pins(config->folder, NULL))
		return false;
	return !store ||
	       (store_info_read(store, &info) == 0 && info.pins == 0 && info.next_block <= 1);
}

static struct gostore gostore_of(const struct config *config, const char *folder, bool salvage)
{
	return (struct gostore){ .folder = folder,
				 .prefix = config->crdt.datastore_namespace,
				 .salvage = salvage };
}

static int name_all(const struct config *config, const struct go_found *found, uint32_t which,
		    struct err *e)
{
	const char *last = NULL;
	char names[256] = "", word[QUOTE_WORD_MAX / 2];

	for (size_t i = 0, n = 0; i < found->n; i++)
		if (which >> i & 1) {
			last = found->v[i].folder;
			n += (size_t)snprintf(names + n, sizeof(names) - n, "%s%s", n ? ", " : "",
					      strrchr(last, '/') + 1);
			if (n >= sizeof(names))
				break;
		}
	return err_set(e, -EEXIST,
		       "%s has several stores of ipfs-cluster-service with pins: %s. Name the one "
		       "to take over in service.json, such as \"datastore\": {\"%s\": {}}. To "
		       "print its pins, run %s --export %s",
		       config->folder, names, strrchr(last, '/') + 1, program_command(),
		       quote_shell(last, word, sizeof(word)));
}

/* For a peer without pins. The first store counts, unless only another one has pins. One that
 * cannot be read may have some. */
static int choose(const struct config *config, const struct go_found *found, struct err *e)
{
	uint32_t with_pins = 0;
	size_t i, n = 0;
	int chosen = 0;

	for (i = 0; found->n > 1 && i < found->n; i++) {
		struct gostore from = gostore_of(config, found->v[i].folder, false);

		if (n > 0 && found->v[i].is_raft != found->v[i - 1].is_raft)
			break; /* those for this consensus are preferred */
		if (go_take_look(&from, NULL) == 0)
			continue;
		if (i == 0 && found->named)
			return 0;
		with_pins |= UINT32_C(1) << i;
		chosen = (int)i;
		n++;
	}
	return n > 1 ? name_all(config, found, with_pins, e) : chosen;
}

/* ---- deciding ---- */

static int explain_change(const struct config *config, const char *folder,
			  const struct go_stamp *before, struct err *e)
{
	const char *since = before->time ? ", which has changed since the last start of pinfs" : "";
	char word[QUOTE_WORD_MAX / 2]; /* the rest of the message is long */

	if (config->consensus == CONFIG_RAFT)
		return err_set(
		    e, -EEXIST,
		    "pinfs has pins of its own beside a store of ipfs-cluster-service%s. "
		    "To continue with them, start with -o fresh. To replace them by the "
		    "pins of that store, import the output of: %s --export %s",
		    since, program_command(), quote_shell(folder, word, sizeof(word)));
	return err_set(e, -EEXIST,
		       "%s is a store of ipfs-cluster-service%s, and pinfs has pins of its own "
		       "here. To continue with those, start with -o fresh. To add the pins of "
		       "that store, start with -o salvage: pins that were removed since can return",
		       folder, since);
}

static int explain_consensus(const struct config *config, const char *folder, struct err *e)
{
	const char *mine = "crdt", *other = "raft";
	char option[CONFIG_OPTION_MAX];

	if (config->consensus == CONFIG_RAFT) {
		mine = "raft";
		other = "crdt";
	}
	return err_set(
	    e, -EEXIST,
	    "%s is a store of ipfs-cluster-service in %s mode, but service.json has consensus.%s. "
	    "To take over its pins, first run: %s --init --force --consensus %s%s. That resets the "
	    "secret and all settings. To start without them, add -o fresh",
	    folder, other, mine, program_command(), other, config_option(config->folder, option));
}

/* Whether the present history of pinfs contains the one of the store, or a part of it. */
static bool continues(const struct config *config, struct store *store,
		      const struct go_stamp *before)
{
	char history[HISTORY_MAX + 1] = "";

	if (store && config->consensus == CONFIG_CRDT)
		name_history(store, history);
	return *history && strcmp(history, before->history) == 0;
}

/* Decides what to do with the stores in @found, of which there is at least one. Sets *ret_i to the
 * index of the chosen store. */
static int decide(const struct config *config, const struct options *options, struct store *store,
		  const struct go_found *found, struct go_plan *ret, int *ret_i, struct err *e)
{
	const bool raft = config->consensus == CONFIG_RAFT, salvage = options->salvage && !raft;
	struct gostore named = gostore_of(config, found->v[0].folder, false);
	bool unused = is_new(config, store), same;
	struct go_stamp before;
	const int r = read_stamp(config, &before, e);

	if (r < 0)
		return r;
	if (before.is_damaged)
		log_warn("the file " GO_STORE_STAMP
			 " in %s is damaged or unreadable, so pinfs does not know whether it has "
			 "taken over the pins of ipfs-cluster-service",
			 config->folder);
	same = continues(config, store, &before);
	if (unused && same) /* earlier versions recorded also stores of which they used nothing */
		before.time = 0;
	ret->first = unused || (same && before.time == 0); /* or interrupted */
	for (size_t i = 0; i < (ret->first || salvage ? found->n : 1); i++)
		if (found->v[i].time > ret->time)
			ret->time = found->v[i].time;
	/* A raft peer may have been waiting for the other members since an earlier start. */
	if (raft && !options->fresh && go_raft_is_due(config))
		return GO_STORE_TAKE;
	if (ret->time <= before.time && !salvage)
		return GO_STORE_KNOWN;
	if (options->fresh && !salvage)
		return GO_STORE_IGNORE;
	if (!ret->first && !salvage) {
		if (same && found->named)
			return GO_STORE_TAKE;
		return !found->named || go_take_look(&named, NULL) == 0
			   ? GO_STORE_KNOWN
			   : explain_change(config, named.folder, &before, e);
	}
	*ret_i = choose(config, found, e);
	if (*ret_i < 0)
		return *ret_i;
	if (found->v[*ret_i].is_raft == raft || options->command == COMMAND_EXPORT)
		return GO_STORE_TAKE;
	/* A new member gets the pins of the others. */
	return options->n_bootstrap > 0 ? GO_STORE_IGNORE
					: explain_consensus(config, found->v[*ret_i].folder, e);
}

int go_store_plan(const struct config *config, const struct options *options, struct store *store,
		  struct go_plan *ret, struct err *e)
{
	struct go_found found;
	int r = GO_STORE_KNOWN, i = 0;

	*ret = (struct go_plan){ 0 };
	go_find(config, &found);
	if (found.n > 0)
		r = decide(config, options, store, &found, ret, &i, e);
	else if (options->salvage && options->command != COMMAND_EXPORT)
		r = err_set(e, -ENOENT, "-o salvage: %s has no store of ipfs-cluster-service",
			    config->folder);
	if (found.n > 0) {
		ret->folder = strdup(found.v[i < 0 ? 0 : i].folder);
		if (!ret->folder && r >= 0)
			r = err_sys(e, -ENOMEM, "starting");
	}
	go_found_clear(&found);
	return r;
}

/* ---- a start ---- */

/* The history of the Go program becomes that of this peer. First records that the history of @store
 * begins with that store: after a crash, the next start continues. 1; 0: there was nothing. */
static int merge_history(const struct config *config, const struct gostore *from, bool first,
			 struct store *store, struct err *e)
{
	struct go_stamp now;
	int r = read_stamp(config, &now, e);

	if (r < 0)
		return r;
	if (first)
		now.time = 0;
	name_history(store, now.history);
	r = write_stamp(config, &now, e);
	return r < 0 ? r : go_take(from, store, e);
}

/* The members choose whose pins they take over. */
static int follow_raft(const struct config *config, const struct options *options,
		       struct go_start *start, struct err *e)
{
	int r;

	if (options->offline)
		return err_set(e, -EINVAL,
			       "the pins of ipfs-cluster-service are taken over by the first "
			       "start without -o offline; to print them, run %s --export",
			       program_command());
	r = go_raft_open(config, options->salvage, &start->raft, e);
	start->former = &start->raft.former;
	start->lacks_pins = start->former->n_members > 1;
	return r < 0 ? r : 1;
}

/* 1; 0: the store has nothing, so that the next start looks again. */
static int take(const struct config *config, const struct options *options, struct store *store,
		bool read_only, const struct go_plan *plan, struct go_start *ret, struct err *e)
{
	struct gostore from = gostore_of(config, plan->folder, options->salvage);

	if (read_only)
		return go_take_look(&from, NULL) == 0
			   ? 0
			   : err_set(e, -EROFS,
				     "the folder has a store of ipfs-cluster-service, which cannot "
				     "be taken over on a read-only disk: to print its pins, run "
				     "%s --export",
				     program_command());
	return config->consensus == CONFIG_RAFT
		   ? follow_raft(config, options, ret, e)
		   : merge_history(config, &from, plan->first, store, e);
}

int go_store_take_again(const struct config *config, struct store *store, struct err *e)
{
	struct go_stamp of;
	const int r = read_stamp(config, &of, e);

	if (r < 0 || !continues(config, store, &of))
		return r;
	of.time = 0;
	return write_stamp(config, &of, e);
}

int go_start(const struct config *config, const struct options *options, struct store *store,
	     bool read_only, struct go_start *ret, struct err *e)
{
	struct go_plan plan;
	int what = go_store_plan(config, options, store, &plan, e), r = what;
	struct go_stamp now = { .time = plan.time };
	struct store_info info;

	if (what == GO_STORE_TAKE)
		r = take(config, options, store, read_only, &plan, ret, e);
	if (what == GO_STORE_IGNORE)
		ret->lacks_pins = store_info_read(store, &info) == 0 && info.pins == 0;
	ret->has_run = r > 0;
	if (what == GO_STORE_TAKE)
		name_history(store, now.history);
	if (r > 0 && !read_only)
		r = write_stamp(config, &now, e);
	free(plan.folder);
	return r < 0 ? r : 0;
}
