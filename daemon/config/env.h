/*
 * Guards against common mistakes in the CLUSTER_* environment variables. Docker Compose passes an
 * unset variable as an empty one, an env file with Windows line endings leaves a carriage return in
 * each value, and a misspelt name would silently have no effect.
 *
 * Call these functions before any thread exists.
 */
#pragma once

/*
 * Cleans the values of all CLUSTER_* variables and of IPFS_CLUSTER_PATH:
 * - Removes white space at both ends, a leading byte-order mark, and enclosing quotes.
 * - Unsets the variable if its value is then empty.
 * A value of only spaces is left unchanged, because it means an empty list.
 */
void env_clean(void);

/* Calls @warn for each unknown CLUSTER_* variable, and suggests the most similar known name. */
void env_check_names(void (*warn)(void *arg, const char *msg), void *arg);
