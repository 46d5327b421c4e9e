#include "util/fold.h"

#include <errno.h>
#include <stdlib.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>

#include "util/container.h"

/* Letters with a stroke, which Unicode does not divide into letter and accent; and the dotless i.
 */
static const struct {
	ucs4_t letter;
	char plain;
} strokes[] = { { 0xf8, 'o' }, { 0x111, 'd' }, { 0x127, 'h' }, { 0x131, 'i' }, { 0x142, 'l' } };

/* Appends one character, whose bytes are @data, without its accent. */
static int put_plain(struct buf *out, ucs4_t code_point, const uint8_t *data, size_t n)
{
	for (size_t i = 0; i < ARRAY_LEN(strokes); i++)
		if (code_point == strokes[i].letter)
			return buf_byte(out, (uint8_t)strokes[i].plain);
	/* Marks up to this class distinguish letters in the alphabets of India and Japan. */
	return uc_combining_class(code_point) > UC_CCC_VR ? 0 : buf_append(out, data, n);
}

static int fold_unicode(struct buf *out, const char *text, size_t n, bool accents)
{
	uint8_t small[512];
	size_t len = sizeof(small);
	uint8_t *folded = u8_casefold((const uint8_t *)text, n, NULL,
				      accents ? UNINORM_NFD : UNINORM_NFKD, small, &len);
	int r = folded ? 0 : -errno, step;
	ucs4_t code_point;

	if (r == 0 && accents)
		r = buf_append(out, folded, len);
	for (size_t i = 0; r == 0 && !accents && i < len; i += (size_t)step) {
		step = u8_mbtouc(&code_point, folded + i, len - i);
		r = put_plain(out, code_point, folded + i, (size_t)step);
	}
	if (folded != small)
		free(folded);
	return r;
}

static int fold(struct buf *out, const char *text, size_t n, bool accents)
{
	int r = buf_reserve(out, n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		uint8_t byte = (uint8_t)text[i];

		if (byte >= 0x80)
			return fold_unicode(out, text, n, accents);
		out->data[out->len + i] = byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte;
	}
	if (r == 0)
		out->len += n;
	return r;
}

int fold_text(struct buf *out, const char *text, size_t n)
{
	return fold(out, text, n, false);
}

int fold_case(struct buf *out, const char *text, size_t n)
{
	return fold(out, text, n, true);
}
