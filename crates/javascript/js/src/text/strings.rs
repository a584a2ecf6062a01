//! Functions for strings and URLs, and for methods whose names mean something else in Rhai.

use agencysh_macros::natives;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use rhai::{Dynamic, ImmutableString};

use crate::objects::methods::call_method;
use crate::text::characters::half_pair;
use crate::values::coercion::{to_int32, to_string};
use crate::values::convert::to_js;
use crate::{Call, Rest, Result, error};

/// Characters that `encodeURIComponent` escapes.
const URI_COMPONENT: &AsciiSet = &remove(NON_ALPHANUMERIC, b"-_.!~*'()");

/// Characters that `encodeURI` escapes.
const URI: &AsciiSet = &remove(URI_COMPONENT, b";,/?:@&=+$#");

/// Returns `set` without `characters`, which must not be empty: the first removal is what makes an owned set.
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

/// Calls a method whose name means something else for Rhai's strings. The receiver may also be an object.
fn method(ctx: &Call, receiver: Dynamic, name: &str, args: &Rest) -> Result {
    call_method(ctx, &to_js(receiver), name, &args.0)
}

#[natives("js")]
pub mod natives {
    /// Returns a string without white space at both ends.
    ///
    /// `js::trim(text: any) -> string`
    ///
    /// If `text` is an object, its method `trim` is called.
    /// Errors: `TypeError` for a value without this method.
    /// arangosh equivalent: `text.trim()`.
    ///
    /// ```rhai
    /// assert::equal(js::trim(" a "), "a");
    /// ```
    fn trim(ctx: &Call, text: Dynamic, args: Rest) -> Result {
        method(ctx, text, "trim", &args)
    }

    /// Returns a string with the first match replaced.
    ///
    /// `js::replace(text: any, pattern: any, replacement: any) -> string`
    ///
    /// `pattern` is a string or a regular expression; with the flag "g", all matches are replaced. In `replacement`,
    /// `$1` is a capture group and `$&` is the whole match. `replacement` can also be a function, which gets the match
    /// and its groups and returns the new text. If `text` is an object, its method `replace` is called.
    /// Errors: what the function throws; `TypeError` for a value without this method.
    /// arangosh equivalent: `text.replace(pattern, replacement)`.
    ///
    /// ```rhai
    /// assert::equal(js::replace("a.b.c", ".", "-"), "a-b.c");
    /// assert::equal(js::replace("s1 s2", js::regex("s(\\d)", "g"), "$1s"), "1s 2s");
    /// ```
    fn replace(ctx: &Call, text: Dynamic, args: Rest) -> Result {
        method(ctx, text, "replace", &args)
    }

    /// Splits a string.
    ///
    /// `js::split(text: any, separator?: any, limit?: integer) -> List`
    ///
    /// `separator` is a string or a regular expression; "" separates all characters. If `text` is an object, its method
    /// `split` is called.
    /// Errors: `TypeError` for a value without this method.
    /// arangosh equivalent: `text.split(separator, limit)`.
    ///
    /// ```rhai
    /// assert::equal(js::split("a,b", ",").len, 2);
    /// assert::equal(js::split("a1b22c", js::regex("\\d+")).join(), "a,b,c");
    /// ```
    fn split(ctx: &Call, text: Dynamic, args: Rest) -> Result {
        method(ctx, text, "split", &args)
    }

    /// Searches a string for a regular expression and returns the match, or `js::NULL`.
    ///
    /// `js::matches(text: any, pattern: any) -> any`
    ///
    /// The result is a list of the match and its groups, with `index` and `groups`; with the flag "g", a list of all
    /// matches. If `text` is an object, its method `match` is called.
    /// Errors: `TypeError` for a value without this method.
    /// arangosh equivalent: `text.match(pattern)`.
    ///
    /// ```rhai
    /// let found = js::matches("term 12", js::regex("term (\\d+)"));
    /// assert::equal(found[1], "12");
    /// assert(js::matches("abc", js::regex("\\d")) == js::NULL);
    /// ```
    fn matches(ctx: &Call, text: Dynamic, args: Rest) -> Result {
        method(ctx, text, "match", &args)
    }

    /// Creates a string from UTF-16 code units.
    ///
    /// `js::char_code(code…: any) -> string`
    ///
    /// Errors: `port.unsupported` for half of a surrogate pair.
    /// arangosh equivalent: `String.fromCharCode(code)`.
    ///
    /// ```rhai
    /// assert::equal(js::char_code(97, 98), "ab");
    /// ```
    fn char_code(ctx: &Call, codes: Rest) -> Result<String> {
        let codes = codes.0.iter().map(|code| Ok(to_int32(ctx, code)? as u16));
        String::from_utf16(&codes.collect::<Result<Vec<u16>>>()?).map_err(|_| half_pair(ctx))
    }

    /// Escapes a string for use as part of a URL.
    ///
    /// `js::encode_uri_component(text: any) -> string`
    ///
    /// arangosh equivalent: `encodeURIComponent(text)`.
    ///
    /// ```rhai
    /// assert::equal(js::encode_uri_component("a b/c"), "a%20b%2Fc");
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
    /// assert::equal(js::encode_uri("http://a/b c"), "http://a/b%20c");
    /// ```
    fn encode_uri(ctx: &Call, text: Dynamic) -> Result<String> {
        Ok(utf8_percent_encode(&to_string(ctx, &text)?, URI).to_string())
    }

    /// Decodes the escape sequences in a URL component.
    ///
    /// `js::decode_uri_component(text: any) -> string`
    ///
    /// Errors: `URIError` if the result is not UTF-8.
    /// arangosh equivalent: `decodeURIComponent(text)`.
    ///
    /// ```rhai
    /// assert::equal(js::decode_uri_component("a%20b%2Fc"), "a b/c");
    /// ```
    fn decode_uri_component(ctx: &Call, text: Dynamic) -> Result<ImmutableString> {
        decode(ctx, &to_string(ctx, &text)?)
    }

    /// Decodes the escape sequences in a URL, but leaves escaped separators as they are.
    ///
    /// `js::decode_uri(text: any) -> string`
    ///
    /// Errors: `URIError` if the result is not UTF-8.
    /// arangosh equivalent: `decodeURI(text)`.
    ///
    /// ```rhai
    /// assert::equal(js::decode_uri("a%20b%2Fc"), "a b%2Fc");
    /// ```
    fn decode_uri(ctx: &Call, text: Dynamic) -> Result<ImmutableString> {
        let mut text = to_string(ctx, &text)?.to_string();
        // The percent sign of escaped separators is escaped, so that decoding gives them back unchanged.
        for separator in ";,/?:@&=+$#".bytes() {
            for escaped in [format!("%{separator:02X}"), format!("%{separator:02x}")] {
                text = text.replace(&escaped, &format!("%25{}", &escaped[1..]));
            }
        }
        decode(ctx, &text)
    }
}
