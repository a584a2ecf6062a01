//! The agency manager and `db`: embeds the Rhai modules in this directory, which README.md describes.

pub mod kinds;

use agencysh_runtime::library::{Library, rhai_modules};

/// The modules, and the names under which scripts use them without an import.
pub static LIBRARY: Library = Library {
    modules: rhai_modules!("."),
    internal: &["agency/support", "db/support"],
    prelude: &[
        ("agents", "agency/agents"),
        ("db", "db"),
        ("jobs", "agency/jobs"),
        ("logs", "agency/logs"),
        ("nemesis", "agency/nemesis"),
        ("recovery", "agency/recovery"),
        ("servers", "agency/servers"),
        ("state", "agency/state"),
    ],
    ..Library::EMPTY
};
