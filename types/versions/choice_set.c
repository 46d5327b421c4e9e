#include "types/versions/choice_set.h"

#include <assert.h>
#include <endian.h>
#include <errno.h>
#include <string.h>

#include "types/hash.h"
#include "types/pin.h"
#include "util/base_enc.h"
#include "util/container.h"

#define KEY_BYTES sizeof(uint64_t)
#define ENTRY_BYTES (KEY_BYTES + 1)
#define PACKED_MAX (CHOICES_MAX * ENTRY_BYTES)

static const char *const words[] = {
	[CHOICE_AUTO] = "auto", [CHOICE_YES] = "yes", [CHOICE_NO] = "no"
};

const char *choice_word(enum choice choice)
{
	return words[choice];
}

int choice_of_word(const char *word, size_t n)
{
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (n == strlen(words[i]) && memcmp(word, words[i], n) == 0)
			return (int)i;
	return -EINVAL;
}

void choice_name_of_pin(const struct pin *pin, char ret[NAME_FOLDER_MAX + 1])
{
	char folder[NAME_FOLDER_MAX + 1];

	ret[0] = '\0';
	if (pin->name.n > 0)
		name_shown(folder, name_folder(pin->name.p, pin->name.n, folder), ret);
}

/* ---- holders ---- */

bool choice_declines(enum choice choice, enum standing standing)
{
	return choice == CHOICE_NO || standing == STANDING_OUT_OF_SERVICE ||
	       (standing == STANDING_ON_DEMAND && choice != CHOICE_YES);
}

bool choice_holds(enum choice choice, enum standing standing, const struct pin *pin,
		  const struct peerid *member)
{
	if (choice_declines(choice, standing))
		return choice != CHOICE_NO && !pin_is_for_all(pin) && pin_is_for(pin, member);
	return choice == CHOICE_YES || pin_is_for(pin, member);
}

/* ---- sets ---- */

static uint64_t read_key(const uint8_t *bytes)
{
	uint64_t key;

	memcpy(&key, bytes, KEY_BYTES);
	return be64toh(key);
}

static uint64_t key_of(const void *data, size_t n)
{
	uint8_t hash[32];

	hash_blake2b(hash, sizeof(hash), data, n);
	return read_key(hash);
}

/* Returns the index of @key, or its insertion point. */
static size_t place_of(const struct choice_set *set, uint64_t key)
{
	size_t at = 0;

	while (at < set->n && set->entries[at].key < key)
		at++;
	return at;
}

enum choice choice_set_get(const struct choice_set *set, const char *name)
{
	const uint64_t key = key_of(name, strlen(name));
	const size_t at = place_of(set, key);

	return at < set->n && set->entries[at].key == key ? set->entries[at].choice : CHOICE_AUTO;
}

void choice_set_add(struct choice_set *set, const char *name, enum choice choice)
{
	const uint64_t key = key_of(name, strlen(name));
	const size_t at = place_of(set, key);
	struct choice_entry *entry = &set->entries[at];

	assert(set->n < CHOICES_MAX && choice != CHOICE_AUTO);
	if (at == set->n || entry->key != key)
		memmove(entry + 1, entry, (set->n++ - at) * sizeof(*entry));
	*entry = (struct choice_entry){ key, choice };
}

static size_t pack(const struct choice_set *set, uint8_t out[PACKED_MAX])
{
	for (size_t i = 0; i < set->n; i++) {
		const uint64_t key = htobe64(set->entries[i].key);

		memcpy(out + i * ENTRY_BYTES, &key, KEY_BYTES);
		out[i * ENTRY_BYTES + KEY_BYTES] = (uint8_t)set->entries[i].choice;
	}
	return set->n * ENTRY_BYTES;
}

int choice_set_encode(const struct choice_set *set, struct buf *out)
{
	uint8_t packed[PACKED_MAX];

	return set->n > 0 ? base64_encode(out, packed, pack(set, packed)) : 0;
}

int choice_set_decode(const char *text, size_t n, struct choice_set *ret)
{
	struct choice_set set = { .n = 0 };
	uint8_t packed[PACKED_MAX];
	const int len = n > 0 ? base64_decode(text, n, packed, sizeof(packed)) : 0;

	if (len < 0 || (size_t)len % ENTRY_BYTES != 0)
		return len == -EFBIG ? len : -EBADMSG;
	for (const uint8_t *at = packed; at < packed + len; at += ENTRY_BYTES) {
		if ((at[KEY_BYTES] != CHOICE_YES && at[KEY_BYTES] != CHOICE_NO) ||
		    (set.n > 0 && read_key(at) <= set.entries[set.n - 1].key))
			return -EBADMSG;
		set.entries[set.n++] = (struct choice_entry){ read_key(at), at[KEY_BYTES] };
	}
	*ret = set;
	return 0;
}

int64_t choice_set_digest(const struct choice_set *set)
{
	uint8_t packed[PACKED_MAX];

	return set->n > 0 ? (int64_t)(key_of(packed, pack(set, packed)) >> 1 | 1) : 0;
}
