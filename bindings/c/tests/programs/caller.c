/* Functions of the program run on its thread, and a forked child owns nothing of its parent's. */
#define _XOPEN_SOURCE 700
#include "check.h"

#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

static _Thread_local int number;

static void own_number(agencysh_native_call *call, void *user) {
  char text[16];
  pthread_mutex_t *held = user;
  CHECK(pthread_mutex_lock(held) == 0); /* recursive: the caller holds it */
  CHECK(pthread_mutex_unlock(held) == 0);
  snprintf(text, sizeof text, "%d", number);
  CHECK(agencysh_native_return(call, text));
}

static void sink(const char *text, size_t length, void *user) {
  (void)text;
  (void)length;
  *(int *)user = number;
}

int main(void) {
  agencysh_error *error;
  pthread_mutexattr_t recursive;
  pthread_mutex_t held;
  pthread_mutexattr_init(&recursive);
  pthread_mutexattr_settype(&recursive, PTHREAD_MUTEX_RECURSIVE);
  pthread_mutex_init(&held, &recursive);
  pthread_mutex_lock(&held);
  int seen = 0;
  number = 7;

  const char *settings = "{\"launch\": {\"backend\": \"embedded\", \"agents\": 1}, \"deadline\": 60}";
  agencysh_builder *builder = agencysh_builder_new(settings, &error);
  CHECK(builder != NULL);
  CHECK(agencysh_builder_native(builder, "own", "number", 0, own_number, &held, &error));
  CHECK(agencysh_builder_output(builder, sink, &seen, &error));
  agencysh_host *host = agencysh_builder_build(builder, &error);
  CHECK(host != NULL);
  agencysh_builder_free(builder);
  char *value = agencysh_eval(host, "agency::current().set(`x`, 1); print(1); own::number()", &error);
  CHECK(value != NULL && strcmp(value, "7") == 0 && seen == 7);
  agencysh_string_free(value);

  /* so they do in tasks */
  const char *tasks = "let work = || { agency::get(`x`); own::number() }; task::all([work, || task::all([work])])";
  value = agencysh_eval(host, tasks, &error);
  CHECK(value != NULL && strcmp(value, "[7,[7]]") == 0);
  agencysh_string_free(value);

  /* by default, scripts may only compute and use their target */
  value = agencysh_eval(host, "fs::read(`/etc/passwd`)", &error);
  CHECK_ERROR(value == NULL, "permission.files", error);

  pid_t child = fork();
  CHECK(child >= 0);
  if (child == 0) {
    value = agencysh_eval(host, "1", &error);
    CHECK_ERROR(value == NULL, "host.forked", error);
    agencysh_host_free(host);
    host = agencysh_host_new(NULL, &error);
    value = agencysh_eval(host, "6 * 7", &error);
    CHECK(value != NULL && strcmp(value, "42") == 0);
    agencysh_string_free(value);
    agencysh_host_free(host);
    _exit(0);
  }

  int status;
  CHECK(waitpid(child, &status, 0) == child && status == 0);
  value = agencysh_eval(host, "agency::current().get(`x`)", &error);
  CHECK(value != NULL && strcmp(value, "1") == 0);
  agencysh_string_free(value);
  agencysh_host_free(host);
  return 0;
}
