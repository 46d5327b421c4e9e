/*
 * The record of the last save: the file "last-save" in the data folder. It has no path.
 *
 * The record only informs, so its errors are logged, and fail neither a start nor a save. The
 * functions block, and one thread at a time may call them.
 */
#pragma once

#include "archive/archive.h"

/* Returns the record. If it is missing or damaged, the result says that there was no save. */
struct archive_saves last_save_read(const struct cluster *cluster);

/* Replaces the record durably. If that fails, it removes the record, whose verdict is outdated. */
void last_save_write(const struct cluster *cluster, const struct archive_saves *saves);
