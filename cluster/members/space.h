/*
 * Forecasts when the disks of the members will be full, if they keep filling as fast as in the last
 * days. Pins are allocated by free space, so the disks fill up together, and the main forecast is
 * for their sum. The free space of each member is sampled once a day, and saved in the file `space`
 * in the data folder.
 *
 * Any thread may call these functions, unless stated otherwise. The cluster owns the module's
 * state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "types/peerid.h"
#include "types/problem.h"

struct cluster;

/* Number of past days on which the forecast is based. */
#define SPACE_DAYS 7

/* A forecast of disk usage. Its times are Unix seconds. */
struct cluster_space {
	int64_t free;   /* total free bytes of the members */
	int64_t growth; /* increase of the used space in bytes per day */
	/* When @free will be used up. It is 0 if no growth was measured, or if the space lasts for
	 * 100 years or more. */
	int64_t full_s;
	/* The member whose disk will be full first, at @first_full_s. Empty if no disk is forecast
	 * to fill up within 100 years. */
	struct peerid first;
	int64_t first_full_s;
	int64_t since_s; /* time of the oldest sample used; 0 if there is none */
};

/* Computes the forecast for all trusted members that currently report free space. */
void cluster_space(struct cluster *cluster, struct cluster_space *ret);

/* Computes the forecast for the disk of @peer alone. */
void cluster_space_of(struct cluster *cluster, const struct peerid *peer,
		      struct cluster_space *ret);

/* ---- loop's thread ---- */

/* Allocates cluster.space, and loads the saved samples. Returns 0 or -ENOMEM. */
int space_new(struct cluster *cluster);

/* Samples the free space of each member that has no sample from the last day. Called each
 * second. */
void space_tick(struct cluster *cluster);

/* Frees cluster.space, which may be NULL. */
void space_free(struct cluster *cluster);

/* Reports that the present growth fills the disks within 30 days. Any thread may call it. */
void space_problems(struct cluster *cluster, struct problems *problems);
