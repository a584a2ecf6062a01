//! `Tree`: a read-only view of JSON that scripts read like a map or an array.
//!
//! Rhai copies maps and arrays whenever it passes them. A tree, and each part of it, is passed in constant time.
//!
//! Indexing, iteration and `len` work on the JSON itself. Most other functions *open* the tree: they convert its top
//! level to a real map or array, whose containers are trees again, and call the ordinary function on that. Functions
//! that would change it throw `tree.read_only`. To *expand* a tree is to convert all its levels.
//!
//! Names such as `index$get$` and `get$len` are those under which Rhai looks up indexers and properties. These take
//! the tree by reference: Rhai would move it otherwise, although it may need it again for a write-back.

use std::any::TypeId;
use std::convert::Infallible;
use std::sync::Arc;

use agencysh_store::allocation::check_available;
use agencysh_store::{Object, Value, equal};
use rhai::{EvalAltResult, FuncRegistration, Module, Position};

use crate::call;
use crate::dispatch::{add_function, changing_method};
use crate::handle::HandleType;
use crate::kinds;
use crate::large_integer::from_unsigned;
use crate::library::Catalogue;
use crate::prelude::*;
use crate::read_secrets::remember_member;
use crate::rewrite::is_empty_write_back;
use crate::tree_pattern::TreePattern;

/// Functions that only read a map or an array. They are called on the top level of a tree, whose values are trees.
/// Each is listed with the numbers of arguments that it accepts.
const READERS: [(&str, &[usize]); 27] = [
    ("+", &[1]),
    ("all", &[1]),
    ("contains", &[1]),
    ("count_by", &[1]),
    ("extract", &[1, 2]),
    ("filter", &[1]),
    ("find", &[1, 2]),
    ("find_map", &[1, 2]),
    ("flat", &[0, 1]),
    ("group_by", &[1]),
    ("index_of", &[1, 2]),
    ("join", &[1]),
    ("map", &[1]),
    ("max", &[0]),
    ("min", &[0]),
    ("order", &[0, 1]),
    ("order_by", &[1]),
    ("order_desc", &[0]),
    ("reduce", &[1, 2]),
    ("reduce_rev", &[1, 2]),
    ("reversed", &[0]),
    ("some", &[1]),
    ("sum", &[0]),
    ("to_debug", &[0]),
    ("to_string", &[0]),
    ("values", &[0]),
    ("zip", &[2]),
];

/// Functions that change a map or an array.
const WRITERS: &[&str] = &[
    "+=",
    "append",
    "chop",
    "clear",
    "dedup",
    "drain",
    "fill_with",
    "insert",
    "mixin",
    "pad",
    "pop",
    "push",
    "remove",
    "retain",
    "reverse",
    "set",
    "shift",
    "sort",
    "sort_by",
    "sort_desc",
    "splice",
    "split",
    "truncate",
];

/// Maximum number of arguments of [`WRITERS`].
const MAX_WRITER_ARGUMENTS: usize = 3;

/// Functions that only read their receiver, but are not forwarded to the top level of a tree.
const OTHER_READERS: &[&str] = &[
    "ends_with",
    "for_each",
    "get",
    "is_empty",
    "keys",
    "len",
    "parse_float",
    "parse_int",
    "replaced",
    "select",
    "starts_with",
    "sub_string",
    "to_chars",
    "to_json",
    "to_lower",
    "to_map",
    "to_upper",
    "trimmed",
];

/// Returns whether the built-in method that has this name leaves its receiver as it is, unless its callback changes
/// `this`.
pub fn is_reader(catalogue: &Catalogue, method: &str) -> bool {
    if READERS.iter().any(|(name, _)| *name == method) || OTHER_READERS.contains(&method) {
        return true;
    }

    // A method of a handle changes the object behind it, unless maps, arrays or strings have one of the same name.
    let is_of_handle = HandleType::all().any(|handle| catalogue.methods(handle).any(|(name, _)| name == method));
    is_of_handle && !is_writer(method) && method != "replace"
}

/// Returns whether the built-in method that has this name changes its receiver. `split` does so only for an array.
pub(crate) fn is_writer(method: &str) -> bool {
    method != "split" && WRITERS.contains(&method)
}

/// A JSON object as a tree. `type_of` calls it "map", so that code which reads maps also reads trees.
#[derive(Clone)]
pub struct MapTree(Object);

impl MapTree {
    /// Returns a member, or `()` if there is none.
    fn member(&self, key: &str) -> Dynamic {
        self.find(key).unwrap_or_default()
    }

    fn find(&self, key: &str) -> Option<Dynamic> {
        self.0
            .get(key)
            .map(to_tree)
            .inspect(|value| remember_member(key, value))
    }

    fn keys(&self) -> Array {
        self.0.keys().map(|key| (&**key).into()).collect()
    }
}

/// A JSON array as a tree; "array" for `type_of`.
#[derive(Clone)]
pub struct ArrayTree(Arc<Vec<Value>>);

impl ArrayTree {
    /// Returns an element. A negative index counts from the end.
    fn element(&self, index: INT) -> Option<Dynamic> {
        let distance = usize::try_from(index.unsigned_abs()).ok()?;
        let index = if index < 0 {
            self.0.len().checked_sub(distance)?
        } else {
            distance
        };
        self.0.get(index).map(to_tree)
    }
}

/// Returns a tree for an array or an object, and the script value for anything else.
pub fn to_tree(value: &Value) -> Dynamic {
    match value {
        Value::Null => crate::convert::null(),
        Value::Bool(flag) => (*flag).into(),
        Value::Int(number) => (*number).into(),
        Value::UInt(number) => from_unsigned(*number),
        Value::Double(number) => (*number).into(),
        Value::String(text) => (&**text).into(),
        Value::Array(elements) => Dynamic::from(ArrayTree(Arc::clone(elements))),
        Value::Object(members) => Dynamic::from(MapTree(members.clone())),
    }
}

/// Returns the JSON of a tree, in constant time; `None` for other values.
pub fn of_tree(value: &Dynamic) -> Option<Value> {
    if let Some(tree) = value.read_lock::<MapTree>() {
        return Some(Value::Object(tree.0.clone()));
    }
    value
        .read_lock::<ArrayTree>()
        .map(|tree| Value::Array(Arc::clone(&tree.0)))
}

/// Returns a member or an element of a tree; `None` if it has none, or is no tree.
pub(crate) fn child(value: &Dynamic, key: &Dynamic) -> Option<Dynamic> {
    if let Some(tree) = value.read_lock::<MapTree>() {
        return tree.find(key.as_immutable_string_ref().ok()?.as_str());
    }
    value.read_lock::<ArrayTree>()?.element(key.as_int().ok()?)
}

/// Converts the top level of JSON to a map or an array; `convert` converts its values.
fn convert_level<E>(value: &Value, mut convert: impl FnMut(&Value) -> Result<Dynamic, E>) -> Result<Dynamic, E> {
    Ok(match value {
        Value::Array(elements) => elements.iter().map(convert).collect::<Result<Array, E>>()?.into(),
        Value::Object(members) => {
            let members = members.iter().map(|(key, value)| {
                let value = convert(value)?;
                remember_member(key, &value);
                Ok(((&**key).into(), value))
            });
            members.collect::<Result<Map, E>>()?.into()
        }
        scalar => to_tree(scalar),
    })
}

/// Converts JSON to a map or an array of trees.
pub(crate) fn top_level(value: &Value) -> Dynamic {
    let Ok(level) = convert_level::<Infallible>(value, |part| Ok(to_tree(part)));
    level
}

/// Converts a tree to a map or an array of trees; returns other values as they are.
pub fn open_tree(value: Dynamic) -> Dynamic {
    of_tree(&value).map_or(value, |json| top_level(&json))
}

/// Converts JSON to maps and arrays. `check` gets the length of each of them, and can stop the conversion.
pub fn expand<E>(value: &Value, check: &mut impl FnMut(usize) -> Result<(), E>) -> Result<Dynamic, E> {
    match value {
        Value::Array(elements) => check(elements.len())?,
        Value::Object(members) => check(members.len())?,
        _ => {}
    }
    convert_level(value, |part| expand(part, check))
}

/// Converts the trees in a value to maps and arrays, for code that cannot handle trees.
pub fn expand_trees(mut value: Dynamic) -> Dynamic {
    expand_in_place(&mut value);
    value
}

/// Unlike Rhai's `deep_scan`, this leaves out the variables that a closure has captured, since they may be locked.
fn expand_in_place(value: &mut Dynamic) {
    if let Some(json) = of_tree(value) {
        let Ok(plain) = expand::<Infallible>(&json, &mut |_| Ok(()));
        *value = plain;
        return;
    }
    if value.is_shared() {
        return;
    }

    if let Some(mut items) = value.write_lock::<Array>() {
        items.iter_mut().for_each(expand_in_place);
    }
    if let Some(mut map) = value.write_lock::<Map>() {
        map.values_mut().for_each(expand_in_place);
    }
}

/// Converts JSON to maps and arrays.
///
/// # Errors
/// The run has to end; `limit.address_space`.
pub fn script_value(run: &Run, value: &Value) -> Result<Dynamic> {
    const CONTAINERS_BETWEEN_CHECKS: u32 = 256;
    // A growing array holds its former block beside one of twice the size.
    const BYTES_PER_MEMBER: usize = 3 * size_of::<Dynamic>();

    let mut containers = 0_u32;
    expand(value, &mut |length| {
        check_available(length * BYTES_PER_MEMBER)?;
        containers = containers.wrapping_add(1);
        if containers.is_multiple_of(CONTAINERS_BETWEEN_CHECKS) {
            run.control.check_run()?;
        }
        Ok(())
    })
}

fn length(count: usize) -> INT {
    INT::try_from(count).unwrap_or(INT::MAX)
}

/// Compares a tree with any value, as `==` compares maps and arrays.
fn is_equal(a: &Dynamic, b: &Dynamic) -> bool {
    let pair = as_json(a).zip(as_json(b));
    pair.is_some_and(|(a, b)| a.ptr_eq(&b) || equal(&a, &b))
}

fn as_json(value: &Dynamic) -> Option<Value> {
    of_tree(value).or_else(|| to_json(value).ok().map(Value::from))
}

fn read_only() -> Box<EvalAltResult> {
    let message = "a tree is read-only: change a copy, made with to_map() or to_array()";
    NativeError::without_number(kinds::TREE_READ_ONLY, ErrorName::TypeError, message).into_engine_error(Position::NONE)
}

/// Rejects an assignment unless the value is unchanged. Rhai writes `tree.name` back after `tree.name.len()`.
fn reject_change(old: Option<Dynamic>, new: &Dynamic) -> EngineResult<Dynamic> {
    match old {
        Some(old) if is_equal(&old, new) => Ok(Dynamic::UNIT),
        _ => Err(read_only()),
    }
}

pub(crate) fn register(module: &mut Module) {
    add_map_functions(module);
    add_array_functions(module);
    for (tree, index, copy) in [
        (TypeId::of::<MapTree>(), TypeId::of::<ImmutableString>(), "to_map"),
        (TypeId::of::<ArrayTree>(), TypeId::of::<INT>(), "to_array"),
    ] {
        add_common_functions(module, tree, index, copy);
        add_as_argument(module, tree);
        add_comparisons(module, tree);
    }
}

fn add_map_functions(module: &mut Module) {
    module.set_custom_type::<MapTree>("map");
    module.set_iter(TypeId::of::<MapTree>(), |tree| {
        Box::new(tree.cast::<MapTree>().keys().into_iter())
    });

    module.set_native_fn("get", |tree: MapTree, key: &str| Ok(tree.member(key)));
    module.set_native_fn("index$get$", |call: Call, tree: &mut MapTree, key: &str| {
        match tree.find(key) {
            Some(value) => Ok(value),
            None if call.engine().fail_on_invalid_map_property() => {
                Err(EvalAltResult::ErrorPropertyNotFound(key.to_owned(), Position::NONE).into())
            }
            None => Ok(Dynamic::UNIT),
        }
    });
    // Rhai gives every value a `tag` property, which would hide such a member. This error makes it try the indexer.
    module.set_native_fn("get$tag", |_: &mut MapTree| -> EngineResult<Dynamic> {
        Err(EvalAltResult::ErrorDotExpr(String::new(), Position::NONE).into())
    });
    let types = [TypeId::of::<MapTree>(), TypeId::of::<Dynamic>()];
    add_by_reference(module, "set$tag", &types, |_, arguments| {
        reject_change(child(arguments[0], &"tag".into()), arguments[1])
    });

    module.set_native_fn("contains", |tree: MapTree, key: &str| Ok(tree.0.get(key).is_some()));
    module.set_native_fn("keys", |tree: MapTree| Ok(tree.keys()));
    module.set_native_fn("len", |tree: MapTree| Ok(length(tree.0.len())));
    module.set_native_fn("is_empty", |tree: MapTree| Ok(tree.0.is_empty()));

    module.set_native_fn("select", |ctx: Call, tree: MapTree, pattern: &str| {
        call(&ctx, "select", |run| {
            TreePattern::parse(pattern)?.select(run, &Value::Object(tree.0))
        })
    });

    module.set_native_fn("to_json", |tree: MapTree| map_to_json(&Dynamic::from(tree)));
    module.set_native_fn("to_json", |map: Map| map_to_json(&map.into()));
}

/// Returns the same text as `json::stringify`. Rhai's own `to_json` writes only the type name of a tree, a handle or a
/// large integer.
fn map_to_json(map: &Dynamic) -> EngineResult<String> {
    let json = to_json(map).map_err(|error| error.into_engine_error(Position::NONE))?;
    Ok(json.to_string())
}

fn add_array_functions(module: &mut Module) {
    module.set_custom_type::<ArrayTree>("array");
    module.set_iter(TypeId::of::<ArrayTree>(), |tree| {
        let elements = tree.cast::<ArrayTree>().0;
        Box::new((0..elements.len()).map(move |index| to_tree(&elements[index])))
    });

    module.set_native_fn("index$get$", |tree: &mut ArrayTree, index: INT| {
        let element = tree.element(index);
        Ok(element.ok_or(EvalAltResult::ErrorArrayBounds(tree.0.len(), index, Position::NONE))?)
    });
    module.set_native_fn("get", |tree: ArrayTree, index: INT| {
        Ok(tree.element(index).unwrap_or_default())
    });

    // This is not one of the `READERS`, because `to_map` of the other kind of tree makes a copy.
    add_method(module, TypeId::of::<ArrayTree>(), "to_map", 0, |ctx, pairs, _| {
        ctx.call_native_fn_raw("to_map", true, &mut [&mut top_level(&pairs)])
    });

    // As for arrays, these are both methods and properties.
    for prefix in ["", "get$"] {
        module.set_native_fn(format!("{prefix}len"), |tree: &mut ArrayTree| Ok(length(tree.0.len())));
        module.set_native_fn(format!("{prefix}is_empty"), |tree: &mut ArrayTree| {
            Ok(tree.0.is_empty())
        });
    }
}

/// Adds a function of a tree with `count` further arguments of any type.
fn add_method(
    module: &mut Module,
    tree: TypeId,
    name: &str,
    count: usize,
    method: impl Fn(&Call, Value, &mut [&mut Dynamic]) -> EngineResult<Dynamic> + Send + Sync + 'static,
) {
    let types = [vec![tree], vec![TypeId::of::<Dynamic>(); count]].concat();
    add_function(module, FuncRegistration::new(name), types, move |ctx, arguments| {
        // Rhai has chosen this overload by the type of the first argument, so that is always a tree.
        method(&ctx, of_tree(arguments[0]).unwrap_or_default(), &mut arguments[1..])
    });
}

/// Adds a function that gets its first argument by reference, even if that is a constant.
fn add_by_reference(
    module: &mut Module,
    name: &str,
    types: &[TypeId],
    run: impl Fn(&Call, &mut [&mut Dynamic]) -> EngineResult<Dynamic> + Send + Sync + 'static,
) {
    FuncRegistration::new(name).set_into_module_raw(module, types, changing_method(run));
}

/// Adds the functions common to both kinds of trees. `copy` names the function that converts a tree.
fn add_common_functions(module: &mut Module, tree: TypeId, index: TypeId, copy: &'static str) {
    add_method(module, tree, copy, 0, move |ctx, value, _| {
        call(ctx, copy, |run| script_value(run, &value))
    });

    let any = TypeId::of::<Dynamic>();
    add_by_reference(module, "index$set$", &[tree, index, any], |_, arguments| {
        if is_empty_write_back(arguments[1], arguments[2]) {
            return Ok(Dynamic::UNIT);
        }
        reject_change(child(arguments[0], arguments[1]), arguments[2])
    });

    add_method(module, tree, "for_each", 1, |ctx, value, others| {
        let mut level = top_level(&value);
        let _ = ctx.call_native_fn_raw("for_each", true, &mut [&mut level, others[0]])?;
        reject_change(Some(to_tree(&value)), &level)
    });

    for (name, counts) in READERS {
        for &count in counts {
            add_method(module, tree, name, count, move |ctx, value, others| {
                let mut level = top_level(&value);
                let mut arguments = vec![&mut level];
                arguments.extend(others.iter_mut().map(|other| &mut **other));
                ctx.call_native_fn_raw(name, true, &mut arguments)
            });
        }
    }

    for name in WRITERS {
        for count in 0..=MAX_WRITER_ARGUMENTS {
            add_method(module, tree, name, count, |_, _, _| Err(read_only()));
        }
    }
}

/// Adds the functions that join a tree to an array or a map.
fn add_as_argument(module: &mut Module, tree: TypeId) {
    let any = TypeId::of::<Dynamic>();
    let array = TypeId::of::<Array>();
    let mut overloads = vec![
        ("zip", vec![array, tree, any]),
        ("splice", vec![array, any, tree]),
        ("splice", vec![array, any, any, tree]),
    ];
    for plain in [array, TypeId::of::<Map>()] {
        overloads.extend(["+", "+=", "append", "fill_with", "mixin"].map(|name| (name, vec![plain, tree])));
    }

    for (name, types) in overloads {
        add_by_reference(module, name, &types, move |ctx, arguments| {
            for argument in &mut arguments[1..] {
                **argument = open_tree(argument.take());
            }
            ctx.call_native_fn_raw(name, true, arguments)
        });
    }
}

fn add_comparisons(module: &mut Module, tree: TypeId) {
    let any = TypeId::of::<Dynamic>();
    for (name, expected) in [("==", true), ("!=", false)] {
        for types in [[tree, any], [any, tree]] {
            add_function(module, FuncRegistration::new(name), types, move |_, operands| {
                Ok((is_equal(operands[0], operands[1]) == expected).into())
            });
        }
    }
}
