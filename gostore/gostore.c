#include "gostore/gostore.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "gostore/readers.h"
#include "util/base_enc.h"
#include "util/path.h"

#define LOG_AREA "gostore"
#include "util/log.h"

#define PREFIX_MAX 4096
/* Key prefixes within a namespace. The key of a pin ends in "/v". */
#define PINS "/s/k/"
#define BLOCKS "/b/blocks/"

struct receiver {
	gostore_pin_fn pin;
	gostore_block_fn block;
	void *arg;
	size_t skip; /* length of the prefix */
};

/* Returns whether @name is numbered, as tables and logs are. A file with another name could be the
 * log of any program. */
static int is_numbered(void *arg, int folder, const char *name)
{
	static const char *const endings[] = { ".sst", ".ldb", ".log", ".vlog" };
	const char *ending = name + strspn(name, "0123456789");

	for (size_t i = 0; ending > name && i < sizeof(endings) / sizeof(*endings); i++)
		if (strcmp(ending, endings[i]) == 0)
			return true;
	return false;
}

int gostore_is_raft(const char *folder)
{
	const int has_log = path_find(folder, "raft.db");
	const int has_snapshots = has_log == 1 ? 1 : path_find(folder, "snapshots");

	return has_snapshots != 0 ? has_snapshots : has_log;
}

int gostore_is_store(const char *folder)
{
	int r = gostore_is_raft(folder);

	if (r == 0)
		r = path_list(folder, is_numbered, NULL);
	return path_error_is_absence(r) ? 0 : r;
}

/* ---- namespaces ---- */

struct search {
	char usual[PREFIX_MAX]; /* the configured namespace */
	char other[PREFIX_MAX]; /* the first other namespace that has entries */
	bool has_usual, has_other, has_more;
};

/* Writes a namespace as go-datastore does: "photos//2026/" is "/photos/2026", and "/" is empty. */
static int clean(const char *text, char ret[PREFIX_MAX])
{
	size_t n = 0, len;

	for (ret[0] = '\0'; *text; text += len) {
		text += strspn(text, "/");
		len = strcspn(text, "/");
		if (len == 0 || (len == 1 && text[0] == '.'))
			continue;
		if (len == 2 && strncmp(text, "..", 2) == 0) {
			while (n > 0 && ret[--n] != '/')
				;
			ret[n] = '\0';
			continue;
		}
		if (n + 1 + len >= PREFIX_MAX)
			return -EINVAL;
		ret[n] = '/';
		memcpy(ret + n + 1, text, len);
		n += 1 + len;
		ret[n] = '\0';
	}
	return 0;
}

/* Records the namespace of a pin or block. Ends the search at the first key in the configured
 * namespace. */
static int note_namespace(void *arg, struct span key)
{
	const uint8_t *end = memmem(key.p, key.n, PINS, strlen(PINS));
	struct search *search = arg;
	size_t n;

	if (!end)
		end = memmem(key.p, key.n, BLOCKS, strlen(BLOCKS));
	n = end ? (size_t)(end - key.p) : PREFIX_MAX;
	if (n >= PREFIX_MAX)
		return 0;
	search->has_usual = n == strlen(search->usual) && memcmp(key.p, search->usual, n) == 0;
	if (search->has_usual)
		return -ECANCELED;
	if (!search->has_other) {
		memcpy(search->other, key.p, n);
		search->other[n] = '\0';
		search->has_other = true;
	}
	search->has_more |= n != strlen(search->other) || memcmp(key.p, search->other, n) != 0;
	return 0;
}

/* Finds the namespace that holds the data. The configured one may be just the default, if
 * service.json was lost. */
static int find_namespace(const struct gostore *store, scan_reader read, char ret[PREFIX_MAX],
			  struct err *e)
{
	struct search search = { 0 };
	const struct scan_query query = { .folder = store->folder,
					  .prefix = "",
					  .suffix = "",
					  .salvage = store->salvage,
					  .key_fn = note_namespace,
					  .arg = &search };
	struct err why = { 0 };
	int r = clean(store->prefix, search.usual);

	if (r < 0)
		return err_set(e, r, "datastore_namespace is too long");
	r = scan_once(&query, read, &why);
	if (r < 0 && !search.has_usual)
		return err_set(e, r, "%s", why.msg);
	if (!search.has_usual && search.has_more)
		return err_set(e, -EEXIST,
			       "%s has no pins in the namespace \"%s\", but in several others, "
			       "such as \"%.64s\": set consensus.crdt.datastore_namespace in "
			       "service.json",
			       store->folder, store->prefix, search.other);
	if (!search.has_usual && search.has_other)
		log_info("%s has no pins in the namespace \"%s\"; reading those in \"%s\"",
			 store->folder, store->prefix, search.other);
	strcpy(ret, !search.has_usual && search.has_other ? search.other : search.usual);
	return 0;
}

/* ---- reading ---- */

static int run(const struct gostore *store, const char *place, struct scan_query query,
	       struct gostore_found *ret, struct err *e)
{
	const int is_raft = gostore_is_raft(store->folder);
	scan_reader read = raft_read;
	char prefix[PREFIX_MAX + sizeof(BLOCKS)] = "";
	struct receiver *receiver = query.arg;

	if (is_raft < 0)
		return err_sys(e, is_raft, "%s", store->folder);
	if (!is_raft) {
		int r = badger_is_store(store->folder);

		/* If the folder cannot be listed, lsm_read reports that. It also finds that the
		 * files of Badger are not its own. */
		read = r == 1 ? badger_read : lsm_read;
		r = find_namespace(store, read, prefix, e);
		if (r < 0)
			return r;
	}
	strcat(prefix, place);
	receiver->skip = strlen(prefix);
	query.folder = store->folder;
	query.prefix = prefix;
	query.salvage = store->salvage;
	query.progress = store->progress;
	query.progress_arg = store->arg;
	ret->damages = 0;
	return scan_run(&query, read, &ret->damages, e);
}

/* A key is "<prefix>/s/k/<CID>/v", with the CID in base32. */
static int receive_pin(void *arg, struct span key, struct span value)
{
	const struct receiver *receiver = arg;
	uint8_t bytes[CID_BYTES_MAX];
	struct cid cid;
	int n = base32_decode((const char *)key.p + receiver->skip, key.n - receiver->skip - 2,
			      bytes, sizeof(bytes));

	if (n < 0 || cid_from_bytes(bytes, (size_t)n, &cid, NULL) < 0)
		return 0; /* the key is not a pin's */
	return receiver->pin(receiver->arg, &cid, value.p, value.n);
}

static int receive_block(void *arg, struct span key, struct span value)
{
	const struct receiver *receiver = arg;

	return receiver->block(receiver->arg, value.p, value.n);
}

int gostore_pins(const struct gostore *store, gostore_pin_fn fn, void *arg,
		 struct gostore_found *ret, struct err *e)
{
	struct receiver receiver = { .pin = fn, .arg = arg };

	return run(store, PINS,
		   (struct scan_query){ .suffix = "/v", .fn = receive_pin, .arg = &receiver }, ret,
		   e);
}

int gostore_blocks(const struct gostore *store, gostore_block_fn fn, void *arg,
		   struct gostore_found *ret, struct err *e)
{
	struct receiver receiver = { .block = fn, .arg = arg };

	return run(store, BLOCKS,
		   (struct scan_query){
		       .suffix = "", .constant = true, .fn = receive_block, .arg = &receiver },
		   ret, e);
}
