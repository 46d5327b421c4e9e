/*
 * A hundred days of files/ in a cluster of three to five members. They are switched off or work
 * offline, some clocks are wrong, Kubo collects garbage and runs short of space, and users edit,
 * move and remove folders and import old dumps. A name has one author at a time. vsim_oracle.c
 * checks what the manual promises about versions. PINFS_SIM_FIRST and PINFS_SIM_SEEDS choose the
 * seeds, and PINFS_SIM_TRACE prints the events.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "tests/sim/vsim.h"
#include "types/hash.h"

#define SEEDS 50
#define START (20000 * DAY)
#define DAYS 100
#define DUMPS 4
#define RECENT 8 /* contents of a name to which a user can return */
/* The end of a seed needs some contents. */
#define CONTENTS_SPARE (2 * VSIM_NAMES)

static struct plan {
	bool lacks_space, has_subsets;
	int64_t next_action, next_shortage;
	/* A session is a number of actions of one member, mostly in one folder. */
	unsigned actions, author, name;
	struct vsim_content *recent[VSIM_NAMES][RECENT];
	struct vsim_dump dumps[DUMPS];
	unsigned n_dumps, runs;
} plan;

/* ---- chance ---- */

/* A time between @least and @most. Each doubling is equally likely. */
static int64_t any_time(int64_t least, int64_t most)
{
	unsigned doublings = 1;
	int64_t time;

	while (least << doublings < most)
		doublings++;
	time = least << sim_roll(doublings);
	time += sim_roll((unsigned)time);
	return time < most ? time : most;
}

static unsigned any_holders(void)
{
	const unsigned first = sim_roll(vsim.n_members);

	if (!plan.has_subsets)
		return (1u << vsim.n_members) - 1;
	return 1u << first | 1u << (first + 1 + sim_roll(vsim.n_members - 1)) % vsim.n_members;
}

/* ---- members ---- */

static void set_presence(struct vsim_member *member, enum vsim_presence presence)
{
	static const char *const texts[] = { "connected", "offline", "switched off" };

	vsim_say("member %u is %s", member->index, texts[presence]);
	if (presence == VSIM_OFF)
		clocks_clear(&member->clocks);
	member->presence = presence;
	member->next_presence =
	    vsim.now + (presence == VSIM_CONNECTED ? any_time(12 * HOUR, 30 * DAY)
						   : any_time(5 * MINUTE, 35 * DAY));
	vsim.must_sync = true;
}

static void leave(struct vsim_member *member)
{
	set_presence(member, sim_chance(50) ? VSIM_OFFLINE : VSIM_OFF);
}

/* Only the first clock goes wrong. Among five, it is ahead, and the second one is behind. */
static void change_clock(struct vsim_member *member)
{
	const bool is_ahead = vsim.n_members == 5 ? member->index == 0 : sim_chance(50);

	if (member->offset != 0)
		member->offset = 0;
	else
		member->offset = (is_ahead ? 1 : -1) * any_time(2 * HOUR, VSIM_OFFSET_MAX);
	member->run = ++plan.runs;
	member->next_clock = vsim.now + (member->offset != 0 ? any_time(HOUR, 20 * DAY)
							     : any_time(2 * DAY, 30 * DAY));
	vsim_say("the clock of member %u is off by %lld s", member->index,
		 (long long)member->offset);
}

static void disturb(void)
{
	for (unsigned i = 0; i < vsim.n_members; i++) {
		struct vsim_member *member = &vsim.members[i];

		if (vsim.now >= member->next_clock)
			change_clock(member);
		if (vsim.now < member->next_presence)
			continue;
		if (member->presence == VSIM_CONNECTED)
			leave(member);
		else
			set_presence(member, VSIM_CONNECTED);
	}
	if (plan.lacks_space && vsim.now >= plan.next_shortage) {
		struct vsim_member *member = &vsim.members[vsim.n_members - 1];

		member->is_short = !member->is_short;
		plan.next_shortage = vsim.now + (member->is_short ? any_time(HOUR, 2 * DAY)
								  : any_time(2 * DAY, 20 * DAY));
	}
}

/* ---- users ---- */

/* A name has one author at a time: a member changes it only if it knows its last change. */
static bool may_write(const struct vsim_member *member, unsigned name)
{
	return member->presence != VSIM_OFF && member->seen[name] == vsim.names[name].last_change;
}

static struct vsim_content *next_content(unsigned name, const struct vsim_value *base)
{
	uint64_t size = base ? base->content->size : 0;
	struct vsim_content *content;

	if (size < 1000)
		size = 1000000;
	else if (sim_chance(25))
		size = size * (30 + sim_roll(70)) / 100;
	else
		size += size * sim_roll(20) / 100;
	if (sim_chance(4))
		vsim.names[name].holders = any_holders();
	content = vsim_content_new(size, vsim.names[name].holders);
	plan.recent[name][content->id % RECENT] = content;
	return content;
}

static void edit(struct vsim_member *member, unsigned name, const struct vsim_value *base)
{
	struct vsim_content *old = plan.recent[name][sim_roll(RECENT)];
	const int64_t quiet_s = vsim.now - vsim.names[name].changed;
	const int64_t age_s = sim_roll((unsigned)(quiet_s < MINUTE ? quiet_s : MINUTE) + 1);
	const bool can_return =
	    old && !old->present && (!old->winner || old->winner->truth.name == name);

	if (can_return && sim_chance(15) && !vsim_avoids_change(member, old))
		vsim_store(member, name, old, age_s);
	else
		vsim_store(member, name, next_content(name, base), age_s);
}

static void import(struct vsim_member *member)
{
	const unsigned n = plan.n_dumps < DUMPS ? plan.n_dumps : DUMPS;
	const struct vsim_dump *dump;

	for (unsigned name = 0; name < VSIM_NAMES; name++)
		if (n == 0 || !may_write(member, name))
			return;
	for (unsigned id = 0; id < vsim.n_contents; id++)
		if (vsim_avoids_change(member, vsim.contents[id]))
			return;
	dump = &plan.dumps[sim_roll(n)];
	vsim_import(member, dump, sim_chance(20));
}

static void act(struct vsim_member *member, unsigned name)
{
	const struct vsim_value *base = vsim_shown(member, name);
	const unsigned dice = sim_roll(100), other = sim_roll(VSIM_NAMES);

	if (dice < 3) {
		vsim_export(member, &plan.dumps[plan.n_dumps++ % DUMPS]);
	} else if (dice < 6) {
		import(member);
	} else if (dice < 11 && base) {
		vsim_remove(member, name);
	} else if (dice < 25 && base && may_write(member, other) && !vsim_shown(member, other)) {
		vsim_move(member, name, other, sim_chance(50) ? next_content(other, base) : NULL);
	} else if (dice >= (base ? 98 : 70) &&
		   vsim.now + member->offset > vsim.names[name].last_timestamp) {
		vsim_pin_foreign(member, name, next_content(name, base));
	} else {
		edit(member, name, base);
	}
}

static void use(void)
{
	struct vsim_member *member;

	if (plan.actions == 0) {
		plan.actions = 1 + sim_roll(sim_chance(50) ? 3 : 14);
		plan.name = sim_roll(VSIM_NAMES);
		plan.author = sim_roll(vsim.n_members);
		for (unsigned i = 0;
		     i < vsim.n_members && !may_write(&vsim.members[plan.author], plan.name); i++)
			plan.author = (plan.author + 1) % vsim.n_members;
	}
	member = &vsim.members[plan.author];
	if (may_write(member, plan.name) && vsim.n_contents < VSIM_CONTENTS_MAX - CONTENTS_SPARE)
		act(member, plan.name);
	if (--plan.actions > 0) {
		plan.next_action = vsim.now + any_time(20, 80 * MINUTE);
		return;
	}
	plan.next_action =
	    vsim.now + (sim_chance(3) ? any_time(7 * DAY, 21 * DAY) : any_time(HOUR, 4 * DAY));
	/* A laptop is closed when the others know of its last version, but have not copied it. */
	if (member->presence == VSIM_CONNECTED && sim_chance(12)) {
		vsim_sync();
		leave(member);
	}
}

/* ---- time ---- */

static void step(bool is_calm)
{
	int64_t elapsed_s = vsim.busy ? 10 * MINUTE : 1 + HOUR + sim_roll(2 * HOUR);
	unsigned connected = 0;

	if (!is_calm && plan.next_action - vsim.now < elapsed_s)
		elapsed_s = plan.next_action - vsim.now;
	for (unsigned i = 0; !is_calm && i < vsim.n_members; i++)
		if (vsim.members[i].next_presence - vsim.now < elapsed_s)
			elapsed_s = vsim.members[i].next_presence - vsim.now;
	vsim.now += elapsed_s;
	vsim.busy = false;
	if (!is_calm)
		disturb();
	for (unsigned i = 0; i < vsim.n_members; i++) {
		connected += vsim.members[i].presence == VSIM_CONNECTED;
		/* The others remember a wrong clock for a day. */
		if (vsim.members[i].offset != 0)
			vsim_disturb(vsim.now + DAY);
	}
	if (connected < 2)
		vsim_disturb(vsim.now);
	vsim_ping(elapsed_s);
	vsim_sync();
	if (!is_calm && vsim.now >= plan.next_action)
		use();
	for (unsigned i = 0, first = sim_roll(vsim.n_members); i < vsim.n_members; i++) {
		struct vsim_member *member = &vsim.members[(first + i) % vsim.n_members];

		vsim_sync();
		if (member->presence == VSIM_OFF)
			continue;
		vsim_oracle_check_member(member);
		vsim_tick(member);
		vsim_oracle_check_member(member);
	}
	vsim_sync();
	vsim_oracle_check_deadlines();
	vsim_forget();
}

static void begin(uint64_t seed)
{
	memset(&vsim, 0, sizeof(vsim));
	memset(&plan, 0, sizeof(plan));
	sim_clock_start(seed);
	vsim.now = START;
	vsim.days = sim_chance(70) ? 7 : 1 + (int32_t)sim_roll(14);
	vsim.n_members = 3 + sim_roll(3);
	plan.lacks_space = sim_chance(30);
	plan.has_subsets = sim_chance(40);
	plan.next_action = START + 1;
	for (unsigned i = 0; i < vsim.n_members; i++) {
		struct vsim_member *member = &vsim.members[i];
		const bool goes_wrong = i == 0 || (i == 1 && vsim.n_members == 5);

		member->index = i;
		member->run = ++plan.runs;
		member->id = (struct peerid){ .len = 34, .bytes = { 0x12, 32, (uint8_t)i } };
		member->next_clock = goes_wrong ? START + any_time(DAY, 30 * DAY) : NEVER;
		set_presence(member, VSIM_CONNECTED);
	}
	for (unsigned name = 0; name < VSIM_NAMES; name++)
		vsim.names[name].holders = any_holders();
}

static void rest(int64_t seconds)
{
	for (const int64_t end = vsim.now + seconds; vsim.now < end;)
		step(true);
}

static void make_peace(void)
{
	for (unsigned i = 0; i < vsim.n_members; i++) {
		set_presence(&vsim.members[i], VSIM_CONNECTED);
		vsim.members[i].offset = 0;
		vsim.members[i].is_short = false;
	}
	rest(DAY);
	/* An import can bring back a version whose content is gone. The members rightly keep their
	 * last copies until a user writes to that folder again. */
	for (unsigned name = 0; name < VSIM_NAMES; name++) {
		const struct vsim_value *shown = vsim_shown(&vsim.members[0], name);
		bool has_blocks = false;

		for (unsigned i = 0; shown && i < vsim.n_members; i++)
			has_blocks |= shown->content->rows[i].has_blocks;
		if (shown && !has_blocks)
			vsim_store(&vsim.members[0], name, next_content(name, shown), 0);
	}
	rest(vsim.days * DAY + VSIM_OFFSET_MAX + DAY);
}

static void months_of_use_keep_what_the_manual_promises(void **state)
{
	unsigned first, n = sim_seeds(SEEDS, &first);

	sim_trace = getenv("PINFS_SIM_TRACE") != NULL;
	for (unsigned seed = first; seed < first + n; seed++) {
		/* If the test fails, ./test prints the last seed. */
		print_message("# seed %u\n", seed);
		begin(seed);
		while (vsim.now < START + DAYS * DAY)
			step(false);
		make_peace();
		vsim_oracle_check_end();
		vsim_free();
		sim_clock_stop();
	}
	print_message("# %u seeds\n", n);
#define X(name)                                                                                    \
	print_message("# " #name ": %u\n", vsim_counts.name);                                      \
	assert_true(n < SEEDS || vsim_counts.name >= 10);
	VSIM_SITUATIONS(X)
#undef X
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(months_of_use_keep_what_the_manual_promises),
	};

	return hash_init() < 0 ? 1 : cmocka_run_group_tests_name("versions_sim", tests, NULL, NULL);
}
