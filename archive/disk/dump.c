#include "archive/disk/dump.h"

#include <errno.h>

#include "types/cid_set.h"
#include "types/dag_links.h"
#include "types/name.h"
#include "types/pin_json.h"
#include "types/shard_name.h"

int archive_dump_read(const struct spool *dump, size_t offset, struct pin *pin, struct err *e)
{
	const char *line = (const char *)dump->data + offset;
	const size_t left = dump->len - offset;
	const char *end = memchr(line, '\n', left <= PIN_BYTES_MAX ? left : PIN_BYTES_MAX + 1);
	struct pin_json_keys keys;
	enum pin_mode mode;
	int r = end ? 0 : -EINVAL;

	if (end && !pin_json_decode_canonical(line, (size_t)(end - line), pin))
		r = pin_json_decode(line, (size_t)(end - line), pin, &mode, &keys, NULL);
	if (r == -ENOMEM)
		return err_sys(e, r, "cannot read the pins of the snapshot");
	if (r < 0 || !cid_defined(&pin->cid))
		return err_set(e, -EIO,
			       "the list of pins has an invalid line at byte %zu, so pinfs has not "
			       "written this snapshot; choose another one",
			       offset);
	return (int)(end + 1 - line);
}

int archive_dump_each(struct archive_job *job, const struct spool *dump, archive_pin_fn fn,
		      void *arg, struct err *e)
{
	struct pin pin;
	int n, r = 0;

	pin_init(&pin);
	for (size_t offset = 0; r == 0 && offset < dump->len; offset += (size_t)n) {
		n = archive_dump_read(dump, offset, &pin, e);
		r = n < 0 ? n : archive_job_check(job, e);
		if (r == 0)
			r = fn(arg, &pin, (const char *)dump->data + offset, (size_t)n, e);
	}
	pin_deinit(&pin);
	return r;
}

bool archive_pin_root(const struct pin *pin, struct cid *ret)
{
	cid_copy(ret, &pin->cid);
	if (pin_mode(pin) == PIN_MODE_DIRECT)
		dag_links_exclude(ret);
	return pin->type != PIN_TYPE_META;
}

/* ---- selections ---- */

struct selection {
	const char *text;
	struct cid cid; /* It is undefined unless the text is a CID. */
	/* The cluster DAGs of the selected meta-pins, and the uploads that have made them. */
	struct cid_set dags, uploads;
	archive_pin_fn fn;
	void *arg;
	bool has_any;
};

static bool is_text(const char *selection, const char *text, size_t n)
{
	return n > 0 && strlen(selection) >= n && memcmp(selection, text, n) == 0 &&
	       selection[n + strspn(selection + n, "/")] == '\0';
}

bool archive_selects_name(const char *selection, const struct pin_text *name)
{
	char folder[NAME_FOLDER_MAX + 1], shown[NAME_FOLDER_MAX + 1];

	if (name->n == 0)
		return false;
	name_shown(folder, name_folder(name->p, name->n, folder), shown);
	return is_text(selection, name->p, name->n) || is_text(selection, shown, strlen(shown));
}

/* Either version of a CID selects the pin. */
static bool is_named(const struct selection *selection, const struct pin *pin)
{
	const uint8_t *wanted, *multihash;
	size_t wanted_len, n;

	if (archive_selects_name(selection->text, &pin->name))
		return true;
	if (!cid_defined(&selection->cid) || cid_codec(&selection->cid) != cid_codec(&pin->cid))
		return false;
	wanted = cid_multihash(&selection->cid, &wanted_len);
	multihash = cid_multihash(&pin->cid, &n);
	return n == wanted_len && memcmp(wanted, multihash, n) == 0;
}

/* Gives the upload of a cluster DAG or a shard as a key for a set of CIDs. */
static bool find_upload(const struct pin *pin, struct cid *ret)
{
	struct pin_text upload;

	if (!shard_name_upload(pin, &upload))
		return false;
	cid_of_block(CODEC_RAW, upload.p, upload.n, ret);
	return true;
}

static int note_dag(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	struct selection *selection = arg;

	if (pin->type != PIN_TYPE_META || !is_named(selection, pin))
		return 0;
	return cid_set_add(&selection->dags, &pin->reference) < 0 ? -ENOMEM : 0;
}

static int note_upload(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	struct selection *selection = arg;
	struct cid upload;

	if (!cid_set_has(&selection->dags, &pin->cid) || !find_upload(pin, &upload))
		return 0;
	return cid_set_add(&selection->uploads, &upload) < 0 ? -ENOMEM : 0;
}

static int pass_selected(void *arg, struct pin *pin, const char *line, size_t n, struct err *e)
{
	struct selection *selection = arg;
	struct cid upload;
	const bool is_part =
	    pin->type == PIN_TYPE_SHARD
		? find_upload(pin, &upload) && cid_set_has(&selection->uploads, &upload)
		: cid_set_has(&selection->dags, &pin->cid);

	if (!is_part && !is_named(selection, pin))
		return 0;
	selection->has_any = true;
	return selection->fn(selection->arg, pin, line, n, e);
}

int archive_dump_each_of(struct archive_job *job, const struct spool *dump, const char *text,
			 archive_pin_fn fn, void *arg, bool *ret_any, struct err *e)
{
	struct selection selection = { .text = text, .fn = fn, .arg = arg };
	const size_t first_len = strcspn(text, "/");
	int r;

	if (!is_text(text, text, first_len) || cid_parse(text, first_len, &selection.cid, NULL) < 0)
		selection.cid.len = 0;
	cid_set_init(&selection.dags);
	cid_set_init(&selection.uploads);
	r = archive_dump_each(job, dump, note_dag, &selection, e);
	if (r == 0 && selection.dags.n > 0)
		r = archive_dump_each(job, dump, note_upload, &selection, e);
	if (r == 0)
		r = archive_dump_each(job, dump, pass_selected, &selection, e);
	cid_set_deinit(&selection.dags);
	cid_set_deinit(&selection.uploads);
	*ret_any = selection.has_any;
	return r;
}
