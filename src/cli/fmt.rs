//! `fmt`: the formatter.

use std::io::{self, IsTerminal, stdin};
use std::path::{Path, PathBuf};

use agencysh_runtime::script::read_script_bytes;
use clap::Args;
use similar::TextDiff;

use super::script_files::scripts_below;
use super::{ExitCode, GlobalOptions, output};
use crate::natives::{escape_within_lines, with_causes};

const STDIN: &str = "-";

const NO_INPUT: &str = "no script on stdin; name files or folders, such as `.` for the working directory";

#[derive(Debug, Args)]
pub(super) struct FmtArgs {
    /// Write nothing; the exit code is 1 if a file is not formatted
    #[arg(long)]
    check: bool,
    /// Like --check, and print the changes as a unified diff
    #[arg(long)]
    diff: bool,
    /// Scripts, and folders with scripts
    files: Vec<PathBuf>,
}

pub(super) fn run(options: &GlobalOptions, args: &FmtArgs) -> ExitCode {
    if args.files.is_empty() && stdin().is_terminal() {
        return options.fail(NO_INPUT, ExitCode::USAGE);
    }

    let mut code = ExitCode::OK;
    let mut files = Vec::new();
    let stdin_only = [PathBuf::from(STDIN)];
    for path in if args.files.is_empty() {
        &stdin_only
    } else {
        args.files.as_slice()
    } {
        match scripts_below(path) {
            _ if path == Path::new(STDIN) => files.push(path.clone()),
            Ok(found) => files.extend(found),
            Err(error) => {
                let message = format!("cannot read '{}': {error}", path.display());
                code = options.fail(&message, ExitCode::FAILED);
            }
        }
    }

    for file in &files {
        if let Err(problem) = format_file(options, args, file) {
            code = options.fail(&problem, ExitCode::FAILED);
        }
    }
    code
}

/// Formats or checks a file, or stdin for `-`.
fn format_file(options: &GlobalOptions, args: &FmtArgs, file: &Path) -> Result<(), String> {
    let is_stdin = file == Path::new(STDIN);
    let is_check = args.check || args.diff;
    let name = if is_stdin {
        "<stdin>".into()
    } else {
        file.to_string_lossy()
    };

    let text = if is_stdin {
        io::read_to_string(stdin())
    } else {
        let bytes = read_script_bytes(file).map_err(|error| with_causes(&error))?;
        String::from_utf8(bytes).map_err(io::Error::other)
    };
    let text = text.map_err(|error| format!("cannot read '{name}': {error}"))?;
    // in CI, `fmt --check` without files would pass forever
    if is_check && args.files.is_empty() && text.is_empty() {
        return Err(NO_INPUT.to_owned());
    }

    let formatted = agencysh_syntax::format(&text).map_err(|error| format!("{name}: {error}"))?;
    if is_stdin && !is_check {
        output::write(&formatted);
        return Ok(());
    }
    if formatted == text {
        return Ok(());
    }
    if !is_check {
        let written = std::fs::write(file, &formatted);
        return written.map_err(|error| format!("cannot write '{name}': {error}"));
    }

    if args.diff {
        print_diff(&name, &text, &formatted, options.colors_stdout());
    }
    Err(format!("'{name}' is not formatted"))
}

/// Prints a unified diff, which `patch -p0` applies.
fn print_diff(name: &str, old: &str, new: &str, is_colored: bool) {
    let diff = TextDiff::from_lines(old, new)
        .unified_diff()
        .header(name, name)
        .to_string();
    if !is_colored {
        output::write_data(&diff);
        return;
    }

    for line in escape_within_lines(&diff).lines() {
        let color = match line.chars().next() {
            Some('-') => 31,
            Some('+') => 32,
            Some('@') => 36,
            _ => 0,
        };
        output::write(&format!("\x1b[{color}m{line}\x1b[0m\n"));
    }
}
