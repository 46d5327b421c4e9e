/*
 * A *choice* says whether one member holds the pins of one top-level name of files/. This module
 * has the choices of a member in the form in which the other members know them: by the hashes of
 * the names. It also has the rule that says who holds a pin. The functions are pure.
 *
 * A name *covers* each pin whose own name files/ shows as that name (types/name.h). These are its
 * present and earlier versions, the pins that are listed with a suffix, and pins that other
 * programs have made. No name covers a pin without a name.
 *
 * Source: "Choices" in docs/dev/formats.md.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "types/name.h"
#include "util/buf.h"

struct peerid;
struct pin;

#define CHOICES_MAX 256 /* A member can have a choice for this many names. */

/* The values are sent and stored. */
enum choice {
	CHOICE_AUTO, /* The member has made no choice. */
	CHOICE_YES,
	CHOICE_NO,
};

/* What a member does about the pins for which it has no choice. */
enum standing {
	STANDING_HOLDER,
	STANDING_ON_DEMAND,      /* It has fuse.on_demand. */
	STANDING_OUT_OF_SERVICE, /* A user has written it to peers/remove. */
};

/* A choice with its name, as files/ lists it. */
struct named_choice {
	enum choice choice;
	char name[NAME_FOLDER_MAX + 1];
};

/* The keys ascend strictly, and no entry has CHOICE_AUTO. A zeroed set is empty. */
struct choice_set {
	size_t n;
	struct choice_entry {
		uint64_t key;
		enum choice choice;
	} entries[CHOICES_MAX];
};

/* Returns "auto", "yes" or "no". */
const char *choice_word(enum choice choice);

/* Returns the choice for which the @n bytes at @word stand, or -EINVAL. */
int choice_of_word(const char *word, size_t n);

/* Writes the name that covers @pin to @ret, or "" if none does. */
void choice_name_of_pin(const struct pin *pin, char ret[NAME_FOLDER_MAX + 1]);

/* Returns whether a member with @standing wants no copy of a pin for which it has @choice. */
bool choice_declines(enum choice choice, enum standing standing);

/*
 * Returns whether @member, which has @standing and has @choice for @pin, is to hold a copy of it.
 * The first rule that applies decides:
 * 1. With `no`, it is no holder, even while the pin is still allocated to it.
 * 2. With `yes`, it is one, even without an allocation, unless it is out of service.
 * 3. It holds a pin for all peers if it has STANDING_HOLDER.
 * 4. It holds any other pin if that is allocated to it.
 */
bool choice_holds(enum choice choice, enum standing standing, const struct pin *pin,
		  const struct peerid *member);

/* Returns the choice that @set has for @name. */
enum choice choice_set_get(const struct choice_set *set, const char *name);

/* Adds the choice `yes` or `no` for @name to @set, which must not be full. */
void choice_set_add(struct choice_set *set, const char *name, enum choice choice);

/* Appends @set as ASCII text, which fits into a metric. Returns 0 or an error of @out. */
int choice_set_encode(const struct choice_set *set, struct buf *out);

/* Decodes the @n bytes at @text. Returns 0, -EBADMSG, or -EFBIG for too many choices. */
int choice_set_decode(const char *text, size_t n, struct choice_set *ret);

/* Returns a positive number that identifies the content of @set, or 0 if it is empty. */
int64_t choice_set_digest(const struct choice_set *set);
