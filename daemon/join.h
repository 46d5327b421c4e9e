/*
 * Implements --join: configures the peer as a member of the cluster that an invitation describes.
 * The actual join happens afterwards, when the peer starts and welcome_start dials the inviting
 * member.
 *
 * join_configure forks, and does its work in the child process. That is only safe in a process with
 * a single thread, so call the function before any other thread exists.
 */
#pragma once

#include "daemon/options.h"
#include "util/err.h"

/* Reads the invitation and writes the configuration, printing progress and errors. Files are only
 * changed if the inviting member answers, or if the local peer is already a member. The paths in
 * @options must be absolute. Returns an exit code. */
int join_configure(const struct options *options);
