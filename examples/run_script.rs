//! Runs a script with arguments on an agency in this process; reports its errors.
//!
//! ```sh
//! cargo run --example run_script -- examples/scripts/shards.rhai shop 3
//! ```

#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a program prints")]

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use agencysh::{Host, HostError, LaunchOptions, Permissions, Script};

/// The exit code of timeout(1).
const EXIT_DEADLINE: u8 = 124;

fn main() -> ExitCode {
    let mut arguments = std::env::args().skip(1);
    let script = arguments
        .next()
        .unwrap_or_else(|| "examples/scripts/shards.rhai".to_owned());
    let arguments: Vec<String> = arguments.collect();

    match run(Path::new(&script), &arguments, |text| print!("{text}")) {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("{}", error.report());
            ExitCode::from(if error.is_deadline() { EXIT_DEADLINE } else { 1 })
        }
    }
}

/// Runs the script; returns the code that it passed to `exit`, or 0.
fn run(script: &Path, arguments: &[String], output: impl Fn(&str) + Send + Sync + 'static) -> Result<u8, HostError> {
    let host = Host::builder()
        .target(LaunchOptions::embedded(1, 0, 0))
        .permissions(Permissions::none())
        .deadline(Duration::from_secs(60))
        .output(output)
        .build()?;

    match host.run(Script::file(script).arguments(arguments)) {
        Ok(_) => Ok(0),
        Err(error) => match error.exit_code() {
            Some(code) => Ok(u8::try_from(code).unwrap_or(u8::MAX)),
            None => Err(error),
        },
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;

    fn shards(arguments: &[&str]) -> (Result<u8, HostError>, String) {
        let printed = Arc::new(Mutex::new(String::new()));
        let sink = Arc::clone(&printed);
        let arguments: Vec<String> = arguments.iter().map(ToString::to_string).collect();
        let result = run(Path::new("examples/scripts/shards.rhai"), &arguments, move |text| {
            sink.lock().unwrap().push_str(text);
        });
        let printed = printed.lock().unwrap().clone();
        (result, printed)
    }

    #[test]
    fn a_script_gets_its_arguments_and_prints() {
        let (result, printed) = shards(&["shop", "3"]);
        assert_eq!(result.unwrap(), 0);
        assert_eq!(printed, "shop has 3 shards\n");
    }

    #[test]
    fn a_script_decides_about_the_exit_code() {
        let (result, printed) = shards(&[]);
        assert_eq!((result.unwrap(), printed.as_str()), (2, "usage: shards NAME NUMBER\n"));
    }

    #[test]
    fn a_report_has_the_location_of_the_error() {
        let error = shards(&["shop", "many"]).0.unwrap_err();
        assert_eq!(error.line(), Some(9));
        assert!(
            error.report().contains("examples/scripts/shards.rhai:9"),
            "{}",
            error.report()
        );
    }
}
