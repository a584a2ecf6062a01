//! Methods of regular expressions, and the methods of strings that take one.

use std::ops::Range;
use std::sync::Arc;

use rhai::{Dynamic, ImmutableString};

use crate::collections::list_iterators::{self, View};
use crate::functions::function::call as call_function;
use crate::objects::object::{JsObject, ObjectKind, new_array, new_object};
use crate::text::characters::{Characters, whole_unit};
use crate::text::regex::{Match, RegExp};
use crate::values::coercion::{as_number, to_integer, to_string, to_string_or};
use crate::values::convert::{from_index, from_len, is_function};
use crate::values::null::null;
use crate::{Call, MethodResult, Result, arg};

/// A regular expression, or a new one from a string.
fn to_regex(ctx: &Call, value: &Dynamic) -> Result<Arc<RegExp>> {
    match RegExp::of(value) {
        Some(regex) => Ok(regex),
        None => RegExp::compile(ctx, &to_string_or(ctx, value, "")?, ""),
    }
}

/// Calls a method of regular expressions; `None` if there is none of this name.
pub(crate) fn call(ctx: &Call, object: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    if !matches!(name, "test" | "exec") {
        return Ok(None);
    }

    let text = to_string(ctx, arg(args, 0))?;
    let text = Characters::of(ctx, &text);
    let found = execute(ctx, object, &text)?;
    Ok(Some(match name {
        "test" => found.is_some().into(),
        _ => found.map_or_else(null, |found| match_array(&text, &found)),
    }))
}

/// Finds the next match.
///
/// With the flag `g` or `y`, the search starts at `lastIndex`, which becomes the end of the match.
fn execute(ctx: &Call, object: &JsObject, text: &Characters) -> Result<Option<Match>> {
    let Some(regex) = RegExp::of(&object.clone().into()) else {
        return Ok(None);
    };

    let is_sticky = regex.has_flag('y');
    if !regex.has_flag('g') && !is_sticky {
        return regex.find(ctx, text, 0);
    }

    let start = search_start(object, text);

    let found = if is_sticky {
        regex.find_at(ctx, text, start)?
    } else {
        regex.find(ctx, text, start)?
    };

    // After a failure, the next search starts from the beginning.
    let end = found.as_ref().map_or(0, |found| text.position(found.whole.end));
    object.insert_hidden("lastIndex", from_len(end));
    Ok(found)
}

/// The byte offset at which a regular expression with the flag `g` or `y` continues.
fn search_start(object: &JsObject, text: &Characters) -> usize {
    // `lastIndex` is 0 until it is first stored. It counts UTF-16 units, while the search takes a byte offset.
    let last = object
        .own_property("lastIndex")
        .as_ref()
        .and_then(as_number)
        .unwrap_or_default();
    let last = last as usize;
    if last > text.count() {
        // Start past the end, where not even an empty pattern matches.
        text.len() + 1
    } else {
        text.offset(last)
    }
}

fn group_text(text: &str, group: Option<&Range<usize>>) -> Dynamic {
    group.map_or(Dynamic::UNIT, |range| text[range.clone()].into())
}

/// The match and its groups.
fn match_texts(text: &str, found: &Match) -> Vec<Dynamic> {
    let groups = found.groups.iter().map(|group| group_text(text, group.as_ref()));
    std::iter::once(text[found.whole.clone()].into())
        .chain(groups)
        .collect()
}

/// The array that `exec` returns, with `index`, `input` and `groups`.
fn match_array(text: &Characters, found: &Match) -> Dynamic {
    let index = text.position(found.whole.start);
    let groups = named_groups(text, found);
    let properties = [
        ("index", from_len(index)),
        ("input", text.shared().into()),
        ("groups", groups),
    ];
    let properties = properties
        .into_iter()
        .map(|(name, value)| (name.into(), value))
        .collect();
    JsObject::with_properties(ObjectKind::Array(match_texts(text, found)), properties).into()
}

fn named_groups(text: &str, found: &Match) -> Dynamic {
    if found.named_groups.is_empty() {
        return Dynamic::UNIT;
    }
    let groups = found.named_groups.iter();
    let groups = groups.map(|(name, range)| (name.into(), group_text(text, range.as_ref())));
    new_object(groups.collect())
}

/// `text.match(pattern)`
pub(crate) fn match_pattern(ctx: &Call, text: &Characters, pattern: &Dynamic) -> Result {
    let regex = to_regex(ctx, pattern)?;
    if !regex.has_flag('g') {
        let found = regex.find(ctx, text, 0)?;
        return Ok(found.map_or_else(null, |found| match_array(text, &found)));
    }

    reset_last_index(pattern);
    let matches = regex.find_all(ctx, text, usize::MAX)?;
    let texts: Vec<Dynamic> = matches.into_iter().map(|found| text[found.whole].into()).collect();
    Ok(if texts.is_empty() { null() } else { new_array(texts) })
}

fn reset_last_index(pattern: &Dynamic) {
    if let Some(object) = JsObject::of(pattern) {
        object.insert_hidden("lastIndex", from_len(0));
    }
}

/// `text.matchAll(pattern)`
pub(crate) fn match_all(ctx: &Call, text: &Characters, pattern: &Dynamic) -> Result {
    let matches = to_regex(ctx, pattern)?.find_all(ctx, text, usize::MAX)?;
    let matches = matches.iter().map(|found| match_array(text, found));
    let list = JsObject::new(ObjectKind::Array(matches.collect()));
    Ok(list_iterators::of_indexed(View::Values, &list))
}

/// `text.search(pattern)`
pub(crate) fn search(ctx: &Call, text: &Characters, pattern: &Dynamic) -> Result {
    let found = to_regex(ctx, pattern)?.find(ctx, text, 0)?;
    Ok(from_index(found.map(|found| text.position(found.whole.start))))
}

/// `text.split(separator, limit)`
pub(crate) fn split(ctx: &Call, text: &Characters, separator: &Dynamic, limit: &Dynamic) -> Result {
    // A missing or negative limit keeps all parts.
    let limit = if limit.is_unit() { -1 } else { to_integer(ctx, limit)? };
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);

    let mut parts: Vec<Dynamic> = if separator.is_unit() {
        vec![text.shared().into()]
    } else if let Some(regex) = RegExp::of(separator) {
        split_by_regex(ctx, text, &regex)?
    } else {
        match to_string(ctx, separator)? {
            empty if empty.is_empty() => {
                let letters = text.chars().take(limit);
                letters.map(|letter| whole_unit(ctx, letter)).collect::<Result<_>>()?
            }
            separator => text.split(separator.as_str()).map(Into::into).collect(),
        }
    };

    parts.truncate(limit);
    Ok(new_array(parts))
}

/// Splits a text at each match. As in JavaScript, the capture groups of a match are inserted between the parts.
fn split_by_regex(ctx: &Call, text: &Characters, regex: &Arc<RegExp>) -> Result<Vec<Dynamic>> {
    if text.is_empty() {
        let is_separator = regex.find(ctx, text, 0)?.is_some();
        return Ok(if is_separator {
            Vec::new()
        } else {
            vec![text.shared().into()]
        });
    }

    let mut parts = Vec::new();
    let mut end = 0;
    for found in regex.find_all(ctx, text, usize::MAX)? {
        // An empty match at the end of the text or of the last match separates nothing.
        if found.whole.is_empty() && (found.whole.end == end || found.whole.end == text.len()) {
            continue;
        }
        parts.push(text[end..found.whole.start].into());
        parts.extend(found.groups.iter().map(|group| group_text(text, group.as_ref())));
        end = found.whole.end;
    }

    parts.push(text[end..].into());
    Ok(parts)
}

/// `text.replace(pattern, replacement)`, or `replaceAll` with `all`.
pub(crate) fn replace(ctx: &Call, text: &Characters, pattern: &Dynamic, replacement: &Dynamic, all: bool) -> Result {
    let matches = matches_to_replace(ctx, text, pattern, all)?;
    let template = if is_function(replacement) {
        None
    } else {
        Some(to_string(ctx, replacement)?)
    };

    let mut replaced = String::new();
    let mut end = 0;
    for found in matches {
        replaced.push_str(&text[end..found.whole.start]);
        match &template {
            Some(template) => expand(template, text, &found, &mut replaced),
            None => replaced.push_str(&call_replacement(ctx, replacement, text, &found)?),
        }
        end = found.whole.end;
    }

    replaced.push_str(&text[end..]);
    Ok(replaced.into())
}

/// Finds the first match of a regular expression or string, or all matches if `all` or the flag `g` is set.
fn matches_to_replace(ctx: &Call, text: &Characters, pattern: &Dynamic, all: bool) -> Result<Vec<Match>> {
    let regex = RegExp::of(pattern);
    let is_global = regex.as_ref().is_some_and(|regex| regex.has_flag('g'));
    let max = if all || is_global { usize::MAX } else { 1 };

    if let Some(regex) = regex {
        if is_global {
            reset_last_index(pattern);
        }
        return regex.find_all(ctx, text, max);
    }

    let wanted = to_string(ctx, pattern)?;
    let matches = text
        .match_indices(wanted.as_str())
        .take(max)
        .map(|(start, part)| Match {
            whole: start..start + part.len(),
            groups: Vec::new(),
            named_groups: Vec::new(),
        });
    Ok(matches.collect())
}

/// Calls a replacement function with the match, its groups, its index and the text.
fn call_replacement(ctx: &Call, function: &Dynamic, text: &Characters, found: &Match) -> Result<ImmutableString> {
    let mut args = match_texts(text, found);
    args.push(from_len(text.position(found.whole.start)));
    args.push(text.shared().into());
    if !found.named_groups.is_empty() {
        args.push(named_groups(text, found));
    }
    to_string(ctx, &call_function(ctx, function, None, args)?)
}

/// Appends a replacement, in which `$1`, `$&`, `$<name>`, … stand for parts of the match.
fn expand(template: &str, text: &str, found: &Match, into: &mut String) {
    let mut rest = template;
    while let Some(start) = rest.find('$') {
        into.push_str(&rest[..start]);
        rest = &rest[start..];
        let (part, length) = placeholder(rest, text, found);
        into.push_str(part);
        rest = &rest[length..];
    }
    into.push_str(rest);
}

/// Returns the value and length of the placeholder at the start of `rest`.
///
/// `rest` begins with `$`, which the length includes. A `$` that begins no valid placeholder stands for itself.
fn placeholder<'a>(rest: &'a str, text: &'a str, found: &Match) -> (&'a str, usize) {
    match rest.as_bytes().get(1) {
        Some(b'$') => ("$", 2),
        Some(b'&') => (&text[found.whole.clone()], 2),
        Some(b'`') => (&text[..found.whole.start], 2),
        Some(b'\'') => (&text[found.whole.end..], 2),
        Some(b'<') if !found.named_groups.is_empty() => match rest.find('>') {
            Some(end) => {
                let named = found.named_groups.iter().find(|(name, _)| *name == rest[2..end]);
                (named.map_or("", |(_, range)| captured(text, range.as_ref())), end + 1)
            }
            None => ("$", 1),
        },
        // `$12` is group 12 if there is one, else group 1 and a digit
        Some(b'0'..=b'9') => numbered_group(rest, "$12".len(), text, found)
            .or_else(|| numbered_group(rest, "$1".len(), text, found))
            .unwrap_or(("$", 1)),
        _ => ("$", 1),
    }
}

/// Like [`placeholder`], for the number of a group in the first `length` bytes of `rest`.
fn numbered_group<'a>(rest: &str, length: usize, text: &'a str, found: &Match) -> Option<(&'a str, usize)> {
    let number: usize = rest.get(1..length)?.parse().ok()?;
    let group = found.groups.get(number.checked_sub(1)?)?;
    Some((captured(text, group.as_ref()), length))
}

/// The text of a group; empty if it took no part in the match.
fn captured<'a>(text: &'a str, group: Option<&Range<usize>>) -> &'a str {
    group.map_or("", |range| &text[range.clone()])
}
