/*
 * Ends the parts of split CAR files (store/parts.h). Passes look at each root that has parts, and
 * end them in these cases:
 * - This peer is a holder of the pin, and its copy is confirmed.
 * - Other peers are the holders, and confirm their copies, as they do for a handover copy.
 * - The pin was removed, and the tracker has carried out its unpin. So the parts stay for as long
 *   as that unpin is postponed.
 *
 * A peer without parts makes no passes. Call the functions on the loop's thread.
 */
#pragma once

struct cid;
struct cluster;
struct split_cars;

/* Creates the state, which borrows @cluster. Returns NULL if memory is short. */
struct split_cars *split_cars_new(struct cluster *cluster);

/* Frees @cars, which may be NULL, after the cluster has ended all its work. */
void split_cars_free(struct split_cars *cars);

/* Reports that the store has got a part of @root. */
void split_cars_note_part(struct split_cars *cars, const struct cid *root);

/* Starts or continues a pass, if one is due. Call it each second. */
void split_cars_tick(struct split_cars *cars);
