/*
 * The one reader of the error texts of statuses. The store and the messages between peers have only
 * a text for an error, and Go peers write such texts too. Stored texts can be from any release. So
 * the words that this header defines are a format. No other code may look into a sentence that
 * pinfs has written.
 *
 * The functions are pure, and accept any bytes.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* The error of a damaged copy is "damaged: PATH: the block CID is wrong or lost ...". It can lack
 * the path, or have other words after its beginning. */
#define STATUS_DAMAGED "damaged: "
#define STATUS_BEFORE_BLOCK "the block "
#define STATUS_AFTER_BLOCK " is wrong or lost"
/* A copy that lacks only blocks which it never had has this beginning, and FAULT_OTHER. */
#define STATUS_HOLES "context canceled: content not found for the paths in status/damaged"
/* The beginnings of further errors. */
#define STATUS_NO_ROOM "not enough space"
#define STATUS_AWAITS_KUBO "waiting for Kubo: "
/* These take the place of an error until a member, or the Kubo of a member, has answered. */
#define STATUS_PEER_NOT_ASKED "it has not answered yet"
#define STATUS_KUBO_NOT_ASKED "Kubo has not answered yet"

enum status_fault {
	FAULT_NONE, /* The text is empty. */
	FAULT_OTHER,
	FAULT_DAMAGED,     /* The copy has bad blocks. */
	FAULT_NO_ROOM,     /* pinfs has stopped the pin, because it would not fit. */
	FAULT_DISK_FULL,   /* Kubo has failed to write, because its disk or its quota is full. */
	FAULT_AWAITS_KUBO, /* The pin is queued, because Kubo does not answer. */
	FAULT_NOT_ASKED,   /* The text is a placeholder, and nothing has failed. */
};

/* Returns what the @n bytes at @error say. */
enum status_fault status_fault(const char *error, size_t n);

/* Returns whether the @n bytes at @error say that the copy lacks certain blocks, by damage or not.
 */
bool status_fault_has_holes(const char *error, size_t n);

/* The first bad block of a copy. The texts are parts of the error, and are not terminated. */
struct status_damage {
	const char *path, *block;
	size_t path_len, block_len;
};

/* Returns whether the @n bytes at @error name a bad block. The path is empty if it is unknown. */
bool status_fault_damage(const char *error, size_t n, struct status_damage *ret);
