//! Lets built-in functions call linked functions directly, without a gateway.

use std::sync::Arc;

use rhai::{Caches, Dynamic, EvalContext, FnPtr, ImmutableString, Module, NativeCallContext, Scope, Shared};

use super::file::is_gateway_name;
use super::{File, NOT_RUN, file_number};
use crate::{EngineResult, NativeContext, lock};

/// A function or closure of a linked file, resolved for a call from a built-in function.
///
/// Unlike a call through Rhai's `FnPtr`, it sees files that have only just been loaded, and it reuses function caches.
pub struct LinkedFunction<'a> {
    pointer: &'a FnPtr,
    file: Arc<File>,
    /// The number of the chosen overload among the functions of `file`.
    number: usize,
    /// The file that has called the built-in function. Its closures may need the imports of the calling block.
    caller: Option<Arc<File>>,
    gateways: Shared<Module>,
}

impl<'a> LinkedFunction<'a> {
    /// Finds the first overload that takes all the arguments, or else the overload with the most parameters.
    ///
    /// Returns `None` if the caller is not linked, or if `pointer` does not point to a function in a linked file.
    pub fn find(call: &NativeCallContext, pointer: &'a FnPtr, arguments: usize) -> Option<Self> {
        let caller = file_number(call.global_runtime_state())?;
        let linker = NativeContext::linker_in(call.tag()?)?;
        let files = lock(&linker.files);
        let caller = files.get(caller);

        // Most closures are called by the file that has created them.
        let name = pointer.fn_name();
        let of_caller = caller.and_then(|caller| Some((caller, &caller.overloads.get(name)?[..])));
        let (file, overloads) = of_caller.or_else(|| files.owner(name))?;

        // Captured variables are curried, and take up the first parameters.
        let wanted = pointer.curry().len() + arguments;
        let fitting = overloads
            .iter()
            .find(|number| file.function(**number).params.len() >= wanted);
        Some(Self {
            pointer,
            file: Arc::clone(file),
            number: *fitting.or(overloads.last())?,
            caller: caller.cloned(),
            gateways: Shared::clone(&files.gateways),
        })
    }

    /// Finds the public function or method of `file` that has the name in `pointer` and this number of parameters.
    ///
    /// The caller need not be linked. In that case, the function cannot call its closures.
    pub(crate) fn in_file(
        call: &NativeCallContext,
        file: Arc<File>,
        pointer: &'a FnPtr,
        parameters: usize,
    ) -> Option<Self> {
        let linker = NativeContext::linker_in(call.tag()?)?;
        let files = lock(&linker.files);
        let caller = file_number(call.global_runtime_state()).and_then(|number| files.get(number));

        Some(Self {
            pointer,
            number: file.public_function(pointer, parameters)?,
            file,
            caller: caller.cloned(),
            gateways: Shared::clone(&files.gateways),
        })
    }

    /// The file that has the function.
    pub fn file(&self) -> &File {
        &self.file
    }

    /// Returns whether the built-in function has been called by the file that has this function.
    pub fn is_in_calling_file(&self) -> bool {
        self.caller
            .as_ref()
            .is_some_and(|caller| Arc::ptr_eq(caller, &self.file))
    }

    /// The [number](crate::language::Translation::original_function) of the function that it was translated from.
    pub fn original_function(&self) -> Option<usize> {
        // The overloads with fewer parameters only call the last one.
        let number = self.file.overloads.get(self.pointer.fn_name())?.last()?;
        self.file.translation()?.original_function(self.file.function(*number))
    }

    /// Its parameters, without captured variables and curried arguments.
    pub fn parameters(&self) -> &[ImmutableString] {
        let all = &self.file.function(self.number).params;
        all.get(self.pointer.curry().len()..).unwrap_or_default()
    }

    /// The number of parameters of its longest overload, up to the first one that has a default.
    pub fn required_parameters(&self) -> usize {
        let overloads = self.file.overloads.get(self.pointer.fn_name());
        let longest = self
            .file
            .function(*overloads.and_then(|all| all.last()).unwrap_or(&self.number));
        let count = self.file.names.required_parameters.get(&longest.name).copied();
        count
            .unwrap_or(longest.params.len())
            .saturating_sub(self.pointer.curry().len())
    }

    /// Calls the function. Missing arguments are `()`, surplus ones are dropped.
    ///
    /// # Errors
    /// Any error that the function throws.
    pub fn call(
        self,
        call: &NativeCallContext,
        this: Option<&mut Dynamic>,
        arguments: impl Iterator<Item = Dynamic>,
    ) -> EngineResult<Dynamic> {
        let Self {
            pointer,
            file,
            number,
            caller,
            gateways,
        } = self;

        let function = file.function(number);
        let padded = pointer.curry().iter().cloned().chain(arguments);
        let padded = padded.chain(std::iter::repeat(Dynamic::UNIT));
        let mut values: Vec<Dynamic> = padded.take(function.params.len()).collect();

        let run = || {
            // The function runs one level below the built-in function; `run` adds two levels.
            let frame = file.frame(gateways, call.call_level().saturating_sub(1));
            let frame = frame.ok_or(NOT_RUN)?;
            file.run(call.engine(), frame, &mut Scope::new(), function, this, &mut values)
        };
        let result = match caller {
            Some(caller) => caller.with_block_imports(caller.block_imports(call.global_runtime_state()), run),
            None => run(),
        };
        result.map_err(|mut error| {
            error.set_position(call.call_position());
            error
        })
    }
}

/// For `Engine::on_missing_function`: calls a gateway that the run does not know yet, because a built-in function
/// loaded its module within the current expression. Returns `None` for all other functions.
///
/// # Errors
/// Any error that the function throws.
pub fn call_new_gateway(
    name: &str,
    arguments: &mut [&mut Dynamic],
    is_method: bool,
    context: &mut EvalContext,
) -> EngineResult<Option<Dynamic>> {
    // Return early, because a language may pass all its method calls through this hook.
    if !is_gateway_name(name) {
        return Ok(None);
    }
    let Some(linker) = NativeContext::linker_in(context.tag()) else {
        return Ok(None);
    };

    // The receiver of a method is passed as the first argument, but is not a parameter.
    let count = if is_method {
        arguments.len().saturating_sub(1)
    } else {
        arguments.len()
    };
    let has_gateway = lock(&linker.files).owner(name).is_some_and(|(file, overloads)| {
        overloads
            .iter()
            .any(|number| file.function(*number).params.len() == count)
    });
    if !has_gateway || file_number(context.global_runtime_state()).is_none() {
        return Ok(None);
    }

    linker.refresh(context.global_runtime_state_mut());

    // The caller's cache may remember that the function is missing.
    let mut caches = Caches::new();
    let mut scope = Scope::new();
    let engine = context.engine();
    let global = context.global_runtime_state_mut();
    let mut context = EvalContext::new(engine, global, &mut caches, &mut scope, None);
    context.call_fn_raw(name, is_method, is_method, arguments).map(Some)
}
