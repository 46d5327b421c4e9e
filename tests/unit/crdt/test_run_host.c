/* Tests the streams that carry requests and runs of blocks, and the content of answers. */
#include "tests/lib/unit.h"

#include <errno.h>

#include "consensus/crdt/merge.h"
#include "consensus/crdt/run.h"
#include "consensus/crdt/run_host.h"
#include "net/connection/frame.h"
#include "net/connection/yamux.h"
#include "tests/fakes/host_fake.h"
#include "tests/unit/crdt/engine_fixture.h"
#include "util/container.h"

/* The blocks of the store. TOP links to LONG_2 and SHORT, and both branches end in ROOT. */
enum {
	TOP,
	LONG_2,
	SHORT,
	LONG_1,
	ROOT,
	STORED,
	ABSENT = STORED,
	BLOCKS
};

struct bench {
	struct store_fix store;
	struct engine_block blocks[BLOCKS];
	struct run_host runs;
	unsigned n_answers;
	size_t answer_len;
	bool is_complete;
};

static void on_answered(struct run_host *runs, struct buf *run, bool is_complete)
{
	struct bench *b = container_of(runs, struct bench, runs);

	b->n_answers++;
	b->answer_len = run->len;
	b->is_complete = is_complete;
}

/* The engine's fixture needs this function to link. */
const struct peerid *host_self(const struct host *host)
{
	abort();
}

static struct peerid peer(unsigned number)
{
	return (struct peerid){ .len = 34, .bytes = { 0x12, 0x20, (uint8_t)number } };
}

static void make_block(struct bench *b, unsigned index, uint64_t height, size_t n_links,
		       unsigned first, unsigned second)
{
	const struct engine_block *links[] = { &b->blocks[first], &b->blocks[second] };

	engine_block_put(&b->blocks[index], index, index + 1, "", height, links, n_links);
}

static int store_blocks(void *arg)
{
	struct bench *b = arg;
	struct store_txn *txn;
	int r = store_write(b->store.store, &txn);

	if (r < 0)
		return r;
	for (const struct engine_block *block = b->blocks; r >= 0 && block < b->blocks + STORED;
	     block++)
		r = merge_block(txn, &block->cid, block->bytes.data, block->bytes.len, NULL, NULL);
	return store_write_end(txn, r < 0 ? r : 0);
}

static int setup(void **state)
{
	struct bench *b = calloc(1, sizeof(*b));

	assert_non_null(b);
	store_fix_setup(&b->store);
	make_block(b, ABSENT, 1, 0, 0, 0);
	make_block(b, ROOT, 2, 1, ABSENT, 0);
	make_block(b, LONG_1, 3, 1, ROOT, 0);
	make_block(b, SHORT, 4, 1, ROOT, 0);
	make_block(b, LONG_2, 5, 1, LONG_1, 0);
	make_block(b, TOP, 6, 2, LONG_2, SHORT);
	assert_int_equal(0, store_run(b->store.store, store_blocks, b));
	b->runs = (struct run_host){ .host = host_fake_new(),
				     .store = b->store.store,
				     .answered = on_answered };
	assert_int_equal(0, run_host_init(&b->runs));
	for (unsigned i = 0; i <= RUN_SERVED_MAX; i++) {
		const struct peerid id = peer(i);

		host_fake_up(b->runs.host, &id, RUN_PROTOCOL, true);
	}
	*state = b;
	return 0;
}

static int teardown(void **state)
{
	struct bench *b = *state;
	const unsigned n_answers = b->n_answers;

	run_host_deinit(&b->runs);
	host_fake_close(b->runs.host);
	assert_int_equal(n_answers, b->n_answers);
	store_fix_teardown(&b->store);
	for (unsigned i = 0; i < BLOCKS; i++)
		engine_block_free(&b->blocks[i]);
	free(b);
	return 0;
}

/* ---- the content of a run ---- */

static struct buf request_for(const struct bench *b, unsigned index, size_t times, size_t max_bytes)
{
	struct buf request = BUF_INIT(0);

	assert_int_equal(0, run_request_begin(&request, max_bytes));
	for (size_t i = 0; i < times; i++)
		assert_int_equal(0, run_request_add(&request, &b->blocks[index].cid));
	return request;
}

/* Checks that @run has exactly the first @n blocks of the store. */
static void check_run(const struct bench *b, const struct buf *run, size_t n)
{
	const uint8_t *bytes;
	size_t at = 0, len;

	for (size_t i = 0; i < n; i++) {
		assert_true(run_next(run, &at, &bytes, &len));
		assert_int_equal(b->blocks[i].bytes.len, len);
		assert_memory_equal(b->blocks[i].bytes.data, bytes, len);
	}
	assert_int_equal(run->len, at);
}

static void check_answer(const struct bench *b, unsigned index, size_t max_bytes, int64_t until_ms,
			 size_t n_expected)
{
	struct buf request = request_for(b, index, 2, max_bytes), run = BUF_INIT(0);

	assert_int_equal(0, run_answer(b->store.store, request.data, request.len, until_ms, &run));
	check_run(b, &run, n_expected);
	buf_deinit(&request);
	buf_deinit(&run);
}

TEST_WITH(a_run_has_each_stored_ancestor_once_and_the_highest_first, setup, teardown)
{
	check_answer(*state, TOP, SIZE_MAX, INT64_MAX, STORED);
	check_answer(*state, ABSENT, SIZE_MAX, INT64_MAX, 0);
}

TEST_WITH(the_limits_end_a_run_but_not_before_its_first_block, setup, teardown)
{
	const struct bench *b = *state;
	struct buf two = BUF_INIT(0);

	for (unsigned i = 0; i < 2; i++)
		assert_int_equal(
		    0, frame_write(b->blocks[i].bytes.data, b->blocks[i].bytes.len, &two));
	check_answer(b, TOP, two.len, INT64_MAX, 2);
	check_answer(b, TOP, two.len - 1, INT64_MAX, 1);
	check_answer(b, TOP, 0, INT64_MAX, 1);
	check_answer(b, TOP, SIZE_MAX, 0, 1);
	buf_deinit(&two);
}

TEST_WITH(a_request_has_the_documented_bytes, setup, teardown)
{
	static const uint8_t head[] = { 0x08, 0x80, 0x80, 0x01, 0x12, 0x24 };
	const struct bench *b = *state;
	struct buf request = request_for(b, TOP, 1, 16384);

	assert_int_equal(sizeof(head) + 36, request.len);
	assert_memory_equal(head, request.data, sizeof(head));
	assert_memory_equal(b->blocks[TOP].cid.bytes, request.data + sizeof(head), 36);
	buf_deinit(&request);
}

/* ---- serving ---- */

static struct stream *open_from(const struct bench *b, unsigned number)
{
	const struct peerid id = peer(number);

	return host_fake_inbound(b->runs.host, &id, RUN_PROTOCOL);
}

/* Sends a request that names TOP @times times, in two pieces. */
static void send_request(const struct bench *b, struct stream *stream, size_t times)
{
	struct buf request = request_for(b, TOP, times, 0), frame = BUF_INIT(0);

	assert_int_equal(0, frame_write(request.data, request.len, &frame));
	stream_fake_data(stream, frame.data, 5);
	stream_fake_data(stream, frame.data + 5, frame.len - 5);
	buf_deinit(&request);
	buf_deinit(&frame);
}

TEST_WITH(a_stream_gets_one_answer, setup, teardown)
{
	struct stream *stream = open_from(*state, 0);
	struct buf run = BUF_INIT(0);
	const uint8_t *written;
	size_t n;

	send_request(*state, stream, RUN_NAMED_MAX);
	written = stream_fake_written(stream, &n);
	assert_int_equal(0, buf_append(&run, written, n));
	check_run(*state, &run, 1);
	buf_deinit(&run);
	send_request(*state, stream, 1);
	assert_int_equal(STREAM_RESET, stream_fake_state(stream));
}

TEST_WITH(an_invalid_request_resets_its_stream, setup, teardown)
{
	static const char *const frames[] = { "\x03\x12\x01\x07", "\x02\x12\x05", "\x81\x80\x01" };
	struct stream *stream = open_from(*state, 0);

	send_request(*state, stream, RUN_NAMED_MAX + 1);
	assert_int_equal(STREAM_RESET, stream_fake_state(stream));
	for (size_t i = 0; i < ARRAY_LEN(frames); i++) {
		stream = open_from(*state, 0);
		stream_fake_data(stream, frames[i], strlen(frames[i]));
		assert_int_equal(YAMUX_RESET_PROTOCOL, stream_fake_code(stream));
	}
}

TEST_WITH(concurrent_requests_are_limited_until_their_runs_are_read, setup, teardown)
{
	struct stream *first = open_from(*state, 0);

	send_request(*state, first, 1);
	for (unsigned i = 1; i < RUN_SERVED_OF_ONE_MAX; i++)
		assert_int_equal(STREAM_OPEN, stream_fake_state(open_from(*state, 0)));
	assert_int_equal(YAMUX_RESET_LIMIT, stream_fake_code(open_from(*state, 0)));
	for (unsigned i = RUN_SERVED_OF_ONE_MAX; i < RUN_SERVED_MAX; i++)
		assert_int_equal(STREAM_OPEN, stream_fake_state(open_from(*state, i)));
	assert_int_equal(YAMUX_RESET_LIMIT, stream_fake_code(open_from(*state, RUN_SERVED_MAX)));
	stream_fake_eof(first);
	assert_int_equal(STREAM_CLOSED, stream_fake_state(first));
	assert_int_equal(STREAM_OPEN, stream_fake_state(open_from(*state, RUN_SERVED_MAX)));
}

TEST_WITH(a_run_is_not_kept_for_a_peer_that_closes_early, setup, teardown)
{
	struct stream *stream = open_from(*state, 0);

	send_request(*state, stream, 1);
	stream_fake_queue(stream, 1);
	stream_fake_eof(stream);
	assert_int_equal(STREAM_RESET, stream_fake_state(stream));
}

/* ---- asking ---- */

/* Sends a request, and returns its stream, on which three bytes have arrived. */
static struct stream *ask(struct bench *b)
{
	struct buf request = request_for(b, TOP, 1, 0);
	const struct peerid id = peer(0);
	struct stream *stream;

	assert_int_equal(0, run_host_ask(&b->runs, &id, &request));
	buf_deinit(&request);
	stream = host_fake_outbound(b->runs.host, &id);
	stream_fake_data(stream, "abc", 3);
	return stream;
}

TEST_WITH(an_answer_is_complete_only_at_the_end_of_its_stream, setup, teardown)
{
	struct bench *b = *state;

	stream_fake_eof(ask(b));
	assert_true(b->n_answers == 1 && b->answer_len == 3 && b->is_complete);
	stream_fake_end(ask(b), -ETIMEDOUT);
	assert_true(b->n_answers == 2 && b->answer_len == 3 && !b->is_complete);
	ask(b); /* stays open until the teardown */
}

TEST_WITH(the_longest_answer_needs_no_further_credit, setup, teardown)
{
	assert_true(stream_fake_window(ask(*state)) > RUN_BYTES_MAX);
}

TEST_WITH(an_answer_that_is_too_long_is_cut_off, setup, teardown)
{
	struct bench *b = *state;
	struct stream *stream = ask(b);
	uint8_t *zeros = calloc(1, RUN_BYTES_MAX);

	assert_non_null(zeros);
	stream_fake_data(stream, zeros, RUN_BYTES_MAX - 3);
	assert_int_equal(0, b->n_answers);
	stream_fake_data(stream, zeros, 1);
	assert_int_equal(STREAM_RESET, stream_fake_state(stream));
	assert_true(b->n_answers == 1 && !b->is_complete);
	free(zeros);
}

TEST_WITH(a_slow_answer_ends_early_as_soon_as_it_has_a_complete_block, setup, teardown)
{
	static const uint8_t rest['a' - 2] = { 0 }; /* The byte 'a' was the length of the block. */
	struct bench *b = *state;
	struct stream *stream = ask(b);

	b->runs.asked_ms -= RUN_HELD_MS;
	stream_fake_data(stream, rest, sizeof(rest) - 1);
	assert_int_equal(0, b->n_answers);
	stream_fake_data(stream, rest, 1);
	assert_true(b->n_answers == 1 && b->answer_len == 1 + 'a' && !b->is_complete);

	stream = ask(b);
	stream_fake_data(stream, rest, sizeof(rest));
	assert_int_equal(1, b->n_answers);
	stream_fake_eof(stream);

	stream = ask(b);
	b->runs.asked_ms -= RUN_STREAM_MS;
	stream_fake_data(stream, rest, 1);
	assert_int_equal(3, b->n_answers);
}
