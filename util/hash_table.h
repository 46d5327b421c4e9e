/*
 * An intrusive hash table with chaining.
 *
 * An entry is a struct of the caller that contains a struct hash_link. The table stores no keys:
 * the caller passes the hash of a key, and compares the keys of the entries that have this hash.
 * This example adds a user to a table, and then finds the user by name:
 *
 *	hash_table_add(&users, &user->by_name, hash_short(name, strlen(name)));
 *
 *	hash_table_each_match (struct user, user, &users, hash_short(name, strlen(name)), by_name)
 *		if (strcmp(user->name, name) == 0)
 *			return user;
 *
 * The table mixes the bits of a hash, so an integer key can be its own hash. Keys that peers or
 * users choose need a hash that they cannot predict (hash_short in types/hash.h), to prevent
 * deliberate collisions.
 *
 * No operation fails. The bucket array grows with the number of entries, and never shrinks. If a
 * larger array cannot be allocated, lookups are slower until a later insertion can allocate it.
 *
 * Threads: there is no lock. Lookups and iteration only read the table.
 * Ownership: the table owns its bucket array. The caller owns the entries, which must not move
 * while they are in the table.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The link that the caller embeds in an entry. An entry that is in several tables needs one link
 * for each. */
struct hash_link {
	struct hash_link *next; /* the next older entry of the same bucket, or NULL */
	uint64_t hash;          /* the hash that was passed to hash_table_add */
};

/* A zeroed struct is an empty table. A table may be moved by assignment. Callers read only @n. */
struct hash_table {
	size_t n;                        /* number of entries */
	unsigned bucket_bits;            /* the table has 2 to the power of @bucket_bits buckets */
	struct hash_link **buckets;      /* the bucket array; NULL until the table first grows */
	struct hash_link *inline_bucket; /* the only bucket while @buckets is NULL */
};

/* Frees the bucket array and leaves an empty table. Does not access the entries, so the caller may
 * free them before or afterwards. */
void hash_table_deinit(struct hash_table *table);

/*
 * Adds the entry that contains @link. That link must not be in any table yet. Does not look for
 * duplicates: several entries may have the same hash, and the same key.
 */
void hash_table_add(struct hash_table *table, struct hash_link *link, uint64_t hash);

/* Removes the entry that contains @link. Does nothing if @link is zeroed or was removed before. */
void hash_table_remove(struct hash_table *table, struct hash_link *link);

/*
 * Runs the loop body for each entry that was added with @hash, newest first. Declares @entry as a
 * pointer to @type, the struct whose field @member is the link. Evaluates @hash once.
 * The body may remove and free @entry. A body that changes the table in any other way must then
 * leave the loop.
 */
#define hash_table_each_match(type, entry, table, hash, member)                                    \
	HASH_TABLE_LOOP(type, entry, member, hash_table_first_match(table, hash),                  \
			hash_table_next_match(&(entry)->member))

/*
 * Runs the loop body for each entry of the table, in no particular order. Declares @entry as a
 * pointer to @type, the struct whose field @member is the link.
 * The body may remove and free @entry. A body that changes the table in any other way must then
 * leave the loop.
 * If hash_table_deinit follows the loop, the body may free @entry without removing it.
 */
#define hash_table_each(type, entry, table, member)                                                \
	HASH_TABLE_LOOP(type, entry, member, hash_table_first(table),                              \
			hash_table_next(table, &(entry)->member))

/* ---- helpers of hash_table_each_match and hash_table_each ---- */

/* Returns the link of the newest entry that was added with @hash, or NULL if there is none. */
struct hash_link *hash_table_first_match(const struct hash_table *table, uint64_t hash);

/* Returns the link of the next older entry with the hash of @link, or NULL if there is none. */
struct hash_link *hash_table_next_match(const struct hash_link *link);

/* Returns the first link of an iteration over all entries, or NULL if the table is empty. */
struct hash_link *hash_table_first(const struct hash_table *table);

/* Returns the link after @link in an iteration over all entries, or NULL after the last one. */
struct hash_link *hash_table_next(const struct hash_table *table, const struct hash_link *link);

/* Returns the entry that contains @link at byte @offset, or NULL if @link is NULL. */
static inline void *hash_table_entry(struct hash_link *link, size_t offset)
{
	return link ? (char *)link - offset : NULL;
}

/* Loops over entries, starting at the link @first. The expression @next yields the link after
 * @entry. It is evaluated before the loop body, so that the body may free @entry. */
#define HASH_TABLE_LOOP(type, entry, member, first, next)                                          \
	for (type *entry = hash_table_entry(first, offsetof(type, member)), *entry##_next;         \
	     (entry) && ((entry##_next) = hash_table_entry(next, offsetof(type, member)), true);   \
	     (entry) = (entry##_next))
