/*
 * Runs a parser of badger's files on an input, as the two passes of a scan, in normal mode and to
 * salvage. Pointers lead into the value log @log.
 */
#pragma once

#include <assert.h>
#include <stdint.h>

#include "gostore/badger_internal.h"
#include "util/log.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static struct {
	int (*parse)(struct badger *b);
	bool v1;
	struct span log;
} fuzzed;

static int read_fuzzed(struct scan *s, struct err *e)
{
	struct badger_value_log log = { .file = fuzzed.log };
	struct badger b = { .scan = s,
			    .e = e,
			    .v1 = fuzzed.v1,
			    .logs = &log,
			    .n_logs = 1,
			    .name = "input",
			    .block.max = BADGER_BLOCK_MAX };
	int r = fuzzed.parse(&b);

	buf_deinit(&b.key);
	buf_deinit(&b.block);
	return r;
}

static int receive(void *arg, struct span key, struct span value)
{
	static volatile uint8_t sum;

	assert(key.n >= 2);
	for (size_t i = 0; i < value.n; i++)
		sum ^= value.p[i];
	(void)sum;
	return 0;
}

static void run_scans(void)
{
	struct scan_query q = { .folder = "store", .prefix = "/c", .suffix = "", .fn = receive };
	uint64_t damages = 0;
	struct err e = { 0 };
	int r = scan_run(&q, read_fuzzed, &damages, &e);

	assert(r == 0 || (r == e.code && r < 0 && e.msg[0]));
	log_init(LOG_LEVEL_ERROR, false);
	q.salvage = true;
	r = scan_run(&q, read_fuzzed, &damages, NULL);
	assert(r == 0);
}
