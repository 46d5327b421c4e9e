/*
 * Headings of tables that are not the name of an option, but plainly mean one: "Expires", "Expiry
 * date (UTC)", "Replicas", "Min. copies". Pure functions.
 */
#pragma once

#include "types/pin_option.h"

struct pin_heading {
	const char *option; /* the name of the option that is meant */
	unsigned key;       /* its PIN_KEY_* */
	/* Reads a value. NULL: the heading can also mean something else, so values are refused. */
	int (*set)(struct pin_options *o, const char *option, struct pin_text value, struct err *e);
};

/* Returns what the heading means, or NULL if it means no option. */
const struct pin_heading *pin_heading_find(struct pin_text heading);
/* Sets the option from a cell of the column called @column. -EINVAL names column and option. */
int pin_heading_set(struct pin_options *o, const struct pin_heading *h, const char *column,
		    struct pin_text value, struct err *e);
