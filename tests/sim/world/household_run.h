/*
 * A household with two servers and two laptops that are often off, and 200 changes a day
 * (docs/dev/simulation.md). Each week ends with an agreement, and tells what the pinset costs.
 */
#pragma once

/* Runs for a year, and expects that the pinset and its version vectors stop growing. */
void household_year(void);

/* Runs for two days. */
void household_days(void);
