#include "daemon/secret.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <termios.h>
#include <unistd.h>

#include "util/base_enc.h"
#include "util/plain_text.h"

#define INPUT_MAX 1024 /* bytes read from standard input at most */

int secret_format(const uint8_t bytes[SECRET_BYTES], char ret[SECRET_TEXT])
{
	struct buf text = BUF_INIT(SECRET_TEXT);
	int r = base16_encode(&text, bytes, SECRET_BYTES);

	if (r == 0)
		r = buf_terminate(&text);
	if (r == 0)
		memcpy(ret, text.data, SECRET_TEXT);
	buf_wipe(&text);
	return r;
}

int secret_make(char ret[SECRET_TEXT])
{
	uint8_t bytes[SECRET_BYTES];
	int r;

	if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes))
		return -errno;
	r = secret_format(bytes, ret);
	explicit_bzero(bytes, sizeof(bytes));
	return r;
}

int secret_ask(int (*ask)(char ret[INIT_SECRET_MAX], struct err *e), char ret[SECRET_TEXT],
	       struct err *e)
{
	uint8_t bytes[SECRET_BYTES];
	char given[INIT_SECRET_MAX];
	int r = ask(given, e);

	if (r < 0)
		return r;
	if (base16_decode(given, strlen(given), bytes, sizeof(bytes)) != SECRET_BYTES)
		r = err_set(e, -EINVAL, "the secret must be %d hexadecimal digits",
			    2 * SECRET_BYTES);
	if (r == 0 && secret_format(bytes, ret) < 0)
		r = err_sys(e, -ENOMEM, "the secret");
	explicit_bzero(given, sizeof(given));
	explicit_bzero(bytes, sizeof(bytes));
	return r;
}

/* ---- standard input ---- */

/* Copies the first line of @text that is not blank, without surrounding spaces. @last: no more
 * input follows, so the newline may be missing. */
static bool find_line(const struct buf *text, bool last, char ret[INIT_SECRET_MAX])
{
	const char *start = (const char *)text->data, *end = start + text->len, *newline;

	while (start < end && isspace((unsigned char)*start))
		start++;
	newline = start < end ? memchr(start, '\n', (size_t)(end - start)) : NULL;
	if (!newline && !last)
		return false;
	end = newline ? newline : end;
	while (end > start && isspace((unsigned char)end[-1]))
		end--;
	if (end == start || end - start >= INIT_SECRET_MAX)
		return false;
	snprintf(ret, INIT_SECRET_MAX, "%.*s", (int)(end - start), start);
	return true;
}

/* A terminal returns one line per read. Windows shells write UTF-16, byte-order marks and CR LF. */
static bool read_line(bool terminal, char ret[INIT_SECRET_MAX])
{
	struct buf text = BUF_INIT(4 * INPUT_MAX);
	char input[INPUT_MAX];
	size_t n = 0;
	bool found = false, last = false;

	while (!found && !last) {
		ssize_t got = read(STDIN_FILENO, input + n, sizeof(input) - n);

		if (got < 0 && errno == EINTR)
			continue;
		last = got <= 0 || terminal;
		n += got > 0 ? (size_t)got : 0;
		buf_reset(&text);
		found = n > 0 && plain_text_decode(input, n, &text, NULL) == 0 && text.len > 0 &&
			find_line(&text, last, ret);
	}
	buf_wipe(&text);
	explicit_bzero(input, sizeof(input));
	return found;
}

int secret_read(char ret[INIT_SECRET_MAX], struct err *e)
{
	struct termios shown, hidden;
	bool terminal = tcgetattr(STDIN_FILENO, &shown) == 0, got;

	if (terminal) { /* before the prompt, so that a quick answer is not echoed */
		hidden = shown;
		/* a signal would leave the terminal without echo */
		hidden.c_lflag &= ~(tcflag_t)(ECHO | ISIG);
		tcsetattr(STDIN_FILENO, TCSADRAIN, &hidden);
		printf("Enter cluster secret (32-byte hex string): ");
	}
	fflush(stdout);
	got = read_line(terminal, ret);
	if (terminal) {
		tcsetattr(STDIN_FILENO, TCSADRAIN, &shown);
		putchar('\n');
	}
	return got ? 0
		   : err_set(e, -EINVAL,
			     "no secret on standard input, or it is too long: enter 64 hexadecimal "
			     "digits");
}
