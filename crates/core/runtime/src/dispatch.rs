//! Builds the module of a namespace, with argument conversion and type errors.
//!
//! Rhai reports "function not found" for a wrong argument type. Each name and arity therefore gets a fallback overload
//! for any types: it fills in omitted parameters of type `Option<T>`, accepts floats without fraction as integers, and
//! otherwise raises `argument.type` with position and expected type.
//!
//! For example, `f(path: ImmutableString, count: Option<INT>)` gets fallbacks for one and for two arguments. A function
//! without optional or `Dynamic` parameters is also registered with its exact types. Rhai prefers that overload, the
//! *fast path*, so a call with the right types skips all conversion.

use std::any::TypeId;

use rhai::plugin::FnManifestEntry;
use rhai::{FnNamespace, FuncRegistration, Module, RhaiFunc, Shared, Variant};

use super::argument::{as_integer, type_id_with_article, type_with_article};
use super::error::NativeError;
use super::tree::open_tree;
use super::{DataHandle, into_plain};
use crate::library::NativeFunctions;
use crate::prelude::*;

/// A parameter of any type. Unlike `Dynamic`, it does not turn a `js` object into a map, which would sort its members.
#[derive(Debug, Clone)]
pub struct Ordered(pub Dynamic);

/// Converts an argument, if given, to `Option<T>`.
type ToOption = fn(Option<Dynamic>) -> Dynamic;

/// Returns `T` and the conversion for the type `Option<T>` of an optional parameter.
fn optional_type(id: TypeId) -> Option<(TypeId, ToOption)> {
    fn if_option_of<T: Variant + Clone>(id: TypeId) -> Option<(TypeId, ToOption)> {
        if id != TypeId::of::<Option<T>>() {
            return None;
        }
        let convert: ToOption = |value| Dynamic::from(value.map(Dynamic::cast::<T>));
        Some((TypeId::of::<T>(), convert))
    }

    if_option_of::<Array>(id)
        .or_else(|| if_option_of::<Dynamic>(id))
        .or_else(|| if_option_of::<ImmutableString>(id))
        .or_else(|| if_option_of::<INT>(id))
        .or_else(|| if_option_of::<Map>(id))
        .or_else(|| if_option_of::<bool>(id))
}

/// Returns the numbers of arguments that a built-in function takes as a method of the type `receiver`, if it is one.
pub fn method_arities(native: &FnManifestEntry, receiver: TypeId) -> Vec<usize> {
    let mut arities = Vec::new();
    native.with_param_types(&mut |types| {
        if is_method(native) && types.first() == Some(&receiver) {
            // The receiver is not an argument, so the highest arity is one less than the number of parameters.
            let required = types[1..].iter().filter(|id| optional_type(**id).is_none());
            arities.extend(required.count()..types.len());
        }
    });
    arities
}

/// Builds the module of a namespace, without doc comments and without its index.
pub fn build_module(namespace: &'static str, functions: &'static [NativeFunctions]) -> Module {
    let mut module = Module::new();
    module.set_id(namespace);
    for NativeFunctions { manifest, .. } in functions {
        manifest.init_eager(&mut module);
        for native in manifest.functions() {
            native.with_param_types(&mut |types| add_overloads(&mut module, namespace, native, types));
        }
    }
    module
}

/// Builds the module of a namespace whose methods have [short forms](crate::library::Library::short_forms), without its
/// index. The methods themselves are left to [`add_methods`], so that a name in the namespace has only one meaning.
///
/// A short form is an overload without the receiver. Unlike a method, it is not global: that would make `"X".get()` a
/// call of `agency::get("X")`.
pub(crate) fn build_module_with_short_forms(namespace: &'static str, functions: &'static [NativeFunctions]) -> Module {
    let mut module = Module::new();
    module.set_id(namespace);
    let current = natives_of(functions).find(|native| native.name() == "current");

    for native in natives_of(functions) {
        native.with_param_types(&mut |types| match current {
            Some(current) if is_method(native) => {
                for fallback in fallbacks(namespace, native, types) {
                    fallback.register_short_form(&mut module, current);
                }
            }
            _ => add_overloads(&mut module, namespace, native, types),
        });
    }
    module
}

/// Adds the methods of a namespace to a global module.
pub(crate) fn add_methods(module: &mut Module, namespace: &'static str, functions: &'static [NativeFunctions]) {
    for method in natives_of(functions).filter(|native| is_method(native)) {
        method.with_param_types(&mut |types| add_overloads(module, namespace, method, types));
    }
}

fn natives_of(functions: &'static [NativeFunctions]) -> impl Iterator<Item = &'static FnManifestEntry> {
    functions.iter().flat_map(|functions| functions.manifest.functions())
}

/// Returns whether a function is called as a method of its first parameter.
fn is_method(native: &FnManifestEntry) -> bool {
    native.namespace() == FnNamespace::Global
}

/// Adds a function with the parameters `types`: a fallback for each number of arguments, and the fast path.
fn add_overloads(module: &mut Module, namespace: &'static str, native: &'static FnManifestEntry, types: &[TypeId]) {
    let has_optional = types.last().is_some_and(|id| optional_type(*id).is_some());
    if !has_optional && !types.contains(&TypeId::of::<Dynamic>()) {
        // This is the fast path. All other calls take the fallback.
        let func = RhaiFunc::StaticPlugin { func: native.func() };
        registration(native).set_into_module_raw(module, types, func);
    }

    for fallback in fallbacks(namespace, native, types) {
        fallback.register(module);
    }
}

/// Returns the fallback for each number of arguments that a function with the parameters `types` takes.
fn fallbacks(
    namespace: &'static str,
    native: &'static FnManifestEntry,
    types: &[TypeId],
) -> impl Iterator<Item = Fallback> {
    let optional: Vec<_> = types.iter().filter_map(|id| optional_type(*id)).collect();
    let required = types.len() - optional.len();

    // Optional parameters come last, so a call supplies the first `count` of them.
    (0..=optional.len()).map(move |count| {
        let present = optional[..count].iter().map(|(inner, _)| *inner);
        Fallback {
            namespace,
            native,
            types: types[..required].iter().copied().chain(present).collect(),
            required,
            has_options: types.last() == Some(&TypeId::of::<Option<Map>>()),
            optional: optional.iter().map(|(_, convert)| *convert).collect(),
        }
    })
}

/// The fallback overload for one argument count. It accepts arguments of any type.
struct Fallback {
    namespace: &'static str,
    native: &'static FnManifestEntry,
    /// Expected types; `T` for parameters of type `Option<T>`.
    types: Vec<TypeId>,
    /// Number of parameters that are not optional.
    required: usize,
    /// Whether the last parameter is an optional map.
    has_options: bool,
    /// Conversions for the trailing parameters of type `Option<T>`, including omitted ones.
    optional: Vec<ToOption>,
}

fn registration(native: &FnManifestEntry) -> FuncRegistration {
    FuncRegistration::new(native.name()).with_namespace(native.namespace())
}

/// Makes a function that converts its arguments itself and changes none of them.
pub fn pure_function(
    run: impl Fn(Call, &mut [&mut Dynamic]) -> EngineResult<Dynamic> + Send + Sync + 'static,
) -> RhaiFunc {
    RhaiFunc::Pure {
        func: Shared::new(move |call: Option<Call>, arguments: &mut [&mut Dynamic]| {
            run(call.ok_or("a function was called without a context")?, arguments)
        }),
        has_context: true,
        is_pure: true,
        const_compat: false,
        is_volatile: true,
    }
}

/// Makes a method that gets its receiver by reference and may change it, even if that is a constant.
///
/// It must not be declared pure, because Rhai would then not write back a receiver that an indexer has returned.
pub fn changing_method(
    run: impl Fn(&Call, &mut [&mut Dynamic]) -> EngineResult<Dynamic> + Send + Sync + 'static,
) -> RhaiFunc {
    RhaiFunc::Method {
        func: Shared::new(move |call: Option<Call>, arguments: &mut [&mut Dynamic]| {
            run(&call.ok_or("a function was called without a context")?, arguments)
        }),
        has_context: true,
        is_pure: false,
        const_compat: true,
        is_volatile: true,
    }
}

/// Adds a function that converts its arguments itself and changes none of them.
pub fn add_function(
    module: &mut Module,
    registration: FuncRegistration,
    types: impl AsRef<[TypeId]>,
    run: impl Fn(Call, &mut [&mut Dynamic]) -> EngineResult<Dynamic> + Send + Sync + 'static,
) {
    registration.set_into_module_raw(module, types, pure_function(run));
}

impl Fallback {
    fn register(self, module: &mut Module) {
        let mut types = vec![TypeId::of::<Dynamic>(); self.types.len()];
        if is_method(self.native) {
            // A method for any receiver would hide the methods of this name that other types have.
            types[0] = self.types[0];
        }
        // Without parameters, the fast path takes every call.
        if self.optional.is_empty() && types.is_empty() {
            return;
        }

        let registration = registration(self.native);
        add_function(module, registration, types, move |call, arguments| {
            self.check_and_call(call, arguments)
        });
    }

    /// Registers a method without its receiver, which each call gets from the function `current`.
    fn register_short_form(self, module: &mut Module, current: &'static FnManifestEntry) {
        let types = vec![TypeId::of::<Dynamic>(); self.types.len() - 1];
        let registration = FuncRegistration::new(self.native.name());
        add_function(module, registration, types, move |call, arguments| {
            // Each function consumes its context, which cannot be cloned.
            let global = call.global_runtime_state();
            let copy = Call::new_with_all_fields(call.engine(), call.fn_name(), None, global, call.call_position());
            let mut receiver = current.func().call(Some(copy), &mut [])?;

            let mut all = vec![&mut receiver];
            all.extend(arguments.iter_mut().map(|argument| &mut **argument));
            self.check_and_call(call, &mut all)
        });
    }

    /// Calls the function if all arguments fit their parameters.
    fn check_and_call(&self, call: Call, arguments: &mut [&mut Dynamic]) -> EngineResult<Dynamic> {
        // Rhai passes a pure function copies of all its arguments, even the first
        let mut values: Vec<Dynamic> = arguments
            .iter_mut()
            .zip(&self.types)
            .map(|(argument, expected)| to_argument(argument.take(), *expected))
            .collect();

        // Options may take the place of an optional argument, as in `agency.increment(path, #{ timeout: 2 })`.
        let last_type = self.types.last();
        let may_skip = self.has_options && values.len() > self.required;
        let options = values.pop_if(|last| may_skip && last.is_map() && last_type.is_some_and(|id| !fits(*id, last)));

        let mut pairs = self.types.iter().zip(&values);
        if let Some(misfit) = pairs.position(|(expected, value)| !fits(*expected, value)) {
            let position = call.call_position();
            return Err(self.type_error(misfit, &values[misfit]).into_engine_error(position));
        }

        self.call(call, values, options)
    }

    /// Returns the `argument.type` error for the value at `index`.
    fn type_error(&self, index: usize, value: &Dynamic) -> NativeError {
        let full_name = format!("{}::{}", self.namespace, self.native.name());
        // Arguments count from 1, without the receiver of a method.
        let number = if is_method(self.native) { index } else { index + 1 };
        let expected = type_id_with_article(self.types[index]);
        let found = type_with_article(value);
        let mut message = format!("argument {number} of {full_name} must be {expected}, not {found}");
        if self.has_options && self.types[index] == TypeId::of::<Map>() && (value.is_int() || value.is_float()) {
            message.push_str(&format!(
                "; an option is given by its name, as in #{{ timeout: {value} }}"
            ));
        }
        NativeError::wrong_type(message)
            .with_context("func", full_name)
            .with_context("argument", i64::try_from(number).unwrap_or_default())
    }

    /// Calls the function with all parameters. A whole float is converted if the parameter is an integer.
    ///
    /// `values` must fit their parameters. `options` is a map that was given in the place of an earlier optional
    /// argument, and is moved to the last parameter.
    fn call(&self, context: Call, mut values: Vec<Dynamic>, options: Option<Dynamic>) -> EngineResult<Dynamic> {
        for (expected, value) in self.types.iter().zip(values.iter_mut()) {
            if *expected == TypeId::of::<i64>()
                && let Some(number) = as_integer(value)
            {
                *value = number.into();
            }
        }

        let mut optional = values.split_off(self.required).into_iter();
        values.extend(self.optional.iter().map(|convert| convert(optional.next())));
        if let Some((options, last)) = options.zip(values.last_mut()) {
            *last = Dynamic::from(options.try_cast::<Map>());
        }

        let mut arguments: Vec<&mut Dynamic> = values.iter_mut().collect();
        self.native.func().call(Some(context), &mut arguments)
    }
}

/// Converts a handle or tree argument to a map or an array. The values inside a tree remain trees.
fn to_argument(value: Dynamic, expected: TypeId) -> Dynamic {
    let value = open_tree(value.flatten());
    if expected == TypeId::of::<Ordered>() {
        Dynamic::from(Ordered(value))
    } else if DataHandle::of(&value).is_some() {
        into_plain(value)
    } else {
        // The handles inside an array or map keep their identity, since the function may return them.
        value
    }
}

/// Returns whether a parameter of type `expected` accepts `value`.
fn fits(expected: TypeId, value: &Dynamic) -> bool {
    expected == TypeId::of::<Dynamic>()
        || expected == value.type_id()
        || (value.is_string() && type_id_with_article(expected) == "a string")
        || (expected == TypeId::of::<i64>() && as_integer(value).is_some())
}
