//! Python functions that scripts call.

use std::any::TypeId;
use std::sync::Arc;

use agencysh::unstable::NativeContext;
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::types::{PyDict, PyTuple};
use rhai::{Dynamic, EvalAltResult, FnPtr, FuncRegistration, Module, NativeCallContext, Position, RhaiFunc, Shared};

use crate::callbacks::Callbacks;
use crate::values::{dynamic, from_dynamic};

/// Maximum number of arguments.
const MAX_ARGUMENTS: usize = 8;

/// Creates the Rhai modules, by name.
///
/// # Errors
/// `functions` is not a dict of dicts of functions.
pub(crate) fn modules(functions: &Bound<'_, PyAny>, callbacks: &Arc<Callbacks>) -> PyResult<Vec<(String, Module)>> {
    let mut modules = Vec::new();
    for (name, namespace) in members(functions, "functions")? {
        let mut module = Module::new();
        let path = format!("functions[{name:?}]");
        for (function_name, function) in members(&namespace, &path)? {
            if !function.is_callable() {
                let problem = format!("{path}[{function_name:?}] cannot be called");
                return Err(PyTypeError::new_err(problem));
            }

            let function = callbacks.share(function.unbind());
            register(&mut module, &function_name, &function, callbacks);
        }
        modules.push((name, module));
    }

    Ok(modules)
}

/// Returns the members of any mapping; `name` is its name in errors.
fn members<'py>(mapping: &Bound<'py, PyAny>, name: &str) -> PyResult<Vec<(String, Bound<'py, PyAny>)>> {
    let dict = PyDict::new(mapping.py());
    let invalid = |_| PyTypeError::new_err(format!("{name} must be a dict with keys of type str"));
    dict.call_method1("update", (mapping,)).map_err(invalid)?;

    dict.into_iter()
        .map(|(key, value)| Ok((key.extract().map_err(invalid)?, value)))
        .collect()
}

/// Registers a function once for each number of arguments, as Rhai has no variadic functions.
fn register(module: &mut Module, name: &str, function: &Arc<Py<PyAny>>, callbacks: &Arc<Callbacks>) {
    for count in 0..=MAX_ARGUMENTS {
        let function = Arc::clone(function);
        let callbacks = Arc::clone(callbacks);
        let method = RhaiFunc::Method {
            func: Shared::new(
                move |context: Option<NativeCallContext<'_>>, arguments: &mut [&mut Dynamic]| {
                    call(&function, &callbacks, context.as_ref(), arguments)
                },
            ),
            has_context: true,
            is_pure: true,
            const_compat: false,
            // This keeps the engine from evaluating the function at compile time.
            is_volatile: true,
        };

        let types = vec![TypeId::of::<Dynamic>(); count];
        FuncRegistration::new(name).set_into_module_raw(module, types, method);
    }
}

/// Converts a Python function to a value that scripts call like a closure.
pub(crate) fn pointer(function: Py<PyAny>, callbacks: &Arc<Callbacks>) -> PyResult<FnPtr> {
    let callbacks = Arc::clone(callbacks);
    #[expect(deprecated, reason = "Rhai marks its unstable functions like this")]
    let pointer = FnPtr::from_fn("python_function", move |context, arguments| {
        call(&function, &callbacks, Some(&context), arguments)
    });
    pointer.map_err(|error| PyTypeError::new_err(error.to_string()))
}

fn call(
    function: &Py<PyAny>,
    callbacks: &Arc<Callbacks>,
    context: Option<&NativeCallContext<'_>>,
    arguments: &mut [&mut Dynamic],
) -> Result<Dynamic, Box<EvalAltResult>> {
    let run = context.and_then(|context| NativeContext::of(context).ok());
    let control = run.map(|run| run.control.clone()).unwrap_or_default();

    let result = callbacks.call_function(&control, context, |py| {
        let arguments = arguments
            .iter()
            .map(|argument| from_dynamic(py, argument, &callbacks.handles, None));
        let arguments = PyTuple::new(py, arguments.collect::<PyResult<Vec<_>>>()?)?;
        let result = function.bind(py).call1(arguments)?;
        dynamic(&result, callbacks).map_err(|error| error.into_error("the result"))
    });

    let position = context.map_or(Position::NONE, NativeCallContext::call_position);
    result.map_err(|error| error.into_engine_error(position))
}
