/*
 * Reads and writes the peerstore file, which lists the addresses of known peers: one multiaddr per
 * line, including /p2p/<peer ID>. Lines that do not begin with '/' are comments.
 *
 * Users may edit the file, and save it as UTF-8 or UTF-16. Two marker comments enclose the section
 * that pinfs writes, and pinfs replaces only the addresses in that section. The users' lines are
 * preserved in order.
 *
 * Threads: file access blocks, so do it before the event loop runs, or in libuv's thread pool.
 * Ownership: the caller frees a struct peerstore with peerstore_clear.
 *
 * Source: ipfs-cluster 1.1.6 pstoremgr/pstoremgr.go.
 */
#pragma once

#include <stddef.h>

#include "types/multiaddr.h"
#include "util/buf.h"
#include "util/err.h"

#define PEERSTORE_BYTES_MAX (4 * 1024 * 1024)
#define PEERSTORE_ENTRIES_MAX 16384

/* The addresses of a peerstore file, in the order of its lines. */
struct peerstore {
	struct multiaddr *v;
	size_t n;
};

/* Called for each invalid line, which the parser skips. @line is the line number, counted from 1,
 * and @why says what is wrong. */
typedef void (*peerstore_bad)(void *arg, size_t line, const struct err *why);

/* Reads the addresses of the file @path into @ret. A missing file yields an empty list. @bad is
 * called for each invalid line, and may be NULL. Returns 0, -EFBIG if the file has too many bytes
 * or addresses, or another -errno. */
int peerstore_read(const char *path, peerstore_bad bad, void *arg, struct peerstore *ret,
		   struct err *e);

/* Parses @text, the content of a peerstore file, into @ret. @bad is called for each invalid line,
 * and may be NULL. Returns 0, -EINVAL for binary data, -EFBIG for too many addresses, or
 * -ENOMEM. */
int peerstore_parse(const char *text, size_t len, peerstore_bad bad, void *arg,
		    struct peerstore *ret, struct err *e);

/* Frees the addresses and leaves an empty list. */
void peerstore_clear(struct peerstore *peerstore);

/* Appends @address and a newline to @out. Returns 0, -EINVAL if the address contains a control
 * character or invalid UTF-8, or -errno if the buffer cannot grow. */
int peerstore_line(const struct multiaddr *address, struct buf *out);

/* Appends to @out an updated copy of @text, the content of a peerstore file. In the copy, the @n
 * @addresses replace the addresses between pinfs's two marker comments. An address is left out if a
 * user's line already contains it, or if peerstore_line rejects it. Returns 0, -EINVAL if @text is
 * binary data, or another -errno. */
int peerstore_merge(const char *text, size_t len, const struct multiaddr *addresses, size_t n,
		    struct buf *out, struct err *e);

/* Applies peerstore_merge to the file @path, and rewrites the file if its content changes. A
 * missing file is created with mode 0644. Returns 0 or -errno. */
int peerstore_write(const char *path, const struct multiaddr *addresses, size_t n, struct err *e);
