//! Runs Rhai scripts: the engine, imports, permissions and limits, and the values and errors of built-in functions.
//!
//! | Module | Contents |
//! |---|---|
//! | [`script`] | the engine with its limits, compilation, imports |
//! | [`link`] | lexical scope across modules |
//! | [`rewrite`] | the pass that adapts a syntax tree before it runs |
//! | [`source`] | the texts of scripts |
//! | [`library`], [`reference`](mod@reference) | what a crate offers to scripts; the documentation of that |
//! | [`language`], [`objects`] | the interface for a language that is translated into Rhai; its objects |
//! | [`prelude`] | names that most files of built-in functions use |
//! | [`argument`], [`options`], [`convert`], [`dispatch`] | arguments, options, JSON, the module of a namespace |
//! | `context`, `permissions`, `limits` | state, permissions and resource limits of a run |
//! | [`run_target`] | where a run acts: its target, and the current connection |
//! | [`error`], [`printing`], [`difference`] | errors, values and their differences as text |
//! | [`overrides`] | additions to Rhai's functions, and replacements for them |
//! | [`tree`], [`missing_key`] | read-only views of large JSON; the error of a key that a map or a tree lacks |
//! | [`handle`], `data_handle` | opaque values, such as servers; values that refer to shared data |
//!
//! Start with [`script`]. Each of the first four modules uses only those below it.
//!
//! The context of a run, its errors and its permissions refer to each other: the context holds
//! the permissions and the importer, a check of a permission returns an error, and an error takes its trace from the
//! context.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests prepare files"))]
#![allow(unreachable_pub, reason = "`#[export_module]` exports pub functions only")]

// The paths that `#[natives]` generates need this name.
extern crate self as agencysh_runtime;

/// Returns an `argument.invalid` error with a formatted message.
#[macro_export]
macro_rules! bail {
    ($($message:tt)+) => {
        return Err($crate::NativeError::bad_parameter(format!($($message)+)))
    };
}

/// Returns an `argument.invalid` error with a formatted message unless a condition holds.
#[macro_export]
macro_rules! ensure {
    ($condition:expr, $($message:tt)+) => {{
        let holds: bool = $condition;
        if !holds {
            $crate::bail!($($message)+);
        }
    }};
}

pub mod argument;
mod client_error;
mod cluster_error;
mod context;
pub mod convert;
mod data_handle;
pub mod decimals;
pub mod difference;
pub mod dispatch;
mod engine_error;
pub mod error;
pub mod failures;
pub mod handle;
mod json_parser;
pub mod json_path;
pub mod kinds;
pub mod language;
mod large_integer;
pub mod library;
mod limits;
pub mod link;
pub mod local_changes;
pub mod log;
mod map_shapes;
pub mod missing_key;
pub mod objects;
pub mod options;
pub mod overrides;
mod permissions;
pub mod prelude;
mod print;
pub mod printing;
pub mod random;
pub mod read_secrets;
pub mod reference;
pub mod rewrite;
pub mod run_target;
pub mod script;
mod script_error;
pub mod source;
pub mod tree;
pub mod tree_pattern;

use std::sync::{Arc, LazyLock};

use rhai::{Dynamic, Engine, Module, Shared};

use argument::type_with_article;

pub use agencysh_os::lock;
pub use agencysh_os::suggestion::{did_you_mean, nearest};
pub use agencysh_os::{causes, error_kinds, with_causes};
pub use agencysh_store::ErrorCode;
pub use cluster_error::{cluster_error, dump_error, source_error};
pub use context::{Invocation, NativeContext, NativeContextBuilder, OutputSink, stop_error};
pub use convert::{from_json, to_json};
pub use data_handle::{DataHandle, HandleContent, SharedData, into_plain, to_plain};
pub use engine_error::{EngineError, EngineErrorKind};
pub use error::{ErrorName, NativeError, NativeResult, call};
pub use json_parser::JsonParser;
pub use large_integer::LargeInteger;
pub use limits::{Limits, MAX_CALL_DEPTH, SCRIPT_STACK_BYTES};
pub use options::{CallOptions, check_keys};
pub use overrides::bounded_functions::{check_room, too_large};
pub use overrides::sorting::merge_sort;
pub use permissions::{
    Destination, FinalSymlink, Permission, PermissionError, Permissions, PermittedPath, TempDirectory, check_variable,
    resolve, resolve_no_follow, temp_directory,
};
pub use print::{MAX_PRINT_ARGUMENTS, register_print};
pub use printing::{compact, masked, pretty};

/// Result of a built-in function for the engine.
pub type EngineResult<T> = Result<T, Box<rhai::EvalAltResult>>;

/// Registers our additions to Rhai's standard package, the functions of the context's catalogue, and the context that
/// they get. `print` stays as it is; see [`register_print`].
pub fn register(engine: &mut Engine, context: Arc<NativeContext>) {
    static FUNCTIONS: LazyLock<Shared<Module>> = LazyLock::new(|| {
        let mut module = overrides::module();
        tree::register(&mut module);
        large_integer::register(&mut module);
        link::register_functions(&mut module);
        rewrite::node::register_function(&mut module);
        rewrite::temporaries::register_functions(&mut module);
        rewrite::write_backs::register_function(&mut module);
        module.into()
    });
    engine.register_global_module(Shared::clone(&FUNCTIONS));

    // An engine has only one such hook. A library that replaces it has to call `call_new_gateway` from its own.
    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_missing_function(|name, args, is_method, mut context| {
        link::call_new_gateway(name, args, is_method, &mut context)
    });

    context.catalogue.register_functions(engine);
    engine.set_default_tag(Dynamic::from(context));
}
