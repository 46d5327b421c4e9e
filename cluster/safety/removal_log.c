#include "cluster/safety/removal_log.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/context/request.h"
#include "cluster/journal/journal.h"
#include "store/pinset.h"
#include "types/cid_set.h"
#include "util/clock.h"
#include "util/rfc3339.h"
#include "util/spool.h"

#define LOG_AREA "cluster"
#include "util/log.h"

#define RECENT_S 3600            /* the age up to which a removal is recent */
#define BURST_GAP_S 60           /* as for the mass-removal limit */
#define PIECE_BYTES (256u << 10) /* bytes of the log that are read at once */
#define AUTHOR_MAX 256

#define USE_THE_DUMP                                                                               \
	"add the pins of a dump in backups/, see docs/pins.md#restore-without-removing-pins"

struct removal_log {
	struct journal *journal; /* lines of the form TIME, tab, AUTHOR, tab, PIN */
	size_t certain_bytes;    /* the latest lines of this size outlive each rotation */
	_Atomic int64_t lost_s;  /* when a removal could last not be recorded, or 0 */
};

int removal_log_open(const char *folder, size_t file_bytes, unsigned days, struct removal_log **ret,
		     struct err *e)
{
	struct removal_log *log = calloc(1, sizeof(*log));
	int r;

	if (!log)
		return err_sys(e, -ENOMEM, "could not open the log of removed pins");
	/* A full file can be one line shorter than its limit. */
	log->certain_bytes = file_bytes - file_bytes / 16;
	r = journal_open(folder, "removed", file_bytes, days, NULL, &log->journal, e);
	if (r < 0) {
		free(log);
		return r;
	}
	*ret = log;
	return 0;
}

void removal_log_close(struct removal_log *log)
{
	if (log)
		journal_close(log->journal);
	free(log);
}

uint64_t removal_log_position(struct removal_log *log)
{
	uint64_t start, end;
	int64_t mtime_ns;

	journal_range(log->journal, &start, &end, &mtime_ns); /* writes the buffered lines */
	return end;
}

/* ---- writing ---- */

/* The text becomes part of a comment, which must not look like the row of a table. */
static void describe_author(const struct cluster_who *who, char out[AUTHOR_MAX])
{
	if (who->peer.len > 0)
		snprintf(out, AUTHOR_MAX, "peer %.100s", peerid_text(&who->peer).s);
	else if (who->address[0])
		snprintf(out, AUTHOR_MAX, "%s (HTTP from %s)",
			 who->user[0] ? who->user : "a client", who->address);
	else
		snprintf(out, AUTHOR_MAX, "%s (uid %u pid %d)",
			 who->program[0] ? who->program : "a program", who->uid, who->pid);
	for (char *c = out; *c; c++)
		if (!isalnum((unsigned char)*c) && !strchr(" ()[].:@/_-", *c))
			*c = '_';
}

void removal_log_add(struct removal_log *log, const struct cluster_who *who, const void *pins,
		     size_t n)
{
	const char *pin = pins, *end = pin + n, *next;
	const int64_t now = clock_now_s();
	uint64_t expected = removal_log_position(log);
	struct buf line = BUF_INIT(0);
	char author[AUTHOR_MAX];
	int r = 0;

	describe_author(who, author);
	for (; r == 0 && pin < end; pin = next + 1) {
		next = memchr(pin, '\n', (size_t)(end - pin));
		buf_reset(&line);
		r = buf_printf(&line, "%" PRId64 "\t%s\t%.*s", now, author, (int)(next - pin), pin);
		if (r == 0)
			r = journal_append(log->journal, (const char *)line.data, line.len);
		expected += line.len + 1;
	}
	buf_deinit(&line);
	if (r == 0 && removal_log_position(log) >= expected)
		return;
	if (now - atomic_exchange(&log->lost_s, now) >= BURST_GAP_S)
		log_warn("could not record removed pins for state/removed: check that the disk "
			 "with the data folder works, and is not full");
}

/* ---- the list ---- */

/* One line of the log. The texts point into it. */
struct removal {
	int64_t time_s;
	struct pin_text author, pin;
};

/* A list in progress. It reads the log from the end. */
struct listing {
	const struct removal_log *log;
	const struct store_txn *txn;
	bool all;
	int64_t now_s;
	struct spool *out;

	uint64_t bytes;          /* the size of the lines that the list covers so far */
	int64_t oldest_s;        /* the time of the oldest one, if @bytes is not 0 */
	struct cid_set seen;     /* their CIDs */
	char author[AUTHOR_MAX]; /* the author in the last comment */
	int64_t listed_s;        /* the time of the last pin in the list */
	struct pin pin;
	struct buf text;
};

static bool parse_line(const char *line, size_t n, struct removal *ret)
{
	const char *end = line + n, *first = memchr(line, '\t', n);
	const char *second = first ? memchr(first + 1, '\t', (size_t)(end - first - 1)) : NULL;

	if (!second || first == line || second - first > AUTHOR_MAX)
		return false;
	ret->time_s = 0;
	for (const char *digit = line; digit < first; digit++) {
		if (!isdigit((unsigned char)*digit))
			return false;
		ret->time_s = 10 * ret->time_s + (*digit - '0');
		if (ret->time_s > RFC3339_MAX)
			return false;
	}
	ret->author = (struct pin_text){ first + 1, (size_t)(second - first - 1) };
	ret->pin = (struct pin_text){ second + 1, (size_t)(end - second - 1) };
	return true;
}

/* Extends the list to a line of @n bytes from the time @time_s. Returns 1, 0 if the list ends
 * before that line, or -EFBIG. */
static int extend(struct listing *listing, int64_t time_s, size_t n, struct err *e)
{
	const bool is_same_burst = listing->bytes > 0 && listing->oldest_s - time_s < BURST_GAP_S;
	const int64_t age_s = listing->now_s - time_s;

	if (listing->all)
		return 1;
	if (age_s > RECENT_S && !is_same_burst)
		return 0;
	listing->bytes += n;
	listing->oldest_s = time_s;
	if (age_s > 2 * RECENT_S)
		return err_set(e, -EFBIG,
			       "pins were removed for over an hour without a pause, so the start "
			       "of the mistake is unknown: copy state/removed.all, delete the "
			       "lines of the pins that are to stay removed, and copy it to batch");
	if (listing->bytes > listing->log->certain_bytes)
		return err_set(e, -EFBIG,
			       "too many pins were removed for this list: " USE_THE_DUMP);
	return 1;
}

/* Returns 1 if listing->pin is to come back, and otherwise 0 or -errno. Only the latest removal of
 * a CID counts. */
static int is_missing(struct listing *listing)
{
	const struct pin *pin = &listing->pin;
	struct pin_row row;
	int r = cid_set_add(&listing->seen, &pin->cid);

	if (r != 0)
		return r < 0 ? r : 0;
	if (pin->expire_at != PIN_TIME_UNSET && pin->expire_at <= listing->now_s)
		return 0;
	r = pinset_find(listing->txn, &pin->cid, &row);
	return r == -ENOENT ? 1 : r;
}

/* Begins a new group with a comment, if the author has changed or has paused. */
static int add_comment(struct listing *listing, const struct removal *removal)
{
	const struct pin_text *author = &removal->author;
	const bool is_same_group = listing->listed_s - removal->time_s < BURST_GAP_S &&
				   strlen(listing->author) == author->n &&
				   memcmp(listing->author, author->p, author->n) == 0;
	char time[RFC3339_LEN];
	int r;

	listing->listed_s = removal->time_s;
	if (is_same_group)
		return 0;
	snprintf(listing->author, sizeof(listing->author), "%.*s", (int)author->n, author->p);
	r = rfc3339_format(removal->time_s, time);
	if (r < 0)
		return r;
	return buf_printf(&listing->text, "# %.*s removed by %s\n", RFC3339_LEN, time,
			  listing->author);
}

static int add_pin(struct listing *listing, const struct removal *removal)
{
	int r;

	buf_reset(&listing->text);
	r = add_comment(listing, removal);
	if (r < 0)
		return r;
	r = buf_printf(&listing->text, "?%s %.*s\n", cid_text(&listing->pin.cid).s,
		       (int)removal->pin.n, removal->pin.p);
	return r < 0 ? r : spool_append(listing->out, listing->text.data, listing->text.len);
}

/* Decodes the pin of @removal into @ret. Returns 0, -ENOMEM, or another error for a damaged pin. */
static int decode_pin(const struct removal *removal, struct pin *ret)
{
	struct pin_json_keys keys;
	enum pin_mode mode;
	int r = 0;

	if (!pin_json_decode_canonical(removal->pin.p, removal->pin.n, ret))
		r = pin_json_decode(removal->pin.p, removal->pin.n, ret, &mode, &keys, NULL);
	return r == 0 && !cid_defined(&ret->cid) ? -EINVAL : r;
}

static int add_damaged(struct listing *listing)
{
	static const char comment[] = "# A pin is missing here, because its line is damaged.\n";
	const int r = spool_append(listing->out, comment, strlen(comment));

	return r < 0 ? r : 1;
}

/* Returns 1 if the list continues with the line before this one, and otherwise 0 or -errno. */
static int take_line(struct listing *listing, const char *line, size_t n, struct err *e)
{
	struct removal removal;
	int r;

	if (!parse_line(line, n, &removal))
		return add_damaged(listing);
	r = extend(listing, removal.time_s, n + 1, e);
	if (r <= 0)
		return r;
	r = decode_pin(&removal, &listing->pin);
	if (r < 0)
		return r == -ENOMEM ? r : add_damaged(listing);
	r = is_missing(listing);
	if (r == 1)
		r = add_pin(listing, &removal);
	return r < 0 ? r : 1;
}

/* Passes the lines of the log to take_line, the last one first. */
static int read_backwards(struct listing *listing, struct journal *journal, struct err *e)
{
	struct buf piece = BUF_INIT(0);
	size_t want = PIECE_BYTES;
	uint64_t start, end;
	int64_t mtime_ns;
	int r = 1;

	journal_range(journal, &start, &end, &mtime_ns);
	while (r == 1 && end > start) {
		const size_t n = end - start < want ? (size_t)(end - start) : want;
		const bool is_first = n == end - start;
		ssize_t got = buf_reserve(&piece, n);
		const char *text = (const char *)piece.data;
		size_t left = n;

		if (got == 0)
			got = journal_read(journal, start, end - start - n, piece.data, n);
		if (got != (ssize_t)n) /* With ESTALE, a rotation has happened meanwhile. */
			r = got < 0 && got != -ESTALE ? (int)got : -EIO;
		while (r == 1 && left > 0) {
			const char *newline = memrchr(text, '\n', left - 1);
			const size_t from = newline ? (size_t)(newline - text) + 1 : 0;

			if (!newline && !is_first)
				break;
			r = take_line(listing, text + from, left - from - 1, e);
			left = from;
		}
		want = left == n ? 2 * want : PIECE_BYTES; /* A line can be longer than a piece. */
		end -= n - left;
	}
	buf_deinit(&piece);
	return r < 0 ? r : 0;
}

int removal_log_list(struct removal_log *log, const struct store_txn *txn, bool all,
		     struct spool *out, struct err *e)
{
	struct listing listing = {
		.log = log, .txn = txn, .all = all, .now_s = clock_now_s(), .out = out
	};
	const int64_t lost_s = atomic_load(&log->lost_s);
	int r;

	cid_set_init(&listing.seen);
	pin_init(&listing.pin);
	r = read_backwards(&listing, log->journal, e);
	buf_deinit(&listing.text);
	pin_deinit(&listing.pin);
	cid_set_deinit(&listing.seen);
	if (r < 0)
		return e->code ? r : err_sys(e, r, "could not list the removed pins");
	if (!all && lost_s != 0 && extend(&listing, lost_s, 0, NULL) != 0)
		return err_set(e, -ENODATA,
			       "some removed pins could not be recorded, as on a full disk: use "
			       "state/removed.all, which has the others, or " USE_THE_DUMP);
	return 0;
}
