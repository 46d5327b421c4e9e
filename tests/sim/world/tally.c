#include "tests/sim/world/tally.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const names[COUNTER_NR] = {
	[RULE_SURVIVAL] = "1.survival",
	[RULE_IMPORTED] = "1.imported",
	[RULE_SYNCED] = "1.synced",
	[RULE_SIGHT] = "2.sight",
	[RULE_AGREEMENT] = "3.agreement",
	[RULE_ARRIVAL] = "3.arrival",
	[RULE_OFFLINE] = "3.offline",
	[RULE_DIRECT] = "3.direct",
	[RULE_CIRCUIT] = "3.circuit",
	[RULE_TUNNEL] = "3.tunnel",
	[RULE_TUNNELLED_BLOCK] = "3.tunnelled_block",
	[RULE_NAME] = "4.name",
	[RULE_CONFLICT] = "4.conflict",
	[RULE_VERSION] = "5.version",
	[RULE_SIXTH_DAY] = "5.sixth_day",
	[RULE_VERSIONS_END] = "5.end",
	[RULE_COPY] = "6.copy",
	[RULE_ENTRY] = "6.entry",
	[RULE_COVER] = "6.cover",
	[RULE_STATE] = "7.state",
	[RULE_REPORT] = "8.report",
	[RULE_NOTHING_MISSING] = "8.nothing_missing",
	[RULE_NO_PROBLEM] = "9.no_problem",
	[RULE_STUCK] = "10.stuck",
	[RULE_HOLE_LISTED] = "11.listed",
	[RULE_WORK_AFTER_LOSS] = "11.work",
	[RULE_RETURN] = "11.return",
	[RULE_RECORD] = "12.record",
	[RULE_RECORD_BY_WRONG_DATE] = "12.wrong_date",
	[RULE_CAUSE] = "13.cause",
	[RULE_CHOICE] = "14.choice",
	[RULE_CHOICE_RENAMED] = "14.renamed",
	[RULE_CHOICE_REFUSED] = "14.refused",
	[RULE_LAST_COPY] = "15.last_copy",
	[RULE_HANDED_OVER] = "15.handed_over",
	[RULE_UNWANTED] = "16.unwanted",
	[RULE_NUMBER_MET] = "16.number",
	[RULE_FREED] = "16.freed",
	[LOST_BY_POWER] = "1.power",
	[LOST_BY_DESTRUCTION] = "1.destroyed",
	[LOST_BY_IMPORT] = "1.import",
	[LOST_BY_RESET] = "1.reset",
	[LOST_BY_MOVE] = "1.moved",
	[LOST_BY_ACCIDENTS] = "1.only_kept",
	[LOST_WITH_FOLDER] = "1.removed_folder",
	[SIGHT_MOVED] = "2.move",
	[SIGHT_RESTORED] = "2.restore",
	[SIGHT_IMPORTED] = "2.import",
	[SIGHT_FORGOTTEN] = "2.forgetting",
	[SIGHT_COPY] = "2.copy",
	[SIGHT_REMOVED_FOLDER] = "2.removed_folder",
	[SIGHT_RESET] = "2.reset",
	[SIGHT_RENAMED] = "2.rename",
	[SIGHT_LOSS] = "2.loss",
	[SIGHT_NEEDED] = "2.needed",
	[WEEK_FOR_LOSS] = "3.week",
	[NAME_LENIENT] = "4.lenient",
	[NAME_NEEDED] = "4.needed",
	[VERSION_FULL_DISK] = "5.full_disk",
	[VERSION_DESTROYED] = "5.destroyed",
	[COPY_UNSCRUBBED] = "6.unscrubbed",
	[REPORT_OF_STALE_PIN] = "8.stale_pin",
	[NOT_WHOLE] = "9.not_whole",
	[FAILED_FULL_DISK] = "13.full_disk",
	[FAILED_CRASH] = "13.crash",
	[FAILED_RACE] = "13.race",
	[FAILED_OUTAGE] = "13.outage",
	[FAILED_LOSS] = "13.loss",
};

static unsigned long counts[COUNTER_NR];

void tally(enum counter counter)
{
	counts[counter]++;
}

void tally_print(const char *prefix)
{
	printf("%srules:", prefix);
	for (int i = COUNTER_NONE + 1; i < COUNTER_NR; i++) {
		if (i == FIRST_EXCEPTION)
			printf("\n%sexceptions:", prefix);
		if (counts[i] > 0)
			printf(" %s=%lu", names[i], counts[i]);
	}
	putchar('\n');
}

void tally_add_story(const char *story)
{
	const char *lines = strstr(story, "\nrules:");

	for (int i = COUNTER_NONE + 1; lines && i < COUNTER_NR; i++) {
		const char *found;
		char key[64];

		snprintf(key, sizeof(key), " %s=", names[i]);
		found = strstr(lines, key);
		if (found)
			counts[i] += strtoul(found + strlen(key), NULL, 10);
	}
}

const char *tally_find_unused_rule(void)
{
	for (int i = COUNTER_NONE + 1; i < FIRST_EXCEPTION; i++)
		if (counts[i] == 0)
			return names[i];
	return NULL;
}
