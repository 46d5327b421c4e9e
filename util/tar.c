#include "util/tar.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define BLOCK_BYTES 512
#define OCTAL_MAX UINT64_C(077777777777) /* The fields of size and time have 11 digits. */

struct header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type;
	char target[100], magic[6], version[2], unused[247];
};
_Static_assert(sizeof(struct header) == BLOCK_BYTES, "a header is one block");

static const char zeros[BLOCK_BYTES];

int tar_write_padding(struct buf *out, uint64_t size)
{
	return buf_append(out, zeros, (size_t)(-size % BLOCK_BYTES));
}

int tar_write_end(struct buf *out)
{
	const int r = buf_append(out, zeros, sizeof(zeros));

	return r < 0 ? r : buf_append(out, zeros, sizeof(zeros));
}

/* Appends a header block. Truncates a text that is too long, and writes 0 for a number that is too
 * large. */
static int write_block(struct buf *out, const struct tar_entry *entry, char type)
{
	struct header header = { .uid = "0000000",
				 .gid = "0000000",
				 .type = type,
				 .magic = "ustar",
				 .version = { '0', '0' } };
	const char *target = entry->target ? entry->target : "";
	const uint64_t mtime = (uint64_t)entry->mtime_s;
	unsigned checksum = 0;

	memcpy(header.name, entry->path, strnlen(entry->path, sizeof(header.name)));
	memcpy(header.target, target, strnlen(target, sizeof(header.target)));
	snprintf(header.mode, sizeof(header.mode), "%07o", entry->mode & 0777);
	snprintf(header.size, sizeof(header.size), "%011" PRIo64,
		 entry->size <= OCTAL_MAX ? entry->size : 0);
	snprintf(header.mtime, sizeof(header.mtime), "%011" PRIo64, mtime <= OCTAL_MAX ? mtime : 0);
	memset(header.checksum, ' ', sizeof(header.checksum));
	for (size_t i = 0; i < sizeof(header); i++)
		checksum += ((const unsigned char *)&header)[i];
	snprintf(header.checksum, sizeof(header.checksum) - 1, "%06o", checksum & 0777777);
	return buf_append(out, &header, sizeof(header));
}

/* A record is "LENGTH KEY=VALUE" and a line feed. The length includes its own digits. */
static int add_record(struct buf *records, const char *key, const char *value)
{
	const size_t rest = strlen(key) + strlen(value) + strlen(" =\n");
	size_t length = rest + 1;

	while (length != rest + (size_t)snprintf(NULL, 0, "%zu", length))
		length++;
	return buf_printf(records, "%zu %s=%s\n", length, key, value);
}

/* Appends a record for each value that does not fit into a header. */
static int add_records(struct buf *records, const struct tar_entry *entry)
{
	const size_t text_max = sizeof(((struct header *)NULL)->name);
	char number[24];
	int r = strlen(entry->path) > text_max ? add_record(records, "path", entry->path) : 0;

	if (r == 0 && entry->target && strlen(entry->target) > text_max)
		r = add_record(records, "linkpath", entry->target);
	if (r == 0 && entry->size > OCTAL_MAX) {
		snprintf(number, sizeof(number), "%" PRIu64, entry->size);
		r = add_record(records, "size", number);
	}
	if (r == 0 && (uint64_t)entry->mtime_s > OCTAL_MAX) {
		snprintf(number, sizeof(number), "%" PRId64, entry->mtime_s);
		r = add_record(records, "mtime", number);
	}
	return r;
}

static int write_extended_header(struct buf *out, const struct buf *records)
{
	const struct tar_entry extension = { "PaxHeader", NULL, 0644, records->len, 0 };
	int r;

	r = write_block(out, &extension, 'x');
	if (r < 0)
		return r;
	r = buf_append(out, records->data, records->len);
	if (r < 0)
		return r;
	return tar_write_padding(out, records->len);
}

static char type_of(mode_t mode)
{
	if (S_ISDIR(mode))
		return '5';
	return S_ISLNK(mode) ? '2' : '0';
}

int tar_write_header(struct buf *out, const struct tar_entry *entry)
{
	struct tar_entry plain = *entry;
	struct buf records = BUF_INIT(0);
	int r;

	if (!S_ISREG(plain.mode))
		plain.size = 0;
	r = add_records(&records, &plain);
	if (r == 0 && records.len > 0)
		r = write_extended_header(out, &records);
	buf_deinit(&records);
	return r < 0 ? r : write_block(out, &plain, type_of(plain.mode));
}
