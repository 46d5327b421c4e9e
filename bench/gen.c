/*
 * bench-gen N: prints a dump of N pins for all peers, sorted like pinfs's own dumps.
 * bench-gen --allocated N: prints the same CIDs with three allocations, metadata and varying times.
 * bench-gen N FOLDER: creates N files in FOLDER with the size of a pin document, for comparisons.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "bench/cids.h"

#define PEERS 23 /* With a prime number, equal steps lead to three different peers. */
#define PEER_ID_LEN 52
#define FIRST_TIME 1700000000
#define TIME_SPAN 60000000 /* seconds */

struct line {
	char cid[BENCH_CID_LEN + 1];
	uint64_t n;
};

static int fail(const char *what)
{
	fprintf(stderr, "bench-gen: %s: %s\n", what, strerror(errno));
	return 1;
}

/* Compares by the base32 alphabet of datastore keys, in which digits sort before letters. */
static int by_key(const void *a, const void *b)
{
	return strcmp(((const struct line *)a)->cid, ((const struct line *)b)->cid);
}

static void print_plain(const struct line *line)
{
	printf("{\"replication_factor_min\":-1,\"replication_factor_max\":-1,"
	       "\"name\":\"pin %llu\",\"mode\":\"recursive\",\"shard_size\":0,"
	       "\"user_allocations\":null,\"expire_at\":\"0001-01-01T00:00:00Z\","
	       "\"metadata\":null,\"pin_update\":null,\"origins\":[],\"cid\":\"%s\","
	       "\"type\":\"pin\",\"allocations\":[],\"max_depth\":-1,\"reference\":null,"
	       "\"timestamp\":\"2026-01-02T03:04:05Z\"}\n",
	       (unsigned long long)line->n, line->cid);
}

/* Any digits behind the prefix make the ID of an Ed25519 key. */
static const char *peer_id(uint64_t number)
{
	static const char digits[] = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
	static char ids[PEERS][PEER_ID_LEN + 1];
	const uint64_t peer = number % PEERS;
	char *id = ids[peer];

	if (!id[0])
		strcpy(id, "12D3KooWH");
	for (size_t i = strlen(id); i < PEER_ID_LEN; i++)
		id[i] = digits[bench_mix(peer * PEER_ID_LEN + i) % strlen(digits)];
	return id;
}

static void print_allocated(const struct line *line)
{
	const unsigned long long chance = bench_mix(~line->n), request = bench_mix(chance);
	const uint64_t first = chance % PEERS, step = 1 + chance / PEERS % (PEERS - 1);
	const time_t made = FIRST_TIME + (time_t)(request % TIME_SPAN);
	char time_text[32];
	struct tm tm;

	strftime(time_text, sizeof(time_text), "%FT%TZ", gmtime_r(&made, &tm));
	printf("{\"replication_factor_min\":2,\"replication_factor_max\":3,"
	       "\"name\":\"upload-%llu.car\",\"mode\":\"recursive\",\"shard_size\":0,"
	       "\"user_allocations\":null,\"expire_at\":\"0001-01-01T00:00:00Z\","
	       "\"metadata\":{\"owner\":\"user-%llu\",\"request\":\"%016llx\",\"size\":\"%llu\"},"
	       "\"pin_update\":null,\"origins\":[],\"cid\":\"%s\",\"type\":\"pin\","
	       "\"allocations\":[\"%s\",\"%s\",\"%s\"],\"max_depth\":-1,\"reference\":null,"
	       "\"timestamp\":\"%s\"}\n",
	       (unsigned long long)line->n, chance >> 52, request, request >> (32 + chance % 24),
	       line->cid, peer_id(first), peer_id(first + step), peer_id(first + 2 * step),
	       time_text);
}

static int write_dump(uint64_t n, void (*print)(const struct line *line))
{
	struct line *lines = calloc(n + 1, sizeof(*lines));

	if (!lines)
		return fail("the dump");
	for (uint64_t i = 0; i < n; i++) {
		lines[i].n = i;
		bench_cid(i, lines[i].cid);
	}
	qsort(lines, n, sizeof(*lines), by_key);
	for (uint64_t i = 0; i < n; i++)
		print(&lines[i]);
	free(lines);
	return fflush(stdout) == 0 ? 0 : fail("the dump");
}

static int write_files(uint64_t n, const char *folder)
{
	char name[BENCH_CID_LEN + 8], text[512];
	int dir = open(folder, O_DIRECTORY | O_PATH);

	if (dir < 0)
		return fail(folder);
	memset(text, ' ', sizeof(text));
	for (uint64_t i = 0; i < n; i++) {
		int fd;

		bench_cid(i, name);
		strcat(name, ".json");
		fd = openat(dir, name, O_CREAT | O_WRONLY, 0644);
		if (fd < 0 || write(fd, text, sizeof(text)) < 0)
			return fail(name);
		close(fd);
	}
	close(dir);
	return 0;
}

int main(int argc, char **argv)
{
	if (argc == 2)
		return write_dump(strtoull(argv[1], NULL, 10), print_plain);
	if (argc == 3 && strcmp(argv[1], "--allocated") == 0)
		return write_dump(strtoull(argv[2], NULL, 10), print_allocated);
	if (argc == 3)
		return write_files(strtoull(argv[1], NULL, 10), argv[2]);
	fprintf(stderr, "usage: bench-gen [--allocated] N, or bench-gen N FOLDER\n");
	return 2;
}
