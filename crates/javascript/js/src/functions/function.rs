//! Functions as values, and calls that adapt the number of arguments.

use std::sync::{Arc, OnceLock};

use agencysh_macros::natives;
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::{LinkedFunction, calling_file, function_name};
use agencysh_runtime::script::ExitRequest;
use rhai::{Dynamic, EvalAltResult, FnPtr, ImmutableString, Map, Module};

use crate::collections::array_like;
use crate::functions::function_object::{self, ClosureIdentity};
use crate::functions::native::Native;
use crate::kinds;
use crate::loader::arangosh_module::{self, ArangoshModule};
use crate::loader::translation::function_origin;
use crate::objects::class::{Class, call_built_in_class, class_of};
use crate::objects::handles;
use crate::objects::methods::call_method;
use crate::objects::object::{Accessor, JsObject, ObjectKind};
use crate::objects::properties;
use crate::objects::prototypes::BuiltinMethod;
use crate::recursion::Level;
use crate::values::coercion::{to_integer, to_string, type_of};
use crate::values::convert::{elements_of, from_result, is_function, to_js};
use crate::values::null::is_nil;
use crate::{Call, MethodResult, Rest, Result, error};

/// A function that is not a function pointer of the script.
pub(crate) enum Function {
    Class(Arc<Class>),
    /// A class of JavaScript, such as `Map`.
    BuiltInClass(&'static str),
    /// A function of this library, such as `Math.floor`.
    Native(Native),
    /// A method of a class of JavaScript, such as `Array.prototype.slice`.
    Method(BuiltinMethod),
    /// A method of one of the host's handles, such as `log.append`.
    OfHandle {
        handle: Dynamic,
        name: &'static str,
    },
    /// A function that the embedding program has added, by its path in Rhai.
    OfHost(String),
    /// A function of JavaScript that this library lacks, by its path. Calling it aborts the run.
    Missing(String),
    /// `function.bind(this, ...arguments)`
    Bound {
        function: Dynamic,
        this: Dynamic,
        arguments: Vec<Dynamic>,
    },
    /// `(a, ...rest) => …`: the arguments after the first `fixed` ones are passed as one array.
    Variadic {
        function: Dynamic,
        fixed: usize,
        /// Created when the function is first used as a class.
        class: OnceLock<Arc<Class>>,
    },
}

impl Function {
    pub(crate) fn name(&self) -> ImmutableString {
        match self {
            Self::Class(class) => class.name.clone(),
            Self::BuiltInClass(name) | Self::OfHandle { name, .. } => (*name).into(),
            Self::Native(native) => native.name().into(),
            Self::Missing(path) => path.rsplit('.').next().unwrap_or_default().into(),
            Self::OfHost(path) => path.rsplit(':').next().unwrap_or_default().into(),
            Self::Method(method) => method.name.into(),
            Self::Bound { function, .. } | Self::Variadic { function, .. } => {
                let function = function.read_lock::<FnPtr>();
                function
                    .map(|function| function_name(&function).into())
                    .unwrap_or_default()
            }
        }
    }

    pub(crate) fn into_value(self) -> Dynamic {
        JsObject::new(ObjectKind::Function(Arc::new(self))).into()
    }
}

/// Calls any function: missing arguments are `()`, surplus ones are dropped.
pub(crate) fn call(ctx: &Call, function: &Dynamic, this: Option<&Dynamic>, mut arguments: Vec<Dynamic>) -> Result {
    if let Some(pointer) = function.read_lock::<FnPtr>().map(|pointer| pointer.clone()) {
        return call_pointer(ctx, &pointer, this, arguments);
    }

    let _level = Level::enter(ctx)?;
    match JsObject::of(function).and_then(|object| object.function()).as_deref() {
        Some(Function::Bound {
            function,
            this,
            arguments: first,
        }) => {
            arguments.splice(0..0, first.iter().cloned());
            call(ctx, function, Some(this), arguments)
        }
        Some(Function::Variadic { function, fixed, .. }) => {
            collect_rest(&mut arguments, *fixed);
            call(ctx, function, this, arguments)
        }
        Some(Function::Native(native)) => native.call(ctx, arguments.into_iter().map(to_js).collect()),
        Some(Function::Method(method)) => method.call(ctx, this.unwrap_or(&Dynamic::UNIT), &arguments),
        Some(Function::OfHandle { handle, name }) => handles::call_method(ctx, handle.clone(), name, &arguments),
        Some(Function::OfHost(path)) => crate::loader::native_module::call(ctx, path, arguments),
        Some(Function::Missing(path)) => {
            let message = format!("{path} has no translation: use the functions that `agencysh doc js` lists");
            Err(error::unsupported(ctx, &message))
        }
        Some(Function::BuiltInClass(name)) => call_built_in_class(ctx, name, arguments),
        Some(Function::Class(class)) => match class.function() {
            Some(function) => call(ctx, function, Some(this.unwrap_or(&Dynamic::UNIT)), arguments),
            None => {
                let message = format!("class {} cannot be called without new", class.name);
                Err(error::type_error(ctx, &message))
            }
        },
        None => Err(error::type_error(
            ctx,
            &format!("{} is not a function", type_of(function)),
        )),
    }
}

/// Runs a `finally` block, given the `result` of its `try` block.
///
/// If both throw, the second error replaces the first and is recorded as the same failure. An error that aborts the run
/// is never replaced.
fn call_finally_block(ctx: &Call, result: &Result, block: &Dynamic) -> Result {
    let run_block = || call(ctx, block, None, Vec::new());
    let Err(first) = result else { return run_block() };

    // An unsupported construct aborts the run where JavaScript would have continued, so the script relies on this block
    // to release its resources. The abort is suspended meanwhile, so that neither `exit` nor an `executeScript` in the
    // block can affect it. After a real exit, the block does not run, as in JavaScript.
    let run = crate::run_of(ctx)?;
    let exit = run.extension::<ExitRequest>();
    if exit.is_set() {
        if let Some(stop) = exit.recover(kinds::PORT_UNSUPPORTED) {
            // The abort is what gets reported, even if the block throws.
            drop(run_block());
            exit.resume_abort(stop);
        }
        return Ok(Dynamic::UNIT);
    }
    if !error::can_catch(first) {
        // The block still cleans up, but neither an error nor an `exit(0)` in it may hide the first error.
        let is_failing = true;
        drop(exit.postponed(is_failing, run_block));
        return Ok(Dynamic::UNIT);
    }

    let mut cleaned = run_block();
    if let Err(replacement) = &mut cleaned
        && !is_skip(first)
    {
        let failures = run.extension::<agencysh_runtime::failures::Failures>();
        if let Some(id) = failures.id_of(first) {
            failures.set_id(replacement, id);
        }
    }
    cleaned
}

/// Returns whether an error only skips a test.
fn is_skip(error: &EvalAltResult) -> bool {
    let EvalAltResult::ErrorRuntime(thrown, _) = error.unwrap_inner() else {
        return false;
    };
    let kind = match JsObject::of(thrown) {
        Some(object) => object.own_property("kind"),
        None => thrown.read_lock::<Map>().and_then(|map| map.get("kind").cloned()),
    };
    kind.is_some_and(|kind| kind.to_string() == kinds::TEST_SKIPPED)
}

/// [`call`] for a function pointer of Rhai.
fn call_pointer(ctx: &Call, pointer: &FnPtr, this: Option<&Dynamic>, mut arguments: Vec<Dynamic>) -> Result {
    if let Some(linked) = LinkedFunction::find(ctx, pointer, arguments.len()) {
        if let Some(fixed) = arangosh_module::parameters_before_rest(&linked)
            && !pointer.is_anonymous()
        {
            collect_rest(&mut arguments, fixed);
        }
        let mut this = receiver_for(ctx, pointer, &linked, this)?;
        return handles::call_linked(ctx, linked, this.as_mut(), arguments);
    }

    // This is a built-in function, or a function of the embedding program or in one of its engines.
    let mut this = this.cloned();
    let script_parameters = parameter_count(ctx, pointer, arguments.len());
    if let Some(count) = script_parameters {
        arguments.resize(count, Dynamic::UNIT);
        this.get_or_insert(Dynamic::UNIT);
    }

    let arguments: Vec<Dynamic> = arguments.into_iter().map(to_js).collect();
    let result = pointer.call_raw(ctx, this.as_mut(), arguments)?;
    // A script may return a literal, whereas the embedding program returns data.
    if script_parameters.is_some() || pointer.is_anonymous() {
        Ok(to_js(result))
    } else {
        Ok(from_result(result))
    }
}

/// Chooses the `this` of a call from the receiver that is `given`. `None` leaves `this` unbound.
///
/// A receiver other than `null` and `undefined` is passed on as it is. Without one, JavaScript passes the global
/// object, unless the function is in strict mode.
fn receiver_for(
    ctx: &Call,
    pointer: &FnPtr,
    linked: &LinkedFunction,
    given: Option<&Dynamic>,
) -> Result<Option<Dynamic>> {
    let this = given.cloned().unwrap_or_default();
    if !is_nil(&this) {
        return Ok(Some(this));
    }

    match ClosureIdentity::of(pointer) {
        Some(identity) if identity.origin.has_global_this => Ok(Some(crate::loader::globals::object(ctx)?.into())),
        // Rhai calls a function faster without a receiver.
        Some(identity) if identity.origin.ignores_this => Ok(None),
        // A plain closure does not say whether it was in strict mode, so a use of `this` has to fail.
        None if pointer.is_anonymous() && !linked.file().name().starts_with(SOURCE_PREFIX) => Ok(None),
        _ => Ok(Some(this)),
    }
}

/// The number of parameters of a function, without a rest parameter; `None` for other values.
pub(crate) fn function_length(ctx: &Call, function: &Dynamic) -> Option<usize> {
    if let Some(origin) = function_object::origin(ctx, function) {
        return Some(origin.length);
    }
    if let Some(pointer) = function.read_lock::<FnPtr>() {
        // A search for zero arguments finds the overload with the fewest parameters.
        return match LinkedFunction::find(ctx, &pointer, 0) {
            Some(linked) if linked.file().name().starts_with(SOURCE_PREFIX) => Some(linked.parameters().len()),
            Some(linked) => Some(linked.required_parameters()),
            None => parameter_count(ctx, &pointer, 0),
        };
    }

    // An error here has already asked the run to end.
    let _level = Level::enter(ctx).ok()?;
    match &*JsObject::of(function)?.function()? {
        Function::Bound {
            function, arguments, ..
        } => Some(function_length(ctx, function)?.saturating_sub(arguments.len())),
        Function::Method(method) => Some(method.length()),
        Function::Missing(path) => Some(crate::builtins::length(path)),
        Function::Native(native) => Some(*native.arguments().start()),
        Function::Variadic { function, fixed, .. } => Some(function_length(ctx, function)?.min(*fixed)),
        Function::Class(class) => class
            .constructor
            .as_ref()
            .map_or(Some(0), |own| function_length(ctx, own)),
        _ => None,
    }
}

/// Fixes the next argument of a closure. Returns other values unchanged.
fn curried(mut function: Dynamic, argument: Dynamic) -> Dynamic {
    if let Some(mut closure) = function.write_lock::<FnPtr>() {
        closure.add_curry(argument.flatten());
    }
    function
}

/// Replaces the arguments after the first `fixed` ones with one array of them.
fn collect_rest(arguments: &mut Vec<Dynamic>, fixed: usize) {
    arguments.resize(arguments.len().max(fixed), Dynamic::UNIT);
    let rest = arguments.split_off(fixed);
    arguments.push(rest.into());
}

/// The highest parameter count that is tried when looking up a function.
const MAX_PARAMETERS: usize = 24;

/// The number of arguments that a script function takes; `None` for other functions.
///
/// Uses the first overload that takes all `given` arguments, or else the overload with the most parameters.
fn parameter_count(ctx: &Call, function: &FnPtr, given: usize) -> Option<usize> {
    let name = function.fn_name();
    let captured = function.curry().len();
    // A closure has a parameter for each variable that it captures.
    let wanted = given + captured;

    let mut candidates = (wanted..=wanted.max(MAX_PARAMETERS)).chain((0..wanted).rev());
    let count = candidates.find(|count| {
        ctx.iter_namespaces()
            .any(|module| module.get_script_fn(name, *count).is_some())
            || ctx.iter_imports().any(|(_, module)| has_function(module, name, *count))
    });
    count?.checked_sub(captured)
}

/// Returns whether a module or one of its submodules has a script function with this name and `count` parameters.
fn has_function(module: &Module, name: &str, count: usize) -> bool {
    module.get_script_fn(name, count).is_some()
        || module
            .iter_sub_modules()
            .any(|(_, module)| has_function(module, name, count))
}

/// Calls a method defined by the script. Returns `None` if the property is missing or is not a function.
pub(crate) fn invoke(ctx: &Call, object: &JsObject, name: &str, arguments: &[Dynamic]) -> MethodResult {
    let Some(property) = object.property(name) else {
        return Ok(None);
    };

    let this = object.clone().into();
    let function = value_of(ctx, &this, property)?;
    if is_function(&function) {
        call(ctx, &function, Some(&this), arguments.to_vec()).map(Some)
    } else {
        Ok(None)
    }
}

/// The value of a property: the result of its getter, if it has one.
fn value_of(ctx: &Call, this: &Dynamic, property: Dynamic) -> Result {
    if !property.is::<Accessor>() {
        return Ok(property);
    }
    match property.cast::<Accessor>().getter {
        Some(getter) => call(ctx, &getter, Some(this), Vec::new()),
        None => Ok(Dynamic::UNIT),
    }
}

/// Reads an own or inherited property.
pub(crate) fn get_property(ctx: &Call, object: &JsObject, name: &str) -> Result {
    match object.property(name) {
        Some(property) if property.is::<Accessor>() => value_of(ctx, &object.clone().into(), property),
        Some(value) => Ok(value),
        None => match properties::built_in(ctx, object, name)? {
            value if value.is_unit() => arangosh_module::undeclared_property(ctx, object, name),
            value => Ok(value),
        },
    }
}

/// Writes a property, or calls its setter.
pub(crate) fn set_property(ctx: &Call, object: &JsObject, name: ImmutableString, value: Dynamic) -> Result<()> {
    let Some(accessor) = object.property(&name).and_then(Dynamic::try_cast::<Accessor>) else {
        let stored = arangosh_module::assigned_value(ctx, object, &name, value)?;
        object.insert(name, stored);
        return Ok(());
    };

    match accessor.setter {
        Some(setter) => drop(call(ctx, &setter, Some(&object.clone().into()), vec![value])?),
        // Our modules use getters for what are plain, writable properties in arangosh, so allow the assignment.
        None if ArangoshModule::of(object).is_some() => {
            let stored = arangosh_module::assigned_value(ctx, object, &name, value)?;
            object.insert(name, stored);
        }
        None => {}
    }

    Ok(())
}

#[natives("js")]
pub mod natives {
    /// Calls a function with any number of arguments.
    ///
    /// `js::invoke(function: any, argument…: any) -> any`
    ///
    /// Missing arguments are `()`, surplus ones are dropped.
    /// Errors: what the function throws; `TypeError` if `function` is not a function.
    /// arangosh equivalent: `function(argument)`.
    ///
    /// ```rhai
    /// assert::equal(js::invoke(|a, b| [a, b].len, 1), 2);
    /// ```
    fn invoke(ctx: &Call, function: Dynamic, args: Rest) -> Result {
        call(ctx, &function, None, args.0)
    }

    /// Calls a function with a value for `this`.
    ///
    /// `js::call_on(this: any, function: any, argument…: any) -> any`
    ///
    /// Arguments as for `js::invoke`.
    /// Errors: what the function throws; `TypeError` if `function` is not a function.
    /// arangosh equivalent: `function.call(this, argument)`.
    ///
    /// ```rhai
    /// assert::equal(js::call_on(#{ n: 5 }, |add| this.n + add, 2), 7);
    /// ```
    fn call_on(ctx: &Call, this: Dynamic, function: Dynamic, args: Rest) -> Result {
        call(ctx, &function, Some(&to_js(this)), args.0)
    }

    /// Calls a function with a value for `this`, and the arguments in a list.
    ///
    /// `js::apply(function: any, this: any, arguments: any) -> any`
    ///
    /// Arguments as for `js::invoke`.
    /// Errors: what the function throws; `TypeError` if `function` is not a function.
    /// arangosh equivalent: `function.apply(this, arguments)`, `function(...arguments)`.
    ///
    /// ```rhai
    /// assert::equal(js::apply(|a, b| a + b, (), [1, 2]), 3);
    /// ```
    fn apply(ctx: &Call, function: Dynamic, this: Dynamic, args: Dynamic) -> Result {
        call(ctx, &function, Some(&to_js(this)), array_like::arguments(ctx, &args)?)
    }

    /// Calls a method by its name, with the arguments in a list.
    ///
    /// `js::apply_method(object: any, name: any, arguments: any) -> any`
    ///
    /// Errors: what the method throws; `TypeError` if there is no such method.
    /// arangosh equivalent: `object[name](...arguments)`.
    ///
    /// ```rhai
    /// assert::equal(js::apply_method(js::list([1]), "concat", [[2], 3]).join(), "1,2,3");
    /// ```
    fn apply_method(ctx: &Call, object: Dynamic, name: Dynamic, args: Dynamic) -> Result {
        call_method(ctx, &to_js(object), &to_string(ctx, &name)?, &elements_of(&args))
    }

    /// Returns a function whose `this` and leading arguments are fixed.
    ///
    /// `js::bind(function: any, this: any, argument…: any) -> function`
    ///
    /// arangosh equivalent: `function.bind(this, argument)`.
    ///
    /// ```rhai
    /// assert::equal(js::invoke(js::bind(|a, b| this.n + a + b, #{ n: 1 }, 2), 3), 6);
    /// ```
    fn bind(function: Dynamic, this: Dynamic, args: Rest) -> Dynamic {
        Function::Bound {
            function,
            this: to_js(this),
            arguments: args.0,
        }
        .into_value()
    }

    /// Tells what a function or class was in JavaScript, where its Rhai code does not show that.
    ///
    /// `js::function(function: function, origin: map | integer) -> function`
    ///
    /// Without it, a function is named after its variable or key, has the length of its parameters up to the first
    /// `let name = name ?? default`, and is a constructor if its name is capitalized.
    ///
    /// The first parameter of a closure is bound to its origin. `origin` may have `name`, `length` and `source`;
    /// `constructor`, if `new` accepts the function; and `global_this`, if `this` is the global object in a plain call.
    /// JavaScript that is run passes an index into its own table instead.
    /// Errors: `TypeError` for any other `origin`.
    ///
    /// ```rhai
    /// let double = js::function(|identity, n| 2 * n, #{ name: "double", length: 1 });
    /// assert::equal([js::property(double, "name"), double.call(4)], ["double", 8]);
    /// ```
    fn function(ctx: &Call, function: Dynamic, origin: Dynamic) -> Result {
        let written = origin
            .read_lock::<Map>()
            .map(|map| function_object::written_origin(&map));
        let listed = || {
            let (file, index) = calling_file(ctx).zip(properties::to_index(&origin))?;
            function_origin(file.translation()?, index)
        };
        let Some(origin) = written.or_else(listed) else {
            return Err(error::type_error(
                ctx,
                "js::function needs a map that describes the function",
            ));
        };

        let mut function = function;
        if let Some(class) = class_of(&function) {
            class.origin.get_or_init(|| origin);
        } else if let Some(mut pointer) = function.write_lock::<FnPtr>() {
            function_object::set_origin(ctx, &mut pointer, origin);
        }
        Ok(function)
    }

    /// Returns a closure that is a member of `group`, with that object fixed as its first argument.
    ///
    /// `js::recursive(group: Object, name: string) -> function`
    ///
    /// This lets closures call themselves and each other. One that captures its own variable would never be freed.
    /// arangosh equivalent: the name of an inner function, within that function.
    ///
    /// ```rhai
    /// let group = js::object();
    /// group.sum = |group, n| if n == 0 { 0 } else { n + js::recursive(group, "sum").call(n - 1) };
    /// assert::equal(js::recursive(group, "sum").call(3), 6);
    /// ```
    fn recursive(ctx: &Call, group: Dynamic, name: Dynamic) -> Result {
        let member = crate::collections::collection::member(ctx, &group, &name)?;
        Ok(
            match JsObject::of(&member).and_then(|object| object.function()).as_deref() {
                Some(Function::Variadic { function, fixed, .. }) => Function::Variadic {
                    class: OnceLock::new(),
                    function: curried(function.clone(), group),
                    fixed: *fixed,
                }
                .into_value(),
                _ => curried(member, group),
            },
        )
    }

    /// Returns a function that gets its last arguments as one list.
    ///
    /// `js::variadic(fixed: integer, function: function) -> function`
    ///
    /// `fixed` is the number of ordinary arguments before that list.
    /// arangosh equivalent: `(a, ...rest) => …`.
    ///
    /// ```rhai
    /// let count = js::variadic(1, |first, rest| rest.len);
    /// assert::equal(js::invoke(count, "a", "b", "c"), 2);
    /// ```
    fn variadic(ctx: &Call, fixed: Dynamic, function: Dynamic) -> Result {
        /// More parameters than any function has.
        const MAX_FIXED: usize = 32;

        let fixed = usize::try_from(to_integer(ctx, &fixed)?).ok();
        let Some(fixed) = fixed.filter(|fixed| *fixed <= MAX_FIXED) else {
            return Err(error::unsupported(ctx, "a function has 0 to 32 fixed arguments"));
        };
        let class = OnceLock::new();
        Ok(Function::Variadic { function, fixed, class }.into_value())
    }

    /// Calls `action`, then calls `cleanup` even if `action` throws.
    ///
    /// `js::finally(action: function, cleanup: function) -> any`
    ///
    /// Returns the result of `action`.
    /// Errors: what the functions throw.
    /// arangosh equivalent: `try { … } finally { … }`.
    ///
    /// ```rhai
    /// let log = js::list();
    /// assert::equal(js::finally(|| 5, || { log.push("end"); }), 5);
    /// assert::equal(log.len, 1);
    /// ```
    fn finally(ctx: &Call, action: Dynamic, cleanup: Dynamic) -> Result {
        let result = call(ctx, &action, None, Vec::new());
        drop(call_finally_block(ctx, &result, &cleanup)?);
        result
    }

    /// Calls `action`, then always calls `cleanup`, whose result can replace the outcome of `action`.
    ///
    /// `js::overriding_finally(action: function, cleanup: function) -> any`
    ///
    /// Returns the result of `cleanup` unless that is `()`, even if `action` has thrown; else as `js::finally`.
    /// Errors: what the functions throw.
    /// arangosh equivalent: `try { … } finally { return … }`.
    ///
    /// ```rhai
    /// assert::equal(js::overriding_finally(|| { throw "lost"; }, || 5), 5);
    /// assert::equal(js::overriding_finally(|| 1, || ()), 1);
    /// ```
    fn overriding_finally(ctx: &Call, action: Dynamic, cleanup: Dynamic) -> Result {
        let result = call(ctx, &action, None, Vec::new());
        let replacement = call_finally_block(ctx, &result, &cleanup)?;
        if replacement.is_unit() { result } else { Ok(replacement) }
    }
}
