/*
 * Creates and edits the content of service.json for --init and --join. It is private to init.c,
 * writes no files, and keeps no state. The caller owns the JSON documents.
 */
#pragma once

#include <jansson.h>

#include "daemon/init.h"
#include "util/buf.h"

#define INIT_HTTP_RIGHTS "http_rights"
#define INIT_ON_DEMAND "on_demand"
#define INIT_OWNER_ONLY "owner_only"

struct invitation;

/* The choices for a new service.json. */
struct init_service {
	enum config_consensus consensus;
	/* A borrowed array of peer IDs. Unless it is empty, it becomes trusted_peers (crdt) or
	 * init_peerset (raft). */
	json_t *peers;
	/* The cluster secret in hexadecimal, or "" to use CLUSTER_SECRET or a random secret. */
	const char *secret;
	bool random_ports;
	/* The value for the setting fuse.http_rights, which says what HTTP clients without a
	 * password may do. If the pointer is NULL, the value comes from the environment, and
	 * defaults to "mount". */
	const char *http_rights;
	bool on_demand;
	bool admits_others; /* fuse.owner_only is false, unless the environment has a value. */
	enum config_switch owner_only_option; /* This overrides both. */
	const struct invitation *invitation;  /* The invitation of --join, or NULL. */
};

/* Appends the text of a new service.json to @out. Returns 0, -EINVAL if a CLUSTER_* variable is
 * invalid, or another -errno. */
int init_service_text(const struct init_service *service, struct buf *out, struct err *e);

/* Replaces the ports of the listen addresses in @doc by free ports, for --randomports. Returns
 * 0 or -errno. */
int init_service_ports(json_t *doc, struct err *e);

/* Sets @key in the section "fuse" of @doc, and steals the reference to @value. Returns 0, or
 * -ENOMEM, also if @value is NULL. */
int init_service_set_fuse(json_t *doc, const char *key, json_t *value, struct err *e);

/* Sets fuse.owner_only in @doc, if there is a @request. Returns 0 or -ENOMEM. */
int init_service_set_owner_only(json_t *doc, enum config_switch request, struct err *e);

/* Gives the addresses of Kubo in @doc this @port, if they are the default. Returns 0 or -ENOMEM. */
int init_service_move_kubo(json_t *doc, unsigned port, struct err *e);

/* Copies the invitation's secret into the service.json document @doc. @is_new means that the peer
 * has never been a member of the inviting cluster. In that case, the other cluster-wide settings,
 * such as the consensus mode, are copied too. Returns 0 or -errno. */
int init_service_join(json_t *doc, const struct invitation *invitation, bool is_new, struct err *e);
