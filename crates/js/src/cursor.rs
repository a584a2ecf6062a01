//! Cursors: objects that are iterated through their methods `hasNext` and `next`.

use std::sync::{Arc, Mutex, Weak};

use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{Dynamic, GlobalRuntimeState, Position};

use crate::coercion::truthy;
use crate::function::invoke;
use crate::object::{JsObject, Kind};
use crate::{Call, Result, check_size, error, run_of};

/// The hidden property of a cursor that holds its [`LoopContext`].
const LOOP_CONTEXT: &str = "[[LoopContext]]";

/// What a `for` loop needs to call the methods of a cursor, since Rhai passes no context to an iterator.
struct LoopContext {
    interpreter: Weak<Interpreter>,
    /// Locked during a call. It has a fixed call depth, so Rhai would not notice a recursion through it.
    state: Mutex<GlobalRuntimeState>,
}

/// An object that `js::cursor` has made iterable. As an iterator, it reads one row for each round of a `for` loop.
pub(crate) struct JsCursor {
    object: JsObject,
    context: Arc<LoopContext>,
}

impl JsCursor {
    /// Makes an object a cursor.
    pub(crate) fn attach(ctx: &Call, object: &JsObject) -> Result<()> {
        let context = LoopContext {
            interpreter: Interpreter::of(&*run_of(ctx)?),
            state: Mutex::new(ctx.global_runtime_state().clone()),
        };
        object.insert_hidden(LOOP_CONTEXT, Dynamic::from(Arc::new(context)));
        Ok(())
    }

    pub(crate) fn of(value: &Dynamic) -> Option<Self> {
        let object = JsObject::of(value)?;
        let context = object.own_property(LOOP_CONTEXT)?.try_cast()?;
        Some(Self { object, context })
    }

    /// Reads up to `limit` rows.
    pub(crate) fn rows(&self, ctx: &Call, limit: usize) -> Result<Vec<Dynamic>> {
        let rows = JsObject::new(Kind::Array(Vec::new()));
        for _ in 0..limit {
            let Some(row) = self.next_row(ctx)? else { break };
            rows.with_elements(|rows| rows.push(row));
            check_size(ctx, &rows)?;
        }
        Ok(rows.with_elements(std::mem::take))
    }

    fn next_row(&self, ctx: &Call) -> Result<Option<Dynamic>> {
        if !truthy(&self.call(ctx, "hasNext")?) {
            return Ok(None);
        }
        self.call(ctx, "next").map(Some)
    }

    fn call(&self, ctx: &Call, method: &str) -> Result {
        invoke(ctx, &self.object, method, &[])?
            .ok_or_else(|| error::type_error(ctx, &format!("a cursor needs the method {method}")))
    }
}

impl Iterator for JsCursor {
    type Item = Result;

    fn next(&mut self) -> Option<Result> {
        let Some(interpreter) = self.context.interpreter.upgrade() else {
            return Some(Err(
                "only the scripts of a host can loop over a cursor: use toArray()".into()
            ));
        };
        let Ok(state) = self.context.state.try_lock() else {
            return Some(Err("the methods of a cursor cannot loop over that cursor".into()));
        };

        let ctx = Call::new_with_all_fields(&interpreter.engine, "for", None, &state, Position::NONE);
        self.next_row(&ctx).transpose()
    }
}
