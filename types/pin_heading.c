#include "types/pin_heading.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "util/container.h"
#include "util/spelling.h"

#define LETTERS_MAX 48 /* a longer heading matches no option */

/* Returns whether @text is one of the "|"-separated @words, ignoring case. */
static bool is_one_of(struct pin_text text, const char *words)
{
	for (size_t n; *words; words += n + (words[n] == '|')) {
		n = strcspn(words, "|");
		if (n == text.n && strncasecmp(words, text.p, n) == 0)
			return true;
	}
	return false;
}

/* ---- values ---- */

static int set_as_written(struct pin_options *options, const char *option, struct pin_text value,
			  struct err *e)
{
	return pin_option_set(options, pin_option_find(option, strlen(option)), value.p, value.n,
			      e);
}

static int set_word(struct pin_options *options, const char *option, const char *word,
		    struct err *e)
{
	return set_as_written(options, option, (struct pin_text){ word, strlen(word) }, e);
}

/* The value is a time, a duration, or a word for no expiry. */
static int set_expiry(struct pin_options *options, const char *option, struct pin_text value,
		      struct err *e)
{
	int64_t ns;

	if (is_one_of(value, "never|no|none|forever"))
		return set_word(options, "expire_at", "never", e);
	return set_as_written(
	    options, spelled_duration(value.p, value.n, &ns) == 0 ? "expire_in" : option, value, e);
}

static int set_copies(struct pin_options *options, const char *option, struct pin_text value,
		      struct err *e)
{
	return is_one_of(value, "all|everywhere") ? set_word(options, option, "-1", e)
						  : set_as_written(options, option, value, e);
}

static int set_recursive(struct pin_options *options, const char *option, struct pin_text value,
			 struct err *e)
{
	char text[16];
	int truth;

	snprintf(text, sizeof(text), "%.*s", (int)value.n, value.p);
	truth = spelled_bool(text);
	if (truth < 0)
		return set_as_written(options, option, value, e);
	return set_word(options, option, truth ? "recursive" : "direct", e);
}

int pin_heading_set(struct pin_options *options, const struct pin_heading *heading,
		    const char *column, struct pin_text value, struct err *e)
{
	struct err why = { 0 };

	if (is_one_of(value, "-|NA|N/A|NaN|NaT|null")) /* usual marks for a missing value */
		return 0;
	if (!heading->set)
		return err_set(
		    e, -EINVAL,
		    "the column \"%s\" may mean \"%s\": call it so in the first line, or "
		    "call it \"note\" to skip it",
		    column, heading->option);
	if (heading->set(options, heading->option, value, &why) == 0)
		return 0;
	return err_set(e, -EINVAL,
		       "the column \"%s\" means \"%s\": %s; to skip the column, call it \"note\"",
		       column, heading->option, why.msg);
}

/* ---- headings ---- */

#define EXPIRY "expire|expires|expiry|expiration|expiring|unpinat|unpinon|unpinafter"
#define TIME "pin|date|time|timestamp|at|on|in|after|of|utc|gmt|iso|unix|days|hours|weeks"
#define COPIES "replica|replicas|replication|replications|repl|copies|copycount|redundancy"
#define NUMBER "pin|factor|count|number|num|no|nr|n|of|desired|wanted|target"
#define MIN "min|minimum"
#define MAX "max|maximum"

/* Maps headings to options. A heading matches a row if it consists only of the row's words. The
 * first match wins. */
static const struct meaning {
	const char *needed[2]; /* the heading has a word of each list */
	const char *optional;
	struct pin_heading heading;
} meanings[] = {
	{ { EXPIRY }, TIME, { "expire_at", PIN_KEY_EXPIRE_AT, set_expiry } },
	{ { "keep|pin|pinned|retain", "until" },
	  TIME,
	  { "expire_at", PIN_KEY_EXPIRE_AT, set_expiry } },
	{ { COPIES },
	  NUMBER,
	  { "replication", PIN_KEY_REPLICATION_MIN | PIN_KEY_REPLICATION_MAX, set_copies } },
	{ { COPIES "|r", MIN },
	  NUMBER,
	  { "replication_factor_min", PIN_KEY_REPLICATION_MIN, set_copies } },
	{ { COPIES "|r", MAX },
	  NUMBER,
	  { "replication_factor_max", PIN_KEY_REPLICATION_MAX, set_copies } },
	{ { "pin|pinning", "mode" }, "", { "mode", PIN_KEY_MODE, set_as_written } },
	{ { "recursive" }, "is|pin", { "mode", PIN_KEY_MODE, set_recursive } },
	/* These words can also describe a DNS record or a licence, and a wrong expiry loses
	 * content. */
	{ { "ttl|timetolive|lifetime|retention" },
	  TIME "|period|seconds",
	  { "expire_in", PIN_KEY_EXPIRE_AT, NULL } },
	{ { "validuntil|deleteafter|deleteat|deleteon|removeafter|removeat|removeon" },
	  TIME,
	  { "expire_at", PIN_KEY_EXPIRE_AT, NULL } },
};

/* Returns the length of the longest of the @words with which @text begins, or 0. */
static size_t longest_word(const char *text, const char *words)
{
	size_t longest = 0;

	for (size_t n; words && *words; words += n + (words[n] == '|')) {
		n = strcspn(words, "|");
		if (n > longest && strncmp(text, words, n) == 0)
			longest = n;
	}
	return longest;
}

static bool matches(const char *letters, const struct meaning *meaning)
{
	bool has_first = false, has_second = !meaning->needed[1];

	while (*letters) {
		size_t first = longest_word(letters, meaning->needed[0]);
		size_t second = longest_word(letters, meaning->needed[1]);
		size_t n = longest_word(letters, meaning->optional);

		n = first > n ? first : n;
		n = second > n ? second : n;
		if (n == 0)
			return false;
		has_first |= n == first;
		has_second |= n == second;
		letters += n;
	}
	return has_first && has_second;
}

const struct pin_heading *pin_heading_find(struct pin_text heading)
{
	static const char *const often_mistyped[] = { "expires", "expiry", "expiration", "replicas",
						      "replication" };
	char letters[LETTERS_MAX + 1];
	const char *word = letters;
	size_t n = 0;

	for (size_t i = 0; i < heading.n; i++) {
		unsigned char byte = (unsigned char)heading.p[i];

		if (n == LETTERS_MAX)
			return NULL;
		if (isalpha(byte))
			letters[n++] = (char)tolower(byte);
	}
	letters[n] = '\0';
	for (size_t i = 0; i < ARRAY_LEN(often_mistyped); i++)
		if (spelled_distance(letters, n, often_mistyped[i]) < SIZE_MAX)
			word = often_mistyped[i];
	for (size_t i = 0; i < ARRAY_LEN(meanings); i++)
		if (matches(word, &meanings[i]))
			return &meanings[i].heading;
	return NULL;
}
