#include "gostore/snapshot.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gostore/object.h"
#include "util/base_enc.h"
#include "util/path.h"

#define FOLDER "snapshots"
#define META_MAX (1u << 20) /* bytes */
#define CRC_BYTES 8
#define NAMES_MAX 64 /* the Go program keeps 5 snapshots */

/* ---- the folder ---- */

/* The name of a snapshot. */
struct name {
	uint64_t term, index, ms;
};

static void format(const struct name *name, char out[SNAPSHOT_NAME_MAX])
{
	snprintf(out, SNAPSHOT_NAME_MAX, FOLDER "/%" PRIu64 "-%" PRIu64 "-%" PRIu64, name->term,
		 name->index, name->ms);
}

/* false also for an unfinished snapshot, whose name ends with ".tmp". */
static bool parse(const char *text, struct name *ret)
{
	char again[SNAPSHOT_NAME_MAX];

	if (sscanf(text, "%" SCNu64 "-%" SCNu64 "-%" SCNu64, &ret->term, &ret->index, &ret->ms) !=
	    3)
		return false;
	format(ret, again);
	return strcmp(again + strlen(FOLDER "/"), text) == 0;
}

static bool is_newer(const struct name *a, const struct name *b)
{
	if (a->term != b->term)
		return a->term > b->term;
	return a->index != b->index ? a->index > b->index : a->ms > b->ms;
}

/* The newest first. */
struct names {
	struct name v[NAMES_MAX];
	size_t n;
};

static void insert(struct names *names, const struct name *name)
{
	size_t i = 0;

	while (i < names->n && is_newer(&names->v[i], name))
		i++;
	if (i == NAMES_MAX)
		return;
	names->n += names->n < NAMES_MAX;
	memmove(&names->v[i + 1], &names->v[i], (names->n - i - 1) * sizeof(*names->v));
	names->v[i] = *name;
}

static int note_entry(void *names, int folder, const char *text)
{
	struct name name;

	if (parse(text, &name))
		insert(names, &name);
	return 0;
}

static int list(struct scan *scan, struct names *ret, struct err *e)
{
	ret->n = 0;
	return path_lacks(scan_folder(scan), FOLDER) ? 0
						     : scan_list(scan, FOLDER, note_entry, ret, e);
}

/* ---- the checksum, CRC-64 as in xz ---- */

static uint64_t crc_table[256];
static pthread_once_t crc_once = PTHREAD_ONCE_INIT;

static void fill_table(void)
{
	for (uint64_t i = 0; i < 256; i++) {
		uint64_t crc = i;

		for (int k = 0; k < 8; k++)
			crc = crc & 1 ? 0xc96c5795d7870f42 ^ crc >> 1 : crc >> 1;
		crc_table[i] = crc;
	}
}

static uint64_t crc64(struct span x)
{
	uint64_t crc = ~UINT64_C(0);

	pthread_once(&crc_once, fill_table);
	for (size_t i = 0; i < x.n; i++)
		crc = crc_table[(crc ^ x.p[i]) & 0xff] ^ crc >> 8;
	return ~crc;
}

static bool has_sum(struct span state, const char *base64)
{
	uint8_t sum[CRC_BYTES + 1];

	return base64 && base64_decode(base64, strlen(base64), sum, sizeof(sum)) == CRC_BYTES &&
	       bytes_be64(sum) == crc64(state);
}

/* ---- one snapshot ---- */

static int parse_members(const json_t *servers, struct snapshot *snapshot, struct err *e)
{
	const json_t *server;
	size_t i;

	if (json_array_size(servers) > GOSTORE_MEMBERS_MAX)
		return err_set(e, -EBADMSG, "meta.json has more than %d peers",
			       GOSTORE_MEMBERS_MAX);
	json_array_foreach (servers, i, server) {
		const char *id = json_string_value(json_object_get(server, "ID"));

		if (!id || peerid_parse(id, strlen(id), &snapshot->members[i], NULL) < 0)
			return err_set(e, -EBADMSG, "meta.json has an invalid peer ID");
	}
	snapshot->n_members = i;
	return 0;
}

static int parse_meta(struct span meta, struct snapshot *snapshot, struct err *e)
{
	json_t *object =
	    meta.n > META_MAX ? NULL : json_loadb((const char *)meta.p, meta.n, 0, NULL);
	const json_t *members =
	    json_object_get(json_object_get(object, "Configuration"), "Servers");
	int r;

	if (!object)
		r = err_set(e, -EBADMSG, "meta.json is malformed");
	else if (!has_sum(snapshot->state, json_string_value(json_object_get(object, "CRC"))))
		r = err_set(e, -EBADMSG, "the checksum of state.bin is wrong");
	else
		r = parse_members(members, snapshot, e);
	json_decref(object);
	return r;
}

static int open_one(struct scan *scan, const struct name *name, struct snapshot *ret, struct err *e)
{
	struct snapshot snapshot = { .term = name->term, .index = name->index };
	char path[SNAPSHOT_NAME_MAX + 16];
	struct span meta;
	int r;

	format(name, snapshot.name);
	snprintf(path, sizeof(path), "%s/state.bin", snapshot.name);
	r = scan_open(scan, path, &snapshot.state, e);
	if (r < 0)
		return r;
	snprintf(path, sizeof(path), "%s/meta.json", snapshot.name);
	r = scan_open(scan, path, &meta, e);
	if (r == 0) {
		r = parse_meta(meta, &snapshot, e);
		scan_close(&meta);
	}
	if (r < 0)
		scan_close(&snapshot.state);
	else
		*ret = snapshot;
	return r;
}

/* The first damage counts. */
static void note_damage(struct snapshot_damage *d, const struct name *name, const struct err *why)
{
	if (d->index > 0)
		return;
	format(name, d->name);
	d->index = name->index;
	d->why = *why;
}

int snapshot_open(struct scan *scan, struct snapshot *ret, struct snapshot_damage *ret_damage,
		  struct err *e)
{
	struct names names;
	int r = list(scan, &names, e);

	if (r < 0)
		return r;
	*ret = (struct snapshot){ 0 };
	*ret_damage = (struct snapshot_damage){ 0 };
	for (size_t i = 0; i < names.n; i++) {
		struct err why = { 0 };

		if (open_one(scan, &names.v[i], ret, &why) == 0)
			break;
		note_damage(ret_damage, &names.v[i], &why);
	}
	return 0;
}

int snapshot_open_oldest(struct scan *scan, uint64_t index, struct snapshot *snapshot,
			 struct snapshot_damage *ret_damage, struct err *e)
{
	char name[SNAPSHOT_NAME_MAX];
	struct snapshot older;
	struct names names;
	int r = list(scan, &names, e);

	if (r < 0)
		return r;
	*ret_damage = (struct snapshot_damage){ 0 };
	for (size_t i = names.n; i-- > 0;) {
		struct err why = { 0 };

		format(&names.v[i], name);
		if (strcmp(name, snapshot->name) == 0)
			break;
		if (names.v[i].index < index)
			continue;
		if (open_one(scan, &names.v[i], &older, &why) == 0) {
			snapshot_close(snapshot);
			*snapshot = older;
			break;
		}
		note_damage(ret_damage, &names.v[i], &why);
	}
	return 0;
}

void snapshot_close(struct snapshot *snapshot)
{
	scan_close(&snapshot->state);
}

int snapshot_next(struct cursor *cursor, struct snapshot_pin *ret)
{
	struct span pin;

	if (cursor->p == cursor->end)
		return 0;
	pin = object_take(cursor);
	if (cursor->bad || !object_string(object_field(pin, "k"), &ret->key) ||
	    !object_string(object_field(pin, "v"), &ret->value))
		return -EBADMSG;
	return ret->key.n > 0 && ret->value.n > 0 ? 1 : -EBADMSG;
}
