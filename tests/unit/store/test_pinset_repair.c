#include "tests/lib/unit.h"

#include "store/blocks.h"
#include "store/copy.h"
#include "store/export.h"
#include "store/lost.h"
#include "store/pinset_repair.h"
#include "store/row_check.h"
#include "store/verify.h"
#include "tests/lib/store_fixture.h"

#define PINS 7
#define VICTIM 3
#define HEIGHT 5
#define DUMP_MAX 8192

static void encode(unsigned i, const char *name, struct cid *cid, struct buf *value)
{
	struct pin pin;

	pin_init(&pin);
	store_fix_pin(&pin, i, name);
	pin.expire_at = 1900000000;
	cid_copy(cid, &pin.cid);
	assert_int_equal(0, pin_pb_encode(&pin, value));
	pin_deinit(&pin);
}

/* Stores the pin @i. Unless @height is 0, a block of the history has its value too. */
static int try_put(struct store_txn *txn, unsigned i, const char *name, uint64_t height)
{
	struct buf value = BUF_INIT(0);
	struct key_row entry;
	struct cid cid, block;
	struct sortkey key;
	uint64_t number;
	int r;

	encode(i, name, &cid, &value);
	sortkey_of_cid(cid.bytes, cid.len, &key);
	r = pinset_key_make(txn, &key, &entry);
	if (r == 0)
		r = pinset_set(txn, &key, &entry, &cid, value.data, value.len, height, 0, 0);
	if (r == 0 && height != 0) {
		assert_int_equal(0, buf_append(&value, &height, sizeof(height)));
		cid_of_block(CODEC_DAG_PB, value.data, value.len, &block);
		assert_int_equal(0,
				 blocks_put(txn, &block, value.data, value.len, height, &number));
		assert_int_equal(0, elements_add(txn, entry.kid, number));
	}
	buf_deinit(&value);
	return r;
}

struct victim {
	struct cid cid;
	struct sortkey key;
	struct pin_row row;
	char dump[DUMP_MAX]; /* The dump of the undamaged pinset. */
};

static ssize_t dump(const struct store_txn *txn, char out[DUMP_MAX])
{
	struct export *export;
	ssize_t n;

	memset(out, 0, DUMP_MAX);
	assert_int_equal(0, export_new(txn, &export));
	n = export_read(export, 0, out, DUMP_MAX - 1);
	if (n > 0)
		n = export_read(export, (size_t)n, out + n, DUMP_MAX - 1 - (size_t)n);
	export_free(export);
	return n;
}

static void fill(struct store_txn *txn, uint64_t height, struct victim *ret)
{
	for (unsigned i = 0; i < PINS; i++) {
		const char name[] = { 'p', 'i', 'n', (char)('0' + i), 0 };

		assert_int_equal(0, try_put(txn, i, name, height));
	}
	store_fix_cid(VICTIM, &ret->cid);
	sortkey_of_cid(ret->cid.bytes, ret->cid.len, &ret->key);
	assert_int_equal(0, pinset_find(txn, &ret->cid, &ret->row));
	assert_int_equal(0, dump(txn, ret->dump));
}

enum part {
	ROW,
	SERIAL,
	SUM,
	KEY,
	ENTRY,
	NAME,
	NAME_NUMBER,
	NAME_PIN,
	PART_NR
};

/* Returns the bytes of @part. They are writable if @txn has changed their page. */
static MDB_val locate(const struct store_txn *txn, const struct victim *victim, enum part part)
{
	const uint64_t serial = victim->row.serial;
	uint8_t group[DUE_KEY], name_pin[NAME_PIN_KEY];
	const struct {
		enum table table;
		bool is_key;
		MDB_val key;
	} parts[] = {
		[ROW] = { TABLE_PINS, false, val_u64(&serial) },
		[SERIAL] = { TABLE_PINS, true, val_u64(&serial) },
		[SUM] = { TABLE_DUE, false, due_key(group, SUMS_KIND, 0, serial / SUMS_PER_GROUP) },
		[KEY] = { TABLE_KEYS, true, val_of(victim->key.bytes, victim->key.len) },
		[ENTRY] = { TABLE_KEYS, false, val_of(victim->key.bytes, victim->key.len) },
		[NAME] = { TABLE_NAMES, true, val_of("pin3", 4) },
		[NAME_NUMBER] = { TABLE_NAMES, false, val_of("pin3", 4) },
		[NAME_PIN] = { TABLE_NAME_PINS, true,
			       name_pin_key(name_pin, victim->row.name, serial) },
	};
	MDB_val key = parts[part].key, val;
	MDB_cursor *cursor;

	assert_int_equal(0, table_cursor(txn, parts[part].table, &cursor));
	assert_int_equal(0, cursor_move(cursor, &key, &val, MDB_SET_KEY));
	mdb_cursor_close(cursor);
	if (part == SUM)
		return val_of((uint8_t *)val.mv_data +
				  serial % SUMS_PER_GROUP * sizeof(struct row_sum),
			      sizeof(struct row_sum));
	return parts[part].is_key ? key : val;
}

static void flip(MDB_val bytes, size_t bit)
{
	((uint8_t *)bytes.mv_data)[bit / 8] ^= (uint8_t)(1 << bit % 8);
}

/* Changes a letter of the victim's name, which leaves a valid pin. */
static void damage_name(struct store_txn *txn, const struct victim *victim)
{
	const MDB_val row = locate(txn, victim, ROW);
	uint8_t bytes[DUMP_MAX];

	memcpy(bytes, row.mv_data, row.mv_size);
	flip(val_of(memmem(bytes, row.mv_size, "pin3", 4), 1), 0);
	assert_int_equal(0, table_put(txn, TABLE_PINS, val_u64(&victim->row.serial),
				      val_of(bytes, row.mv_size)));
}

static int repair(struct store_txn *txn)
{
	struct buf report = BUF_INIT(0);
	const int r = pinset_repair(txn, &report);

	buf_deinit(&report);
	return r;
}

/* Returns NULL if the pinset is as it was, and otherwise what differs. */
static const char *find_difference(const struct store_txn *txn, const struct victim *victim)
{
	uint64_t name, own_name, serial;
	struct unpin_row unpin;
	char text[DUMP_MAX];
	struct pin_row row;

	if (dump(txn, text) != 0 || strcmp(text, victim->dump) != 0)
		return "the dump";
	if (pinset_find(txn, &victim->cid, &row) < 0 || row.serial != victim->row.serial ||
	    row.kid != victim->row.kid || row.priority != victim->row.priority ||
	    row.timestamp != victim->row.timestamp || row.flags & PIN_ROW_PENDING ||
	    row.document_len != victim->row.document_len)
		return "the head";
	if (names_find(txn, "pin3", 4, &name) < 0 || names_next_pin(txn, name, 0, &serial) < 0 ||
	    serial != row.serial || pinset_name_number(txn, &row, &own_name) < 0 ||
	    own_name != name)
		return "the name";
	return unpin_next(txn, 0, &unpin) == -ENOENT ? NULL : "the unpins";
}

/* Returns whether no pin seems to be absent, and a dump has nothing wrong. */
static bool misleads_nobody(const struct store_txn *txn, const struct victim *victim)
{
	char text[DUMP_MAX];
	struct pin_row row;
	struct cid cid;

	for (unsigned i = 0; i < PINS; i++) {
		store_fix_cid(i, &cid);
		if (pinset_find(txn, &cid, &row) == -ENOENT &&
		    pinset_confirm_absence(txn, &cid) == 0)
			return false;
	}
	if (dump(txn, text) == -EUCLEAN)
		return strncmp(text, victim->dump, strlen(text)) == 0;
	return strcmp(text, victim->dump) == 0;
}

/* Returns the number of bits of @part that the test covers. */
static size_t flip_and_repair(struct store_fix *fix, bool is_sealed, enum part part, size_t bit)
{
	struct store_txn *txn = store_fix_write(fix);
	const char *difference;
	struct victim victim;
	MDB_val bytes;

	fill(txn, HEIGHT, &victim);
	if (!is_sealed)
		assert_int_equal(0, sums_put(txn, victim.row.serial, (struct row_sum){ 0 }));
	bytes = locate(txn, &victim, part);
	flip(bytes, bit);
	fix->store->sums_memo.gen = NULL;
	if (is_sealed && !misleads_nobody(txn, &victim))
		difference = "what readers see";
	else
		difference = repair(txn) < 0 ? "the repair" : find_difference(txn, &victim);
	store_abort(txn);
	if (difference)
		fail_msg("bit %zu of part %d spoils %s", bit, part, difference);
	return 8 *
	       (part == ROW && !is_sealed ? bytes.mv_size - victim.row.value_len : bytes.mv_size);
}

STORE_TEST(any_flipped_bit_in_a_row_or_its_indexes_is_repaired)
{
	for (enum part part = 0; part < PART_NR; part++)
		for (size_t bit = 0, n = 1; bit < n; bit++)
			n = flip_and_repair(*state, true, part, bit);
}

STORE_TEST(without_a_checksum_any_flipped_bit_outside_the_value_is_repaired)
{
	for (enum part part = 0; part < PART_NR; part++)
		for (size_t bit = 0, n = 1; bit < n; bit++)
			n = flip_and_repair(*state, false, part, bit);
}

STORE_TEST(a_flipped_name_is_repaired_without_a_checksum)
{
	struct store_txn *txn = store_fix_write(*state);
	struct victim victim;

	fill(txn, HEIGHT, &victim);
	assert_int_equal(0, sums_put(txn, victim.row.serial, (struct row_sum){ 0 }));
	damage_name(txn, &victim);
	assert_int_equal(1, repair(txn));
	assert_null(find_difference(txn, &victim));
	store_abort(txn);
}

STORE_TEST(a_row_that_an_earlier_release_has_changed_is_no_damage_and_is_sealed)
{
	struct store_fix *fix = *state;
	struct store_txn *txn = store_fix_write(fix);
	struct stored_row row;
	struct victim victim;

	fill(txn, HEIGHT, &victim);
	assert_int_equal(ROW_INTACT, row_check_serial(txn, victim.row.serial, &row));
	for (unsigned i = 1; i <= 2; i++) { /* The first change affects only the priority. */
		assert_int_equal(0, try_put(txn, VICTIM, i == 1 ? "pin3" : "other", HEIGHT + i));
		assert_int_equal(0, sums_put(txn, row.serial, row.sum));
		assert_int_equal(0, repair(txn));
	}
	assert_int_equal(0, store_commit(txn));
	assert_int_equal(0, pinset_check_start(fix->store, NULL, NULL, PINS));
	txn = store_fix_read(fix);
	assert_int_equal(ROW_INTACT, row_check_serial(txn, victim.row.serial, &row));
	store_read_end(txn);
}

STORE_TEST(a_garbled_checksum_costs_no_pin)
{
	for (uint64_t height = 0; height < 2; height++) {
		struct store_txn *txn = store_fix_write(*state);
		struct victim victim;
		struct row_sum sum;

		fill(txn, height, &victim);
		assert_int_equal(0, sums_get(txn, victim.row.serial, NULL, &sum));
		sum.body ^= height ? 0x5a5a5a5a : 0xff00; /* More than a byte needs the history. */
		assert_int_equal(0, sums_put(txn, victim.row.serial, sum));
		assert_int_equal(1, repair(txn));
		assert_null(find_difference(txn, &victim));
		store_abort(txn);
	}
}

static int count_row(void *arg, const struct pin_row *row)
{
	++*(unsigned *)arg;
	return 0;
}

STORE_TEST(a_damaged_row_is_not_rewritten_and_stops_no_listing)
{
	struct store_txn *txn = store_fix_write(*state);
	struct victim victim;
	unsigned n = 0;
	uint64_t at = 0;

	fill(txn, HEIGHT, &victim);
	damage_name(txn, &victim);
	assert_int_equal(-EUCLEAN, try_put(txn, VICTIM, "qin3", HEIGHT + 1));
	assert_int_equal(0, pinset_turn(txn, false, &at, count_row, &n));
	assert_int_equal(PINS - 1, n);
	store_abort(txn);
}

STORE_TEST(a_cid_that_is_pinned_again_while_its_key_is_damaged_ends_with_one_row)
{
	struct store_txn *txn = store_fix_write(*state);
	struct victim victim;
	struct pin_row row;
	uint64_t block = 0;

	fill(txn, HEIGHT, &victim);
	flip(locate(txn, &victim, KEY), 200);
	assert_int_equal(0, try_put(txn, VICTIM, "again", HEIGHT + 1));
	assert_int_equal(1, repair(txn));
	assert_int_equal(PINS, store_info(txn)->pins);
	assert_int_equal(0, pinset_find(txn, &victim.cid, &row));
	assert_int_equal(HEIGHT + 1, row.priority);
	for (int i = 0; i < 2; i++)
		assert_int_equal(0, living_next(txn, row.kid, &block));
	store_abort(txn);
}

STORE_TEST(without_a_source_one_pin_is_lost_until_a_peer_sends_its_value)
{
	struct buf right = BUF_INIT(0), wrong = BUF_INIT(0);
	struct store_txn *txn = store_fix_write(*state);
	struct lost_pin lost = { .serial = 0 };
	struct victim victim;
	char text[DUMP_MAX];
	struct pin_row row;

	fill(txn, 0, &victim);
	damage_name(txn, &victim);
	assert_int_equal(1, repair(txn));
	assert_int_equal(0, pinset_raw(txn, victim.row.serial, &row));
	assert_true(lost_is_row(&row));
	assert_int_equal(0, dump(txn, text));
	assert_int_equal(PINS - 1, store_info(txn)->pins);
	assert_int_equal(0, lost_next(txn, &lost));
	assert_true(cid_equal(&lost.cid, &victim.cid));
	encode(VICTIM, "rin3", &lost.cid, &wrong);
	encode(VICTIM, "pin3", &lost.cid, &right);
	assert_int_equal(-ESTALE, lost_restore(txn, &lost.cid, wrong.data, wrong.len));
	assert_int_equal(0, lost_restore(txn, &lost.cid, right.data, right.len));
	assert_null(find_difference(txn, &victim));
	assert_false(lost_has(txn, &victim.cid));
	store_abort(txn);
	buf_deinit(&right);
	buf_deinit(&wrong);
}

static void check_copy_as_source(struct store_fix *fix, bool replaces)
{
	const struct store_options options = { .folder = fix->folder,
					       .map_size = 1u << 28,
					       .max_readers = 1 };
	const struct path copy = path_in(fix->folder, "copy");
	struct store_summary summary;
	struct store_txn *txn;
	struct victim victim;
	struct err e = { 0 };

	assert_int_equal(0, store_copy_update(fix->store, copy.s, true, &e));
	txn = store_fix_write(fix);
	fill(txn, 0, &victim);
	assert_int_equal(0, store_commit(txn));
	assert_int_equal(0, store_copy_update(fix->store, copy.s, replaces, &e));
	txn = store_fix_write(fix);
	damage_name(txn, &victim);
	assert_int_equal(0, store_commit(txn));
	assert_int_equal(-EUCLEAN, store_copy_update(fix->store, copy.s, replaces, &e));
	assert_int_equal(0, store_examine(&options, STORE_WHOLE, &summary));
	assert_true(summary.has_damaged_pins);
	assert_int_equal(0, pinset_check_start(fix->store, copy.s, NULL, PINS));
	txn = store_fix_read(fix);
	assert_null(find_difference(txn, &victim));
	store_read_end(txn);
	assert_int_equal(0, store_copy_update(fix->store, copy.s, replaces, &e));
}

STORE_TEST(a_damaged_row_never_replaces_the_copy_and_is_restored_from_it)
{
	check_copy_as_source(*state, true);
}

STORE_TEST(a_damaged_row_never_enters_an_increment_and_is_restored_from_one)
{
	check_copy_as_source(*state, false);
}

STORE_TEST(a_wrong_length_in_a_page_is_not_overwritten)
{
	struct store_txn *txn = store_fix_write(*state);
	struct victim victim;

	fill(txn, HEIGHT, &victim);
	/* LMDB has the length of a value 8 bytes before its key. */
	flip(val_of((uint8_t *)locate(txn, &victim, SERIAL).mv_data - 8, 1), 1);
	assert_int_equal(-EBADMSG, repair(txn));
	store_abort(txn);
}

TEST(the_checksum_never_changes)
{
	assert_int_equal(0x6cb5177e, sums_hash("pinfs", 5));
	assert_int_equal(0x26b424fb, sums_hash("The quick brown fox jumps over the lazy dog", 43));
}
