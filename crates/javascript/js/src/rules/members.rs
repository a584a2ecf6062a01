//! Lets `object.name` and `object.name(…)` reach the members of a `js` object directly.
//!
//! Rhai knows the getters and methods of a type by their names. For any other name it formats an error before it tries
//! the indexer or `Engine::on_missing_function`, and it passes no position to the latter
//! (docs/explanation/dependencies.md). So a file that may use objects gets a function for each name that it mentions.
//!
//! In JavaScript that is run, the getters take any value, since a string or a number has members there, too.

use std::any::TypeId;
use std::collections::HashSet;
use std::sync::OnceLock;

use agencysh_runtime::DataHandle;
use agencysh_runtime::dispatch::pure_function;
use agencysh_runtime::prelude::*;
use agencysh_runtime::rewrite::{Analysis, NameAndArity};
use rhai::{Engine, FnNamespace, FuncRegistration, Module, RhaiFunc};

use crate::collections::rhai_collections;
use crate::objects::methods::call_registered;
use crate::objects::object::JsObject;
use crate::objects::properties;

/// Makes the functions for the files of one engine.
#[derive(Default)]
pub(super) struct MemberFunctions {
    /// The engine's functions that take an object. A function of the same name in a file would shadow them.
    registered: OnceLock<HashSet<NameAndArity>>,
}

impl MemberFunctions {
    /// Returns the getters, setters and methods for a file.
    pub(super) fn functions(&self, engine: &Engine, analysis: &Analysis, is_javascript: bool) -> Module {
        let registered = self.registered.get_or_init(|| registered_methods(engine));
        let object = TypeId::of::<DataHandle>();
        let any = TypeId::of::<Dynamic>();

        let mut library = Module::new();
        let mut add = |name: ImmutableString, types: &[TypeId], function: RhaiFunc| {
            // Advice about Rhai is of no use in JavaScript, so there the function that gives it is shadowed.
            let may_shadow = is_javascript && rhai_collections::has_advice(&name);
            // The arity of a method does not count its receiver.
            let arity = types.len() - 1;
            if may_shadow || !registered.contains(&(name.clone(), arity)) {
                FuncRegistration::new(name).set_into_module_raw(&mut library, types, function);
            }
        };

        for name in analysis.properties.iter().map(|name| Dynamic::from(name.clone())) {
            add(
                format!("get${name}").into(),
                &[if is_javascript { any } else { object }],
                pure_function(move |context, arguments| get(&context, arguments[0], &name)),
            );
        }
        for name in &analysis.assigned_properties {
            let key = name.clone();
            add(
                format!("set${name}").into(),
                &[object, any],
                pure_function(move |context, arguments| {
                    set(&context, arguments[0], &key, arguments[1]).map(Into::into)
                }),
            );
        }
        for (name, count) in analysis.methods.iter().cloned() {
            add(
                name.clone(),
                &[vec![object], vec![any; count]].concat(),
                pure_function(move |context, arguments| call_registered(&context, &name, arguments)),
            );
        }
        library
    }
}

/// Reads `value[key]` or `value.key`, for a value of any type.
pub(super) fn get(ctx: &Call, value: &Dynamic, key: &Dynamic) -> EngineResult<Dynamic> {
    match JsObject::of(value) {
        Some(object) => properties::get(ctx, &object, key),
        None => crate::objects::members::of_any(ctx, value.flatten_clone(), key),
    }
}

/// Executes `object.name = value`.
fn set(ctx: &Call, object: &Dynamic, name: &ImmutableString, value: &Dynamic) -> EngineResult<()> {
    match JsObject::of(object) {
        Some(object) => properties::assign(ctx, &object, &name.clone().into(), value),
        None => Err(properties::no_properties(ctx, "set", object, name)),
    }
}

/// Lists the engine's global functions that can be called as methods of an object, with their arity as a method.
fn registered_methods(engine: &Engine) -> HashSet<NameAndArity> {
    let receivers = [TypeId::of::<DataHandle>(), TypeId::of::<Dynamic>()];
    let include_standard_packages = true;
    let methods = engine.collect_fn_metadata(
        None,
        |function| {
            let metadata = function.metadata;
            let is_global = function.namespace.is_empty() || metadata.namespace == FnNamespace::Global;
            let takes_object = receivers.contains(metadata.param_types.first()?);
            if !is_global || !takes_object {
                return None;
            }
            Some((metadata.name.as_str().into(), metadata.num_params - 1))
        },
        include_standard_packages,
    );
    methods.into_iter().collect()
}
