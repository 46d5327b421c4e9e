#include "tests/sim/world/dumps.h"

#include <stdio.h>

#include "tests/sim/world/items.h"
#include "tests/sim/world/judge.h"
#include "tests/sim/world/losses.h"
#include "tests/sim/world/places.h"
#include "types/pin_json.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"

struct head {
	struct top top;
	struct version_vector vector;
};

static void list_heads(const struct buf *dump, struct buf *ret)
{
	for (size_t at = 0; at < dump->len;) {
		const char *line = (const char *)dump->data + at;
		const char *end = memchr(line, '\n', dump->len - at);
		struct head head = { .top.name = "" };
		struct version_info info;
		struct pin pin;

		pin_init(&pin);
		need(end && pin_json_decode_canonical(line, (size_t)(end - line), &pin));
		version_info_read(&pin, &info);
		if (pin.name.n > 0 && !version_is_earlier(&info)) {
			snprintf(head.top.name, NAME_BYTES, "%.*s", (int)pin.name.n, pin.name.p);
			cid_copy(&head.top.version, &pin.cid);
			need(version_vector_of_pin(&pin, &head.vector) >= 0);
			item_add(ret, &head);
		}
		pin_deinit(&pin);
		at += (size_t)(end - line) + 1;
	}
}

static void free_heads(struct buf *heads)
{
	each_item (struct head, head, heads)
		version_vector_deinit(&head->vector);
	buf_deinit(heads);
}

/* Returns whether a merge with another one of @heads can drop files of @head. */
static bool has_rival(const struct buf *heads, const struct head *head)
{
	each_item (const struct head, other, heads)
		if (other != head && version_vector_related(&other->vector, &head->vector))
			return true;
	return false;
}

static bool has_name(const struct buf *heads, const char *name)
{
	each_item (const struct head, head, heads)
		if (strcmp(head->top.name, name) == 0)
			return true;
	return false;
}

void dumps_note_import(const struct machine *machine, const struct buf *dump, bool is_certain)
{
	struct buf heads = BUF_INIT(0), tree = BUF_INIT(0);

	judge_note_import(machine);
	list_heads(dump, &heads);
	buf_each_text (name, places_ever_used())
		if (!has_name(&heads, name))
			judge_note_omitted(machine, name);
	each_item (const struct head, head, &heads) {
		const bool is_whole = losses_note_import(&head->top);

		buf_reset(&tree);
		losses_list_all(&head->top, &tree);
		each_item (const struct shown, entry, &tree)
			if (entry->write != ENTRY_FOLDER)
				judge_note_imported(machine, entry,
						    is_certain && is_whole &&
							!has_rival(&heads, head));
	}
	free_heads(&heads);
	buf_deinit(&tree);
}

bool dumps_has_split(const struct buf *dump)
{
	struct buf heads = BUF_INIT(0);
	bool is_split = false;

	list_heads(dump, &heads);
	each_item (struct head, head, &heads)
		if (losses_is_gone(&head->top.version))
			version_vector_deinit(&head->vector);
	each_item (const struct head, head, &heads)
		is_split |= has_rival(&heads, head);
	free_heads(&heads);
	return is_split;
}
