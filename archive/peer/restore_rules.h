/*
 * Decides in which form a saved pin returns to the pinset. The functions depend only on their
 * arguments, so any thread may call them.
 *
 * Invariant: a restore removes nothing and sets nothing back. A stored pin keeps its options,
 * unless it is an earlier version, which can stay longer or become present.
 */
#pragma once

#include "types/name.h"
#include "types/pin.h"
#include "types/versions/time_name.h"

/* An earlier version stays for at least this long, so that its holders can get it. */
#define RESTORE_VERSION_MIN_S 600

struct restore_times {
	int64_t saved, now; /* the Unix times of the snapshot and of the restore */
	int64_t period_s;   /* for how long a displaced version stays */
};

/* Adapts the expiry of a saved @pin. An earlier version gets the time that it had left. Another pin
 * that has expired loses its expiry if the user has named it (@is_chosen). Returns 1, 0 if the pin
 * stays expired, or -ENOMEM. */
int restore_renew(struct pin *pin, const struct restore_times *times, bool is_chosen);

/* Gives the earlier version @stored a new period if it has less than half of one left, so that the
 * user has time to make it present. Returns whether @stored has changed. */
bool restore_prolong(struct pin *stored, const struct restore_times *times);

/* Returns whether @saved may replace @stored, which has the same CID, if its folder is gone. */
bool restore_may_revive(const struct pin *saved, const struct pin *stored);

/* If a saved version has several rivals, the highest of these values applies. */
enum restore_form {
	RESTORE_AS_SAVED,
	RESTORE_BESIDE,     /* as NAME~SUFFIX, because another folder has the name */
	RESTORE_AS_EARLIER, /* as an earlier version, because the folder has changed since */
};

/* Compares @saved, a present version of the snapshot, with a *rival*: a present pin of the pinset
 * that the snapshot does not have as such. @self is this peer. Returns an enum restore_form, or
 * -ENOMEM. */
int restore_compare(const struct pin *saved, const struct pin *rival, const struct peerid *self);

/* Gives @pin the @form. @rival_time is the timestamp of the rival that has caused it. Returns 0 or
 * -ENOMEM. */
int restore_reshape(struct pin *pin, enum restore_form form, int64_t rival_time,
		    const struct restore_times *times);

/* The size of NAME~versions/TIME~SUFFIX. */
#define RESTORE_PLACE_MAX (NAME_FOLDER_MAX + TIME_NAME_MAX + 32)

/* Writes the path of the version @stored within files/. Returns false if it is neither an earlier
 * version nor a suffixed one. */
bool restore_place(const struct pin *stored, char ret[RESTORE_PLACE_MAX]);

/* Appends the zero-terminated line of shell that gives the version @stored the plain @name in the
 * mount at @mount_point. Returns 1, 0 if @stored is neither an earlier version nor a suffixed one,
 * or -errno. */
int restore_command(const struct pin *stored, const struct pin_text *name, const char *mount_point,
		    struct buf *out);
