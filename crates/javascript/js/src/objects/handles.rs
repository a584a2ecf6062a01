//! The host's handles in JavaScript, such as servers and replicated logs.
//!
//! Rhai would call the method of a handle directly, so JavaScript would get an array of Rhai, whose `sort` returns
//! nothing. A handle is therefore put into an object where it enters JavaScript, and taken out of it where it returns
//! to Rhai. The methods of this *wrapper* convert their arguments and results.
//!
//! Values cross that border when this crate calls a function of another file, and the [`Side`] of that file decides
//! what it gets. The agency manager needs more than its handles back. It checks the types of its arguments, so it gets
//! plain data. A wrapper that reaches Rhai in another way, such as within a list, still equals its handle.

use std::collections::HashMap;
use std::path::Path;
use std::sync::Mutex;

use agencysh_runtime::handle::HandleType;
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::{File, LinkedFunction};
use agencysh_runtime::reference::Parameter;
use agencysh_runtime::source::Sources;
use agencysh_runtime::{DataHandle, did_you_mean, lock};
use rhai::{Dynamic, FnPtr, Map};

use crate::functions::function::{Function, call};
use crate::loader::PortHeader;
use crate::loader::arangosh_module::{INHERITED_METHODS, follows_conventions};
use crate::loader::modules::FileObjects;
use crate::objects::object::{JsObject, ObjectKind};
use crate::objects::properties::INDEX_GETTER;
use crate::values::convert::{Undefined, from_result, from_script, is_function, to_js, to_manager, undefined_message};
use crate::{Call, MethodResult, Result, error, run_of};

/// The manager's name for a map of options.
const OPTIONS_PARAMETER: &str = "options";

/// The manager's name for a function that returns the value to write.
const CHANGE_PARAMETER: &str = "change";

/// The form in which the functions of a file take handles.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Side {
    /// JavaScript, its port, or other Rhai that works with the objects of `js`. It takes wrappers.
    JavaScript,
    /// One of arangosh's modules. It has handles of its own, and passes the wrappers of its callers on.
    Arangosh,
    /// The rest of the standard library, which takes only plain data and handles.
    Manager,
    /// Rhai that knows nothing of JavaScript. It takes handles, and objects as they are.
    Rhai,
}

impl Side {
    pub(crate) fn of(ctx: &Call, file: &File) -> Self {
        let find = || {
            let uses_js = file.names.qualified.iter().any(|(namespace, _)| namespace == "js");
            if follows_conventions(file) {
                Self::Arangosh
            } else if file.name().starts_with(SOURCE_PREFIX) {
                Self::Manager
            } else if uses_js || file.translation().is_some() || is_port(ctx, file) {
                Self::JavaScript
            } else {
                Self::Rhai
            }
        };
        match file.extension::<FileObjects>() {
            Some(objects) => *objects.side.get_or_init(find),
            None => find(),
        }
    }

    /// Converts an argument for a function on this side.
    fn argument(self, ctx: &Call, value: Dynamic, parameter: &str) -> Result {
        match self {
            Self::JavaScript => to_javascript(ctx, value),
            Self::Arangosh => Ok(to_js(value)),
            Self::Manager => manager_argument(ctx, value, parameter),
            Self::Rhai => Ok(to_js(unwrapped(value))),
        }
    }
}

/// A short port may do without `js`, and still call JavaScript's methods.
fn is_port(ctx: &Call, file: &File) -> bool {
    let text = run_of(ctx)
        .ok()
        .and_then(|run| run.extension::<Sources>().text(file.name()));
    text.is_some_and(|text| PortHeader::read(Path::new(file.name()), &text).is_some())
}

/// Calls a function of a script, and converts its arguments and its result.
pub(crate) fn call_linked(
    ctx: &Call,
    function: LinkedFunction<'_>,
    this: Option<&mut Dynamic>,
    mut arguments: Vec<Dynamic>,
) -> Result {
    let side = Side::of(ctx, function.file());
    if side == Side::Arangosh || function.is_in_calling_file() {
        return function.call(ctx, this, arguments.into_iter().map(to_js)).map(to_js);
    }

    // A caller that has a handle itself, and not its wrapper, is Rhai, which expects handles back.
    let is_from_rhai = arguments.iter().any(|argument| HandleType::of(argument).is_some());
    for (argument, parameter) in arguments.iter_mut().zip(function.parameters()) {
        let parameter = parameter.as_str();
        if side == Side::Manager && argument.is_unit() && parameter == OPTIONS_PARAMETER {
            *argument = Map::new().into();
        } else {
            *argument = side.argument(ctx, argument.take(), parameter)?;
        }
    }

    let result = function.call(ctx, this, arguments.into_iter())?;
    if is_from_rhai {
        Ok(to_js(unwrapped(result)))
    } else if side == Side::Manager {
        from_rhai(ctx, result)
    } else {
        to_javascript(ctx, result)
    }
}

/// The wrappers of a run, by the type and the label of their handles. There is one for each server, log and so on, so
/// that `===`, `includes` and a `Set` tell whether two handles refer to the same thing.
#[derive(Default)]
pub(crate) struct Wrappers(Mutex<HashMap<(&'static str, String), Vec<Dynamic>>>);

impl Wrappers {
    /// Like `from_script`, and wraps the handles in a value at any depth.
    pub(crate) fn convert(&self, value: Dynamic) -> Dynamic {
        from_script(self.wrapped(value))
    }

    /// Wraps the handles in a value at any depth, and converts nothing else.
    pub(crate) fn wrapped(&self, value: Dynamic) -> Dynamic {
        let mut value = value.flatten();
        self.wrap_all(&mut value);
        value
    }

    fn wrap_all(&self, value: &mut Dynamic) {
        if let Some(handle_type) = HandleType::of(value) {
            *value = self.wrapper(handle_type, value.flatten_clone());
        } else if value.is_shared() {
            // This is a variable of a script, which must stay as it is.
        } else if value.is_array() {
            if let Ok(mut elements) = value.as_array_mut() {
                elements.iter_mut().for_each(|element| self.wrap_all(element));
            }
        } else if let Ok(mut members) = value.as_map_mut() {
            members.values_mut().for_each(|member| self.wrap_all(member));
        }
    }

    fn wrapper(&self, handle_type: &'static HandleType, handle: Dynamic) -> Dynamic {
        // Other handles may be equal and yet behave differently, such as a collection inside and outside a transaction.
        let is_part_of_cluster = handle_type.name == "Cluster" || handle_type.properties.contains(&"cluster");
        if !is_part_of_cluster {
            return new_wrapper(handle);
        }

        // The lock is not held while handles are compared, since that may take a request.
        let key = (handle_type.name, (handle_type.label)(&handle).unwrap_or_default());
        let candidates = lock(&self.0).get(&key).cloned().unwrap_or_default();
        for candidate in candidates {
            if handle_in(&candidate).is_some_and(|known| (handle_type.is_same)(&known, &handle)) {
                return candidate;
            }
        }

        let wrapper = new_wrapper(handle);
        lock(&self.0).entry(key).or_default().push(wrapper.clone());
        wrapper
    }
}

fn new_wrapper(handle: Dynamic) -> Dynamic {
    let wrapper = JsObject::new(ObjectKind::Handle(handle));
    // `log.leader = server` must not look as if it had worked.
    wrapper.with(|content| content.is_frozen = true);
    wrapper.into()
}

/// Like `from_script`, for a value that enters JavaScript: its handles are wrapped.
pub(crate) fn to_javascript(ctx: &Call, value: Dynamic) -> Result {
    // Every argument of a call comes here, and most cannot contain a handle.
    if value.is_int() || value.is_string() || value.is::<DataHandle>() || value.is_fnptr() || value.is_unit() {
        return Ok(from_script(value));
    }
    Ok(run_of(ctx)?.extension::<Wrappers>().convert(value))
}

/// Like [`to_javascript`], for data that Rhai has produced, such as a result of the manager: its nulls are `null`.
pub(crate) fn from_rhai(ctx: &Call, value: Dynamic) -> Result {
    Ok(from_result(run_of(ctx)?.extension::<Wrappers>().wrapped(value)))
}

/// Returns the handle in a wrapper; `None` for other values.
pub(crate) fn handle_in(value: &Dynamic) -> Option<Dynamic> {
    handle_of(&JsObject::of(value)?)
}

pub(crate) fn handle_of(object: &JsObject) -> Option<Dynamic> {
    object.with(|content| match &content.kind {
        ObjectKind::Handle(handle) => Some(handle.clone()),
        _ => None,
    })
}

/// Returns the handle in a wrapper, and any other value as it is.
pub(crate) fn unwrapped(value: Dynamic) -> Dynamic {
    handle_in(&value).unwrap_or(value)
}

/// Converts an argument for the agency manager. The name of its parameter tells whether it is data to be written.
fn manager_argument(ctx: &Call, value: Dynamic, parameter: &str) -> Result {
    if parameter == CHANGE_PARAMETER && is_function(&value) {
        return callback(value, Undefined::Refused);
    }

    let undefined = if parameter == OPTIONS_PARAMETER {
        Undefined::Allowed
    } else {
        Undefined::Refused
    };
    to_manager(ctx, value, parameter, undefined)
}

/// Returns a function of Rhai that calls one of JavaScript, which takes any number of arguments.
pub(crate) fn callback(function: Dynamic, in_result: Undefined) -> Result {
    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    let pointer = FnPtr::from_fn("callback", move |ctx, arguments| {
        let mut values = Vec::new();
        for argument in arguments.iter() {
            values.push(from_rhai(&ctx, argument.flatten_clone())?);
        }
        let result = call(&ctx, &function, None, values)?;
        to_manager(&ctx, result, "the result", in_result)
    })?;
    Ok(pointer.into())
}

/// Reads a property of a handle, and fails if it has none of this name.
pub(crate) fn property(ctx: &Call, mut handle: Dynamic, name: &str) -> Result {
    let is_by_reference = true;
    let value = ctx.call_native_fn_raw(INDEX_GETTER, is_by_reference, &mut [&mut handle, &mut name.into()])?;
    from_rhai(ctx, value)
}

/// Returns a property or a method of a handle; `None` if it has no member of this name.
pub(crate) fn member(ctx: &Call, handle: Dynamic, name: &str) -> MethodResult {
    let Some(handle_type) = HandleType::of(&handle) else {
        return Ok(None);
    };
    if handle_type.properties.contains(&name) {
        return property(ctx, handle, name).map(Some);
    }

    let mut methods = run_of(ctx)?.catalogue.methods(handle_type);
    let method = methods.find(|(method, _)| *method == name);
    Ok(method.map(|(name, _)| Function::OfHandle { handle, name }.into_value()))
}

/// Calls a method of a wrapper. Returns `None` for those that all objects have.
pub(crate) fn call_on_wrapper(ctx: &Call, wrapper: &JsObject, name: &str, arguments: &[Dynamic]) -> MethodResult {
    match handle_of(wrapper) {
        Some(handle) if !INHERITED_METHODS.contains(&name) => call_method(ctx, handle, name, arguments).map(Some),
        _ => Ok(None),
    }
}

/// Returns the name by which [`manager_argument`] treats an argument. Options may take the place of an optional
/// argument, as in `agency.increment(path, { timeout: 2 })`.
fn role_of(parameter: &Parameter) -> &str {
    let takes_map = parameter.types.as_ref().is_some_and(|types| types.contains("map"));
    if parameter.label.contains('?') && !takes_map {
        OPTIONS_PARAMETER
    } else {
        &parameter.name
    }
}

/// Calls a method of a handle. Surplus arguments are dropped, as for other functions. A missing one is an error, since
/// `agency.set(path)` would otherwise write null.
pub(crate) fn call_method(ctx: &Call, handle: Dynamic, name: &str, arguments: &[Dynamic]) -> Result {
    let Some(handle_type) = HandleType::of(&handle) else {
        return Err(error::type_error(ctx, &format!("{name} is not a function")));
    };

    let catalogue = run_of(ctx)?.catalogue;
    let overloads = catalogue.methods(handle_type).filter(|(method, _)| *method == name);
    let counts: Vec<usize> = overloads.map(|(_, count)| count).collect();
    let Some(&max_count) = counts.iter().max() else {
        let methods: Vec<&str> = catalogue.methods(handle_type).map(|(method, _)| method).collect();
        let list = || format!("`agencysh doc {}` lists its methods", handle_type.name.to_lowercase());
        let advice = did_you_mean(name, &methods).unwrap_or_else(list);
        let message = format!("{} has no method '{name}': {advice}", handle_type.noun);
        return Err(error::type_error(ctx, &message));
    };

    // The reference takes long to read, so it is only asked about an unusual call or argument.
    let signature = || {
        Some(
            &catalogue
                .method_docs(handle_type)
                .find(|doc| doc.name == name)?
                .signature,
        )
    };
    let mut arguments = &arguments[..arguments.len().min(max_count)];
    if let [others @ .., last] = arguments
        && last.is_unit()
        && let Some(parameter) = signature().and_then(|signature| signature.parameters.get(others.len()))
        && parameter.name == OPTIONS_PARAMETER
    {
        arguments = others;
    }
    if !counts.contains(&arguments.len()) {
        let expected = signature().map_or(name.to_owned(), ToString::to_string);
        return Err(error::type_error(
            ctx,
            &format!("an argument is missing: it is {expected}"),
        ));
    }

    // A cell holds any value, and calls a closure with that value as `this`.
    let side = if handle_type.name == "Cell" {
        Side::Rhai
    } else {
        Side::Manager
    };
    let mut values = vec![handle];
    for (position, argument) in arguments.iter().enumerate() {
        let needs_check = side == Side::Manager && !argument.is_string() && !argument.is_int();
        let documented = if needs_check { signature() } else { None };
        let parameter = documented.and_then(|signature| signature.parameters.get(position));

        // As the old value of `cas`, `undefined` means that the key is absent.
        if let Some(parameter) = parameter
            && argument.is_unit()
            && parameter.types.as_deref() == Some("any")
            && (name, parameter.name.as_str()) != ("cas", "old")
        {
            return Err(error::type_error(ctx, &undefined_message(&parameter.name)));
        }
        values.push(side.argument(ctx, argument.clone(), parameter.map_or(OPTIONS_PARAMETER, role_of))?);
    }

    let is_by_reference = true;
    let result = ctx.call_native_fn_raw(name, is_by_reference, &mut Vec::from_iter(&mut values))?;
    if side == Side::Manager {
        from_rhai(ctx, result)
    } else {
        to_javascript(ctx, result)
    }
}
