/* A failure is an error of every function that runs code.
 * Arguments, in groups of four: the kind of the error, code, a script file with it, and a test file with it. */
#include "check.h"

int main(int count, char **arguments) {
  CHECK(count > 1 && count % 4 == 1);
  for (char **row = arguments + 1; *row != NULL; row += 4) {
    const char *kind = row[0], *code = row[1], *script = row[2], *tests = row[3];
    agencysh_error *error;
    agencysh_host *host = agencysh_host_new(NULL, &error);
    char *value = agencysh_run_file(host, tests, NULL, &error);
    CHECK_ERROR(value == NULL, "run.test_file", error);

    char function[4096];
    snprintf(function, sizeof function, "fn test_a() { %s }", code);
    CHECK_VALUE(agencysh_eval(host, function, &error), "null", error);
    value = agencysh_call(host, "test_a", NULL, &error);
    CHECK_ERROR(value == NULL, kind, error);
    value = agencysh_eval(host, code, &error);
    CHECK_ERROR(value == NULL, kind, error);
    value = agencysh_run_str(host, "a", code, NULL, &error);
    CHECK_ERROR(value == NULL, kind, error);
    value = agencysh_run_file(host, script, NULL, &error);
    CHECK_ERROR(value == NULL, kind, error);

    char options[4096];
    snprintf(options, sizeof options, "{\"paths\": [\"%s\"]}", tests);
    value = agencysh_tests(host, options, &error);
    CHECK_ERROR(value == NULL, "test.run_failed", error);
    agencysh_host_free(host);
  }
  return 0;
}
