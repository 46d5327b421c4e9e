/* Serves ping: the opener of a stream writes 32 random bytes and the acceptor echoes them, any
 * number of times. Source: libp2p specs, ping; "Connections and streams" in docs/dev/network.md. */
#include <stdlib.h>

#include "net/connection/yamux.h"
#include "net/host/host_internal.h"

struct ping {
	struct list item; /* in host->pings */
	struct stream *stream;
};

static void ping_free(struct ping *ping)
{
	list_del(&ping->item);
	free(ping);
}

static void on_data(void *arg, struct stream *stream, const uint8_t *data, size_t n)
{
	if (stream_write(stream, data, n) == 0)
		return;
	stream_reset(stream, YAMUX_RESET_LIMIT);
	ping_free(arg);
}

static void on_eof(void *arg, struct stream *stream)
{
	stream_close(stream);
	ping_free(arg);
}

static void on_ended(void *arg, struct stream *stream, int why)
{
	ping_free(arg);
}

static size_t count_of(const struct host *host, const struct peerid *peer)
{
	size_t n = 0;

	list_each_entry (struct ping, ping, &host->pings, item)
		n += peerid_equal(stream_peer(ping->stream), peer);
	return n;
}

static void on_accepted(void *arg, struct stream *stream)
{
	static const struct stream_ops ops = {
		.data = on_data,
		.eof = on_eof,
		.ended = on_ended,
	};
	struct host *host = arg;
	struct ping *ping = NULL;

	if (count_of(host, stream_peer(stream)) < PING_ACCEPTED_MAX)
		ping = calloc(1, sizeof(*ping));
	if (!ping) {
		stream_reset(stream, YAMUX_RESET_LIMIT);
		return;
	}
	ping->stream = stream;
	list_add_tail(&host->pings, &ping->item);
	stream_own(stream, &ops, ping);
	stream_end_within(stream, PING_TOTAL_MS);
}

int ping_serve(struct host *host)
{
	return host_serve(host, &(struct stream_protocol){ PING_PROTOCOL, on_accepted, host });
}
