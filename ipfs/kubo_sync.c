#include "ipfs/kubo_sync.h"

#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <jansson.h>
#include <linux/ethtool.h>
#include <linux/magic.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "ipfs/address.h"
#include "ipfs/kubo_disk.h"
#include "util/container.h"

#define LOG_AREA "kubo"
#include "util/log.h"

/* ---- the repository ---- */

/* A running Kubo holds a POSIX lock on this file of its repository. */
static bool is_in_use(const char *repository)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	int fd = open(path_in(repository, "repo.lock").s, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	bool locked;

	if (fd < 0)
		return false;
	locked = fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	close(fd);
	return locked;
}

/* The peer ID alone is no proof, since a copy of the repository has it too. */
static bool is_repository_of(const char *folder, const char *id)
{
	const char *its_id;
	json_t *config;
	bool same;

	if (!folder[0] || !is_in_use(folder))
		return false;
	config = kubo_disk_document(folder, "config");
	its_id = json_string_value(json_object_get(json_object_get(config, "Identity"), "PeerID"));
	same = its_id && strcmp(its_id, id) == 0;
	json_decref(config);
	return same;
}

bool kubo_sync_find(const struct kubo_sync *kubo, struct path *ret)
{
	const char *own_ipfs_path = getenv("IPFS_PATH"), *home = getenv("HOME");
	const struct path in_home = path_in(home ? home : "", ".ipfs");
	const char *const candidates[] = { kubo->ipfs_path.s, own_ipfs_path, in_home.s };

	for (size_t i = 0; i < ARRAY_LEN(candidates); i++) {
		if (candidates[i] && is_repository_of(candidates[i], kubo->id)) {
			*ret = path_in(candidates[i], ".");
			return true;
		}
	}
	return false;
}

/* Syncs the file system of one datastore, unless it is *@synced, which then is set to it. Returns
 * false if that was not possible. */
static bool sync_datastore(const char *repository, json_t *spec, dev_t *synced)
{
	const char *name = json_string_value(json_object_get(spec, "path"));
	struct statfs file_system;
	struct path folder;
	struct stat st;
	bool done;
	int fd;

	if (!name)
		return false; /* a plugin keeps the data in a place of its own */
	folder = name[0] == '/' ? path_in(name, ".") : path_in(repository, name);
	fd = open(folder.s, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return false;
	/* syncfs does not reach the disks behind a FUSE file system, such as mergerfs. */
	done = fstat(fd, &st) == 0 && fstatfs(fd, &file_system) == 0 &&
	       file_system.f_type != FUSE_SUPER_MAGIC;
	if (done && st.st_dev != *synced) {
		*synced = st.st_dev;
		done = syncfs(fd) == 0;
		if (!done)
			log_err(
			    "cannot write %s to disk: %s; check the disk, and then Kubo's content "
			    "with ipfs repo verify",
			    folder.s, strerror(errno));
	}
	close(fd);
	return done;
}

/* The datastores can be on other disks than the repository. The file datastore_spec has either one
 * of them, {"path":"badgerds",...}, or a list, {"mounts":[{"path":"blocks",...},...]}. */
static bool sync_repository(const char *repository)
{
	json_t *spec = kubo_disk_document(repository, "datastore_spec");
	json_t *mounts = json_object_get(spec, "mounts");
	dev_t synced = 0;
	bool done = true;

	if (json_array_size(mounts) == 0)
		done = sync_datastore(repository, spec, &synced);
	for (size_t i = 0; done && i < json_array_size(mounts); i++)
		done = sync_datastore(repository, json_array_get(mounts, i), &synced);
	json_decref(spec);
	return done;
}

/* ---- the machine ---- */

static bool is_same_ip(const struct sockaddr *a, const struct sockaddr *b)
{
	const struct sockaddr_in6 *a6 = (const void *)a, *b6 = (const void *)b;
	const struct sockaddr_in *a4 = (const void *)a, *b4 = (const void *)b;

	if (!a || a->sa_family != b->sa_family)
		return false;
	if (a->sa_family == AF_INET)
		return a4->sin_addr.s_addr == b4->sin_addr.s_addr;
	return IN6_ARE_ADDR_EQUAL(&a6->sin6_addr, &b6->sin6_addr);
}

/* A network card has an address on its bus, such as "0000:00:1f.6" or "virtio0". A virtual
 * interface has no address, or a word such as "N/A" or "tap". */
static bool is_network_card(int socket_fd, const char *name)
{
	struct ethtool_drvinfo driver = { .cmd = ETHTOOL_GDRVINFO };
	struct ifreq request = { .ifr_data = (char *)&driver };

	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	return ioctl(socket_fd, SIOCETHTOOL, &request) == 0 &&
	       strpbrk(driver.bus_info, "0123456789");
}

/* Whether packets to @target certainly leave this machine, through a network card or a tunnel.
 * Every other interface, such as a bridge or a veth, can lead to a container. */
static bool leaves_machine(const struct addrinfo *target, const struct ifaddrs *interfaces)
{
	struct sockaddr_storage storage = { 0 };
	struct sockaddr *source = (struct sockaddr *)&storage;
	socklen_t length = sizeof(storage);
	int fd = socket(target->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool leaves = false;

	if (fd < 0)
		return false;
	/* The kernel chooses a route and its source address; it sends nothing. */
	if (connect(fd, target->ai_addr, target->ai_addrlen) < 0 ||
	    getsockname(fd, source, &length) < 0)
		goto out;
	for (const struct ifaddrs *interface = interfaces; interface;
	     interface = interface->ifa_next) {
		if (is_same_ip(interface->ifa_addr, target->ai_addr)) {
			leaves = false;
			break;
		}
		if (is_same_ip(interface->ifa_addr, source))
			leaves = (interface->ifa_flags & IFF_POINTOPOINT) ||
				 is_network_card(fd, interface->ifa_name);
	}
out:
	close(fd);
	return leaves;
}

static enum kubo_place find_place(const struct multiaddr *address)
{
	const struct addrinfo wanted = { .ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICSERV };
	enum kubo_place place = KUBO_PLACE_UNKNOWN;
	char host[ADDRESS_HOST_MAX], service[8];
	struct ifaddrs *interfaces;
	struct addrinfo *targets;
	uint16_t port;

	if (multiaddr_tcp(address, host, sizeof(host), &port, NULL) < 0)
		return KUBO_PLACE_HERE; /* a Unix socket */
	snprintf(service, sizeof(service), "%u", port);
	if (getaddrinfo(host, service, &wanted, &targets) != 0)
		return KUBO_PLACE_UNKNOWN;
	if (getifaddrs(&interfaces) < 0)
		goto out;
	place = KUBO_PLACE_ELSEWHERE;
	for (const struct addrinfo *target = targets; target; target = target->ai_next)
		if (!leaves_machine(target, interfaces))
			place = KUBO_PLACE_HERE;
	freeifaddrs(interfaces);
out:
	freeaddrinfo(targets);
	return place;
}

void kubo_sync(struct kubo_sync *kubo)
{
	struct path repository;

	if (kubo_sync_find(kubo, &repository)) {
		if (!sync_repository(repository.s))
			sync();
		return;
	}
	if (kubo->place == KUBO_PLACE_UNKNOWN) {
		kubo->place = find_place(&kubo->address);
		if (kubo->place == KUBO_PLACE_HERE)
			log_info(
			    "cannot read the repository of Kubo, so each pin waits for a sync of "
			    "all file systems; to avoid that, set IPFS_PATH for pinfs to a "
			    "path at which it can read the repository");
	}
	if (kubo->place != KUBO_PLACE_ELSEWHERE)
		sync();
}
