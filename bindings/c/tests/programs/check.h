/* Assertions for the test programs. */
#ifndef CHECK_H
#define CHECK_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agencysh.h"

/* Exits with location and condition if the condition is false. */
#define CHECK(condition)                                                       \
  do {                                                                         \
    if (!(condition)) {                                                        \
      fprintf(stderr, "%s:%d: %s\n", __FILE__, __LINE__, #condition);          \
      exit(1);                                                                 \
    }                                                                          \
  } while (0)

/* Checks and frees a value; takes the error by name, as the call for `value` sets it first. */
#define CHECK_VALUE(value, expected, error)                                      \
  check_value(__FILE__, __LINE__, value, expected, &error)

/* Checks the kind of an error and frees it. */
#define CHECK_ERROR(failed, expected, error)                                     \
  check_error(__FILE__, __LINE__, failed, expected, error)

static inline void check_value(const char *file, int line, char *value,
                               const char *expected, agencysh_error **error) {
  if (value == NULL || *error != NULL || strcmp(value, expected) != 0) {
    fprintf(stderr, "%s:%d: %s, not %s; %s\n", file, line,
            value ? value : "NULL", expected,
            *error ? agencysh_error_json(*error) : "no error");
    exit(1);
  }
  agencysh_string_free(value);
}

static inline void check_error(const char *file, int line, int failed,
                               const char *expected, agencysh_error *error) {
  if (!failed || error == NULL ||
      strcmp(agencysh_error_kind(error), expected) != 0) {
    fprintf(stderr, "%s:%d: not %s: %s\n", file, line, expected,
            error ? agencysh_error_json(error) : "no error");
    exit(1);
  }
  agencysh_error_free(error);
}

#endif
