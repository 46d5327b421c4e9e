#include "ipfs/kubo_damage.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>

#include "types/cid_block.h"

#define LOG_AREA "kubo"
#include "util/log.h"

#define LISTED_CID_MAX 160 /* enough for the longest digest that Kubo accepts */
#define HELP "check Kubo's disk, and run `ipfs repo verify --heal`"

struct listed_cid {
	uint16_t len;
	uint8_t bytes[LISTED_CID_MAX];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct listed_cid damaged[KUBO_DAMAGE_MAX];
static size_t n_damaged;

static void copy_entry(size_t index, struct cid *ret)
{
	ret->len = damaged[index].len;
	memcpy(ret->bytes, damaged[index].bytes, ret->len);
}

/* Returns the index of @cid, or n_damaged. Kubo stores a block under its multihash alone. */
static size_t find_entry(const struct cid *cid)
{
	size_t len, listed_len, i;
	const uint8_t *hash = cid_multihash(cid, &len);
	struct cid listed;

	for (i = 0; i < n_damaged; i++) {
		const uint8_t *listed_hash;

		copy_entry(i, &listed);
		listed_hash = cid_multihash(&listed, &listed_len);
		if (listed_len == len && memcmp(listed_hash, hash, len) == 0)
			break;
	}
	return i;
}

static int explain(const struct cid *cid, struct err *e)
{
	return err_set(e, -EIO, "Kubo's copy of the block %.160s is damaged: " HELP,
		       cid_text(cid).s);
}

int kubo_damage_add(const struct cid *cid, struct err *e)
{
	bool is_new;

	pthread_mutex_lock(&lock);
	is_new = n_damaged < KUBO_DAMAGE_MAX && cid->len <= LISTED_CID_MAX &&
		 find_entry(cid) == n_damaged;
	if (is_new) {
		damaged[n_damaged].len = cid->len;
		memcpy(damaged[n_damaged++].bytes, cid->bytes, cid->len);
	}
	pthread_mutex_unlock(&lock);
	if (is_new)
		log_err("the block %s is damaged: " HELP, cid_text(cid).s);
	return explain(cid, e);
}

void kubo_damage_remove(const struct cid *cid)
{
	size_t index;

	pthread_mutex_lock(&lock);
	index = find_entry(cid);
	if (index < n_damaged)
		damaged[index] = damaged[--n_damaged];
	pthread_mutex_unlock(&lock);
}

int kubo_damage_check(const struct cid *cid, const void *data, size_t n, struct err *e)
{
	if (cid_block_is_damaged(cid, data, n))
		return kubo_damage_add(cid, e);
	kubo_damage_remove(cid);
	return 0;
}

int kubo_damage_find(const struct cid *cid, struct err *e)
{
	bool is_listed;

	pthread_mutex_lock(&lock);
	is_listed = find_entry(cid) < n_damaged;
	pthread_mutex_unlock(&lock);
	return is_listed ? explain(cid, e) : 0;
}

bool kubo_damage_at(size_t index, struct cid *ret)
{
	bool exists;

	pthread_mutex_lock(&lock);
	exists = index < n_damaged;
	if (exists)
		copy_entry(index, ret);
	pthread_mutex_unlock(&lock);
	return exists;
}

int kubo_damage_problems(struct buf *out)
{
	struct cid first;
	size_t n;

	pthread_mutex_lock(&lock);
	n = n_damaged;
	copy_entry(0, &first);
	pthread_mutex_unlock(&lock);
	if (n == 0)
		return 0;
	return buf_printf(out,
			  "damaged blocks in Kubo, whose files cannot be read on this peer: %zu%s, "
			  "such as %s; " HELP ", which fetches them from the other peers\n",
			  n, n == KUBO_DAMAGE_MAX ? " or more" : "", cid_text(&first).s);
}
