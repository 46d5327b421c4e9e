/* Each allocation of a view fails in turn. */
#include "tests/lib/unit.h"

#include "tests/lib/refusing_malloc.h"
#include "tests/unit/archive/view_fixture.h"

void *__wrap_reallocarray(void *p, size_t n, size_t size);

void *__wrap_reallocarray(void *p, size_t n, size_t size)
{
	return __wrap_realloc(p, n * size);
}

static int count(void *n, const char *name, mode_t type)
{
	++*(unsigned *)n;
	return 0;
}

/* Lists each folder on the way to a file, and reads that. Returns 0 or -errno. */
static int browse(struct err *e)
{
	static const char *const folders[] = { "", FIRST, FIRST "/by-cid", FIRST "/files",
					       FIRST "/files/docs" };
	static const unsigned counts[] = { 1, 4, 1, 2, 2 };
	struct archive_view_node node;
	char text[16] = "";
	int r;

	for (size_t i = 0; i < sizeof(counts) / sizeof(*counts); i++) {
		unsigned n = 0;

		r = archive_view_find(view, folders[i], &node, e);
		if (r == 0)
			r = archive_view_list(view, &node, 0, count, &n, e);
		if (r < 0)
			return r;
		assert_int_equal(counts[i], n);
	}
	r = archive_view_lookup(view, &node, "file", &node, e);
	if (r == 0)
		r = archive_view_read(view, &node, 0, text, sizeof(text), e);
	if (r < 0)
		return r;
	assert_string_equal("one two", text);
	return 0;
}

VIEW_TEST(a_view_without_memory_reports_no_damage_and_works_afterwards)
{
	struct model_block *parts[] = { model_text(f, "one ", NULL), model_text(f, "two", NULL) };
	const struct model_block *folder = model_folder(
	    f, model_entry("file", model_joined(f, parts, 2)), model_entry("a/b", parts[0]));
	unsigned n = 0;

	model_pin_with(f, &folder->cid, "docs",
		       ",\"max_depth\":-1,\"timestamp\":\"2026-01-01T00:00:00Z\"");
	model_pin(f, parts[0], "docs");
	model_pin(f, parts[1], "");
	fixture_save(f);
	for (bool has_hit = true; has_hit;) {
		struct err e = { 0 };
		int r;

		view_begin(f->folder.s);
		refuse_at = ++n;
		r = browse(&e);
		has_hit = refuse_at == 0;
		refuse_at = 0;
		if (r != 0 && (r != -ENOMEM || e.code != r || !has_hit))
			fail_msg("allocation %u: %d: %s", n, r, e.msg);
		assert_int_equal(0, browse(NULL));
	}
	assert_true(n > 40);
}
