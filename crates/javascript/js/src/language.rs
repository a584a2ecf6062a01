//! Gives the runtime JavaScript's rules and its loader.

use std::path::{Path, PathBuf};

use agencysh_runtime::language::{Language, Original};
use agencysh_runtime::link::File;
use agencysh_runtime::objects::Objects;
use agencysh_runtime::prelude::*;
use agencysh_runtime::rewrite::SyntaxTree;
use agencysh_runtime::script::ScriptError;
use agencysh_runtime::script::file_kind::text_of;
use agencysh_runtime::script::paths::{is_javascript, suffixed};
use agencysh_runtime::script::resolver::Resolver;
use agencysh_syntax::file_kind::{FileKind, FrameworkUse};
use rhai::Engine;

use crate::builtins::{self, environment};
use crate::loader::lookup::script_path;
use crate::loader::translation::Form;
use crate::loader::{self, PortHeader, bound_globals, frameworks, kind, replacements};
use crate::objects::handles::Wrappers;
use crate::output::inspection::Inspector;
use crate::values::convert::from_present_data;
use crate::{error, rules};

pub(crate) struct JavaScript;

impl Language for JavaScript {
    fn apply_first_rules(&self, tree: &mut SyntaxTree) {
        rules::apply_first(tree);
    }

    fn apply_last_rules(&self, engine: &Engine, run: &Run, tree: &mut SyntaxTree, is_translated: bool) {
        rules::apply_last(engine, run, tree, is_translated);
    }

    fn kind_of(&self, file: &Path, text: &str) -> Result<FileKind> {
        kind::kind_of(file, text)
    }

    fn is_assertion(&self, name: &str) -> bool {
        // The first ones are chai's. The prefix spares most names the search.
        matches!(name, "assert" | "expect" | "arangosh/chai/assert")
            || (name.starts_with("assert") && builtins::is_any_assertion(name))
    }

    fn replace_nesting(&self, levels: usize) -> usize {
        crate::recursion::replace_levels(levels)
    }

    fn framework_use(&self, script: &Path, text: &str) -> FrameworkUse {
        frameworks::use_in(text, kind::origin_of(script, text, text_of))
    }

    fn is_test_runner(&self, source: &str) -> bool {
        frameworks::RUNNER_SOURCES.contains(&source)
    }

    fn module_files(&self, path: &Path, is_importer_translated: bool) -> Vec<PathBuf> {
        let source = if is_javascript(path) {
            path.to_owned()
        } else {
            suffixed(path, ".js")
        };

        // The language of the importer comes first, so that a tree can be ported file by file.
        if is_importer_translated {
            vec![source, script_path(path)]
        } else {
            vec![script_path(path), source]
        }
    }

    fn original_of(&self, script: &Path, text: &str) -> Option<Original> {
        let (source, is_equivalent) = match PortHeader::read(script, text) {
            Some(header) => (
                header.source.clone(),
                !header.is_edited && header.outdated_error(script).is_none(),
            ),
            None => (script.with_extension("js"), false),
        };
        Some(Original {
            path: source.canonicalize().ok()?,
            is_equivalent,
        })
    }

    fn outdated_error(&self, script: &Path, text: &str) -> Option<ScriptError> {
        // The header names the source relative to the port, and not to a link in another directory.
        let target = if script.is_symlink() {
            script.canonicalize().ok()
        } else {
            None
        };
        let script = target.as_deref().unwrap_or(script);
        PortHeader::read(script, text)?.outdated_error(script)
    }

    fn translate_module(&self, resolver: &Resolver, file: &Path) -> Result<String> {
        loader::translate_file(resolver, file, &Form::Module)
    }

    fn translate_script(&self, resolver: &Resolver, file: &Path) -> Result<String> {
        loader::translate_file(resolver, file, &Form::Main)
    }

    fn translate_entry(&self, resolver: &Resolver, name: &str, text: &str) -> Result<String> {
        loader::translate(resolver, name, text, &Form::Entry)
    }

    fn read_required(&self, resolver: &Resolver, importer: &str, path: &str) -> Result<Option<(String, String)>> {
        loader::read_required(resolver, importer, path)
    }

    fn objects(&self) -> &'static dyn Objects {
        &Inspector
    }

    fn convert_data(&self, run: &Run, value: Dynamic) -> Dynamic {
        from_present_data(run.extension::<Wrappers>().wrapped(value))
    }

    fn refresh_environment(&self, run: &Run, variables: fn(&Run) -> Map) {
        environment::refresh(run, variables);
    }

    fn error_map(&self, thrown: &Dynamic) -> Option<Map> {
        error::thrown_to_error_map(thrown)
    }

    fn type_error_message(&self, engine_message: &str) -> Option<String> {
        error::type_error_message(engine_message)
    }

    fn exact_form(&self, engine_message: &str) -> Option<String> {
        error::exact_form(engine_message)
    }

    fn check_imports(&self, call: &Call, file: &File) -> EngineResult<()> {
        bound_globals::check_file(call, file)?;
        replacements::check_imports(call, file)
    }
}
