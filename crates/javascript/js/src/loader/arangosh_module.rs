//! Makes a Rhai module below `arangosh/` behave like the JavaScript object that it replaces.
//!
//! Rhai has no syntax for getters, variadic functions or properties with arbitrary names, so these modules declare them
//! by naming conventions, which are the constants at the top of this file. In addition, a function with the name of its
//! module makes the module's object callable. The conventions apply to no other module.
//!
//! A *handle*, such as a collection, is an object that inherits from a module's object, and shares its behaviour.
//!
//! A property is *undeclared* if neither the object nor its prototypes have it. Reading it asks the module's
//! [`PropertyLookup`] first, and then ArangoDB's version of the module, if that is installed.

use std::sync::Arc;

use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::{Export, File, LinkedFunction};
use rhai::{Dynamic, ImmutableString};

use crate::builtins::gaps::may_have_member;
use crate::builtins::replacement::ObjectOwner;
use crate::functions::function::{Function, call};
use crate::loader::lookup::{installation_advice, installed_names};
use crate::loader::modules::plain_property;
use crate::loader::{counterparts, globals};
use crate::objects::object::{Accessor, JsObject, ObjectKind};
use crate::objects::properties::has_own;
use crate::values::convert::is_function;
use crate::{Call, MethodResult, Result, error, run_of};

/// `fn get_version()` is the getter of the property `version`.
pub(super) const GETTER_PREFIX: &str = "get_";

/// `fn member(name)` returns an undeclared property, such as `db.orders`, or `()` if there is none.
const LOOKUP_FUNCTION: &str = "member";

/// `fn assigned(name, value)` returns what an assignment stores. The environment stores only strings, say.
const CONVERSION_FUNCTION: &str = "assigned";

/// In `fn join(first, rest)`, the last parameter gets all remaining arguments as a list.
const REST_PARAMETER: &str = "rest";

/// The methods that JavaScript gives to all objects and functions.
pub(crate) const INHERITED_METHODS: [&str; 8] = [
    "apply",
    "bind",
    "call",
    "hasOwnProperty",
    "isPrototypeOf",
    "toLocaleString",
    "toString",
    "valueOf",
];

/// The methods that printing and the conversion to JSON look for on any object.
const PROBED_METHODS: [&str; 2] = ["_PRINT", "toJSON"];

/// The behaviour of a module's object and of its handles, beyond the properties that they store.
pub(crate) struct ArangoshModule {
    /// The last part of its path.
    pub(crate) name: ImmutableString,
    /// Its path as in `import`, such as `arangosh/chai/assert`.
    pub(crate) path: ImmutableString,
    lookup: Option<PropertyLookup>,
    /// Its [`CONVERSION_FUNCTION`].
    conversion: Option<Dynamic>,
}

/// A module's own source of undeclared properties.
enum PropertyLookup {
    /// Its [`LOOKUP_FUNCTION`].
    Function(Dynamic),
    /// The global names of arangosh, such as `db` and `print`.
    GlobalNames,
}

impl ArangoshModule {
    /// The behaviour of the global object.
    pub(crate) fn global() -> Self {
        Self {
            name: "global".into(),
            path: globals::MODULE.into(),
            lookup: Some(PropertyLookup::GlobalNames),
            conversion: None,
        }
    }

    /// Returns the module of `object`, which is either the module's own object or one of its handles.
    pub(crate) fn of(object: &JsObject) -> Option<Arc<Self>> {
        Self::of_own(object).or_else(|| object.prototype_chain().find_map(|ancestor| Self::of_own(&ancestor)))
    }

    fn of_own(object: &JsObject) -> Option<Arc<Self>> {
        object.with(|content| content.module.clone())
    }

    /// Returns whether the module declares a [`LOOKUP_FUNCTION`].
    pub(crate) fn has_lookup_function(&self) -> bool {
        matches!(self.lookup, Some(PropertyLookup::Function(_)))
    }

    /// Calls a method that `object` does not declare. Returns `None` to fall back to JavaScript's built-in methods.
    pub(crate) fn call_undeclared(
        &self,
        ctx: &Call,
        object: &JsObject,
        name: &str,
        arguments: &[Dynamic],
    ) -> MethodResult {
        if INHERITED_METHODS.contains(&name) {
            return Ok(None);
        }

        let member = undeclared_property(ctx, object, name)?;
        if is_function(&member) {
            return call(ctx, &member, Some(&object.clone().into()), arguments.to_vec()).map(Some);
        }
        let is_other_value = !member.is_unit() || object.property(name).is_some();
        if is_other_value || !may_have_member(&self.path, name) {
            return Err(error::type_error(
                ctx,
                &format!("{}.{name} is not a function", self.name),
            ));
        }

        self.abort_at_missing_method(ctx, name)
    }

    fn abort_at_missing_method(&self, ctx: &Call, name: &str) -> MethodResult {
        // The real arangosh may have this method, so a `catch` must not mistake its absence for a script error.
        let advice = match installed_names(&self.path).next() {
            Some(module) => installation_advice(module, run_of(ctx)?.has_startup_directory).to_owned(),
            None => format!("`agencysh doc {}` lists its methods", self.path),
        };
        let message = format!(
            "{0}.{name} has no translation: the module {0} lacks it; {advice}",
            self.name
        );
        Err(error::unsupported(ctx, &message))
    }
}

/// Returns the path as in `import` of a file below `arangosh/`; `None` for other files.
fn module_path(file: &File) -> Option<&str> {
    let path = file.name().strip_prefix(SOURCE_PREFIX)?.strip_suffix(".rhai")?;
    if path.starts_with("arangosh/") {
        Some(path)
    } else {
        None
    }
}

/// Returns whether a file is below `arangosh/`.
pub(crate) fn follows_conventions(file: &File) -> bool {
    module_path(file).is_some()
}

/// Creates the object of a file below `arangosh/`, still without properties; `None` for other files.
pub(super) fn new_object(file: &File) -> Option<JsObject> {
    let path = module_path(file)?;
    let name = path.rsplit('/').next()?;
    let exports = file.declared_exports();

    let kind = match exported_function(&exports, name) {
        Some(function) => ObjectKind::Function(Arc::new(Function::Bound {
            function,
            this: Dynamic::UNIT,
            arguments: Vec::new(),
        })),
        None => ObjectKind::Plain,
    };
    let module = ArangoshModule {
        name: name.into(),
        path: path.into(),
        lookup: exported_function(&exports, LOOKUP_FUNCTION).map(PropertyLookup::Function),
        conversion: exported_function(&exports, CONVERSION_FUNCTION),
    };

    let object = JsObject::new(kind);
    object.with(|content| content.module = Some(Arc::new(module)));
    Some(object)
}

fn exported_function(exports: &[Export], name: &str) -> Option<Dynamic> {
    let export = exports
        .iter()
        .find(|export| export.is_function && export.name == name)?;
    Some(export.value.clone())
}

/// Returns the name and value of the property for an exported function; `None` if scripts are not to see it.
pub(super) fn function_property(function: Export) -> Option<(ImmutableString, Dynamic)> {
    if function.name == LOOKUP_FUNCTION || function.name == CONVERSION_FUNCTION {
        return None;
    }
    if let Some(name) = function.name.strip_prefix(GETTER_PREFIX) {
        let accessor = Accessor {
            getter: Some(function.value),
            setter: None,
        };
        return Some((name.into(), Dynamic::from(accessor)));
    }
    Some(plain_property(function))
}

/// For a function with a [`REST_PARAMETER`], returns the number of parameters before it.
pub(crate) fn parameters_before_rest(function: &LinkedFunction) -> Option<usize> {
    let (last, others) = function.parameters().split_last()?;
    if last != REST_PARAMETER || !follows_conventions(function.file()) {
        return None;
    }
    Some(others.len())
}

/// Reads an undeclared property of a module or handle. Returns `()` if there is none, and for all other objects.
pub(crate) fn undeclared_property(ctx: &Call, object: &JsObject, name: &str) -> Result {
    let Some(module) = ArangoshModule::of(object) else {
        return Ok(Dynamic::UNIT);
    };

    let value = match &module.lookup {
        Some(PropertyLookup::Function(lookup)) => call(ctx, lookup, Some(&object.clone().into()), vec![name.into()])?,
        Some(PropertyLookup::GlobalNames) => globals::predefined_value(ctx, name)?,
        None => Dynamic::UNIT,
    };
    if !value.is_unit() {
        return Ok(value);
    }

    // These names are read from any object, which is no reason to load one of ArangoDB's files.
    if PROBED_METHODS.contains(&name) || INHERITED_METHODS.contains(&name) {
        return Ok(Dynamic::UNIT);
    }
    counterparts::installed_member(ctx, &module.path, name)
}

/// Returns the value that is stored when `value` is assigned to a property of `object`.
pub(crate) fn assigned_value(ctx: &Call, object: &JsObject, name: &str, value: Dynamic) -> Result {
    match ArangoshModule::of(object).and_then(|module| module.conversion.clone()) {
        Some(conversion) => call(ctx, &conversion, None, vec![name.into(), value]),
        None => Ok(value),
    }
}

fn has_undeclared_property(ctx: &Call, object: &JsObject, name: &str) -> Result<bool> {
    let is_global = object.with(|content| matches!(content.owner, Some(ObjectOwner::Global)));
    if is_global && globals::is_only_fallback(ctx, name)? {
        return Ok(false);
    }
    Ok(!undeclared_property(ctx, object, name)?.is_unit())
}

/// `name in object`
pub(crate) fn has_property(ctx: &Call, object: &JsObject, name: &str) -> Result<bool> {
    Ok(object.property(name).is_some() || has_undeclared_property(ctx, object, name)?)
}

/// `object.hasOwnProperty(name)`
pub(crate) fn has_own_property(ctx: &Call, object: &JsObject, name: &str) -> Result<bool> {
    if has_own(object, name) {
        return Ok(true);
    }
    Ok(object.property(name).is_none() && has_undeclared_property(ctx, object, name)?)
}
