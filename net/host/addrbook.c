#include "net/host/addrbook.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/list.h"

#define FOREVER UINT64_MAX

struct address {
	struct list item; /* in entry->addresses */
	/* Expiry of the address as announced by the peer itself, as found by mDNS, and from any
	 * other source. 0: never came from that source. */
	uint64_t announced_until, discovered_until, until;
	uint16_t len;
	uint8_t bytes[];
};

struct entry {
	struct list item; /* in addrbook->entries */
	struct peerid peer;
	struct list addresses;
	size_t n;
	bool kept;
};

struct addrbook {
	struct list entries;
	size_t n;
};

int addrbook_new(struct addrbook **ret)
{
	struct addrbook *book = calloc(1, sizeof(*book));

	if (!book)
		return -ENOMEM;
	list_init(&book->entries);
	*ret = book;
	return 0;
}

static void forget_address(struct entry *entry, struct address *address)
{
	list_del(&address->item);
	free(address);
	entry->n--;
}

static void forget_entry(struct addrbook *book, struct entry *entry)
{
	while (!list_empty(&entry->addresses))
		forget_address(entry, container_of(entry->addresses.next, struct address, item));
	list_del(&entry->item);
	free(entry);
	book->n--;
}

void addrbook_free(struct addrbook *book)
{
	if (!book)
		return;
	while (!list_empty(&book->entries))
		forget_entry(book, container_of(book->entries.next, struct entry, item));
	free(book);
}

/* ---- lookup ---- */

static struct entry *addrbook_find(const struct addrbook *book, const struct peerid *peer)
{
	list_each_entry (struct entry, entry, &book->entries, item)
		if (peerid_equal(&entry->peer, peer))
			return entry;
	return NULL;
}

static struct address *find_address(const struct entry *entry, const struct multiaddr *address)
{
	list_each_entry (struct address, have, &entry->addresses, item)
		if (have->len == address->len &&
		    memcmp(have->bytes, address->bytes, address->len) == 0)
			return have;
	return NULL;
}

static bool is_valid(const struct address *address, uint64_t now_ms)
{
	return address->until > now_ms || address->announced_until > now_ms ||
	       address->discovered_until > now_ms;
}

/* True if mDNS is the only source. */
static bool is_discovered_only(const struct address *address)
{
	return address->until == 0 && address->announced_until == 0;
}

static void addrbook_expire(struct entry *entry, uint64_t now_ms)
{
	if (entry->kept)
		return;
	list_each_entry_safe (struct address, address, &entry->addresses, item)
		if (!is_valid(address, now_ms))
			forget_address(entry, address);
}

static void expire_all(struct addrbook *book, uint64_t now_ms)
{
	list_each_entry_safe (struct entry, entry, &book->entries, item) {
		addrbook_expire(entry, now_ms);
		if (entry->n == 0 && !entry->kept)
			forget_entry(book, entry);
	}
}

/* Copies the addresses that have expired, or those that have not. */
static size_t addrbook_copy(const struct entry *entry, bool believed, bool claims, uint64_t now_ms,
			    struct multiaddr *ret, size_t cap)
{
	size_t n = 0;

	list_each_entry (const struct address, address, &entry->addresses, item) {
		if (is_valid(address, now_ms) != believed || n == cap ||
		    (!claims && is_discovered_only(address)))
			continue;
		ret[n].len = address->len;
		memcpy(ret[n++].bytes, address->bytes, address->len);
	}
	return n;
}

static size_t copy_all(const struct entry *entry, bool claims, uint64_t now_ms,
		       struct multiaddr *ret, size_t cap)
{
	size_t n = addrbook_copy(entry, true, claims, now_ms, ret, cap);

	return n + addrbook_copy(entry, false, claims, now_ms, ret + n, cap - n);
}

size_t addrbook_get(struct addrbook *book, const struct peerid *peer, uint64_t now_ms,
		    struct multiaddr *ret, size_t cap)
{
	struct entry *entry = addrbook_find(book, peer);

	if (!entry)
		return 0;
	addrbook_expire(entry, now_ms);
	return copy_all(entry, true, now_ms, ret, cap);
}

void addrbook_each(struct addrbook *book, uint64_t now_ms,
		   bool (*fn)(void *arg, const struct peerid *peer,
			      const struct multiaddr *addresses, size_t n),
		   void *arg)
{
	struct multiaddr addresses[ADDRBOOK_PER_PEER_MAX];

	expire_all(book, now_ms);
	list_each_entry (const struct entry, entry, &book->entries, item) {
		size_t n = copy_all(entry, false, now_ms, addresses, ADDRBOOK_PER_PEER_MAX);

		if (n > 0 && !fn(arg, &entry->peer, addresses, n))
			return;
	}
}

/* ---- adding ---- */

static bool is_reported_only(const struct entry *entry, uint64_t now_ms)
{
	list_each_entry (const struct address, address, &entry->addresses, item)
		if (address->until == FOREVER || address->announced_until > now_ms)
			return false;
	return !entry->kept;
}

/* Evicts the most recently added peer that is only known from others. */
static void evict_reported(struct addrbook *book, uint64_t now_ms)
{
	for (struct list *it = book->entries.prev; it != &book->entries; it = it->prev) {
		struct entry *entry = container_of(it, struct entry, item);

		if (is_reported_only(entry, now_ms)) {
			forget_entry(book, entry);
			return;
		}
	}
}

static int entry_make(struct addrbook *book, const struct peerid *peer, bool remote_damage,
		      uint64_t now_ms, struct entry **ret)
{
	struct entry *entry = addrbook_find(book, peer);

	*ret = entry;
	if (entry)
		return 0;
	if (book->n == ADDRBOOK_PEERS_MAX)
		expire_all(book, now_ms);
	if (book->n == ADDRBOOK_PEERS_MAX && !remote_damage)
		evict_reported(book, now_ms);
	if (book->n == ADDRBOOK_PEERS_MAX)
		return -ENOSPC;
	entry = calloc(1, sizeof(*entry));
	if (!entry)
		return -ENOMEM;
	entry->peer = *peer;
	list_init(&entry->addresses);
	list_add_tail(&book->entries, &entry->item);
	book->n++;
	*ret = entry;
	return 0;
}

/* Removes the oldest address that has expired; for a new one from a better source than mDNS, also
 * one that is known from mDNS alone. */
static void make_room(struct entry *entry, enum addrbook_source source, uint64_t now_ms)
{
	list_each_entry_safe (struct address, address, &entry->addresses, item) {
		if (entry->n == ADDRBOOK_PER_PEER_MAX &&
		    (!is_valid(address, now_ms) ||
		     (source != ADDRBOOK_DISCOVERED && is_discovered_only(address))))
			forget_address(entry, address);
	}
}

static int address_make(struct entry *entry, const struct multiaddr *address,
			enum addrbook_source source, uint64_t now_ms, struct address **ret)
{
	struct address *new = find_address(entry, address);

	*ret = new;
	if (new)
		return 0;
	make_room(entry, source, now_ms);
	if (entry->n == ADDRBOOK_PER_PEER_MAX)
		return -ENOSPC;
	new = calloc(1, sizeof(*new) + address->len);
	if (!new)
		return -ENOMEM;
	new->len = address->len;
	memcpy(new->bytes, address->bytes, address->len);
	list_add_tail(&entry->addresses, &new->item);
	entry->n++;
	*ret = new;
	return 0;
}

static void extend_expiry(struct address *address, enum addrbook_source source, uint64_t now_ms)
{
	switch (source) {
	case ADDRBOOK_ANNOUNCED:
		address->announced_until = FOREVER;
		break;
	case ADDRBOOK_DISCOVERED:
		address->discovered_until = now_ms + ADDRBOOK_DISCOVERED_MS;
		break;
	case ADDRBOOK_REPORTED:
		if (address->until < now_ms + ADDRBOOK_HOUR_MS)
			address->until = now_ms + ADDRBOOK_HOUR_MS;
		break;
	case ADDRBOOK_CONFIGURED:
		address->until = FOREVER;
		break;
	}
}

/* @address without its trailing peer ID, which must be that of @peer. */
static int plain_of(const struct multiaddr *address, const struct peerid *peer,
		    struct multiaddr *ret)
{
	struct peerid named;

	*ret = *address;
	multiaddr_cut_peerid(ret);
	if (ret->len < address->len &&
	    (multiaddr_peerid(address, &named) < 0 || !peerid_equal(&named, peer)))
		return -EINVAL;
	return ret->len > 0 ? 0 : -EINVAL;
}

bool addrbook_has(const struct addrbook *book, const struct peerid *peer,
		  const struct multiaddr *address, uint64_t now_ms)
{
	const struct entry *entry = addrbook_find(book, peer);
	const struct address *known;
	struct multiaddr plain;

	if (!entry || plain_of(address, peer, &plain) < 0)
		return false;
	known = find_address(entry, &plain);
	return known && is_valid(known, now_ms);
}

int addrbook_add(struct addrbook *book, const struct peerid *peer, const struct multiaddr *address,
		 enum addrbook_source source, uint64_t now_ms)
{
	struct multiaddr plain;
	struct address *known;
	struct entry *entry;
	int r = plain_of(address, peer, &plain);

	if (r == 0)
		r = entry_make(book, peer, source == ADDRBOOK_REPORTED, now_ms, &entry);
	if (r < 0)
		return r;
	r = address_make(entry, &plain, source, now_ms, &known);
	if (r == 0)
		extend_expiry(known, source, now_ms);
	else if (entry->n == 0 && !entry->kept)
		forget_entry(book, entry);
	return r;
}

void addrbook_expire_announced(struct addrbook *book, const struct peerid *peer, uint64_t until)
{
	struct entry *entry = addrbook_find(book, peer);

	if (!entry)
		return;
	list_each_entry (struct address, address, &entry->addresses, item)
		if (address->announced_until > until)
			address->announced_until = until;
}

void addrbook_disconnected(struct addrbook *book, const struct peerid *peer, uint64_t now_ms)
{
	addrbook_expire_announced(book, peer, now_ms + ADDRBOOK_AFTERWARDS_MS);
}

int addrbook_keep(struct addrbook *book, const struct peerid *peer, bool kept, uint64_t now_ms)
{
	struct entry *entry = addrbook_find(book, peer);
	int r = entry || !kept ? 0 : entry_make(book, peer, false, now_ms, &entry);

	if (r == 0 && entry)
		entry->kept = kept;
	return r;
}
