#include "types/status_fault.h"

#include <string.h>

#include "util/container.h"

enum status_fault status_fault(const char *error, size_t n)
{
	/* The beginnings come first, because a path in the rest can have any words. */
	static const struct {
		const char *words;
		enum status_fault fault;
		bool is_anywhere;
	} known[] = {
		{ STATUS_DAMAGED, FAULT_DAMAGED },
		{ STATUS_NO_ROOM, FAULT_NO_ROOM },
		{ STATUS_AWAITS_KUBO, FAULT_AWAITS_KUBO },
		{ STATUS_PEER_NOT_ASKED, FAULT_NOT_ASKED },
		{ STATUS_KUBO_NOT_ASKED, FAULT_NOT_ASKED },
		/* Kubo's errors have the texts of Go for ENOSPC and EDQUOT. */
		{ "no space left on device", FAULT_DISK_FULL, true },
		{ "disk quota exceeded", FAULT_DISK_FULL, true },
	};

	if (n == 0)
		return FAULT_NONE;
	for (size_t i = 0; i < ARRAY_LEN(known); i++) {
		const size_t len = strlen(known[i].words);

		if (n >= len && memmem(error, known[i].is_anywhere ? n : len, known[i].words, len))
			return known[i].fault;
	}
	return FAULT_OTHER;
}

bool status_fault_has_holes(const char *error, size_t n)
{
	const size_t len = strlen(STATUS_HOLES);

	return status_fault(error, n) == FAULT_DAMAGED ||
	       (n >= len && memcmp(error, STATUS_HOLES, len) == 0);
}

static const char *find(const char *from, const char *end, const char *words)
{
	return memmem(from, (size_t)(end - from), words, strlen(words));
}

bool status_fault_damage(const char *error, size_t n, struct status_damage *ret)
{
	const char *path, *words = NULL, *block, *block_end;

	if (status_fault(error, n) != FAULT_DAMAGED)
		return false;
	path = error + strlen(STATUS_DAMAGED);
	/* The path can have the same words, so their last occurrence counts. */
	for (const char *at = path; (at = find(at, error + n, STATUS_BEFORE_BLOCK)); at++)
		words = at;
	if (!words)
		return false;
	block = words + strlen(STATUS_BEFORE_BLOCK);
	block_end = find(block, error + n, STATUS_AFTER_BLOCK);
	if (!block_end)
		return false;
	*ret = (struct status_damage){
		.path = path,
		.path_len = words - path > 2 ? (size_t)(words - path - 2) : 0, /* without ": " */
		.block = block,
		.block_len = (size_t)(block_end - block),
	};
	return true;
}
