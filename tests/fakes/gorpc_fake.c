#include "tests/fakes/gorpc_fake.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/container.h"
#include "util/list.h"

struct gorpc {
	const struct gorpc_config *cfg;
	struct list calls;
	const char *reached;  /* the method of other peers that can be called, or NULL */
	struct list requests; /* the outgoing calls, the oldest first */
};

struct gorpc_request {
	struct list link;
	struct gorpc_handler handler;
	size_t n;
	uint8_t argument[];
};

struct value {
	struct list link;
	bool last; /* the end of the arguments */
	size_t n;
	uint8_t bytes[];
};

struct gorpc_call {
	struct list link;
	struct gorpc *g;
	struct peerid peer;
	const struct gorpc_method *method;
	enum gorpc_fake_state state;
	bool begun, held;
	void *arg;
	void (*writable)(void *arg, struct gorpc_call *c);
	size_t room;
	bool full;
	struct list values;
	struct list arguments; /* struct value; they arrived while the call was held */
	enum gorpc_error error;
	char text[GORPC_ERROR_TEXT_MAX];
};

static void must(bool ok)
{
	if (!ok)
		abort();
}

/* ---- setup and closing ---- */

int gorpc_new(struct host *h, const struct gorpc_config *cfg, struct gorpc **ret, struct err *e)
{
	struct gorpc *g = calloc(1, sizeof(*g));

	must(g != NULL);
	g->cfg = cfg;
	list_init(&g->calls);
	list_init(&g->requests);
	*ret = g;
	return 0;
}

void gorpc_close(struct gorpc *g)
{
	while (!list_empty(&g->calls))
		gorpc_fake_cancel(container_of(g->calls.next, struct gorpc_call, link));
}

void gorpc_free(struct gorpc *g)
{
	must(list_empty(&g->requests));
	free(g);
}

/* ---- calls made by the test ---- */

static void over(struct gorpc_call *c, enum gorpc_fake_state state)
{
	must(c->state == GORPC_FAKE_OPEN);
	c->state = state;
	list_del(&c->link);
}

static void fail(struct gorpc_call *c, enum gorpc_error type, const char *text)
{
	c->error = type;
	snprintf(c->text, sizeof(c->text), "%s", text);
	over(c, GORPC_FAKE_FAILED);
}

struct gorpc_call *gorpc_fake_call(struct gorpc *g, const struct peerid *peer, const char *service,
				   const char *method)
{
	struct gorpc_call *c = calloc(1, sizeof(*c));

	must(c);
	c->g = g;
	c->peer = *peer;
	c->room = SIZE_MAX;
	list_init(&c->values);
	list_init(&c->arguments);
	list_add_tail(&g->calls, &c->link);
	for (size_t i = 0; i < g->cfg->n_methods; i++)
		if (strcmp(g->cfg->methods[i].service, service) == 0 &&
		    strcmp(g->cfg->methods[i].name, method) == 0)
			c->method = &g->cfg->methods[i];
	if (!c->method)
		fail(c, GORPC_SERVER, "no such method");
	else if (!g->cfg->allowed(g->cfg->arg, peer, c->method))
		fail(c, GORPC_FORBIDDEN, "no permission");
	return c;
}

static struct value *value_new(const void *p, size_t n)
{
	struct value *v = calloc(1, sizeof(*v) + n);

	must(v);
	v->last = !p;
	v->n = n;
	if (p)
		memcpy(v->bytes, p, n);
	return v;
}

static void values_free(struct list *values)
{
	while (!list_empty(values)) {
		struct value *v = container_of(values->next, struct value, link);

		list_del(&v->link);
		free(v);
	}
}

/* Each argument is valid only during the call of the method. */
static void deliver(struct gorpc_call *c)
{
	while (c->state == GORPC_FAKE_OPEN && !c->held && !list_empty(&c->arguments)) {
		struct value *v = container_of(c->arguments.next, struct value, link);

		list_del(&v->link);
		c->method->argument(c->g->cfg->arg, c, v->last ? NULL : v->bytes, v->n);
		free(v);
	}
}

void gorpc_fake_argument(struct gorpc_call *c, const void *p, size_t n)
{
	if (c->state != GORPC_FAKE_OPEN)
		return;
	must(c->method->streaming || (p && !c->begun));
	c->begun = true;
	list_add_tail(&c->arguments, &value_new(p, n)->link);
	deliver(c);
}

void gorpc_fake_cancel(struct gorpc_call *c)
{
	if (c->state != GORPC_FAKE_OPEN)
		return;
	over(c, GORPC_FAKE_GONE);
	if (c->begun)
		c->method->cancelled(c->g->cfg->arg, c);
}

void gorpc_fake_free(struct gorpc_call *c)
{
	gorpc_fake_cancel(c);
	values_free(&c->values);
	values_free(&c->arguments);
	free(c);
}

void gorpc_fake_room(struct gorpc_call *c, size_t n)
{
	bool was_full = c->full;

	c->room = n;
	c->full = false;
	if (was_full && c->state == GORPC_FAKE_OPEN && c->writable)
		c->writable(c->g->cfg->arg, c);
}

enum gorpc_fake_state gorpc_fake_state(const struct gorpc_call *c)
{
	return c->state;
}

enum gorpc_error gorpc_fake_error(const struct gorpc_call *c)
{
	must(c->state == GORPC_FAKE_FAILED);
	return c->error;
}

const char *gorpc_fake_text(const struct gorpc_call *c)
{
	must(c->state == GORPC_FAKE_FAILED);
	return c->text;
}

bool gorpc_fake_is_held(const struct gorpc_call *c)
{
	return c->held;
}

size_t gorpc_fake_values(const struct gorpc_call *c)
{
	const struct list *it;
	size_t n = 0;

	list_each (it, &c->values)
		n++;
	return n;
}

const uint8_t *gorpc_fake_value(const struct gorpc_call *c, size_t i, size_t *ret_n)
{
	struct list *it;

	list_each (it, &c->values) {
		struct value *v = container_of(it, struct value, link);

		if (i-- > 0)
			continue;
		*ret_n = v->n;
		return v->bytes;
	}
	abort();
}

/* ---- answers of methods ---- */

const struct peerid *gorpc_call_peer(const struct gorpc_call *c)
{
	must(c->state == GORPC_FAKE_OPEN);
	return &c->peer;
}

void gorpc_call_set_arg(struct gorpc_call *c, void *arg)
{
	c->arg = arg;
}

void *gorpc_call_arg(const struct gorpc_call *c)
{
	return c->arg;
}

int gorpc_reply(struct gorpc_call *c, const void *p, size_t n)
{
	must(c->state == GORPC_FAKE_OPEN && n > 0);
	must(c->method->streaming || list_empty(&c->values));
	if (c->room == 0) {
		c->full = true;
		return -EAGAIN;
	}
	c->room -= c->room != SIZE_MAX;
	list_add_tail(&c->values, &value_new(p, n)->link);
	return 0;
}

void gorpc_on_writable(struct gorpc_call *c, void (*fn)(void *arg, struct gorpc_call *c))
{
	c->writable = fn;
}

void gorpc_hold(struct gorpc_call *c)
{
	must(c->state == GORPC_FAKE_OPEN && c->method->streaming);
	c->held = true;
}

void gorpc_unhold(struct gorpc_call *c)
{
	must(c->state == GORPC_FAKE_OPEN);
	c->held = false;
	deliver(c);
}

void gorpc_finish(struct gorpc_call *c)
{
	must(c->method->streaming || !list_empty(&c->values));
	over(c, GORPC_FAKE_FINISHED);
}

void gorpc_fail(struct gorpc_call *c, enum gorpc_error type, const char *text)
{
	must(c->method->streaming || list_empty(&c->values));
	fail(c, type, text);
}

/* ---- calls made by methods: no peer is connected ---- */

int gorpc_call(struct gorpc *g, const struct peerid *peer, const char *service, const char *method,
	       bool streaming, const void *argument, size_t n, uint64_t timeout_ms,
	       const struct gorpc_handler *handler, struct gorpc_request **ret)
{
	struct gorpc_request *r;

	if (!g->reached || strcmp(method, g->reached) != 0)
		return -ENOTCONN;
	r = malloc(sizeof(*r) + n);
	must(r != NULL);
	r->handler = *handler;
	r->n = n;
	memcpy(r->argument, argument, n);
	list_add_tail(&g->requests, &r->link);
	*ret = r;
	return 0;
}

void gorpc_cancel(struct gorpc_request *r)
{
	list_del(&r->link);
	free(r);
}

void gorpc_fake_reach(struct gorpc *g, const char *method)
{
	g->reached = method;
}

const uint8_t *gorpc_fake_request(const struct gorpc *g, size_t *ret_n)
{
	const struct gorpc_request *r;

	if (list_empty(&g->requests))
		return NULL;
	r = container_of(g->requests.next, struct gorpc_request, link);
	*ret_n = r->n;
	return r->argument;
}

void gorpc_fake_reply(struct gorpc *g, const void *p, size_t n)
{
	struct gorpc_request *r;
	struct gorpc_handler handler;

	must(!list_empty(&g->requests));
	r = container_of(g->requests.next, struct gorpc_request, link);
	handler = r->handler;
	gorpc_cancel(r);
	handler.value(handler.arg, p, n);
	handler.done(handler.arg, &(struct gorpc_result){ .text = "" });
}
