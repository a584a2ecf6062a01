//! Gives the runtime JavaScript's rules and its loader.

use std::path::{Path, PathBuf};

use agencysh_runtime::language::{Language, Original};
use agencysh_runtime::link::File;
use agencysh_runtime::prelude::*;
use agencysh_runtime::rewrite::SyntaxTree;
use agencysh_runtime::script::paths::suffixed;
use agencysh_runtime::script::resolver::Resolver;
use rhai::Engine;

use crate::loader::lookup::script_path;
use crate::loader::translation::Form;
use crate::loader::{self, PortHeader, replacements};
use crate::rules::Rules;

pub(crate) struct JavaScript(pub(crate) Rules);

impl Language for JavaScript {
    fn apply_first_rules(&self, tree: &mut SyntaxTree) {
        Rules::apply_first(tree);
    }

    fn apply_last_rules(&self, engine: &Engine, tree: &mut SyntaxTree, is_translated: bool) {
        self.0.apply_last(engine, tree, is_translated);
    }

    fn is_source(&self, file: &Path) -> bool {
        is_javascript(file)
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

    fn translate_module(&self, resolver: &Resolver, file: &Path) -> Result<String> {
        loader::translate_file(resolver, file, &Form::Module)
    }

    fn check_imports(&self, call: &Call, file: &File) -> EngineResult<()> {
        replacements::check_imports(call, file)
    }
}

/// Returns whether a file is JavaScript by its name. ArangoDB's tests load parts that are called `*.inc`.
pub fn is_javascript(file: &Path) -> bool {
    file.extension()
        .is_some_and(|extension| extension == "js" || extension == "inc")
}
