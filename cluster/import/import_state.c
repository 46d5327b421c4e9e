/* The phases of an import, the publication of its result, and its invariants. */
#include <assert.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster/import/import_internal.h"
#include "util/clock.h"
#include "util/utf8.h"

/* ---- phases ---- */

#define TO(phase) (1u << IMPORT_PHASE_##phase)

/* An import ends without running if its writer abandons it, or its request is refused. */
static const unsigned transitions[] = {
	[IMPORT_PHASE_RECEIVING] = TO(RECEIVED) | TO(INVALID) | TO(ENDED),
	[IMPORT_PHASE_RECEIVED] = TO(RUNNING) | TO(ENDED),
	[IMPORT_PHASE_RUNNING] = TO(ENDED),
	[IMPORT_PHASE_INVALID] = 0,
	[IMPORT_PHASE_ENDED] = 0,
};

void import_move(struct import *im, enum import_phase next)
{
	assert(transitions[im->phase] & (1u << next));
	im->phase = next;
}

bool import_is_final(const struct import *im)
{
	return transitions[im->phase] == 0;
}

/* ---- the result ---- */

void import_publish(struct import *im)
{
	struct cluster *c = im->cluster;

	im->result.bytes = im->received;
	im->result.lines = im->reader.pos.line - (im->reader.pos.column == 1);
	im->result.pins = im->reader.objects;
	im->result.unknown_keys = im->reader.unknown_keys;
	im->result.defaulted = im->reader.defaulted;
	im->result.indirect = im->reader.indirect;
	im->result.unpinned = im->reader.unpinned;
	im->result.listed = im->reader.listed;
	pthread_mutex_lock(&c->lock);
	c->imports->results[im->check] = im->result;
	pthread_mutex_unlock(&c->lock);
}

static void note_silent(struct import *im, int status)
{
	struct import_result *silent = im->cluster->imports->silent;

	pthread_mutex_lock(&im->cluster->lock);
	if (status < 0 && im->silent)
		silent[im->check] = im->result;
	for (int i = im->check; status == 0 && i < 2; i++) /* an import is also a check */
		silent[i].status = IMPORT_STATUS_NONE;
	pthread_mutex_unlock(&im->cluster->lock);
}

void import_resolve(struct import *im, int status, const char *reason)
{
	if (import_is_final(im))
		return;
	import_move(im, im->error.code < 0 ? IMPORT_PHASE_INVALID : IMPORT_PHASE_ENDED);
	im->result.status = status < 0 ? IMPORT_STATUS_FAILED : IMPORT_STATUS_DONE;
	if (status < 0) { /* the reason may quote the dump, which can have any bytes */
		size_t max = sizeof(im->result.error) - 1;

		im->result.error[utf8_clean(reason, strlen(reason), im->result.error, max)] = '\0';
	}
	im->result.ended_ns = clock_now_ns();
	import_publish(im);
	note_silent(im, status);
}

/* ---- invariants ---- */

static bool result_matches_phase(const struct import *im)
{
	const struct import_result *result = &im->result;

	if (result->status == IMPORT_STATUS_DONE)
		return im->phase == IMPORT_PHASE_ENDED && result->ended_ns != 0;
	if (import_is_final(im))
		return result->status == IMPORT_STATUS_FAILED && result->ended_ns != 0;
	return result->ended_ns == 0;
}

static bool runs_exclusively(const struct import *im)
{
	struct cluster *c = im->cluster;
	bool has_slot;

	pthread_mutex_lock(&c->lock);
	has_slot = c->imports->running[im->check] == im;
	pthread_mutex_unlock(&c->lock);
	return has_slot && (im->check || cluster_importing(c));
}

const char *import_check_invariants(const struct import *im)
{
	const struct import_result *result = &im->result;
	const struct import_folders *folders = &im->folders;
	const bool is_invalid = im->phase == IMPORT_PHASE_INVALID;
	const bool is_running = im->phase == IMPORT_PHASE_RUNNING;
	const bool may_have_committed =
	    !im->check && (is_running || im->phase == IMPORT_PHASE_ENDED);
	struct stat spool;

	if (is_invalid != (im->error.code < 0))
		return "1: the input error does not match the phase";
	if (!result_matches_phase(im))
		return "2: the result does not match the phase";
	if (!is_invalid && (fstat(im->fd, &spool) < 0 || (uint64_t)spool.st_size != im->received))
		return "3: the spool file does not have the received bytes";
	if (is_running && !runs_exclusively(im))
		return "4: the import runs without excluding other changes";
	if (!may_have_committed && (im->is_state || result->backup[0]))
		return "5: a check, or an import that has not run, has had an effect";
	if (!im->check && result->status == IMPORT_STATUS_DONE &&
	    result->counts.changed + result->counts.removed > 0 && !result->backup[0])
		return "6: pins were changed or removed without a backup";
	if (folders->missing > folders->staying.n || result->displaced > folders->staying.n)
		return "7: a folder that the dump lacks or displaces is not preserved";
	return NULL;
}
