// Calls the resolver as programs do. `look-ups NAME` prints what each function answers.
// `look-ups NAME STARTS` starts that many processes, whose four threads look the name up together,
// and prints how many crashed and how many missed it.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { THREADS = 4 };
static pthread_barrier_t together;

static void *look_up(void *name) {
  struct addrinfo *found;
  pthread_barrier_wait(&together);
  if (getaddrinfo(name, "5432", NULL, &found) != 0 || !gethostbyname(name)) _exit(1);
  freeaddrinfo(found);
  return NULL;
}

static int start_often(char *name, int starts) {
  int crashes = 0, misses = 0, status;
  for (int start = 0; start < starts; start++) {
    if (fork() == 0) {
      pthread_t threads[THREADS];
      pthread_barrier_init(&together, NULL, THREADS);
      for (int at = 0; at < THREADS; at++) pthread_create(&threads[at], NULL, look_up, name);
      for (int at = 0; at < THREADS; at++) pthread_join(threads[at], NULL);
      _exit(0);
    }
    wait(&status);
    if (WIFSIGNALED(status)) crashes++;
    else if (WEXITSTATUS(status) != 0) misses++;
  }
  printf("%d crashes, %d misses\n", crashes, misses);
  return 0;
}

static void print(const char *function, const struct hostent *entry) {
  printf("%s %s", function, entry ? entry->h_name : "failed");
  for (int at = 0; entry && entry->h_addr_list[at]; at++)
    printf(" %s", inet_ntoa(*(struct in_addr *)entry->h_addr_list[at]));
  printf("\n");
}

int main(int count, char **arguments) {
  char *name = arguments[1], buffer[1024];
  if (count > 2) return start_often(name, atoi(arguments[2]));
  clearenv();
  struct addrinfo *found, hints = {.ai_flags = AI_CANONNAME, .ai_socktype = SOCK_STREAM};
  if (getaddrinfo(name, "5432", &hints, &found) != 0) return 1;
  printf("getaddrinfo %s", found->ai_canonname);
  for (struct addrinfo *item = found; item; item = item->ai_next)
    printf(" %s", inet_ntoa(((struct sockaddr_in *)item->ai_addr)->sin_addr));
  char host[256] = "failed", port[16] = "";
  getnameinfo(found->ai_addr, found->ai_addrlen, host, sizeof host, port, sizeof port,
              NI_NAMEREQD | NI_NUMERICSERV);
  printf("\ngetnameinfo %s %s\n", host, port);

  struct in_addr address = ((struct sockaddr_in *)found->ai_addr)->sin_addr;
  struct hostent entry, *result;
  int error;
  print("gethostbyname", gethostbyname(name));
  print("gethostbyname2", gethostbyname2(name, AF_INET));
  gethostbyname_r(name, &entry, buffer + 1, sizeof buffer - 1, &result, &error);
  print("gethostbyname_r", result);
  gethostbyname2_r(name, AF_INET, &entry, buffer, sizeof buffer, &result, &error);
  print("gethostbyname2_r", result);
  print("gethostbyaddr", gethostbyaddr(&address, sizeof address, AF_INET));
  gethostbyaddr_r(&address, sizeof address, AF_INET, &entry, buffer, sizeof buffer, &result, &error);
  print("gethostbyaddr_r", result);
  printf("too small %d\n", gethostbyname_r(name, &entry, buffer, 8, &result, &error) == ERANGE);
  freeaddrinfo(found);
  return 0;
}
