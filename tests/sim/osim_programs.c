/* The calls of programs, as the kernel passes them on. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/sim/osim.h"

#define WRITE_MAX 100
#define FEW_FILES 4

/* Repeats a call while it waits for blocks, as a task does. */
#define AWAIT(result, call)                                                                        \
	do {                                                                                       \
		(result) = (call);                                                                 \
	} while ((result) == OVERLAY_WAIT)

static struct overlay *const here = &osim.here.overlay;
static struct osim_file *const files = osim.model.files;

/* ---- nodes ---- */

static void forget(int index)
{
	if (osim.nodes[index])
		node_release(&here->nodes, osim.nodes[index], 1);
	osim.nodes[index] = NULL;
}

static bool is_within(int index, int folder)
{
	while (index > 0 && index != folder)
		index = files[index].parent;
	return index == folder;
}

void osim_forget(void)
{
	for (int i = 1; i < OSIM_FILES; i++) {
		bool is_needed = false;

		for (int k = 1; k < OSIM_FILES; k++)
			is_needed |= osim.open[k] && is_within(k, i);
		if (!is_needed)
			forget(i);
	}
}

/* A file keeps its node while the kernel knows it, however often it is stored or moved. */
static int look_up(int index, uint64_t *ret)
{
	struct node *node;
	uint64_t folder;
	int r;

	if (index == 0 || files[index].parent == OSIM_UNLINKED) {
		*ret = index == 0 ? OVERLAY_ROOT : osim.nodes[index]->number;
		return 0;
	}
	r = look_up(files[index].parent, &folder);
	if (r == 0)
		AWAIT(r, overlay_lookup(here, folder, files[index].name, &node));
	if (r < 0)
		return r;
	if (osim.nodes[index]) {
		assert_ptr_equal(osim.nodes[index], node);
		node_release(&here->nodes, node, 1);
	}
	osim.nodes[index] = node;
	*ret = node->number;
	return 0;
}

static void unlink_file(int index)
{
	files[index].parent = OSIM_UNLINKED;
	files[index].is_draft = false;
	if (osim.open[index])
		return;
	files[index].now.mode = 0;
	forget(index);
}

/* ---- entries ---- */

static int any_folder(void)
{
	const int index = (int)sim_roll(OSIM_FILES);

	if (osim.moves_names && sim_chance(70))
		return 0;
	for (int i = 0; i < OSIM_FILES && sim_chance(95); i++)
		if (S_ISDIR(files[(index + i) % OSIM_FILES].now.mode))
			return (index + i) % OSIM_FILES;
	return 0;
}

static const char *any_name(int folder)
{
	return osim.names[sim_roll(folder == 0 ? 5 : OSIM_NAMES)];
}

static int any_flags(void)
{
	static const int flags[] = { O_WRONLY, O_RDWR, O_RDWR | O_TRUNC, O_WRONLY | O_APPEND,
				     O_WRONLY | O_APPEND | O_TRUNC };

	return flags[sim_roll(ARRAY_LEN(flags))];
}

static bool begins_draft(int flags)
{
	return flags == O_WRONLY || flags == (O_RDWR | O_TRUNC);
}

static struct overlay_file *new_file(void)
{
	struct overlay_file *file = malloc(sizeof(*file));

	if (!file)
		abort();
	return file;
}

static int make_link(uint64_t folder, const char *name, struct osim_content *content,
		     struct node **ret)
{
	const int source = 1 + (int)sim_roll(OSIM_FILES - 1);
	const struct osim_file *file = &files[source];
	uint64_t number;
	int r;

	if (!file->now.mode || S_ISDIR(file->now.mode) || file->parent == OSIM_UNLINKED)
		return -EAGAIN;
	r = look_up(source, &number);
	if (r == 0)
		AWAIT(r, overlay_link(here, osim.nodes[source], folder, name, ret));
	if (r == -EPERM || (r == 0 && osim.open[source])) {
		assert_true(r == -EPERM && osim.open[source]);
		return -EAGAIN;
	}
	*content = file->now;
	osim_counts.links += r == 0;
	return r;
}

static int make(int index)
{
	const int folder = any_folder(), flags = any_flags();
	const unsigned kind = sim_roll(10);
	struct osim_file file = { .parent = folder, .now.mtime_ns = here->now_ns };
	struct overlay_file *open = NULL;
	struct node *node = NULL;
	uint64_t parent;
	int r = look_up(folder, &parent);

	strcpy(file.name, any_name(folder));
	if (r < 0 || osim_child(folder, file.name))
		return r;
	sim_say("# make %d as %d/%s, kind %u, flags %o\n", index, folder, file.name, kind, flags);
	if (kind < 2) {
		file.now.mode = S_IFDIR | 0700 | sim_roll(0100);
		AWAIT(r, overlay_make(here, parent, file.name, file.now.mode, NULL, &node));
	} else if (kind == 2) {
		file.now.mode = S_IFLNK | 0777;
		file.now.size = (uint32_t)sprintf((char *)file.now.bytes, "%u", sim_roll(1000));
		AWAIT(r, overlay_make(here, parent, file.name, S_IFLNK, (char *)file.now.bytes,
				      &node));
	} else if (kind < 5) {
		r = make_link(parent, file.name, &file.now, &node);
	} else {
		file.now.mode = S_IFREG | 0600;
		file.is_draft = begins_draft(flags);
		open = new_file();
		AWAIT(r, overlay_create(here, parent, file.name, 0600, flags, open));
		node = r == 0 ? open->node : NULL;
	}
	if (r < 0) {
		free(open);
		return r == -EAGAIN ? 0 : r;
	}
	files[index] = file;
	osim.nodes[index] = node;
	osim.open[index] = open;
	return 0;
}

static int remove_file(int index)
{
	uint64_t parent;
	int r = look_up(files[index].parent, &parent);

	sim_say("# remove %d\n", index);
	if (r == 0)
		AWAIT(r, overlay_remove(here, parent, files[index].name,
					S_ISDIR(files[index].now.mode)));
	if (r == 0 || r == -ENOTEMPTY)
		assert_int_equal(r != 0, osim_child(index, NULL) != 0);
	if (r == 0)
		unlink_file(index);
	return r == -ENOTEMPTY ? 0 : r;
}

static int rename_file(int index)
{
	struct osim_file *file = &files[index];
	const int folder = sim_chance(30) ? file->parent : any_folder();
	const char *name = any_name(folder);
	const int other = osim_child(folder, name);
	const bool swaps = other && sim_chance(30);
	uint64_t from, to, victim;
	int r;

	if (other == index || is_within(folder, index) || (other && is_within(index, other)) ||
	    (other && !swaps &&
	     (osim_child(other, NULL) ||
	      S_ISDIR(files[other].now.mode) != S_ISDIR(file->now.mode))))
		return 0;
	r = look_up(file->parent, &from);
	if (r == 0)
		r = look_up(folder, &to);
	if (r == 0 && other)
		r = look_up(other, &victim);
	sim_say("# rename %d to %d/%s, swaps %d\n", index, folder, name, swaps);
	if (r == 0)
		AWAIT(r, overlay_rename(here, from, file->name, to, name,
					swaps ? RENAME_EXCHANGE : 0));
	if (r < 0)
		return r;
	if (swaps) {
		files[other].parent = file->parent;
		strcpy(files[other].name, file->name);
		files[other].is_draft = false;
	} else if (other) {
		unlink_file(other);
	}
	file->parent = folder;
	strcpy(file->name, name);
	file->is_draft = false;
	return 0;
}

/* ---- files ---- */

static void note_size(struct osim_file *file, uint32_t size, int flags)
{
	if (size == 0 && begins_draft(flags) && !file->is_draft && file->parent != OSIM_UNLINKED) {
		file->previous = file->now;
		file->is_draft = true;
	}
	memset(file->now.bytes + size, 0, OSIM_BYTES - size);
	file->now.size = size;
	file->now.mtime_ns = here->now_ns;
}

static int open_file(int index)
{
	struct overlay_file *open = new_file();
	const int flags = any_flags();
	int r;

	sim_say("# open %d, flags %o\n", index, flags);
	AWAIT(r, overlay_open(here, osim.nodes[index], flags, open));
	if (r < 0) {
		free(open);
		return r;
	}
	osim.open[index] = open;
	if (flags & O_TRUNC)
		note_size(&files[index], 0, flags);
	return 0;
}

static void close_file(int index, bool by_program)
{
	const bool had_failed = osim.open[index]->failed;
	struct inode inode;

	sim_say("# close %d\n", index);
	overlay_close(here, osim.open[index], by_program);
	free(osim.open[index]);
	osim.open[index] = NULL;
	if (by_program && !had_failed && files[index].is_draft) { /* on a full disk, it stays one */
		files[index].is_draft =
		    inode_find(here->log.map, ITEM_INODE, osim.nodes[index]->number, &inode) &&
		    inode.draft.since_ns;
		assert_true(!files[index].is_draft || osim.disk_is_full);
	}
	if (files[index].parent == OSIM_UNLINKED)
		unlink_file(index);
}

void osim_close_all(bool by_program)
{
	for (int i = 1; i < OSIM_FILES; i++)
		if (osim.open[i])
			close_file(i, by_program);
	osim_forget();
}

static int write_file(int index)
{
	struct osim_file *file = &files[index];
	const uint32_t off = sim_chance(40) ? file->now.size % OSIM_BYTES : sim_roll(OSIM_BYTES);
	const bool punches = sim_chance(15);
	const uint32_t max = punches || OSIM_BYTES - off < WRITE_MAX ? OSIM_BYTES - off : WRITE_MAX;
	const uint32_t n = 1 + sim_roll(max);
	uint8_t bytes[OSIM_BYTES] = { 0 };
	int r;

	for (uint32_t i = 0; !punches && i < n; i++)
		bytes[i] = (uint8_t)sim_roll(256);
	sim_say("# write %d, %u at %u, punches %d\n", index, n, off, punches);
	AWAIT(r, punches ? overlay_allocate(here, osim.open[index], off, n, true, false)
			 : overlay_write(here, osim.open[index], off, bytes, n));
	if (r < 0)
		return r;
	osim_build_early(osim.open[index]->node->number);
	memcpy(file->now.bytes + off, bytes, n);
	if (!punches && off + n > file->now.size)
		file->now.size = off + n;
	file->now.mtime_ns = here->now_ns;
	return 0;
}

static bool is_sound_draft(int index)
{
	struct inode inode;

	return inode_find(here->log.map, ITEM_INODE, osim.nodes[index]->number, &inode) &&
	       inode.draft.flaw == DRAFT_SOUND;
}

static int use_open_file(int index)
{
	struct overlay_file *open = osim.open[index];
	const uint64_t size = sim_chance(30) ? 0 : sim_roll(OSIM_BYTES);
	const unsigned what = sim_roll(20);
	int r = 0;

	sim_say("# call %u on %d, size %u\n", what, index, (unsigned)size);
	if (what < 10)
		return write_file(index);
	if (what < 12) {
		AWAIT(r, overlay_set_attr(here, open->node,
					  &(struct attr_change){ .size = &size, .file = open }));
		if (r == 0)
			note_size(&files[index], (uint32_t)size, open->flags);
	} else if (what < 13) {
		AWAIT(r, overlay_fsync(here, open));
		files[index].is_draft &= r < 0 || open->failed;
	} else if (what < 15) {
		const bool is_sound = is_sound_draft(index);

		AWAIT(r, overlay_end_new_draft(here, open));
		files[index].is_draft &=
		    r < 0 || open->failed || !is_sound || files[index].previous.size > 0;
	} else {
		close_file(index, true);
	}
	return r;
}

static int set_attr(int index)
{
	struct osim_content *content = &files[index].now;
	const mode_t mode = 0700 | sim_roll(0100);
	const int64_t mtime_ns = 1000 * (int64_t)sim_roll(3);
	const int64_t ctime_ns = osim.nodes[index]->attr.ctime_ns;
	int r;

	sim_say("# set the attributes of %d\n", index);
	AWAIT(r, overlay_set_attr(here, osim.nodes[index],
				  &(struct attr_change){ .mode = &mode, .mtime_ns = &mtime_ns }));
	if (r < 0)
		return r;
	assert_true(osim.nodes[index]->attr.ctime_ns != ctime_ns);
	content->mode = S_ISLNK(content->mode) ? content->mode : (content->mode & S_IFMT) | mode;
	content->mtime_ns = mtime_ns;
	return 0;
}

static int call_on(int index)
{
	const bool has_name = files[index].parent != OSIM_UNLINKED;
	const unsigned what = sim_roll(20);
	uint64_t number;
	const int r = files[index].now.mode ? look_up(index, &number) : 0;

	if (r < 0 || !files[index].now.mode)
		return r < 0 ? r : make(index);
	if (osim.moves_names && has_name && sim_chance(70))
		return rename_file(index);
	if (what < 2 && has_name)
		return remove_file(index);
	if (what < 5 && has_name)
		return rename_file(index);
	if (what < 6)
		return set_attr(index);
	if (!S_ISREG(files[index].now.mode))
		return 0;
	return osim.open[index] ? use_open_file(index) : open_file(index);
}

void osim_call(void)
{
	const unsigned n = osim.moves_names ? FEW_FILES : OSIM_FILES - 1;
	int index = 1 + (int)sim_roll(n), r;

	for (int i = 0; i < 3 && !osim.open[index]; i++) /* open files get more calls */
		index = 1 + (int)sim_roll(n);
	osim.now_ms++;
	osim_set_time(here);
	r = call_on(index);
	sim_say("# = %d, seq %llu\n", r, (unsigned long long)here->log.seq);
	if (r < 0)
		assert_int_equal(r, r == -ENOSPC && osim.disk_is_full ? r : -ECONNREFUSED);
	osim_remember();
}

/* ---- another member ---- */

/* Returns the node that the other peer has for the folder @index, or NULL unless that folder and
 * those above it are where the present pin has them. */
static struct node *look_up_there(int index)
{
	struct overlay *there = &osim.there.overlay;
	const struct node *parent = files[index].parent ? look_up_there(files[index].parent) : NULL;
	struct place own, other;
	struct node *node;
	uint64_t number;

	if ((files[index].parent && !parent) ||
	    overlay_lookup(there, parent ? parent->number : OVERLAY_ROOT, files[index].name,
			   &node) < 0 ||
	    !S_ISDIR(node->attr.mode))
		return NULL;
	assert_int_equal(0, look_up(index, &number));
	assert_int_equal(0, overlay_resolve(here, number, &own));
	assert_int_equal(0, overlay_resolve(there, node->number, &other));
	return cid_equal(&own.cid, &other.cid) ? node : NULL;
}

/* Returns false if the path of @file is not the same on both peers. */
static bool store_there(int folder, const struct osim_file *file, bool replaces)
{
	struct overlay *there = &osim.there.overlay;
	const struct node *parent;
	struct overlay_file open;

	osim_disk_clear(&osim.there.disk);
	osim_start(&osim.there);
	parent = look_up_there(folder);
	if (parent && replaces)
		assert_int_equal(0, overlay_remove(there, parent->number, file->name, false));
	if (parent) {
		assert_int_equal(
		    0, overlay_create(there, parent->number, file->name, 0600, O_WRONLY, &open));
		assert_int_equal(0,
				 overlay_write(there, &open, 0, file->now.bytes, file->now.size));
		overlay_close(there, &open, true);
		osim_settle(&osim.there);
	}
	overlay_deinit(there);
	return parent != NULL;
}

/* Returns whether the unstored changes of a name can follow a version that writes @file. */
static bool can_follow(const struct change *change, const struct osim_file *file)
{
	struct name_state state;
	uint64_t folder;

	assert_int_equal(0, look_up(file->parent, &folder));
	return osim.wants_stamps && !change_has_version(change) && !change_needs_rebuild(change) &&
	       name_state_find(here->log.map, change->name, &state) && cid_defined(&state.base) &&
	       !state.ended && !state.abandoned && !entry_find(here->log.map, folder, file->name);
}

bool osim_change_there(void)
{
	const int folder = any_folder();
	struct osim_file file = { .parent = folder, .now = { S_IFREG | 0600, 5, 0, "other" } };
	int top = folder, index, r;
	const struct change *change;
	bool has_drafts = false, has_changes;
	uint64_t number;

	strcpy(file.name, any_name(folder));
	while (top && files[top].parent)
		top = files[top].parent;
	change = change_find(here, files[top].name);
	index = osim_child(folder, file.name);
	has_changes = change && !change_is_safe(change);
	if (!top || (has_changes && (osim.open[index] || !can_follow(change, &file))) ||
	    (index && (files[index].is_draft || S_ISDIR(files[index].now.mode))))
		return false;
	for (int i = 1; i < OSIM_FILES; i++) {
		has_drafts |= files[i].is_draft && is_within(i, top);
		if (!index && !files[i].now.mode)
			index = -i;
	}
	if (!index)
		return false;
	sim_say("# another member writes %d/%s\n", folder, file.name);
	file.now.mtime_ns = ++osim.now_ms * 1000000;
	if (!store_there(folder, &file, index > 0)) {
		assert_true(has_changes);
		return false;
	}
	osim_set_time(here);
	index = abs(index);
	if (osim.open[index] &&
	    (files[index].now.size != file.now.size ||
	     memcmp(files[index].now.bytes, file.now.bytes, file.now.size) != 0)) {
		AWAIT(r, overlay_write(here, osim.open[index], 0, "x", 1));
		assert_int_equal(-ESTALE, r);
	}
	if (osim.open[index])
		close_file(index, true);
	forget(index);
	files[index] = file;
	assert_int_equal(0, look_up(index, &number));
	osim_counts.new_bases++;
	osim_counts.new_bases_under_changes += has_changes;
	osim_counts.new_bases_under_drafts += has_drafts;
	return true;
}
