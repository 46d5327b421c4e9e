/* Finds pins by name. Names are numbered, so that a directory listing has stable cookies. */
#include <errno.h>
#include <string.h>

#include "store/rows.h"
#include "types/name.h"

static int name_parse(const MDB_val *val, const char **ret, size_t *ret_len, uint64_t *ret_count)
{
	struct name_head head;

	if (val->mv_size < sizeof(head))
		return -EBADMSG;
	memcpy(&head, val->mv_data, sizeof(head));
	*ret = (const char *)val->mv_data + sizeof(head);
	*ret_len = val->mv_size - sizeof(head);
	*ret_count = head.count;
	return 0;
}

int names_next(const struct store_txn *txn, uint64_t after, uint64_t *ret_number, const char **ret,
	       size_t *ret_len, uint64_t *ret_count)
{
	MDB_val val;
	int r = table_after(txn, txn->gen->dbi[TABLE_NAME_IDS], &after, &val);

	if (r < 0)
		return r;
	*ret_number = after;
	return name_parse(&val, ret, ret_len, ret_count);
}

int names_find(const struct store_txn *txn, const char *folder, size_t n, uint64_t *ret_number)
{
	MDB_val val;
	int r;

	if (n == 0 || n > NAME_FOLDER_MAX)
		return -ENOENT;
	r = table_get(txn, TABLE_NAMES, val_of(folder, n), &val);
	if (r == 0)
		*ret_number = get_u64(&val);
	return r;
}

int names_get(const struct store_txn *txn, uint64_t number, const char **ret, size_t *ret_len,
	      uint64_t *ret_count)
{
	MDB_val val;
	int r = table_get(txn, TABLE_NAME_IDS, val_u64(&number), &val);

	return r < 0 ? r : name_parse(&val, ret, ret_len, ret_count);
}

int names_next_pin(const struct store_txn *txn, uint64_t number, uint64_t after,
		   uint64_t *ret_serial)
{
	uint8_t key_bytes[NAME_PIN_KEY];
	MDB_val key = name_pin_key(key_bytes, number, after + 1), val;
	int r = table_next(txn, txn->gen->dbi[TABLE_NAME_PINS], NAME_PIN_KEY - 8, &key, &val);

	if (r == 0)
		*ret_serial = get_be64((const uint8_t *)key.mv_data + 8);
	return r;
}

static int name_save(struct store_txn *txn, uint64_t number, uint64_t count, const char *folder,
		     size_t n)
{
	struct name_head head = { count };
	uint8_t bytes[sizeof(head) + NAME_FOLDER_MAX];
	MDB_val key = val_u64(&number), val = val_of(bytes, sizeof(head) + n);

	memcpy(bytes, &head, sizeof(head));
	memcpy(bytes + sizeof(head), folder, n);
	/* Usually a new name, so appending is fastest. */
	return count == 1 ? table_append(txn, TABLE_NAME_IDS, key, &val, 0)
			  : table_put(txn, TABLE_NAME_IDS, key, val);
}

int names_add_folder(struct store_txn *txn, const char *folder, size_t n, uint64_t serial,
		     uint64_t *ret_name)
{
	uint64_t number, count = 0;
	uint8_t key_bytes[NAME_PIN_KEY];
	MDB_val none = val_of("", 0);
	const char *old;
	size_t old_len;
	int r = names_find(txn, folder, n, &number);

	if (r == -ENOENT) {
		number = store_info_edit(txn)->next_serial++;
		r = table_put(txn, TABLE_NAMES, val_of(folder, n), val_u64(&number));
	} else if (r == 0) {
		r = names_get(txn, number, &old, &old_len, &count);
	}
	if (r < 0)
		return r;
	*ret_name = number;
	r = table_append(txn, TABLE_NAME_PINS, name_pin_key(key_bytes, number, serial), &none,
			 MDB_NOOVERWRITE);
	if (r == 0)
		r = name_save(txn, number, count + 1, folder, n);
	return r == 0 || r == -EEXIST ? count > 0 : r;
}

int names_add(struct store_txn *txn, const char *name, size_t n, uint64_t serial,
	      uint64_t *ret_name)
{
	char folder[NAME_FOLDER_MAX + 1];
	size_t len = name_folder(name, n, folder);
	int r = names_add_folder(txn, folder, len, serial, ret_name);

	return r < 0 ? r : 0;
}

int names_remove(struct store_txn *txn, uint64_t name, uint64_t serial)
{
	char folder[NAME_FOLDER_MAX];
	uint8_t key_bytes[NAME_PIN_KEY];
	MDB_val key;
	const char *old;
	size_t len;
	uint64_t count;
	int r = names_get(txn, name, &old, &len, &count);

	if (r < 0)
		return r;
	if (len > sizeof(folder) || count == 0)
		return -EBADMSG;
	memcpy(folder, old, len); /* valid until the next change only */
	key = name_pin_key(key_bytes, name, serial);
	r = lmdb_errno(mdb_del(txn->txn, txn->gen->dbi[TABLE_NAME_PINS], &key, NULL));
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	if (count > 1)
		return name_save(txn, name, count - 1, folder, len);
	r = table_del(txn, TABLE_NAME_IDS, val_u64(&name));
	return r < 0 ? r : table_del(txn, TABLE_NAMES, val_of(folder, len));
}
