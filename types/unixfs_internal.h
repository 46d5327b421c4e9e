/* Shared by the decoder and the encoder of UnixFS. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Fields of the messages. */
enum {
	NODE_DATA = 1,
	NODE_LINKS = 2,
	LINK_HASH = 1,
	LINK_NAME = 2,
	LINK_SIZE = 3,
	DATA_TYPE = 1,
	DATA_BYTES = 2,
	DATA_SIZE = 3,
	DATA_PARTS = 4, /* the size of each part */
	DATA_HASH = 5,
	DATA_FANOUT = 6,
	DATA_MODE = 7,
	DATA_TIME = 8,
	DATA_FIELDS = 9,
	TIME_SECONDS = 1,
	TIME_NANOSECONDS = 2,
};

/* Values of DATA_TYPE. */
enum {
	TYPE_RAW,
	TYPE_FOLDER,
	TYPE_FILE,
	TYPE_METADATA,
	TYPE_LINK,
	TYPE_SHARD
};

#define MURMUR3 0x22 /* value of DATA_HASH: unixfs_hash */
#define HASH_BITS 64
