/*
 * Any bytes as service.json: a configuration that loads can be printed, and loads again as the same
 * one.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/config/config.h"
#include "daemon/config/config_internal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct conf_source src = { .file = CONFIG_FILE };
	struct buf text = BUF_INIT(0), shown = BUF_INIT(0), second = BUF_INIT(0);
	struct config *c = NULL, *again = NULL;
	struct err e = { 0 };

	if (config_parse(data, size, &src, &c, &e) < 0)
		return 0;
	if (config_json_public(c, &shown) < 0 || config_doc_text(c->doc, &text) < 0)
		abort();
	if (config_parse(text.data, text.len, &src, &again, &e) < 0)
		abort();
	/* Numbers are printed with 15 digits: compare the texts. */
	if (config_doc_text(again->doc, &second) < 0 || second.len != text.len ||
	    memcmp(second.data, text.data, text.len) != 0)
		abort();
	config_free(again);
	config_free(c);
	buf_deinit(&shown);
	buf_deinit(&second);
	buf_deinit(&text);
	return 0;
}
