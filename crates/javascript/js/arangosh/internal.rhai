//! arangosh's module `internal`.
//!
//! ```rhai
//! import "arangosh/internal" as internal;
//! assert::equal(internal::download(base_url + "/json").code, 200);
//! assert::equal(internal::pathForTesting("client/agency"), "tests/js/client/agency");
//! ```

import "<stdlib>/arangosh/support/build" as build;
import "<stdlib>/arangosh/support/downloads" as downloads;
import "<stdlib>/arangosh/support/environment" as environment;
import "<stdlib>/arangosh/support/requests" as requests;
import "<stdlib>/arangosh/support/secure_random" as secure_random;
import "<stdlib>/arangosh/support/servers" as servers;
import "<stdlib>/arangosh/support/values" as values;

export const ArangoError = js::builtin("ArangoError");
export const arango = js::require("arangosh/arango");
export const db = js::require("arangosh/db");
export const errors = js::builtin("errors");
export const load = js::builtin("SYS_LOAD");
export const print_ = js::builtin("print");
export const wal = js::require("arangosh/wal");

export const platform = env::platform();
export const startupPath = env::options()["javascript.startup-directory"] ?? ".";

export const version = build::API_VERSION;

// arangosh no longer defines this, but tests still read it.
export const valgrind = ();

export const COLORS = colors();

// What arangosh reports for a program that does not exist.
const NOT_STARTED = #{ pid: 0, status: "TERMINATED", exit: 1, errorMessage: "the program was not found" };

// Scripts take arguments off this list as they read them.
const ARGUMENTS = js::list(env::args());

/// The arguments of the script, always the same list.
///
/// `internal::get_ARGUMENTS() -> List`
fn get_ARGUMENTS() { global::ARGUMENTS }

/// The environment variables, the same object as `process.env`.
///
/// `internal::get_env() -> Object`
fn get_env() { environment::variables() }

/// Returns the current time in Unix seconds.
///
/// `internal::time() -> number`
fn time() { time::now() }

/// Pauses the script.
///
/// `internal::sleep(seconds: number) -> ()`
fn sleep(seconds) { time::sleep(js::number(seconds)); }

/// Pauses the script; memory is freed at once, so there is no garbage to collect.
///
/// `internal::wait(seconds: number, collect?: boolean) -> ()`
fn wait(seconds) { wait(seconds, ()) }
fn wait(seconds, collect) { time::sleep(js::number(seconds)); }

/// Makes waits and requests throw after the given number of seconds, or never for 0; returns whether the previous
/// deadline had passed.
///
/// `internal::SetGlobalExecutionDeadlineTo(seconds: number) -> boolean`
fn SetGlobalExecutionDeadlineTo(seconds) { time::set_deadline(js::number(values::given_or(seconds, 0))) }

/// Returns the reason for the deadline.
///
/// `internal::getDeadlineReasonString() -> string`
fn getDeadlineReasonString() { time::deadline_reason() }

/// Makes Ctrl-C expire the deadline instead of aborting the script, so that it can clean up.
///
/// `internal::SetSignalToImmediateDeadline() -> ()`
fn SetSignalToImmediateDeadline() { time::interrupt_sets_deadline(true); }

/// Ends the run.
///
/// `internal::exit(code?: integer) -> ()`
fn exit() { exit(()) }
fn exit(code) { process::exit(js::bit_or(code, 0)); }

/// Returns the options with which the program was started, without secrets.
///
/// `internal::options() -> Object`
fn options() {
    let options = env::options();
    // This is only a marker for the standard library.
    options.remove("as-arangosh");
    options["server.force-json"] = options.remove("force-json") ?? false;
    options["server.endpoint"] = options.remove("endpoint") ?? [];
    options["server.database"] = options.remove("database") ?? "_system";
    options["server.username"] = options.remove("username") ?? "root";
    options["server.request-timeout"] = options.remove("timeout") ?? 1200;
    options["log.level"] = options.remove("log-level") ?? [];
    options.fill_with(#{ "javascript.startup-directory": "", "javascript.module-directory": [], "temp.path": "" });
    js::value(options)
}

/// Fills the placeholders of a format, as `console.log` does.
///
/// `internal::sprintf(rest: List) -> string`
fn sprintf(rest) { js::sprintf(rest) }

/// Makes `print` write a line for each element.
///
/// `internal::startPrettyPrint(silent?: boolean) -> ()`
fn startPrettyPrint(silent) { term::set_pretty(true); }

/// Makes `print` write each value on one line.
///
/// `internal::stopPrettyPrint(silent?: boolean) -> ()`
fn stopPrettyPrint(silent) { term::set_pretty(false); }

/// Writes the result of `sprintf` without a newline.
///
/// `internal::printf(rest: List) -> ()`
fn printf(rest) { term::write(sprintf(rest)); }

/// Writes values without a separator and without a newline.
///
/// `internal::output(rest: List) -> ()`
fn output(rest) {
    for value in rest {
        term::write(js::text(value));
    }
}

/// Prints a value on several lines.
///
/// `internal::printObject(value: any) -> ()`
fn printObject(value) { term::write(term::pretty(value) + "\n"); }

/// Writes a line to the standard error.
///
/// `internal::printErr(text: string) -> ()`
fn printErr(text) { term::note(js::text(text)); }

/// Collects the output instead of writing it, and returns the previous mode for `stopCaptureMode`.
///
/// `internal::startCaptureMode() -> boolean`
fn startCaptureMode() { js::start_capture() }

/// Returns the collected output, and goes back to writing it, or to the `previous` mode.
///
/// `internal::stopCaptureMode(previous?: boolean) -> string`
fn stopCaptureMode() { stopCaptureMode(()) }
fn stopCaptureMode(previous) {
    let text = js::stop_capture();
    if js::truthy(previous) {
        js::start_capture();
    }
    text
}

/// Sets the log levels of the shell, or lists them as `topic=LEVEL`.
///
/// `internal::logLevel(settings?: any) -> List | ()`
///
/// `settings` is `level`, `topic=level`, or a list of these, such as an earlier result. With a boolean or without an
/// argument, the levels are listed.
/// Errors: those of `log::set_level`.
fn logLevel() { logLevel(()) }
fn logLevel(settings) {
    if !js::is_string(settings) && !js::is_list(settings) {
        return js::map(log::levels(), |level, topic| `${topic}=${level}`);
    }

    for setting in js::concat([], settings) {
        log::set_level(setting);
    }
}

/// Returns the available input without waiting; 0 if there is none.
///
/// `internal::pollStdin() -> string | integer`
fn pollStdin() {
    let input = term::poll_input();
    if input == "" { 0 } else { input }
}

/// Calls a function with each row of a CSV file, as a list of strings, and with its index.
///
/// `internal::processCsvFile(path: string, action: function, options?: Object) -> ()`
///
/// Options: `separator`, `quote`.
/// Errors: those of `fs::each_csv_row`.
fn processCsvFile(path, action) { processCsvFile(path, action, ()) }
fn processCsvFile(path, action, options) {
    let settings = #{ separator: ",", keep_blank: true } + values::members(options);
    fs::each_csv_row(path, |row, index| js::invoke(action, js::list(row), index), settings);
}

/// Calls a function with each value of a JSON Lines file, and with its index.
///
/// `internal::processJsonFile(path: string, action: function) -> ()`
///
/// Errors: those of `fs::read_lines`; a SyntaxError for a line that is not JSON.
fn processJsonFile(path, action) {
    for (line, index) in fs::read_lines(path).filter(|line| line.trimStart() != "") {
        js::invoke(action, js::parse(line), index);
    }
}

/// Formats a value as `print` does; option: `prettyPrint` (true).
///
/// `internal::inspect(value: any, options?: Object) -> string`
fn inspect(value) { inspect(value, ()) }
fn inspect(value, options) {
    let is_pretty = js::truthy(values::options(options, ["prettyPrint"]).prettyPrint ?? true);
    if is_pretty { term::pretty(value) } else { term::compact(value) }
}

/// Returns whether the standard output is a terminal.
///
/// `internal::isATTy() -> boolean`
fn isATTy() { term::is_tty() }

/// Returns the number of rows and columns of the terminal.
///
/// `internal::terminalSize() -> List`
fn terminalSize() { js::list(term::size()) }

/// Returns the path `tests/PREFIX/PATH`, where the prefix is "js" by default.
///
/// `internal::pathForTesting(path: string, prefix?: string) -> string`
fn pathForTesting(path) { pathForTesting(path, ()) }
fn pathForTesting(path, prefix) { fs::join("tests", values::given_or(prefix, "js"), path) }

/// Returns whether the current server is a coordinator.
///
/// `internal::isCluster() -> boolean`
fn isCluster() { requests::send("GET", "/_admin/server/role").role == "COORDINATOR" }

/// Returns whether the build that `globals::ARANGODB_CLIENT_VERSION` describes is of the Enterprise Edition.
///
/// `internal::isEnterprise() -> boolean`
fn isEnterprise() { build::details().license == "enterprise" }

/// Returns the health of the servers by their ids, as the current coordinator reports it.
///
/// `internal::clusterHealth() -> Object`
fn clusterHealth() { requests::send("GET", "/_admin/cluster/health").Health }

/// Returns the resource usage of the current server, such as `residentSize` in bytes.
///
/// `internal::processStatistics() -> Object`
fn processStatistics() { requests::send("GET", "/_admin/statistics").system }

/// Returns the statistics of the current server, such as `uptime` and `transactions`.
///
/// `internal::serverStatistics() -> Object`
fn serverStatistics() { requests::send("GET", "/_admin/statistics").server }

/// Returns the statistics of the removal of expired documents.
///
/// `internal::ttlStatistics() -> Object`
fn ttlStatistics() { requests::send("GET", "/_api/ttl/statistics").result }

/// Returns the settings for removing expired documents, after applying any `changes`.
///
/// `internal::ttlProperties(changes?: Object) -> Object`
fn ttlProperties() { ttlProperties(()) }
fn ttlProperties(changes) {
    requests::send(if js::is_undefined(changes) { "GET" } else { "PUT" }, "/_api/ttl/properties", changes).result
}

/// Returns false: scripts never run in a server.
///
/// `internal::isArangod() -> boolean`
fn isArangod() { false }

/// Runs JavaScript in the global scope, and returns the value of its last statement.
///
/// `internal::executeScript(text: string, sandbox?: any, file?: string) -> any`
///
/// `file` is the file name shown in errors. An object as `sandbox` is not supported, and any other value is ignored.
/// Errors: those of `js::execute_script`.
fn executeScript(text) { executeScript(text, (), ()) }
fn executeScript(text, sandbox) { executeScript(text, sandbox, ()) }
fn executeScript(text, sandbox, file) {
    if js::instance_of(sandbox, "Object") {
        js::unsupported("the sandbox of internal.executeScript has no translation");
    }
    js::execute_script(text, file ?? "<script>")
}

/// Sends an HTTP request and returns `code`, `message`, `headers` and `body`; with `file` the body is written there.
///
/// `internal::download(url: string, body?: string, options?: Object, file?: string) -> Object`
///
/// Options: `method`, `headers`, `timeout`, `followRedirects`, `maxRedirects`, `returnBodyOnError`,
/// `returnBodyAsBuffer`, `jwt`, `username`, `password`, `verifyCertificates`, `verifyDepth`. The code is 500 if the
/// server does not respond.
/// Errors: `argument.invalid` for another option, and for `file` with a method other than GET; those of
/// `http::request`.
fn download(url) { download(url, (), (), ()) }
fn download(url, body) { download(url, body, (), ()) }
fn download(url, body, options) { download(url, body, options, ()) }
fn download(url, body, options, file) {
    let method = values::members(options)["method"] ?? "GET";
    let native = #{ body_on_error: false } + downloads::native_options(options);
    if js::truthy(body) {
        native.body = if js::instance_of(body, "Buffer") { js::plain(body) } else { body };
    }

    if !js::is_nil(file) && method.to_upper() != "GET" {
        throw errors::of_kind("argument.invalid", `only GET can download to a file, not ${method}`);
    }

    let response = if js::is_nil(file) {
        http::request(method, url, native)
    } else {
        http::download(url, file, native)
    };

    let result = js::pick(response, ["code", "message"]);
    if response.transport_error == () {
        result.headers = downloads::headers_of(response);
    }
    if response.body != () && (native.body_on_error || response.code in 200..300) {
        result.body = response.body;
    }
    result
}

/// Converts an endpoint such as `tcp://localhost:8529` to a URL.
///
/// `internal::endpointToURL(endpoint: string) -> string`
fn endpointToURL(endpoint) { http::endpoint_to_url(endpoint) }

/// Returns whether a server could listen on an endpoint.
///
/// `internal::testPort(endpoint: string) -> boolean`
///
/// Errors: those of `net::port_free`.
fn testPort(endpoint) { net::port_free(endpoint) }

/// Returns the version of an IP address, 4 or 6; 0 for any other string.
///
/// `internal::isIP(text: string) -> integer`
fn isIP(text) { net::ip_version(js::text(text)) }

/// Encodes a string as base64.
///
/// `internal::base64Encode(text: string) -> string`
fn base64Encode(text) {
    // Any other value is converted to a string, but a missing one is an error.
    let is_kept = js::instance_of(text, "Buffer") || js::is_undefined(text);
    crypto::base64_encode(if is_kept { js::plain(text) } else { js::text(text) })
}

/// Decodes base64 to a string.
///
/// `internal::base64Decode(text: string) -> string`
///
/// Errors: `crypto.bad_encoding`.
fn base64Decode(text) { crypto::base64_decode(text).as_string() }

/// Returns the MD5 hash of a string in hexadecimal digits.
///
/// `internal::md5(text: string) -> string`
fn md5(text) { crypto::md5(text) }

/// Returns the SHA-1 hash of a string in hexadecimal digits.
///
/// `internal::sha1(text: string) -> string`
fn sha1(text) { crypto::sha1(text) }

/// Returns the SHA-224 hash of a string in hexadecimal digits.
///
/// `internal::sha224(text: string) -> string`
fn sha224(text) { crypto::sha224(text) }

/// Returns the SHA-256 hash of a string in hexadecimal digits.
///
/// `internal::sha256(text: string) -> string`
fn sha256(text) { crypto::sha256(text) }

/// Returns the SHA-384 hash of a string in hexadecimal digits.
///
/// `internal::sha384(text: string) -> string`
fn sha384(text) { crypto::sha384(text) }

/// Returns the SHA-512 hash of a string in hexadecimal digits.
///
/// `internal::sha512(text: string) -> string`
fn sha512(text) { crypto::sha512(text) }

/// Returns the HMAC of a message in hexadecimal digits, with SHA-256 by default.
///
/// `internal::hmac(key: string, message: string, algorithm?: string) -> string`
fn hmac(key, message) { hmac(key, message, ()) }
fn hmac(key, message, algorithm) { crypto::hmac(key, message, values::given_or(algorithm, "sha256")) }

/// Derives a key of the given length in bytes from a password, with SHA-1 by default.
///
/// `internal::pbkdf2(salt: string, password: string, iterations: integer, length: integer, algorithm?) -> string`
fn pbkdf2(salt, password, iterations, length) { pbkdf2(salt, password, iterations, length, ()) }
fn pbkdf2(salt, password, iterations, length, algorithm) {
    crypto::pbkdf2(salt, password, iterations, length, values::given_or(algorithm, "sha1"))
}

/// Same as `pbkdf2` with SHA-1.
///
/// `internal::pbkdf2hs1(salt: string, password: string, iterations: integer, length: integer) -> string`
fn pbkdf2hs1(salt, password, iterations, length) { crypto::pbkdf2(salt, password, iterations, length) }

/// Signs a message with an RSA private key, and returns the signature as base64.
///
/// `internal::rsaprivsign(pem: string, message: string) -> string`
///
/// Errors: `crypto.bad_key`.
fn rsaprivsign(pem, message) { crypto::rsa_sign(pem, message) }

/// Returns a new nonce.
///
/// `internal::createNonce() -> string`
fn createNonce() { random::nonce() }

/// Returns whether a nonce is new in this run, and records it.
///
/// `internal::checkAndMarkNonce(nonce: string) -> boolean`
fn checkAndMarkNonce(nonce) { random::check_nonce(nonce) }

/// Returns a random 32-bit integer other than 0.
///
/// `internal::rand() -> integer`
fn rand() { random::int32() }

/// Returns random letters, digits and punctuation.
///
/// `internal::genRandomSalt(length: integer) -> string`
fn genRandomSalt(length) { random::salt(length) }

/// Returns random letters and digits.
///
/// `internal::genRandomAlphaNumbers(length: integer) -> string`
fn genRandomAlphaNumbers(length) { secure_random::alphanumeric(length) }

/// Returns random digits.
///
/// `internal::genRandomNumbers(length: integer) -> string`
fn genRandomNumbers(length) { secure_random::digits(length) }

/// Converts an object to command-line arguments, in the order of its members.
///
/// `internal::toArgv(options: Object, equals?: boolean) -> List`
fn toArgv(options) { toArgv(options, ()) }
fn toArgv(options, equals) {
    let words = [];
    for name in js::keys(values::given_or(options, #{})) {
        let value = options[name];
        let argument = if js::is_list(value) || name == "flatCommands" {
            words_of(value)
        } else if js::is_null(value) {
            ()
        } else {
            js::text(value)
        };
        words += process::to_argv([[name, argument]].to_map(), js::truthy(equals));
    }
    js::list(words)
}

/// Converts command-line arguments, starting at an index, to an object.
///
/// `internal::parseArgv(words: List, start?: integer) -> Object`
///
/// If an option is repeated, strings are collected in a list, but a boolean or an integer replaces the earlier values.
fn parseArgv(words) { parseArgv(words, ()) }
fn parseArgv(words, start) {
    js::value(without_replaced(process::parse_argv(js::plain(words).extract(values::given_or(start, 0)))))
}

/// Returns the id of this process.
///
/// `internal::getPid() -> integer`
fn getPid() { process::id() }

/// Starts a program and returns its `pid`.
///
/// `internal::executeExternal(program: string, words?: List, usePipes?: boolean, variables?: List, cwd?) -> Object`
///
/// `variables` are strings `NAME=VALUE`, and `cwd` is its working directory. With `usePipes`, `fs.readPipe` reads its
/// output. A missing program is logged, and has the pid 0 and the exit code 1.
/// Errors: the others of `process::start`.
fn executeExternal(program) { executeExternal(program, (), (), (), ()) }
fn executeExternal(program, words) { executeExternal(program, words, (), (), ()) }
fn executeExternal(program, words, usePipes) { executeExternal(program, words, usePipes, (), ()) }
fn executeExternal(program, words, usePipes, variables) { executeExternal(program, words, usePipes, variables, ()) }
fn executeExternal(program, words, usePipes, variables, cwd) {
    try {
        return status_object(process::start(program, words_of(words), prepare_child(usePipes, variables, cwd)));
    } catch (error) {
        if error.kind != "process.not_found" {
            throw error;
        }
        log::error(error.message);
    }
    js::object(global::NOT_STARTED)
}

/// Runs a program until it ends or the time is up, and returns its status like `statusExternal`.
///
/// `internal::executeExternalAndWait(program: string, words?, usePipes?, milliseconds?, variables?, cwd?) -> Object`
///
/// Errors: those of `executeExternal`.
fn executeExternalAndWait(program) { executeExternalAndWait(program, (), (), (), (), ()) }
fn executeExternalAndWait(program, words) { executeExternalAndWait(program, words, (), (), (), ()) }
fn executeExternalAndWait(program, words, usePipes) { executeExternalAndWait(program, words, usePipes, (), (), ()) }
fn executeExternalAndWait(program, words, usePipes, milliseconds) {
    executeExternalAndWait(program, words, usePipes, milliseconds, (), ())
}
fn executeExternalAndWait(program, words, usePipes, milliseconds, variables) {
    executeExternalAndWait(program, words, usePipes, milliseconds, variables, ())
}
fn executeExternalAndWait(program, words, usePipes, milliseconds, variables, cwd) {
    statusExternal(executeExternal(program, words, usePipes, variables, cwd), true, milliseconds)
}

/// Returns `pid`, `status`, and `exit` or `signal` of a child process, optionally waiting for it to exit.
///
/// `internal::statusExternal(pid: any, wait?: boolean, milliseconds?: number) -> Object`
///
/// A timeout implies `wait`.
fn statusExternal(pid) { statusExternal(pid, (), ()) }
fn statusExternal(pid, wait) { statusExternal(pid, wait, ()) }
fn statusExternal(pid, wait, milliseconds) {
    if js::is_null(pid) {
        return js::object(#{ status: "NOT-FOUND", errorMessage: "there is no pid" });
    }
    // `executeExternal` returns this pid for a program that it has not found.
    if pid_of(pid) == 0 {
        return js::object(global::NOT_STARTED);
    }

    let options = if js::truthy(milliseconds) { #{ timeout: milliseconds / 1000.0 } } else { #{} };
    options.wait = js::truthy(wait) || "timeout" in options;
    status_object(process::status(pid_of(pid), options))
}

/// Lists `pid`, `status`, `executable` and `arguments` of the child processes whose exit has not been reported yet.
///
/// `internal::getExternalSpawned() -> List`
fn getExternalSpawned() { js::list(process::children().map(|child| status_object(child))) }

/// Returns the resource usage of a process, as `process::statistics` does, with names such as `residentSize`.
///
/// `internal::statisticsExternal(pid: any) -> Object`
fn statisticsExternal(pid) { usage_object(process::statistics(pid_of(values::given_or(pid, 0)))) }

private fn usage_object(usage) {
    js::object(#{
        majorPageFaults: usage.major_page_faults,
        minorPageFaults: usage.minor_page_faults,
        numberOfThreads: usage.number_of_threads,
        residentSize: usage.resident_size,
        residentSizePercent: usage.resident_size_percent,
        systemTime: usage.system_time,
        userTime: usage.user_time,
        virtualSize: usage.virtual_size,
    })
}

/// Returns the resource usage of the shell, like `statisticsExternal`.
///
/// `internal::thisProcessStatistics() -> Object`
fn thisProcessStatistics() { usage_object(process::statistics()) }

/// Sets the nice value of a process; values outside of -20 to 19 mean the nearest limit.
///
/// `internal::setPriorityExternal(pid: any, nice: integer) -> ()`
///
/// Errors: those of `process::set_priority`.
fn setPriorityExternal(pid, nice) { process::set_priority(pid_of(pid), max(-20, min(nice, 19))); }

/// Makes the deadline expire when a child process exits.
///
/// `internal::addPidToMonitor(pid: any) -> ()`
///
/// Errors: those of `process::monitor`.
fn addPidToMonitor(pid) { process::monitor(pid_of(pid)); }

/// Undoes `addPidToMonitor`; a process that is not monitored, or null, is ignored.
///
/// `internal::removePidFromMonitor(pid: any) -> ()`
fn removePidFromMonitor(pid) {
    if js::truthy(pid) {
        process::unmonitor(pid_of(pid));
    }
}

/// Sends a signal, SIGTERM by default, to a process or a server, and returns its status like `statusExternal`.
///
/// `internal::killExternal(pid: any, signal?: integer) -> Object`
fn killExternal(pid) { killExternal(pid, ()) }
fn killExternal(pid, signal) {
    let pid = pid_of(pid);
    let signal = values::given_or(signal, process::SIGTERM);
    let instance = servers::instance_with_pid(pid);
    if instance == () || signal !in [process::SIGTERM, process::SIGKILL, process::SIGABRT] {
        return status_object(process::kill(pid, signal));
    }

    // The cluster would mistake a signal that it did not send for a crash.
    if signal == process::SIGTERM { instance.stop() } else { instance.kill(signal) }
    let status = if signal == process::SIGTERM { "TERMINATED" } else { "ABORTED" };
    js::object(#{ pid: pid, status: status } + (instance.status().exit_status ?? #{}))
}

/// Suspends a process, or the server with this `pid` on any backend; returns false if there is none.
///
/// `internal::suspendExternal(pid: any) -> boolean`
fn suspendExternal(pid) {
    let instance = servers::instance_with_pid(pid_of(pid));
    if instance == () { process::suspend(pid_of(pid)) } else { servers::handle_of(instance).suspend() }
}

/// Resumes a process, or the server with this `pid` on any backend; returns false if there is none.
///
/// `internal::continueExternal(pid: any) -> boolean`
fn continueExternal(pid) {
    let instance = servers::instance_with_pid(pid_of(pid));
    if instance == () { process::resume(pid_of(pid)) } else { servers::handle_of(instance).resume() }
}

/// Same as `instanceManager.debugCanUseFailAt`.
///
/// `internal::debugCanUseFailAt() -> boolean`
fn debugCanUseFailAt() { call_instance_manager("debugCanUseFailAt", []) }

/// Sets a failure point on all running servers of the run's cluster.
///
/// `internal::debugSetFailAt(point: string) -> ()`
///
/// Errors: `cluster.unsupported` for servers without failure points; `usage.target` after a reconnect to another
/// cluster.
fn debugSetFailAt(point) { call_instance_manager("debugSetFailAt", [point]); }

/// Removes a failure point from all servers.
///
/// `internal::debugRemoveFailAt(point: string) -> ()`
fn debugRemoveFailAt(point) { call_instance_manager("debugRemoveFailAt", [point]); }

/// Removes a failure point, or all, from all servers.
///
/// `internal::debugClearFailAt(point?: string) -> ()`
fn debugClearFailAt() { debugClearFailAt(()) }
fn debugClearFailAt(point) { call_instance_manager("debugClearFailAt", [point]); }

/// Logs a message, and does what `instanceManager.debugTerminate` does.
///
/// `internal::debugTerminate(message?: string) -> ()`
///
/// Errors: `usage.target` after a reconnect to another cluster.
fn debugTerminate() { call_instance_manager("debugTerminate", []); }
fn debugTerminate(message) {
    js::console_log(message);
    debugTerminate();
}

/// The escape sequences by their names, such as `COLOR_BOLD_RED`. They are empty unless the output has colours.
private fn colors() {
    let hues = ["black", "red", "green", "yellow", "blue", "magenta", "cyan", "white"];
    let colors = js::object(#{ COLOR_PUNCTUATION: term::color("reset") });
    for name in hues + hues.map(|hue| `bold_${hue}`) + ["blink", "bright", "reset"] {
        colors[`COLOR_${name.to_upper()}`] = term::color(name);
    }
    for kind in ["STRING", "NUMBER", "INDEX", "TRUE", "FALSE", "NULL", "UNDEFINED"] {
        colors[`COLOR_${kind}`] = colors.COLOR_BRIGHT;
    }
    colors
}

/// A method call would resolve to the function in this file with the same name.
private fn call_instance_manager(name, arguments) { js::apply_method(servers::manager(), name, arguments) }

/// Scripts pass a number, or the result of `executeExternal`.
private fn pid_of(process) {
    if js::is_nil(process) {
        throw js::error("there is no pid: the process has ended, or is known by its endpoint only", "TypeError");
    }
    if js::typeof(process) == "object" { process.pid } else { js::number(process) }
}

/// The strings for an optional list, or for a single value.
private fn words_of(list) { js::plain(js::map(js::concat([], values::given_or(list, [])), |word| js::text(word))) }

/// Drops the values of a repeated option that come before its last boolean or integer.
private fn without_replaced(options) {
    for name in options.keys() {
        let value = options[name];
        if type_of(value) == "map" {
            options[name] = without_replaced(value);
        } else if type_of(value) == "array" {
            // This is -1 if all values are strings, which keeps them all. A final boolean or integer replaces the list.
            let last = js::find_last_index(value, |element| !js::is_string(element));
            options[name] = if last == value.len() - 1 { value[last] } else { value.extract(max(last, 0)) };
        }
    }
    options
}

/// Applies the script's changes of `process.env`, which a child inherits, and returns options for `process::start`.
private fn prepare_child(use_pipes, variables, cwd) {
    environment::apply();

    let options = #{ env: js::plain(variables) ?? [] };
    if js::truthy(cwd) {
        options.cwd = cwd;
    }
    if js::truthy(use_pipes) {
        options += #{ stdin: "pipe", stdout: "pipe" };
    }
    options
}

/// Converts the status of a process to an object with arangosh's names.
private fn status_object(status) {
    if "error_message" in status {
        status.errorMessage = status.remove("error_message");
    }
    js::object(status)
}
