//! The functions that are named after HTTP methods. Each is `arango::request` with its method.

use agencysh_runtime::prelude::*;

use super::requests::natives::request;
use crate::system::fs;

#[natives("arango")]
pub mod natives {
    /// Sends a GET request to the current server, and returns the body of a successful response.
    ///
    /// `arango::get(path: string, options?: map) -> any`
    ///
    /// This is `arango::request` with that method.
    /// Options of `request`.
    /// Errors: as for `arango::request`.
    /// arangosh equivalent: `arango.GET`.
    ///
    /// ```rhai
    /// assert::equal(arango::get("/_api/version").server, "arango");
    /// assert::equal(arango::get("/_api/collection/orders", #{ unless: [1203] }), ());
    /// ```
    fn get(run: &Run, path: &str, options: CallOptions) -> Result<Dynamic> {
        request(run, "GET", path, None, options)
    }

    /// Sends a DELETE request to the current server, and returns the body of a successful response.
    ///
    /// `arango::delete(path: string, body?: any, options?: map) -> any`
    ///
    /// This is `arango::request` with that method.
    /// Options of `request`.
    /// Errors: as for `arango::request`.
    /// arangosh equivalent: `arango.DELETE`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::delete("/_api/collection/orders").code, 200);
    /// ```
    fn delete(run: &Run, path: &str, body: Option<Dynamic>, options: CallOptions) -> Result<Dynamic> {
        request(run, "DELETE", path, body, options)
    }

    /// Sends a POST request to the current server, and returns the body of a successful response.
    ///
    /// `arango::post(path: string, body: any, options?: map) -> any`
    ///
    /// This is `arango::request` with that method.
    /// Options of `request`.
    /// Errors: as for `arango::request`.
    /// arangosh equivalent: `arango.POST`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::post("/_api/document/orders", #{ _key: "17", coins: 3 })._id, "orders/17");
    /// ```
    fn post(run: &Run, path: &str, body: Dynamic, options: CallOptions) -> Result<Dynamic> {
        request(run, "POST", path, Some(body), options)
    }

    /// Sends a PUT request to the current server, and returns the body of a successful response.
    ///
    /// `arango::put(path: string, body: any, options?: map) -> any`
    ///
    /// This is `arango::request` with that method.
    /// Options of `request`.
    /// Errors: as for `arango::request`.
    /// arangosh equivalent: `arango.PUT`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// assert::equal(arango::put("/_api/collection/orders/properties", #{ waitForSync: true }).waitForSync, true);
    /// ```
    fn put(run: &Run, path: &str, body: Dynamic, options: CallOptions) -> Result<Dynamic> {
        request(run, "PUT", path, Some(body), options)
    }

    /// Sends a PATCH request to the current server, and returns the body of a successful response.
    ///
    /// `arango::patch(path: string, body: any, options?: map) -> any`
    ///
    /// This is `arango::request` with that method.
    /// Options of `request`.
    /// Errors: as for `arango::request`.
    /// arangosh equivalent: `arango.PATCH`.
    ///
    /// ```rhai
    /// arango::post("/_api/collection", #{ name: "orders" });
    /// let order = arango::post("/_api/document/orders", #{ _key: "17", coins: 3 });
    /// arango::patch("/_api/document/orders/17", #{ paid: true }, #{ headers: #{ "if-match": order._rev } });
    /// assert::equal(arango::get("/_api/document/orders/17").paid, true);
    /// ```
    fn patch(run: &Run, path: &str, body: Dynamic, options: CallOptions) -> Result<Dynamic> {
        request(run, "PATCH", path, Some(body), options)
    }

    /// Sends an OPTIONS request to the current server, and returns the body of a successful response.
    ///
    /// `arango::options(path: string, body?: any, options?: map) -> any`
    ///
    /// This is `arango::request` with that method.
    /// Options of `request`.
    /// Errors: as for `arango::request`.
    /// arangosh equivalent: `arango.OPTIONS`.
    ///
    /// ```rhai
    /// assert::equal(arango::options("/_api/version"), ());
    /// ```
    fn options(run: &Run, path: &str, body: Option<Dynamic>, options: CallOptions) -> Result<Dynamic> {
        request(run, "OPTIONS", path, body, options)
    }

    /// Sends a POST request with the content of a file, and returns the body of a successful response.
    ///
    /// `arango::send_file(path: string, file: string, options?: map) -> any`
    ///
    /// No content type is sent unless the option `headers` has one.
    /// Options of `request`.
    /// Errors: those of `fs::read_blob` and `arango::request`, including `permission.files` (error number 11).
    /// arangosh equivalent: `arango.SEND_FILE`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/collection.json";
    /// fs::write(path, `{"name": "orders"}`);
    /// assert::equal(arango::send_file("/_api/collection", path).name, "orders");
    /// ```
    fn send_file(run: &Run, path: &str, file: &str, options: CallOptions) -> Result<Dynamic> {
        run.control.check()?;
        let body = Dynamic::from_blob(fs::read_blob(run, file)?);
        post(run, path, body, options)
    }
}
