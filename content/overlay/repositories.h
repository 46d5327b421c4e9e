/*
 * Tells a `git fetch` from other changes of a repository, so that a machine on which only an editor
 * has fetched does not displace the commits of another one.
 *
 * Both kinds of change give the repository a new entry_stamps.born, since neither may be lost. But
 * after a fetch, the repository's first block has a *mark* with the stamp of its *last work*: the
 * last version that did more than fetch. Without a mark, that is entry_stamps.born. In a conflict,
 * the later work keeps the name.
 *
 * The mark is a struct block_stamps with the last work as @born, and the repository's own
 * entry_stamps.born as @rest. So it is void after any other change of the repository, and whatever
 * reads the block as an ordinary folder ignores it, because the two creation stamps differ.
 *
 * stamped.h has the rules for threads and memory.
 */
#pragma once

#include "content/overlay/stamped.h"

/* Returns 1 if both entries are folders, and differ at most in what `git fetch` writes: objects,
 * remote branches, new tags, the logs of these, and the files for which git_file_is_trace holds.
 * Returns 0 if they differ in more, or -errno. */
int repository_was_only_fetched(struct build *build, const struct stamped_entry *old,
				const struct stamped_entry *new);

/* Sets @ret to the stamp of the last work in @repository, which may also be a file. Returns 0 or
 * -errno. */
int repository_read_work(struct build *build, const struct stamped_entry *repository,
			 struct stamp *ret);

/* Marks the folder @repository, whose stamps are final, with its last @work, and updates its link.
 * Returns 0 or -errno. */
int repository_mark_work(struct build *build, struct stamped_entry *repository, struct stamp work);
