//! The interface through which a crate above this one adds a language that is translated into Rhai.
//!
//! A catalogue has at most one such [`Language`], which comes with a [library](crate::library::Library::language). It
//! supplies rules for the [pass](crate::rewrite) and a loader for its files, explains its errors, and describes each
//! source that it has translated with a [`Translation`].

use std::any::Any;
use std::fmt::Debug;
use std::path::{Path, PathBuf};

use agencysh_syntax::file_kind::{FileKind, FrameworkUse};
use rhai::{Engine, Expr, ScriptFuncDef};

use crate::kinds;
use crate::link::File;
use crate::objects::Objects;
use crate::prelude::*;
use crate::rewrite::SyntaxTree;
use crate::script::resolver::Resolver;
use crate::script::{Location, ScriptError};

/// The rules and the loader of a language. The rules get every text, since Rhai can use the language's library, too.
pub trait Language: Send + Sync {
    /// Applies the rules that need the tree as it is written.
    fn apply_first_rules(&self, tree: &mut SyntaxTree);

    /// Applies the rules that come after all others.
    fn apply_last_rules(&self, engine: &Engine, run: &Run, tree: &mut SyntaxTree, is_translated: bool);

    /// Returns the kind of a file in this language.
    ///
    /// # Errors
    /// It forwards to a port that does not exist.
    fn kind_of(&self, file: &Path, text: &str) -> Result<FileKind>;

    /// Returns what a Rhai file has to do with the test frameworks of this language.
    fn framework_use(&self, script: &Path, text: &str) -> FrameworkUse;

    /// Returns whether a source is a module of such a framework, whose calls do not help to explain a failed test.
    fn is_test_runner(&self, source: &str) -> bool;

    /// Returns the files that an import of `path` may mean, the preferred one first.
    fn module_files(&self, path: &Path, is_importer_translated: bool) -> Vec<PathBuf>;

    /// Returns the file in this language that a Rhai module with this text stands for, if that still exists.
    fn original_of(&self, script: &Path, text: &str) -> Option<Original>;

    /// Returns an error if a Rhai file with this text is a port whose source has changed since.
    fn outdated_error(&self, script: &Path, text: &str) -> Option<ScriptError>;

    /// Returns the Rhai code for a module that the run is permitted to read.
    ///
    /// # Errors
    /// The file cannot be read or translated.
    fn translate_module(&self, resolver: &Resolver, file: &Path) -> Result<String>;

    /// Returns the Rhai code for the script of a run, which the caller has found to be permitted.
    ///
    /// # Errors
    /// The file cannot be read or translated.
    fn translate_script(&self, resolver: &Resolver, file: &Path) -> Result<String>;

    /// Returns the Rhai code for source code that is typed or given on the command line. Errors call it `name`.
    ///
    /// # Errors
    /// It cannot be translated.
    fn translate_entry(&self, resolver: &Resolver, name: &str, text: &str) -> Result<String>;

    /// Returns the name and source text of the module that `importer` requires as `path`; `None` if it has no code.
    ///
    /// # Errors
    /// It is not found, or cannot be read.
    fn read_required(&self, resolver: &Resolver, importer: &str, path: &str) -> Result<Option<(String, String)>>;

    /// Returns the way to look into its objects.
    fn objects(&self) -> &'static dyn Objects;

    /// Converts data of the embedding program for code in this language. It has to be called on the script's stack.
    fn convert_data(&self, run: &Run, value: Dynamic) -> Dynamic;

    /// Returns whether a function, a variable or a module with this name is one of the language's assertions.
    fn is_assertion(&self, name: &str) -> bool;

    /// Replaces this thread's count of the nested calls of its library, which belongs to one stack. Returns the former.
    fn replace_nesting(&self, levels: usize) -> usize;

    /// Called when a run starts, so that the language can update its view of the environment. `variables` returns that.
    fn refresh_environment(&self, run: &Run, variables: fn(&Run) -> Map);

    /// Converts a thrown object of this language to an error map; `None` for any other value.
    fn error_map(&self, thrown: &Dynamic) -> Option<Map>;

    /// If an error of the engine stands for a `TypeError` of this language, returns the message of that.
    fn type_error_message(&self, engine_message: &str) -> Option<String>;

    /// If an error of the engine may come from a short form in a ported file, returns a hint with the exact form.
    fn exact_form(&self, engine_message: &str) -> Option<String>;

    /// Called whenever a file has executed imports at its top level.
    ///
    /// # Errors
    /// The file must not continue.
    fn check_imports(&self, call: &Call, file: &File) -> EngineResult<()>;
}

/// Returns the error for running the JavaScript called `name` in a build without the translator.
pub fn missing_translator(name: &str) -> NativeError {
    let message =
        format!("cannot run '{name}': agencysh was built without JavaScript; enable its Cargo feature `javascript`");
    NativeError::plain(kinds::PORT_NOT_TRANSLATED, message)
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
