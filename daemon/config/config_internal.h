/*
 * Helpers for the JSON documents of the configuration, private to config*.c and init*.c. They keep
 * no state, and the caller owns the documents. config.h describes the threads.
 */
#pragma once

#include <jansson.h>

#include "daemon/config/config.h"
#include "types/identity.h"
#include "util/buf.h"
#include "util/err.h"

/* Returns a borrowed reference to the section @path of @doc, such as "cluster" or "consensus.crdt",
 * or NULL if it is missing. Names are not case-sensitive. */
json_t *config_doc_get(json_t *doc, const char *path);

/* Parses the JSON text @data, which may be UTF-8 or UTF-16. The text is first converted to UTF-8 in
 * a temporary buffer, which is wiped afterwards. The caller owns *ret. Returns 0, -ENOMEM, or
 * -EINVAL with a message that names @file, the line and the column. */
int config_text_load(const char *file, const void *data, size_t len, json_t **ret, struct err *e);

/* Sets the section @path of @doc, such as "consensus.crdt", to @section. The caller keeps its own
 * reference. Returns 0 or -ENOMEM. */
int config_doc_put(json_t *doc, const char *path, json_t *section);

/* Sets the key "peername" of @cluster to the machine's host name, if the key is missing or empty.
 * @cluster is the section "cluster", with defaults and environment variables already applied.
 * Returns 0 or -errno. */
int config_doc_peername(json_t *cluster);

/* Appends @doc to @out, formatted as ipfs-cluster-service does, without a final newline. Returns 0
 * or -ENOMEM. */
int config_doc_text(const json_t *doc, struct buf *out);

/* Loads identity.json from @folder; CLUSTER_ID and CLUSTER_PRIVATEKEY override its values. If the
 * file is missing, the keys "id" and "private_key" are read from @cluster, the section "cluster" of
 * service.json. ipfs-cluster-service kept the identity there before 0.11. @cluster may be NULL.
 * Returns 0, -EINVAL if the identity is missing or invalid, or another -errno. */
int config_identity_load(const char *folder, json_t *cluster, struct identity *ret, struct err *e);
