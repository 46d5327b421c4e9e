/*
 * Errors. Functions of pinfs return 0 (or a count) on success and -errno on failure. Most errors
 * end up as the reply to a FUSE request, which needs an errno.
 *
 * A function whose errors users will read has a struct err * as its last parameter, and stores a
 * message there on failure. On success, it leaves the struct unchanged. The caller may pass NULL.
 *
 * Meaning of the codes throughout this program:
 * -EINVAL        invalid input of a user       -EBADMSG   malformed bytes from disk or a peer
 * -ENOENT        does not exist                -EEXIST    exists already
 * -ENOSPC        disk or LMDB map is full, or too few peers for the replication factors
 * -EHOSTUNREACH  no leader, no trusted peer    -ETIMEDOUT timeout
 * -EPERM         not permitted                 -EROFS     read-only, or shutting down
 * -EBUSY         in use, or in progress        -ECANCELED cancelled by the caller
 * -EFBIG         over a size limit             -EPROTO    protocol error
 *
 * A peer also refuses changes with -EROFS if its configuration sets "follower_mode".
 */
#pragma once

/* An error with a message for users. */
struct err {
	int code; /* a negative errno, or 0 if no error is set */
	char msg[512];
};

/* Stores @code and the formatted message in @e, unless @e is NULL. Returns @code, so that callers
 * can write "return err_set(...)". Any thread may call it. */
int err_set(struct err *e, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/*
 * Prefixes the message in @e with the formatted text and ": ", and returns @e->code. If @e holds no
 * error yet, first sets it to @code, with strerror's text as the message. If @e is NULL, only
 * returns @code.
 */
int err_wrap(struct err *e, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/*
 * Stores the negative errno @code in @e, unless @e is NULL. The message is the formatted text, then
 * ": ", then strerror's text for the error. Returns @code.
 */
int err_sys(struct err *e, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
