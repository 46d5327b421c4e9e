#include "tests/sim/world/random_users.h"

#include <errno.h>
#include <stdio.h>

#include "tests/sim/world/items.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/peer.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/system/chance.h"
#include "util/container.h"

static unsigned n_folders;

int64_t choose_duration(int64_t shortest, int64_t longest)
{
	unsigned doublings = 0;
	int64_t low;

	while (shortest << (doublings + 1) <= longest)
		doublings++;
	low = shortest << choose(doublings);
	return roll_between(DICE_PLAN, low, 2 * low);
}

/* ---- what users choose ---- */

struct name new_folder(void)
{
	struct name name;

	snprintf(name.s, sizeof(name.s), "folder%u", ++n_folders);
	return name;
}

/* A user leaves versions alone that are not merged yet. */
struct name any_folder(struct machine *machine)
{
	struct buf tops = BUF_INIT(0);
	struct name name = { "" };
	unsigned n = 0;

	files_list_tops(machine, &tops);
	each_item (const struct top, top, &tops)
		if (!strchr(top->name, '~') && choose(++n) == 0)
			memcpy(name.s, top->name, sizeof(name.s));
	buf_deinit(&tops);
	return n > 0 ? name : new_folder();
}

/* There are few names, so that users often meet in one file. */
struct name any_file_in(const struct name *folder)
{
	static const char *const files[] = { "a.txt", "b.txt", "c.txt", "sub/d.txt", "sub/e.txt" };
	struct name path;

	snprintf(path.s, sizeof(path.s), "%.100s/%s", folder->s, files[choose(ARRAY_LEN(files))]);
	return path;
}

struct name any_file(struct machine *machine)
{
	const struct name folder = any_folder(machine);

	return any_file_in(&folder);
}

static struct name any_subfolder(struct machine *machine)
{
	struct name path;

	snprintf(path.s, sizeof(path.s), "%.100s/sub", any_folder(machine).s);
	return path;
}

static bool lacks_folder(struct machine *machine, const char *path)
{
	struct buf names = BUF_INIT(0);
	const int r = files_list_folder(machine, path, &names);

	buf_deinit(&names);
	return r == -ENOENT;
}

/* ---- steps of users ---- */

void edit(struct machine *machine)
{
	if (choose(2))
		save(machine, any_file(machine).s);
	else
		write_file(machine, any_file(machine).s);
}

void read_a_file(struct machine *machine)
{
	look(machine, any_file(machine).s);
}

void remove_a_file(struct machine *machine)
{
	remove_file(machine, any_file(machine).s);
}

void move_a_file(struct machine *machine)
{
	const struct name from = any_file(machine), to = any_file(machine);
	struct name parent = to;

	*strrchr(parent.s, '/') = '\0';
	if (!lacks_folder(machine, parent.s))
		move_file(machine, from.s, to.s);
}

void resolve_a_conflict(struct machine *machine)
{
	struct buf tree = BUF_INIT(0);

	files_read_tree(machine, any_folder(machine).s, &tree);
	each_item (const struct shown, entry, &tree) {
		if (entry->write != ENTRY_FOLDER && strstr(entry->path, ".conflict-") &&
		    !strstr(entry->path, "/sub.conflict-")) {
			remove_file(machine, entry->path);
			break;
		}
	}
	buf_deinit(&tree);
}

/* Sometimes a second user has the same idea. */
void make_a_folder(struct machine *machine)
{
	const struct name folder = new_folder();
	struct machine *other = any_member();

	save(machine, any_file_in(&folder).s);
	if (peer_of(other) && choose(3) == 0)
		save(other, any_file_in(&folder).s);
}

void rename_a_folder(struct machine *machine)
{
	const struct name from = any_folder(machine), to = new_folder();

	if (is_listed(machine, from.s))
		rename_folder(machine, from.s, to.s);
}

void remove_a_folder(struct machine *machine)
{
	const struct name folder = any_folder(machine);

	if (is_listed(machine, folder.s))
		remove_folder(machine, folder.s);
}

void remove_a_subfolder(struct machine *machine)
{
	const struct name path = any_subfolder(machine);

	if (!lacks_folder(machine, path.s))
		remove_folder(machine, path.s);
}

void move_a_subfolder(struct machine *machine)
{
	const struct name from = any_subfolder(machine);
	struct name to = any_subfolder(machine);

	if (!lacks_folder(machine, to.s))
		memcpy(strrchr(to.s, '/'), "/old", sizeof("/old"));
	if (!lacks_folder(machine, from.s) && lacks_folder(machine, to.s))
		move_subfolder(machine, from.s, to.s);
}

void change_a_part(struct machine *machine)
{
	const struct name path = any_file(machine);
	struct machine *author = any_member();

	if (peer_of(author) && choose(3) == 0) {
		save_large(author, path.s);
		wait_for(choose_duration(SECOND, 16 * SECOND));
	}
	if (patch_file(machine, path.s) > 0 && choose(2))
		sync_files(machine);
}

void sync_a_folder(struct machine *machine)
{
	const struct name folder = any_folder(machine);

	if (write_file(machine, any_file_in(&folder).s) > 0)
		sync_folder(machine, folder.s, MINUTE);
}

void choose_copies(struct machine *machine)
{
	static const char *const numbers[] = { "1", "2", "all" };
	const struct name folder = any_folder(machine);

	if (is_listed(machine, folder.s))
		set_copies(machine, folder.s, numbers[choose(ARRAY_LEN(numbers))]);
}

void remove_a_hole(struct machine *machine)
{
	struct buf tops = BUF_INIT(0), unreadable = BUF_INIT(0);

	files_list_tops(machine, &tops);
	each_item (const struct top, top, &tops)
		if (cid_defined(&top->version) && !*top->unstored && !strchr(top->name, '~'))
			losses_list_unreadable(top, &unreadable);
	if (unreadable.len > 0)
		remove_unreadable(machine, item_at(struct shown, &unreadable, 0)->path);
	buf_deinit(&tops);
	buf_deinit(&unreadable);
}
