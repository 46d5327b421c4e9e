#include "consensus/raft/storage/folder.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "types/hash.h"
#include "util/path.h"

#define PEER_BYTES_MAX 4096
#define FORMAT 1
#define HEX16 32         /* hex digits of 16 bytes */
#define CLUSTER_BYTES 12 /* the bytes of an epoch that identify the cluster */

/* ---- peer.json ---- */

static void to_hex(const uint8_t bytes[16], char out[HEX16 + 1])
{
	for (unsigned i = 0; i < 16; i++)
		snprintf(out + 2 * i, 3, "%02x", bytes[i]);
}

static int from_hex(const char *hex, uint8_t ret[16])
{
	for (unsigned i = 0; i < 16; i++) {
		unsigned v;

		if (strspn(hex + 2 * i, "0123456789abcdef") < 2 ||
		    sscanf(hex + 2 * i, "%2x", &v) != 1)
			return -EBADMSG;
		ret[i] = (uint8_t)v;
	}
	return hex[HEX16] == '\0' ? 0 : -EBADMSG;
}

static int decode(const struct buf *text, struct folder_peer *ret, struct err *e)
{
	const char *id = NULL, *cluster = NULL, *founding = NULL;
	json_error_t why;
	json_t *j = json_loadb((const char *)text->data, text->len, JSON_REJECT_DUPLICATES, &why);
	struct folder_peer identity = { 0 };
	int format = 0, voted = 0, begins = 0;
	char *end = NULL;

	if (!j)
		return err_set(e, -EBADMSG, FOLDER_PEER ", line %d: %s", why.line, why.text);
	if (json_unpack(j, "{s:i, s:s, s:s, s:b, s:s, s?b}", "format", &format, "id", &id,
			"cluster", &cluster, "voted", &voted, "founding", &founding, "begins",
			&begins) == 0 &&
	    format == FORMAT)
		identity.id = strtoull(id, &end, 10);
	if (identity.id == 0 || *end != '\0' || from_hex(cluster, identity.cluster) < 0 ||
	    from_hex(founding, identity.founding) < 0) {
		json_decref(j);
		return err_set(e, -EBADMSG, FOLDER_PEER " is damaged, or of a newer version");
	}
	json_decref(j);
	identity.voted = voted;
	identity.begins = begins;
	*ret = identity;
	return 0;
}

int folder_read(const char *folder, struct folder_peer *ret, struct err *e)
{
	struct buf text = BUF_INIT(0);
	int r = path_read(path_in(folder, FOLDER_PEER).s, PEER_BYTES_MAX, &text, e);

	if (r == 0)
		r = decode(&text, ret, e);
	buf_deinit(&text);
	return r;
}

int folder_write(const char *folder, const struct folder_peer *identity, struct err *e)
{
	char cluster[HEX16 + 1], founding[HEX16 + 1], text[256];
	int r = path_mkdirs(folder, 0700, e);

	to_hex(identity->cluster, cluster);
	to_hex(identity->founding, founding);
	snprintf(text, sizeof(text),
		 "{\"format\": %d, \"id\": \"%llu\", \"cluster\": \"%s\", \"voted\": %s, "
		 "\"founding\": \"%s\"%s}\n",
		 FORMAT, (unsigned long long)identity->id, cluster,
		 identity->voted ? "true" : "false", founding,
		 identity->begins ? ", \"begins\": true" : "");
	return r < 0
		   ? r
		   : path_write_atomic(path_in(folder, FOLDER_PEER).s, text, strlen(text), 0600, e);
}

void folder_peer_new(const struct peerid *self, struct folder_peer *ret)
{
	struct {
		uint8_t peer[PEERID_BYTES_MAX];
		uint8_t incarnation[16];
	} in = { 0 };

	memcpy(in.peer, self->bytes, self->len);
	*ret = (struct folder_peer){ 0 };
	do {
		uint8_t out[16];

		if (getrandom(in.incarnation, sizeof(in.incarnation), 0) < 0)
			continue; /* interrupted before the random source was ready */
		hash_blake2b(out, sizeof(out), &in, sizeof(in));
		memcpy(&ret->id, out, sizeof(ret->id));
	} while (ret->id == 0);
}

bool folder_is_none(const uint8_t epoch[16])
{
	static const uint8_t none[16];

	return memcmp(epoch, none, sizeof(none)) == 0;
}

bool folder_is_blank(const struct folder_peer *identity)
{
	return folder_is_none(identity->cluster);
}

bool folder_same_epoch(const uint8_t a[16], const uint8_t b[16])
{
	return memcmp(a, b, 16) == 0;
}

bool folder_same_cluster(const uint8_t a[16], const uint8_t b[16])
{
	return memcmp(a, b, CLUSTER_BYTES) == 0;
}

uint32_t folder_first_term(const uint8_t epoch[16])
{
	uint32_t term;

	memcpy(&term, epoch + CLUSTER_BYTES, sizeof(term));
	return be32toh(term);
}

bool folder_is_later(const uint8_t a[16], const uint8_t b[16])
{
	/* Only the low 32 bits of terms are stored, so compare them modulo 2^32. */
	return folder_same_cluster(a, b) &&
	       (int32_t)(folder_first_term(a) - folder_first_term(b)) > 0;
}

int folder_make_epoch(const uint8_t *previous, uint64_t term, uint8_t ret[16])
{
	uint32_t last = htobe32((uint32_t)term);

	if (previous)
		memcpy(ret, previous, CLUSTER_BYTES);
	else if (getrandom(ret, CLUSTER_BYTES, 0) != CLUSTER_BYTES)
		return -EIO;
	memcpy(ret + CLUSTER_BYTES, &last, sizeof(last));
	return 0;
}

/* ---- backups ---- */

static struct path old_name(const char *folder, unsigned i)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), "%s.old.%u", folder, i);
	return p;
}

/* Returns 1 if @path exists, also as a dangling link, 0 if it does not, or -errno. */
static int find_path(const char *path)
{
	struct stat st;

	if (lstat(path, &st) == 0)
		return 1;
	return path_error_is_absence(-errno) ? 0 : -errno;
}

int folder_read_archived(const char *folder, const uint8_t epoch[16], struct folder_peer *ret)
{
	struct folder_peer identity;

	for (unsigned i = 0;; i++) {
		const struct path old = old_name(folder, i);
		const int found = find_path(old.s);

		if (found <= 0)
			return found < 0 ? found : -ENOENT;
		if (folder_read(old.s, &identity, NULL) == 0 &&
		    folder_same_epoch(identity.cluster, epoch))
			break;
	}
	*ret = identity;
	return 0;
}

bool folder_has_archives(const char *folder)
{
	return find_path(old_name(folder, 0).s) != 0;
}

/* Deletes the entry @name of the open @folder. If the entry is a folder, it may have *@arg - 1
 * levels of folders in it. */
static int delete_entry(void *arg, int folder, const char *name)
{
	const unsigned depth = *(const unsigned *)arg;
	int fd, r;

	if (unlinkat(folder, name, 0) == 0)
		return 0;
	if (depth == 0)
		return -errno;
	fd = openat(folder, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	r = path_list_at(fd, delete_entry, &(unsigned){ depth - 1 });
	close(fd);
	return r == 0 && unlinkat(folder, name, AT_REMOVEDIR) < 0 ? -errno : r;
}

/* Deletes a folder with up to @depth levels of folders in it. */
static int delete_folder(const char *path, unsigned depth)
{
	const int r = path_list(path, delete_entry, &depth);

	if (r == -ENOTDIR)
		return unlink(path) < 0 ? -errno : 0;
	return r == 0 && rmdir(path) < 0 ? -errno : r;
}

static int move_to(const char *from, const char *to, struct err *e)
{
	return rename(from, to) < 0 ? err_sys(e, -errno, "renaming %s", from) : 0;
}

/* Frees the name FOLDER.old.0, and deletes the oldest of @keep backups. */
static int rotate(const char *folder, unsigned keep, struct err *e)
{
	unsigned n = 0;
	int found = 0, r = 0;

	while (n < keep && (found = find_path(old_name(folder, n).s)) == 1)
		n++;
	if (found < 0)
		return err_sys(e, found, "%s.old.%u", folder, n);
	if (n == keep && n > 0) {
		r = delete_folder(old_name(folder, --n).s, 2);
		if (r < 0)
			err_sys(e, r, "deleting %s.old.%u", folder, n);
	}
	for (; r == 0 && n > 0; n--)
		r = move_to(old_name(folder, n - 1).s, old_name(folder, n).s, e);
	return r;
}

/* Moves the entry @part of @folder into the new folder @backup, and syncs both folders. */
static int move_part(const char *folder, const char *part, const char *backup, struct err *e)
{
	int r = path_mkdirs(backup, 0700, e);

	if (r < 0)
		return r;
	r = move_to(path_in(folder, part).s, path_in(backup, part).s, e);
	if (r < 0)
		return r;
	r = path_fsync_dir(backup);
	if (r == 0)
		r = path_fsync_dir(folder);
	return r < 0 ? err_sys(e, r, "%s", folder) : 0;
}

int folder_archive(const char *folder, const char *part, unsigned keep, struct err *e)
{
	const struct path old = old_name(folder, 0);
	int r = part ? path_find(folder, part) : find_path(folder);

	if (r <= 0)
		return r < 0 ? err_sys(e, r, "%s", folder) : 0;
	r = rotate(folder, keep, e);
	if (r < 0)
		return r;
	r = part ? move_part(folder, part, old.s, e) : move_to(folder, old.s, e);
	if (r < 0)
		return r;
	r = path_fsync_parent(folder);
	return r < 0 ? err_sys(e, r, "%s", folder) : 0;
}

/* Release 0.1.0 has stored these parts in the folder of ipfs-cluster-service, whose files must
 * remain. */
static int delete_own_parts(const char *folder)
{
	static const char *const parts[] = { FOLDER_DISK, FOLDER_MEMBERS, FOLDER_PINSET };
	int r = 0;

	for (size_t i = 0; r == 0 && i < sizeof(parts) / sizeof(parts[0]); i++)
		if (!path_lacks(folder, parts[i]))
			r = delete_folder(path_in(folder, parts[i]).s, 1);
	return r;
}

/* Deletes the identity first: it must not be used again without its log and vote. */
int folder_delete(const char *folder, struct err *e)
{
	const int has_log = path_find(folder, FOLDER_GO_LOG);
	const int is_shared = has_log != 0 ? has_log : path_find(folder, FOLDER_GO_SNAPSHOTS);
	int r = is_shared < 0 ? is_shared : find_path(folder);

	if (r == 0)
		return 0;
	if (r == 1 && unlink(path_in(folder, FOLDER_PEER).s) == 0)
		r = path_fsync_dir(folder);
	else if (r == 1)
		r = path_error_is_absence(-errno) ? 0 : -errno;
	if (r == 0)
		r = is_shared ? delete_own_parts(folder) : delete_folder(folder, 2);
	return r < 0 ? err_sys(e, r, "deleting %s", folder) : 0;
}
