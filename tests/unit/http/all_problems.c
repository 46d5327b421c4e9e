/*
 * Prints every kind of problem for problems.mjs, with every choice of the facts that are
 * conditions. Each problem takes three lines: those for the shell, for scripts, and for the web
 * page.
 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "types/problem_kinds.h"
#include "types/problem_text.h"

#define FACTS_MAX 16
#define SAMPLE "Scans 20240101 <b> {end} write to ipfs/gc"

/* The facts that the templates of one kind use. */
struct used_facts {
	size_t n;
	char names[FACTS_MAX][32];
	unsigned conditions; /* a bit for each fact that can be false */
};

static void use(struct used_facts *used, const char *name, bool is_condition)
{
	size_t i = 0;

	if (!name || !*name || *name == '@' || strcmp(name, "end") == 0 ||
	    strcmp(name, "command") == 0 || strcmp(name, "harm") == 0)
		return;
	while (i < used->n && strcmp(used->names[i], name) != 0)
		i++;
	assert(i < FACTS_MAX);
	snprintf(used->names[i], sizeof(used->names[i]), "%s", name);
	used->n += i == used->n;
	used->conditions |= (unsigned)is_condition << i;
}

static void scan(struct used_facts *used, const char *template)
{
	while (template && (template = strchr(template, '{'))) {
		char word[32] = "", name[32] = "";
		const bool is_condition =
		    sscanf(++template, "%31[^ :|}] %31[a-z_]", word, name) == 2;

		use(used, is_condition ? name : word, is_condition);
	}
}

static void print(enum problem_kind kind, const struct used_facts *used, unsigned unset)
{
	struct problems problems = { .n = 0 };
	struct buf out = BUF_INIT(0);

	problems_add(&problems, kind);
	for (size_t i = 0; i < used->n; i++)
		problems_add_fact(&problems,
				  fact_text(used->names[i], unset & 1u << i ? "" : SAMPLE));
	if (problems_write_lines(&problems, &out) < 0 || problems_write_json(&problems, &out) < 0 ||
	    buf_byte(&out, '\n') < 0 || problems_write_page(&problems, &out) < 0)
		abort();
	printf("%.*s\n", (int)out.len, (const char *)out.data);
	buf_deinit(&out);
	problems_deinit(&problems);
}

int main(void)
{
	for (enum problem_kind kind = 0; kind < PROBLEM_NR; kind++) {
		const struct problem_type *type = problem_type(kind);
		struct used_facts used = { .n = 0 };

		assert(problem_kind_named(type->name) == kind);
		scan(&used, type->text);
		scan(&used, type->page);
		for (size_t i = 0; i < PROBLEM_REMEDIES_MAX; i++) {
			const struct remedy *remedy = &type->remedies[i];

			scan(&used, remedy->text);
			scan(&used, remedy->page);
			scan(&used, remedy->command);
			scan(&used, remedy->harm);
			use(&used, remedy->when, true);
			use(&used, remedy->unless, true);
		}
		for (unsigned unset = 0; unset <= used.conditions; unset++)
			if ((unset & ~used.conditions) == 0)
				print(kind, &used, unset);
	}
	return 0;
}
