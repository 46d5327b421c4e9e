/*
 * Collects the problems that the modules of cluster/ and of the layers below it report. Any thread
 * may call the functions.
 */
#pragma once

#include "types/problem.h"

struct cluster;

/* Adds these problems to those of the higher layers, which @problems has already. Then removes the
 * dismissed ones from the whole list, and gives its peers their names. */
void cluster_report(struct cluster *cluster, struct problems *problems);
