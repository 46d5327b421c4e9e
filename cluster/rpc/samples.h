/*
 * Chooses the pins about which a spot check (spot_check.h) asks the members.
 *
 * Each member gets the pin of its own that has changed last, the two last ones whose grace period
 * is over, and its oldest one. The search reads a bounded number of rows, however large the pinset
 * is. If those rows have no pin of a member, the member gets a pin of others, which still shows
 * whether it receives changes.
 *
 * The module has no state. Any thread may call it, and the caller owns the results.
 */
#pragma once

#include "store/pinset.h"
#include "types/versions/choice_set.h"

struct cluster;

#define SAMPLES_MAX 48

/* A member for which samples are wanted. */
struct sampled_member {
	struct peerid id;
	enum standing standing;

	/* The results. Bit i stands for the sample i. */
	uint64_t asked;     /* the samples about which to ask the member */
	uint64_t held;      /* those among them that it should hold */
	bool may_hold_pins; /* It is false if the member is not expected to hold any pin. */
};

struct samples {
	struct sample {
		struct cid cid;
		bool is_recent;
	} v[SAMPLES_MAX];
	size_t n;
};

/* Returns whether the last change of @row is within its grace period at the Unix time @now_ns, so
 * that a member which lacks the change does not count as behind. */
bool samples_is_recent(const struct pin_row *row, int64_t now_ns);

/* Fills @ret, and the zeroed results of the @n_members @members. @changed has @n_changed serials of
 * pins that have changed lately, which need not exist. Returns 0 or -errno. */
int samples_choose(const struct cluster *cluster, const struct store_txn *txn,
		   const uint64_t *changed, size_t n_changed, struct sampled_member *members,
		   size_t n_members, struct samples *ret);
