/*
 * Loads the effective configuration: service.json and identity.json, overridden by the CLUSTER_*
 * environment variables.
 *
 * Every error that a user must correct in these files or variables is -EINVAL (exit status 78),
 * including a missing file. System errors such as -EACCES and -EIO are returned unchanged.
 *
 * Threads: load the configuration before any thread exists. It does not change after startup.
 * Ownership: a struct config owns all that it points to. The caller frees it with config_free.
 */
#pragma once

#include <jansson.h>

#include "cluster/context/cluster_config.h"
#include "consensus/crdt_config.h"
#include "consensus/raft_config.h"
#include "fs/fs_config.h"
#include "http/http_config.h"
#include "ipfs/kubo.h"
#include "store/store_config.h"
#include "types/identity.h"
#include "util/buf.h"
#include "util/err.h"
#include "util/quote.h"

#define CONFIG_FILE "service.json"
#define CONFIG_IDENTITY_FILE "identity.json"
#define CONFIG_PEERSTORE_FILE "peerstore"
#define CONFIG_BYTES_MAX (1024 * 1024) /* The maximum size of a configuration file. */

enum config_consensus {
	CONFIG_CRDT,
	CONFIG_RAFT
};

/* What an option of --init asks of a setting that is true or false. */
enum config_switch {
	CONFIG_UNCHANGED,
	CONFIG_ON,
	CONFIG_OFF
};

struct config {
	char *folder;    /* The path of the configuration folder. */
	char *peerstore; /* The path of the file with the addresses of known peers. */
	/* Selects @crdt or @raft. The struct of the unused engine has default values. */
	enum config_consensus consensus;
	struct identity identity;
	struct cluster_config cluster;
	struct crdt_config crdt;
	struct raft_config raft;
	struct kubo_config kubo;
	struct tracker_config tracker;
	struct allocator_config allocator;
	struct monitor_config monitor;
	struct informer_config informer;
	struct store_config store;
	struct fs_config fs;
	struct http_config restapi, pinsvcapi, ipfsproxy;
	struct http_metrics_config metrics;
	/* All effective values as JSON, including secrets, in the order in which
	 * ipfs-cluster-service writes them. */
	json_t *doc;
};

/* Loads the configuration from @folder, and logs warnings about unknown keys and doubtful values.
 * Initialise libsodium with hash_init first. Returns 0, -EINVAL if the configuration is missing or
 * invalid, or another -errno. */
int config_load(const char *folder, struct config **ret, struct err *e);

/* Parses @data, the text of service.json. The identity and the folder of the result stay unset.
 * @src supplies the file name for messages, and the callbacks for warnings and environment
 * variables. If src->getenv is NULL, the environment is ignored. Returns 0, -EINVAL, or another
 * -errno. */
int config_parse(const void *data, size_t len, const struct conf_source *src, struct config **ret,
		 struct err *e);

/* Wipes the private key and frees the configuration. @config may be NULL. */
void config_free(struct config *config);

/* Appends the effective service.json and a newline to @out, for display: secrets, passwords and
 * private keys are replaced by "XXX_hidden_XXX". Returns 0 or -errno. */
int config_json_public(const struct config *config, struct buf *out);

/* Appends identity.json without the private key, and a newline, to @out. Returns 0 or -errno. */
int config_identity_public(const struct config *config, struct buf *out);

/* Returns the default configuration folder, which the caller frees: $IPFS_CLUSTER_PATH, or else
 * $HOME/.ipfs-cluster. Returns NULL if neither variable is set, or memory is short. */
char *config_default_folder(void);

#define CONFIG_OPTION_MAX (QUOTE_WORD_MAX + 16)
/* Writes " -o config=FOLDER" to @out, for messages that tell the user which pinfs command to run.
 * Writes "" if the option is not needed, because @folder is ~/.ipfs-cluster and IPFS_CLUSTER_PATH
 * is not set. Returns @out. */
const char *config_option(const char *folder, char out[CONFIG_OPTION_MAX]);

/* Returns a copy of @path, prefixed with the configuration folder if @path is relative. The caller
 * frees it. Returns NULL if memory is short. */
char *config_resolve_folder(const struct config *config, const char *path);

/* Loads service.json leniently, without the identity and without warnings, to find a peer's
 * folders. If the file is missing or invalid, defaults replace the unusable parts, and @why gets
 * the reason although the call succeeds. Returns 0 or -errno. */
int config_peek(const char *folder, struct config **ret, struct err *why);

/* Returns the path of the data folder, which holds data.mdb. The path is read from the service.json
 * in the configuration folder @folder. If service.json is unusable, returns the default path. The
 * caller frees the result, which is NULL if memory is short. */
char *config_data_folder(const char *folder);

/* Returns the path of ipfs-cluster-service's raft folder, without trailing slashes. The caller
 * frees it. Returns NULL if memory is short. */
char *go_folder_raft(const struct config *config);
