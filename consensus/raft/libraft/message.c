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

struct writer {
	uint8_t bytes[HEAD_BYTES];
	size_t n;
};

static void put(struct writer *w, uint64_t v, size_t width)
{
	for (size_t i = 0; i < width; i++)
		w->bytes[w->n++] = (uint8_t)(v >> (8 * i));
}

static void put_u64(struct writer *w, uint64_t v)
{
	put(w, v, 8);
}

struct reader {
	const uint8_t *p;
	size_t left;
	bool bad; /* truncated, or a value is out of range */
};

static uint64_t get(struct reader *r, size_t width)
{
	uint64_t v = 0;

	if (r->left < width) {
		r->bad = true;
		return 0;
	}
	for (size_t i = 0; i < width; i++)
		v |= (uint64_t)r->p[i] << (8 * i);
	r->p += width;
	r->left -= width;
	return v;
}

static uint64_t get_up_to(struct reader *r, size_t width, uint64_t max)
{
	uint64_t v = get(r, width);

	if (v > max)
		r->bad = true;
	return v;
}

/* ---- configurations ---- */

int message_put_configuration(const struct raft_configuration *c, struct buf *out)
{
	static const uint8_t zero[CONFIGURATION_ALIGN];
	struct writer w = { .n = 0 };
	size_t start = out->len;
	int r;

	put(&w, CONFIGURATION_FORMAT, 1);
	put_u64(&w, c->n);
	r = buf_append(out, w.bytes, w.n);
	for (unsigned i = 0; r == 0 && i < c->n; i++) {
		const struct raft_server *s = &c->servers[i];

		w.n = 0;
		put_u64(&w, s->id);
		r = buf_append(out, w.bytes, w.n);
		if (r == 0)
			r = buf_append(out, s->address, strlen(s->address) + 1);
		if (r == 0)
			r = buf_byte(out, (uint8_t)s->role);
	}
	if (r == 0)
		r = buf_append(out, zero, -(out->len - start) % CONFIGURATION_ALIGN);
	if (r < 0)
		out->len = start;
	return r;
}

static int get_server(struct reader *r, struct raft_configuration *c)
{
	uint64_t id = get(r, 8);
	const char *address = (const char *)r->p;
	size_t len = strnlen(address, r->left);
	int role, error;

	if (len == 0 || len > MESSAGE_ADDRESS_MAX || len >= r->left)
		return -EBADMSG;
	r->p += len + 1;
	r->left -= len + 1;
	role = (int)get(r, 1);
	if (r->bad || id == 0)
		return -EBADMSG;
	error = raft_configuration_add(c, id, address, role);
	if (error != 0)
		return error == RAFT_NOMEM ? -ENOMEM : -EBADMSG;
	return 0;
}

int message_configuration(const void *p, size_t n, struct raft_configuration *ret)
{
	struct reader r = { .p = p, .left = n };
	struct raft_configuration c;
	uint64_t servers;
	int error = 0;

	if (n % CONFIGURATION_ALIGN != 0 || get(&r, 1) != CONFIGURATION_FORMAT)
		return -EBADMSG;
	servers = get_up_to(&r, 8, MESSAGE_SERVERS_MAX);
	if (r.bad || servers == 0)
		return -EBADMSG;
	raft_configuration_init(&c);
	for (uint64_t i = 0; error == 0 && i < servers; i++)
		error = get_server(&r, &c);
	if (error == 0 && r.left >= CONFIGURATION_ALIGN)
		error = -EBADMSG;
	if (error < 0) {
		raft_configuration_close(&c);
		return error;
	}
	*ret = c;
	return 0;
}

/* ---- AppendEntries ---- */

/* How many entries fit into one message. */
static unsigned entries_that_fit(const struct raft_append_entries *m)
{
	size_t bytes = 0;
	unsigned n;

	for (n = 0; n < m->n_entries && n < MESSAGE_ENTRIES_MAX; n++) {
		bytes += ENTRY_HEAD_BYTES + m->entries[n].buf.len;
		if (n > 0 && bytes > MESSAGE_ENTRIES_BYTES)
			break;
	}
	return n;
}

static int put_entries(const struct raft_entry *v, unsigned n, struct buf *out)
{
	int r = 0;

	for (unsigned i = 0; r == 0 && i < n; i++) {
		struct writer w = { .n = 0 };

		if (v[i].buf.len > DISK_ENTRY_MAX)
			return -E2BIG;
		put_u64(&w, v[i].term);
		put(&w, v[i].type, 1);
		put(&w, v[i].buf.len, 4);
		r = buf_append(out, w.bytes, w.n);
	}
	for (unsigned i = 0; r == 0 && i < n; i++)
		r = buf_append(out, v[i].buf.base, v[i].buf.len);
	return r;
}

/* libraft parses a configuration without checking its length, so it is checked here. */
static int check_entry(const struct raft_entry *e)
{
	struct raft_configuration c;
	int r;

	if (e->type != RAFT_CHANGE)
		return 0;
	r = message_configuration(e->buf.base, e->buf.len, &c);
	if (r == 0)
		raft_configuration_close(&c);
	return r;
}

/* Parses the terms, types and lengths; returns the sum of the lengths. */
static size_t get_entry_heads(struct reader *r, struct raft_entry *v, unsigned n)
{
	size_t bytes = 0;

	for (unsigned i = 0; i < n; i++) {
		v[i].term = get_up_to(r, 8, INDEX_MAX);
		v[i].type = (unsigned short)get_up_to(r, 1, RAFT_CHANGE);
		r->bad |= v[i].term == 0 || v[i].type < RAFT_COMMAND;
		v[i].buf.len = get_up_to(r, 4, DISK_ENTRY_MAX);
		bytes += v[i].buf.len;
	}
	return bytes;
}

/* Copies the data into one batch: libraft frees the batch of the first entry for all of them. */
static int get_entry_data(struct reader *r, struct raft_entry *v, unsigned n)
{
	uint8_t *batch = raft_malloc(r->left + 1); /* all entries may be empty */
	int error = 0;

	if (!batch)
		return -ENOMEM;
	memcpy(batch, r->p, r->left);
	for (unsigned i = 0; i < n; i++) {
		v[i].batch = batch;
		v[i].buf.base = i == 0 ? batch : (uint8_t *)v[i - 1].buf.base + v[i - 1].buf.len;
		if (error == 0)
			error = check_entry(&v[i]);
	}
	r->left = 0;
	if (error < 0)
		raft_free(batch);
	return error;
}

static int get_entries(struct reader *r, struct raft_append_entries *m)
{
	unsigned n = (unsigned)get_up_to(r, 4, MESSAGE_ENTRIES_MAX);
	struct raft_entry *v;
	int error = -EBADMSG;

	if (r->bad || r->left / ENTRY_HEAD_BYTES < n)
		return -EBADMSG;
	if (n == 0)
		return 0;
	v = raft_calloc(n, sizeof(*v));
	if (!v)
		return -ENOMEM;
	if (get_entry_heads(r, v, n) == r->left && !r->bad)
		error = get_entry_data(r, v, n);
	if (error < 0) {
		raft_free(v);
		return error;
	}
	m->entries = v;
	m->n_entries = n;
	return 0;
}

/* ---- messages ---- */

enum kind {
	NO_FIELD,
	ID,
	INDEX,    /* or a term */
	POSITIVE, /* the same, but not 0 */
	FLAG,     /* one byte; the others have eight */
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

static void put_fields(struct writer *w, const struct raft_message *m)
{
	for (const struct field *f = messages[m->type]; f->kind != NO_FIELD; f++) {
		const void *v = (const char *)m + f->at;

		if (f->kind == FLAG)
			put(w, *(const bool *)v, 1);
		else
			put_u64(w, *(const raft_index *)v);
	}
}

static void get_fields(struct reader *r, struct raft_message *m)
{
	for (const struct field *f = messages[m->type]; f->kind != NO_FIELD; f++) {
		void *v = (char *)m + f->at;

		if (f->kind == FLAG)
			*(bool *)v = get_up_to(r, 1, 1) == 1;
		else
			*(raft_index *)v = get_up_to(r, 8, f->kind == ID ? UINT64_MAX : INDEX_MAX);
		r->bad |= f->kind == POSITIVE && *(raft_index *)v == 0;
	}
}

int message_encode(const struct raft_message *m, struct buf *out, unsigned *ret_entries)
{
	struct writer w = { .n = 0 };
	size_t start = out->len;
	unsigned entries = 0;
	int r;

	if (!is_known(m->type))
		return -EINVAL;
	put(&w, FORMAT, 1);
	put(&w, m->type, 1);
	put_fields(&w, m);
	if (m->type == RAFT_IO_APPEND_ENTRIES)
		put(&w, entries = entries_that_fit(&m->append_entries), 4);
	else if (m->type == RAFT_IO_REQUEST_VOTE_RESULT)
		put(&w, libraft_vote_kind(&m->request_vote_result), 1);
	else if (m->type == RAFT_IO_INSTALL_SNAPSHOT)
		put_u64(&w, m->install_snapshot.data.len);
	r = buf_append(out, w.bytes, w.n);
	if (r == 0 && m->type == RAFT_IO_APPEND_ENTRIES)
		r = put_entries(m->append_entries.entries, entries, out);
	if (r == 0 && m->type == RAFT_IO_INSTALL_SNAPSHOT)
		r = message_put_configuration(&m->install_snapshot.conf, out);
	if (r == 0 && out->len - start > MESSAGE_BYTES_MAX)
		r = -E2BIG;
	if (r < 0) {
		out->len = start;
		return r;
	}
	*ret_entries = entries;
	return 0;
}

void message_rest(struct raft_message *m, unsigned n)
{
	struct raft_append_entries *a = &m->append_entries;

	if (n == 0)
		return;
	a->prev_log_index += n;
	a->prev_log_term = a->entries[n - 1].term;
	a->entries += n;
	a->n_entries -= n;
}

static int get_install_snapshot(struct reader *r, struct raft_install_snapshot *m)
{
	int error;

	m->data.len = get_up_to(r, 8, DISK_SNAPSHOT_MAX);
	if (r->bad)
		return -EBADMSG;
	error = message_configuration(r->p, r->left, &m->conf);
	r->left = 0;
	return error;
}

static int get_body(struct reader *r, struct raft_message *m)
{
	if (!is_known(m->type))
		return -EBADMSG;
	get_fields(r, m);
	if (m->type == RAFT_IO_APPEND_ENTRIES)
		return get_entries(r, &m->append_entries);
	if (m->type == RAFT_IO_INSTALL_SNAPSHOT)
		return get_install_snapshot(r, &m->install_snapshot);
	if (m->type == RAFT_IO_REQUEST_VOTE_RESULT)
		libraft_set_vote_kind(&m->request_vote_result, (unsigned)get_up_to(r, 1, 2));
	return 0;
}

int message_decode(const uint8_t *p, size_t n, struct raft_message *ret, struct err *e)
{
	struct reader r = { .p = p, .left = n };
	struct raft_message m = { .type = 0 };
	int error;

	if (n > MESSAGE_BYTES_MAX || get(&r, 1) != FORMAT)
		return err_set(e, -EBADMSG, "libraft message in an unknown format");
	m.type = (unsigned short)get(&r, 1);
	error = get_body(&r, &m);
	if (error == 0 && (r.bad || r.left > 0)) {
		message_clear(&m);
		error = -EBADMSG;
	}
	if (error < 0)
		return err_set(e, error, "libraft message of type %u: %s", m.type,
			       error == -ENOMEM ? "out of memory" : "damaged");
	*ret = m;
	return 0;
}

void message_clear(struct raft_message *m)
{
	if (m->type == RAFT_IO_APPEND_ENTRIES && m->append_entries.entries) {
		raft_free(m->append_entries.entries[0].batch);
		raft_free(m->append_entries.entries);
	} else if (m->type == RAFT_IO_INSTALL_SNAPSHOT) {
		raft_configuration_close(&m->install_snapshot.conf);
		raft_free(m->install_snapshot.data.base);
	}
	m->type = 0;
}
