//! The five optional parts. Each has a module here with all that connects it: its commands, and its side of `Host` and
//! of the public API. The layers above call these modules, and never a part's crates. Those below get values from here.
//!
//! This file has the switches: which feature adds what to the [`CONTRIBUTIONS`], which `constructors` pass to the host.
//! Code of the program needs no switches, because the feature `cli` includes every part. `commands` lists what the
//! parts add to it, and `doc` has the reference of them all.
//!
//! A part consists of:
//!
//! * crates in `crates/NAME/`, each with a link `LICENSE`. One that offers functions to scripts has a static `LIBRARY`,
//!   and a link to the `clippy.toml` of `runtime`. For Rhai modules, it has `rhai_modules!` and a `build.rs`;
//! * those crates and a feature in the root's `Cargo.toml`, and the description of the feature in `src/lib.rs`;
//! * a module here, with its library and its `MissingLibrary` in this file, and its commands in `commands.rs`;
//! * its name and namespaces in `xtask/src/layout.rs`, and its feature in `COMBINATIONS` in `features.rs` there;
//! * tests in `tests/cli/parts`, and its library in the `CATALOGUE` of `test-support` if the tests of crates need it.

#[cfg(feature = "cli")]
pub(crate) mod commands;
pub(crate) mod constructors;
#[cfg(feature = "cli")]
pub(crate) mod doc;
#[cfg(feature = "lint")]
pub(crate) mod editor;
#[cfg(feature = "emulator")]
pub(crate) mod emulation;
#[cfg(feature = "javascript")]
pub(crate) mod javascript;
#[cfg(feature = "cli")]
#[expect(clippy::disallowed_methods, reason = "a program opens what its user names")]
pub(crate) mod operator;
#[cfg(feature = "testing")]
pub(crate) mod testing;

use std::sync::Arc;

use agencysh_runtime::library::Catalogue;
use agencysh_runtime::script::interpreter::Interpreter;

use crate::host::HostBuilder;
use crate::host::contributions::Contributions;

/// Everything that scripts can call or import.
pub static CATALOGUE: Catalogue = Catalogue::new(
    &[
        &agencysh_natives::LIBRARY,
        &agencysh_stdlib::LIBRARY,
        #[cfg(feature = "cli")]
        &crate::console::keys::LIBRARY,
        #[cfg(feature = "cli")]
        &crate::console::display::LIBRARY,
        #[cfg(feature = "cli")]
        &javascript::prompt::LIBRARY,
        #[cfg(feature = "doctor")]
        &agencysh_doctor_library::LIBRARY,
        #[cfg(feature = "testing")]
        &agencysh_js::LIBRARY,
    ],
    &[
        #[cfg(not(feature = "doctor"))]
        agencysh_runtime::library::MissingLibrary {
            feature: "doctor",
            namespaces: &["doctor"],
            directories: &[],
        },
        #[cfg(not(feature = "testing"))]
        agencysh_runtime::library::MissingLibrary {
            feature: "javascript",
            namespaces: &["js"],
            directories: &["arangosh"],
        },
    ],
);

/// What the parts give to every host.
pub(crate) static CONTRIBUTIONS: Contributions = Contributions {
    catalogue: &CATALOGUE,
    adviser: cfg_select! {
        feature = "lint" => Some(agencysh_lint::advise),
        _ => None,
    },
    checker: cfg_select! {
        feature = "lint" => &editor::checks::Lint,
        _ => &(),
    },
    emulator: cfg_select! {
        feature = "emulator" => Some(emulation::EMULATOR),
        _ => None,
    },
    connect,
};

/// Gives a new host the translator, and lets its scripts start the test runner.
#[cfg_attr(not(feature = "testing"), expect(unused_variables))]
fn connect(builder: &HostBuilder, interpreter: &Arc<Interpreter>) {
    #[cfg(feature = "javascript")]
    agencysh_js::loader::set_translator(&interpreter.context, javascript::translator::translate);
    #[cfg(feature = "testing")]
    testing::services::register(builder, interpreter);
}
