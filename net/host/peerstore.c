#include "net/host/peerstore.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/array.h"
#include "util/path.h"
#include "util/plain_text.h"
#include "util/utf8.h"

#define MARK "\xef\xbb\xbf" /* UTF-8 byte-order mark */
#define BLOCK_BEGIN "# addresses found by pinfs, which replaces them:"
#define BLOCK_END "# end of the addresses found by pinfs"

/* Control characters in a name would end the line, or be lost when the file is read again. */
static bool is_line(const char *text, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if ((uint8_t)text[i] < 0x20 || text[i] == 0x7f)
			return false;
	return utf8_valid(text, n);
}

static int line_parse(const char *text, size_t n, struct multiaddr *ret, struct err *e)
{
	struct peerid id;
	int r;

	if (!is_line(text, n))
		return err_set(e, -EINVAL, "address contains a control character or invalid UTF-8");
	r = multiaddr_parse(text, n, ret, e);
	if (r < 0)
		return r;
	if (multiaddr_peerid(ret, &id) < 0)
		return err_set(e, -EINVAL, "address has no /p2p part");
	return 0;
}

static int entry_add(struct peerstore *peerstore, const struct multiaddr *address)
{
	if (peerstore->n >= PEERSTORE_ENTRIES_MAX)
		return -EFBIG;
	if (array_room(peerstore->v, peerstore->n) < 0)
		return -ENOMEM;
	peerstore->v[peerstore->n++] = *address;
	return 0;
}

static void trim(const char **cursor, size_t *n)
{
	while (*n > 0 && (**cursor == ' ' || **cursor == '\t'))
		++*cursor, --*n;
	while (*n > 0 && ((*cursor)[*n - 1] == ' ' || (*cursor)[*n - 1] == '\t'))
		--*n;
}

/* Parses the address of a line. Returns 0, -ENOENT for a comment, or -EINVAL if the line looks like
 * an address but is invalid. */
static int line_read(const char *text, size_t n, struct multiaddr *ret, struct err *e)
{
	trim(&text, &n);
	if (n > 0 && *text == '/')
		return line_parse(text, n, ret, e);
	if (n > 0 && *text != '#' && memmem(text, n, "/p2p/", 5))
		return err_set(e, -EINVAL,
			       "an address must begin with /, and have no quotes: write # in front "
			       "of a comment");
	return -ENOENT;
}

/* Returns true if undecodable data is truncated UTF-16 or binary. Zero bytes alone do not prove
 * that, because a power failure can leave them in text. */
static bool is_binary(const char *text, size_t len)
{
	return (len >= 2 && (!text[0] || !text[1] || memcmp(text, "\xff\xfe", 2) == 0 ||
			     memcmp(text, "\xfe\xff", 2) == 0)) ||
	       (memchr(text, 0, len) && !utf8_valid((const uint8_t *)text, len));
}

/* Converts the file to UTF-8. If that fails for a text file, as with a comment in another encoding,
 * @out gets the original bytes, and each line is later checked by itself. */
static int peerstore_decode(const char *text, size_t len, struct buf *out, struct err *e)
{
	size_t marks = 0;
	int r = plain_text_decode(text, len, out, e);

	while (len - marks >= 3 && memcmp(text + marks, MARK, 3) == 0)
		marks += 3;
	if (r == -EINVAL && !is_binary(text + marks, len - marks))
		return buf_append(out, text + marks, len - marks);
	for (marks = 0; out->len - marks >= 3 && memcmp(out->data + marks, MARK, 3) == 0;)
		marks += 3;
	if (marks > 0) /* some editors add a mark each time they save */
		memmove(out->data, out->data + marks, out->len -= marks);
	return r;
}

/* Finds the next line, without its line ending. Returns false at the end of the text. */
static bool next_line(const char **cursor, const char *end, const char **ret, size_t *ret_n)
{
	const char *newline;

	if (*cursor >= end)
		return false;
	newline = memchr(*cursor, '\n', (size_t)(end - *cursor));
	*ret = *cursor;
	*ret_n = (size_t)((newline ? newline : end) - *cursor);
	*cursor = newline ? newline + 1 : end;
	while (*ret_n > 0 && (*ret)[*ret_n - 1] == '\r')
		--*ret_n;
	return true;
}

static int lines_parse(const struct buf *text, peerstore_bad bad, void *arg, struct peerstore *ret,
		       size_t *ret_line)
{
	const char *cursor = (const char *)text->data, *end = cursor + text->len, *line;
	size_t n;
	int r = 0;

	while (r == 0 && next_line(&cursor, end, &line, &n)) {
		struct err why = { 0 };
		struct multiaddr address;

		++*ret_line;
		r = line_read(line, n, &address, &why);
		if (r == -EINVAL && bad)
			bad(arg, *ret_line, &why);
		r = r == 0 ? entry_add(ret, &address) : 0;
	}
	return r;
}

int peerstore_parse(const char *text, size_t len, peerstore_bad bad, void *arg,
		    struct peerstore *ret, struct err *e)
{
	struct buf plain = BUF_INIT(0);
	struct peerstore peerstore = { 0 };
	size_t line = 0;
	int r = peerstore_decode(text, len, &plain, e);

	if (r < 0) {
		buf_deinit(&plain);
		return r;
	}
	if (plain.len > 0)
		r = lines_parse(&plain, bad, arg, &peerstore, &line);
	buf_deinit(&plain);
	if (r < 0) {
		peerstore_clear(&peerstore);
		return r == -EFBIG
			   ? err_set(e, r, "file has more than %d addresses", PEERSTORE_ENTRIES_MAX)
			   : err_sys(e, r, "line %zu", line);
	}
	*ret = peerstore;
	return 0;
}

int peerstore_read(const char *path, peerstore_bad bad, void *arg, struct peerstore *ret,
		   struct err *e)
{
	struct buf text = BUF_INIT(2 * PEERSTORE_BYTES_MAX);
	int r;

	r = path_read(path, PEERSTORE_BYTES_MAX, &text, e);
	if (r == 0 || r == -ENOENT) {
		r = peerstore_parse(text.data ? (char *)text.data : "", text.len, bad, arg, ret, e);
		if (r < 0)
			err_wrap(e, r, "%s", path);
	}
	buf_deinit(&text);
	return r;
}

void peerstore_clear(struct peerstore *peerstore)
{
	free(peerstore->v);
	peerstore->v = NULL;
	peerstore->n = 0;
}

int peerstore_line(const struct multiaddr *address, struct buf *out)
{
	size_t start = out->len;
	int r = multiaddr_format(address, out);

	if (r == 0 && !is_line((const char *)out->data + start, out->len - start))
		r = -EINVAL;
	if (r == 0)
		r = buf_byte(out, '\n');
	if (r < 0)
		out->len = start;
	return r;
}

/* ---- writing ---- */

/* The users' lines before and after the block that pinfs maintains, and the addresses in those
 * lines. */
struct pieces {
	struct buf before, after;
	struct peerstore theirs;
};

static bool is_text(const char *line, size_t n, const char *text)
{
	return n == strlen(text) && memcmp(line, text, n) == 0;
}

static int keep_line(struct pieces *pieces, struct buf *out, const char *line, size_t n)
{
	struct multiaddr address;
	int r = buf_append(out, line, n);

	if (r == 0)
		r = buf_byte(out, '\n');
	if (r == 0 && line_read(line, n, &address, NULL) == 0)
		r = entry_add(&pieces->theirs, &address);
	return r;
}

/* Collects the users' lines before and after the block of pinfs. Lines inside the block that are
 * not addresses are moved after it. */
static int peerstore_cut(const struct buf *text, struct pieces *pieces)
{
	const char *cursor = (const char *)text->data, *end = cursor + text->len, *line;
	bool in_block = false, was_block = false;
	struct multiaddr address;
	size_t n;
	int r = 0;

	while (r == 0 && next_line(&cursor, end, &line, &n)) {
		if (is_text(line, n, BLOCK_BEGIN)) {
			in_block = was_block = true;
		} else if (in_block && is_text(line, n, BLOCK_END)) {
			in_block = false;
		} else if (!in_block || line_read(line, n, &address, NULL) < 0) {
			r = keep_line(pieces, was_block ? &pieces->after : &pieces->before, line,
				      n);
		}
	}
	return r;
}

static int peerstore_compare(const void *a, const void *b)
{
	const struct multiaddr *x = a, *y = b;

	if (x->len != y->len)
		return x->len < y->len ? -1 : 1;
	return memcmp(x->bytes, y->bytes, x->len);
}

/* Appends the block that pinfs maintains, omitting addresses that a user's line already has. */
static int add_block(struct pieces *pieces, const struct multiaddr *addresses, size_t n,
		     struct buf *out)
{
	size_t start = out->len, first;
	int r = buf_str(out, BLOCK_BEGIN "\n");

	if (pieces->theirs.n > 1)
		qsort(pieces->theirs.v, pieces->theirs.n, sizeof(*pieces->theirs.v),
		      peerstore_compare);
	first = out->len;
	for (size_t i = 0; r == 0 && i < n; i++) {
		if (pieces->theirs.n > 0 &&
		    bsearch(&addresses[i], pieces->theirs.v, pieces->theirs.n, sizeof(*addresses),
			    peerstore_compare))
			continue;
		r = peerstore_line(&addresses[i], out);
		if (r == -EINVAL)
			r = 0;
	}
	if (r == 0 && out->len == first)
		out->len = start;
	else if (r == 0)
		r = buf_str(out, BLOCK_END "\n");
	return r;
}

int peerstore_merge(const char *text, size_t len, const struct multiaddr *addresses, size_t n,
		    struct buf *out, struct err *e)
{
	struct pieces pieces = { .before = BUF_INIT(0), .after = BUF_INIT(0) };
	struct buf plain = BUF_INIT(0);
	int r;

	r = peerstore_decode(text, len, &plain, e);
	if (r < 0)
		goto out;
	if (plain.len > 0) {
		if (memchr(plain.data, 0, plain.len)) {
			r = err_set(e, -EINVAL, "file contains a zero byte");
			goto out;
		}
		r = peerstore_cut(&plain, &pieces);
		if (r < 0)
			goto out;
	}
	r = buf_append(out, pieces.before.data, pieces.before.len);
	if (r < 0)
		goto out;
	r = add_block(&pieces, addresses, n, out);
	if (r < 0)
		goto out;
	r = buf_append(out, pieces.after.data, pieces.after.len);
out:
	buf_deinit(&plain);
	buf_deinit(&pieces.before);
	buf_deinit(&pieces.after);
	peerstore_clear(&pieces.theirs);
	return r;
}

int peerstore_write(const char *path, const struct multiaddr *addresses, size_t n, struct err *e)
{
	struct buf old = BUF_INIT(2 * PEERSTORE_BYTES_MAX), new = BUF_INIT(2 * PEERSTORE_BYTES_MAX);
	int r = path_read(path, PEERSTORE_BYTES_MAX, &old, e);
	bool missing = r == -ENOENT;
	struct err why = { 0 };

	if (r == 0 || missing) {
		r = peerstore_merge(old.data ? (char *)old.data : "", old.len, addresses, n, &new,
				    &why);
		if (r < 0)
			err_set(e, r, "cannot write %s: %s", path,
				r == -EINVAL ? why.msg : strerror(-r));
		else if (missing || old.len != new.len ||
			 (new.len > 0 && memcmp(old.data, new.data, new.len) != 0))
			r = path_rewrite(path, new.data, new.len, 0644, e);
	}
	buf_deinit(&old);
	buf_deinit(&new);
	return r;
}
