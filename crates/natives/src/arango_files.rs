//! `arango`: requests that send the content of a file.

use agencysh_runtime::prelude::*;

use super::fs;
use crate::arango::requests::natives::post;

#[natives("arango")]
pub(super) mod natives {
    /// Sends a POST request with the content of a file and returns the body of the response.
    ///
    /// `arango::send_file(path: string, file: string, headers?: map) -> any`
    ///
    /// `path` and `headers` are those of `arango::get`. No content type is sent unless `headers` has one.
    /// Errors: those of `fs::read_blob` and `arango::get`, including `permission.files` (error number 11).
    /// arangosh equivalent: `arango.SEND_FILE`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/collection.json";
    /// fs::write(path, `{"name": "orders"}`);
    /// assert::equal(arango::send_file("/_api/collection", path).name, "orders");
    /// ```
    fn send_file(run: &Run, path: &str, file: &str, headers: Option<Map>) -> Result<Dynamic> {
        run.control.check()?;
        let body = Dynamic::from_blob(fs::read_blob(run, file)?);
        post(run, path, body, headers)
    }
}
