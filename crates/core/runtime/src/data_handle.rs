//! Script values that refer to their data instead of containing it.
//!
//! A library above this crate defines the data, and the methods that scripts call. Printing, JSON and the
//! arguments of built-in functions only need the content.

use std::any::Any;
use std::sync::Arc;

use rhai::{Array, Dynamic, ImmutableString, Map};

use crate::tree::{expand_trees, of_tree, top_level};

/// Maximum depth of the arrays and maps that handles are converted to.
const MAX_PLAIN_DEPTH: usize = 250;

/// The top level of the data behind a handle. Its values can be handles too, even handles that enclose this data.
pub enum HandleContent {
    /// No data: what JSON calls null, and Rhai `()`.
    Null,
    /// A value without parts, such as a date.
    Text(ImmutableString),
    /// Binary data: what Rhai calls a blob.
    Bytes(Vec<u8>),
    /// One of the host's [handles](crate::handle), such as a server, for which this data only stands.
    Wrapped(Dynamic),
    /// The elements of a list.
    Elements(Vec<Dynamic>),
    /// The members of an object, in the order in which JSON has them.
    Members(Vec<(ImmutableString, Dynamic)>),
    /// No data that another language could hold. The text says what it is, such as "a regular expression".
    Opaque(&'static str),
}

/// Data that scripts share through a [`DataHandle`].
pub trait SharedData: Any + Send + Sync {
    /// The content as JSON has it: without functions.
    fn data(self: Arc<Self>) -> HandleContent;

    /// The content as `print` shows it.
    fn printed(self: Arc<Self>) -> HandleContent;

    /// The name of the script's class, which `print` shows before the members.
    fn class_name(self: Arc<Self>) -> Option<ImmutableString> {
        None
    }

    /// The name of its type in error messages, with an article. It may also say how to convert it.
    fn noun(self: Arc<Self>) -> Option<&'static str> {
        None
    }
}

/// Stands for a part that a plain copy cannot have.
struct Placeholder(&'static str);

impl SharedData for Placeholder {
    fn data(self: Arc<Self>) -> HandleContent {
        HandleContent::Opaque(self.0)
    }

    fn printed(self: Arc<Self>) -> HandleContent {
        self.data()
    }

    fn noun(self: Arc<Self>) -> Option<&'static str> {
        Some(self.0)
    }
}

/// A script value whose copies share the same data. Two handles are equal only if they refer to the same data.
#[derive(Clone)]
pub struct DataHandle(Arc<dyn SharedData>);

impl DataHandle {
    /// Creates a handle.
    pub fn new(data: Arc<dyn SharedData>) -> Self {
        Self(data)
    }

    /// Creates a value that stands for a part without a plain form, so that a later conversion refuses it.
    pub fn placeholder(noun: &'static str) -> Dynamic {
        Dynamic::from(Self::new(Arc::new(Placeholder(noun))))
    }

    /// Returns the handle in a script value, or `None` for other values.
    pub fn of(value: &Dynamic) -> Option<Self> {
        value.read_lock::<Self>().map(|handle| handle.clone())
    }

    /// The data, if it is of this type.
    pub fn downcast<T: SharedData>(self) -> Option<Arc<T>> {
        let data: Arc<dyn Any + Send + Sync> = self.0;
        data.downcast().ok()
    }

    /// Says what the data is, if it is [opaque](HandleContent::Opaque).
    pub fn opaque_noun(&self) -> Option<&'static str> {
        match self.data() {
            HandleContent::Opaque(noun) => Some(noun),
            _ => None,
        }
    }

    pub(crate) fn data(&self) -> HandleContent {
        Arc::clone(&self.0).data()
    }

    pub(crate) fn class_name(&self) -> Option<ImmutableString> {
        Arc::clone(&self.0).class_name()
    }

    pub(crate) fn noun(&self) -> Option<&'static str> {
        Arc::clone(&self.0).noun()
    }

    pub(crate) fn printed(&self) -> HandleContent {
        Arc::clone(&self.0).printed()
    }
}

impl PartialEq for DataHandle {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

/// Converts a handle or a tree to arrays and maps, at any depth, including handles inside an array or map.
///
/// An opaque handle stays as it is, and a reference to an enclosing one becomes a [`DataHandle::placeholder`].
pub fn to_plain(value: &Dynamic) -> Dynamic {
    into_plain(value.flatten_clone())
}

/// Like [`to_plain`], but does not copy a value that is neither a handle nor a tree.
pub fn into_plain(mut value: Dynamic) -> Dynamic {
    if of_tree(&value).is_some() {
        return expand_trees(value.flatten());
    }
    replace_handles(&mut value, 0);
    value
}

/// Searches arrays and maps for handles, and replaces each with a plain copy of its data. `depth` is the number of
/// containers around `value`.
fn replace_handles(value: &mut Dynamic, depth: usize) {
    if value.is::<DataHandle>() {
        *value = to_plain_within(value, &mut Vec::new());
        return;
    }
    // A shared value is a variable of the script, which must stay as it is.
    if value.is_shared() || depth == MAX_PLAIN_DEPTH {
        return;
    }

    if let Ok(mut elements) = value.as_array_mut() {
        for element in elements.iter_mut() {
            replace_handles(element, depth + 1);
        }
    }
    if let Ok(mut members) = value.as_map_mut() {
        for member in members.values_mut() {
            replace_handles(member, depth + 1);
        }
    }
}

/// Returns an array with the elements of a handle or a tree that is a list; `None` for other values.
pub(crate) fn open_list(value: &Dynamic) -> Option<Dynamic> {
    // Handles and trees are custom types, which Rhai calls variants. A shared value may wrap one.
    if !value.is_variant() && !value.is_shared() {
        return None;
    }
    if let Some(json) = of_tree(value)
        && json.as_array().is_some()
    {
        return Some(top_level(&json));
    }

    match DataHandle::of(value)?.data() {
        HandleContent::Elements(elements) => Some(Dynamic::from_array(elements)),
        _ => None,
    }
}

/// Copies the data behind a handle or a tree into arrays and maps.
///
/// `enclosing` holds the handles that are being converted, the outermost first. Meeting one of them again means a
/// cycle, which is cut with a placeholder. So is data that is nested too deeply.
fn to_plain_within(value: &Dynamic, enclosing: &mut Vec<DataHandle>) -> Dynamic {
    if of_tree(value).is_some() {
        return expand_trees(value.flatten_clone());
    }
    let Some(handle) = DataHandle::of(value) else {
        return value.flatten_clone();
    };
    if enclosing.contains(&handle) {
        return DataHandle::placeholder("a circular reference");
    }
    if enclosing.len() == MAX_PLAIN_DEPTH {
        return DataHandle::placeholder("a value that is nested too deeply");
    }

    let content = handle.data();
    enclosing.push(handle);
    let plain = match content {
        HandleContent::Null => Dynamic::UNIT,
        HandleContent::Opaque(_) => value.flatten_clone(),
        HandleContent::Text(text) => text.into(),
        HandleContent::Bytes(bytes) => Dynamic::from_blob(bytes),
        HandleContent::Wrapped(handle) => handle,
        HandleContent::Elements(elements) => {
            let elements = elements.iter().map(|element| to_plain_within(element, enclosing));
            elements.collect::<Array>().into()
        }
        HandleContent::Members(members) => {
            let members = members
                .iter()
                .map(|(key, value)| (key.as_str().into(), to_plain_within(value, enclosing)));
            members.collect::<Map>().into()
        }
    };
    enclosing.pop();
    plain
}
