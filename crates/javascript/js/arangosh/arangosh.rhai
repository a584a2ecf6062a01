//! arangosh's module `@arangodb/arangosh`.
//!
//! ```rhai
//! import "arangosh/arangosh" as arangosh;
//! assert::equal(arangosh::checkRequestResult(#{ error: false, result: 5 }).result, 5);
//! ```

import "<stdlib>/arangosh/support/requests" as requests;

/// Returns the result of a request without its member `error`.
///
/// `arangosh::checkRequestResult(result: any) -> any`
///
/// Errors: an ArangoError if `error` is true, or if there is no result.
fn checkRequestResult(result) { requests::check_result(result) }
