#include "types/problem.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/array.h"

#define TEXTS_MAX (16u << 20) /* the bytes of all facts in one list */

/* ---- facts ---- */

struct fact fact_flag(const char *name, bool is_set)
{
	return (struct fact){ name, FACT_FLAG, .number = is_set };
}

struct fact fact_number(const char *name, uint64_t number)
{
	return (struct fact){ name, FACT_NUMBER,
			      .number = number > INT64_MAX ? INT64_MAX : (int64_t)number };
}

struct fact fact_time(const char *name, int64_t unix_ns)
{
	return (struct fact){ name, FACT_TIME, .number = unix_ns };
}

struct fact fact_text(const char *name, const char *text)
{
	return (struct fact){ name, FACT_TEXT, .text = text };
}

struct fact fact_error(const char *name, const char *text)
{
	return (struct fact){ name, FACT_ERROR, .text = text };
}

struct fact fact_peer(const char *name, const struct peerid *peer)
{
	return (struct fact){ name, FACT_PEER, .peer = *peer };
}

/* ---- lists of problems ---- */

void problems_fail(struct problems *problems, int status)
{
	if (status < 0 && problems->status == 0)
		problems->status = status;
}

static const char *copy_text(struct problems *problems, const char *text)
{
	char *copy;

	if (!text)
		return NULL;
	copy = bump_alloc(&problems->texts, strlen(text) + 1);
	if (copy)
		return memcpy(copy, text, strlen(text) + 1);
	problems_fail(problems, problems->texts.err);
	return NULL;
}

void problems_add_fact(struct problems *problems, struct fact fact)
{
	struct problem *problem;

	if (problems->status < 0)
		return;
	assert(problems->latest < problems->n);
	problem = &problems->all[problems->latest];
	fact.text = copy_text(problems, fact.text);
	fact.peer_name = copy_text(problems, fact.peer_name);
	if (array_room(problem->facts, problem->n_facts) < 0)
		problems_fail(problems, -ENOMEM);
	else
		problem->facts[problem->n_facts++] = fact;
}

void problems_add_item(struct problems *problems, struct fact item)
{
	item.is_item = true;
	problems_add_fact(problems, item);
}

void problems_add_facts(struct problems *problems, enum problem_kind kind, const struct fact *facts)
{
	size_t at = problems->n;

	if (problems->status < 0 || array_room(problems->all, problems->n) < 0) {
		problems_fail(problems, -ENOMEM);
		return;
	}
	if (!problems->texts.chunks)
		problems->texts.left = TEXTS_MAX;
	for (; at > 0 && problems->all[at - 1].kind > kind; at--)
		problems->all[at] = problems->all[at - 1];
	problems->all[at] = (struct problem){ .kind = kind };
	problems->latest = at;
	problems->n++;
	for (; facts->name; facts++)
		problems_add_fact(problems, *facts);
}

void problems_set_period(struct problems *problems, int64_t first_ms, int64_t last_ms)
{
	if (problems->status == 0)
		problems->all[problems->latest].period =
		    (struct problem_period){ first_ms, last_ms };
}

void problems_append(struct problems *problems, const struct problems *from)
{
	problems_fail(problems, from->status);
	for (size_t i = 0; i < from->n; i++) {
		const struct problem *problem = &from->all[i];

		problems_add(problems, problem->kind);
		for (size_t k = 0; k < problem->n_facts; k++)
			problems_add_fact(problems, problem->facts[k]);
		problems_set_period(problems, problem->period.first_ms, problem->period.last_ms);
	}
}

void problems_remove(struct problems *problems, size_t index)
{
	struct problem *problem = &problems->all[index];

	assert(index < problems->n);
	free(problem->facts);
	memmove(problem, problem + 1, (--problems->n - index) * sizeof(*problem));
	problems->latest = SIZE_MAX;
}

const struct problem *problems_find(const struct problems *problems, enum problem_kind kind)
{
	for (size_t i = 0; i < problems->n; i++)
		if (problems->all[i].kind == kind)
			return &problems->all[i];
	return NULL;
}

void problems_deinit(struct problems *problems)
{
	for (size_t i = 0; i < problems->n; i++)
		free(problems->all[i].facts);
	free(problems->all);
	bump_free_all(problems->texts.chunks);
	*problems = (struct problems){ .n = 0 };
}

/* ---- names of peers ---- */

void problems_name_peers(struct problems *problems, problem_name_fn name_of, const void *arg)
{
	for (size_t i = 0; i < problems->n; i++)
		for (size_t k = 0; k < problems->all[i].n_facts; k++) {
			struct fact *fact = &problems->all[i].facts[k];
			char name[FACT_PEER_NAME_MAX];

			if (fact->type != FACT_PEER)
				continue;
			name_of(arg, &fact->peer, name);
			fact->peer_name = name[0] ? copy_text(problems, name) : NULL;
		}
}
