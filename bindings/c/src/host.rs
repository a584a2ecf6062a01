//! Host handles: run scripts and tests.

use std::ffi::c_char;
use std::ptr::null_mut;

use agencysh_rs::unstable::run_tests;
use agencysh_rs::{HostError, InterruptHandle, Script};
use serde_json::Value;

use crate::boundary::{catch_panic, deref, invalid};
use crate::callback::HostId;
use crate::error::{Error, guarded};
use crate::tests_options::TestsOptions;
use crate::text::{into_json, json, required, strings};

/// Runs scripts, one at a time. Free it with agencysh_host_free().
pub struct Host {
    host: agencysh_rs::Host,
    id: HostId,
}

impl Host {
    pub(crate) fn new(host: agencysh_rs::Host, id: HostId) -> Self {
        Self { host, id }
    }

    pub(crate) fn into_handle(self) -> *mut Self {
        Box::into_raw(Box::new(self))
    }

    pub(crate) fn interrupt_handle(&self) -> InterruptHandle {
        self.host.interrupt_handle()
    }
}

/// The header promises that hosts may be used from any thread.
const _: fn() = || {
    fn shared<T: Send + Sync>() {}
    shared::<Host>();
};

/// Runs `body` with the host and returns its value as JSON, or NULL after an error.
///
/// # Safety
/// The host is NULL or not freed during the call, and `error` is NULL or can be written to.
unsafe fn with_host(
    host: *const Host,
    error: *mut *mut Error,
    body: impl FnOnce(&agencysh_rs::Host) -> Result<Value, HostError>,
) -> *mut c_char {
    let body = || {
        // SAFETY: guaranteed by the caller
        let host = unsafe { deref(host, "host") }?;
        host.id.check()?;
        Ok(into_json(&body(&host.host)?))
    };
    // SAFETY: guaranteed by the caller
    unsafe { guarded(error, null_mut(), body) }
}

/// Runs code and returns its value as JSON.
///
/// Here and in all functions that run code, `exit` with a code other than 0 is the error "script.exit", whose context
/// has `exit_code`. A jsunity suite that has failed is the error "test.suite_failed".
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_eval(host: *const Host, code: *const c_char, error: *mut *mut Error) -> *mut c_char {
    let body = |host: &agencysh_rs::Host| {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let code = unsafe { required(code, "code") }?;
        host.eval(code)?.to_json()
    };
    // SAFETY: the caller passes NULL, or a host that is not freed during the call and a valid pointer for the error
    unsafe { with_host(host, error, body) }
}

/// Runs a script file and returns its value as JSON. `arguments_json` is an array of strings; if it is empty or NULL,
/// the setting `arguments` applies.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_run_file(
    host: *const Host,
    path: *const c_char,
    arguments_json: *const c_char,
    error: *mut *mut Error,
) -> *mut c_char {
    let body = |host: &agencysh_rs::Host| {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let path = unsafe { required(path, "path") }?;
        // SAFETY: as above
        let arguments = unsafe { strings(arguments_json, "arguments") }?;
        host.run(Script::file(path).arguments(arguments))?.to_json()
    };
    // SAFETY: the caller passes NULL, or a host that is not freed during the call and a valid pointer for the error
    unsafe { with_host(host, error, body) }
}

/// Like agencysh_run_file(), with the source of the script; `name` is its name in errors.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_run_str(
    host: *const Host,
    name: *const c_char,
    text: *const c_char,
    arguments_json: *const c_char,
    error: *mut *mut Error,
) -> *mut c_char {
    let body = |host: &agencysh_rs::Host| {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let name = unsafe { required(name, "name") }?;
        // SAFETY: as above
        let text = unsafe { required(text, "text") }?;
        // SAFETY: as above
        let arguments = unsafe { strings(arguments_json, "arguments") }?;
        host.run(Script::text(name, text).arguments(arguments))?.to_json()
    };
    // SAFETY: the caller passes NULL, or a host that is not freed during the call and a valid pointer for the error
    unsafe { with_host(host, error, body) }
}

/// Calls a function of an earlier script and returns its value as JSON. An array contains the arguments; any
/// other JSON value is the only argument; NULL means no arguments.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_call(
    host: *const Host,
    function: *const c_char,
    arguments_json: *const c_char,
    error: *mut *mut Error,
) -> *mut c_char {
    let body = |host: &agencysh_rs::Host| {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let function = unsafe { required(function, "function") }?;
        // SAFETY: as above
        let arguments = unsafe { json(arguments_json, "arguments") }?;
        host.call(function, arguments.unwrap_or_else(|| Value::Array(Vec::new())))
    };
    // SAFETY: the caller passes NULL, or a host that is not freed during the call and a valid pointer for the error
    unsafe { with_host(host, error, body) }
}

/// Runs the tests in scripts and returns the results as JSON. A run that is no success is the error
/// "test.run_failed", whose context has the results as `run`.
///
/// The options are a JSON object: `paths` of files and folders, which is required, and optionally `filters`
/// (words, or patterns such as "test_a*"), `only` (tests as "file::test"), `shard` ("1/3"), `skip_markers`,
/// `only_markers`, `jobs`, `timeout` of each test and `deadline` of all (in seconds), `retries`, `seeds`, `marks`,
/// `strict`, `skipped_checks`, `dumps` (a folder).
///
/// The result is an object: `passed`, `flaky`, `failed`, `skipped`, `failures` (numbers), `success`, `duration`,
/// `stopped` (null, "interrupted" or "deadline"), and `files`: each with `file`, `seed`, `success`, `duration`,
/// `failures`, `skip_reason`, `output`, `notes` and `tests`; those with `test` (the name), `verdict` ("passed",
/// "flaky", "failed", "skipped"), `attempts`, `duration`, `set_up`, `tear_down`, `failures` (errors, as
/// agencysh_error_json() has them, with `phase`), `skip_reason`, `output`, `notes`.
///
/// A test that needs what the emulator lacks has the verdict "unsupported", and lists the causes in `unsupported`. The
/// result counts such tests in `unsupported`, and is no success then.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_tests(
    host: *const Host,
    options_json: *const c_char,
    error: *mut *mut Error,
) -> *mut c_char {
    let body = |host: &agencysh_rs::Host| {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let options = unsafe { json(options_json, "options") }?;
        let options = options.ok_or_else(|| invalid("options is NULL".to_owned()))?;
        let options = TestsOptions::from_json(options)?;

        let run = run_tests(host, options.paths(), options.settings()?, &options.selection()?, &())?;
        agencysh_rs::unstable::check_test_run(&run).map_err(|error| error.with_context("run", run.to_json()))?;
        Ok(run.to_json())
    };
    // SAFETY: the caller passes NULL, or a host that is not freed during the call and a valid pointer for the error
    unsafe { with_host(host, error, body) }
}

/// Aborts the current run of the host with an error whose `stop` is "interrupted"; later runs are not affected. May be
/// called from any thread and from callbacks, but not from a signal handler.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_interrupt(host: *const Host) {
    // SAFETY: the caller passes NULL or a host that is not freed during the call
    if let Some(host) = unsafe { host.as_ref() } {
        catch_panic((), || host.host.interrupt_handle().interrupt());
    }
}

/// Frees a host and stops its servers. No other call with it may be in progress; inside one of its own callbacks this
/// has no effect. NULL is ignored.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_host_free(host: *mut Host) {
    // SAFETY: the caller passes NULL or a host that is not freed yet
    let is_idle = unsafe { host.as_ref() }.is_some_and(|host| !host.id.is_in_callback());
    if is_idle {
        // SAFETY: `into_handle` made it, the caller has not freed it yet, and no run waits for this thread
        let host = unsafe { Box::from_raw(host) };
        catch_panic((), || drop(host));
    }
}
