/*
 * Whole peers in one simulation (docs/dev/simulation.md). Each run has a process of its own, which
 * prints its story. As a test, the program starts such processes, and prints TAP.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/sim/world/attack_run.h"
#include "tests/sim/world/details.h"
#include "tests/sim/world/household_run.h"
#include "tests/sim/world/raft_run.h"
#include "tests/sim/world/random_run.h"
#include "tests/sim/world/scenarios.h"
#include "tests/sim/world/steps.h"
#include "tests/sim/world/story.h"
#include "tests/sim/world/system/ciphers.h"
#include "tests/sim/world/system/disk.h"
#include "tests/sim/world/system/replace.h"
#include "tests/sim/world/tally.h"
#include "util/container.h"

#define USUAL_SEEDS 4
#define REPEAT_ONE_IN 4 /* One of so many seeds runs again, with the real ciphers. */
/* The rarest rules apply in one seed of 20, so --cover tries up to so many times its seeds. */
#define COVER_FACTOR 4
#define CPU_SECONDS_MAX                                                                            \
	300 /* Only an endless loop makes a run take longer, except for the year.                  \
	     */
#define STORY_BYTES_MAX ((size_t)64 << 20)
#define LINES_SHOWN 25 /* A failed test prints this many lines of its story. */

static const char usage[] =
    "Usage:\n"
    "  world RUN SEED           prints the story of one run\n"
    "    --logs                 adds the logs of the peers\n"
    "    --ciphers              uses real signatures and ciphers\n"
    "  world --test RUN         tests several seeds, every fourth twice, and prints TAP\n"
    "  world --cover RUN        does the same, and fails if a rule has never applied\n"
    "  world --sweep RUN        runs each seed once, and prints a line for each failure\n"
    "  world --scenarios        tests all scenarios, and prints TAP\n"
    "RUN is `random`, `disks`, `choices`, `attack`, `raft`, `household`, `year`,\n"
    "or the name of a scenario.\n"
    "PINFS_SIM_KEEP=1 keeps the disks of the machines.\n"
    "PINFS_SIM_FIRST is the first seed, and PINFS_SIM_SEEDS the number of seeds.\n";

static const struct scenario seeded_runs[] = {
	{ "random", random_run },
	{ "disks", random_run_with_bad_disks },
	{ "attack", attack_run },
	{ "raft", raft_run },
	{ "household", household_days },
	{ "year", household_year },
	{ "choices", random_run_with_choices },
};

/* Returns the scenario with the number @index, counted from 0, or NULL after the last one. */
static const struct scenario *scenario_at(unsigned index)
{
	static const struct scenario *const tables[] = {
		scenarios,
		copy_scenarios,
		keeping_scenarios,
		rescue_scenarios,
		declined_scenarios,
		frame_scenarios,
		collection_scenarios,
		forgetting_scenarios,
		report_scenarios,
		unit_scenarios,
		moving_scenarios,
		divided_scenarios,
		time_scenarios,
		hole_scenarios,
		last_version_scenarios,
		lost_merge_scenarios,
		lost_base_scenarios,
		relay_scenarios,
		choice_scenarios,
		idle_scenarios,
		rewind_scenarios,
		accident_scenarios,
	};

	for (size_t i = 0; i < ARRAY_LEN(tables); i++)
		for (const struct scenario *scenario = tables[i]; scenario->name; scenario++)
			if (index-- == 0)
				return scenario;
	return NULL;
}

static const struct scenario *find_scenario(const char *name)
{
	const struct scenario *scenario;

	for (unsigned i = 0; (scenario = scenario_at(i)); i++)
		if (strcmp(scenario->name, name) == 0)
			return scenario;
	for (size_t i = 0; i < ARRAY_LEN(seeded_runs); i++)
		if (strcmp(seeded_runs[i].name, name) == 0)
			return &seeded_runs[i];
	return NULL;
}

/* Returns the exit code of @child as a shell gives it. */
static int wait_for_exit(pid_t child)
{
	int status;

	need(waitpid(child, &status, 0) == child);
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* ---- one run ---- */

/* The run happens in a child, so that its disks are removed even after a crash. */
static int run(const struct scenario *scenario, uint64_t seed)
{
	const struct rlimit cpu = { CPU_SECONDS_MAX, CPU_SECONDS_MAX };
	char in_memory[] = "/dev/shm/pinfs-world-XXXXXX", on_disk[] = "/tmp/pinfs-world-XXXXXX";
	const char *folder = mkdtemp(in_memory) ? in_memory : mkdtemp(on_disk);
	pid_t child;
	int code;

	need(folder && (child = fork()) >= 0);
	if (child == 0) {
		need(scenario->run == household_year || setrlimit(RLIMIT_CPU, &cpu) == 0);
		world_begin(seed, folder);
		scenario->run();
		story_end();
	}
	code = wait_for_exit(child);
	if (getenv("PINFS_SIM_KEEP"))
		printf("The disks are in %s\n", folder);
	else
		disk_remove(folder);
	return code;
}

/* ---- tests ---- */

struct outcome {
	int code;
	struct buf story; /* ends with a zero in place of the last newline */
};

static struct outcome run_apart(char *program, const struct scenario *scenario, uint64_t seed,
				bool has_real_ciphers)
{
	const int output = memfd_create("story", MFD_CLOEXEC);
	char name[256], number[32], output_path[32], option[] = "--ciphers";
	char *const arguments[] = { program, name, number, has_real_ciphers ? option : NULL, NULL };
	struct outcome outcome = { .story = BUF_INIT(0) };
	posix_spawn_file_actions_t actions;
	pid_t child;

	snprintf(name, sizeof(name), "%s", scenario->name);
	snprintf(number, sizeof(number), "%" PRIu64, seed);
	snprintf(output_path, sizeof(output_path), "/proc/self/fd/%d", output);
	need(output >= 0 && posix_spawn_file_actions_init(&actions) == 0);
	need(posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO) == 0);
	need(posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO) == 0);
	need(posix_spawn(&child, "/proc/self/exe", &actions, NULL, arguments, environ) == 0);
	posix_spawn_file_actions_destroy(&actions);
	outcome.code = wait_for_exit(child);
	need(path_read(output_path, STORY_BYTES_MAX, &outcome.story, NULL) == 0);
	close(output);
	outcome.story.len -= outcome.story.len > 0;
	need(buf_terminate(&outcome.story) == 0);
	return outcome;
}

/* Returns the start of the last @n lines. */
static const char *last_lines(const struct outcome *outcome, unsigned n)
{
	const char *story = (const char *)outcome->story.data, *at = story + outcome->story.len;

	while (at > story && (at[-1] != '\n' || --n > 0))
		at--;
	return at;
}

static void print_comment(const char *text)
{
	for (const char *line = text; line;
	     line = strchr(line, '\n') ? strchr(line, '\n') + 1 : NULL)
		printf("# %.*s\n", (int)strcspn(line, "\n"), line);
}

/* Returns what is wrong with @outcome, or NULL. */
static const char *find_failure(const struct scenario *scenario, const struct outcome *outcome)
{
	if (outcome->code != EXIT_SUCCESS && outcome->code != EXIT_FAULT)
		return "the run has crashed";
	if (!scenario->known_fault)
		return outcome->code == EXIT_FAULT ? "the judge has found a fault" : NULL;
	if (outcome->code == EXIT_SUCCESS)
		return scenario->is_provoked
			   ? "the judge has missed the fault"
			   : "the known fault is gone: remove its mark in scenarios.c";
	return strstr(last_lines(outcome, 1), scenario->known_fault)
		   ? NULL
		   : "the judge has found another fault than the known one";
}

/* Prints the result of one test. Returns whether it has passed. */
static bool test(char *program, const struct scenario *scenario, uint64_t seed, bool repeats)
{
	static unsigned n_tests;
	struct outcome first = run_apart(program, scenario, seed, false), second = { 0 };
	const char *failure = find_failure(scenario, &first);

	tally_add_story((const char *)first.story.data);
	if (!failure && repeats) {
		second = run_apart(program, scenario, seed, true);
		if (strcmp((char *)first.story.data, (char *)second.story.data) != 0)
			failure = "a second run, with --ciphers, has another story or trace";
	}
	printf("%s %u - %s, seed %" PRIu64 "%s\n", failure ? "not ok" : "ok", ++n_tests,
	       scenario->name, seed,
	       scenario->known_fault && !scenario->is_provoked ? " (a known fault)" : "");
	if (failure) {
		printf("# seed %" PRIu64 "\n", seed); /* ./test looks for this line. */
		print_comment(last_lines(&first, LINES_SHOWN));
		printf("# %s. The whole story: %s %s %" PRIu64 "\n", failure, program,
		       scenario->name, seed);
	}
	fflush(stdout);
	buf_deinit(&first.story);
	buf_deinit(&second.story);
	return !failure;
}

static uint64_t setting(const char *variable, uint64_t usual)
{
	const char *text = getenv(variable);

	return text ? strtoull(text, NULL, 10) : usual;
}

static int test_seeds(char *program, const struct scenario *scenario, bool needs_all_rules)
{
	const uint64_t first = setting("PINFS_SIM_FIRST", 1);
	const uint64_t wanted = setting("PINFS_SIM_SEEDS", USUAL_SEEDS);
	const uint64_t most = needs_all_rules ? COVER_FACTOR * wanted : wanted;
	bool have_passed = true;
	uint64_t n = 0;

	for (; n < wanted || (n < most && tally_find_unused_rule()); n++)
		have_passed &= test(program, scenario, first + n, n % REPEAT_ONE_IN == 0);
	tally_print("# ");
	if (needs_all_rules) {
		const char *unused = tally_find_unused_rule();

		printf("%s %" PRIu64 " - each rule has applied\n", unused ? "not ok" : "ok", n + 1);
		if (unused)
			printf("# The rule %s has never applied.\n", unused);
		have_passed &= !unused;
	}
	printf("1..%" PRIu64 "\n", n + needs_all_rules);
	return have_passed ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int sweep_seeds(char *program, const struct scenario *scenario)
{
	const uint64_t first = setting("PINFS_SIM_FIRST", 1);
	const uint64_t n = setting("PINFS_SIM_SEEDS", USUAL_SEEDS);
	unsigned n_failed = 0;

	for (uint64_t seed = first; seed < first + n; seed++) {
		struct outcome outcome = run_apart(program, scenario, seed, false);
		const char *verdict = strstr((const char *)outcome.story.data, "WRONG: ");

		tally_add_story((const char *)outcome.story.data);
		if (!verdict)
			verdict = last_lines(&outcome, 1);
		if (outcome.code != EXIT_SUCCESS) {
			printf("seed %" PRIu64 ": %s%.*s\n", seed,
			       outcome.code == EXIT_FAULT ? "" : "CRASH: ",
			       (int)strcspn(verdict, "\n"), verdict);
			fflush(stdout);
			n_failed++;
		}
		buf_deinit(&outcome.story);
	}
	tally_print("");
	printf("%u of %" PRIu64 " seeds have failed\n", n_failed, n);
	return n_failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int test_scenarios(char *program)
{
	bool have_passed = true;
	unsigned n = 0;

	for (; scenario_at(n); n++)
		have_passed &= test(program, scenario_at(n), setting("PINFS_SIM_FIRST", 1), false);
	printf("1..%u\n", n);
	return have_passed ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int refuse_arguments(void)
{
	fputs(usage, stderr);
	return 2;
}

int main(int argc, char **argv)
{
	const struct scenario *scenario = argc == 3 ? find_scenario(argv[2]) : NULL;

	if (argc == 2 && strcmp(argv[1], "--scenarios") == 0)
		return test_scenarios(argv[0]);
	if (scenario && strcmp(argv[1], "--test") == 0)
		return test_seeds(argv[0], scenario, false);
	if (scenario && strcmp(argv[1], "--cover") == 0)
		return test_seeds(argv[0], scenario, true);
	if (scenario && strcmp(argv[1], "--sweep") == 0)
		return sweep_seeds(argv[0], scenario);
	if (argc < 3 || !(scenario = find_scenario(argv[1])))
		return refuse_arguments();
	for (int i = 3; i < argc; i++) {
		if (strcmp(argv[i], "--logs") == 0)
			details_show();
		else if (strcmp(argv[i], "--ciphers") == 0)
			ciphers_use_real();
		else
			return refuse_arguments();
	}
	return run(scenario, strtoull(argv[2], NULL, 10));
}
