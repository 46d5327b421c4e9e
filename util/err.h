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

#include <stdint.h>

/* Tells apart errors with the same code, for callers that act on the difference. No caller may
 * search the message for that. */
enum err_cause {
	ERR_OTHER,
	ERR_AT_POSITION,  /* Input is invalid, and the message has the line and the column. */
	ERR_CONVERTIBLE,  /* The message ends with a command that prints the input as plain text. */
	ERR_OTHER_SECRET, /* A dialled peer uses another cluster secret. */
	ERR_NOT_PINNED,   /* The pinset lacks the pin that a request is about. */
	ERR_FACTOR_MIN,   /* replication_factor_min is out of range. */
	ERR_FACTOR_MAX,   /* replication_factor_max is out of range. */
	ERR_FACTOR_ORDER, /* The minimum of the replication factors is above the maximum. */
	ERR_FACTOR_MIXED, /* Only one of the replication factors is -1. */
	ERR_EXPIRED,      /* A new expiry is in the past. */
};

/* What a user can do about an error. The message says that for a shell, and the web page has its
 * own words for each value. Unlike the cause, the remedy also holds for a larger operation. */
enum err_remedy {
	ERR_NO_REMEDY,
	ERR_UNPACK,         /* The input is compressed. */
	ERR_SAVE_AS_UTF8,   /* The input has another encoding. */
	ERR_CHOOSE_TEXT,    /* The input is binary. */
	ERR_ADD_PEERS,      /* @amount more peers have to take a copy. */
	ERR_ALLOW_REMOVALS, /* The mass-removal limit needs an allowance of @amount pins. */
	ERR_SET_PASSWORD,   /* The host name of a request may belong to another site. */
	ERR_CHOOSE_PINS,    /* The list to restore has no pins. */
};

/* An error with a message for users. */
struct err {
	int code; /* a negative errno, or 0 if no error is set */
	char msg[512];
	enum err_cause cause;
	/* If @msg quotes the error of another program, the offset of that text. Otherwise 0. */
	unsigned quoted_at;
	enum err_remedy remedy;
	uint64_t amount;
};

/* Stores @code and the formatted message in @e, unless @e is NULL. Returns @code, so that callers
 * can write "return err_set(...)". Any thread may call it. */
int err_set(struct err *e, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Works like err_set, and also stores @cause. */
int err_set_cause(struct err *e, int code, enum err_cause cause, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Gives the error in @e a remedy, unless @e is NULL. */
void err_suggest(struct err *e, enum err_remedy remedy, uint64_t amount);

/* Copies @from to @e, with @code in place of its code, unless @e is NULL. Returns @code. */
int err_copy(struct err *e, int code, const struct err *from);

/*
 * Prefixes the message in @e with the formatted text and ": ", and returns @e->code. If @e holds no
 * error yet, first sets it to @code, with strerror's text as the message. If @e is NULL, only
 * returns @code. The result is the error of a larger operation, so its cause is ERR_OTHER.
 */
int err_wrap(struct err *e, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/*
 * Stores the negative errno @code in @e, unless @e is NULL. The message is the formatted text, then
 * ": ", then strerror's text for the error. Returns @code.
 */
int err_sys(struct err *e, int code, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
