/*
 * Keeps the content of files/ out of a Kubo that other IPFS nodes can read, unless the user has
 * chosen that. privacy_judge in privacy_rules.h is the rule, and this module collects its facts.
 *
 * Invariant: once Kubo may have content of files/, pinfs takes its key away only after that choice.
 *
 * Any thread may call the functions, unless stated otherwise. The cluster owns the module's state.
 */
#pragma once

#include <stdbool.h>

#include "cluster/links/privacy_rules.h"
#include "util/err.h"

struct cluster;
struct cluster_config;
struct kubo_config;

/* Only "pinfs-kubo public" creates this empty file in the configuration folder. */
#define EXPOSURE_CHOICE_FILE "kubo-public"

/* Reads the facts that the configuration folder @folder and Kubo's repository have. The caller adds
 * `addresses` and `has_files`. This waits for the disk. */
struct privacy_facts exposure_read(const char *folder, const struct cluster_config *config,
				   const struct kubo_config *kubo);

/* Returns 0 for PRIVACY_ALLOWED. Otherwise returns -EROFS, with the commands that the user can
 * choose from. */
int exposure_explain(enum privacy_verdict verdict, struct err *e);

/* Returns 0 if Kubo may get new content of files/, which it counts as having from now on. Otherwise
 * returns an error of exposure_explain. Only the first call and a refusal wait for the disk. */
int exposure_admit(struct cluster *cluster, struct err *e);

/* Notes that Kubo may have content of files/ from an earlier run. */
void exposure_note_files(struct cluster *cluster);

/* Returns the verdict of the last second. */
enum privacy_verdict exposure_verdict(const struct cluster *cluster);

/* ---- loop's thread ---- */

/* Allocates cluster.exposure. Returns 0 or -ENOMEM. */
int exposure_new(struct cluster *cluster);

/* Renews the verdict, and logs when refusals begin. Call it each second, and when Kubo comes up. */
void exposure_tick(struct cluster *cluster);

/* Frees cluster.exposure, which may be NULL. */
void exposure_free(struct cluster *cluster);

/* Returns whether only its addresses show that a Kubo with content of files/ has no key. */
bool exposure_rests_on_addresses(struct cluster *cluster);

/* Calls @open, which makes Kubo lose its key, unless that would break the invariant. No content is
 * admitted meanwhile. Returns 0, -EPERM if the key must stay, or -EIO if @open returns false. */
int exposure_open(struct cluster *cluster, bool (*open)(struct cluster *cluster));
