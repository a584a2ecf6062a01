//! Functions for strings, and for methods that Rhai has with another meaning; `print`, URLs.

use agencysh_macros::natives;
use agencysh_runtime::printing::format_printed;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use rhai::{Dynamic, ImmutableString};

use crate::coercion::{as_number, to_integer, to_string, type_of};
use crate::convert::{to_js, to_object};
use crate::{
    Call, Optional, Rest, Result, collection, error, number, properties, regex_methods, run_of,
};

/// Characters that `encodeURIComponent` escapes.
const URI_COMPONENT: &AsciiSet = &remove(NON_ALPHANUMERIC, b"-_.!~*'()");

/// Characters that `encodeURI` escapes.
const URI: &AsciiSet = &remove(URI_COMPONENT, b";,/?:@&=+$#");

const fn remove(set: &AsciiSet, characters: &[u8]) -> AsciiSet {
    let mut set = set.remove(characters[0]);
    let mut index = 1;
    while index < characters.len() {
        set = set.remove(characters[index]);
        index += 1;
    }
    set
}

fn decode(ctx: &Call, text: &str) -> Result<ImmutableString> {
    let decoded = percent_decode_str(text).decode_utf8();
    let decoded = decoded.map_err(|_| error::thrown(ctx, "URIError", "malformed URI sequence"))?;
    Ok(decoded.as_ref().into())
}

fn print(ctx: &Call, values: &[Dynamic]) -> Result<()> {
    let run = run_of(ctx)?;
    let mut words = Vec::new();
    for value in values {
        // numbers are written as in JavaScript
        let is_number = as_number(value).is_some();
        let mut value = if is_number { to_string(ctx, value)?.into() } else { value.clone() };
        let word = format_printed(&run, &[&mut value]);
        words.push(word.map_err(|problem| problem.into_engine_error(ctx.call_position()))?);
    }
    run.write(&format!("{}\n", words.join(" ")));
    Ok(())
}

#[natives("js")]
pub mod natives {
    /// Prints values on one line, with numbers as in JavaScript.
    ///
    /// `js::print_line(value…: any) -> ()`
    ///
    /// arangosh equivalent: `print(value)`.
    ///
    /// ```rhai
    /// assert_eq(term::capture(|| js::print_line(4.0, "a")), "4 a\n");
    /// ```
    fn print_line(ctx: &Call, values: Rest) -> Result<()> {
        print(ctx, &values.0)
    }

    /// Prints the elements of a list on one line.
    ///
    /// `js::apply_print(values: any) -> ()`
    ///
    /// arangosh equivalent: `print(...values)`.
    ///
    /// ```rhai
    /// assert_eq(term::capture(|| js::apply_print([1, "a"])), "1 a\n");
    /// ```
    fn apply_print(ctx: &Call, values: Dynamic) -> Result<()> {
        print(ctx, &collection::iterate(ctx, &values)?)
    }

    /// Returns a string without white space at both ends.
    ///
    /// `js::trim(text: any) -> string`
    ///
    /// arangosh equivalent: `text.trim()`.
    ///
    /// ```rhai
    /// assert_eq(js::trim(" a "), "a");
    /// ```
    fn trim(ctx: &Call, text: Dynamic) -> Result {
        Ok(to_string(ctx, &text)?.trim_matches(number::is_white_space).into())
    }

    /// Returns a string with the first match replaced.
    ///
    /// `js::replace(text: any, pattern: any, replacement: any) -> string`
    ///
    /// `pattern` is a string or a regular expression, which with the flag "g" replaces all matches. In `replacement`, `$1` is a capture group, `$&` the whole match;
    /// a function is called with match and groups and returns the replacement.
    /// Errors: what the function throws.
    /// arangosh equivalent: `text.replace(pattern, replacement)`.
    ///
    /// ```rhai
    /// assert_eq(js::replace("a.b.c", ".", "-"), "a-b.c");
    /// assert_eq(js::replace("s1 s2", js::regex("s(\\d)", "g"), "$1s"), "1s 2s");
    /// ```
    fn replace(ctx: &Call, text: Dynamic, pattern: Dynamic, replacement: Dynamic) -> Result {
        regex_methods::replace(ctx, &to_string(ctx, &text)?, &pattern, &replacement, false)
    }

    /// Returns a string with all matches replaced.
    ///
    /// `js::replace_all(text: any, pattern: any, replacement: any) -> string`
    ///
    /// Arguments as for `js::replace`.
    /// Errors: what the function throws.
    /// arangosh equivalent: `text.replaceAll(pattern, replacement)`.
    ///
    /// ```rhai
    /// assert_eq(js::replace_all("a.b.c", ".", "-"), "a-b-c");
    /// ```
    fn replace_all(ctx: &Call, text: Dynamic, pattern: Dynamic, by: Dynamic) -> Result {
        regex_methods::replace(ctx, &to_string(ctx, &text)?, &pattern, &by, true)
    }

    /// Splits a string.
    ///
    /// `js::split(text: any, separator?: any, limit?: integer) -> List`
    ///
    /// `separator` is a string or a regular expression; "" separates all characters.
    /// arangosh equivalent: `text.split(separator, limit)`.
    ///
    /// ```rhai
    /// assert_eq(js::split("a,b", ",").len, 2);
    /// assert_eq(js::split("a1b22c", js::regex("\\d+")).join(), "a,b,c");
    /// ```
    fn split(ctx: &Call, text: Dynamic, separator: Optional, limit: Optional) -> Result {
        let (separator, limit) = (separator.unwrap_or_default(), limit.unwrap_or_default());
        regex_methods::split(ctx, &to_string(ctx, &text)?, &separator, &limit)
    }

    /// Searches a string for a regular expression and returns the match, or `()`.
    ///
    /// `js::matches(text: any, pattern: any) -> any`
    ///
    /// The result is a list of the match and its groups, with `index` and `groups`; with the flag "g", a list of all matches.
    /// arangosh equivalent: `text.match(pattern)`.
    ///
    /// ```rhai
    /// let found = js::matches("term 12", js::regex("term (\\d+)"));
    /// assert_eq(found[1], "12");
    /// assert_eq(js::matches("abc", js::regex("\\d")), ());
    /// ```
    fn matches(ctx: &Call, text: Dynamic, pattern: Dynamic) -> Result {
        regex_methods::match_pattern(ctx, &to_string(ctx, &text)?, &pattern)
    }

    /// Returns the character at a position, or `()`.
    ///
    /// `js::char_at(text: any, index: any) -> any`
    ///
    /// Also reads elements of lists and properties of objects.
    /// arangosh equivalent: `text[index]`.
    ///
    /// ```rhai
    /// assert_eq(js::char_at("abc", 1), "b");
    /// assert_eq(js::char_at("abc", 3), ());
    /// ```
    fn char_at(ctx: &Call, text: Dynamic, index: Dynamic) -> Result {
        collection::member(ctx, &text, &index)
    }

    /// Creates a string from UTF-16 code units.
    ///
    /// `js::char_code(code…: any) -> string`
    ///
    /// arangosh equivalent: `String.fromCharCode(code)`.
    ///
    /// ```rhai
    /// assert_eq(js::char_code(97, 98), "ab");
    /// ```
    fn char_code(ctx: &Call, codes: Rest) -> Result<String> {
        let codes = codes.0.iter().map(|code| Ok(to_integer(ctx, code)? as u16));
        Ok(String::from_utf16_lossy(&codes.collect::<Result<Vec<u16>>>()?))
    }

    /// Escapes a string for use as part of a URL.
    ///
    /// `js::encode_uri_component(text: any) -> string`
    ///
    /// arangosh equivalent: `encodeURIComponent(text)`.
    ///
    /// ```rhai
    /// assert_eq(js::encode_uri_component("a b/c"), "a%20b%2Fc");
    /// ```
    fn encode_uri_component(ctx: &Call, text: Dynamic) -> Result<String> {
        Ok(utf8_percent_encode(&to_string(ctx, &text)?, URI_COMPONENT).to_string())
    }

    /// Escapes a URL, except the characters that separate its parts.
    ///
    /// `js::encode_uri(text: any) -> string`
    ///
    /// arangosh equivalent: `encodeURI(text)`.
    ///
    /// ```rhai
    /// assert_eq(js::encode_uri("http://a/b c"), "http://a/b%20c");
    /// ```
    fn encode_uri(ctx: &Call, text: Dynamic) -> Result<String> {
        Ok(utf8_percent_encode(&to_string(ctx, &text)?, URI).to_string())
    }

    /// Replaces the escape sequences of a part of a URL.
    ///
    /// `js::decode_uri_component(text: any) -> string`
    ///
    /// Errors: `URIError` if the result is not UTF-8.
    /// arangosh equivalent: `decodeURIComponent(text)`.
    ///
    /// ```rhai
    /// assert_eq(js::decode_uri_component("a%20b%2Fc"), "a b/c");
    /// ```
    fn decode_uri_component(ctx: &Call, text: Dynamic) -> Result<ImmutableString> {
        decode(ctx, &to_string(ctx, &text)?)
    }

    /// Replaces the escape sequences of a URL, except those of characters that separate its parts.
    ///
    /// `js::decode_uri(text: any) -> string`
    ///
    /// Errors: `URIError` if the result is not UTF-8.
    /// arangosh equivalent: `decodeURI(text)`.
    ///
    /// ```rhai
    /// assert_eq(js::decode_uri("a%20b%2Fc"), "a b%2Fc");
    /// ```
    fn decode_uri(ctx: &Call, text: Dynamic) -> Result<ImmutableString> {
        let mut text = to_string(ctx, &text)?.to_string();
        for separator in ";,/?:@&=+$#".bytes() {
            for escaped in [format!("%{separator:02X}"), format!("%{separator:02x}")] {
                text = text.replace(&escaped, &format!("%25{}", &escaped[1..]));
            }
        }
        decode(ctx, &text)
    }

    /// Sets a property of an object, or an element of a list.
    ///
    /// `js::set_member(object: any, key: any, value: any) -> any`
    ///
    /// Returns the value.
    /// Errors: `TypeError` if `object` is a string or number.
    /// arangosh equivalent: `object[key] = value`.
    ///
    /// ```rhai
    /// let list = js::list();
    /// js::set_member(list, 1, "b");
    /// assert_eq(list.len, 2);
    /// ```
    fn set_member(ctx: &Call, object: Dynamic, key: Dynamic, value: Dynamic) -> Result {
        let value = to_js(value);
        let Some(target) = to_object(&object) else {
            let message = format!("cannot set properties of {}", type_of(&object));
            return Err(error::type_error(ctx, &message));
        };
        properties::set(ctx, &target, &key, value.clone())?;
        Ok(value)
    }
}
