/*
 * Recognises column headings in a table of pins, such as a CSV file, that are synonyms of a pin
 * option: "Expires", "Expiry date (UTC)", "Replicas", "Min. copies". Pure functions.
 */
#pragma once

#include "types/pin_option.h"

/* The pin option that a column heading stands for. */
struct pin_heading {
	const char *option; /* the name of the option, such as "expire_at" */
	unsigned key;       /* the PIN_KEY_* bits that the option sets */
	/* Sets the option from the value of a cell. NULL if the heading may also mean something
	 * else: "TTL" can be the expiry of the pin, or that of a DNS record. Values in such a
	 * column are refused. */
	int (*set)(struct pin_options *options, const char *option, struct pin_text value,
		   struct err *e);
};

/* Returns the option that the column @heading stands for, or NULL if it stands for none. */
const struct pin_heading *pin_heading_find(struct pin_text heading);

/*
 * Sets the option @heading->option from the table cell @value. @column is the heading as the user
 * wrote it. Does nothing if @value is a placeholder such as "N/A". Returns 0, or -EINVAL with a
 * message that names the option and @column.
 */
int pin_heading_set(struct pin_options *options, const struct pin_heading *heading,
		    const char *column, struct pin_text value, struct err *e);
