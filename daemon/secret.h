/* The secret of a new configuration: random, or entered by the user. Before any thread exists. */
#pragma once

#include "daemon/init.h"
#include "util/err.h"

#define SECRET_BYTES 32
#define SECRET_TEXT (2 * SECRET_BYTES + 1)

int secret_format(const uint8_t bytes[SECRET_BYTES], char ret[SECRET_TEXT]);
int secret_make(char ret[SECRET_TEXT]);
/* Reads one line of standard input, without echo on a terminal. -EINVAL: no line, or too long. */
int secret_read(char ret[INIT_SECRET_MAX], struct err *e);
/* Gets a secret from @ask, usually secret_read. -EINVAL: not a valid secret. */
int secret_ask(int (*ask)(char ret[INIT_SECRET_MAX], struct err *e), char ret[SECRET_TEXT],
	       struct err *e);
