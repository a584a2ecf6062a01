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

use rhai::{Engine, FnNamespace, FuncRegistration, Module, RhaiFunc};

use crate::DataHandle;
use crate::dispatch::pure_function;
use crate::prelude::*;
use crate::rewrite::{Analysis, Signature};

/// A function of the library `js`, which takes its arguments as they are.
pub type BoundFunction = Box<dyn Fn(&Call, Vec<Dynamic>) -> EngineResult<Dynamic> + Send + Sync>;

/// The operations on members. The library `js` provides them.
#[derive(Clone, Copy)]
pub struct MemberAccess {
    /// Finds a member of `js` itself: the function with this name that takes this number of arguments.
    pub function: fn(&str, usize) -> Option<BoundFunction>,
    /// `value[key]`, and `value.key` for a string
    pub get: fn(&Call, &Dynamic, &Dynamic) -> EngineResult<Dynamic>,
    /// `object.name = value`
    pub set: fn(&Call, &Dynamic, &ImmutableString, &Dynamic) -> EngineResult<()>,
    /// `object.name(…)`. The object is the first argument.
    pub call: fn(&Call, &str, &mut [&mut Dynamic]) -> EngineResult<Dynamic>,
}

/// Makes the functions for the files of one engine.
#[derive(Default)]
pub(super) struct Members {
    pub(super) access: OnceLock<MemberAccess>,
    /// The engine's functions that take an object. A function of the same name in a file would shadow them.
    registered: OnceLock<HashSet<Signature>>,
}

impl Members {
    /// Returns the getters, setters and methods for a file; `None` if it uses no objects.
    pub(super) fn functions(&self, engine: &Engine, analysis: &Analysis, is_javascript: bool) -> Option<Module> {
        let MemberAccess { get, set, call, .. } =
            *self.access.get().filter(|_| analysis.has_objects || is_javascript)?;
        let registered = self.registered.get_or_init(|| registered_methods(engine));
        let (object, any) = (TypeId::of::<DataHandle>(), TypeId::of::<Dynamic>());

        let mut library = Module::new();
        let mut add = |name: ImmutableString, types: &[TypeId], function: RhaiFunc| {
            if !registered.contains(&(name.clone(), types.len() - 1)) {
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
                pure_function(move |context, arguments| call(&context, &name, arguments)),
            );
        }
        Some(library)
    }
}

fn registered_methods(engine: &Engine) -> HashSet<Signature> {
    let receivers = [TypeId::of::<DataHandle>(), TypeId::of::<Dynamic>()];
    let methods = engine.collect_fn_metadata(
        None,
        |function| {
            let metadata = function.metadata;
            let is_global = function.namespace.is_empty() || metadata.namespace == FnNamespace::Global;
            let takes_object = receivers.contains(metadata.param_types.first()?);
            (is_global && takes_object).then(|| (metadata.name.as_str().into(), metadata.num_params - 1))
        },
        true,
    );
    methods.into_iter().collect()
}
