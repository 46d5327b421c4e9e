/*
 * Users can supply pins as a table, such as a CSV file. This module recognises column headings that
 * are synonyms of a pin option.
 * Examples: "Expires", "Expiry date (UTC)", "Replicas", "Min. copies". Pure functions.
 */
#pragma once

#include "types/pin_option.h"

/* The pin option that a column heading stands for. */
struct pin_heading {
	const char *option; /* the name of the option, such as "expire_at" */
	unsigned key;       /* the PIN_KEY_* bits that the option sets */
	/*
	 * Sets the option from the value of a cell. @set is NULL if the heading is ambiguous. For
	 * example, "TTL" can be the expiry of the pin, or that of a DNS record. pin_heading_set
	 * refuses the values in a column with an ambiguous heading.
	 */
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
