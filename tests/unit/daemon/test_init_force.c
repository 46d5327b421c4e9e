/* --init in a folder with existing files: what is refused, replaced and kept. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <sodium.h>

#include "daemon/init.h"
#include "tests/lib/folder.h"
#include "util/clock.h"

#define ID "12D3KooWC7LBFfAHYchqUWwzTyjTiMac4AtVmSvqMoEWUA1pQbkk"
#define PEER "/ip4/127.0.0.1/tcp/9096/p2p/" ID
#define OTHER_PEER "/dns4/example.org/tcp/9096/p2p/" ID
#define NOW_TEXT "2026-11-25T02:25:06Z"

static const char *const peers[] = { PEER };

static int64_t now(void)
{
	return 1795573506 * NS_PER_S;
}

static void assert_text(const char *folder, const char *name, const char *want)
{
	char *text = folder_get(folder, name);

	assert_string_equal(text, want);
	free(text);
}

/* Creates a valid folder with a peerstore. Returns its service.json. */
static char *make_first(const char *folder)
{
	struct init_options o = { .folder = folder };
	struct init_result ret;

	assert_int_equal(config_init(&o, &ret, NULL), 0);
	folder_put(folder, CONFIG_PEERSTORE_FILE, OTHER_PEER "\n");
	return folder_get(folder, CONFIG_FILE);
}

static unsigned files(const char *folder)
{
	DIR *dir = opendir(folder);
	struct dirent *d;
	unsigned n = 0;

	assert_non_null(dir);
	while ((d = readdir(dir)))
		n += d->d_name[0] != '.';
	closedir(dir);
	return n;
}

static bool is_owner_only_after(const char *folder, bool force, enum config_switch request)
{
	const struct init_options options = { .folder = folder,
					      .force = force,
					      .owner_only = request };
	struct init_result result;
	struct config *config;
	bool is_on;

	assert_int_equal(config_init(&options, &result, NULL), 0);
	assert_int_equal(config_load(folder, &config, NULL), 0);
	is_on = config->fs.owner_only;
	config_free(config);
	return is_on;
}

static void force_keeps_owner_only_unless_an_option_changes_it(void **state)
{
	assert_true(is_owner_only_after(*state, false, CONFIG_UNCHANGED));
	assert_true(is_owner_only_after(*state, true, CONFIG_UNCHANGED));
	assert_false(is_owner_only_after(*state, false, CONFIG_OFF));
	assert_false(is_owner_only_after(*state, true, CONFIG_UNCHANGED));
	assert_true(is_owner_only_after(*state, true, CONFIG_ON));
	folder_put(*state, CONFIG_FILE, "{\"cluster\": {}, \"consensus\": {\"crdt\": {}}}");
	assert_true(is_owner_only_after(*state, true, CONFIG_UNCHANGED));
}

static void force_replaces_the_configuration_and_keeps_the_old_one(void **state)
{
	char *old = make_first(*state), *identity = folder_get(*state, CONFIG_IDENTITY_FILE), *new;
	struct init_options o = { .folder = *state, .force = true };
	struct init_result ret = { 0 };
	struct config *c;

	assert_int_equal(config_init(&o, &ret, NULL), 0);
	assert_string_equal(ret.service_backup, "service.json." NOW_TEXT);
	assert_text(*state, "service.json." NOW_TEXT, old);
	assert_int_equal(folder_mode(*state, "service.json." NOW_TEXT), 0600);
	new = folder_get(*state, CONFIG_FILE);
	assert_string_not_equal(new, old); /* another secret */
	assert_int_equal(config_load(*state, &c, NULL), 0);
	assert_false(ret.new_identity);
	assert_text(*state, CONFIG_IDENTITY_FILE, identity);
	assert_string_equal(ret.peerstore_backup, "");
	assert_text(*state, CONFIG_PEERSTORE_FILE, OTHER_PEER "\n");
	assert_int_equal(files(*state), 5);
	config_free(c);
	free(identity);
	free(new);
	free(old);
}

static void force_with_peers_keeps_the_old_peerstore(void **state)
{
	struct init_options o = { .folder = *state, .force = true, .peers = peers, .n_peers = 1 };
	struct init_result ret = { 0 };

	free(make_first(*state));
	assert_int_equal(config_init(&o, &ret, NULL), 0);
	assert_string_equal(ret.peerstore_backup, "peerstore." NOW_TEXT);
	assert_text(*state, "peerstore." NOW_TEXT, OTHER_PEER "\n");
	assert_text(*state, CONFIG_PEERSTORE_FILE, PEER "\n");
}

static void what_is_kept_within_one_second_has_names_of_its_own(void **state)
{
	struct init_options o = { .folder = *state, .force = true };
	struct init_result ret = { 0 };
	char *first = make_first(*state), *second;

	assert_int_equal(config_init(&o, &ret, NULL), 0);
	second = folder_get(*state, CONFIG_FILE);
	assert_int_equal(config_init(&o, &ret, NULL), 0);
	assert_string_equal(ret.service_backup, "service.json." NOW_TEXT "-1");
	assert_text(*state, "service.json." NOW_TEXT, first);
	assert_text(*state, "service.json." NOW_TEXT "-1", second);
	free(first);
	free(second);
}

static void force_needs_nothing_to_replace(void **state)
{
	struct init_options o = { .folder = *state, .force = true };
	struct init_result ret = { 0 };

	assert_int_equal(config_init(&o, &ret, NULL), 0);
	assert_true(ret.new_identity);
	assert_string_equal(ret.service_backup, "");
	assert_int_equal(files(*state), 4);
}

static void a_peerstore_is_not_replaced_without_force(void **state)
{
	struct init_options o = { .folder = *state, .peers = peers, .n_peers = 1 };
	struct init_result ret = { 0 };
	struct err e = { 0 };

	folder_put(*state, CONFIG_PEERSTORE_FILE, OTHER_PEER "\n");
	assert_int_equal(config_init(&o, &ret, &e), -EEXIST);
	assert_non_null(strstr(e.msg, "peerstore already exists: --force"));
	assert_text(*state, CONFIG_PEERSTORE_FILE, OTHER_PEER "\n");
	assert_int_equal(files(*state), 1);
	/* an empty peerstore: nothing can be lost */
	folder_put(*state, CONFIG_PEERSTORE_FILE, "");
	assert_int_equal(config_init(&o, &ret, NULL), 0);
	assert_text(*state, CONFIG_PEERSTORE_FILE, PEER "\n");
	assert_string_equal(ret.peerstore_backup, "");
}

/* Replaces the file by a symbolic link to it, which has the name "NAME.target" then. */
static void put_behind_link(const char *folder, const char *name)
{
	char *path = path_join(folder, name), target[64], *moved;

	snprintf(target, sizeof(target), "%s.target", name);
	moved = path_join(folder, target);
	assert_int_equal(rename(path, moved), 0);
	assert_int_equal(symlink(target, path), 0);
	free(path);
	free(moved);
}

static void files_behind_symbolic_links_are_kept(void **state)
{
	struct init_options o = { .folder = *state, .force = true, .peers = peers, .n_peers = 1 };
	struct init_result ret = { 0 };
	char *old = make_first(*state), *new;

	put_behind_link(*state, CONFIG_FILE);
	put_behind_link(*state, CONFIG_PEERSTORE_FILE);
	assert_int_equal(config_init(&o, &ret, NULL), 0);
	assert_text(*state, ret.service_backup, old);
	assert_text(*state, ret.peerstore_backup, OTHER_PEER "\n");
	new = folder_get(*state, CONFIG_FILE ".target");
	assert_string_not_equal(new, old);
	assert_text(*state, CONFIG_PEERSTORE_FILE ".target", PEER "\n");
	free(new);
	free(old);
}

/* service.json cannot be written, because a folder has the name of its temporary file. */
static void a_failure_leaves_everything_as_it_was(void **state)
{
	struct init_options o = { .folder = *state, .force = true, .peers = peers, .n_peers = 1 };
	char *old = make_first(*state), *trap = path_join(*state, CONFIG_FILE ".tmp");
	struct init_result ret = { 0 };

	assert_int_equal(mkdir(trap, 0700), 0);
	assert_true(config_init(&o, &ret, NULL) < 0);
	assert_text(*state, CONFIG_FILE, old);
	assert_text(*state, CONFIG_PEERSTORE_FILE, OTHER_PEER "\n");
	assert_int_equal(files(*state), 5); /* the folder with the temporary name is an entry too */
	free(trap);
	free(old);
}

static void a_failure_leaves_files_behind_symbolic_links_as_they_were(void **state)
{
	struct init_options o = { .folder = *state, .force = true, .peers = peers, .n_peers = 1 };
	char *old = make_first(*state), *trap = path_join(*state, CONFIG_FILE ".target.tmp");
	struct init_result ret = { 0 };

	put_behind_link(*state, CONFIG_FILE);
	put_behind_link(*state, CONFIG_PEERSTORE_FILE);
	assert_int_equal(mkdir(trap, 0700), 0);
	assert_true(config_init(&o, &ret, NULL) < 0);
	assert_text(*state, CONFIG_FILE ".target", old);
	assert_text(*state, CONFIG_PEERSTORE_FILE ".target", OTHER_PEER "\n");
	assert_text(*state, CONFIG_PEERSTORE_FILE, OTHER_PEER "\n");
	assert_int_equal(files(*state), 7); /* 2 links, their targets, identity, mark and trap */
	free(trap);
	free(old);
}

static int setup(void **state)
{
	clock_fake(now);
	return folder_make(state);
}

static int teardown(void **state)
{
	clock_fake(NULL);
	return folder_remove(state);
}

#define IN_FOLDER(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		IN_FOLDER(force_replaces_the_configuration_and_keeps_the_old_one),
		IN_FOLDER(force_with_peers_keeps_the_old_peerstore),
		IN_FOLDER(force_keeps_owner_only_unless_an_option_changes_it),
		IN_FOLDER(what_is_kept_within_one_second_has_names_of_its_own),
		IN_FOLDER(force_needs_nothing_to_replace),
		IN_FOLDER(a_peerstore_is_not_replaced_without_force),
		IN_FOLDER(files_behind_symbolic_links_are_kept),
		IN_FOLDER(a_failure_leaves_everything_as_it_was),
		IN_FOLDER(a_failure_leaves_files_behind_symbolic_links_as_they_were),
	};

	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
