/* Constants of the UnixFS format, private to its decoder and encoder. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Protobuf field numbers of the messages PBNode and PBLink (dag-pb), and Data and UnixTime
 * (UnixFS). */
enum {
	NODE_DATA = 1,
	NODE_LINKS = 2,
	LINK_HASH = 1,
	LINK_NAME = 2,
	LINK_SIZE = 3,
	DATA_TYPE = 1,
	DATA_BYTES = 2,
	DATA_SIZE = 3,
	DATA_PARTS = 4, /* "blocksizes": the content bytes in each child block of a file */
	DATA_HASH = 5,
	DATA_FANOUT = 6,
	DATA_MODE = 7,
	DATA_TIME = 8,
	DATA_FIELDS = 9, /* one more than the highest field number of Data */
	TIME_SECONDS = 1,
	TIME_NANOSECONDS = 2,
};

/* The types of UnixFS blocks, as stored in the field DATA_TYPE. */
enum {
	TYPE_RAW,
	TYPE_FOLDER,
	TYPE_FILE,
	TYPE_METADATA,
	TYPE_LINK,
	TYPE_SHARD
};

#define MURMUR3 0x22 /* the multicodec code of unixfs_hash, stored in a shard's DATA_HASH */
#define HASH_BITS 64 /* width of the result of unixfs_hash */
