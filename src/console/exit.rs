//! Exit codes.

use agencysh_control::Stop;
use agencysh_os::ErrorExit;

use crate::host::kinds;
use crate::host::{HostError, ScriptError, ScriptOutcome};

/// Exit code of the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ExitCode(pub(crate) u8);

impl ExitCode {
    pub(crate) const OK: Self = Self(0);
    /// A script or a test failed.
    pub(crate) const FAILED: Self = Self(ErrorExit::Failed as u8);
    /// The command line is invalid, or a file it names cannot be used.
    pub(crate) const USAGE: Self = Self(ErrorExit::Usage as u8);
    /// No connection, or no leader.
    pub(crate) const UNREACHABLE: Self = Self(ErrorExit::Unreachable as u8);
    /// Authentication or certificate verification failed.
    pub(crate) const UNAUTHORIZED: Self = Self(ErrorExit::Unauthorized as u8);
    /// A comparison has found differences, or a health check has found problems.
    pub(crate) const FINDINGS: Self = Self(5);
    /// A precondition of a write did not hold.
    pub(crate) const PRECONDITION_FAILED: Self = Self(6);
    /// There was no test to run.
    pub(crate) const NO_TESTS: Self = Self(7);
    /// No test has failed, but some need what the emulator does not support.
    pub(crate) const UNSUPPORTED: Self = Self(8);
    /// The deadline has passed.
    pub(crate) const DEADLINE: Self = Self(ErrorExit::Deadline as u8);
    /// Interrupted by Ctrl-C.
    pub(crate) const INTERRUPTED: Self = Self(ErrorExit::Interrupted as u8);

    /// The low byte of a number, like POSIX `exit`. Only 0 is success: 256, whose low byte is 0, fails.
    pub(crate) fn low_byte(number: i64) -> Self {
        match number.to_le_bytes()[0] {
            0 if number != 0 => Self::FAILED,
            byte => Self(byte),
        }
    }

    /// The code for a script's value: 1 for false, else 0.
    pub(crate) fn of_value(outcome: &ScriptOutcome) -> Self {
        match outcome.value.as_bool() {
            Ok(false) => Self::FAILED,
            _ => Self::OK,
        }
    }

    /// Like [`Self::of_value`], but an integer is the code.
    pub(crate) fn of_integer(outcome: &ScriptOutcome) -> Self {
        match outcome.value.as_int() {
            Ok(number) => Self::low_byte(number),
            Err(_) => Self::of_value(outcome),
        }
    }

    /// The code for a run that has failed.
    pub(crate) fn of_error(error: &HostError) -> Self {
        if let Some(code) = error.exit_code() {
            return Self::low_byte(code);
        }
        crate::host::script_error(error).map_or(Self::FAILED, Self::of_script_error)
    }

    /// The code for a user's script that has failed. It may have changed data, so it has the code for an invalid
    /// command line only if it has chosen that, by `exit` or `env::parse`.
    pub(crate) fn of_failed_script(error: &HostError) -> Self {
        match Self::of_error(error) {
            Self::USAGE if error.exit_code().is_none() && error.kind() != kinds::USAGE_ARGUMENTS => Self::FAILED,
            code => code,
        }
    }

    /// The code for a run that was ended.
    pub(crate) fn of_stop(stop: &Stop) -> Self {
        match stop {
            Stop::Interrupted => Self::INTERRUPTED,
            Stop::TooMuchOutput { .. } | Stop::TooManyOperations { .. } | Stop::TooMuchMemory { .. } => Self::FAILED,
            _ => Self::DEADLINE,
        }
    }

    fn of_script_error(error: &ScriptError) -> Self {
        if let Some(stop) = &error.stop {
            return Self::of_stop(stop);
        }
        match Self::of_kind(&error.kind) {
            Self::FAILED => Self::of_connection_error(error).unwrap_or(Self::FAILED),
            code => code,
        }
    }

    /// The code that is declared for a kind of error. Scripts can create kinds of their own.
    fn of_kind(name: &str) -> Self {
        let mut declared = kinds::TABLES.iter().copied().flatten();
        let kind = declared.find(|kind| kind.name == name);
        kind.map_or(Self::FAILED, |kind| Self(kind.exit_code as u8))
    }

    /// The code for an error that says that a server is unavailable or refuses the client; `None` for other errors.
    pub(crate) fn of_connection_error(error: &ScriptError) -> Option<Self> {
        if let code @ (Self::UNREACHABLE | Self::UNAUTHORIZED) = Self::of_kind(&error.kind) {
            return Some(code);
        }
        match error.kind.as_str() {
            // This error has the status of its cause, but the write must not look safe to retry.
            kinds::AGENCY_UNKNOWN_OUTCOME => None,
            // An `ArangoError` of JavaScript has no kind, only the status and number of the response.
            kind => match (error.code?, error.error_num?) {
                (401, _) => Some(Self::UNAUTHORIZED),
                // A server is starting, or a proxy has no server behind it. Other numbers concern one operation.
                (502..=504, 502..=504) => Some(Self::UNREACHABLE),
                (502..=504, _) if matches!(kind, kinds::ARANGO_REFUSED | kinds::ARANGO_BAD_RESPONSE) => {
                    Some(Self::UNREACHABLE)
                }
                _ => None,
            },
        }
    }
}
