/*
 * A circuit passes through these stages, depending on the role of the local peer:
 *
 *   source  ASKING (hop)                       -> CONNECTED
 *   relay   ASKED (hop)   -> ASKING (stop)     -> SPLICED
 *   target  ASKED (stop)                       -> CONNECTED
 *
 * Every failure, and the end of a circuit, leads to end_circuit. A peer that still waits for an
 * answer then gets the status that belongs to the error.
 */
#include "net/relay/relay.h"

#include <errno.h>
#include <stdlib.h>

#include "net/connection/conn.h"
#include "net/connection/yamux.h"
#include "net/relay/relay_message.h"
#include "net/relay/splice.h"

#define LOG_AREA "relay"
#include "util/log.h"

enum role {
	ROLE_SOURCE,
	ROLE_RELAY,
	ROLE_TARGET
};

struct circuit {
	struct list item; /* The entry in relay.circuits. */
	struct relay *relay;
	enum role role;
	/* @asker has sent the request that this peer answers, @named is the peer in a request, and
	 * @asked gets this peer's request. An ID has the length 0 while there is no such peer. */
	struct peerid asker, named, asked;
	struct stream *in;  /* The stream of @asker, until it has its answer. */
	struct stream *out; /* The stream to @asked, in the stage ASKING. */
	struct frame_reader reader;
	struct splice *splice;   /* It is set in the stage SPLICED. */
	struct host_circuit end; /* end.conn is set in the stage CONNECTED. */
	host_connect_done done;  /* The caller of relay_connect, until it has its result. */
	void *arg;
};

struct relay {
	struct host *host;
	relay_admits_fn admits;
	void *arg;
	struct list circuits;
};

static const char *const protocols[] = {
	[RELAY_HOP] = RELAY_HOP_PROTOCOL, [RELAY_STOP] = RELAY_STOP_PROTOCOL
};

/* ---- statuses ---- */

/* The first matching row counts, and the last row stands for all other errors and statuses. */
static const struct refusal {
	int error;
	enum relay_status status;
	const char *text;
} refusals[] = {
	{ -EACCES, RELAY_PERMISSION_DENIED, "the relay or one of the ends does not permit it" },
	{ -EPROTONOSUPPORT, RELAY_PERMISSION_DENIED, "the peer does not relay" },
	{ -EHOSTUNREACH, RELAY_NO_RESERVATION, "the relay has no direct connection to the peer" },
	{ -EMFILE, RELAY_RESOURCE_LIMIT_EXCEEDED, "there are too many circuits" },
	{ -EOPNOTSUPP, RELAY_RESERVATION_REFUSED, "reservations are not supported" },
	{ -EBADMSG, RELAY_MALFORMED_MESSAGE, "a message is malformed" },
	{ -ENOMSG, RELAY_UNEXPECTED_MESSAGE, "a message is unexpected" },
	{ -ECONNREFUSED, RELAY_CONNECTION_FAILED, "the peer does not answer the relay" },
};

static const struct refusal *refusal_of(int error)
{
	const struct refusal *refusal = refusals;

	while (refusal->error != error && refusal->status != RELAY_CONNECTION_FAILED)
		refusal++;
	return refusal;
}

static int error_of(uint64_t status)
{
	const struct refusal *refusal = refusals;

	while (refusal->status != status && refusal->status != RELAY_CONNECTION_FAILED)
		refusal++;
	return refusal->error;
}

/* Returns the protocol in which @role is asked. */
static enum relay_protocol protocol_in(enum role role)
{
	return role == ROLE_RELAY ? RELAY_HOP : RELAY_STOP;
}

/* Returns the protocol in which @role asks. */
static enum relay_protocol protocol_out(enum role role)
{
	return role == ROLE_RELAY ? RELAY_STOP : RELAY_HOP;
}

static int send_message(struct stream *stream, enum relay_protocol protocol,
			const struct relay_message *message)
{
	struct buf frame = BUF_INIT(0);
	int r = relay_message_write(protocol, message, &frame);

	if (r == 0)
		r = stream_write(stream, frame.data, frame.len);
	buf_deinit(&frame);
	return r;
}

static int answer(const struct circuit *circuit, enum relay_status status)
{
	const struct relay_message message = { .type = RELAY_STATUS, .status = status };

	return send_message(circuit->in, protocol_in(circuit->role), &message);
}

/* ---- rules ---- */

static bool may_take_part(const struct relay *relay, const struct peerid *peer,
			  const struct peerid *via)
{
	return peer->len == 0 || (!peerid_equal(peer, host_self(relay->host)) &&
				  relay->admits(relay->arg, peer, via));
}

/* Returns the peer with which the circuit has its first stream. For an end, that is the relay. */
static const struct peerid *neighbour_of(const struct circuit *circuit)
{
	return circuit->role == ROLE_SOURCE ? &circuit->asked : &circuit->asker;
}

static bool is_admitted(const struct circuit *circuit)
{
	const struct peerid *neighbour = neighbour_of(circuit);

	return !peerid_equal(neighbour, &circuit->named) &&
	       may_take_part(circuit->relay, neighbour, NULL) &&
	       may_take_part(circuit->relay, &circuit->named,
			     circuit->role == ROLE_RELAY ? NULL : neighbour);
}

/* The new circuit with @peer is already in the list. */
static bool exceeds_limits(const struct relay *relay, const struct peerid *peer)
{
	size_t n = 0, n_of_peer = 0;

	list_each_entry (const struct circuit, circuit, &relay->circuits, item) {
		n++;
		n_of_peer +=
		    peerid_equal(&circuit->asker, peer) || peerid_equal(&circuit->asked, peer);
	}
	return n > RELAY_CIRCUITS_MAX || n_of_peer > RELAY_PER_PEER_MAX;
}

/* ---- life cycle of a circuit ---- */

static struct circuit *circuit_new(struct relay *relay, enum role role)
{
	struct circuit *circuit = calloc(1, sizeof(*circuit));

	if (!circuit)
		return NULL;
	circuit->relay = relay;
	circuit->role = role;
	frame_reader_init(&circuit->reader, RELAY_MESSAGE_MAX);
	list_add_tail(&relay->circuits, &circuit->item);
	return circuit;
}

static void report(struct circuit *circuit, const struct err *why)
{
	const host_connect_done done = circuit->done;
	const struct peerid target = circuit->named;

	circuit->done = NULL;
	if (done)
		done(circuit->arg, &target, why->code, why);
}

/* Any peer can cause this, so it is logged only at the debug level. */
static void end_circuit(struct circuit *circuit, const struct err *why)
{
	log_dbg("circuit on the connection to %s ended: %s", peerid_text(neighbour_of(circuit)).s,
		why->msg);
	list_del(&circuit->item);
	if (circuit->in) {
		/* If the answer cannot be sent, the EOF reports the failure. */
		answer(circuit, refusal_of(why->code)->status);
		stream_close(circuit->in);
	}
	if (circuit->out)
		stream_reset(circuit->out, YAMUX_RESET_NONE);
	if (circuit->splice)
		splice_abort(circuit->splice);
	if (circuit->end.conn)
		host_close_circuit(&circuit->end);
	report(circuit, why);
	frame_reader_clear(&circuit->reader);
	free(circuit);
}

static void fail(struct circuit *circuit, int error)
{
	const struct refusal *refusal = refusal_of(error);
	struct err why = { 0 };

	if (refusal->error == error)
		err_set(&why, error, "circuit refused: %s", refusal->text);
	else
		err_sys(&why, error, "circuit failed");
	end_circuit(circuit, &why);
}

/* ---- the stages CONNECTED and SPLICED ---- */

static void on_identified(struct host_circuit *end)
{
	report(container_of(end, struct circuit, end), &(struct err){ 0 });
}

static void on_disconnected(struct host_circuit *end, const struct err *why)
{
	end_circuit(container_of(end, struct circuit, end), why);
}

static void on_splice_done(void *arg, int status)
{
	struct circuit *circuit = arg;

	circuit->splice = NULL;
	fail(circuit, status < 0 ? status : -ECONNRESET);
}

/* Accepts the request, if there is one, and hands the streams over. @early has the bytes that have
 * followed the last message. */
static int establish(struct circuit *circuit, const uint8_t *early, size_t n_early)
{
	struct stream *in = circuit->in, *out = circuit->out;
	const int r = in ? answer(circuit, RELAY_OK) : 0;

	if (r < 0)
		return r;
	circuit->in = circuit->out = NULL;
	if (circuit->role == ROLE_RELAY)
		return splice_streams(out, in, early, n_early, on_splice_done, circuit,
				      &circuit->splice);
	circuit->end = (struct host_circuit){ .peer = circuit->named,
					      .via = *neighbour_of(circuit),
					      .is_dialer = circuit->role == ROLE_SOURCE,
					      .answered = on_identified,
					      .ended = on_disconnected };
	return host_add_circuit(circuit->relay->host, &circuit->end, in ? in : out, early, n_early);
}

/* ---- the stages ASKED and ASKING ---- */

static const struct stream_ops message_ops;

/* Asks circuit->asked for a circuit with @other_end. */
static int ask(struct circuit *circuit, const struct peerid *other_end, uint64_t timeout_ms)
{
	const struct relay_message request = { .type = RELAY_CONNECT, .peer = *other_end };
	const enum relay_protocol protocol = protocol_out(circuit->role);
	int r;

	if (exceeds_limits(circuit->relay, &circuit->asked))
		return -EMFILE;
	r = host_open_direct(circuit->relay->host, &circuit->asked, &protocols[protocol],
			     &message_ops, circuit, &circuit->out);
	if (r < 0)
		return r;
	stream_end_within(circuit->out, timeout_ms);
	return send_message(circuit->out, protocol, &request);
}

static int take_request(struct circuit *circuit, const struct relay_message *request,
			const uint8_t *early, size_t n_early)
{
	int r;

	if (request->type != RELAY_CONNECT)
		return request->type == RELAY_RESERVE ? -EOPNOTSUPP : -ENOMSG;
	circuit->named = request->peer;
	if (request->is_limited || !is_admitted(circuit))
		return -EACCES;
	if (circuit->role == ROLE_TARGET)
		return establish(circuit, early, n_early);
	if (n_early > 0)
		return -ENOMSG;
	circuit->asked = request->peer;
	stream_end_within(circuit->in, 0);
	r = ask(circuit, &circuit->asker, RELAY_MESSAGE_MS);
	return r == -ENOTCONN ? -EHOSTUNREACH : r;
}

static int take_answer(struct circuit *circuit, const struct relay_message *message,
		       const uint8_t *early, size_t n_early)
{
	if (message->type != RELAY_STATUS)
		return -EPROTO;
	if (message->status != RELAY_OK)
		return error_of(message->status);
	if (message->is_limited || !is_admitted(circuit))
		return -EACCES;
	return establish(circuit, early, n_early);
}

static int take_bytes(struct circuit *circuit, bool is_answer, const uint8_t *data, size_t n)
{
	struct relay_message message;
	int used;

	if (!is_answer && circuit->out)
		return -ENOMSG; /* The source must wait for its answer. */
	used =
	    relay_message_feed(is_answer ? protocol_out(circuit->role) : protocol_in(circuit->role),
			       &circuit->reader, data, n, &message);
	if (used == 0 || used == -ENOMEM)
		return used;
	if (used < 0)
		return is_answer ? -EPROTO : -EBADMSG;
	if (is_answer)
		return take_answer(circuit, &message, data + used, n - (size_t)used);
	return take_request(circuit, &message, data + used, n - (size_t)used);
}

static void on_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	struct circuit *circuit = arg;
	const int r = take_bytes(circuit, stream == circuit->out, data, n);

	if (r < 0)
		fail(circuit, r);
}

static void on_eof(void *arg, struct stream *stream)
{
	fail(arg, -ECONNRESET);
}

static void on_ended(void *arg, struct stream *stream, int why)
{
	struct circuit *circuit = arg;

	if (stream == circuit->in)
		circuit->in = NULL;
	else
		circuit->out = NULL;
	fail(circuit, why);
}

static const struct stream_ops message_ops = { .data = on_data, .eof = on_eof, .ended = on_ended };

static void accept_stream(struct relay *relay, enum role role, struct stream *stream)
{
	struct circuit *circuit = circuit_new(relay, role);

	if (!circuit)
		return;
	circuit->asker = *stream_peer(stream);
	circuit->in = stream;
	stream_own(stream, &message_ops, circuit);
	stream_end_within(stream, RELAY_MESSAGE_MS);
	if (conn_is_relayed(stream_conn(stream)) || !is_admitted(circuit))
		fail(circuit, -EACCES);
	else if (exceeds_limits(relay, &circuit->asker))
		fail(circuit, -EMFILE);
}

static void on_hop(void *arg, struct stream *stream)
{
	accept_stream(arg, ROLE_RELAY, stream);
}

static void on_stop(void *arg, struct stream *stream)
{
	accept_stream(arg, ROLE_TARGET, stream);
}

/* ---- public functions ---- */

int relay_connect(struct relay *relay, const struct peerid *target, const struct peerid *via,
		  host_connect_done done, void *arg)
{
	const struct peerid *self = host_self(relay->host);
	struct circuit *circuit;
	int r;

	if (peerid_equal(target, via) || peerid_equal(target, self) || peerid_equal(via, self))
		return -EINVAL;
	list_each_entry (const struct circuit, other, &relay->circuits, item)
		if (other->role != ROLE_RELAY && peerid_equal(&other->named, target))
			return -EALREADY;
	circuit = circuit_new(relay, ROLE_SOURCE);
	if (!circuit)
		return -ENOMEM;
	circuit->named = *target;
	circuit->asked = *via;
	r = is_admitted(circuit) ? ask(circuit, target, 2 * (uint64_t)RELAY_MESSAGE_MS) : -EACCES;
	if (r < 0) {
		fail(circuit, r);
		return r;
	}
	circuit->done = done;
	circuit->arg = arg;
	return 0;
}

static struct circuit *find_unadmitted(const struct relay *relay)
{
	list_each_entry (struct circuit, circuit, &relay->circuits, item)
		if (!is_admitted(circuit))
			return circuit;
	return NULL;
}

/* The search starts again after each circuit, because callbacks can change the list. */
void relay_recheck(struct relay *relay)
{
	struct circuit *circuit;

	while ((circuit = find_unadmitted(relay)))
		fail(circuit, -EACCES);
}

int relay_new(struct host *host, relay_admits_fn admits, void *arg, struct relay **ret)
{
	struct relay *relay = malloc(sizeof(*relay));
	int r;

	if (!relay)
		return -ENOMEM;
	*relay = (struct relay){ .host = host, .admits = admits, .arg = arg };
	list_init(&relay->circuits);
	r = host_serve(host, &(struct stream_protocol){ RELAY_HOP_PROTOCOL, on_hop, relay });
	if (r == 0)
		r = host_serve(host,
			       &(struct stream_protocol){ RELAY_STOP_PROTOCOL, on_stop, relay });
	if (r < 0) {
		relay_free(relay);
		return r;
	}
	*ret = relay;
	return 0;
}

void relay_free(struct relay *relay)
{
	if (!relay)
		return;
	host_unserve(relay->host, RELAY_HOP_PROTOCOL);
	host_unserve(relay->host, RELAY_STOP_PROTOCOL);
	while (!list_empty(&relay->circuits)) {
		struct circuit *circuit = container_of(relay->circuits.next, struct circuit, item);

		circuit->done = NULL;
		fail(circuit, -ECANCELED);
	}
	free(relay);
}
