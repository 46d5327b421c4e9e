/*
 * Encodes and decodes a version vector as a protobuf message, and as the metadata of a pin.
 *
 * seen_actor.since and version_vector.floor are stored as *ages*: how far they are below the number
 * of the version. The vectors that release 87ba3579 has stored lack these fields. A missing field
 * is the age 0, which is true of every version.
 */
#include <errno.h>
#include <stdlib.h>

#include "types/pb_wire.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"
#include "util/base_enc.h"

enum {
	FIELD_CID = 1,
	FIELD_NAME,
	FIELD_SEEN, /* repeated */
	FIELD_NAMED,
	FIELD_BORN,
	FIELD_CHANGED,
	FIELD_TOUCHED,
	FIELD_EDITED,
	FIELD_CONFLICT, /* repeated */
	FIELD_MORE_CONFLICTS,
	FIELD_FLOOR_AGE,
	FIELDS,
};

enum {
	STAMP_NUMBER = 1,
	STAMP_ACTOR,
	STAMP_HOST,
	STAMP_SINCE_AGE,
	STAMP_FIELDS,
};

/* A lower age is always true too. With this limit, each vector fits VERSION_VECTOR_BYTES_MAX. */
#define AGE_MAX UINT32_MAX
#define OWN_UNKNOWN UINT64_MAX

/* ---- writing ---- */

static void put_age(struct pb_writer *writer, unsigned field, uint64_t own, uint64_t number)
{
	if (number < own)
		pb_put_uint(writer, field, own - number < AGE_MAX ? own - number : AGE_MAX);
}

/* @own is the number of the version. */
static void put_actor(struct pb_writer *writer, unsigned field, const struct seen_actor *actor,
		      uint64_t own)
{
	const size_t from = writer->out->len;

	pb_put_uint(writer, STAMP_NUMBER, actor->last.number);
	pb_put_uint(writer, STAMP_ACTOR, actor->last.actor);
	if (*actor->host)
		pb_put_bytes(writer, STAMP_HOST, actor->host, strlen(actor->host));
	put_age(writer, STAMP_SINCE_AGE, own, actor->since);
	pb_embed(writer, field, from);
}

static void put_stamp(struct pb_writer *writer, unsigned field, struct stamp stamp)
{
	if (stamp.number > 0)
		put_actor(writer, field, &(struct seen_actor){ .last = stamp }, 0);
}

int version_vector_encode(const struct version_vector *vector, struct buf *out)
{
	const struct entry_stamps *root = &vector->root;
	const uint64_t own = version_vector_stamp(vector).number;
	struct pb_writer writer = pb_writer_of(out);

	pb_put_bytes(&writer, FIELD_CID, vector->cid.bytes, vector->cid.len);
	pb_put_bytes(&writer, FIELD_NAME, vector->name, strlen(vector->name));
	for (size_t i = 0; i < vector->n_seen; i++)
		put_actor(&writer, FIELD_SEEN, &vector->seen[i], own);
	put_stamp(&writer, FIELD_NAMED, vector->named);
	put_stamp(&writer, FIELD_BORN, root->born);
	put_stamp(&writer, FIELD_CHANGED, root->changed);
	put_stamp(&writer, FIELD_TOUCHED, root->touched);
	if (root->edited)
		pb_put_uint(&writer, FIELD_EDITED, 1);
	version_vector_each_conflict (path, vector)
		pb_put_bytes(&writer, FIELD_CONFLICT, path, strlen(path));
	if (vector->has_more_conflicts)
		pb_put_uint(&writer, FIELD_MORE_CONFLICTS, 1);
	put_age(&writer, FIELD_FLOOR_AGE, own, vector->floor);
	return pb_end(&writer);
}

int version_vector_write(struct pin *pin, const struct version_vector *vector)
{
	struct buf bytes = BUF_INIT(0), text = BUF_INIT(0);
	int r;

	r = version_vector_encode(vector, &bytes);
	if (r < 0)
		goto out;
	r = base64_encode(&text, bytes.data, bytes.len);
	if (r < 0)
		goto out;
	r = buf_terminate(&text);
	if (r < 0)
		goto out;
	r = version_info_set_vector(pin, (const char *)text.data);
out:
	buf_deinit(&bytes);
	buf_deinit(&text);
	return r;
}

/* ---- reading ---- */

/* Returns the number that is @age below @own, but at least @least. */
static uint64_t before(uint64_t own, uint64_t age, uint64_t least)
{
	if (age > AGE_MAX)
		age = AGE_MAX;
	return age < own - least ? own - age : least;
}

/* @ret has room for @max bytes and a terminator. */
static bool get_text(const struct pb_field *field, size_t max, char *ret)
{
	if (field->n > max || (field->n > 0 && memchr(field->p, '\0', field->n)))
		return false;
	if (field->n > 0)
		memcpy(ret, field->p, field->n);
	ret[field->n] = '\0';
	return true;
}

/* The number of the version is not known yet, so seen_actor.since is relative to OWN_UNKNOWN. */
static bool get_actor(const struct pb_field *field, struct seen_actor *ret)
{
	struct pb_field fields[STAMP_FIELDS] = { 0 };

	if (pb_last(field->p, field->n, fields, STAMP_FIELDS) < 0)
		return false;
	ret->last = (struct stamp){ fields[STAMP_NUMBER].value, fields[STAMP_ACTOR].value };
	ret->since = before(OWN_UNKNOWN, fields[STAMP_SINCE_AGE].value, 0);
	return ret->last.number > 0 && ret->last.number <= STAMP_NUMBER_MAX &&
	       actor_kind(ret->last.actor) <= ACTOR_ORIGIN &&
	       get_text(&fields[STAMP_HOST], VERSION_VECTOR_HOST_MAX, ret->host);
}

static bool get_stamp(const struct pb_field *field, struct stamp *ret)
{
	struct seen_actor actor;

	if (!get_actor(field, &actor))
		return false;
	*ret = actor.last;
	return true;
}

static int get_repeated(const struct pb_field *field, struct version_vector *ret)
{
	char path[VERSION_VECTOR_CONFLICT_BYTES_MAX + 1];
	struct seen_actor actor;

	if (field->number == FIELD_SEEN)
		return get_actor(field, &actor) ? version_vector_list(ret, &actor) : -EBADMSG;
	if (field->number == FIELD_CONFLICT)
		return get_text(field, VERSION_VECTOR_CONFLICT_BYTES_MAX, path)
			   ? version_vector_add_conflict(ret, path)
			   : -EBADMSG;
	return 0;
}

static void resolve_ages(struct version_vector *vector, uint64_t floor_age)
{
	const uint64_t own = version_vector_stamp(vector).number;

	for (size_t i = 0; i < vector->n_seen; i++) {
		struct seen_actor *seen = &vector->seen[i];

		seen->since = before(own, OWN_UNKNOWN - seen->since, seen->last.number);
	}
	vector->floor = before(own, floor_age, 0);
}

static int get_fields(const uint8_t *data, size_t n, struct version_vector *ret)
{
	struct pb_reader reader = pb_reader_of(data, n);
	struct pb_field fields[FIELDS] = { 0 }, field;
	int r = 0;

	if (n > VERSION_VECTOR_BYTES_MAX || pb_last(data, n, fields, FIELDS) < 0 ||
	    fields[FIELD_CID].n == 0 ||
	    cid_from_bytes(fields[FIELD_CID].p, fields[FIELD_CID].n, &ret->cid, NULL) < 0 ||
	    !get_text(&fields[FIELD_NAME], VERSION_VECTOR_NAME_MAX, ret->name) ||
	    !get_stamp(&fields[FIELD_NAMED], &ret->named) ||
	    !get_stamp(&fields[FIELD_BORN], &ret->root.born) ||
	    !get_stamp(&fields[FIELD_CHANGED], &ret->root.changed) ||
	    (fields[FIELD_TOUCHED].p && !get_stamp(&fields[FIELD_TOUCHED], &ret->root.touched)))
		return -EBADMSG;
	ret->root.edited = fields[FIELD_EDITED].value != 0;
	ret->has_more_conflicts = fields[FIELD_MORE_CONFLICTS].value != 0;
	while (r == 0 && pb_next(&reader, &field) == 1)
		if (field.wire == PB_BYTES)
			r = get_repeated(&field, ret);
	resolve_ages(ret, fields[FIELD_FLOOR_AGE].value);
	if (r == -E2BIG ||
	    (r == 0 && !version_vector_is_stamped(ret) && !version_vector_has_origin(ret)))
		return -EBADMSG;
	return r;
}

int version_vector_decode(const uint8_t *data, size_t n, struct version_vector *ret)
{
	int r;

	version_vector_deinit(ret);
	r = get_fields(data, n, ret);
	if (r < 0)
		version_vector_deinit(ret);
	return r;
}

static bool is_of_pin(const struct version_vector *vector, const struct pin *pin)
{
	const struct pin_text name = { vector->name, strlen(vector->name) };

	return version_vector_is_stamped(vector) && cid_equal(&vector->cid, &pin->cid) &&
	       name.n > 0 && pin_text_compare(&name, &pin->name) == 0;
}

int version_vector_read(const struct pin *pin, struct version_vector *ret)
{
	const struct pin_meta *entry = pin_find_metadata(pin, VERSION_VECTOR_KEY);
	uint8_t *bytes;
	int r;

	version_vector_deinit(ret);
	if (!entry || entry->value.n == 0 || entry->value.n > VERSION_VECTOR_BYTES_MAX / 3 * 4)
		return 0;
	bytes = malloc(entry->value.n);
	if (!bytes)
		return -ENOMEM;
	r = base64_decode(entry->value.p, entry->value.n, bytes, entry->value.n);
	if (r >= 0)
		r = version_vector_decode(bytes, (size_t)r, ret);
	free(bytes);
	if (r == 0 && is_of_pin(ret, pin))
		return 1;
	version_vector_deinit(ret);
	return r == -ENOMEM ? r : 0;
}

int version_vector_of_pin(const struct pin *pin, struct version_vector *ret)
{
	const int r = version_vector_read(pin, ret);

	return r != 0 ? r : version_vector_of_origin(&pin->cid, pin->name.p, pin->name.n, ret);
}
