#include "cluster/context/cluster_config.h"
#include "cluster/import/import_internal.h"
#include "cluster/safety/backup.h"
#include "tests/lib/unit.h"
#include "tests/unit/http/front_fixture.h"

#include <errno.h>
#include <semaphore.h>

#define CID "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"
#define DUMP "{\"cid\":\"" CID "\",\"replication_factor_min\":-1,\"replication_factor_max\":-1}\n"

/* An engine whose disk is slow: the end of a dump waits until the test allows it, and then fails.
 */
static sem_t sealing, may_end;
static sem_t adding, may_add; /* the first pin of a backup */
static unsigned n_added;

static int slow_add(struct consensus_loader *l, const struct bulk_pin *p)
{
	if (++n_added == 1 && sem_post(&adding) == 0)
		sem_wait(&may_add);
	return 0;
}

static int slow_seal(struct consensus_loader *l)
{
	sem_post(&sealing);
	sem_wait(&may_end);
	return -EIO;
}

static void slow_free(struct consensus_loader *l)
{
}

static int slow_load(struct consensus *c, struct consensus_loader **ret)
{
	static const struct consensus_loader_ops ops = { .add = slow_add,
							 .seal = slow_seal,
							 .free = slow_free };
	static struct consensus_loader l = { &ops };

	*ret = &l;
	return 0;
}

static struct consensus slow = { &(const struct consensus_ops){ .name = "slow",
								.load = slow_load } };

static int slow_begin(void **state)
{
	static const struct cluster_config config;
	struct front_fix *f;
	int r = front_fix_begin(state);

	f = *state;
	f->cluster.consensus = &slow;
	f->cluster.opt.config = &config;
	sem_init(&sealing, 0, 0);
	sem_init(&may_end, 0, 0);
	sem_init(&adding, 0, 0);
	sem_init(&may_add, 0, 1);
	n_added = 0;
	return r;
}

/* Sends a dump, and returns when its end is waiting for the disk. */
static int send_dump(struct front_fix *f)
{
	int fd = front_fix_send(f, "POST", "/web/check", DUMP);

	while (!front_fix_request(f) || !front_fix_request(f)->handled)
		uv_run(&f->front.loop, UV_RUN_ONCE);
	sem_wait(&sealing);
	return fd;
}

static bool is_receiving(struct front_fix *f)
{
	bool r;

	pthread_mutex_lock(&f->cluster.lock);
	r = f->cluster.imports->results[true].ended_ns == 0;
	pthread_mutex_unlock(&f->cluster.lock);
	return r;
}

TEST_OF(others_are_served_while_the_end_of_a_dump_waits_for_the_disk, struct front_fix, f,
	slow_begin, front_fix_end)
{
	int dump = send_dump(f), other = front_fix_get(f, "/health"), status;

	while ((status = front_fix_status(other)) == 0)
		uv_run(&f->front.loop, UV_RUN_ONCE);
	assert_int_equal(204, status);
	sem_post(&may_end);
	while ((status = front_fix_status(dump)) == 0)
		uv_run(&f->front.loop, UV_RUN_ONCE);
	assert_int_equal(400, status);
	close(dump);
	close(other);
}

TEST_OF(the_peer_may_stop_while_the_end_of_a_dump_waits_for_the_disk, struct front_fix, f,
	slow_begin, front_fix_end)
{
	int dump = send_dump(f);

	assert_true(is_receiving(f));
	f->front.stopping = true;
	http_fail(front_fix_request(f), 503, "the peer is shutting down");
	while (front_fix_status(dump) == 0)
		uv_run(&f->front.loop, UV_RUN_ONCE);
	sem_post(&may_end);
	while (is_receiving(f))
		uv_run(&f->front.loop, UV_RUN_ONCE);
	close(dump);
}

#define PINS 5000

/* Makes a backup of so many pins, and returns its name. */
static const char *make_backup(struct front_fix *f)
{
	static struct backup b;
	struct store_txn *t = store_fix_write(&f->store);
	struct pin p;

	pin_init(&p);
	for (unsigned i = 0; i < PINS; i++) {
		store_fix_pin(&p, i, "a");
		store_fix_set(t, &p, 0);
	}
	pin_deinit(&p);
	assert_int_equal(0, store_commit(t));
	t = store_fix_read(&f->store);
	assert_int_equal(
	    0, backups_open(path_in(f->store.folder, "backups").s, 1, &f->cluster.backups, NULL));
	assert_int_equal(0, backups_make(f->cluster.backups, t, NULL, NULL, &b, NULL));
	store_read_end(t);
	return b.name;
}

TEST_OF(a_backup_is_not_read_to_its_end_when_the_peer_stops, struct front_fix, f, slow_begin,
	front_fix_end)
{
	char path[128];
	int check;

	sem_wait(&may_add);
	snprintf(path, sizeof(path), "/web/check?backup=%s", make_backup(f));
	check = front_fix_send(f, "POST", path, "");
	while (sem_trywait(&adding) < 0)
		uv_run(&f->front.loop, UV_RUN_NOWAIT);
	f->front.stopping = true;
	http_fail(front_fix_request(f), 503, "the peer is shutting down");
	while (!list_empty(&f->front.servers[0].requests))
		uv_run(&f->front.loop, UV_RUN_ONCE);
	sem_post(&may_add);
	while (is_receiving(f))
		uv_run(&f->front.loop, UV_RUN_ONCE);
	assert_in_range(n_added, 1, PINS - 1);
	backups_close(f->cluster.backups);
	close(check);
}
