//! lodash's functions for objects.

use agencysh_macros::natives;
use rhai::{Dynamic, ImmutableString};

use super::arguments::{Traversal, collection_values, list_elements, list_length};
use crate::collections::collection::{self, Accept, concat, member, own_pairs, target_object};
use crate::collections::holes::with_holes_filled;
use crate::functions::function::call;
use crate::functions::function_object;
use crate::lodash::iteratee::Iteratee;
use crate::lodash::path;
use crate::lodash::path::PropertyLookup;
use crate::objects::class::class_name;
use crate::objects::members::enumerable_keys;
use crate::objects::methods::call_method;
use crate::objects::object::{JsObject, ObjectKind, Properties, new_array, new_object};
use crate::objects::properties;
use crate::values::coercion::{to_string, truthy};
use crate::values::convert::{elements_of, from_len, to_js};
use crate::values::deep;
use crate::values::equality::same_value_zero;
use crate::values::null::is_nil;
use crate::{Call, Optional, Rest, Result, error};

/// Ends the recursion of `merge` into a source that contains itself.
const MAX_MERGE_DEPTH: usize = 100;

/// The enumerable properties of any value, including inherited ones.
fn all_entries(ctx: &Call, value: &Dynamic) -> Result<Vec<(ImmutableString, Dynamic)>> {
    let value = with_holes_filled(to_js(function_object::holder(ctx, value)));
    let mut entries = Vec::new();
    for key in enumerable_keys(&value) {
        entries.push((key.clone(), member(ctx, &value, &key.into())?));
    }
    Ok(entries)
}

/// The value to which properties are copied. A new object takes the place of `null` and `undefined`.
fn target_or_new(target: Dynamic) -> Dynamic {
    if is_nil(&target) {
        new_object(Properties::default())
    } else {
        to_js(target)
    }
}

/// An empty array or object of the kind of `value`; `None` for values that `merge` assigns as a whole.
fn mergeable_kind(value: &Dynamic) -> Option<ObjectKind> {
    let content = JsObject::of(value)?.content();
    match content.kind {
        ObjectKind::Array(_) => Some(ObjectKind::Array(Vec::new())),
        ObjectKind::Plain if content.prototype.is_none() => Some(ObjectKind::Plain),
        _ => None,
    }
}

/// Copies all properties to `target`, recursively for arrays and plain objects.
fn merge_into(ctx: &Call, target: &JsObject, source: &Dynamic, levels_left: usize) -> Result<()> {
    if levels_left == 0 {
        return Err(error::unsupported(
            ctx,
            "the objects are nested too deeply to be merged",
        ));
    }

    for (key, value) in all_entries(ctx, source)? {
        // Parsed JSON may have such a key, and must not change a prototype.
        if key == "__proto__" {
            continue;
        }

        let key = Dynamic::from(key);
        let Some(kind) = mergeable_kind(&value) else {
            merge_leaf(ctx, target, &key, value)?;
            continue;
        };

        // Nothing is merged into a function, and an array only into an array. Otherwise, a copy replaces the old value.
        let needs_array = matches!(kind, ObjectKind::Array(_));
        let inner = match JsObject::of(&properties::get(ctx, target, &key)?) {
            Some(known) if known.function().is_none() && (known.is_array() || !needs_array) => known,
            _ => JsObject::new(kind),
        };
        merge_into(ctx, &inner, &value, levels_left - 1)?;
        properties::set(ctx, target, &key, inner.into())?;
    }

    Ok(())
}

/// Assigns a value that `merge` does not descend into.
fn merge_leaf(ctx: &Call, target: &JsObject, key: &Dynamic, value: Dynamic) -> Result<()> {
    // `undefined` does not replace an existing property
    let is_change = !value.is_unit() && !same_value_zero(&value, &properties::get(ctx, target, key)?);
    if is_change || !path::has_key(ctx, &target.clone().into(), key, PropertyLookup::Inherited)? {
        properties::set(ctx, target, key, value)?;
    }
    Ok(())
}

/// The properties for which the result of the predicate is accepted.
fn pick_by(ctx: &Call, object: &Dynamic, predicate: &Dynamic, accept: Accept) -> Result {
    let predicate = Iteratee::new(predicate);
    let mut picked = Properties::default();
    for (key, value) in all_entries(ctx, object)? {
        let result = match &predicate {
            Iteratee::Function(function) => call(ctx, function, None, vec![value.clone(), key.clone().into()])?,
            shorthand => shorthand.of(ctx, &value)?,
        };
        if truthy(&result) == (accept == Accept::Truthy) {
            picked.insert(key, value);
        }
    }
    Ok(new_object(picked))
}

/// The number of elements of an array, `Set` or `Map`, or else the number of keys.
fn size_of(value: &Dynamic) -> usize {
    let count = JsObject::of(value).and_then(|object| object.element_count());
    count.unwrap_or_else(|| collection::keys(value).len())
}

#[natives("js")]
pub mod natives {
    /// Returns whether a value has a property, or one at a path.
    ///
    /// `js::has(value: any, path: any) -> boolean`
    ///
    /// `path` is a name, a path such as `a.b[0]`, or a list of names.
    /// arangosh equivalent: `_.has(value, path)`.
    ///
    /// ```rhai
    /// assert(js::has(#{ a: #{ b: 1 } }, "a.b"));
    /// ```
    fn has(ctx: &Call, value: Dynamic, path: Dynamic) -> Result<bool> {
        path::has(ctx, &value, &path, PropertyLookup::Own)
    }

    /// Returns a property of any value, or one at a path.
    ///
    /// `js::get(value: any, path: any, default?: any) -> any`
    ///
    /// `path` as for `js::has`. If there is no such property, returns `default`, or `()`.
    /// arangosh equivalent: `_.get(value, path, default)`, `value[path]`.
    ///
    /// ```rhai
    /// assert::equal(js::get(#{ a: [#{ b: 1 }] }, "a[0].b"), 1);
    /// assert::equal(js::get(#{}, "a.b", "none"), "none");
    /// ```
    fn get(ctx: &Call, value: Dynamic, path: Dynamic, default: Optional) -> Result {
        let property = path::get(ctx, &value, &path)?;
        Ok(if property.is_unit() {
            to_js(default.unwrap_or_default())
        } else {
            property
        })
    }

    /// Sets the property at a path, and returns the object.
    ///
    /// `js::set_path(object: any, path: any, value: any) -> any`
    ///
    /// `path` as for `js::has`. Missing parts of the path are created as objects, or as lists if an index follows.
    /// arangosh equivalent: `_.set(object, path, value)`.
    ///
    /// ```rhai
    /// assert::equal(js::set_path(#{}, "a.b[0]", 1).a.b, [1]);
    /// ```
    fn set_path(ctx: &Call, object: Dynamic, path: Dynamic, value: Dynamic) -> Result {
        let object = to_js(object);
        if let Some(target) = JsObject::of(&object) {
            path::set(ctx, &target, &path, value)?;
        }
        Ok(object)
    }

    /// Returns the names of the own enumerable properties of any value.
    ///
    /// `js::keys_of(value: any) -> List`
    ///
    /// Unlike `js::keys`, it returns an empty list for `js::NULL` and `()`.
    /// arangosh equivalent: `_.keys(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::keys_of(#{ a: 1 }), ["a"]);
    /// assert::equal(js::keys_of(()), []);
    /// ```
    fn keys_of(value: Dynamic) -> Dynamic {
        new_array(collection::dense_keys(&value).into_iter().map(Into::into).collect())
    }

    /// Returns the values of the own enumerable properties of any value.
    ///
    /// `js::values_of(value: any) -> List`
    ///
    /// Unlike `js::values`, it returns an empty list for `js::NULL` and `()`.
    /// arangosh equivalent: `_.values(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::values_of(#{ a: 1 }), [1]);
    /// assert::equal(js::values_of(()), []);
    /// ```
    fn values_of(ctx: &Call, value: Dynamic) -> Result {
        collection::values_of(ctx, &value).map(new_array)
    }

    /// Returns the own enumerable properties of any value, or the entries of a `Map`, as pairs.
    ///
    /// `js::entries_of(value: any) -> List`
    ///
    /// Unlike `js::entries`, it returns an empty list for `js::NULL` and `()`.
    /// arangosh equivalent: `_.toPairs(value)`, `_.entries(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::entries_of(#{ a: 1 }), [["a", 1]]);
    /// assert::equal(js::entries_of(()), []);
    /// ```
    fn entries_of(ctx: &Call, value: Dynamic) -> Result {
        match class_name(&value) {
            "Set" | "Map" => collection::iterate(ctx, &call_method(ctx, &value, "entries", &[])?).map(new_array),
            _ => own_pairs(ctx, &with_holes_filled(value)),
        }
    }

    /// Adds the properties that an object lacks.
    ///
    /// `js::defaults(target: any, source…: any) -> Object`
    ///
    /// Each property is taken from the first source that has it. Returns the target.
    /// Errors: `TypeError` if the target is a string, number or boolean.
    /// arangosh equivalent: `_.defaults(target, ...sources)`.
    ///
    /// ```rhai
    /// assert::equal(js::defaults(#{ tries: 5 }, #{ tries: 1, delay: 2 }).tries, 5);
    /// ```
    fn defaults(ctx: &Call, target: Dynamic, sources: Rest) -> Result {
        let object = target_object(ctx, &target_or_new(target))?;
        for source in &sources.0 {
            for (key, value) in all_entries(ctx, source)? {
                let key = Dynamic::from(key);
                if properties::get(ctx, &object, &key)?.is_unit() {
                    properties::set(ctx, &object, &key, value)?;
                }
            }
        }
        Ok(object.into())
    }

    /// Copies the properties of objects to another one, recursively.
    ///
    /// `js::merge(target: any, source…: any) -> Object`
    ///
    /// Returns the target.
    /// Errors: `TypeError` if the target is a string, number or boolean; `port.unsupported` for more than 100 levels.
    /// arangosh equivalent: `_.merge(target, ...sources)`.
    ///
    /// ```rhai
    /// assert::equal(js::merge(#{ a: #{ x: 1 } }, #{ a: #{ y: 2 } }).a.keys(), ["x", "y"]);
    /// ```
    fn merge(ctx: &Call, target: Dynamic, sources: Rest) -> Result {
        let object = target_object(ctx, &target_or_new(target))?;
        for source in &sources.0 {
            merge_into(ctx, &object, source, MAX_MERGE_DEPTH)?;
        }
        Ok(object.into())
    }

    /// Returns a copy that refers to the same objects.
    ///
    /// `js::clone(value: any) -> any`
    ///
    /// arangosh equivalent: `_.clone(value)`.
    ///
    /// ```rhai
    /// let a = js::object(#{ n: 1 });
    /// let b = js::clone(a);
    /// b.n = 2;
    /// assert::equal(a.n, 1);
    /// ```
    fn clone(value: Dynamic) -> Dynamic {
        deep::clone(&value)
    }

    /// Returns a copy of a value and all objects inside.
    ///
    /// `js::clone_deep(value: any) -> any`
    ///
    /// arangosh equivalent: `_.cloneDeep(value)`.
    ///
    /// ```rhai
    /// let a = js::object(#{ list: [1] });
    /// js::clone_deep(a).list.push(2);
    /// assert::equal(a.list.len, 1);
    /// ```
    fn clone_deep(value: Dynamic) -> Dynamic {
        deep::clone_deep(&value)
    }

    /// Returns whether two values are deeply equal.
    ///
    /// `js::is_equal(a: any, b: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isEqual(a, b)`.
    ///
    /// ```rhai
    /// assert(js::is_equal(#{ a: [1] }, #{ a: [1] }));
    /// assert(!js::is_equal("1", 1));
    /// ```
    fn is_equal(a: Dynamic, b: Dynamic) -> bool {
        deep::is_equal(&a, &b)
    }

    /// Returns whether a value has no elements or properties.
    ///
    /// `js::is_empty(value: any) -> boolean`
    ///
    /// All numbers and booleans count as empty.
    /// arangosh equivalent: `_.isEmpty(value)`.
    ///
    /// ```rhai
    /// assert(js::is_empty(#{}));
    /// assert(js::is_empty(()));
    /// assert(!js::is_empty([0]));
    /// ```
    fn is_empty(value: Dynamic) -> bool {
        match JsObject::of(&value).filter(|object| object.class_name() == "Object") {
            Some(object) => !object.has_own_keys(),
            None => size_of(&value) == 0,
        }
    }

    /// Returns the number of elements or properties.
    ///
    /// `js::size(value: any) -> integer`
    ///
    /// arangosh equivalent: `_.size(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::size(#{ a: 1, b: 2 }), 2);
    /// ```
    fn size(ctx: &Call, value: Dynamic) -> Result {
        // Unlike `length`, lodash counts a surrogate pair once.
        if let Ok(text) = value.as_immutable_string_ref() {
            return Ok(from_len(text.chars().count()));
        }
        Ok(from_len(list_length(ctx, &value)?.unwrap_or_else(|| size_of(&value))))
    }

    /// Returns an object with the same keys and the results of an iteratee as values.
    ///
    /// `js::map_values(object: any, iteratee: any) -> Object`
    ///
    /// `iteratee` as for `js::map`.
    /// arangosh equivalent: `_.mapValues(object, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::map_values(#{ a: 1 }, |n| n + 1).a, 2);
    /// ```
    fn map_values(ctx: &Call, object: Dynamic, iteratee: Dynamic) -> Result {
        let mut properties = Properties::default();
        for visited in Traversal::of_object(object).visit(ctx, &iteratee) {
            let visited = visited?;
            properties.insert(to_string(ctx, &visited.key)?, visited.result);
        }
        Ok(new_object(properties))
    }

    /// Returns an object with the same values and the results of an iteratee as keys.
    ///
    /// `js::map_keys(object: any, iteratee: function) -> Object`
    ///
    /// `iteratee` as for `js::map`.
    /// arangosh equivalent: `_.mapKeys(object, iteratee)`.
    ///
    /// ```rhai
    /// assert::equal(js::map_keys(#{ a: 1 }, |value, name| name + value).a1, 1);
    /// ```
    fn map_keys(ctx: &Call, object: Dynamic, iteratee: Dynamic) -> Result {
        let mut properties = Properties::default();
        for visited in Traversal::of_object(object).visit(ctx, &iteratee) {
            let visited = visited?;
            properties.insert(to_string(ctx, &visited.result)?, visited.value);
        }
        Ok(new_object(properties))
    }

    /// Returns an object with some of the properties.
    ///
    /// `js::pick(object: any, name…: any) -> Object`
    ///
    /// `name` can also be a path, or a list of names.
    /// arangosh equivalent: `_.pick(object, names)`.
    ///
    /// ```rhai
    /// assert::equal(js::pick(#{ a: 1, b: 2 }, ["a"]).keys(), ["a"]);
    /// ```
    fn pick(ctx: &Call, object: Dynamic, names: Rest) -> Result {
        let picked = JsObject::new(ObjectKind::Plain);
        for path in elements_of(&concat(names.0)) {
            // The source decides whether "a.b" is one key or two.
            let path = new_array(path::keys(ctx, &object, &path)?);
            if path::has(ctx, &object, &path, PropertyLookup::Inherited)? {
                path::set(ctx, &picked, &path, path::get(ctx, &object, &path)?)?;
            }
        }
        Ok(picked.into())
    }

    /// Returns an object without some of the properties.
    ///
    /// `js::omit(object: any, name…: any) -> Object`
    ///
    /// `name` can also be a path, or a list of names.
    /// arangosh equivalent: `_.omit(object, names)`.
    ///
    /// ```rhai
    /// assert::equal(js::omit(#{ a: 1, b: 2 }, ["a"]).keys(), ["b"]);
    /// ```
    fn omit(ctx: &Call, object: Dynamic, names: Rest) -> Result {
        let copy = JsObject::with_properties(ObjectKind::Plain, all_entries(ctx, &object)?.into_iter().collect());
        for path in elements_of(&concat(names.0)) {
            path::omit(ctx, &copy, &path)?;
        }
        Ok(copy.into())
    }

    /// Returns an object with the properties that fulfil a predicate.
    ///
    /// `js::pick_by(object: any, predicate: any) -> Object`
    ///
    /// `predicate` as for `js::filter`.
    /// arangosh equivalent: `_.pickBy(object, predicate)`.
    ///
    /// ```rhai
    /// assert::equal(js::pick_by(#{ a: 1, b: 2 }, |n| n > 1).keys(), ["b"]);
    /// ```
    fn pick_by(ctx: &Call, object: Dynamic, predicate: Optional) -> Result {
        super::pick_by(ctx, &object, &predicate.unwrap_or_default(), Accept::Truthy)
    }

    /// Returns an object without the properties that fulfil a predicate.
    ///
    /// `js::omit_by(object: any, predicate: any) -> Object`
    ///
    /// `predicate` as for `js::filter`.
    /// arangosh equivalent: `_.omitBy(object, predicate)`.
    ///
    /// ```rhai
    /// assert::equal(js::omit_by(#{ a: 1, b: 2 }, |n| n > 1).keys(), ["a"]);
    /// ```
    fn omit_by(ctx: &Call, object: Dynamic, predicate: Dynamic) -> Result {
        super::pick_by(ctx, &object, &predicate, Accept::Falsy)
    }

    /// Returns an object with keys from one list and values from another.
    ///
    /// `js::zip_object(keys: any, values: any) -> Object`
    ///
    /// arangosh equivalent: `_.zipObject(keys, values)`.
    ///
    /// ```rhai
    /// assert::equal(js::zip_object(["a", "b"], [1, 2]).b, 2);
    /// ```
    fn zip_object(ctx: &Call, keys: Dynamic, values: Dynamic) -> Result {
        let mut values = list_elements(ctx, &values)?.into_iter();
        let mut properties = Properties::default();
        for key in list_elements(ctx, &keys)? {
            properties.insert(to_string(ctx, &key)?, values.next().unwrap_or_default());
        }
        Ok(new_object(properties))
    }

    /// Returns an object with the keys and values from a list of pairs.
    ///
    /// `js::from_pairs(pairs: any) -> Object`
    ///
    /// Unlike `js::from_entries`, it returns an empty object for any value that is not a list.
    /// arangosh equivalent: `_.fromPairs(pairs)`.
    ///
    /// ```rhai
    /// assert::equal(js::from_pairs([["a", 1]]).a, 1);
    /// ```
    fn from_pairs(ctx: &Call, pairs: Dynamic) -> Result {
        collection::from_entries(ctx, &new_array(list_elements(ctx, &pairs)?))
    }

    /// Returns the elements of a list, string, `Set` or `Map`, or the values of an object, as a new list.
    ///
    /// `js::to_list(value: any) -> List`
    ///
    /// arangosh equivalent: `_.toArray(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::to_list(#{ a: 1, b: 2 }), [1, 2]);
    /// ```
    fn to_list(ctx: &Call, value: Dynamic) -> Result {
        match class_name(&value) {
            "Generator" | "Map" | "Set" | "String" => collection::iterate(ctx, &value).map(new_array),
            _ => collection_values(ctx, &value).map(new_array),
        }
    }

    /// Copies the own properties of objects to another one, and returns that.
    ///
    /// `js::assign_own(target: any, source…: any) -> Object`
    ///
    /// Unlike `js::assign`, it creates an object if the target is `js::NULL` or `()`.
    /// Errors: `TypeError` if the target is a string, number or boolean.
    /// arangosh equivalent: `_.assign(target, ...sources)`.
    ///
    /// ```rhai
    /// assert::equal(js::assign_own((), #{ tries: 5 }).tries, 5);
    /// ```
    fn assign_own(ctx: &Call, target: Dynamic, sources: Rest) -> Result {
        let sources = Vec::from_iter(sources.0.into_iter().map(with_holes_filled));
        collection::assign(ctx, target_or_new(target), &sources)
    }

    /// Copies the own and inherited properties of objects to another one, and returns that.
    ///
    /// `js::extend(target: any, source…: any) -> Object`
    ///
    /// `target` as for `js::assign_own`.
    /// Errors: `TypeError` if the target is a string, number or boolean.
    /// arangosh equivalent: `_.extend(target, ...sources)`.
    ///
    /// ```rhai
    /// assert::equal(js::extend(#{}, js::create(js::object(#{ tries: 5 }))).tries, 5);
    /// ```
    fn extend(ctx: &Call, target: Dynamic, sources: Rest) -> Result {
        let target = target_or_new(target);
        let object = target_object(ctx, &target)?;
        for source in &sources.0 {
            for (key, value) in all_entries(ctx, source)? {
                properties::set(ctx, &object, &key.into(), value)?;
            }
        }
        Ok(target)
    }
}
