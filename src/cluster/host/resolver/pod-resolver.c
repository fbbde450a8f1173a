// Gives plain processes the DNS names of pods. Ordinal compiles this file and preloads it.
// Each call reads the hosts file anew, and no call changes anything that another thread reads.
// The C library answers for every name and address that does not belong to the cluster or the pod.
// Programs with glibc and with musl load the same build, so it calls only what both have.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define OF_LIBC(function) ((__typeof__(&function))dlsym(RTLD_NEXT, #function))

// Null with every C library but glibc.
extern const char *gnu_get_libc_version(void) __attribute__((weak));

enum {
  NAME_BYTES = 256,
  // A headless Service with more pods gets the first ones.
  ADDRESSES_MAX = 512,
  // With this many, a hostent fits into the 1,024 bytes that most callers provide.
  HOSTENT_ADDRESSES_MAX = 48,
  HOSTENT_BYTES = 1024,
};

struct answer {
  char name[NAME_BYTES];
  struct in_addr addresses[ADDRESSES_MAX];
  int count;
};

// Set before main(), because servers such as nginx clear their environment.
static const char *cluster_hosts, *pod_hosts;

__attribute__((constructor)) static void remember_hosts_files(void) {
  const char *path = getenv("ORDINAL_HOSTS_FILE");
  if (path) cluster_hosts = strdup(path);
  path = getenv("ORDINAL_POD_HOSTS_FILE");
  if (path) pod_hosts = strdup(path);
}

static int is_cluster_name(const char *name) {
  static const char suffix[] = ".svc.cluster.local";
  size_t length = strlen(name);
  return length >= sizeof suffix && strcmp(name + length - (sizeof suffix - 1), suffix) == 0;
}

static int is_same_name(const char *listed, const char *wanted) {
  size_t length = strlen(listed);
  return strncasecmp(listed, wanted, length) == 0 &&
         (wanted[length] == '\0' || strcmp(wanted + length, ".") == 0);
}

// Finds the lines "ADDRESS FULL_NAME ALIAS..." that have `name`, or else the first with `address`.
static int read_hosts(const char *path, const char *name, const void *address,
                      struct answer *answer) {
  int caller_errno = errno;
  FILE *file = path ? fopen(path, "re") : NULL;
  char *line = NULL, *rest;
  size_t capacity = 0;
  answer->count = 0;
  while (file && answer->count < (name ? ADDRESSES_MAX : 1) &&
         getline(&line, &capacity, file) > 0) {
    struct in_addr listed;
    const char *numeric = strtok_r(line, " \n", &rest);
    const char *full_name = numeric ? strtok_r(NULL, " \n", &rest) : NULL;
    if (!full_name || strlen(full_name) >= NAME_BYTES) continue;
    if (path == cluster_hosts && !is_cluster_name(full_name)) continue;
    if (inet_pton(AF_INET, numeric, &listed) != 1) continue;
    const char *alias = full_name;
    while (name && alias && !is_same_name(alias, name)) alias = strtok_r(NULL, " \n", &rest);
    if (name ? !alias : memcmp(&listed, address, sizeof listed) != 0) continue;
    if (answer->count == 0) strcpy(answer->name, full_name);
    answer->addresses[answer->count++] = listed;
  }
  free(line);
  if (file) fclose(file);
  errno = caller_errno;
  return answer->count > 0;
}

static int find_name(const char *name, struct answer *answer) {
  struct in_addr numeric;
  if (!name || inet_pton(AF_INET, name, &numeric) == 1) return 0;
  // As in a container, the pod's own names and its hostAliases come before DNS.
  return read_hosts(pod_hosts, name, NULL, answer) || read_hosts(cluster_hosts, name, NULL, answer);
}

static int find_address(const void *address, socklen_t length, int family, struct answer *answer) {
  if (!address) return 0;
  if (family == AF_INET6 && length == sizeof(struct in6_addr)) {
    struct in6_addr mapped;
    memcpy(&mapped, address, sizeof mapped);
    return IN6_IS_ADDR_V4MAPPED(&mapped) &&
           read_hosts(cluster_hosts, NULL, mapped.s6_addr + 12, answer);
  }
  return family == AF_INET && length == sizeof(struct in_addr) &&
         read_hosts(cluster_hosts, NULL, address, answer);
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **result) {
  __typeof__(&getaddrinfo) of_libc = OF_LIBC(getaddrinfo);
  struct answer answer;
  struct addrinfo numeric_hints = {0};
  if (hints) numeric_hints = *hints;
  if ((numeric_hints.ai_flags & AI_NUMERICHOST) || !find_name(name, &answer))
    return of_libc(name, service, hints, result);
  // Pods have only IPv4 addresses, on loopback, which AI_ADDRCONFIG does not count.
  if (numeric_hints.ai_family == AF_INET6 && !(numeric_hints.ai_flags & AI_V4MAPPED))
    return EAI_NONAME;
  numeric_hints.ai_flags = (numeric_hints.ai_flags | AI_NUMERICHOST) & ~AI_ADDRCONFIG;
  char numeric[INET_ADDRSTRLEN];
  inet_ntop(AF_INET, &answer.addresses[0], numeric, sizeof numeric);
  int error = of_libc(numeric, service, &numeric_hints, result);
  if (error) return error;
  // Only glibc frees each item and its name separately, so only its lists can be edited.
  if (!gnu_get_libc_version) return 0;
  struct addrinfo *last = *result;
  char *full_name = last->ai_canonname ? strdup(answer.name) : NULL;
  if (full_name) {
    free(last->ai_canonname);
    last->ai_canonname = full_name;
  }
  numeric_hints.ai_flags &= ~AI_CANONNAME;
  for (int index = 1; index < answer.count; index++) {
    struct addrinfo *more;
    while (last->ai_next) last = last->ai_next;
    inet_ntop(AF_INET, &answer.addresses[index], numeric, sizeof numeric);
    if (of_libc(numeric, service, &numeric_hints, &more) == 0) last->ai_next = more;
  }
  return 0;
}

int getnameinfo(const struct sockaddr *peer, socklen_t length, char *host, socklen_t host_bytes,
                char *service, socklen_t service_bytes, int flags) {
  struct answer answer;
  int is_found = 0;
  if (peer && host && host_bytes > 0 && !(flags & NI_NUMERICHOST)) {
    if (length >= sizeof(struct sockaddr_in) && peer->sa_family == AF_INET)
      is_found = find_address(&((const struct sockaddr_in *)peer)->sin_addr, 4, AF_INET, &answer);
    if (length >= sizeof(struct sockaddr_in6) && peer->sa_family == AF_INET6)
      is_found =
          find_address(&((const struct sockaddr_in6 *)peer)->sin6_addr, 16, AF_INET6, &answer);
  }
  if (!is_found)
    return OF_LIBC(getnameinfo)(peer, length, host, host_bytes, service, service_bytes, flags);
  if (strlen(answer.name) >= host_bytes) return EAI_OVERFLOW;
  strcpy(host, answer.name);
  if (!service || service_bytes == 0) return 0;
  return OF_LIBC(getnameinfo)(peer, length, NULL, 0, service, service_bytes, flags & ~NI_NAMEREQD);
}

// The buffer gets the empty list of aliases, the list of addresses, the addresses and the name.
static int fill_hostent(const struct answer *answer, struct hostent *entry, char *buffer,
                        size_t bytes, struct hostent **result, int *host_error) {
  size_t count = answer->count < HOSTENT_ADDRESSES_MAX ? answer->count : HOSTENT_ADDRESSES_MAX;
  size_t padding = -(uintptr_t)buffer % sizeof(char *);
  size_t list_bytes = (count + 2) * sizeof(char *), address_bytes = count * sizeof(struct in_addr);
  if (bytes < padding + list_bytes + address_bytes + strlen(answer->name) + 1) {
    *result = NULL;
    *host_error = -1; // NETDB_INTERNAL, which musl does not define
    return errno = ERANGE;
  }
  char **lists = (char **)(buffer + padding);
  char *addresses = memcpy(buffer + padding + list_bytes, answer->addresses, address_bytes);
  lists[0] = lists[count + 1] = NULL;
  for (size_t index = 0; index < count; index++)
    lists[index + 1] = addresses + index * sizeof(struct in_addr);
  *entry = (struct hostent){.h_name = strcpy(addresses + address_bytes, answer->name),
                            .h_aliases = lists,
                            .h_addrtype = AF_INET,
                            .h_length = sizeof(struct in_addr),
                            .h_addr_list = lists + 1};
  *result = entry;
  *host_error = 0;
  return 0;
}

// For the functions whose callers provide no buffer.
static struct hostent *hostent_of_thread(const struct answer *answer) {
  static __thread struct hostent entry;
  static __thread char buffer[HOSTENT_BYTES];
  struct hostent *result;
  fill_hostent(answer, &entry, buffer, sizeof buffer, &result, &h_errno);
  return result;
}

struct hostent *gethostbyname(const char *name) {
  struct answer answer;
  return find_name(name, &answer) ? hostent_of_thread(&answer) : OF_LIBC(gethostbyname)(name);
}

struct hostent *gethostbyname2(const char *name, int family) {
  struct answer answer;
  if (family == AF_INET && find_name(name, &answer)) return hostent_of_thread(&answer);
  return OF_LIBC(gethostbyname2)(name, family);
}

struct hostent *gethostbyaddr(const void *address, socklen_t length, int family) {
  struct answer answer;
  if (find_address(address, length, family, &answer)) return hostent_of_thread(&answer);
  return OF_LIBC(gethostbyaddr)(address, length, family);
}

int gethostbyname_r(const char *name, struct hostent *entry, char *buffer, size_t bytes,
                    struct hostent **result, int *host_error) {
  struct answer answer;
  if (find_name(name, &answer))
    return fill_hostent(&answer, entry, buffer, bytes, result, host_error);
  return OF_LIBC(gethostbyname_r)(name, entry, buffer, bytes, result, host_error);
}

int gethostbyname2_r(const char *name, int family, struct hostent *entry, char *buffer,
                     size_t bytes, struct hostent **result, int *host_error) {
  struct answer answer;
  if (family == AF_INET && find_name(name, &answer))
    return fill_hostent(&answer, entry, buffer, bytes, result, host_error);
  return OF_LIBC(gethostbyname2_r)(name, family, entry, buffer, bytes, result, host_error);
}

int gethostbyaddr_r(const void *address, socklen_t length, int family, struct hostent *entry,
                    char *buffer, size_t bytes, struct hostent **result, int *host_error) {
  struct answer answer;
  if (find_address(address, length, family, &answer))
    return fill_hostent(&answer, entry, buffer, bytes, result, host_error);
  return OF_LIBC(gethostbyaddr_r)(address, length, family, entry, buffer, bytes, result,
                                  host_error);
}
