//! Checks of a whole script. Nothing is run.
//!
//! `Linter::check` reports everything: syntax errors, broken imports, unknown names and warnings. `Linter::warnings` is
//! the cheaper variant for a script that is about to run. In both, a comment such as `// warning.comparison` suppresses
//! that warning on its line.

use std::collections::HashSet;
use std::path::PathBuf;

use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::script::ScriptError;
use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::tokens::{Token, TokenKind, tokenize};
use rhai::{EvalAltResult, Position, Scope};

use crate::diagnostic::{Diagnostic, IndexedSource};
use crate::kinds;
use crate::names::KnownNames;
use crate::rules::lost_change;
use crate::semantic::{AnalyzedScript, Node, NodeKind};
use crate::{Linter, hints, recovery, rules};

impl Linter<'_> {
    /// Returns all errors and warnings of a script in the order of its text. `name` is its name in errors.
    pub fn check(&self, name: &str, text: &str) -> Vec<Diagnostic> {
        let source = IndexedSource::new(name, text);
        let names = KnownNames::new(self, &source);
        let recovered = recovery::compile(&names);

        let mut diagnostics = recovered.errors;
        diagnostics.extend(self.import_errors(&names));
        if let Some(ast) = &recovered.ast {
            let script = AnalyzedScript::new(self.catalogue(), &source, ast);
            diagnostics.extend(script.nodes().flat_map(|node| rules::unknown_name(node, &names)));
            // Warn only if the whole script parsed: a skipped statement could cause false warnings.
            if recovered.is_complete {
                diagnostics.extend(rules::warnings(&script, self));
            }
        }

        sort_and_suppress(diagnostics, text)
    }

    /// Returns the warnings about a script that is going to run; none if it has a syntax error, which the run reports.
    ///
    /// `has_try_block` says that the script or one of its modules catches errors, which may hide an unknown name.
    pub fn warnings(&self, name: &str, text: &str, has_try_block: bool) -> Vec<ScriptError> {
        let Ok(ast) = self.parse(text) else { return Vec::new() };
        let source = IndexedSource::new(name, text);
        let script = AnalyzedScript::new(self.catalogue(), &source, &ast);

        let mut diagnostics = rules::warnings(&script, self);
        if has_try_block {
            let names = KnownNames::new(self, &source);
            diagnostics.extend(script.nodes().filter_map(|call| hidden_error(call, &names)));
        }
        for warning in self.uncertain_calls(&script) {
            if diagnostics.iter().all(|known| known.range != warning.range) {
                diagnostics.push(warning);
            }
        }

        sort_and_suppress(diagnostics, text)
            .into_iter()
            .map(|diagnostic| diagnostic.error)
            .filter(ScriptError::is_warning)
            .collect()
    }

    /// Returns the first update of the agency in a script that would store something else than it has changed.
    pub fn lost_update(&self, name: &str, text: &str) -> Option<ScriptError> {
        // Most scripts need not be parsed again.
        if !text.contains("update") {
            return None;
        }
        let ast = self.parse(text).ok()?;
        let source = IndexedSource::new(name, text);
        let script = AnalyzedScript::new(self.catalogue(), &source, &ast);

        let lost = script.nodes().filter_map(lost_change::check);
        let errors = lost.filter(|diagnostic| !diagnostic.error.is_warning()).collect();
        Some(sort_and_suppress(errors, text).into_iter().next()?.error)
    }

    /// Returns the warnings about an entry of the REPL, and the error of [`Self::lost_update`]. `scope` has the
    /// variables of the session.
    ///
    /// The rules learn about a value from its declaration. So `declarations` is one line of code that stands for the
    /// earlier entries, and that is analyzed before the entry.
    pub fn entry_warnings(&self, name: &str, text: &str, scope: &Scope<'_>, declarations: &str) -> Vec<ScriptError> {
        let text = format!("{declarations}\n{text}");
        let parse = || self.interpreter.resolver.parser.parse(scope, &text);
        let Ok(tree) = self.interpreter.repl_input.while_compiling(&text, parse) else {
            return Vec::new();
        };
        let source = IndexedSource::new(name, &text);
        let mut script = AnalyzedScript::new(self.catalogue(), &source, &tree.into_written());
        script.is_entry = true;

        let mut warnings = Vec::new();
        for Diagnostic { mut error, .. } in sort_and_suppress(rules::warnings(&script, self), &text) {
            if let Some(location) = &mut error.location
                && location.line > 1
            {
                location.line -= 1;
                warnings.push(error);
            }
        }
        warnings
    }

    /// Returns the name and text of each file that a script imports or requires, directly or indirectly.
    ///
    /// For a script in Rhai, the search ends at JavaScript. A library such as ArangoDB's test framework has many
    /// functions that the script never calls, and their findings must not fail the script.
    pub fn imported_files(&self, name: &str, text: &str) -> Vec<(String, String)> {
        let includes_javascript = self.interpreter.sources.is_translated(name);
        let mut seen = HashSet::from([file_id(name)]);
        let mut files = vec![(name.to_owned(), text.to_owned())];

        // The search is breadth-first, and the files from `next` on are its queue.
        let mut next = 0;
        let sources = &self.interpreter.sources;
        while let Some((importer, text)) = files.get(next).cloned() {
            let resolver = &self.interpreter.resolver;
            let index = ScriptIndex::new(text);
            let imported = index.imports().map(|(path, _)| resolver.read_module(&importer, path));
            let required = index
                .requires()
                .filter_map(|(path, _)| resolver.read_required(&importer, path).transpose());

            // Modules of the standard library and of the host have names in angle brackets.
            for (name, text) in imported.chain(required).flatten() {
                let is_file = !name.starts_with('<');
                let is_wanted = includes_javascript || !sources.is_translated(&name);
                if is_file && is_wanted && seen.insert(file_id(&name)) {
                    files.push((name, text));
                }
            }
            next += 1;
        }

        // The first file is the script itself.
        files.split_off(1)
    }

    /// Reports modules that are missing, have a syntax error, or import each other.
    pub(crate) fn import_errors(&self, names: &KnownNames<'_>) -> Vec<Diagnostic> {
        let resolver = &self.interpreter.resolver;
        let source = names.source;
        let mut seen = HashSet::new();
        let imported = source.index.imports().map(|(path, offset)| {
            let module = resolver.read_module(&source.name, path).and_then(|module| {
                if !source.index.is_nested(offset) {
                    resolver.check_import_cycles(&source.name, path, &top_level_imports, &mut seen)?;
                }
                Ok(module)
            });
            (module, offset)
        });

        // Unlike imports, modules of `js::require` may form cycles.
        let required = source.index.requires();
        let required = required
            .filter_map(|(path, offset)| Some((resolver.read_required(&source.name, path).transpose()?, offset)));

        let mut diagnostics = Vec::new();
        for (module, offset) in imported.chain(required) {
            match module {
                Ok((name, text)) => {
                    let error = self.syntax_error(&name, &text);
                    diagnostics.extend(error.map(|error| Diagnostic {
                        error,
                        range: source.range_at(offset),
                        fix: None,
                    }));
                }
                Err(error) => diagnostics.push(hints::explain(&error.into_engine_error(Position::NONE), offset, names)),
            }
        }
        diagnostics
    }

    /// Returns the first syntax error of an imported module. Modules of the standard library are not checked.
    fn syntax_error(&self, name: &str, text: &str) -> Option<ScriptError> {
        if name.starts_with(SOURCE_PREFIX) {
            return None;
        }

        let error = EvalAltResult::from(self.parse(text).err()?);
        let module = IndexedSource::new(name, text);
        Some(hints::explain(&error, module.offset(error.position()), &KnownNames::new(self, &module)).error)
    }
}

/// Sorts findings by position, and removes each warning whose kind a comment on its line names.
fn sort_and_suppress(mut diagnostics: Vec<Diagnostic>, text: &str) -> Vec<Diagnostic> {
    diagnostics.sort_by_key(|diagnostic| diagnostic.range.start);
    // Most scripts suppress nothing, and need not be tokenized again.
    if !text.contains("warning.") {
        return diagnostics;
    }

    let mut comments = tokenize(text);
    comments.retain(|token| token.kind == TokenKind::Comment);
    diagnostics.retain(|diagnostic| !comments.iter().any(|comment| suppresses(comment, diagnostic, text)));
    diagnostics
}

/// Returns whether a comment names the kind of a warning, and starts on the same line.
fn suppresses(comment: &Token, diagnostic: &Diagnostic, text: &str) -> bool {
    let kind = match diagnostic.error.kind.as_str() {
        kinds::SCRIPT_LOST_CHANGE => lost_change::WARNING_KIND,
        kind if diagnostic.error.is_warning() => kind,
        _ => return false,
    };
    if !comment.text(text).contains(kind) {
        return false;
    }

    let start = comment.start.min(diagnostic.range.start);
    let end = comment.start.max(diagnostic.range.start);
    text.get(start..end).is_some_and(|between| !between.contains('\n'))
}

/// Identifies a file regardless of the path by which it is imported.
fn file_id(name: &str) -> PathBuf {
    std::fs::canonicalize(name).unwrap_or_else(|_| name.into())
}

/// Returns the imports that run when a module is loaded. Imports inside its functions cannot form a cycle.
fn top_level_imports(text: &str) -> Vec<String> {
    let index = ScriptIndex::new(text.to_owned());
    let imports = index.imports().filter(|(_, offset)| !index.is_nested(*offset));
    imports.map(|(path, _)| path.to_owned()).collect()
}

/// Warns about an unknown function or property if `try` or `assert::throws` may swallow the error. That may enclose the
/// call, or be further up the call stack.
fn hidden_error(call: Node<'_>, names: &KnownNames<'_>) -> Option<Diagnostic> {
    let mut diagnostic =
        rules::unknown_function::check(call, names).or_else(|| rules::unknown_property::check(call))?;
    let may_be_caught = call
        .ancestors()
        .any(|node| matches!(node.kind(), NodeKind::Try | NodeKind::Function { .. }));
    if !may_be_caught || call.is_expected_to_fail() {
        return None;
    }

    diagnostic.error.kind = "warning.hidden_error".to_owned();
    diagnostic
        .error
        .message
        .push_str(", which 'try' or 'assert::throws' may hide");
    Some(diagnostic)
}

#[cfg(test)]
mod tests {
    use crate::Linter;
    use crate::testing::{assert_reported, assert_silent, interpreter};

    fn warnings(text: &str) -> Vec<String> {
        Linter::new(&interpreter())
            .warnings("a.rhai", text, true)
            .into_iter()
            .map(|warning| warning.message)
            .collect()
    }

    #[test]
    fn an_unknown_function_that_a_run_may_reach_is_a_warning() {
        for (text, count) in [
            ("for i in 0..3 { tpyo(i); }", 1),
            ("if 1.is_odd() { 1.tpyo(); }", 1),
            ("fn f() { tpyo() }", 1),
            ("tpyo();", 0),
            ("if is_def_fn(`hook`, 0) { hook(); }", 0),
        ] {
            for has_try_block in [false, true] {
                let found = Linter::new(&interpreter()).warnings("a.rhai", text, has_try_block);
                assert_eq!(found.len(), count, "{text}");
            }
        }
    }

    #[test]
    fn a_comment_on_its_line_allows_the_warning_that_it_names() {
        assert_silent(&["print(7 / 2); // warning.integer_division: whole pairs"]);
        assert_reported(
            "warning.integer_division",
            &[
                "print(7 / 2); // warning.comparison",
                "// warning.integer_division\nprint(7 / 2);",
                r#"print(7 / 2, "// warning.integer_division");"#,
            ],
        );
    }

    #[test]
    fn required_modules_must_exist() {
        assert_reported("import.not_found", &[r#"fn f() { js::require("./none") }"#]);
        assert_silent(&[
            r#"js::require("wait.js");"#,
            r#"let name = "x"; js::require("./" + name); js::require(`./${name}`);"#,
        ]);
    }

    #[test]
    fn an_import_hides_the_namespace_of_its_name() {
        assert_silent(&[
            r#"import "assert" as fs; fs::equal(1, 1);"#,
            r#"fn f() { import "assert" as fs; fs::equal(1, 1); } fs::exists("a");"#,
        ]);
        assert_reported(
            "script.unknown_function",
            &[r#"import "assert" as fs; fs::exists("a");"#],
        );
    }

    #[test]
    fn constant_objects_can_be_changed() {
        assert_silent(&[
            "const state = js::object(#{ x: 1 }); fn f() { global::state.x = 1; global::state.x += 1; } f();",
            "js::arango_error(#{ error: true, code: 409 });",
        ]);
    }

    #[test]
    fn a_run_warns_of_unknown_functions_whose_errors_may_be_caught() {
        for text in [
            "try { missing(1); } catch {}",
            "fn f() { missing(1) } try { f(); } catch (e) { print(e); }",
            "try { [1].map(|x| missing(x)); } catch {}",
        ] {
            assert_eq!(
                warnings(text),
                ["no function 'missing', which 'try' or 'assert::throws' may hide"],
                "{text}"
            );
        }
        assert!(warnings("try { print(1); } catch {} missing(1);").is_empty());
    }
}
