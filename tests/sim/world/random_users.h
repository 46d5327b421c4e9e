/* What the users of a random run choose and do. The pinfs of the machine must be running. */
#pragma once

#include "tests/sim/world/files.h"

struct name {
	char s[NAME_BYTES];
};

/* Returns a duration from @shortest to @longest. Each doubling is equally likely. */
int64_t choose_duration(int64_t shortest, int64_t longest);

/* Returns a name that no folder has had. */
struct name new_folder(void);

/* Returns one of the folders that the user sees, or a new name if there is none. */
struct name any_folder(struct machine *machine);

/* These return the path of a file, which need not exist. */
struct name any_file_in(const struct name *folder);
struct name any_file(struct machine *machine);

/* The steps. */
void edit(struct machine *machine);
void read_a_file(struct machine *machine);
void remove_a_file(struct machine *machine);
void move_a_file(struct machine *machine);
void resolve_a_conflict(struct machine *machine);
void make_a_folder(struct machine *machine);
void rename_a_folder(struct machine *machine);
void remove_a_folder(struct machine *machine);
void remove_a_subfolder(struct machine *machine);
void move_a_subfolder(struct machine *machine);
void change_a_part(struct machine *machine);
void sync_a_folder(struct machine *machine);
void choose_copies(struct machine *machine);
void remove_a_hole(struct machine *machine);
