//! The one pass that adapts the syntax tree of a text before it runs.
//!
//! | Module | Rule |
//! |---|---|
//! | `breakpoints` | `breakpoint()` sees the variables around it |
//! | `operands` | a failed assertion knows the values that it has compared |
//! | `key_order` | the keys of a `js::object` keep their order |
//! | `pointers` | closures and `Fn` refer to the functions of their own file |
//! | `receivers` | a closure can use the handle with which its chain begins |
//! | `membership` | `in` and `!in` do not copy their container |
//! | `library_options` | the functions of the standard library check their options |
//! | `link::Tracker` | the run knows its current line |
//!
//! `visit` knows the shape of the tree, `survey` collects facts about the whole text for the rules, and `node` makes
//! their replacements. To add a rule, write a file like `receivers`, and apply it in `Pass::expression`.

pub(crate) mod breakpoints;
mod key_order;
mod library_options;
mod map_literals;
mod membership;
pub(crate) mod node;
mod operands;
mod pointers;
mod receivers;
mod survey;
mod visit;

use rhai::{AST, Expr, FnCallExpr, Module, OP_CONTAINS, ParseError, Position, ScriptFuncDef, Shared, Stmt, Token};

use crate::link::{Tracker, Tracking};
use membership::Membership;
use operands::{Claim, OPERATORS};
use pointers::Closures;
use visit::Part;

pub use key_order::written_key;
pub(crate) use map_literals::MapLiterals;
pub use operands::{Comparison, Operands};
pub(crate) use survey::{Signature, Survey};

/// A parsed text.
pub struct SyntaxTree {
    statements: Vec<Stmt>,
    functions: Vec<ScriptFuncDef>,
    literals: MapLiterals,
    pub(crate) survey: Survey,
}

/// How a text is going to be run.
pub(crate) struct Destination<'a> {
    /// Its name in errors.
    pub(crate) name: &'a str,
    /// Tells it from earlier texts of the same name whose closures can still be called.
    pub(crate) instance: usize,
    /// The functions of the session that it continues, if it is an input.
    pub(crate) session: Option<&'a Module>,
    /// Its path, if it is a module of the standard library.
    pub(crate) library: Option<&'a str>,
    pub(crate) tracking: Tracking,
}

impl SyntaxTree {
    pub(crate) fn new(ast: AST, literals: MapLiterals) -> Self {
        let mut statements = ast.statements().to_vec();
        let functions: Vec<_> = ast.iter_fn_def().cloned().collect();
        // Without the other references, the functions need not be copied.
        drop(ast);
        let mut functions: Vec<_> = functions.into_iter().map(Shared::unwrap_or_clone).collect();

        Self {
            survey: Survey::of(&mut statements, &mut functions),
            statements,
            functions,
            literals,
        }
    }

    /// Returns the tree for a reader, such as `check`: no rule is applied, and map literals have all their members.
    pub fn into_written(mut self) -> AST {
        let bodies = self.functions.iter_mut().map(visit::body);
        for statement in bodies
            .flat_map(|body| body.statements_mut())
            .chain(&mut self.statements)
        {
            Part::Statement(statement).walk(&mut |part| {
                if let Part::Expression(literal) = part {
                    self.literals.restore(literal);
                }
            });
        }
        AST::new(self.statements, library(self.functions))
    }

    /// Applies all rules.
    pub(crate) fn rewrite(mut self, destination: &Destination<'_>) -> Result<(AST, Survey), ParseError> {
        if let Some(functions) = destination.session {
            self.survey.add_session(functions);
        }

        let mut pass = Pass {
            survey: &self.survey,
            literals: &self.literals,
            closures: Closures::rename(&mut self.functions, (destination.name, destination.instance)),
            tracker: destination.tracking.top_level(),
            calls: 0,
            error: None,
        };
        self.statements
            .iter_mut()
            .for_each(|statement| pass.statement(statement));
        for function in &mut self.functions {
            pass.tracker = destination.tracking.function(function);
            let body = visit::body(function);
            body.statements_mut()
                .iter_mut()
                .for_each(|statement| pass.statement(statement));
            if let Some(tracker) = &pass.tracker {
                function.body = tracker.function_body(std::mem::take(body));
            }
        }

        if let Some(error) = pass.error {
            return Err(error);
        }
        if let Some(module) = destination.library {
            library_options::apply(module, &mut self.functions);
        }
        let ast = AST::new_with_source(self.statements, library(self.functions), destination.name);
        Ok((ast, self.survey))
    }
}

fn library(functions: Vec<ScriptFuncDef>) -> Module {
    Module::from(functions.into_iter().map(Shared::new))
}

struct Pass<'a> {
    survey: &'a Survey,
    literals: &'a MapLiterals,
    closures: Closures,
    /// Set in tracked code, except within an expression whose line is set already.
    tracker: Option<Tracker>,
    /// The number of calls so far that can fail or wait.
    calls: usize,
    error: Option<ParseError>,
}

impl Pass<'_> {
    fn statement(&mut self, statement: &mut Stmt) {
        Part::Statement(statement).children(&mut |child| match child {
            Part::Expression(expression) if !matches!(expression, Expr::Stmt(_)) => self.line(expression),
            child => self.visit(child),
        });

        if let (Stmt::TryCatch(flow, _), Some(tracker)) = (statement, &self.tracker) {
            tracker.watch(&mut flow.body);
        }
    }

    /// Visits an expression that is directly in a statement. In tracked code, it sets the line if it calls anything.
    fn line(&mut self, expression: &mut Expr) {
        let (start, calls, tracker) = (expression.start_position(), self.calls, self.tracker.take());
        self.expression(expression, None);

        if let Some(tracker) = tracker.as_ref().filter(|_| self.calls > calls) {
            *expression = tracker.line(expression.take(), start);
        }
        self.tracker = tracker;
    }

    fn visit(&mut self, part: Part<'_>) {
        match part {
            Part::Statement(statement) => self.statement(statement),
            Part::Expression(expression) => self.expression(expression, None),
            Part::Target(_) => part.children(&mut |child| self.visit(child)),
        }
    }

    /// A rule looks at an expression before its children are visited, because nothing can look into a node.
    ///
    /// `claim` is set if the expression is the condition of an assertion, or a part of it below `&&`, `||` and `!`.
    fn expression(&mut self, expression: &mut Expr, claim: Option<Claim>) {
        if let Expr::FnCall(call, _) | Expr::MethodCall(call, _) = expression {
            self.calls += usize::from(Tracker::is_tracked_call(call));
        }

        let replacement = match expression {
            Expr::FnCall(call, position) => self.call(call, *position, claim),
            Expr::DynamicConstant(..) => self.closures.node(expression),
            Expr::And(parts, _) | Expr::Or(parts, _) => {
                parts.iter_mut().for_each(|part| self.expression(part, claim));
                None
            }
            _ => {
                let is_chain = matches!(expression, Expr::Dot(..) | Expr::Index(..));
                let root = is_chain.then(|| receivers::captured_root(expression, self.survey));
                Part::Expression(expression).children(&mut |child| self.visit(child));
                root.flatten().map(|root| receivers::node(expression.take(), root))
            }
        };
        if let Some(replacement) = replacement {
            *expression = replacement;
        }
    }

    /// Visits the call of a function or an operator, and returns its replacement, if any.
    fn call(&mut self, call: &mut FnCallExpr, position: Position, claim: Option<Claim>) -> Option<Expr> {
        if let Err(error) = key_order::apply(call, self.literals) {
            self.error.get_or_insert(error);
        }
        let is_membership = self.survey.is_built_in(call, OP_CONTAINS, 2);
        let is_in_place = is_membership && membership::is_in_place(call, self.survey);
        // The item comes first only in `item in container`, not in an explicit call of `contains(…)`.
        let is_operator_in = is_membership && call.args[1].start_position() < position;

        // Assertions are recognized by name only. That is harmless for an unrelated `assert`, whose arguments stay.
        let mut inner_claim = match (call.name.as_str(), claim) {
            ("assert", _) if !call.is_qualified() => Some(Claim {
                assertion: position,
                expected: true,
            }),
            ("!", Some(claim)) => Some(Claim {
                expected: !claim.expected,
                ..claim
            }),
            _ => None,
        };
        for argument in &mut call.args {
            self.expression(argument, inner_claim.take());
        }

        let membership = |call: &FnCallExpr| Membership::new(Box::new(call.clone()), position, is_in_place);
        match (claim, &call.op_token) {
            (Some(claim), Some(operator)) if OPERATORS.contains(operator) => {
                let (left, right) = (call.args[0].take(), call.args[1].take());
                Some(claim.comparison(left, operator.literal_syntax(), right, position))
            }
            (Some(claim), operator) if is_operator_in => {
                Some(claim.membership(membership(call), *operator == Some(Token::NotIn), position))
            }
            _ if is_in_place => Some(membership(call).into_node()),
            _ if self.survey.is_built_in(call, "Fn", 1) => Some(pointers::named(call.args[0].take(), position)),
            _ if self.survey.is_built_in(call, breakpoints::NAME, 0) => Some(breakpoints::node(position)),
            _ => None,
        }
    }
}
