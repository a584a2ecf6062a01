//! JavaScript files that are translated when they are read.

use std::path::Path;
use std::sync::Arc;

use super::error::Location;
use crate::NativeError;

/// Decides whether a file that a translation depends on may be read.
pub type ReadCheck<'a> = &'a (dyn Fn(&Path) -> Result<(), NativeError> + Sync);

/// Translates JavaScript files to Rhai. The host provides it, as the translator depends on this crate.
pub trait Translator: Send + Sync {
    /// Returns the translation of `file`. All other files that it reads have to pass `check`.
    ///
    /// # Errors
    /// The file cannot be read, or is not JavaScript.
    fn translate(&self, file: &Path, check: ReadCheck<'_>) -> Result<Arc<TranslatedScript>, NativeError>;
}

/// A script in memory, and the JavaScript that it was made from.
#[derive(Debug)]
pub struct TranslatedScript {
    /// The script in Rhai.
    pub text: String,
    /// The JavaScript.
    pub source: String,
    /// For each line of `text`, the line of `source`, from 1.
    pub source_lines: Vec<usize>,
}

impl TranslatedScript {
    /// Returns the line of the JavaScript for a line of the script; both count from 1.
    pub fn source_line(&self, line: usize) -> usize {
        // An error at the end of the text may be positioned after its last line.
        let source_line = self
            .source_lines
            .get(line.saturating_sub(1))
            .or(self.source_lines.last());
        source_line.map_or(1, |line| (*line).max(1))
    }

    /// Returns the location of a JavaScript line in the file `name`. Columns are not known, so the location points to
    /// the beginning of the code in that line.
    pub fn source_location(&self, name: &str, line: usize) -> Location {
        let text = self.source.lines().nth(line.saturating_sub(1)).unwrap_or_default();
        let indentation = text.chars().take_while(|letter| letter.is_whitespace()).count();
        Location {
            source: name.to_owned(),
            line,
            column: Some(indentation + 1),
            text: Some(text.to_owned()),
        }
    }
}

/// Returns whether a file is JavaScript by its name. ArangoDB's tests load parts that are called `*.inc`.
pub fn is_javascript(file: &Path) -> bool {
    file.extension()
        .is_some_and(|extension| extension == "js" || extension == "inc")
}
