//! Finds changes of copies: JavaScript would have changed the original, too.
//!
//! The rule: two variables have the same value in JavaScript, one of them is changed in place, and the other is used afterwards.

mod aliases;
mod calls;
mod function;
mod results;

use std::collections::HashMap;

use rhai::{AST, ASTNode, Expr, FnCallExpr, Position, ScriptFuncDef, Shared, Stmt};

use super::closures::NamedClosures;
use crate::ast_path::body;
use crate::in_place::copying_call;
use aliases::AccessPath;
use function::Function;

/// Maximum number of calls through which changes of arguments are followed.
const MAX_CALLS: usize = 4;

/// A change that has another effect than in JavaScript.
pub(super) struct LostChange {
    /// The variable that is changed.
    pub(super) name: String,
    pub(super) position: Position,
    pub(super) origin: Origin,
}

impl LostChange {
    pub(super) fn new(name: String, position: Position, origin: Origin) -> Self {
        Self { name, position, origin }
    }
}

/// Why a change has another effect.
pub(super) enum Origin {
    /// The variable has a copy of this value.
    Copy(String),
    /// This variable has a copy of the value.
    Holder(String),
    /// A parameter: the function that calls it keeps its value.
    Parameter,
    /// `const x = #{}`, which cannot be changed
    Constant,
    /// `for x in list` around `x = 1`
    LoopVariable(Position),
    /// `for x in list` around `list.push(1)`
    GrowingLoop(Position),
    /// `for i in 0..list.len()` around `list.push(1)`
    ChangedLength(Position),
    /// `for i in 0..n` around `i += 1`
    Counter(Position),
}

/// Effects of the functions of a script on their arguments, by name.
type Summaries = HashMap<String, Summary>;

#[derive(Default, PartialEq)]
struct Summary {
    /// The function around a closure, which has its variables.
    function: String,
    changes: Vec<ChangedParameter>,
    /// Parts of the result that are parts of arguments, or of variables around a closure.
    results: Vec<ResultPart>,
    /// True if the function changes `this`.
    changes_this: bool,
}

/// A change in an argument of a function.
#[derive(Clone, PartialEq)]
struct ChangedParameter {
    parameter: usize,
    name: String,
    /// The changed array or map in the argument.
    keys: Vec<String>,
    /// The key that gets another value; `None` if the whole array or map is changed.
    member: Option<String>,
    position: Position,
}

#[derive(Clone, PartialEq)]
struct ResultPart {
    /// Where it is in the result.
    keys: Vec<String>,
    source: ResultSource,
}

#[derive(Clone, PartialEq)]
enum ResultSource {
    Argument(usize, Vec<String>),
    Variable(AccessPath),
}

/// A script with the results of the last iteration.
struct Script {
    closures: HashMap<String, (Shared<ScriptFuncDef>, Vec<Stmt>)>,
    named_closures: NamedClosures,
    /// True if functions may get values whose parts are shared.
    has_shared_values: bool,
    summaries: Summaries,
}

/// Returns the lost changes of a script, which was compiled without optimizations.
pub(super) fn lost_changes(ast: &AST) -> Vec<LostChange> {
    let with_body = |one: &Shared<ScriptFuncDef>| (Shared::clone(one), statements(one));
    let functions = ast.iter_fn_def().map(|one| (one.name.to_string(), with_body(one)));
    let (closures, functions): (HashMap<_, _>, Vec<_>) = {
        let (closures, functions): (Vec<_>, Vec<_>) =
            functions.partition(|(name, _)| name.starts_with(crate::resolver::CLOSURE_PREFIX));
        (closures.into_iter().collect(), functions)
    };
    let mut script = Script {
        closures,
        named_closures: NamedClosures::of(ast),
        has_shared_values: has_shared_values(ast),
        summaries: Summaries::new(),
    };
    for iteration in 1.. {
        let mut found = Vec::new();
        let mut summaries = Summaries::new();
        let mut analyse = |name: &str, parameters: &[_], statements: &[Stmt]| {
            let function = Function::of(&script, name, parameters, statements);
            function.finish(&mut summaries, &mut found);
        };
        analyse("", &[], ast.statements());
        for (name, (function, statements)) in &functions {
            analyse(&function_key(name, function.params.len()), &function.params, statements);
        }
        if iteration == MAX_CALLS || summaries == script.summaries {
            return found;
        }
        script.summaries = summaries;
    }
    Vec::new()
}

/// Functions of the same name have different numbers of parameters.
fn function_key(name: &str, parameters: usize) -> String {
    format!("{name}/{parameters}")
}

/// Returns the statements of a function.
fn statements(function: &Shared<ScriptFuncDef>) -> Vec<Stmt> {
    let mut statements = Vec::new();
    body(function).walk(&mut |nodes| {
        if let [ASTNode::Stmt(statement)] = nodes {
            statements.push((*statement).clone());
        }
        true
    });
    statements
}

/// Returns whether a script makes values whose parts are shared: `js::value(…)`.
fn has_shared_values(ast: &AST) -> bool {
    let mut found = false;
    ast.walk(&mut |nodes| {
        found |= matches!(
            nodes.last(),
            Some(ASTNode::Expr(Expr::FnCall(call, _)))
                if call.name == "value" && call.namespace.path.first().is_some_and(|root| root.name == "js")
        );
        !found
    });
    found
}

pub(super) fn is_changing(call: &FnCallExpr) -> bool {
    copying_call(&call.name, call.args.len()).is_some()
}
