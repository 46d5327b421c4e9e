/*
 * The parts of --init --owner-only and --no-owner-only around config_init, which writes the
 * setting. They move the API of a stopped Kubo at once (kubo_socket.h), so that the result does not
 * depend on who starts Kubo, or on whether the peer starts first.
 *
 * The functions block. Call them before any thread exists.
 */
#pragma once

#include "util/err.h"

/* Returns the port that service.json in @folder must name once its Kubo has lost the socket, or 0
 * if the present address stays right. The default port may lead to another person's Kubo. */
unsigned owner_only_port_after_opt_out(const char *folder);

/* Applies the setting in @folder to Kubo, and prints what is left to do and what stays open.
 * Returns 0 or -errno. */
int owner_only_apply(const char *folder, struct err *e);
