//! `fmt`: the formatter.

use std::io::{self, IsTerminal, stdin};
use std::path::{Path, PathBuf};

use agencysh_natives::{escape_within_lines, with_causes};
use agencysh_os::atomic_file;
use agencysh_runtime::script::paths::is_javascript;
use agencysh_runtime::script::walk::LinkedFolders;
use agencysh_runtime::script::{decode_script, read_script_bytes, read_script_bytes_from};
use clap::Args;
use similar::TextDiff;

use crate::console::output::ansi;
use crate::console::script_files::files_below;
use crate::console::{ExitCode, GlobalOptions, output};

const STDIN: &str = "-";

const NO_INPUT: &str = "no script on stdin; name files or directories, such as `.` for the working directory";

#[derive(Debug, Args)]
pub(crate) struct FmtArgs {
    /// Write nothing; the exit code is 1 if a file is not formatted
    #[arg(long)]
    check: bool,
    /// Like --check, and print the changes as a unified diff
    #[arg(long)]
    diff: bool,
    /// Scripts, or directories of scripts
    files: Vec<PathBuf>,
}

/// Formats the files of the command line, or stdin if there are none. A file that fails does not stop the others.
pub(crate) fn run(options: &GlobalOptions, args: &FmtArgs) -> ExitCode {
    if args.files.is_empty() && stdin().is_terminal() {
        return options.fail(NO_INPUT, ExitCode::USAGE);
    }

    let mut code = ExitCode::OK;
    let mut files = Vec::new();
    let stdin_only = [PathBuf::from(STDIN)];
    let paths = if args.files.is_empty() {
        &stdin_only
    } else {
        args.files.as_slice()
    };
    for path in paths {
        if path == Path::new(STDIN) {
            files.push(path.clone());
            continue;
        }
        match scripts_to_format(path) {
            Ok(scripts) => files.extend(scripts),
            Err(error) => {
                let message = format!("cannot read '{}': {error}", path.display());
                code = options.fail(&message, ExitCode::FAILED);
            }
        }
    }

    for file in &files {
        if let Err(error) = format_file(options, args, file) {
            code = options.fail(&error.to_string(), ExitCode::FAILED);
        }
    }
    code
}

/// Returns the file `path`, or the scripts below that directory.
///
/// Symbolic links that the search finds are skipped with a note, because a link in an untrusted tree may point to any
/// of the user's files.
fn scripts_to_format(path: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for script in files_below(path, "rhai", LinkedFolders::Name)? {
        if script.as_path() != path && script.is_symlink() {
            output::note(&format!("note: skipped the symbolic link '{}'", script.display()));
        } else {
            files.push(script);
        }
    }
    Ok(files)
}

/// Why a file remains unformatted. Each string is the name of the file.
#[derive(Debug, thiserror::Error)]
enum FmtError {
    #[error("{}", with_causes(.0))]
    Open(crate::host::ScriptFileError),
    #[error("{NO_INPUT}")]
    NoInput,
    #[error("'{0}' is not a Rhai script (*.rhai), so it is left as it is; `agencysh port` translates JavaScript")]
    NotRhai(String),
    #[error("{0}: {1}")]
    Syntax(String, agencysh_syntax::FormatError),
    #[error("cannot write '{0}': {1}")]
    Write(String, io::Error),
    #[error("'{0}' is not formatted")]
    NotFormatted(String),
}

/// Formats or checks a file, or stdin for `-`.
fn format_file(options: &GlobalOptions, args: &FmtArgs, file: &Path) -> Result<(), FmtError> {
    let is_stdin = file == Path::new(STDIN);
    let is_check = args.check || args.diff;
    let name = if is_stdin {
        "<stdin>".into()
    } else {
        file.to_string_lossy()
    };

    let shown = Path::new(&*name);
    let bytes = if is_stdin {
        read_script_bytes_from(stdin(), shown)
    } else {
        read_script_bytes(file)
    };
    let text = bytes.and_then(|bytes| decode_script(bytes, shown));
    let text = text.map_err(FmtError::Open)?;
    // In CI, `fmt --check` without files would pass forever.
    if is_check && args.files.is_empty() && text.is_empty() {
        return Err(FmtError::NoInput);
    }

    // The user has named this file, so a link is followed.
    let target = file.canonicalize().unwrap_or_else(|_| file.to_owned());
    if !is_stdin && target.is_file() && !is_rhai(&target, &text) {
        return Err(FmtError::NotRhai(name.to_string()));
    }

    let formatted = agencysh_syntax::format(&text).map_err(|error| FmtError::Syntax(name.to_string(), error))?;
    if is_stdin && !is_check {
        output::write(&formatted);
        return Ok(());
    }
    if formatted == text {
        return Ok(());
    }
    if !is_check {
        let written = atomic_file::replace(&target, &formatted);
        return written.map_err(|error| FmtError::Write(name.to_string(), error));
    }

    if args.diff {
        print_diff(&name, &text, &formatted, options.colors_stdout());
    }
    Err(FmtError::NotFormatted(name.to_string()))
}

/// Checks the file name or the shebang line. The formatter reads only tokens, so it would accept most other languages.
fn is_rhai(file: &Path, text: &str) -> bool {
    let first_line = text.lines().next().unwrap_or_default();
    let has_shebang = first_line.starts_with("#!") && first_line.contains("agencysh");
    file.extension().is_some_and(|extension| extension == "rhai") || (has_shebang && !is_javascript(file))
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
            Some('-') => ansi::RED,
            Some('+') => ansi::GREEN,
            Some('@') => ansi::CYAN,
            _ => ansi::PLAIN,
        };
        output::write(&format!("{}\n", ansi::paint(color, line)));
    }
}
