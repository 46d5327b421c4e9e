#include "tests/sim/world/details.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cluster/journal/journal.h"
#include "tests/sim/world/copies.h"
#include "tests/sim/world/kubo/node.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"
#include "util/log.h"

#define LINE_BYTES 1024
#define CID_END_LENGTH 8 /* as in the suffix of a name */

static bool are_shown;

void details_show(void)
{
	are_shown = true;
}

static const char *end_of(const char *cid)
{
	return cid + strlen(cid) - CID_END_LENGTH;
}

static void tell_if_bad(void *machine, const struct cid *cid, const struct buf *bytes)
{
	const struct node *node = node_of(machine);
	const struct block_copy *copy = node_copy(node, cid);

	if (copy->state != BLOCK_INTACT)
		tell("    [%s]   its %s %s is %s%s", node->machine->name,
		     cid_codec(cid) == CODEC_RAW ? "raw link" : "block", end_of(cid_text(cid).s),
		     copies_state_text(copy->state), copy->stored ? "" : ", and was never here");
}

void details_of_kubos(void)
{
	if (!are_shown)
		return;
	each_machine (machine) {
		list_each_entry (struct node_pin, pin, &node_of(machine)->repository.pins, item) {
			tell("    [%s] Kubo pins %s%s", machine->name,
			     cid_codec(&pin->cid) == CODEC_DAG_CBOR ? "the frame " : "",
			     end_of(cid_text(&pin->cid).s));
			blocks_visit_tree(&pin->cid, tell_if_bad, machine);
		}
	}
}

__attribute__((format(printf, 3, 4)))
WRAP("log_write",
     void wrapped_log_write(enum log_level level, const char *area, const char *format, ...))
{
	char line[LINE_BYTES];
	va_list values;

	if (!are_shown || !log_enabled(level))
		return;
	va_start(values, format);
	vsnprintf(line, sizeof(line), format, values);
	va_end(values);
	tell("    [%s] %s", fiber_machine() ? fiber_machine()->name : area, line);
}

/* Tells a line of the audit log if it is about one pin. */
static void tell_pin(json_t *line)
{
	const char *operation, *cid, *name = "", *author = "nobody", *end = "present";
	json_t *pin;

	if (json_unpack(line, "{s:s,s:s,s:o}", "op", &operation, "cid", &cid, "after", &pin) < 0)
		return;
	json_unpack(pin, "{s:s,s:{s?s,s?s}}", "name", &name, "metadata", "pinfs.host", &author,
		    "pinfs.end", &end);
	if (json_is_null(pin))
		tell("    [%s] %s: %s is unpinned", fiber_machine()->name, operation, end_of(cid));
	else
		tell("    [%s] %s: %s~%s by %s is %s", fiber_machine()->name, operation, name,
		     end_of(cid), author, end);
}

ORIGINAL("journal_append",
	 int original_append(struct journal *journal, const char *line, size_t n));

WRAP("journal_append", int wrapped_append(struct journal *journal, const char *line, size_t n))
{
	json_t *parsed = are_shown ? json_loadb(line, n, 0, NULL) : NULL;

	tell_pin(parsed);
	json_decref(parsed);
	return original_append(journal, line, n);
}
