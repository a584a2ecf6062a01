//! `js`: JavaScript's values and functions, for translated scripts.
//!
//! All variables that hold a JavaScript object or array share it: `JsObject` is a reference.
//!
//! A function's result depends on its arguments only, and Rhai's own types keep their operators and functions.
//!
//! * `values`, `objects`, `functions`, `operators` and `error` implement the language.
//! * `collections`, `text` and `builtins` implement its standard library.
//! * `lodash`, `assertions` and `output` implement what arangosh adds: lodash, jsunity's assertions and `print`.
//! * The directory `arangosh`, beside `src`, has arangosh's modules, which are written in Rhai.
//! * `language` connects the crate to the runtime. It provides `rules` for syntax trees and a [`loader`] for files.
//! * `recursion` keeps deep values and calls from overflowing the stack.
//!
//! Start with `objects::object`. The modules call each other as JavaScript's operations do: a conversion calls
//! `toString`, which is a property, which may be a getter, which is a function, which converts its arguments.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests prepare files"))]
#![allow(unreachable_pub, reason = "`#[export_module]` exports pub functions only")]

pub mod assertions;
pub mod builtins;
mod collections;
pub mod error;
pub mod functions;
pub mod kinds;
mod language;
pub mod loader;
pub mod lodash;
pub mod objects;
pub mod operators;
pub mod output;
mod recursion;
mod rules;
pub mod text;
pub mod values;

#[cfg(test)]
mod tests;

use std::any::TypeId;
use std::collections::HashMap;
use std::sync::{Arc, LazyLock};

use agencysh_runtime::library::{Library, NativeFunctions, rhai_modules};
use agencysh_runtime::{EngineResult, ErrorName, NativeContext, NativeError, dispatch};
use rhai::plugin::FnManifestEntry;
use rhai::{Dynamic, Engine, FuncRegistration, Module, NativeCallContext as Call};

pub use builtins::{Builtin, builtin, lodash_name};
pub use collections::iteration::ITERATOR_KEY;
pub use functions::function_object::is_constructor_name;
use functions::native::Native;
pub use loader::modules::member_name;
use objects::object::JsObject;
pub use objects::prototypes::is_missing_method;
use objects::{methods, properties};
use values::null;

/// The namespace `js`, arangosh's modules, and JavaScript as a language.
pub static LIBRARY: Library = Library {
    functions: &[
        assertions::natives::FUNCTIONS,
        operators::bitwise::natives::FUNCTIONS,
        builtins::buffer::natives::FUNCTIONS,
        builtins::natives::FUNCTIONS,
        objects::class::natives::FUNCTIONS,
        output::console::natives::FUNCTIONS,
        objects::constructors::natives::FUNCTIONS,
        builtins::date::natives::FUNCTIONS,
        builtins::environment::natives::FUNCTIONS,
        error::natives::FUNCTIONS,
        functions::function::natives::FUNCTIONS,
        functions::generator::natives::FUNCTIONS,
        loader::globals::natives::FUNCTIONS,
        builtins::json::natives::FUNCTIONS,
        lodash::aggregation::natives::FUNCTIONS,
        lodash::arrays::natives::FUNCTIONS,
        lodash::iteration::natives::FUNCTIONS,
        lodash::objects::natives::FUNCTIONS,
        lodash::random::natives::FUNCTIONS,
        lodash::slices::natives::FUNCTIONS,
        builtins::math::natives::FUNCTIONS,
        objects::members::natives::FUNCTIONS,
        loader::modules::natives::FUNCTIONS,
        values::null::natives::FUNCTIONS,
        values::number::natives::FUNCTIONS,
        operators::natives::FUNCTIONS,
        values::predicates::natives::FUNCTIONS,
        text::strings::natives::FUNCTIONS,
    ],
    summaries: &[(
        "js",
        "JavaScript's values, operators and library, for translated scripts.",
    )],
    modules: rhai_modules!("."),
    internal: &["arangosh/js_unity", "arangosh/support"],
    build_namespace,
    register_globals,
    language: Some(&language::JavaScript),
    ..Library::EMPTY
};

/// Maximum length of arrays that are created at once.
const MAX_ARRAY_LENGTH: usize = 1 << 26;

/// A function of `js`, which takes its arguments as they are.
type BoundFunction = Box<dyn Fn(&Call, Vec<Dynamic>) -> EngineResult<Dynamic> + Send + Sync>;

/// A parameter for all remaining arguments.
#[derive(Clone)]
pub struct Rest(Vec<Dynamic>);

/// A parameter that can be omitted.
type Optional = Option<Dynamic>;

/// A result whose error a script can catch.
type Result<T = Dynamic> = EngineResult<T>;

/// The result of a method; `None` if there is none of this name.
type MethodResult = Result<Option<Dynamic>>;

/// Builds the module of the namespace. Its functions take values of any type.
fn build_namespace(name: &'static str, functions: &'static [NativeFunctions]) -> Module {
    let mut module = Module::new();
    module.set_id(name);
    module.set_var("NULL", null::null());
    for entry in functions.iter().flat_map(|file| file.manifest.functions()) {
        Native::new(entry).register(&mut module);
    }
    module.build_index();
    module
}

/// Finds the function `js::name`.
fn function_named(name: &str) -> Option<&'static FnManifestEntry> {
    static FUNCTIONS: LazyLock<HashMap<&str, &FnManifestEntry>> = LazyLock::new(|| {
        let functions = LIBRARY.functions.iter().flat_map(|file| file.manifest.functions());
        functions.map(|function| (function.name(), function)).collect()
    });
    FUNCTIONS.get(name).copied()
}

/// Adds a function that takes its arguments by value, so no variable is locked while it calls back into the script.
fn add_function(
    module: &mut Module,
    registration: FuncRegistration,
    types: &[TypeId],
    function: impl Fn(Call, Vec<Dynamic>) -> Result + Send + Sync + 'static,
) {
    dispatch::add_function(module, registration, types, move |ctx, args| {
        function(ctx, args.iter().map(|argument| argument.flatten_clone()).collect())
    });
}

/// Lets `engine` use objects and call JavaScript's methods.
///
/// It sets the engine's callback for missing functions, which finds the methods that scripts give to their objects.
fn register_globals(engine: &mut Engine) {
    properties::register(engine);
    methods::register(engine);
}

/// The argument at `index`; `()` if it is missing.
fn arg(args: &[Dynamic], index: usize) -> &Dynamic {
    static UNDEFINED: Dynamic = Dynamic::UNIT;
    args.get(index).unwrap_or(&UNDEFINED)
}

/// The context of the run that a call belongs to.
fn run_of(ctx: &Call) -> Result<Arc<NativeContext>> {
    NativeContext::of(ctx).map_err(|problem| problem.into_engine_error(ctx.call_position()))
}

/// Fails if an array or object has become larger than the limits of the run.
fn check_size(ctx: &Call, object: &JsObject) -> Result<()> {
    let limits = &run_of(ctx)?.limits;
    if let Some(length) = object.array_len() {
        return check_limit(ctx, "a list", length, limits.array_size);
    }

    let size = object.with(|content| content.properties.len());
    check_limit(ctx, "an object", size, limits.map_size)
}

/// Fails if a size is above a limit of the run. `kind` names the value, such as "a list".
fn check_limit(ctx: &Call, kind: &str, size: usize, limit: Option<usize>) -> Result<()> {
    let Some(limit) = limit.filter(|limit| size > *limit) else {
        return Ok(());
    };

    let message = format!("{kind} would be larger than the limit of {limit}");
    let problem = NativeError::without_number(kinds::LIMIT_SIZE, ErrorName::Error, message);
    Err(problem.into_engine_error(ctx.call_position()))
}
