//! The built-in functions: they convert arguments, call the crates below this one, and convert the result.
//!
//! | Module | Namespaces |
//! |---|---|
//! | [`handle`] | none: what all handles share, such as servers and replicated logs |
//! | [`task`] | `task` |
//! | [`testing`] | `assert`, `test` |
//! | [`agency`] | `agency`, `model` |
//! | [`cluster`] | `cluster`, `server`, `shard`, `arango`, `writer`, `dump` |
//! | [`system`] | arangosh's `SYS_*` functions: `fs`, `http`, `net`, `process`, `env`, `term`, `log`, |
//! | | `time`, `wait`, `random`, `crypto`, `jwt` |
//! | `data` | `json`, `vpack`, `regex`, `cell` |
//! | [`errors`] | `errors`; also the report of an uncaught error |
//! | [`reference`](mod@reference) | none: arangosh's names, and the permissions that functions need |
//!
//! Each uses only those below it, and the single files beside them, which use no other module.
//!
//! In these, each namespace is a file or directory with a module `#[natives("…")]`, listed in [`LIBRARY`]. Functions
//! reach the [`NativeContext`] of their run through the engine's tag, so that several hosts in a process are
//! independent.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests prepare files"))]
#![allow(unreachable_pub, reason = "`#[export_module]` exports pub functions only")]

pub mod activity;
mod advice;
pub mod agency;
pub mod cluster;
pub mod connection_settings;
mod data;
pub mod errors;
pub mod handle;
mod handle_trait;
pub mod kinds;
pub mod reference;
pub mod system;
pub mod task;
mod test_registry;
pub mod testing;

use system::env::EnvironmentVariables;
use system::fs::{io_error, with_errno};

pub use advice::{AdvisedOptions, advice_target, dump_advice_target, input_word};
pub use agency::model::Model;
pub use agency::model::apply::refusal_error;
pub use agency::model::source::{TargetOption, is_dump_name, open_source};
pub use agencysh_runtime::printing::{escape_control_characters, escape_within_lines};
pub use agencysh_runtime::tree::{of_tree, open_tree};
pub use agencysh_runtime::{
    CallOptions, DataHandle, ErrorCode, ErrorName, FinalSymlink, Invocation, LargeInteger, NativeContext,
    NativeContextBuilder, NativeError, NativeResult, OutputSink, Permission, PermissionError, Permissions, call,
    causes, check_variable, cluster_error, compact, dump_error, from_json, into_plain, pretty, source_error, to_json,
    to_plain, with_causes,
};
pub use cluster::dump::note_gaps;
pub use data::json::to_yaml;
pub use data::table::table;
pub use errors::FailureNotes;
pub use reference::required_permissions::{RequiredPermissions, required_permissions};
pub use system::process::{ChildShell, EndedScripts, ParentTarget, ScriptOwner, end_scripts, inherit_processes};
pub use system::term::next_line;
pub use system::wait::within_timeout;
pub use testing::kill_children;

use std::any::TypeId;
use std::sync::LazyLock;

use agencysh_runtime::dispatch::{add_function, build_module};
use agencysh_runtime::library::{Library, NativeFunctions};
use rhai::{Dynamic, Engine, FLOAT, FuncRegistration, INT, Module, Shared};

/// The built-in functions that every host has. The files of one namespace follow each other.
pub static LIBRARY: Library = Library {
    functions: &[
        agency::natives::FUNCTIONS,
        agency::invariant::natives::FUNCTIONS,
        agency::reading::natives::FUNCTIONS,
        agency::watching::natives::FUNCTIONS,
        agency::writing::natives::FUNCTIONS,
        cluster::dump::natives::FUNCTIONS,
        cluster::dump::create::natives::FUNCTIONS,
        agency::model::apply::natives::FUNCTIONS,
        agency::model::queries::natives::FUNCTIONS,
        agency::model::read::natives::FUNCTIONS,
        agency::model::source::natives::FUNCTIONS,
        cluster::natives::FUNCTIONS,
        cluster::log_search::natives::FUNCTIONS,
        cluster::methods::agent_settings::natives::FUNCTIONS,
        cluster::methods::faults::natives::FUNCTIONS,
        cluster::methods::lifecycle::natives::FUNCTIONS,
        cluster::methods::lookup::natives::FUNCTIONS,
        cluster::tools::natives::FUNCTIONS,
        cluster::arango::connections::natives::FUNCTIONS,
        cluster::arango::origin::natives::FUNCTIONS,
        cluster::arango::requests::natives::FUNCTIONS,
        cluster::arango::verbs::natives::FUNCTIONS,
        cluster::server::natives::FUNCTIONS,
        cluster::metrics::natives::FUNCTIONS,
        cluster::shard::natives::FUNCTIONS,
        cluster::writer::natives::FUNCTIONS,
        data::cell::natives::FUNCTIONS,
        data::json::natives::FUNCTIONS,
        system::fs::json_files::natives::FUNCTIONS,
        data::regex::natives::FUNCTIONS,
        data::vpack::natives::FUNCTIONS,
        errors::natives::FUNCTIONS,
        system::crypto::natives::FUNCTIONS,
        system::command_line::natives::FUNCTIONS,
        system::env::natives::FUNCTIONS,
        system::fs::archives::pack::natives::FUNCTIONS,
        system::fs::archives::unpack::natives::FUNCTIONS,
        system::fs::copy_move::natives::FUNCTIONS,
        system::fs::metadata::natives::FUNCTIONS,
        system::fs::paths::natives::FUNCTIONS,
        system::fs::reading::natives::FUNCTIONS,
        system::fs::records::natives::FUNCTIONS,
        system::fs::temporary::natives::FUNCTIONS,
        system::fs::writing::natives::FUNCTIONS,
        system::http::natives::FUNCTIONS,
        system::jwt::natives::FUNCTIONS,
        system::log::natives::FUNCTIONS,
        system::net::natives::FUNCTIONS,
        system::process::natives::FUNCTIONS,
        system::process::argv::natives::FUNCTIONS,
        system::process::pipes::natives::FUNCTIONS,
        system::process::signals::natives::FUNCTIONS,
        system::process::start::natives::FUNCTIONS,
        system::random::natives::FUNCTIONS,
        system::term::natives::FUNCTIONS,
        system::time::natives::FUNCTIONS,
        system::wait::natives::FUNCTIONS,
        task::natives::FUNCTIONS,
        testing::assertions::functions::natives::FUNCTIONS,
        testing::test::natives::FUNCTIONS,
    ],
    summaries: &[
        ("agency", "The agency: reads, writes, transactions and waits."),
        ("arango", "Requests to the current server, such as a coordinator."),
        ("assert", "Assertions for tests, besides `assert(condition, message?)`."),
        (
            "cell",
            "State that the functions of a module, or hooks and tests, share.",
        ),
        (
            "cluster",
            "The cluster: its servers, shards and faults. Also starts clusters.",
        ),
        ("crypto", "Hashes, signatures and encodings."),
        ("dump", "Creates and reads dumps of an agency."),
        ("env", "Environment variables, and the arguments of the script."),
        ("errors", "Error maps and ArangoDB's error numbers."),
        ("fs", "Files, directories, paths and archives."),
        ("http", "HTTP requests to any server."),
        ("json", "Parses and writes JSON, and finds values by path."),
        ("jwt", "Signs and verifies JSON Web Tokens."),
        ("log", "Log messages by topic and level."),
        ("model", "The typed view of a cluster."),
        ("net", "Free ports, connection tests and IP addresses."),
        ("process", "Starts, watches and signals other programs."),
        ("random", "Random numbers, strings and choices."),
        ("regex", "Searches and replaces with regular expressions."),
        ("server", "The methods of one server of a cluster."),
        ("shard", "The methods of a shard."),
        ("task", "Runs closures concurrently, so that clients can race."),
        ("term", "Formatted output, colours and terminal input."),
        ("test", "Functions for the running test."),
        ("time", "Clocks, timestamps, pauses and deadlines."),
        ("vpack", "Converts values to and from VelocyPack."),
        ("wait", "Waits for any condition, and retries with backoff."),
        ("writer", "Writes documents in the background, during a fault."),
    ],
    short_forms: &["agency", "cluster"],
    build_namespace,
    register_globals,
    ..Library::EMPTY
};

fn build_namespace(name: &'static str, functions: &'static [NativeFunctions]) -> Module {
    let mut module = build_module(name, functions);
    if name == "errors" {
        errors::define_constants(&mut module);
    }
    module
}

fn register_globals(engine: &mut Engine) {
    static GLOBALS: LazyLock<Shared<Module>> = LazyLock::new(|| {
        let mut module = Module::new();
        replace_sleep(&mut module);
        testing::assertions::register_assert(&mut module);
        handle::register(&mut module);
        data::cell::register(&mut module);
        module.into()
    });
    engine.register_global_module(Shared::clone(&GLOBALS));
}

/// Replaces Rhai's `sleep`, which ignores deadlines.
fn replace_sleep(module: &mut Module) {
    // Rhai has an overload for each number type, and only an overload for the exact type overrides it.
    for seconds in [TypeId::of::<Dynamic>(), TypeId::of::<INT>(), TypeId::of::<FLOAT>()] {
        add_function(module, FuncRegistration::new("sleep"), [seconds], |ctx, values| {
            call(&ctx, "sleep", |run| {
                system::time::natives::sleep(run, values[0].clone())
            })
            .map(Into::into)
        });
    }
}

#[cfg(test)]
use agencysh_test_setup as _;
