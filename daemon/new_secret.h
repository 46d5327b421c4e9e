/*
 * The parts of --init --new-secret around config_init, which writes the secret. Call these
 * functions before any thread exists. They only borrow their arguments.
 */
#pragma once

#include "daemon/init.h"
#include "util/err.h"

/* Checks that a new secret in the configuration folder @folder would take effect. Returns 0, or
 * -EINVAL if the folder has no service.json, or if CLUSTER_SECRET overrides that file. */
int new_secret_check(const char *folder, struct err *e);

/* Writes a random secret to @ret, as init_options.ask_secret. Returns 0 or -errno. */
int new_secret_make(char ret[INIT_SECRET_MAX], struct err *e);

/* Prints the next steps, and the members that the peer of @folder remembers. */
void new_secret_report(const char *folder);
