/* Tests short texts eight bytes at a time. Pure functions. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* A word whose eight bytes are all @byte. */
#define TEXT_WORD_OF(byte) (UINT64_C(0x0101010101010101) * (byte))

/* Returns whether @accepts is true for all words of the @n bytes at @text. Each byte of the text is
 * in some word, possibly several times, and the words contain no other bytes. */
static inline bool text_words_all(const uint8_t *text, size_t n, bool (*accepts)(uint64_t word))
{
	uint32_t first, last;
	uint64_t word;

	if (n < sizeof(first))
		return n == 0 || accepts(TEXT_WORD_OF(text[0]) << 16 | (uint64_t)text[n / 2] << 8 |
					 text[n - 1]);
	if (n < sizeof(word)) {
		memcpy(&first, text, sizeof(first));
		memcpy(&last, text + n - sizeof(last), sizeof(last));
		return accepts((uint64_t)first << 32 | last);
	}
	for (size_t i = 0; n - i > sizeof(word); i += sizeof(word)) {
		memcpy(&word, text + i, sizeof(word));
		if (!accepts(word))
			return false;
	}
	memcpy(&word, text + n - sizeof(word), sizeof(word));
	return accepts(word);
}
