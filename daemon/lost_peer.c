#include "daemon/lost_peer.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster/context/options.h"
#include "cluster/safety/complete.h"
#include "daemon/repo_dump.h"
#include "util/clock.h"
#include "util/duration.h"
#include "util/program.h"
#include "util/quote.h"
#include "util/rfc3339.h"

#define LOG_AREA "daemon"
#include "util/log.h"

#define DUMP_PATTERN REPO_DUMP_PREFIX "*" REPO_DUMP_SUFFIX
#define DAY_S (INT64_C(24) * 3600)
/* These options keep what the user has pinned since the start, and replace the allocations to the
 * lost peer. */
#define IMPORT_OPTIONS "{\"import\":{\"method\":\"merge\",\"allocations\":[]}}"

/* The dumps in the repository. */
struct dumps {
	size_t n;
	char newest[NAME_MAX + 1];
	int64_t newest_ns; /* The time of the last change in the newest dump. */
};

static int note_dump(void *arg, int folder, const char *name)
{
	struct dumps *dumps = arg;
	struct stat st;
	int64_t changed_ns;

	if (fnmatch(DUMP_PATTERN, name, 0) != 0)
		return 0;
	if (fstatat(folder, name, &st, 0) < 0)
		return path_error_is_absence(-errno) ? 0 : -errno;
	changed_ns = clock_ns_of(st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
	if (dumps->n++ == 0 || changed_ns > dumps->newest_ns) {
		snprintf(dumps->newest, sizeof(dumps->newest), "%s", name);
		dumps->newest_ns = changed_ns;
	}
	return 0;
}

static void format_age(int64_t seconds, char out[DURATION_TEXT_MAX])
{
	if (seconds >= 2 * DAY_S)
		snprintf(out, DURATION_TEXT_MAX, "%lld days", (long long)(seconds / DAY_S));
	else
		duration_format(seconds > 0 ? seconds * DURATION_S : 0, out);
}

static void log_advice(const struct cluster *cluster, const char *repository,
		       const struct dumps *dumps, const char *mountpoint)
{
	const struct path file = path_in(repository, dumps->newest);
	const struct path import = path_in(mountpoint ? mountpoint : "MOUNTPOINT", "state/import");
	char time[RFC3339_LEN + 1] = "", age[DURATION_TEXT_MAX];
	char from[QUOTE_WORD_MAX], to[QUOTE_WORD_MAX];

	rfc3339_format(dumps->newest_ns / NS_PER_S, time);
	format_age(clock_now_s() - dumps->newest_ns / NS_PER_S, age);
	log_warn("this peer has no pins, but Kubo's repository has the pins and folders of an "
		 "earlier peer in %s. Their last change was %s ago, at %s",
		 file.s, age, time);
	if (dumps->n > 1)
		log_warn(
		    "that is the newest of %zu dumps. To list them, run: ls -lt %s/" DUMP_PATTERN,
		    dumps->n, quote_shell(repository, from, sizeof(from)));
	if (cluster_store_missing(cluster))
		log_warn(
		    "if the data disk of this peer is only not mounted, do not import the dump: "
		    "stop pinfs, mount the disk, and start again");
	log_warn("if other machines of the cluster still run, do not import the dump, because it "
		 "would set them back. Stop pinfs, and join again with an invitation from their "
		 "peers/invite: %s --join INVITATION",
		 program_command());
	log_warn("otherwise, import the dump while pinfs runs%s: sed '1i " IMPORT_OPTIONS
		 "' %s > %s",
		 mountpoint ? "" : " with a mount", quote_shell(file.s, from, sizeof(from)),
		 quote_shell(import.s, to, sizeof(to)));
}

void lost_peer_advise(const struct cluster *cluster, const char *mountpoint)
{
	struct store *store = cluster_store(cluster);
	char own[REPO_DUMP_NAME_MAX];
	struct dumps dumps = { 0 };
	struct store_info info;
	struct path repository;
	int r;

	if (store_info_read(store, &info) < 0 || info.pins > 0 ||
	    !repo_dump_folder(cluster_options(cluster)->kubo_config, &repository) ||
	    (repo_dump_name(store, own) == 0 && path_has(repository.s, own)))
		return;
	r = path_list(repository.s, note_dump, &dumps);
	if (r < 0 && !path_error_is_absence(r))
		log_warn(
		    "cannot search %s for the dump of an earlier peer: %s. Check the folder and "
		    "its disk",
		    repository.s, strerror(-r));
	else if (dumps.n > 0)
		log_advice(cluster, repository.s, &dumps, mountpoint);
}
