//! `js`: JavaScript's values and functions, for translated scripts.
//!
//! All variables that hold a JavaScript object or array share it: `JsObject` is a reference.
//!
//! A function's result depends on its arguments only, and Rhai's own types keep their operators and functions.
//!
//! * `language`, `rules`, [`loader`]: the rules for syntax trees and the loader that this crate gives the runtime
//! * `stack`: the frames of `error.stack`
//! * `builtins`, `prototypes`, `native`: functions and methods, by their JavaScript names and as values
//! * `null`: `()` is `undefined`, and `null` is a value of its own
//! * `object`, `ordered_map`, `object_registry`: objects, their properties, and the release of reference cycles
//! * `convert`, `coercion`, `equality`, `deep`, `number`, `characters`: conversions, comparisons, copies
//! * `properties`, `methods`: what Rhai calls for `object.name` and `value.name(…)`
//! * `rhai_collections`: the operators and functions of Rhai's arrays and maps, for lists and objects
//! * `private_members`: `object.#name`
//! * `function_object`, `function_members`: the source and properties of functions
//! * `array_methods`, `string_methods`, `regex_methods`, `entries`, `date`, `locale`: methods of JavaScript's types
//! * `collection`, `iteratee`, `path`: what array methods and `lodash` have in common
//! * `regex`, `regex_worker`: compiled patterns, and searches that respect the deadline
//! * `append`: `+=` that extends a string in place
//! * `replacement`: changes to built-in objects and modules that translated code would not see
//! * `gaps`: what arangosh has and we lack
//! * `iteration`, `generator`: values that produce their elements one at a time
//! * `inspection`, `printing`: an object as the REPL sees it, and as `print` shows it
//! * `inheritance`: the prototype of a value
//! * `array_like`: the methods of arrays for other values with a `length`
//! * `date_parser`: the forms of text that are dates
//! * `recursion`: keeps deep values and calls from overflowing the stack
//! * all other modules: functions of the namespace
//!
//! Start with `object`. The modules call each other as JavaScript's operations do: a conversion calls `toString`, which
//! is a property, which may be a getter, which is a function, which converts its arguments.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests prepare files"))]
#![allow(unreachable_pub, reason = "`#[export_module]` exports pub functions only")]

mod append;
mod array_like;
mod array_methods;
pub mod assertions;
pub mod bitwise;
pub mod buffer;
pub mod builtins;
mod characters;
pub mod class;
mod coercion;
mod collection;
pub mod console;
pub mod constructors;
mod convert;
pub mod date;
mod date_parser;
mod deep;
mod entries;
mod equality;
pub mod error;
pub mod function;
mod function_members;
mod function_object;
pub mod gaps;
pub mod generator;
pub mod globals;
mod inheritance;
pub mod inspection;
mod iteratee;
mod iteration;
pub mod json;
mod language;
pub mod loader;
mod locale;
pub mod lodash;
pub mod math;
pub mod members;
mod methods;
pub mod modules;
mod native;
pub mod null;
pub mod number;
mod object;
mod object_registry;
pub mod operators;
mod ordered_map;
mod path;
pub mod predicates;
mod printing;
pub mod private_members;
mod properties;
mod prototypes;
mod recursion;
mod regex;
mod regex_methods;
mod regex_worker;
mod replacement;
mod rhai_collections;
mod rules;
mod stack;
mod string_methods;
pub mod strings;

#[cfg(test)]
mod tests;

use std::any::TypeId;
use std::sync::Arc;

use agencysh_runtime::{EngineResult, ErrorName, NativeContext, NativeError, dispatch};
use rhai::plugin::ModuleManifest;
use rhai::{Dynamic, Engine, FuncRegistration, Module, NativeCallContext as Call};

pub use builtins::{Builtin, builtin, lodash_name};
pub use error::{exact_form, thrown_to_error_map, type_error_message};
pub use function_object::is_constructor_name;
pub use iteration::ITERATOR_KEY;
pub use language::is_javascript;
pub use loader::{read_required, translate_entry, translate_script};
pub use modules::member_name;
use native::Native;
pub use native::bind;
use object::JsObject;
pub use object_registry::ObjectRegistry;
pub use prototypes::is_missing_method;

/// Maximum length of arrays that are created at once.
const MAX_ARRAY_LENGTH: usize = 1 << 26;

/// A function of `js`, which takes its arguments as they are.
pub type BoundFunction = Box<dyn Fn(&Call, Vec<Dynamic>) -> EngineResult<Dynamic> + Send + Sync>;

/// Finds the function of `js` that has this name and takes this number of arguments.
pub type FunctionLookup = fn(&str, usize) -> Option<BoundFunction>;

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
pub fn module(manifests: impl Iterator<Item = &'static ModuleManifest>) -> Module {
    let mut module = Module::new();
    module.set_id("js");
    module.set_var("NULL", null::null());
    for entry in manifests.flat_map(ModuleManifest::functions) {
        Native::new(entry).register(&mut module);
    }
    module.build_index();
    module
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
pub fn register(engine: &mut Engine, context: &NativeContext, find_function: FunctionLookup) {
    if let Some(linker) = context.linker() {
        linker.set_language(Box::new(language::JavaScript(rules::Rules::new(find_function))));
    }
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
    let (size, limit, kind) = match object.array_len() {
        Some(length) => (length, limits.array_size, "a list"),
        None => (
            object.with(|content| content.properties.len()),
            limits.map_size,
            "an object",
        ),
    };
    check_limit(ctx, kind, size, limit)
}

/// Fails if a size is above a limit of the run. `kind` names the value, such as "a list".
fn check_limit(ctx: &Call, kind: &str, size: usize, limit: Option<usize>) -> Result<()> {
    let Some(limit) = limit.filter(|limit| size > *limit) else {
        return Ok(());
    };

    let message = format!("{kind} would be larger than the limit of {limit}");
    let problem = NativeError::without_number("limit.size", ErrorName::Error, message);
    Err(problem.into_engine_error(ctx.call_position()))
}
