/*
 * The mark of a restore. An import that sets a folder of files/ back brings an old version, which
 * later ones cover. A merge could not tell it from the version of a member that was offline, and
 * would undo the import. So the restored pin gets a lineage that has seen the undone versions. Pure
 * functions. Source: docs/merging.md.
 */
#pragma once

#include "types/lineage.h"

struct restore_version {
	struct lineage lineage;
	bool is_present; /* it is no earlier version */
};

/* A list of stamped pins. It may omit pins that are unrelated to the restored one. */
struct restore_versions {
	struct restore_version *v;
	size_t n;
};

struct restore {
	const struct lineage *pin; /* the lineage_of_pin of a present pin in the dump */
	struct restore_versions dumped, stored; /* in the dump, and in the pinset */
	int64_t now_s;
	uint64_t random_bits; /* for a new writer */
	const char *host;
};

/* 0: the pin stays as it is in the dump. 1: it has to get the lineage @ret. That is the one which
 * it has in the pinset, if it has been restored already. -ENOMEM; -E2BIG: see lineage_see. */
int restore_decide(const struct restore *restore, struct lineage *ret);
