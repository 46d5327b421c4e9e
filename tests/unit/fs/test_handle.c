#include "tests/lib/unit.h"

#include "fs/internal.h"

#define PINS 20
#define HANDLES (5 * PINS) /* Handle i writes to pin i % PINS. */

static struct fs fs;
static struct handle *handles[HANDLES]; /* NULL: closed */

static struct cid cid_of(unsigned pin)
{
	return (struct cid){ .bytes = { 1, 0x55, 0, 1, (uint8_t)pin }, .len = 5 };
}

/* Both lists of the pin must have exactly its open handles, the newest one first. */
static void assert_writers(unsigned pin)
{
	const struct cid cid = cid_of(pin);
	const struct list *of_file = handles_of_file(&fs, node_id(KIND_PIN, pin));
	const struct list *of_pin = handles_of_pin(&fs, &cid);
	const struct list *by_file = of_file->next, *by_pin = of_pin->next;

	for (unsigned i = HANDLES; i-- > 0;) {
		if (i % PINS != pin || !handles[i])
			continue;
		assert_ptr_equal(&handles[i]->by_file, by_file);
		assert_ptr_equal(&handles[i]->by_pin, by_pin);
		by_file = by_file->next;
		by_pin = by_pin->next;
	}
	assert_ptr_equal(of_file, by_file);
	assert_ptr_equal(of_pin, by_pin);
}

TEST(writers_are_found_whichever_of_them_closes_first)
{
	list_init(&fs.handles);
	handle_index_init(&fs.writers);
	for (unsigned i = 0; i < HANDLES; i++) {
		uint64_t node = node_with_revision(node_id(KIND_PIN, i % PINS), i);

		handles[i] = handle_new(&fs, node, O_WRONLY);
		assert_non_null(handles[i]);
		handles[i]->cid = cid_of(i % PINS);
		handle_index_add(handles[i]);
	}
	for (unsigned step = 0; step < HANDLES; step++) {
		unsigned i = step * 37 % HANDLES; /* visits each handle once */

		handle_close(handles[i]);
		handles[i] = NULL;
		for (unsigned pin = 0; pin < PINS; pin++)
			assert_writers(pin);
	}
	assert_int_equal(0, fs.writers.files.n + fs.writers.pins.n);
	handle_index_deinit(&fs.writers);
}
