#include "tests/sim/world/memory.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/context/context.h"
#include "content/actors.h"
#include "daemon/daemon_internal.h"
#include "net/host/host_internal.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"

static struct memory {
	struct actors *actors; /* the actors of the running process */
	struct stamp *saved;   /* actors.begun, or NULL */
	bool was_unconnected;  /* The session of @saved had no connection. */
} memories[MACHINES_MAX];

ORIGINAL("actors_init",
	 void original_actors_init(struct actors *actors, const char *folder, const char *host,
				   actors_session_fn find_session, void *arg));

WRAP("actors_init",
     void wrapped_actors_init(struct actors *actors, const char *folder, const char *host,
			      actors_session_fn find_session, void *arg))
{
	memories[fiber_machine()->index].actors = actors;
	original_actors_init(actors, folder, host, find_session, arg);
}

static struct stamp *copy_actors(const struct stamp *begun)
{
	const size_t size = ACTORS_SLOTS * sizeof(*begun);

	return begun ? memcpy(allocate(size), begun, size) : NULL;
}

/* Returns NULL unless the peer runs and has its network. */
static struct session *session_of(const struct daemon *daemon)
{
	return daemon && daemon->cluster->host ? &daemon->cluster->host->session : NULL;
}

void memory_save(const struct machine *machine)
{
	struct memory *memory = &memories[machine->index];
	const struct session *session = session_of(peer_of(machine));
	const bool has_actors = session && memory->actors->session == session->number;

	free(memory->saved);
	memory->saved = has_actors ? copy_actors(memory->actors->begun) : NULL;
	memory->was_unconnected = memory->saved && session->state == SESSION_UNCONNECTED;
}

bool memory_has_unconnected_actor(const struct machine *machine)
{
	return memories[machine->index].was_unconnected;
}

/* The actors belong to the present session. If that had a connection, the connection is gone. */
void memory_restore(struct machine *machine)
{
	const struct memory *memory = &memories[machine->index];
	struct session *session = session_of(peer_of(machine));

	if (!memory->saved || !session || session->number > 0) /* A version has been quicker. */
		return;
	memory->actors->begun = copy_actors(memory->saved);
	memory->actors->session = ++session->number;
	session->state = memory->was_unconnected ? SESSION_UNCONNECTED : SESSION_ENDED;
}
