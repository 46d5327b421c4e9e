#include "tests/lib/unit.h"

#include <errno.h>

#include "daemon/kubo/kubo_rules.h"
#include "tests/lib/folder.h"

#define SELF 1000
#define NEIGHBOUR 1001
#define SERVICE 900

static const struct kubo_known own = { "own", SELF, { "/ipfs" }, true };
static const struct kubo_known of_service = { "service", SERVICE };
static const struct kubo_known of_neighbour = { "neighbour", NEIGHBOUR };
static const struct kubo_repository own_repository = { { "/ipfs" }, true, true, "own", 18 };

/* Nothing listens, and there is no repository. */
static struct kubo_situation bare_machine(void)
{
	return (struct kubo_situation){ .is_local = true,
					.owner = KUBO_NO_OWNER,
					.self = SELF,
					.repository.path = { "/ipfs" } };
}

static void see(struct kubo_situation *situation, const struct kubo_known *kubo, bool is_filled)
{
	const struct kubo_sighting sighting = { .kubo = *kubo,
						.since_ms = situation->memory.since_ms + 1,
						.is_borrowed = kubo->owner == NEIGHBOUR,
						.has_pins = true,
						.is_filled = is_filled };

	kubo_rules_remember(&situation->memory, &sighting);
}

TEST(a_dangling_link_is_a_missing_disk_unless_the_content_is_elsewhere)
{
	struct kubo_situation situation = bare_machine();

	assert_false(kubo_rules_lacks_disk(&situation.memory, &situation.repository));
	situation.repository.is_dangling = true;
	assert_true(kubo_rules_lacks_disk(&situation.memory, &situation.repository));
	see(&situation, &of_service, true);
	assert_false(kubo_rules_lacks_disk(&situation.memory, &situation.repository));
}

TEST(only_a_local_kubo_that_the_peer_need_not_wait_for_starts_with_it)
{
	struct kubo_situation situation = { .is_local = true, .repository = own_repository };

	assert_true(kubo_rules_starts_with_peer(&situation));
	assert_true(kubo_rules_is_of_peer(&situation, ""));
	assert_true(kubo_rules_is_of_peer(&situation, own_repository.id));
	assert_false(kubo_rules_is_of_peer(&situation, of_service.id));
	situation.is_local = false;
	assert_false(kubo_rules_starts_with_peer(&situation));
	assert_false(kubo_rules_is_of_peer(&situation, ""));
	situation.is_local = true;
	situation.memory.home = of_service;
	assert_false(kubo_rules_starts_with_peer(&situation));
	assert_false(kubo_rules_is_of_peer(&situation, ""));
	situation.memory.home = own;
	situation.repository.exists = false;
	assert_false(kubo_rules_starts_with_peer(&situation));
}

/* A new installation whose Kubo has not got its socket yet. */
static struct kubo_access new_installation(void)
{
	return (struct kubo_access){ .owner_only = true,
				     .has_usual_port = true,
				     .repository = own_repository };
}

TEST(only_an_untouched_repository_of_pinfs_gets_the_socket)
{
	struct kubo_access access = new_installation();

	assert_int_equal(KUBO_CLOSED, kubo_rules_opening(&access));
	access.repository.has_left_socket = true;
	assert_int_equal(KUBO_OPEN_BY_EDIT, kubo_rules_opening(&access));
	access = new_installation();
	access.has_usual_port = false;
	assert_int_equal(KUBO_OPEN_BY_EDIT, kubo_rules_opening(&access));
	access.socket_error = -EOPNOTSUPP;
	assert_int_equal(KUBO_OPEN_WITHOUT_SOCKETS, kubo_rules_opening(&access));
	access.repository.is_own = false;
	assert_int_equal(KUBO_OPEN_OF_USER, kubo_rules_opening(&access));
	access.is_address_chosen = true;
	assert_int_equal(KUBO_OPEN_BY_ADDRESS, kubo_rules_opening(&access));
	access.owner_only = false;
	assert_int_equal(KUBO_OPEN_BY_SETTING, kubo_rules_opening(&access));
}

TEST(only_a_request_gives_the_socket_to_a_repository_that_is_back_at_its_former_port)
{
	struct kubo_access access = new_installation();

	access.repository.has_left_socket = access.is_requested = true;
	assert_int_equal(KUBO_OPEN_BY_EDIT, kubo_rules_opening(&access));
	access.repository.is_at_former_api = true;
	assert_int_equal(KUBO_CLOSED, kubo_rules_opening(&access));
	access.is_requested = false;
	assert_int_equal(KUBO_OPEN_BY_EDIT, kubo_rules_opening(&access));
}

TEST(a_peer_that_remembers_another_kubo_or_has_a_chosen_address_ignores_the_socket)
{
	struct kubo_access access = new_installation();

	strcpy(access.repository.socket, "/ipfs/api.sock");
	assert_true(kubo_rules_uses_socket(&access));
	access.owner_only = false; /* A peer that is taken over may use any Kubo at the port. */
	assert_false(kubo_rules_uses_socket(&access));
	access.memory.home = own;
	assert_true(kubo_rules_uses_socket(&access));
	access.is_address_chosen = true;
	assert_false(kubo_rules_uses_socket(&access));
	access.is_address_chosen = false;
	access.owner_only = access.repository.runs = true;
	access.memory.home = of_service;
	assert_false(kubo_rules_uses_socket(&access));
	assert_int_equal(KUBO_OPEN_OF_USER, kubo_rules_opening(&access));
}

TEST(a_peer_waits_for_a_missing_disk_where_its_kubo_has_last_answered)
{
	struct kubo_access access = { .owner_only = true, .repository.path = { "/ipfs" } };
	struct kubo_sighting sighting = { .kubo = own };

	kubo_rules_remember(&access.memory, &sighting);
	assert_false(kubo_rules_uses_socket(&access));
	assert_false(kubo_rules_places_socket(&access, false));
	sighting.kubo.has_socket = true;
	kubo_rules_remember(&access.memory, &sighting);
	assert_true(kubo_rules_uses_socket(&access));
	assert_true(kubo_rules_places_socket(&access, false));
}

TEST(the_api_stays_where_a_running_peer_expects_it)
{
	struct kubo_access access = new_installation();

	assert_true(kubo_rules_places_socket(&access, false));
	assert_false(kubo_rules_places_socket(&access, true));
	access.is_awaited = true;
	assert_true(kubo_rules_places_socket(&access, true));
	strcpy(access.repository.socket, "/ipfs/api.sock");
	access.owner_only = false;
	assert_true(kubo_rules_places_socket(&access, true));
	assert_false(kubo_rules_places_socket(&access, false));
}

TEST(a_peer_waits_for_its_kubo_and_uses_a_replacement_that_answers)
{
	struct kubo_situation situation = bare_machine();

	assert_int_equal(KUBO_START, kubo_rules_choose(&situation));
	see(&situation, &of_service, false);
	assert_string_equal("", situation.memory.replaced);
	assert_int_equal(KUBO_WAIT, kubo_rules_choose(&situation));
	situation.repository = own_repository;
	assert_int_equal(KUBO_WAIT, kubo_rules_choose(&situation));
	situation.answers = true;
	assert_int_equal(KUBO_USE_CONFIGURED, kubo_rules_choose(&situation));
}

TEST(another_kubo_is_awaited_only_once_it_is_filled)
{
	struct kubo_situation situation = bare_machine();

	situation.repository = own_repository;
	see(&situation, &own, true);
	see(&situation, &of_service, false);
	assert_string_equal("own", situation.memory.replaced);
	assert_int_equal(KUBO_START, kubo_rules_choose(&situation));
	see(&situation, &own, false);
	assert_string_equal("", situation.memory.replaced);
	see(&situation, &of_service, true);
	assert_string_equal("own", situation.memory.replaced);
	assert_int_equal(KUBO_WAIT, kubo_rules_choose(&situation));
}

TEST(a_moved_repository_is_started_but_none_is_created_at_another_path)
{
	struct kubo_situation situation = bare_machine();

	see(&situation, &own, true);
	see(&situation, &(struct kubo_known){ "own", KUBO_NO_OWNER }, true);
	assert_int_equal(KUBO_START, kubo_rules_choose(&situation));
	situation.repository.path = (struct path){ "/elsewhere" };
	assert_int_equal(KUBO_WAIT, kubo_rules_choose(&situation));
	situation.repository = (struct kubo_repository){ { "/elsewhere" }, true, true, "own" };
	assert_int_equal(KUBO_START, kubo_rules_choose(&situation));
	situation.repository.runs = true;
	assert_int_equal(KUBO_USE_RUNNING, kubo_rules_choose(&situation));
}

TEST(a_missing_repository_that_the_user_has_run_is_awaited)
{
	struct kubo_situation situation = bare_machine();

	see(&situation, &(struct kubo_known){ "by hand", SELF, { "/ipfs" } }, true);
	assert_int_equal(KUBO_WAIT, kubo_rules_choose(&situation));
	situation.repository.exists = true;
	assert_int_equal(KUBO_START, kubo_rules_choose(&situation));
}

TEST(the_kubo_of_another_person_is_used_if_it_was_chosen_or_has_the_content)
{
	struct kubo_situation situation = bare_machine();

	situation.answers = true;
	situation.owner = NEIGHBOUR;
	assert_int_equal(KUBO_USE_CONFIGURED, kubo_rules_choose(&situation));
	situation.is_default = true;
	kubo_rules_remember(&situation.memory,
			    &(struct kubo_sighting){ of_neighbour, .is_borrowed = true });
	assert_int_equal(KUBO_START, kubo_rules_choose(&situation));
	situation.is_named = true;
	assert_int_equal(KUBO_USE_CONFIGURED, kubo_rules_choose(&situation));
	situation.is_named = false;
	see(&situation, &of_neighbour, true);
	assert_int_equal(KUBO_USE_CONFIGURED, kubo_rules_choose(&situation));
	assert_false(kubo_rules_is_other_person(SERVICE, SELF));
	assert_false(kubo_rules_is_other_person(62000, SELF));
}

TEST(a_peer_that_would_avoid_a_taken_port_also_guards_a_free_one)
{
	struct kubo_situation situation = bare_machine();

	assert_false(kubo_rules_wants_own(&situation));
	situation.is_default = true;
	assert_true(kubo_rules_wants_own(&situation));
	situation.is_named = true;
	assert_false(kubo_rules_wants_own(&situation));
	assert_true(kubo_rules_is_stranger(&own, NEIGHBOUR, SELF));
	assert_false(kubo_rules_is_stranger(&of_neighbour, NEIGHBOUR, SELF));
	assert_false(kubo_rules_is_stranger(&own, SERVICE, SELF));
}

TEST(one_start_with_the_kubo_of_another_person_does_not_displace_the_own)
{
	struct kubo_situation situation = bare_machine();

	situation.answers = true;
	situation.owner = NEIGHBOUR;
	situation.repository = own_repository;
	see(&situation, &own, true);
	see(&situation, &of_neighbour, true);
	assert_int_equal(KUBO_START, kubo_rules_choose(&situation));
}

TEST_WITH(the_memory_is_stored_and_a_damaged_one_creates_no_kubo, folder_make, folder_remove)
{
	struct kubo_situation situation = bare_machine();
	struct kubo_memory loaded;

	assert_int_equal(0, kubo_memory_load(*state, &situation.memory));
	see(&situation, &own, true);
	see(&situation, &(struct kubo_known){ "remote", KUBO_NO_OWNER }, false);
	assert_int_equal(0, kubo_memory_save(*state, &situation.memory, NULL));
	assert_int_equal(0, kubo_memory_load(*state, &loaded));
	assert_true(kubo_memory_equal(&loaded, &situation.memory));
	folder_put(*state, KUBO_MEMORY_FILE, "");
	situation.memory_error = kubo_memory_load(*state, &situation.memory);
	assert_int_equal(-EBADMSG, situation.memory_error);
	assert_int_equal(KUBO_WAIT, kubo_rules_choose(&situation));
	situation.repository = own_repository;
	assert_int_equal(KUBO_START, kubo_rules_choose(&situation));
}

TEST(an_old_program_is_an_obstacle_only_where_it_cannot_work)
{
	static const struct kubo_program old = { "0.29.0", 15 }, recent = { "0.38.2", 18 };
	static const struct kubo_repository none;
	struct kubo_repository aged = { .exists = true, .version = 15 };

	assert_int_equal(KUBO_NO_OBSTACLE, kubo_rules_obstacle(&none, false, &recent));
	assert_int_equal(KUBO_REPOSITORY_MISSING, kubo_rules_obstacle(&none, true, &recent));
	assert_int_equal(KUBO_CANNOT_CREATE, kubo_rules_obstacle(&none, false, &old));
	assert_int_equal(KUBO_REPOSITORY_TOO_NEW, kubo_rules_obstacle(&own_repository, true, &old));
	assert_int_equal(KUBO_NO_OBSTACLE, kubo_rules_obstacle(&aged, true, &old));
	assert_int_equal(KUBO_NEEDS_MIGRATION, kubo_rules_obstacle(&aged, true, &recent));
	aged.is_own = true;
	assert_int_equal(KUBO_NO_OBSTACLE, kubo_rules_obstacle(&aged, true, &recent));
}

TEST(only_corruption_in_an_own_repository_of_a_peer_with_its_pinset_is_rebuilt)
{
	struct kubo_ailment ailment = { KUBO_FAULT_NONE, .is_up = true, .is_own = true,
					.has_pinset = true };

	assert_int_equal(KUBO_NO_CURE, kubo_rules_cure(&ailment));
	ailment.fault = KUBO_FAULT_STUCK;
	assert_int_equal(KUBO_RESTART, kubo_rules_cure(&ailment));
	ailment.fault = KUBO_FAULT_CORRUPT;
	assert_int_equal(KUBO_REBUILD, kubo_rules_cure(&ailment));
	ailment.has_pinset = false;
	assert_int_equal(KUBO_NO_CURE, kubo_rules_cure(&ailment));
	ailment.has_pinset = true;
	ailment.is_own = false;
	assert_int_equal(KUBO_NO_CURE, kubo_rules_cure(&ailment));
}
