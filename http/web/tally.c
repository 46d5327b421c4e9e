#include "http/web/tally.h"

#include <errno.h>
#include <stdlib.h>

#include "cluster/context/options.h"
#include "cluster/members/no_copies.h"
#include "cluster/members/seen.h"
#include "cluster/pins/pin_status.h"
#include "cluster/rpc/query.h"
#include "folders/folders.h"
#include "store/pinset.h"
#include "types/cid_set.h"
#include "types/rpc_types.h"
#include "types/version_info.h"
#include "util/clock.h"

#define NAMES_MAX 3

/* A number of pins, with the names of the first folders among them. */
struct group {
	json_int_t n;
	json_t *names;
};

struct machine {
	struct peerid id;
	bool is_self, holds_no_copies;
	int answer;      /* its number in the replies, or a negative errno if it has not answered */
	int64_t seen_ns; /* the time of its last ping */
	json_int_t wanted; /* the pins that it should hold */
	struct group lacking;
	uint64_t bytes, bytes_left; /* the progress of its running transfers */
};

struct tally {
	struct cluster *cluster;
	struct cid_set unshared; /* versions of this peer that no other member has fetched */
	int64_t asked_ns;        /* identifies the replies to which machine.answer refers */
	json_int_t folders, other_pins;
	struct group single; /* the folders without a second copy */
	size_t n_machines;
	struct machine machines[];
};

static int add_unshared(void *arg, const char *folder, const struct cid *cid)
{
	return cid_set_add(arg, cid) < 0 ? -ENOMEM : 0;
}

int tally_new(struct cluster *cluster, const struct store_txn *txn, struct tally **ret)
{
	const struct peerid *self = &cluster_options(cluster)->self;
	struct buf members = BUF_INIT(0);
	struct tally *tally;
	size_t n;
	int r = buf_append(&members, self, sizeof(*self));

	if (r < 0)
		return r;
	seen_members(cluster, &members, &members);
	n = members.len / sizeof(*self);
	tally = calloc(1, sizeof(*tally) + n * sizeof(*tally->machines));
	if (!tally) {
		buf_deinit(&members);
		return -ENOMEM;
	}
	tally->cluster = cluster;
	tally->n_machines = n;
	for (size_t i = 0; i < n; i++) {
		const struct peerid *id = (const struct peerid *)(const void *)members.data + i;

		tally->machines[i] = (struct machine){
			.id = *id,
			.is_self = i == 0,
			.holds_no_copies = cluster_holds_no_copies(cluster, id),
			.answer = -ENOENT,
			.seen_ns = seen_last_s(cluster, id) * NS_PER_S,
		};
	}
	buf_deinit(&members);
	cid_set_init(&tally->unshared);
	r = folders_each_unshared(txn, add_unshared, &tally->unshared);
	if (r < 0)
		tally_free(tally);
	else
		*ret = tally;
	return r;
}

void tally_free(struct tally *tally)
{
	if (!tally)
		return;
	for (size_t i = 0; i < tally->n_machines; i++)
		json_decref(tally->machines[i].lacking.names);
	json_decref(tally->single.names);
	cid_set_deinit(&tally->unshared);
	free(tally);
}

/* ---- counting ---- */

/* A pin that is being counted. */
struct subject {
	const struct store_txn *txn;
	const struct pin_row *row;
	const struct pin *pin;
	bool is_folder;
	struct version_info version; /* zero unless @is_folder */
};

static void group_add(struct group *group, const struct subject *subject)
{
	group->n++;
	if (!subject->is_folder || json_array_size(group->names) == NAMES_MAX)
		return;
	if (!group->names)
		group->names = json_array();
	json_array_append_new(group->names,
			      json_stringn(subject->pin->name.p, subject->pin->name.n));
}

static bool has_answered(const struct machine *machine)
{
	return machine->is_self || machine->answer >= 0;
}

/* Returns 1 if the holder has its copy, 0 if not, or -errno. With 0, @ret_copy has the progress of
 * the holder, or is zero. */
static int has_copy(const struct tally *tally, const struct machine *holder,
		    const struct subject *subject, struct cluster_replies *replies,
		    struct rpc_copy *ret_copy)
{
	struct status_row own = { .status = STATUS_PIN_QUEUED };
	struct rpc_pin_info other;

	*ret_copy = (struct rpc_copy){ .step = COPY_STEP_NONE };
	if (holder->is_self) {
		const int r =
		    cluster_pin_status(tally->cluster, subject->txn, subject->row->serial, &own);

		if (r < 0 && r != -ENOENT)
			return r;
		if (own.status == STATUS_PINNING)
			cluster_describe_copy(tally->cluster, subject->txn, &subject->pin->cid,
					      ret_copy);
		return own.status == STATUS_PINNED;
	}
	if (has_answered(holder) &&
	    cluster_replies_read(replies, holder->answer, &subject->pin->cid, &other)) {
		*ret_copy = other.copy;
		return 0;
	}
	return peerid_equal(&subject->version.author, &holder->id) ||
	       subject->row->changed_ns <
		   (has_answered(holder) ? tally->asked_ns : holder->seen_ns);
}

int tally_add(struct tally *tally, const struct store_txn *txn, const struct pin_row *row,
	      const struct pin *pin, const struct tally_answers *answers)
{
	struct subject subject = { .txn = txn, .row = row, .pin = pin };
	unsigned copies = 0, unconfirmed = 0;

	if (answers->replies && answers->asked_ns != tally->asked_ns) {
		tally->asked_ns = answers->asked_ns;
		for (size_t i = 0; i < tally->n_machines; i++)
			tally->machines[i].answer =
			    cluster_replies_answer_of(answers->replies, &tally->machines[i].id);
	}
	if (version_info_may_be_in(row->value, row->value_len))
		version_info_read(pin, &subject.version);
	subject.is_folder = version_is_made(&subject.version);
	tally->folders += subject.is_folder;
	tally->other_pins += !subject.is_folder;
	if (pin->type == PIN_TYPE_META)
		return 0; /* It has no content of its own. */

	for (size_t i = 0; i < tally->n_machines; i++) {
		struct machine *machine = &tally->machines[i];
		struct rpc_copy progress;
		int r;

		if (pin_is_for_all(pin) ? machine->holds_no_copies : !pin_is_for(pin, &machine->id))
			continue;
		r = has_copy(tally, machine, &subject, answers->replies, &progress);
		if (r < 0)
			return r;
		machine->wanted++;
		copies += (unsigned)r;
		if (r == 1)
			continue;
		unconfirmed += !has_answered(machine);
		group_add(&machine->lacking, &subject);
		machine->bytes += progress.bytes;
		machine->bytes_left += progress.bytes_left;
	}

	/* This peer knows whether its own versions have reached another holder, even if that one
	 * went down right afterwards. */
	if (peerid_equal(&subject.version.author, &tally->machines[0].id))
		copies = cid_set_has(&tally->unshared, &pin->cid) ? 1 : copies + unconfirmed;
	if (subject.is_folder && copies < 2)
		group_add(&tally->single, &subject);
	return 0;
}

/* ---- the result ---- */

static json_t *group_json(const struct group *group)
{
	return json_pack("{sI,so}", "count", group->n, "names",
			 group->names ? json_incref(group->names) : json_array());
}

json_t *tally_json(const struct tally *tally)
{
	json_t *machines = json_object();

	for (size_t i = 0; i < tally->n_machines; i++) {
		const struct machine *machine = &tally->machines[i];
		json_t *entry = json_pack(
		    "{sb,sI,so,sI,sI}", "answered", has_answered(machine), "wanted",
		    machine->wanted, "lacking", group_json(&machine->lacking), "bytes",
		    (json_int_t)machine->bytes, "bytes_left", (json_int_t)machine->bytes_left);

		if (json_object_set_new(machines, peerid_text(&machine->id).s, entry) < 0) {
			json_decref(machines);
			return NULL;
		}
	}
	return json_pack("{sI,sI,so,so}", "folders", tally->folders, "other_pins",
			 tally->other_pins, "single", group_json(&tally->single), "machines",
			 machines);
}
