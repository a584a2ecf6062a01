// The program that `cargo xtask package` builds against the packaged C library.

#include <agencysh.h>
#include <stdio.h>

int main(void) {
  const char *settings = "{\"launch\": {\"backend\": \"embedded\", \"agents\": 1}}";
  agencysh_host *host = agencysh_host_new(settings, NULL);
  char *value = host ? agencysh_eval(host, "agency::current().get(\"Plan/Version\")", NULL) : NULL;
  printf("Plan/Version is %s\n", value ? value : "unknown");
  int status = value == NULL;

  agencysh_string_free(value);
  agencysh_host_free(host);
  return status;
}
