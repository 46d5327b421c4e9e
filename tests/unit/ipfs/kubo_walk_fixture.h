/*
 * A client with fake requests, and a real folder of block files, for the tests of kubo_walk. The
 * other nodes have each block of tree_fixture.h that is not marked as bad. Include after cmocka.h.
 */
#pragma once

#include <errno.h>

#include "ipfs/kubo_call.h"
#include "ipfs/kubo_damage.h"
#include "ipfs/kubo_disk.h"
#include "ipfs/walk/kubo_walk.h"
#include "tests/fakes/requests_fake.h"
#include "tests/lib/folder.h"
#include "tests/unit/ipfs/tree_fixture.h"

#define PATIENCE_MS 60000
#define FILES 1000

static uv_loop_t loop;
static struct kubo *kubo;
static bool is_closing, is_closed;
static struct path repository;
static bool has_files; /* The walks can read the repository. */
static int local_error, remote_error;

/* ---- Kubo ---- */

static inline struct path file_of(const struct node *node)
{
	return tree_path(&repository, node);
}

static inline void write_file(const struct node *node, const void *data, size_t n)
{
	FILE *file = has_files ? fopen(file_of(node).s, "we") : NULL;

	assert_true(!has_files || file);
	if (!file)
		return;
	assert_int_equal(n, fwrite(data, 1, n, file));
	assert_int_equal(0, fclose(file));
}

static inline void store(struct node *node)
{
	node->local = LOCAL_INTACT;
	write_file(node, node->data, node->n);
}

static inline struct node *stored(struct node *root)
{
	if (root->local == LOCAL_NONE)
		store(root);
	for (size_t i = 0; i < root->n_children; i++)
		stored(root->children[i]);
	return root;
}

static inline void damage(struct node *node, const char *bytes)
{
	node->local = LOCAL_WRONG;
	write_file(node, bytes, strlen(bytes));
}

static inline void lose(struct node *node)
{
	node->local = LOCAL_NONE;
	if (has_files)
		assert_int_equal(0, unlink(file_of(node).s));
}

static inline int serve(enum request_kind kind, const struct cid *cid, bool is_local,
			struct buf *data)
{
	struct node *node = tree_find(cid);

	node->n_reads++;
	if (is_local && local_error < 0)
		return local_error;
	if (!is_local && remote_error < 0)
		return remote_error;
	if (has_files && access(file_of(node).s, F_OK) < 0)
		node->local = LOCAL_NONE;
	if (node->local == LOCAL_NONE && kind != REQUEST_PUT) {
		if (is_local)
			return -ENOENT;
		if (node->is_bad || node->n == 0)
			return -ETIMEDOUT;
	}
	if (node->local == LOCAL_NONE)
		store(node);
	if (kind == REQUEST_CBOR)
		return node->as_cbor ? buf_append(data, node->as_cbor->data, node->as_cbor->n)
				     : -EREMOTEIO;
	if (kind != REQUEST_GET)
		return 0;
	if (node->local == LOCAL_WRONG)
		return kubo_damage_check(cid, "wrong", 5, NULL);
	assert_int_equal(0, buf_append(data, node->data, node->n));
	return kubo_damage_check(cid, node->data, node->n, NULL);
}

static inline void wants_whole(const struct node *node)
{
	uint8_t *data;
	size_t n;

	assert_int_equal(LOCAL_INTACT, node->local);
	if (has_files) {
		assert_int_equal(0, kubo_disk_read(&repository, &node->cid, &data, &n, NULL));
		free(data);
	}
	for (size_t i = 0; i < node->n_children; i++)
		wants_whole(node->children[i]);
}

/* ---- the client ---- */

static inline void open_client(void)
{
	kubo = requests_fake_client(&loop);
	is_closing = is_closed = false;
}

static inline void on_closed(void *arg)
{
	assert_false(is_closed);
	is_closed = true;
}

static inline void close_client(void)
{
	is_closing = true;
	kubo_close(kubo, on_closed, NULL);
}

static inline int setup_rpc(void **state)
{
	setenv("UV_THREADPOOL_SIZE", "1", 1); /* So jobs end in the order of their starts. */
	assert_int_equal(0, folder_make(state));
	assert_int_equal(0, kubo_global_init());
	assert_int_equal(0, uv_loop_init(&loop));
	repository = path_in(*state, ".");
	requests_fake = (struct requests_fake){ .serve = serve, .now_ms = 1000000 };
	memset(kubo_damage_list(), 0, sizeof(struct kubo_damage_list));
	has_files = false;
	local_error = remote_error = 0;
	open_client();
	return 0;
}

static inline int setup_foreign(void **state)
{
	setup_rpc(state);
	has_files = true;
	return 0;
}

static inline int setup_own(void **state)
{
	setup_foreign(state);
	folder_put(*state, "created-by-pinfs", "");
	return 0;
}

static inline int teardown(void **state)
{
	if (!is_closing) {
		assert_int_equal(0, kubo->n_jobs + kubo->n_remote_requests);
		close_client();
	}
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_true(is_closed);
	assert_int_equal(0, requests_fake.n_running);
	assert_int_equal(0, uv_loop_close(&loop));
	kubo_global_cleanup();
	tree_forget(state);
	return folder_remove(state);
}

/* ---- walks ---- */

struct got {
	struct kubo_call *call;
	unsigned n_done, n_reports;
	int status;
	struct err error;
	struct kubo_walk_result result; /* Only its numbers are kept, unless @keeps is set. */
	bool keeps;
	struct kubo_progress_report report;
	int64_t started_ms, took_ms;
	void (*on_done)(struct got *got);
	void (*on_report)(struct got *got);
};

static inline void on_done(void *arg, int status, struct kubo_walk_result *result,
			   const struct err *e)
{
	struct got *got = arg;

	assert_non_null(got->call); /* kubo_walk has returned. */
	assert_int_equal(0, got->n_done++);
	assert_false(is_closed);
	got->status = status;
	got->took_ms = requests_fake.now_ms - got->started_ms;
	if (status < 0) {
		assert_int_equal(status, e->code);
		assert_true(e->msg[0] != '\0');
		got->error = *e;
	}
	got->result = *result;
	if (got->keeps)
		*result = (struct kubo_walk_result){ .bytes = 0 };
	if (got->on_done)
		got->on_done(got);
}

static inline void on_progress(void *arg, const struct kubo_progress_report *report)
{
	struct got *got = arg;

	assert_int_equal(0, got->n_done);
	assert_true(report->blocks > got->report.blocks);
	got->report = *report;
	got->n_reports++;
	if (got->on_report)
		got->on_report(got);
}

static inline struct kubo_walk_options options(enum kubo_walk_purpose purpose,
					       const struct node *root, const struct node *base)
{
	return (struct kubo_walk_options){
		.purpose = purpose,
		.tree = { .root = &root->cid, .base = base ? &base->cid : NULL },
		.repository = has_files ? &repository : NULL,
		.patience_ms = PATIENCE_MS,
		.progress = on_progress,
	};
}

static inline void start(struct got *got, struct kubo_walk_options opt)
{
	got->started_ms = requests_fake.now_ms;
	assert_int_equal(0, kubo_walk(kubo, &opt, on_done, got, &got->call));
}

/* Ends a job, or else a round of requests. Returns false if nothing is running. */
static inline bool step(void)
{
	if (!is_closed && kubo->n_jobs > 0)
		uv_run(&loop, UV_RUN_ONCE);
	else if (requests_fake.n_running > 0)
		requests_fake_round();
	else
		return false;
	return true;
}

static inline int finish(const struct got *got)
{
	while (got->n_done == 0)
		assert_true(step());
	return got->status;
}

static inline struct got walk_with(struct kubo_walk_options opt)
{
	struct got got = { 0 };

	start(&got, opt);
	finish(&got);
	return got;
}

static inline struct got walk(enum kubo_walk_purpose purpose, const struct node *root,
			      const struct node *base)
{
	return walk_with(options(purpose, root, base));
}

/* Returns a folder or a file of @n leaves, with the numbers from @first on. */
static inline struct node *leaves(struct node *(*build)(struct node *const *, size_t),
				  unsigned first, size_t n)
{
	static struct node *children[FILES];

	for (unsigned i = 0; i < n; i++)
		children[i] = tree_leaf(first + i);
	return build(children, n);
}

/* Returns a tree of 13 blocks. */
static inline struct node *sample(void)
{
	return FOLDER(leaves(tree_folder, 0, 5), leaves(tree_file, 10, 5));
}
