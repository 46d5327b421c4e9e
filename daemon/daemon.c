#include "daemon/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster/cluster.h"
#include "cluster/context/options.h"
#include "cluster/safety/complete.h"
#include "cluster/safety/rights.h"
#include "cluster/versions/newcomer_steps.h"
#include "consensus/crdt/crdt.h"
#include "consensus/crdt/crdt_net.h"
#include "consensus/raft/raft_node.h"
#include "content/content.h"
#include "daemon/bootstrap.h"
#include "daemon/brought.h"
#include "daemon/daemon_internal.h"
#include "daemon/first_start.h"
#include "daemon/folders.h"
#include "daemon/go_raft.h"
#include "daemon/go_store.h"
#include "daemon/invite.h"
#include "daemon/lockfile.h"
#include "daemon/mountpoint.h"
#include "daemon/network.h"
#include "daemon/process.h"
#include "daemon/spare.h"
#include "daemon/unstored.h"
#include "daemon/warnings.h"
#include "daemon/welcome.h"
#include "fs/fs.h"
#include "http/front.h"
#include "net/host/peerstore.h"
#include "util/container.h"
#include "util/path.h"

#define LOG_AREA "daemon"
#include "util/log.h"
#include "util/program.h"

#define TICK_MS 1000
#define TICKS_OF_REST 5 /* between two runs of what is less urgent */
#define READERS_MAX 512

/* ---- events that reach the loop ---- */

static void on_signal(uv_signal_t *s, int number)
{
	struct daemon *d = s->data;

	if (!d->stopping)
		log_info("received signal %d; shutting down", number);
	daemon_stop(d);
}

static void unmounted(struct daemon *d)
{
	if (!d->stopping) {
		log_info("unmounted; shutting down");
		atomic_store(&d->mounted, false);
		mountpoint_remove(&d->mountpoint);
	}
	daemon_stop(d);
}

static void on_unmounted(struct mbox_msg *m)
{
	unmounted(container_of(m, struct daemon, ended));
}

static void on_broken(struct mbox_msg *m)
{
	struct daemon *d = container_of(m, struct daemon, broken);

	d->failed = true;
	if (!d->stopping)
		log_err("the store failed; shutting down");
	daemon_stop(d);
}

static void on_blocking_views(struct mbox_msg *m)
{
	struct daemon *d = container_of(m, struct daemon, costly);

	if (!d->stopping)
		store_release_views(d->store);
}

/* ---- files of the mount with data of the process ---- */

static int show_config(void *arg, const char *name, struct buf *out)
{
	const struct config *c = ((struct daemon *)arg)->config;
	int r;

	if (strcmp(name, CONFIG_FILE) == 0)
		return config_json_public(c, out);
	if (strcmp(name, CONFIG_IDENTITY_FILE) == 0)
		return config_identity_public(c, out);
	r = path_read(c->peerstore, PEERSTORE_BYTES_MAX, out, NULL);
	return r == -ENOENT ? 0 : r;
}

static int show_invitation(void *arg, struct buf *out, struct err *e)
{
	const struct daemon *d = arg;

	return invite_render(d->config, d->bootstrap.n_trusted_before, d->cluster, out, e);
}

static int log_warning(void *arg, const char *what, const char *text)
{
	log_warn("%s", text);
	return 0;
}

static int show_problems(void *arg, struct buf *out)
{
	const struct daemon *d = arg;
	int r = spare_problem(&d->spare, out);

	return r < 0 ? r : http_front_problems(d->front, out);
}

/* ---- starting ---- */

static int load_config(struct daemon *d, struct err *e)
{
	const char *folder = d->opt->config;
	bool secret = d->opt->n_bootstrap > 0 && !getenv("CLUSTER_SECRET");
	char option[CONFIG_OPTION_MAX];
	int r;

	if (access(path_in(folder, CONFIG_FILE).s, F_OK) < 0 && errno == ENOENT)
		return err_set(e, -EINVAL,
			       "%s/" CONFIG_FILE
			       " does not exist: create the configuration with %s%s --init%s%s",
			       folder, secret ? "the secret of the cluster: " : "",
			       program_command(), secret ? " --custom-secret" : "",
			       config_option(folder, option));
	r = config_load(folder, &d->config, e);
	if (r < 0)
		return r;
	d->data_folder = config_resolve_folder(d->config, d->config->store.folder);
	d->raft_folder = go_raft_own_folder(d->config);
	if (!d->data_folder || !d->raft_folder)
		return err_sys(e, -ENOMEM, "starting");
	if (d->opt->read_only)
		return 0;
	r = folders_check(d->config->folder, d->data_folder, d->raft_folder, e);
	if (r == 0)
		folders_borrow(d->config->folder, d->data_folder, d->raft_folder);
	return r;
}

static bool is_refused(int r)
{
	return r == -EROFS || r == -EACCES || r == -EPERM;
}

/* Whether root has left @folder in the user's own configuration folder. Elsewhere, root may own a
 * folder for good reasons, and changing its owner could break the system. */
static bool is_left_by_root(const char *config, const char *folder)
{
	size_t n = strlen(config);
	struct stat outer, inner;

	return strncmp(folder, config, n) == 0 && folder[n] == '/' && stat(config, &outer) == 0 &&
	       stat(folder, &inner) == 0 && outer.st_uid != 0 && outer.st_uid == geteuid() &&
	       inner.st_uid == 0;
}

static int explain_refusal(const char *config, const char *folder, int r, struct err *e)
{
	char word[QUOTE_WORD_MAX];

	if (r == -EACCES && is_left_by_root(config, folder))
		return err_set(
		    e, r, "%s belongs to root, who may have run pinfs here: sudo chown -R %u %s",
		    folder, (unsigned)geteuid(), quote_shell(config, word, sizeof(word)));
	return err_set(e, r,
		       "cannot write to %s: %s. To read the existing pins, run: %s -o "
		       "offline,ro MOUNTPOINT",
		       folder, strerror(-r), program_command());
}

/* Checks that the folders can be written. On a read-only disk only -o offline,ro can start. */
static int check_writing(struct daemon *d, struct err *e)
{
	const char *folder = d->config->folder;
	int r = path_try_write(folder);

	if (!is_refused(r)) {
		folder = d->data_folder;
		r = path_try_write(folder); /* a missing folder is fine */
	}
	if (!is_refused(r))
		return 0;
	d->no_writing = d->opt->read_only && d->opt->offline;
	if (d->no_writing)
		return 0;
	return explain_refusal(d->config->folder, folder, r, e);
}

static struct store_options store_options(struct daemon *d)
{
	return (struct store_options){ .folder = d->data_folder,
				       .map_size = d->config->store.map_size,
				       .max_readers = READERS_MAX,
				       .read_only = d->no_writing,
				       .log_in_front = d->config->consensus == CONFIG_RAFT,
				       .broken = &d->broken,
				       .costly = &d->costly };
}

static void on_tick(uv_timer_t *t)
{
	struct daemon *d = container_of(t, struct daemon, tick);
	struct pollfd mounts = { .fd = d->mounts, .events = POLLPRI };

	/* An incomplete pinset must not replace the copy. */
	if (!d->no_writing && cluster_complete(d->cluster, NULL) == 0)
		spare_tick(&d->spare, d->store, &d->loop);
	fs_tick(d->fs);
	if (d->ticks++ % TICKS_OF_REST == 0) {
		process_notify_status(d->fs, d->store);
		process_return_memory();
		if (d->network)
			network_tick(d->network);
	}
	/* The kernel ends the FUSE connection only when nothing holds the mount any more, such as a
	 * container that has a copy of it, or a program that works there. */
	if (poll(&mounts, 1, 0) > 0 && !fs_is_attached(d->fs))
		unmounted(d);
}

/* On hosts with many containers, the list is long and changes often: it is read in on_tick. */
static void watch_mount(struct daemon *d)
{
	if (d->mountpoint.path)
		d->mounts = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
}

static int open_store(struct daemon *d, struct err *e)
{
	struct store_options so = store_options(d);
	int r;

	d->broken.fn = on_broken;
	d->costly.fn = on_blocking_views;
	if (d->spare.in_use)
		so.folder = d->spare.folder;
	r = store_open(&so, &d->mbox, &d->store, e);
	if (r == 0 && d->spare.recovered && !d->no_writing)
		r = go_store_take_again(d->config, d->store, e);
	if (r == 0)
		r = go_start(d->config, d->opt, d->store, d->no_writing, &d->go, e);
	if (r == 0 && store_was_killed(d->store) && !d->spare.recovered)
		log_warn("unclean shutdown detected; no acknowledged change was lost");
	return r;
}

static struct raft_node_options raft_options(struct daemon *d)
{
	return (struct raft_node_options){ .config = &d->config->raft,
					   .config_folder = d->config->folder,
					   .folder = d->raft_folder,
					   .self = d->config->identity.id,
					   .store = d->store,
					   .loop = &d->loop,
					   .events = d->cluster
							 ? cluster_consensus_events(d->cluster)
							 : NULL,
					   .fresh = d->opt->fresh && d->go.has_run,
					   .offline = d->opt->offline,
					   .join = d->bootstrap.peers,
					   .n_join = d->bootstrap.n,
					   .former = d->go.former };
}

/* A peer that cannot join in this run keeps its pins where they are. */
static bool can_join(const struct daemon *d)
{
	return !d->opt->offline && !d->opt->read_only;
}

static int set_pins_aside(struct daemon *d, struct err *e)
{
	const struct raft_node_options peer = raft_options(d);

	return can_join(d) ? brought_set_aside(&peer, e) : 0;
}

static int build_consensus(struct daemon *d, struct err *e)
{
	const struct raft_node_options ro = raft_options(d);
	const struct config *c = d->config;
	int r;

	if (c->consensus == CONFIG_RAFT)
		return raft_node_new(&ro, &d->consensus, e);
	r = d->opt->offline ? 0 : raft_node_archive(&ro, e);
	if (c->cluster.leave_on_shutdown)
		log_warn("leave_on_shutdown has no effect with crdt, which has no peerset to "
			 "leave; the pins stay (to remove them, run rm -r state)");
	if (r == 0)
		r = crdt_new(d->store, &d->loop, &c->crdt, cluster_consensus_events(d->cluster),
			     &d->consensus, e);
	if (r == 0 && network_knows_others(c))
		crdt_note_others(d->consensus);
	return r;
}

static int build_cluster(struct daemon *d, struct err *e)
{
	const struct config *c = d->config;
	struct cluster_options co = {
		.config = &c->cluster,
		.tracker = &c->tracker,
		.monitor = &c->monitor,
		.crdt = &c->crdt,
		.informer = &c->informer,
		.allocator = &c->allocator,
		.kubo_config = &c->kubo,
		.max_unpins = c->fs.max_unpins,
		.backups_rotate = (unsigned)c->fs.backups_rotate,
		.audit_days = (unsigned)c->fs.audit_days,
		.versions_days = c->fs.versions_days,
		.merge = c->fs.merge,
		.on_demand = c->fs.on_demand,
		.unstored_bases = content_unstored_bases,
		.config_folder = c->folder,
		.data_folder = d->data_folder,
		.self = c->identity.id,
		.store = d->store,
		.mbox = &d->mbox,
		.loop = &d->loop,
		.offline = d->opt->offline,
		.read_only = d->no_writing,
		.took_over = d->go.has_run,
	};
	int r = 0;

	if (!d->opt->offline)
		r = kubo_new(&d->loop, &c->kubo, &d->kubo, e);
	co.kubo = d->kubo;
	if (r == 0)
		r = cluster_new(&co, &d->cluster, e);
	if (r == 0)
		r = bootstrap_read(d->opt, d->config, &d->bootstrap, e);
	if (r == 0)
		r = build_consensus(d, e);
	return r < 0 ? r : cluster_start(d->cluster, d->consensus, e);
}

static int build_network(struct daemon *d, struct err *e)
{
	const struct network_options no = {
		.loop = &d->loop,
		.config = d->config,
		.engine = d->consensus,
		.cluster = d->cluster,
	};
	int r;

	if (d->opt->offline)
		return 0;
	r = network_new(&no, &d->network, e);
	if (r == 0)
		network_start(d->network);
	if (r == 0 && d->go.has_run)
		cluster_compare_pins(d->cluster);
	if (r == 0)
		cluster_expect_pins(d->cluster, d->go.lacks_pins);
	if (r == 0 && newcomer_start(d->cluster) < 0)
		r = err_sys(e, -ENOMEM, "cannot start the network");
	return r;
}

static int build_mount(struct daemon *d, struct err *e)
{
	struct fs_options fo = {
		.config = &d->fs_config,
		.rights = &d->rights,
		.fuse_options = (const char *)d->opt->fuse.data,
		.read_only = d->opt->read_only,
		.debug = d->opt->debug,
		.cluster = d->cluster,
		.peername = d->config->cluster.peername,
		.source = { .config = show_config,
			    .problems = show_problems,
			    .invitation = show_invitation,
			    .arg = d },
		.mbox = &d->mbox,
		.ended = &d->ended,
	};
	int r = mountpoint_create(&d->mountpoint, d->no_writing ? NULL : d->data_folder, e);

	if (r < 0)
		return r;
	fo.mountpoint = d->mountpoint.path;
	d->fs_config = options_fs_config(d->opt, d->config);
	r = fs_find_rights(&fo, &d->rights, e);
	if (r == 0)
		r = fs_new(&fo, &d->fs, e);
	if (r < 0)
		return r;
	warnings_each(d->opt, d->config, log_warning, NULL);
	atomic_store(&d->mounted, d->mountpoint.path != NULL);
	d->ended.fn = on_unmounted;
	return fs_start_files(d->fs, &d->content, e);
}

static int show_health(void *arg, bool *ret_ready, struct buf *problems)
{
	return fs_health(((struct daemon *)arg)->fs, ret_ready, problems);
}

/* A login session often allows 1024 open files, which HTTP clients alone can use up. */
static void raise_file_limit(void)
{
	static const rlim_t wanted = 65536;
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) < 0 || files.rlim_cur >= wanted)
		return;
	files.rlim_cur = files.rlim_max < wanted ? files.rlim_max : wanted;
	setrlimit(RLIMIT_NOFILE, &files);
}

static int build_http(struct daemon *d, struct err *e)
{
	const struct http_front_options ho = {
		.cluster = d->cluster,
		.content = d->content,
		.folder = d->config->folder,
		.restapi = d->opt->offline ? NULL : &d->config->restapi,
		.pinsvcapi = d->opt->offline ? NULL : &d->config->pinsvcapi,
		.metrics = d->opt->offline ? NULL : &d->config->metrics.http,
		.ipfsproxy = d->opt->offline ? NULL : &d->config->ipfsproxy,
		.rights = strcmp(d->fs_config.http_rights, "mount") == 0 ? &d->rights : NULL,
		.read_only = d->opt->read_only,
		.health = show_health,
		.invitation = show_invitation,
		.arg = d,
	};

	raise_file_limit();
	return http_front_new(&ho, &d->front, e);
}

static int open_loop(struct daemon *d, struct err *e)
{
	int r = uv_loop_init(&d->loop);

	if (r == 0)
		r = mbox_init(&d->mbox, &d->loop);
	if (r < 0)
		return err_sys(e, r, "cannot start the event loop");
	d->loop_open = true;
	uv_timer_init(&d->loop, &d->tick);
	return process_start_pool(&d->loop, &d->first_job, e);
}

/* Until there is a mount, a start can be killed at any point, so signals end it at once, unless
 * folders_borrow has blocked them. */
static void catch_signals(struct daemon *d)
{
	static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };
	struct sigaction old;
	sigset_t caught;

	sigemptyset(&caught);
	for (size_t i = 0; i < ARRAY_LEN(numbers); i++) {
		if (numbers[i] == SIGHUP && sigaction(SIGHUP, NULL, &old) == 0 &&
		    old.sa_handler == SIG_IGN)
			continue; /* started by nohup(1) */
		uv_signal_init(&d->loop, &d->signals[i]);
		d->signals[i].data = d;
		d->n_signals++;
		uv_signal_start(&d->signals[i], on_signal, numbers[i]);
		sigaddset(&caught, numbers[i]);
	}
	pthread_sigmask(SIG_UNBLOCK, &caught, NULL);
}

static int build(struct daemon *d, struct err *e)
{
	const struct store_options so = store_options(d);
	int r = d->opt->no_mount ? 0 : mountpoint_find(d->opt, &d->mountpoint, e);

	process_notify(PROCESS_STARTS);
	if (r == 0 && d->mountpoint.path)
		r = folders_check_apart(d->mountpoint.path, d->config->folder, d->data_folder,
					d->raft_folder, e);
	if (r == 0) /* before threads exist */
		r = spare_recover(&d->spare, d->config->folder, &so, e);
	if (r == 0)
		r = open_loop(d, e);
	if (r == 0)
		r = open_store(d, e);
	if (r == 0)
		r = set_pins_aside(d, e);
	if (r == 0)
		r = build_cluster(d, e);
	if (r == 0)
		r = build_network(d, e);
	if (r == 0 && can_join(d))
		r = brought_start(&d->brought, d->cluster, e);
	/* The mount and HTTP show each other's problems: both exist before either runs. */
	if (r == 0) {
		catch_signals(d);
		r = build_mount(d, e);
	}
	if (r == 0 && daemon_has_idle_changes(d))
		unstored_report(d->data_folder, d->cluster);
	if (r == 0)
		r = build_http(d, e);
	if (r == 0)
		r = fs_start(d->fs, e);
	if (r < 0)
		return r;
	watch_mount(d);
	return uv_timer_start(&d->tick, on_tick, 0, TICK_MS);
}

static int lock_folder(struct daemon *d, struct err *e)
{
	char *mountpoint;
	int r;

	mountpoint_wait_for_end(d->config->folder, d->data_folder);
	r = d->no_writing ? lockfile_check(d->config->folder, e)
			  : lockfile_take(d->config->folder, &d->lock, e);
	mountpoint = r == -EBUSY ? mountpoint_in_use(d->data_folder) : NULL;
	if (mountpoint) {
		size_t n = strlen(e->msg);

		snprintf(e->msg + n, sizeof(e->msg) - n, " (mounted at %s)", mountpoint);
	}
	free(mountpoint);
	return r;
}

static void start_welcome(struct daemon *d, void (*answered)(void *arg), void *arg)
{
	const struct welcome_options options = {
		.loop = &d->loop,
		.config = d->config,
		.cluster = d->cluster,
		.network = d->network,
		.fs = d->fs,
		.brought = &d->brought,
		.mountpoint = d->mountpoint.path,
		.bootstrap = &d->bootstrap,
		.answered = answered,
		.arg = arg,
	};

	welcome_start(&d->welcome, &options);
}

int daemon_code_of(int r)
{
	switch (r) {
	case 0:
		return EXIT_OK;
	case -EINVAL:
		return EXIT_CONFIG;
	case -EBUSY:
		return EXIT_LOCKED;
	default:
		return EXIT_RUNTIME;
	}
}

int daemon_run(const struct options *o, void (*ready)(void *arg), void *arg, struct err *e)
{
	struct daemon d = { .opt = o, .lock = { .fd = -1 }, .mounts = -1 };
	const struct fs_options fo = { .fuse_options = (const char *)o->fuse.data };
	int r = fs_check_options(&fo, e), code;

	if (r < 0)
		return EXIT_USAGE;
	r = load_config(&d, e);
	if (r == 0)
		r = check_writing(&d, e);
	code = r == -EINVAL ? EXIT_CONFIG : EXIT_RUNTIME;
	if (r == 0) {
		r = lock_folder(&d, e);
		code = r == -EBUSY ? EXIT_LOCKED : EXIT_RUNTIME;
	}
	if (r == 0) {
		first_start_check_kubo(o, d.config);
		r = build(&d, e);
		code = r == -EINVAL ? EXIT_USAGE : EXIT_RUNTIME;
	}
	if (r == 0) {
		code = EXIT_OK;
		log_info("pinfs %s, peer %s (%s), %s%s", PINFS_VERSION, d.config->cluster.peername,
			 d.consensus->ops->name,
			 d.mountpoint.path ? "mounted at " : "without a mount",
			 d.mountpoint.path ? d.mountpoint.path : "");
		process_notify("READY=1");
		start_welcome(&d, ready, arg);
		uv_run(&d.loop, UV_RUN_DEFAULT);
	}
	daemon_close(&d);
	return d.failed ? EXIT_RUNTIME : code;
}
