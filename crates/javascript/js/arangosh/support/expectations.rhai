//! The state behind the handles of `arangosh/expectation`.
//!
//! Each word in a chain such as `expect(x).to.not.equal(1)` returns an expectation, called a *link*. Its `_state` has
//! the `subject` under test, the user's `message`, and the flags that earlier words have set.
//!
//! ```rhai
//! import "<stdlib>/arangosh/support/expectations" as expectations;
//! let negated = expectations::copy_with(expectations::about(1, ()), #{ is_negated: true });
//! expectations::verify(negated, false, "be even", []);
//! ```

/// Returns an expectation without flags.
///
/// `expectations::about(subject: any, message: any) -> expectation`
fn about(subject, message) { handle_of(js::object(#{ subject: subject, message: message })) }

/// Returns a copy of an expectation with another `subject`, or with more flags.
///
/// `expectations::copy_with(expectation: expectation, changes: map) -> expectation`
///
/// It is never the same object: Rhai writes the links of a chain back, which would make the object contain itself.
fn copy_with(expectation, changes) { handle_of(js::assign(js::object(), expectation._state, changes)) }

/// Throws unless a claim about the subject holds (or, after `not`, does not hold). Returns the next link of the chain.
///
/// `expectations::verify(expectation: expectation, holds: boolean, claim: string, operands: array) -> expectation`
///
/// Values are formatted only for the error.
/// Errors: an `AssertionError` of the kind `assert.expect`.
fn verify(expectation, holds, claim, operands) {
    let state = expectation._state;
    let is_negated = state.is_negated == true;
    let passes = holds != is_negated;
    if passes {
        return handle_of(state);
    }

    let text = js::expectation_text(state.subject, `${if is_negated { "not to" } else { "to" }} ${claim}`, operands);
    if js::truthy(state.message) {
        text = `${js::text(state.message)}: ${text}`;
    }
    throw js::assign(js::error(text), #{ kind: "assert.expect", name: "AssertionError" });
}

private fn handle_of(state) { js::assign(js::create(js::require("arangosh/expectation")), #{ _state: state }) }
