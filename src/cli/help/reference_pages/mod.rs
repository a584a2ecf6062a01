//! `doc --markdown`: the reference as Markdown pages, which `docs/reference` holds.
//!
//! The pages depend on nothing but the source code, so that a test can compare them with the committed ones.

mod arangosh;
mod commands;
mod functions;
mod names;
mod page;

use std::io;
use std::path::Path;

use agencysh_os::atomic_file;
use agencysh_runtime::ErrorCode;
use page::{MarkdownPage, escape_plain};

use crate::console::{ExitCode, GlobalOptions, output};

const ERROR_MAP: &str = "\
## The error map

A built-in function that fails throws a map. [`errors::normalize`](functions/errors.md#normalize) turns any other caught
value into such a map.

| Key | Value |
|---|---|
| `kind` | A stable identifier for the error, such as `fs.not_found` or `agency.no_leader` |
| `message` | A human-readable description |
| `name` | The class that arangosh would throw: `ArangoError`, `TypeError`, `SyntaxError` or `Error` |
| `error_num` | ArangoDB's error number, or `()` |
| `code` | The HTTP status if a server has responded, or `()` |
| `context` | A map with details, such as `func`, `path` or `endpoint` |

Compare `kind` or `error_num`, not the message. Each [function](functions/README.md) lists its kinds under \"Errors\",
with the error number in parentheses.";

const ERROR_KINDS: &str = "\
## Kinds

The table has the [exit code](command_line.md#exit-codes) of a command that fails with an error of each kind. A script
of your own may have changed data by then, so it gets 1 in place of 2, except for `usage.arguments`. A rejected login
gives 4 whatever its kind is, and the status 502, 503 or 504 of a server that is not ready gives 3.

Three families are named after their cause, and give 1: `assert.NAME` for an assertion, `script.NAME` for the number in
`errors::make`, and `python.NAME` for an exception in a callback.";

const ERROR_NUMBERS: &str = "\
## ArangoDB's error numbers

Each name is a constant of the namespace [`errors`](functions/errors.md), such as `errors::ARANGO_CONFLICT`. In
arangosh, the names begin with `ERROR_`.";

/// Writes all pages into a directory; other files in it stay.
pub(crate) fn write(options: &GlobalOptions, folder: &Path) -> ExitCode {
    match write_pages(folder) {
        Ok(count) => {
            output::eprintln(&format!("wrote {count} pages to '{}'", folder.display()));
            ExitCode::OK
        }
        Err(error) => {
            let message = format!("cannot write the reference to '{}': {error}", folder.display());
            options.fail(&message, ExitCode::FAILED)
        }
    }
}

/// Returns the number of pages.
fn write_pages(folder: &Path) -> io::Result<usize> {
    std::fs::create_dir_all(folder.join(functions::FOLDER))?;

    let mut pages = vec![commands::page(), names::page(), arangosh::page(), errors()];
    pages.extend(functions::pages());
    for page in &pages {
        let path = atomic_file::path_below(folder, page.path.as_ref())?;
        let written = page::GENERATED_PAGE.write(&path, &page.text);
        written.map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", page.path)))?;
    }
    Ok(pages.len())
}

fn errors() -> MarkdownPage {
    let mut page = MarkdownPage::new(
        "errors.md",
        "the file kinds.rs of each crate, and crates/core/store/src/error_code.rs",
    );
    page.block("# Errors");
    page.block(ERROR_MAP);

    page.block(ERROR_KINDS);
    let rows = crate::parts::doc::error_kinds().into_iter();
    let rows = rows.map(|kind| [format!("`{}`", kind.name), (kind.exit_code as u8).to_string()]);
    page.table(["Kind", "Exit code"], rows);

    page.block(ERROR_NUMBERS);
    let rows = ErrorCode::ALL.iter().map(|error| {
        [
            error.number().to_string(),
            format!("`{}`", error.name()),
            escape_plain(error.message()),
        ]
    });
    page.table(["Number", "Name", "Message"], rows);
    page
}
