/*
 * Creates the text of a new service.json. Private to --init.
 */
#pragma once

#include <jansson.h>

#include "daemon/init.h"
#include "util/buf.h"

#define INIT_HTTP_RIGHTS "http_rights"
#define INIT_ON_DEMAND "on_demand"

struct invitation;

struct init_service {
	enum config_consensus consensus;
	json_t *peers;      /* IDs, borrowed; if there are any, only they are trusted */
	const char *secret; /* "": use CLUSTER_SECRET, or create one */
	bool random_ports;
	const char *http_rights; /* NULL: that of the environment, or "mount" */
	bool on_demand;
	const struct invitation *invitation; /* It is NULL without --join. */
};

/* Appends the text. -EINVAL: invalid variables. */
int init_service_text(const struct init_service *sv, struct buf *out, struct err *e);
/* --randomports: replaces the ports of all listen addresses in a service.json by free ones. */
int init_service_ports(json_t *doc, struct err *e);
/* Sets a key of the section fuse in a service.json. It takes over @value, which may be NULL. */
int init_service_set_fuse(json_t *doc, const char *key, json_t *value, struct err *e);
/* --join: sets the secret of the invitation in a service.json. A peer that @is_new in the cluster
 * also gets the other values that all members share. */
int init_service_join(json_t *doc, const struct invitation *invitation, bool is_new, struct err *e);
