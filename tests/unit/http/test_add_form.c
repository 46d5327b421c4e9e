#include "tests/lib/unit.h"

#include <errno.h>
#include <string.h>

#include "http/rest/add_form.h"
#include "types/car.h"
#include "types/dag_links.h"

#define TYPE "multipart/form-data; boundary=B"
#define DISPOSITION "Content-Disposition: form-data; "
#define PART "\r\n--B\r\n" DISPOSITION "name=\"file\"; "
#define FILE(name, content) PART "filename=\"" name "\"\r\n\r\n" content
#define FOLDER(name) PART "filename=\"" name "\"\r\nContent-Type: application/x-directory\r\n\r\n"
#define END "\r\n--B--\r\n"

/* Passes a form in pieces of @step bytes. */
static int feed(struct add_form *f, const char *p, size_t n, size_t step, struct buf *out,
		struct err *e)
{
	int r = 0;

	for (size_t at = 0; r == 0 && at < n; at += step)
		r = add_form_feed(f, p + at, n - at < step ? n - at : step, out, e);
	return r < 0 ? r : add_form_end(f, out);
}

/* Replaces the secret by S. */
static void hide_secret(const struct add_form *f, struct buf *out)
{
	char *at;

	assert_int_equal(buf_terminate(out), 0);
	while ((at = strstr((char *)out->data, f->secret))) {
		*at++ = 'S';
		memmove(at, at + ADD_FORM_SECRET - 1, strlen(at + ADD_FORM_SECRET - 1) + 1);
	}
}

/* Both begin with the line end that add_form adds. */
static void assert_sent(bool wrap, const char *form, const char *expected)
{
	for (size_t step = 1; step < 200; step += 33) {
		struct buf out = BUF_INIT(0);
		struct err e = { 0 };
		struct add_form f;

		assert_int_equal(add_form_init(&f, TYPE, false, wrap, &e), 0);
		assert_int_equal(feed(&f, form + 2, strlen(form + 2), step, &out, &e), 0);
		hide_secret(&f, &out);
		assert_string_equal((char *)out.data, expected);
		buf_deinit(&out);
		add_form_deinit(&f);
	}
}

TEST(files_are_put_into_a_new_folder)
{
	assert_sent(false, FILE("a", "\r\n--A is content\r\n") END,
		    FILE("1/S/a", "\r\n--A is content\r\n") END);
	assert_sent(false, FILE("", "") END, FILE("1/S/S", "") END);
}

TEST(each_entry_without_a_common_folder_has_a_number)
{
	assert_sent(false,
		    FILE("a", "1") FILE("a", "2") FOLDER("d") FILE("d%2Fa", "3") FILE("d/b", "4")
			FILE("e/a", "5") FILE("d", "6") END,
		    FILE("1/S/a", "1") FILE("2/S/a", "2") FOLDER("3/S/d") FILE("3/S/d/a", "3")
			FILE("3/S/d/b", "4") FILE("4/S/e/a", "5") FILE("5/S/d", "6") END);
	assert_sent(true, FILE("a", "1") FILE("b", "2") END,
		    FILE("1/S/a", "1") FILE("1/S/b", "2") END);
	assert_sent(false, FILE("a", "1") FOLDER("..") FILE("../b", "2") FILE("c", "3") END,
		    FILE("1/S/a", "1") FOLDER("2/S/") FILE("2/S/b", "2") FILE("2/S/c", "3") END);
}

static void assert_name(const char *head, const char *expected)
{
	struct buf path = BUF_INIT(0);

	assert_int_equal(add_name_read(head, &path), 0);
	assert_int_equal(buf_terminate(&path), 0);
	assert_string_equal((char *)path.data, expected);
	buf_deinit(&path);
}

TEST(names_are_read_like_by_kubo)
{
	assert_name("A: b\r\ncontent-disposition: form-data; FileName=\"a%20b+c\"\r\n", "a b c");
	assert_name(DISPOSITION "filename=a%2Fb; name=x\r\n", "a/b");
	assert_name(DISPOSITION "filename=\"100%.txt\"\r\n", "100%.txt");
	assert_name(DISPOSITION "filename=\"a\\\"; b\"\r\n", "a\"; b");
	assert_name(DISPOSITION "filename*=UTF-8''%C3%A4; filename=x\r\n", "ä");
	assert_name(DISPOSITION "filename=\"/./a//../../b/c/../d/\"\r\n", "b/d");
	assert_name(DISPOSITION "filename=\"..\"\r\n", "");
	assert_name(DISPOSITION "name=\"filename=x\"\r\n", "");
	assert_name(DISPOSITION "filename=\"open\r\nfilename=x", "open");
	assert_name("filename=\"x\"", "");
	assert_name("", "");
}

TEST(the_first_name_is_kept)
{
	struct buf out = BUF_INIT(0), form = BUF_INIT(0);
	struct err e = { 0 };
	struct add_form f;

	buf_str(&form, FILE("", "") PART "filename=\"");
	for (int i = 0; i < 2 * ADD_FORM_NAME_MAX; i++)
		buf_str(&form, "%41");
	buf_str(&form, "\"\r\n\r\n" FILE("second", "") END);
	assert_int_equal(add_form_init(&f, TYPE, false, false, &e), 0);
	assert_int_equal(feed(&f, (char *)form.data, form.len, 100, &out, &e), 0);
	assert_int_equal(strspn(f.name, "A"), ADD_FORM_NAME_MAX - 1);
	assert_int_equal(strlen(f.name), ADD_FORM_NAME_MAX - 1);
	add_form_deinit(&f);
	buf_deinit(&out);
	buf_deinit(&form);
}

TEST(paths_in_responses_are_those_of_the_client)
{
	static const struct {
		const char *before, *after, *path;
		enum add_form_kind kind;
	} cases[] = {
		{ "12", NULL, "", ADD_FORM_GUARD },        { "2/", "", "", ADD_FORM_ROOT },
		{ "2/", "/a", "a", ADD_FORM_PART },        { "1/", "", "", ADD_FORM_IGNORED },
		{ "1/", "/a", "a", ADD_FORM_ROOT },        { "1/", "/a/b", "a/b", ADD_FORM_PART },
		{ "1/other", NULL, "", ADD_FORM_IGNORED }, { "other", NULL, "", ADD_FORM_IGNORED },
	};
	struct err e = { 0 };
	struct add_form f;

	assert_int_equal(add_form_init(&f, TYPE, false, false, &e), 0);
	f.wrapped = 2;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct buf path = BUF_INIT(0);
		const char *found;

		buf_str(&path, cases[i].before);
		if (cases[i].after)
			buf_printf(&path, "%s%s", f.secret, cases[i].after);
		assert_int_equal(buf_terminate(&path), 0);
		assert_int_equal(add_form_find(&f, (char *)path.data, &found), cases[i].kind);
		assert_string_equal(found, cases[i].path);
		buf_deinit(&path);
	}
	add_form_deinit(&f);
}

TEST(forms_without_a_boundary_or_with_unnamed_files_in_a_folder_are_refused)
{
	static const char form[] = FILE("", "") END;
	struct buf out = BUF_INIT(0);
	struct err e = { 0 };
	struct add_form f;

	assert_int_equal(add_form_init(&f, "multipart/form-data", false, false, &e), -EINVAL);
	assert_int_equal(add_form_init(&f, "multipart/form-data; boundary=\"B\"", false, true, &e),
			 0);
	assert_int_equal(feed(&f, form + 2, strlen(form + 2), 1, &out, &e), -EINVAL);
	add_form_deinit(&f);
	buf_deinit(&out);
}

/* ---- CAR files ---- */

/* A header with the root bafkqaaa, which has the bytes 1 0x55 0 0, and a block. */
#define ROOTS "\x65roots\x81\xd8\x2a\x45\0\x01\x55\0\0"
#define VERSION "\x67version\x01"
#define HEADER "\x19\xa2" ROOTS VERSION
#define BLOCK "\x05\x01\x55\0\0x"

static int feed_car(struct add_form *f, const char *car, size_t n, size_t step, struct buf *out,
		    struct err *e)
{
	struct buf form = BUF_INIT(0);
	int r;

	assert_int_equal(add_form_init(f, TYPE, true, false, e), 0);
	buf_str(&form, &FILE("a", "")[2]);
	buf_append(&form, car, n);
	buf_str(&form, END);
	r = feed(f, (char *)form.data, form.len, step, out, e);
	buf_deinit(&form);
	return r;
}

#define NO_ROOTS "\x11\xa2\x65roots\x80" VERSION

/* Returns the content of the next file in the form, and moves @form behind it. */
static struct pb_reader next_file(struct pb_reader *form)
{
	const uint8_t *head = memmem(form->p, (size_t)(form->end - form->p), "\r\n\r\n", 4);

	assert_non_null(head);
	form->p = memmem(head, (size_t)(form->end - head), "\r\n--B", 5);
	assert_non_null(form->p);
	return (struct pb_reader){ .p = head + 4, .end = form->p };
}

static void assert_car(const char *car, size_t n)
{
	for (size_t step = 1; step < 200; step += 33) {
		struct buf out = BUF_INIT(0);
		struct err e = { 0 };
		struct add_form f;
		const struct add_car *found;
		struct pb_reader form, file;
		struct cid guard;

		assert_int_equal(feed_car(&f, car, n, step, &out, &e), 0);
		assert_int_equal(f.cars.len, sizeof(*found));
		found = (const void *)f.cars.data;
		assert_memory_equal(found->root.bytes, "\x01\x55\0\0", 4);
		form = (struct pb_reader){ .p = out.data, .end = out.data + out.len };
		file = next_file(&form);
		assert_int_equal(file.end - file.p, sizeof(NO_ROOTS BLOCK) - 1);
		assert_memory_equal(file.p, NO_ROOTS BLOCK, sizeof(NO_ROOTS BLOCK) - 1);
		file = next_file(&form);
		assert_int_equal(car_read_head(file.p + 1, file.p[0], &guard, &e), 0);
		assert_true(cid_equal(&guard, &found->guard));
		cid_of_block(CODEC_DAG_CBOR, file.end - found->added, found->added, &guard);
		assert_true(cid_equal(&guard, &found->guard));
		assert_int_equal(form.end - form.p, strlen(END));
		buf_deinit(&out);
		add_form_deinit(&f);
	}
}

TEST(a_car_file_loses_its_root_and_is_followed_by_its_guard)
{
	static const char car[] = HEADER BLOCK, reversed[] = "\x19\xa2" VERSION ROOTS BLOCK;

	assert_car(car, sizeof(car) - 1);
	assert_car(reversed, sizeof(reversed) - 1);
}

TEST(the_guard_is_a_chain_that_links_to_each_block_but_not_to_its_children)
{
	const uint32_t n_blocks = 8000;
	struct buf car = BUF_INIT(0), out = BUF_INIT(0);
	uint32_t n_linked = 0, n_lists = 0;
	struct car_block block;
	struct cid cid, list;
	struct pb_reader form;
	struct dag_links links;
	struct dag_link link;
	struct add_form f;

	buf_append(&car, HEADER, sizeof(HEADER) - 1);
	for (uint32_t i = 0; i < n_blocks; i++) {
		cid_of_block(CODEC_DAG_PB, &i, sizeof(i), &cid);
		assert_int_equal(car_put_block(&car, &cid, &i, sizeof(i)), 0);
	}
	assert_int_equal(feed_car(&f, (const char *)car.data, car.len, 1000, &out, NULL), 0);
	form = (struct pb_reader){ .p = out.data, .end = out.data + out.len };
	for (int i = 0; i < 2; i++) {
		for (struct pb_reader file = next_file(&form); car_next(&file, &block) == 1;) {
			if (cid_codec(&block.cid) != CODEC_DAG_CBOR)
				continue;
			assert_int_equal(dag_links_begin(&links, CODEC_DAG_CBOR, block.p, block.n),
					 0);
			if (n_lists++ > 0) {
				assert_int_equal(dag_links_next(&links, &link), 1);
				assert_memory_equal(link.cid, list.bytes, list.len);
			}
			for (; dag_links_next(&links, &link) == 1; n_linked++) {
				cid_of_block(CODEC_RAW, &n_linked, sizeof(n_linked), &cid);
				assert_memory_equal(link.cid, cid.bytes, cid.len);
			}
			list = block.cid;
		}
	}
	assert_int_equal(n_linked, n_blocks);
	assert_int_equal(n_lists, 3);
	assert_true(cid_equal(&list, &((const struct add_car *)(void *)f.cars.data)->guard));
	buf_deinit(&car);
	buf_deinit(&out);
	add_form_deinit(&f);
}

TEST(a_car_file_of_version_2_is_unwrapped)
{
	static const char car[] = "\x0a\xa1\x67version\x02"
				  "1234567890123456\x36\0\0\0\0\0\0\0\x20\0\0\0\0\0\0\0"
				  "12345678pad" HEADER BLOCK "index";

	assert_car(car, sizeof(car) - 1);
}

TEST(empty_car_files_and_other_numbers_of_roots_are_refused)
{
	static const char empty[] = "", none[] = "\x11\xa2\x65roots\x80" VERSION;
	static const char two[] = "\x11\xa2\x65roots\x82" VERSION;
	struct buf out = BUF_INIT(0);
	struct err e = { 0 };
	struct add_form f;

	assert_int_equal(feed_car(&f, empty, 0, 1, &out, &e), -EINVAL);
	assert_string_equal(e.msg, "EOF");
	add_form_deinit(&f);
	assert_int_equal(feed_car(&f, none, sizeof(none) - 1, 1, &out, &e), -EINVAL);
	assert_string_equal(e.msg, "empty car, no roots");
	add_form_deinit(&f);
	assert_int_equal(feed_car(&f, two, sizeof(two) - 1, 1, &out, &e), -EINVAL);
	assert_string_equal(e.msg, "only CAR files with a single root are supported");
	add_form_deinit(&f);
	buf_deinit(&out);
}

TEST(of_an_invalid_car_file_only_the_beginning_is_sent)
{
	static const char *const invalid[] = { "1", "1 is no header", "\xff\xff\xff\x01 long",
					       "\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff" };

	for (size_t i = 0; i < sizeof(invalid) / sizeof(invalid[0]); i++) {
		struct buf out = BUF_INIT(0);
		struct err e = { 0 };
		struct add_form f;

		assert_int_equal(feed_car(&f, invalid[i], strlen(invalid[i]), 1, &out, &e), 0);
		assert_int_equal(f.cars.len, 0);
		assert_memory_equal(out.data + out.len - strlen(END), END, strlen(END));
		buf_deinit(&out);
		add_form_deinit(&f);
	}
}
