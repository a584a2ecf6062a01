/* A file *.js is arangosh's JavaScript. Argument: a file that sets the key Plan/Shop through agencyMgr. */
#include "check.h"

int main(int count, char **arguments) {
  CHECK(count == 2);

  agencysh_error *error;
  agencysh_host *host = agencysh_host_new("{\"launch\": {\"backend\": \"embedded\", \"agents\": 1}}", &error);
  CHECK(host != NULL && error == NULL);

  char *value = agencysh_run_file(host, arguments[1], NULL, &error);
  CHECK(value != NULL && error == NULL);
  agencysh_string_free(value);

  CHECK_VALUE(agencysh_eval(host, "agency::current().get(`Plan/Shop`)", &error), "[2,4]", error);
  agencysh_host_free(host);
  return 0;
}
