//! What a file exports.
//!
//! Most modules assign each export once, at the top level. These assignments become declarations, so that the file is
//! a Rhai module, which others `import`. All other modules keep CommonJS's objects, and others `js::require` them.
//! The choice must not depend on the files that use a module: they may be translated another day.
//!
//! For example, `exports.limit = 5;` is edited to `const limit = (5);`. `Rewriter` collects such edits for the whole
//! file. Its methods return `None` when they meet code whose meaning would change, and all edits are then discarded.

use foldhash::HashSet;

use crate::TranslateError;
use crate::names::export_name;
use crate::scopes::{BindingId, FILE, Scopes};
use crate::source::{JsSource, SourceEdit};
use crate::syntax::{Expr, ExprKind, Pattern, Span, Stmt, StmtKind};

/// A top-level declaration that is exported.
#[derive(Debug, Clone)]
pub(crate) struct ExportedName {
    /// The name that other files use.
    name: String,
    /// The name of the declaration.
    pub(crate) local: String,
}

#[derive(Debug, Clone)]
pub(crate) enum Exports {
    /// The exports have become declarations. They are listed in the order of the assignments.
    Declared(Vec<ExportedName>),
    /// The file uses `module.exports` as an object.
    Object,
}

impl Exports {
    /// The names under which a top-level declaration is exported.
    pub(crate) fn names_of<'e>(&'e self, local: &'e str) -> impl Iterator<Item = &'e str> {
        let declared = match self {
            Self::Declared(names) => names.as_slice(),
            Self::Object => &[],
        };
        declared
            .iter()
            .filter(move |export| export.local == local)
            .map(|export| export.name.as_str())
    }

    /// Returns whether the file exports anything.
    pub(crate) fn is_module(&self) -> bool {
        !matches!(self, Self::Declared(names) if names.is_empty())
    }
}

/// Whether a module's own dependencies require it in turn, possibly before it has finished loading.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cycle {
    None,
    UsedByFunctions,
    UsedWhileLoading,
    /// The other files are not known. The assignments stay for `require`, beside the declarations for `import`.
    Unknown,
}

/// Rewrites the exports of a file.
pub(crate) fn rewrite(source: JsSource, cycle: Cycle) -> Result<(JsSource, Exports), TranslateError> {
    let scopes = Scopes::of(&source.program.body);
    let mut rewriter = Rewriter {
        scopes: &scopes,
        names: Vec::new(),
        edits: Vec::new(),
        seen: HashSet::default(),
        keeps_object: cycle == Cycle::Unknown,
    };

    let (edits, exports) = match rewriter.declare_all(&source.program.body, cycle) {
        Some(()) => (rewriter.edits, Exports::Declared(rewriter.names)),
        // `exports` is then `module.exports`, unless the file assigns to one of them.
        None if cycle == Cycle::Unknown && !replaces_object(&scopes) => (Vec::new(), Exports::Object),
        None => {
            // A script in arangosh has no `module`, and must not fail at a use that we have added. A ported file omits
            // the test if the file exports unconditionally, since it then cannot be such a script.
            let mut assignments = source.program.body.iter().filter_map(assignment);
            let value = if cycle != Cycle::Unknown && assignments.any(|(target, _)| rewriter.is_export_target(target)) {
                "module.exports"
            } else {
                "typeof module === 'undefined' ? undefined : module.exports"
            };
            let edit = object_declaration(&source, &scopes, cycle, value);
            (edit.into_iter().collect(), Exports::Object)
        }
    };

    if edits.is_empty() {
        return Ok((source, exports));
    }
    Ok((source.edited(edits)?, exports))
}

/// Returns whether the file may make `exports` and `module.exports` two different objects.
fn replaces_object(scopes: &Scopes<'_>) -> bool {
    scopes.globals.contains_key("module") || scopes.assigned_globals().any(|name| name == "exports")
}

/// Returns an edit that adds an early use of `module`, which tells `js::require` to ignore the file's functions.
fn object_declaration(source: &JsSource, scopes: &Scopes<'_>, cycle: Cycle, value: &str) -> Option<SourceEdit> {
    let is_needed = scopes.globals.contains_key("exports") || !matches!(cycle, Cycle::None | Cycle::Unknown);
    if !is_needed {
        return None;
    }

    // The heading of the file may come after "use strict".
    let mut statements = source.program.body.iter();
    let first = statements.find(|stmt| !matches!(&stmt.kind, StmtKind::Expr(expr) if expr.is_literal()))?;

    let is_declared = scopes.bindings_named("exports").any(|binding| binding.function == FILE);
    let declaration = if is_declared { "" } else { "var exports = " };
    Some((Span::at(first.span.start), format!("{declaration}{value}; ")))
}

/// Collects the edits that turn assignments to `exports` into declarations.
struct Rewriter<'a> {
    scopes: &'a Scopes<'a>,
    names: Vec<ExportedName>,
    edits: Vec<SourceEdit>,
    /// Offsets of the uses of `exports` and `module` that have been rewritten.
    seen: HashSet<usize>,
    /// Whether the file still fills `module.exports`.
    keeps_object: bool,
}

impl<'a> Rewriter<'a> {
    /// Rewrites each top-level assignment to the exports, and then the code that reads them. Returns `None` if
    /// declarations would not mean the same.
    fn declare_all(&mut self, body: &'a [Stmt], cycle: Cycle) -> Option<()> {
        // Rhai's functions exist from the start, so the other modules in the cycle would see them too early.
        if cycle == Cycle::UsedWhileLoading {
            return None;
        }

        let is_in_cycle = cycle == Cycle::UsedByFunctions;
        let mut functions = HashSet::default();
        let mut may_have_returned = false;
        for stmt in body {
            let Some((target, value)) = assignment(stmt).filter(|(target, _)| self.is_export_target(target)) else {
                // Rhai publishes exports only when the module ends, so no code may read them before that.
                if is_in_cycle && !self.names.is_empty() && !stmt.is_inert() {
                    return None;
                }
                may_have_returned |= crate::syntax::has_return(stmt);
                continue;
            };
            // After a possible `return` the export is conditional, which a declaration cannot express.
            if may_have_returned {
                return None;
            }

            self.seen.insert(target.span.start);
            // `exports.name = value` adds one member. `module.exports = { … }` replaces the object, which is only safe
            // if nothing has filled the old one or can still refer to it.
            let members = match target.member() {
                Some((_, name)) if !self.is_exports_object(target) => vec![(name, value)],
                _ if self.names.is_empty() && !is_in_cycle && !self.scopes.globals.contains_key("exports") => {
                    value.fields()?
                }
                _ => return None,
            };
            if is_in_cycle && !members.iter().all(|(_, value)| value.is_inert()) {
                return None;
            }

            let declared_functions = members
                .iter()
                .filter(|(_, value)| self.scopes.function_in(value).is_some());
            functions.extend(declared_functions.map(|(name, _)| *name));
            self.rewrite_assignment(stmt, target, &members)?;
        }

        self.rename_reads(&functions)?;
        if self.scopes.functions[FILE].uses_this {
            return None;
        }
        Some(())
    }

    /// Declares the `members` that `stmt` assigns to `target`. The assignment stays if the object is still needed.
    fn rewrite_assignment(&mut self, stmt: &Stmt, target: &Expr, members: &[(&str, &'a Expr)]) -> Option<()> {
        let earlier_edits = self.edits.len();
        self.declare(stmt, members)?;
        if !self.keeps_object {
            return Some(());
        }

        // `declare` makes one edit for each new declaration, and one for the end of the statement.
        let has_new_declarations = self.edits.len() > earlier_edits + 1;
        if has_new_declarations {
            return self.repeat_assignment(members, self.is_exports_object(target));
        }
        // The statement can stay as it is. A file without edits need not be parsed again.
        self.edits.pop();
        Some(())
    }

    /// Replaces a statement with a declaration for each exported value that is not already a top-level constant.
    fn declare(&mut self, stmt: &Stmt, members: &[(&str, &'a Expr)]) -> Option<()> {
        let mut end = stmt.span.start;
        let mut separator = "";
        for (name, value) in members {
            export_name(name)?;
            let uses_this = self
                .scopes
                .function_in(value)
                .is_some_and(|function| self.scopes.info(function).uses_this);
            // A method needs the module's object as its `this`. A capitalized name is taken for a constructor.
            let is_method = uses_this && name.starts_with(char::is_lowercase);
            if self.local_of(name).is_some() || is_method {
                return None;
            }

            let is_declared = self
                .scopes
                .binding_of(value)
                .is_some_and(|id| self.is_constant_named(id, name));
            let local = if is_declared {
                (*name).to_owned()
            } else {
                self.unused_name(name)
            };
            if !is_declared {
                // The parser drops parentheses, so parentheses around the value are part of the replaced text.
                let before = Span {
                    start: end,
                    end: value.span.start,
                };
                self.edits.push((before, format!("{separator}const {local} = (")));
                end = value.span.end;
                separator = "); ";
            }
            self.names.push(ExportedName {
                name: (*name).to_owned(),
                local,
            });
        }

        let rest = Span {
            start: end,
            end: stmt.span.end,
        };
        self.edits.push((rest, format!("{separator};")));
        Some(())
    }

    /// Repeats the assignment that [`Self::declare`] has just replaced, with the declared names as its values.
    fn repeat_assignment(&mut self, members: &[(&str, &Expr)], replaces_object: bool) -> Option<()> {
        let mut statements = String::from(if replaces_object { " module.exports = {};" } else { "" });
        for (name, _) in members {
            statements += &format!(" module.exports.{name} = {};", self.local_of(name)?);
        }
        let (_, replacement) = self.edits.last_mut()?;
        *replacement += &statements;
        Some(())
    }

    /// `exports.f` becomes `f`. `None` if the file uses `exports` or `module` in any other way.
    fn rename_reads(&mut self, functions: &HashSet<&str>) -> Option<()> {
        let uses = ["exports", "module"]
            .into_iter()
            .filter_map(|name| self.scopes.globals.get(name))
            .flatten();

        for reference in uses.filter(|reference| !self.seen.contains(&reference.at)) {
            let read = self.scopes.member_of(reference.expr?)?;
            let read = if self.is_exports_object(read) {
                self.scopes.member_of(read)?
            } else {
                read
            };
            let (object, name) = read.member()?;
            if !functions.contains(name) {
                return None;
            }
            let local = self.local_of(name)?.to_owned();

            // The file's own block starts at 0, so any other is an inner one whose variable may hide the function.
            let is_hidden = self
                .scopes
                .bindings_named(&local)
                .any(|binding| binding.block.start > 0);
            if !self.is_exports_object(object)
                || self.scopes.is_written(read)
                || is_hidden
                || reference.function == FILE
            {
                return None;
            }
            if !self.keeps_object {
                self.edits.push((read.span, local));
            }
        }

        Some(())
    }

    fn local_of(&self, export: &str) -> Option<&str> {
        self.names
            .iter()
            .find(|known| known.name == export)
            .map(|known| known.local.as_str())
    }

    fn is_constant_named(&self, id: BindingId, name: &str) -> bool {
        let binding = &self.scopes.bindings[id];
        binding.name == name && binding.is_constant() && self.scopes.is_top_level(id)
    }

    /// Returns a free top-level name for the export `wanted`. The caller has checked that `export_name` accepts it.
    fn unused_name(&self, wanted: &str) -> String {
        let mut name = export_name(wanted).unwrap_or_default();
        while is_keyword(&name)
            || self.scopes.globals.contains_key(&name)
            || self
                .scopes
                .bindings_named(&name)
                .any(|binding| binding.function == FILE)
            || self.names.iter().any(|export| export.local == name)
        {
            name.push('_');
        }

        name
    }

    /// `exports` or `module.exports`
    fn is_exports_object(&self, expr: &Expr) -> bool {
        match expr.member() {
            Some((object, "exports")) => self.scopes.global_name(object) == Some("module"),
            _ => self.scopes.global_name(expr) == Some("exports"),
        }
    }

    /// `exports.name` or `module.exports`
    fn is_export_target(&self, target: &Expr) -> bool {
        self.is_exports_object(target)
            || target
                .member()
                .is_some_and(|(object, _)| self.is_exports_object(object))
    }
}

/// `object.member = value;`
fn assignment(stmt: &Stmt) -> Option<(&Expr, &Expr)> {
    let StmtKind::Expr(Expr {
        kind: ExprKind::Assign { target, value },
        ..
    }) = &stmt.kind
    else {
        return None;
    };
    let Pattern::Target(target) = &**target else {
        return None;
    };
    Some((target, value))
}

/// Returns whether JavaScript allows a word as a member name but not as a variable, while Rhai does not reserve it.
fn is_keyword(word: &str) -> bool {
    let words = [
        "class",
        "debugger",
        "delete",
        "enum",
        "extends",
        "finally",
        "function",
        "instanceof",
        "typeof",
    ];
    words.contains(&word)
}
