//! The methods of JavaScript's classes: lists their names, and makes them usable as values.

use rhai::{Dynamic, EvalAltResult};

use crate::collections::array_like;
use crate::objects::class::{class_name, class_text};
use crate::objects::inheritance::unwrapped;
use crate::objects::methods::call_built_in;
use crate::objects::object::JsObject;
use crate::values::coercion::to_string;
use crate::values::convert::to_js;
use crate::values::null::is_nil;
use crate::{Call, Result, builtins, error};

/// The methods that all values have.
const OBJECT: &[&str] = &[
    "hasOwnProperty",
    "isPrototypeOf",
    "toLocaleString",
    "toString",
    "valueOf",
];

/// Standard methods that this library lacks, whatever the receiver is. `missing_methods` has lists by class.
const MISSING: &[&str] = &[
    "anchor",
    "big",
    "blink",
    "bold",
    "compile",
    "copyWithin",
    "fixed",
    "fontcolor",
    "fontsize",
    "getYear",
    "isDisjointFrom",
    "isSubsetOf",
    "isSupersetOf",
    "isWellFormed",
    "italics",
    "propertyIsEnumerable",
    "setYear",
    "symmetricDifference",
    "toWellFormed",
];

/// Returns whether JavaScript's arrays, strings, numbers, dates, regular expressions or sets have a method of this name
/// that this library lacks. Names that scripts also give to their own methods, such as `link` or `union`, do not count.
pub fn is_missing_method(name: &str) -> bool {
    MISSING.contains(&name)
}

/// Returns whether the values of a class have a method in arangosh that this library lacks.
pub(crate) fn lacks_method(class: &str, name: &str) -> bool {
    missing_methods(class).any(|missing| missing == name)
}

/// The names for which [`lacks_method`] holds.
pub(crate) fn missing_methods(class: &str) -> impl Iterator<Item = &'static str> + use<> {
    let own: &[&str] = match class {
        "Array" => &["copyWithin"],
        "Buffer" => &["compare", "copy", "equals", "fill", "indexOf", "slice", "write"],
        "Date" => &["getYear", "setYear"],
        "Generator" => &["throw"],
        "RegExp" => &["compile"],
        "String" => &["isWellFormed", "link", "small", "strike", "sub", "sup", "toWellFormed"],
        _ => &[],
    };
    let inherited = [
        "__defineGetter__",
        "__defineSetter__",
        "__lookupGetter__",
        "__lookupSetter__",
        "propertyIsEnumerable",
    ];
    own.iter().copied().chain(inherited)
}

/// The method names of a class. Omits the methods that all objects have.
fn own_methods(class: &str) -> &'static [&'static str] {
    match class {
        "Array" => &[
            "at",
            "concat",
            "entries",
            "every",
            "fill",
            "filter",
            "find",
            "findIndex",
            "findLast",
            "findLastIndex",
            "flat",
            "flatMap",
            "forEach",
            "includes",
            "indexOf",
            "join",
            "keys",
            "lastIndexOf",
            "map",
            "pop",
            "push",
            "reduce",
            "reduceRight",
            "reverse",
            "shift",
            "slice",
            "some",
            "sort",
            "splice",
            "toReversed",
            "toSorted",
            "toSpliced",
            "unshift",
            "values",
            "with",
            "[Symbol.iterator]",
        ],
        "Buffer" => &["utf8Slice", "[Symbol.iterator]"],
        "Date" => &[
            "getDate",
            "getDay",
            "getFullYear",
            "getHours",
            "getMilliseconds",
            "getMinutes",
            "getMonth",
            "getSeconds",
            "getTime",
            "getTimezoneOffset",
            "getUTCDate",
            "getUTCDay",
            "getUTCFullYear",
            "getUTCHours",
            "getUTCMilliseconds",
            "getUTCMinutes",
            "getUTCMonth",
            "getUTCSeconds",
            "setDate",
            "setFullYear",
            "setHours",
            "setMilliseconds",
            "setMinutes",
            "setMonth",
            "setSeconds",
            "setTime",
            "setUTCDate",
            "setUTCFullYear",
            "setUTCHours",
            "setUTCMilliseconds",
            "setUTCMinutes",
            "setUTCMonth",
            "setUTCSeconds",
            "toDateString",
            "toGMTString",
            "toISOString",
            "toJSON",
            "toLocaleDateString",
            "toLocaleTimeString",
            "toTimeString",
            "toUTCString",
        ],
        "Function" => &["apply", "bind", "call"],
        "Generator" => &["next", "return", "[Symbol.iterator]"],
        "Map" => &[
            "clear",
            "delete",
            "entries",
            "forEach",
            "get",
            "has",
            "keys",
            "set",
            "values",
            "[Symbol.iterator]",
        ],
        "Number" => &["toExponential", "toFixed", "toPrecision"],
        "RegExp" => &["exec", "test"],
        "Set" => &[
            "add",
            "clear",
            "delete",
            "entries",
            "forEach",
            "has",
            "keys",
            "values",
            "[Symbol.iterator]",
        ],
        "String" => &[
            "at",
            "charAt",
            "charCodeAt",
            "codePointAt",
            "concat",
            "endsWith",
            "includes",
            "indexOf",
            "lastIndexOf",
            "localeCompare",
            "match",
            "matchAll",
            "normalize",
            "padEnd",
            "padStart",
            "repeat",
            "replace",
            "replaceAll",
            "search",
            "slice",
            "split",
            "startsWith",
            "substr",
            "substring",
            "toLocaleLowerCase",
            "toLocaleUpperCase",
            "toLowerCase",
            "toUpperCase",
            "trim",
            "trimEnd",
            "trimLeft",
            "trimRight",
            "trimStart",
            "[Symbol.iterator]",
        ],
        _ => &[],
    }
}

/// A method of a class of JavaScript.
#[derive(Clone, Copy)]
pub(crate) struct BuiltinMethod {
    class: &'static str,
    pub(crate) name: &'static str,
}

impl BuiltinMethod {
    /// The methods of a class, including inherited ones.
    pub(crate) fn all(class: &'static str) -> impl Iterator<Item = Self> {
        let names = own_methods(class).iter().chain(OBJECT).copied();
        names.map(move |name| Self { class, name })
    }

    pub(crate) fn find(class: &'static str, name: &str) -> Option<Self> {
        Self::all(class).find(|method| method.name == name)
    }

    pub(crate) fn length(self) -> usize {
        builtins::length(&format!("{}.prototype.{}", self.class, self.name))
    }

    /// `Class.prototype.name.call(this, ...args)`
    ///
    /// `this` may be of another class, as in `Array.prototype.slice.call("abc")`. The methods of `Object` and of errors
    /// accept any value but `null` and `undefined`. Those of arrays treat it as array-like, and those of strings
    /// convert it. Most others throw a `TypeError`.
    pub(crate) fn call(self, ctx: &Call, this: &Dynamic, args: &[Dynamic]) -> Result {
        let mut this = unwrapped(to_js(this.clone()));
        if (self.class, self.name) == ("Object", "toString") {
            return Ok(class_text(&this).into());
        }
        if self.class.ends_with("Error")
            && self.name == "toString"
            && let Some(object) = JsObject::of(&this)
        {
            return Ok(error::summary(&object).into());
        }

        if is_nil(&this) {
            return Err(self.wrong_receiver(ctx, &this));
        }

        if !self.accepts_any_class() && class_name(&this) != self.class {
            match (self.class, self.name) {
                ("Boolean" | "Date" | "Number" | "String", "toString" | "valueOf") => {
                    return Err(self.wrong_receiver(ctx, &this));
                }
                // The remaining classes inherit `valueOf` from `Object`, so it takes any receiver.
                (_, "valueOf") => {}
                ("Array", _) => return array_like::call_borrowed(ctx, &this, self.name, args),
                ("String", _) => this = to_string(ctx, &this)?.into(),
                _ => return Err(self.wrong_receiver(ctx, &this)),
            }
        }

        call_built_in(ctx, &this, self.name, args)?.ok_or_else(|| self.wrong_receiver(ctx, &this))
    }

    fn accepts_any_class(self) -> bool {
        self.class == "Object"
            || self.class.ends_with("Error")
            || matches!(self.name, "hasOwnProperty" | "isPrototypeOf")
    }

    fn wrong_receiver(self, ctx: &Call, this: &Dynamic) -> Box<EvalAltResult> {
        let Self { class, name } = self;
        error::type_error(
            ctx,
            &format!("{class}.prototype.{name} cannot be called on {}", class_text(this)),
        )
    }
}
