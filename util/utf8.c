#include "util/utf8.h"

#include <string.h>
#include <unistr.h>

#include "util/text_words.h"

size_t utf8_len(const uint8_t *data, size_t n)
{
	ucs4_t rune;
	int len = u8_mbtoucr(&rune, data, n);

	return len > 0 ? (size_t)len : 0;
}

/* Nearly all text is ASCII, and dumps have gigabytes of it. */
static size_t skip_ascii(const uint8_t *data, size_t n)
{
	size_t i = 0;

	for (uint64_t w[4]; n - i >= sizeof(w); i += sizeof(w)) {
		memcpy(w, data + i, sizeof(w));
		if ((w[0] | w[1] | w[2] | w[3]) & 0x8080808080808080u)
			break;
	}
	while (i < n && data[i] < 0x80)
		i++;
	return i;
}

size_t utf8_span(const void *data, size_t n)
{
	const uint8_t *bytes = data;
	size_t i = 0, len = 1;

	while (i < n && len > 0 && (i += skip_ascii(bytes + i, n - i)) < n)
		i += len = utf8_len(bytes + i, n - i);
	return i;
}

static bool is_ascii(uint64_t word)
{
	return (word & TEXT_WORD_OF(0x80)) == 0;
}

bool utf8_valid(const void *data, size_t n)
{
	return text_words_all(data, n, is_ascii) || utf8_span(data, n) == n;
}

bool utf8_is_start(const uint8_t *data, size_t n)
{
	ucs4_t rune;

	return u8_mbtoucr(&rune, data, n) == -2;
}

size_t utf8_clean(const void *data, size_t n, char *out, size_t cap)
{
	static const char replacement[] = "\xef\xbf\xbd"; /* U+FFFD */
	const uint8_t *bytes = data;
	size_t len = 0;

	for (size_t i = 0, step; i < n; i += step ? step : 1) {
		const void *piece = bytes + i;
		size_t take = step = utf8_len(bytes + i, n - i);

		if (step == 0) {
			piece = replacement;
			take = sizeof(replacement) - 1;
		}
		if (take > cap - len)
			break;
		if (out)
			memcpy(out + len, piece, take);
		len += take;
	}
	return len;
}

size_t utf8_cut(const void *data, size_t n, size_t max)
{
	const uint8_t *text = data;

	if (n <= max)
		return n;
	while (max > 0 && (text[max] & 0xc0) == 0x80)
		max--;
	return max;
}

size_t utf8_put(char out[UTF8_MAX], uint32_t rune)
{
	return (size_t)u8_uctomb((uint8_t *)out, rune, UTF8_MAX);
}
