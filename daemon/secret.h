/*
 * Generates the cluster secret for a new configuration, or reads it from the user. Call these
 * functions before any thread exists. The caller wipes the buffers that receive a secret.
 */
#pragma once

#include "daemon/init.h"
#include "util/err.h"

#define SECRET_BYTES 32
/* The size of a secret in hexadecimal, including the terminating zero. */
#define SECRET_TEXT (2 * SECRET_BYTES + 1)

/* Writes the secret @bytes to @ret in hexadecimal. Returns 0 or -ENOMEM. */
int secret_format(const uint8_t bytes[SECRET_BYTES], char ret[SECRET_TEXT]);

/* Writes a new random secret to @ret in hexadecimal. Returns 0 or -errno. */
int secret_make(char ret[SECRET_TEXT]);

/* Reads one line from standard input; on a terminal, it prompts and disables the echo. Returns 0,
 * or -EINVAL if the line is missing or too long. */
int secret_read(char ret[INIT_SECRET_MAX], struct err *e);

/* Calls @ask, usually secret_read, to read a secret, and writes the secret to @ret. Returns 0,
 * -EINVAL if the secret is not 64 hexadecimal digits, or another -errno. */
int secret_ask(int (*ask)(char ret[INIT_SECRET_MAX], struct err *e), char ret[SECRET_TEXT],
	       struct err *e);
