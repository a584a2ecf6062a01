//! Property paths of lodash, such as `a.b[0]`.

use rhai::Dynamic;

use crate::coercion::to_string;
use crate::convert::{elements_of, to_js, to_object};
use crate::object::{JsObject, Kind, array_index};
use crate::{Call, Result, collection, deep, properties};

/// The keys of a path, which is an array of keys or a string. A string that is the name of a property is one key.
fn keys(ctx: &Call, value: &Dynamic, path: &Dynamic) -> Result<Vec<Dynamic>> {
    if to_object(path).is_some_and(|keys| keys.is_array()) {
        return Ok(elements_of(path));
    }

    let text = to_string(ctx, path)?;
    if !text.contains(['.', '[']) || to_object(value).is_some_and(|object| object.property(&text).is_some()) {
        return Ok(vec![path.clone()]);
    }

    let keys = text.split(['.', '[', ']']).filter(|key| !key.is_empty());
    Ok(keys.map(|key| key.trim_matches(['"', '\'']).into()).collect())
}

/// `_.get(value, path)`
pub(crate) fn get(ctx: &Call, value: &Dynamic, path: &Dynamic) -> Result {
    let keys = keys(ctx, value, path)?;
    keys.iter()
        .try_fold(value.clone(), |value, key| collection::member(ctx, &value, key))
}

/// `_.has(value, path)`: whether all keys are own properties.
pub(crate) fn has(ctx: &Call, value: &Dynamic, path: &Dynamic) -> Result<bool> {
    let mut value = to_js(value.clone());
    for key in keys(ctx, &value, path)? {
        let Some(object) = JsObject::of(&value) else {
            return Ok(false);
        };
        if !properties::has_own(&object, &to_string(ctx, &key)?) {
            return Ok(false);
        }
        value = properties::get(ctx, &object, &key)?;
    }

    Ok(true)
}

/// `_.set(object, path, value)`: creates missing objects on the path, and arrays for indexes.
pub(crate) fn set(ctx: &Call, target: &JsObject, path: &Dynamic, value: Dynamic) -> Result<()> {
    let mut object = target.clone();
    let mut keys = keys(ctx, &target.clone().into(), path)?.into_iter().peekable();
    while let Some(key) = keys.next() {
        let Some(next) = keys.peek() else {
            return properties::set(ctx, &object, &key, value);
        };
        object = match JsObject::of(&properties::get(ctx, &object, &key)?) {
            Some(inner) => inner,
            None => {
                let is_index = array_index(&to_string(ctx, next)?).is_some();
                let kind = if is_index { Kind::Array(Vec::new()) } else { Kind::Plain };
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
