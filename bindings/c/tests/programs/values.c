/* Values are passed as JSON. Arguments: a script that returns env::args(), and one that calls exit(3). */
#include "check.h"

int main(int count, char **arguments) {
  CHECK(count == 3);
  CHECK(agencysh_abi_version() == AGENCYSH_ABI_VERSION);
  CHECK(agencysh_version()[0] >= '0' && agencysh_version()[0] <= '9');

  agencysh_error *error;
  agencysh_host *host =
      agencysh_host_new("{\"arguments\": [\"by default\"]}", &error);
  CHECK(host != NULL && error == NULL);

  CHECK_VALUE(agencysh_eval(host, "40 + 2", &error), "42", error);
  CHECK_VALUE(agencysh_eval(host, "", &error), "null", error);
  CHECK_VALUE(agencysh_eval(host, "9007199254740993", &error),
              "9007199254740993", error);
  CHECK_VALUE(agencysh_eval(host, "-9223372036854775807 - 1", &error),
              "-9223372036854775808", error);
  CHECK_VALUE(agencysh_eval(host, "[1, 2.5, \"\xc3\xa9\", (), true, #{a: 'b'}]",
                            &error),
              "[1,2.5,\"\xc3\xa9\",null,true,{\"a\":\"b\"}]", error);
  CHECK_VALUE(agencysh_eval(host, "\"a\\x00b\"", &error), "\"a\\u0000b\"",
              error);
  CHECK_VALUE(agencysh_eval(host, "0.0 / 0.0", &error), "null", error);

  /* a value without JSON representation */
  char *none = agencysh_eval(host, "|x| x + 1", &error);
  CHECK(error != NULL &&
        strstr(agencysh_error_message(error), "cannot be represented in JSON"));
  CHECK_ERROR(none == NULL, "argument.invalid", error);

  /* scripts and their functions */
  const char *script = "fn add(a, b) { a + b } fn one() { 1 } "
                       "fn same(value) { value } env::args()";
  CHECK_VALUE(agencysh_run_str(host, "sums", script, "[\"x\", \"y\"]",
                               &error),
              "[\"x\",\"y\"]", error);
  CHECK_VALUE(agencysh_call(host, "add", "[9007199254740993, 1]", &error),
              "9007199254740994", error);
  CHECK_VALUE(agencysh_call(host, "same", "{\"new\": [1]}", &error),
              "{\"new\":[1]}", error);
  CHECK_VALUE(agencysh_call(host, "one", NULL, &error), "1", error);
  CHECK_VALUE(agencysh_run_file(host, arguments[1], NULL, &error),
              "[\"by default\"]", error);
  CHECK_VALUE(agencysh_run_file(host, arguments[1], "[\"z\"]", &error),
              "[\"z\"]", error);
  CHECK(agencysh_run_file(host, arguments[2], NULL, &error) == NULL);
  CHECK_ERROR(strstr(agencysh_error_json(error), "\"exit_code\":3") != NULL, "script.exit", error);

  /* the error parameter is optional */
  CHECK(agencysh_eval(host, "throw 1", NULL) == NULL);
  agencysh_host_free(host);
  return 0;
}
