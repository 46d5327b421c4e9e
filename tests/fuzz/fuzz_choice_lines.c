/* Any bytes as the lines of status/keep. Each accepted name is read back as it was printed. */
#include <stdlib.h>
#include <string.h>

#include "folders/copies/copies_line.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check_round_trip(const char *name)
{
	struct buf text = BUF_INIT(0), lines = BUF_INIT(0);

	if (buf_str(&text, "no ") < 0 || choice_lines_spell_name(name, &text) < 0 ||
	    choice_lines_parse((const char *)text.data, text.len, &lines, NULL) < 0 ||
	    lines.len != sizeof(struct named_choice) ||
	    strcmp((const char *)lines.data + offsetof(struct named_choice, name), name) != 0)
		abort();
	buf_deinit(&text);
	buf_deinit(&lines);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf lines = BUF_INIT(0);
	struct err e = { 0 };
	const int r = choice_lines_parse((const char *)data, n, &lines, &e);
	const struct named_choice *all = (const void *)lines.data;

	for (size_t i = 0; r == 0 && i < lines.len / sizeof(*all); i++)
		check_round_trip(all[i].name);
	buf_deinit(&lines);
	return 0;
}
