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

void import_move(struct import *import, enum import_phase next)
{
	assert(transitions[import->phase] & (1u << next));
	import->phase = next;
}

bool import_is_final(const struct import *import)
{
	return transitions[import->phase] == 0;
}

/* ---- the result ---- */

void import_publish(struct import *import)
{
	struct cluster *cluster = import->cluster;

	import->result.bytes = import->received;
	import->result.lines = import->reader.pos.line - (import->reader.pos.column == 1);
	import->result.pins = import->reader.objects;
	import->result.unknown_keys = import->reader.unknown_keys;
	import->result.defaulted = import->reader.defaulted;
	import->result.indirect = import->reader.indirect;
	import->result.unpinned = import->reader.unpinned;
	import->result.listed = import->reader.listed;
	pthread_mutex_lock(&cluster->lock);
	cluster->imports->results[import->check] = import->result;
	pthread_mutex_unlock(&cluster->lock);
}

/* Remembers a failure that no program has seen, or forgets it after a success. */
static void note_silent(struct import *import, int status)
{
	struct import_result *silent = import->cluster->imports->silent;

	pthread_mutex_lock(&import->cluster->lock);
	if (status < 0 && import->silent)
		silent[import->check] = import->result;
	for (int i = import->check; status == 0 && i < 2; i++) /* an import is also a check */
		silent[i].status = IMPORT_STATUS_NONE;
	pthread_mutex_unlock(&import->cluster->lock);
}

void import_resolve(struct import *import, int status, const char *reason)
{
	if (import_is_final(import))
		return;
	import_move(import, import->error.code < 0 ? IMPORT_PHASE_INVALID : IMPORT_PHASE_ENDED);
	import->result.status = status < 0 ? IMPORT_STATUS_FAILED : IMPORT_STATUS_DONE;
	if (status < 0) { /* the reason may quote the dump, which can have any bytes */
		size_t max = sizeof(import->result.error) - 1;

		import->result
		    .error[utf8_clean(reason, strlen(reason), import->result.error, max)] = '\0';
	}
	import->result.ended_ns = clock_now_ns();
	import_publish(import);
	note_silent(import, status);
}

/* ---- invariants ---- */

static bool result_matches_phase(const struct import *import)
{
	const struct import_result *result = &import->result;

	if (result->status == IMPORT_STATUS_DONE)
		return import->phase == IMPORT_PHASE_ENDED && result->ended_ns != 0;
	if (import_is_final(import))
		return result->status == IMPORT_STATUS_FAILED && result->ended_ns != 0;
	return result->ended_ns == 0;
}

static bool runs_exclusively(const struct import *import)
{
	struct cluster *cluster = import->cluster;
	bool has_slot;

	pthread_mutex_lock(&cluster->lock);
	has_slot = cluster->imports->running[import->check] == import;
	pthread_mutex_unlock(&cluster->lock);
	return has_slot && (import->check || cluster_importing(cluster));
}

const char *import_check_invariants(const struct import *import)
{
	const struct import_result *result = &import->result;
	const struct import_preserved *preserved = &import->preserved;
	const bool is_invalid = import->phase == IMPORT_PHASE_INVALID;
	const bool is_running = import->phase == IMPORT_PHASE_RUNNING;
	const bool may_have_committed =
	    !import->check && (is_running || import->phase == IMPORT_PHASE_ENDED);
	struct stat spool;

	if (is_invalid != (import->error.code < 0))
		return "1: the input error does not match the phase";
	if (!result_matches_phase(import))
		return "2: the result does not match the phase";
	if (!is_invalid &&
	    (fstat(import->fd, &spool) < 0 || (uint64_t)spool.st_size != import->received))
		return "3: the spool file does not have the received bytes";
	if (is_running && !runs_exclusively(import))
		return "4: the import runs without excluding other changes";
	if (!may_have_committed && (import->is_state || result->backup[0]))
		return "5: a check, or an import that has not run, has had an effect";
	if (!import->check && result->status == IMPORT_STATUS_DONE &&
	    result->counts.changed + result->counts.removed > 0 && !result->backup[0])
		return "6: pins were changed or removed without a backup";
	if (preserved->missing > preserved->cids.n || result->displaced > preserved->cids.n)
		return "7: a folder that the dump lacks or displaces is not preserved";
	return NULL;
}
