//! `cell`: state that the functions of a module, or hooks and tests, share.
//!
//! A cell does not pose as its value. Rhai changes a member of a custom type in a copy, and does not always write that
//! back. So the value is reached only through three methods, of which `modify` lends it to a function as `this`.

use std::any::TypeId;
use std::cell::RefCell;
use std::sync::{Arc, Mutex, MutexGuard, TryLockError};

use agencysh_runtime::dispatch::add_function;
use agencysh_runtime::link::LinkedFunction;
use agencysh_runtime::prelude::*;
use rhai::{FuncRegistration, Module};

use crate::handle_trait::{Handle, HandleDeclaration};
use crate::kinds;

const USAGE: &str =
    "read the value of a cell with get(), replace it with set(value), or change it as in modify(|| this.push(x))";

/// A value that all copies of the cell refer to.
#[derive(Clone)]
pub(crate) struct Cell(Arc<CellValue>);

struct CellValue(Mutex<Dynamic>);

impl Cell {
    /// A script has one thread, so a cell that is locked is being used inside its own `modify`.
    fn value(&self) -> Result<MutexGuard<'_, Dynamic>> {
        let CellValue(value) = &*self.0;
        match value.try_lock() {
            Ok(value) => Ok(value),
            Err(TryLockError::Poisoned(poisoned)) => Ok(poisoned.into_inner()),
            Err(TryLockError::WouldBlock) => Err(NativeError::plain(
                kinds::CELL_IN_USE,
                "a cell cannot be used inside its own modify: its value is `this` there",
            )),
        }
    }
}

thread_local! {
    /// While a cell is being dropped, the values of the cells inside it.
    static POSTPONED: RefCell<Option<Vec<Dynamic>>> = const { RefCell::new(None) };
}

/// A script can link any number of cells, so recursion could overflow the stack. Inner cells therefore leave their
/// values to the outermost one, which drops them one after the other.
impl Drop for CellValue {
    fn drop(&mut self) {
        let value = lock(&self.0).take();
        // This fails only while the thread ends. The value is then dropped in the usual way.
        let _ = POSTPONED.try_with(|postponed| {
            if let Some(values) = postponed.borrow_mut().as_mut() {
                values.push(value);
                return;
            }

            postponed.replace(Some(vec![value]));
            let next = || postponed.borrow_mut().as_mut()?.pop();
            while let Some(value) = next() {
                drop(value);
            }
            postponed.take();
        });
    }
}

impl Handle for Cell {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        usage: Some(USAGE),
        ..HandleDeclaration::new("Cell", "a cell")
    };

    fn label(&self) -> String {
        "cell".to_owned()
    }

    fn through(&self, _cluster: &agencysh_cluster::Cluster) -> Result<Self> {
        Ok(self.clone())
    }

    fn is_same(&self, _other: &Self) -> Result<bool> {
        Err(not_comparable())
    }
}

fn not_comparable() -> NativeError {
    NativeError::wrong_type("a cell cannot be compared: compare the result of its get()")
}

/// Adds the text and the comparisons of a cell. Rhai's own would give a wrong result for a forgotten `get()`.
pub(crate) fn register(module: &mut Module) {
    module.set_native_fn("to_string", text_of_value);
    refuse_comparisons(module);
}

/// Rhai ignores an error of `to_string` when it builds a string, so a cell cannot refuse to be part of one.
fn text_of_value(call: Call, cell: Cell) -> EngineResult<ImmutableString> {
    match cell.value().map(|value| value.flatten_clone()) {
        // Cells may form a cycle, so an inner one only shows its label.
        Ok(value) if !value.is::<Cell>() => call.call_native_fn("to_string", (value,)),
        _ => Ok(cell.label().into()),
    }
}

/// Rhai calls values of different types unequal, so `problems != []` would be true for any cell.
fn refuse_comparisons(module: &mut Module) {
    let cell = TypeId::of::<Cell>();
    let data = [
        TypeId::of::<Array>(),
        TypeId::of::<Map>(),
        TypeId::of::<ImmutableString>(),
        TypeId::of::<INT>(),
        TypeId::of::<FLOAT>(),
        TypeId::of::<bool>(),
        TypeId::of::<()>(),
    ];
    for types in data.into_iter().flat_map(|other| [[cell, other], [other, cell]]) {
        for operator in ["==", "!="] {
            add_function(module, FuncRegistration::new(operator), types, |call, _| {
                Err(not_comparable().into_engine_error(call.call_position()))
            });
        }
    }
}

/// Returns whether a function is written in Rhai and has no parameters. Any other could only get a copy of the value.
fn takes_only_this(call: &Call, function: &FnPtr) -> bool {
    if let Some(linked) = LinkedFunction::find(call, function, 0) {
        return linked.parameters().is_empty();
    }

    // The variables that a closure captures count as parameters.
    let captured = function.curry().len();
    call.iter_namespaces()
        .any(|library| library.get_script_fn(function.fn_name(), captured).is_some())
}

#[natives("cell")]
pub(crate) mod natives {
    /// Creates a cell, which holds a value that functions can change: the state of a module, or the fixture of tests.
    ///
    /// `cell::create(value: any) -> Cell`
    ///
    /// All copies of a cell are the same cell, and its value can be changed even if the cell is a constant. It has the
    /// methods `get`, `set` and `modify`, and nothing else. Its `to_string` is that of its value, except
    /// inside its own `modify`. A cell that contains itself is never freed.
    /// arangosh equivalent: a variable outside of functions.
    ///
    /// ```rhai
    /// const failed = cell::create([]);
    /// fn remember(id) { global::failed.modify(|| this.push(id)); }
    ///
    /// remember("DB1");
    /// assert::equal(failed.get(), ["DB1"]);
    /// ```
    fn create(value: Ordered) -> Result<Cell> {
        // Unlike the argument, a clone is never read-only.
        Ok(Cell(Arc::new(CellValue(Mutex::new(value.0.flatten_clone())))))
    }

    /// Returns a copy of the value.
    ///
    /// `cell.get() -> any`
    ///
    /// Changing the copy does not change the cell. The warning `lost_change` reports that, unless the script goes on to
    /// read the copy. Handles also have `remove`, `append`, `insert` and `set`, so these are reported only if the file
    /// stores a literal array or map in that place.
    /// To read a part of a large value without a copy, use `modify`, as in `modify(|| this.len())`.
    /// Errors: `cell.in_use` inside the cell's own `modify`.
    ///
    /// ```rhai
    /// let settings = cell::create(#{ dry_run: true });
    /// assert(settings.get().dry_run);
    /// ```
    fn get(cell: &mut Cell) -> Result<Dynamic> {
        Ok(cell.value()?.flatten_clone())
    }

    /// Replaces the value.
    ///
    /// `cell.set(value: any) -> ()`
    ///
    /// Errors: `cell.in_use` inside the cell's own `modify`.
    ///
    /// ```rhai
    /// let owner = cell::create(());
    /// owner.set("ann");
    /// assert::equal(owner.get(), "ann");
    /// ```
    fn set(cell: &mut Cell, value: Ordered) -> Result<()> {
        *cell.value()? = value.0.flatten_clone();
        Ok(())
    }

    /// Calls a function that has the value as `this` and changes it in place. Returns the function's result.
    ///
    /// `cell.modify(change: function) -> any`
    ///
    /// The function has no parameters, and its result is not stored. If it throws, its changes up to then stay. A
    /// closure inside it does not see this `this`, so use a `for` loop there.
    /// Errors: those of `change`; `argument.invalid` if it has a parameter; `cell.in_use` inside the cell's own
    /// `modify`.
    ///
    /// ```rhai
    /// let last_id = cell::create(0);
    /// assert::equal(last_id.modify(|| { this += 1; this }), 1);
    /// ```
    fn modify(ctx: &Call, cell: &mut Cell, change: FnPtr) -> EngineResult<Dynamic> {
        let at_call = |error: NativeError| error.into_engine_error(ctx.call_position());
        if !takes_only_this(ctx, &change) {
            let message = "modify takes a Rhai function without parameters, in which the value is `this`: \
                           write modify(|| this.push(x))";
            return Err(at_call(NativeError::bad_parameter(message)));
        }

        // No other task may find the cell in use.
        let _pinned = agencysh_os::fiber::pin();
        let mut value = cell.value().map_err(at_call)?;
        change.call_raw(ctx, Some(&mut value), [])
    }
}
