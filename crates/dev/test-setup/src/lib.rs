//! Gives a test program the same conditions, whichever shell has started it.
//!
//! The library, its dependencies and the programs that tests start all depend on state that a process inherits:
//! variables, ignored signals and the standard input. This crate resets that state once, before `main`, so that no test
//! has to. A test program only has to link it, with `use agencysh_test_setup as _;` or through `agencysh-test-support`.
//!
//! It also sets the [`seed`], so that each run draws the same cases.
//!
//! It depends on none of our crates, so that the unit tests of the lowest ones can use it without a rebuild after each
//! edit above them.

#![allow(clippy::disallowed_methods, reason = "a test program owns its process")]

use std::env;
use std::ffi::OsString;
use std::fs::File;
use std::ops::Range;
use std::sync::LazyLock;

use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};

/// Chooses another seed. `agencysh_control::random_seed` reads it too, also in the programs that tests start.
const SEED_VARIABLE: &str = "AGENCYSH_TEST_SEED";

/// The seed of an ordinary run.
pub const DEFAULT_SEED: u64 = 1;

/// Chooses how many seeds the tests that call [`seeds`] try.
const RUNS_VARIABLE: &str = "AGENCYSH_TEST_RUNS";

/// The variables that would change the results of tests, apart from `AGENCYSH_…` and the proxies.
const OTHER_SETTINGS: &[&str] = &[
    "ARANGODB_SERVER_DIR",
    "CLICOLOR_FORCE",
    "COLUMNS",
    "ICU_DATA",
    "INSTANCEINFO",
    "LINES",
    "NO_COLOR",
    "PAGER",
    "SSL_CERT_DIR",
    "SSL_CERT_FILE",
    "TZ_DATA",
];

/// The variables that have been removed, for a test that needs the user's proxy to download a package.
pub static REMOVED_VARIABLES: LazyLock<Vec<(OsString, OsString)>> = LazyLock::new(|| {
    env::vars_os()
        .filter(|(name, _)| is_setting(&name.to_string_lossy()))
        .collect()
});

/// The seed of property tests, and of all simulations that do not name their own.
pub fn seed() -> u64 {
    number_in(SEED_VARIABLE).unwrap_or(DEFAULT_SEED)
}

/// Consecutive seeds from [`seed`] on: `default_count` of them, unless `AGENCYSH_TEST_RUNS` has another number.
pub fn seeds(default_count: u64) -> Range<u64> {
    let first = seed();
    first..first + number_in(RUNS_VARIABLE).unwrap_or(default_count)
}

/// Reads a variable, unless it is missing or empty. Ends the program if it is not a number.
fn number_in(variable: &str) -> Option<u64> {
    let value = env::var_os(variable).filter(|value| !value.is_empty())?;
    let Ok(number) = value.to_string_lossy().parse::<u32>() else {
        eprintln!(
            "error: {variable} must be a whole number from 0 to {}, not {value:?}",
            u32::MAX
        );
        // A panic before `main` would abort the process.
        std::process::exit(2);
    };
    Some(number.into())
}

fn is_setting(name: &str) -> bool {
    // These variables control the tests themselves.
    if name.starts_with("AGENCYSH_TEST_") {
        return false;
    }
    name.starts_with("AGENCYSH_") || name.to_lowercase().ends_with("_proxy") || OTHER_SETTINGS.contains(&name)
}

ctor::declarative::ctor! {
    #[ctor(unsafe)]
    fn before_main() {
        // SAFETY: no other thread exists before `main`.
        unsafe { reset_variables() };
        reset_signals();

        let empty = File::open("/dev/null").expect("/dev/null can be read");
        nix::unistd::dup2_stdin(empty).expect("the standard input can be replaced");
    }
}

/// # Safety
/// The process must have only one thread.
unsafe fn reset_variables() {
    // SAFETY: the caller guarantees that no other thread reads the environment.
    unsafe {
        for (name, _) in REMOVED_VARIABLES.iter() {
            env::remove_var(name);
        }
        // By default, this is the directory of an installed ArangoDB.
        env::set_var("ARANGODB_CONFIG_PATH", "/dev/null");
        env::set_var("AGENCYSH_NO_CACHE", "1");

        env::set_var(SEED_VARIABLE, seed().to_string());
        env::set_var("PROPTEST_RNG_SEED", seed().to_string());
        // The seed repeats a failure, so no file in the checkout has to.
        env::set_var("PROPTEST_DISABLE_FAILURE_PERSISTENCE", "1");
    }
}

/// Gives the programs that tests start the default action for each signal.
///
/// `nohup` ignores SIGHUP, and a shell ignores SIGINT and SIGQUIT for a background job. Children inherit that, but they
/// do not inherit a handler. So a handler that does nothing takes its place, and this process still outlives a hang-up.
fn reset_signals() {
    extern "C" fn do_nothing(_: std::ffi::c_int) {}
    let default = SigAction::new(SigHandler::SigDfl, SaFlags::empty(), SigSet::empty());
    let handler = SigAction::new(SigHandler::Handler(do_nothing), SaFlags::SA_RESTART, SigSet::empty());

    for signal in Signal::iterator() {
        // SAFETY: an empty function is safe in a signal handler, and the previous action is never called.
        unsafe {
            // This fails only for SIGKILL and SIGSTOP, which cannot be ignored either.
            let Ok(previous) = sigaction(signal, &default) else {
                continue;
            };
            let was_ignored = matches!(previous.handler(), SigHandler::SigIgn);
            let action = if was_ignored { &handler } else { &previous };
            sigaction(signal, action).expect("the action has just been changed");
        }
    }
    SigSet::empty().thread_set_mask().expect("signals can be unblocked");
}

#[cfg(test)]
mod tests;
