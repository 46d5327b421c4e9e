/* What files.c and files_state.c share. */
#pragma once

#include "tests/sim/world/files.h"
#include "util/err.h"

struct content;
struct daemon;

extern struct err files_last_error;

struct content *files_content_of(struct daemon *daemon);

/* Calls @work as peer_call does. After a failure, files_last_error has the reason. */
int files_call(struct machine *machine, int (*work)(struct daemon *daemon, void *arg), void *arg);
