//! Values that produce their elements one at a time: cursors, generators, and objects with `[Symbol.iterator]`.
//!
//! `Iteration` steps through any iterable value. A step may run script code, so it needs the context of a call. Rhai's
//! `for` takes a plain `Iterator` and passes no context, so `Loop` pairs an iteration with one that was saved earlier:
//! by `make_cursor` for a cursor, and otherwise by `Loop::pending` just before the loop.

use std::sync::{Arc, Mutex, Weak};

use agencysh_os::lock;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{Dynamic, GlobalRuntimeState, Position};

use crate::collections::collection::{self, Elements};
use crate::functions::function::{get_property, invoke};
use crate::objects::methods::call_method;
use crate::objects::object::{JsObject, ObjectKind};
use crate::values::coercion::truthy;
use crate::{Call, Result, check_size, error, run_of};

/// The key that represents `Symbol.iterator`. A property with this key is never enumerable.
pub const ITERATOR_KEY: &str = "[Symbol.iterator]";

/// The hidden property of a cursor that holds its [`LoopContext`].
const LOOP_CONTEXT: &str = "[[LoopContext]]";

/// An iteration that has begun.
pub(crate) enum Iteration {
    /// Over an array, a string, a `Set` or a `Map`.
    BuiltIn(Elements),
    /// Over an object with the methods `hasNext` and `next`.
    Cursor(JsObject),
    /// Over an iterator, whose `next` returns `{ value, done }`.
    Protocol(JsObject),
}

/// The result of advancing an iteration.
pub(crate) enum IterationStep {
    Element(Dynamic),
    /// The iteration has ended with this result.
    Done(Dynamic),
}

/// Returns whether iterating over an object runs code of the script.
pub(crate) fn is_lazy(object: &JsObject) -> bool {
    object.class_name() == "Generator" || object.property(ITERATOR_KEY).is_some() || cursor_context(object).is_some()
}

fn cursor_context(object: &JsObject) -> Option<Arc<LoopContext>> {
    object.own_property(LOOP_CONTEXT)?.try_cast()
}

/// Makes an object with the methods `hasNext` and `next` iterable, also for a plain `for` loop of Rhai.
pub(crate) fn make_cursor(ctx: &Call, object: &JsObject) -> Result<()> {
    object.insert_hidden(LOOP_CONTEXT, Dynamic::from(LoopContext::of(ctx)?));
    Ok(())
}

impl Iteration {
    /// Begins to iterate over any iterable value.
    pub(crate) fn begin(ctx: &Call, value: &Dynamic) -> Result<Self> {
        let Some(object) = JsObject::of(value).filter(is_lazy) else {
            let list = collection::iterable(ctx, value.clone())?;
            return Ok(Self::BuiltIn(collection::elements(&list)));
        };

        match invoke(ctx, &object, ITERATOR_KEY, &[])? {
            Some(iterator) => Self::of_iterator(ctx, &iterator),
            None if object.class_name() == "Generator" => Ok(Self::Protocol(object)),
            None if cursor_context(&object).is_some() => Ok(Self::Cursor(object)),
            None => Err(error::type_error(ctx, "object is not iterable")),
        }
    }

    fn of_iterator(ctx: &Call, iterator: &Dynamic) -> Result<Self> {
        match JsObject::of(iterator) {
            // Here, methods such as `values()` return an array instead of an iterator.
            Some(array) if array.is_array() => Ok(Self::BuiltIn(collection::elements(iterator))),
            Some(iterator) => Ok(Self::Protocol(iterator)),
            None => Err(error::type_error(ctx, "[Symbol.iterator]() must return an object")),
        }
    }

    /// Advances the iteration. An iterator gets `sent` as the arguments of its `next`.
    pub(crate) fn next(&mut self, ctx: &Call, sent: &[Dynamic]) -> Result<IterationStep> {
        let call = |object: &JsObject, name, args| call_method(ctx, &object.clone().into(), name, args);
        match self {
            Self::BuiltIn(elements) => Ok(elements
                .next()
                .transpose()?
                .map_or(IterationStep::Done(Dynamic::UNIT), IterationStep::Element)),
            Self::Cursor(cursor) if truthy(&call(cursor, "hasNext", &[])?) => {
                call(cursor, "next", &[]).map(IterationStep::Element)
            }
            Self::Cursor(_) => Ok(IterationStep::Done(Dynamic::UNIT)),
            Self::Protocol(iterator) => {
                let result = JsObject::of(&call(iterator, "next", sent)?);
                let result = result.ok_or_else(|| error::type_error(ctx, "next() must return an object"))?;
                let is_done = truthy(&get_property(ctx, &result, "done")?);
                let value = get_property(ctx, &result, "value")?;
                Ok(if is_done {
                    IterationStep::Done(value)
                } else {
                    IterationStep::Element(value)
                })
            }
        }
    }

    /// Ends the iteration early. A cursor keeps its remaining rows.
    pub(crate) fn close(&self, ctx: &Call) -> Result<()> {
        match self {
            Self::Protocol(iterator) if iterator.class_name() == "Generator" => {
                call_method(ctx, &iterator.clone().into(), "return", &[]).map(drop)
            }
            Self::Protocol(iterator) => invoke(ctx, iterator, "return", &[]).map(drop),
            _ => Ok(()),
        }
    }

    /// Reads up to `limit` elements, and ends the iteration.
    pub(crate) fn take(mut self, ctx: &Call, limit: usize) -> Result<Vec<Dynamic>> {
        // The elements are collected in an object, so that `check_size` can apply its limit to an endless iterator.
        let elements = JsObject::new(ObjectKind::Array(Vec::new()));
        for _ in 0..limit {
            let IterationStep::Element(element) = self.next(ctx, &[])? else {
                return Ok(elements.with_elements(std::mem::take));
            };
            elements.with_elements(|elements| elements.push(element));
            check_size(ctx, &elements)?;
        }
        self.close(ctx)?;
        Ok(elements.with_elements(std::mem::take))
    }
}

/// The state that a `for` loop needs to call the script, since Rhai passes no context to an iterator.
struct LoopContext {
    interpreter: Weak<Interpreter>,
    /// Locked during a call. It has a fixed call depth, so Rhai would not notice a recursion through it.
    state: Mutex<GlobalRuntimeState>,
}

impl LoopContext {
    fn of(ctx: &Call) -> Result<Arc<Self>> {
        Ok(Arc::new(Self {
            interpreter: Interpreter::of(&*run_of(ctx)?),
            state: Mutex::new(ctx.global_runtime_state().clone()),
        }))
    }

    /// Runs `action` with a context that is rebuilt from the saved state. A nested call fails rather than deadlocks.
    fn enter<T>(&self, action: impl FnOnce(&Call) -> Result<T>) -> Result<T> {
        let interpreter = self.interpreter.upgrade();
        let interpreter = interpreter.ok_or("only the scripts of a host can loop over this value: use js::list")?;
        let state = self.state.try_lock();
        let state = state.map_err(|_| "the methods of a cursor cannot loop over that cursor")?;
        action(&Call::new_with_all_fields(
            &interpreter.engine,
            "for",
            None,
            &state,
            Position::NONE,
        ))
    }
}

/// An iteration as an iterator for Rhai's `for`. Dropping it before its end closes the iteration.
pub(crate) struct Loop {
    /// `None` once it has ended or failed.
    iteration: Option<Iteration>,
    context: Arc<LoopContext>,
}

/// A [`Loop`] as a value of the script, from which one `for` statement takes it.
#[derive(Clone)]
pub(crate) struct PendingLoop(Arc<Mutex<Option<Loop>>>);

impl Loop {
    /// Returns the value with which a `for` statement at the place of `ctx` iterates over `value`.
    pub(crate) fn pending(ctx: &Call, value: &Dynamic) -> Result {
        let pending = Self {
            iteration: Some(Iteration::begin(ctx, value)?),
            context: LoopContext::of(ctx)?,
        };
        Ok(Dynamic::from(PendingLoop(Arc::new(Mutex::new(Some(pending))))))
    }

    /// Returns the loop over a cursor, or the one that a [`PendingLoop`] holds.
    pub(crate) fn of(value: &Dynamic) -> Option<Self> {
        if let Some(pending) = value.read_lock::<PendingLoop>() {
            return lock(&pending.0).take();
        }
        let cursor = JsObject::of(value)?;
        Some(Self {
            context: cursor_context(&cursor)?,
            iteration: Some(Iteration::Cursor(cursor)),
        })
    }
}

impl Iterator for Loop {
    type Item = Result;

    fn next(&mut self) -> Option<Result> {
        // The iteration is put back only after an element, so that `drop` does not close one that has ended or failed.
        let mut iteration = self.iteration.take()?;
        match self.context.enter(|ctx| iteration.next(ctx, &[])) {
            Ok(IterationStep::Element(element)) => {
                self.iteration = Some(iteration);
                Some(Ok(element))
            }
            Ok(IterationStep::Done(_)) => None,
            Err(error) => Some(Err(error)),
        }
    }
}

impl Drop for Loop {
    fn drop(&mut self) {
        if let Some(iteration) = self.iteration.take()
            && !std::thread::panicking()
        {
            // Rhai's `for` has no way to fail at its end.
            drop(self.context.enter(|ctx| iteration.close(ctx)));
        }
    }
}
