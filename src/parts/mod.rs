//! The libraries of this build.

use agencysh_runtime::library::Catalogue;

#[cfg(feature = "testing")]
pub(crate) use agencysh_js::ObjectRegistry;

/// Everything that scripts can call or import.
pub static CATALOGUE: Catalogue = Catalogue::new(
    &[
        &agencysh_natives::LIBRARY,
        &agencysh_stdlib::LIBRARY,
        #[cfg(feature = "cli")]
        &crate::cli::keys::LIBRARY,
        #[cfg(feature = "cli")]
        &crate::cli::repl::LIBRARY,
        #[cfg(feature = "doctor")]
        &agencysh_doctor_library::LIBRARY,
        #[cfg(feature = "testing")]
        &agencysh_js::LIBRARY,
    ],
    &[
        #[cfg(not(feature = "doctor"))]
        agencysh_runtime::library::MissingLibrary {
            feature: "doctor",
            names: &["doctor"],
        },
        #[cfg(not(feature = "testing"))]
        agencysh_runtime::library::MissingLibrary {
            feature: "javascript",
            names: &["js", "arangosh"],
        },
    ],
);

/// The objects that a host frees at its end, of which there are none.
#[cfg(not(feature = "testing"))]
#[derive(Default)]
pub(crate) struct ObjectRegistry;

#[cfg(not(feature = "testing"))]
impl ObjectRegistry {
    pub(crate) fn register_during<T>(self, run: impl FnOnce() -> T) -> (Self, T) {
        (self, run())
    }

    pub(crate) fn merge(&mut self, _: Self) {}
}
