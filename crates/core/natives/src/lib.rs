//! The built-in functions: they convert arguments, call the library, and convert the result.
//!
//! Each namespace is a file or directory with a module `#[natives("…")]`, listed in [`NAMESPACES`]. Functions reach the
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
#[cfg(feature = "doctor")]
pub mod doctor;
mod dump;
pub mod env;
mod error_conversion;
mod errors;
mod example;
pub mod explain;
pub mod file_kind;
pub mod fs;
pub mod handle;
mod http;
#[cfg_attr(not(feature = "javascript"), path = "js_disabled.rs")]
pub mod js;
mod json;
mod json_parsing;
mod jwt;
pub mod language_reference;
pub mod log;
mod model;
mod native_doc;
mod net;
mod process;
mod program_arguments;
mod random;
pub mod reference;
mod regex;
mod required_permissions;
mod response;
mod signature;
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
pub use model::{TargetOption, is_dump_name, open_source, refusal_error};
pub use process::{ChildShell, EndedScripts, ParentTarget, ScriptOwner, end_scripts, kill_children};
pub use required_permissions::{RequiredPermissions, required_permissions};
pub use table::table;
pub use term::next_line;

use std::any::TypeId;
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::Duration;

use agencysh_runtime::options::{self, Declarations};
use nix::errno::Errno;
use nix::poll::{PollFd, PollTimeout, poll};
use rhai::plugin::ModuleManifest;
use rhai::{Dynamic, Engine, FLOAT, FuncRegistration, INT, ImmutableString, Module, NativeCallContext, Shared};

use agencysh_runtime::EngineResult;
use agencysh_runtime::dispatch::{add_function, build_module};
use agencysh_runtime::printing::format_printed;
use agencysh_runtime::script::resolver::BuiltInModules;
use agencysh_runtime::source::stdlib;

/// Returns the options of a built-in function or of one in the standard library, given by its full name.
pub(crate) fn declared_options(function: &str) -> Declarations {
    options::declared(function, OPTIONS)
}

const _: () = options::check_references(OPTIONS);
// A built-in function must not take its options from a comment in the standard library, which is the first table.
const _: () = options::check_references(OPTIONS.split_at(1).1);

/// Defines `NAMESPACES`, `OPTIONS` and `DISABLED` from one list, so that they cannot disagree.
///
/// A line `"name": a, b::c;` puts the functions of `a::natives` and `b::c::natives` into the namespace `name`. With
/// `if "feature" =>` before it, the line applies only to builds with that Cargo feature.
macro_rules! namespaces {
    (
        $($namespace:literal: $($($module:ident)::+),+;)+
        $(if $feature:literal => $optional:literal: $($($part:ident)::+),+;)+
    ) => {
        /// Functions and constants by namespace. A namespace in several files has several entries.
        pub static NAMESPACES: &[(&str, &ModuleManifest)] = &[
            $($(($namespace, &$($module)::+::natives::RHAI_MANIFEST),)+)+
            $($(#[cfg(feature = $feature)] ($optional, &$($part)::+::natives::RHAI_MANIFEST),)+)+
        ];

        /// The functions that have options, by file.
        const OPTIONS: options::Tables = &[
            stdlib::OPTIONS,
            $($($($module)::+::natives::OPTIONS,)+)+
            $($(#[cfg(feature = $feature)] $($part)::+::natives::OPTIONS,)+)+
        ];

        /// The namespaces that this build lacks, with their features.
        const DISABLED: &[(&str, &str)] = &[$(#[cfg(not(feature = $feature))] ($optional, $feature),)+];
    };
}

namespaces! {
    "agency": agency, agency::reading, agency::watching, agency::writing;
    "arango": arango::api, arango::connections, arango::requests;
    "assert": assertions::functions;
    "cell": cell;
    "cluster": cluster, cluster::methods, cluster::tools;
    "crypto": crypto;
    "dump": dump, dump::create;
    "env": command_line, env;
    "errors": errors;
    "fs": fs::archives::pack, fs::archives::unpack, fs::copy_move, fs::metadata, fs::paths,
        fs::reading, fs::records, fs::temporary, fs::writing;
    "http": http;
    "json": json;
    "jwt": jwt;
    "log": log;
    "model": model;
    "net": net;
    "process": process, process::argv, process::pipes, process::signals, process::start;
    "random": random;
    "regex": regex;
    "server": cluster::server;
    "shard": cluster::shard;
    "term": term;
    "test": test;
    "time": time;
    "vpack": vpack;
    "wait": wait;
    "writer": writer;

    if "doctor" => "doctor": doctor;
    if "javascript" => "js":
        js::assertions, js::operators::bitwise, js::builtins::buffer, js::builtins, js::objects::class,
        js::output::console, js::objects::constructors, js::builtins::date, js::error, js::functions::function,
        js::functions::generator, js::loader::globals, js::builtins::json, js::lodash::aggregation,
        js::lodash::arrays, js::lodash::iteration, js::lodash::objects, js::lodash::random, js::lodash::slices,
        js::builtins::math, js::objects::members, js::loader::modules, js::values::null, js::values::number,
        js::operators, js::values::predicates, js::text::strings;
}

/// Returns the message for the use of a namespace that this build lacks.
pub fn missing_feature(namespace: &str) -> Option<String> {
    let (_, feature) = DISABLED.iter().find(|(name, _)| *name == namespace)?;
    Some(format!(
        "agencysh was built without the module '{namespace}'; enable its Cargo feature `{feature}`"
    ))
}

/// Registers all built-in functions on `engine`, and binds them and the output of `print` to `context`.
pub fn register(engine: &mut Engine, context: Arc<NativeContext>) {
    static PRINT: LazyLock<Shared<Module>> = LazyLock::new(|| print_module().into());
    engine.register_global_module(Shared::clone(&PRINT));

    let output = Arc::clone(&context);
    engine.on_print(move |line| output.write(&format!("{line}\n")));
    register_functions(engine, context);
}

/// As [`register`], but leaves `print` as it is.
pub fn register_functions(engine: &mut Engine, context: Arc<NativeContext>) {
    static GLOBALS: LazyLock<Shared<Module>> = LazyLock::new(|| {
        let mut module = Module::new();
        replace_sleep(&mut module);
        assertions::register_assert(&mut module);
        handle::register(&mut module);
        cell::refuse_comparisons(&mut module);
        module.into()
    });
    engine.register_global_module(Shared::clone(&GLOBALS));

    context.extension::<BuiltInModules>().0.get_or_init(modules);
    agencysh_runtime::register(engine, Arc::clone(&context));
    js::register_in(engine, &context);

    for (name, module) in modules() {
        engine.register_static_module(name, Shared::clone(module));
    }
}

/// Returns the namespaces as modules, created once for all engines of the process.
fn modules() -> &'static [(&'static str, Shared<Module>)] {
    static MODULES: OnceLock<Vec<(&str, Shared<Module>)>> = OnceLock::new();
    MODULES.get_or_init(|| {
        let namespaces = NAMESPACES.chunk_by(|(left, _), (right, _)| left == right);
        namespaces.filter_map(namespace_module).collect()
    })
}

/// Builds the module of a namespace from its entries in [`NAMESPACES`].
fn namespace_module(parts: &[(&'static str, &'static ModuleManifest)]) -> Option<(&'static str, Shared<Module>)> {
    let (name, _) = *parts.first()?;
    let manifests = parts.iter().map(|(_, manifest)| *manifest);

    let module = match name {
        #[cfg(feature = "javascript")]
        "js" => js::module(manifests),
        "errors" => {
            let mut module = build_module(name, manifests);
            errors::define_constants(&mut module);
            module.build_index();
            module
        }
        _ => build_module(name, manifests),
    };
    Some((name, module.into()))
}

/// Maximum number of arguments of `print`.
pub const MAX_PRINT_ARGUMENTS: usize = 8;

/// Replaces Rhai's `sleep`, which ignores deadlines.
fn replace_sleep(module: &mut Module) {
    let any = TypeId::of::<Dynamic>();
    // Rhai has an overload for each number type, and only an overload for the exact type overrides it.
    for seconds in [any, TypeId::of::<INT>(), TypeId::of::<FLOAT>()] {
        add_global(module, "sleep", &[seconds], |ctx, values| {
            call(ctx, "sleep", |run| time::natives::sleep(run, values[0].clone()))
        });
    }
}

/// Returns `print` as arangosh has it: with several arguments, and with JSON for arrays and maps.
fn print_module() -> Module {
    let any = TypeId::of::<Dynamic>();
    let overloaded = [
        // Rhai has its own overloads for these types, and only an overload for the exact type overrides one.
        TypeId::of::<()>(),
        TypeId::of::<bool>(),
        TypeId::of::<char>(),
        TypeId::of::<INT>(),
        TypeId::of::<FLOAT>(),
        TypeId::of::<ImmutableString>(),
        TypeId::of::<rhai::Array>(),
        TypeId::of::<rhai::Blob>(),
        TypeId::of::<rhai::Map>(),
        TypeId::of::<rhai::FnPtr>(),
    ];
    let signatures = overloaded
        .into_iter()
        .map(|type_id| vec![type_id])
        .chain((0..=MAX_PRINT_ARGUMENTS).map(|arity| vec![any; arity]));

    let mut module = Module::new();
    for types in signatures {
        add_global(&mut module, "print", &types, |ctx, values| {
            call(ctx, "print", |run| {
                Ok(ImmutableString::from(format_printed(run, values)?))
            })
        });
    }
    module
}

/// Adds a function that scripts call without a namespace.
fn add_global<T: Into<Dynamic> + 'static>(
    module: &mut Module,
    name: &str,
    types: &[TypeId],
    function: fn(&NativeCallContext, &mut [&mut Dynamic]) -> EngineResult<T>,
) {
    add_function(module, FuncRegistration::new(name), types, move |ctx, values| {
        function(&ctx, values).map(Into::into)
    });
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
