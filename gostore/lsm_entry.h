/*
 * The entries and checksums that all files of pebble and leveldb have in common. Both stores are
 * log-structured merge trees (LSM). The structs borrow their bytes. Any thread may call the
 * functions.
 *
 * Entries are reported to a scan (scan.h), which finds the newest version of each key. To salvage
 * means to skip unreadable data with a warning instead of failing.
 */
#pragma once

#include <stdbool.h>

#include "gostore/scan.h"

/* A mapped file of the store, and the scan that receives its entries. */
struct lsm_file {
	struct scan *scan;
	const char *name; /* the file name, for error messages */
	struct span bytes;
};

/* The operation of an entry, with the numbers that are used on disk. */
enum lsm_kind {
	LSM_DELETE = 0,
	LSM_SET = 1,
	LSM_COMMENT = 3, /* changes no key; occurs only in write-ahead logs */
	LSM_SINGLE_DELETE = 7,
	LSM_SET_WITH_DELETE = 18,
	LSM_DELETE_SIZED = 23,
};

/* One version of a key, read from a sorted table file or from a write-ahead log. */
struct lsm_entry {
	struct span key, value;
	uint64_t version; /* the sequence number; higher is newer */
	uint8_t kind;     /* an enum lsm_kind; lsm_report rejects unknown numbers */
	/* True if @value is not the real value, because pebble has stored that outside the table
	 * block that contains the entry. This reader treats such a value as unreadable. */
	bool elsewhere;
};

/* Reports @entry to the scan of @file. Returns 0 or -errno. If @entry has a kind that
 * ipfs-cluster-service never writes, returns -ENOTSUP or, when salvaging, warns and returns 0. */
int lsm_report(const struct lsm_file *file, const struct lsm_entry *entry, struct err *e);

/* Call this function if @file uses a feature that this reader lacks. Returns -ENOTSUP with a
 * message in @e. When salvaging, warns and returns 0 instead. */
int lsm_unsupported(const struct lsm_file *file, struct err *e, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Masks @crc: rotates it and adds a constant, as leveldb and pebble do before they store a
 * checksum. */
static inline uint32_t lsm_mask(uint32_t crc)
{
	return (crc >> 15 | crc << 17) + 0xa282ead8u;
}

/* Returns the masked CRC-32C of @n bytes. */
static inline uint32_t lsm_checksum(const uint8_t *data, size_t n)
{
	return lsm_mask(bytes_crc32c(0, data, n));
}
