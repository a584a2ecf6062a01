/*
 * agencysh: runs Rhai scripts against ArangoDB's agency, in this process.
 *
 * Strings are UTF-8 and NUL-terminated; values are passed as JSON. 64-bit integers stay exact; those above INT64_MAX
 * become floating-point numbers. NaN and infinities become null. Functions and handles, such as agency::current(), have
 * no JSON representation: a run with such a value ends with an error.
 *
 * Errors. A function with `agencysh_error **error` sets it to an error if it fails, and to NULL otherwise; `error`
 * itself may be NULL. After a failure it returns NULL or false. NULL for a required argument, and strings that are not
 * UTF-8 or not JSON, are errors of the kind "argument.invalid".
 *
 * Memory. The caller frees what it gets, once, with the matching ..._free function: builders, hosts, interrupters,
 * errors, and each `char *` (agencysh_string_free). A `const char *` belongs to the handle it came from. Arguments are
 * borrowed for the call and copied if needed. Handles may be freed in any order, and all ..._free functions ignore
 * NULL.
 *
 * Threads. All functions may be called from any thread. Several threads may use the same host: its runs are executed
 * one at a time, in parallel with those of other hosts. A handle may be freed only when no other call with it is in
 * progress; for threads that cannot know that, there is agencysh_interrupter.
 *
 * Callbacks run on the thread that called the host, with its locks and thread-local values; only agencysh_tests() calls
 * them from other threads, several at the same time. The functions and `user` must stay valid until all hosts built
 * with them are freed. No C++ exception and no longjmp may leave a callback. It may use other hosts, but not call or
 * free its own, which waits for it: that is the error "host.busy". It may always interrupt.
 *
 * Processes. A host belongs to the process that created it. In a forked child, functions with it fail with the error
 * "host.forked", and freeing it does not affect the parent; the child creates its own hosts.
 *
 * Permissions. Scripts may only compute and use the target, unless the setting `permissions` allows more. The library
 * prints nothing, never exits the process and installs no signal handler. Do not unload it with dlclose() while hosts
 * exist.
 */

#ifndef AGENCYSH_H
#define AGENCYSH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/**
 * Incremented when programs have to be recompiled; compare it with agencysh_abi_version().
 */
#define AGENCYSH_ABI_VERSION 1

/**
 * Severity of a log record.
 */
typedef enum {
  /**
   * Unrecoverable error.
   */
  AGENCYSH_LOG_LEVEL_FATAL = 0,
  /**
   * Error.
   */
  AGENCYSH_LOG_LEVEL_ERROR = 1,
  /**
   * Warning.
   */
  AGENCYSH_LOG_LEVEL_WARNING = 2,
  /**
   * Information.
   */
  AGENCYSH_LOG_LEVEL_INFO = 3,
  /**
   * Debugging information.
   */
  AGENCYSH_LOG_LEVEL_DEBUG = 4,
  /**
   * Every step.
   */
  AGENCYSH_LOG_LEVEL_TRACE = 5,
} agencysh_log_level;

/**
 * Configuration of a host. Free it with agencysh_builder_free().
 */
typedef struct agencysh_builder agencysh_builder;

/**
 * An error. Free it with agencysh_error_free().
 */
typedef struct agencysh_error agencysh_error;

/**
 * Runs scripts, one at a time. Free it with agencysh_host_free().
 */
typedef struct agencysh_host agencysh_host;

/**
 * Interrupts the runs of a host, and may outlive the host. Free it with agencysh_interrupter_free().
 */
typedef struct agencysh_interrupter agencysh_interrupter;

/**
 * A call of an agencysh_native_function. It belongs to agencysh and is valid until the function returns.
 */
typedef struct agencysh_native_call agencysh_native_call;

/**
 * Receives a string: `length` bytes of UTF-8 followed by a NUL byte, valid during the call. It may contain NUL bytes.
 */
typedef void (*agencysh_text_function)(const char *text, size_t length, void *user);

/**
 * A log record of a script. Later versions may append members.
 */
typedef struct {
  /**
   * Unix timestamp in seconds.
   */
  double time;
  /**
   * Severity.
   */
  agencysh_log_level level;
  /**
   * Log topic, such as "agency".
   */
  const char *topic;
  /**
   * The message, a string as for agencysh_text_function.
   */
  const char *message;
  /**
   * Length of the message in bytes.
   */
  size_t message_length;
} agencysh_log_record;

/**
 * Receives a log record of a script, valid during the call.
 */
typedef void (*agencysh_log_function)(const agencysh_log_record *record, void *user);

/**
 * A function that scripts call. It sets its result with agencysh_native_return() or agencysh_native_fail(); the last
 * call counts, and without one the result is (). No C++ exception and no longjmp may leave it.
 */
typedef void (*agencysh_native_function)(agencysh_native_call *call, void *user);

#ifdef __cplusplus
extern "C" {
#endif // __cplusplus

/**
 * Creates a builder with these settings: a JSON object, or NULL for the defaults.
 *
 * All members are optional; times are in seconds: one of `launch` (a cluster, with the options of `cluster::launch`,
 * such as `backend`: "embedded" for servers in this process), `endpoints` (an array, optionally with `coordinator`)
 * and `topology` (a file); `jwt_secret`, `jwt_secret_file`, `jwt_token`, or `username` and `password`; `ca_file`,
 * `insecure`; `proxy`, `connect_to` (an array); `discovery` (false if the client must not learn further agents);
 * `deadline` of each run, `timeout` of each operation, `connect_timeout`; `database`; `arguments`; `seed`;
 * `log_levels` such as "agency=debug"; `module_folders`, `modules` (scripts by name); `temp_dir`; `pretty`, `color`;
 * `permissions`: "none" (the default), "all", or an object of `files`, `network`, `environment` (true, or an array
 * each), `ports`, `processes`, `read_only`; `limits`: `operations`, `string_size`, `array_size`, `map_size`,
 * `call_depth`, `output`; `backoff`: `initial`, `factor`, `max`, `jitter`.
 */
agencysh_builder *agencysh_builder_new(const char *settings_json, agencysh_error **error);

/**
 * Sets the function for the output of scripts, including newlines. By default output is discarded.
 */
bool agencysh_builder_output(agencysh_builder *builder,
                             agencysh_text_function function,
                             void *user,
                             agencysh_error **error);

/**
 * Sets the function for messages to the user, without newlines. By default they are discarded.
 */
bool agencysh_builder_notes(agencysh_builder *builder,
                            agencysh_text_function function,
                            void *user,
                            agencysh_error **error);

/**
 * Sets the function for log records of scripts; see the setting `log_levels`. By default they are discarded.
 */
bool agencysh_builder_log(agencysh_builder *builder,
                          agencysh_log_function function,
                          void *user,
                          agencysh_error **error);

/**
 * Lets scripts call `function` as `namespace_name::name` with `arity` arguments, at most 16. The same name may be
 * registered with several arities. Arguments without JSON representation are an error in the script.
 */
bool agencysh_builder_native(agencysh_builder *builder,
                             const char *namespace_name,
                             const char *name,
                             size_t arity,
                             agencysh_native_function function,
                             void *user,
                             agencysh_error **error);

/**
 * Creates a host. The builder can create more hosts, and may be freed before them.
 *
 * Servers are started and connections made on first use.
 */
agencysh_host *agencysh_builder_build(const agencysh_builder *builder, agencysh_error **error);

/**
 * Frees a builder. NULL is ignored.
 */
void agencysh_builder_free(agencysh_builder *builder);

/**
 * Creates a host with these settings, see agencysh_builder_new(), and without callbacks.
 */
agencysh_host *agencysh_host_new(const char *settings_json, agencysh_error **error);

/**
 * Returns the stable error kind, such as "agency.no_leader" or "script.unknown_variable".
 *
 * "argument.invalid": a NULL or malformed argument; "host.busy": a callback of the host calls the host;
 * "host.panic": a bug in agencysh. Strings are valid until the error is freed. Returns NULL for NULL.
 */
const char *agencysh_error_kind(const agencysh_error *error);

/**
 * Returns the message, without location and causes.
 */
const char *agencysh_error_message(const agencysh_error *error);

/**
 * Returns the script that raised the error; NULL if there is none.
 */
const char *agencysh_error_file(const agencysh_error *error);

/**
 * Returns the line in that script, counted from 1; 0 if there is none.
 */
uint32_t agencysh_error_line(const agencysh_error *error);

/**
 * Returns the column in that line, counted from 1; 0 if there is none.
 */
uint32_t agencysh_error_column(const agencysh_error *error);

/**
 * Returns the error as a JSON object: kind, message, name, error_num, code, context, causes, file, line, column,
 * source_line, trace (an array of function, file, line, column; the outermost call first), hint, and stop: "deadline",
 * "interrupted" or "limit" if that aborted the run. Members that do not apply are null.
 */
const char *agencysh_error_json(const agencysh_error *error);

/**
 * Frees an error. NULL is ignored.
 */
void agencysh_error_free(agencysh_error *error);

/**
 * Runs code and returns its value as JSON.
 *
 * Here and in all functions that run code, `exit` with a code other than 0 is the error "script.exit", whose context
 * has `exit_code`. A jsunity suite that has failed is the error "test.suite_failed".
 */
char *agencysh_eval(const agencysh_host *host, const char *code, agencysh_error **error);

/**
 * Runs a script file and returns its value as JSON. `arguments_json` is an array of strings; if it is empty or NULL,
 * the setting `arguments` applies.
 */
char *agencysh_run_file(const agencysh_host *host,
                        const char *path,
                        const char *arguments_json,
                        agencysh_error **error);

/**
 * Like agencysh_run_file(), with the source of the script; `name` is its name in errors.
 */
char *agencysh_run_str(const agencysh_host *host,
                       const char *name,
                       const char *text,
                       const char *arguments_json,
                       agencysh_error **error);

/**
 * Calls a function of an earlier script and returns its value as JSON. An array contains the arguments; any
 * other JSON value is the only argument; NULL means no arguments.
 */
char *agencysh_call(const agencysh_host *host,
                    const char *function,
                    const char *arguments_json,
                    agencysh_error **error);

/**
 * Runs the tests in scripts and returns the results as JSON. A run that is no success is the error
 * "test.run_failed", whose context has the results as `run`.
 *
 * The options are a JSON object: `paths` of files and folders, which is required, and optionally `filters`
 * (words, or patterns such as "test_a*"), `only` (tests as "file::test"), `shard` ("1/3"), `skip_markers`,
 * `only_markers`, `jobs`, `timeout` of each test and `deadline` of all (in seconds), `retries`, `seeds`, `marks`,
 * `strict`, `skipped_checks`, `dumps` (a folder).
 *
 * The result is an object: `passed`, `flaky`, `failed`, `skipped`, `failures` (numbers), `success`, `duration`,
 * `stopped` (null, "interrupted" or "deadline"), and `files`: each with `file`, `seed`, `success`, `duration`,
 * `failures`, `skip_reason`, `output`, `notes` and `tests`; those with `test` (the name), `verdict` ("passed",
 * "flaky", "failed", "skipped"), `attempts`, `duration`, `set_up`, `tear_down`, `failures` (errors, as
 * agencysh_error_json() has them, with `phase`), `skip_reason`, `output`, `notes`.
 *
 * A test that needs what the emulator lacks has the verdict "unsupported", and lists the causes in `unsupported`. The
 * result counts such tests in `unsupported`, and is no success then.
 */
char *agencysh_tests(const agencysh_host *host, const char *options_json, agencysh_error **error);

/**
 * Aborts the current run of the host with an error whose `stop` is "interrupted"; later runs are not affected. May be
 * called from any thread and from callbacks, but not from a signal handler.
 */
void agencysh_interrupt(const agencysh_host *host);

/**
 * Frees a host and stops its servers. No other call with it may be in progress; inside one of its own callbacks this
 * has no effect. NULL is ignored.
 */
void agencysh_host_free(agencysh_host *host);

/**
 * Creates an interrupter for threads that may outlive the host; it has no effect after the host is freed.
 */
agencysh_interrupter *agencysh_interrupter_new(const agencysh_host *host, agencysh_error **error);

/**
 * Like agencysh_interrupt(), from any thread.
 */
void agencysh_interrupter_interrupt(const agencysh_interrupter *interrupter);

/**
 * Frees an interrupter. NULL is ignored.
 */
void agencysh_interrupter_free(agencysh_interrupter *interrupter);

/**
 * Returns the arguments as a JSON array, valid as long as the call.
 */
const char *agencysh_native_arguments(const agencysh_native_call *call);

/**
 * Returns true when the run is interrupted or its deadline has passed. A function that takes long should check this
 * regularly and return; the run cannot end before.
 */
bool agencysh_native_should_stop(const agencysh_native_call *call);

/**
 * Sets the result to this JSON value; NULL stands for (). The string is copied.
 *
 * Returns false if it is not JSON; the script then gets the error "argument.invalid".
 */
bool agencysh_native_return(agencysh_native_call *call, const char *value_json);

/**
 * Sets the result to an error, which the script can catch: a map with this `kind`, a dotted name such as
 * "bank.no_account", and this `message`. NULL stands for "native.failed" and an empty message. The strings are copied.
 */
void agencysh_native_fail(agencysh_native_call *call, const char *kind, const char *message);

/**
 * Frees a string that a function returned as `char *`. NULL is ignored.
 */
void agencysh_string_free(char *text);

/**
 * Returns the version of the loaded library, such as "0.1.0". Never free it.
 */
const char *agencysh_version(void);

/**
 * Returns the AGENCYSH_ABI_VERSION of the loaded library.
 */
uint32_t agencysh_abi_version(void);

#ifdef __cplusplus
}  // extern "C"
#endif  // __cplusplus

#endif  /* AGENCYSH_H */
