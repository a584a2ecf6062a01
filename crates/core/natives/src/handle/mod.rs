//! Handles: the opaque values with which scripts refer to things, such as a server or a replicated log.
//!
//! A handle has properties, which never change, and methods. The methods are the built-in functions of the namespace
//! that is named after its type, and the public functions of its module in the standard library, which get it as
//! `this`. Everything else is the same for all handles, and is registered here. `scripted` has the handles that the
//! standard library creates.

mod scripted;

use std::any::TypeId;
use std::sync::LazyLock;

use agencysh_client::AgencyClient;
use agencysh_cluster::Cluster;
use agencysh_runtime::dispatch::method_arities;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::prelude::*;
use agencysh_runtime::reference::NativeDoc;
use agencysh_runtime::tree::MapTree;
use agencysh_runtime::{call, nearest};
use rhai::Module;

use crate::LIBRARY;
use crate::cluster::writer::SharedWriter;
use crate::cluster::{ServerHandle, Shard};
use crate::data::cell::Cell;
use crate::handle_trait::{Handle, HandleDeclaration};
use scripted::ScriptedHandle;

pub use agencysh_runtime::handle::{HandleType, key};

/// The functions that return an array of handles, with the type of its elements.
const ELEMENT_TYPES: &[(&str, &str)] = &[
    ("agency.agents", "Server"),
    ("cluster.servers", "Server"),
    ("cluster.shards", "Shard"),
    ("collection.shards", "Shard"),
    ("jobs::all", "Job"),
    ("log.followers", "Server"),
    ("log.participants", "Server"),
    ("logs::all", "Log"),
    ("recovery::logs_of", "Log"),
    ("servers::revive_all", "Server"),
    ("servers::rolling_restart", "Server"),
    ("shard.followers", "Server"),
];

/// Defines the functions that have to go through all types of handles, so that these are listed only once.
macro_rules! handle_types {
    ($($handle:ty),+) => {
        /// Returns the types of all handles.
        pub fn types() -> &'static [HandleType] {
            static TYPES: LazyLock<Vec<HandleType>> = LazyLock::new(|| vec![$(describe::<$handle>()),+]);
            &TYPES
        }

        /// Returns the cluster that a handle names. A handle of `db` has only an origin.
        pub fn cluster_of(value: &Dynamic) -> Option<Cluster> {
            if let Some(cluster) = value.read_lock::<Cluster>() {
                return Some(cluster.clone());
            }
            $(if let Some(handle) = value.read_lock::<$handle>() {
                return handle.property("cluster").ok()??.try_cast();
            })+
            None
        }

        /// Returns a handle of the cluster `from` for use in the run that has `to`; `None` if the clusters differ.
        pub fn rebound(value: &Dynamic, from: &Cluster, to: &Cluster) -> Result<Option<Dynamic>> {
            if !to.is_same(&from.with_control(to.control().independent()))? {
                return Ok(None);
            }
            $(if let Some(handle) = value.read_lock::<$handle>() {
                return Ok(Some(Dynamic::from(handle.through(to)?)));
            })+
            Ok(None)
        }

        /// Registers the types with their properties and operators.
        pub(crate) fn register(module: &mut Module) {
            HandleType::declare(types());
            $(register_type::<$handle>(module);)+
            scripted::register_constructor(module);
        }
    };
}

handle_types!(
    AgencyClient,
    Cluster,
    ServerHandle,
    Shard,
    SharedWriter,
    Cell,
    ScriptedHandle<scripted::CollectionKind>,
    ScriptedHandle<scripted::CursorKind>,
    ScriptedHandle<scripted::JobKind>,
    ScriptedHandle<scripted::LogKind>,
    ScriptedHandle<scripted::TransactionKind>
);

/// Finds a type by its name (`Server`), or by the receiver in the signatures of its methods (`server`).
pub fn type_named(name: &str) -> Option<&'static HandleType> {
    types().iter().find(|handle| handle.name.eq_ignore_ascii_case(name))
}

/// Returns the type of the elements, such as `Server`, if a function returns an array of handles.
pub fn element_type(function: &NativeDoc) -> Option<&'static str> {
    // A short form has `::` in place of the dot.
    let name = function.signature.callee.replace("::", ".");
    let listed = ELEMENT_TYPES
        .iter()
        .find(|(callee, _)| callee.replace("::", ".") == name);
    listed.map(|(_, element)| *element)
}

/// Returns the names of the methods of a type, sorted.
pub fn method_names(catalogue: &Catalogue, handle: &HandleType) -> Vec<&'static str> {
    let mut names: Vec<&str> = catalogue.methods(handle).map(|(name, _)| name).collect();
    // There is an entry for each number of arguments that a method accepts.
    names.sort_unstable();
    names.dedup();
    names
}

/// Returns what a script probably means by a member `name` that it uses wrongly, such as `state()` for `state`.
pub fn intended_member(catalogue: &Catalogue, handle: &HandleType, name: &str) -> Option<String> {
    if let Some((_, alternative)) = handle.alternatives.iter().find(|(guess, _)| *guess == name) {
        return Some((*alternative).to_owned());
    }

    let members = [&method_names(catalogue, handle), handle.properties].concat();
    let member = if members.contains(&name) {
        name
    } else {
        nearest(name, &members)?
    };
    Some(if handle.properties.contains(&member) {
        member.to_owned()
    } else if catalogue.has_method(handle, member, 0) {
        format!("{member}()")
    } else {
        format!("{member}(…)")
    })
}

/// Returns the message for a property that a type does not have, with the remedy.
pub fn unknown_property(catalogue: &Catalogue, handle: &HandleType, name: &str) -> String {
    let noun = handle.noun;
    let remedy = match intended_member(catalogue, handle, name) {
        Some(call) if method_names(catalogue, handle).contains(&name) => {
            return format!("'{name}' of {noun} is a method: write {call}");
        }
        _ if let Some(usage) = handle.usage => usage.to_owned(),
        Some(member) => format!("did you mean '{member}'?"),
        None if handle.properties.is_empty() => {
            format!("it has only the methods {}", method_names(catalogue, handle).join(", "))
        }
        None => format!("the properties are {}", handle.properties.join(", ")),
    };
    format!("{noun} has no property '{name}': {remedy}")
}

/// Builds the description of a type from its declaration, and collects the built-in functions of its namespace that
/// take it as their receiver.
fn describe<T: Handle>() -> HandleType {
    let HandleDeclaration {
        name,
        noun,
        module,
        properties,
        key_property,
        alternatives,
        usage,
        ..
    } = T::DECLARATION;
    let id = TypeId::of::<T>();

    let mut built_in_methods = Vec::new();
    let files = LIBRARY.functions.iter();
    let files = files.filter(|functions| functions.namespace.eq_ignore_ascii_case(name));
    for native in files.flat_map(|functions| functions.manifest.functions()) {
        for count in method_arities(native, id) {
            built_in_methods.push((native.name(), count));
        }
    }

    HandleType {
        name,
        noun,
        id,
        module,
        properties,
        key_property,
        alternatives,
        usage,
        built_in_methods,
        label: |value| Some(value.read_lock::<T>()?.label()),
        is_same: |left, right| match (left.read_lock::<T>(), right.read_lock::<T>()) {
            (Some(left), Some(right)) => left.is_same(&right).unwrap_or(false),
            _ => false,
        },
        key: |value| value.read_lock::<T>()?.key(),
    }
}

/// Registers one type with Rhai, which knows a getter by the name `get$NAME` and an indexer by the name `index$get$`.
fn register_type<T: Handle>(module: &mut Module) {
    module.set_custom_type::<T>(T::DECLARATION.name);
    module.set_native_fn("to_string", |handle: T| Ok(handle.text()));
    module.set_native_fn("to_debug", |handle: T| Ok(handle.debug_text()));

    // For a property without a getter, Rhai builds an error and then tries the indexer, which suggests a similar name.
    module.set_native_fn("index$get$", read_property::<T>);
    for name in [T::DECLARATION.properties, T::DECLARATION.private_properties].concat() {
        module.set_native_fn(format!("get${name}"), move |ctx: Call, handle: &mut T| {
            read_property(ctx, handle, name)
        });
    }

    for (operator, if_equal) in [("==", true), ("!=", false)] {
        module.set_native_fn(operator, move |ctx: Call, left: T, right: T| {
            call(&ctx, operator, |_| Ok(left.is_same(&right)? == if_equal))
        });
    }
    if T::DECLARATION.key_property.is_some() {
        register_name_comparisons::<T>(module);
    }
}

fn read_property<T: Handle>(ctx: Call, handle: &mut T, name: &str) -> EngineResult<Dynamic> {
    call(&ctx, T::DECLARATION.name, |run| {
        let unknown = || NativeError::bad_parameter(unknown_property(run.catalogue, &describe::<T>(), name));
        handle.property(name)?.ok_or_else(unknown)
    })
}

/// Lets a handle equal its names, and be `in` a map that has one of them as a key. For arrays, Rhai calls `==`.
fn register_name_comparisons<T: Handle>(module: &mut Module) {
    for (operator, if_equal) in [("==", true), ("!=", false)] {
        let compare = move |ctx: Call, handle: T, name: &str| {
            call(&ctx, operator, |_| Ok(handle.has_any_name(&[name])? == if_equal))
        };
        module.set_native_fn(operator, compare);
        module.set_native_fn(operator, move |ctx: Call, name: &str, handle: T| {
            compare(ctx, handle, name)
        });
        // The ids of logs and jobs are numbers.
        module.set_native_fn(operator, move |ctx: Call, handle: T, id: INT| {
            compare(ctx, handle, &id.to_string())
        });
        module.set_native_fn(operator, move |ctx: Call, id: INT, handle: T| {
            compare(ctx, handle, &id.to_string())
        });
    }

    module.set_native_fn("contains", |ctx: Call, map: &mut Map, handle: T| {
        is_key(&ctx, map, &handle)
    });
    module.set_native_fn("contains", |ctx: Call, tree: MapTree, handle: T| {
        let map = crate::open_tree(Dynamic::from(tree)).try_cast().unwrap_or_default();
        is_key(&ctx, &map, &handle)
    });
}

fn is_key(ctx: &Call, map: &Map, handle: &impl Handle) -> EngineResult<bool> {
    let keys: Vec<&str> = map.keys().map(|key| key.as_str()).collect();
    call(ctx, "in", |_| handle.has_any_name(&keys))
}

#[cfg(test)]
mod tests {
    use agencysh_test_support::engine::CATALOGUE;

    use super::*;

    #[test]
    fn a_built_in_method_is_in_the_namespace_of_its_type() {
        for doc in CATALOGUE.built_in_reference() {
            if let Some(handle) = doc.signature.receiver().and_then(type_named) {
                let is_listed = CATALOGUE.method_docs(handle).any(|method| method == doc);
                assert!(is_listed, "{}", doc.signature);
            }
        }
    }

    #[test]
    fn the_listed_functions_return_arrays() {
        let functions = CATALOGUE
            .built_in_reference()
            .iter()
            .chain(CATALOGUE.modules_reference());
        let functions: Vec<_> = functions
            .filter(|doc| !doc.namespace.starts_with("arangosh/"))
            .collect();
        for (callee, _) in ELEMENT_TYPES {
            let function = functions.iter().find(|function| function.signature.callee == *callee);
            assert_eq!(function.expect(callee).signature.result.as_deref(), Some("array"));
        }
    }
}
