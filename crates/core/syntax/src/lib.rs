//! Reads Rhai source text, even if it is unfinished. Apart from Rhai's parser, only this crate reads script text.
//!
//! | Module | Contents |
//! |---|---|
//! | [`tokens`] | a lossless tokenizer |
//! | [`index`] | declarations, scopes, names, lines and statements of a script |
//! | [`test_file`] | the signs that a script has tests |
//! | [`file_kind`] | the kinds of files, such as a test or a suite |
//! | [`cursor`] | the syntactic context at the end of a line, for completion |
//! | [`format()`] | the formatter |

pub mod cursor;
pub mod file_kind;
mod format;
pub mod index;
pub mod test_file;
pub mod tokens;

pub use format::{FormatError, format};

/// Returns the path and text of the scripts of this repository.
#[cfg(test)]
fn repository_scripts() -> Vec<(std::path::PathBuf, String)> {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let mut paths = ["stdlib", "scripts", "examples", "tests"]
        .map(|name| root.join(name))
        .to_vec();
    let mut scripts = Vec::new();

    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|extension| extension == "rhai") {
            let text = std::fs::read_to_string(&path).unwrap();
            // Rhai does not know shebang lines
            let prefix = if text.starts_with("#!") { "//" } else { "" };
            scripts.push((path, format!("{prefix}{text}")));
        }
    }

    assert!(scripts.len() > 50);
    scripts
}

#[cfg(test)]
use agencysh_test_setup as _;
