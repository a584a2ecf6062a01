/* Runs the tests of scripts. Argument: a folder with tests. */
#include "check.h"

/* Runs the tests in a folder with more options. */
static char *tests(agencysh_host *host, const char *folder, const char *more,
                   agencysh_error **error) {
  char options[4096];
  snprintf(options, sizeof options, "{\"paths\": [\"%s\"]%s}", folder, more);
  return agencysh_tests(host, options, error);
}

int main(int count, char **arguments) {
  CHECK(count == 2);
  agencysh_error *error;
  agencysh_host *host = agencysh_host_new(NULL, &error);
  CHECK(host != NULL);

  char *run = tests(host, arguments[1], "", &error);
  CHECK(error != NULL);
  const char *json = agencysh_error_json(error);
  CHECK(strstr(json, "\"passed\":1,") && strstr(json, "\"failed\":1,"));
  CHECK(strstr(json, "\"success\":false") && strstr(json, "test_right"));
  CHECK(strstr(json, "1 is not 2") && strstr(json, "\"output\":\"hello\\n\""));
  CHECK_ERROR(run == NULL, "test.run_failed", error);

  run = tests(host, arguments[1],
              ", \"filters\": [\"test_r*\"], \"jobs\": 2, \"timeout\": 30.5, "
              "\"deadline\": 60, \"seeds\": 2",
              &error);
  CHECK(run != NULL && error == NULL);
  CHECK(strstr(run, "\"passed\":2,") && strstr(run, "\"success\":true"));
  agencysh_string_free(run);

  run = tests(host, arguments[1], ", \"filter\": []", &error);
  CHECK(error != NULL && strstr(agencysh_error_message(error), "filter"));
  CHECK_ERROR(run == NULL, "argument.invalid", error);
  run = tests(host, arguments[1], ", \"timeout\": -1", &error);
  CHECK_ERROR(run == NULL, "argument.invalid", error);
  run = tests(host, arguments[1], ", \"jobs\": 0", &error);
  CHECK_ERROR(run == NULL, "argument.invalid", error);
  run = tests(host, arguments[1], ", \"shard\": \"3/2\"", &error);
  CHECK_ERROR(run == NULL, "argument.invalid", error);
  run = tests(host, arguments[1], ", \"skipped_checks\": [\"x\"]", &error);
  CHECK_ERROR(run == NULL, "argument.invalid", error);
  run = agencysh_tests(host, "{}", &error);
  CHECK_ERROR(run == NULL, "argument.invalid", error);
  run = tests(host, "/no/such/folder", "", &error);
  CHECK_ERROR(run == NULL, "test.not_found", error);

  agencysh_host_free(host);
  return 0;
}
