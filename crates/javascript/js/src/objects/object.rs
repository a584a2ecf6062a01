//! `JsObject`: a reference to a JavaScript object. Its clones refer to the same object.
//!
//! This module only stores data, and never runs a script. Getters, setters and the checks for frozen objects are
//! applied by `properties`.
//!
//! Each object has a mutex, which is held for one access at a time. That is why most methods return copies: the caller
//! can then run a callback that changes the same object. Objects are reference-counted, and those that form a cycle
//! are freed by `object_registry`.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use agencysh_os::lock;
use agencysh_runtime::DataHandle;
use rhai::{Dynamic, ImmutableString};

use crate::builtins::buffer::from_byte;
use crate::builtins::replacement::ObjectOwner;
use crate::collections::entries::Entries;
use crate::collections::holes::{filled, is_hole};
use crate::collections::iteration::ITERATOR_KEY;
use crate::functions::function::Function;
use crate::functions::generator::Generator;
use crate::loader::arangosh_module::ArangoshModule;
use crate::objects::object_registry;
use crate::objects::ordered_map::OrderedMap;
use crate::recursion::release;
use crate::text::regex::RegExp;
use crate::values::convert::is_function;

/// The own properties of an object. Accessor properties have an [`Accessor`] as value.
pub(crate) type Properties = OrderedMap<ImmutableString, Dynamic>;

/// The whole state of an object.
#[derive(Clone, Default)]
pub(crate) struct ObjectContent {
    pub(crate) kind: ObjectKind,
    pub(crate) properties: Properties,
    /// The private members, which few objects have.
    pub(crate) private: Option<Box<Properties>>,
    pub(crate) prototype: Option<JsObject>,
    /// Set for the prototype of a class. A script may overwrite its property `constructor`.
    pub(crate) class: Option<JsObject>,
    /// Set for the object of a module below `arangosh/`.
    pub(crate) module: Option<Arc<ArangoshModule>>,
    /// Set if a change of its properties has to be checked.
    pub(crate) owner: Option<ObjectOwner>,
    /// The names of the properties that are not enumerable.
    pub(crate) hidden: BTreeSet<ImmutableString>,
    /// The names of the properties that are not writable.
    pub(crate) read_only: BTreeSet<ImmutableString>,
    pub(crate) is_frozen: bool,
    /// Without this, an object that has no `prototype` inherits from its built-in class.
    pub(crate) has_null_prototype: bool,
}

impl ObjectContent {
    /// The keys of the enumerable properties, in insertion order.
    fn keys(&self) -> impl Iterator<Item = &ImmutableString> {
        let is_error = matches!(self.kind, ObjectKind::Error);
        let enumerable = self.properties.iter().filter(move |(key, value)| {
            let is_hidden_in_error = is_error && HIDDEN_ERROR_PROPERTIES.contains(&key.as_str());
            let is_hidden = is_hidden_in_error || self.hidden.contains(*key) || *key == ITERATOR_KEY;
            // A property that has only a setter would be undefined.
            let accessor = value.read_lock::<Accessor>();
            !is_hidden && accessor.is_none_or(|accessor| accessor.getter.is_some())
        });
        enumerable.map(|(key, _)| key)
    }
}

/// Class of an object, with its internal state.
#[derive(Clone, Default)]
pub(crate) enum ObjectKind {
    #[default]
    Plain,
    Array(Vec<Dynamic>),
    Buffer(Vec<u8>),
    Set(Entries),
    Map(Entries),
    /// Milliseconds since 1970; NaN for an invalid date.
    Date(f64),
    RegExp(Arc<RegExp>),
    Function(Arc<Function>),
    Generator(Arc<Generator>),
    /// The wrapper of one of the host's handles, as `handles` describes.
    Handle(Dynamic),
    Error,
}

impl ObjectKind {
    /// The name of the class.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Plain | Self::Handle(_) => "Object",
            Self::Array(_) => "Array",
            Self::Buffer(_) => "Buffer",
            Self::Set(_) => "Set",
            Self::Map(_) => "Map",
            Self::Date(_) => "Date",
            Self::RegExp(_) => "RegExp",
            Self::Function(_) => "Function",
            Self::Generator(_) => "Generator",
            Self::Error => "Error",
        }
    }
}

/// Getter and setter of a property.
#[derive(Clone, Default)]
pub(crate) struct Accessor {
    pub(crate) getter: Option<Dynamic>,
    pub(crate) setter: Option<Dynamic>,
}

/// Properties of errors that are not enumerable.
const HIDDEN_ERROR_PROPERTIES: [&str; 3] = ["name", "message", "stack"];

/// A reference to a JavaScript object: a plain one, an array, a function, a `Set`, …
///
/// Scripts see it as a [`DataHandle`]: convert it with `into`, since `Dynamic::from` would wrap this type itself.
#[derive(Clone)]
pub(crate) struct JsObject(Arc<Inner>);

impl JsObject {
    pub(crate) fn new(kind: ObjectKind) -> Self {
        Self::with_properties(kind, Properties::default())
    }

    pub(crate) fn with_properties(kind: ObjectKind, properties: Properties) -> Self {
        Self::with_content(ObjectContent {
            kind,
            properties,
            ..ObjectContent::default()
        })
    }

    pub(crate) fn with_content(content: ObjectContent) -> Self {
        let inner = Arc::new(Inner(Mutex::new(content)));
        object_registry::register(Arc::downgrade(&inner));
        Self(inner)
    }

    /// The object that `value` refers to.
    pub(crate) fn of(value: &Dynamic) -> Option<Self> {
        if !value.is_variant() && !value.is_shared() {
            return None;
        }
        DataHandle::of(value)?.downcast().map(Self)
    }

    /// Reads or changes the content. `action` must neither call a script function nor lock another object.
    pub(crate) fn with<T>(&self, action: impl FnOnce(&mut ObjectContent) -> T) -> T {
        action(&mut lock(&self.0.0))
    }

    /// A copy of the content, which refers to the same objects.
    pub(crate) fn content(&self) -> ObjectContent {
        self.with(|content| content.clone())
    }

    pub(crate) fn class_name(&self) -> &'static str {
        self.with(|content| content.kind.name())
    }

    pub(crate) fn is_frozen(&self) -> bool {
        self.with(|content| content.is_frozen)
    }

    /// Identifies the object as long as it exists.
    pub(crate) fn id(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }

    pub(crate) fn references(&self) -> usize {
        Arc::strong_count(&self.0)
    }

    /// The length of an array; `None` for other objects.
    pub(crate) fn array_len(&self) -> Option<usize> {
        self.with(|content| match &content.kind {
            ObjectKind::Array(elements) => Some(elements.len()),
            _ => None,
        })
    }

    /// The length of an array or buffer; `None` for other objects.
    pub(crate) fn indexed_len(&self) -> Option<usize> {
        self.with(|content| match &content.kind {
            ObjectKind::Array(elements) => Some(elements.len()),
            ObjectKind::Buffer(bytes) => Some(bytes.len()),
            _ => None,
        })
    }

    /// The number of elements of an array, `Set` or `Map`; `None` for other objects.
    pub(crate) fn element_count(&self) -> Option<usize> {
        self.with(|content| match &content.kind {
            ObjectKind::Array(elements) => Some(elements.len()),
            ObjectKind::Set(entries) | ObjectKind::Map(entries) => Some(entries.len()),
            _ => None,
        })
    }

    pub(crate) fn is_array(&self) -> bool {
        self.array_len().is_some()
    }

    /// A copy of the elements of an array, with `()` for its holes; `None` for other objects.
    pub(crate) fn elements(&self) -> Option<Vec<Dynamic>> {
        Some(self.slots()?.into_iter().map(filled).collect())
    }

    /// Like [`Self::elements`], but keeps the [holes](crate::collections::holes).
    pub(crate) fn slots(&self) -> Option<Vec<Dynamic>> {
        self.with(|content| match &content.kind {
            ObjectKind::Array(slots) => Some(slots.clone()),
            _ => None,
        })
    }

    pub(crate) fn has_holes(&self) -> bool {
        self.with_elements(|slots| slots.iter().any(is_hole))
    }

    /// An element of an array or buffer, which is `()` for a hole; `None` beyond the length.
    pub(crate) fn element(&self, index: usize) -> Option<Dynamic> {
        self.slot(index).map(filled)
    }

    /// Like [`Self::element`], but `None` for a hole, too.
    pub(crate) fn present_element(&self, index: usize) -> Option<Dynamic> {
        self.slot(index).filter(|slot| !is_hole(slot))
    }

    fn slot(&self, index: usize) -> Option<Dynamic> {
        self.with(|content| match &content.kind {
            ObjectKind::Array(slots) => slots.get(index).cloned(),
            ObjectKind::Buffer(bytes) => bytes.get(index).copied().map(from_byte),
            _ => None,
        })
    }

    /// Reads or changes the elements and holes of an array; returns the default for other objects.
    pub(crate) fn with_elements<T: Default>(&self, action: impl FnOnce(&mut Vec<Dynamic>) -> T) -> T {
        self.with(|content| match &mut content.kind {
            ObjectKind::Array(elements) => action(elements),
            _ => T::default(),
        })
    }

    pub(crate) fn function(&self) -> Option<Arc<Function>> {
        self.with(|content| match &content.kind {
            ObjectKind::Function(function) => Some(Arc::clone(function)),
            _ => None,
        })
    }

    pub(crate) fn prototype(&self) -> Option<Self> {
        self.with(|content| content.prototype.clone())
    }

    /// The prototype, its prototype, and so on.
    pub(crate) fn prototype_chain(&self) -> impl Iterator<Item = Self> + use<> {
        std::iter::successors(self.prototype(), Self::prototype)
    }

    /// Adds an own property, or replaces its value.
    pub(crate) fn insert(&self, name: impl Into<ImmutableString>, value: Dynamic) {
        let name = name.into();
        self.with(|content| content.properties.insert(name, value));
    }

    /// Adds an own property that is not enumerable, or replaces one.
    pub(crate) fn insert_hidden(&self, name: impl Into<ImmutableString>, value: Dynamic) {
        let name = name.into();
        self.with(|content| content.hidden.insert(name.clone()));
        self.insert(name, value);
    }

    /// Returns an own property without calling its getter.
    pub(crate) fn own_property(&self, name: &str) -> Option<Dynamic> {
        self.with(|content| content.properties.get(name).cloned())
    }

    /// Returns an own or inherited property without calling its getter.
    pub(crate) fn property(&self, name: &str) -> Option<Dynamic> {
        self.own_property(name)
            .or_else(|| self.prototype_chain().find_map(|object| object.own_property(name)))
    }

    pub(crate) fn has_own_keys(&self) -> bool {
        self.with(|content| content.keys().next().is_some())
    }

    /// The keys of the own enumerable properties: integers first, in ascending order.
    pub(crate) fn own_keys(&self) -> Vec<ImmutableString> {
        let mut keys: Vec<ImmutableString> = self.with(|content| content.keys().cloned().collect());
        if keys.iter().any(|key| array_index(key).is_some()) {
            // The sort is stable, so the other keys keep their insertion order.
            keys.sort_by_key(|key| array_index(key).map_or(u64::MAX, u64::from));
        }
        keys
    }
}

/// Objects are equal only to themselves.
impl PartialEq for JsObject {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl From<JsObject> for Dynamic {
    fn from(object: JsObject) -> Self {
        Self::from(DataHandle::new(object.0))
    }
}

impl From<Arc<Inner>> for JsObject {
    fn from(inner: Arc<Inner>) -> Self {
        Self(inner)
    }
}

/// The allocation that all references to one object share.
pub(crate) struct Inner(Mutex<ObjectContent>);

impl Inner {
    /// Removes all references to other objects.
    pub(crate) fn clear(&self) {
        let mut content = lock(&self.0);
        let cleared = std::mem::take(&mut *content);
        // Drop the content outside the lock, since it may refer back to this object.
        drop(content);
        drop(cleared);
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        // A plain drop would recurse once for each object in a long chain, and overflow the stack.
        release(std::mem::take(self.0.get_mut().unwrap_or_else(PoisonError::into_inner)));
    }
}

pub(crate) fn new_array(elements: Vec<Dynamic>) -> Dynamic {
    JsObject::new(ObjectKind::Array(elements)).into()
}

pub(crate) fn new_object(properties: Properties) -> Dynamic {
    JsObject::with_properties(ObjectKind::Plain, properties).into()
}

/// The prototype chain of a value. It is empty unless the value is an object.
pub(crate) fn prototypes_of(value: &Dynamic) -> impl Iterator<Item = JsObject> + use<> {
    let first = JsObject::of(value).and_then(|object| object.prototype());
    std::iter::successors(first, JsObject::prototype)
}

/// Adds a property of an object literal or class body; functions called `get NAME` and `set NAME` are accessors.
pub(crate) fn define(properties: &mut Properties, key: ImmutableString, value: Dynamic) {
    // Both prefixes have the same length. A key that cannot be split there gets an empty `kind`, so it is no accessor.
    let (kind, name) = key.split_at_checked("get ".len()).unwrap_or_default();
    if !matches!(kind, "get " | "set ") || !is_function(&value) {
        properties.insert(key, value);
        return;
    }

    let known = properties
        .get(name)
        .and_then(|known| known.clone().try_cast::<Accessor>());
    let mut accessor = known.unwrap_or_default();
    if kind == "get " {
        accessor.getter = Some(value);
    } else {
        accessor.setter = Some(value);
    }
    properties.insert(name.into(), Dynamic::from(accessor));
}

/// Parses an array index: an integer in its shortest form.
pub(crate) fn array_index(key: &str) -> Option<u32> {
    let is_canonical = key == "0" || !key.starts_with(['0', '+']);
    if is_canonical { key.parse().ok() } else { None }
}
