//! Properties of any value: the operators `[]`, `in` and `delete`, and the functions of `Object`.

use std::collections::HashSet;

use agencysh_macros::natives;
use rhai::{Dynamic, ImmutableString};

use crate::builtins::replacement;
use crate::collections::collection::{self, member, own_entries, own_keys, own_pairs, target_object};
use crate::functions::function::Function;
use crate::functions::function_object::holder;
use crate::loader::arangosh_module::{has_own_property, has_property};
use crate::objects::class::class_name;
use crate::objects::methods::call_method;
use crate::objects::object::{Accessor, JsObject, ObjectKind, Properties, array_index, new_array, new_object};
use crate::objects::properties::{self, no_properties};
use crate::objects::{inheritance, private_members};
use crate::values::coercion::{is_primitive, to_string, truthy};
use crate::values::convert::{self, elements_of, is_function, to_js};
use crate::values::null::is_nil;
use crate::{Call, Rest, Result, error};

/// Returns the value that has the properties of `value`. For a function pointer, that is a separate object.
///
/// Fails for `null` and `undefined`, as the functions of `Object` do.
fn to_property_owner(ctx: &Call, value: Dynamic) -> Result {
    if is_nil(&value) {
        return Err(error::type_error(ctx, "cannot convert undefined or null to an object"));
    }
    Ok(to_js(if value.is_fnptr() { holder(ctx, &value) } else { value }))
}

fn list_of_names(names: impl IntoIterator<Item = ImmutableString>) -> Dynamic {
    new_array(names.into_iter().map(Into::into).collect())
}

/// The names that `for…in` visits.
pub(crate) fn enumerable_keys(value: &Dynamic) -> Vec<ImmutableString> {
    let mut names = own_keys(value);
    if let Some(object) = JsObject::of(value).filter(|object| object.prototype().is_some()) {
        names.extend(object.prototype_chain().flat_map(|prototype| prototype.own_keys()));
        let mut known = HashSet::new();
        names.retain(|name| known.insert(name.clone()));
    }
    names
}

/// `value[key]`
pub(crate) fn of_any(ctx: &Call, value: Dynamic, key: &Dynamic) -> Result {
    if is_nil(&value) {
        return Err(no_properties(ctx, "read", &value, &to_string(ctx, key)?));
    }

    let value = to_js(value);
    match JsObject::of(&value) {
        Some(object) => properties::get(ctx, &object, key),
        None if let Some(key) = private_members::as_key(key) => private_members::get(ctx, &value, &key),
        None => of_primitive(ctx, &value, key),
    }
}

/// `value[key]` of a string, number, boolean or function pointer.
fn of_primitive(ctx: &Call, value: &Dynamic, key: &Dynamic) -> Result {
    let name = to_string(ctx, key)?;
    match member(ctx, value, key)? {
        own if own.is_unit() => properties::inherited(ctx, class_name(value), &name),
        own => Ok(own),
    }
}

/// The elements of a string as properties. Half of a surrogate pair aborts the run only when it is read.
fn code_units(value: &Dynamic) -> Properties {
    let text = value.as_immutable_string_ref();
    let units = text.iter().flat_map(|text| text.encode_utf16());
    let properties = units.enumerate().map(|(index, unit)| {
        let element = match char::from_u32(unit.into()) {
            Some(letter) => letter.to_string().into(),
            None => Dynamic::from(Accessor {
                getter: Some(Function::Missing("half of a surrogate pair".to_owned()).into_value()),
                setter: None,
            }),
        };
        (index.to_string().into(), element)
    });
    properties.collect()
}

/// A member of a property descriptor; `None` if it is `()`.
fn descriptor_field(ctx: &Call, descriptor: &Dynamic, name: &str) -> Result<Option<Dynamic>> {
    let value = member(ctx, descriptor, &name.into())?;
    if value.is_unit() { Ok(None) } else { Ok(Some(value)) }
}

/// Returns what to store for a property descriptor: an `Accessor` if it has `get` or `set`, or else its `value`.
///
/// Whatever the descriptor omits is taken from `known`, which is what the property stores so far.
fn described_value(ctx: &Call, descriptor: &Dynamic, known: Option<Dynamic>) -> Result {
    let field = |name: &str| descriptor_field(ctx, descriptor, name);
    let getter = field("get")?;
    let setter = field("set")?;
    if getter.is_none() && setter.is_none() {
        return Ok(field("value")?.or(known).unwrap_or_default());
    }

    if !getter.iter().chain(&setter).all(is_function) || field("value")?.is_some() {
        return Err(error::type_error(
            ctx,
            "get and set must be functions, and exclude a value",
        ));
    }
    let former = known.and_then(Dynamic::try_cast::<Accessor>).unwrap_or_default();
    Ok(Dynamic::from(Accessor {
        getter: getter.or(former.getter),
        setter: setter.or(former.setter),
    }))
}

/// `Object.defineProperty(object, name, descriptor)`
fn define(ctx: &Call, object: &JsObject, name: ImmutableString, descriptor: &Dynamic) -> Result<()> {
    check_definable(ctx, object, &name, descriptor)?;

    let field = |name: &str| descriptor_field(ctx, descriptor, name);

    // Attributes that the descriptor omits keep their current values. A new property starts out hidden and read-only.
    let known = object.own_property(&name);
    let was_hidden = known.is_none() || object.with(|content| content.hidden.contains(&name));
    let is_hidden = field("enumerable")?.map_or(was_hidden, |enumerable| !truthy(&enumerable));
    let was_read_only = known.is_none() || object.with(|content| content.read_only.contains(&name));
    let is_read_only = field("writable")?.map_or(was_read_only, |writable| !truthy(&writable));
    let value = described_value(ctx, descriptor, known)?;

    replacement::check(ctx, object, &name, &value)?;
    if is_read_only && !value.is::<Accessor>() {
        object.with(|content| content.read_only.insert(name.clone()));
    } else {
        object.with(|content| content.read_only.remove(&name));
    }
    if is_hidden {
        object.insert_hidden(name, value);
    } else {
        object.with(|content| content.hidden.remove(&name));
        object.insert(name, value);
    }
    Ok(())
}

fn check_definable(ctx: &Call, object: &JsObject, name: &str, descriptor: &Dynamic) -> Result<()> {
    properties::check_not_frozen(ctx, object)?;
    if is_primitive(descriptor) {
        return Err(error::type_error(ctx, "a property descriptor must be an object"));
    }
    if object.is_array() && (name == "length" || array_index(name).is_some()) {
        return Err(error::unsupported(
            ctx,
            "defining an element or the length of an array has no translation: assign it",
        ));
    }
    Ok(())
}

/// `Object.defineProperties(object, descriptors)`
pub(crate) fn define_all(ctx: &Call, object: &JsObject, descriptors: Dynamic) -> Result<()> {
    for (name, descriptor) in own_entries(ctx, &to_property_owner(ctx, descriptors)?)? {
        define(ctx, object, name, &descriptor)?;
    }
    Ok(())
}

/// Returns whether a list can grow in place: only one property and the caller refer to it, and it has no properties.
fn is_unshared(list: &JsObject) -> bool {
    list.is_array() && list.references() == 2 && !list.has_own_keys()
}

#[natives("js")]
pub mod natives {
    /// Returns a property of any value, or `()`.
    ///
    /// `js::property(value: any, key: any) -> any`
    ///
    /// Strings have their characters and `length`.
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: `value[key]`.
    ///
    /// ```rhai
    /// assert::equal(js::property("abc", 1), "b");
    /// assert::equal(js::property(5, "name"), ());
    /// ```
    fn property(ctx: &Call, value: Dynamic, key: Dynamic) -> Result {
        of_any(ctx, value, &key)
    }

    /// Follows keys through a value; returns `()` as soon as there is nothing to look into.
    ///
    /// `js::optional(value: any, key…: any) -> any`
    ///
    /// arangosh equivalent: `value?.a?.b`.
    ///
    /// ```rhai
    /// assert::equal(js::optional(#{ term: #{ leader: "A" } }, "term", "leader"), "A");
    /// assert::equal(js::optional(#{ term: js::NULL }, "term", "leader"), ());
    /// ```
    fn optional(ctx: &Call, value: Dynamic, keys: Rest) -> Result {
        let mut value = value;
        for key in &keys.0 {
            if is_nil(&value) {
                return Ok(Dynamic::UNIT);
            }
            value = of_any(ctx, value, key)?;
        }
        Ok(value)
    }

    /// Converts a value to an object, so that reading a missing property gives `()`.
    ///
    /// `js::to_object(value: any) -> Object`
    ///
    /// Objects and lists are returned unchanged. A string has its characters and `length`; a number has no properties.
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: the right side of `const { a } = value`.
    ///
    /// ```rhai
    /// assert::equal([js::to_object("abc").length, js::to_object(5).name], [3, ()]);
    /// ```
    fn to_object(ctx: &Call, value: Dynamic) -> Result {
        let value = to_property_owner(ctx, value)?;
        if JsObject::of(&value).is_some() {
            return Ok(value);
        }

        let object = JsObject::with_properties(ObjectKind::Plain, code_units(&value));
        for name in ["length", "name"] {
            object.insert_hidden(name, of_primitive(ctx, &value, &name.into())?);
        }
        Ok(object.into())
    }

    /// Sets a property of an object, or an element of a list.
    ///
    /// `js::set_member(object: any, key: any, value: any) -> any`
    ///
    /// Returns the value.
    /// Errors: `TypeError` if `object` is not an object.
    /// arangosh equivalent: `object[key] = value`.
    ///
    /// ```rhai
    /// let list = js::list();
    /// js::set_member(list, 1, "b");
    /// assert::equal(list.len, 2);
    /// ```
    fn set_member(ctx: &Call, object: Dynamic, key: Dynamic, value: Dynamic) -> Result {
        let value = to_js(value);
        let Some(target) = convert::to_object(&holder(ctx, &object)) else {
            return Err(no_properties(ctx, "set", &object, &to_string(ctx, &key)?));
        };
        properties::set(ctx, &target, &key, value.clone())?;
        Ok(value)
    }

    /// Replaces a property by its concatenation with some values.
    ///
    /// `js::concat_member(object: any, key: any, value…: any) -> ()`
    ///
    /// A list that nothing else refers to is not copied, so that a loop of such calls takes linear time.
    /// Errors: `TypeError` if the property has no method `concat`.
    /// arangosh equivalent: `object.key = object.key.concat(value)`.
    ///
    /// ```rhai
    /// let plan = js::object(#{ shards: ["s1"] });
    /// js::concat_member(plan, "shards", ["s2"]);
    /// let before = plan.shards;
    /// js::concat_member(plan, "shards", "s3");
    /// assert::equal(before, ["s1", "s2"]);
    /// assert::equal(plan.shards, ["s1", "s2", "s3"]);
    /// ```
    fn concat_member(ctx: &Call, object: Dynamic, key: Dynamic, values: Rest) -> Result<()> {
        let object = target_object(ctx, &object)?;
        let own = object
            .own_property(&to_string(ctx, &key)?)
            .and_then(|own| JsObject::of(&own));

        match own.filter(|list| is_unshared(list) && !list.is_frozen() && !object.is_frozen()) {
            Some(list) => call_method(ctx, &list.into(), "append", &[collection::concat(values.0)]).map(drop),
            None => {
                let whole = call_method(ctx, &properties::get(ctx, &object, &key)?, "concat", &values.0)?;
                properties::set(ctx, &object, &key, whole)
            }
        }
    }

    /// Returns whether an object has a property, its own or an inherited one.
    ///
    /// `js::in_object(key: any, object: any) -> boolean`
    ///
    /// The keys of a list are its indexes.
    /// Errors: `TypeError` if `object` is not an object.
    /// arangosh equivalent: `key in object`.
    ///
    /// ```rhai
    /// assert(js::in_object("a", #{ a: () }));
    /// assert(js::in_object(0, ["x"]));
    /// assert(!js::in_object("x", ["x"]));
    /// ```
    fn in_object(ctx: &Call, key: Dynamic, object: Dynamic) -> Result<bool> {
        let name = to_string(ctx, &key)?;
        let Some(object) = convert::to_object(&holder(ctx, &object)) else {
            return Err(no_properties(ctx, "search for", &object, &name));
        };

        Ok(properties::has_own(&object, &name)
            || private_members::stored(&object, &name).is_some()
            || !properties::built_in(ctx, &object, &name)?.is_unit()
            || has_property(ctx, &object, &name)?)
    }

    /// Returns whether a value has a property of its own.
    ///
    /// `js::has_own(value: any, key: any) -> boolean`
    ///
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: `Object.hasOwn(value, key)`, `Object.prototype.hasOwnProperty.call(value, key)`.
    ///
    /// ```rhai
    /// assert(js::has_own(#{ a: 1 }, "a"));
    /// assert(!js::has_own(js::create(#{ a: 1 }), "a"));
    /// ```
    fn has_own(ctx: &Call, value: Dynamic, key: Dynamic) -> Result<bool> {
        let value = to_property_owner(ctx, value)?;
        match JsObject::of(&value) {
            Some(object) => has_own_property(ctx, &object, &to_string(ctx, &key)?),
            None => Ok(!member(ctx, &value, &key)?.is_unit()),
        }
    }

    /// Removes a property, and returns true.
    ///
    /// `js::delete(object: any, key: any) -> boolean`
    ///
    /// In a list, that leaves a hole.
    /// Errors: `TypeError` for `js::NULL`, `()` and frozen objects.
    /// arangosh equivalent: `delete object[key]`.
    ///
    /// ```rhai
    /// let server = js::object(#{ id: "A", port: 8529 });
    /// js::delete(server, "port");
    /// assert::equal(js::keys(server), ["id"]);
    /// ```
    fn delete(ctx: &Call, object: Dynamic, key: Dynamic) -> Result<bool> {
        if let Some(object) = JsObject::of(&to_property_owner(ctx, object)?) {
            properties::delete(ctx, &object, &to_string(ctx, &key)?)?;
        }
        Ok(true)
    }

    /// Returns the names of the own enumerable properties.
    ///
    /// `js::keys(value: any) -> List`
    ///
    /// For a list, the names are its indexes, as strings.
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: `Object.keys(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::keys(js::object(#{ a: 1, b: 2 })), ["a", "b"]);
    /// ```
    fn keys(ctx: &Call, value: Dynamic) -> Result {
        Ok(list_of_names(own_keys(&to_property_owner(ctx, value)?)))
    }

    /// Returns the names of the enumerable properties, the own ones and then the inherited ones.
    ///
    /// `js::keys_in(value: any) -> List`
    ///
    /// `js::NULL` and `()` have none.
    /// arangosh equivalent: `for (key in value)`, `_.keysIn(value)`.
    ///
    /// ```rhai
    /// let server = js::create(#{ role: "agent" });
    /// server.id = "A";
    /// assert::equal(js::keys_in(server), ["id", "role"]);
    /// ```
    fn keys_in(ctx: &Call, value: Dynamic) -> Result {
        Ok(list_of_names(enumerable_keys(&holder(ctx, &value))))
    }

    /// Returns those names of `js::keys_in` whose values are functions.
    ///
    /// `js::functions_in(value: any) -> List`
    ///
    /// arangosh equivalent: `_.functionsIn(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::functions_in(js::create(#{ size: 1, grow: || 2 })), ["grow"]);
    /// ```
    fn functions_in(ctx: &Call, value: Dynamic) -> Result {
        let mut names = Vec::new();
        for name in enumerable_keys(&holder(ctx, &value)) {
            if is_function(&member(ctx, &value, &name.clone().into())?) {
                names.push(name);
            }
        }
        Ok(list_of_names(names))
    }

    /// Returns the pairs of name and value for `js::keys_in`.
    ///
    /// `js::entries_in(value: any) -> List`
    ///
    /// arangosh equivalent: `_.toPairsIn(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::entries_in(js::create(#{ size: 1 })), [["size", 1]]);
    /// ```
    fn entries_in(ctx: &Call, value: Dynamic) -> Result {
        own_pairs(ctx, &to_plain_object(ctx, value)?)
    }

    /// Copies the enumerable properties of a value, including inherited ones, to a new object.
    ///
    /// `js::to_plain_object(value: any) -> Object`
    ///
    /// arangosh equivalent: `_.toPlainObject(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::keys(js::to_plain_object(js::create(#{ role: "agent" }))), ["role"]);
    /// ```
    fn to_plain_object(ctx: &Call, value: Dynamic) -> Result {
        let mut properties = Properties::default();
        for name in enumerable_keys(&value) {
            properties.insert(name.clone(), member(ctx, &value, &name.into())?);
        }
        Ok(new_object(properties))
    }

    /// Returns the names of the own properties, including non-enumerable ones.
    ///
    /// `js::property_names(value: any) -> List`
    ///
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: `Object.getOwnPropertyNames(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::property_names(["x"]), ["0", "length"]);
    /// ```
    fn property_names(ctx: &Call, value: Dynamic) -> Result {
        let value = to_property_owner(ctx, value)?;
        let mut names = own_keys(&value);
        if matches!(class_name(&value), "Array" | "String") {
            names.push("length".into());
        }

        if let Some(object) = JsObject::of(&value) {
            let enumerable: HashSet<ImmutableString> = names.iter().cloned().collect();
            let all = object.content().properties.into_entries().map(|(name, _)| name);
            names.extend(all.filter(|name| !enumerable.contains(name)));
        }
        Ok(list_of_names(names))
    }

    /// Returns the values of the own enumerable properties.
    ///
    /// `js::values(value: any) -> List`
    ///
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: `Object.values(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::values(#{ a: 1, b: 2 }), [1, 2]);
    /// ```
    fn values(ctx: &Call, value: Dynamic) -> Result {
        let entries = own_entries(ctx, &to_property_owner(ctx, value)?)?;
        Ok(new_array(entries.into_iter().map(|(_, value)| value).collect()))
    }

    /// Returns the own enumerable properties as pairs of name and value.
    ///
    /// `js::entries(value: any) -> List`
    ///
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: `Object.entries(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::entries(#{ a: 1 })[0], ["a", 1]);
    /// ```
    fn entries(ctx: &Call, value: Dynamic) -> Result {
        own_pairs(ctx, &to_property_owner(ctx, value)?)
    }

    /// Creates an object from pairs of key and value.
    ///
    /// `js::from_entries(pairs: any) -> Object`
    ///
    /// `pairs` is a list or a `Map`.
    /// arangosh equivalent: `Object.fromEntries(pairs)`.
    ///
    /// ```rhai
    /// assert::equal(js::from_entries([["a", 1]]).a, 1);
    /// ```
    fn from_entries(ctx: &Call, pairs: Dynamic) -> Result {
        collection::from_entries(ctx, &pairs)
    }

    /// Copies the properties of objects to another one.
    ///
    /// `js::assign(target: any, source…: any) -> Object`
    ///
    /// `js::NULL` and `()` have no properties. Returns the target, or a changed copy if the target is a map.
    /// Errors: `TypeError` if the target is not an object.
    /// arangosh equivalent: `Object.assign(target, ...sources)`, `{ ...a, ...b }`.
    ///
    /// ```rhai
    /// assert::equal(js::assign(#{}, #{ a: 1 }, #{ b: 2 }).keys(), ["a", "b"]);
    /// ```
    fn assign(ctx: &Call, target: Dynamic, sources: Rest) -> Result {
        collection::assign(ctx, target, &sources.0)
    }

    /// Returns an object with all properties except the named ones.
    ///
    /// `js::rest(value: any, name…: any) -> Object`
    ///
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: `const { name, ...rest } = value`.
    ///
    /// ```rhai
    /// assert::equal(js::keys(js::rest(#{ a: 1, b: 2 }, "a")), ["b"]);
    /// ```
    fn rest(ctx: &Call, value: Dynamic, names: Rest) -> Result {
        let entries = own_entries(ctx, &to_property_owner(ctx, value)?)?;
        let mut properties: Properties = entries.into_iter().collect();
        for name in elements_of(&collection::concat(names.0)) {
            properties.remove(&to_string(ctx, &name)?);
        }
        Ok(new_object(properties))
    }

    /// Adds a property to an object, or changes one, and returns the object.
    ///
    /// `js::define_property(object: any, key: any, descriptor: any) -> Object`
    ///
    /// `descriptor` has `value`, or `get` and `set`; and `enumerable` and `writable`, which are false by default.
    /// Changing a property that is not writable ends the run. All properties can be deleted.
    /// Errors: `TypeError` if `object` is frozen or is not an object.
    /// arangosh equivalent: `Object.defineProperty(object, key, descriptor)`.
    ///
    /// ```rhai
    /// let server = js::define_property(#{ port: 8529 }, "url", #{ get: || `tcp://:${this.port}` });
    /// assert::equal(server.url, "tcp://:8529");
    /// assert::equal(js::keys(server), ["port"]);
    /// ```
    fn define_property(ctx: &Call, object: Dynamic, key: Dynamic, descriptor: Dynamic) -> Result {
        let object = to_js(object);
        define(ctx, &target_object(ctx, &object)?, to_string(ctx, &key)?, &descriptor)?;
        Ok(object)
    }

    /// Calls `js::define_property` for each member of `descriptors`, and returns the object.
    ///
    /// `js::define_properties(object: any, descriptors: any) -> Object`
    ///
    /// Errors: those of `js::define_property`.
    /// arangosh equivalent: `Object.defineProperties(object, descriptors)`.
    ///
    /// ```rhai
    /// assert::equal(js::define_properties(#{}, #{ port: #{ value: 8529 } }).port, 8529);
    /// ```
    fn define_properties(ctx: &Call, object: Dynamic, descriptors: Dynamic) -> Result {
        let object = to_js(object);
        define_all(ctx, &target_object(ctx, &object)?, descriptors)?;
        Ok(object)
    }

    /// Returns the object from which a value inherits, or `js::NULL`.
    ///
    /// `js::prototype_of(value: any) -> any`
    ///
    /// Errors: `TypeError` for `js::NULL` and `()`.
    /// arangosh equivalent: `Object.getPrototypeOf(value)`.
    ///
    /// ```rhai
    /// let base = js::object(#{ role: "agent" });
    /// assert(js::prototype_of(js::create(base)) == base);
    /// ```
    fn prototype_of(ctx: &Call, value: Dynamic) -> Result {
        inheritance::prototype_of(ctx, &to_property_owner(ctx, value)?)
    }

    /// Makes an object or list read-only, and returns it.
    ///
    /// `js::freeze(value: any) -> any`
    ///
    /// Changing the value is a `TypeError`, as in strict mode. Objects nested in the value can still be changed.
    /// arangosh equivalent: `Object.freeze(value)`.
    ///
    /// ```rhai
    /// let roles = js::freeze(["agent"]);
    /// js::assert_exception(|| roles.push("single"));
    /// ```
    fn freeze(ctx: &Call, value: Dynamic) -> Result {
        let value = to_js(value);
        if let Some(object) = JsObject::of(&holder(ctx, &value)) {
            object.with(|content| content.is_frozen = true);
        }
        Ok(value)
    }
}
