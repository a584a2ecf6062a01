//! The command line of agencysh.

use std::process::ExitCode;

fn main() -> ExitCode {
    agencysh::run_command_line(std::env::args_os()).into()
}
