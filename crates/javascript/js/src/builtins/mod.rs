//! JavaScript's built-in names, such as `Math.floor`. The translator looks them up, and scripts use them as values.
//!
//! * this file: looks up a name, and creates its value
//! * `table`: declares the names
//! * [`buffer`], [`date`], [`json`], [`math`]: implement `Buffer`, `Date`, `JSON` and `Math`
//! * `date_parser`: the formats that `Date.parse` accepts
//! * [`gaps`]: the members and parameters that arangosh has and we lack
//! * `replacement`: rejects changes to built-in objects and modules that translated code would not see

pub mod buffer;
pub mod date;
pub(crate) mod date_parser;
pub mod environment;
pub mod gaps;
pub mod json;
pub mod math;
pub(crate) mod replacement;
mod table;

use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::sync::{LazyLock, Mutex};

use agencysh_macros::natives;
use agencysh_runtime::lock;
use agencysh_store::ErrorCode;
use rhai::Dynamic;

use crate::builtins::replacement::ObjectOwner;
use crate::functions::function::{Function, get_property};
use crate::functions::native::Native;
use crate::objects::object::{JsObject, ObjectKind};
use crate::objects::prototypes::{BuiltinMethod, missing_methods};
use crate::values::coercion::to_string;
use crate::values::convert::{from_len, from_number};
use crate::{Call, Result, error, run_of};

/// The kind of a built-in JavaScript name. `js::builtin(path)` returns any of these as a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Builtin {
    /// A function that has a counterpart with the same arguments in the `js` namespace.
    Function {
        /// Its name in the namespace `js`.
        name: &'static str,
        /// How many arguments a direct call of the `js` function accepts.
        arguments: RangeInclusive<usize>,
    },
    /// A constant, or a method such as `Array.prototype.slice`.
    Value,
    /// An object such as `Math`, whose members can all be looked up by path.
    Namespace,
    /// A class.
    Class,
}

/// Looks up a built-in name by its path, such as `Math.floor`, `lodash.sortBy` or `assertions.assertEqual`.
pub fn builtin(path: &str) -> Option<Builtin> {
    Some(match NODES.get(path)?.definition {
        Definition::Function(native) => Builtin::Function {
            name: native.name(),
            arguments: native.arguments(),
        },
        Definition::Number(_) | Definition::Text(_) | Definition::Method(_) => Builtin::Value,
        Definition::Namespace => Builtin::Namespace,
        Definition::Class(_) => Builtin::Class,
    })
}

/// Returns whether a name is that of one of jsunity's assertions, such as `assertEqual` or `fail`.
pub(crate) fn is_assertion(name: &str) -> bool {
    let names = NODES.get("assertions").map(|node| node.members.as_slice());
    names.unwrap_or_default().iter().any(|known| known == name)
}

/// Like [`is_assertion`], but also for the names in `js`, such as `assert_equal`.
pub(crate) fn is_any_assertion(name: &str) -> bool {
    let mut functions = table::FUNCTIONS.iter();
    functions.any(|(path, in_js)| {
        path.strip_prefix("assertions.")
            .is_some_and(|own| own == name || *in_js == name)
    })
}

/// Returns whether a path is `root`, or that of one of its members.
pub(crate) fn is_within(path: &str, root: &str) -> bool {
    path.strip_prefix(root)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Returns the functions of `js` for the built-in name `root` and its members, except those that also stand for syntax.
pub(crate) fn functions_of(root: &str) -> impl Iterator<Item = &'static str> {
    let all = table::FUNCTIONS.iter().chain(table::CONSTRUCTORS);
    all.filter(move |(path, name)| is_within(path, root) && !table::OF_SYNTAX.contains(name))
        .map(|(_, name)| *name)
}

/// Returns lodash's name for an underscore function, such as `includes` for `contains`.
pub fn lodash_name(name: &str) -> &str {
    let renamed = table::UNDERSCORE.iter().find(|(own, _)| *own == name);
    renamed.map_or(name, |(_, in_lodash)| in_lodash)
}

#[derive(Clone, Copy)]
enum Definition {
    Function(Native),
    Method(BuiltinMethod),
    Class(&'static str),
    Namespace,
    Number(f64),
    Text(&'static str),
}

/// A name in the tree of built-ins. All hosts share this tree, and `create` makes their own values from it.
struct BuiltinNode {
    definition: Definition,
    /// The names below this one, such as `floor` for `Math`.
    members: Vec<String>,
}

/// All names, by their paths.
static NODES: LazyLock<HashMap<String, BuiltinNode>> = LazyLock::new(|| {
    let definitions = definitions();
    let mut nodes: HashMap<String, BuiltinNode> = HashMap::new();
    for (path, definition) in &definitions {
        let node = BuiltinNode {
            definition: *definition,
            members: Vec::new(),
        };
        nodes.insert(path.clone(), node);
    }

    for (parent, name) in definitions.iter().filter_map(|(path, _)| path.rsplit_once('.')) {
        if let Some(parent) = nodes.get_mut(parent) {
            parent.members.push(name.to_owned());
        }
    }
    nodes
});

/// Every path with its definition, in the order in which members are added to their objects.
fn definitions() -> Vec<(String, Definition)> {
    let mut all = Vec::new();
    let mut add = |path: &str, definition| all.push((path.to_owned(), definition));

    for path in table::NAMESPACES {
        add(path, Definition::Namespace);
    }
    for name in table::CLASSES {
        add(name, Definition::Class(name));
    }
    for (path, number) in table::CONSTANTS {
        add(path, Definition::Number(*number));
    }

    define_functions(&mut add);
    define_prototypes(&mut add);
    define_error_codes(&mut add);
    all
}

/// Defines the functions of the table, and underscore's names for lodash's functions.
fn define_functions(add: &mut impl FnMut(&str, Definition)) {
    for (path, name) in table::FUNCTIONS {
        let Some(entry) = crate::function_named(name) else {
            continue;
        };
        let function = Definition::Function(Native::new(entry));
        add(path, function);

        if let Some(in_lodash) = path.strip_prefix("lodash.") {
            // underscore gets the function under each name that means it. That includes lodash's name, unless it
            // means another function there, as `flatten` does.
            let names = table::UNDERSCORE.iter().map(|(own, _)| *own).chain([in_lodash]);
            for own in names.filter(|own| lodash_name(own) == in_lodash) {
                add(&format!("underscore.{own}"), function);
            }
        }
    }
}

/// Defines paths such as `Array.prototype` and `Array.prototype.slice`.
fn define_prototypes(add: &mut impl FnMut(&str, Definition)) {
    for class in table::PROTOTYPES {
        add(&format!("{class}.prototype"), Definition::Namespace);
        for method in BuiltinMethod::all(class) {
            add(
                &format!("{class}.prototype.{}", method.name),
                Definition::Method(method),
            );
        }
    }
}

/// Defines paths such as `errors.ERROR_ARANGO_CONFLICT`, each with its `code` and `message`.
fn define_error_codes(add: &mut impl FnMut(&str, Definition)) {
    for &error in ErrorCode::ALL {
        let path = format!("errors.ERROR_{}", error.name());
        add(&path, Definition::Namespace);
        add(&format!("{path}.code"), Definition::Number(error.number().into()));
        add(&format!("{path}.message"), Definition::Text(error.message()));
    }
}

/// Creates the value of a path, with all its members.
fn create(path: &str) -> Dynamic {
    let Some(node) = NODES.get(path) else {
        return Dynamic::UNIT;
    };

    let value = match node.definition {
        Definition::Number(number) => from_number(number),
        Definition::Text(text) => text.into(),
        Definition::Function(native) => Function::Native(native).into_value(),
        Definition::Method(method) => Function::Method(method).into_value(),
        Definition::Class(name) => Function::BuiltInClass(name).into_value(),
        Definition::Namespace => JsObject::new(ObjectKind::Plain).into(),
    };

    if let Some(object) = JsObject::of(&value) {
        // The members of JavaScript's own objects are not enumerable, unlike those of a module such as `errors`.
        let is_enumerable = object.function().is_none() && !path.starts_with(char::is_uppercase);
        let insert = if is_enumerable {
            JsObject::insert
        } else {
            JsObject::insert_hidden
        };
        for name in &node.members {
            insert(&object, name.as_str(), create(&format!("{path}.{name}")));
        }
        add_implicit_members(&object, path);
        object.with(|content| content.owner = Some(ObjectOwner::BuiltIn(path.into())));
    }
    value
}

/// Adds the members that have no path of their own, and that a script therefore reaches only at run time.
fn add_implicit_members(object: &JsObject, path: &str) {
    let methods = path.strip_suffix(".prototype").into_iter().flat_map(missing_methods);
    for name in table::missing_functions(path).iter().copied().chain(methods) {
        object.insert_hidden(name, Function::Missing(format!("{path}.{name}")).into_value());
    }

    if object.function().is_some() {
        object.insert_hidden("name", last_part(path).into());
        // The lengths are not known for the functions of libraries, such as `lodash.map`.
        if path.starts_with(char::is_uppercase) || !path.contains('.') {
            object.insert_hidden("length", from_len(length(path)));
        }
        object.with(|content| {
            content
                .read_only
                .extend(["length", "name", "prototype"].map(Into::into))
        });
    }

    // A prototype refers back to its class. Those of errors also have the defaults for `name` and `message`.
    if let Some(prototype) = object
        .own_property("prototype")
        .and_then(|prototype| JsObject::of(&prototype))
    {
        prototype.insert_hidden("constructor", object.clone().into());
        if path.ends_with("Error") {
            prototype.insert_hidden("name", path.into());
            prototype.insert_hidden("message", "".into());
        }
    }
}

fn last_part(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

/// The `length` of one of JavaScript's functions.
pub(crate) fn length(path: &str) -> usize {
    let name = last_part(path);
    for (length, names) in table::LENGTHS {
        if names.contains(&path) || names.contains(&name) {
            return *length;
        }
    }

    // The table omits the getters of dates, and most functions with one parameter.
    if path.starts_with("Date.prototype.get") { 0 } else { 1 }
}

/// Looks up a built-in class of errors.
pub(crate) fn error_class(name: &str) -> Option<&'static str> {
    table::CLASSES
        .iter()
        .copied()
        .find(|class| *class == name && class.ends_with("Error"))
}

/// Caches the top-level built-ins, such as `Math`, that the scripts of a host have used.
#[derive(Default)]
struct Roots(Mutex<HashMap<String, Dynamic>>);

/// Returns the value at a path. Repeated calls return the same object.
pub(crate) fn value(ctx: &Call, path: &str) -> Result {
    if !NODES.contains_key(path) {
        return Err(error::unsupported(ctx, &format!("there is no built-in '{path}'")));
    }
    let Some((parent, name)) = path.rsplit_once('.') else {
        let roots = run_of(ctx)?.extension::<Roots>();
        return Ok(lock(&roots.0)
            .entry(path.to_owned())
            .or_insert_with(|| create(path))
            .clone());
    };

    let parent = JsObject::of(&value(ctx, parent)?);
    parent.map_or(Ok(Dynamic::UNIT), |parent| get_property(ctx, &parent, name))
}

#[natives("js")]
pub mod natives {
    /// Returns one of JavaScript's own functions, classes, objects or constants as a value.
    ///
    /// `js::builtin(path: string) -> any`
    ///
    /// `path` is a name such as "parseInt", "Math.PI", "Error", "console", "lodash.sortBy", "assertions.fail" or
    /// "errors.ERROR_ARANGO_CONFLICT.code". A function takes any number of arguments; call it with `js::invoke`.
    /// Errors: `port.unsupported` for an unknown path, which ends the run as `js::unsupported` does.
    /// arangosh equivalent: the name itself.
    ///
    /// ```rhai
    /// assert::equal(js::list(["1", "2.5"]).map(js::builtin("Number")), [1, 2.5]);
    /// assert::equal(js::builtin("Math").floor(2.5), 2);
    /// ```
    fn builtin(ctx: &Call, path: Dynamic) -> Result {
        value(ctx, &to_string(ctx, &path)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_function_of_the_table_exists_and_has_a_parent() {
        for (path, name) in table::FUNCTIONS {
            assert!(
                matches!(builtin(path), Some(Builtin::Function { name: found, .. }) if found == *name),
                "{path}"
            );
            assert!(
                path.rsplit_once('.')
                    .is_none_or(|(parent, _)| builtin(parent).is_some()),
                "{path}"
            );
        }
    }

    #[test]
    fn a_path_resolves_to_the_kind_of_its_builtin() {
        for (path, expected) in [
            (
                "JSON.stringify",
                Some(Builtin::Function {
                    name: "stringify",
                    arguments: 1..=3,
                }),
            ),
            (
                "Math.max",
                Some(Builtin::Function {
                    name: "max",
                    arguments: 0..=12,
                }),
            ),
            ("Number.MAX_SAFE_INTEGER", Some(Builtin::Value)),
            ("errors.ERROR_ARANGO_CONFLICT.code", Some(Builtin::Value)),
            ("lodash", Some(Builtin::Namespace)),
            ("TypeError", Some(Builtin::Class)),
            ("errors.ERROR_OF_NO_KIND", None),
        ] {
            assert_eq!(builtin(path), expected, "{path}");
        }
    }
}
