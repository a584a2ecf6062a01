//! Runs the test scripts in `examples/scripts` as a Cargo test program.
//!
//! ```sh
//! cargo test --example script_tests                # all
//! cargo test --example script_tests -- exclusive   # with options as of any test program
//! ```

use std::process::ExitCode;

use agencysh::Harness;

fn main() -> ExitCode {
    Harness::new("examples/scripts").main()
}
