#include "cluster/usage/report.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "util/clock.h"
#include "util/disk_space.h"
#include "util/quote.h"
#include "util/rfc3339.h"

#define NUMBER "%13" PRIu64
#define WORD "%13s"

struct usage_report *usage_report_new(const char *data_folder)
{
	struct usage_report *report = calloc(1, sizeof(*report));

	if (!report)
		return NULL;
	report->refs = 1;
	report->all.folder = data_folder;
	return report;
}

struct usage_report *usage_report_ref(struct usage_report *report)
{
	if (report)
		atomic_fetch_add(&report->refs, 1);
	return report;
}

void usage_report_unref(struct usage_report *report)
{
	if (!report || atomic_fetch_sub(&report->refs, 1) > 1)
		return;
	spool_deinit(&report->all);
	free(report);
}

/* ---- the lines ---- */

static int write_head(const struct usage_report *report, struct buf *out)
{
	char time[RFC3339_LEN + 1] = "";

	rfc3339_format(report->time_ns / NS_PER_S, time);
	return buf_printf(
	    out,
	    "# Counted at %s, in bytes. Again: echo count > ipfs/space\n"
	    "# To give up what a folder has under EARLIER: echo NAME > ipfs/free\n"
	    "%s%s%s#%12s " WORD " " WORD " KIND   NAME\n",
	    time,
	    report->has_unstored ? "# Changes that were not stored yet are not counted; "
				   "see status/files.\n"
				 : "",
	    report->has_unreadable ? "# Some blocks are missing or damaged. Blocks below "
				     "them count as rest; see status/errors.\n"
				   : "",
	    report->has_opaque ? "# Some pins have blocks that are neither dag-pb, "
				 "dag-cbor nor raw. Blocks below them count as rest.\n"
			       : "",
	    "PRESENT", "EARLIER", "SIZE");
}

static int write_row(const struct usage_row *row, struct buf *out)
{
	int r = buf_printf(out, NUMBER " " NUMBER " " NUMBER " ", row->bytes.present,
			   row->bytes.earlier, row->size);

	if (r < 0)
		return r;
	if (cid_defined(&row->cid))
		r = buf_printf(out, "pin    %s%s", cid_text(&row->cid).s, row->name[0] ? " " : "");
	else
		r = buf_str(out, "folder ");
	if (r == 0)
		r = quote_append(out, row->name);
	return r < 0 ? r : buf_byte(out, '\n');
}

static int write_tail(const struct usage_report *report, struct buf *out)
{
	return buf_printf(
	    out, NUMBER " " NUMBER " " WORD " shared\n" NUMBER " " WORD " " WORD " rest\n",
	    report->shared.present, report->shared.earlier, "-", report->rest, "-", "-");
}

int usage_report_write(const struct usage_report *report, struct buf *out)
{
	int r = write_head(report, out);

	for (size_t i = 0; r == 0 && i < report->n_rows; i++)
		r = write_row(&report->rows[i], out);
	if (r == 0 && report->n_others > 0)
		r = buf_printf(
		    out, NUMBER " " NUMBER " " WORD " others %" PRIu64 " rows in ipfs/space.all\n",
		    report->others.present, report->others.earlier, "-", report->n_others);
	return r < 0 ? r : write_tail(report, out);
}

/* ---- the table with all rows ---- */

/* Users count when a disk is full. So the table never takes more than half of what is free. */
static int check_room(const struct spool *table, size_t n)
{
	struct disk_space disk;

	if (table->len / SPOOL_HEAP == (table->len + n) / SPOOL_HEAP ||
	    !disk_space_measure(table->folder, &disk))
		return 0;
	return disk.free > table->len + n ? 0 : -ENOSPC;
}

/* Appends and frees @lines, whose writing has had the result @r. A failure costs only the table. */
static void add_lines(struct usage_report *report, struct buf *lines, int r)
{
	if (r == 0)
		r = check_room(&report->all, lines->len);
	if (r == 0)
		r = spool_append(&report->all, lines->data, lines->len);
	buf_deinit(lines);
	if (r == 0)
		return;
	err_sys(&report->all_error, r, "the count could not store the list of all pins in %s",
		report->all.folder);
	spool_deinit(&report->all);
}

void usage_report_begin(struct usage_report *report)
{
	struct buf lines = BUF_INIT(0);

	add_lines(report, &lines, write_head(report, &lines));
}

void usage_report_add(struct usage_report *report, const struct usage_row *row)
{
	struct buf line = BUF_INIT(0);

	if (report->n_rows < USAGE_ROWS_MAX) {
		report->rows[report->n_rows++] = *row;
	} else {
		report->others.present += row->bytes.present;
		report->others.earlier += row->bytes.earlier;
		report->n_others++;
	}
	if (report->all_error.code == 0)
		add_lines(report, &line, write_row(row, &line));
}

void usage_report_end(struct usage_report *report)
{
	struct buf lines = BUF_INIT(0);

	if (report->all_error.code == 0)
		add_lines(report, &lines, write_tail(report, &lines));
	spool_seal(&report->all);
}
