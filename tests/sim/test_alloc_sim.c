/*
 * A year of a cluster whose hosts are added, decommissioned and lost, with the rule that allocates
 * pins (cluster/pins/alloc.h). Some hosts cannot pin anything. No pin with two or more copies is
 * lost as long as hosts are lost one at a time, each of the others receives its share of the lost
 * copies, and the disks fill evenly. PINFS_SIM_FIRST and PINFS_SIM_SEEDS choose the seeds.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/pins/alloc.h"
#include "cluster/pins/candidates.h"
#include "tests/sim/sim_clock.h"
#include "types/hash.h"

#define SEEDS 5
#define DAYS 365
#define HOSTS 20
#define HOSTS_MAX 100
#define GROUPS 10
#define PINS_FIRST 4000
#define PINS_DAILY 30
#define PINS_ONCE 10000
#define PINS_MAX (PINS_FIRST + DAYS * PINS_DAILY + PINS_ONCE)
#define COPIES_MAX 4
#define MOVES_LIMIT_LOWEST 24
#define NEGLIGIBLE_CHANCE 1e-15
#define GB 1e9
#define RECEIVED_DAILY (2000 * GB) /* by one host */

struct host {
	bool up, decommissioned;
	bool broken; /* it cannot pin anything */
	double total, used;
	double busy_until; /* days; when it has received what was allocated to it */
};

/* A copy exists from the day on which its host has received it. INFINITY: never. */
struct copy {
	unsigned host;
	double day;
};

struct sim_pin {
	double size;
	int32_t min, max;
	int64_t changes;
	struct copy v[COPIES_MAX]; /* the allocations */
	unsigned n;
	/* Kept by a decommissioned host until the new copy exists; host HOSTS_MAX: none. */
	struct copy kept;
};

static struct cluster_sim {
	double day;
	struct host hosts[HOSTS_MAX];
	unsigned n_hosts;
	struct sim_pin pins[PINS_MAX];
	unsigned n_pins, lost_singles;
	/* what alloc_pick sees */
	struct candidates_view view;
	struct alloc_peer peers[HOSTS_MAX];
	struct peerid members[HOSTS_MAX];
} s;

/* ---- chance ---- */

static double uniform(void)
{
	return ((double)sim_roll(1u << 30) + 0.5) / (double)(1u << 30);
}

/* Log-normal, with a median of 100 MB; a few are larger than 10 GB. */
static double any_size(void)
{
	return 0.1 * GB * exp(1.3 * sqrt(-2 * log(uniform())) * cos(2 * 3.14159265 * uniform()));
}

/* ---- the rule ---- */

static struct peerid id_of(unsigned host)
{
	return (struct peerid){ .len = 2, .bytes = { 0, (uint8_t)host } };
}

static void look(void)
{
	static const char racks[GROUPS + 1] = "abcdefghij";
	struct candidates_view *v = &s.view;

	*v = (struct candidates_view){ .n_metrics = 2, .peers = s.peers, .members = s.members };
	for (int full = 0; full <= 1; full++)
		for (unsigned i = 0; i < s.n_hosts; i++) {
			const struct host *h = &s.hosts[i];
			double free = h->total - h->used;

			if (!h->up || (h->decommissioned || free <= 0) != full)
				continue;
			s.members[v->n_members] = id_of(i);
			s.peers[v->n_members++] = (struct alloc_peer){
				id_of(i),
				{ alloc_metric(&(struct metric){ .value = &racks[i % GROUPS],
								 .value_len = 1,
								 .partitionable = true }),
				  { .weight = (int64_t)free } }
			};
			v->n_peers += !full;
		}
}

static struct copy receive(unsigned host, double size)
{
	struct host *h = &s.hosts[host];

	h->used += size;
	if (h->broken)
		return (struct copy){ host, INFINITY };
	if (h->busy_until < s.day)
		h->busy_until = s.day;
	h->busy_until += size / RECEIVED_DAILY;
	return (struct copy){ host, h->busy_until };
}

/* Allocates a pin, without @gone (HOSTS_MAX: none). */
static void allocate(unsigned i, unsigned gone, bool fill)
{
	struct sim_pin *p = &s.pins[i], old = *p;
	struct peerid holders[COPIES_MAX], excluded = id_of(gone), *chosen;
	uint8_t raw[36] = { 1, 0x55, 0x12, 32 };
	struct alloc_request rq = { .salt = p->changes++,
				    .min = p->min,
				    .max = p->max,
				    .fill = fill,
				    .holders = holders,
				    .n_holders = p->n,
				    .excluded = &excluded,
				    .n_excluded = gone < HOSTS_MAX };
	struct cid cid;
	struct err e;
	size_t n;

	memcpy(raw + 4, &i, sizeof(i));
	assert_int_equal(0, cid_from_bytes(raw, sizeof(raw), &cid, NULL));
	rq.cid = &cid;
	for (unsigned k = 0; k < p->n; k++)
		holders[k] = id_of(p->v[k].host);
	if (alloc_pick(&s.view, &rq, &chosen, &n, &e) < 0)
		fail_msg("day %.0f: %s", s.day, e.msg);
	p->n = 0;
	for (size_t c = 0; c < n; c++) {
		unsigned host = chosen[c].bytes[1], k = 0;

		while (k < old.n && old.v[k].host != host)
			k++;
		p->v[p->n++] = k < old.n ? old.v[k] : receive(host, p->size);
	}
	assert_int_equal(p->n, alloc_groups(&s.view, chosen, n));
	free(chosen);
}

/* ---- what happens ---- */

static void add_host(void)
{
	assert_true(s.n_hosts < HOSTS_MAX);
	s.hosts[s.n_hosts++] = (struct host){ .up = true,
					      .total = (4 << sim_roll(3)) * 1000 * GB,
					      .broken = sim_roll(8) == 0 };
	look();
}

/* The number of moves that shows that a pin circles among broken hosts. Each move is a new draw by
 * free space, so bad luck lasts longer when broken hosts have more of that space. */
static unsigned moves_beyond_chance(void)
{
	double free_space = 0, broken_space = 0;

	for (unsigned i = 0; i < s.n_hosts; i++) {
		const struct host *host = &s.hosts[i];

		if (!host->up || host->decommissioned)
			continue;
		free_space += host->total - host->used;
		if (host->broken)
			broken_space += host->total - host->used;
	}
	assert_true(broken_space < free_space);
	return (unsigned)fmax(MOVES_LIMIT_LOWEST,
			      log(NEGLIGIBLE_CHANCE) / log(broken_space / free_space));
}

/* A host gives the pins that it cannot pin to others, which may be unable, too. */
static void replace_failed(void)
{
	unsigned moves_limit = moves_beyond_chance();

	for (unsigned i = 0; i < s.n_pins; i++) {
		struct sim_pin *p = &s.pins[i];

		for (unsigned k = 0, moves = 0; k < p->n; k++) {
			unsigned host = p->v[k].host;

			if (p->v[k].day < INFINITY || !s.hosts[host].up)
				continue;
			assert_true(++moves < moves_limit);
			s.hosts[host].used -= p->size;
			allocate(i, host, false);
			k = UINT_MAX;
		}
	}
	look();
}

static void add_pins(unsigned n)
{
	while (n-- > 0) {
		struct sim_pin *p = &s.pins[s.n_pins];

		*p = (struct sim_pin){ .size = any_size(), .kept.host = HOSTS_MAX };
		p->min = 1 + (int32_t)sim_roll(3);
		p->max = p->min + (int32_t)sim_roll(2);
		allocate(s.n_pins++, HOSTS_MAX, true);
	}
	replace_failed();
}

static bool exists(const struct copy *c)
{
	return c->host < HOSTS_MAX && s.hosts[c->host].up && c->day <= s.day;
}

static unsigned count_copies(const struct sim_pin *p)
{
	unsigned n = exists(&p->kept);

	for (unsigned k = 0; k < p->n; k++)
		n += exists(&p->v[k]);
	return n;
}

/* The day on which every host has received its copies. */
static double all_received(void)
{
	double day = s.day;

	for (unsigned i = 0; i < s.n_hosts; i++)
		if (s.hosts[i].up && s.hosts[i].busy_until > day)
			day = s.hosts[i].busy_until;
	return day;
}

/* No host received more than twice its share of @bytes by free space, and three large pins. */
static void check_shares(const double before[HOSTS_MAX], double bytes, double largest)
{
	double free = 0;

	for (unsigned i = 0; i < s.n_hosts; i++)
		free +=
		    s.hosts[i].up && !s.hosts[i].decommissioned ? s.hosts[i].total - before[i] : 0;
	for (unsigned i = 0; i < s.n_hosts; i++) {
		double share = bytes / free * (s.hosts[i].total - before[i]);
		double got = s.hosts[i].used - before[i];

		if (got > 2 * share + 3 * largest)
			fail_msg("day %.0f: host %u gets %.0f of %.0f GB; its share is %.0f", s.day,
				 i, got / GB, bytes / GB, share / GB);
	}
}

/* Replaces the copies of a host, which is gone or decommissioned. */
static void replace_copies(unsigned gone)
{
	double bytes = 0, largest = 0, before[HOSTS_MAX];

	for (unsigned i = 0; i < s.n_hosts; i++)
		before[i] = s.hosts[i].used;
	for (unsigned i = 0; i < s.n_pins; i++) {
		struct sim_pin *p = &s.pins[i];
		unsigned k = 0;

		while (k < p->n && p->v[k].host != gone)
			k++;
		if (k == p->n)
			continue;
		if (s.hosts[gone].up) {
			p->kept = p->v[k];
		} else if (count_copies(p) == 0) {
			if (p->min > 1)
				fail_msg("day %.0f: a pin of %d copies is lost", s.day, p->min);
			s.lost_singles++;
		}
		bytes += p->size;
		largest = p->size > largest ? p->size : largest;
		allocate(i, gone, false);
	}
	look();
	check_shares(before, bytes, largest);
}

static unsigned any_host(void)
{
	unsigned i;

	do
		i = sim_roll(s.n_hosts);
	while (!s.hosts[i].up || s.hosts[i].decommissioned);
	return i;
}

/* All copies exist: each pin has its minimum, and a decommissioned host can be switched off. */
static void check_rest(void)
{
	for (unsigned i = 0; i < s.n_pins; i++) {
		s.pins[i].kept.host = HOSTS_MAX;
		assert_true((int32_t)count_copies(&s.pins[i]) >= s.pins[i].min);
	}
	for (unsigned i = 0; i < s.n_hosts; i++)
		s.hosts[i].up &= !s.hosts[i].decommissioned;
}

static void disturb(void)
{
	unsigned host = any_host();

	check_rest();
	if (s.view.n_peers < HOSTS || sim_roll(3) == 0) {
		add_host();
		return;
	}
	if (sim_roll(2))
		s.hosts[host].up = false;
	else
		s.hosts[host].decommissioned = true;
	look();
	replace_copies(host);
}

static void begin(uint64_t seed)
{
	memset(&s, 0, sizeof(s));
	sim_clock_start(seed);
}

/* Allocates many pins of one copy, and returns what the host with most of them gets, as a multiple
 * of its share by free space. */
static double spread_pins(void)
{
	double before[HOSTS_MAX], bytes = 0, free = 0, most = 0;

	look();
	for (unsigned i = 0; i < s.n_hosts; i++)
		before[i] = s.hosts[i].used;
	for (unsigned i = 0; i < PINS_ONCE; i++) {
		s.pins[s.n_pins] = (struct sim_pin){ .size = any_size(), .min = 1, .max = 1 };
		bytes += s.pins[s.n_pins].size;
		allocate(s.n_pins++, HOSTS_MAX, true);
	}
	for (unsigned i = 0; i < s.n_hosts; i++)
		free +=
		    s.hosts[i].up && !s.hosts[i].decommissioned ? s.hosts[i].total - before[i] : 0;
	for (unsigned i = 0; i < s.n_hosts; i++) {
		double share = bytes / free * (s.hosts[i].total - before[i]);

		if (s.hosts[i].up && (s.hosts[i].used - before[i]) / share > most)
			most = (s.hosts[i].used - before[i]) / share;
	}
	return most;
}

static void a_year_of_changing_hosts_loses_no_pin(void **state)
{
	unsigned first, seeds = sim_seeds(SEEDS, &first);
	double sum = 0;

	for (unsigned seed = first; seed < first + seeds; seed++) {
		/* If the test fails, ./test prints the last seed. */
		print_message("# seed %u\n", seed);
		begin(seed);
		while (s.n_hosts < HOSTS)
			add_host();
		add_pins(PINS_FIRST);
		for (s.day = 1; s.day <= DAYS; s.day++) {
			if (all_received() <= s.day && sim_roll(7) == 0)
				disturb();
			add_pins(PINS_DAILY);
		}
		sum += spread_pins();
		assert_true(s.n_hosts > HOSTS + 10 && s.lost_singles > 0);
		sim_clock_stop();
	}
	print_message("# %u seeds, the hosts after a year: %.2f\n", seeds, sum / seeds);
	assert_true(seeds < SEEDS || sum / seeds < 1.4);
}

/* The largest content of a host, as a multiple of the mean. What remains with many hosts comes from
 * single large pins. */
static void one_operation_is_spread_over_3_10_and_100_hosts(void **state)
{
	static const struct {
		unsigned hosts;
		double most;
	} cases[] = { { 3, 1.05 }, { 10, 1.25 }, { 100, 2.3 } };
	unsigned first, seeds = sim_seeds(SEEDS, &first);

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		double sum = 0;

		for (unsigned seed = first; seed < first + seeds; seed++) {
			begin(seed);
			while (s.n_hosts < cases[i].hosts)
				s.hosts[s.n_hosts++] =
				    (struct host){ .up = true, .total = 1e6 * GB };
			sum += spread_pins();
			sim_clock_stop();
		}
		printf("# %u hosts: %.2f\n", cases[i].hosts, sum / seeds);
		assert_true(seeds < SEEDS || sum / seeds < cases[i].most);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_year_of_changing_hosts_loses_no_pin),
		cmocka_unit_test(one_operation_is_spread_over_3_10_and_100_hosts),
	};

	return hash_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
