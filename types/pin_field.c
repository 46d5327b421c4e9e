#include "types/pin_field.h"

#include <errno.h>
#include <string.h>

int pin_add(struct pin *pin, const struct pin_field *field, void **ret, struct err *e)
{
	size_t *count = pin_member(pin, field->value.n);
	char *list = pin_list(pin, field);

	if (*count == PIN_LIST_MAX)
		return err_set(e, -EFBIG, "more than %d entries", PIN_LIST_MAX);
	list = pin_grow(pin, list, *count, field->value.size);
	if (!list)
		return err_set(e, -ENOMEM, "out of memory");
	memcpy(pin_member(pin, field->value.at), &list, sizeof(list));
	*ret = list + (*count)++ * field->value.size;
	return 0;
}

int pin_add_text(struct pin *pin, const struct pin_field *field, const char *text, size_t n,
		 struct err *e)
{
	void *entry = NULL;
	int r = pin_add(pin, field, &entry, e);

	if (r < 0)
		return r;
	if (field->value.kind == MP_ADDRESSES)
		r = multiaddr_parse(text, n, entry, e);
	else if (peerid_parse(text, n, entry, NULL) < 0 && peerid_from_name(text, n, entry) < 0)
		r = peerid_parse(text, n, entry, e);
	if (r < 0)
		--*(size_t *)pin_member(pin, field->value.n);
	return r;
}

void pin_take(struct pin *pin, const struct pin *from, const struct pin_field *field)
{
	const struct mp_field *layout = &field->value;
	const void *value = (const char *)from + layout->at;

	if (layout->kind == MP_CID)
		cid_copy(pin_member(pin, layout->at), value);
	else
		memcpy(pin_member(pin, layout->at), value,
		       layout->n ? sizeof(void *) : layout->size);
	if (layout->n)
		memcpy(pin_member(pin, layout->n), (const char *)from + layout->n, sizeof(size_t));
}
