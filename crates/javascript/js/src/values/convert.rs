//! Conversion between the values of Rhai and JavaScript.
//!
//! Rhai's arrays and maps are copied on assignment, while JavaScript's are shared. So `to_js` turns them into objects
//! when they enter this crate. A number is an integer wherever that is exact, and a float otherwise.
//!
//! In the other direction, objects implement the runtime's `SharedData`. It lets code outside of this crate read an
//! object as plain data, and print it. Neither calls a getter.

use std::sync::Arc;

use agencysh_runtime::LargeInteger;
use agencysh_runtime::convert::OrderedJson;
use agencysh_runtime::tree::{of_tree, open_tree};
use agencysh_runtime::{DataHandle, HandleContent, SharedData};
use agencysh_store::json::MAX_EXACT_INTEGER;
use rhai::{Array, Dynamic, INT, ImmutableString, Map};

use crate::builtins::{buffer, date};
use crate::collections::collection::iterable_elements;
use crate::error::inherits_from_error;
use crate::objects::handles;
use crate::objects::object::{
    Accessor, Inner, JsObject, ObjectContent, ObjectKind, Properties, define, new_array, new_object,
};
use crate::output::inspection;
use crate::values::coercion::{non_array_to_string, primitive_to_string};
use crate::values::null::null;

/// JavaScript's `Number.MAX_SAFE_INTEGER`: the largest integer whose successor is exact too.
pub(crate) const MAX_SAFE_INTEGER: f64 = MAX_EXACT_INTEGER - 1.0;

/// The script value of a number: an integer if it has no fraction.
pub(crate) fn from_number(number: f64) -> Dynamic {
    if number.fract() == 0.0 && number.abs() <= MAX_EXACT_INTEGER {
        return (number as INT).into();
    }
    number.into()
}

pub(crate) fn from_len(length: usize) -> Dynamic {
    INT::try_from(length).unwrap_or(INT::MAX).into()
}

/// An index, or -1 for `None`.
pub(crate) fn from_index(index: Option<usize>) -> Dynamic {
    index.map_or_else(|| Dynamic::from_int(-1), from_len)
}

/// Converts arrays, maps, blobs and trees to objects, at any depth; whole floats to integers; characters to strings.
pub(crate) fn to_js(value: Dynamic) -> Dynamic {
    // Every argument and result of a call comes here, and most need no conversion.
    if value.is_int() || value.is_string() || value.is_unit() || value.is_bool() || value.is::<DataHandle>() {
        return value.flatten();
    }

    // A tree is JSON, which has no `undefined`.
    if of_tree(&value).is_some() {
        from_data(value)
    } else {
        convert(value, to_js)
    }
}

/// Like [`to_js`], for data from JSON: `()` inside of arrays and maps is `null`.
pub(crate) fn from_data(value: Dynamic) -> Dynamic {
    convert(open_tree(value), from_nested_data)
}

fn from_nested_data(part: Dynamic) -> Dynamic {
    if part.is_unit() { null() } else { from_data(part) }
}

/// Converts the top level of a value, and calls `part` to convert each element or member.
fn convert(value: Dynamic, part: fn(Dynamic) -> Dynamic) -> Dynamic {
    let value = value.flatten();
    if value.is_array() {
        return new_array(value.cast::<Array>().into_iter().map(part).collect());
    }
    if value.is_map() {
        let mut properties = Properties::default();
        for (key, value) in value.cast::<Map>() {
            define(&mut properties, key.into(), part(value));
        }
        return new_object(properties);
    }
    if value.is_blob() {
        return JsObject::new(ObjectKind::Buffer(value.cast())).into();
    }

    if let Ok(number) = value.as_float() {
        return from_number(number);
    }
    if let Some(json) = value.read_lock::<OrderedJson>() {
        return crate::builtins::json::from_json(&json.0);
    }
    // JavaScript has only floats, so arangosh rounds such an integer, too.
    if let Some(number) = LargeInteger::of(&value) {
        return from_number(number.to_float());
    }
    value.as_char().map_or(value, |letter| letter.to_string().into())
}

/// The object that `value` refers to, or a new one with the contents of an array or map.
pub(crate) fn to_object(value: &Dynamic) -> Option<JsObject> {
    if let Some(object) = JsObject::of(value) {
        return Some(object);
    }
    if value.is_array() || value.is_map() || value.is_blob() || of_tree(value).is_some() {
        return JsObject::of(&to_js(value.clone()));
    }
    None
}

/// Returns the elements of an array, or an empty vector for any other value.
pub(crate) fn elements_of(value: &Dynamic) -> Vec<Dynamic> {
    to_object(value).and_then(|array| array.elements()).unwrap_or_default()
}

pub(crate) fn is_function(value: &Dynamic) -> bool {
    value.is_fnptr() || JsObject::of(value).is_some_and(|object| object.function().is_some())
}

/// Returns whether a property with this value would be included in JSON.
fn is_data(value: &Dynamic) -> bool {
    !value.is_unit() && !is_function(value) && !value.is::<Accessor>()
}

impl SharedData for Inner {
    fn data(self: Arc<Self>) -> HandleContent {
        let object = JsObject::from(self);
        if let Some(handle) = handles::handle_of(&object) {
            return HandleContent::Wrapped(handle);
        }
        if let Some(text) = date::iso_string(&object) {
            return HandleContent::Text(text.into());
        }
        if let Some(bytes) = buffer::with_bytes(&object, |bytes| bytes.to_vec()) {
            return HandleContent::Bytes(bytes);
        }
        if let Some(elements) = object.elements() {
            return HandleContent::Elements(elements);
        }

        let ObjectContent { properties, hidden, .. } = object.content();
        let members = properties
            .into_entries()
            .filter(|(key, value)| is_data(value) && !hidden.contains(key));
        HandleContent::Members(members.collect())
    }

    fn printed(self: Arc<Self>) -> HandleContent {
        let object = JsObject::from(self);
        if let Some(handle) = handles::handle_of(&object) {
            return HandleContent::Wrapped(handle);
        }
        if let Some(label) = inspection::label(&object) {
            return HandleContent::Text(label.into());
        }
        if let Some(text) = buffer::with_bytes(&object, |bytes| buffer::printed(bytes)) {
            return HandleContent::Text(text.into());
        }
        if let Some(elements) = iterable_elements(&object) {
            return HandleContent::Elements(elements.into_iter().map(printable).collect());
        }
        if !object.with(|content| matches!(content.kind, ObjectKind::Plain)) || inherits_from_error(&object) {
            return HandleContent::Text(non_array_to_string(&object));
        }

        let members = object.own_keys().into_iter().filter_map(|key| {
            let value = object.own_property(&key).filter(|value| !value.is::<Accessor>())?;
            Some((key, printable(value)))
        });
        HandleContent::Members(members.collect())
    }

    fn class_name(self: Arc<Self>) -> Option<ImmutableString> {
        script_class(&JsObject::from(self))
    }

    fn noun(self: Arc<Self>) -> Option<&'static str> {
        match JsObject::from(self).class_name() {
            "Array" => Some("a list of js, which js::plain converts to an array"),
            "Object" => Some("an object of js, which js::plain converts to a map"),
            _ => None,
        }
    }
}

/// Returns the name of the script's class of which an object is an instance.
fn script_class(object: &JsObject) -> Option<ImmutableString> {
    let class = object.prototype()?.with(|content| content.class.clone())?;
    Some(class.function()?.name())
}

/// A value that is printed as this text, without quotes.
struct UnquotedText(ImmutableString);

impl SharedData for UnquotedText {
    fn data(self: Arc<Self>) -> HandleContent {
        self.printed()
    }

    fn printed(self: Arc<Self>) -> HandleContent {
        HandleContent::Text(self.0.clone())
    }
}

/// Replaces the values that JavaScript prints differently from Rhai: `undefined` and floats.
pub(crate) fn printable(value: Dynamic) -> Dynamic {
    if !value.is_unit() && !value.is_float() {
        return value;
    }
    Dynamic::from(DataHandle::new(Arc::new(UnquotedText(primitive_to_string(&value)))))
}
