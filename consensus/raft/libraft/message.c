#include "consensus/raft/libraft/message.h"

#include <errno.h>
#include <string.h>

#include "consensus/raft/storage/disk.h"
#include "util/container.h"

#define FORMAT 1
#define HEAD_BYTES 64 /* upper bound for the fixed part of a message */
#define ENTRY_HEAD_BYTES 13
/* libraft adds to indexes and terms without checking for overflow. */
#define INDEX_MAX (UINT64_MAX >> 2)

/* libraft's encoding of a configuration: version, number of servers, and for each its ID, its
 * address as a C string and its role; padded to a multiple of 8 bytes. */
#define CONFIGURATION_FORMAT 1
#define CONFIGURATION_ALIGN 8

/* ---- numbers ---- */

struct encoder {
	uint8_t bytes[HEAD_BYTES];
	size_t n;
};

static void put(struct encoder *encoder, uint64_t value, size_t width)
{
	for (size_t i = 0; i < width; i++)
		encoder->bytes[encoder->n++] = (uint8_t)(value >> (8 * i));
}

static void put_u64(struct encoder *encoder, uint64_t value)
{
	put(encoder, value, 8);
}

struct reader {
	const uint8_t *p;
	size_t left;
	bool bad; /* truncated, or a value is out of range */
};

static uint64_t get(struct reader *reader, size_t width)
{
	uint64_t value = 0;

	if (reader->left < width) {
		reader->bad = true;
		return 0;
	}
	for (size_t i = 0; i < width; i++)
		value |= (uint64_t)reader->p[i] << (8 * i);
	reader->p += width;
	reader->left -= width;
	return value;
}

static uint64_t get_up_to(struct reader *reader, size_t width, uint64_t max)
{
	uint64_t value = get(reader, width);

	if (value > max)
		reader->bad = true;
	return value;
}

/* ---- configurations ---- */

int message_put_configuration(const struct raft_configuration *configuration, struct buf *out)
{
	static const uint8_t zero[CONFIGURATION_ALIGN];
	struct encoder encoder = { .n = 0 };
	size_t start = out->len;
	int r;

	put(&encoder, CONFIGURATION_FORMAT, 1);
	put_u64(&encoder, configuration->n);
	r = buf_append(out, encoder.bytes, encoder.n);
	for (unsigned i = 0; r == 0 && i < configuration->n; i++) {
		const struct raft_server *server = &configuration->servers[i];

		encoder.n = 0;
		put_u64(&encoder, server->id);
		r = buf_append(out, encoder.bytes, encoder.n);
		if (r == 0)
			r = buf_append(out, server->address, strlen(server->address) + 1);
		if (r == 0)
			r = buf_byte(out, (uint8_t)server->role);
	}
	if (r == 0)
		r = buf_append(out, zero, -(out->len - start) % CONFIGURATION_ALIGN);
	if (r < 0)
		out->len = start;
	return r;
}

static int get_server(struct reader *reader, struct raft_configuration *configuration)
{
	uint64_t id = get(reader, 8);
	const char *address = (const char *)reader->p;
	size_t len = strnlen(address, reader->left);
	int role, error;

	if (len == 0 || len > MESSAGE_ADDRESS_MAX || len >= reader->left)
		return -EBADMSG;
	reader->p += len + 1;
	reader->left -= len + 1;
	role = (int)get(reader, 1);
	if (reader->bad || id == 0)
		return -EBADMSG;
	error = raft_configuration_add(configuration, id, address, role);
	if (error != 0)
		return error == RAFT_NOMEM ? -ENOMEM : -EBADMSG;
	return 0;
}

int message_configuration(const void *data, size_t n, struct raft_configuration *ret)
{
	struct reader reader = { .p = data, .left = n };
	struct raft_configuration configuration;
	uint64_t servers;
	int error = 0;

	if (n % CONFIGURATION_ALIGN != 0 || get(&reader, 1) != CONFIGURATION_FORMAT)
		return -EBADMSG;
	servers = get_up_to(&reader, 8, MESSAGE_SERVERS_MAX);
	if (reader.bad || servers == 0)
		return -EBADMSG;
	raft_configuration_init(&configuration);
	for (uint64_t i = 0; error == 0 && i < servers; i++)
		error = get_server(&reader, &configuration);
	if (error == 0 && reader.left >= CONFIGURATION_ALIGN)
		error = -EBADMSG;
	if (error < 0) {
		raft_configuration_close(&configuration);
		return error;
	}
	*ret = configuration;
	return 0;
}

/* ---- AppendEntries ---- */

/* How many entries fit into one message. */
static unsigned entries_that_fit(const struct raft_append_entries *append)
{
	size_t bytes = 0;
	unsigned n;

	for (n = 0; n < append->n_entries && n < MESSAGE_ENTRIES_MAX; n++) {
		bytes += ENTRY_HEAD_BYTES + append->entries[n].buf.len;
		if (n > 0 && bytes > MESSAGE_ENTRIES_BYTES)
			break;
	}
	return n;
}

static int put_entries(const struct raft_entry *entries, unsigned n, struct buf *out)
{
	int r = 0;

	for (unsigned i = 0; r == 0 && i < n; i++) {
		struct encoder encoder = { .n = 0 };

		if (entries[i].buf.len > DISK_ENTRY_MAX)
			return -E2BIG;
		put_u64(&encoder, entries[i].term);
		put(&encoder, entries[i].type, 1);
		put(&encoder, entries[i].buf.len, 4);
		r = buf_append(out, encoder.bytes, encoder.n);
	}
	for (unsigned i = 0; r == 0 && i < n; i++)
		r = buf_append(out, entries[i].buf.base, entries[i].buf.len);
	return r;
}

/* libraft parses a configuration without checking its length, so it is checked here. */
static int check_entry(const struct raft_entry *entry)
{
	struct raft_configuration configuration;
	int r;

	if (entry->type != RAFT_CHANGE)
		return 0;
	r = message_configuration(entry->buf.base, entry->buf.len, &configuration);
	if (r == 0)
		raft_configuration_close(&configuration);
	return r;
}

/* Parses the terms, types and lengths; returns the sum of the lengths. */
static size_t get_entry_heads(struct reader *reader, struct raft_entry *entries, unsigned n)
{
	size_t bytes = 0;

	for (unsigned i = 0; i < n; i++) {
		entries[i].term = get_up_to(reader, 8, INDEX_MAX);
		entries[i].type = (unsigned short)get_up_to(reader, 1, RAFT_CHANGE);
		reader->bad |= entries[i].term == 0 || entries[i].type < RAFT_COMMAND;
		entries[i].buf.len = get_up_to(reader, 4, DISK_ENTRY_MAX);
		bytes += entries[i].buf.len;
	}
	return bytes;
}

/* Copies the data into one batch: libraft frees the batch of the first entry for all of them. */
static int get_entry_data(struct reader *reader, struct raft_entry *entries, unsigned n)
{
	uint8_t *batch = raft_malloc(reader->left + 1); /* all entries may be empty */
	int error = 0;

	if (!batch)
		return -ENOMEM;
	memcpy(batch, reader->p, reader->left);
	for (unsigned i = 0; i < n; i++) {
		entries[i].batch = batch;
		entries[i].buf.base =
		    i == 0 ? batch : (uint8_t *)entries[i - 1].buf.base + entries[i - 1].buf.len;
		if (error == 0)
			error = check_entry(&entries[i]);
	}
	reader->left = 0;
	if (error < 0)
		raft_free(batch);
	return error;
}

static int get_entries(struct reader *reader, struct raft_append_entries *append)
{
	unsigned n = (unsigned)get_up_to(reader, 4, MESSAGE_ENTRIES_MAX);
	struct raft_entry *entries;
	int error = -EBADMSG;

	if (reader->bad || reader->left / ENTRY_HEAD_BYTES < n)
		return -EBADMSG;
	if (n == 0)
		return 0;
	entries = raft_calloc(n, sizeof(*entries));
	if (!entries)
		return -ENOMEM;
	if (get_entry_heads(reader, entries, n) == reader->left && !reader->bad)
		error = get_entry_data(reader, entries, n);
	if (error < 0) {
		raft_free(entries);
		return error;
	}
	append->entries = entries;
	append->n_entries = n;
	return 0;
}

/* ---- messages ---- */

enum kind {
	NO_FIELD,
	ID,
	INDEX,    /* a log index or a term */
	POSITIVE, /* an index or term that must not be 0 */
	FLAG,     /* one byte; the other kinds have eight */
};

struct field {
	enum kind kind;
	size_t at;
};

#define FIELD(kind, member)                                                                        \
	{                                                                                          \
		kind, offsetof(struct raft_message, member)                                        \
	}

/* The fields with which each type of message begins. */
static const struct field messages[][7] = {
	[RAFT_IO_APPEND_ENTRIES] = { FIELD(POSITIVE, append_entries.term),
				     FIELD(INDEX, append_entries.prev_log_index),
				     FIELD(INDEX, append_entries.prev_log_term),
				     FIELD(INDEX, append_entries.leader_commit) },
	[RAFT_IO_APPEND_ENTRIES_RESULT] = { FIELD(INDEX, append_entries_result.term),
					    FIELD(INDEX, append_entries_result.rejected),
					    FIELD(INDEX, append_entries_result.last_log_index) },
	[RAFT_IO_REQUEST_VOTE] = { FIELD(POSITIVE, request_vote.term),
				   FIELD(ID, request_vote.candidate_id),
				   FIELD(INDEX, request_vote.last_log_index),
				   FIELD(INDEX, request_vote.last_log_term),
				   FIELD(FLAG, request_vote.disrupt_leader),
				   FIELD(FLAG, request_vote.pre_vote) },
	[RAFT_IO_REQUEST_VOTE_RESULT] = { FIELD(INDEX, request_vote_result.term),
					  FIELD(FLAG, request_vote_result.vote_granted) },
	[RAFT_IO_INSTALL_SNAPSHOT] = { FIELD(POSITIVE, install_snapshot.term),
				       FIELD(POSITIVE, install_snapshot.last_index),
				       FIELD(POSITIVE, install_snapshot.last_term),
				       FIELD(INDEX, install_snapshot.conf_index) },
};

static bool is_known(unsigned type)
{
	return type < ARRAY_LEN(messages) && messages[type][0].kind != NO_FIELD;
}

static void put_fields(struct encoder *encoder, const struct raft_message *message)
{
	for (const struct field *field = messages[message->type]; field->kind != NO_FIELD;
	     field++) {
		const void *value = (const char *)message + field->at;

		if (field->kind == FLAG)
			put(encoder, *(const bool *)value, 1);
		else
			put_u64(encoder, *(const raft_index *)value);
	}
}

static void get_fields(struct reader *reader, struct raft_message *message)
{
	for (const struct field *field = messages[message->type]; field->kind != NO_FIELD;
	     field++) {
		void *value = (char *)message + field->at;

		if (field->kind == FLAG)
			*(bool *)value = get_up_to(reader, 1, 1) == 1;
		else
			*(raft_index *)value =
			    get_up_to(reader, 8, field->kind == ID ? UINT64_MAX : INDEX_MAX);
		reader->bad |= field->kind == POSITIVE && *(raft_index *)value == 0;
	}
}

int message_encode(const struct raft_message *message, struct buf *out, unsigned *ret_entries)
{
	struct encoder encoder = { .n = 0 };
	size_t start = out->len;
	unsigned entries = 0;
	int r;

	if (!is_known(message->type))
		return -EINVAL;
	put(&encoder, FORMAT, 1);
	put(&encoder, message->type, 1);
	put_fields(&encoder, message);
	if (message->type == RAFT_IO_APPEND_ENTRIES)
		put(&encoder, entries = entries_that_fit(&message->append_entries), 4);
	else if (message->type == RAFT_IO_REQUEST_VOTE_RESULT)
		put(&encoder, libraft_vote_kind(&message->request_vote_result), 1);
	else if (message->type == RAFT_IO_INSTALL_SNAPSHOT)
		put_u64(&encoder, message->install_snapshot.data.len);
	r = buf_append(out, encoder.bytes, encoder.n);
	if (r == 0 && message->type == RAFT_IO_APPEND_ENTRIES)
		r = put_entries(message->append_entries.entries, entries, out);
	if (r == 0 && message->type == RAFT_IO_INSTALL_SNAPSHOT)
		r = message_put_configuration(&message->install_snapshot.conf, out);
	if (r == 0 && out->len - start > MESSAGE_BYTES_MAX)
		r = -E2BIG;
	if (r < 0) {
		out->len = start;
		return r;
	}
	*ret_entries = entries;
	return 0;
}

void message_rest(struct raft_message *message, unsigned n)
{
	struct raft_append_entries *append = &message->append_entries;

	if (n == 0)
		return;
	append->prev_log_index += n;
	append->prev_log_term = append->entries[n - 1].term;
	append->entries += n;
	append->n_entries -= n;
}

static int get_install_snapshot(struct reader *reader, struct raft_install_snapshot *install)
{
	int error;

	install->data.len = get_up_to(reader, 8, DISK_SNAPSHOT_MAX);
	if (reader->bad)
		return -EBADMSG;
	error = message_configuration(reader->p, reader->left, &install->conf);
	reader->left = 0;
	return error;
}

static int get_body(struct reader *reader, struct raft_message *message)
{
	if (!is_known(message->type))
		return -EBADMSG;
	get_fields(reader, message);
	if (message->type == RAFT_IO_APPEND_ENTRIES)
		return get_entries(reader, &message->append_entries);
	if (message->type == RAFT_IO_INSTALL_SNAPSHOT)
		return get_install_snapshot(reader, &message->install_snapshot);
	if (message->type == RAFT_IO_REQUEST_VOTE_RESULT)
		libraft_set_vote_kind(&message->request_vote_result,
				      (unsigned)get_up_to(reader, 1, 2));
	return 0;
}

int message_decode(const uint8_t *data, size_t n, struct raft_message *ret, struct err *e)
{
	struct reader reader = { .p = data, .left = n };
	struct raft_message message = { .type = 0 };
	int error;

	if (n > MESSAGE_BYTES_MAX || get(&reader, 1) != FORMAT)
		return err_set(e, -EBADMSG, "libraft message in an unknown format");
	message.type = (unsigned short)get(&reader, 1);
	error = get_body(&reader, &message);
	if (error == 0 && (reader.bad || reader.left > 0)) {
		message_clear(&message);
		error = -EBADMSG;
	}
	if (error < 0)
		return err_set(e, error, "libraft message of type %u: %s", message.type,
			       error == -ENOMEM ? "out of memory" : "damaged");
	*ret = message;
	return 0;
}

void message_clear(struct raft_message *message)
{
	if (message->type == RAFT_IO_APPEND_ENTRIES && message->append_entries.entries) {
		raft_free(message->append_entries.entries[0].batch);
		raft_free(message->append_entries.entries);
	} else if (message->type == RAFT_IO_INSTALL_SNAPSHOT) {
		raft_configuration_close(&message->install_snapshot.conf);
		raft_free(message->install_snapshot.data.base);
	}
	message->type = 0;
}
