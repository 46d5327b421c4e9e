#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

struct CMUnitTest unit_tests[UNIT_TESTS_MAX];

int unit_run(CMFixtureFunction setup, CMFixtureFunction teardown)
{
	/* Entries without a name do not count. */
	return cmocka_run_group_tests_name(program_invocation_short_name, unit_tests, setup,
					   teardown);
}

void unit_report_skip(const char *name)
{
	if (getenv("CMOCKA_MESSAGE_OUTPUT")) /* meson chooses TAP with that variable. */
		printf("ok # SKIP %s\n# ", name);
}

unsigned unit_rounds(unsigned all)
{
	return getenv("PINFS_EXTENDED") ? all : (all + 4) / 5;
}

__attribute__((weak)) int main(void)
{
	return unit_run(NULL, NULL);
}
