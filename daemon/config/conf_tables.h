/*
 * Describes each section of service.json by a table of its keys: the sections of
 * ipfs-cluster-service, in the order in which it writes them, and those that pinfs adds. Sections
 * that pinfs does not use have tables too, so that their values are validated and preserved.
 *
 * The tables are static constants, which any thread may read.
 */
#pragma once

#include "daemon/config/config.h"
#include "util/conf.h"

/* Marks a section whose values have no member in struct config. */
#define CONF_NO_STRUCT SIZE_MAX

struct conf_table {
	const struct conf_section *section;
	/* The offset of the section's struct within struct config, or CONF_NO_STRUCT. */
	size_t base;
};

/* All sections of service.json. The array ends with an entry whose section is NULL. */
extern const struct conf_table conf_tables[];

/* Returns the entry for a section such as "consensus.crdt", or NULL if @path is unknown. */
const struct conf_table *conf_table_find(const char *path);

extern const struct conf_section conf_cluster, conf_crdt, conf_raft, conf_ipfshttp, conf_stateless,
    conf_pubsubmon, conf_balanced, conf_disk, conf_numpin, conf_pinqueue, conf_tags, conf_ipfsproxy,
    conf_pinsvcapi, conf_restapi, conf_metrics, conf_tracing, conf_badger, conf_badger3,
    conf_leveldb, conf_pebble, conf_lmdb, conf_fuse;

/* The JSON text of the section datastore.pebble, as `ipfs-cluster-service init` writes it. */
extern const char conf_pebble_default[];

/* Parses a string into a struct multiaddr. */
extern const struct conf_codec conf_multiaddr;

/* Parses a string into a struct peerid. The wildcard "*" gives an ID of length 0. */
extern const struct conf_codec conf_peerid;

/* Limits for numeric keys. conf_positive requires at least 1. conf_not_negative requires at least
 * 0. */
extern const struct conf_range conf_positive, conf_not_negative;

/* Initializes the table entry for the key named @key. Its value is validated and stays in the JSON
 * document, but is not copied to a struct. Further arguments set other members of the entry, such
 * as the default value: .def = "true". */
#define KEY(key, key_type, key_flags, ...)                                                         \
	{                                                                                          \
		.name = key, .type = key_type, .flags = (key_flags), __VA_ARGS__                   \
	}
/* Initializes the table entry for the key named @key. Its value is validated, stays in the JSON
 * document, and is also copied to @member of struct @owner. */
#define FIELD(key, key_type, key_flags, owner, member, ...)                                        \
	{                                                                                          \
		.name = key, .type = key_type, .flags = CONF_STORED | (key_flags),                 \
		.offset = offsetof(struct owner, member), __VA_ARGS__                              \
	}
/* Ends a table of keys. */
#define NO_MORE_KEYS                                                                               \
	{                                                                                          \
		.name = NULL                                                                       \
	}
