/* Reads any bytes as a message of hop and of stop. The result does not depend on how the bytes are
 * split, and a decoded message encodes and decodes to the same. */
#include <stdlib.h>

#include "net/relay/relay_message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(bool holds)
{
	if (!holds)
		abort();
}

static int read_message(enum relay_protocol protocol, const uint8_t *data, size_t n, size_t first,
			struct relay_message *ret)
{
	struct frame_reader reader;
	int r;

	frame_reader_init(&reader, RELAY_MESSAGE_MAX);
	r = relay_message_feed(protocol, &reader, data, first, ret);
	if (r == 0 && first < n) {
		r = relay_message_feed(protocol, &reader, data + first, n - first, ret);
		r += r > 0 ? (int)first : 0;
	}
	frame_reader_clear(&reader);
	return r;
}

static void check_protocol(enum relay_protocol protocol, const uint8_t *data, size_t n)
{
	struct relay_message message, again;
	struct buf out = BUF_INIT(0);
	const int used = read_message(protocol, data, n, n, &message);

	check(used == read_message(protocol, data, n, n / 2, &again));
	if (used <= 0)
		return;
	check((size_t)used <= n && (message.type == RELAY_CONNECT) == (message.peer.len > 0));
	check(relay_message_write(protocol, &message, &out) == 0);
	check(read_message(protocol, out.data, out.len, 1, &again) == (int)out.len);
	check(message.type == again.type && message.status == again.status &&
	      peerid_equal(&message.peer, &again.peer));
	buf_deinit(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	check_protocol(RELAY_HOP, data, n);
	check_protocol(RELAY_STOP, data, n);
	return 0;
}
