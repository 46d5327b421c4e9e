/*
 * An import never destroys a folder of files/. A dump has no content, so it could not bring back
 * what was written since it was made. Before the import is committed, the dump is therefore
 * compared with the pinset, and the versions that it would remove are added to it
 * (retention_import). The pinset and the data folder alone decide, so nothing waits for Kubo.
 *
 * The first release with files/ did not mark its pins. One of them counts as a folder if its name
 * has earlier versions, or if the audit of this peer shows that files/ has stored it.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/import/import_internal.h"
#include "cluster/journal/journal.h"
#include "cluster/versions/versions.h"
#include "store/history.h"
#include "store/pinset.h"
#include "types/name.h"
#include "types/pin_pb.h"
#include "util/container.h"

#define AUDIT_READ_BYTES (256u << 10)

/* One comparison of the dump with the pinset. */
struct folder_scan {
	struct import *im;
	bool merges;
	struct cid_set names;  /* of folders, see name_key */
	struct cid_set wanted; /* unmarked pins that are folders, or that unstored changes need */
	struct pin stored, dumped;
	struct buf additions; /* struct addition, each followed by its CID */
	bool adds;
	struct import_marks marks; /* empty unless @adds */
};

struct addition {
	enum retention_import how;
	bool overrides; /* a pin of the dump */
	uint16_t cid_len;
};

/* Lets a set of CIDs hold names. */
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

/* ---- which pins are folders ---- */

static int note_row(void *arg, const struct pin_row *row)
{
	struct folder_scan *s = arg;
	struct version_info v;
	int r;

	if (!version_info_may_be_in(row->value, row->value_len))
		return 0;
	pin_reset(&s->stored);
	r = pinset_decode(row, &s->stored, NULL);
	if (r < 0)
		return r;
	version_info_read(&s->stored, &v);
	r = version_is_of_files(&v) ? add_name(&s->names, &s->stored.name) : 0;
	if (r >= 0 && s->adds)
		r = import_marks_note_stored(&s->marks, row, &s->stored);
	return r < 0 ? r : 0;
}

/* Returns the place of @text in the line, or NULL. */
static const char *find_in_line(const char *line, size_t n, const char *text)
{
	return line ? memmem(line, n, text, strlen(text)) : NULL;
}

/* A change by the program "files" names a folder, and one of another member that makes an earlier
 * version has the name of a folder. */
static int note_audit_line(struct folder_scan *s, const char *line, size_t n)
{
	static const char after[] = ",\"after\":{";
	const bool is_own = find_in_line(line, n, "\"program\":\"files\",\"cid\":");
	const char *pin = is_own || find_in_line(line, n, "\"" VERSION_REPLACED_KEY "\":")
			      ? find_in_line(line, n, after)
			      : NULL;
	struct version_info v;
	int r = 0;

	if (!pin)
		return 0;
	pin += strlen(after) - 1;
	pin_reset(&s->stored);
	/* The pin is the last member of its line, unless the change has failed. */
	if (!pin_json_decode_canonical(pin, (size_t)(line + n - 1 - pin), &s->stored))
		return 0;
	version_info_read(&s->stored, &v);
	if (v.replaced > 0 && !v.marked)
		r = add_name(&s->names, &s->stored.name);
	else if (is_own && !v.marked)
		r = cid_set_add(&s->wanted, &s->stored.cid);
	return r < 0 ? r : 0;
}

static int read_audit(struct folder_scan *s)
{
	struct journal *audit = s->im->cluster->audit;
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

		if (got <= 0) /* as after a rotation */
			break;
		at += (uint64_t)got;
		left = text.len + (size_t)got;
		for (; r == 0 && (next = memchr(line, '\n', left)); line = next + 1) {
			r = note_audit_line(s, line, (size_t)(next - line));
			left -= (size_t)(next + 1 - line);
		}
		memmove(text.data, line, left);
		text.len = left;
	}
	buf_deinit(&text);
	return r;
}

static int read_bases(struct folder_scan *s)
{
	struct buf bases = BUF_INIT(0);
	int r = versions_unstored_bases(s->im->cluster, &bases);
	const struct cid *cids = (const void *)bases.data;

	for (size_t i = 0; r >= 0 && i < bases.len / sizeof(*cids); i++)
		r = cid_set_add(&s->wanted, &cids[i]);
	buf_deinit(&bases);
	return r < 0 ? r : 0;
}

/* 1: the dump has to be compared with the pinset. */
static int find_folders(struct folder_scan *s)
{
	struct store_txn *t;
	uint64_t at = 0, pins = 0;
	int r;

	do {
		r = store_read(s->im->cluster->opt.store, &t);
		if (r < 0)
			return r;
		pins = store_info(t)->pins;
		r = pinset_turn(t, false, &at, note_row, s);
		store_read_end(t);
	} while (r == 1);
	if (r < 0 || pins == 0)
		return r;
	r = read_audit(s);
	if (r == 0)
		r = read_bases(s);
	if (r < 0)
		return r;
	return s->names.n > 0 || s->wanted.n > 0 || s->im->folders.are_in_dump ||
	       !stamped_set_is_empty(&s->marks.stored);
}

/* files/ writes CIDs of version 1 and dag-pb. */
static bool is_folder(const struct folder_scan *s, const struct pin *pin,
		      const struct version_info *v)
{
	if (version_is_of_files(v) || cid_set_has(&s->wanted, &pin->cid))
		return true;
	return pin->type == PIN_TYPE_DATA && cid_version(&pin->cid) == 1 &&
	       cid_codec(&pin->cid) == CODEC_DAG_PB && has_name(&s->names, &pin->name);
}

/* ---- the differences ---- */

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

static int report_set_back(struct import *im, const struct pin_text *name)
{
	return report(&im->folders.set_back, &im->result.set_back, name);
}

/* The dump has a pin that the pinset lacks. */
static int note_new(struct folder_scan *s)
{
	struct import *im = s->im;
	struct version_info v;

	version_info_read(&s->dumped, &v);
	if (version_is_earlier(&v) || !is_folder(s, &s->dumped, &v))
		return 0;
	return report(&im->folders.expired, &im->result.expired, &s->dumped.name);
}

/* 1: the name of the pin has a present version. */
static int is_in_use(const struct store_txn *t, const struct pin *pin)
{
	struct history history = { 0 };
	int r = history_read_name(t, pin->name.p, pin->name.n, &history);

	if (r == 0)
		r = history_newest(&history, NULL) != NULL;
	history_deinit(&history);
	return r;
}

/* The dump lacks a pin of the pinset (@gone), or has another value for it. */
static int note_stored(struct folder_scan *s, const struct store_txn *t, bool gone)
{
	struct import *im = s->im;
	struct addition a = { .overrides = !gone, .cid_len = s->stored.cid.len };
	struct version_info v;
	int r;

	version_info_read(&s->stored, &v);
	if (!is_folder(s, &s->stored, &v) || (gone && s->merges))
		return 0;
	a.how = retention_import(&s->stored, gone ? NULL : &s->dumped, s->merges,
				 im->folders.clock.now);
	/* A merge sets no folder back. It would only put an old version beside the present one. */
	if (a.how == RETENTION_AS_DUMPED && s->merges && version_is_earlier(&v) &&
	    version_is_made(&v)) {
		r = is_in_use(t, &s->stored);
		if (r < 0)
			return r;
		a.how = r == 1 ? RETENTION_AS_STORED : a.how;
	}
	if (a.how == RETENTION_AS_DUMPED && version_is_earlier(&v))
		return s->merges ? 0 : report_set_back(im, &s->dumped.name);
	if (a.how == RETENTION_AS_DUMPED) /* it can undo mv */
		return pin_text_compare(&s->stored.name, &s->dumped.name) == 0
			   ? 0
			   : report_set_back(im, &s->stored.name);
	r = cid_set_add(&im->folders.staying, &s->stored.cid);
	if (r != 0) /* an earlier call has added it */
		return r < 0 ? r : 0;
	im->folders.missing += gone;
	im->result.displaced += a.how == RETENTION_DISPLACED;
	r = a.how == RETENTION_DISPLACED ? report_set_back(im, &s->stored.name) : 0;
	if (r == 0)
		r = buf_append(&s->additions, &a, sizeof(a));
	return r < 0 ? r : buf_append(&s->additions, s->stored.cid.bytes, a.cid_len);
}

static int note_difference(void *arg, const struct bulk_change *ch)
{
	struct folder_scan *s = arg;
	int r = 0;

	pin_reset(&s->stored);
	pin_reset(&s->dumped);
	if (!ch->gone)
		r = pin_pb_decode(ch->value, ch->value_len, &s->dumped, NULL);
	cid_copy(&s->dumped.cid, &ch->cid);
	if (r == 0 && !ch->is_new)
		r = pinset_read(ch->t, &ch->cid, &s->stored, NULL);
	if (r < 0)
		return r == -ENOMEM ? r : 0;
	r = ch->is_new ? note_new(s) : note_stored(s, ch->t, ch->gone);
	if (r < 0)
		return r;
	return import_marks_note_difference(&s->marks, ch->is_new ? NULL : &s->stored,
					    ch->gone ? NULL : &s->dumped);
}

/* Reads a pin that is to stay into s->stored. One without room for more metadata stays as it is. */
static int read_staying(struct folder_scan *s, const struct store_txn *t, const struct cid *cid,
			enum retention_import how)
{
	int r;

	pin_reset(&s->stored);
	r = pinset_read(t, cid, &s->stored, NULL);
	if (r < 0 || how != RETENTION_DISPLACED)
		return r;
	r = retention_retire(&s->stored, VERSION_DISPLACED, NULL, &s->im->folders.clock);
	if (r < 0 || pin_json_check(&s->stored, NULL) == 0)
		return r;
	pin_reset(&s->stored);
	return pinset_read(t, cid, &s->stored, NULL);
}

/* The loader cannot take pins while it is being compared, so they are added afterwards. */
static int add_versions(struct folder_scan *s)
{
	struct import *im = s->im;
	struct store_txn *t;
	struct addition a;
	struct cid cid;
	int r = store_read(im->cluster->opt.store, &t);

	if (r < 0)
		return r;
	for (size_t at = 0; r == 0 && at < s->additions.len; at += sizeof(a) + a.cid_len) {
		memcpy(&a, s->additions.data + at, sizeof(a));
		cid.len = a.cid_len;
		memcpy(cid.bytes, s->additions.data + at + sizeof(a), cid.len);
		r = read_staying(s, t, &cid, a.how);
		if (r == 0)
			r = import_load_pin(im, &s->stored, 0);
		im->kept += r == 0;
		im->folders.overridden += r == 0 && a.overrides;
		r = r == -ENOENT ? 0 : r; /* during a check, a user can remove the pin */
	}
	store_read_end(t);
	return r < 0 ? r : im->loader->ops->seal(im->loader);
}

int import_keep_folders(struct import *im, bool adds, struct err *e)
{
	struct folder_scan s = {
		.im = im, .merges = im->load.method == CONSENSUS_MERGE, .adds = adds, .marks.im = im
	};
	struct consensus_load comparison = { .method = im->load.method,
					     .differs = note_difference,
					     .arg = &s,
					     .abort = &im->abort };
	int r;

	pin_init(&s.stored);
	pin_init(&s.dumped);
	cid_set_init(&s.names);
	cid_set_init(&s.wanted);
	r = find_folders(&s);
	if (r == 1)
		r = im->loader->ops->compare(im->loader, &comparison, e);
	if (r == 0 && adds && s.additions.len > 0)
		r = add_versions(&s);
	if (r == 0)
		r = import_marks_add(&s.marks);
	import_marks_deinit(&s.marks);
	buf_deinit(&s.additions);
	cid_set_deinit(&s.names);
	cid_set_deinit(&s.wanted);
	pin_deinit(&s.stored);
	pin_deinit(&s.dumped);
	return r < 0 && e->code == 0 ? err_sys(e, r, "could not keep the folders of files/") : r;
}

void import_forget_folders(struct import *im)
{
	struct cid_set *const sets[] = { &im->folders.staying, &im->folders.set_back,
					 &im->folders.expired, &im->folders.marked };

	for (size_t i = 0; i < ARRAY_LEN(sets); i++) {
		cid_set_deinit(sets[i]);
		cid_set_init(sets[i]);
	}
	im->folders.missing = im->folders.overridden = im->result.displaced = 0;
	im->result.set_back = im->result.expired = (struct import_names){ 0 };
}
