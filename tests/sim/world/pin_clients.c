#include "tests/sim/world/pin_clients.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/import/import.h"
#include "cluster/pins/change.h"
#include "daemon/daemon_internal.h"
#include "fs/ops/pins.h"
#include "store/pinset.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/pin_history.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"

#define CLIENTS_PER_MACHINE 2
#define SHARED_KEYS 3 /* Each higher key is pinned once, so no later change hides its loss. */
#define HURRIED_OPERATIONS_MAX 3
#define HURRIED_PAUSE_MAX (10 * MILLISECOND)
#define PAUSE_MAX (6 * SECOND)
#define IMPORT_ONE_IN 60

/* How long the mount lets a program wait. An unlink holds the kernel's lock of the folder. */
#define WRITE_TIME_MAX (30 * SECOND)
#define UNLINK_TIME_MAX (1700 * MILLISECOND)
/* A signal interrupts one of so many programs. */
#define INTERRUPT_ONE_IN 12
#define INTERRUPT_TIME_MAX (20 * MILLISECOND)

#define NO_OPERATION 0

struct client {
	char name[32];
	struct machine *machine;
	struct daemon *daemon;
	unsigned n_hurried; /* the operations that it has yet to do without a pause */
	unsigned n_successes;
	bool is_waiting, must_stop;
};

/* A posted request. It lives until the request has ended, even if its client has given up. */
struct posted {
	struct client *client;
	int operation; /* what the result is recorded for, or NO_OPERATION */
	bool has_ended, is_abandoned;
	int status;
};

static struct client clients[MACHINES_MAX][CLIENTS_PER_MACHINE];
static unsigned n_keys = SHARED_KEYS;
static bool allows_imports;

#define each_client(each, machine)                                                                 \
	for (struct client *each = clients[(machine)->index];                                      \
	     (each) < clients[(machine)->index] + CLIENTS_PER_MACHINE; (each)++)

/* Waits as fiber_wait does, but for ever if the peer is about to end. */
static void wait_until(struct client *client, const void *object, int64_t deadline)
{
	client->is_waiting = true;
	fiber_wait(object, deadline);
	while (client->must_stop || !peer_of(client->machine) || client->daemon->stopping)
		fiber_wait(client, NEVER);
	client->is_waiting = false;
}

/* ---- pins ---- */

static struct cid cid_of_text(const char *text)
{
	struct cid cid;

	cid_of_block(CODEC_RAW, text, strlen(text), &cid);
	return cid;
}

static struct cid cid_of_key(unsigned key)
{
	char text[32];

	snprintf(text, sizeof(text), "key %u", key);
	return cid_of_text(text);
}

/* Returns the name of the pin in the store of this peer, or NO_PIN. */
static int look_up(const struct daemon *daemon, unsigned key)
{
	const struct cid cid = cid_of_key(key);
	struct store_txn *txn;
	struct pin_row row;
	struct pin pin;
	char name[32];
	int r;

	pin_init(&pin);
	need(store_read(daemon->store, &txn) == 0);
	r = pinset_find(txn, &cid, &row);
	need(r == -ENOENT || (r == 0 && pinset_decode(&row, &pin, NULL) == 0));
	snprintf(name, sizeof(name), "%.*s", (int)pin.name.n, r == 0 ? pin.name.p : "");
	pin_deinit(&pin);
	store_read_end(txn);
	return r == 0 ? (int)strtol(name, NULL, 10) : NO_PIN;
}

/* ---- requests ---- */

static struct cluster_request *pin_request(const struct cid *cid, int name)
{
	struct cluster_request *rq = cluster_change_new(1);
	char document[32];

	snprintf(document, sizeof(document), "{\"name\":\"%d\"}\n", name);
	need(rq && document_parse(cid, document, strlen(document), &rq->items[0], NULL) == 0);
	return rq;
}

/* The peer answers a request when it ends, so also while it shuts down. */
static void on_request_ended(struct cluster_request *rq, int status)
{
	struct posted *posted = rq->arg;

	if (posted->is_abandoned) {
		cluster_request_free(rq);
		free(posted);
		return;
	}
	posted->has_ended = true;
	posted->status = status;
	posted->client->n_successes += status == 0;
	if (posted->operation != NO_OPERATION && status == 0)
		history_succeed(posted->operation);
	else if (posted->operation != NO_OPERATION)
		history_fail(posted->operation, status);
	fibers_wake(posted);
}

/* Posts and frees @rq, and records its result for @operation. Returns whether it has succeeded. */
static bool run_request(struct client *client, struct cluster_request *rq, int operation,
			int64_t time_max)
{
	struct posted *posted = allocate(sizeof(*posted));
	bool has_succeeded, is_cancelled = false;

	need(rq);
	*posted = (struct posted){ .client = client, .operation = operation };
	rq->done = on_request_ended;
	rq->arg = posted;
	if (one_in(DICE_PLAN, INTERRUPT_ONE_IN))
		time_max = roll_between(DICE_PLAN, 0, INTERRUPT_TIME_MAX);
	cluster_post(client->daemon->cluster, rq);
	wait_until(client, posted, posted->has_ended ? 0 : time_running() + time_max);
	if (!posted->has_ended)
		is_cancelled = cluster_request_cancel(rq);
	if (posted->has_ended) {
		has_succeeded = posted->status == 0;
		cluster_request_free(rq);
		free(posted);
		return has_succeeded;
	}
	posted->is_abandoned = true;
	if (operation != NO_OPERATION)
		history_fail(operation, is_cancelled ? -EINTR : -ETIMEDOUT);
	return false;
}

/* ---- operations ---- */

/* As with open(2), the pinset of this peer decides whether the write creates or edits a pin. */
static void write_pin(struct client *client, unsigned key)
{
	const struct cid cid = cid_of_key(key);
	const bool exists = look_up(client->daemon, key) != NO_PIN;
	const int operation =
	    history_call(client->name, exists ? OPERATION_EDIT : OPERATION_PIN, key);
	struct cluster_request *rq = pin_request(&cid, operation);

	rq->items[0].replaces = exists;
	run_request(client, rq, operation, WRITE_TIME_MAX);
}

/* The mount posts an unpin only if this peer has the pin. The REST API always posts it, and so does
 * this client, because "not pinned" must then be true for the whole cluster. */
static void unpin(struct client *client, unsigned key)
{
	struct cluster_request *rq = cluster_change_new(1);

	need(rq);
	rq->items[0].unpin = true;
	rq->items[0].pin.cid = cid_of_key(key);
	run_request(client, rq, history_call(client->name, OPERATION_UNPIN, key), UNLINK_TIME_MAX);
}

/* The pinset of a peer may be outdated. So the client changes a pin of its own, and returns whether
 * that has succeeded: then the peer has applied all earlier changes. If not, @operation fails. */
static bool catch_up(struct client *client, int operation)
{
	const struct cid cid = cid_of_text(client->name);

	if (run_request(client, pin_request(&cid, operation), NO_OPERATION, WRITE_TIME_MAX))
		return true;
	history_fail(operation, -EAGAIN);
	return false;
}

static void read_pin(struct client *client, unsigned key)
{
	const int operation = history_call(client->name, OPERATION_READ, key);

	if (catch_up(client, operation))
		history_find(operation, look_up(client->daemon, key));
}

static void import_pin(struct client *client, unsigned key)
{
	const int operation = history_call(client->name, OPERATION_IMPORT, key);
	const struct cid cid = cid_of_key(key);
	struct import *import = NULL;
	struct err e = { 0 };
	char dump[CID_TEXT_MAX + 64];
	int r;

	if (!catch_up(client, operation))
		return;
	snprintf(dump, sizeof(dump), "{\"cid\":\"%s\",\"name\":\"%d\"}\n", cid_text(&cid).s,
		 operation);
	r = cluster_import_begin(client->daemon->cluster, false, &import);
	if (r == 0)
		r = import_feed(import, dump, strlen(dump), &e);
	if (r == 0)
		r = import_finish(import, &e);
	if (r < 0) {
		history_fail(operation, r);
		import_free(import);
		return;
	}
	run_request(client, cluster_import_new(import, false), operation, WRITE_TIME_MAX);
}

static void operate(struct client *client)
{
	const unsigned key = (unsigned)roll(DICE_PLAN, SHARED_KEYS);
	const uint64_t choice = roll(DICE_PLAN, 6);

	if (allows_imports && one_in(DICE_PLAN, IMPORT_ONE_IN))
		import_pin(client, key);
	else if (choice < 2)
		write_pin(client, key);
	else if (choice < 4)
		read_pin(client, key);
	else if (choice == 4)
		unpin(client, key);
	else
		write_pin(client, n_keys++);
}

static void *run_client(void *arg)
{
	struct client *client = arg;

	for (;;) {
		if (client->n_hurried == 0)
			wait_until(client, clients,
				   time_running() + roll_between(DICE_PLAN, 0, PAUSE_MAX));
		wait_until(client, NULL,
			   time_running() + roll_between(DICE_PLAN, 0, HURRIED_PAUSE_MAX));
		client->n_hurried -= client->n_hurried > 0;
		operate(client);
	}
	return NULL;
}

/* ---- for the director ---- */

void clients_allow_imports(void)
{
	allows_imports = true;
}

void clients_start(struct machine *machine)
{
	unsigned number = 0;

	each_client (client, machine) {
		*client = (struct client){ .machine = machine,
					   .daemon = peer_of(machine),
					   .is_waiting = true };
		snprintf(client->name, sizeof(client->name), "%s %u", machine->name, ++number);
		fiber_start(machine, run_client, client);
	}
}

void clients_stop(const struct machine *machine)
{
	each_client (client, machine) {
		client->must_stop = true;
		while (!client->is_waiting)
			fiber_sleep(MILLISECOND);
	}
}

void clients_hurry(void)
{
	each_machine (machine)
		each_client (client, machine)
			client->n_hurried = (unsigned)roll(DICE_PLAN, HURRIED_OPERATIONS_MAX) + 1;
	fibers_wake(clients);
}

unsigned clients_count_successes(const struct machine *machine)
{
	unsigned n = 0;

	each_client (client, machine)
		n += client->n_successes;
	return n;
}

static int read_all(struct daemon *daemon, void *arg)
{
	for (unsigned key = 0; key < n_keys; key++) {
		const int operation = history_call("the judge", OPERATION_READ, key);

		history_find(operation, look_up(daemon, key));
	}
	return 0;
}

void clients_check(struct machine *machine)
{
	need(peer_call(machine, read_all, NULL) == 0);
	history_check(n_keys);
}
