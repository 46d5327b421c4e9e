#include "tests/sim/world/record_ages.h"

#include "store/versions/records.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/clocks.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/tally.h"

/* A record that the judge has seen open from @first to @last, as time_passed gives them. */
struct sighting {
	struct record_key key;
	struct cid cid;
	int64_t first, last;
	int64_t first_running; /* @first, as time_running gives it */
};

static struct buf sightings[MACHINES_MAX];
static bool had_full_disk[MACHINES_MAX];

static int64_t end_of(const struct sighting *sighting)
{
	return sighting->last + (sighting->last >= sighting->first + 2 * HOUR ? 7 * DAY : HOUR) -
	       MINUTE;
}

static void note_open(struct buf *known, const struct version_record *record)
{
	struct sighting first = { .key = record->key,
				  .first = time_passed(),
				  .last = time_passed(),
				  .first_running = time_running() };

	each_item (struct sighting, sighting, known) {
		if (memcmp(&sighting->key, &record->key, sizeof(record->key)) == 0) {
			sighting->last = time_passed();
			return;
		}
	}
	record_cid(record, &first.cid);
	item_add(known, &first);
}

void record_ages_check(const struct store_txn *txn)
{
	const struct machine *machine = fiber_machine();
	struct buf *known = &sightings[machine->index];
	struct version_record record = { .state = RECORD_OPEN };

	if (had_full_disk[machine->index])
		return;
	while (records_next(txn, NULL, &record.key, &record) == 0)
		if (record.state == RECORD_OPEN)
			note_open(known, &record);
	each_item (const struct sighting, sighting, known) {
		if (time_passed() >= end_of(sighting))
			continue;
		if (records_get(txn, &sighting->key, &record) < 0)
			wrong("%s has ended its record of %s %s too early", machine->name,
			      copies_block_text(&sighting->cid).s,
			      duration_text(end_of(sighting) - time_passed()).s);
		if (record.state != RECORD_OPEN)
			tally(time_passed() + machine->clock_error_ns > end_of(sighting)
				  ? RULE_RECORD_BY_WRONG_DATE
				  : RULE_RECORD);
	}
}

void record_ages_forget(const struct machine *machine)
{
	buf_reset(&sightings[machine->index]);
}

void record_ages_lose_power(const struct machine *machine)
{
	struct buf *known = &sightings[machine->index];
	size_t n_durable = 0;

	each_item (const struct sighting, sighting, known)
		n_durable += sighting->first_running < time_running() - WRITE_BACK_TIME;
	known->len = n_durable * sizeof(struct sighting);
}

void record_ages_note_full_disk(const struct machine *machine)
{
	had_full_disk[machine->index] = true;
}
