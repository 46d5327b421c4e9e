#include "util/hash_table.h"

#include <assert.h>
#include <stdlib.h>

#define INLINE_ENTRIES_MAX 8 /* a table with up to this many entries allocates nothing */
#define FIRST_BUCKET_BITS 5
#define GOLDEN_RATIO UINT64_C(0x9e3779b97f4a7c15) /* 2^64 divided by the golden ratio */

static size_t bucket_count(const struct hash_table *table)
{
	return (size_t)1 << table->bucket_bits;
}

/* Fibonacci hashing: the top bits of the product depend on all bits of @hash. */
static size_t bucket_index(const struct hash_table *table, uint64_t hash)
{
	return table->buckets ? (size_t)((hash * GOLDEN_RATIO) >> (64 - table->bucket_bits)) : 0;
}

static struct hash_link *chain_at(const struct hash_table *table, size_t index)
{
	return table->buckets ? table->buckets[index] : table->inline_bucket;
}

static struct hash_link **bucket_of(struct hash_table *table, uint64_t hash)
{
	return table->buckets ? &table->buckets[bucket_index(table, hash)] : &table->inline_bucket;
}

static void push(struct hash_link **chain, struct hash_link *link)
{
	link->next = *chain;
	*chain = link;
}

static struct hash_link *pop(struct hash_link **chain)
{
	struct hash_link *link = *chain;

	*chain = link->next;
	return link;
}

/* Moves the entries to a larger bucket array. Does nothing if the allocation fails. */
static void grow(struct hash_table *table)
{
	struct hash_table larger = { .n = table->n, .bucket_bits = FIRST_BUCKET_BITS };

	while (bucket_count(&larger) <= table->n)
		larger.bucket_bits++;
	larger.buckets = calloc(bucket_count(&larger), sizeof(*larger.buckets));
	if (!larger.buckets)
		return;
	for (size_t i = 0; i < bucket_count(table); i++) {
		struct hash_link *newest_first = chain_at(table, i), *oldest_first = NULL;

		/* Reversing the chain twice keeps the order of entries with equal hashes. */
		while (newest_first)
			push(&oldest_first, pop(&newest_first));
		while (oldest_first) {
			struct hash_link *link = pop(&oldest_first);

			push(bucket_of(&larger, link->hash), link);
		}
	}
	free(table->buckets);
	*table = larger;
}

void hash_table_deinit(struct hash_table *table)
{
	free(table->buckets);
	*table = (struct hash_table){ 0 };
}

void hash_table_add(struct hash_table *table, struct hash_link *link, uint64_t hash)
{
	if (table->n >= INLINE_ENTRIES_MAX && table->n >= bucket_count(table))
		grow(table);
	link->hash = hash;
	push(bucket_of(table, hash), link);
	table->n++;
}

void hash_table_remove(struct hash_table *table, struct hash_link *link)
{
	struct hash_link **chain = bucket_of(table, link->hash);

	while (*chain && *chain != link)
		chain = &(*chain)->next;
	if (!*chain)
		return;
	assert(table->n > 0);
	pop(chain);
	table->n--;
}

static struct hash_link *find_in_chain(struct hash_link *link, uint64_t hash)
{
	while (link && link->hash != hash)
		link = link->next;
	return link;
}

struct hash_link *hash_table_first_match(const struct hash_table *table, uint64_t hash)
{
	return find_in_chain(chain_at(table, bucket_index(table, hash)), hash);
}

struct hash_link *hash_table_next_match(const struct hash_link *link)
{
	return find_in_chain(link->next, link->hash);
}

/* Returns the first link in the bucket @index or a later one, or NULL if they are all empty. */
static struct hash_link *first_from(const struct hash_table *table, size_t index)
{
	for (; index < bucket_count(table); index++)
		if (chain_at(table, index))
			return chain_at(table, index);
	return NULL;
}

struct hash_link *hash_table_first(const struct hash_table *table)
{
	return first_from(table, 0);
}

struct hash_link *hash_table_next(const struct hash_table *table, const struct hash_link *link)
{
	return link->next ? link->next : first_from(table, bucket_index(table, link->hash) + 1);
}
