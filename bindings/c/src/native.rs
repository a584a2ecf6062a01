//! C functions that scripts call.

use std::collections::BTreeMap;
use std::ffi::{CString, c_char, c_void};
use std::ptr::null;
use std::sync::{Mutex, PoisonError};

use agencysh_rs::unstable::kinds;
use agencysh_rs::unstable::{ErrorName, NativeContext, NativeError, NativeResult, RunControl, to_json};
use agencysh_rs::{HostError, from_json};
use rhai::{Dynamic, Engine, FuncRegistration, Module, NativeCallContext, Position, RhaiFunc};
use serde_json::Value;

use crate::boundary::{catch_panic, invalid};
use crate::callback::{HostId, UserPointer};
use crate::text::{json, lossy, to_c};

/// Maximum arity of a registered function.
const MAX_ARGUMENTS: usize = 16;

/// A function that scripts call. It sets its result with agencysh_native_return() or agencysh_native_fail(); the last
/// call counts, and without one the result is (). No C++ exception and no longjmp may leave it.
pub type NativeFunction = Option<unsafe extern "C" fn(call: *mut NativeCall, user: *mut c_void)>;

/// A call of an agencysh_native_function. It belongs to agencysh and is valid until the function returns.
pub struct NativeCall {
    name: String,
    arguments: CString,
    control: RunControl,
    result: Mutex<NativeResult<Value>>,
}

/// A registered function.
#[derive(Debug, Clone)]
pub(crate) struct Native {
    namespace: String,
    name: String,
    arity: usize,
    function: unsafe extern "C" fn(*mut NativeCall, *mut c_void),
    user: UserPointer,
}

impl Native {
    /// # Errors
    /// Too many arguments, or a name that is not an identifier.
    pub(crate) fn new(
        namespace: &str,
        name: &str,
        arity: usize,
        function: unsafe extern "C" fn(*mut NativeCall, *mut c_void),
        user: UserPointer,
    ) -> Result<Self, HostError> {
        if arity > MAX_ARGUMENTS {
            return Err(invalid(format!("arity is {arity}, the maximum is {MAX_ARGUMENTS}")));
        }

        check_identifier("namespace", namespace)?;
        check_identifier("name", name)?;

        Ok(Self {
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            arity,
            function,
            user,
        })
    }

    /// Returns whether both have the same name and number of arguments.
    pub(crate) fn has_same_signature(&self, other: &Self) -> bool {
        self.namespace == other.namespace && self.name == other.name && self.arity == other.arity
    }

    /// Modules with these functions, by namespace.
    pub(crate) fn modules(natives: &[Self], host: HostId) -> BTreeMap<String, Module> {
        let mut modules = BTreeMap::<String, Module>::new();
        for native in natives {
            let module = modules.entry(native.namespace.clone()).or_default();
            native.clone().register(module, host);
        }
        modules
    }

    fn full_name(&self) -> String {
        format!("{}::{}", self.namespace, self.name)
    }

    fn register(self, module: &mut Module, host: HostId) {
        let registration = FuncRegistration::new(self.name.as_str());
        let types = vec![std::any::TypeId::of::<Dynamic>(); self.arity];
        let call = move |context: Option<NativeCallContext>, arguments: &mut [&mut Dynamic]| {
            let position = context
                .as_ref()
                .map_or(Position::NONE, |context| context.call_position());
            self.call(context.as_ref(), arguments, host)
                .map_err(|error| error.with_context("func", self.full_name()).into_engine_error(position))
        };

        registration.set_into_module_raw(
            module,
            types,
            RhaiFunc::Pure {
                func: rhai::Shared::new(call),
                has_context: true,
                is_pure: true,
                const_compat: false,
                // The function may have side effects, so Rhai's optimizer must not evaluate it.
                is_volatile: true,
            },
        );
    }

    fn call(
        &self,
        context: Option<&NativeCallContext>,
        arguments: &[&mut Dynamic],
        host: HostId,
    ) -> NativeResult<Dynamic> {
        let control = match context {
            Some(context) => NativeContext::of(context)?.control.clone(),
            None => RunControl::default(),
        };
        let arguments = arguments_to_json(arguments)?;
        let call = NativeCall {
            name: self.full_name(),
            arguments: to_c(&arguments.to_string()),
            control,
            result: Mutex::new(Ok(Value::Null)),
        };

        host.run_callback(|| {
            // SAFETY: the program registered the function for these arguments, the call is valid until it returns, and
            // only the value behind the lock is changed through the pointer
            unsafe { (self.function)((&raw const call).cast_mut(), self.user.pointer()) }
        });

        call.result
            .into_inner()
            .unwrap_or_else(PoisonError::into_inner)
            .map(from_json)
    }
}

fn arguments_to_json(arguments: &[&mut Dynamic]) -> NativeResult<Value> {
    let mut values = Vec::new();
    for (index, argument) in arguments.iter().enumerate() {
        let value = to_json(argument)
            .map_err(|error| NativeError::wrong_type(format!("argument {}: {}", index + 1, error.message())))?;
        values.push(value);
    }
    Ok(Value::Array(values))
}

fn check_identifier(argument: &str, text: &str) -> Result<(), HostError> {
    if !is_identifier(text) {
        return Err(invalid(format!("{argument} '{text}' is not an identifier")));
    }
    Ok(())
}

/// Returns whether scripts can use this as a namespace and as the name of a function.
fn is_identifier(text: &str) -> bool {
    let has_valid_characters = text
        .chars()
        .all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
    // Only Rhai's parser knows which words are reserved.
    has_valid_characters && Engine::new_raw().compile(format!("{text}::{text}()")).is_ok()
}

impl NativeCall {
    fn set_result(&self, result: NativeResult<Value>) {
        *self.result.lock().unwrap_or_else(PoisonError::into_inner) = result;
    }
}

/// Returns the arguments as a JSON array, valid as long as the call.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_native_arguments(call: *const NativeCall) -> *const c_char {
    // SAFETY: the caller passes NULL or a call that has not ended
    unsafe { call.as_ref() }.map_or(null(), |call| call.arguments.as_ptr())
}

/// Returns true when the run is interrupted or its deadline has passed. A function that takes long should check this
/// regularly and return; the run cannot end before.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_native_should_stop(call: *const NativeCall) -> bool {
    // SAFETY: the caller passes NULL or a call that has not ended
    let call = unsafe { call.as_ref() };
    catch_panic(true, || call.is_none_or(|call| call.control.check().is_err()))
}

/// Sets the result to this JSON value; NULL stands for (). The string is copied.
///
/// Returns false if it is not JSON; the script then gets the error "argument.invalid".
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_native_return(call: *mut NativeCall, value_json: *const c_char) -> bool {
    // SAFETY: the caller passes NULL or a call that has not ended
    let Some(call) = (unsafe { call.as_ref() }) else {
        return false;
    };

    catch_panic(false, || {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        match unsafe { json(value_json, "the result") } {
            Ok(value) => {
                call.set_result(Ok(value.unwrap_or_default()));
                true
            }
            Err(error) => {
                call.set_result(Err(NativeError::bad_parameter(format!("{}: {error}", call.name))));
                false
            }
        }
    })
}

/// Sets the result to an error, which the script can catch: a map with this `kind`, a dotted name such as
/// "bank.no_account", and this `message`. NULL stands for "native.failed" and an empty message. The strings are copied.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn agencysh_native_fail(call: *mut NativeCall, kind: *const c_char, message: *const c_char) {
    // SAFETY: the caller passes NULL or a call that has not ended
    let Some(call) = (unsafe { call.as_ref() }) else { return };
    catch_panic((), || {
        // SAFETY: the caller passes NULL or a string that is valid during the call
        let kind = unsafe { lossy(kind) }.unwrap_or_else(|| kinds::NATIVE_FAILED.to_owned());
        // SAFETY: as above
        let message = unsafe { lossy(message) }.unwrap_or_default();
        call.set_result(Err(NativeError::without_number(kind, ErrorName::Error, message)));
    });
}
