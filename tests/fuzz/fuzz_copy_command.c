/* The command line of a program that uses the mount. */
#include <stdint.h>
#include <string.h>

#include "fs/copy_command.h"

/* The entry "lX" is a link to "X". */
static bool read_link(const struct copy_command *command, const char *path, char ret[PATH_MAX])
{
	const char *name = basename(path);

	return *name == 'l' && *strcpy(ret, name + 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct copy_command command = { (const char *)data, size, "/m/.files/a", "/m",
					      read_link };

	copy_command_role(&command, "/a/b");
	return 0;
}
