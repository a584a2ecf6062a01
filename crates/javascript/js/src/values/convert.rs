//! Conversion of values to and from JavaScript, as in the table of docs/reference/values.md.
//!
//! Rhai's arrays and maps are copied on assignment, while JavaScript's are shared. So `to_js` turns them into objects
//! when they enter this crate. A number is an integer wherever that is exact, and a float otherwise. `to_js` is for
//! literals, in which `()` is `undefined`. The functions called `from_…` are for data, in which it is `null`.
//!
//! In the other direction, objects implement the runtime's `SharedData`. It lets code outside of this crate read an
//! object as plain data, and print it. Neither calls a getter. `to_manager` does, as it runs within a call.

use std::sync::{Arc, LazyLock};

use agencysh_runtime::convert::{OrderedJson, is_null as is_null_in_data};
use agencysh_runtime::read_secrets::remember_member;
use agencysh_runtime::tree::{of_tree, open_tree};
use agencysh_runtime::{DataHandle, HandleContent, LargeInteger, SharedData, into_plain};
use agencysh_store::json::MAX_EXACT_INTEGER;
use agencysh_store::vpack::Document;
use rhai::{Array, Dynamic, INT, ImmutableString, Map};
use serde_json::Value;

use crate::builtins::{buffer, date};
use crate::collections::collection::{iterable_elements, own_entries};
use crate::error::inherits_from_error;
use crate::functions::function::invoke;
use crate::objects::handles;
use crate::objects::object::{
    Accessor, Inner, JsObject, ObjectContent, ObjectKind, Properties, define, new_array, new_object,
};
use crate::output::inspection;
use crate::recursion::Level;
use crate::values::coercion::{non_array_to_string, primitive_to_string};
use crate::values::null::null;
use crate::{Call, Result, error};

/// Takes the place of a getter in a plain copy. There is only one, so that copies can be compared.
static GETTER: LazyLock<Dynamic> = LazyLock::new(|| DataHandle::placeholder("a getter"));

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
    convert(open_tree(value), from_present_data)
}

/// Like [`from_data`], for a value that cannot be missing: `()` itself is `null`, too.
pub(crate) fn from_present_data(value: Dynamic) -> Dynamic {
    if value.is_unit() { null() } else { from_data(value) }
}

/// Like [`from_data`], for what a function of Rhai returns: `()` is `undefined`, unless it was null in some data.
pub(crate) fn from_result(value: Dynamic) -> Dynamic {
    if is_null_in_data(&value) {
        null()
    } else {
        from_data(value)
    }
}

/// Like [`to_js`], for a value of a script, which may mix literals and data: what was null in some data stays `null`.
pub(crate) fn from_script(value: Dynamic) -> Dynamic {
    if is_null_in_data(&value) {
        null()
    } else if value.is_array() || value.is_map() {
        convert(value, from_script)
    } else {
        to_js(value)
    }
}

/// Converts parsed JSON; objects keep the order of their properties.
pub(crate) fn from_json(value: &Value) -> Dynamic {
    match value {
        Value::Array(elements) => new_array(elements.iter().map(from_json).collect()),
        Value::Object(members) => {
            let members = members.iter().map(|(key, value)| {
                let value = from_json(value);
                remember_member(key, &value);
                (key.into(), value)
            });
            new_object(members.collect())
        }
        Value::Null => null(),
        Value::String(text) => text.as_str().into(),
        primitive => to_js(agencysh_runtime::from_json(primitive.clone())),
    }
}

/// Like [`from_json`]. Binary data is `undefined`, as in arangosh.
pub(crate) fn from_vpack(document: &Document) -> Dynamic {
    match document {
        Document::Scalar(value) => from_json(value),
        Document::Binary(_) => Dynamic::UNIT,
        Document::Array(elements) => new_array(elements.iter().map(from_vpack).collect()),
        Document::Object(members) => {
            let mut properties = Properties::default();
            for (key, value) in members {
                let value = from_vpack(value);
                remember_member(key, &value);
                properties.insert(ImmutableString::from(&**key), value);
            }
            new_object(properties)
        }
    }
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
        return from_json(&json.0);
    }
    if let Some(document) = value.read_lock::<Arc<Document>>() {
        return from_vpack(&document);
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

fn is_plain(object: &JsObject) -> bool {
    object.with(|content| matches!(content.kind, ObjectKind::Plain))
}

/// The content of an array, a `Set` or a `Map`; `None` for other objects.
///
/// Only strings can be the names of members, so a `Map` with other keys is a list of pairs.
fn collection_content(object: &JsObject) -> Option<HandleContent> {
    let members: Option<Vec<(ImmutableString, Dynamic)>> = object.with(|content| match &content.kind {
        ObjectKind::Map(entries) => entries
            .iter()
            .map(|(key, value)| Some((key.clone().into_immutable_string().ok()?, value.clone())))
            .collect(),
        _ => None,
    });

    match members {
        Some(members) => Some(HandleContent::Members(members)),
        None if object.class_name() == "Buffer" => None,
        None => iterable_elements(object).map(HandleContent::Elements),
    }
}

/// The properties that JSON would have: those that are enumerable, defined, and not functions.
fn data_members(content: ObjectContent) -> HandleContent {
    // The accessors of arangosh's modules stand for functions, and not for their state.
    let is_module = content.module.is_some();
    let has_private_members = content.private.is_some();

    let mut members = Vec::new();
    for (key, value) in content.properties.into_entries() {
        if content.hidden.contains(&key) || value.is_unit() || is_function(&value) {
            continue;
        }
        let has_getter = value.read_lock::<Accessor>().map(|accessor| accessor.getter.is_some());
        match has_getter {
            None => members.push((key, value)),
            Some(true) if !is_module => members.push((key, GETTER.clone())),
            Some(_) => {}
        }
    }

    if members.is_empty() && has_private_members {
        return HandleContent::Opaque("an object with only private members");
    }
    HandleContent::Members(members)
}

/// Whether an argument of the agency manager may contain `undefined`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Undefined {
    /// It becomes `()`, so that the manager can tell a slip from an option that was left out.
    Allowed,
    /// It would be written as null, and is most often a misspelt member.
    Refused,
}

/// Converts a value to plain data, handles and functions of Rhai, at any depth.
///
/// `name` begins the path in errors. `undefined` applies to the parts of the value; the value itself may be missing.
pub(crate) fn to_manager(ctx: &Call, value: Dynamic, name: &str, undefined: Undefined) -> Result {
    let mut conversion = ManagerConversion {
        undefined,
        path: name.to_owned(),
        enclosing: Vec::new(),
    };
    conversion.value(ctx, value)
}

/// The message for `undefined` at a path.
pub(crate) fn undefined_message(path: &str) -> String {
    format!("{path} is undefined: check for a misspelt member, or pass null")
}

/// The state of one call of [`to_manager`].
struct ManagerConversion {
    undefined: Undefined,
    /// Leads to the part that is being converted, such as `value["shards"][0]`.
    path: String,
    /// The objects around that part.
    enclosing: Vec<JsObject>,
}

impl ManagerConversion {
    fn value(&mut self, ctx: &Call, value: Dynamic) -> Result {
        if is_function(&value) {
            return handles::callback(value, Undefined::Allowed);
        }
        let value = self.replaced(ctx, to_js(value))?;
        let Some(object) = JsObject::of(&value) else {
            return Ok(into_plain(value));
        };
        if self.enclosing.contains(&object) {
            let message = format!("{} is a circular reference, which cannot be stored", self.path);
            return Err(error::type_error(ctx, &message));
        }

        let content = if is_plain(&object) && object.has_own_keys() {
            Some(HandleContent::Members(own_entries(ctx, &value)?))
        } else {
            collection_content(&object)
        };

        let _level = Level::enter(ctx)?;
        self.enclosing.push(object);
        let converted = match content {
            Some(HandleContent::Elements(elements)) => {
                let mut array = Array::new();
                for (index, element) in elements.into_iter().enumerate() {
                    array.push(self.part(ctx, index, element)?);
                }
                Dynamic::from_array(array)
            }
            Some(HandleContent::Members(members)) => {
                let mut map = Map::new();
                for (key, member) in members {
                    map.insert(key.as_str().into(), self.part(ctx, key.as_str(), member)?);
                }
                Dynamic::from_map(map)
            }
            _ => into_plain(value),
        };
        self.enclosing.pop();
        Ok(converted)
    }

    /// Returns the result of the `toJSON` that a script has given to an object, and any other value as it is.
    fn replaced(&self, ctx: &Call, value: Dynamic) -> Result {
        let Some(object) = JsObject::of(&value).filter(is_plain) else {
            return Ok(value);
        };
        match invoke(ctx, &object, "toJSON", &[])? {
            Some(result) if result.is_unit() => Err(error::type_error(ctx, &undefined_message(&self.path))),
            Some(result) => Ok(result),
            None => Ok(value),
        }
    }

    /// Converts the element or member that `step` leads to.
    fn part(&mut self, ctx: &Call, step: impl std::fmt::Debug, value: Dynamic) -> Result {
        let outer_length = self.path.len();
        self.path.push_str(&format!("[{step:?}]"));
        if value.is_unit() && self.undefined == Undefined::Refused {
            return Err(error::type_error(ctx, &undefined_message(&self.path)));
        }

        let converted = self.value(ctx, value)?;
        self.path.truncate(outer_length);
        Ok(converted)
    }
}

impl SharedData for Inner {
    fn data(self: Arc<Self>) -> HandleContent {
        let object = JsObject::from(self);
        if let Some(handle) = handles::handle_of(&object) {
            return HandleContent::Wrapped(handle);
        }
        if let Some(bytes) = buffer::with_bytes(&object, |bytes| bytes.to_vec()) {
            return HandleContent::Bytes(bytes);
        }
        if let Some(content) = collection_content(&object) {
            return content;
        }

        match object.class_name() {
            // An invalid date is null in JSON.
            "Date" => date::iso_string(&object).map_or(HandleContent::Null, |text| HandleContent::Text(text.into())),
            "RegExp" => HandleContent::Opaque("a regular expression"),
            "Function" => HandleContent::Opaque("a function"),
            "Generator" => HandleContent::Opaque("a generator"),
            _ => data_members(object.content()),
        }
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
        if !is_plain(&object) || inherits_from_error(&object) {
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
