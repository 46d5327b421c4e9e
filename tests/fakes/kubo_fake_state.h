/* The state of the fake Kubo, and of its calls. Only kubo_fake.c includes this header. */
#pragma once

#include "ipfs/kubo_swarm.h"
#include "tests/fakes/kubo_fake.h"
#include "util/list.h"

#define PINS_MAX 4096
#define WALKS_MAX 256

struct fake_pin {
	struct cid cid;
	enum kubo_pin_kind kind;
	bool mute, has;
	enum kubo_fake_health health;
};

struct kubo {
	uv_timer_t timer;
	struct list calls;
	struct fake_pin pins[PINS_MAX];
	size_t n_pins;
	bool away, closing, collects;
	struct kubo_repo repo;
	const char *path;
	struct {
		int status;
		const char *text;
		bool hold;
		unsigned calls;
	} of[KUBO_FAKE_NR];
	const struct peerid *peers;
	size_t n_peers;
	const struct cid *wanted;
	size_t n_wanted;
	uint64_t received; /* bytes from each node */
	uint64_t question; /* numbers commands since the last start */
	unsigned life;
	uint64_t commands, own; /* numbers of the next command and of calls by the tested code */
	struct {
		uint64_t id;
		char name[32], argument[CID_TEXT_MAX + 1];
	} told; /* commands of other users, until the next question */
	struct kubo_fake_walk walks[WALKS_MAX];
	unsigned n_walks;
	struct kubo_walk_state walk_state;
	size_t put_bytes, put_sum;
	struct cid put_last;
	void (*closed)(void *arg);
	void *closed_arg;
};

struct kubo_call {
	struct list link;
	struct kubo *k;
	enum kubo_fake_what what;
	struct cid cid;
	enum kubo_pin_kind kind; /* requested from pin/ls, or made by pin/add */
	bool cancelled, has_timed_out, is_local, is_paused;
	void *arg;
	union {
		kubo_done done;
		kubo_id_done id;
		kubo_repo_done repo;
		kubo_pin_kind_done kind;
		kubo_peers_done peers;
		kubo_commands_done commands;
		kubo_folders_done folders;
		kubo_path_done path;
		kubo_walk_done walk;
		kubo_bytes_done bytes;
		kubo_wanted_done wanted;
		kubo_data_done data;
	} fn;
	const uint8_t *data; /* the block */
	size_t n;
	kubo_pin_each each;
	kubo_gc_each gc_each;
	kubo_command_each command_each;
	kubo_progress progress;
	uint64_t id;
};
