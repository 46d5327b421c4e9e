/*
 * Recognises the lines of the audit log that everyday work in files/ produces for each version.
 * They do not outlive a rotation (journal.h), so that they do not displace rarer lines.
 *
 * The module has no state, so any thread may call it.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/*
 * @members is the rest of a line with the operation "change", or "expire" if @is_expiry is true. It
 * begins after the name of the operation, and has @n bytes. Returns true if the line is about a
 * version that files/ has made, and says one of these things:
 * - The version was added.
 * - A newer version has replaced it, and has not shrunk the folder (version_info.shrunk).
 * - After any replacement, a peer has changed its pin without a user's request, as when it sets the
 * expiry.
 * - After any replacement, it has expired.
 */
bool audit_is_routine(const char *members, size_t n, bool is_expiry);
