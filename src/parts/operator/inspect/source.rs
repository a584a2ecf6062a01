//! The arguments that select what a command reads.

use std::path::{Path, PathBuf};

use agencysh_dump::source::Source;
use agencysh_model::Gap;
use agencysh_natives::{self as natives, NativeResult};
use clap::Args;

use crate::console::ExitCode;
use crate::console::args::source::SourceOptions;
use crate::parts::operator::command_context::CommandContext;

/// For commands without other positional arguments.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct SourceArgs {
    /// Read this dump instead of a running cluster; `-` is stdin
    #[arg(value_name = "DUMP", conflicts_with = "dump")]
    pub(crate) file: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) options: SourceOptions,
}

impl SourceArgs {
    pub(crate) fn dump(&self) -> Option<&Path> {
        self.options.dump.as_deref().or(self.file.as_deref())
    }

    /// For a command with other positional arguments: separates a dump, which may be the first or the last, from them.
    pub(crate) fn split<'a>(options: &SourceOptions, arguments: &'a [String]) -> (Self, &'a [String]) {
        let (file, others) = match (&options.dump, arguments) {
            (None, [first, others @ ..]) if is_dump(first) => (Some(first.into()), others),
            (None, [others @ .., last]) if is_dump(last) => (Some(last.into()), others),
            _ => (None, arguments),
        };
        let options = options.clone();
        (Self { file, options }, others)
    }
}

/// Returns whether an argument names a dump; names of servers, collections and jobs do not have these forms.
fn is_dump(argument: &str) -> bool {
    natives::is_dump_name(argument) || (argument.contains(['/', '.']) && Path::new(argument).exists())
}

impl CommandContext<'_> {
    /// The dump that the arguments name, or else the running cluster.
    pub(crate) fn source(&self, args: &SourceArgs) -> NativeResult<Source> {
        self.open(args.dump(), args.options.at)
    }

    /// See [`report_gaps`].
    pub(crate) fn report_gaps<'a>(&self, gaps: impl IntoIterator<Item = &'a Gap>, code: ExitCode) -> ExitCode {
        report_gaps(gaps, code, |line| self.note(line))
    }
}

/// Reports what could not be read. Returns `code`, except that unread data turns success into failure.
pub(crate) fn report_gaps<'a>(
    gaps: impl IntoIterator<Item = &'a Gap>,
    code: ExitCode,
    note: impl Fn(&str),
) -> ExitCode {
    let mut reported: Vec<&Gap> = Vec::new();
    for gap in gaps {
        if !reported.contains(&gap) {
            note(&gap.to_string());
            reported.push(gap);
        }
    }

    if code == ExitCode::OK && !reported.is_empty() {
        ExitCode::UNREACHABLE
    } else {
        code
    }
}
