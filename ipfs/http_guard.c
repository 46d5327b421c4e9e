#include "ipfs/http_guard.h"

static int (*guard)(struct err *e);

void http_guard_set(int (*check)(struct err *e))
{
	guard = check;
}

int http_guard_check(struct err *e)
{
	return guard ? guard(e) : 0;
}
