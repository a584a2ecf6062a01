//! Property paths of lodash, such as `a.b[0]`.

use agencysh_runtime::read_secrets::remember_member;
use rhai::Dynamic;

use crate::collections::collection;
use crate::objects::object::{JsObject, ObjectKind, array_index};
use crate::objects::properties;
use crate::values::coercion::to_string;
use crate::values::convert::{elements_of, to_js, to_object};
use crate::values::deep;
use crate::{Call, Result};

/// The keys of a path, which is an array of keys or a string. A string that is the name of a property is one key.
pub(crate) fn keys(ctx: &Call, value: &Dynamic, path: &Dynamic) -> Result<Vec<Dynamic>> {
    if to_object(path).is_some_and(|keys| keys.is_array()) {
        return Ok(elements_of(path));
    }

    let text = to_string(ctx, path)?;
    let is_nested = text.contains('.') || text.split_once('[').is_some_and(|(_, rest)| rest.contains(']'));
    if !path.is_string() || !is_nested || to_object(value).is_some_and(|object| object.property(&text).is_some()) {
        return Ok(vec![path.clone()]);
    }
    Ok(split(&text).into_iter().map(Into::into).collect())
}

/// Splits a path such as `a[0]["b.c"]`. A dot without a name before or after it represents an empty key.
fn split(path: &str) -> Vec<String> {
    let mut keys = Vec::new();
    if path.starts_with('.') {
        keys.push(String::new());
    }

    let mut rest = path;
    while !rest.is_empty() {
        if let Some(after) = rest.strip_prefix('.').or_else(|| rest.strip_prefix("[]")) {
            if after.is_empty() || after.starts_with('.') || after.starts_with("[]") {
                keys.push(String::new());
            }
            rest = after;
        } else if let Some((key, after)) = quoted_key(rest) {
            keys.push(key);
            rest = after;
        } else if let Some(after) = rest.strip_prefix(['[', ']']) {
            rest = after;
        } else {
            let (key, after) = rest.split_at(rest.find(['.', '[', ']']).unwrap_or(rest.len()));
            keys.push(key.to_owned());
            rest = after;
        }
    }
    keys
}

/// Reads `["key"]` or `['key']` at the start of a string. Returns the key and the remaining text.
fn quoted_key(text: &str) -> Option<(String, &str)> {
    let mut letters = text.strip_prefix('[')?.chars();
    let quote = letters.next().filter(|letter| matches!(letter, '"' | '\''))?;

    let mut key = String::new();
    loop {
        match letters.next()? {
            '\\' => key.push(letters.next()?),
            letter if letter == quote => return Some((key, letters.as_str().strip_prefix(']')?)),
            letter => key.push(letter),
        }
    }
}

/// `_.get(value, path)`
pub(crate) fn get(ctx: &Call, value: &Dynamic, path: &Dynamic) -> Result {
    let keys = keys(ctx, value, path)?;
    if keys.is_empty() {
        return Ok(Dynamic::UNIT);
    }
    let part = keys
        .iter()
        .try_fold(value.clone(), |value, key| collection::member(ctx, &value, key))?;
    for name in keys.iter().filter_map(|key| key.as_immutable_string_ref().ok()) {
        remember_member(&name, &part);
    }
    Ok(part)
}

/// Which properties of a value count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PropertyLookup {
    Own,
    /// Its own properties and those of its prototypes.
    Inherited,
}

/// Returns whether a value of any type has a property.
pub(crate) fn has_key(ctx: &Call, value: &Dynamic, key: &Dynamic, lookup: PropertyLookup) -> Result<bool> {
    if let Some(object) = to_object(value) {
        let name = to_string(ctx, key)?;
        let is_own = properties::has_own(&object, &name);
        if lookup == PropertyLookup::Own {
            return Ok(is_own);
        }
        if is_own || object.property(&name).is_some() {
            return Ok(true);
        }
    }
    Ok(!collection::member(ctx, value, key)?.is_unit())
}

/// Returns whether there is a property at a path.
pub(crate) fn has(ctx: &Call, value: &Dynamic, path: &Dynamic, lookup: PropertyLookup) -> Result<bool> {
    let mut value = to_js(value.clone());
    let keys = keys(ctx, &value, path)?;
    for key in &keys {
        if !has_key(ctx, &value, key, lookup)? {
            return Ok(false);
        }
        value = collection::member(ctx, &value, key)?;
    }

    Ok(!keys.is_empty())
}

/// `_.set(object, path, value)`: creates missing objects on the path, and arrays for indexes.
pub(crate) fn set(ctx: &Call, target: &JsObject, path: &Dynamic, value: Dynamic) -> Result<()> {
    let mut object = target.clone();
    let mut keys = keys(ctx, &target.clone().into(), path)?.into_iter().peekable();
    while let Some(key) = keys.next() {
        // As in lodash, a path that comes from data must not reach a prototype.
        if matches!(
            to_string(ctx, &key)?.as_str(),
            "__proto__" | "constructor" | "prototype"
        ) {
            break;
        }
        let Some(next) = keys.peek() else {
            return properties::set(ctx, &object, &key, value);
        };
        object = match JsObject::of(&properties::get(ctx, &object, &key)?) {
            Some(inner) => inner,
            None => {
                let is_index = array_index(&to_string(ctx, next)?).is_some();
                let kind = if is_index {
                    ObjectKind::Array(Vec::new())
                } else {
                    ObjectKind::Plain
                };
                let inner = JsObject::new(kind);
                properties::set(ctx, &object, &key, inner.clone().into())?;
                inner
            }
        };
    }

    Ok(())
}

/// Removes the property at a path from `copy`. Objects along the path are copied first, so the original is unchanged.
pub(crate) fn omit(ctx: &Call, copy: &JsObject, path: &Dynamic) -> Result<()> {
    let mut object = copy.clone();
    let mut keys = keys(ctx, &copy.clone().into(), path)?;
    let Some(last) = keys.pop() else { return Ok(()) };

    for key in keys {
        let inner = deep::clone(&properties::get(ctx, &object, &key)?);
        let Some(inner) = JsObject::of(&inner) else {
            return Ok(());
        };
        properties::set(ctx, &object, &key, inner.clone().into())?;
        object = inner;
    }

    properties::delete(ctx, &object, &to_string(ctx, &last)?)
}
