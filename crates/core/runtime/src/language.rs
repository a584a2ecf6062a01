//! The interface through which a crate above this one adds a language that is translated into Rhai.
//!
//! A host has at most one such [`Language`]. It supplies rules for the [pass](crate::rewrite) and a loader for its
//! files, and describes each source that it has translated with a [`Translation`].

use std::any::Any;
use std::fmt::Debug;
use std::path::{Path, PathBuf};

use rhai::{Engine, Expr, ScriptFuncDef};

use crate::link::File;
use crate::prelude::*;
use crate::rewrite::SyntaxTree;
use crate::script::resolver::Resolver;
use crate::script::{Location, ScriptError};

/// The rules and the loader of a language. The rules get every text, since Rhai can use the language's library, too.
pub trait Language: Send + Sync {
    /// Applies the rules that need the tree as it is written.
    fn apply_first_rules(&self, tree: &mut SyntaxTree);

    /// Applies the rules that come after all others.
    fn apply_last_rules(&self, engine: &Engine, tree: &mut SyntaxTree, is_translated: bool);

    /// Returns whether a file is in this language, judging by its name.
    fn is_source(&self, file: &Path) -> bool;

    /// Returns the files that an import of `path` may mean, the preferred one first.
    fn module_files(&self, path: &Path, is_importer_translated: bool) -> Vec<PathBuf>;

    /// Returns the file in this language that a Rhai module with this text stands for, if that still exists.
    fn original_of(&self, script: &Path, text: &str) -> Option<Original>;

    /// Returns the Rhai code for a module that the run is permitted to read.
    ///
    /// # Errors
    /// The file cannot be read or translated.
    fn translate_module(&self, resolver: &Resolver, file: &Path) -> Result<String>;

    /// Called whenever a file has executed imports at its top level.
    ///
    /// # Errors
    /// The file must not continue.
    fn check_imports(&self, call: &Call, file: &File) -> EngineResult<()>;
}

/// The file that a module has been ported from.
#[derive(Debug, Clone)]
pub struct Original {
    /// Its canonical path.
    pub path: PathBuf,
    /// Whether the two mean the same, because neither has changed since.
    pub is_equivalent: bool,
}

/// Relates a translated source to the source that the user has written.
pub trait Translation: Any + Debug + Send + Sync {
    /// Returns the location in the source `name` for a line of the translation, which counts from 1.
    fn original_location(&self, name: &str, line: usize) -> Location;

    /// Returns a number that identifies the source of a function; `None` if the translator has added the function.
    fn original_function(&self, function: &ScriptFuncDef) -> Option<usize>;

    /// Returns whether the translator has added a call, which stack traces then leave out. `closure_parameters` are
    /// those of the called function, if that is a closure of this source.
    fn is_added_call(&self, line: Option<usize>, closure_parameters: Option<&[String]>) -> bool;

    /// Returns whether an expression may call a function or throw, without looking at its children.
    fn may_call(&self, expression: &Expr) -> bool;

    /// The places in the source that have no translation.
    fn findings(&self) -> &[ScriptError];
}
