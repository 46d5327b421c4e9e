#include "types/problem_text.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <string.h>

#include "types/problem_kinds.h"
#include "util/container.h"
#include "util/json_write.h"
#include "util/program.h"
#include "util/quote.h"
#include "util/rfc3339.h"

#define TAG_MAX 96 /* the size of what is between the braces of a placeholder */

/* The output for one problem. After an error, writing continues, and @status keeps the error. */
struct writer {
	const struct problem *problem;
	const struct remedy *remedy; /* the owner of the present template, or NULL */
	struct buf *out;
	bool is_page;   /* Templates become parts in JSON, in place of plain text. */
	size_t n_parts; /* in the present array */
	int status;
};

static void check(struct writer *writer, int r)
{
	if (r < 0)
		writer->status = r;
}

/* Terminates @text, and returns it as a string. */
static const char *string_of(struct writer *writer, struct buf *text)
{
	const int r = buf_terminate(text);

	check(writer, r);
	return r < 0 ? "" : (const char *)text->data;
}

/* ---- facts ---- */

static const struct fact *find_fact(const struct problem *problem, const char *name)
{
	for (size_t i = 0; i < problem->n_facts; i++)
		if (strcmp(problem->facts[i].name, name) == 0)
			return &problem->facts[i];
	return NULL;
}

/* Returns the item after @fact in its list, or NULL. */
static const struct fact *next_item(const struct problem *problem, const struct fact *fact)
{
	return fact + 1 < problem->facts + problem->n_facts && strcmp(fact[1].name, fact->name) == 0
		   ? fact + 1
		   : NULL;
}

static bool holds(const struct problem *problem, const char *name)
{
	const struct fact *fact = find_fact(problem, name);

	return fact &&
	       (fact->type == FACT_PEER || fact->number != 0 || (fact->text && fact->text[0]));
}

static bool is_offered(const struct problem *problem, const struct remedy *remedy)
{
	return remedy->text && (!remedy->when || holds(problem, remedy->when)) &&
	       !(remedy->unless && holds(problem, remedy->unless));
}

/* Appends the bare value of @fact. */
static int format_value(const struct fact *fact, struct buf *out)
{
	switch (fact->type) {
	case FACT_FLAG:
		return buf_str(out, fact->number ? "true" : "false");
	case FACT_NUMBER:
		return buf_printf(out, "%" PRId64, fact->number);
	case FACT_TIME:
		return rfc3339_format_ns(out, fact->number);
	case FACT_PEER:
		return buf_str(out, peerid_text(&fact->peer).s);
	default:
		return buf_str(out, fact->text);
	}
}

/* ---- templates ---- */

static void put_words(struct writer *writer, const char *words, size_t n)
{
	if (!writer->is_page)
		check(writer, buf_append(writer->out, words, n));
	else if (n > 0)
		check(writer,
		      json_print(writer->out, "%r%t", writer->n_parts++ ? "," : "", words, n));
}

static void put_value(struct writer *writer, const char *key, const char *value)
{
	if (writer->is_page)
		check(writer, json_print(writer->out, "%r{%s:%s}", writer->n_parts++ ? "," : "",
					 key, value));
	else
		check(writer, buf_str(writer->out, value));
}

static void put_fact(struct writer *writer, const struct fact *fact, bool is_word)
{
	static const char *const keys[] = {
		[FACT_FLAG] = "text", [FACT_NUMBER] = "number", [FACT_TIME] = "time",
		[FACT_TEXT] = "text", [FACT_ERROR] = "error",   [FACT_PEER] = "text",
	};
	struct buf value = BUF_INIT(0);
	char word[2 * PATH_MAX];

	if (is_word || !fact->peer_name)
		check(writer, format_value(fact, &value));
	else if (writer->is_page)
		check(writer, buf_str(&value, fact->peer_name));
	else
		check(writer,
		      buf_printf(&value, "%s (%s)", peerid_text(&fact->peer).s, fact->peer_name));
	if (fact->type == FACT_PEER && fact->text)
		check(writer, buf_printf(&value, " at %s", fact->text));
	if (is_word)
		put_value(writer, "code",
			  quote_shell(string_of(writer, &value), word, sizeof(word)));
	else
		put_value(writer, keys[fact->type], string_of(writer, &value));
	buf_deinit(&value);
}

/* Writes {name}, {name:word} or {name|one|several}. Changes @tag. */
static void put_named(struct writer *writer, char *tag)
{
	const char *name, *one;
	const bool is_word = strchr(tag, ':') != NULL;
	const struct fact *fact;

	name = strsep(&tag, ":|");
	one = strsep(&tag, "|");
	fact = find_fact(writer->problem, name);
	if (!fact) { /* The rest of the report still helps. */
		put_value(writer, "text", "(unknown)");
	} else if (tag) {
		const char *words = fact->number == 1 ? one : tag;

		put_words(writer, words, strlen(words));
	} else {
		put_fact(writer, fact, is_word);
		while ((fact = next_item(writer->problem, fact))) {
			put_words(writer, ", ", 2);
			put_fact(writer, fact, is_word);
		}
	}
}

static const char *program_named(const char *tag)
{
	static const struct {
		const char *tag, *(*command)(void);
	} programs[] = {
		{ "@pinfs", program_command },           { "@kubo", program_kubo_command },
		{ "@private", program_private_command }, { "@public", program_public_command },
		{ "@limit", program_limit_command },
	};

	for (size_t i = 0; i < ARRAY_LEN(programs); i++)
		if (strcmp(tag, programs[i].tag) == 0)
			return programs[i].command();
	return NULL;
}

/* Writes the words of *@template up to the next placeholder that has a value, and copies that one
 * to
 * @tag. Leaves out the words whose condition is false. Returns false at the end. */
static bool advance(struct writer *writer, const char **template, char tag[TAG_MAX])
{
	bool is_shown = true;

	for (;;) {
		const char *open = strchrnul(*template, '{'), *close = strchrnul(open, '}');

		if (is_shown)
			put_words(writer, *template, (size_t)(open - *template));
		if (!*open)
			return false;
		assert(*close && close - open < TAG_MAX);
		snprintf(tag, TAG_MAX, "%.*s", (int)(close - open - 1), open + 1);
		*template = close + 1;
		if (strcmp(tag, "end") == 0)
			is_shown = true;
		else if (strncmp(tag, "if ", strlen("if ")) == 0)
			is_shown = holds(writer->problem, tag + strlen("if "));
		else if (strncmp(tag, "unless ", strlen("unless ")) == 0)
			is_shown = !holds(writer->problem, tag + strlen("unless "));
		else if (is_shown)
			return true;
	}
}

static void put_placeholder(struct writer *writer, char *tag)
{
	const char *program = program_named(tag);

	if (program)
		put_value(writer, "code", program);
	else
		put_named(writer, tag);
}

/* Writes the command or the harm of a remedy, which cannot contain each other. */
static void put_field(struct writer *writer, const char *template)
{
	char tag[TAG_MAX];

	while (advance(writer, &template, tag))
		put_placeholder(writer, tag);
}

/* A command is one part, in which nothing is formatted for people. */
static void put_command(struct writer *writer, const char *template)
{
	struct buf command = BUF_INIT(0);
	struct writer plain = { .problem = writer->problem, .out = &command };

	put_field(&plain, template);
	check(writer, plain.status);
	put_value(writer, "code", string_of(writer, &command));
	buf_deinit(&command);
}

static void put_template(struct writer *writer, const char *template)
{
	const struct remedy *remedy = writer->remedy;
	char tag[TAG_MAX];

	while (advance(writer, &template, tag)) {
		if (remedy && strcmp(tag, "command") == 0)
			put_command(writer, remedy->command);
		else if (remedy && strcmp(tag, "harm") == 0)
			put_field(writer, remedy->harm);
		else
			put_placeholder(writer, tag);
	}
}

/* ---- lines ---- */

/* Appends the escaped line of @problem, without a newline. */
static int write_line(const struct problem *problem, struct buf *out)
{
	const struct problem_type *type = problem_type(problem->kind);
	struct buf line = BUF_INIT(0);
	struct writer writer = { .problem = problem, .out = &line };

	put_template(&writer, type->text);
	for (size_t i = 0; i < PROBLEM_REMEDIES_MAX; i++) {
		const struct remedy *remedy = &type->remedies[i];

		if (!remedy->lead || !is_offered(problem, remedy))
			continue;
		writer.remedy = remedy;
		put_template(&writer, remedy->lead);
		put_template(&writer, remedy->text);
	}
	check(&writer, quote_append(out, string_of(&writer, &line)));
	buf_deinit(&line);
	return writer.status;
}

int problems_write_lines(const struct problems *problems, struct buf *out)
{
	int r = problems->status;

	for (size_t i = 0; r == 0 && i < problems->n; i++) {
		r = write_line(&problems->all[i], out);
		if (r == 0)
			r = buf_byte(out, '\n');
	}
	return r;
}

int problems_explain(const struct problems *problems, int code, struct err *e)
{
	struct buf line = BUF_INIT(0);

	if (problems->status == 0 && problems->n > 0 && write_line(&problems->all[0], &line) == 0)
		err_set(e, code, "%.*s", (int)line.len, (const char *)line.data);
	else
		err_sys(e, code, "see health/problems");
	buf_deinit(&line);
	return code;
}

/* ---- JSON ---- */

/* Writes a further member with the plain text of @template. */
static void write_string(struct writer *writer, const char *key, const char *template)
{
	struct buf text = BUF_INIT(0);
	struct writer plain = { .problem = writer->problem,
				.remedy = writer->remedy,
				.out = &text };

	put_template(&plain, template);
	check(writer, plain.status);
	check(writer, json_print(writer->out, ",%s:%s", key, string_of(writer, &text)));
	buf_deinit(&text);
}

/* Writes a further member with words for people. */
static void write_words(struct writer *writer, const char *key, const char *template)
{
	if (!writer->is_page) {
		write_string(writer, key, template);
		return;
	}
	check(writer, json_print(writer->out, ",%s:[", key));
	writer->n_parts = 0;
	put_template(writer, template);
	check(writer, buf_byte(writer->out, ']'));
}

static void write_value(struct writer *writer, const struct fact *fact)
{
	const bool is_raw = fact->type == FACT_FLAG || fact->type == FACT_NUMBER;
	struct buf value = BUF_INIT(0);

	check(writer, format_value(fact, &value));
	if (fact->type == FACT_PEER)
		check(writer, json_print(writer->out,
					 fact->text ? "{\"id\":%s,\"name\":%s,\"address\":%s}"
						    : "{\"id\":%s,\"name\":%s}",
					 string_of(writer, &value),
					 fact->peer_name ? fact->peer_name : "", fact->text));
	else
		check(writer,
		      json_print(writer->out, is_raw ? "%r" : "%s", string_of(writer, &value)));
	buf_deinit(&value);
}

static void write_facts(struct writer *writer)
{
	const struct problem *problem = writer->problem;
	bool is_in_list = false;

	check(writer, buf_str(writer->out, ",\"facts\":{"));
	for (size_t i = 0; i < problem->n_facts; i++) {
		const struct fact *fact = &problem->facts[i];

		if (i > 0)
			check(writer, buf_byte(writer->out, ','));
		if (!is_in_list)
			check(writer, json_print(writer->out, "%s:%r", fact->name,
						 fact->is_item ? "[" : ""));
		write_value(writer, fact);
		is_in_list = fact->is_item && next_item(problem, fact);
		if (fact->is_item && !is_in_list)
			check(writer, buf_byte(writer->out, ']'));
	}
	check(writer, buf_byte(writer->out, '}'));
}

static void write_remedy(struct writer *writer, const struct remedy *remedy)
{
	static const char *const kinds[] = {
		[REMEDY_MANUAL] = "manual",
		[REMEDY_SHOW_FAILED_PINS] = "show_failed_pins",
		[REMEDY_SHOW_PEERS] = "show_peers",
		[REMEDY_SHOW_SPACE] = "show_space",
		[REMEDY_DISMISS] = "dismiss",
		[REMEDY_REPIN] = "repin",
		[REMEDY_RESTORE_REMOVED] = "restore_removed",
		[REMEDY_REWIND] = "rewind",
		[REMEDY_IMPORT] = "import",
		[REMEDY_ALLOW_REMOVALS] = "allow_removals",
		[REMEDY_REMOVE_PEER] = "remove_peer",
		[REMEDY_COLLECT] = "collect",
		[REMEDY_KEEP] = "keep",
	};
	static const char *const effects[] = {
		[EFFECT_SAFE] = "safe",
		[EFFECT_DESTROYS] = "destroys",
		[EFFECT_PUBLISHES] = "publishes",
	};
	const char *text = remedy->text;

	if (writer->is_page && (remedy->page || remedy->kind != REMEDY_MANUAL))
		text = remedy->page ? remedy->page : "";
	writer->remedy = remedy;
	check(writer, json_print(writer->out, "{\"kind\":%s,\"effect\":%s", kinds[remedy->kind],
				 effects[remedy->effect]));
	write_words(writer, "text", text);
	if (remedy->command)
		write_string(writer, "command", remedy->command);
	/* The page adds the harm to the words of a manual remedy, unless these have it already. */
	if (remedy->harm &&
	    !(writer->is_page && remedy->kind == REMEDY_MANUAL && strstr(text, "{harm}")))
		write_words(writer, "harm", remedy->harm);
	check(writer, buf_byte(writer->out, '}'));
}

static int write_problem(const struct problem *problem, bool is_page, struct buf *out)
{
	const struct problem_type *type = problem_type(problem->kind);
	struct writer writer = { .problem = problem, .out = out, .is_page = is_page };
	size_t n_offered = 0;

	check(&writer, json_print(out, "{\"kind\":%s,\"severity\":%s", type->name,
				  problem_severity_name(type->severity)));
	write_words(&writer, "text",
		    type->page && (is_page || !type->text[0]) ? type->page : type->text);
	write_facts(&writer);
	check(&writer, buf_str(out, ",\"remedies\":["));
	for (size_t i = 0; i < PROBLEM_REMEDIES_MAX; i++) {
		if (!is_offered(problem, &type->remedies[i]))
			continue;
		if (n_offered++ > 0)
			check(&writer, buf_byte(out, ','));
		write_remedy(&writer, &type->remedies[i]);
	}
	check(&writer, buf_str(out, "]}"));
	return writer.status;
}

static int write_array(const struct problems *problems, bool is_page, struct buf *out)
{
	int r = problems->status < 0 ? problems->status : buf_byte(out, '[');

	for (size_t i = 0; r == 0 && i < problems->n; i++) {
		r = i > 0 ? buf_byte(out, ',') : 0;
		if (r == 0)
			r = write_problem(&problems->all[i], is_page, out);
	}
	return r < 0 ? r : buf_byte(out, ']');
}

int problems_write_json(const struct problems *problems, struct buf *out)
{
	return write_array(problems, false, out);
}

int problems_write_page(const struct problems *problems, struct buf *out)
{
	return write_array(problems, true, out);
}
