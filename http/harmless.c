#include "http/harmless.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "types/pin_option.h"
#include "util/container.h"
#include "util/spelling.h"

#define LISTS (HTTP_KIND_SERIES | HTTP_KIND_SELECTION)
#define READS (HTTP_KIND_VALUE | LISTS)
#define PINS (HTTP_KIND_PIN | HTTP_KIND_UNPIN)
#define CHANGES (PINS | HTTP_KIND_COMMAND)
#define ALL (READS | CHANGES)

/* The values with which a parameter asks for nothing but what the route does anyway. */
enum values {
	ANY,
	EMPTY,
	NUMBER,
	ON,  /* a switch; as in Kubo, a switch without a value is on */
	OFF, /* a switch */
	TEXT,
};

/* Parameters of other routes, of Kubo, of ipfs-cluster-ctl's command line, and of HTTP clients. The
 * first rule that has the name and the kind of the route applies. */
static const struct rule {
	const char *names; /* with | between them */
	unsigned kinds;
	enum values values;
	const char *text;
	/* For a switch: with this parameter, the route does what the opposite value asks for. */
	struct http_param opposite;
} rules[] = {
	/* Cache busters, and parameters for gateways and logs. */
	{ "_|_dc|cb|cache|cache-bust|cache-buster|no-cache|nonce|rand|random|rnd", ALL, ANY },
	{ "t|ts|time|timestamp|v", HTTP_KIND_SELECTION | CHANGES, NUMBER },
	{ "access-token|api-key|token|request-id|trace-id", ALL, ANY },

	/* These concern what a client prints, or how long it waits. */
	{ "q", CHANGES, ANY }, /* in a listing, it could be a search */
	{ "quiet|quieter|silent|verbose|debug|progress|pretty|human|stream|stream-channels"
	  "|no-status|wait|wait-timeout|wait-limit|timeout|force",
	  ALL, ANY },
	{ "format", PINS, ANY }, /* in POST /add, it names the format of the upload */
	{ "encoding|enc|format", HTTP_KIND_SELECTION | CHANGES, TEXT, "json" },

	/* A peer reads and pins in the same way with these. Other changes affect all members. */
	{ "local|offline", READS | HTTP_KIND_PIN, ANY },
	{ "local|offline", CHANGES, OFF },

	/* Filters and pages that exclude nothing. */
	{ "offset|skip|start", LISTS | CHANGES, TEXT, "0" },
	{ "page", LISTS | CHANGES, TEXT, "1" },
	{ "filter|status|search|match|cid|cids|id|name|peer|peers|peer-id|peername|type|before"
	  "|after|since|limit|cursor|sort|order",
	  LISTS | CHANGES, EMPTY },

	/* Switches that are in the position in which the route works. */
	{ "recursive|r", CHANGES, ON, .opposite = { "mode", "direct" } },
	{ "pin|pin-roots", HTTP_KIND_PIN, ON, .opposite = { "no-pin", "true" } },
	{ "trickle", PINS, OFF, .opposite = { "layout", "trickle" } },
	{ "dry-run|only-hash|no-pin|shard|wrap-with-directory|w|nocopy|inline|preserve-mode"
	  "|preserve-mtime",
	  CHANGES, OFF },

	/* Options of pins with their default values. */
	{ "mode", HTTP_KIND_PIN, TEXT, "recursive" },
	{ "replication|replication-min|replication-max|shard-size", HTTP_KIND_PIN, TEXT, "0" },
	{ "user-allocations|origins|expire-at|expire-in|pin-name|to-files", PINS, EMPTY },

	/* These say how a CID was computed, which files the client chose, or how Kubo stores and
	 * announces them. */
	{ "chunker|layout|hash|cid-version|raw-leaves|inline-limit|hidden|ignore|ignore-rules-path"
	  "|empty-dirs|stdin-name|dereference-args|dereference-symlinks|fscache|fast-provide-root"
	  "|fast-provide-wait",
	  PINS, ANY },
};

/* Compares @name with the first name in @list. Letter case, - and _ do not matter. */
static bool is_first_name(const char *list, const char *name)
{
	for (;; list++, name++) {
		list += strspn(list, "-_");
		name += strspn(name, "-_");
		if (!*list || *list == '|')
			return !*name;
		if (*list != tolower((unsigned char)*name))
			return false;
	}
}

static bool has_name(const char *list, const char *name)
{
	while (!is_first_name(list, name)) {
		list = strchr(list, '|');
		if (!list)
			return false;
		list++;
	}
	return true;
}

static bool is_number(const char *text)
{
	return isdigit((unsigned char)*text) && !text[strspn(text, "0123456789.")];
}

static bool is_reversed(const struct rule *rule, const struct http_query *query)
{
	const char *wanted = rule->opposite.value;
	const char *given = wanted ? http_query_get(query, rule->opposite.name) : NULL;

	return given && (strcasecmp(given, wanted) == 0 ||
			 (spelled_bool(given) > 0 && spelled_bool(wanted) > 0));
}

static bool permits(const struct rule *rule, const struct http_query *query, const char *value)
{
	switch (rule->values) {
	case ANY:
		return true;
	case EMPTY:
		return !*value;
	case NUMBER:
		return is_number(value);
	case TEXT:
		return !*value || strcasecmp(value, rule->text) == 0;
	default:
		return (*value ? spelled_bool(value) : 1) ==
		       ((rule->values == ON) != is_reversed(rule, query));
	}
}

/* The options of a pin describe the pin that is removed; only a CID could name another one. */
static bool describes_pin(const char *name)
{
	const struct pin_option *option = pin_option_find(name, strlen(name));

	return option && option->key != PIN_KEY_CID;
}

enum harmless_verdict harmless_judge(enum http_kind kind, const struct http_query *query,
				     const struct http_param *param, struct http_param *ret_instead)
{
	if (is_number(param->name) && !*param->value) /* a cache buster without a name */
		return HARMLESS_YES;
	if (kind == HTTP_KIND_UNPIN && describes_pin(param->name))
		return HARMLESS_YES;
	for (const struct rule *rule = rules; rule < rules + ARRAY_LEN(rules); rule++) {
		if (!(rule->kinds & kind) || !has_name(rule->names, param->name))
			continue;
		if (permits(rule, query, param->value))
			return HARMLESS_YES;
		if (rule->values == EMPTY || rule->values == NUMBER)
			return HARMLESS_NOT_NAME;
		if (ret_instead)
			*ret_instead = rule->opposite;
		return HARMLESS_NOT_VALUE;
	}
	/* An unknown name could be an option of a change, or a filter of a selection. */
	return kind & (HTTP_KIND_VALUE | HTTP_KIND_SERIES) ? HARMLESS_YES : HARMLESS_NOT_NAME;
}
