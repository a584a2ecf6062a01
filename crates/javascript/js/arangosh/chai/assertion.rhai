//! `chai.Assertion`, by which a test adds words to the chains of `expect`.
//!
//! ```rhai
//! import "arangosh/chai" as chai;
//! import "arangosh/chai/assertion" as assertion;
//! assertion::addProperty("does", || this);
//! chai::expect([1]).does.not.include(2);
//! ```

import "<stdlib>/arangosh/support/expectations" as expectations;

/// Adds a word. `getter` is called with the expectation as `this`. If it returns a value, the chain continues with it.
///
/// `assertion::addProperty(name: string, getter: function) -> ()`
fn addProperty(name, getter) {
    let get = || {
        let expectation = expectations::copy_with(this, #{});
        js::call_on(expectation, getter) ?? expectation
    };
    js::define_property(js::require("arangosh/expectation"), name, #{ get: get });
}
