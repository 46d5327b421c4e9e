#include "tests/sim/world/kubo/commands.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "tests/sim/world/kubo/wires.h"
#include "tests/sim/world/system/chance.h"
#include "tests/sim/world/system/network.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/system/scheduler.h"
#include "types/car.h"
#include "types/unixfs.h"

#define RETRY_TIME (250 * MILLISECOND) /* A stalled fetch is retried after this time. */
#define DIAL_POLL_TIME (50 * MILLISECOND)
#define FINISHED_LISTED 10
#define NO_SPACE "write blocks/.temp: no space left on device"
#define NOT_LOCAL "block was not found locally (offline)"
#define DIAL_FAILED "failed to dial: all dials failed"
#define UNREADABLE "protobuf: (PBNode) invalid wireType"
#define LOCK_TIME (100 * MILLISECOND) /* how often a call that waits for the lock tries it */

static int64_t transfer_time;

void commands_set_transfer_time(int64_t duration)
{
	transfer_time = duration;
}

/* ---- requests and responses ---- */

static bool has_option(const struct command *command, const char *option)
{
	return strstr(command->query, option) != NULL;
}

/* Returns the CID of an argument, which may be a path below /ipfs. */
static struct cid cid_argument(const struct command *command, unsigned index)
{
	const char *text = command->arguments[index];
	struct cid cid;

	need(text);
	if (strrchr(text, '/'))
		text = strrchr(text, '/') + 1;
	need(cid_parse(text, strlen(text), &cid, NULL) == 0);
	return cid;
}

static int append_text(const char *text, size_t n, void *output)
{
	return buf_append(output, text, n);
}

/* Sends one JSON value, and takes ownership of it. */
static int64_t reply(struct command *command, json_t *value)
{
	need(json_dump_callback(value, append_text, &command->output, JSON_COMPACT) == 0);
	need(buf_byte(&command->output, '\n') == 0);
	json_decref(value);
	return COMMAND_DONE;
}

static int64_t refuse(struct command *command, const char *message)
{
	buf_reset(&command->output);
	command->has_failed = true;
	return reply(command,
		     json_pack("{sssiss}", "Message", message, "Code", 0, "Type", "error"));
}

/* Gets the tree or the block @cid. Returns true when the node has it. Otherwise, *@ret_step is the
 * result for command_step. */
static bool obtain(struct command *command, const struct cid *cid, bool is_recursive,
		   int64_t *ret_step)
{
	if (has_option(command, "offline=true")) {
		if (node_walk(command->node, cid, is_recursive, NULL, NULL))
			return true;
		*ret_step = refuse(command, NOT_LOCAL);
		return false;
	}
	switch (node_fetch(command->node, cid, is_recursive)) {
	case FETCH_COMPLETE:
		return true;
	case FETCH_PROGRESS:
		*ret_step = 2 * network_delay();
		*ret_step += roll_between(DICE_SYSTEM, 0, transfer_time);
		break;
	case FETCH_STALLED:
		*ret_step = RETRY_TIME;
		break;
	case FETCH_NO_SPACE:
		*ret_step = refuse(command, NO_SPACE);
		break;
	case FETCH_UNREADABLE:
		*ret_step = refuse(command, UNREADABLE);
		break;
	}
	return false;
}

/* ---- the node ---- */

static int64_t show_id(struct command *command)
{
	const struct peerid_text id = peerid_text(&command->node->id);

	return reply(command, json_pack("{sssss[oo]}", "ID", id.s, "AgentVersion", "kubo/0.42.0",
					"Addresses",
					json_sprintf("/ip4/10.0.0.%u/tcp/4001/p2p/%s",
						     command->node->machine->index + 1, id.s),
					json_sprintf("/ip4/127.0.0.1/tcp/4001/p2p/%s", id.s)));
}

/* Answers `config` and diag/sys with the defaults. */
static int64_t show_defaults(struct command *command)
{
	return reply(command, json_pack("{s{}}", "Value"));
}

static int64_t show_repository(struct command *command)
{
	return reply(command, json_pack("{sIsIsi}", "RepoSize",
					(json_int_t)node_size(command->node), "StorageMax",
					(json_int_t)command->node->storage_max, "NumObjects", 0));
}

/* Kubo reports a hole at once, but then reads all other blocks before it gives up. */
static int64_t collect(struct command *command)
{
	struct node *node = command->node;

	if (!command->collection) {
		if (!node_begin_collection(node)) {
			reply(command,
			      json_pack("{so}", "Error",
					json_sprintf("could not retrieve links for %s: " NOT_LOCAL,
						     cid_text(&node->obstacle).s)));
			node_lock(node);
		}
		node->n_gc_calls++;
		command->collection = node->collection;
		command->collected = time_running() + node->collection_time;
	}
	if (node->collection != command->collection) /* The machine was mended. */
		return COMMAND_DONE;
	if (time_running() < command->collected)
		return SECOND;
	node_end_collection(node);
	if (node->may_sweep)
		return COMMAND_DONE;
	return reply(command,
		     json_pack("{ss}", "Error",
			       "garbage collection aborted: could not retrieve some links"));
}

static int64_t verify_repository(struct command *command)
{
	need(has_option(command, "drop=true"));
	node_verify(command->node);
	return reply(command, json_pack("{ss}", "Msg", "verify complete"));
}

/* A peer polls this list every few seconds, so the text is written without jansson's cost. The
 * start time only has to differ between two runs of the node. */
static int64_t list_commands(struct command *command)
{
	struct buf *output = &command->output;
	char separator = '[';

	list_each_entry (struct command, listed, &command->node->commands, item) {
		need(buf_printf(output,
				"%c{\"ID\":%" PRIu64
				",\"Active\":%s,\"Command\":\"%s\",\"StartTime\":\"%u\",\"Args\":[",
				separator, listed->number, listed->is_running ? "true" : "false",
				listed->name, command->node->run) == 0);
		for (unsigned i = 0; i < COMMAND_ARGUMENTS_MAX && listed->arguments[i]; i++)
			need(buf_printf(output, "%s\"%s\"", i ? "," : "", listed->arguments[i]) ==
			     0);
		need(buf_str(output, "]}") == 0);
		separator = ',';
	}
	need(buf_str(output, "]\n") == 0);
	return COMMAND_DONE;
}

/* ---- connections ---- */

static struct node *node_argument(const struct command *command)
{
	struct node *other = node_named_in(command->arguments[0]);

	need(other);
	return other;
}

/* Dials the loopback addresses among the arguments. */
static void dial_tunnels(const struct command *command, const struct node *other)
{
	static const char prefix[] = "127.0.0.1%2Ftcp%2F";

	for (const char *at = command->query; (at = strstr(at, prefix));) {
		at += strlen(prefix);
		wires_dial(command->node, other, (unsigned)strtoul(at, NULL, 10));
	}
}

/* Dials an ID that no node has. The error shows whether the address leads to a Kubo. */
static int64_t connect_stranger(struct command *command)
{
	const char *address = strstr(command->query, "%2F10.0.0.");
	const struct node *found =
	    address ? node_of(&machines[strtoul(address + strlen("%2F10.0.0."), NULL, 10) - 1])
		    : NULL;
	char message[128 + 2 * PEERID_TEXT_MAX];

	if (command->dialled)
		return refuse(command, DIAL_FAILED);
	command->dialled = time_running();
	dial_tunnels(command, NULL);
	if (!found || !node_can_connect(command->node, found))
		return NODE_DIAL_TIME;
	snprintf(message, sizeof(message),
		 DIAL_FAILED ": peer id mismatch: expected %s, but remote key matches %s",
		 strrchr(command->arguments[0], '%') + strlen("%2F"), peerid_text(&found->id).s);
	return refuse(command, message);
}

/* A direct dial is faster than one through a tunnel. One that a router drops ends by a timeout. */
static int64_t connect_node(struct command *command)
{
	struct node *node = command->node;
	const struct node *other = node_named_in(command->arguments[0]);

	if (!other)
		return connect_stranger(command);
	if (node_is_connected(node, other) || (!command->dialled && node_connect(node, other)))
		return reply(command, json_pack("{s[]}", "Strings"));
	if (!command->dialled) {
		command->dialled = time_running();
		dial_tunnels(command, other);
	}
	if (wires_is_dialling(node, other))
		return DIAL_POLL_TIME;
	if (!node_may_dial(node, other) && time_running() < command->dialled + NODE_DIAL_TIME)
		return command->dialled + NODE_DIAL_TIME - time_running();
	return refuse(command, DIAL_FAILED);
}

static int64_t disconnect_node(struct command *command)
{
	node_disconnect(command->node, node_argument(command));
	return reply(command, json_pack("{s[]}", "Strings"));
}

static int64_t list_listeners(struct command *command)
{
	return reply(command, json_pack("{s[s]}", "Strings", "/ip4/127.0.0.1/tcp/4001"));
}

static int64_t list_nodes(struct command *command)
{
	json_t *peers = json_array();

	each_machine (machine)
		if (node_is_connected(command->node, node_of(machine)))
			json_array_append_new(
			    peers, json_pack("{ss}", "Peer", peerid_text(&node_of(machine)->id).s));
	return reply(command, json_pack("{so}", "Peers", peers));
}

/* Answers `ping` and bitswap/ledger. Bitswap here misses no connection, so each counts as used. */
static int64_t show_connection(struct command *command)
{
	const bool is_connected = node_is_connected(command->node, node_argument(command));

	wires_ping(command->node, node_argument(command));
	return reply(command, json_pack("{sbsi}", "Success", is_connected, "Recv", is_connected));
}

/* Answers stats/bw. No bytes are counted, so a pin that waits long causes a new connection. */
static int64_t show_bandwidth(struct command *command)
{
	return reply(command, json_pack("{si}", "TotalIn", 0));
}

/* Answers bitswap/wantlist with an empty list, because Bitswap here loses no request. */
static int64_t list_wanted(struct command *command)
{
	return reply(command, json_pack("{sn}", "Keys"));
}

/* ---- pins ---- */

static void count_block(void *count, const struct cid *cid, const struct buf *bytes)
{
	++*(json_int_t *)count;
}

static int64_t fetch_and_pin(struct command *command, const struct cid *cid, bool is_recursive)
{
	struct node_pin *old = node_find_pin(command->node, cid);
	json_int_t n_blocks = 0;
	int64_t step;

	/* Kubo removes an existing pin first, so a failure loses it. */
	if (!cid_defined(&command->pinning) && is_recursive && old && old->is_recursive)
		node_unpin(old);
	cid_copy(&command->pinning, cid);
	if (obtain(command, cid, is_recursive, &step)) {
		node_pin(command->node, cid, is_recursive);
		return reply(command, json_pack("{s[s]}", "Pins", cid_text(cid).s));
	}
	if (step != COMMAND_DONE && has_option(command, "progress=true")) {
		node_walk(command->node, cid, is_recursive, count_block, &n_blocks);
		reply(command, json_pack("{sI}", "Progress", n_blocks));
	}
	return step;
}

static int64_t add_pin(struct command *command)
{
	const struct cid cid = cid_argument(command, 0);

	return fetch_and_pin(command, &cid, has_option(command, "recursive=true"));
}

/* A peer calls pin/update only to wait for the lock of the pins. */
static int64_t probe_lock(struct command *command)
{
	return refuse(command, "'from' cid was not recursively pinned already");
}

static int64_t remove_pin(struct command *command)
{
	const struct cid cid = cid_argument(command, 0);
	struct node_pin *pin = node_find_pin(command->node, &cid);

	if (!pin)
		return refuse(command, "not pinned or pinned indirectly");
	node_unpin(pin);
	return reply(command, json_pack("{s[s]}", "Pins", cid_text(&cid).s));
}

static int64_t list_pins(struct command *command)
{
	const bool is_recursive = has_option(command, "type=recursive");
	const char *type = is_recursive ? "recursive" : "direct";
	const struct node_pin *pin;
	struct cid cid;

	if (!command->arguments[0]) {
		list_each_entry (struct node_pin, listed, &command->node->repository.pins, item)
			if (listed->is_recursive == is_recursive)
				reply(command, json_pack("{ssss}", "Cid", cid_text(&listed->cid).s,
							 "Type", type));
		return COMMAND_DONE;
	}
	cid = cid_argument(command, 0);
	pin = node_find_pin(command->node, &cid);
	if (!pin || pin->is_recursive != is_recursive)
		return refuse(command, "the path is not pinned");
	return reply(command, json_pack("{s{s{ss}}}", "Keys", cid_text(&cid).s, "Type", type));
}

/* ---- blocks ---- */

static int64_t get_block(struct command *command)
{
	const struct cid cid = cid_argument(command, 0);
	const struct buf *bytes;
	int64_t step;

	if (!obtain(command, &cid, false, &step))
		return step;
	bytes = node_block(command->node, &cid);
	need(buf_append(&command->output, bytes->data, bytes->len) == 0);
	return COMMAND_DONE;
}

/* Gets the blocks to which a folder links. The peer does not use the list that Kubo returns. */
static int64_t get_linked_blocks(struct command *command)
{
	const struct cid cid = cid_argument(command, 0);
	const struct buf *bytes = node_block(command->node, &cid);
	int64_t step = COMMAND_DONE, longest = COMMAND_DONE;
	struct unixfs_entry link;
	struct unixfs folder;
	struct cid child;

	if (!bytes || unixfs_decode(&cid, bytes->data, bytes->len, &folder) < 0)
		return refuse(command, NOT_LOCAL);
	while (unixfs_next(&folder.entries, &link) == 1) {
		need(cid_from_bytes(link.cid, link.cid_len, &child, NULL) == 0);
		if (obtain(command, &child, false, &step))
			continue;
		if (command->has_failed)
			return COMMAND_DONE;
		longest = step > longest ? step : longest;
	}
	return longest;
}

static int64_t describe_block(struct command *command)
{
	const struct cid cid = cid_argument(command, 0);
	int64_t step;

	if (!obtain(command, &cid, false, &step))
		return step;
	return reply(command, json_pack("{ss}", "Key", cid_text(&cid).s));
}

/* Stores a block. Its pin does not look at the blocks below it. */
static int64_t put_block(struct command *command)
{
	const struct buf *bytes = &command->upload;
	const char *codec = strstr(command->query, "cid-codec=");
	struct cid cid;

	cid_of_block(codec ? strtoull(strchr(codec, '=') + 1, NULL, 10) : CODEC_DAG_PB,
		     bytes->len > 0 ? bytes->data : (const uint8_t *)"", bytes->len, &cid);
	if (!node_store(command->node, &cid, bytes->data, bytes->len))
		return refuse(command, NO_SPACE);
	if (has_option(command, "pin=true"))
		node_pin(command->node, &cid, true);
	return reply(command, json_pack("{ss}", "Key", cid_text(&cid).s));
}

static void export_block(void *output, const struct cid *cid, const struct buf *bytes)
{
	need(car_put_block(output, cid, bytes->data, bytes->len) == 0);
}

static int64_t export_tree(struct command *command)
{
	const struct cid cid = cid_argument(command, 0);

	need(car_put_head(&command->output, &cid) == 0);
	if (!node_walk(command->node, &cid, true, export_block, &command->output))
		return refuse(command, NOT_LOCAL);
	return COMMAND_DONE;
}

/* Returns a cursor over the first file of the multipart form @form, whose first line is the
 * boundary. */
static struct pb_reader first_file(const struct buf *form)
{
	const uint8_t *end = form->data + form->len;
	const uint8_t *line_end = memchr(form->data, '\r', form->len);
	const uint8_t *start = memmem(form->data, form->len, "\r\n\r\n", 4), *next_boundary;

	need(line_end && start);
	start += 4;
	next_boundary =
	    memmem(start, (size_t)(end - start), form->data, (size_t)(line_end - form->data));
	need(next_boundary);
	return pb_reader_of(start, (size_t)(next_boundary - strlen("\r\n") - start));
}

/* content/upload.c sends all blocks in one file. A root to pin is its last block. */
static int64_t import_blocks(struct command *command)
{
	struct pb_reader car = first_file(&command->upload);
	struct cid root = { .len = 0 };
	struct car_block block;

	while (car_next(&car, &block) == 1) {
		if (!node_store(command->node, &block.cid, block.p, block.n))
			return refuse(command, NO_SPACE);
		cid_copy(&root, &block.cid);
	}
	if (has_option(command, "pin-roots=false"))
		return COMMAND_DONE;
	if (!node_walk(command->node, &root, true, NULL, NULL))
		return refuse(command, NOT_LOCAL);
	node_pin(command->node, &root, true);
	return reply(command, json_pack("{s{s{ss}}}", "Root", "Cid", "/", cid_text(&root).s));
}

/* A peer sends an empty file only to wait for the end of a collection. */
static int64_t import_file(struct command *command)
{
	return command->upload.len > 0 ? import_blocks(command) : refuse(command, "EOF");
}

/* ---- the life of a command ---- */

static const struct {
	const char *name;
	int64_t (*step)(struct command *command);
} handlers[] = {
	{ "bitswap/ledger", show_connection },
	{ "bitswap/wantlist", list_wanted },
	{ "block/get", get_block },
	{ "block/put", put_block },
	{ "block/stat", describe_block },
	{ "config", show_defaults },
	{ "dag/export", export_tree },
	{ "dag/import", import_file },
	{ "diag/cmds", list_commands },
	{ "diag/sys", show_defaults },
	{ "id", show_id },
	{ "pin/add", add_pin },
	{ "pin/ls", list_pins },
	{ "pin/rm", remove_pin },
	{ "pin/update", probe_lock },
	{ "ping", show_connection },
	{ "refs", get_linked_blocks },
	{ "repo/gc", collect },
	{ "repo/stat", show_repository },
	{ "repo/verify", verify_repository },
	{ "stats/bw", show_bandwidth },
	{ "swarm/addrs/listen", list_listeners },
	{ "swarm/connect", connect_node },
	{ "swarm/disconnect", disconnect_node },
	{ "swarm/peers", list_nodes },
};

/* Returns whether the command has yet to take the lock that a garbage collection holds. */
static bool needs_lock(const struct command *command)
{
	if (strcmp(command->name, "block/put") == 0)
		return has_option(command, "pin=true");
	if (strcmp(command->name, "dag/import") == 0)
		return has_option(command, "pin-roots=true");
	if (strcmp(command->name, "pin/add") == 0)
		return !cid_defined(&command->pinning);
	return strcmp(command->name, "pin/rm") == 0 || strcmp(command->name, "pin/update") == 0 ||
	       (strcmp(command->name, "repo/gc") == 0 && !command->collection);
}

int64_t command_step(struct command *command)
{
	if (command->is_done)
		return COMMAND_DONE;
	if (command->node->collection && needs_lock(command))
		return LOCK_TIME;
	for (size_t i = 0; i < ARRAY_LEN(handlers); i++)
		if (strcmp(handlers[i].name, command->name) == 0)
			return handlers[i].step(command);
	need_failed(command->name, __FILE__, __LINE__);
}

void command_note_upload(struct command *command)
{
	static const char end[] = "--\r\n";
	const struct buf *form = &command->upload;

	if (strcmp(command->name, "dag/import") == 0 && form->len >= strlen(end) &&
	    memcmp(form->data + form->len - strlen(end), end, strlen(end)) == 0)
		command->is_done = command_step(command) == COMMAND_DONE;
}

/* The arguments stay percent-encoded, which changes no CID and no peer ID. */
struct command *command_begin(struct node *node, const char *url)
{
	static const char prefix[] = "/api/v0/";
	struct command *command = allocate(sizeof(*command));
	const char *path = strstr(url, prefix), *argument;
	char *query;

	need(path && (command->name = strdup(path + strlen(prefix))));
	query = strchr(command->name, '?');
	if (query)
		*query++ = '\0';
	argument = command->query = query ? query : "";
	for (unsigned i = 0; i < COMMAND_ARGUMENTS_MAX && (argument = strstr(argument, "arg="));
	     i++) {
		argument += strlen("arg=");
		need(command->arguments[i] = strndup(argument, strcspn(argument, "&")));
	}
	command->node = node;
	command->is_running = true;
	list_init(&command->item);
	if (node->run) {
		command->number = node->n_commands++;
		list_add_tail(&node->commands, &command->item);
	}
	return command;
}

static void free_command(struct command *command)
{
	list_del(&command->item);
	for (unsigned i = 0; i < COMMAND_ARGUMENTS_MAX; i++)
		free(command->arguments[i]);
	free(command->name);
	free(command);
}

void command_cancel(struct command *command)
{
	command->is_running = false;
	if (command->node->collection == command->collection)
		command->node->collection = 0;
}

void command_end(struct command *command)
{
	const struct node *node = command->node;

	command_cancel(command);
	buf_deinit(&command->upload);
	buf_deinit(&command->output);
	if (list_empty(&command->item))
		free_command(command);
	list_each_entry_safe (struct command, listed, &node->commands, item)
		if (!listed->is_running && listed->number + FINISHED_LISTED < node->n_commands)
			free_command(listed);
}
