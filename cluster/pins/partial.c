#include "cluster/pins/partial.h"

#include <errno.h>
#include <string.h>

#include "cluster/context/request.h"
#include "types/versions/version_info.h"

/* Changes the metadata of @pin by the entries of @changes. */
static int merge_labels(struct pin *pin, const struct pin *changes)
{
	const struct pin_text removed = { PIN_REMOVED_VALUE, strlen(PIN_REMOVED_VALUE) };
	struct pin_meta *all =
	    pin_alloc(pin, (pin->n_metadata + changes->n_metadata + 1) * sizeof(*all));
	size_t n = 0, kept = 0;

	if (!all)
		return -ENOMEM;
	for (size_t i = 0; i < pin->n_metadata; i++)
		all[n++] = pin->metadata[i];
	for (size_t i = 0; i < changes->n_metadata; i++)
		all[n++] = changes->metadata[i];
	if (pin_set_metadata(pin, all, n) < 0) /* The last of equal keys stays. */
		return -ENOMEM;
	for (size_t i = 0; i < pin->n_metadata; i++)
		if (pin_text_compare(&pin->metadata[i].value, &removed) != 0)
			pin->metadata[kept++] = pin->metadata[i];
	return pin_set_metadata(pin, pin->metadata, kept);
}

static int complete_labels(const struct cluster_item *item, const struct pin *stored,
			   struct pin *pin)
{
	int r = 0;

	if (!(item->keys.given & PIN_KEY_METADATA) || item->keys.labels == PIN_LABELS_REPLACE)
		return 0;
	pin_options_take(pin, stored, PIN_KEY_METADATA);
	if (item->keys.labels == PIN_LABELS_CLEAR)
		r = version_info_drop_labels(stored, pin);
	return r < 0 ? r : merge_labels(pin, &item->pin);
}

/* Unlike other partial items, an edit can reset options, and applies to pins of any type. */
static int complete_edit(unsigned given, const struct pin *stored, struct pin *pin, struct err *e)
{
	struct version_info version;

	pin->type = stored->type;
	cid_copy(&pin->reference, &stored->reference);
	if (!version_has_any_keys(stored))
		return 0;
	version_info_read(stored, &version);
	if (pin->name.n == 0 && stored->name.n > 0 && version_is_of_files(&version))
		return err_set(e, -EINVAL,
			       "a pin of files/ must have a name: write another one, or remove the "
			       "folder in files/");
	return (given & PIN_KEY_EXPIRE_AT) && version.pending_s > 0 ? version_info_drop_pending(pin)
								    : 0;
}

int partial_complete(const struct cluster_item *item, const struct pin *stored, struct pin *pin,
		     struct err *e)
{
	const unsigned given = item->keys.given;
	int r;

	pin_options_take(pin, stored, ~(given | (item->keeps_expiry ? 0 : PIN_KEY_EXPIRE_AT)));
	r = complete_labels(item, stored, pin);
	return r < 0 || !item->keys.is_edit ? r : complete_edit(given, stored, pin, e);
}
