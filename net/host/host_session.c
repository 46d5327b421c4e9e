/* Sessions (host.h), and the pings that prove them. Source: libp2p specs, ping; "Actors" in
 * docs/dev/merging.md. */
#include <assert.h>
#include <errno.h>

#include "net/connection/yamux.h"
#include "net/host/host_internal.h"

/* A circuit never carries the session, because its round trip can take too long. */
static bool is_open(const struct link *link)
{
	return link->peer && conn_is_open(link->conn) && !conn_is_relayed(link->conn);
}

/* Returns the oldest open connection that is not suspect, or NULL. */
static struct link *find_oldest(const struct host *host)
{
	struct link *oldest = NULL;

	list_each_entry (struct link, link, &host->links, item)
		if (is_open(link) && !link->is_suspect &&
		    (!oldest || conn_opened_ms(link->conn) < conn_opened_ms(oldest->conn)))
			oldest = link;
	return oldest;
}

/* Returns the number of the present session. Begins one if the last one has ended. */
static uint64_t present_number(struct host *host)
{
	struct session *session = &host->session;

	if (session->state == SESSION_ENDED) {
		session->number++;
		session->link = find_oldest(host);
		session->state = session->link ? SESSION_CONNECTED : SESSION_UNCONNECTED;
	}
	return session->number;
}

/* Tells the caller that waits for a round trip, if there is one, the present session. */
static void answer_caller(struct host *host)
{
	const host_session_done done = host->session.done;

	host->session.done = NULL;
	if (done)
		done(host->session.arg, present_number(host));
}

static void end_session(struct host *host)
{
	host->session.state = SESSION_ENDED;
	host->session.link = NULL;
	answer_caller(host);
}

void session_note_answer(struct link *link)
{
	struct host *host = link->host;

	link->is_suspect = false;
	if (host->session.state == SESSION_UNCONNECTED)
		end_session(host);
	else if (host->session.link == link)
		answer_caller(host);
}

void session_note_end(struct link *link)
{
	assert(!link->ping);
	if (link->host->session.link == link)
		end_session(link->host);
}

/* ---- pings ---- */

static int send_ping(struct link *link, uint64_t timeout_ms);

/* Nobody waits for these pings. A connection whose ping fails is asked again by the next call. */
static void ask_suspects(struct host *host)
{
	list_each_entry (struct link, link, &host->links, item)
		if (is_open(link) && link->is_suspect && !link->ping)
			send_ping(link, PING_TOTAL_MS);
}

/* The fault may be this machine's. If the next session took another connection unasked, each dead
 * connection would delay a caller and cost a session. */
static void suspect_all(struct host *host)
{
	list_each_entry (struct link, link, &host->links, item)
		link->is_suspect = true;
	ask_suspects(host);
	end_session(host);
}

/* The stream is new, so any byte on it answers this ping. */
static void on_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	struct link *link = arg;

	link->ping = NULL;
	stream_close(stream);
	session_note_answer(link);
}

static void on_ended(void *arg, struct stream *stream, int why)
{
	struct link *link = arg;

	link->ping = NULL;
	if (why == -EPROTONOSUPPORT) /* A refusal has made the round trip too. */
		session_note_answer(link);
	else if (link->host->session.link == link)
		suspect_all(link->host);
}

static int send_ping(struct link *link, uint64_t timeout_ms)
{
	static const char *const protocols[] = { PING_PROTOCOL };
	static const struct stream_ops ops = { .data = on_data, .ended = on_ended };
	static const uint8_t bytes[PING_BYTES];
	struct stream *stream;
	int r = stream_open(link->conn, protocols, 1, peer_speaks(link->peer, PING_PROTOCOL), &ops,
			    link, &stream);

	if (r < 0)
		return r;
	r = stream_write(stream, bytes, sizeof(bytes));
	if (r < 0) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		return r;
	}
	stream_end_within(stream, timeout_ms);
	link->ping = stream;
	return 0;
}

void host_session(struct host *host, bool proves, host_session_done done, void *arg)
{
	struct session *session = &host->session;
	const bool was_connected = session->state == SESSION_CONNECTED;

	if (was_connected && (proves || session->done)) {
		/* The answer to an earlier ping would prove nothing about the present. */
		if (!session->link->ping && send_ping(session->link, HOST_ROUND_TRIP_MS) == 0) {
			session->done = done;
			session->arg = arg;
			return;
		}
		suspect_all(host);
	}
	ask_suspects(host);
	done(arg, present_number(host));
}
