#include "ipfs/swarm_key.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "types/hash.h"
#include "util/base_enc.h"
#include "util/clock.h"
#include "util/path.h"

#define HEADER "/key/swarm/psk/1.0.0/"
#define ENCODING "/base16/"
#define KEY_LABEL "pinfs kubo swarm key 1"
#define FINGERPRINT_LABEL "pinfs kubo swarm key fingerprint 1"
#define FILE_MAX 4096
#define REVOKED_MAX (1 << 20) /* bytes of SWARM_KEY_REVOKED_FILE */

static void derive(const uint8_t from[SWARM_KEY_BYTES], const char *label,
		   uint8_t out[HASH_HMAC_MAX])
{
	hash_hmac(256, from, SWARM_KEY_BYTES, label, strlen(label), out);
}

static struct swarm_key describe(const uint8_t key[SWARM_KEY_BYTES])
{
	struct swarm_key described = { .state = SWARM_KEY_SET };
	uint8_t hash[HASH_HMAC_MAX];

	derive(key, FINGERPRINT_LABEL, hash);
	for (size_t i = 0; i < SWARM_KEY_DIGITS / 2; i++)
		snprintf(described.fingerprint + 2 * i, 3, "%02x", hash[i]);
	return described;
}

struct swarm_key swarm_key_of_secret(const uint8_t secret[SWARM_KEY_BYTES])
{
	uint8_t key[HASH_HMAC_MAX];
	struct swarm_key described;

	derive(secret, KEY_LABEL, key);
	described = describe(key);
	explicit_bzero(key, sizeof(key));
	return described;
}

/* If the text at *at begins with @line, moves *at past it and past the end of the line. */
static bool skip_line(const char **at, const char *end, const char *line)
{
	const size_t n = strlen(line);

	if ((size_t)(end - *at) < n || memcmp(*at, line, n) != 0)
		return false;
	*at += n;
	while (*at < end && isspace((unsigned char)**at))
		++*at;
	return true;
}

struct swarm_key swarm_key_parse(const char *text, size_t n)
{
	struct swarm_key described = { .state = SWARM_KEY_UNKNOWN };
	const char *end = text + n;
	uint8_t key[SWARM_KEY_BYTES];

	if (skip_line(&text, end, HEADER) && skip_line(&text, end, ENCODING) &&
	    (size_t)(end - text) >= 2 * sizeof(key) &&
	    base16_decode(text, 2 * sizeof(key), key, sizeof(key)) == SWARM_KEY_BYTES)
		described = describe(key);
	explicit_bzero(key, sizeof(key));
	return described;
}

struct swarm_key swarm_key_read(const char *repository, int64_t started_ns)
{
	const struct path file = path_in(repository, SWARM_KEY_FILE);
	struct swarm_key described = { .state = SWARM_KEY_UNKNOWN };
	struct buf text = BUF_INIT(2 * FILE_MAX);
	struct stat st;

	if (stat(file.s, &st) < 0) {
		if (errno == ENOENT)
			described.state = SWARM_KEY_NONE;
		return described;
	}
	if (st.st_ctim.tv_sec * NS_PER_S + st.st_ctim.tv_nsec <= started_ns &&
	    path_read(file.s, FILE_MAX, &text, NULL) == 0 && text.len > 0)
		described = swarm_key_parse((const char *)text.data, text.len);
	buf_wipe(&text);
	return described;
}

static int format(const uint8_t secret[SWARM_KEY_BYTES], struct buf *out)
{
	uint8_t key[HASH_HMAC_MAX];
	int r = buf_str(out, HEADER "\n" ENCODING "\n");

	derive(secret, KEY_LABEL, key);
	if (r == 0)
		r = base16_encode(out, key, SWARM_KEY_BYTES);
	explicit_bzero(key, sizeof(key));
	return r < 0 ? r : buf_byte(out, '\n');
}

bool swarm_key_was_revoked(const char *folder, const struct swarm_key *key)
{
	struct buf list = BUF_INIT(2 * REVOKED_MAX);
	const bool found =
	    key->state == SWARM_KEY_SET &&
	    path_read(path_in(folder, SWARM_KEY_REVOKED_FILE).s, REVOKED_MAX, &list, NULL) == 0 &&
	    list.len > 0 && memmem(list.data, list.len, key->fingerprint, SWARM_KEY_DIGITS);

	buf_deinit(&list);
	return found;
}

/* Notes the key in @text, the former content of SWARM_KEY_FILE, as revoked. */
static int revoke_key(const char *folder, const struct buf *text, struct err *e)
{
	const struct path file = path_in(folder, SWARM_KEY_REVOKED_FILE);
	struct buf list = BUF_INIT(2 * REVOKED_MAX);
	struct swarm_key key;
	int r;

	if (text->len == 0)
		return 0;
	key = swarm_key_parse((const char *)text->data, text->len);
	if (key.state != SWARM_KEY_SET || swarm_key_was_revoked(folder, &key))
		return 0;
	r = path_read(file.s, REVOKED_MAX, &list, NULL);
	if (r == 0 || r == -ENOENT)
		r = buf_printf(&list, "%s\n", key.fingerprint);
	if (r == 0)
		r = path_write_atomic(file.s, list.data, list.len, 0600, e);
	else
		err_sys(e, r, "cannot add the former key to %s", file.s);
	buf_deinit(&list);
	return r;
}

int swarm_key_write(const char *folder, const uint8_t *secret, struct err *e)
{
	const struct path file = path_in(folder, SWARM_KEY_FILE);
	struct buf wanted = BUF_INIT(FILE_MAX), found = BUF_INIT(2 * FILE_MAX);
	int r = secret ? format(secret, &wanted) : 0, noted = 0;

	if (r < 0) {
		err_sys(e, r, "cannot write %s", file.s);
	} else if (path_read(file.s, FILE_MAX, &found, NULL) < 0 || found.len != wanted.len ||
		   (found.len > 0 && memcmp(found.data, wanted.data, found.len) != 0)) {
		/* The new key is written in any case, because only that shuts machines out. */
		noted = revoke_key(folder, &found, e);
		r = path_write_atomic(file.s, wanted.data, wanted.len, 0600, e);
	}
	buf_wipe(&wanted);
	buf_wipe(&found);
	return r < 0 ? r : noted;
}

/* Kubo cannot use QUIC in a private network. */
bool swarm_key_is_excluded_by(const char *address)
{
	return strstr(address, "/quic") != NULL;
}
