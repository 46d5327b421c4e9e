#include "net/gossip/gossip_rpc.h"

#include <assert.h>
#include <errno.h>
#include <sodium.h>
#include <string.h>

#include "types/pb_wire.h"

#define SIGN_PREFIX "libp2p-pubsub:"
#define AUTHOR_IN_ID (GOSSIP_ID_BYTES - GOSSIP_SEQNO_BYTES)
#define KEY_LEN crypto_sign_PUBLICKEYBYTES
#define HASH_LEN 2u /* bytes of a peer ID before its public key */

/* Numbers of the fields. */
enum {
	RPC_SUBSCRIPTION = 1,
	RPC_MESSAGE = 2,
	RPC_CONTROL = 3,
	SUBSCRIPTION_SUBSCRIBE = 1,
	SUBSCRIPTION_TOPIC = 2,
	MESSAGE_FROM = 1,
	MESSAGE_DATA = 2,
	MESSAGE_SEQNO = 3,
	MESSAGE_TOPIC = 4,
	MESSAGE_SIGNATURE = 5,
	MESSAGE_KEY = 6,
	CONTROL_IHAVE = 1,
	CONTROL_IWANT = 2,
	CONTROL_GRAFT = 3,
	CONTROL_PRUNE = 4,
	PART_TOPIC = 1, /* the topic field of IHAVE, GRAFT and PRUNE */
	PART_BACKOFF = 3,
	IHAVE_ID = 2,
	IWANT_ID = 1,
};

/* ---- reading: the functions call nothing if @events is NULL ---- */

static struct gossip_bytes bytes(const struct pb_field *field)
{
	return (struct gossip_bytes){ field->p, field->n };
}

static void visit_ids(const struct pb_field *part, struct gossip_bytes topic,
		      const struct gossip_rpc_events *events, void *arg)
{
	const unsigned number = part->number == CONTROL_IHAVE ? IHAVE_ID : IWANT_ID;
	struct pb_reader reader = pb_reader_of(part->p, part->n);
	struct pb_field field;

	while (pb_next(&reader, &field) == 1) {
		const struct gossip_id *id = (const struct gossip_id *)field.p;

		if (field.number != number || field.wire != PB_BYTES || field.n != GOSSIP_ID_BYTES)
			continue;
		if (part->number == CONTROL_IHAVE)
			events->ihave(arg, topic, id);
		else
			events->iwant(arg, id);
	}
}

static int read_control(const struct pb_field *control, const struct gossip_rpc_events *events,
			void *arg)
{
	struct pb_reader reader = pb_reader_of(control->p, control->n);
	struct pb_field part;
	int more;

	while ((more = pb_next(&reader, &part)) == 1) {
		struct pb_field field[PART_BACKOFF + 1] = { 0 };

		if (part.wire != PB_BYTES || part.number > CONTROL_PRUNE)
			continue;
		if (pb_last(part.p, part.n, field, PART_BACKOFF + 1) < 0)
			return -EBADMSG;
		if (!events)
			continue;
		if (part.number == CONTROL_GRAFT)
			events->graft(arg, bytes(&field[PART_TOPIC]));
		else if (part.number == CONTROL_PRUNE)
			events->prune(arg, bytes(&field[PART_TOPIC]), field[PART_BACKOFF].value);
		else
			visit_ids(&part, bytes(&field[PART_TOPIC]), events, arg);
	}
	return more;
}

static int read_frame(const uint8_t *frame, size_t n, const struct gossip_rpc_events *events,
		      void *arg)
{
	struct pb_reader reader = pb_reader_of(frame, n);
	struct pb_field part;
	int more;

	while ((more = pb_next(&reader, &part)) == 1) {
		struct pb_field field[MESSAGE_KEY + 1] = { 0 };

		if (part.wire != PB_BYTES || part.number > RPC_CONTROL)
			continue;
		if ((part.number == RPC_CONTROL
			 ? read_control(&part, events, arg)
			 : pb_last(part.p, part.n, field, MESSAGE_KEY + 1)) < 0)
			return -EBADMSG;
		if (events && part.number == RPC_SUBSCRIPTION)
			events->subscription(arg, bytes(&field[SUBSCRIPTION_TOPIC]),
					     field[SUBSCRIPTION_SUBSCRIBE].value != 0);
		if (events && part.number == RPC_MESSAGE)
			events->message(arg, &(struct gossip_message){
						 .from = bytes(&field[MESSAGE_FROM]),
						 .data = bytes(&field[MESSAGE_DATA]),
						 .seqno = bytes(&field[MESSAGE_SEQNO]),
						 .topic = bytes(&field[MESSAGE_TOPIC]),
						 .signature = bytes(&field[MESSAGE_SIGNATURE]),
						 .key = bytes(&field[MESSAGE_KEY]) });
	}
	return more;
}

int gossip_rpc_read(const uint8_t *frame, size_t n, const struct gossip_rpc_events *events,
		    void *arg, struct err *e)
{
	if (n > GOSSIP_RPC_MAX)
		return err_set(e, -EBADMSG, "gossip: frame of %zu bytes exceeds the limit", n);
	if (read_frame(frame, n, NULL, NULL) < 0)
		return err_set(e, -EBADMSG, "gossip: malformed frame");
	return read_frame(frame, n, events, arg);
}

/* ---- writing ---- */

static void put(struct pb_writer *writer, unsigned field, struct gossip_bytes b)
{
	pb_put_bytes(writer, field, b.p, b.n);
}

int gossip_rpc_subscriptions(const struct gossip_bytes *topics, size_t n, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);

	for (size_t i = 0; i < n; i++) {
		const size_t from = out->len;

		pb_put_uint(&writer, SUBSCRIPTION_SUBSCRIBE, 1);
		put(&writer, SUBSCRIPTION_TOPIC, topics[i]);
		pb_embed(&writer, RPC_SUBSCRIPTION, from);
	}
	return pb_end(&writer);
}

/* All fields but the signature and the key. */
static void put_text(struct pb_writer *writer, const struct gossip_message *message)
{
	put(writer, MESSAGE_FROM, message->from);
	put(writer, MESSAGE_DATA, message->data);
	put(writer, MESSAGE_SEQNO, message->seqno);
	put(writer, MESSAGE_TOPIC, message->topic);
}

int gossip_rpc_message(const struct gossip_message *message, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);

	put_text(&writer, message);
	put(&writer, MESSAGE_SIGNATURE, message->signature);
	put(&writer, MESSAGE_KEY, message->key);
	pb_embed(&writer, RPC_MESSAGE, writer.before);
	return pb_end(&writer);
}

/* Appends a part with @n ids. */
static void put_ids(struct pb_writer *writer, unsigned part, struct gossip_bytes topic,
		    const struct gossip_id *ids, size_t n)
{
	const size_t from = writer->out->len;

	put(writer, PART_TOPIC, topic);
	for (size_t i = 0; i < n; i++)
		pb_put_bytes(writer, part == CONTROL_IHAVE ? IHAVE_ID : IWANT_ID, ids[i].bytes,
			     sizeof(ids[i].bytes));
	pb_embed(writer, part, from);
}

int gossip_rpc_control(const struct gossip_rpc_control *control, struct buf *out)
{
	const struct gossip_bytes no_topic = { 0 };
	struct pb_writer writer = pb_writer_of(out);

	for (size_t i = 0; i < control->n_ihave; i++)
		put_ids(&writer, CONTROL_IHAVE, control->ihave[i].topic, control->ihave[i].ids,
			control->ihave[i].n);
	if (control->n_iwant > 0)
		put_ids(&writer, CONTROL_IWANT, no_topic, control->iwant, control->n_iwant);
	for (size_t i = 0; i < control->n_graft; i++)
		put_ids(&writer, CONTROL_GRAFT, control->graft[i], NULL, 0);
	for (size_t i = 0; i < control->n_prune; i++) {
		const size_t from = out->len;

		put(&writer, PART_TOPIC, control->prune[i]);
		pb_put_uint(&writer, PART_BACKOFF, control->backoff_s);
		pb_embed(&writer, CONTROL_PRUNE, from);
	}
	pb_embed(&writer, RPC_CONTROL, writer.before);
	return pb_end(&writer);
}

/* ---- a message ---- */

/* Appends what the author signs. */
static int append_signed(const struct gossip_message *message, struct buf *out)
{
	struct pb_writer writer = pb_writer_of(out);

	writer.error = buf_str(out, SIGN_PREFIX);
	put_text(&writer, message);
	return pb_end(&writer);
}

int gossip_message_author(const struct gossip_message *message, struct peerid *ret)
{
	if (message->from.n < GOSSIP_FROM_MIN || message->seqno.n != GOSSIP_SEQNO_BYTES)
		return -EBADMSG;
	return peerid_from_bytes(message->from.p, message->from.n, ret, NULL);
}

void gossip_message_id(const struct gossip_message *message, struct gossip_id *ret)
{
	assert(message->from.n >= GOSSIP_FROM_MIN && message->seqno.n == GOSSIP_SEQNO_BYTES);
	memcpy(ret->bytes, message->from.p, AUTHOR_IN_ID);
	memcpy(ret->bytes + AUTHOR_IN_ID, message->seqno.p, GOSSIP_SEQNO_BYTES);
}

/* The public key contained in the author's ID. NULL if the message has a `key` that differs. */
static const uint8_t *author_key(const struct gossip_message *message)
{
	const uint8_t *key = message->from.p + message->from.n - KEY_LEN;
	struct peerid id;

	peerid_from_ed25519(key, &id);
	if (message->from.n != id.len || memcmp(message->from.p, id.bytes, id.len) != 0)
		return NULL;
	if (message->key.p && (message->key.n != id.len - HASH_LEN ||
			       memcmp(message->key.p, id.bytes + HASH_LEN, message->key.n) != 0))
		return NULL;
	return key;
}

int gossip_message_verify(const struct gossip_message *message)
{
	struct buf text = BUF_INIT(0);
	const uint8_t *key;
	int r;

	if (message->from.n < GOSSIP_FROM_MIN || message->signature.n != crypto_sign_BYTES)
		return -EBADMSG;
	key = author_key(message);
	if (!key)
		return -EBADMSG;
	r = append_signed(message, &text);
	if (r == 0 &&
	    crypto_sign_verify_detached(message->signature.p, text.data, text.len, key) < 0)
		r = -EBADMSG;
	buf_deinit(&text);
	return r;
}

int gossip_message_sign(struct gossip_message *message, const struct identity *self,
			uint8_t signature[crypto_sign_BYTES])
{
	struct buf text = BUF_INIT(0);
	int r = append_signed(message, &text);

	if (r < 0)
		return r;
	crypto_sign_detached(signature, NULL, text.data, text.len, self->secret_key);
	message->signature = (struct gossip_bytes){ signature, crypto_sign_BYTES };
	buf_deinit(&text);
	return 0;
}
