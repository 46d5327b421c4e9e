/* Accepting connections, and lookups: addresses with names, with fake versions of libc's
 * getaddrinfo and freeaddrinfo; and the groups of users. */
#include "tests/lib/unit.h"

#include <netdb.h>
#include <netinet/in.h>
#include <semaphore.h>
#include <sys/resource.h>

#include "tests/unit/http/front_fixture.h"

int __wrap_getaddrinfo(const char *node, const char *service, const struct addrinfo *hints,
		       struct addrinfo **ret);
void __wrap_freeaddrinfo(struct addrinfo *ai);

static sem_t answers; /* of the name server */

/* Every name is a loopback interface with both kinds of addresses, IPv6 first, as glibc sorts them.
 */
int __wrap_getaddrinfo(const char *node, const char *service, const struct addrinfo *hints,
		       struct addrinfo **ret)
{
	static struct sockaddr_in6 six = { .sin6_family = AF_INET6,
					   .sin6_addr = IN6ADDR_LOOPBACK_INIT };
	static struct sockaddr_in four = { .sin_family = AF_INET };
	static struct addrinfo second = { .ai_family = AF_INET,
					  .ai_addr = (struct sockaddr *)&four,
					  .ai_addrlen = sizeof(four) };
	static struct addrinfo first = { .ai_family = AF_INET6,
					 .ai_addr = (struct sockaddr *)&six,
					 .ai_addrlen = sizeof(six) };

	sem_wait(&answers);
	four.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	first.ai_next = hints->ai_family == AF_INET6 ? NULL : &second;
	*ret = hints->ai_family == AF_INET ? &second : &first;
	return 0;
}

void __wrap_freeaddrinfo(struct addrinfo *ai)
{
}

/* The family of the socket of an interface with this address. */
static int listen_on(struct front_fix *f, const char *text)
{
	struct sockaddr_storage at = { 0 };
	socklen_t len = sizeof(at);
	struct multiaddr address;
	struct http_listener l = { .server = &f->front.servers[0], .address = &address };

	assert_int_equal(0, multiaddr_parse(text, strlen(text), &address, NULL));
	sem_init(&answers, 0, 0);
	http_listener_start(&l);
	assert_null(l.daemon); /* others are served meanwhile */
	sem_post(&answers);
	while (!l.daemon)
		uv_run(&f->front.loop, UV_RUN_ONCE);
	assert_int_equal(0, getsockname(l.fd, (struct sockaddr *)&at, &len));
	http_listener_stop(&l);
	uv_run(&f->front.loop, UV_RUN_NOWAIT); /* closes the handles of @l */
	return at.ss_family;
}

TEST_OF(a_name_with_both_kinds_of_addresses_stands_for_ipv4, struct front_fix, f, front_fix_begin,
	front_fix_end)
{
	assert_int_equal(AF_INET, listen_on(f, "/dns4/localhost/tcp/0"));
	assert_int_equal(AF_INET, listen_on(f, "/dns/localhost/tcp/0"));
}

TEST_OF(a_lookup_that_waits_ends_with_its_request, struct front_fix, f, front_fix_begin,
	front_fix_end)
{
	struct http_request first = { .front = &f->front, .suspended = true }, second = first;

	assert_true(http_groups_ask(&first));
	assert_true(http_groups_ask(&second));
	http_groups_detach(&second);
	assert_ptr_equal(f->front.lookups.next, f->front.lookups.prev); /* only the first is left */
	http_groups_detach(&first);
	while (!list_empty(&f->front.lookups))
		uv_run(&f->front.loop, UV_RUN_ONCE);
}

static void await_reply(struct front_fix *f, int fd)
{
	while (front_fix_status(fd) == 0)
		uv_run(&f->front.loop, UV_RUN_ONCE);
}

TEST_OF(a_moment_without_descriptors_only_delays_a_client, struct front_fix, f, front_fix_begin,
	front_fix_end)
{
	const int staying = front_fix_get(f, "/health");
	struct rlimit usual, none;
	int late;

	await_reply(f, staying);
	late = front_fix_get(f, "/health");
	assert_int_equal(0, getrlimit(RLIMIT_NOFILE, &usual));
	none = (struct rlimit){ .rlim_cur = 0, .rlim_max = usual.rlim_max };
	assert_int_equal(0, setrlimit(RLIMIT_NOFILE, &none));
	uv_run(&f->front.loop, UV_RUN_NOWAIT);
	assert_int_equal(0, setrlimit(RLIMIT_NOFILE, &usual));
	assert_int_equal(1, f->listener.n_clients);
	await_reply(f, late);
	close(late);
	close(staying);
}

TEST_OF(a_client_beyond_the_limit_waits_until_another_one_leaves, struct front_fix, f,
	front_fix_begin, front_fix_end)
{
	const int first = front_fix_get(f, "/health"), second = front_fix_get(f, "/health");

	f->listener.max_clients = 1;
	await_reply(f, first);
	assert_int_equal(1, f->listener.n_clients);
	close(first);
	await_reply(f, second);
	close(second);
}
