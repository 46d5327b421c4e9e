#include "answer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/unit.h"
#include "types/pin_json.h"
#include "types/pin_pb.h"
#include "util/buf.h"

struct lines {
	char **v;
	size_t n;
};

__attribute__((format(printf, 1, 2))) static void run(const char *fmt, ...)
{
	char command[1024];
	va_list arguments;

	va_start(arguments, fmt);
	vsnprintf(command, sizeof(command), fmt, arguments);
	va_end(arguments);
	assert_int_equal(system(command), 0);
}

char *answer_unpack(const char *name)
{
	char *folder = strdup("/tmp/gostore-XXXXXX"), archive[512];

	assert_non_null(mkdtemp(folder));
	snprintf(archive, sizeof(archive), "%s/../stores/go/%s.tar.zst", getenv("PINFS_VECTORS"),
		 name);
	run("tar --zstd -xf '%s' -C '%s'", archive, folder);
	return folder;
}

void answer_remove(char *folder)
{
	run("rm -r '%s'", folder);
	free(folder);
}

static void add(struct lines *l, const char *line)
{
	l->v = realloc(l->v, (l->n + 1) * sizeof(*l->v));
	assert_non_null(l->v);
	l->v[l->n++] = strdup(line);
}

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void sort(struct lines *l)
{
	if (l->n > 0)
		qsort(l->v, l->n, sizeof(*l->v), by_text);
}

static void drop(struct lines *l)
{
	for (size_t i = 0; i < l->n; i++)
		free(l->v[i]);
	free(l->v);
}

/* Hides the peer's ID and the times, which differ between archives. */
static void hide_origin(struct lines *l)
{
	static const char peer[] = "12D3KooW", time[] = "\"timestamp\":\"";

	for (size_t i = 0; i < l->n; i++) {
		char *p = l->v[i];

		while ((p = strstr(p, peer)))
			memset(p, '*', 52);
		p = strstr(l->v[i], time);
		assert_non_null(p);
		memset(p + strlen(time), '*', strlen("2026-12-22T14:15:43Z"));
	}
}

static int take_pin(void *arg, const struct cid *cid, const uint8_t *value, size_t n)
{
	struct buf line = BUF_INIT(0);
	struct err e = { 0 };
	struct pin pin;

	pin_init(&pin);
	if (pin_pb_decode(value, n, &pin, &e) < 0)
		fail_msg("%s", e.msg);
	cid_copy(&pin.cid, cid);
	assert_int_equal(pin_json_line(&pin, &line), 0);
	assert_int_equal(buf_terminate(&line), 0);
	add(arg, (const char *)line.data);
	buf_deinit(&line);
	pin_deinit(&pin);
	return 0;
}

static struct lines read_answer(const char *folder, const char *answer)
{
	struct lines l = { 0 };
	char command[1024], *line = NULL;
	size_t room = 0;
	FILE *f;

	if (strncmp(answer, "mkdump ", 7) == 0)
		snprintf(command, sizeof(command), "python3 '%s/../stores/go/mkdump.py' %s",
			 getenv("PINFS_VECTORS"), answer + 7);
	else if (strncmp(answer, "as ", 3) == 0)
		snprintf(command, sizeof(command),
			 "tar --zstd -xOf '%s/../stores/go/%s.tar.zst' '%s/export.json'",
			 getenv("PINFS_VECTORS"), answer + 3, answer + 3);
	else
		snprintf(command, sizeof(command), "cat '%s/%s'", folder, answer);
	f = popen(command, "r");
	assert_non_null(f);
	while (getline(&line, &room, f) > 0) {
		line[strcspn(line, "\n")] = '\0';
		add(&l, line);
	}
	free(line);
	assert_int_equal(pclose(f), 0);
	assert_true(l.n > 0);
	return l;
}

void answer_check_folder(const char *folder, const char *store, const char *answer,
			 struct gostore g, struct gostore_found *ret)
{
	struct lines found = { 0 }, right = read_answer(folder, answer);
	struct err e = { 0 };
	char path[512];

	snprintf(path, sizeof(path), "%s/%s", folder, store);
	g.folder = path;
	g.prefix = "/c";
	if (gostore_pins(&g, take_pin, &found, ret, &e) < 0)
		fail_msg("%s", e.msg);
	if (strncmp(answer, "as ", 3) == 0) {
		hide_origin(&found);
		hide_origin(&right);
	}
	sort(&found);
	sort(&right);
	for (size_t i = 0; i < found.n && i < right.n; i++)
		assert_string_equal(found.v[i], right.v[i]);
	assert_int_equal(found.n, right.n);
	drop(&found);
	drop(&right);
}

void answer_check(const char *name, const char *store, const char *answer)
{
	char *folder = answer_unpack(name), inner[512];
	struct gostore_found found;

	snprintf(inner, sizeof(inner), "%s/%s", folder, name);
	answer_check_folder(inner, store, answer, (struct gostore){ 0 }, &found);
	assert_int_equal(found.damages, 0);
	answer_remove(folder);
}
