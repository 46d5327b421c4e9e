#include "archive/peer/restore_rules.h"

#include <errno.h>
#include <stdio.h>

#include "content/names.h"
#include "types/versions/version_info.h"
#include "types/versions/version_vector.h"
#include "util/quote.h"
#include "util/rfc3339.h"

/* ---- expiry ---- */

static int64_t later_by(int64_t time, int64_t age_s)
{
	return time > RFC3339_MAX - age_s ? RFC3339_MAX : time + age_s;
}

int restore_renew(struct pin *pin, const struct restore_times *times, bool is_chosen)
{
	const int64_t age_s =
	    times->saved > 0 && times->saved < times->now ? times->now - times->saved : 0;
	struct version_info info;

	if (pin->expire_at == PIN_TIME_UNSET)
		return 1;
	version_info_read(pin, &info);
	if (info.replaced == 0) {
		if (pin->expire_at > times->now)
			return 1;
		if (is_chosen)
			pin->expire_at = PIN_TIME_UNSET;
		return is_chosen;
	}
	pin->expire_at = later_by(pin->expire_at, age_s);
	if (pin->expire_at < times->now + RESTORE_VERSION_MIN_S)
		pin->expire_at = times->now + RESTORE_VERSION_MIN_S;
	if (info.dated == 0)
		return 1;
	/* The length of the period tells brief versions from daily ones, so its start moves too. */
	info.dated = later_by(info.dated, age_s);
	return version_info_write(pin, &info) < 0 ? -ENOMEM : 1;
}

bool restore_prolong(struct pin *stored, const struct restore_times *times)
{
	if (stored->expire_at == PIN_TIME_UNSET ||
	    stored->expire_at >= times->now + times->period_s / 2)
		return false;
	stored->expire_at = later_by(times->now, times->period_s);
	return true;
}

/* ---- folders ---- */

bool restore_may_revive(const struct pin *saved, const struct pin *stored)
{
	struct version_info info;

	version_info_read(stored, &info);
	return info.replaced > 0 && !version_pin_is_earlier(saved);
}

/* Without stamps, only the authors suggest that two versions belong to one folder. In doubt they do
 * not, because an earlier version would expire. */
static enum restore_form compare_unstamped(const struct pin *saved, const struct pin *rival,
					   const struct peerid *self)
{
	struct version_info old, present;

	version_info_read(saved, &old);
	version_info_read(rival, &present);
	if (!version_is_made(&present) ||
	    !(peerid_equal(&old.author, &present.author) || peerid_equal(&old.author, self)))
		return RESTORE_BESIDE;
	return present.stored >= old.stored ? RESTORE_AS_EARLIER : RESTORE_AS_SAVED;
}

int restore_compare(const struct pin *saved, const struct pin *rival, const struct peerid *self)
{
	struct version_vector old = { .n_seen = 0 }, present = { .n_seen = 0 };
	int r;

	if (version_vector_of_pin(saved, &old) < 0 || version_vector_of_pin(rival, &present) < 0)
		r = -ENOMEM;
	else if (version_vector_related(&old, &present))
		r = version_vector_supersedes(&present, &old) ? RESTORE_AS_EARLIER
							      : RESTORE_AS_SAVED;
	else if (pin_text_compare(&saved->name, &rival->name) != 0)
		r = RESTORE_AS_SAVED;
	else if (version_vector_is_stamped(&old) && version_vector_is_stamped(&present))
		r = RESTORE_BESIDE;
	else
		r = (int)compare_unstamped(saved, rival, self);
	version_vector_deinit(&old);
	version_vector_deinit(&present);
	return r;
}

int restore_reshape(struct pin *pin, enum restore_form form, int64_t rival_time,
		    const struct restore_times *times)
{
	struct version_info info;

	if (form == RESTORE_AS_SAVED)
		return 0;
	version_info_read(pin, &info);
	info.suffixed = form == RESTORE_BESIDE;
	if (form == RESTORE_AS_EARLIER) {
		/* A peer whose clock is confirmed starts the period (folders/versions/retention.h).
		 */
		info.end = VERSION_DISPLACED;
		info.replaced = times->now;
		info.pending_s = times->period_s;
	} else if (pin->timestamp >= rival_time && rival_time > 1) {
		pin->timestamp = rival_time - 1; /* Only the newest pin can have the plain name. */
	}
	return version_info_write(pin, &info);
}

/* ---- the command ---- */

static void show_name(const struct pin_text *name, char ret[NAME_FOLDER_MAX + 1])
{
	char folder[NAME_FOLDER_MAX + 1];

	name_shown(folder, name_folder(name->p, name->n, folder), ret);
}

bool restore_place(const struct pin *stored, char ret[RESTORE_PLACE_MAX])
{
	char shown[NAME_FOLDER_MAX + 1], time[TIME_NAME_MAX] = "";
	struct version_info info;

	version_info_read(stored, &info);
	if (stored->name.n == 0 || (info.replaced == 0 && !info.suffixed))
		return false;
	if (info.replaced != 0 && (info.stored < 0 || info.stored > RFC3339_MAX ||
				   time_name_format(info.stored * 1000, time) < 0))
		return false;
	show_name(&stored->name, shown);
	snprintf(ret, RESTORE_PLACE_MAX, "%s%s%s", shown, time[0] ? NAME_VERSIONS "/" : "", time);
	/* With its suffix, the path stays right if another version has the same time. */
	name_add_suffix(ret, &stored->cid);
	return true;
}

/* Appends @before, and then the path of @place in files/ as one word. */
static int put_path(struct buf *out, const char *before, const char *mount_point, const char *place)
{
	char path[PATH_MAX + 2 * RESTORE_PLACE_MAX], word[4 * sizeof(path)];

	snprintf(path, sizeof(path), "%s/files/%s", mount_point[0] ? mount_point : ".", place);
	return buf_printf(out, "%s%s", before, quote_shell(path, word, sizeof(word)));
}

int restore_command(const struct pin *stored, const struct pin_text *name, const char *mount_point,
		    struct buf *out)
{
	char place[RESTORE_PLACE_MAX], shown[NAME_FOLDER_MAX + 1];

	if (name->n == 0 || !restore_place(stored, place))
		return 0;
	show_name(name, shown);
	if (put_path(out, "test -e ", mount_point, place) < 0 ||
	    put_path(out, " && rm -rf ", mount_point, shown) < 0 ||
	    put_path(out, " && mv -T ", mount_point, place) < 0 ||
	    put_path(out, " ", mount_point, shown) < 0 || buf_terminate(out) < 0)
		return -ENOMEM;
	return 1;
}
