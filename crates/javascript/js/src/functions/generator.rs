//! Generators. The translator cuts the body of one into closures at each `yield`, and this module calls them in turn.
//!
//! A closure returns a *step*, which says what happens next. A suspended generator is a stack of such closures, so it
//! needs no thread, and is freed like any other object.

use std::sync::{Arc, Mutex};

use agencysh_macros::natives;
use agencysh_os::lock;
use rhai::Dynamic;

use crate::collections::iteration::{Iteration, IterationStep};
use crate::functions::function;
use crate::objects::object::{JsObject, ObjectKind, Properties, new_object};
use crate::recursion::Level;
use crate::values::convert::to_js;
use crate::{Call, MethodResult, Result, arg, error};

/// The work that remains, with the innermost part last. It is empty at the end, and `None` while the generator runs.
pub(crate) struct Generator(Mutex<Option<Vec<GeneratorFrame>>>);

/// One piece of a generator's remaining work. Each `Dynamic` here is a closure that returns a step.
enum GeneratorFrame {
    /// Statements that run once. They get the value of the `yield` before them.
    Rest(Dynamic),
    /// The body of a loop.
    Loop(Dynamic),
    /// The body of a loop over a value.
    For(Iteration, Dynamic),
    /// `yield*`
    Delegate(Iteration),
    /// The iterator of a built-in value. It keeps its remaining elements when a loop is left.
    Elements(Iteration),
}

/// Creates a generator that yields the elements of an iterable value.
pub(crate) fn over(ctx: &Call, value: &Dynamic) -> Result {
    Ok(create(GeneratorFrame::Elements(Iteration::begin(ctx, value)?)))
}

fn create(start: GeneratorFrame) -> Dynamic {
    let generator = Generator(Mutex::new(Some(vec![start])));
    JsObject::new(ObjectKind::Generator(Arc::new(generator))).into()
}

/// Calls `next` or `return` on a generator.
pub(crate) fn call(ctx: &Call, object: &JsObject, name: &str, args: &[Dynamic]) -> MethodResult {
    let generator = object.with(|content| match &content.kind {
        ObjectKind::Generator(generator) if matches!(name, "next" | "return") => Some(Arc::clone(generator)),
        _ => None,
    });
    let Some(generator) = generator else { return Ok(None) };

    let _level = Level::enter(ctx)?;
    // The frames are taken out while the body runs, so that a `next()` from within it throws instead of deadlocking.
    let frames = lock(&generator.0).take();
    let mut frames = frames.ok_or_else(|| error::type_error(ctx, "Generator is already running"))?;

    let argument = to_js(arg(args, 0).clone());
    let mut next = if name == "next" {
        resume(ctx, &mut frames, argument)
    } else {
        Ok(IterationStep::Done(argument))
    };
    if !matches!(next, Ok(IterationStep::Element(_))) {
        // The generator has ended or thrown, so its open iterators are closed, the innermost first. As in JavaScript,
        // the first error wins.
        while let Some(frame) = frames.pop_if(|frame| !matches!(frame, GeneratorFrame::Elements(_))) {
            let closed = frame.close(ctx);
            next = next.and_then(|next| closed.map(|()| next));
        }
    }
    *lock(&generator.0) = Some(frames);

    let (value, is_done) = match next? {
        IterationStep::Element(value) => (value, false),
        IterationStep::Done(value) => (value, true),
    };
    let mut result = Properties::default();
    result.insert("value".into(), value);
    result.insert("done".into(), is_done.into());
    Ok(Some(new_object(result)))
}

impl GeneratorFrame {
    fn close(&self, ctx: &Call) -> Result<()> {
        match self {
            Self::For(iteration, _) | Self::Delegate(iteration) => iteration.close(ctx),
            Self::Rest(_) | Self::Loop(_) | Self::Elements(_) => Ok(()),
        }
    }

    fn is_loop(&self) -> bool {
        matches!(self, Self::Loop(_) | Self::For(..))
    }
}

/// Runs up to the next `yield`, or to the end.
///
/// `sent` is the argument of `next()`, which becomes the value of the `yield` that has suspended the generator. Each
/// round takes the innermost frame off the stack. A frame that has further rounds or elements is put back.
fn resume(ctx: &Call, frames: &mut Vec<GeneratorFrame>, mut sent: Dynamic) -> Result<IterationStep> {
    while let Some(mut frame) = frames.pop() {
        let (body, argument) = match &mut frame {
            GeneratorFrame::Rest(body) | GeneratorFrame::Loop(body) => (body.clone(), sent.take()),
            GeneratorFrame::For(iteration, body) => match iteration.next(ctx, &[])? {
                IterationStep::Element(element) => (body.clone(), element),
                IterationStep::Done(_) => continue,
            },
            GeneratorFrame::Delegate(iteration) | GeneratorFrame::Elements(iteration) => {
                match iteration.next(ctx, &[sent.take()])? {
                    IterationStep::Done(result) => {
                        // The return value of the inner iterator is the value of the `yield*`.
                        sent = result;
                        continue;
                    }
                    element => {
                        frames.push(frame);
                        return Ok(element);
                    }
                }
            }
        };
        if frame.is_loop() {
            frames.push(frame);
        }

        let step = function::call(ctx, &body, None, vec![argument])?;
        if let Some(next) = take_step(ctx, frames, &step)? {
            return Ok(next);
        }
    }
    Ok(IterationStep::Done(Dynamic::UNIT))
}

/// Carries out a step of `js::generator`. Returns the result of `next()` if the step suspends or ends the generator.
///
/// A step is a list that begins with its kind, such as `["yield", value]`. Any other value means that the closure has
/// reached its end.
fn take_step(ctx: &Call, frames: &mut Vec<GeneratorFrame>, step: &Dynamic) -> Result<Option<IterationStep>> {
    let Some(parts) = JsObject::of(step).and_then(|step| step.elements()) else {
        return Ok(None);
    };

    let operand = arg(&parts, 1).clone();
    match arg(&parts, 0).to_string().as_str() {
        "yield" => return Ok(Some(IterationStep::Element(operand))),
        "return" => return Ok(Some(IterationStep::Done(operand))),
        "yield*" => frames.push(GeneratorFrame::Delegate(Iteration::begin(ctx, &operand)?)),
        "loop" => frames.push(GeneratorFrame::Loop(operand)),
        "for" => frames.push(GeneratorFrame::For(
            Iteration::begin(ctx, &operand)?,
            arg(&parts, 2).clone(),
        )),
        "then" => {
            let _level = Level::enter(ctx)?;
            // In `["then", step, f, g]`, `step` runs first and `f` next, so `f` has to end up on top of the stack.
            frames.extend(parts.iter().skip(2).rev().cloned().map(GeneratorFrame::Rest));
            return take_step(ctx, frames, &operand);
        }
        jump @ ("break" | "continue") => {
            // Both skip the rest of the innermost loop's body. `break` also removes the loop itself.
            let innermost_loop = frames.iter().rposition(GeneratorFrame::is_loop);
            frames.truncate(innermost_loop.map_or(0, |index| index + 1));
            if jump == "break"
                && let Some(ended) = frames.pop()
            {
                ended.close(ctx)?;
            }
        }
        other => {
            return Err(error::type_error(
                ctx,
                &format!("'{other}' is not a step of a generator"),
            ));
        }
    }
    Ok(None)
}

#[natives("js")]
pub mod natives {
    /// Creates a generator, which has the methods `next` and `return`, and is iterable.
    ///
    /// `js::generator(start: function) -> Object`
    ///
    /// The first `next()` calls `start`. It and the functions below return `()` at their end, or one of these steps:
    /// `["yield", value]`, `["yield*", iterable]`, `["return", value]`, `["loop", body]`, `["for", iterable, body]`,
    /// `["break"]`, `["continue"]`, and `["then", step, function…]`, whose functions get the value of the `yield`
    /// before them.
    /// Errors: `next()` throws what these functions throw, and `TypeError` while the generator runs.
    /// arangosh equivalent: the call of a `function*`.
    ///
    /// ```rhai
    /// let squares = js::generator(|| ["for", [1, 2, 3], |n| ["yield", n * n]]);
    /// assert::equal(squares.next().value, 1);
    /// assert::equal(js::list(squares), [4, 9]);
    /// ```
    fn generator(start: Dynamic) -> Dynamic {
        create(GeneratorFrame::Rest(start))
    }
}
