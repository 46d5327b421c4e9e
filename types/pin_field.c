#include "types/pin_field.h"

#include <errno.h>
#include <string.h>

int pin_add(struct pin *p, const struct pin_field *f, void **ret, struct err *e)
{
	size_t *count = pin_member(p, f->value.n);
	char *list = pin_list(p, f);

	if (*count == PIN_LIST_MAX)
		return err_set(e, -EFBIG, "more than %d entries", PIN_LIST_MAX);
	list = pin_grow(p, list, *count, f->value.size);
	if (!list)
		return err_set(e, -ENOMEM, "out of memory");
	memcpy(pin_member(p, f->value.at), &list, sizeof(list));
	*ret = list + (*count)++ * f->value.size;
	return 0;
}

int pin_add_text(struct pin *p, const struct pin_field *f, const char *s, size_t n, struct err *e)
{
	void *entry;
	int r = pin_add(p, f, &entry, e);

	if (r < 0)
		return r;
	if (f->value.kind == MP_ADDRESSES)
		r = multiaddr_parse(s, n, entry, e);
	else if (peerid_parse(s, n, entry, NULL) == 0 || peerid_from_name(s, n, entry) < 0)
		r = peerid_parse(s, n, entry, e);
	if (r < 0)
		--*(size_t *)pin_member(p, f->value.n);
	return r;
}

void pin_take(struct pin *p, const struct pin *from, const struct pin_field *f)
{
	const struct mp_field *v = &f->value;
	const void *value = (const char *)from + v->at;

	if (v->kind == MP_CID)
		cid_copy(pin_member(p, v->at), value);
	else
		memcpy(pin_member(p, v->at), value, v->n ? sizeof(void *) : v->size);
	if (v->n)
		memcpy(pin_member(p, v->n), (const char *)from + v->n, sizeof(size_t));
}
