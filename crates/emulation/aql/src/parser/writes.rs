//! Operations that write, and their options.

use agencysh_store::{Object, Value};

use super::QueryParser;
use crate::ast::{Expression, Operation, OverwriteMode, Write, WriteKind, WriteOptions};
use crate::error::{QueryError, Result, unsupported};
use crate::values::is_true;

/// The options of a write; any other name causes a warning.
const OPTIONS: &[&str] = &[
    "exclusive",
    "ignoreErrors",
    "ignoreRevs",
    "keepNull",
    "mergeObjects",
    "overwrite",
    "overwriteMode",
    "refillIndexCaches",
    "skipDocumentValidation",
    "waitForSync",
];

impl QueryParser<'_> {
    /// Parses what follows the keyword of a write: `subject [WITH content] IN collection [OPTIONS {…}]`.
    pub(super) fn write(&mut self, kind: WriteKind) -> Result<Operation> {
        let subject = self.expression_before_in()?;
        let has_content = matches!(kind, WriteKind::Update | WriteKind::Replace) && self.accept("WITH");
        let content = if has_content {
            Some(self.expression_before_in()?)
        } else {
            None
        };

        if !self.accept("IN") {
            self.expect("INTO")?;
        }
        let collection = self.collection()?;
        let options = self.write_options()?;

        let overwrites = matches!(options.overwrite_mode, OverwriteMode::Replace | OverwriteMode::Update);
        let has_old = kind != WriteKind::Insert || overwrites;
        let has_new = kind != WriteKind::Remove;
        self.scope.declare_write_results(has_old, has_new);
        self.query.written_collections.insert(collection.clone());

        Ok(Operation::Write(Write {
            kind,
            collection,
            subject,
            content,
            options,
        }))
    }

    /// Parses the OPTIONS clause, if there is one, and adds a warning to the query for each unknown option.
    fn write_options(&mut self) -> Result<WriteOptions> {
        if !self.is_word(0, "OPTIONS") {
            return Ok(WriteOptions::default());
        }
        self.advance();

        match self.expression()? {
            Expression::Constant(Value::Object(options)) => {
                let unknown = options.keys().filter(|&name| !OPTIONS.contains(&&**name));
                let warnings = unknown.map(|name| QueryError::UnknownOption(name.to_string()));
                self.query.warnings.extend(warnings);
                read_options(&options)
            }
            Expression::Constant(_) => Err(QueryError::InvalidOption("OPTIONS".to_owned())),
            _ => unsupported("expressions in OPTIONS"),
        }
    }
}

/// Extracts the options that affect the result of a write. The others only tune arangod, and are ignored.
fn read_options(options: &Object) -> Result<WriteOptions> {
    if options.get("versionAttribute").is_some() {
        return unsupported("the option versionAttribute");
    }

    let flag = |name, default| options.get(name).map_or(default, is_true);
    let defaults = WriteOptions::default();
    let overwrite_mode = match options.get("overwriteMode").map(Value::as_str) {
        None if flag("overwrite", false) => OverwriteMode::Replace,
        None => OverwriteMode::Conflict,
        Some(name) => name
            .and_then(OverwriteMode::named)
            .ok_or_else(|| QueryError::InvalidOption("overwriteMode".to_owned()))?,
    };

    Ok(WriteOptions {
        ignore_errors: flag("ignoreErrors", defaults.ignore_errors),
        overwrite_mode,
        keep_null: flag("keepNull", defaults.keep_null),
        merge_objects: flag("mergeObjects", defaults.merge_objects),
        ignore_revisions: flag("ignoreRevs", defaults.ignore_revisions),
        wait_for_sync: flag("waitForSync", defaults.wait_for_sync),
    })
}
