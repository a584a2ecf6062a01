//! Visits every node of Rhai's syntax tree, so that a rule only has to know the nodes that it changes.
//!
//! Rhai's own `walk` cannot change nodes, and leaves out the value of a `break`. Its enums are `non_exhaustive`, so
//! the matches here need a last arm. The lint below rejects that arm as soon as it stands for a kind of node.

#![deny(clippy::wildcard_enum_match_arm)]

use rhai::{ASTFlags, Expr, FlowControl, FnPtr, ImmutableString, ScriptFuncDef, ScriptFuncPayload, Stmt, StmtBlock};

use super::CLOSURE_PREFIX;

/// The statements and the functions of a source. Its closures are functions, too.
pub struct Code {
    pub(crate) statements: Vec<Stmt>,
    pub(crate) functions: Vec<ScriptFuncDef>,
}

impl Code {
    /// Returns the statements of the top level, and those of each function's body.
    pub fn outermost_statements(&mut self) -> impl Iterator<Item = &mut Stmt> {
        let bodies = self.functions.iter_mut().map(body_mut);
        self.statements
            .iter_mut()
            .chain(bodies.flat_map(|body| body.statements_mut()))
    }

    /// Returns the closures.
    pub fn closures(&mut self) -> impl Iterator<Item = &mut ScriptFuncDef> {
        let functions = self.functions.iter_mut();
        functions.filter(|function| function.name.starts_with(CLOSURE_PREFIX))
    }

    /// Calls [`Part::walk_up`] for all of the code.
    pub fn walk_up(&mut self, visit: &mut dyn FnMut(Part<'_>)) {
        for statement in self.outermost_statements() {
            Part::Statement(statement).walk_up(visit);
        }
    }
}

/// A part of the syntax tree.
pub enum Part<'a> {
    /// A statement.
    Statement(&'a mut Stmt),
    /// An expression, or a step of a chain.
    Expression(&'a mut Expr),
    /// The left side of an assignment. Rhai does not evaluate it, so it cannot be replaced.
    Target(&'a mut Expr),
}

impl Part<'_> {
    /// Calls `visit` for each direct child, in the order of the source.
    pub fn children(self, visit: &mut dyn FnMut(Part<'_>)) {
        match self {
            Self::Statement(statement) => children_of_statement(statement, visit),
            Self::Expression(expression) | Self::Target(expression) => children_of_expression(expression, visit),
        }
    }

    /// Calls `visit` for this part and then for everything in it. The body of a closure is a function of its own.
    pub fn walk(mut self, visit: &mut dyn FnMut(&mut Part<'_>)) {
        visit(&mut self);
        self.children(&mut |child| child.walk(visit));
    }

    /// Calls `visit` for everything in this part and then for the part, so that no replacement is visited again.
    pub fn walk_up(mut self, visit: &mut dyn FnMut(Part<'_>)) {
        // `children` consumes its part, so it gets a reborrowed one.
        let same = match &mut self {
            Self::Statement(statement) => Part::Statement(statement),
            Self::Expression(expression) | Self::Target(expression) => Part::Expression(expression),
        };
        same.children(&mut |child| child.walk_up(visit));
        visit(self);
    }

    /// Returns whether `test` holds for this part or for anything in it.
    pub fn any(self, mut test: impl FnMut(&mut Part<'_>) -> bool) -> bool {
        let mut is_found = false;
        self.walk(&mut |part| is_found = is_found || test(part));
        is_found
    }
}

/// Returns the name of the function of a closure, and the variables that it captures.
pub fn closure(expression: &Expr) -> Option<(ImmutableString, Vec<ImmutableString>)> {
    if let Expr::DynamicConstant(value, _) = expression {
        return Some((value.read_lock::<FnPtr>()?.fn_name().into(), Vec::new()));
    }

    // Rhai turns a closure that captures `a` into `{ share a; curry(pointer, a) }`.
    if let Expr::Stmt(block) = expression
        && let [Stmt::Share(variables), Stmt::Expr(curried)] = block.statements()
        && let Expr::FnCall(curry, _) = &**curried
    {
        let captured = variables.iter().map(|(variable, _)| variable.name.clone());
        let (name, _) = closure(curry.args.first()?)?;
        return Some((name, captured.collect()));
    }
    None
}

/// Returns the statements of a function that the parser has produced.
///
/// Another crate may enable Rhai's feature `grain`, with which a body can also be bytecode. Only its compiler produces
/// that, and we never call it.
#[allow(unreachable_patterns, reason = "it depends on the features of Rhai")]
pub fn body(function: &ScriptFuncDef) -> &StmtBlock {
    match &function.body {
        ScriptFuncPayload::Statements(block) => block,
        _ => unreachable!("the parser does not produce bytecode"),
    }
}

/// Like [`body`], for a change.
#[allow(unreachable_patterns, reason = "it depends on the features of Rhai")]
pub fn body_mut(function: &mut ScriptFuncDef) -> &mut StmtBlock {
    match &mut function.body {
        ScriptFuncPayload::Statements(block) => block,
        _ => unreachable!("the parser does not produce bytecode"),
    }
}

/// Returns the parts of a chain such as `a.b[c].d(e)`: `a`, the property `b`, the index `c` and the method call `d(e)`.
/// Any other expression is its own only part.
pub fn chain(expression: &mut Expr) -> Vec<&mut Expr> {
    let mut parts = Vec::new();
    let mut rest = expression;

    // Rhai nests a chain to the right. The flag marks a last index that is a chain of its own, as in `a[b.c]`.
    while let Expr::Dot(pair, flags, _) | Expr::Index(pair, flags, _) = rest {
        parts.push(&mut pair.lhs);
        rest = &mut pair.rhs;
        if flags.contains(ASTFlags::BREAK) {
            break;
        }
    }
    parts.push(rest);
    parts
}

/// A step of a chain, such as `.b`, `[c]` or `?.d(e)`.
pub struct ChainStep<'a> {
    /// The node of its dot or bracket. It holds the operand of the previous step, and the rest of the chain.
    pub(super) link: &'a Expr,
    /// The property, index or method call.
    pub(super) operand: &'a Expr,
}

impl ChainStep<'_> {
    /// Returns whether it is written with `?.` or `?[`.
    pub fn is_optional(&self) -> bool {
        matches!(self.link, Expr::Dot(_, flags, _) | Expr::Index(_, flags, _) if flags.contains(ASTFlags::NEGATED))
    }

    /// Returns whether it may read a key of a map.
    pub(super) fn may_be_key(&self) -> bool {
        !matches!(self.operand, Expr::MethodCall(..) | Expr::IntegerConstant(..))
    }

    /// Returns whether its index or arguments can be evaluated twice, because they call no function and no getter.
    pub(super) fn is_repeatable(&self) -> bool {
        if let Expr::MethodCall(call, _) = self.operand {
            return call.args.iter().all(is_repeatable);
        }
        matches!(self.operand, Expr::Property(..)) || is_repeatable(super::node::inner(self.operand))
    }
}

/// Returns whether an expression consists only of literals, variables and operators.
fn is_repeatable(expression: &Expr) -> bool {
    if let Expr::Map(map, _) = expression {
        let (members, _template) = &**map;
        members.iter().all(|(_, value)| is_repeatable(value))
    } else if let Expr::FnCall(call, _) = expression {
        call.is_operator_call() && call.args.iter().all(is_repeatable)
    } else if let Expr::Array(parts, _) | Expr::InterpolatedString(parts, _) = expression {
        parts.iter().all(is_repeatable)
    } else if let Expr::Stmt(block) = expression {
        matches!(block.statements(), [Stmt::Expr(value)] if is_repeatable(value))
    } else {
        expression.is_constant() || matches!(expression, Expr::Variable(..) | Expr::ThisPtr(_))
    }
}

/// Returns the first of the parts that [`chain`] returns.
pub(super) fn root(expression: &Expr) -> &Expr {
    if let Expr::Dot(pair, ..) | Expr::Index(pair, ..) = expression {
        return &pair.lhs;
    }
    expression
}

/// Returns the steps of a chain, without the value with which it begins. Any other expression has none.
pub fn steps(expression: &Expr) -> Vec<ChainStep<'_>> {
    let mut steps = Vec::new();
    let mut link = expression;
    while let Expr::Dot(pair, flags, _) | Expr::Index(pair, flags, _) = link {
        if flags.contains(ASTFlags::BREAK) {
            steps.push(ChainStep {
                link,
                operand: &pair.rhs,
            });
            break;
        }
        steps.push(ChainStep {
            link,
            // The right side is the whole rest of the chain, of which only the start belongs to this step.
            operand: root(&pair.rhs),
        });
        link = &pair.rhs;
    }
    steps
}

fn children_of_statement(statement: &mut Stmt, visit: &mut dyn FnMut(Part<'_>)) {
    match statement {
        Stmt::If(flow, _) | Stmt::While(flow, _) | Stmt::Do(flow, ..) => flow_control(flow, visit),
        Stmt::For(parts, _) => {
            let (_variable, _counter, flow) = &mut **parts;
            flow_control(flow, visit);
        }
        Stmt::TryCatch(flow, _) => {
            statements(&mut flow.body, visit);
            statements(&mut flow.branch, visit);
        }
        Stmt::Switch(parts, _) => {
            let (subject, cases) = &mut **parts;
            visit(Part::Expression(subject));
            for case in &mut cases.expressions {
                expressions([&mut case.lhs, &mut case.rhs], visit);
            }
        }
        Stmt::Block(block) => statements(block, visit),
        Stmt::Assignment(parts) => {
            let (_operator, sides) = &mut **parts;
            visit(Part::Target(&mut sides.lhs));
            visit(Part::Expression(&mut sides.rhs));
        }
        Stmt::Var(parts, ..) => {
            let (_name, value, ..) = &mut **parts;
            visit(Part::Expression(value));
        }
        Stmt::Import(parts, _) => {
            let (path, _alias) = &mut **parts;
            visit(Part::Expression(path));
        }
        Stmt::Expr(expression) => visit(Part::Expression(expression)),
        Stmt::BreakLoop(value, ..) | Stmt::Return(value, ..) => expressions(value.as_deref_mut(), visit),
        Stmt::FnCall(call, position) => {
            // This lets the rules see every call in the same form.
            *statement = Stmt::Expr(Box::new(Expr::FnCall(call.clone(), *position)));
            children_of_statement(statement, visit);
        }
        Stmt::Noop(_) | Stmt::Export(..) | Stmt::Share(_) => {}
        _ => {}
    }
}

fn children_of_expression(expression: &mut Expr, visit: &mut dyn FnMut(Part<'_>)) {
    match expression {
        Expr::Dot(..) | Expr::Index(..) => expressions(chain(expression), visit),
        Expr::FnCall(call, _) | Expr::MethodCall(call, _) => expressions(&mut call.args, visit),
        Expr::Array(parts, _) | Expr::InterpolatedString(parts, _) => expressions(parts, visit),
        Expr::And(parts, _) | Expr::Or(parts, _) | Expr::Coalesce(parts, _) => expressions(parts.iter_mut(), visit),
        Expr::Map(map, _) => {
            let (members, _template) = &mut **map;
            expressions(members.iter_mut().map(|(_, value)| value), visit);
        }
        Expr::Custom(custom, _) => expressions(&mut custom.inputs, visit),
        Expr::Stmt(block) => statements(block, visit),
        Expr::BoolConstant(..)
        | Expr::CharConstant(..)
        | Expr::DynamicConstant(..)
        | Expr::FloatConstant(..)
        | Expr::IntegerConstant(..)
        | Expr::Property(..)
        | Expr::StringConstant(..)
        | Expr::ThisPtr(_)
        | Expr::Unit(_)
        | Expr::Variable(..) => {}
        _ => {}
    }
}

fn flow_control(flow: &mut FlowControl, visit: &mut dyn FnMut(Part<'_>)) {
    visit(Part::Expression(&mut flow.expr));
    statements(&mut flow.body, visit);
    statements(&mut flow.branch, visit);
}

fn statements(block: &mut StmtBlock, visit: &mut dyn FnMut(Part<'_>)) {
    for statement in block.statements_mut() {
        visit(Part::Statement(statement));
    }
}

fn expressions<'a>(all: impl IntoIterator<Item = &'a mut Expr>, visit: &mut dyn FnMut(Part<'_>)) {
    for expression in all {
        visit(Part::Expression(expression));
    }
}
