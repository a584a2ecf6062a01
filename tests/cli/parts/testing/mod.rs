//! The test runner, `agencysh test`, and `init`.

mod aborted_tests;
mod conventions;
mod crashes;
mod deployments;
mod evidence;
mod failed_tests;
mod failures;
mod init;
mod options;
mod outcomes;
mod races;
mod reports;
mod search;
