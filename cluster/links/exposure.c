#include "cluster/links/exposure.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "cluster/context/context.h"
#include "ipfs/kubo_disk.h"
#include "tracker/kubo.h"
#include "util/program.h"

#define LOG_AREA "privacy"
#include "util/log.h"

struct exposure {
	/* It is held while the facts are read and judged, and while Kubo is being opened. */
	pthread_mutex_t lock;
	struct privacy_facts facts;
	/* These two let exposure_admit pass without the lock. */
	_Atomic enum privacy_verdict verdict;
	atomic_bool has_files;
	bool is_logged; /* The log has the present refusals. Only the loop's thread uses it. */
};

/* ---- the facts ---- */

static enum privacy_mode read_mode(const char *folder)
{
	struct buf text = BUF_INIT(0);
	enum privacy_mode mode = PRIVACY_UNSAID;

	if (path_read(path_in(folder, PRIVACY_FILE).s, PRIVACY_FILE_MAX, &text, NULL) == 0)
		mode = privacy_stored_mode(&text);
	buf_deinit(&text);
	return mode;
}

struct privacy_facts exposure_read(const char *folder, const struct cluster_config *config,
				   const struct kubo_config *kubo)
{
	struct privacy_facts facts = { .stored = read_mode(folder),
				       .chose_public = path_has(folder, EXPOSURE_CHOICE_FILE) };
	struct swarm_key key, derived = { .state = SWARM_KEY_UNKNOWN };
	struct path repository;
	const enum kubo_disk disk = kubo_disk_find(kubo, &repository);

	if (disk == KUBO_DISK_NONE)
		return facts;
	if (config->has_secret)
		derived = swarm_key_of_secret(config->secret);
	key = swarm_key_read(repository.s, kubo_disk_started_ns(&repository));
	facts.key = key.state;
	facts.runs = disk == KUBO_DISK_RUNNING;
	facts.key_follows_mode =
	    kubo_disk_is_own(&repository) && !privacy_keys_differ(&key, &derived);
	return facts;
}

/* The caller holds the lock. A peer without Kubo gives nothing to one. */
static enum privacy_verdict judge(const struct cluster *cluster)
{
	const struct cluster_options *opt = &cluster->opt;
	struct exposure *exposure = cluster->exposure;
	const enum privacy_addresses addresses = exposure->facts.addresses;

	if (!opt->kubo || !opt->kubo_config || !opt->config_folder)
		return PRIVACY_ALLOWED;
	exposure->facts = exposure_read(opt->config_folder, opt->config, opt->kubo_config);
	exposure->facts.addresses = addresses;
	exposure->facts.has_files = exposure->has_files;
	exposure->verdict = privacy_judge(&exposure->facts);
	return exposure->verdict;
}

/* ---- any thread ---- */

int exposure_explain(enum privacy_verdict verdict, struct err *e)
{
	if (verdict == PRIVACY_EXPOSED)
		return err_set(
		    e, -EROFS,
		    "files/ takes no new content, because Kubo is not private, so other "
		    "IPFS nodes could read it; to make Kubo private, run: %s; to publish "
		    "your files instead, run: %s",
		    program_private_command(), program_public_command());
	if (verdict == PRIVACY_UNCHECKED)
		return err_set(
		    e, -EROFS,
		    "files/ takes no content yet, because pinfs has not seen whether Kubo "
		    "is private; start your Kubo, or a new private one with: %s",
		    program_kubo_command());
	return 0;
}

/* A refusal reads the facts again, so that a write can follow the user's choice at once. */
int exposure_admit(struct cluster *cluster, struct err *e)
{
	struct exposure *exposure = cluster->exposure;
	enum privacy_verdict verdict;

	if (exposure->has_files && exposure->verdict == PRIVACY_ALLOWED)
		return 0;
	pthread_mutex_lock(&exposure->lock);
	verdict = judge(cluster);
	if (verdict == PRIVACY_ALLOWED)
		exposure->has_files = true;
	pthread_mutex_unlock(&exposure->lock);
	return exposure_explain(verdict, e);
}

void exposure_note_files(struct cluster *cluster)
{
	cluster->exposure->has_files = true;
}

enum privacy_verdict exposure_verdict(const struct cluster *cluster)
{
	return cluster->exposure->verdict;
}

/* ---- loop's thread ---- */

int exposure_new(struct cluster *cluster)
{
	struct exposure *exposure = cluster->exposure = calloc(1, sizeof(*exposure));

	if (!exposure)
		return -ENOMEM;
	pthread_mutex_init(&exposure->lock, NULL);
	/* Under ./run, the start prints the choice itself. */
	exposure->is_logged = judge(cluster) == PRIVACY_EXPOSED && program_started_by_run();
	return 0;
}

void exposure_tick(struct cluster *cluster)
{
	struct exposure *exposure = cluster->exposure;
	enum privacy_verdict verdict;
	struct tracker_kubo kubo;
	struct err refusal;

	if (!cluster->tracker)
		return;
	tracker_kubo(cluster->tracker, &kubo);
	pthread_mutex_lock(&exposure->lock);
	if (kubo.up)
		exposure->facts.addresses = swarm_key_is_excluded_by(kubo.addresses)
						? PRIVACY_ADDRESSES_EXCLUDE_KEY
						: PRIVACY_ADDRESSES_ALLOW_KEY;
	verdict = judge(cluster);
	pthread_mutex_unlock(&exposure->lock);
	if (verdict == PRIVACY_EXPOSED && !exposure->is_logged) {
		exposure_explain(verdict, &refusal);
		log_info("%s", refusal.msg);
	}
	exposure->is_logged = verdict == PRIVACY_EXPOSED;
}

void exposure_free(struct cluster *cluster)
{
	if (cluster->exposure)
		pthread_mutex_destroy(&cluster->exposure->lock);
	free(cluster->exposure);
}

bool exposure_rests_on_addresses(struct cluster *cluster)
{
	struct exposure *exposure = cluster->exposure;
	bool rests;

	pthread_mutex_lock(&exposure->lock);
	rests = exposure->has_files && exposure->verdict == PRIVACY_EXPOSED &&
		exposure->facts.key == SWARM_KEY_UNKNOWN;
	pthread_mutex_unlock(&exposure->lock);
	return rests;
}

int exposure_open(struct cluster *cluster, bool (*open)(struct cluster *cluster))
{
	struct exposure *exposure = cluster->exposure;
	int r = -EPERM;

	pthread_mutex_lock(&exposure->lock);
	judge(cluster);
	if (!exposure->has_files || privacy_chose_public(&exposure->facts))
		r = open(cluster) ? 0 : -EIO;
	judge(cluster);
	pthread_mutex_unlock(&exposure->lock);
	return r;
}
