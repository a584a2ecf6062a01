//! The handles that the standard library creates, and whose methods are all written in Rhai.
//!
//! Rust only stores their label and properties, which the library passes to `new_handle`. In each declaration, `module`
//! has the methods, and `alternatives` pairs a member that users are likely to guess with what an error suggests.

use std::marker::PhantomData;
use std::sync::Arc;

use agencysh_cluster::Cluster;
use agencysh_runtime::call;
use agencysh_runtime::prelude::*;
use rhai::Module;

use crate::cluster::arango::origin::Origin;
use crate::handle_trait::{Handle, HandleDeclaration};

/// The kind of a [`ScriptedHandle`]. This is a type parameter because Rhai selects methods by the Rust type.
pub(super) trait ScriptedKind: Clone + Send + Sync + 'static {
    const DECLARATION: HandleDeclaration;
}

#[derive(Clone)]
pub(super) struct CollectionKind;

impl ScriptedKind for CollectionKind {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        module: Some("db/collection"),
        properties: &["database", "id", "name"],
        private_properties: &["_origin", "_transaction", "_type"],
        key_property: Some("name"),
        alternatives: &[
            ("contains", "exists(…)"),
            ("document", "get(…)"),
            ("is_empty", "count() == 0"),
            ("len", "count()"),
            ("save", "insert(…)"),
            ("values", "all()"),
        ],
        ..HandleDeclaration::new("Collection", "a collection")
    };
}

#[derive(Clone)]
pub(super) struct CursorKind;

impl ScriptedKind for CursorKind {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        module: Some("db/cursor"),
        private_properties: &["_count", "_database", "_origin", "_state"],
        alternatives: &[
            ("all", "rest()"),
            ("is_empty", "has_next() == false"),
            ("len", "count()"),
            ("to_array", "rest()"),
        ],
        ..HandleDeclaration::new("Cursor", "a cursor")
    };
}

#[derive(Clone)]
pub(super) struct JobKind;

impl ScriptedKind for JobKind {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        module: Some("agency/handles/job"),
        properties: &["cluster", "id"],
        key_property: Some("id"),
        alternatives: &[
            ("cancel", "abort()"),
            ("reason", "read().reason"),
            ("status", "state()"),
            ("type", "read().type"),
            ("wait", "wait_until_finished()"),
        ],
        ..HandleDeclaration::new("Job", "a job")
    };
}

#[derive(Clone)]
pub(super) struct LogKind;

impl ScriptedKind for LogKind {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        module: Some("agency/handles/log"),
        properties: &["cluster", "database", "id"],
        key_property: Some("id"),
        alternatives: &[
            ("add", "add_participant(…)"),
            ("contains", "participants().contains(…)"),
            ("current", "read().current"),
            ("get", "entry(…)"),
            ("insert", "append(…)"),
            ("plan", "read().plan"),
            ("remove", "remove_participant(…)"),
            ("state", "read()"),
            ("status", "read()"),
            ("target", "read().target"),
        ],
        ..HandleDeclaration::new("Log", "a log")
    };
}

#[derive(Clone)]
pub(super) struct TransactionKind;

impl ScriptedKind for TransactionKind {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        module: Some("db/transaction"),
        properties: &["id"],
        private_properties: &["_database", "_origin", "_state"],
        key_property: Some("id"),
        alternatives: &[("rollback", "abort()"), ("state", "status()")],
        ..HandleDeclaration::new("Transaction", "a transaction")
    };
}

#[derive(Clone)]
pub(super) struct ScriptedHandle<K> {
    label: ImmutableString,
    properties: Arc<Map>,
    kind: PhantomData<K>,
}

impl<K: ScriptedKind> ScriptedHandle<K> {
    /// Creates a handle. All public properties must be present, because `is_same` relies on that.
    fn create(label: ImmutableString, properties: Map) -> Result<Dynamic> {
        for name in K::DECLARATION.properties {
            ensure!(
                properties.contains_key(*name),
                "{} needs the property '{name}'",
                K::DECLARATION.noun
            );
        }
        // A handle as the key of another one would let comparisons recurse without a bound.
        let key = K::DECLARATION.key_property.and_then(|name| properties.get(name));
        ensure!(
            key.is_none_or(|key| key.is_string() || key.is_int() || key.is_unit()),
            "{} must be identified by a string or an integer",
            K::DECLARATION.noun
        );

        Ok(Dynamic::from(Self {
            label,
            properties: Arc::new(properties),
            kind: PhantomData,
        }))
    }

    /// The origin of a handle of `db`.
    fn origin(&self) -> Option<Origin> {
        self.properties.get("_origin")?.clone().try_cast()
    }
}

impl<K: ScriptedKind> Handle for ScriptedHandle<K> {
    const DECLARATION: HandleDeclaration = K::DECLARATION;

    fn label(&self) -> String {
        self.label.to_string()
    }

    fn property(&self, name: &str) -> Result<Option<Dynamic>> {
        Ok(self.properties.get(name).cloned())
    }

    fn through(&self, cluster: &Cluster) -> Result<Self> {
        let mut handle = self.clone();
        if handle.properties.contains_key("cluster") {
            Arc::make_mut(&mut handle.properties).insert("cluster".into(), Dynamic::from(cluster.clone()));
        }
        Ok(handle)
    }

    fn is_same(&self, other: &Self) -> Result<bool> {
        // A handle without properties, such as a cursor, equals only its copies.
        let names = K::DECLARATION.properties;
        if names.is_empty() {
            return Ok(Arc::ptr_eq(&self.properties, &other.properties));
        }
        if let (Some(own), Some(other)) = (self.origin(), other.origin())
            && own.differs_from(&other)
        {
            return Ok(false);
        }
        for name in names {
            if !is_same_value(&self.properties[*name], &other.properties[*name])? {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

/// Compares two properties, which are clusters, strings or integers.
fn is_same_value(left: &Dynamic, right: &Dynamic) -> Result<bool> {
    match (left.read_lock::<Cluster>(), right.read_lock::<Cluster>()) {
        (Some(left), Some(right)) => left.is_same(&right),
        _ => Ok(left.to_string() == right.to_string()),
    }
}

/// Adds `new_handle(type, label, properties)`. It is meant for the standard library, and is not in the reference.
pub(super) fn register_constructor(module: &mut Module) {
    module.set_native_fn(
        "new_handle",
        |ctx: Call, kind: &str, label: ImmutableString, properties: Map| {
            call(&ctx, "new_handle", |_| match kind {
                "Collection" => ScriptedHandle::<CollectionKind>::create(label, properties),
                "Cursor" => ScriptedHandle::<CursorKind>::create(label, properties),
                "Job" => ScriptedHandle::<JobKind>::create(label, properties),
                "Log" => ScriptedHandle::<LogKind>::create(label, properties),
                "Transaction" => ScriptedHandle::<TransactionKind>::create(label, properties),
                _ => bail!("the standard library has no handles of the type '{kind}'"),
            })
        },
    );
}
