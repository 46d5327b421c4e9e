/*
 * The functions of net/rpc/gorpc.h without a network: the test calls the registered methods.
 * Calls to other peers fail, unless gorpc_fake_reach allows them. Linked in place of the real ones.
 * Misuse of the real interface (two answers, an answer after the end) aborts, as do allocation
 * failures.
 */
#pragma once

#include "net/rpc/gorpc.h"

enum gorpc_fake_state {
	GORPC_FAKE_OPEN,
	GORPC_FAKE_FINISHED,
	GORPC_FAKE_FAILED,
	GORPC_FAKE_GONE, /* cancelled by the test or by gorpc_close */
};

/* Calls a method. If the method does not exist, or @peer may not call it, the call has failed on
 * return. Free it with gorpc_fake_free. */
struct gorpc_call *gorpc_fake_call(struct gorpc *g, const struct peerid *peer, const char *service,
				   const char *method);
/* Passes one argument; NULL: the end of the arguments. Ignored after the call has ended. */
void gorpc_fake_argument(struct gorpc_call *c, const void *p, size_t n);
void gorpc_fake_cancel(struct gorpc_call *c);
void gorpc_fake_free(struct gorpc_call *c);
/* Lets the caller accept @n more values and then be full; SIZE_MAX: no limit. Resumes the method if
 * it was full. */
void gorpc_fake_room(struct gorpc_call *c, size_t n);

/* Makes outgoing calls of @method, which is borrowed, wait for gorpc_fake_reply. */
void gorpc_fake_reach(struct gorpc *g, const char *method);
/* Returns the argument of the oldest outgoing call that waits, or NULL if there is none. */
const uint8_t *gorpc_fake_request(const struct gorpc *g, size_t *ret_n);
/* Ends that call with the value @p of @n bytes. */
void gorpc_fake_reply(struct gorpc *g, const void *p, size_t n);

enum gorpc_fake_state gorpc_fake_state(const struct gorpc_call *c);
enum gorpc_error gorpc_fake_error(const struct gorpc_call *c); /* error text of a failed call */
const char *gorpc_fake_text(const struct gorpc_call *c);       /* error type of a failed call */
bool gorpc_fake_is_held(const struct gorpc_call *c);
size_t gorpc_fake_values(const struct gorpc_call *c);
const uint8_t *gorpc_fake_value(const struct gorpc_call *c, size_t i, size_t *ret_n);
