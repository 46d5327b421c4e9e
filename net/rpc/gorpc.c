/* Creation and shutdown of remote calls. */
#include "net/rpc/gorpc.h"

#include <stdlib.h>

#include "net/rpc/gorpc_internal.h"

const char *const gorpc_protocol[1] = { GORPC_PROTOCOL };

int gorpc_new(struct host *host, const struct gorpc_config *cfg, struct gorpc **ret, struct err *e)
{
	struct gorpc *gorpc = calloc(1, sizeof(*gorpc));
	const struct stream_protocol protocol = { gorpc_protocol[0], serve_accepted, gorpc };
	int r;

	if (!gorpc)
		return err_sys(e, -ENOMEM, "serving remote calls");
	r = host_serve(host, &protocol);
	if (r < 0) {
		free(gorpc);
		return err_sys(e, r, "serving remote calls");
	}
	gorpc->host = host;
	gorpc->cfg = cfg;
	list_init(&gorpc->callers);
	list_init(&gorpc->requests);
	*ret = gorpc;
	return 0;
}

void gorpc_close(struct gorpc *gorpc)
{
	gorpc->closing = true;
	host_unserve(gorpc->host, gorpc_protocol[0]);
	serve_end_all(gorpc);
	requests_end_all(gorpc);
}

void gorpc_free(struct gorpc *gorpc)
{
	free(gorpc);
}
