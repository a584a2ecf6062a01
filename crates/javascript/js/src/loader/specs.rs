//! The convention for the files of mocha, which the translator, the search for tests and all runners share.

use std::path::Path;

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

/// Returns whether a file has the name of a spec, such as `shards-spec.js`, `shards-spec-cluster.js` or `a.spec.js`.
pub fn has_spec_name(file: &Path) -> bool {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let mut words = stem.split(['-', '.']).skip(1);
    words.any(|word| {
        matches!(
            word.split(|letter: char| !letter.is_alphabetic()).next(),
            Some("spec" | "specs")
        )
    })
}
