/* Counts how often each rule of the judge and each exception has applied. The name of a counter
 * begins with the number of its rule in docs/dev/simulation.md. */
#pragma once

enum counter {
	COUNTER_NONE,

	RULE_SURVIVAL,
	RULE_IMPORTED,
	RULE_SYNCED,
	RULE_SIGHT,
	RULE_AGREEMENT,
	RULE_ARRIVAL,
	RULE_OFFLINE,
	RULE_DIRECT,
	RULE_CIRCUIT,
	RULE_TUNNEL,
	RULE_TUNNELLED_BLOCK,
	RULE_NAME,
	RULE_CONFLICT,
	RULE_VERSION,
	RULE_SIXTH_DAY,
	RULE_VERSIONS_END,
	RULE_COPY,
	RULE_ENTRY,
	RULE_COVER,
	RULE_STATE,
	RULE_REPORT,
	RULE_NOTHING_MISSING,
	RULE_NO_PROBLEM,
	RULE_STUCK,
	RULE_HOLE_LISTED,
	RULE_WORK_AFTER_LOSS,
	RULE_RETURN,
	RULE_RECORD,
	RULE_RECORD_BY_WRONG_DATE,
	RULE_CAUSE,
	RULE_CHOICE,
	RULE_CHOICE_RENAMED,
	RULE_CHOICE_REFUSED,
	RULE_LAST_COPY,
	RULE_HANDED_OVER,
	RULE_UNWANTED,
	RULE_NUMBER_MET,
	RULE_FREED,

	/* The exceptions. Those that end in NEEDED count the checks that would have failed. */
	LOST_BY_POWER,
	LOST_BY_DESTRUCTION,
	LOST_BY_IMPORT,
	LOST_BY_RESET,
	LOST_WITH_FOLDER,
	LOST_BY_MOVE,
	LOST_BY_ACCIDENTS,
	SIGHT_MOVED,
	SIGHT_RESTORED,
	SIGHT_IMPORTED,
	SIGHT_FORGOTTEN,
	SIGHT_COPY,
	SIGHT_REMOVED_FOLDER,
	SIGHT_RESET,
	SIGHT_RENAMED,
	SIGHT_LOSS,
	SIGHT_NEEDED,
	WEEK_FOR_LOSS,
	NAME_LENIENT,
	NAME_NEEDED,
	VERSION_FULL_DISK,
	VERSION_DESTROYED,
	COPY_UNSCRUBBED,
	REPORT_OF_STALE_PIN,
	NOT_WHOLE,
	FAILED_FULL_DISK,
	FAILED_CRASH,
	FAILED_RACE,
	FAILED_OUTAGE,
	FAILED_LOSS,
	COUNTER_NR,
	FIRST_EXCEPTION = LOST_BY_POWER,
};

/* Adds one. Any fiber may call it. */
void tally(enum counter counter);

/* Prints a line for the rules and one for the exceptions, each after @prefix. */
void tally_print(const char *prefix);

/* Adds the counters that the @story of another process has printed. */
void tally_add_story(const char *story);

/* Returns the name of a rule that has never applied, or NULL. */
const char *tally_find_unused_rule(void);
