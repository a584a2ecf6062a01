//! Runs the test scripts in `examples/scripts` as a Cargo test program.
//!
//! ```sh
//! cargo test --example script_tests                # all
//! cargo test --example script_tests -- exclusive   # with options as of any test program
//! ```

use std::process::ExitCode;

use agencysh::Harness;
// Only the tests of agencysh itself need this.
#[cfg(test)]
use agencysh_test_setup as _;

fn main() -> ExitCode {
    Harness::new("examples/scripts").main()
}
