#include "daemon/kubo/kubo_memory.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/state_file.h"
#include "util/clock.h"

#define FILE_MAX (64u << 10)
#define MEMORY_FORMAT "{s:o,s:o,s:I,s:s}"

static bool unpack_known(json_t *value, struct kubo_known *ret)
{
	const char *id, *repository;
	json_int_t owner;
	int is_managed, has_socket = false;

	if (json_unpack(value, "{s:s,s:I,s:s,s:b,s?b}", "id", &id, "owner", &owner, "repository",
			&repository, "managed", &is_managed, "socket", &has_socket) < 0)
		return false;
	*ret = (struct kubo_known){ .owner = (uid_t)owner,
				    .is_managed = is_managed,
				    .has_socket = has_socket };
	snprintf(ret->id, sizeof(ret->id), "%s", id);
	snprintf(ret->repository.s, sizeof(ret->repository.s), "%s", repository);
	return true;
}

static int parse(const struct buf *text, struct kubo_memory *ret)
{
	json_t *doc = json_loadb((const char *)text->data, text->len, 0, NULL), *home, *latest;
	const char *replaced;
	json_int_t since_ms;
	const bool is_valid = json_unpack(doc, MEMORY_FORMAT, "home", &home, "latest", &latest,
					  "since_ms", &since_ms, "replaced", &replaced) == 0 &&
			      since_ms >= 0 && since_ms <= INT64_MAX / NS_PER_MS &&
			      unpack_known(home, &ret->home) && unpack_known(latest, &ret->latest);

	if (is_valid) {
		ret->since_ms = since_ms;
		snprintf(ret->replaced, sizeof(ret->replaced), "%s", replaced);
	}
	json_decref(doc);
	return is_valid ? 0 : -EBADMSG;
}

int kubo_memory_load(const char *folder, struct kubo_memory *ret)
{
	struct buf text = BUF_INIT(0);
	int r = path_read(path_in(folder, KUBO_MEMORY_FILE).s, FILE_MAX, &text, NULL);

	if (r == 0)
		r = state_file_decode(&text);
	if (r == 0)
		r = parse(&text, ret);
	buf_deinit(&text);
	if (r < 0)
		memset(ret, 0, sizeof(*ret));
	return path_error_is_absence(r) ? 0 : r;
}

static json_t *pack_known(const struct kubo_known *known)
{
	return json_pack("{s:s,s:I,s:s,s:b,s:b}", "id", known->id, "owner",
			 (json_int_t)known->owner, "repository", known->repository.s, "managed",
			 known->is_managed, "socket", known->has_socket);
}

int kubo_memory_save(const char *folder, const struct kubo_memory *memory, struct err *e)
{
	const struct path path = path_in(folder, KUBO_MEMORY_FILE);
	json_t *doc = json_pack(MEMORY_FORMAT, "home", pack_known(&memory->home), "latest",
				pack_known(&memory->latest), "since_ms",
				(json_int_t)memory->since_ms, "replaced", memory->replaced);
	char *text = json_dumps(doc, JSON_INDENT(2));
	const int r = text ? path_write_atomic(path.s, text, strlen(text), 0600, e)
			   : err_sys(e, -ENOMEM, "cannot write %s", path.s);

	free(text);
	json_decref(doc);
	return r;
}

static bool known_equal(const struct kubo_known *a, const struct kubo_known *b)
{
	return strcmp(a->id, b->id) == 0 && a->owner == b->owner &&
	       strcmp(a->repository.s, b->repository.s) == 0 && a->is_managed == b->is_managed &&
	       a->has_socket == b->has_socket;
}

bool kubo_memory_equal(const struct kubo_memory *a, const struct kubo_memory *b)
{
	return known_equal(&a->home, &b->home) && known_equal(&a->latest, &b->latest) &&
	       a->since_ms == b->since_ms && strcmp(a->replaced, b->replaced) == 0;
}
