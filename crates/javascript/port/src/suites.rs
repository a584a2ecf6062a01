//! Suites of jsunity: a file with one suite becomes a test file, with a function for each test.
//!
//! A suite is a function that returns an object of tests and hooks, and is passed to `jsunity.run`. Flattening moves
//! its statements to the top level, turns a member such as `testTwoServers` into `function test_two_servers`, and
//! replaces the call with `jsunity.run_tests()`. If any of this could change the meaning, the file stays as it is.

use std::collections::BTreeMap;

use crate::syntax::{
    Body, Declarator, Expr, ExprKind, Function, Key, Name, Pattern, Program, Property, Span, Stmt, StmtKind, has_return,
};
use crate::walk::{self, Identifiers, Visitor};
use crate::wrapper::{top_level_names, uses_own_this};

/// The hooks of a jsunity suite, each with its name in our test files.
const HOOKS: &[(&str, &str)] = &[
    ("setUp", "set_up"),
    ("setUpAll", "set_up_all"),
    ("tearDown", "tear_down"),
    ("tearDownAll", "tear_down_all"),
];

/// ArangoDB's test runner sets these variables to ask a file for a return value instead of running its tests.
pub(crate) const PHASE_NAMES: [&str; 2] = ["getOptions", "runSetup"];

/// A suite whose members have become functions of the file.
pub(crate) struct FlattenedSuite {
    /// Maps each function name to the test's name in arangosh, unless the one can be derived from the other.
    pub(crate) functions: BTreeMap<String, Option<String>>,
}

impl FlattenedSuite {
    /// Returns whether the test runner would call this function although it is not a member of the suite.
    pub(crate) fn would_run(&self, name: &str) -> bool {
        is_called_by_runner(name) && !self.functions.contains_key(name)
    }
}

/// Returns whether a `fn` of this name has a meaning for the test runner.
pub(crate) fn is_called_by_runner(name: &str) -> bool {
    name.starts_with("test_") || name == "cluster" || HOOKS.iter().any(|(_, hook)| *hook == name)
}

/// Replaces a file's suite with the suite's statements and one function for each member.
///
/// `None` if the file has no suite, or several, or one whose tests are not listed in an object literal.
pub(crate) fn flatten(program: &mut Program) -> Option<FlattenedSuite> {
    let mut body = program.body.clone();
    let run_at = only_run_position(&body)?;

    let argument = run_argument(&body[run_at])?;
    let name = argument.name().map(str::to_owned);
    let (suite_at, function) = match &name {
        Some(name) => body
            .iter()
            .enumerate()
            .find_map(|(at, stmt)| Some((at, declared_function(stmt, name)?)))?,
        None => (run_at, argument.function()?),
    };
    let (mut moved, members) = statements_and_members(function)?;

    // The statements of the suite now run where it is declared, and not where it is called.
    let is_movable = suite_at <= run_at
        && (body.iter().take(run_at).skip(suite_at + 1).all(Stmt::is_inert) || moved.iter().all(Stmt::is_inert));
    if !is_movable {
        return None;
    }

    let declared = top_level_names(&moved);
    let functions = declare_members(members, &mut moved)?;

    // The suite's local names move to the top level, so the rest of the file must not use the same names.
    let outer = identifiers_outside(&body, [suite_at, run_at]).names;
    let has_collision = declared
        .iter()
        .any(|name| outer.contains(name) || functions.contains_key(name));

    // The name of the suite disappears and those of its functions are new, so no code may mention any of them.
    let inner = Identifiers::of(std::slice::from_ref(&body[suite_at])).uses;
    let mentions_changed_name = name
        .iter()
        .chain(functions.keys())
        .any(|name| outer.contains(name) || inner.contains(name));
    if mentions_changed_name || has_collision {
        return None;
    }

    let run = run_tests(&body[run_at]);
    if suite_at == run_at {
        moved.push(run);
    } else {
        body[run_at] = run;
    }
    body.splice(suite_at..=suite_at, moved);
    program.body = body;
    Some(FlattenedSuite { functions })
}

/// Converts all members of a suite, and appends their declarations to `statements`. Returns the title of each function
/// by its name, or `None` if a member cannot be converted or two would get the same name.
fn declare_members(members: &[Property], statements: &mut Vec<Stmt>) -> Option<BTreeMap<String, Option<String>>> {
    let mut titles = BTreeMap::new();
    for member in members {
        let MemberFunction { name, title, stmt } = member_function(member.clone())?;
        if titles.insert(name, title).is_some() {
            return None;
        }
        statements.push(stmt);
    }
    Some(titles)
}

/// Returns the identifiers in all statements except those at the `skipped` indexes.
fn identifiers_outside(body: &[Stmt], skipped: [usize; 2]) -> Identifiers {
    let others = body.iter().enumerate().filter(|(at, _)| !skipped.contains(at));
    Identifiers::of(&others.map(|(_, stmt)| stmt.clone()).collect::<Vec<_>>())
}

/// Returns the index of the statement `jsunity.run(suite);`, provided that the file has no other use of `jsunity.run`.
fn only_run_position(body: &[Stmt]) -> Option<usize> {
    let mut runs = RunCallCounter::default();
    walk::all(body, &mut runs);
    if runs.count != 1 {
        return None;
    }
    body.iter().position(|stmt| run_argument(stmt).is_some())
}

/// `function name () { … }` or `const name = function () { … };`
fn declared_function<'s>(stmt: &'s Stmt, name: &str) -> Option<&'s Function> {
    match &stmt.kind {
        StmtKind::Function(function) if function.name.as_ref().is_some_and(|own| own.text == name) => Some(function),
        StmtKind::Declare(_, declarators) => match declarators.as_slice() {
            [
                Declarator {
                    pattern: Pattern::Name(own),
                    init,
                    ..
                },
            ] if own.text == name => init.as_ref()?.function(),
            _ => None,
        },
        _ => None,
    }
}

/// The parts of a function that ends by returning an object literal, whose members do not use each other.
fn statements_and_members(function: &Function) -> Option<(Vec<Stmt>, &[Property])> {
    let Body::Block(body, _) = &function.body else {
        return None;
    };
    let (last, statements) = body.split_last()?;
    let StmtKind::Return(Some(Expr {
        kind: ExprKind::Object(members),
        ..
    })) = &last.kind
    else {
        return None;
    };

    let is_plain = function.params.is_empty() && function.unsupported.is_none() && !statements.iter().any(has_return);
    let uses_this = uses_own_this(body) || members.iter().any(member_uses_this);
    if !is_plain || uses_this {
        return None;
    }
    Some((statements.to_vec(), &members[..]))
}

fn member_uses_this(member: &Property) -> bool {
    let Property::Value { value, .. } = member else {
        return false;
    };
    matches!(value.function(), Some(Function { body: Body::Block(body, _), .. }) if uses_own_this(body))
}

/// Returns `suite` for the statement `jsunity.run(suite);`.
fn run_argument(stmt: &Stmt) -> Option<&Expr> {
    let StmtKind::Expr(expr) = &stmt.kind else { return None };
    let (callee, args) = expr.call()?;
    if is_run(callee) { args.first() } else { None }
}

/// `jsunity.run`
fn is_run(expr: &Expr) -> bool {
    expr.member().is_some_and(|(object, name)| {
        let is_required = matches!(&object.kind, ExprKind::Call { args, .. }
            if matches!(args.as_slice(), [Expr { kind: ExprKind::Str(module), .. }] if module == "jsunity"));
        name == "run" && (object.name() == Some("jsunity") || is_required)
    })
}

/// Replaces `jsunity.run(suite)` by a call that runs the functions of the file.
fn run_tests(stmt: &Stmt) -> Stmt {
    let mut stmt = stmt.clone();
    if let StmtKind::Expr(Expr {
        kind: ExprKind::Call { callee, args, .. },
        ..
    }) = &mut stmt.kind
    {
        args.clear();
        if let ExprKind::Member { name, .. } = &mut callee.kind {
            "run_tests".clone_into(name);
        }
    }

    stmt
}

/// A test or hook that has become a function declaration.
struct MemberFunction {
    name: String,
    /// The name of the test in arangosh, if it cannot be derived from `name`.
    title: Option<String>,
    stmt: Stmt,
}

/// Returns whether jsunity passes the name of the current test to this member.
fn takes_test_name(key: &str) -> bool {
    matches!(key, "setUp" | "tearDown")
}

/// Turns a suite member into a function.
///
/// Returns `None` if it is neither a test nor a hook, or if the test runner could not call it as a plain `fn`.
fn member_function(member: Property) -> Option<MemberFunction> {
    let Property::Value {
        key: Key::Name(key),
        value,
        span,
        ..
    } = member
    else {
        return None;
    };

    let mut function = match value.kind {
        ExprKind::Function(function) => *function,
        // `setUp` or `setUp: helper.setUp`
        ExprKind::Name(_) | ExprKind::Member { .. } => forwarding_function(value, &key, span),
        _ => return None,
    };

    let hook = HOOKS
        .iter()
        .find(|(name, _)| *name == key)
        .map(|(_, hook)| (*hook).to_owned());
    if hook.is_none() && !key.starts_with("test") {
        return None;
    }

    if !can_become_fn(&function, &key) {
        return None;
    }

    let name = hook.clone().unwrap_or_else(|| function_name(&key));
    let needs_title = hook.is_none() && camel_case(&name) != key;
    let title = if needs_title { Some(key) } else { None };

    // Names are identified by offset. Use the end of the member, since a variable may be at its start.
    let at = Span {
        start: span.end - 1,
        end: span.end,
    };
    function.name = Some(Name {
        text: name.clone(),
        span: at,
    });

    let stmt = Stmt {
        kind: StmtKind::Function(function),
        span,
    };
    Some(MemberFunction { name, title, stmt })
}

/// Returns whether the member `key` can become a `fn` that takes just the arguments that the test runner passes.
fn can_become_fn(function: &Function, key: &str) -> bool {
    let max_params = if takes_test_name(key) { 1 } else { 0 };
    let has_plain_params = function.params.len() <= max_params
        && function.rest.is_none()
        && function.params.iter().all(|param| matches!(param, Pattern::Name(_)));
    let has_other_name = function.name.as_ref().is_some_and(|own| own.text != key);
    has_plain_params && !has_other_name && function.unsupported.is_none()
}

/// Builds a function that calls `callee`. For `setUp` and `tearDown`, it passes on the name of the test.
fn forwarding_function(callee: Expr, key: &str, span: Span) -> Function {
    // The parameter also needs a unique offset, so it takes the one before the function's name.
    let at = Span {
        start: span.end - 2,
        end: span.end - 1,
    };
    let mut params = Vec::new();
    let mut args = Vec::new();
    if takes_test_name(key) {
        let name = "name".to_owned();
        args.push(Expr {
            kind: ExprKind::Name(name.clone()),
            span: at,
        });
        params.push(Pattern::Name(Name { text: name, span: at }));
    }

    let call = ExprKind::Call {
        callee: Box::new(callee),
        args,
        optional: false,
    };
    let call = Stmt {
        kind: StmtKind::Expr(Expr { kind: call, span }),
        span,
    };

    Function {
        name: None,
        params,
        rest: None,
        body: Body::Block(vec![call], span),
        arrow: false,
        unsupported: None,
        span,
    }
}

/// `testTwoServers` becomes `test_two_servers`, `testIndexCRUD` `test_index_crud`.
fn function_name(test: &str) -> String {
    let letters: Vec<char> = test["test".len()..].chars().collect();
    let mut name = String::from("test_");
    for (at, letter) in letters.iter().enumerate() {
        let before = at.checked_sub(1).map(|at| letters[at]);
        let ends_word = before.is_some_and(|before| {
            let ends_acronym = before.is_uppercase() && letters.get(at + 1).is_some_and(|next| next.is_lowercase());
            before.is_lowercase() || before.is_ascii_digit() || ends_acronym
        });
        if letter.is_uppercase() && ends_word && !name.ends_with('_') {
            name.push('_');
        }
        if letter.is_ascii_alphanumeric() {
            name.push(letter.to_ascii_lowercase());
        } else if !name.ends_with('_') {
            name.push('_');
        }
    }

    match name.trim_end_matches('_') {
        "test" => "test_suite".to_owned(),
        name => name.to_owned(),
    }
}

/// `test_two_servers` becomes `testTwoServers`, as `jsunity::run_tests` prints it.
fn camel_case(function: &str) -> String {
    let mut words = function.split('_');
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |mut name, word| {
        let mut letters = word.chars();
        name.extend(letters.next().map(|letter| letter.to_ascii_uppercase()));
        name + letters.as_str()
    })
}

/// Number of uses of `jsunity.run`.
#[derive(Default)]
struct RunCallCounter {
    count: usize,
}

impl Visitor for RunCallCounter {
    fn expr(&mut self, expr: &Expr) {
        if is_run(expr) {
            self.count += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn test_names_become_snake_case_function_names() {
        for (test, function, title) in [
            ("testTwoServers", "test_two_servers", None),
            ("testIndexCRUD", "test_index_crud", Some("testIndexCRUD")),
            ("testA1B", "test_a1_b", None),
            ("test_already", "test_already", Some("test_already")),
            ("testAQLQuery", "test_aql_query", Some("testAQLQuery")),
            ("test: with words", "test_with_words", Some("test: with words")),
        ] {
            assert_eq!(function_name(test), function);
            let differs = camel_case(function) != test;
            let needed_title = if differs { Some(test) } else { None };
            assert_eq!(needed_title, title, "{test}");
        }
    }
}
