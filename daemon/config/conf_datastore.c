/*
 * Section datastore: our store, and those of ipfs-cluster-service. The latter are kept, so that a
 * folder can be returned to that program; defaults are added only by --init. Source:
 * ipfs-cluster 1.1.6 datastore/{badger,badger3,leveldb,pebble}/config.go.
 */
#include "daemon/config/conf_tables.h"

static const struct conf_range map_size = { INT64_C(1) << 24, INT64_C(1) << 46,
					    "from 16777216 to 70368744177664" };

static const struct conf_key lmdb_keys[] = {
	FIELD("folder", CONF_STRING, CONF_ZERO_DEFAULT, store_config, folder, .def = "\"lmdb\""),
	FIELD("map_size", CONF_UINT64, CONF_ZERO_DEFAULT, store_config, map_size,
	      .range = &map_size, .def = "1099511627776"),
	NO_MORE_KEYS,
};

const struct conf_section conf_lmdb = { "datastore.lmdb", "CLUSTER_LMDB", lmdb_keys, NULL };

static const struct conf_key go_keys[] = {
	KEY("folder", CONF_STRING, CONF_OPTIONAL),
	NO_MORE_KEYS,
};

#define GO_STORE(path, env)                                                                        \
	{                                                                                          \
		path, env, go_keys, .keeps_others = true                                           \
	}

const struct conf_section conf_badger = GO_STORE("datastore.badger", "CLUSTER_BADGER");
const struct conf_section conf_badger3 = GO_STORE("datastore.badger3", "CLUSTER_BADGER3");
const struct conf_section conf_leveldb = GO_STORE("datastore.leveldb", "CLUSTER_LEVELDB");
const struct conf_section conf_pebble = GO_STORE("datastore.pebble", "CLUSTER_PEBBLE");

#define LEVEL(target)                                                                              \
	"{\"block_restart_interval\": 16, \"block_size\": 4096, \"block_size_threshold\": 90, "    \
	"\"compression\": 1, \"filter_type\": 0, \"filter_policy\": 10, \"index_block_size\": "    \
	"4096, "                                                                                   \
	"\"target_file_size\": " target "}"

const char conf_pebble_default[] =
    "{\"pebble_options\": {"
    "\"cache_size_bytes\": 1073741824, \"bytes_per_sync\": 1048576, "
    "\"disable_wal\": false, \"flush_delay_delete_range\": 0, "
    "\"flush_delay_range_key\": 0, \"flush_split_bytes\": 4194304, "
    "\"format_major_version\": 24, \"l0_compaction_file_threshold\": 750, "
    "\"l0_compaction_threshold\": 4, \"l0_stop_writes_threshold\": 12, "
    "\"l_base_max_bytes\": 134217728, \"max_open_files\": 1000, "
    "\"mem_table_size\": 67108864, \"mem_table_stop_writes_threshold\": 20, "
    "\"read_only\": false, \"wal_bytes_per_sync\": 0, "
    "\"levels\": [" LEVEL("4194304") ", " LEVEL("8388608") ", " LEVEL("16777216") ", " LEVEL(
	"33554432") ", " LEVEL("67108864") ", " LEVEL("134217728") ", " LEVEL("268435456") "]}}";
