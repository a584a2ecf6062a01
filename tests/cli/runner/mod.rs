//! The test runner, `agencysh test`.

mod aborted_tests;
mod deployments;
mod evidence;
mod failed_tests;
mod failures;
mod options;
mod outcomes;
mod reports;
