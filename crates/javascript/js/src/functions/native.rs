//! The functions of the namespace, with their optional and remaining arguments.
//!
//! A function of Rhai has a fixed number of parameters, while one of JavaScript takes any number of arguments. So each
//! function of `js` is registered once for each number that it accepts, and these overloads pack the arguments into
//! its parameters. For `fn f(a: Dynamic, b: Optional, rest: Rest)`:
//!
//! ```text
//! js::f(1)           f(1, None, Rest([]))
//! js::f(1, 2, 3, 4)  f(1, Some(2), Rest([3, 4]))
//! ```

use std::any::TypeId;
use std::ops::RangeInclusive;

use rhai::plugin::FnManifestEntry;
use rhai::{Dynamic, FuncRegistration, Module, RhaiFunc};

use crate::BoundFunction;
use crate::lodash::arguments::drop_callback_arguments;
use crate::{Call, Optional, Rest, Result, add_function};

/// Maximum number of arguments that a direct call can pass to a [`Rest`] parameter.
const MAX_REST_ARGUMENTS: usize = 12;

/// Returns the function `js::name` for calls with `count` arguments; `None` if there is no such function.
pub(crate) fn bind(name: &str, count: usize) -> Option<BoundFunction> {
    let entry = crate::function_named(name)?;
    let native = Native::new(entry);
    if !native.arguments().contains(&count) || entry.func().is_method_call() {
        return None;
    }
    Some(Box::new(move |ctx, args| native.call(ctx, args)))
}

/// A function whose parameters are required ones, then [`Optional`] ones, then perhaps a [`Rest`].
#[derive(Clone, Copy)]
pub(crate) struct Native {
    entry: &'static FnManifestEntry,
    required: usize,
    optional: usize,
    has_rest: bool,
}

impl Native {
    pub(crate) fn new(entry: &'static FnManifestEntry) -> Self {
        let mut native = Self {
            entry,
            required: 0,
            optional: 0,
            has_rest: false,
        };

        entry.with_param_types(&mut |types| {
            let count = |wanted: TypeId| types.iter().filter(|id| **id == wanted).count();
            native.required = count(TypeId::of::<Dynamic>());
            native.optional = count(TypeId::of::<Optional>());
            native.has_rest = count(TypeId::of::<Rest>()) > 0;
        });
        native
    }

    pub(crate) fn name(&self) -> &'static str {
        self.entry.name()
    }

    /// How many arguments a direct call accepts.
    pub(crate) fn arguments(&self) -> RangeInclusive<usize> {
        let rest = if self.has_rest { MAX_REST_ARGUMENTS } else { 0 };
        self.required..=self.required + self.optional + rest
    }

    /// Adds an overload for each number of arguments.
    pub(crate) fn register(self, module: &mut Module) {
        for count in self.arguments() {
            let registration = FuncRegistration::new(self.name());
            let types = vec![TypeId::of::<Dynamic>(); count];
            if self.optional == 0 && !self.has_rest {
                // There is nothing to pack, so Rhai can call the function directly, which is faster.
                let function = RhaiFunc::StaticPlugin {
                    func: self.entry.func(),
                };
                registration.set_into_module_raw(module, types, function);
            } else {
                add_function(module, registration, &types, move |ctx, args| self.call(&ctx, args));
            }
        }
    }

    /// Calls the function with any number of arguments: missing ones are `()`, surplus ones are dropped.
    pub(crate) fn call(&self, ctx: &Call, mut args: Vec<Dynamic>) -> Result {
        drop_callback_arguments(ctx, self.name(), &mut args)?;

        let given = args.len();
        let fixed = self.required + self.optional;
        let rest = if given > fixed {
            args.split_off(fixed)
        } else {
            Vec::new()
        };
        args.resize_with(fixed, Dynamic::default);
        for (index, argument) in args.iter_mut().enumerate().skip(self.required) {
            let optional: Optional = if index < given { Some(argument.take()) } else { None };
            *argument = Dynamic::from(optional);
        }
        if self.has_rest {
            args.push(Dynamic::from(Rest(rest)));
        }

        // The context may be that of another function, such as a `map` that has this one as its callback.
        let global = ctx.global_runtime_state();
        let position = ctx.call_position();
        let ctx = Call::new_with_all_fields(ctx.engine(), self.name(), None, global, position);
        self.entry
            .func()
            .call(Some(ctx), &mut args.iter_mut().collect::<Vec<_>>())
    }
}
