#include "cluster/members/session.h"

#include "cluster/context/context.h"
#include "net/host/host.h"

void session_find(const struct cluster *cluster, bool proves,
		  void (*done)(void *arg, uint64_t session), void *arg)
{
	if (cluster->closing)
		done(arg, 0);
	else if (!cluster->host)
		done(arg, UINT64_MAX);
	else
		host_session(cluster->host, proves, done, arg);
}
