/*
 * Reports the progress of balancing, which moves pins from fuller disks to emptier ones. A user
 * starts it by writing to peers/balance, for example after adding a machine.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct cluster;

struct cluster_balance {
	bool running; /* The members are balancing their disks. */
	/* If @running, the bytes that the members still have to move. Otherwise, the bytes that
	 * they would move if balancing were started now. */
	int64_t bytes;
};

/* Fills *ret with the progress of balancing in the whole cluster. Any thread may call it. */
void cluster_balance(struct cluster *cluster, struct cluster_balance *ret);
