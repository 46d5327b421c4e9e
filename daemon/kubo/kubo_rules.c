#include "daemon/kubo/kubo_rules.h"

#include <string.h>

#include "ipfs/kubo_version.h"

/* Source: systemd's UIDS-GIDS.md. The range is that of services with DynamicUser=. */
#define FIRST_PERSON_UID 1000
#define FIRST_DYNAMIC_UID 61184
#define LAST_DYNAMIC_UID 65519

bool kubo_rules_is_other_person(uid_t owner, uid_t self)
{
	return owner != KUBO_NO_OWNER && owner != self && owner >= FIRST_PERSON_UID &&
	       (owner < FIRST_DYNAMIC_UID || owner > LAST_DYNAMIC_UID);
}

static bool has_id(const struct kubo_known *known, const char *id)
{
	return known->id[0] && strcmp(known->id, id) == 0;
}

static bool becomes_home(const struct kubo_known *home, const struct kubo_sighting *sighting)
{
	if (!home->id[0])
		return !sighting->is_borrowed || sighting->has_pins;
	return sighting->is_filled &&
	       (!sighting->is_borrowed || sighting->kubo.owner == home->owner);
}

/* A start without pinfs-kubo or without IPFS_PATH knows less about the same Kubo. */
static void refresh(struct kubo_known *known, const struct kubo_known *seen)
{
	if (seen->owner != KUBO_NO_OWNER)
		known->owner = seen->owner;
	if (seen->repository.s[0] && strcmp(seen->repository.s, known->repository.s) != 0) {
		known->repository = seen->repository;
		known->is_managed = false;
	}
	known->is_managed |= seen->is_managed;
	if (seen->repository.s[0])
		known->has_socket = seen->has_socket;
}

void kubo_rules_remember(struct kubo_memory *memory, const struct kubo_sighting *sighting)
{
	const bool is_home = has_id(&memory->home, sighting->kubo.id);

	if (!has_id(&memory->latest, sighting->kubo.id)) {
		memory->latest = is_home ? memory->home : sighting->kubo;
		memory->since_ms = sighting->since_ms;
		memcpy(memory->replaced, memory->home.id, sizeof(memory->replaced));
		if (is_home)
			memory->replaced[0] = '\0';
	}
	refresh(&memory->latest, &sighting->kubo);
	if (is_home || becomes_home(&memory->home, sighting))
		memory->home = memory->latest;
}

static bool was_at(const struct kubo_known *known, const struct kubo_repository *repository)
{
	return known->repository.s[0] && strcmp(known->repository.s, repository->path.s) == 0;
}

/* Another repository at the same path is a replacement by the user. If one of pinfs-kubo is
 * missing, kubo_rules_obstacle prevents a new one. */
static bool is_place_of(const struct kubo_known *known, const struct kubo_repository *repository)
{
	return has_id(known, repository->id) ||
	       (was_at(known, repository) && (repository->exists || known->is_managed));
}

bool kubo_rules_must_wait(const struct kubo_memory *memory,
			  const struct kubo_repository *repository)
{
	return memory->home.id[0] && !is_place_of(&memory->home, repository) &&
	       !is_place_of(&memory->latest, repository);
}

bool kubo_rules_lacks_disk(const struct kubo_memory *memory,
			   const struct kubo_repository *repository)
{
	return !repository->exists &&
	       (was_at(&memory->home, repository) || was_at(&memory->latest, repository) ||
		(repository->is_dangling && !memory->home.id[0]));
}

bool kubo_rules_is_stranger(const struct kubo_known *home, uid_t owner, uid_t self)
{
	return kubo_rules_is_other_person(owner, self) && !(home->id[0] && home->owner == owner);
}

bool kubo_rules_wants_own(const struct kubo_situation *situation)
{
	return !situation->is_named && (situation->is_default || situation->repository.is_own);
}

bool kubo_rules_avoids_port(const struct kubo_situation *situation)
{
	return kubo_rules_wants_own(situation) &&
	       kubo_rules_is_stranger(&situation->memory.home, situation->owner, situation->self);
}

enum kubo_choice kubo_rules_choose(const struct kubo_situation *situation)
{
	if (!situation->is_local || (situation->answers && !kubo_rules_avoids_port(situation)))
		return KUBO_USE_CONFIGURED;
	if (kubo_rules_must_wait(&situation->memory, &situation->repository) ||
	    (situation->memory_error < 0 && !situation->repository.exists))
		return KUBO_WAIT;
	return situation->repository.runs ? KUBO_USE_RUNNING : KUBO_START;
}

bool kubo_rules_starts_with_peer(const struct kubo_situation *situation)
{
	return kubo_rules_choose(situation) == KUBO_START &&
	       !kubo_rules_lacks_disk(&situation->memory, &situation->repository);
}

bool kubo_rules_is_of_peer(const struct kubo_situation *situation, const char *id)
{
	const struct kubo_repository *repository = &situation->repository;

	if (id[0])
		return strcmp(id, repository->id) == 0;
	return situation->is_local && !kubo_rules_must_wait(&situation->memory, repository);
}

bool kubo_rules_uses_socket(const struct kubo_access *access)
{
	const struct kubo_repository *repository = &access->repository;
	const struct kubo_memory *memory = &access->memory;

	if (access->is_address_chosen)
		return false;
	if (!repository->exists)
		return was_at(&memory->latest, repository)
			   ? memory->latest.has_socket
			   : was_at(&memory->home, repository) && memory->home.has_socket;
	return repository->socket[0] && !kubo_rules_must_wait(memory, repository) &&
	       (access->owner_only || repository->runs || memory->home.id[0]);
}

enum kubo_opening kubo_rules_opening(const struct kubo_access *access)
{
	const struct kubo_repository *repository = &access->repository;

	if (!access->owner_only)
		return KUBO_OPEN_BY_SETTING;
	if (access->is_address_chosen)
		return KUBO_OPEN_BY_ADDRESS;
	if ((repository->exists && !repository->is_own) ||
	    kubo_rules_must_wait(&access->memory, repository))
		return KUBO_OPEN_OF_USER;
	if (kubo_rules_lacks_disk(&access->memory, repository) && !kubo_rules_uses_socket(access))
		return KUBO_OPEN_WITHOUT_DISK;
	if (access->socket_error < 0)
		return KUBO_OPEN_WITHOUT_SOCKETS;
	if (access->is_requested && repository->is_at_former_api)
		return KUBO_CLOSED;
	if (repository->exists && !repository->socket[0] &&
	    (repository->has_left_socket || !access->has_usual_port))
		return KUBO_OPEN_BY_EDIT;
	return KUBO_CLOSED;
}

bool kubo_rules_places_socket(const struct kubo_access *access, bool peer_runs)
{
	const bool may_close = kubo_rules_opening(access) == KUBO_CLOSED;

	if (!peer_runs)
		return may_close;
	if (access->is_awaited)
		return may_close || access->repository.socket[0];
	return may_close && kubo_rules_uses_socket(access);
}

enum kubo_obstacle kubo_rules_obstacle(const struct kubo_repository *repository, bool was_used,
				       const struct kubo_program *program)
{
	if (!repository->exists && (was_used || repository->is_dangling))
		return KUBO_REPOSITORY_MISSING;
	if (!repository->exists && kubo_version_is_before(program->version, KUBO_VERSION_AUTOCONF))
		return KUBO_CANNOT_CREATE;
	if (repository->version == 0 || program->repository_version == 0)
		return KUBO_NO_OBSTACLE;
	if (repository->version > program->repository_version)
		return KUBO_REPOSITORY_TOO_NEW;
	if (repository->version < program->repository_version && !repository->is_own)
		return KUBO_NEEDS_MIGRATION;
	return KUBO_NO_OBSTACLE;
}

enum kubo_cure kubo_rules_cure(const struct kubo_ailment *ailment)
{
	if (ailment->fault == KUBO_FAULT_CORRUPT && ailment->is_own && ailment->has_pinset)
		return KUBO_REBUILD;
	return ailment->fault == KUBO_FAULT_STUCK && ailment->is_up ? KUBO_RESTART : KUBO_NO_CURE;
}
