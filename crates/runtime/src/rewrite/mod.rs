//! The one pass that adapts the syntax tree of a text before it runs.
//!
//! | Module | Rule |
//! |---|---|
//! | `breakpoints` | `breakpoint()` sees the variables around it |
//! | `operands` | a failed assertion knows the values that it has compared |
//! | `evidence` | no assertion holds, and no test goes on, because a value is missing or of another type |
//! | `secrets` | an assertion or a wait knows that a value was read under a secret name |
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
mod evidence;
mod key_order;
mod library_options;
mod map_literals;
mod membership;
pub(crate) mod node;
mod operands;
mod pointers;
mod receivers;
mod secrets;
mod survey;
mod visit;

use std::collections::HashMap;

use rhai::{
    AST, Expr, FnCallExpr, FnPtr, ImmutableString, Module, OP_CONTAINS, ParseError, Position, ScriptFuncDef, Shared,
    Stmt, Token,
};

use crate::link::{Tracker, Tracking};
use evidence::{Operand, mentions_unit};
use membership::Membership;
use operands::{Claim, OPERATORS, Operation};
use pointers::Closures;
use secrets::Keys;
use visit::Part;

pub(crate) use evidence::Evidence;
pub use key_order::written_key;
pub(crate) use map_literals::MapLiterals;
pub use operands::{Comparison, Operands};
pub use secrets::has_secret_argument;
pub(crate) use survey::{Signature, Survey};

/// Prefix of the engine's names for closures.
pub const CLOSURE_PREFIX: &str = "anon$";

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
    pub(crate) evidence: Evidence,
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

        // A closure inherits its claim from the code around it, which therefore comes first.
        self.functions.sort_by_key(|function| function.body.start_position());
        let written_names: Vec<_> = self.functions.iter().map(|function| function.name.clone()).collect();

        let mut pass = Pass {
            results: secrets::results_of_closures(&mut self.functions),
            evidence: destination.evidence,
            claims: HashMap::new(),
            survey: &self.survey,
            literals: &self.literals,
            closures: Closures::rename(&mut self.functions, (destination.name, destination.instance)),
            tracker: destination.tracking.top_level(),
            calls: 0,
            error: None,
        };
        pass.block(&mut self.statements, None);
        for (function, name) in self.functions.iter_mut().zip(written_names) {
            pass.tracker = destination.tracking.function(function);
            let body = visit::body(function);
            let mut statements = body.statements_mut().iter_mut();
            let claim = pass.claims.remove(&name);
            let claim = claim.filter(|_| !statements.any(|statement| mentions_unit(Part::Statement(statement))));
            pass.block(body.statements_mut(), claim);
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
    evidence: Evidence,
    /// The closures whose result is a part of an assertion's condition, by the names that Rhai gave them.
    claims: HashMap<ImmutableString, Claim>,
    /// The keys under which each closure reads its result, by the same names.
    results: HashMap<ImmutableString, Keys>,
    /// Set in tracked code, except within an expression whose line is set already.
    tracker: Option<Tracker>,
    /// The number of calls so far that can fail or wait.
    calls: usize,
    error: Option<ParseError>,
}

impl Pass<'_> {
    /// `claim` is about the value of the block, which is that of its last statement.
    fn block(&mut self, statements: &mut [Stmt], claim: Option<Claim>) {
        if let Some((last, others)) = statements.split_last_mut() {
            others.iter_mut().for_each(|statement| self.statement(statement, None));
            self.statement(last, claim);
        }
    }

    fn statement(&mut self, statement: &mut Stmt, claim: Option<Claim>) {
        if let (Stmt::If(flow, _), Some(_)) = (&mut *statement, claim) {
            self.line(&mut flow.expr, None);
            self.block(flow.body.statements_mut(), claim);
            return self.block(flow.branch.statements_mut(), claim);
        }

        let claim = claim.filter(|_| matches!(statement, Stmt::Expr(_) | Stmt::FnCall(..) | Stmt::Return(..)));
        Part::Statement(statement).children(&mut |child| match child {
            Part::Expression(expression) if !matches!(expression, Expr::Stmt(_)) => self.line(expression, claim),
            child => self.visit(child),
        });

        if let (Stmt::TryCatch(flow, _), Some(tracker)) = (statement, &self.tracker) {
            tracker.watch(&mut flow.body);
        }
    }

    /// Visits an expression that is directly in a statement. In tracked code, it sets the line if it calls anything.
    fn line(&mut self, expression: &mut Expr, claim: Option<Claim>) {
        let (start, calls, tracker) = (expression.start_position(), self.calls, self.tracker.take());
        self.expression(expression, claim);

        if let Some(tracker) = tracker.as_ref().filter(|_| self.calls > calls) {
            *expression = tracker.line(expression.take(), start);
        }
        self.tracker = tracker;
    }

    fn visit(&mut self, part: Part<'_>) {
        match part {
            Part::Statement(statement) => self.statement(statement, None),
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
                if let Some(claim) = claim.filter(|claim| claim.needs_evidence) {
                    if let Some(search) = self.search_by_method(expression, claim) {
                        return *expression = search;
                    }
                    self.pass_claim_on(expression, claim);
                }
                let root = is_chain.then(|| receivers::captured_root(expression, self.survey));
                Part::Expression(expression).children(&mut |child| self.visit(child));
                root.flatten().map(|root| receivers::node(expression.take(), root))
            }
        };
        if let Some(replacement) = replacement {
            *expression = replacement;
        }
    }

    /// The result of `list.all(f)` and `list.some(f)` rests on those of `f`.
    fn pass_claim_on(&mut self, chain: &mut Expr, claim: Claim) {
        if let Some(Expr::MethodCall(call, _)) = visit::chain(chain).pop()
            && matches!(call.name.as_str(), "all" | "some")
            && let [closure @ (Expr::DynamicConstant(..) | Expr::Stmt(_))] = &mut call.args[..]
        {
            Part::Expression(closure).walk(&mut |part| {
                if let Part::Expression(Expr::DynamicConstant(value, _)) = part
                    && let Some(pointer) = value.read_lock::<FnPtr>()
                {
                    self.claims.insert(pointer.fn_name().into(), claim);
                }
            });
        }
    }

    /// Returns the replacement of `container.contains(item)`, if that is claimed to be false.
    fn search_by_method(&mut self, chain: &Expr, claim: Claim) -> Option<Expr> {
        let (mut container, Expr::MethodCall(mut call, position)) = evidence::split_last(chain)? else {
            return None;
        };
        // An item without calls has no effect on the container, so it does not matter which is evaluated first.
        let is_search = self.survey.is_built_in(&call, OP_CONTAINS, 1) && evidence::is_stored(&mut call.args[0]);
        (is_search && !claim.expected).then(|| {
            self.calls += 1;
            self.expression(&mut container, None);
            let item = self.operand(&mut call.args[0]);
            claim.search_by_method(container, call, item, position)
        })
    }

    /// Takes an operand out of the tree, and visits it.
    fn operand(&mut self, expression: &mut Expr) -> Operand {
        let is_constant = matches!(expression, Expr::Variable(variable, ..)
            if !variable.2.is_empty() || self.survey.is_literal_constant.get(&variable.1) == Some(&true));
        let mut operand = Operand::new(expression.take());
        operand.is_literal |= is_constant;
        self.expression(&mut operand.expression, None);
        operand
    }

    /// Returns the replacement of a comparison that is claimed, or that a test must not make between unlike values.
    fn comparison(&mut self, call: &mut FnCallExpr, position: Position, claim: Option<Claim>) -> Option<Expr> {
        let operator = call.op_token.clone().filter(|token| OPERATORS.contains(token))?;
        let is_order = !matches!(operator, Token::EqualsTo | Token::NotEqualsTo);
        let needs_alike = is_order && self.evidence == Evidence::InTests;
        (claim.is_some() || needs_alike).then(|| {
            let operation = Operation {
                left: self.operand(&mut call.args[0]),
                operator: operator.literal_syntax(),
                right: self.operand(&mut call.args[1]),
                position,
                needs_alike,
            };
            operation.into_node(claim)
        })
    }

    /// Visits the call of a function or an operator, and returns its replacement, if any.
    fn call(&mut self, call: &mut FnCallExpr, position: Position, claim: Option<Claim>) -> Option<Expr> {
        if let Some(comparison) = self.comparison(call, position, claim) {
            return Some(comparison);
        }
        if let Err(error) = key_order::apply(call, self.literals) {
            self.error.get_or_insert(error);
        }
        let is_membership = self.survey.is_built_in(call, OP_CONTAINS, 2);
        let is_in_place = is_membership && membership::is_in_place(call, self.survey);
        // The item comes first only in `item in container`, not in an explicit call of `contains(…)`.
        let is_operator_in = is_membership && call.args[1].start_position() < position;

        // Assertions are recognized by name. For an unrelated function, the operands are only noted.
        let is_equal = call.name == "equal" && call.is_qualified() && call.args.len() >= 2;
        let is_assert = self.survey.is_built_in(call, "assert", call.args.len());
        let needs_evidence = (is_equal || is_assert)
            && self.evidence != Evidence::Nowhere
            && !call
                .args
                .iter_mut()
                .any(|argument| mentions_unit(Part::Expression(argument)));
        let own_claim = Claim {
            assertion: position,
            expected: true,
            needs_evidence,
        };

        let keys = (self.evidence != Evidence::Nowhere).then(|| Keys::of_call(call, &self.results));

        // The node takes the place of the second argument, because Rhai reads a first one that is a variable last.
        let sides =
            (is_equal && needs_evidence).then(|| (Operand::new(call.args[0].clone()), self.operand(&mut call.args[1])));
        let item = (is_operator_in && claim.is_some()).then(|| {
            let mut item = Operand::new(call.args[1].clone());
            item.keys.add(&mut call.args[0]);
            item
        });
        let mut inner_claim = match claim {
            _ if is_assert => Some(own_claim),
            Some(claim) if call.name == "!" => Some(Claim {
                expected: !claim.expected,
                ..claim
            }),
            _ => None,
        };
        for argument in &mut call.args {
            self.expression(argument, inner_claim.take());
        }
        if let Some((actual, expected)) = sides {
            call.args[1] = own_claim.expected_value(actual, expected);
        }

        if let (Some(keys), Some(last)) = (keys, call.args.last_mut()) {
            keys.report_in(last, position);
        }

        let membership = |call: &FnCallExpr| Membership::new(Box::new(call.clone()), position, is_in_place);
        match claim.zip(item) {
            Some((claim, item)) => {
                let is_negated = call.op_token == Some(Token::NotIn);
                Some(claim.membership(membership(call), item, is_negated, position))
            }
            _ if is_in_place => Some(membership(call).into_node()),
            _ if self.survey.is_built_in(call, "Fn", 1) => Some(pointers::named(call.args[0].take(), position)),
            _ if self.survey.is_built_in(call, breakpoints::NAME, 0) => Some(breakpoints::node(position)),
            _ => None,
        }
    }
}
