#include "cluster/context/peer_list.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster/context/context.h"
#include "cluster/context/state_file.h"
#include "util/path.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define NEW_FILE "peers.tmp"
#define LINE_MAX_BYTES (PEERID_TEXT_MAX + 42)

struct peer_entry *peer_list_find(const struct buf *list, const struct peerid *peer)
{
	size_t n;
	struct peer_entry *entries = peer_list(list, &n);

	for (size_t i = 0; i < n; i++)
		if (peerid_equal(&entries[i].peer, peer))
			return &entries[i];
	return NULL;
}

void peer_list_remove(struct buf *list, struct peer_entry *entry)
{
	list->len -= sizeof(*entry);
	memmove(entry, entry + 1, (size_t)(list->data + list->len - (uint8_t *)entry));
}

void peer_list_put(struct buf *list, const struct peer_entry *entry)
{
	struct peer_entry *old = peer_list_find(list, &entry->peer);

	if (!old && list->len == list->max)
		old = (void *)list->data;
	if (old)
		peer_list_remove(list, old);
	buf_append(list, entry, sizeof(*entry));
}

/* Each line has the form "PEER NUMBER TIME". The time may be missing. */
static bool take_line(void *list, const char *line)
{
	const size_t n = strcspn(line, " ");
	char *end;
	struct peer_entry entry = { .number = strtoll(line + n, &end, 10) };

	entry.time_s = strtoll(end, NULL, 10);
	if (peerid_parse(line, n, &entry.peer, NULL) < 0)
		return false;
	buf_append(list, &entry, sizeof(entry));
	return true;
}

static int read_list(struct state_folder folder, const char *file, struct buf *ret)
{
	const size_t max = ret->max / sizeof(struct peer_entry) * LINE_MAX_BYTES;

	return state_file_read_lines(folder, file, max, take_line, ret);
}

int peer_list_read(const char *data_folder, const char *file, struct buf *ret)
{
	return read_list((struct state_folder){ .path = data_folder, .is_read_only = true }, file,
			 ret);
}

int peer_list_load(const struct cluster *cluster, const char *file, struct buf *ret)
{
	return read_list(state_file_data_folder(cluster), file, ret);
}

static int replace_file(const char *folder, const char *file, const struct buf *text)
{
	const struct path new = path_in(folder, NEW_FILE);
	int fd = path_open_new(new.s, O_WRONLY, 0600), r;

	if (fd < 0)
		return fd;
	r = path_write_all(fd, text->data, text->len);
	if (close(fd) < 0 && r == 0)
		r = -errno;
	if (r == 0 && rename(new.s, path_in(folder, file).s) < 0)
		r = -errno;
	if (r < 0)
		unlink(new.s);
	return r;
}

void peer_list_save_text(const struct cluster *cluster, const char *file, const struct buf *text,
			 int status)
{
	int r = status < 0 ? status : replace_file(cluster->opt.data_folder, file, text);

	if (r < 0)
		log_warn("could not write %s/%s: %s", cluster->opt.data_folder, file, strerror(-r));
}

static int format_list(const struct buf *list, struct buf *text)
{
	size_t n;
	const struct peer_entry *entries = peer_list(list, &n);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = buf_printf(text, "%s %" PRId64 " %" PRId64 "\n",
			       peerid_text(&entries[i].peer).s, entries[i].number,
			       entries[i].time_s);
	return r;
}

void peer_list_save(const struct cluster *cluster, const char *file, const struct buf *list)
{
	struct buf text = BUF_INIT(0);

	peer_list_save_text(cluster, file, &text, format_list(list, &text));
	buf_deinit(&text);
}

int peer_list_save_durably(const struct cluster *cluster, const char *file, const struct buf *list)
{
	const struct path path = path_in(cluster->opt.data_folder, file);
	struct buf text = BUF_INIT(0);
	int r = format_list(list, &text);

	if (r == 0)
		r = path_write_atomic(path.s, text.data, text.len, 0600, NULL);
	if (r < 0)
		log_warn("could not write %s: %s", path.s, strerror(-r));
	buf_deinit(&text);
	return r;
}
