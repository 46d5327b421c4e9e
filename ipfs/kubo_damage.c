#include "ipfs/kubo_damage.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>

#include "ipfs/kubo_version.h"
#include "types/cid_block.h"
#include "types/problem_kinds.h"
#include "util/clock.h"
#include "util/quote.h"

#define LOG_AREA "kubo"
#include "util/log.h"

#define MISSING_HELP                                                                               \
	"start a peer that has a copy, run `echo FOLDER > archive/heal`, or copy the file from a " \
	"backup with `cp -p`"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

__attribute__((weak)) struct kubo_damage_list *kubo_damage_list(void)
{
	static struct kubo_damage_list list;

	return &list;
}

void kubo_damage_cid(const struct kubo_damage *damage, struct cid *ret)
{
	ret->len = damage->cid_len;
	memcpy(ret->bytes, damage->cid, ret->len);
}

/* Returns the entry of @cid, or NULL. Kubo stores a block under its multihash alone, which is the
 * end of a CID. The caller has the lock. */
static struct kubo_damage *find_entry(struct kubo_damage_list *list, const struct cid *cid)
{
	size_t len;
	const uint8_t *hash = cid_multihash(cid, &len);

	for (struct kubo_damage *entry = list->entries; entry < list->entries + list->n; entry++)
		if (entry->cid_len >= len &&
		    memcmp(entry->cid + entry->cid_len - len, hash, len) == 0)
			return entry;
	return NULL;
}

void kubo_damage_note_agent(const char *agent)
{
	atomic_store(&kubo_damage_list()->lacks_verify_drop,
		     kubo_version_is_before(agent, KUBO_VERSION_VERIFY_DROP));
}

static bool lacks_verify_drop(void)
{
	return atomic_load(&kubo_damage_list()->lacks_verify_drop);
}

bool kubo_damage_needs_block_rm(enum kubo_damage_kind kind)
{
	return kind == KUBO_DAMAGE_CHANGED || (kind == KUBO_DAMAGE_WRONG && lacks_verify_drop());
}

const char *kubo_damage_command(bool fetches)
{
	if (lacks_verify_drop())
		return COMMAND_OLD_VERIFY_DROP;
	return fetches ? KUBO_DAMAGE_COMMAND : "ipfs repo verify --drop";
}

static int explain(const struct cid *cid, enum kubo_damage_kind kind, struct err *e)
{
	if (kind == KUBO_DAMAGE_WRONG)
		return err_set(e, -EIO,
			       "Kubo's copy of the block %.160s is damaged: check Kubo's disk, and "
			       "run `%s`, which " KUBO_DAMAGE_HARM,
			       cid_text(cid).s, kubo_damage_command(true));
	if (kind != KUBO_DAMAGE_MISSING)
		return err_set(e, -EIO,
			       "Kubo's copy of the block %.160s is damaged or unreadable; "
			       "health/problems says why, and what to do",
			       cid_text(cid).s);
	return err_set(e, -EIO,
		       "Kubo's copy of the block %.160s is damaged or lost, and no other peer has "
		       "sent it: " MISSING_HELP,
		       cid_text(cid).s);
}

int kubo_damage_add(const struct cid *cid, enum kubo_damage_kind kind, struct err *e)
{
	struct kubo_damage_list *list = kubo_damage_list();
	struct kubo_damage *entry;
	bool is_new;

	pthread_mutex_lock(&lock);
	entry = find_entry(list, cid);
	is_new = !entry && list->n < KUBO_DAMAGE_MAX && cid->len <= KUBO_DAMAGE_CID_MAX;
	if (is_new) {
		entry = &list->entries[list->n++];
		*entry = (struct kubo_damage){ .number = ++list->last_number, .cid_len = cid->len };
		memcpy(entry->cid, cid->bytes, cid->len);
	}
	if (entry) {
		if (is_new || kind != entry->kind || kind == KUBO_DAMAGE_MISSING)
			entry->found_ms = clock_mono_ms();
		entry->kind = kind;
	}
	pthread_mutex_unlock(&lock);
	if (is_new && kind == KUBO_DAMAGE_WRONG)
		log_err("the block %s is damaged: check Kubo's disk", cid_text(cid).s);
	return explain(cid, kind, e);
}

/* Sources: the packages blockstore, filestore and verifcid of boxo 0.20 to 0.39, and Go's texts for
 * errno. The name of a block's file ends with ".data". */
bool kubo_damage_classify(const char *words, enum kubo_damage_kind *ret)
{
	static const char *const other_causes[] = {
		"too many open files",
		"cannot allocate memory",
		"temporarily unavailable",
		"no space left on device",
		"deadline exceeded",
		"insecure hash",
		"hashes must be",
		"digest too",
		NULL,
	};

	for (const char *const *cause = other_causes; *cause; cause++)
		if (strstr(words, *cause))
			return false;
	if (strstr(words, "data in file did not match"))
		*ret = KUBO_DAMAGE_CHANGED;
	else if (strstr(words, "different hash than requested") ||
		 (strstr(words, "/blocks/") && (strstr(words, ".data: input/output error") ||
						strstr(words, ".data: bad message"))))
		*ret = KUBO_DAMAGE_WRONG;
	else
		*ret = KUBO_DAMAGE_UNREADABLE;
	return true;
}

int kubo_damage_add_error(const struct cid *cid, enum kubo_damage_kind kind, const char *words,
			  struct err *e)
{
	struct kubo_damage_list *list = kubo_damage_list();

	pthread_mutex_lock(&lock);
	if (kind != KUBO_DAMAGE_WRONG)
		quote_line(words, strlen(words), list->words, sizeof(list->words));
	pthread_mutex_unlock(&lock);
	return kubo_damage_add(cid, kind, e);
}

bool kubo_damage_is(const struct cid *cid, enum kubo_damage_kind kind)
{
	const struct kubo_damage *entry;
	bool matches;

	pthread_mutex_lock(&lock);
	entry = find_entry(kubo_damage_list(), cid);
	matches = entry && entry->kind == kind;
	pthread_mutex_unlock(&lock);
	return matches;
}

static void remove_entry(const struct cid *cid, bool is_healed)
{
	struct kubo_damage_list *list = kubo_damage_list();
	struct kubo_damage *entry;

	pthread_mutex_lock(&lock);
	entry = find_entry(list, cid);
	if (entry) {
		*entry = list->entries[--list->n];
		list->n_healed += is_healed;
	}
	pthread_mutex_unlock(&lock);
}

void kubo_damage_abandon(const struct cid *cid)
{
	struct kubo_damage *entry;

	pthread_mutex_lock(&lock);
	entry = find_entry(kubo_damage_list(), cid);
	if (entry)
		entry->is_abandoned = true;
	pthread_mutex_unlock(&lock);
}

void kubo_damage_forget(const struct cid *cid)
{
	remove_entry(cid, false);
}

int kubo_damage_note_check(const struct cid *cid, bool is_damaged, struct err *e)
{
	if (is_damaged)
		return kubo_damage_add(cid, KUBO_DAMAGE_WRONG, e);
	remove_entry(cid, true);
	return 0;
}

int kubo_damage_check(const struct cid *cid, const void *data, size_t n, struct err *e)
{
	return kubo_damage_note_check(cid, cid_block_is_damaged(cid, data, n), e);
}

int kubo_damage_find(const struct cid *cid, struct err *e)
{
	const struct kubo_damage *entry;
	int r;

	pthread_mutex_lock(&lock);
	entry = find_entry(kubo_damage_list(), cid);
	r = entry ? explain(cid, entry->kind, e) : 0;
	pthread_mutex_unlock(&lock);
	return r;
}

bool kubo_damage_at(size_t index, struct kubo_damage *ret)
{
	const struct kubo_damage_list *list = kubo_damage_list();
	bool exists;

	pthread_mutex_lock(&lock);
	exists = index < list->n;
	if (exists)
		*ret = list->entries[index];
	pthread_mutex_unlock(&lock);
	return exists;
}

bool kubo_damage_after(uint64_t number, struct kubo_damage *ret)
{
	const struct kubo_damage_list *list = kubo_damage_list();
	const struct kubo_damage *next = NULL;

	pthread_mutex_lock(&lock);
	for (const struct kubo_damage *entry = list->entries; entry < list->entries + list->n;
	     entry++)
		if (entry->number > number && (!next || entry->number < next->number))
			next = entry;
	if (next)
		*ret = *next;
	pthread_mutex_unlock(&lock);
	return next != NULL;
}

struct kubo_damage_counts kubo_damage_counts(void)
{
	const struct kubo_damage_list *list = kubo_damage_list();
	struct kubo_damage_counts counts = { 0 };

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < list->n; i++) {
		counts.wrong += list->entries[i].kind == KUBO_DAMAGE_WRONG;
		counts.missing += list->entries[i].kind == KUBO_DAMAGE_MISSING;
	}
	counts.unreadable = list->n - counts.wrong - counts.missing;
	counts.healed = list->n_healed;
	pthread_mutex_unlock(&lock);
	return counts;
}

void kubo_damage_problems(struct problems *problems)
{
	const struct kubo_damage_counts counts = kubo_damage_counts();
	const size_t n = counts.wrong + counts.missing + counts.unreadable;
	char words[KUBO_DAMAGE_WORDS_MAX];
	struct kubo_damage first;
	struct cid cid;

	if (n == 0 || !kubo_damage_at(0, &first))
		return;
	kubo_damage_cid(&first, &cid);
	problems_add(problems, PROBLEM_BLOCKS_DAMAGED, fact_number("blocks", n),
		     fact_flag("more", n == KUBO_DAMAGE_MAX), fact_text("block", cid_text(&cid).s),
		     fact_number("wrong_blocks", counts.wrong),
		     fact_flag("old_kubo", lacks_verify_drop()));
	if (counts.unreadable == 0)
		return;
	pthread_mutex_lock(&lock);
	memcpy(words, kubo_damage_list()->words, sizeof(words));
	pthread_mutex_unlock(&lock);
	problems_add_fact(problems, fact_number("unreadable_blocks", counts.unreadable));
	problems_add_fact(problems, fact_text("reason", words));
}
