#include "tests/sim/world/kubo/wires.h"

#include <errno.h>
#include <string.h>

#include "tests/sim/world/story.h"
#include "tests/sim/world/system/network.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/tally.h"

#define SWARM_PORT 4001
#define READ_BYTES 65536
/* These two times are those of the keepalive of yamux in Kubo. */
#define IDLE_TIME (30 * SECOND)
#define PONG_TIME (10 * SECOND)
#define UNCLAIMED_TIME (5 * SECOND) /* A block is dropped if no command takes it in this time. */

enum message_kind {
	MESSAGE_HELLO,
	MESSAGE_PING,
	MESSAGE_PONG,
	MESSAGE_WANT,
	MESSAGE_BLOCK, /* The bytes of the block follow. */
};

struct message {
	uint32_t kind;
	uint32_t sender; /* the index of its machine */
	uint32_t number; /* counts the messages in this direction */
	struct cid cid;
};

struct want {
	struct list item;
	struct cid cid;
	int64_t arrived; /* NEVER while the block is under way */
};

enum wire_state {
	WIRE_GREETING,
	WIRE_OPEN,
	WIRE_PINGING,
	WIRE_CLOSED, /* Its fiber will free it. */
};

struct wire {
	struct list item;
	const struct node *node;
	const struct node *other; /* An accepted wire learns it from the greeting. */
	struct tcp *tcp;
	enum wire_state state;
	int64_t deadline; /* when an open wire sends a ping, and any other one ends */
	uint32_t n_sent, n_received;
	struct buf input;
	struct list wants;
};

static struct list wires = { &wires, &wires };
static struct tcp *ports[MACHINES_MAX];

static void set_state(struct wire *wire, enum wire_state state, int64_t duration)
{
	wire->state = state;
	wire->deadline = time_running() + duration;
	fibers_wake(wire->tcp);
}

/* ---- messages ---- */

static void send_message(struct wire *wire, enum message_kind kind, const struct cid *cid)
{
	struct message message = { kind, wire->node->machine->index, wire->n_sent++ };

	if (cid)
		cid_copy(&message.cid, cid);
	loopback_write(wire->tcp, &message, sizeof(message));
	if (kind == MESSAGE_BLOCK && blocks_bytes(cid)->len > 0)
		loopback_write(wire->tcp, blocks_bytes(cid)->data, blocks_bytes(cid)->len);
}

static void ping(struct wire *wire)
{
	send_message(wire, MESSAGE_PING, NULL);
	set_state(wire, WIRE_PINGING, PONG_TIME);
}

static void handle(struct wire *wire, const struct message *message)
{
	const struct node *sender = node_of(&machines[message->sender]);

	if (wire->other && wire->other != sender)
		wrong("a tunnel to the Kubo of %s leads to that of %s", wire->other->machine->name,
		      sender->machine->name);
	if (message->kind == MESSAGE_HELLO && !wire->other)
		send_message(wire, MESSAGE_HELLO, NULL);
	else if (message->kind == MESSAGE_HELLO)
		tally(RULE_TUNNEL);
	else if (message->kind == MESSAGE_PING)
		send_message(wire, MESSAGE_PONG, NULL);
	else if (message->kind == MESSAGE_WANT)
		send_message(wire, MESSAGE_BLOCK, &message->cid);
	list_each_entry (struct want, want, &wire->wants, item)
		if (message->kind == MESSAGE_BLOCK && cid_equal(&want->cid, &message->cid))
			want->arrived = time_running();
	wire->other = sender;
	set_state(wire, WIRE_OPEN, IDLE_TIME);
}

static _Noreturn void report_garbage(const struct wire *wire)
{
	wrong("the Kubo of %s gets wrong bytes from a tunnel", wire->node->machine->name);
}

/* Handles the first message of the input. Returns false if that is not complete. */
static bool take_message(struct wire *wire)
{
	static const struct buf nothing;
	struct buf *input = &wire->input;
	const struct buf *body;
	struct message message;

	if (input->len < sizeof(message))
		return false;
	memcpy(&message, input->data, sizeof(message));
	if (message.number != wire->n_received || message.sender >= MACHINES_MAX)
		report_garbage(wire);
	body = message.kind == MESSAGE_BLOCK ? blocks_bytes(&message.cid) : &nothing;
	if (!body)
		report_garbage(wire);
	if (input->len < sizeof(message) + body->len)
		return false;
	if (body->len > 0 && memcmp(input->data + sizeof(message), body->data, body->len) != 0)
		report_garbage(wire);
	input->len -= sizeof(message) + body->len;
	memmove(input->data, input->data + sizeof(message) + body->len, input->len);
	wire->n_received++;
	handle(wire, &message);
	return true;
}

/* ---- the life of a wire ---- */

/* Handles all that has arrived. Returns false if the socket has ended. */
static bool receive(struct wire *wire)
{
	for (;;) {
		ssize_t n;

		need(buf_reserve(&wire->input, READ_BYTES) == 0);
		n = loopback_read(wire->tcp, wire->input.data + wire->input.len, READ_BYTES);
		if (n <= 0)
			return n == -EAGAIN;
		wire->input.len += (size_t)n;
		while (take_message(wire))
			;
	}
}

static void drop_want(struct want *want)
{
	list_del(&want->item);
	free(want);
}

static void *serve(void *arg)
{
	struct wire *wire = arg;

	while (wire->state != WIRE_CLOSED && !wire->node->is_blocked && receive(wire)) {
		if (time_running() < wire->deadline)
			fiber_wait(wire->tcp, wire->deadline);
		else if (wire->state == WIRE_OPEN)
			ping(wire);
		else
			break;
	}
	list_each_entry_safe (struct want, want, &wire->wants, item)
		drop_want(want);
	loopback_close(wire->tcp);
	buf_deinit(&wire->input);
	list_del(&wire->item);
	free(wire);
	return NULL;
}

static struct wire *new_wire(const struct node *node, const struct node *other, struct tcp *tcp)
{
	struct wire *wire = allocate(sizeof(*wire));

	*wire = (struct wire){ .node = node, .other = other, .tcp = tcp };
	list_init(&wire->wants);
	list_add_tail(&wires, &wire->item);
	set_state(wire, WIRE_GREETING, NODE_DIAL_TIME);
	fiber_detach(fiber_start(NULL, serve, wire));
	return wire;
}

static void on_accepted(struct machine *machine, struct tcp *tcp)
{
	new_wire(node_of(machine), NULL, tcp);
}

void wires_start(const struct node *node)
{
	ports[node->machine->index] = loopback_listen(node->machine, SWARM_PORT, on_accepted);
}

void wires_stop(const struct node *node)
{
	loopback_close(ports[node->machine->index]);
	list_each_entry (struct wire, wire, &wires, item)
		if (wire->node == node)
			set_state(wire, WIRE_CLOSED, 0);
}

/* Kubo does not dial an address of its own. */
void wires_dial(const struct node *node, const struct node *other, unsigned port)
{
	struct tcp *tcp =
	    port == SWARM_PORT || node->is_blocked ? NULL : loopback_dial(node->machine, port);

	if (tcp)
		send_message(new_wire(node, other, tcp), MESSAGE_HELLO, NULL);
}

void wires_close(const struct node *node, const struct node *other)
{
	list_each_entry (struct wire, wire, &wires, item)
		if (wire->node == node && wire->other == other)
			set_state(wire, WIRE_CLOSED, 0);
}

/* ---- the use of a wire ---- */

bool wires_is_dialling(const struct node *node, const struct node *other)
{
	list_each_entry (const struct wire, wire, &wires, item)
		if (wire->node == node && wire->other == other && wire->state == WIRE_GREETING)
			return true;
	return false;
}

/* Returns the oldest open wire, or NULL. Kubo also stays with a connection that it has used. */
static struct wire *find_open(const struct node *node, const struct node *other)
{
	list_each_entry (struct wire, wire, &wires, item)
		if (wire->node == node && wire->other == other && !node->is_blocked &&
		    !other->is_blocked && (wire->state == WIRE_OPEN || wire->state == WIRE_PINGING))
			return wire;
	return NULL;
}

bool wires_connect(const struct node *node, const struct node *other)
{
	return find_open(node, other) != NULL;
}

void wires_ping(const struct node *node, const struct node *other)
{
	struct wire *wire = find_open(node, other);

	if (wire && wire->state == WIRE_OPEN)
		ping(wire);
}

bool wires_fetch(const struct node *node, const struct node *other, const struct cid *cid)
{
	struct wire *wire = find_open(node, other);
	struct want *added;

	if (!wire)
		return false;
	list_each_entry_safe (struct want, want, &wire->wants, item) {
		if (want->arrived < time_running() - UNCLAIMED_TIME) {
			drop_want(want);
		} else if (cid_equal(&want->cid, cid)) {
			if (want->arrived == NEVER)
				return false;
			drop_want(want);
			tally(RULE_TUNNELLED_BLOCK);
			return true;
		}
	}
	added = allocate(sizeof(*added));
	cid_copy(&added->cid, cid);
	added->arrived = NEVER;
	list_add_tail(&wire->wants, &added->item);
	send_message(wire, MESSAGE_WANT, cid);
	return false;
}

bool wires_await_part(const struct node *node, int64_t bound)
{
	for (int64_t waited = 0; waited < bound; waited += MILLISECOND) {
		list_each_entry (const struct wire, wire, &wires, item)
			if (wire->node == node && wire->input.len > 0)
				return true;
		fiber_sleep(MILLISECOND);
	}
	return false;
}
