// The program that `cargo xtask package` builds against the packaged C library.

#include <agencysh.h>
#include <stdio.h>

int main(void) {
  agencysh_host *host = agencysh_host_new("{\"embedded\": 1}", NULL);
  char *value = host ? agencysh_eval(host, "agency::current().get(\"Plan/Version\")", NULL) : NULL;
  printf("Plan/Version is %s\n", value ? value : "unknown");
  int status = value == NULL;

  agencysh_string_free(value);
  agencysh_host_free(host);
  return status;
}
