//! arangosh's module `internal`.
//!
//! ```rhai
//! import "arangosh/internal" as internal;
//! assert::equal(internal::download(base_url + "/json").code, 200);
//! assert::equal(internal::pathForTesting("client/agency"), "tests/js/client/agency");
//! ```

import "arangosh/support/downloads" as downloads;
import "arangosh/support/environment" as environment;
import "arangosh/support/fail_points" as fail_points;
import "arangosh/support/requests" as requests;
import "arangosh/support/servers" as servers;
import "arangosh/support/values" as values;

export const ArangoError = js::builtin("ArangoError");
export const arango = js::require("arangosh/arango");
export const db = js::require("arangosh/db");
export const errors = js::builtin("errors");
export const print_ = js::builtin("print");
export const wal = js::require("arangosh/wal");

export const platform = env::platform();

// The release of arangosh whose API these modules have.
export const version = "3.12.0";

export const COLORS = js::object(#{
    COLOR_BLACK: "\x1b[30m", COLOR_BOLD_BLACK: "\x1b[1;30m",
    COLOR_RED: "\x1b[31m", COLOR_BOLD_RED: "\x1b[1;31m",
    COLOR_GREEN: "\x1b[32m", COLOR_BOLD_GREEN: "\x1b[1;32m",
    COLOR_YELLOW: "\x1b[33m", COLOR_BOLD_YELLOW: "\x1b[1;33m",
    COLOR_BLUE: "\x1b[34m", COLOR_BOLD_BLUE: "\x1b[1;34m",
    COLOR_MAGENTA: "\x1b[35m", COLOR_BOLD_MAGENTA: "\x1b[1;35m",
    COLOR_CYAN: "\x1b[36m", COLOR_BOLD_CYAN: "\x1b[1;36m",
    COLOR_WHITE: "\x1b[37m", COLOR_BOLD_WHITE: "\x1b[1;37m",
    COLOR_BLINK: "\x1b[5m", COLOR_BRIGHT: "\x1b[1m", COLOR_RESET: "\x1b[0m",
});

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
fn SetGlobalExecutionDeadlineTo(seconds) { time::set_deadline(seconds) }

/// Returns the reason for the deadline.
///
/// `internal::getDeadlineReasonString() -> string`
fn getDeadlineReasonString() { time::deadline_reason() }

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
    options["server.force-json"] = options.remove("force-json") ?? false;
    js::value(options)
}

/// Writes values without a separator and without a newline.
///
/// `internal::output(rest: List) -> ()`
fn output(rest) {
    for value in rest {
        term::write(js::text(value));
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

/// Returns whether there is a current server, and it is of the Enterprise Edition.
///
/// `internal::isEnterprise() -> boolean`
fn isEnterprise() { arango::is_connected() && requests::send("GET", "/_api/version").license == "enterprise" }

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

    let result = js::pick(response, ["code", "message", "headers"]);
    if response.body != () && (native.body_on_error || response.code in 200..300) {
        result.body = response.body;
    }
    result
}

/// Encodes a string as base64.
///
/// `internal::base64Encode(text: string) -> string`
fn base64Encode(text) { crypto::base64_encode(text) }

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

/// Returns the SHA-256 hash of a string in hexadecimal digits.
///
/// `internal::sha256(text: string) -> string`
fn sha256(text) { crypto::sha256(text) }

/// Returns random letters and digits.
///
/// `internal::genRandomAlphaNumbers(length: integer) -> string`
fn genRandomAlphaNumbers(length) { random::alphanumeric(length) }

/// Returns random digits.
///
/// `internal::genRandomNumbers(length: integer) -> string`
fn genRandomNumbers(length) { random::digits(length) }

/// Converts an object to command-line arguments.
///
/// `internal::toArgv(options: Object, equals?: boolean) -> List`
fn toArgv(options) { toArgv(options, ()) }
fn toArgv(options, equals) { js::list(process::to_argv(js::plain(options), js::truthy(equals))) }

/// Converts command-line arguments, from an index on, to an object.
///
/// `internal::parseArgv(words: List, start?: integer) -> Object`
fn parseArgv(words) { parseArgv(words, ()) }
fn parseArgv(words, start) { js::value(process::parse_argv(js::plain(words).extract(values::given_or(start, 0)))) }

/// Returns the id of this process.
///
/// `internal::getPid() -> integer`
fn getPid() { process::id() }

/// Starts a program and returns its `pid`.
///
/// `internal::executeExternal(program: string, words?: List, usePipes?: boolean, variables?: List) -> Object`
///
/// `variables` are strings `NAME=VALUE`. With `usePipes`, `fs.readPipe` reads its output.
/// Errors: those of `process::start`.
fn executeExternal(program) { executeExternal(program, (), (), ()) }
fn executeExternal(program, words) { executeExternal(program, words, (), ()) }
fn executeExternal(program, words, usePipes) { executeExternal(program, words, usePipes, ()) }
fn executeExternal(program, words, usePipes, variables) {
    status_of(process::start(program, js::plain(words) ?? [], child_options(usePipes, variables)))
}

/// Runs a program until it ends or the time is up, and returns its status like `statusExternal`.
///
/// `internal::executeExternalAndWait(program: string, words?, usePipes?, milliseconds?, variables?) -> Object`
///
/// Errors: those of `process::start`.
fn executeExternalAndWait(program) { executeExternalAndWait(program, (), (), (), ()) }
fn executeExternalAndWait(program, words) { executeExternalAndWait(program, words, (), (), ()) }
fn executeExternalAndWait(program, words, usePipes) { executeExternalAndWait(program, words, usePipes, (), ()) }
fn executeExternalAndWait(program, words, usePipes, milliseconds) {
    executeExternalAndWait(program, words, usePipes, milliseconds, ())
}
fn executeExternalAndWait(program, words, usePipes, milliseconds, variables) {
    statusExternal(executeExternal(program, words, usePipes, variables), true, milliseconds)
}

/// Returns `pid`, `status`, and `exit` or `signal` of a child process, after waiting for its end if asked to.
///
/// `internal::statusExternal(pid: any, wait?: boolean, milliseconds?: number) -> Object`
fn statusExternal(pid) { statusExternal(pid, (), ()) }
fn statusExternal(pid, wait) { statusExternal(pid, wait, ()) }
fn statusExternal(pid, wait, milliseconds) {
    let options = #{ wait: js::truthy(wait) };
    if options.wait && js::truthy(milliseconds) {
        options.timeout = milliseconds / 1000.0;
    }
    status_of(process::status(pid_of(pid), options))
}

/// Sends a signal, SIGTERM by default, to a process or a server, and returns its status like `statusExternal`.
///
/// `internal::killExternal(pid: any, signal?: integer) -> Object`
fn killExternal(pid) { killExternal(pid, ()) }
fn killExternal(pid, signal) {
    let pid = pid_of(pid);
    let signal = values::given_or(signal, process::SIGTERM);
    let instance = servers::instance_with_pid(pid);
    if instance == () || !(signal in [process::SIGTERM, process::SIGKILL, process::SIGABRT]) {
        return status_of(process::kill(pid, signal));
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
fn debugCanUseFailAt() { call_instance_manager("debugCanUseFailAt") }

/// Sets a failure point on all running servers.
///
/// `internal::debugSetFailAt(point: string) -> ()`
///
/// Errors: `cluster.unsupported` for servers without failure points.
fn debugSetFailAt(point) { fail_points::set_on(point, (), ()); }

/// Removes a failure point from all servers.
///
/// `internal::debugRemoveFailAt(point: string) -> ()`
fn debugRemoveFailAt(point) { fail_points::clear_on(point, (), ()); }

/// Removes a failure point, or all, from all servers.
///
/// `internal::debugClearFailAt(point?: string) -> ()`
fn debugClearFailAt() { debugClearFailAt(()) }
fn debugClearFailAt(point) { fail_points::clear_on(point, (), ()); }

/// Logs a message, and does what `instanceManager.debugTerminate` does.
///
/// `internal::debugTerminate(message?: string) -> ()`
fn debugTerminate() { call_instance_manager("debugTerminate"); }
fn debugTerminate(message) {
    js::console_log(message);
    debugTerminate();
}

/// A method call would mean the function of this file with the same name.
private fn call_instance_manager(name) { js::apply_method(js::require("arangosh/instance_manager"), name, []) }

/// Scripts pass a number, or the result of `executeExternal`.
private fn pid_of(process) {
    if js::is_nil(process) {
        throw js::error("there is no pid: the process has ended, or is known by its endpoint only", "TypeError");
    }
    if js::typeof(process) == "object" { process.pid } else { js::number(process) }
}

private fn child_options(use_pipes, variables) {
    environment::apply();

    let options = #{ env: js::plain(variables) ?? [] };
    if js::truthy(use_pipes) {
        options += #{ stdin: "pipe", stdout: "pipe" };
    }
    options
}

private fn status_of(status) {
    if "error_message" in status {
        status.errorMessage = status.remove("error_message");
    }
    js::object(status)
}
