//! `JSON.parse` and `JSON.stringify`

use std::collections::HashSet;

use agencysh_macros::natives;
use agencysh_runtime::{check_room, to_json};
use agencysh_store::json::{JsonComplexity, ORDERED_VALUE_BYTES};
use agencysh_store::vpack;
use rhai::{Dynamic, ImmutableString};
use serde::de::IgnoredAny;

use crate::builtins::{buffer, date};
use crate::collections::collection;
use crate::functions::function::{call, get_property, invoke};
use crate::objects::handles::handle_in;
use crate::objects::inheritance::unwrapped;
use crate::objects::object::{JsObject, ObjectKind, new_object};
use crate::objects::properties;
use crate::recursion::Level;
use crate::values::coercion::{as_number, clamped_index, primitive_to_string, to_string};
use crate::values::convert::{elements_of, from_vpack, is_function, to_js, to_object};
use crate::values::null::null;
use crate::values::number::number_to_string;
use crate::values::parsed_json::ParsedJson;
use crate::{Call, Optional, Result, error, run_of};

/// The memory for a longer text is checked in advance, since the parser cannot be stopped.
const SMALL_TEXT_BYTES: usize = 64 << 10;

/// Parses JSON; `subject` names the text in errors. Valid JSON that is beyond the parser aborts the run.
pub(crate) fn parse_text(ctx: &Call, text: &str, subject: &str) -> Result {
    if text.len() > SMALL_TEXT_BYTES {
        let values = JsonComplexity::measure(text.as_bytes()).values;
        let room = check_room(&*run_of(ctx)?, values.saturating_mul(ORDERED_VALUE_BYTES));
        room.map_err(|problem| problem.into_engine_error(ctx.call_position()))?;
    }

    serde_json::from_str(text)
        .map(|ParsedJson(value)| value)
        .map_err(|problem| {
            // Skipping a value checks only its syntax, and not its depth, its surrogates or the range of its numbers.
            if serde_json::from_str::<IgnoredAny>(text).is_ok() {
                error::unsupported(
                    ctx,
                    &format!("the {subject} is valid, but beyond a limit of agencysh: {problem}"),
                )
            } else {
                error::thrown(ctx, "SyntaxError", &format!("invalid {subject}: {problem}"))
            }
        })
}

/// Applies the reviver of `JSON.parse` to a value, members first.
fn revive(ctx: &Call, reviver: &Dynamic, holder: &Dynamic, key: Dynamic, value: Dynamic) -> Result {
    let _level = Level::enter(ctx)?;
    if let Some(object) = JsObject::of(&value) {
        for (name, member) in collection::own_entries(ctx, &value)? {
            match revive(ctx, reviver, &value, name.clone().into(), member)? {
                revived if revived.is_unit() => properties::delete(ctx, &object, &name)?,
                revived => properties::set(ctx, &object, &name.into(), revived)?,
            }
        }
    }
    call(ctx, reviver, Some(holder), vec![key, value])
}

/// Wraps the top-level value in the object that a replacer or reviver gets as `this`.
fn holder_of(value: &Dynamic) -> Dynamic {
    new_object([("".into(), value.clone())].into_iter().collect())
}

/// Maximum width of the indentation of one level.
const MAX_INDENT: usize = 10;

/// The state of one call of `JSON.stringify`.
///
/// Each value goes through `replace`, which may run script code, and then through `write`. The two are separate because
/// the result of the first decides whether a property is written at all.
struct JsonWriter<'a> {
    ctx: &'a Call<'a>,
    /// The indentation of one level. If it is empty, everything is written on one line.
    indent: String,
    /// A function that replaces values, or the names of the properties to write.
    replacer: Dynamic,
    /// The arrays and objects that are being written, the outermost first.
    enclosing: Vec<JsObject>,
    /// Whether an integer above 2^53 keeps all of its digits.
    keeps_all_digits: bool,
    text: String,
}

impl<'a> JsonWriter<'a> {
    fn new(ctx: &'a Call<'a>) -> Self {
        Self {
            ctx,
            indent: String::new(),
            replacer: Dynamic::UNIT,
            enclosing: Vec::new(),
            keeps_all_digits: false,
            text: String::new(),
        }
    }

    /// Returns the JSON of a value, or `()` if it has none.
    fn finish(mut self, value: &Dynamic) -> Result {
        let value = self.replace(&holder_of(value), || "".into(), value)?;
        if is_function(&value) || value.is_unit() {
            return Ok(Dynamic::UNIT);
        }

        self.write(&value)?;
        Ok(self.text.into())
    }

    /// Returns what is written for a property: the result of `toJSON` and of the replacer.
    ///
    /// `holder` is the object that has the property. `key` is only called if one of those functions needs the key.
    fn replace(&self, holder: &Dynamic, key: impl Fn() -> Dynamic, value: &Dynamic) -> Result {
        let mut value = to_js(value.clone());
        if let Some(object) = JsObject::of(&value) {
            let arguments = object.property("toJSON").map(|_| key());
            value = match invoke(self.ctx, &object, "toJSON", arguments.as_slice())? {
                Some(replaced) => replaced,
                None if date::time_of(&object).is_some() => date::iso_string(&object).map_or_else(null, Into::into),
                None => buffer::to_json(&object).unwrap_or_else(|| unwrapped(value)),
            };
        }

        if is_function(&self.replacer) {
            call(self.ctx, &self.replacer, Some(holder), vec![key(), value])
        } else {
            Ok(value)
        }
    }

    fn new_line(&mut self) {
        if !self.indent.is_empty() {
            self.text.push('\n');
            self.text.push_str(&self.indent.repeat(self.enclosing.len()));
        }
    }

    /// Writes the separator and indentation before an element or property.
    fn separate(&mut self, is_first: bool) {
        if !is_first {
            self.text.push(',');
        }
        self.new_line();
    }

    fn write(&mut self, value: &Dynamic) -> Result<()> {
        if let Some(handle) = handle_in(value) {
            return self.write(&handle);
        }
        let Some(object) = JsObject::of(value) else {
            self.text.push_str(&primitive_to_json(value, self.keeps_all_digits));
            return Ok(());
        };
        if self.enclosing.contains(&object) {
            return Err(error::type_error(self.ctx, "converting a circular structure to JSON"));
        }
        let _level = Level::enter(self.ctx)?;

        let [open, close] = if object.is_array() { ['[', ']'] } else { ['{', '}'] };
        self.text.push(open);
        self.enclosing.push(object.clone());

        let is_empty = match object.elements() {
            Some(elements) => self.write_elements(value, &elements)?,
            None => self.write_properties(value, &object)?,
        };

        self.enclosing.pop();
        if !is_empty {
            self.new_line();
        }
        self.text.push(close);
        Ok(())
    }

    /// Writes the elements of an array, and returns whether it is empty.
    fn write_elements(&mut self, array: &Dynamic, elements: &[Dynamic]) -> Result<bool> {
        for (index, element) in elements.iter().enumerate() {
            self.separate(index == 0);
            let element = self.replace(array, || index.to_string().into(), element)?;
            // An array keeps its length, so a function is written as `null`.
            let element = if is_function(&element) { Dynamic::UNIT } else { element };
            self.write(&element)?;
        }
        Ok(elements.is_empty())
    }

    /// Writes the properties of an object, and returns whether none was written.
    fn write_properties(&mut self, this: &Dynamic, object: &JsObject) -> Result<bool> {
        let mut is_empty = true;
        for key in self.keys_to_write(object) {
            let value = get_property(self.ctx, object, &key)?;
            let replaced = self.replace(this, || key.clone().into(), &value)?;
            if is_function(&replaced) || replaced.is_unit() {
                continue;
            }

            self.separate(is_empty);
            is_empty = false;
            self.text.push_str(&quote(&key));
            self.text.push_str(if self.indent.is_empty() { ":" } else { ": " });
            self.write(&replaced)?;
        }

        Ok(is_empty)
    }

    fn keys_to_write(&self, object: &JsObject) -> Vec<ImmutableString> {
        // A list of names selects the properties and their order. A repeated name counts once.
        if JsObject::of(&self.replacer).is_some_and(|names| names.is_array()) {
            let mut keys: Vec<_> = elements_of(&self.replacer).iter().map(primitive_to_string).collect();
            let mut seen = HashSet::new();
            keys.retain(|key| seen.insert(key.clone()));
            return keys;
        }

        let is_written_empty = object.with(|content| {
            matches!(
                content.kind,
                ObjectKind::Set(_) | ObjectKind::Map(_) | ObjectKind::RegExp(_)
            )
        });
        if is_written_empty {
            Vec::new()
        } else {
            object.own_keys()
        }
    }
}

fn primitive_to_json(value: &Dynamic, keeps_all_digits: bool) -> String {
    if value.is_string() {
        quote(&primitive_to_string(value))
    } else if let Some(number) = as_number(value)
        && (value.is_float() || !keeps_all_digits)
    {
        if number.is_finite() {
            number_to_string(number)
        } else {
            "null".to_owned()
        }
    } else {
        // This also handles values from other namespaces. Functions become `null`.
        to_json(value).unwrap_or_default().to_string()
    }
}

/// Returns a string as a JSON literal. Serializing a string cannot fail.
fn quote(text: &str) -> String {
    serde_json::to_string(text).unwrap_or_default()
}

pub(crate) fn stringify(ctx: &Call, value: &Dynamic, indent: &Dynamic, replacer: Dynamic) -> Result {
    let indent = if indent.is_string() {
        to_string(ctx, indent)?.chars().take(MAX_INDENT).collect()
    } else if as_number(indent).is_some() {
        " ".repeat(clamped_index(ctx, indent, MAX_INDENT, 0)?)
    } else {
        String::new()
    };
    let writer = JsonWriter {
        indent,
        replacer: to_js(replacer),
        ..JsonWriter::new(ctx)
    };
    writer.finish(value)
}

#[natives("js")]
pub mod natives {
    /// Parses a JSON string.
    ///
    /// `js::parse(text: any, reviver?: function) -> any`
    ///
    /// `null` becomes `js::NULL`. `reviver` is called with name and value of each member, and returns the value to use.
    /// Errors: `SyntaxError` with line and column; `port.unsupported` for 128 levels of nesting, half of a surrogate
    /// pair, or a number that is too large for a float.
    /// arangosh equivalent: `JSON.parse(text, reviver)`.
    ///
    /// ```rhai
    /// assert::equal(js::parse("{\"a\": [1, 4.0]}").a[1], 4);
    /// ```
    fn parse(ctx: &Call, text: Dynamic, reviver: Optional) -> Result {
        let value = parse_text(ctx, &to_string(ctx, &text)?, "JSON")?;
        match reviver.filter(is_function) {
            Some(reviver) => revive(ctx, &reviver, &holder_of(&value), "".into(), value),
            None => Ok(value),
        }
    }

    /// Decodes VelocyPack to the values that `js::parse` returns for the same data as JSON.
    ///
    /// `js::parse_vpack(bytes: Buffer) -> any`
    ///
    /// Unlike the maps of `vpack::decode`, the objects keep the order of their properties. Binary data is `()`.
    /// Errors: `SyntaxError` for what `vpack::decode` rejects; `TypeError` unless it is a buffer or a blob.
    ///
    /// ```rhai
    /// assert::equal(js::parse_vpack(vpack::encode(#{ a: [1, 4.0] })).a[1], 4);
    /// ```
    fn parse_vpack(ctx: &Call, bytes: Dynamic) -> Result {
        to_object(&bytes)
            .and_then(|object| buffer::with_bytes(&object, |bytes| vpack::decode_document(bytes)))
            .ok_or_else(|| error::thrown(ctx, "TypeError", "VelocyPack must be given as a buffer"))?
            .map(|document| from_vpack(&document))
            .map_err(|problem| error::thrown(ctx, "SyntaxError", &format!("invalid VelocyPack: {problem}")))
    }

    /// Serializes a value as JSON.
    ///
    /// `js::stringify(value: any, replacer?: any, indent?: any) -> any`
    ///
    /// `replacer` is a list of the names of properties to write, or a function that is called with name and value and
    /// returns the value to write. `indent` is a number of spaces or a string for each level. Properties that are `()`
    /// or functions are omitted; if `value` itself is one of these, returns `()`. Objects can have a method `toJSON`.
    /// Errors: `TypeError` for an object that contains itself.
    /// arangosh equivalent: `JSON.stringify(value, replacer, indent)`.
    ///
    /// ```rhai
    /// assert::equal(js::stringify(#{ a: [1, 2.0, ()], b: (), c: js::NULL }), `{"a":[1,2,null],"c":null}`);
    /// assert::equal(js::stringify(#{ a: 1, b: 2 }, ["b"]), `{"b":2}`);
    /// ```
    fn stringify(ctx: &Call, value: Dynamic, replacer: Optional, indent: Optional) -> Result {
        super::stringify(ctx, &value, &indent.unwrap_or_default(), replacer.unwrap_or_default())
    }

    /// Like `js::stringify`, for the body of a request: an integer above 2^53 keeps all of its digits.
    ///
    /// `js::serialize(value: any) -> any`
    ///
    /// ```rhai
    /// assert::equal(js::serialize([9007199254740993]), "[9007199254740993]");
    /// ```
    fn serialize(ctx: &Call, value: Dynamic) -> Result {
        JsonWriter {
            keeps_all_digits: true,
            ..JsonWriter::new(ctx)
        }
        .finish(&value)
    }
}
