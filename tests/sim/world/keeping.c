#include "tests/sim/world/keeping.h"

#include <stdio.h>
#include <string.h>

#include "store/holes.h"
#include "store/pinset.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/kubo/node.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"
#include "tests/sim/world/tally.h"
#include "types/versions/time_name.h"
#include "types/versions/version_info.h"
#include "util/clock.h"

#define PROMISED_TIME (7 * DAY)

/* A state that was complete on a holder. Times are Unix times in nanoseconds. */
struct state {
	char name[NAME_BYTES];
	struct cid cid;
	int64_t completed;
	int64_t seen;     /* The holder has shown it as the present state until this time. */
	bool is_first;    /* The name has had no state before. */
	bool is_followed; /* A later state of the name has become complete. */
};

static struct holder {
	bool is_watched, has_unknown_states, has_full_disk;
	struct buf states;
} holders[MACHINES_MAX];

void keeping_watch(const struct machine *holder)
{
	holders[holder->index].is_watched = true;
}

void keeping_forget(const struct machine *holder)
{
	holders[holder->index].has_unknown_states = true;
	buf_reset(&holders[holder->index].states);
}

void keeping_end(void)
{
	each_machine (machine) {
		holders[machine->index].is_watched = false;
		keeping_forget(machine);
	}
}

void keeping_note_full_disk(const struct machine *holder)
{
	holders[holder->index].has_full_disk = true;
}

/* Returns whether @pin is a watched state. If so, fills @ret, which follows the earlier states. */
static bool begin_state(const struct pin *pin, int64_t time_ns, struct state *ret)
{
	struct holder *holder = &holders[fiber_machine()->index];
	struct state state = { .completed = time_ns,
			       .seen = time_ns,
			       .is_first = !holder->has_unknown_states };
	struct version_info info;

	version_info_read(pin, &info);
	if (!holder->is_watched || !version_is_made(&info) || version_is_earlier(&info) ||
	    pin->name.n == 0 || pin->max_depth != PIN_DEPTH_RECURSIVE)
		return false;
	snprintf(state.name, sizeof(state.name), "%.*s", (int)pin->name.n, pin->name.p);
	cid_copy(&state.cid, &pin->cid);
	each_item (struct state, earlier, &holder->states) {
		if (strcmp(earlier->name, state.name) == 0) {
			earlier->is_followed = true;
			state.is_first = false;
		}
	}
	*ret = state;
	return true;
}

void keeping_note_complete(const struct pin *pin, int64_t time_ns)
{
	struct state state;

	if (begin_state(pin, time_ns, &state))
		item_add(&holders[fiber_machine()->index].states, &state);
}

ORIGINAL("holes_review", typeof(holes_review) original_review);

/* A usable version with holes follows the states before it, as a whole one does. */
WRAP("holes_review", int wrapped_review(struct store_txn *txn, const struct cid *cid))
{
	const int r = original_review(txn, cid);
	struct state state;
	struct pin pin;

	pin_init(&pin);
	if (r == 1 && pinset_read(txn, cid, &pin, NULL) == 0 && begin_state(&pin, 0, &state))
		holders[fiber_machine()->index].has_unknown_states = true;
	pin_deinit(&pin);
	return r;
}

/* ---- what is promised ---- */

static int read_clock(struct daemon *daemon, void *ret)
{
	*(int64_t *)ret = clock_now_ns();
	return 0;
}

void keeping_name_time(struct machine *machine, char ret[TIME_NAME_MAX])
{
	int64_t now;

	need(peer_call(machine, read_clock, &now) == 0);
	need(time_name_format(now / NS_PER_MS, ret) == 0);
}

/* Records which states the holder shows as the present ones. Returns the time before that look. */
static int64_t look_at_present(struct machine *machine)
{
	struct buf tops = BUF_INIT(0);
	int64_t now;

	peer_call(machine, read_clock, &now);
	files_list_tops(machine, &tops);
	each_item (const struct top, top, &tops)
		each_item (struct state, state, &holders[machine->index].states)
			if (!state->is_followed && state->completed < now &&
			    strcmp(state->name, top->name) == 0 &&
			    cid_equal(&state->cid, &top->version) &&
			    files_is_pinned(machine, &state->cid, state->name))
				state->seen = now;
	buf_deinit(&tops);
	return now;
}

static bool is_promised(const struct holder *holder, const struct state *state, int64_t now)
{
	const int64_t period = holder->has_full_disk ? DAY : HOUR;

	return now < state->seen + PROMISED_TIME - MINUTE &&
	       (state->is_first || !state->is_followed ||
		state->completed / period != state->seen / period);
}

/* ---- what is there ---- */

/* Returns whether the folder ~versions/@time of the machine has @state. */
static bool shows(struct machine *machine, const char *time, const struct state *state)
{
	struct buf tops = BUF_INIT(0);
	bool is_shown = false;

	files_list_past(machine, time, &tops);
	each_item (const struct top, top, &tops)
		is_shown |= strncmp(top->name, state->name, strlen(state->name)) == 0 &&
			    cid_equal(&top->version, &state->cid);
	buf_deinit(&tops);
	return is_shown;
}

static void check_state(struct machine *machine, const struct state *state)
{
	const struct node *node = node_of(machine);
	const struct node_pin *pin = node_find_pin(node, &state->cid);
	char time[TIME_NAME_MAX];

	need(time_name_format(state->completed / NS_PER_MS, time) == 0);
	if (!pin || !pin->is_recursive || !node_walk(node, &state->cid, true, NULL, NULL))
		wrong("the Kubo of %s has lost %s as it was at %s (%.80s)", machine->name,
		      state->name, time, cid_text(&state->cid).s);
	if (!shows(machine, time, state))
		wrong("files/~versions/%s of %s lacks %s (%.80s)", time, machine->name, state->name,
		      cid_text(&state->cid).s);
}

static void check_listed(struct machine *machine, const struct state *state)
{
	struct buf times = BUF_INIT(0);
	bool is_listed = false;

	need(files_list_times(machine, &times) == 0);
	buf_each_text (time, &times)
		is_listed = is_listed || (!strstr(time, ".json") && shows(machine, time, state));
	buf_deinit(&times);
	if (!is_listed)
		wrong("files/~versions of %s lists no time with the state %.80s of %s",
		      machine->name, cid_text(&state->cid).s, state->name);
}

/* The peers run during the checks, and can add states. So each state is copied. */
static unsigned each_promised(void (*check)(struct machine *machine, const struct state *state))
{
	unsigned n_earlier = 0;

	each_machine (machine) {
		const struct holder *holder = &holders[machine->index];
		const int64_t now =
		    holder->is_watched && peer_of(machine) ? look_at_present(machine) : 0;

		for (size_t i = 0; now != 0 && i < item_count(struct state, &holder->states); i++) {
			const struct state state = *item_at(struct state, &holder->states, i);

			/* The transaction that has completed a state can still be running. */
			if (state.completed > now - SECOND || !is_promised(holder, &state, now))
				continue;
			tally(RULE_STATE);
			check(machine, &state);
			n_earlier += state.seen != now;
		}
	}
	return n_earlier;
}

unsigned keeping_check(void)
{
	return each_promised(check_state);
}

void keeping_check_listed(void)
{
	each_promised(check_listed);
}
