#include "tests/lib/unit.h"

#include "tests/unit/ipfs/kubo_walk_fixture.h"

/* ---- fetching ---- */

TEST_WITH(a_fetch_gets_all_blocks_and_leaves_the_leaves_in_kubo, setup_rpc, teardown)
{
	struct node *root = sample();
	const struct got got = walk(KUBO_WALK_FIND, root, NULL);

	assert_int_equal(0, got.status);
	wants_whole(root);
	assert_int_equal(root->size, got.result.bytes);
	assert_int_equal(0, got.result.n_healed);
	assert_int_equal(8, requests_fake.n_by_kind[REQUEST_GET]);
	assert_int_equal(5, requests_fake.n_by_kind[REQUEST_STAT]);
	assert_int_equal(3 * REQUESTS_FAKE_ROUND_MS, got.took_ms);
}

TEST_WITH(only_the_changed_files_are_fetched_and_all_at_once, setup_own, teardown)
{
	struct node *file = leaves(tree_file, 5000, 20);
	const struct node *old = stored(FOLDER(leaves(tree_folder, 0, 200), file));
	const struct node *new = FOLDER(leaves(tree_folder, 100, 200), file);

	assert_int_equal(0, walk(KUBO_WALK_FIND, new, old).status);
	wants_whole(new);
	assert_int_equal(2 + 100, requests_fake.n_started);
	assert_int_equal(100, requests_fake.most_running);
}

TEST_WITH(small_blocks_are_fetched_with_few_requests, setup_own, teardown)
{
	const struct node *root = leaves(tree_folder, 0, 500);

	requests_fake.allows_many = true;
	assert_int_equal(0, walk(KUBO_WALK_FIND, root, NULL).status);
	wants_whole(root);
	assert_in_range(requests_fake.n_started, 1, 20);
}

TEST_WITH(a_block_that_nobody_has_does_not_keep_the_rest_of_its_request_away, setup_rpc, teardown)
{
	struct node *root = leaves(tree_folder, 0, 50);
	struct got got;

	requests_fake.allows_many = true;
	root->children[7]->is_bad = true;
	got = walk(KUBO_WALK_FIND, root, NULL);
	assert_int_equal(-ETIMEDOUT, got.status);
	assert_int_equal(1, requests_fake.n_by_kind[REQUEST_MANY]);
	assert_int_equal(root->size - root->children[7]->size, got.result.bytes);
}

TEST_WITH(a_base_with_a_missing_or_wrong_block_ends_the_walk, setup_rpc, teardown)
{
	struct node *old = leaves(tree_file, 0, 10), *new = leaves(tree_file, 5, 10);

	assert_int_equal(-ESTALE, walk(KUBO_WALK_FIND, new, old).status);
	damage(old, "wrong");
	assert_int_equal(-ESTALE, walk(KUBO_WALK_CHECK, new, old).status);
	assert_int_equal(0, requests_fake.n_remote);
}

TEST_WITH(all_walks_together_have_a_limited_number_of_requests, setup_rpc, teardown)
{
	struct got a = { 0 }, b = { 0 };

	start(&a, options(KUBO_WALK_FIND, leaves(tree_folder, 0, FILES), NULL));
	start(&b, options(KUBO_WALK_FIND, leaves(tree_folder, FILES, FILES), NULL));
	assert_int_equal(0, finish(&a));
	assert_int_equal(0, finish(&b));
	assert_int_equal(2 + 2 * FILES, requests_fake.n_started);
	assert_in_range(requests_fake.most_running, 128, 129);
}

TEST_WITH(a_small_fetch_passes_a_large_one_that_is_stuck, setup_rpc, teardown)
{
	struct node *large = leaves(tree_folder, 100, FILES);
	struct got stuck = { 0 };

	for (size_t i = 0; i < FILES; i++)
		large->children[i]->is_bad = true;
	start(&stuck, options(KUBO_WALK_FIND, large, NULL));
	step();
	assert_in_range(walk(KUBO_WALK_FIND, sample(), NULL).took_ms, 0, 1000);
	assert_int_equal(-ETIMEDOUT, finish(&stuck));
}

TEST_WITH(a_fetch_keeps_its_window_and_reports_its_progress, setup_rpc, teardown)
{
	static struct node *parts[FILES];
	struct got got;

	for (unsigned i = 0; i < FILES; i++)
		parts[i] = tree_large_leaf(i, 256 << 10);
	got = walk(KUBO_WALK_FIND, tree_file(parts, FILES), NULL);
	assert_int_equal(0, got.status);
	assert_in_range(requests_fake.most_running, 32, 64);
	assert_in_range(got.n_reports, 1, got.took_ms / 500);
	assert_int_equal(got.report.blocks, got.report.fetched);
	assert_int_equal(got.result.bytes, got.report.bytes + got.report.bytes_left);
}

TEST_WITH(a_fetch_of_many_changed_files_by_rpc_needs_few_round_trips, setup_rpc, teardown)
{
	const struct node *old = stored(leaves(tree_folder, 0, FILES));
	const struct got got = walk(KUBO_WALK_FIND, leaves(tree_folder, FILES, FILES), old);

	assert_int_equal(0, got.status);
	assert_int_equal(1 + FILES, requests_fake.n_remote);
	assert_in_range(got.took_ms / REQUESTS_FAKE_ROUND_MS, 1, 50);
}

TEST_WITH(a_block_that_nobody_has_is_requested_with_doubling_timeouts, setup_rpc, teardown)
{
	struct node *root = sample(), *absent = root->children[1]->children[2];
	struct got got;

	absent->is_bad = true;
	got = walk(KUBO_WALK_FIND, root, NULL);
	assert_int_equal(-ETIMEDOUT, got.status);
	assert_in_range(got.took_ms, PATIENCE_MS, PATIENCE_MS + 200);
	assert_int_equal(4, absent->n_reads); /* They wait for 5, 10, 20 and 25 seconds. */
	assert_int_equal(0, got.result.n_bad + kubo_damage_counts().missing);
}

TEST_WITH(a_fetch_passes_a_known_hole_without_waiting, setup_rpc, teardown)
{
	struct node *root = sample(), *absent = root->children[1]->children[2];
	struct kubo_walk_options opt = options(KUBO_WALK_FIND, root, NULL);
	struct block_marks holes = { .n = 0 };
	struct got got;

	absent->is_bad = true;
	assert_int_equal(0, block_marks_insert(&holes, &absent->cid));
	opt.holes = &holes;
	got = walk_with(opt);
	block_marks_deinit(&holes);
	assert_true(got.status == -EIO && got.result.n_bad == 1 && got.result.has_marks);
	assert_int_equal(root->size - absent->size, got.result.bytes);
	assert_in_range(got.took_ms, 0, 1000);
	assert_int_equal(0, kubo_damage_counts().missing);
}

/* Returns a folder of which nobody has any file but the last. */
static struct node *nearly_lost_folder(void)
{
	struct node *root = leaves(tree_folder, 0, FILES);

	for (size_t i = 0; i < FILES - 1; i++)
		root->children[i]->is_bad = true;
	return root;
}

TEST_WITH(a_fetch_that_expects_holes_waits_only_for_the_first_ones, setup_rpc, teardown)
{
	struct kubo_walk_options opt = options(KUBO_WALK_FIND, nearly_lost_folder(), NULL);
	struct got got;

	opt.expects_holes = true;
	got = walk_with(opt);
	assert_true(got.status == -EIO && got.result.has_marks);
	assert_int_equal(FILES - 1, got.result.n_bad);
	/* The arrival of the last file renews the patience once. */
	assert_in_range(got.took_ms, PATIENCE_MS, 3 * PATIENCE_MS);
}

TEST_WITH(a_fetch_stops_waiting_for_the_blocks_that_its_owner_gives_up, setup_rpc, teardown)
{
	const struct node *root = nearly_lost_folder();
	static struct cid awaited[FILES];
	struct got got = { 0 };

	requests_fake.allows_many = true;
	start(&got, options(KUBO_WALK_FIND, root, NULL));
	while (got.n_done == 0) {
		struct block_marks denied = { .n = 0 };

		for (size_t i = kubo_walk_list_awaited(got.call, awaited, FILES); i-- > 0;)
			if (!cid_equal(&awaited[i], &root->children[FILES - 1]->cid))
				assert_int_equal(0, block_marks_insert(&denied, &awaited[i]));
		kubo_walk_give_up(got.call, &denied);
		block_marks_deinit(&denied);
		assert_true(step());
	}
	assert_true(got.status == -EIO && got.result.has_marks);
	assert_int_equal(FILES - 1, got.result.n_bad);
	assert_in_range(got.took_ms, 0, 5000);
}

TEST_WITH(a_check_repeats_its_request_for_a_block_often, setup_rpc, teardown)
{
	struct node *root = tree_leaf(1);
	struct kubo_walk_options opt = options(KUBO_WALK_CHECK, root, NULL);
	struct got got = { 0 };

	root->is_bad = true;
	opt.patience_ms = 10000;
	start(&got, opt);
	assert_int_equal(-EIO, finish(&got));
	/* A local request, one of 5 seconds, and then two in each second. */
	assert_in_range(root->n_reads, 10, 12);
}

TEST_WITH(a_check_repeats_its_request_as_often_on_a_busy_machine, setup_rpc, teardown)
{
	struct node *root = leaves(tree_file, 0, 2);
	struct kubo_walk_options opt = options(KUBO_WALK_CHECK, root, NULL);
	struct got got = { 0 };

	root->children[1]->is_bad = true;
	opt.patience_ms = 10000;
	requests_fake.delay_ms = 400;
	start(&got, opt);
	assert_int_equal(-EIO, finish(&got));
	assert_int_equal(2, got.result.n_healed);
	assert_in_range(root->children[1]->n_reads, 12, 13);
}

TEST_WITH(a_repeated_request_finds_a_block_that_was_imported_meanwhile, setup_rpc, teardown)
{
	struct node *root = tree_leaf(1);
	struct kubo_walk_state now;
	struct got got = { 0 };

	root->is_bad = true;
	start(&got, options(KUBO_WALK_FIND, root, NULL));
	kubo_walk_state(got.call, &now);
	assert_true(now.is_fetching);
	store(root);
	assert_int_equal(0, finish(&got));
	assert_int_equal(5000 + REQUESTS_FAKE_ROUND_MS, got.took_ms);
}

TEST_WITH(patience_lasts_while_other_blocks_arrive, setup_rpc, teardown)
{
	struct node *chain = tree_leaf(0), *late = tree_leaf(1);
	struct kubo_walk_options opt;
	struct got got = { 0 };

	for (unsigned i = 0; i < 100; i++)
		chain = FOLDER(chain);
	opt = options(KUBO_WALK_FIND, FOLDER(late, chain), NULL);
	opt.patience_ms = 1000;
	late->is_bad = true;
	start(&got, opt);
	while (requests_fake.now_ms < got.started_ms + 2500)
		assert_true(step());
	late->is_bad = false;
	assert_int_equal(0, finish(&got));
}

TEST_WITH(without_patience_nothing_is_fetched, setup_foreign, teardown)
{
	struct node *root = stored(sample());
	struct kubo_walk_options opt = options(KUBO_WALK_FIND, root, NULL);

	opt.patience_ms = 0;
	assert_int_equal(0, walk_with(opt).status);
	assert_int_equal(0, requests_fake.n_started);
	lose(root->children[1]->children[0]);
	assert_int_equal(-ENOENT, walk_with(opt).status);
	opt.purpose = KUBO_WALK_CHECK;
	assert_int_equal(-EIO, walk_with(opt).status);
	assert_int_equal(0, requests_fake.n_remote);
}

TEST_WITH(a_fetch_replaces_the_empty_files_that_a_power_failure_has_left, setup_own, teardown)
{
	struct node *root = stored(sample());

	damage(root->children[0], "");
	damage(root->children[1]->children[3], "");
	assert_int_equal(0, walk(KUBO_WALK_FIND, root, NULL).status);
	wants_whole(root);
}

TEST_WITH(the_empty_block_is_stored_because_no_node_sends_it, setup_own, teardown)
{
	struct node *empty = tree_block(CODEC_RAW, "", 0), *root = FOLDER(empty);

	assert_int_equal(0, walk(KUBO_WALK_FIND, root, NULL).status);
	wants_whole(root);
	lose(empty);
	assert_int_equal(1, walk(KUBO_WALK_CHECK, root, NULL).result.n_healed);
	wants_whole(root);
	assert_int_equal(2, requests_fake.n_by_kind[REQUEST_PUT]);
	assert_int_equal(0, kubo_damage_counts().missing);
}

TEST_WITH(kubo_converts_the_blocks_of_other_codecs, setup_own, teardown)
{
	struct node *root = TREE_OF(tree_json, TREE_OF(tree_cbor, sample()), tree_leaf(99));

	assert_int_equal(0, walk(KUBO_WALK_FIND, root, NULL).status);
	wants_whole(root);
	assert_int_equal(1, requests_fake.n_by_kind[REQUEST_CBOR]);
	lose(root->children[1]);
	assert_int_equal(1, walk(KUBO_WALK_CHECK, root, NULL).result.n_healed);
	local_error = -EREMOTEIO;
	assert_int_equal(-EREMOTEIO, walk(KUBO_WALK_CHECK, root, NULL).status);
}

TEST_WITH(a_direct_pin_has_only_its_root, setup_rpc, teardown)
{
	struct kubo_walk_options opt = options(KUBO_WALK_FIND, sample(), NULL);

	opt.is_direct = true;
	assert_int_equal(0, walk_with(opt).status);
	opt.purpose = KUBO_WALK_CHECK;
	assert_int_equal(0, walk_with(opt).status);
	assert_int_equal(2, requests_fake.n_started);
}

TEST_WITH(a_block_that_is_invalid_for_its_codec_fails_a_tree_but_no_base, setup_own, teardown)
{
	struct node *pb = tree_block(CODEC_DAG_PB, "\xff", 1);
	struct node *cbor = tree_block(CODEC_DAG_CBOR, "\xd8\x2a\x01", 3);
	const struct got got = walk(KUBO_WALK_CHECK, stored(FOLDER(sample(), pb)), NULL);

	assert_int_equal(-EREMOTEIO, got.status);
	assert_non_null(strstr(got.error.msg, cid_text(&pb->cid).s));
	assert_int_equal(-EREMOTEIO, walk(KUBO_WALK_FIND, cbor, NULL).status);
	assert_int_equal(0, walk(KUBO_WALK_CHECK, sample(), pb).status);
	assert_int_equal(0, walk(KUBO_WALK_CHECK, sample(), stored(cbor)).status);
}

/* ---- checking and healing ---- */

TEST_WITH(a_check_of_intact_files_needs_no_request, setup_foreign, teardown)
{
	const struct node *root = stored(sample());
	const struct got got = walk(KUBO_WALK_CHECK, root, NULL);

	assert_int_equal(0, got.status);
	assert_int_equal(root->size, got.result.bytes);
	assert_int_equal(0, got.result.n_healed + got.result.n_unhashed + got.result.has_marks);
	assert_int_equal(0, requests_fake.n_started);
}

TEST_WITH(a_check_heals_wrong_empty_and_missing_blocks, setup_own, teardown)
{
	struct node *root = stored(sample());
	struct got got;

	damage(root->children[0], "");
	damage(root->children[0]->children[1], "twelve bytes");
	lose(root->children[0]->children[2]);
	got = walk(KUBO_WALK_CHECK, root, NULL);
	assert_int_equal(0, got.status);
	assert_int_equal(3, got.result.n_healed);
	assert_int_equal(3, kubo_damage_counts().healed);
	assert_int_equal(0, kubo_damage_counts().missing + kubo_damage_counts().wrong);
	wants_whole(root);
}

static int serve_healed_block(enum request_kind kind, const struct cid *cid, bool is_local,
			      struct buf *data)
{
	store(tree_find(cid));
	return serve(kind, cid, is_local, data);
}

TEST_WITH(a_damaged_block_counts_as_healed_also_if_another_request_has_fetched_it, setup_own,
	  teardown)
{
	struct node *root = stored(sample());
	struct got got;

	damage(root->children[0]->children[1], "twelve bytes");
	requests_fake.serve = serve_healed_block;
	got = walk(KUBO_WALK_CHECK, root, NULL);
	assert_int_equal(0, got.status);
	assert_int_equal(0, requests_fake.n_remote);
	assert_int_equal(1, got.result.n_healed);
	assert_true(got.result.has_marks);
}

TEST_WITH(with_marks_the_next_check_reads_only_the_path_to_a_healed_leaf, setup_own, teardown)
{
	struct node *root = stored(sample()), *leaf = root->children[0]->children[2];
	struct kubo_walk_options opt = options(KUBO_WALK_CHECK, root, root);
	struct got got = { .keeps = true };

	lose(leaf);
	start(&got, options(KUBO_WALK_CHECK, root, NULL));
	assert_int_equal(0, finish(&got));
	assert_true(got.result.has_marks);
	opt.tree.marks = &got.result.marks;
	assert_int_equal(root->n + root->children[0]->n + leaf->n, walk_with(opt).result.bytes);
	kubo_walk_result_deinit(&got.result);
}

TEST_WITH(a_check_by_rpc_heals_a_missing_block, setup_rpc, teardown)
{
	struct node *root = stored(sample());

	lose(root->children[1]->children[4]);
	assert_int_equal(1, walk(KUBO_WALK_CHECK, root, NULL).result.n_healed);
	assert_int_equal(1, requests_fake.n_remote);
	wants_whole(root);
}

static void wrong_bytes_stay(void)
{
	struct node *root = stored(sample()), *wrong = root->children[0]->children[3];
	struct got got = { .keeps = true };

	damage(wrong, "wrong");
	start(&got, options(KUBO_WALK_CHECK, root, NULL));
	assert_int_equal(-EIO, finish(&got));
	assert_non_null(strstr(got.error.msg, KUBO_DAMAGE_COMMAND));
	assert_int_equal(root->size - wrong->size, got.result.bytes);
	assert_int_equal(1, got.result.n_bad);
	assert_int_equal(1, got.result.n_listed);
	assert_string_equal(cid_text(&wrong->cid).s, got.result.listed[0].cid);
	assert_string_equal("0/3", got.result.listed[0].path);
	assert_true(got.result.has_marks);
	assert_int_equal(1, kubo_damage_counts().wrong);
	assert_int_equal(0, requests_fake.n_remote);
	kubo_walk_result_deinit(&got.result);
	assert_int_equal(-EIO, walk(KUBO_WALK_FIND, root, NULL).status);
}

TEST_WITH(wrong_bytes_in_a_foreign_repository_are_only_reported, setup_foreign, teardown)
{
	wrong_bytes_stay();
	assert_int_equal(5, kubo_disk_size(&repository, &tree_leaf(3)->cid));
	assert_false(folder_has(repository.s, KUBO_DISK_QUARANTINE));
}

TEST_WITH(wrong_bytes_that_the_rpc_returns_are_only_reported, setup_rpc, teardown)
{
	wrong_bytes_stay();
}

TEST_WITH(a_check_continues_after_a_lost_block_unless_it_is_to_stop, setup_own, teardown)
{
	struct node *root = stored(sample()), *lost = root->children[0];
	struct got got;

	lose(lost);
	lost->is_bad = true;
	lose(root->children[1]->children[1]);
	got = walk(KUBO_WALK_CHECK, root, NULL);
	assert_int_equal(-EIO, got.status);
	assert_non_null(strstr(got.error.msg, cid_text(&lost->cid).s));
	assert_true(got.result.n_bad == 1 && got.result.n_healed == 1 && got.result.has_marks);
	assert_int_equal(1, kubo_damage_counts().missing);
	got = walk(KUBO_WALK_CHECK_UNTIL_BAD, root, NULL);
	assert_int_equal(-EIO, got.status);
	assert_true(got.result.n_bad == 1 && !got.result.has_marks);
}

TEST_WITH(a_check_ends_soon_if_no_other_copy_is_reachable, setup_rpc, teardown)
{
	struct node *root = FOLDER(leaves(tree_file, 0, FILES), leaves(tree_file, FILES, FILES));
	struct got got;

	for (struct node *node = tree_nodes; node; node = node->next) {
		node->is_bad = true;
		node->local = node->n_children > 0 ? LOCAL_INTACT : LOCAL_NONE;
	}
	got = walk(KUBO_WALK_CHECK, root, NULL);
	assert_int_equal(-EIO, got.status);
	assert_int_equal(2 * FILES, got.result.n_bad);
	assert_int_equal(2 * FILES, got.result.n_listed);
	assert_in_range(got.took_ms, PATIENCE_MS, 2 * PATIENCE_MS);
}

TEST_WITH(a_block_that_is_too_large_to_read_counts_as_unhashed, setup_rpc, teardown)
{
	struct got got;

	local_error = -EFBIG;
	got = walk(KUBO_WALK_CHECK, stored(tree_block(CODEC_RAW, "large", 5)), NULL);
	assert_int_equal(0, got.status);
	assert_int_equal(1, got.result.n_unhashed);
}

TEST_WITH(a_check_tells_when_a_large_block_may_hide_links, setup_rpc, teardown)
{
	local_error = -EFBIG;
	assert_int_equal(1, walk(KUBO_WALK_CHECK, stored(sample()), NULL).result.n_oversized);
}

TEST_WITH(a_block_that_nobody_can_decode_is_no_damage_and_hides_none, setup_rpc, teardown)
{
	struct node *leaf = tree_leaf(1);
	struct node *root =
	    stored(FOLDER(tree_block(CODEC_DAG_PB, "\xff", 1), FOLDER(FOLDER(FOLDER(leaf)))));

	assert_int_equal(0, walk(KUBO_WALK_CHECK_UNTIL_BAD, root, NULL).result.n_bad);
	damage(leaf, "wrong");
	assert_int_equal(1, walk(KUBO_WALK_CHECK_UNTIL_BAD, root, NULL).result.n_bad);
}

TEST_WITH(a_lost_or_discarded_block_is_bad_even_if_its_repair_is_refused, setup_own, teardown)
{
	struct node *root = stored(sample());

	remote_error = -EREMOTEIO;
	lose(root->children[0]);
	assert_int_equal(1, walk(KUBO_WALK_CHECK, root, NULL).result.n_bad);
	local_error = -EREMOTEIO;
	damage(root, "wrong");
	assert_int_equal(1, walk(KUBO_WALK_CHECK, root, NULL).result.n_bad);
}

TEST_WITH(a_kubo_that_is_down_fails_a_check_without_any_damage, setup_rpc, teardown)
{
	struct got got;

	local_error = -ECONNREFUSED;
	got = walk(KUBO_WALK_CHECK, stored(sample()), stored(tree_leaf(0)));
	assert_int_equal(-ECONNREFUSED, got.status);
	assert_int_equal(0, got.result.n_bad + kubo_damage_counts().missing);
}

/* ---- pauses, jobs and ends ---- */

TEST_WITH(a_paused_check_reads_nothing_and_can_be_resumed_at_its_position, setup_rpc, teardown)
{
	struct node *root = stored(leaves(tree_folder, 0, 100));
	struct kubo_walk_options opt = options(KUBO_WALK_CHECK, root, NULL);
	struct kubo_walk_state paused;
	struct got got = { 0 };

	start(&got, opt);
	step();
	kubo_walk_pause(got.call, true);
	while (step())
		;
	assert_int_equal(1 + 8, requests_fake.n_started);
	kubo_walk_state(got.call, &paused);
	assert_true(paused.has_position && !paused.is_fetching);
	assert_int_equal(root->n + 8 * tree_leaf(0)->n, paused.bytes);
	kubo_walk_pause(got.call, false);
	assert_int_equal(0, finish(&got));
	assert_int_equal(root->size, got.result.bytes);
	opt.tree.resume = &paused.position;
	assert_int_equal(root->n + 92 * tree_leaf(0)->n, walk_with(opt).result.bytes);
}

TEST_WITH(a_check_that_has_healed_a_block_has_no_position, setup_rpc, teardown)
{
	struct node *root = stored(sample());
	struct kubo_walk_state now;
	struct got got = { 0 };

	lose(root);
	start(&got, options(KUBO_WALK_CHECK, root, NULL));
	step();
	step();
	kubo_walk_state(got.call, &now);
	assert_false(now.has_position);
	assert_int_equal(0, finish(&got));
}

TEST_WITH(walks_take_turns_with_two_jobs, setup_foreign, teardown)
{
	const struct node *large = stored(leaves(tree_folder, 100, FILES)),
			  *small = stored(tree_leaf(0));
	struct got got[6] = { 0 };

	for (size_t i = 0; i < 6; i++)
		start(&got[i], options(KUBO_WALK_CHECK, i < 4 ? large : small, NULL));
	kubo_walk_pause(got[2].call, true);
	kubo_walk_pause(got[3].call, true);
	while (step()) {
		assert_in_range(kubo->n_jobs, 0, 2);
		assert_true(got[0].n_done + got[1].n_done == 0 || (got[4].n_done && got[5].n_done));
	}
	assert_int_equal(0, got[2].n_done + got[3].n_done);
	kubo_walk_pause(got[2].call, false);
	kubo_cancel(got[3].call);
	for (size_t i = 0; i < 6; i++)
		assert_int_equal(i == 3 ? -ECANCELED : 0, finish(&got[i]));
}

/* Starts a walk that uses files, a base, a conversion, and each kind of request. */
static void start_varied(struct got *got, enum kubo_walk_purpose purpose)
{
	struct node *empty = tree_block(CODEC_RAW, "", 0), *file = leaves(tree_file, 20, 3);
	struct node *root = stored(FOLDER(sample(), TREE_OF(tree_json, file), empty));

	lose(file);
	lose(file->children[1]);
	lose(empty);
	start(got, options(purpose, root, stored(FOLDER(sample()))));
}

/* Calls @interrupt after each possible number of steps. */
static void interrupt_everywhere(void (*interrupt)(struct got *got))
{
	for (unsigned purpose = KUBO_WALK_FIND; purpose <= KUBO_WALK_CHECK; purpose++) {
		for (unsigned n = 0;; n++) {
			struct got got = { 0 };
			unsigned n_started;

			start_varied(&got, purpose);
			for (unsigned i = 0; i < n && got.n_done == 0; i++)
				step();
			if (got.n_done > 0) {
				assert_true(got.status == 0 && n > 3);
				break;
			}
			n_started = requests_fake.n_started;
			interrupt(&got);
			assert_int_equal(-ECANCELED, finish(&got));
			assert_int_equal(n_started, requests_fake.n_started);
			assert_int_equal(0, requests_fake.n_running);
		}
	}
}

static void cancel_twice(struct got *got)
{
	kubo_cancel(got->call);
	kubo_cancel(got->call);
	assert_int_equal(0, got->n_done);
}

static void close_and_open(struct got *got)
{
	close_client();
	assert_int_equal(0, got->n_done);
	finish(got);
	uv_run(&loop, UV_RUN_DEFAULT);
	assert_true(is_closed);
	open_client();
}

TEST_WITH(a_walk_of_files_can_be_cancelled_at_any_step, setup_own, teardown)
{
	interrupt_everywhere(cancel_twice);
}

TEST_WITH(a_walk_by_rpc_can_be_cancelled_at_any_step, setup_rpc, teardown)
{
	interrupt_everywhere(cancel_twice);
}

TEST_WITH(the_client_can_be_closed_at_any_step_and_waits_for_its_walks, setup_own, teardown)
{
	interrupt_everywhere(close_and_open);
}

TEST_WITH(a_request_that_cannot_start_ends_the_walk, setup_rpc, teardown)
{
	for (requests_fake.refused = 1;; requests_fake.refused++) {
		struct got got = { 0 };

		requests_fake.n_started = 0;
		start_varied(&got, KUBO_WALK_CHECK);
		if (finish(&got) == 0)
			break;
		assert_int_equal(-ENOMEM, got.status);
	}
	assert_int_equal(requests_fake.n_started + 1, requests_fake.refused);
}

static void resume_and_cancel(struct got *got)
{
	kubo_walk_pause(got->call, false);
	kubo_cancel(got->call);
}

TEST_WITH(a_call_is_valid_until_its_callback_returns, setup_rpc, teardown)
{
	struct got got = { .on_done = resume_and_cancel };

	start(&got, options(KUBO_WALK_FIND, sample(), NULL));
	assert_int_equal(0, finish(&got));
	assert_false(step());
}

static void close_in_callback(struct got *got)
{
	close_client();
}

TEST_WITH(the_callback_of_a_walk_can_close_the_client, setup_foreign, teardown)
{
	struct got first = { .on_done = close_in_callback }, second = { 0 };

	start(&first, options(KUBO_WALK_CHECK, stored(tree_leaf(0)), NULL));
	start(&second, options(KUBO_WALK_CHECK, stored(leaves(tree_folder, 0, 10)), NULL));
	kubo_walk_pause(second.call, true);
	assert_int_equal(0, finish(&first));
	assert_int_equal(-ECANCELED, finish(&second));
}

/* The reporting walk waits for a job, and continues when a job of the other walk ends. */
TEST_WITH(a_report_of_progress_can_close_the_client, setup_foreign, teardown)
{
	struct node *root = stored(leaves(tree_folder, 0, FILES));
	struct got other = { 0 }, reporting = { .on_report = close_in_callback };

	start(&reporting, options(KUBO_WALK_CHECK, root, NULL));
	kubo_walk_pause(reporting.call, true);
	step();
	start(&other, options(KUBO_WALK_CHECK, root, NULL));
	step();
	kubo_walk_pause(reporting.call, false);
	requests_fake.now_ms += 1000;
	assert_int_equal(-ECANCELED, finish(&reporting));
	assert_int_equal(-ECANCELED, finish(&other));
}
