/*
 * An import never destroys a folder of files/. A dump has no content, so it could not restore the
 * files that were written after the dump. Before the import is committed, the dump is therefore
 * compared with the pinset, and the versions that it would remove are added to it
 * (retention_import). The pinset and the data folder alone decide, so nothing waits for Kubo.
 *
 * The folders that release 8444df97 has stored have no version metadata until their next edit. Such
 * a pin counts as a folder if its name has earlier versions, or if this peer's audit log shows that
 * files/ has stored it.
 */
#include "folders/import/import_folders.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/journal/journal.h"
#include "content/content.h"
#include "folders/import/rollbacks.h"
#include "folders/import/state.h"
#include "folders/versions/versions.h"
#include "store/pinset.h"
#include "store/versions/history.h"
#include "store/versions/records.h"
#include "types/name.h"
#include "types/pin_pb.h"
#include "util/container.h"

#define AUDIT_READ_BYTES (256u << 10)

/* One comparison of the dump with the pinset. */
struct folder_scan {
	struct import *import;
	bool merges;
	const struct store_txn *txn; /* the transaction of the rows that note_row gets */
	struct cid_set names;        /* the names of folders, as name_key hashes them */
	struct cid_set wanted; /* folders without metadata, and the bases of unstored changes */
	struct pin stored, dumped;
	struct buf additions; /* struct addition, each followed by its CID */
	bool adds;
	struct rollbacks rollbacks; /* empty unless @adds */
};

struct addition {
	enum retention_import how;
	bool overrides; /* The preserved version replaces a pin of the dump. */
	uint16_t cid_len;
};

/* Hashes a name to a CID, so that a cid_set can contain names. */
static struct cid name_key(const struct pin_text *name)
{
	struct cid key;

	cid_of_block(CODEC_RAW, name->n > 0 ? name->p : "", name->n, &key);
	return key;
}

static int add_name(struct cid_set *names, const struct pin_text *name)
{
	const struct cid key = name_key(name);

	return cid_set_add(names, &key);
}

static bool has_name(const struct cid_set *names, const struct pin_text *name)
{
	struct cid key;

	if (names->n == 0 || name->n == 0)
		return false;
	key = name_key(name);
	return cid_set_has(names, &key);
}

/* Adds a name to a list of the result, once. */
static int report(struct cid_set *reported, struct import_names *list, const struct pin_text *name)
{
	char folder[NAME_FOLDER_MAX + 1], shown[NAME_FOLDER_MAX + 1];
	const size_t used = strlen(list->names);
	int r = add_name(reported, name);

	if (r != 0)
		return r < 0 ? r : 0;
	list->n++;
	name_shown(folder, name_folder(name->p, name->n, folder), shown);
	if (used + strlen(shown) + 1 < sizeof(list->names))
		snprintf(list->names + used, sizeof(list->names) - used, "%s/", shown);
	return 0;
}

/* Returns 1 if the folder with the name of @pin has a current version, 0 if not, or -errno. */
static int is_in_use(const struct store_txn *txn, const struct pin *pin)
{
	struct resolved resolved = { 0 };
	int r = history_resolve_name(txn, pin->name.p, pin->name.n, NULL, &resolved);

	if (r == 0)
		r = resolved.n_present > 0;
	resolved_deinit(&resolved);
	return r;
}

/* Reports the folder of the earlier version scan->stored if it is deleted, and if the method "add"
 * has skipped that version, which is current in the dump. */
static int note_skipped(struct folder_scan *scan)
{
	struct import *import = scan->import;
	int r;

	if (!cid_set_has(&import->skipped_versions, &scan->stored.cid))
		return 0;
	r = is_in_use(scan->txn, &scan->stored);
	if (r != 0)
		return r < 0 ? r : 0;
	return report(&import_folders_of(import)->deleted, &import->result.deleted,
		      &scan->stored.name);
}

/* ---- which pins are folders ---- */

static int note_row(void *arg, const struct pin_row *row)
{
	struct folder_scan *scan = arg;
	struct version_info version;
	int r;

	if (!version_info_may_be_in(row->value, row->value_len))
		return 0;
	pin_reset(&scan->stored);
	r = pinset_decode(row, &scan->stored, NULL);
	if (r < 0)
		return r;
	version_info_read(&scan->stored, &version);
	r = version_is_of_files(&version) ? add_name(&scan->names, &scan->stored.name) : 0;
	if (r >= 0 && version.replaced > 0)
		r = note_skipped(scan);
	if (r >= 0 && scan->adds)
		r = rollbacks_note_stored(&scan->rollbacks, row, &scan->stored);
	return r < 0 ? r : 0;
}

/* Returns the place of @text in the line, or NULL. */
static const char *find_in_line(const char *line, size_t n, const char *text)
{
	return line ? memmem(line, n, text, strlen(text)) : NULL;
}

/* Learns folders from a line of the audit. A pin that the program "files" has changed is a folder,
 * and a pin that became an earlier version has the name of a folder. */
static int note_audit_line(struct folder_scan *scan, const char *line, size_t n)
{
	static const char after[] = ",\"after\":{";
	const bool is_own = find_in_line(line, n, "\"program\":\"files\",\"cid\":");
	const char *pin = is_own || find_in_line(line, n, "\"" VERSION_REPLACED_KEY "\":")
			      ? find_in_line(line, n, after)
			      : NULL;
	struct version_info version;
	int r = 0;

	if (!pin)
		return 0;
	pin += strlen(after) - 1;
	pin_reset(&scan->stored);
	/* The pin is the last member of its line, unless the change has failed. */
	if (!pin_json_decode_canonical(pin, (size_t)(line + n - 1 - pin), &scan->stored))
		return 0;
	version_info_read(&scan->stored, &version);
	if (version.replaced > 0 && !version.has_own_keys)
		r = add_name(&scan->names, &scan->stored.name);
	else if (is_own && !version.has_own_keys)
		r = cid_set_add(&scan->wanted, &scan->stored.cid);
	return r < 0 ? r : 0;
}

static int read_audit(struct folder_scan *scan)
{
	struct journal *audit = scan->import->cluster->audit;
	struct buf text = BUF_INIT(0);
	uint64_t start, end, at = 0;
	int64_t mtime_ns;
	int r = 0;

	journal_range(audit, &start, &end, &mtime_ns);
	while (r == 0 && start + at < end && (r = buf_reserve(&text, AUDIT_READ_BYTES)) == 0) {
		const ssize_t got =
		    journal_read(audit, start, at, text.data + text.len, AUDIT_READ_BYTES);
		const char *line = (const char *)text.data, *next;
		size_t left;

		if (got <= 0) /* for example, the log was rotated */
			break;
		at += (uint64_t)got;
		left = text.len + (size_t)got;
		for (; r == 0 && (next = memchr(line, '\n', left)); line = next + 1) {
			r = note_audit_line(scan, line, (size_t)(next - line));
			left -= (size_t)(next + 1 - line);
		}
		memmove(text.data, line, left);
		text.len = left;
	}
	buf_deinit(&text);
	return r;
}

static int read_bases(struct folder_scan *scan)
{
	struct buf bases = BUF_INIT(0);
	int r = content_unstored_bases(scan->import->cluster->opt.data_folder, &bases);
	const struct cid *cids = (const void *)bases.data;

	for (size_t i = 0; r >= 0 && i < bases.len / sizeof(*cids); i++)
		r = cid_set_add(&scan->wanted, &cids[i]);
	buf_deinit(&bases);
	return r < 0 ? r : 0;
}

/* Other peers may still have the versions that only the records know, so a rollback has to include
 * them. */
static int read_records(struct folder_scan *scan)
{
	struct version_record record = { .state = RECORD_OPEN };
	struct store_txn *txn;
	int r = store_read(scan->import->cluster->opt.store, &txn);

	if (r < 0)
		return r;
	while (r == 0 && (r = records_next(txn, NULL, &record.key, &record)) == 0) {
		pin_reset(&scan->stored);
		if (record.state != RECORD_OPEN && record_decode(&record, &scan->stored) == 0)
			r = rollbacks_note_record(&scan->rollbacks, &record, &scan->stored);
	}
	store_read_end(txn);
	return r == -ENOENT ? 0 : r;
}

/* Collects the folders of the pinset. Returns 1 if the dump has to be compared with the pinset, 0
 * if no folder can be affected, or -errno. */
static int find_folders(struct folder_scan *scan)
{
	struct store_txn *txn;
	uint64_t at = 0, pins = 0;
	int r;

	do {
		r = store_read(scan->import->cluster->opt.store, &txn);
		if (r < 0)
			return r;
		pins = store_info(txn)->pins;
		scan->txn = txn;
		r = pinset_turn(txn, false, &at, note_row, scan);
		store_read_end(txn);
	} while (r == 1);
	if (r == 0 && scan->adds)
		r = read_records(scan);
	if (r < 0 || pins == 0)
		return r < 0 ? r : !stamped_set_is_empty(&scan->rollbacks.stored);
	r = read_audit(scan);
	if (r == 0)
		r = read_bases(scan);
	if (r < 0)
		return r;
	return scan->names.n > 0 || scan->wanted.n > 0 || scan->import->may_have_versions ||
	       !stamped_set_is_empty(&scan->rollbacks.stored);
}

/* Returns whether @pin is a version of a folder. A pin without metadata counts if it has the name
 * of a folder, and the kind of CID that files/ writes: version 1 with dag-pb. */
static bool is_folder(const struct folder_scan *scan, const struct pin *pin,
		      const struct version_info *version)
{
	if (version_is_of_files(version) || cid_set_has(&scan->wanted, &pin->cid))
		return true;
	return pin->type == PIN_TYPE_DATA && cid_version(&pin->cid) == 1 &&
	       cid_codec(&pin->cid) == CODEC_DAG_PB && has_name(&scan->names, &pin->name);
}

/* ---- the differences ---- */

static int report_set_back(struct import *import, const struct pin_text *name)
{
	return report(&import_folders_of(import)->set_back, &import->result.set_back, name);
}

/* Handles a pin of the dump that the pinset lacks. */
static int note_new(struct folder_scan *scan, const struct store_txn *txn)
{
	struct import *import = scan->import;
	struct version_info version;

	version_info_read(&scan->dumped, &version);
	if (version_is_earlier(&version) || !is_folder(scan, &scan->dumped, &version) ||
	    records_of_cid(txn, &scan->dumped.cid).may_exist)
		return 0;
	return report(&import_folders_of(import)->expired, &import->result.expired,
		      &scan->dumped.name);
}

/* Handles a stored pin that the dump lacks (@gone) or changes. */
static int note_stored(struct folder_scan *scan, const struct store_txn *txn, bool gone)
{
	struct import *import = scan->import;
	struct addition addition = { .overrides = !gone, .cid_len = scan->stored.cid.len };
	struct version_info version;
	int r;

	version_info_read(&scan->stored, &version);
	if (!is_folder(scan, &scan->stored, &version) || (gone && scan->merges))
		return 0;
	addition.how = retention_import(&scan->stored, gone ? NULL : &scan->dumped, scan->merges,
					import_folders_of(import)->clock.now);
	/* A merge never rolls a folder back: it would only put an old version beside the present
	 * one. */
	if (addition.how == RETENTION_AS_DUMPED && scan->merges && version_is_earlier(&version) &&
	    version_is_made(&version)) {
		r = is_in_use(txn, &scan->stored);
		if (r < 0)
			return r;
		addition.how = r == 1 ? RETENTION_AS_STORED : addition.how;
	}
	if (addition.how == RETENTION_AS_DUMPED && version_is_earlier(&version))
		return scan->merges ? 0 : report_set_back(import, &scan->dumped.name);
	if (addition.how == RETENTION_AS_DUMPED) /* the import can undo a rename */
		return pin_text_compare(&scan->stored.name, &scan->dumped.name) == 0
			   ? 0
			   : report_set_back(import, &scan->stored.name);
	r = cid_set_add(&import->preserved.cids, &scan->stored.cid);
	if (r != 0) /* an earlier call has added the CID */
		return r < 0 ? r : 0;
	import->preserved.missing += gone;
	import->result.displaced += addition.how == RETENTION_DISPLACED;
	r = addition.how == RETENTION_DISPLACED ? report_set_back(import, &scan->stored.name) : 0;
	if (r == 0)
		r = buf_append(&scan->additions, &addition, sizeof(addition));
	return r < 0 ? r : buf_append(&scan->additions, scan->stored.cid.bytes, addition.cid_len);
}

static int note_difference(void *arg, const struct bulk_change *change)
{
	struct folder_scan *scan = arg;
	int r = 0;

	pin_reset(&scan->stored);
	pin_reset(&scan->dumped);
	if (!change->gone)
		r = pin_pb_decode(change->value, change->value_len, &scan->dumped, NULL);
	cid_copy(&scan->dumped.cid, &change->cid);
	if (r == 0 && !change->is_new)
		r = pinset_read(change->txn, &change->cid, &scan->stored, NULL);
	if (r < 0)
		return r == -ENOMEM ? r : 0;
	r = change->is_new ? note_new(scan, change->txn)
			   : note_stored(scan, change->txn, change->gone);
	if (r < 0)
		return r;
	return rollbacks_note_difference(&scan->rollbacks, change->is_new ? NULL : &scan->stored,
					 change->gone ? NULL : &scan->dumped);
}

/* Reads a pin to preserve into scan->stored, and turns a displaced pin into an earlier version. A
 * pin without room for more metadata stays unchanged. */
static int read_staying(struct folder_scan *scan, const struct store_txn *txn,
			const struct cid *cid, enum retention_import how)
{
	int r;

	pin_reset(&scan->stored);
	r = pinset_read(txn, cid, &scan->stored, NULL);
	if (r < 0 || how != RETENTION_DISPLACED)
		return r;
	r = retention_supersede(&scan->stored, VERSION_DISPLACED, NULL,
				&import_folders_of(scan->import)->clock);
	if (r < 0 || pin_json_check(&scan->stored, NULL) == 0)
		return r;
	pin_reset(&scan->stored);
	return pinset_read(txn, cid, &scan->stored, NULL);
}

/* The loader cannot take pins while it is being compared, so they are added afterwards. */
static int add_versions(struct folder_scan *scan)
{
	struct import *import = scan->import;
	struct store_txn *txn;
	struct addition addition;
	struct cid cid;
	int r = store_read(import->cluster->opt.store, &txn);

	if (r < 0)
		return r;
	for (size_t at = 0; r == 0 && at < scan->additions.len;
	     at += sizeof(addition) + addition.cid_len) {
		memcpy(&addition, scan->additions.data + at, sizeof(addition));
		cid.len = addition.cid_len;
		memcpy(cid.bytes, scan->additions.data + at + sizeof(addition), cid.len);
		r = read_staying(scan, txn, &cid, addition.how);
		if (r == 0)
			r = import_load_pin(import, &scan->stored, 0);
		import->n_retained += r == 0;
		import->preserved.overridden += r == 0 && addition.overrides;
		r = r == -ENOENT ? 0 : r; /* during a check, a user can remove the pin */
	}
	store_read_end(txn);
	return r < 0 ? r : import->loader->ops->seal(import->loader);
}

/* ---- the hooks ---- */

int import_folders_new(void *folders, struct import *import)
{
	struct import_folders *state = calloc(1, sizeof(*state));

	if (!state)
		return -ENOMEM;
	cid_set_init(&state->set_back);
	cid_set_init(&state->expired);
	cid_set_init(&state->deleted);
	cid_set_init(&state->restored);
	import->hook_state = state;
	return 0;
}

void import_folders_free(void *folders, struct import *import)
{
	struct import_folders *state = import_folders_of(import);

	cid_set_deinit(&state->set_back);
	cid_set_deinit(&state->expired);
	cid_set_deinit(&state->deleted);
	cid_set_deinit(&state->restored);
	stamped_set_deinit(&state->dumped);
	free(state);
}

int import_folders_note_pin(void *folders, struct import *import, const struct pin *pin)
{
	return pin->n_metadata > 0 ? stamped_set_add(&import_folders_of(import)->dumped, pin,
						     !version_pin_is_earlier(pin))
				   : 0;
}

void import_folders_start(void *folders, struct import *import)
{
	import_folders_of(import)->clock = versions_clock(folders);
}

int import_folders_keep(void *folders, struct import *import, bool adds, struct err *e)
{
	struct folder_scan scan = { .import = import,
				    .merges = import->load.method == CONSENSUS_MERGE,
				    .adds = adds,
				    .rollbacks.import = import };
	struct consensus_load comparison = { .method = import->load.method,
					     .differs = note_difference,
					     .arg = &scan,
					     .abort = &import->abort };
	int r;

	pin_init(&scan.stored);
	pin_init(&scan.dumped);
	cid_set_init(&scan.names);
	cid_set_init(&scan.wanted);
	r = find_folders(&scan);
	if (r == 1)
		r = import->loader->ops->compare(import->loader, &comparison, e);
	if (r == 0 && adds && scan.additions.len > 0)
		r = add_versions(&scan);
	if (r == 0)
		r = rollbacks_add(&scan.rollbacks);
	rollbacks_deinit(&scan.rollbacks);
	buf_deinit(&scan.additions);
	cid_set_deinit(&scan.names);
	cid_set_deinit(&scan.wanted);
	pin_deinit(&scan.stored);
	pin_deinit(&scan.dumped);
	return r < 0 && e->code == 0 ? err_sys(e, r, "could not keep the folders of files/") : r;
}

void import_folders_forget(void *folders, struct import *import)
{
	struct import_folders *state = import_folders_of(import);
	struct cid_set *const sets[] = { &state->set_back, &state->expired, &state->deleted,
					 &state->restored };

	for (size_t i = 0; i < ARRAY_LEN(sets); i++) {
		cid_set_deinit(sets[i]);
		cid_set_init(sets[i]);
	}
	import->result.displaced = 0;
	import->result.set_back = import->result.expired = import->result.deleted =
	    (struct import_names){ 0 };
}
