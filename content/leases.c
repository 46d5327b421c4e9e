#include "content/leases.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "content/content.h"
#include "content/internal.h"
#include "content/missing.h"
#include "content/names.h"
#include "content/task.h"
#include "content/threads.h"
#include "util/clock.h"
#include "util/container.h"

#define GROUPS_MAX 256
#define LEASES_MAX 400000 /* The kernel can process this many expiry notices in a second. */
/* The age from which a group can be evicted when a limit is reached. An old group may consist of
 * names that the kernel has forgotten. */
#define GROUP_STAYS_MS 60000
/* An expiry notice can overtake the answer that granted the lease. So a lease that is younger than
 * this gets a second notice after this time. */
#define IN_FLIGHT_MS 1000
/* The longest time by which pending expiry notices delay the lookup of a top-level name. */
#define AWAIT_MS 500
#define PAUSE_MS 10 /* pause of the lease thread between two rounds */
#define NOTICES_PER_TURN 256
#define STOP_MS 3000

struct lease_group {
	struct list link;
	uint64_t top; /* node number of the top-level @name */
	/* The leases are valid for two pins, each identified by the node_hash of its CID: the
	 * present pin, and the version that this peer makes from it (0 if there is none). */
	uint64_t pin, own_version;
	int64_t pin_ns; /* named_pin.time_ns of @pin; 0 until it is known */
	uint64_t holes; /* the missing_hash for which the leases are valid */
	int64_t began_ms;
	struct buf numbers; /* the numbers of the leased nodes, as uint64_t */
	char name[];
};

static size_t count_numbers(const struct buf *numbers)
{
	return numbers->len / sizeof(uint64_t);
}

static void wake_thread(struct leases *leases)
{
	if (!atomic_exchange(&leases->is_woken, true))
		uv_sem_post(&leases->wake);
}

/* ---- groups ---- */

static struct lease_group *find_group(struct leases *leases, const char *name)
{
	list_each_entry (struct lease_group, group, &leases->groups, link)
		if (strcmp(group->name, name) == 0)
			return group;
	return NULL;
}

static void free_group(struct leases *leases, struct lease_group *group)
{
	leases->n_groups--;
	leases->n_leases -= count_numbers(&group->numbers);
	list_del(&group->link);
	buf_deinit(&group->numbers);
	free(group);
}

/* Queues all leases of @group for expiry, and frees the group. If memory is lacking, the group
 * stays but matches no pin, so that the next check retries. */
static void end_group(struct leases *leases, struct lease_group *group)
{
	if (buf_append(&leases->due, group->numbers.data, group->numbers.len) == 0)
		free_group(leases, group);
	else
		group->pin = group->own_version = 0;
	leases->is_behind = true;
	wake_thread(leases);
}

/* Calls name_present, but returns 0 with an undefined CID if @name has no pin. */
static int find_present(struct content *content, const char *name, struct named_pin *ret)
{
	const int r = name_present(content, name, ret);

	if (r == -ENOENT)
		*ret = (struct named_pin){ .time_ns = 0 };
	return r == -ENOENT ? 0 : r;
}

/* Returns whether the group's leases are valid for the pin @present. Advances the group if that pin
 * is this peer's own version. */
static bool holds_for(struct lease_group *group, const struct named_pin *present)
{
	const uint64_t pin = node_hash(&present->cid);

	if (pin == group->own_version && pin != group->pin) {
		group->pin = pin;
		group->pin_ns = 0;
	}
	if (pin == group->pin && group->pin_ns == 0)
		group->pin_ns = present->time_ns;
	return pin == group->pin && present->time_ns == group->pin_ns;
}

/* Ends the group if its top-level name has another node or another pin. */
static void check_group(struct content *content, struct lease_group *group)
{
	const struct node *top = node_named(&content->overlay.nodes, CONTENT_ROOT, group->name);
	struct named_pin present;

	if (!top || top->number != group->top || find_present(content, group->name, &present) < 0 ||
	    !holds_for(group, &present))
		end_group(&content->leases, group);
}

/* Ends the group if its pin has other holes, because the kernel may cache their attributes. */
static void check_holes(struct content *content, struct lease_group *group)
{
	struct named_pin present;

	if (find_present(content, group->name, &present) < 0 ||
	    missing_hash(content, &present.cid) != group->holes)
		end_group(&content->leases, group);
}

/* ---- the thread ---- */

/* Returns whether a task waits in @folder, so that notices for it must be deferred. The kernel
 * locks the folder for a notice, which would then wait for that task and block all later requests
 * in the folder. */
static bool is_awaited(const struct content *content, uint64_t folder)
{
	const struct list *const lists[] = { &content->block_waiters, &content->version_waiters };

	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		list_each_entry (const struct content_task, task, lists[i], link)
			if (task->node == folder || task->progress.second_node == folder)
				return true;
	return false;
}

/* Ends the lease of the node @number, and fills @ret with its notice. Returns false if the node is
 * gone or the notice is deferred. */
static bool take_notice(struct content *content, uint64_t number, int64_t now_ms,
			struct lease_notice *ret)
{
	struct node *node = node_find(&content->overlay.nodes, number);
	struct leases *leases = &content->leases;

	if (!node || (is_awaited(content, node->parent) &&
		      buf_append(&leases->deferred, &number, sizeof(number)) == 0))
		return false;
	if (node->leased_ms && now_ms < node->leased_ms + IN_FLIGHT_MS &&
	    buf_append(&leases->again, &number, sizeof(number)) == 0)
		leases->again_ms = now_ms + IN_FLIGHT_MS;
	node->leased_ms = 0;
	ret->folder = node->parent;
	snprintf(ret->name, sizeof(ret->name), "%s", node->name);
	return true;
}

/* Sends @n expiry notices to the kernel, and releases the lock meanwhile. */
static void send_notices(struct content *content, const struct lease_notice *notices, size_t n)
{
	struct leases *leases = &content->leases;

	pthread_mutex_unlock(&content->lock);
	atomic_store(&leases->is_notifying, true);
	if (!atomic_load(&content->stopping))
		leases->expire_names(content->cluster.arg, notices, n);
	atomic_store(&leases->is_notifying, false);
	pthread_mutex_lock(&content->lock);
}

/* Expires up to NOTICES_PER_TURN of the leases in leases.due. */
static void expire_some(struct content *content)
{
	struct lease_notice notices[NOTICES_PER_TURN];
	struct leases *leases = &content->leases;
	const int64_t now_ms = clock_mono_ms();
	size_t n = 0;

	for (size_t i = 0; i < NOTICES_PER_TURN && leases->due.len > 0; i++) {
		uint64_t number;

		leases->due.len -= sizeof(number);
		memcpy(&number, leases->due.data + leases->due.len, sizeof(number));
		n += take_notice(content, number, now_ms, &notices[n]);
	}
	send_notices(content, notices, n);
}

/* Sends some of the notices in leases.bypassed that are due. The others wait for the next round. */
static void expire_bypassed(struct content *content)
{
	struct lease_notice due[NOTICES_PER_TURN], *all = (void *)content->leases.bypassed.data;
	const size_t n_all = content->leases.bypassed.len / sizeof(*all);
	const int64_t now_ms = clock_mono_ms();
	size_t n_due = 0, n_kept = 0;

	for (size_t i = 0; i < n_all; i++) {
		if (n_due < NOTICES_PER_TURN && all[i].due_ms <= now_ms &&
		    !is_awaited(content, all[i].folder))
			due[n_due++] = all[i];
		else
			all[n_kept++] = all[i];
	}
	content->leases.bypassed.len = n_kept * sizeof(*all);
	if (n_due > 0)
		send_notices(content, due, n_due);
}

/* Moves the node @numbers to leases.due. If memory is lacking, they stay for the next round. */
static void make_due(struct leases *leases, struct buf *numbers)
{
	if (buf_append(&leases->due, numbers->data, numbers->len) == 0)
		buf_deinit(numbers);
}

/* Checks the groups if the pinset has changed, and sends the notices that are due. */
static void run_round(struct content *content)
{
	struct leases *leases = &content->leases;

	if (atomic_exchange(&leases->has_new_pinset, false))
		list_each_entry_safe (struct lease_group, group, &leases->groups, link)
			check_group(content, group);
	if (atomic_exchange(&leases->has_new_holes, false))
		list_each_entry_safe (struct lease_group, group, &leases->groups, link)
			check_holes(content, group);
	expire_bypassed(content);
	make_due(leases, &leases->deferred);
	if (clock_mono_ms() >= leases->again_ms)
		make_due(leases, &leases->again);
	while (leases->due.len > 0 && !content->stopping)
		expire_some(content);
	buf_deinit(&leases->due);
	/* Resume the lookups that wait in leases_await_expiry. */
	if (leases->is_behind && !content->stopping) {
		content->arrived = true;
		content_wake(content);
	}
	leases->is_behind = false;
}

static void run_thread(void *arg)
{
	struct content *content = arg;
	struct leases *leases = &content->leases;

	pthread_setname_np(pthread_self(), "leases");
	pthread_mutex_lock(&content->lock);
	send_notices(content, NULL, 0); /* lets the callback prepare for the first notices */
	while (!content->stopping) {
		bool has_work;

		run_round(content);
		has_work =
		    leases->deferred.len > 0 || leases->again.len > 0 || leases->bypassed.len > 0;
		pthread_mutex_unlock(&content->lock);
		uv_sleep(PAUSE_MS);
		if (!has_work) {
			uv_sem_wait(&leases->wake);
			atomic_store(&leases->is_woken, false);
		}
		pthread_mutex_lock(&content->lock);
	}
	thread_end(content);
}

void content_note_pinset(struct content *content)
{
	atomic_store(&content->leases.has_new_pinset, true);
	wake_thread(&content->leases);
}

void content_note_holes(struct content *content)
{
	atomic_store(&content->blocks.has_no_holes, false);
	atomic_store(&content->blocks.holes_changed_ms, clock_mono_ms());
	atomic_store(&content->leases.has_new_holes, true);
	wake_thread(&content->leases);
}

/* ---- granting ---- */

/* Returns whether leases can be granted below @name: programs see its @present pin under this
 * peer's overlay, and only a change of the pinset can replace that base. */
static bool is_settled(struct content *content, const char *name, const struct named_pin *present)
{
	struct name_state state;
	struct named_pin shown;

	if (content->overlay.log.unchecked || content->overlay.is_paused ||
	    (name_state_find(content->overlay.log.map, name, &state) &&
	     !cid_equal(&state.base, &present->cid)))
		return false;
	return !cid_defined(&present->cid) ||
	       (name_find(content, NULL, name, &shown) == 0 && !shown.incomplete &&
		cid_equal(&shown.cid, &present->cid));
}

/* Evicts the least recently used group if a limit is reached and the group is old enough. */
static void make_room(struct leases *leases, int64_t now_ms)
{
	struct lease_group *last = container_of(leases->groups.prev, struct lease_group, link);

	if ((leases->n_groups >= GROUPS_MAX || leases->n_leases >= LEASES_MAX) &&
	    now_ms >= last->began_ms + GROUP_STAYS_MS)
		end_group(leases, last);
}

/* Creates the group for the top-level node @top, and starts the lease thread if needed. Returns
 * NULL at the limit of groups, or after a failure. */
static struct lease_group *begin_group(struct content *content, const struct node *top,
				       const struct named_pin *present)
{
	struct leases *leases = &content->leases;
	const size_t name_bytes = strlen(top->name) + 1;
	struct lease_group *group;

	if (!leases->runs)
		leases->runs = thread_start(content, run_thread, content) == 0;
	if (!leases->runs || leases->n_groups >= GROUPS_MAX)
		return NULL;
	group = calloc(1, sizeof(*group) + name_bytes);
	if (!group)
		return NULL;
	group->top = top->number;
	group->pin = node_hash(&present->cid);
	group->pin_ns = present->time_ns;
	group->holes = missing_hash(content, &present->cid);
	group->began_ms = clock_mono_ms();
	memcpy(group->name, top->name, name_bytes);
	list_add(&leases->groups, &group->link);
	leases->n_groups++;
	return group;
}

struct lease_group *leases_prepare(struct content_task *task, const struct node *folder)
{
	struct content *content = task->content;
	const struct node *top = node_top(&content->overlay.nodes, folder);
	struct lease_group *group;
	struct named_pin present;

	if (content->stopping || !top || top->role != NODE_PLAIN ||
	    find_present(content, top->name, &present) < 0)
		return NULL;
	make_room(&content->leases, task->began_ms);
	group = find_group(&content->leases, top->name);
	if (group && (group->top != top->number || !holds_for(group, &present))) {
		end_group(&content->leases, group);
		return NULL;
	}
	if (!is_settled(content, top->name, &present))
		return NULL;
	if (!group)
		return begin_group(content, top, &present);
	list_del(&group->link);
	list_add(&content->leases.groups, &group->link);
	return group;
}

void leases_grant(struct content *content, struct lease_group *group, struct node *node)
{
	struct leases *leases = &content->leases;

	if (!node->leased_ms) {
		if (!group || S_ISDIR(node->attr.mode) || node->attr.provisional ||
		    leases->n_leases >= LEASES_MAX ||
		    buf_append(&group->numbers, &node->number, sizeof(node->number)) < 0)
			return;
		leases->n_leases++;
	}
	node->leased_ms = clock_mono_ms();
	node->had_lease = true;
}

/* ---- ending ---- */

int leases_await_expiry(struct content_task *task)
{
	struct content *content = task->content;
	struct lease_group *group = find_group(&content->leases, task->name);

	if (group)
		check_group(content, group);
	if (!content->leases.is_behind || content->stopping ||
	    clock_mono_ms() >= task->began_ms + AWAIT_MS)
		return 0;
	return task_wait(task, &content->block_waiters);
}

void leases_note_version(struct content *content, const char *name, const struct cid *base,
			 const struct cid *version)
{
	struct lease_group *group = find_group(&content->leases, name);

	if (!group)
		return;
	if (group->own_version == node_hash(base) && group->pin != group->own_version) {
		group->pin = group->own_version;
		group->pin_ns = 0;
	}
	group->own_version = group->pin == node_hash(base) ? node_hash(version) : 0;
}

void leases_end_below(struct content *content, const char *name)
{
	struct lease_group *group = find_group(&content->leases, name);

	if (group)
		end_group(&content->leases, group);
}

/* A file that stays in its group keeps its lease. A file whose lease has ended expires once more,
 * because a notice that is in flight has its old name. */
void leases_note_move(struct content *content, uint64_t folder, const char *name,
		      uint64_t to_folder, const char *to_name)
{
	const struct nodes *nodes = &content->overlay.nodes;
	const struct node *moved = node_named(nodes, to_folder, to_name);
	const struct node *top = node_top(nodes, node_find(nodes, folder));
	bool keeps_top;

	if (!moved)
		return;
	keeps_top = top && top == node_top(nodes, moved);
	if (moved->had_lease && !(moved->leased_ms && keeps_top)) {
		buf_append(&content->leases.due, &moved->number, sizeof(moved->number));
		wake_thread(&content->leases);
	}
	if (!S_ISDIR(moved->attr.mode) || keeps_top)
		return;
	leases_end_below(content, top ? top->name : name);
}

/* Two notices are queued, because the first can overtake the answer that granted the lease. */
void leases_note_bypass(struct content *content, uint64_t folder, const char *name)
{
	struct lease_notice notices[2] = { { .folder = folder } };

	snprintf(notices[0].name, sizeof(notices[0].name), "%s", name);
	notices[1] = notices[0];
	notices[1].due_ms = clock_mono_ms() + IN_FLIGHT_MS;
	buf_append(&content->leases.bypassed, notices, sizeof(notices));
	wake_thread(&content->leases);
}

/* ---- start and stop ---- */

void leases_init(struct leases *leases,
		 void (*expire_names)(void *, const struct lease_notice *, size_t))
{
	leases->expire_names = expire_names;
	list_init(&leases->groups);
	uv_sem_init(&leases->wake, 0);
}

void leases_stop(struct content *content)
{
	const int64_t until_ms = clock_mono_ms() + STOP_MS;

	while (atomic_load(&content->leases.is_notifying) && clock_mono_ms() < until_ms)
		uv_sleep(1);
}

void leases_deinit(struct leases *leases)
{
	list_each_entry_safe (struct lease_group, group, &leases->groups, link)
		free_group(leases, group);
	buf_deinit(&leases->due);
	buf_deinit(&leases->deferred);
	buf_deinit(&leases->again);
	buf_deinit(&leases->bypassed);
	uv_sem_destroy(&leases->wake);
}
