//! `json`: parsing, serialization, and access by path.

use std::cell::RefCell;

use agencysh_runtime::convert::AsJson;
use agencysh_runtime::json_path::{part_at, path_segments};
use agencysh_runtime::prelude::*;
use agencysh_runtime::read_secrets::remember_member;
use agencysh_runtime::stop_error;
use agencysh_runtime::tree::open_tree;
use agencysh_store::json::RepeatedKeys;
use serde::Serialize;

use crate::data::json_parsing::{parse_text, parse_tree, parse_tree_with};
use crate::kinds;

/// Maximum path length of `json::set`, which is recursive.
const MAX_PATH_LENGTH: usize = 256;

/// Maximum number of spaces for each level of `json::stringify`.
const MAX_INDENT: INT = 16;

fn not_written(error: impl ToString) -> NativeError {
    NativeError::internal(kinds::JSON_NOT_WRITTEN, error.to_string())
}

/// Serializes a value as YAML.
pub fn to_yaml(value: &Dynamic) -> Result<String> {
    serde_saphyr::to_string(&to_json(value)?).map_err(not_written)
}

/// Writes JSON with `indent` for each level, or on one line if that is empty. Stops at the run's deadline.
fn serialize(run: &Run, value: &impl Serialize, indent: &str) -> Result<String> {
    let mut writer = CheckedWriter {
        run,
        text: Vec::new(),
        checked: 0,
    };
    let written = if indent.is_empty() {
        serde_json::to_writer(&mut writer, value)
    } else {
        let format = serde_json::ser::PrettyFormatter::with_indent(indent.as_bytes());
        value.serialize(&mut serde_json::Serializer::with_formatter(&mut writer, format))
    };

    match written {
        Ok(()) => String::from_utf8(writer.text).map_err(not_written),
        // The writer fails only after the deadline.
        Err(error) if error.is_io() => Err(stop_error(run)),
        Err(error) => Err(not_written(error)),
    }
}

/// A buffer that rejects writes once the run's deadline has passed.
struct CheckedWriter<'a> {
    run: &'a Run,
    text: Vec<u8>,
    /// Length of `text` at the last deadline check.
    checked: usize,
}

/// Bytes written between two deadline checks.
const BYTES_BETWEEN_CHECKS: usize = 1 << 16;

impl std::io::Write for CheckedWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        if self.text.len() - self.checked >= BYTES_BETWEEN_CHECKS {
            self.checked = self.text.len();
            self.run.control.check_run().map_err(std::io::Error::other)?;
        }
        self.text.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Returns `value` with `part` stored at a path. A scalar along the path is replaced by a map.
///
/// In an array, the index just after the last element appends. A missing element or member starts out as `()`.
fn replace_part(value: Dynamic, segments: &[ImmutableString], part: Dynamic) -> Result<Dynamic> {
    let Some((segment, rest)) = segments.split_first() else {
        return Ok(part);
    };

    let value = if crate::DataHandle::of(&value).is_some() {
        crate::into_plain(value)
    } else {
        open_tree(value)
    };
    if value.is_array() {
        let mut items = value.cast::<Array>();
        let length = items.len();
        let index = segment.parse::<usize>().ok().filter(|index| *index <= length);
        let index = index.ok_or_else(|| {
            let message = format!("'{segment}' is not an index of an array with {length} elements");
            NativeError::bad_parameter(message)
        })?;

        let old = items.get_mut(index).map(Dynamic::take).unwrap_or_default();
        let new = replace_part(old, rest, part)?;
        match items.get_mut(index) {
            Some(item) => *item = new,
            None => items.push(new),
        }
        return Ok(items.into());
    }

    let mut map = value.try_cast::<Map>().unwrap_or_default();
    let old = map.remove(segment.as_str()).unwrap_or_default();
    map.insert(segment.as_str().into(), replace_part(old, rest, part)?);
    Ok(map.into())
}

#[natives("json")]
pub(crate) mod natives {
    /// Parses a JSON string.
    ///
    /// `json::parse(text: string) -> any`
    ///
    /// Null becomes `()`, and if a key is repeated, its last value counts. Here as in all responses, an integer from
    /// 2^63 to 2^64 - 1 is a `LargeInteger`: it can be printed, compared and stored; `to_float()` rounds it for
    /// calculations.
    /// Errors: `json.malformed` (number 37) with line and column; nesting beyond 200 levels counts as malformed.
    /// arangosh equivalent: `JSON.parse(text)`.
    ///
    /// ```rhai
    /// assert::equal(json::parse(`{"a": [1, null]}`).a[0], 1);
    /// assert::equal(json::parse("3"), 3);
    /// ```
    fn parse(run: &Run, text: &str) -> Result<Dynamic> {
        parse_text(run, text)
    }

    /// Parses a JSON string as a read-only tree, for large inputs.
    ///
    /// `json::tree(text: string, options?: map) -> Tree | any`
    ///
    /// Rhai copies a map or an array whenever it is passed on; a `Tree`, and each part of it, is passed in constant
    /// time. `type_of` reports it as a map or an array, and it is read like one: members, indexes, `in`, `for` (over
    /// the keys of a map), `==`, printing, and all methods that change nothing. `to_map()` and `to_array()`
    /// return a mutable copy. `select(pattern)` of a map finds paths as `agency::select` does: from its top, or below
    /// `arango` in the whole tree of an agency.
    /// Option `unique_keys: boolean = false`: a repeated key is an error, as for the agency. Otherwise the last wins.
    /// Errors: `json.malformed` (number 37) with line and column; `tree.read_only` for a change of the tree.
    ///
    /// ```rhai
    /// let plan = json::tree(`{"s1": ["DB1", "DB2"], "s2": ["DB2"]}`);
    /// assert::equal(plan.values().filter(|servers| "DB1" in servers).len(), 1);
    /// ```
    fn tree(run: &Run, text: &str, options: CallOptions) -> Result<Dynamic> {
        if options.is_set("unique_keys")? {
            return parse_tree_with(run, text, RepeatedKeys::Refuse);
        }
        parse_tree(run, text)
    }

    /// Serializes a value as JSON.
    ///
    /// `json::stringify(value: any, indent?: integer) -> string`
    ///
    /// `indent` is the number of spaces per level, 0 to 16; one line by default. Whole floats keep their `.0`; NaN and
    /// infinities become null; objects are sorted by key.
    /// Errors: `argument.invalid` for functions and other values that JSON cannot represent.
    /// arangosh equivalent: `JSON.stringify(value, null, indent)`.
    ///
    /// ```rhai
    /// assert::equal(json::stringify(#{ a: [1, 2.0, ()] }), `{"a":[1,2.0,null]}`);
    /// assert::equal(json::stringify([1], 2), "[\n  1\n]");
    /// ```
    fn stringify(run: &Run, value: Dynamic, indent: Option<INT>) -> Result<String> {
        let indent = integer_in_range(indent.unwrap_or_default(), 0, MAX_INDENT, "indent")?;

        // serde passes on only a message, so the error for a value without a JSON form is kept here.
        let not_json = RefCell::new(None);
        let text = serialize(run, &AsJson::new(&value, &not_json), &" ".repeat(indent));
        match not_json.into_inner() {
            Some(error) => Err(error),
            None => text,
        }
    }

    /// Serializes a value as YAML.
    ///
    /// `json::to_yaml(value: any) -> string`
    ///
    /// Ends with a newline; objects are sorted by key.
    /// Errors: `argument.invalid` for functions and other values that JSON cannot represent.
    ///
    /// ```rhai
    /// assert::equal(json::to_yaml(#{ a: [1, "x"], b: "1" }), "a:\n- 1\n- x\nb: \"1\"\n");
    /// ```
    fn to_yaml(value: Dynamic) -> Result<String> {
        super::to_yaml(&value)
    }

    /// Returns the value at a path inside a value.
    ///
    /// `json::get(value: any, path: array | string) -> any`
    ///
    /// `path` is an array of keys and indexes (from 0), or a string such as `/a/0/b`; `()` when nothing is there.
    /// Errors: `argument.type` for a path of another type.
    /// arangosh equivalent: `_.get(value, path)`.
    ///
    /// ```rhai
    /// assert::equal(json::get(#{ a: [#{ b: 7 }] }, "/a/0/b"), 7);
    /// assert::equal(json::get(#{}, ["x", "y"]), ());
    /// ```
    fn get(value: Dynamic, path: Dynamic) -> Result<Dynamic> {
        let keys = path_segments(&path)?;
        let part = part_at(&value, &keys).unwrap_or_default();
        keys.iter().for_each(|key| remember_member(key.as_ref(), &part));
        Ok(part)
    }

    /// Returns a copy of a value with the part at a path replaced.
    ///
    /// `json::set(value: any, path: array | string, part: any) -> any`
    ///
    /// `path` as for `json::get`; missing maps on the way are created. An index may be at most the length of the array.
    /// Errors: `argument.invalid` for an index outside the array or a path of more than 256 elements; `argument.type`
    /// for a path of another type.
    /// arangosh equivalent: `_.set(value, path, part)`.
    ///
    /// ```rhai
    /// assert::equal(json::set(#{}, "/a/b", 1).a.b, 1);
    /// ```
    fn set(value: Dynamic, path: Dynamic, part: Dynamic) -> Result<Dynamic> {
        let segments = path_segments(&path)?;
        ensure!(
            segments.len() <= MAX_PATH_LENGTH,
            "a path has at most {MAX_PATH_LENGTH} segments, not {}",
            segments.len()
        );
        replace_part(value, &segments, part)
    }

    /// Returns the members of two maps; those of `b` take precedence.
    ///
    /// `json::merge(a: map, b: map) -> map`
    ///
    /// Only the top level is merged; `a` and `b` do not change.
    /// arangosh equivalent: `_.defaults(b, a)`, `Object.assign({}, a, b)`.
    ///
    /// ```rhai
    /// assert::equal(json::merge(#{ a: 1, b: 1 }, #{ b: 2 }).b, 2);
    /// ```
    fn merge(mut a: Map, b: Map) -> Result<Map> {
        a.extend(b);
        Ok(a)
    }

    /// Compares two values recursively; 1 equals 1.0.
    ///
    /// `json::equal(a: any, b: any) -> boolean`
    ///
    /// Errors: `argument.invalid` for functions and other values that JSON cannot represent.
    /// arangosh equivalent: `assertEqual(a, b)`, which throws.
    ///
    /// ```rhai
    /// assert(json::equal(#{ a: [1] }, #{ a: [1.0] }));
    /// assert(!json::equal([1], [2]));
    /// ```
    fn equal(a: Dynamic, b: Dynamic) -> Result<bool> {
        Ok(agencysh_store::equal(&to_json(&a)?.into(), &to_json(&b)?.into()))
    }
}
