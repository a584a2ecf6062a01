/* Hosts leave no thread and no open file behind, and touch no signal handler. */
#define _POSIX_C_SOURCE 200809L
#include <dirent.h>
#include <signal.h>
#include <time.h>

#include "check.h"

/* Entries of /proc/self/task with one thread: ".", ".." and main(). */
enum { ONE_THREAD = 3 };

/* Number of entries in a folder; /proc/self/fd includes the one for reading it. */
static int entries(const char *path) {
  int count = 0;
  DIR *folder = opendir(path);
  CHECK(folder != NULL);
  while (readdir(folder) != NULL)
    count++;
  closedir(folder);
  return count;
}

/* Waits up to 30 s until a folder has at most `max` entries. */
static int wait_for_entries(const char *path, int max) {
  const struct timespec interval = {0, 10 * 1000 * 1000};
  for (int tries = 0; tries < 3000; tries++) {
    if (entries(path) <= max)
      return 1;
    nanosleep(&interval, NULL);
  }
  fprintf(stderr, "%s: %d entries, not %d\n", path, entries(path), max);
  return 0;
}

static void use(const char *settings, const char *code, const char *expected) {
  agencysh_error *error;
  agencysh_host *host = agencysh_host_new(settings, &error);
  CHECK(host != NULL && error == NULL);
  CHECK_VALUE(agencysh_eval(host, code, &error), expected, error);
  agencysh_host_free(host);
}

/* Stores all signal handlers, or checks that they have not changed. */
static void handlers(void (*known[])(int), int check) {
  for (int number = 1; number < 32; number++) {
    struct sigaction action;
    CHECK(sigaction(number, NULL, &action) == 0);
    CHECK(!check || known[number] == action.sa_handler);
    known[number] = action.sa_handler;
  }
}

int main(void) {
  void (*known[32])(int);
  const char *threads = "/proc/self/task";
  handlers(known, 0);
  const char *settings = "{\"launch\": {\"backend\": \"embedded\", \"agents\": 1}, \"deadline\": 120}";
  const char *code = "let a = agency::current(); a.set(\"x\", 41); "
                     "a.increment(\"x\"); a.get(\"x\")";

  /* the first host also creates what all hosts of a process share */
  use(settings, code, "42");
  CHECK(wait_for_entries(threads, ONE_THREAD));
  int files = entries("/proc/self/fd");

  use(settings, code, "42");
  for (int round = 0; round < 5; round++)
    use(NULL, "fs::join(\"a\", \"b\")", "\"a/b\"");

  CHECK(wait_for_entries(threads, ONE_THREAD));
  CHECK(wait_for_entries("/proc/self/fd", files));
  handlers(known, 1);
  return 0;
}
