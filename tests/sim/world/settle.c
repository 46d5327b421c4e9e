#include "tests/sim/world/settle.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/members/others.h"
#include "cluster/safety/complete.h"
#include "daemon/daemon_internal.h"
#include "ipfs/kubo_damage.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/dumps.h"
#include "tests/sim/world/items.h"
#include "tests/sim/world/kubo/node.h"
#include "tests/sim/world/last_copies.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/places.h"
#include "tests/sim/world/reports.h"
#include "tests/sim/world/routes.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/tally.h"

#define POLL_TIME (2 * SECOND)
#define QUIET_TIME (12 * SECOND) /* longer than a holder waits for its turn to merge */
/* The slowest timer that a recovery can depend on is pin_recover_interval, with 12 minutes. */
#define SETTLE_TIME_MAX (15 * MINUTE)

/* A machine whose clock is ahead takes the others for down, and asks for its clock to be set. */
#define CLOCK_PATIENCE MINUTE

/* pinfs lets Kubo drop damaged blocks only once a day, and otherwise asks the user to do that. */
#define VERIFY_PATIENCE MINUTE

#define STUCK_TIME (5 * MINUTE) /* A machine is stuck if it cannot finish its work for so long. */

/* After this time, a run skips the week for which pinfs waits for lost content. */
#define LOSS_PATIENCE (3 * MINUTE)

static struct buf agreed_tree, agreed_tops;
static struct buf unreadable; /* struct shown: the entries of agreed_tops that no member can read */

/* Why the members do not agree yet, as the end of a sentence. */
static struct err obstacle;
static bool is_unstored; /* The obstacle is a change that is not stored. */
/* A hole hides a moved file. The report names its version only when that has expired. */
static bool awaits_expiry;

/* ---- agreement ---- */

static bool have_same_versions(const struct buf *a, const struct buf *b)
{
	if (a->len != b->len)
		return false;
	for (size_t i = 0; i < item_count(struct top, a); i++) {
		const struct top *x = item_at(const struct top, a, i),
				 *y = item_at(const struct top, b, i);

		if (strcmp(x->name, y->name) != 0 || !cid_equal(&x->version, &y->version))
			return false;
	}
	return true;
}

static bool has_copy(struct machine *machine, const struct cid *version)
{
	if (losses_are_possible() &&
	    losses_has_hole(version)) /* It counts until a scrub finds it. */
		return copies_is_usable(machine, version) || copies_include(machine, version);
	return node_find_pin(node_of(machine), version) != NULL;
}

/* Lists the names of @machine. Returns 0 if it has nothing left to do for them, or -EAGAIN. */
static int list_finished(struct machine *machine, struct buf *ret)
{
	static struct buf problems;

	buf_reset(ret);
	if (files_check_health(machine, &problems) != 1)
		return err_set(&obstacle, -EAGAIN, "%s is not ready", machine->name);
	if (files_list_tops(machine, ret) < 0)
		return err_set(&obstacle, -EAGAIN, "%s cannot list files/: %s", machine->name,
			       files_error());
	each_item (const struct top, top, ret) {
		if (cid_defined(&top->version) && losses_are_possible() &&
		    losses_is_gone(&top->version) && !*top->unstored)
			continue;
		if (strchr(top->name, '~') && !places_may_keep_suffix(top->name))
			return err_set(&obstacle, -EAGAIN, "%s still shows %s", machine->name,
				       top->name);
		is_unstored = *top->unstored || !cid_defined(&top->version);
		if (is_unstored)
			return err_set(&obstacle, -EAGAIN, "%s has not stored %s: %s",
				       machine->name, top->name, top->unstored);
		if (!has_copy(machine, &top->version) && should_hold(machine, &top->version))
			return err_set(&obstacle, -EAGAIN, "%s has no copy of %s", machine->name,
				       top->name);
	}
	return 0;
}

/* Returns 0 if all members have the versions of `agreed_tops`, and otherwise -EAGAIN. */
static int compare_versions(void)
{
	static struct buf tops;
	int r = 0;

	each_machine (machine) {
		if (!is_member(machine))
			continue;
		if (list_finished(machine, &tops) < 0)
			return -EAGAIN;
		if (have_same_versions(&tops, &agreed_tops))
			continue;
		r = err_set(&obstacle, -EAGAIN,
			    "%s has other versions than the others, or new ones", machine->name);
		buf_reset(&agreed_tops);
		need(buf_append(&agreed_tops, tops.data, tops.len) == 0);
	}
	return r;
}

/* Returns 0 if @machine shows `agreed_tree`, and otherwise -EAGAIN. With @is_first, the machine
 * sets that tree. */
static int compare_tree(struct machine *machine, bool is_first)
{
	static struct buf other_tree;
	struct buf *tree = is_first ? &agreed_tree : &other_tree;

	buf_reset(tree);
	if (files_read_around(machine, &unreadable, tree) < 0)
		return err_set(&obstacle, -EAGAIN, "%s cannot read files/: %s", machine->name,
			       files_error());
	if (tree->len != agreed_tree.len ||
	    (tree->len > 0 && memcmp(tree->data, agreed_tree.data, tree->len) != 0))
		return err_set(&obstacle, -EAGAIN, "%s shows other files than the others",
			       machine->name);
	return 0;
}

static int compare_trees(void)
{
	bool is_first = true;

	buf_reset(&unreadable);
	each_item (const struct top, top, &agreed_tops)
		if (losses_are_possible())
			losses_list_unreadable(top, &unreadable);
	each_machine (machine) {
		if (!is_member(machine))
			continue;
		if (compare_tree(machine, is_first) < 0)
			return -EAGAIN;
		is_first = false;
	}
	return 0;
}

/* Returns 0 if no member has damage that a scrub has yet to find, or that could be healed. */
static int check_healed(void)
{
	each_machine (machine)
		if (is_member(machine) && copies_check_healed(machine, &obstacle) < 0)
			return -EAGAIN;
	return 0;
}

void verify_if_asked(struct machine *machine)
{
	static struct buf problems;

	if (!is_member(machine) || !node_of(machine)->is_rpc_only)
		return;
	files_check_health(machine, &problems);
	if (strstr((const char *)problems.data, KUBO_DAMAGE_COMMAND))
		verify_repository(machine);
}

/* Removes a changed file whose old bytes are lost. The judge is not told, so that rule 1 still
 * fails unless a destruction has endangered the write. */
static void remove_draft_if_asked(struct machine *machine)
{
	static struct buf problems;
	char *end, *line;

	files_check_health(machine, &problems);
	end = strstr((char *)problems.data, " was changed in part, and cannot be stored");
	if (!end)
		return;
	*end = '\0';
	line = strrchr((char *)problems.data, '\n');
	line = line ? line + 1 : (char *)problems.data;
	tell("%s removes the unfinished %s", machine->name, line);
	if (files_remove(machine, line + strlen("files/")) < 0)
		tell("  that fails: %s", files_error());
}

void repin_if_asked(void)
{
	each_machine (machine) {
		if (is_member(machine) && files_has_problem(machine, PROBLEM_TOO_FEW_COPIES)) {
			tell("%s writes to peers/repin", machine->name);
			if (files_request(machine, cluster_request_new(CLUSTER_REPIN)) < 0)
				tell("  that fails: %s", files_error());
			return;
		}
	}
}

/* If every member has lost its pinset, or never had it, a user does what health/problems says. */
static void begin_anew_if_all_wait(void)
{
	struct machine *chosen;

	each_machine (machine)
		if (is_member(machine) && !files_has_problem(machine, PROBLEM_PINSET_AWAITED))
			return;
	chosen = any_member();
	tell("%s removes " CLUSTER_STORE_ID, chosen->name);
	unlink(path_in(disk_folder(chosen->name).s, CLUSTER_STORE_ID).s);
}

static int has_unreached(struct daemon *daemon, void *other)
{
	struct buf unreached = BUF_INIT(0);
	bool is_found = false;

	need(cluster_list_unreached(daemon->cluster, &unreached) == 0);
	each_item (const struct cluster_unreached, entry, &unreached)
		is_found |= strcmp(peerid_text(&entry->peer).s, peer_id_of(other)) == 0;
	buf_deinit(&unreached);
	return is_found;
}

/* If either of two machines has the other's address, and can dial it, they must connect without a
 * user. */
static void add_address_if_asked(struct machine *machine)
{
	static struct buf problems;
	struct machine *stranger = NULL;

	if (!is_member(machine) || !losses_are_possible())
		return;
	files_check_health(machine, &problems);
	if (!strstr((const char *)problems.data, "to peers/add here"))
		return;
	each_machine (other) {
		if (other == machine || !is_member(other))
			continue;
		if ((network_may_dial(machine, other) &&
		     peer_call(machine, has_unreached, other)) ||
		    (network_may_dial(other, machine) && peer_call(other, has_unreached, machine)))
			return;
		if (network_may_dial(machine, other))
			stranger = other;
	}
	if (!stranger)
		return;
	tell("%s writes the address of %s to peers/add", machine->name, stranger->name);
	if (files_request(machine, cluster_request_peer_add(peer_address_of(stranger))) < 0)
		tell("  that fails: %s", files_error());
}

static void tell_tree(const struct buf *tree)
{
	each_item (const struct shown, entry, tree) {
		const char *remark = entry->access == ENTRY_READABLE ? "" : " (unreadable)";

		if (entry->write != ENTRY_FOLDER)
			tell("  %s has write %d%s", entry->path, entry->write, remark);
		else if (!strchr(entry->path, '/') || *remark)
			tell("  %s/%s", entry->path, remark);
	}
}

static _Noreturn void give_up(const char *expectation)
{
	const struct err reason = obstacle;
	struct buf problems = BUF_INIT(0);

	each_machine (machine) {
		if (!is_member(machine) || !peer_of(machine))
			continue;
		tell("%s shows:", machine->name);
		compare_tree(machine, true);
		tell_tree(&agreed_tree);
		files_check_health(machine, &problems);
		if (problems.len > 0)
			tell("health/problems of %s says:\n%s", machine->name,
			     (char *)problems.data);
	}
	if (judge_find_hidden(&agreed_tree) != NO_WRITE)
		losses_tell_write(judge_find_hidden(&agreed_tree));
	wrong("%s: %s", expectation, reason.msg);
}

/* Returns whether a present version or a change has a hole for which pinfs may wait for a week. */
static bool may_await_loss(void)
{
	const enum head_holes holes = losses_look_at_heads();

	if (holes == HEAD_LACKS_ROOT || awaits_expiry)
		return true;
	return is_dead_machine_awaited() &&
	       (holes == HEAD_LACKS_BLOCK || (is_unstored && losses_had_hole()));
}

/* After a loss, a merge can wait for longer than QUIET_TIME. Returns 0 if none does. */
static int check_merged(void)
{
	static struct buf dump;

	each_machine (machine)
		if (losses_are_possible() && is_member(machine) &&
		    files_export(machine, &dump) == 0 && dumps_has_split(&dump))
			return err_set(&obstacle, -EAGAIN, "%s has unmerged versions of a folder",
				       machine->name);
	return 0;
}

/* Returns 0 unless a folder that can be read is allocated only to a dead machine, or nobody wants
 * it. */
static int check_held(void)
{
	each_item (const struct top, top, &agreed_tops) {
		bool is_held = !is_dead_machine_awaited() || losses_is_gone(&top->version);

		each_machine (machine)
			is_held =
			    is_held || (is_member(machine) && should_hold(machine, &top->version));
		if (!is_held)
			return err_set(&obstacle, -EAGAIN, "no survivor holds %s", top->name);
	}
	return check_wanted(&agreed_tops, &obstacle);
}

/* Returns 0 if the members have brought back what a hole hides, and otherwise -EAGAIN. */
static int check_salvaged(void)
{
	const int hidden = unreadable.len > 0 ? judge_find_hidden(&agreed_tree) : NO_WRITE;

	awaits_expiry = hidden != NO_WRITE && judge_was_moved(hidden);
	if (hidden == NO_WRITE)
		return 0;
	return err_set(&obstacle, -EAGAIN, "write %d stays unreadable, although a survivor had it",
		       hidden);
}

void settle(void)
{
	bool has_slept = false;
	int64_t began, quiet_since, verified;

	each_machine (machine)
		if (is_member(machine))
			mend(machine);
	each_machine (machine)
		if (is_member(machine) && node_last_spoiled(node_of(machine)) != 0)
			scrub(machine);
	began = quiet_since = verified = time_running();
	do {
		if (time_running() > began + SETTLE_TIME_MAX)
			give_up("the machines do not agree");
		if (time_running() > began + CLOCK_PATIENCE)
			set_clocks_right();
		if (time_running() > verified + VERIFY_PATIENCE) {
			verified = time_running();
			each_machine (machine) {
				verify_if_asked(machine);
				add_address_if_asked(machine);
				remove_again_if_asked(machine);
				if (has_slept && is_member(machine))
					remove_draft_if_asked(machine);
			}
			begin_anew_if_all_wait();
			adopt_if_asked();
			repin_if_asked();
		}
		if (may_await_loss() && !has_slept && time_running() > began + LOSS_PATIENCE) {
			let_last_ping_expire();
			sleep_for(8 * DAY);
			tally(WEEK_FOR_LOSS);
			has_slept = true;
			began = quiet_since = time_running();
		}
		wait_for(time_running() < began + MINUTE ? POLL_TIME : QUIET_TIME);
		if (compare_versions() < 0)
			quiet_since = time_running();
	} while (time_running() < quiet_since + QUIET_TIME || check_healed() < 0 ||
		 check_held() < 0 || check_merged() < 0 || compare_trees() < 0 ||
		 check_salvaged() < 0);
	chosen_check();
	last_copies_check();
	tell("all machines agree");
	tell_tree(&agreed_tree);
	judge_agreement(&agreed_tree, any_member());
	each_item (const struct top, top, &agreed_tops)
		if (strchr(top->name, '~'))
			judge_note_set_aside(&top->version);
}

/* ---- expectations ---- */

void expect_within(int64_t bound, struct machine *machine, const char *path, int write)
{
	const int64_t deadline = time_running() + bound;

	for (;;) {
		const int seen = files_read(machine, path);

		if (seen > 0)
			judge_sight(machine, path, seen);
		if (time_running() > deadline + POLL_TIME / 2)
			wrong("%s does not see write %d in %s within %s", machine->name, write,
			      path, duration_text(bound).s);
		if (seen == write)
			break;
		wait_for(POLL_TIME / 2);
	}
	tally(RULE_ARRIVAL);
	tell("%s sees write %d in %s", machine->name, write, path);
}

void expect_earlier_version(const char *name, int write)
{
	each_machine (machine) {
		struct buf found = BUF_INIT(0);
		bool has_write = false;

		if (!is_member(machine))
			continue;
		files_read_versions(machine, name, &found);
		each_item (const struct shown, entry, &found)
			has_write |= entry->write == write;
		if (!has_write)
			wrong("%s finds write %d in no earlier version of %s", machine->name, write,
			      name);
		buf_deinit(&found);
	}
}

void expect_file(const char *path, int write)
{
	bool exists = false, has_write = false;

	each_item (const struct shown, entry, &agreed_tree) {
		exists |= strcmp(entry->path, path) == 0;
		has_write |= strcmp(entry->path, path) == 0 && entry->write == write &&
			     entry->access == ENTRY_READABLE;
	}
	if (write == NO_WRITE && exists)
		wrong("%s should not exist", path);
	if (write != NO_WRITE && !has_write)
		wrong("%s should have write %d", path, write);
}

void expect_readable(int write)
{
	each_item (const struct shown, entry, &agreed_tree)
		if (entry->write == write && entry->access == ENTRY_READABLE)
			return;
	wrong("write %d should be readable", write);
}

void expect_hole(const char *path)
{
	each_item (const struct shown, entry, &agreed_tree)
		if (strcmp(entry->path, path) == 0 && entry->access == ENTRY_HOLE)
			return;
	wrong("%s should be a hole", path);
}

void expect_conflicts(unsigned n)
{
	unsigned found = 0;

	each_item (const struct shown, entry, &agreed_tree)
		found += place_of(entry->path).is_copy;
	if (found != n)
		wrong("there should be %u conflict copies, not %u", n, found);
}

void expect_healed(int64_t bound, struct machine *machine, const struct cid *block)
{
	const int64_t deadline = time_running() + bound;

	while (node_copy(node_of(machine), block)->state != BLOCK_INTACT) {
		if (time_running() >= deadline)
			wrong("%s does not heal the block within %s", machine->name,
			      duration_text(bound).s);
		wait_for(POLL_TIME / 2);
	}
	tell("%s has the block again", machine->name);
}

void expect_copies(int64_t bound, struct machine *machine, const struct cid *block, unsigned n)
{
	const int64_t deadline = time_running() + bound;
	unsigned found;

	while ((found = copies_count(machine, block)) != n) {
		if (time_running() >= deadline)
			wrong("%s counts %u versions with the block, not %u", machine->name, found,
			      n);
		wait_for(POLL_TIME / 2);
	}
	tell("%s counts %u versions with the block", machine->name, n);
}

void expect_own_copy(struct machine *machine)
{
	const size_t unreadable_len = unreadable.len;

	each_item (const struct shown, entry, &agreed_tree)
		if (chosen_any() && entry->access == ENTRY_READABLE &&
		    !chosen_keeps(machine, place_of(entry->path).top))
			item_add(&unreadable, entry);
	unplug(machine);
	stop(machine); /* That empties the caches of pinfs. */
	collect_garbage(machine);
	start(machine);
	if (compare_tree(machine, false) < 0)
		give_up("a holder cannot work offline");
	unreadable.len = unreadable_len;
	tally(RULE_OFFLINE);
	tell("%s reads all files that it keeps", machine->name);
	plug_in(machine);
}

/* Returns 0 if nothing is left of earlier versions on @machine, and otherwise -EAGAIN. */
static int check_versions_ended(struct machine *machine)
{
	static struct buf pins;
	/* A hole keeps the last version that does not have it. */
	const bool has_hole = losses_look_at_heads() != HEADS_ARE_WHOLE;

	buf_each_text (name, places_ever_used())
		if (!has_hole && files_read_versions(machine, name, NULL) != 0)
			return err_set(&obstacle, -EAGAIN, "%s still has %s~versions",
				       machine->name, name);
	buf_reset(&pins);
	list_each_entry (struct node_pin, pin, &node_of(machine)->repository.pins, item)
		item_add(&pins, &pin->cid);
	each_item (const struct cid, pinned, &pins) {
		const struct cid root = copies_root_of(machine, pinned);
		bool is_needed = has_hole && (!peer_is_on_demand(machine) || chosen_any()) &&
				 copies_is_wanted(machine, &root);

		each_item (const struct top, top, &agreed_tops)
			is_needed |=
			    cid_equal(&top->version, &root) && chosen_keeps(machine, top->name);
		if (!is_needed && !copies_is_left_by_reset(machine, pinned) &&
		    !copies_is_left_by_reset(machine, &root))
			return err_set(&obstacle, -EAGAIN, "the Kubo of %s still pins %.80s",
				       machine->name, cid_text(&root).s);
	}
	return 0;
}

/* Returns 0 if the versions that @machine shows count there, or if it holds no copies. */
static int check_versions_count(struct machine *machine)
{
	static struct buf tops;

	if (list_finished(machine, &tops) < 0)
		return -EAGAIN;
	each_item (const struct top, top, &tops)
		if (should_hold(machine, &top->version) && !losses_has_hole(&top->version) &&
		    !copies_include(machine, &top->version))
			return err_set(&obstacle, -EAGAIN, "%s does not count its copy of %s",
				       machine->name, top->name);
	return 0;
}

/* Waits until @check returns 0 for each member, and otherwise ends the run with @failure. */
static void await_each_member(int (*check)(struct machine *machine), const char *failure)
{
	const int64_t deadline = time_running() + SETTLE_TIME_MAX;

	each_machine (machine) {
		while (is_member(machine) && check(machine) < 0) {
			if (time_running() > deadline)
				give_up(failure);
			wait_for(5 * POLL_TIME);
		}
	}
}

/* The last week of a record begins when its successor counts. A copy that was healed just before
 * the agreement can still wait for its retry. */
void expect_versions_to_end(int64_t after)
{
	await_each_member(check_versions_count, "the present versions do not count");
	sleep_for(after);
	await_each_member(check_versions_ended, "earlier versions do not end");
	tally(RULE_VERSIONS_END);
	tell("all earlier versions have ended");
}

/* ---- rule 11 ---- */

const struct buf *agreed_folders(void)
{
	return &agreed_tops;
}

/* Returns 0 if @lines name each gone block of the tree @cid that is not behind another one. */
static int check_listed(const struct top *top, const struct cid *cid, const char *lines)
{
	char start[2 * sizeof(struct cid_text) + 2], path[2 * NAME_BYTES];
	struct dag_link link;
	const char *line;
	struct cid child;

	if (!losses_is_gone(cid)) {
		for (struct dag_links links = blocks_links(cid);
		     blocks_next_link(&links, &link, &child);)
			if (check_listed(top, &child, lines) < 0)
				return -EAGAIN;
		return 0;
	}
	tally(RULE_HOLE_LISTED);
	snprintf(start, sizeof(start), "%s %s ", cid_text(&top->version).s, cid_text(cid).s);
	line = strstr(lines, start);
	if (!line || cid_equal(cid, &top->version))
		return line ? 0 : -EAGAIN;
	line += strlen(start);
	snprintf(path, sizeof(path), "%s/%.*s", top->name, (int)strcspn(line, "\n"), line);
	each_item (const struct shown, entry, &unreadable)
		if (strcmp(entry->path, path) == 0)
			return 0;
	return -EAGAIN;
}

static int check_holes_listed(struct machine *machine)
{
	static struct buf lines, heads;

	buf_reset(&heads);
	files_list_tops(machine, &heads);
	files_list_damaged(machine, &lines);
	each_item (const struct top, top, &heads)
		if (cid_defined(&top->version) && should_hold(machine, &top->version) &&
		    check_listed(top, &top->version, (const char *)lines.data) < 0)
			return err_set(&obstacle, -EAGAIN, "%s omits one of %s", machine->name,
				       top->name);
	return 0;
}

static int check_records(struct machine *machine)
{
	static struct buf tops;

	if (check_versions_count(machine) < 0 || list_finished(machine, &tops) < 0)
		return -EAGAIN;
	each_item (const struct top, top, &tops)
		if (should_hold(machine, &top->version) && !losses_is_gone(&top->version) &&
		    !files_has_record(machine, &top->version))
			return err_set(&obstacle, -EAGAIN, "%s has no record of %s", machine->name,
				       top->name);
	return 0;
}

void expect_records(void)
{
	await_each_member(check_records, "a present version is not kept");
}

void expect_holes_listed(void)
{
	await_each_member(check_holes_listed, "status/damaged does not name each hole");
}

/* ---- problems ---- */

/* Returns the first problem of @machine, or NULL. */
static const char *problem_of(struct machine *machine)
{
	static struct buf problems;

	files_check_health(machine, &problems);
	return problems.len > 0 ? (const char *)problems.data : NULL;
}

/* Returns whether the CRDT blocks that @machine lacks are gone with a disk or a pinset. */
static bool has_lasting_gap(struct machine *machine)
{
	const struct consensus_sync own = files_read_sync(machine);

	each_machine (other)
		if (is_member(other) && files_read_sync(other).lost_sum != own.lost_sum)
			return false;
	return own.lost > 0 && (losses_are_possible() || judge_had_reset());
}

static int check_no_problem(struct machine *machine)
{
	const char *problem = problem_of(machine);

	if (problem) {
		verify_if_asked(machine);
		repin_if_asked();
	}
	if (problem && has_lasting_gap(machine))
		files_dismiss(machine, "history_missing");
	if (problem)
		return err_set(&obstacle, -EAGAIN, "%s says: %s", machine->name, problem);
	if (reports_miss_copies(machine))
		return err_set(&obstacle, -EAGAIN, "status/missing of %s has lines", machine->name);
	return 0;
}

/* The content of an earlier version or of a record can be lost for good, for example by a restore.
 */
bool expect_no_problem_if_whole(void)
{
	const int64_t deadline = time_running() + STUCK_TIME;

	each_machine (machine) {
		while (is_member(machine) &&
		       !(reports_has_all_copies(machine) && copies_are_intact(machine))) {
			if (time_running() > deadline) {
				tally(NOT_WHOLE);
				expect_problem_if_stuck();
				return false;
			}
			wait_for(5 * POLL_TIME);
		}
	}
	await_each_member(check_no_problem, "a whole cluster has a problem");
	tally(RULE_NO_PROBLEM);
	tell("the cluster is whole, and has no problem");
	return true;
}

static bool is_running_member(const struct machine *machine)
{
	return is_member(machine) && peer_of(machine) && !machine->is_frozen;
}

/* Returns 0 if @machine has finished its work, and otherwise -EAGAIN. If two connected machines
 * show different versions, a problem on either one suffices, so *ret_other gets the other one. */
static int check_finished(struct machine *machine, struct machine **ret_other)
{
	static struct buf tops, other_tops;

	if (node_of(machine)->run == 0)
		return err_set(&obstacle, -EAGAIN, "%s has no Kubo", machine->name);
	if (list_finished(machine, &tops) < 0)
		return -EAGAIN;
	if (!reports_has_all_copies(machine))
		return err_set(&obstacle, -EAGAIN, "%s lacks a copy", machine->name);
	each_machine (other) {
		if (other == machine || !is_running_member(other) ||
		    routes_are_apart(machine, other) || list_finished(other, &other_tops) < 0 ||
		    have_same_versions(&tops, &other_tops))
			continue;
		*ret_other = other;
		return err_set(&obstacle, -EAGAIN, "%s and %s show different versions",
			       machine->name, other->name);
	}
	return 0;
}

bool expect_problem_if_stuck(void)
{
	bool has_applied = false;

	each_machine (machine) {
		const int64_t deadline = time_running() + STUCK_TIME;
		struct machine *other = machine;

		while (is_running_member(machine) && check_finished(machine, &other) < 0) {
			if (problem_of(machine) || problem_of(other)) {
				tell("a problem shows that %s", obstacle.msg);
				tally(RULE_STUCK);
				has_applied = true;
				break;
			}
			if (time_running() > deadline)
				give_up("a stuck machine has no problem");
			wait_for(5 * POLL_TIME);
		}
	}
	return has_applied;
}
