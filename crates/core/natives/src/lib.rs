//! The built-in functions: they convert arguments, call the library, and convert the result.
//!
//! Each namespace is a file or directory with a module `#[natives("…")]`, listed in [`LIBRARY`]. Functions reach the
//! [`NativeContext`] of their run through the engine's tag, so that several hosts in a process are independent.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests prepare files"))]
#![allow(unreachable_pub, reason = "`#[export_module]` exports pub functions only")]

pub mod agency;
pub mod arango;
pub mod arangosh_names;
mod assertions;
mod caught_error;
mod cell;
pub mod cluster;
pub mod command_line;
pub mod connection_settings;
mod crypto;
mod digest;
mod dump;
pub mod env;
mod error_conversion;
mod errors;
pub mod explain;
pub mod fs;
pub mod handle;
mod http;
mod json;
mod json_parsing;
mod jwt;
pub mod log;
mod model;
mod net;
mod process;
mod program_arguments;
mod random;
mod regex;
mod required_permissions;
mod response;
mod table;
pub mod target;
mod term;
pub mod test;
mod time;
mod transport;
mod vpack;
pub mod wait;
mod writer;

use env::EnvironmentVariables;
use fs::{io_error, with_errno};

pub use agencysh_runtime::printing::{escape_control_characters, escape_within_lines};
pub use agencysh_runtime::tree::{of_tree, open_tree};
pub use agencysh_runtime::{
    CallOptions, DataHandle, ErrorCode, ErrorName, FinalSymlink, Invocation, LargeInteger, NativeContext,
    NativeContextBuilder, NativeError, NativeResult, OutputSink, Permission, PermissionError, Permissions, call,
    causes, check_variable, compact, from_json, into_plain, pretty, to_json, to_plain, with_causes,
};
pub use error_conversion::{cluster_error, dump_error, source_error};
pub use errors::FailureNotes;
pub use json::to_yaml;
pub use model::{Model, TargetOption, is_dump_name, open_source, refusal_error};
pub use process::{ChildShell, EndedScripts, ParentTarget, ScriptOwner, end_scripts, kill_children};
pub use required_permissions::{RequiredPermissions, required_permissions};
pub use table::table;
pub use term::next_line;

use std::any::TypeId;
use std::sync::LazyLock;
use std::time::Duration;

use agencysh_runtime::dispatch::{add_function, build_module};
use agencysh_runtime::library::{Library, NativeFunctions};
use nix::errno::Errno;
use nix::poll::{PollFd, PollTimeout, poll};
use rhai::{Dynamic, Engine, FLOAT, FuncRegistration, INT, Module, Shared};

/// The built-in functions that every host has, by namespace.
pub static LIBRARY: Library = Library {
    functions: &[
        agency::natives::FUNCTIONS,
        agency::reading::natives::FUNCTIONS,
        agency::watching::natives::FUNCTIONS,
        agency::writing::natives::FUNCTIONS,
        arango::api::natives::FUNCTIONS,
        arango::connections::natives::FUNCTIONS,
        arango::requests::natives::FUNCTIONS,
        assertions::functions::natives::FUNCTIONS,
        cell::natives::FUNCTIONS,
        cluster::natives::FUNCTIONS,
        cluster::methods::natives::FUNCTIONS,
        cluster::tools::natives::FUNCTIONS,
        crypto::natives::FUNCTIONS,
        dump::natives::FUNCTIONS,
        dump::create::natives::FUNCTIONS,
        command_line::natives::FUNCTIONS,
        env::natives::FUNCTIONS,
        errors::natives::FUNCTIONS,
        fs::archives::pack::natives::FUNCTIONS,
        fs::archives::unpack::natives::FUNCTIONS,
        fs::copy_move::natives::FUNCTIONS,
        fs::metadata::natives::FUNCTIONS,
        fs::paths::natives::FUNCTIONS,
        fs::reading::natives::FUNCTIONS,
        fs::records::natives::FUNCTIONS,
        fs::temporary::natives::FUNCTIONS,
        fs::writing::natives::FUNCTIONS,
        http::natives::FUNCTIONS,
        json::natives::FUNCTIONS,
        jwt::natives::FUNCTIONS,
        log::natives::FUNCTIONS,
        model::natives::FUNCTIONS,
        net::natives::FUNCTIONS,
        process::natives::FUNCTIONS,
        process::argv::natives::FUNCTIONS,
        process::pipes::natives::FUNCTIONS,
        process::signals::natives::FUNCTIONS,
        process::start::natives::FUNCTIONS,
        random::natives::FUNCTIONS,
        regex::natives::FUNCTIONS,
        cluster::server::natives::FUNCTIONS,
        cluster::shard::natives::FUNCTIONS,
        term::natives::FUNCTIONS,
        test::natives::FUNCTIONS,
        time::natives::FUNCTIONS,
        vpack::natives::FUNCTIONS,
        wait::natives::FUNCTIONS,
        writer::natives::FUNCTIONS,
    ],
    build_namespace,
    register_globals,
    ..Library::EMPTY
};

fn build_namespace(name: &'static str, functions: &'static [NativeFunctions]) -> Module {
    let mut module = build_module(name, functions);
    if name == "errors" {
        errors::define_constants(&mut module);
        module.build_index();
    }
    module
}

fn register_globals(engine: &mut Engine) {
    static GLOBALS: LazyLock<Shared<Module>> = LazyLock::new(|| {
        let mut module = Module::new();
        replace_sleep(&mut module);
        assertions::register_assert(&mut module);
        handle::register(&mut module);
        cell::refuse_comparisons(&mut module);
        module.into()
    });
    engine.register_global_module(Shared::clone(&GLOBALS));
}

/// Replaces Rhai's `sleep`, which ignores deadlines.
fn replace_sleep(module: &mut Module) {
    // Rhai has an overload for each number type, and only an overload for the exact type overrides it.
    for seconds in [TypeId::of::<Dynamic>(), TypeId::of::<INT>(), TypeId::of::<FLOAT>()] {
        add_function(module, FuncRegistration::new("sleep"), [seconds], |ctx, values| {
            call(&ctx, "sleep", |run| time::natives::sleep(run, values[0].clone())).map(Into::into)
        });
    }
}

/// Waits until one of `files` is ready. Returns false when the timeout passes or a signal arrives first.
fn poll_files(files: &mut [PollFd<'_>], timeout: Duration) -> nix::Result<bool> {
    let timeout = PollTimeout::try_from(timeout).unwrap_or(PollTimeout::ZERO);
    match poll(files, timeout) {
        Err(Errno::EINTR) => Ok(false),
        polled => polled.map(|ready| ready > 0),
    }
}

#[cfg(test)]
use agencysh_test_setup as _;
