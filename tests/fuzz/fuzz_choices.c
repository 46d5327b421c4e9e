/* Any bytes as the choices of a member: a decoded set is ordered, fits into a metric, and encodes
 * and decodes to the same. */
#include <stdlib.h>

#include "types/metric.h"
#include "types/versions/choice_set.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static void check(bool holds)
{
	if (!holds)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct buf text = BUF_INIT(METRIC_VALUE_MAX);
	struct choice_set set, again;

	if (choice_set_decode((const char *)data, n, &set) < 0)
		return 0;
	check(set.n <= CHOICES_MAX && (set.n > 0) == (choice_set_digest(&set) > 0));
	for (size_t i = 0; i < set.n; i++) {
		check(set.entries[i].choice == CHOICE_YES || set.entries[i].choice == CHOICE_NO);
		check(i == 0 || set.entries[i - 1].key < set.entries[i].key);
	}
	check(choice_set_encode(&set, &text) == 0);
	check(choice_set_decode((const char *)text.data, text.len, &again) == 0);
	check(choice_set_digest(&set) == choice_set_digest(&again));
	buf_deinit(&text);
	return 0;
}
