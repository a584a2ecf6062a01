//! JavaScript that is typed or given on the command line: an *entry*.
//!
//! Unlike a file, an entry has a value: the value of its last statement. In a session it also shares its variables
//! with the entries before and after it. Both are expressed by edits of the JavaScript, so that the later passes see an
//! ordinary file.
//!
//! For example, `n + 1` becomes `var n; return n + 1` if the session has a variable `n`. The emitter knows that such a
//! variable exists already.
//!
//! This module also splits text into entries, which `joined_entries` joins into one program.

use agencysh_runtime::script::engine::LAST_VALUE_VARIABLE;

use crate::names::rhai_name;
use crate::paths::Path;
use crate::rhai::{self, js};
use crate::scopes::Scopes;
use crate::source::{JsSource, SourceEdit};
use crate::syntax::{
    Class, Expr, ExprKind, Function, Name, Pattern, Program, Span, Stmt, StmtKind, for_each_child, has_return,
};
use crate::walk::{self, Visitor};
use crate::{Finding, SessionNames, TranslateError, parser, wrapper};

/// The variable for the value of a statement such as a loop.
const KEPT_VALUE: &str = "last_value__";

/// The number of places at which text is tried to be cut off before its syntax error. Each takes a parse.
const MAX_CUTS: usize = 20;

impl SessionNames {
    pub(crate) fn has_variable(&self, name: &str) -> bool {
        self.variables.iter().any(|variable| variable == name)
    }
}

/// Reports variables that would have to be renamed in Rhai, since later entries could not find them.
pub(crate) fn renamed_variables(source: &JsSource, scopes: &Scopes<'_>) -> Vec<Finding> {
    if scopes.session.is_none() {
        return Vec::new();
    }

    let mut findings = Vec::new();
    for (id, binding) in scopes.bindings.iter().enumerate() {
        if scopes.is_top_level(id) && rhai_name(&binding.name) != binding.name {
            findings.push(Finding {
                line: source.line_of(binding.at),
                construct: format!("the variable {}", binding.name),
                advice: "Rhai does not accept this name; give the variable another one".to_owned(),
            });
        }
    }
    findings
}

/// Declares the variables that an entry shares with its session.
pub(crate) fn in_session(source: &JsSource, session: &SessionNames) -> Result<JsSource, TranslateError> {
    let source = with_last_value(source)?;
    source.edited(declarations(&as_written(&source.text), session))
}

/// Returns whether the last statement is one that has a value in Rhai, too. An assignment or a loop has none there, and
/// the code that would keep its value cannot change a map of Rhai.
pub(crate) fn has_value_in_rhai(source: &JsSource) -> bool {
    let program = as_written(&source.text);
    let last = program.body.iter().rfind(|stmt| !stmt.is_empty());
    let Some(StmtKind::Expr(expr)) = last.map(|stmt| &stmt.kind) else {
        return false;
    };
    !matches!(expr.kind, ExprKind::Assign { .. } | ExprKind::Update { .. })
}

/// Lets a script return the value of its last statement, and declares the `outer` variables that it uses.
pub(crate) fn with_value(source: JsSource, outer: &[String]) -> Result<JsSource, TranslateError> {
    let mut edits = Vec::new();
    if !outer.is_empty() {
        edits.push(outer_declarations(&source, outer));
    }

    let last = last_executed(&source.program.body);
    // If the script ends with a wrapper, `(function () { … })()`, its value is the result of that call.
    match source.wrapper {
        Some(wrapper) if last.is_none_or(|last| last.span.end <= wrapper.end) => {
            edits.push(insertion(wrapper.start, "return ".to_owned()));
        }
        _ => return_last_value(&source.program.body, &mut edits),
    }

    if edits.is_empty() {
        return Ok(source);
    }
    source.edited(edits)
}

/// Returns the edit that declares those of the `outer` variables that a script may use.
fn outer_declarations(source: &JsSource, outer: &[String]) -> SourceEdit {
    let scopes = Scopes::of(&source.program.body);
    // The text of an `eval` may use any of them. A `var` is hoisted, so it can be declared at the end.
    let may_use = |name: &&String| scopes.globals.contains_key(*name) || scopes.globals.contains_key("eval");
    let declarations = outer.iter().filter(may_use).map(|name| format!("\n;var {name};"));
    insertion(source.text.len(), declarations.collect())
}

/// The last statement other than the declaration of a function, which has no effect on the value of a script.
fn last_executed(body: &[Stmt]) -> Option<&Stmt> {
    body.iter()
        .rfind(|stmt| !stmt.is_empty() && !matches!(stmt.kind, StmtKind::Function(_)))
}

/// Calls `visit` with each statement whose value may be that of `body`, and with the statements around it.
fn for_each_last(body: &[Stmt], visit: &mut dyn FnMut(&Stmt, &[Stmt])) {
    let Some(last) = last_executed(body) else { return };
    match &last.kind {
        StmtKind::Block(body) => for_each_last(body, visit),
        StmtKind::If { then, otherwise, .. } => {
            for branch in std::iter::once(then).chain(otherwise) {
                for_each_last(std::slice::from_ref(branch), visit);
            }
        }
        StmtKind::Try { body, handler, .. } => {
            for_each_last(body.statements(), visit);
            for_each_last(handler.as_ref().map_or(&[], |handler| handler.body.statements()), visit);
        }
        _ => visit(last, body),
    }
}

/// Puts `return` before each expression whose value may be that of `body`.
fn return_last_value(body: &[Stmt], edits: &mut Vec<SourceEdit>) {
    for_each_last(body, &mut |last, body| match &last.kind {
        StmtKind::Debugger => return_after_pause(body, last, edits),
        // A `return` would end the loop early, so the latest value is kept in a variable.
        _ if last.is_loop() || matches!(last.kind, StmtKind::Labeled(..)) => {
            edits.push(insertion(last.span.start, format!("{{ let {KEPT_VALUE}; ")));
            keep_values(last, edits);
            edits.push(insertion(last.span.end, format!("; return {KEPT_VALUE}; }}")));
        }
        _ if has_value(last) => edits.push(insertion(last.span.start, "return ".to_owned())),
        _ => {}
    });
}

/// Stores the value of `body` in [`KEPT_VALUE`].
fn keep_last_value(body: &[Stmt], edits: &mut Vec<SourceEdit>) {
    for_each_last(body, &mut |last, body| match &last.kind {
        StmtKind::Debugger => {
            let earlier = body.partition_point(|stmt| stmt.span.start < last.span.start);
            keep_last_value(&body[..earlier], edits);
        }
        _ => keep_values(last, edits),
    });
}

/// Returns the value of the statement before a final `debugger`, which has no value but must still pause.
///
/// `value; debugger;` becomes `try { return value; } finally { debugger; }`.
fn return_after_pause(body: &[Stmt], debugger: &Stmt, edits: &mut Vec<SourceEdit>) {
    let mut earlier = body.iter().filter(|stmt| stmt.span.start < debugger.span.start);
    let Some(last) = earlier.rfind(|stmt| !matches!(stmt.kind, StmtKind::Empty | StmtKind::Debugger)) else {
        return;
    };

    let mut returns = Vec::new();
    return_last_value(std::slice::from_ref(last), &mut returns);
    if !returns.is_empty() {
        edits.push(insertion(last.span.start, "try { ".to_owned()));
        edits.append(&mut returns);
        edits.push(insertion(last.span.end, " } finally {".to_owned()));
        edits.push(insertion(debugger.span.end, " }".to_owned()));
    }
}

/// Stores the value of each expression that is a statement, such as those of a loop, in [`KEPT_VALUE`].
fn keep_values(stmt: &Stmt, edits: &mut Vec<SourceEdit>) {
    if let StmtKind::Expr(value) = &stmt.kind {
        edits.push(insertion(stmt.span.start, format!("{KEPT_VALUE} = (")));
        edits.push(insertion(value.span.end, ")".to_owned()));
    }
    for_each_child(stmt, &mut |child| keep_values(child, edits));
}

/// Returns the Rhai that runs an entry of a session in JavaScript. Its variables and its value become global.
pub fn global_entry(name: &str, text: &str) -> String {
    let value = js("execute_script", [text, name].map(rhai::Expr::string));
    let kind = rhai::StmtKind::Value(js(
        "set_member",
        [js("globals", []), rhai::Expr::string("_last"), value],
    ));

    let line = 1;
    let has_shebang = false;
    let breaks_long_lines = false;
    let (script, _lines) = rhai::print(&[rhai::Stmt::new(kind, line)], has_shebang, breaks_long_lines);
    script
}

/// Returns whether `text` fits JavaScript's grammar.
pub fn is_valid(text: &str) -> bool {
    parser::parse(text).is_ok()
}

/// Like [`is_valid`], but also false for a script that JavaScript refuses for another reason, as it does `const a;`.
pub fn is_valid_script(text: &str) -> bool {
    parser::parse_script(text, None).is_ok()
}

/// Returns whether `text` is one expression, declaration or `throw` that cannot change a variable before its last step.
/// It has no function or class in it, and at most one assignment, which is the whole statement.
pub fn is_simple_statement(text: &str) -> bool {
    #[derive(Default)]
    struct Parts {
        has_body: bool,
        assignments: usize,
    }
    impl Visitor for Parts {
        fn expr(&mut self, expr: &Expr) {
            self.assignments += usize::from(is_assignment(expr));
        }

        fn function(&mut self, _: &Function) {
            self.has_body = true;
        }

        fn class(&mut self, _: &Class) {
            self.has_body = true;
        }
    }

    let program = as_written(text);
    let mut statements = program.body.iter().filter(|stmt| !stmt.is_empty());
    let (Some(stmt), None) = (statements.next(), statements.next()) else {
        return false;
    };

    let mut parts = Parts::default();
    walk::stmt(stmt, &mut parts);
    let outermost = match &stmt.kind {
        StmtKind::Expr(expr) => usize::from(is_assignment(expr)),
        StmtKind::Declare(_, declarators) if declarators.len() == 1 => 0,
        StmtKind::Throw(_) => 0,
        _ => return false,
    };
    !parts.has_body && parts.assignments == outermost
}

fn is_assignment(expr: &Expr) -> bool {
    matches!(
        expr.kind,
        ExprKind::Assign { .. } | ExprKind::Compound { .. } | ExprKind::Update { .. }
    )
}

/// Splits text after each line that ends a statement, as a shell reads it. Functions stay with the statement that
/// follows them, since they may call each other. The statement with a syntax error stays with the rest of the text.
pub fn split_entries(text: &str) -> Vec<&str> {
    let Program { body, comments } = match parser::parse(text) {
        Ok(program) => program,
        Err(error) => return split_before_error(text, error.offset),
    };
    let is_in_comment = |at: usize| {
        comments
            .iter()
            .any(|comment| (comment.span.start..comment.span.end).contains(&at))
    };

    let mut entries = Vec::new();
    let mut start = 0;
    // A `return` must skip the remaining lines.
    for (stmt, next) in body
        .iter()
        .take_while(|stmt| !has_return(stmt))
        .zip(body.iter().skip(1))
    {
        let line_end =
            (stmt.span.end..next.span.start).rfind(|at| text.as_bytes()[*at] == b'\n' && !is_in_comment(*at));
        if let Some(end) = line_end
            && !declares_function(stmt)
        {
            entries.push(text[start..end].trim());
            start = end;
        }
    }

    entries.push(text[start..].trim());
    entries
}

/// Splits off the statements that end before the line of a syntax error, and would have run if they had been typed.
fn split_before_error(text: &str, error_offset: usize) -> Vec<&str> {
    let indentation = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let first_line = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
    // A line that is indented further belongs to an earlier one.
    let may_begin_statement = |at: &usize| {
        let rest = &text[*at..];
        indentation(rest) <= indentation(first_line) && !rest.starts_with(['\r', '\n'])
    };

    let line_starts = text.rmatch_indices('\n').map(|(at, _)| at + 1);
    let cuts = line_starts
        .skip_while(|at| *at > error_offset)
        .filter(may_begin_statement);
    let has_statements = |at: &usize| !as_written(&text[..*at]).body.is_empty();
    let Some(cut) = cuts.take(MAX_CUTS).find(has_statements) else {
        return vec![text.trim()];
    };

    let mut entries = split_entries(&text[..cut]);
    entries.push(text[cut..].trim());
    entries
}

/// Lets an entry print its value, and store it as `_last` if it `is_kept`.
pub fn with_printed_value(entry: &str, is_kept: bool) -> String {
    let printed = |value: &str| {
        if is_kept {
            format!("print({LAST_VALUE_VARIABLE} = {value});")
        } else {
            format!("print({value});")
        }
    };

    let program = as_written(entry);
    if let Some(last) = last_executed(&program.body)
        && let StmtKind::Expr(expr) = &last.kind
        && !matches!(expr.kind, ExprKind::Sequence(_))
    {
        let Span { start, end } = last.span;
        let value = entry[start..end].trim_end_matches(';');
        return format!("{}{}{}", &entry[..start], printed(value), &entry[end..]);
    }

    let mut edits = Vec::new();
    keep_last_value(&program.body, &mut edits);
    let mut statements = entry.to_owned();
    for (span, text) in edits.iter().rev() {
        statements.insert_str(span.start, text);
    }
    format!("var {KEPT_VALUE};\n{statements}\n{}", printed(KEPT_VALUE))
}

pub(crate) fn declares_function(stmt: &Stmt) -> bool {
    match &stmt.kind {
        StmtKind::Function(_) | StmtKind::Class(_) => true,
        StmtKind::Declare(_, declarators) => {
            let mut values = declarators.iter().filter_map(|declarator| declarator.init.as_ref());
            values.any(|value| value.function().is_some())
        }
        _ => false,
    }
}

/// Lets `_` mean the last value, as it does in the session's Rhai. In a file it would be lodash.
fn with_last_value(source: &JsSource) -> Result<JsSource, TranslateError> {
    let scopes = Scopes::of(&source.program.body);
    let uses = scopes.globals.get("_").into_iter().flatten();
    let names = uses.filter_map(|usage| usage.expr);
    source.edited(names.map(|name| (name.span, LAST_VALUE_VARIABLE.to_owned())).collect())
}

/// Parses a script without the changes that [`JsSource`] makes to its tree.
///
/// Text with a syntax error yields an empty program.
fn as_written(text: &str) -> Program {
    parser::parse(text).unwrap_or_default()
}

/// Declares the session variables that the entry uses, and the variables that it creates by assigning to them.
fn declarations(program: &Program, session: &SessionNames) -> Vec<SourceEdit> {
    let scopes = Scopes::of(&program.body);
    let mentioned = scopes
        .globals
        .keys()
        .cloned()
        .chain(wrapper::top_level_names(&program.body));
    let mut names: Vec<String> = mentioned.filter(|name| session.has_variable(name)).collect();

    let mut edits = Vec::new();
    for name in scopes.assigned_globals() {
        if session.has_variable(&name) || session.globals.contains(&name) || Path::is_predefined(&name) {
            continue;
        }
        // `orders = db._create("orders")` reads best as one `let`.
        let mut statements = program.body.iter();
        match statements.find(|stmt| assigned_name(stmt).is_some_and(|assigned| assigned.text == name)) {
            Some(assignment) => edits.push(insertion(assignment.span.start, "var ".to_owned())),
            None => names.push(name),
        }
    }

    names.sort();
    if let Some(first) = program.body.first()
        && !names.is_empty()
    {
        edits.insert(0, insertion(first.span.start, format!("var {}; ", names.join(", "))));
    }
    edits
}

/// Returns `name` for the statement `name = value`.
fn assigned_name(stmt: &Stmt) -> Option<&Name> {
    let StmtKind::Expr(expr) = &stmt.kind else { return None };
    let ExprKind::Assign { target, .. } = &expr.kind else {
        return None;
    };
    match &**target {
        Pattern::Name(name) if name.span.start == stmt.span.start => Some(name),
        _ => None,
    }
}

/// Returns whether a statement may have a value. A `forEach` call has none, which leaves it free to become a loop.
fn has_value(stmt: &Stmt) -> bool {
    let StmtKind::Expr(expr) = &stmt.kind else { return false };
    !matches!(&expr.kind, ExprKind::Call { callee, .. } if matches!(callee.member(), Some((_, "forEach"))))
}

fn insertion(at: usize, text: String) -> SourceEdit {
    (Span::at(at), text)
}
