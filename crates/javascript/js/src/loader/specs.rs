//! The functions that only a spec for mocha has.

/// The global functions that `arangosh/mocha` defines when it is loaded.
pub const GLOBALS: [&str; 8] = [
    "after",
    "afterEach",
    "before",
    "beforeEach",
    "describe",
    "it",
    "xdescribe",
    "xit",
];

/// The remedy if another file uses one of the [`GLOBALS`].
pub const ADVICE: &str = "only a spec has the functions of mocha; name the file NAME-spec.js or NAME.spec.js";
