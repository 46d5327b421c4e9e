/* resolve: the CID to which a path below /ipfs, /ipns or /ipld leads. */
#include "ipfs/kubo.h"

#include <errno.h>
#include <string.h>

#include "ipfs/kubo_call.h"
#include "util/container.h"

struct resolve_call {
	struct kubo_call call;
	struct cid cid;
	kubo_resolve_done done;
};

/* {"Path":"/ipfs/CID"}. If the path continues after the CID, it names a field of an IPLD object,
 * which has no CID. */
static int resolve_value(struct kubo_call *call, json_t *value, struct err *e)
{
	struct resolve_call *resolve = container_of(call, struct resolve_call, call);
	const char *path = json_string_value(json_object_get(value, "Path"));
	struct err why = { 0 };

	if (!path || (strncmp(path, "/ipfs/", 6) != 0 && strncmp(path, "/ipld/", 6) != 0))
		return err_set(e, -EBADMSG, "Kubo's response has no valid \"Path\"");
	if (strchr(path + 6, '/'))
		return err_set(e, -EINVAL,
			       "the path leads into an IPLD object, which has no CID: %.200s",
			       path);
	if (cid_parse(path + 6, strlen(path + 6), &resolve->cid, &why) < 0)
		return err_set(e, -EBADMSG, "invalid CID in Kubo's response: %.200s", why.msg);
	call->answered = true;
	return 0;
}

static void resolve_done(struct kubo_call *call, int status, const struct err *e)
{
	struct resolve_call *resolve = container_of(call, struct resolve_call, call);

	resolve->done(resolve->call.arg, status, &resolve->cid, e);
}

static const struct kubo_call_ops resolve_ops = { .value_max = KUBO_PATH_MAX + 64,
						  .value = resolve_value,
						  .done = resolve_done };

int kubo_resolve(struct kubo *kubo, const char *path, kubo_resolve_done done, void *arg,
		 struct kubo_call **ret_call)
{
	struct resolve_call *resolve =
	    kubo_call_new(kubo, sizeof(*resolve), &resolve_ops, "resolve?arg=", arg);

	if (!resolve)
		return -ENOMEM;
	resolve->done = done;
	kubo_call_path_text(&resolve->call, path);
	return kubo_call_start(&resolve->call, kubo->cfg.ipfs_request_timeout_ms, 0, ret_call);
}
