/* Finds the names in which two folders differ, without reading the blocks that they share. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "content/client.h"
#include "content/client_call.h"
#include "content/internal.h"
#include "content/readdir.h"

struct comparison {
	const struct client_entry *folders[2];
	bool has_begun;
	struct cid cids[2]; /* the stored part of each folder; empty if it has none */
	struct folder_listing sides[2];
};

/* Adds the names that the overlay has created, changed or removed in @place, without a CID. */
static int add_unstored(const struct overlay *overlay, const struct place *place,
			struct folder_listing *side)
{
	if (place->kind != PLACE_OVERLAY)
		return 0;
	map_each (item, overlay->log.map, ITEM_ENTRY, place->number) {
		const struct listing_entry entry = { .name_len = (uint16_t)strlen(item->name) };
		const int r = listing_add(side, &side->entries, entry, NULL, item->name);

		if (r < 0)
			return r;
	}
	return 0;
}

static int begin(struct content_task *task, struct comparison *comparison)
{
	struct overlay *overlay = &task->content->overlay;
	struct place places[2] = { { .kind = PLACE_BASE }, { .kind = PLACE_BASE } };
	int r = 0;

	for (size_t k = 0; r == 0 && k < 2; k++)
		if (comparison->folders[k])
			r = overlay_resolve(overlay, comparison->folders[k]->node, &places[k]);
	for (size_t k = 0; r == 0 && k < 2; k++) {
		if (places[k].kind == PLACE_ROOT || places[k].kind == PLACE_VIRTUAL)
			return err_set(&task->error, -EINVAL,
				       "This folder has no versions, so it cannot be compared. "
				       "Name a folder in it.");
		cid_copy(&comparison->cids[k], &places[k].cid);
		r = add_unstored(overlay, &places[k], &comparison->sides[k]);
	}
	comparison->has_begun = r == 0;
	return r;
}

static int list_sides(struct content_task *task, void *arg)
{
	struct comparison *comparison = arg;
	const int r = comparison->has_begun ? 0 : begin(task, comparison);

	return r != 0 ? r : readdir_list_unshared(task, comparison->sides, comparison->cids);
}

/* An entry of either side. Its CID precedes its name. */
struct link {
	const char *name;
	uint16_t name_len, cid_len;
};

static int compare_names(const void *a, const void *b)
{
	const struct link *first = a, *second = b;
	const int order =
	    memcmp(first->name, second->name,
		   first->name_len < second->name_len ? first->name_len : second->name_len);

	return order != 0 ? order : first->name_len - second->name_len;
}

static bool have_same_cid(const struct link *a, const struct link *b)
{
	return a->cid_len > 0 && a->cid_len == b->cid_len &&
	       memcmp(a->name - a->cid_len, b->name - b->cid_len, a->cid_len) == 0;
}

/* Appends each name of the @sides once, unless both have it with the same CID. */
static int add_different(const struct folder_listing sides[2], struct buf *out)
{
	struct link *links =
	    calloc(listing_count(&sides[0].entries) + listing_count(&sides[1].entries) + 1,
		   sizeof(*links));
	size_t n = 0;
	int r = 0;

	if (!links)
		return -ENOMEM;
	for (const struct folder_listing *side = sides; side < sides + 2; side++) {
		const struct listing_entry *all = (const void *)side->entries.data;

		for (size_t i = 0; i < listing_count(&side->entries); i++)
			links[n++] = (struct link){ listing_name(side, &all[i]), all[i].name_len,
						    all[i].cid_len };
	}
	qsort(links, n, sizeof(*links), compare_names);
	for (size_t i = 0, end; r == 0 && i < n; i = end) {
		end = i + 1;
		while (end < n && compare_names(&links[i], &links[end]) == 0)
			end++;
		if (end != i + 2 || !have_same_cid(&links[i], &links[i + 1]))
			r = buf_printf(out, "%.*s%c", (int)links[i].name_len, links[i].name, 0);
	}
	free(links);
	return r;
}

int client_list_different(struct client *client, const struct client_entry *folder,
			  const struct client_entry *other, int64_t until_ms, struct buf *ret)
{
	struct comparison comparison = { .folders = { folder, other } };
	struct client_call call = { .work = list_sides, .arg = &comparison, .until_ms = until_ms };
	int r;

	if (!client_may(client, folder, R_OK | X_OK) ||
	    (other && !client_may(client, other, R_OK | X_OK)))
		return client_refuse(client, -EACCES, "");
	r = client_run(client, &call);
	if (r == 0 && add_different(comparison.sides, ret) < 0)
		r = client_refuse(client, -ENOMEM, "");
	listing_deinit(&comparison.sides[0]);
	listing_deinit(&comparison.sides[1]);
	return r;
}
