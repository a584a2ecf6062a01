//! Values with a `length` and indexes, and the methods that they borrow from arrays.
//!
//! A script borrows a method with a call such as `Array.prototype.map.call("abc", f)`, which ends up in
//! `call_borrowed`. Real arrays share the methods that take a callback: `ElementVisitor`, `find` and `reduce`. These
//! read each element just before they need it, because the callback may change the receiver.

use rhai::Dynamic;

use crate::collections::array_methods;
use crate::collections::collection::{iterate, member};
use crate::collections::holes::hole;
use crate::collections::iteration::is_lazy;
use crate::functions::function::call;
use crate::objects::class::class_name;
use crate::objects::constructors::too_long;
use crate::objects::methods::call_method;
use crate::objects::object::{JsObject, new_array};
use crate::values::coercion::{clamped_index, is_primitive, relative_index, truthy};
use crate::values::convert::{from_index, from_len, is_function, to_object};
use crate::values::equality::is_strictly_equal;
use crate::values::null::is_nil;
use crate::{Call, MAX_ARRAY_LENGTH, Result, arg, error};

/// Reads the element at an index. It returns `None` if there is none, for example because a callback has removed it.
type ElementReader<'a> = &'a dyn Fn(usize) -> Result<Option<Dynamic>>;

/// Reads the `length` of any value. A missing or negative one counts as 0; one above `MAX_ARRAY_LENGTH` is an error.
fn length(ctx: &Call, value: &Dynamic) -> Result<usize> {
    match clamped_index(ctx, &member(ctx, value, &"length".into())?, usize::MAX, 0)? {
        length @ ..=MAX_ARRAY_LENGTH => Ok(length),
        _ => Err(too_long(ctx)),
    }
}

/// The elements up to `length`, with `()` for the missing ones.
fn elements(ctx: &Call, value: &Dynamic) -> Result<Vec<Dynamic>> {
    (0..length(ctx, value)?)
        .map(|index| member(ctx, value, &from_len(index)))
        .collect()
}

/// The elements of `Array.from(value)`.
pub(crate) fn collect(ctx: &Call, value: &Dynamic) -> Result<Vec<Dynamic>> {
    match class_name(value) {
        // `iterate` throws the `TypeError` for `null` and `undefined`.
        "Array" | "Buffer" | "Map" | "Set" | "String" | "Null" | "Undefined" => iterate(ctx, value),
        _ if JsObject::of(value).is_some_and(|object| is_lazy(&object)) => iterate(ctx, value),
        "Object" if to_object(value).is_none() => {
            let type_name = ctx.engine().map_type_name(value.type_name());
            Err(error::unsupported(
                ctx,
                &format!("the elements of a {type_name} are not known: pass an array"),
            ))
        }
        _ => elements(ctx, value),
    }
}

/// The arguments of `function.apply(this, list)`.
pub(crate) fn arguments(ctx: &Call, list: &Dynamic) -> Result<Vec<Dynamic>> {
    if is_primitive(list) && !is_nil(list) {
        return Err(error::type_error(ctx, "the arguments of apply must be a list"));
    }
    to_object(list)
        .and_then(|array| array.elements())
        .map_or_else(|| elements(ctx, list), Ok)
}

/// The element at an index; `None` if it is missing.
fn element(ctx: &Call, value: &Dynamic, index: usize) -> Result<Option<Dynamic>> {
    let element = member(ctx, value, &from_len(index))?;
    if !element.is_unit() {
        return Ok(Some(element));
    }

    // `undefined` is an element only if the property exists.
    match JsObject::of(value) {
        Some(object) if object.property(&index.to_string()).is_some() => Ok(Some(element)),
        _ => Ok(None),
    }
}

/// `Array.prototype[name].call(this, ...args)` for a value that is not an array.
pub(crate) fn call_borrowed(ctx: &Call, this: &Dynamic, name: &str, args: &[Dynamic]) -> Result {
    let read = |index| element(ctx, this, index);
    let visitor = || ElementVisitor::new(ctx, this, name, args, length(ctx, this)?, &read);

    match name {
        "every" => visitor()?.every(),
        "filter" => visitor()?.filter(),
        "forEach" => visitor()?.for_each(),
        "map" => visitor()?.map(),
        "some" => visitor()?.some(),
        "reduce" | "reduceRight" => {
            let length = length(ctx, this)?;
            callback(ctx, name, args)?;
            reduce(ctx, this, name, args, length, &read)
        }
        "find" | "findIndex" | "findLast" | "findLastIndex" => find(ctx, this, name, args),
        "indexOf" | "lastIndexOf" => search(ctx, this, name, args),
        _ if array_methods::is_mutating(name) || matches!(name, "concat" | "toString") => {
            let message = format!("Array.prototype.{name} has a translation only for arrays: use Array.from first");
            Err(error::unsupported(ctx, &message))
        }
        // The remaining methods only read, so they can run on a copy that is a real array.
        _ => {
            let slots = (0..length(ctx, this)?).map(|index| Ok(read(index)?.unwrap_or_else(hole)));
            call_method(ctx, &new_array(slots.collect::<Result<_>>()?), name, args)
        }
    }
}

/// Returns the first argument of a method. JavaScript checks that it is a function even if there are no elements.
pub(crate) fn callback<'a>(ctx: &Call, method: &str, args: &'a [Dynamic]) -> Result<&'a Dynamic> {
    let callback = args.first().filter(|callback| is_function(callback));
    callback.ok_or_else(|| error::type_error(ctx, &format!("the argument of {method} is not a function")))
}

/// Implements the methods that pass each element to a callback, and skip the missing ones.
pub(crate) struct ElementVisitor<'a> {
    ctx: &'a Call<'a>,
    receiver: &'a Dynamic,
    callback: &'a Dynamic,
    /// The `this` of the callback, which is the second argument of the method.
    callback_this: Option<&'a Dynamic>,
    /// The length before the first call, so elements that the callback appends are not visited.
    length: usize,
    read: ElementReader<'a>,
}

/// An element, and the result of the callback for it.
struct VisitedElement {
    element: Dynamic,
    result: Dynamic,
}

impl<'a> ElementVisitor<'a> {
    /// Prepares `receiver.method(...args)`. Fails unless the first argument is a function.
    pub(crate) fn new(
        ctx: &'a Call<'a>,
        receiver: &'a Dynamic,
        method: &str,
        args: &'a [Dynamic],
        length: usize,
        read: ElementReader<'a>,
    ) -> Result<Self> {
        Ok(Self {
            ctx,
            receiver,
            callback: callback(ctx, method, args)?,
            callback_this: args.get(1),
            length,
            read,
        })
    }

    /// Calls the callback for one element. Returns `None` if the element is missing.
    fn visit(&self, index: usize) -> Result<Option<VisitedElement>> {
        let Some(element) = (self.read)(index)? else {
            return Ok(None);
        };
        let arguments = vec![element.clone(), from_len(index), self.receiver.clone()];
        let result = call(self.ctx, self.callback, self.callback_this, arguments)?;
        Ok(Some(VisitedElement { element, result }))
    }

    pub(crate) fn every(&self) -> Result {
        for index in 0..self.length {
            if let Some(visited) = self.visit(index)?
                && !truthy(&visited.result)
            {
                return Ok(false.into());
            }
        }
        Ok(true.into())
    }

    pub(crate) fn some(&self) -> Result {
        for index in 0..self.length {
            if let Some(visited) = self.visit(index)?
                && truthy(&visited.result)
            {
                return Ok(true.into());
            }
        }
        Ok(false.into())
    }

    pub(crate) fn filter(&self) -> Result {
        let mut kept = Vec::new();
        for index in 0..self.length {
            if let Some(visited) = self.visit(index)?
                && truthy(&visited.result)
            {
                kept.push(visited.element);
            }
        }
        Ok(new_array(kept))
    }

    pub(crate) fn map(&self) -> Result {
        let mut results = vec![hole(); self.length];
        for (index, slot) in results.iter_mut().enumerate() {
            if let Some(visited) = self.visit(index)? {
                *slot = visited.result;
            }
        }
        Ok(new_array(results))
    }

    pub(crate) fn for_each(&self) -> Result {
        for index in 0..self.length {
            self.visit(index)?;
        }
        Ok(Dynamic::UNIT)
    }
}

/// `find`, `findIndex`, `findLast` and `findLastIndex`. Unlike the other methods, they also visit missing elements.
pub(crate) fn find(ctx: &Call, this: &Dynamic, name: &str, args: &[Dynamic]) -> Result {
    let length = length(ctx, this)?;
    let callback = callback(ctx, name, args)?;
    let returns_element = matches!(name, "find" | "findLast");
    let is_backwards = name.starts_with("findLast");

    for step in 0..length {
        let index = from_len(if is_backwards { length - 1 - step } else { step });
        let element = member(ctx, this, &index)?;
        let arguments = vec![element.clone(), index.clone(), this.clone()];
        if truthy(&call(ctx, callback, args.get(1), arguments)?) {
            return Ok(if returns_element { element } else { index });
        }
    }
    Ok(if returns_element {
        Dynamic::UNIT
    } else {
        from_index(None)
    })
}

/// `reduce` and `reduceRight`. The second argument is the initial value; without it, the first element is used.
pub(crate) fn reduce(
    ctx: &Call,
    this: &Dynamic,
    name: &str,
    args: &[Dynamic],
    length: usize,
    read: ElementReader,
) -> Result {
    let callback = arg(args, 0);

    let mut result = args.get(1).cloned();
    for step in 0..length {
        let index = if name == "reduce" { step } else { length - 1 - step };
        let Some(element) = read(index)? else {
            continue;
        };
        result = Some(match result {
            Some(result) => call(
                ctx,
                callback,
                None,
                vec![result, element, from_len(index), this.clone()],
            )?,
            None => element,
        });
    }
    result.ok_or_else(|| error::type_error(ctx, "reduce of an empty array without an initial value"))
}

/// `indexOf` and `lastIndexOf`. A missing element matches nothing, not even `undefined`.
fn search(ctx: &Call, this: &Dynamic, name: &str, args: &[Dynamic]) -> Result {
    let length = length(ctx, this)?;
    let indexes: Box<dyn Iterator<Item = usize>> = if name == "indexOf" {
        Box::new(relative_index(ctx, arg(args, 1), length, 0)?..length)
    } else {
        Box::new((0..array_methods::search_end(ctx, args.get(1), length)?).rev())
    };

    for index in indexes {
        if element(ctx, this, index)?.is_some_and(|element| is_strictly_equal(&element, arg(args, 0))) {
            return Ok(from_len(index));
        }
    }
    Ok(from_index(None))
}
