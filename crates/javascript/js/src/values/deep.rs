//! Deep comparison and copies, as in lodash.
//!
//! Both keep a list of pending work instead of recursing, so that a deeply nested value cannot overflow the stack. Both
//! also remember the objects that they have seen, so that they terminate on cycles.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use agencysh_runtime::DataHandle;
use agencysh_runtime::handle::HandleType;
use rhai::Dynamic;

use crate::collections::entries::Entries;
use crate::collections::holes::filled;
use crate::collections::list_iterators;
use crate::objects::object::{Accessor, JsObject, ObjectContent, ObjectKind, Properties};
use crate::values::convert::to_js;
use crate::values::equality::same_value_zero;

/// The pairs of values that are yet to be compared.
type Pending = Vec<(Dynamic, Dynamic)>;

/// `_.isEqual(a, b)`: compares contents at any depth.
pub(crate) fn is_equal(a: &Dynamic, b: &Dynamic) -> bool {
    let mut pending = vec![(to_js(a.clone()), to_js(b.clone()))];
    // Pairs of objects that contain each other are compared once.
    let mut compared = HashSet::new();

    while let Some((a, b)) = pending.pop() {
        if same_value_zero(&a, &b) {
            continue;
        }
        let (Some(a), Some(b)) = (JsObject::of(&a), JsObject::of(&b)) else {
            return false;
        };
        let is_new_pair = compared.insert((a.id(), b.id()));
        if is_new_pair && !has_equal_shape(&a, &b, &mut pending) {
            return false;
        }
    }

    true
}

/// Compares two objects shallowly, and adds the pairs of values inside them to `pending`.
fn has_equal_shape(a: &JsObject, b: &JsObject, pending: &mut Pending) -> bool {
    let mut a = a.content();
    let mut b = b.content();
    if a.prototype != b.prototype {
        return false;
    }

    let has_equal_kind = match (a.kind, b.kind) {
        (ObjectKind::Array(a), ObjectKind::Array(b)) => {
            let has_equal_length = a.len() == b.len();
            pending.extend(a.into_iter().zip(b));
            // Other properties, such as the index of a match, do not count.
            return has_equal_length;
        }
        (ObjectKind::Set(a), ObjectKind::Set(b)) | (ObjectKind::Map(a), ObjectKind::Map(b)) => {
            has_equal_entries(&a, &b, pending)
        }
        (ObjectKind::Buffer(a), ObjectKind::Buffer(b)) => a == b,
        (ObjectKind::Date(a), ObjectKind::Date(b)) => a == b || (a.is_nan() && b.is_nan()),
        (ObjectKind::RegExp(a), ObjectKind::RegExp(b)) => a.to_string() == b.to_string(),
        (ObjectKind::Function(a), ObjectKind::Function(b)) => Arc::ptr_eq(&a, &b),
        (ObjectKind::Handle(a), ObjectKind::Handle(b)) => HandleType::of(&a).is_some_and(|of_a| (of_a.is_same)(&a, &b)),
        (ObjectKind::Plain, ObjectKind::Plain) => true,
        (ObjectKind::Error, ObjectKind::Error) => {
            // Ignore the stack trace when comparing errors.
            a.properties.remove("stack");
            b.properties.remove("stack");
            true
        }
        _ => false,
    };
    has_equal_kind && has_equal_keys(&a.properties, &b.properties, pending)
}

/// Returns whether both have the same keys, in any order, and adds the pairs of their values to `pending`.
fn has_equal_keys(a: &Properties, b: &Properties, pending: &mut Pending) -> bool {
    if a.len() != b.len() {
        return false;
    }

    for (key, value) in a.iter() {
        let Some(counterpart) = b.get(key) else { return false };
        pending.push((getter_or_value(value), getter_or_value(counterpart)));
    }
    true
}

/// Accessors are compared by their getters, which are not called.
pub(crate) fn getter_or_value(property: &Dynamic) -> Dynamic {
    match property.read_lock::<Accessor>() {
        Some(accessor) => accessor.getter.clone().unwrap_or_default(),
        None => property.clone(),
    }
}

/// Compares the keys of a `Set` or `Map`. Keys that are different objects are compared in insertion order.
fn has_equal_entries(a: &Entries, b: &Entries, pending: &mut Pending) -> bool {
    if a.len() != b.len() {
        return false;
    }

    // A lookup finds an object by identity only. So each object among the keys that only `a` has is paired with the
    // next one that only `b` has, and their contents are compared later.
    let mut unmatched = b.iter().filter(|(key, _)| key.is::<DataHandle>() && !a.contains(key));
    for (key, value) in a.iter() {
        if let Some(counterpart) = b.get(key) {
            pending.push((value.clone(), counterpart));
            continue;
        }

        if !key.is::<DataHandle>() {
            return false;
        }
        let Some((other_key, other_value)) = unmatched.next() else {
            return false;
        };
        pending.push((key.clone(), other_key.clone()));
        pending.push((value.clone(), other_value.clone()));
    }
    true
}

/// `_.clone(value)`: a copy that refers to the same objects.
pub(crate) fn clone(value: &Dynamic) -> Dynamic {
    let value = to_js(value.clone());
    match JsObject::of(&value).filter(is_copied) {
        Some(object) => JsObject::with_content(copied_content(&object)).into(),
        None => value,
    }
}

/// Functions and the wrappers of handles stay the same in a copy.
fn is_copied(object: &JsObject) -> bool {
    object.with(|content| !matches!(content.kind, ObjectKind::Function(_) | ObjectKind::Handle(_)))
}

/// Returns a shallow copy of the content of an object. It is writable, and has no private members and no holes.
fn copied_content(original: &JsObject) -> ObjectContent {
    let mut content = original.content();
    list_iterators::detach(&mut content);
    if let ObjectKind::Array(slots) = &mut content.kind {
        *slots = std::mem::take(slots).into_iter().map(filled).collect();
    }

    ObjectContent {
        read_only: BTreeSet::new(),
        is_frozen: false,
        private: None,
        owner: None,
        ..content
    }
}

/// The state of a deep copy: the copies by the id of their original, and the copies that are still to be filled.
#[derive(Default)]
struct Copies {
    by_id: HashMap<usize, Dynamic>,
    /// Each original with its copy, which is still empty.
    pending: Vec<(JsObject, JsObject)>,
}

impl Copies {
    /// Returns the copy of a value. The copy of an object is filled in later.
    fn copy_of(&mut self, value: &Dynamic) -> Dynamic {
        let Some(source) = JsObject::of(value).filter(is_copied) else {
            return value.clone();
        };
        let copy = self.by_id.entry(source.id()).or_insert_with(|| {
            let copy = JsObject::new(ObjectKind::Plain);
            self.pending.push((source, copy.clone()));
            copy.into()
        });
        copy.clone()
    }
}

/// `_.cloneDeep(value)`: a copy that refers to no object of the original, except functions.
pub(crate) fn clone_deep(value: &Dynamic) -> Dynamic {
    let mut copies = Copies::default();
    let copy = copies.copy_of(&to_js(value.clone()));

    while let Some((source, target)) = copies.pending.pop() {
        let mut content = copied_content(&source);
        for value in content.properties.values_mut() {
            *value = copies.copy_of(value);
        }
        match &mut content.kind {
            ObjectKind::Array(elements) => {
                for element in elements {
                    *element = copies.copy_of(element);
                }
            }
            ObjectKind::Set(entries) | ObjectKind::Map(entries) => {
                *entries = entries
                    .iter()
                    .map(|(key, value)| (copies.copy_of(key), copies.copy_of(value)))
                    .collect();
            }
            _ => {}
        }
        target.with(|target| *target = content);
    }

    copy
}
