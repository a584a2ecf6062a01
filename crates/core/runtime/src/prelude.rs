//! Names that most files of built-in functions use.

pub use agencysh_macros::natives;
pub use rhai::{Array, Blob, Dynamic, FLOAT, FnPtr, INT, ImmutableString, Map};

pub use crate::argument::{integer_in_range, wrong_type};
pub use crate::convert::{from_json, headers_map, map_of, to_json};
pub use crate::dispatch::Ordered;
pub use crate::{
    CallOptions, EngineResult, ErrorCode, ErrorName, FinalSymlink, NativeError, Permission, PermittedPath, bail,
    ensure, lock, with_causes,
};

/// Short name for the parameters of built-in functions.
pub type Run = crate::NativeContext;

/// The call of a built-in function by a script.
pub type Call<'a> = rhai::NativeCallContext<'a>;

/// Result of a built-in function.
pub type Result<T, E = NativeError> = std::result::Result<T, E>;
