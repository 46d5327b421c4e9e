/*
 * Runs gossipsub, libp2p's publish/subscribe protocol (gossip.h), over the host's streams. Each
 * stream is used in one direction. For sending, the module opens one stream to each peer that
 * supports the protocol. For receiving, it reads the streams that the peers open.
 *
 * Threads: only the event loop's thread.
 * Ownership: the object owns its streams and its gossip instance. pubsub_close frees it.
 *
 * Source: "Gossip" in docs/dev/network.md.
 */
#pragma once

#include "net/gossip/gossip.h"
#include "net/host/host.h"

/* The only protocol version that is offered. ipfs-cluster-service supports it. */
#define PUBSUB_PROTOCOL "/meshsub/1.1.0"
/* Maximum bytes queued for one peer. Further frames are dropped, as ipfs-cluster-service does. */
#define PUBSUB_QUEUE_MAX (1u << 20)
/* Maximum bytes for buffering frames that have only partly arrived, summed over all peers. Above
 * this limit, the stream of the peer that uses the most memory is reset. */
#define PUBSUB_PARTIAL_MAX (48u << 20)
/* The module rejects new streams from a peer that has sent at least PUBSUB_STRIKES_MAX malformed
 * frames within the last PUBSUB_STRIKES_MS. */
#define PUBSUB_STRIKES_MAX 4
#define PUBSUB_STRIKES_MS (10 * 60 * 1000)
/* A broken outgoing stream is reopened after a random delay of up to this time.
 *
 * The randomness matters if two processes use the same peer ID. A receiver keeps one stream per
 * peer ID, so whenever one process reopens its stream, the stream of the other process breaks. With
 * a fixed delay, the two would take turns in a fixed rhythm. The periodic messages of one process
 * could then always fall into the time when its stream is broken, and all be lost. */
#define PUBSUB_REOPEN_MS 1000

struct pubsub;

/* Creates the object and registers its protocol with @host, which must not have connections yet.
 * cfg->send and cfg->arg are ignored, because this module sends the frames itself. Returns 0 or
 * -errno. After an error, @host is unchanged and there is nothing to free. */
int pubsub_new(struct host *host, uv_loop_t *loop, const struct gossip_config *cfg,
	       struct pubsub **ret, struct err *e);

/* Lets the loop free @pubsub and then call @closed. Call it only after host_close has completed,
 * because the host uses @pubsub while it ends the streams. */
void pubsub_close(struct pubsub *pubsub, void (*closed)(void *arg), void *arg);

/* Subscribes to a topic. Call this function before the first peer connects. Returns 0 or an error
 * of gossip_subscribe. */
int pubsub_subscribe(struct pubsub *pubsub, const struct gossip_topic *topic);

/* Stops delivering and forwarding the messages of @topic. It is meant for shutdown, so peers are
 * not notified. */
void pubsub_leave(struct pubsub *pubsub, const char *topic);

/* Drops the cached messages of @topic, so that no peer can request them any more. */
void pubsub_forget_messages(struct pubsub *pubsub, const char *topic);

/* Makes each connected peer that runs pinfs repeat its greetings (gossip_topic.greet). Gossipsub
 * has no request for that, but pinfs greets a peer whose stream is new. So this function replaces
 * the outgoing streams, and the frames that are still queued on them are lost. */
void pubsub_request_greetings(struct pubsub *pubsub);

/* Publishes a message on @topic. Sets *ret_reached to the number of peers for which the message was
 * queued; @ret_reached may be NULL. Returns 0 or an error of gossip_publish. */
int pubsub_publish(struct pubsub *pubsub, const char *topic, const void *data, size_t n,
		   size_t *ret_reached);

/* Publishes a message like pubsub_publish, and retains it for peers that subscribe within
 * @valid_ms. @key names the value that the message carries, such as a metric. The message replaces
 * the topic's retained message with the same @key (see gossip_publish_latest). */
int pubsub_publish_latest(struct pubsub *pubsub, const char *topic, const char *key,
			  uint64_t valid_ms, const void *data, size_t n, size_t *ret_reached);

/* Copies to @ret at most @cap peer IDs that two processes are using at the same time, for example
 * after a machine was cloned. Returns their number. */
size_t pubsub_cloned(const struct pubsub *pubsub, struct peerid *ret, size_t cap);

/* Returns the gossip instance, for reading its statistics. */
struct gossip *pubsub_gossip(struct pubsub *pubsub);
