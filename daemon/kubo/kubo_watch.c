#include "daemon/kubo/kubo_watch.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cluster/context/options.h"
#include "cluster/context/state_file.h"
#include "cluster/safety/complete.h"
#include "daemon/kubo/kubo_guard.h"
#include "daemon/kubo/kubo_rules.h"
#include "ipfs/kubo_disk.h"
#include "ipfs/kubo_version.h"
#include "tracker/kubo.h"
#include "types/status_fault.h"
#include "util/clock.h"
#include "util/disk_space.h"
#include "util/program.h"
#include "util/utf8.h"

#define LOG_AREA "kubo"
#include "util/log.h"

/* At its start, Kubo converts journals of up to 8 MB to tables. */
#define START_ROOM_BYTES (16u << 20)

/* A period in which Kubo has neither come, gone, nor been started again. */
struct period {
	int64_t since_ns;
	char id[PEERID_TEXT_MAX];
	char token[KUBO_TOKEN_MAX];
};

/* What the peer knows about Kubo in one period. */
struct view {
	struct period period;
	struct kubo_repository candidate; /* pinfs-kubo uses this repository, or would use it. */
	struct kubo_known kubo; /* While Kubo is down, only the repository can be known. */
	bool is_supervised;     /* pinfs-kubo runs this Kubo, or tries to. */
	bool is_own;            /* See kubo_ailment. */
	char other_user[KUBO_USER_NAME_MAX]; /* The other person who has this Kubo, if any. */
	struct kubo_fault_report fault;
	enum kubo_cure requested;
};

struct kubo_watch {
	struct cluster *cluster;
	const struct cluster_options *opt;
	bool is_read_only;
	bool write_failed;   /* The failure to write a file has been logged. */
	bool is_exhaustible; /* That weakness of the present Kubo has been logged. */

	/* The loop's thread changes the fields below under this lock. */
	pthread_mutex_t lock;
	struct view view;
	struct kubo_memory memory;
};

/* ---- the facts ---- */

static void find_repository(const struct tracker_kubo *kubo, const struct kubo_start *start,
			    struct view *view)
{
	const bool has_failed = start->failure.error[0];
	struct kubo_repository repository;
	struct path blocks;

	kubo_local_repository(start->token[0] ? start->repository.s : NULL, &repository);
	view->candidate = repository;
	if (kubo->up ? strcmp(repository.id, kubo->id) != 0 : !has_failed)
		return;
	view->is_supervised = start->token[0] && kubo->up != has_failed;
	view->is_own = repository.is_own && kubo_disk_blocks(&repository.path, &blocks);
	view->kubo.repository = repository.path;
	view->kubo.is_managed = repository.is_own || view->is_supervised;
	view->kubo.has_socket = repository.socket[0];
	if (!kubo->up)
		view->fault = start->failure;
}

static bool is_period_of(const struct period *period, const struct tracker_kubo *kubo)
{
	return period->since_ns == kubo->since_ns && strcmp(period->id, kubo->id) == 0;
}

/* A Kubo can have ended before the tracker notices that, and its port can then be another
 * person's. So the listener counts only when that Kubo has newly answered. */
static uid_t find_owner(const struct kubo_watch *watch, const struct tracker_kubo *kubo)
{
	if (is_period_of(&watch->view.period, kubo))
		return watch->view.kubo.owner;
	return kubo_local_listener(
	    kubo_local_port(&watch->opt->kubo_config->node_multiaddress).number);
}

/* Sets *@ret_kubo, and replaces the view if a new period has begun. */
static void update_view(struct kubo_watch *watch, struct tracker_kubo *ret_kubo)
{
	const struct period *before = &watch->view.period;
	struct view view = { .kubo.owner = KUBO_NO_OWNER };
	struct kubo_start start;

	tracker_kubo(cluster_tracker(watch->cluster), ret_kubo);
	kubo_local_start(watch->opt->config_folder, &start);
	if (is_period_of(before, ret_kubo) && strcmp(before->token, start.token) == 0)
		return;
	view.period.since_ns = ret_kubo->since_ns;
	memcpy(view.period.id, ret_kubo->id, sizeof(view.period.id));
	memcpy(view.period.token, start.token, sizeof(view.period.token));
	find_repository(ret_kubo, &start, &view);
	if (ret_kubo->up) {
		memcpy(view.kubo.id, ret_kubo->id, sizeof(view.kubo.id));
		view.kubo.owner = find_owner(watch, ret_kubo);
	}
	if (kubo_rules_is_other_person(view.kubo.owner, geteuid()))
		kubo_local_user_name(view.kubo.owner, view.other_user);
	if (view.other_user[0])
		log_warn(
		    "Kubo belongs to the user %s, who can read and delete the content of this peer",
		    view.other_user);
	pthread_mutex_lock(&watch->lock);
	watch->view = view;
	pthread_mutex_unlock(&watch->lock);
}

/* A fault counts only if it is of the present period, since a repair may have ended an earlier one.
 * @before is the period of the previous tick. */
static void take_fault(struct kubo_watch *watch, const struct period *before)
{
	const struct kubo_fault_report fault = kubo_fault_take();
	const struct period *now = &watch->view.period;
	const bool is_present = now->since_ns == before->since_ns
				    ? strcmp(now->token, before->token) == 0
				    : fault.time_ns > now->since_ns;

	if (!is_present || fault.kind <= watch->view.fault.kind)
		return;
	log_warn("Kubo cannot use its list of pins: %s", fault.error);
	pthread_mutex_lock(&watch->lock);
	watch->view.fault = fault;
	pthread_mutex_unlock(&watch->lock);
}

/* ---- the periodic work ---- */

static void warn_of_version(struct kubo_watch *watch, const struct tracker_kubo *kubo)
{
	const bool is_exhaustible = kubo_version_is_exhaustible(kubo->agent, kubo->addresses);
	char text[KUBO_VERSION_WARNING_MAX];

	if (is_exhaustible && !watch->is_exhaustible)
		log_warn("%s", kubo_version_explain_exhaustion(kubo->agent, text));
	watch->is_exhaustible = is_exhaustible;
}

/* A failed write is repeated at each tick, so only the first failure is logged. */
static bool is_written(struct kubo_watch *watch, int status, const struct err *e)
{
	if (status < 0 && !watch->write_failed)
		log_warn("%s; retrying", e->msg);
	watch->write_failed = status < 0;
	return status == 0;
}

static void describe_sighting(const struct kubo_watch *watch, const struct tracker_kubo *kubo,
			      struct kubo_sighting *ret)
{
	const char *named = getenv(KUBO_ADDRESS_VARIABLE);
	struct store_info info;

	*ret = (struct kubo_sighting){
		.kubo = watch->view.kubo,
		.since_ms = kubo->since_ns / NS_PER_MS,
		.is_borrowed = watch->view.other_user[0] && !(named && *named),
	};
	if (!utf8_valid(ret->kubo.repository.s, strlen(ret->kubo.repository.s)))
		ret->kubo.repository.s[0] = '\0'; /* JSON cannot store it. */
	if (store_info_read(watch->opt->store, &info) < 0)
		return;
	ret->has_pins = info.pins > 0;
	ret->is_filled = kubo->compared && cluster_complete(watch->cluster, NULL) == 0 &&
			 info.by_status[STATUS_PIN_QUEUED] == 0 &&
			 info.by_status[STATUS_PINNING] == 0 &&
			 info.by_status[STATUS_PIN_ERROR] == 0 &&
			 info.by_status[STATUS_UNEXPECTEDLY_UNPINNED] == 0;
}

/* Writes @memory. @read_error is the result of loading the former file. */
static void save_memory(struct kubo_watch *watch, const struct kubo_memory *memory, int read_error)
{
	struct err e = { 0 };

	if (read_error < 0) {
		damaged_files_set_aside(state_file_config_folder(watch->cluster), KUBO_MEMORY_FILE,
					read_error == -EBADMSG ? "its content is invalid"
							       : strerror(-read_error),
					NULL);
		damaged_files_note_change(watch->cluster);
	}
	is_written(watch, kubo_memory_save(watch->opt->config_folder, memory, &e), &e);
}

/* The file is read each time, because a user may remove it. A damaged one stays until a Kubo
 * answers, so that pinfs-kubo creates no repository in place of a missing one. */
static void remember(struct kubo_watch *watch, const struct tracker_kubo *kubo)
{
	struct kubo_memory stored, memory;
	struct kubo_sighting sighting;
	const int r = kubo_memory_load(watch->opt->config_folder, &stored);
	const bool is_unreadable = r != -EBADMSG && path_error_is_failure(r);

	if (is_unreadable)
		stored = watch->memory;
	memory = stored;
	if (kubo->up && kubo->id[0]) {
		describe_sighting(watch, kubo, &sighting);
		kubo_rules_remember(&memory, &sighting);
	}
	if (memory.replaced[0] && strcmp(memory.latest.id, stored.latest.id) != 0 &&
	    strcmp(memory.latest.id, watch->memory.latest.id) != 0)
		log_warn("Kubo has changed from %s to %s; pinning the content again",
			 memory.replaced, memory.latest.id);
	if (!watch->is_read_only && !is_unreadable && !kubo_memory_equal(&memory, &stored))
		save_memory(watch, &memory, r);
	pthread_mutex_lock(&watch->lock);
	watch->memory = memory;
	pthread_mutex_unlock(&watch->lock);
}

/* A Kubo on a full disk still reads, but could not start again. Only a write shows a quota. */
static bool has_room(const struct path *repository)
{
	struct statvfs disk;

	return statvfs(repository->s, &disk) == 0 &&
	       (uint64_t)disk.f_bavail * disk.f_frsize >= START_ROOM_BYTES &&
	       path_try_write(repository->s) == 0;
}

static void request_cure(struct kubo_watch *watch, bool is_up)
{
	struct view *view = &watch->view;
	const struct kubo_ailment ailment = {
		.fault = view->fault.kind,
		.is_up = is_up,
		.is_own = view->is_own,
		.has_pinset = cluster_complete(watch->cluster, NULL) == 0,
	};
	char line[KUBO_TOKEN_MAX + sizeof("rebuild \n")];
	struct err e = { 0 };
	enum kubo_cure cure = kubo_rules_cure(&ailment);
	int r;

	if (!view->is_supervised || cure <= view->requested || !has_room(&view->kubo.repository))
		return;
	snprintf(line, sizeof(line), "%s %s\n", cure == KUBO_REBUILD ? "rebuild" : "restart",
		 view->period.token);
	r = path_write_atomic(path_in(watch->opt->config_folder, KUBO_REQUEST_FILE).s, line,
			      strlen(line), 0600, &e);
	if (!is_written(watch, r, &e))
		return;
	pthread_mutex_lock(&watch->lock);
	view->requested = cure;
	pthread_mutex_unlock(&watch->lock);
}

void kubo_watch_tick(struct kubo_watch *watch)
{
	struct tracker_kubo kubo;
	struct period before;

	if (!watch)
		return;
	before = watch->view.period;
	update_view(watch, &kubo);
	take_fault(watch, &before);
	warn_of_version(watch, &kubo);
	remember(watch, &kubo);
	request_cure(watch, kubo.up);
}

/* ---- start and end ---- */

int kubo_watch_new(struct cluster *cluster, bool is_read_only, struct kubo_watch **ret)
{
	struct kubo_watch *watch = calloc(1, sizeof(*watch));

	assert(cluster_tracker(cluster));
	if (!watch)
		return -ENOMEM;
	watch->cluster = cluster;
	watch->opt = cluster_options(cluster);
	watch->is_read_only = is_read_only;
	pthread_mutex_init(&watch->lock, NULL);
	kubo_watch_tick(watch);
	*ret = watch;
	return 0;
}

void kubo_watch_free(struct kubo_watch *watch)
{
	if (!watch)
		return;
	pthread_mutex_destroy(&watch->lock);
	free(watch);
}

/* ---- health/problems ---- */

static struct path memory_file(const struct kubo_watch *watch)
{
	return path_in(watch->opt->config_folder, KUBO_MEMORY_FILE);
}

/* Returns whether it has added the problem. A disk can come and go within a period of the view, and
 * so before the memory has the path of its repository. */
static bool report_missing_disk(const struct kubo_watch *watch, struct problems *problems)
{
	struct kubo_repository repository;
	struct path target;

	kubo_local_repository(watch->view.candidate.path.s, &repository);
	if (!kubo_rules_lacks_disk(&watch->memory, &repository) &&
	    !(watch->view.is_supervised && repository.is_dangling))
		return false;
	kubo_local_link_target(&repository.path, &target);
	problems_add(problems, PROBLEM_KUBO_DISK_MISSING,
		     fact_text("repository", repository.path.s), fact_text("target", target.s));
	return true;
}

static void report_down(const struct kubo_watch *watch, const struct tracker_kubo *kubo,
			bool lacks_disk, struct problems *problems)
{
	const struct view *view = &watch->view;
	char user[KUBO_USER_NAME_MAX];

	problems_add(problems, PROBLEM_KUBO_DOWN, fact_error("error", kubo->error),
		     fact_time("time", kubo->since_ns),
		     fact_flag("started_by_run", program_started_by_run()));
	if (kubo_guard_refuses(user)) {
		problems_add_fact(problems, fact_text("refused_user", user));
	} else if (view->is_supervised && !view->kubo.id[0] && !lacks_disk) {
		problems_add_fact(problems, fact_error("start_error", view->fault.error));
	} else if (kubo_rules_must_wait(&watch->memory, &view->candidate)) {
		problems_add_fact(problems, fact_text("awaited", watch->memory.home.id));
		problems_add_fact(problems, fact_text("memory", memory_file(watch).s));
	} else {
		problems_add_fact(problems, fact_flag("can_start", !lacks_disk));
	}
}

static void report_damage(const struct kubo_watch *watch, struct problems *problems)
{
	const struct view *view = &watch->view;
	const char *repository = view->kubo.repository.s;
	const bool has_pinset = cluster_complete(watch->cluster, NULL) == 0;

	problems_add(problems, PROBLEM_KUBO_PINS_DAMAGED, fact_error("error", view->fault.error),
		     fact_text("folder", path_in(repository[0] ? repository : ".", "datastore").s),
		     fact_flag("located", repository[0]), fact_flag("pinset_missing", !has_pinset),
		     fact_flag("automatic", view->is_own && view->is_supervised),
		     fact_flag("manual", !view->is_own || !view->is_supervised));
}

/* The view is that of the last tick, so Kubo may have recovered since. */
static void report_fault(const struct kubo_watch *watch, const struct tracker_kubo *kubo,
			 struct problems *problems)
{
	const struct kubo_fault_report *fault = &watch->view.fault;

	if (!is_period_of(&watch->view.period, kubo))
		return;
	if (fault->kind == KUBO_FAULT_CORRUPT)
		report_damage(watch, problems);
	else if (status_fault(fault->error, strlen(fault->error)) == FAULT_DISK_FULL &&
		 (!kubo->up || !kubo_fault_has_pinned_since()))
		problems_add(problems, PROBLEM_KUBO_DISK_FULL,
			     fact_flag("lacks_inodes",
				       disk_space_lacks_inodes(watch->view.kubo.repository.s)));
}

void kubo_watch_problems(struct kubo_watch *watch, struct problems *problems)
{
	const struct kubo_memory *memory;
	struct tracker_kubo kubo;

	if (!watch)
		return;
	tracker_kubo(cluster_tracker(watch->cluster), &kubo);
	pthread_mutex_lock(&watch->lock);
	memory = &watch->memory;
	if (kubo.asked && !kubo.up)
		report_down(watch, &kubo, report_missing_disk(watch, problems), problems);
	else if (kubo.is_unreadable)
		report_missing_disk(watch, problems);
	report_fault(watch, &kubo, problems);
	if (memory->replaced[0]) {
		problems_add(problems, PROBLEM_KUBO_CHANGED, fact_text("id", memory->latest.id),
			     fact_text("replaced", memory->replaced),
			     fact_time("time", memory->since_ms * NS_PER_MS));
		problems_set_period(problems, memory->since_ms, memory->since_ms);
	}
	/* A dismissal names the period of the problem, which only the memory has. */
	if (watch->view.other_user[0] && strcmp(memory->latest.id, watch->view.kubo.id) == 0) {
		problems_add(problems, PROBLEM_KUBO_OF_OTHER_USER,
			     fact_text("user", watch->view.other_user),
			     fact_text("memory", memory_file(watch).s));
		problems_set_period(problems, memory->since_ms, memory->since_ms);
	}
	pthread_mutex_unlock(&watch->lock);
}
