/* The cause and the progress in a line of status/files. */
#include "tests/lib/unit.h"

#include "folders/waits.h"
#include "types/rpc_types.h"

TEST(a_line_ends_with_as_much_of_the_progress_as_is_known)
{
	static const struct {
		struct rpc_copy copy;
		const char *text;
	} cases[] = {
		{ { .step = COPY_STEP_NONE }, "" },
		{ { .step = COPY_STEP_NR, .bytes = 1 }, "" },
		{ { .step = COPY_STEP_COLLECTING }, "; the Kubo of server is collecting garbage" },
		{ { .step = COPY_STEP_FETCHING, .bytes_left = 1 }, "; server is fetching it" },
		{ { .step = COPY_STEP_CHECKING, .bytes = 1500 },
		  "; server is checking its copy: 1.5 kB done at 0.0 kB/s" },
		{ { .step = COPY_STEP_FETCHING,
		    .bytes = 12300000,
		    .bytes_left = 78000000,
		    .rate = 1000000 },
		  "; server is fetching it: 12.3 MB done at 1.0 MB/s, at most 78.0 MB left "
		  "(1m18s)" },
		{ { .step = COPY_STEP_FETCHING,
		    .bytes = 1000,
		    .bytes_left = UINT64_MAX,
		    .rate = 1000 },
		  "; server is fetching it: 1.0 kB done at 1.0 kB/s, at most 18446744.1 TB left" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct buf out = BUF_INIT(0);

		assert_int_equal(0, waits_write("server", &cases[i].copy, &out));
		assert_int_equal(0, buf_terminate(&out));
		assert_string_equal(cases[i].text, (const char *)out.data);
		buf_deinit(&out);
	}
}
