/*
 * Recognises the errors of the LevelDB in which Kubo has its list of pins, the folder datastore/ of
 * its repository. Kubo goes on answering after these errors, but does not get over them.
 * Source: goleveldb (journal.Writer, errors.ErrCorrupted).
 *
 * The function is pure, so any thread may call it.
 */
#pragma once

/* A later value is more severe. */
enum kubo_fault {
	KUBO_FAULT_NONE,
	/* A write to a journal has failed. Each later write repeats that error until a restart. */
	KUBO_FAULT_STUCK,
	/* A file of the list is corrupt. */
	KUBO_FAULT_CORRUPT,
};

/* Classifies an error @message of Kubo. Words in quotation marks do not count, because Kubo quotes
 * names and content in that way. */
enum kubo_fault kubo_fault_of(const char *message);
