/*
 * The settings of the section datastore.lmdb in service.json. daemon/config/config.c fills and
 * frees the struct; all other code only reads it, on any thread.
 */
#pragma once

#include <stdint.h>

struct store_config {
	/* The folder of data.mdb, either absolute or relative to the configuration folder. */
	char *folder;
	/* Maximum size of data.mdb in bytes. The store reserves this much address space. */
	uint64_t map_size;
};
