//! Builds the tree of the Rhai script.
//!
//! * statements: `statements`, `declarations`, `patterns`, `assignments`, `loops`, `callbacks`, `switch`,
//!   `exceptions`, `jumps`, `generators`
//! * expressions: `expressions`, `operators`, `conditions`, `strings`, `literals`, `functions`, `classes`, `calls`
//! * names defined by JavaScript, arangosh and other files: `modules`, `shell_names`, `handles`
//! * whether Rhai's values, variables and evaluation order behave like JavaScript's: `plain`, `captures`, `effects`,
//!   `stability`
//! * `misuse`: uses of names that throw, or that would have no effect here
//! * `rhai_data`: Rhai's arrays in a session
//! * `comments`: comments, blank lines and line breaks
//!
//! All of them are methods of one `Emitter`. A method for an expression returns its translation, and a method for a
//! statement appends to the current block, which `Emitter::block` redirects to collect a nested one. Translation does
//! not fail: an unsupported construct becomes a finding, and a call that aborts the script if it is reached.

mod appends;
mod assignments;
mod callbacks;
mod calls;
mod captures;
mod classes;
mod comments;
mod conditions;
mod declarations;
mod effects;
mod exceptions;
mod expressions;
mod functions;
mod generators;
mod handles;
mod jumps;
mod literals;
mod loops;
mod misuse;
mod modules;
mod operators;
mod patterns;
mod plain;
mod rhai_data;
mod shell_names;
mod stability;
mod statements;
mod strings;
mod switch;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_js::loader::translation::{Form, FunctionOrigin};
use captures::VariableUses;
use foldhash::{HashMap, HashSet};
use jumps::{ControlFrame, Tail};

use crate::exports::Exports;
use crate::plan::Plan;
use crate::rhai::{self, js};
use crate::scopes::{BindingId, FILE, FunctionId, Scopes};
use crate::source::JsSource;
use crate::suites::FlattenedSuite;
use crate::syntax::{Expr, Span};
use crate::types::Types;
use crate::unit::Unit;
use crate::{Finding, Line, Translation, names};

/// The purpose of a translation. It only affects how the finished tree is simplified and printed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Audience {
    /// It is run at once, and means exactly what the JavaScript does.
    Engine,
    /// It is kept as ordinary Rhai. Its short forms abort the script in the rare cases in which they would differ.
    Reader,
}

/// Translates a file. `findings` are those of the earlier passes.
pub(crate) fn script(unit: &Unit, scopes: &Scopes<'_>, mut findings: Vec<Finding>, audience: Audience) -> Translation {
    let source = &unit.source;
    let form = &unit.form;
    let types = &Types::of(scopes);
    let plan = &Plan::of(scopes, &unit.exports, unit.suite.as_ref());
    let mut emitter = Emitter {
        source,
        scopes,
        types,
        plan,
        exports: &unit.exports,
        suite: unit.suite.as_ref(),
        form,
        captured: vec![Cell::new(None); scopes.bindings.len()],
        uses: vec![VariableUses::default(); scopes.bindings.len()],
        out: EmittedScript::default(),
        at: EmitContext::default(),
    };

    let script = emitter.whole_file();
    let (text, source_lines) = render(script, source, audience);

    findings.extend(emitter.out.findings);
    findings.sort();
    findings.dedup();
    Translation {
        text,
        findings,
        source_lines,
        functions: emitter.out.functions,
        undeclared_names: emitter.out.undeclared_names,
        bound_globals: unit.bound_globals(scopes),
    }
}

/// Prints the finished tree for its audience. Returns the text, and the JavaScript line for each of its lines.
fn render(mut script: rhai::Block, source: &JsSource, audience: Audience) -> (String, Vec<Line>) {
    let is_for_reader = audience == Audience::Reader;
    if is_for_reader {
        rhai::shorten(&mut script);
    }

    let has_shebang = source.text.starts_with("#!");
    let (mut text, source_lines) = rhai::print(&script, has_shebang, is_for_reader);
    if is_for_reader {
        // The printer decides where lines break, and the formatter how far they are indented.
        text = agencysh_syntax::format(&text).unwrap_or(text);
    }
    (text, source_lines)
}

/// The translation so far.
#[derive(Default)]
struct EmittedScript {
    block: rhai::Block,
    findings: Vec<Finding>,
    undeclared_names: Vec<String>,
    /// The comments about findings, which go before the statements that are being translated.
    marks: Vec<String>,
    /// How many of the source's comments have been consumed.
    taken_comments: usize,
    /// The alias of each imported module, by its path.
    aliases: BTreeMap<String, String>,
    /// Variables and functions that have been declared.
    declared: HashSet<BindingId>,
    /// The groups of recursive functions that have been declared.
    declared_groups: HashSet<String>,
    /// Inner functions that have been lifted to the top level, to be inserted before the current top-level statement.
    lifted: rhai::Block,
    /// The origins of the functions and classes that have been translated.
    functions: Vec<Arc<FunctionOrigin>>,
}

/// The surroundings of the code that is being translated.
#[derive(Default)]
struct EmitContext<'a> {
    /// The JavaScript line of the current statement, or 0 before the first one.
    line: Line,
    /// The enclosing JavaScript function, which may have become the body of a loop.
    function: FunctionId,
    /// The enclosing constructs, innermost last.
    frames: Vec<ControlFrame<'a>>,
    /// Variables that the translation has added, and that are still needed.
    temporaries: Vec<String>,
    /// Variables that have another name here.
    renamed: HashMap<BindingId, String>,
    /// Expressions whose values are in variables here.
    evaluated: Vec<(&'a Expr, rhai::Expr)>,
    /// The superclass of the enclosing class.
    parent_class: Option<&'a Expr>,
    /// Whether the enclosing function may be hoisted above other declarations.
    is_movable: bool,
    /// Whether the code is inside a `try`, whose `catch` could observe partial side effects.
    is_in_try: bool,
    /// In a generator, the number of its `yield`s so far.
    yields: Option<usize>,
}

/// Translates the code of one file. Each module of this directory adds the methods for its constructs.
struct Emitter<'a> {
    source: &'a JsSource,
    scopes: &'a Scopes<'a>,
    types: &'a Types<'a>,
    plan: &'a Plan,
    exports: &'a Exports,
    suite: Option<&'a FlattenedSuite>,
    form: &'a Form,
    /// Caches for each variable whether a closure captures it.
    captured: Vec<Cell<Option<bool>>>,
    uses: Vec<VariableUses>,
    out: EmittedScript,
    at: EmitContext<'a>,
}

impl Emitter<'_> {
    /// Translates the statements of the file, and adds the imports and declarations that they need.
    fn whole_file(&mut self) -> rhai::Block {
        let source = self.source;
        let scopes = self.scopes;
        let of_session = (0..scopes.bindings.len()).filter(|id| scopes.is_from_session(*id));
        self.out.declared.extend(of_session);

        let returns_value = !matches!(self.form, Form::Main | Form::Module);
        let tail = if returns_value { Tail::Function } else { Tail::File };

        // The imports are only known at the end. They then go after this many header comments and blank lines.
        let mut heading = 0;
        let mut script = self.block(|this| {
            this.heading();
            heading = this.out.block.len();
            this.declare_inherited();
            if *this.form == Form::Module && !scopes.is_ported {
                // From here on, `require` returns `module.exports` and not the functions of the file.
                this.push_effect(js("current_module", []));
            }
            this.statements(&source.program.body, tail);
            this.comments_before(source.text.len());
        });
        if returns_value {
            self.end_with_unit(&mut script);
        }
        self.insert_imports(&mut script, heading);
        script
    }

    fn push(&mut self, kind: rhai::StmtKind) {
        // Code that is added before the first statement counts as line 1.
        self.out.block.push(rhai::Stmt::new(kind, self.at.line.max(1)));
    }

    fn push_let(&mut self, name: &str, value: rhai::Expr) {
        self.push(rhai::StmtKind::Declare {
            keywords: "let",
            name: name.to_owned(),
            value,
        });
    }

    fn push_assign(&mut self, target: rhai::Expr, value: rhai::Expr) {
        self.push(rhai::StmtKind::Assign {
            target,
            operator: "=",
            value,
        });
    }

    fn push_effect(&mut self, expr: rhai::Expr) {
        self.push(rhai::StmtKind::Effect { expr, is_unit: false });
    }

    /// Adds an expression statement that is known to have no value.
    fn push_unit_effect(&mut self, expr: rhai::Expr) {
        self.push(rhai::StmtKind::Effect { expr, is_unit: true });
    }

    fn push_if(&mut self, test: rhai::Expr, write: impl FnOnce(&mut Self)) {
        let then = self.block(write);
        self.push(rhai::StmtKind::If {
            test,
            then,
            otherwise: Vec::new(),
        });
    }

    /// Returns the statements that `write` adds.
    fn block(&mut self, write: impl FnOnce(&mut Self)) -> rhai::Block {
        let outer = std::mem::take(&mut self.out.block);
        let line = self.at.line;

        write(self);

        self.at.line = line;
        std::mem::replace(&mut self.out.block, outer)
    }

    /// An expression that needs statements before its value.
    fn block_value(&mut self, write: impl FnOnce(&mut Self) -> rhai::Expr) -> rhai::Expr {
        let temporaries = self.at.temporaries.len();
        let mut value = rhai::Expr::Unit;
        let mut body = self.block(|this| value = write(this));
        self.at.temporaries.truncate(temporaries);

        if body.is_empty() {
            return value;
        }
        body.push(rhai::Stmt::new(rhai::StmtKind::Value(value), self.at.line));
        rhai::Expr::Block { body, is_inline: true }
    }

    /// Declares a temporary variable.
    fn temporary(&mut self, wanted: &str, value: rhai::Expr) -> rhai::Expr {
        let name = self.unused_name(wanted);
        self.push_let(&name, value);
        rhai::Expr::Name(name)
    }

    /// Returns a name that shadows nothing that the current function uses, and reserves it until the statement ends.
    fn unused_name(&mut self, wanted: &str) -> String {
        let wanted = names::rhai_name(wanted);
        let mut name = wanted.clone();
        let mut number = 1;
        while self.is_name_taken(&name) {
            number += 1;
            name = format!("{wanted}{number}");
        }

        self.at.temporaries.push(name.clone());
        name
    }

    /// Returns whether a new variable of this name could hide a variable or `fn` that the current code needs.
    fn is_name_taken(&self, name: &String) -> bool {
        let scopes = self.scopes;
        let plan = self.plan;

        // Only variables that the outermost enclosing function declares or uses can be shadowed.
        let functions = scopes.functions_between(self.at.function, FILE);
        let outermost = functions.last().and_then(|id| scopes.functions[id].function);
        let is_near = |offset: usize| outermost.is_none_or(|function| function.span.contains(offset));

        let mut variables = scopes
            .bindings
            .iter()
            .enumerate()
            .filter(|(id, _)| plan.name(*id) == name);
        variables.any(|(_, binding)| is_near(binding.at) || binding.references.iter().any(|usage| is_near(usage.at)))
            || plan.has_function(name, None)
            || scopes.session.is_some_and(|session| session.variables.contains(name))
            || [&plan.state_name, &plan.shared_name, &plan.this_name].contains(&name)
            || self.at.temporaries.contains(name)
    }

    /// Adds a finding to the report.
    fn report(&mut self, span: Span, construct: &str, advice: &str) {
        self.out.marks.push(format!(" PORT: {construct}: {advice}"));

        let line = self.source.line_of(span.start);
        self.out.findings.push(Finding {
            line,
            construct: construct.to_owned(),
            advice: advice.to_owned(),
        });
    }

    /// Adds a finding for code that is left out. Its JavaScript is kept as a comment, to be completed by hand.
    fn report_omitted(&mut self, span: Span, construct: &str, advice: &str) {
        self.report(span, construct, advice);

        let code = self.source.of(span);
        if !construct.contains(code)
            && let Some(mark) = self.out.marks.last_mut()
        {
            let indentation = self.source.indentation_at(span.start);
            for line in code.split(['\n', '\r']) {
                mark.push_str("\n     ");
                mark.push_str(line.strip_prefix(indentation).unwrap_or(line));
            }
        }
    }

    /// Reports a construct that has no translation; returns the call that aborts the script. `span` has to cover all
    /// the code that this call replaces.
    fn unsupported(&mut self, span: Span, construct: &str, advice: &str) -> rhai::Expr {
        self.report_omitted(span, construct, advice);
        js(
            "unsupported",
            [rhai::Expr::string(format!("{construct} has no translation"))],
        )
    }

    fn push_unsupported(&mut self, span: Span, construct: &str, advice: &str) {
        let stop = self.unsupported(span, construct, advice);
        self.push_unit_effect(stop);
    }
}
