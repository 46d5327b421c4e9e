/* The peer joins a cluster, which renames files/dump while a program still writes that file. */
#include "tests/lib/unit.h"

#include <fcntl.h>
#include <stdio.h>

#include "tests/unit/content/overlay_peer.h"

static struct overlay_file draft;

/* Appends a pin as "NAME=TEXT ", without the ID of a NAME.partial-ID. */
static void describe_pin(void *text, const struct unixfs_entry *pin)
{
	struct unixfs block;

	osim_decode(pin->cid, pin->cid_len, &block);
	assert_int_equal(0, buf_printf(text, "%.*s=%.*s ", (int)strcspn(pin->name, "-"), pin->name,
				       (int)block.n, (const char *)block.data));
}

static void store_and_expect(const char *pins)
{
	struct buf text = BUF_INIT(0);

	peer_tick(here);
	peer_store();
	osim_each_pin(describe_pin, &text);
	assert_int_equal(0, buf_terminate(&text));
	assert_string_equal(pins, (const char *)text.data);
	buf_deinit(&text);
}

static void begin_exposed_draft(void)
{
	peer_start(1);
	assert_int_equal(0, overlay_create(here, OVERLAY_ROOT, "dump", 0644, O_WRONLY, &draft));
	assert_int_equal(0, overlay_write(here, &draft, 0, "half", 4));
	assert_int_equal(0, overlay_expose_drafts(here, true));
}

static void finish_draft(void)
{
	assert_int_equal(0, overlay_write(here, &draft, 4, "way", 3));
	store_and_expect("dump.laptop.partial=halfway ");
	overlay_close(here, &draft, true);
	store_and_expect("dump.laptop=halfway ");
	peer_stop();
}

TEST(the_partial_copy_of_a_draft_follows_its_new_name)
{
	for (int is_stored = 0; is_stored < 2; is_stored++) {
		begin_exposed_draft();
		if (is_stored)
			store_and_expect("dump.partial=half ");
		assert_int_equal(0, overlay_relabel(here, "dump", "dump.laptop"));
		store_and_expect("dump.laptop.partial=half ");
		finish_draft();
	}
}

TEST(a_draft_can_be_closed_right_after_it_got_a_new_name)
{
	begin_exposed_draft();
	store_and_expect("dump.partial=half ");
	assert_int_equal(0, overlay_relabel(here, "dump", "dump.laptop"));
	overlay_close(here, &draft, true);
	store_and_expect("dump.laptop=half ");
	peer_stop();
}
