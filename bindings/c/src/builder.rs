//! Configuration of hosts, and the functions that create them.

use std::ffi::{c_char, c_void};
use std::ptr::null_mut;
use std::sync::{Mutex, PoisonError};

use agencysh_rs::{HostBuilder, HostError};

use crate::boundary::{deref, free, invalid};
use crate::callback::{HostId, UserPointer};
use crate::error::{Error, guarded};
use crate::host::Host;
use crate::native::{Native, NativeFunction};
use crate::sinks::{LogFunction, RecordSink, TextFunction, TextSink};
use crate::text::{json, required};

/// Configuration of a host. Free it with agencysh_builder_free().
pub struct Builder(Mutex<HostConfig>);

/// Settings and callbacks, from which any number of hosts can be built.
struct HostConfig {
    settings: HostBuilder,
    output: Option<TextSink>,
    notes: Option<TextSink>,
    log: Option<RecordSink>,
    natives: Vec<Native>,
}

impl HostConfig {
    /// # Safety
    /// See [`json`].
    unsafe fn new(settings_json: *const c_char) -> Result<Self, HostError> {
        // SAFETY: guaranteed by the caller
        let settings = unsafe { json(settings_json, "settings") }?;
        let settings = match settings {
            Some(object) => HostBuilder::from_json(&object)?,
            None => HostBuilder::default(),
        };

        Ok(Self {
            settings,
            output: None,
            notes: None,
            log: None,
            natives: Vec::new(),
        })
    }

    fn build(&self) -> Result<Host, HostError> {
        let id = HostId::next();
        let mut builder = self.settings.clone();

        if let Some(sink) = self.output {
            builder = builder.output(move |text| id.run_callback(|| sink.write(text)));
        }
        if let Some(sink) = self.notes {
            builder = builder.notes(move |text| id.run_callback(|| sink.write(text)));
        }
        if let Some(sink) = self.log {
            builder = builder.log_sink(move |record| id.run_callback(|| sink.write(record)));
        }

        for (name, module) in Native::modules(&self.natives, id) {
            builder = builder.module(name, module);
        }

        Ok(Host::new(builder.build()?, id))
    }
}

/// Changes the configuration in a builder; returns false after an error.
///
/// # Safety
/// The builder is NULL or not freed yet, and `error` is NULL or can be written to.
unsafe fn configure(
    builder: *mut Builder,
    error: *mut *mut Error,
    body: impl FnOnce(&mut HostConfig) -> Result<(), HostError>,
) -> bool {
    let body = || {
        // SAFETY: guaranteed by the caller; the lock protects the configuration
        let builder = unsafe { deref(builder, "builder") }?;
        body(&mut builder.0.lock().unwrap_or_else(PoisonError::into_inner))?;
        Ok(true)
    };
    // SAFETY: guaranteed by the caller
    unsafe { guarded(error, false, body) }
}

/// Creates a builder with these settings: a JSON object, or NULL for the defaults.
///
/// All members are optional; times are in seconds: one of `launch` (a cluster, with the options of `cluster::launch`,
/// such as `backend`: "embedded" for servers in this process), `endpoints` (an array, optionally with `coordinator`)
/// and `topology` (a file); `jwt_secret`, `jwt_secret_file`, `jwt_token`, or `username` and `password`; `ca_file`,
/// `insecure`; `proxy`, `connect_to` (an array); `discovery` (false if the client must not learn further agents);
/// `deadline` of each run, `timeout` of each operation, `connect_timeout`; `database`; `arguments`; `seed`;
/// `log_levels` such as "agency=debug"; `module_folders`, `modules` (scripts by name); `temp_dir`; `pretty`, `color`;
/// `permissions`: "none" (the default), "all", or an object of `files`, `network`, `environment` (true, or an array
/// each), `ports`, `processes`, `read_only`; `limits`: `operations`, `string_size`, `array_size`, `map_size`,
/// `call_depth`, `output`; `backoff`: `initial`, `factor`, `max`, `jitter`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_builder_new(settings_json: *const c_char, error: *mut *mut Error) -> *mut Builder {
    let body = || {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let config = unsafe { HostConfig::new(settings_json) }?;
        Ok(Box::into_raw(Box::new(Builder(Mutex::new(config)))))
    };
    // SAFETY: the caller passes NULL or a valid pointer for the error
    unsafe { guarded(error, null_mut(), body) }
}

/// Sets the function for the output of scripts, including newlines. By default output is discarded.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_builder_output(
    builder: *mut Builder,
    function: TextFunction,
    user: *mut c_void,
    error: *mut *mut Error,
) -> bool {
    let body = |config: &mut HostConfig| {
        let function = function.ok_or_else(no_function)?;
        config.output = Some(TextSink::new(function, user));
        Ok(())
    };
    // SAFETY: the caller passes NULL, or a builder that is not freed yet and a valid pointer for the error
    unsafe { configure(builder, error, body) }
}

/// Sets the function for messages to the user, without newlines. By default they are discarded.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_builder_notes(
    builder: *mut Builder,
    function: TextFunction,
    user: *mut c_void,
    error: *mut *mut Error,
) -> bool {
    let body = |config: &mut HostConfig| {
        let function = function.ok_or_else(no_function)?;
        config.notes = Some(TextSink::new(function, user));
        Ok(())
    };
    // SAFETY: the caller passes NULL, or a builder that is not freed yet and a valid pointer for the error
    unsafe { configure(builder, error, body) }
}

/// Sets the function for log records of scripts; see the setting `log_levels`. By default they are discarded.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_builder_log(
    builder: *mut Builder,
    function: LogFunction,
    user: *mut c_void,
    error: *mut *mut Error,
) -> bool {
    let body = |config: &mut HostConfig| {
        let function = function.ok_or_else(no_function)?;
        config.log = Some(RecordSink::new(function, user));
        Ok(())
    };
    // SAFETY: the caller passes NULL, or a builder that is not freed yet and a valid pointer for the error
    unsafe { configure(builder, error, body) }
}

/// Lets scripts call `function` as `namespace_name::name` with `arity` arguments, at most 16. The same name may be
/// registered with several arities. Arguments without JSON representation are an error in the script.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_builder_native(
    builder: *mut Builder,
    namespace_name: *const c_char,
    name: *const c_char,
    arity: usize,
    function: NativeFunction,
    user: *mut c_void,
    error: *mut *mut Error,
) -> bool {
    let body = |config: &mut HostConfig| {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let namespace = unsafe { required(namespace_name, "namespace_name") }?;
        // SAFETY: as above
        let name = unsafe { required(name, "name") }?;

        let function = function.ok_or_else(no_function)?;
        let native = Native::new(namespace, name, arity, function, UserPointer(user))?;
        if config.natives.iter().any(|known| known.has_same_signature(&native)) {
            return Err(invalid(format!(
                "{namespace}::{name} with {arity} arguments is already registered"
            )));
        }

        config.natives.push(native);
        Ok(())
    };
    // SAFETY: the caller passes NULL, or a builder that is not freed yet and a valid pointer for the error
    unsafe { configure(builder, error, body) }
}

/// Creates a host. The builder can create more hosts, and may be freed before them.
///
/// Servers are started and connections made on first use.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_builder_build(builder: *const Builder, error: *mut *mut Error) -> *mut Host {
    let body = || {
        // SAFETY: the caller passes NULL or a builder that is not freed yet
        let builder = unsafe { deref(builder, "builder") }?;
        let config = builder.0.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(config.build()?.into_handle())
    };
    // SAFETY: the caller passes NULL or a valid pointer for the error
    unsafe { guarded(error, null_mut(), body) }
}

/// Frees a builder. NULL is ignored.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_builder_free(builder: *mut Builder) {
    // SAFETY: `agencysh_builder_new` made it, and the caller has not freed it yet
    unsafe { free(builder) };
}

/// Creates a host with these settings, see agencysh_builder_new(), and without callbacks.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_host_new(settings_json: *const c_char, error: *mut *mut Error) -> *mut Host {
    let body = || {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let config = unsafe { HostConfig::new(settings_json) }?;
        Ok(config.build()?.into_handle())
    };
    // SAFETY: the caller passes NULL or a valid pointer for the error
    unsafe { guarded(error, null_mut(), body) }
}

fn no_function() -> HostError {
    invalid("function is NULL".to_owned())
}
