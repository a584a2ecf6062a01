//! Generators.
//!
//! The body of a generator is first translated like any other, with a placeholder for each `yield`. Then it is cut into
//! closures that return the steps of `js::generator`. Rhai's variables are not hoisted, so the closures keep their
//! meaning.
//!
//! A *step* is an array that tells the runtime what to do next, such as `["yield", value]` or `["loop", body]`.
//! `["then", step, closures…]` runs a step and then each closure in turn. So the body `a(); yield 1; b();` becomes a
//! closure that calls `a` and returns `["then", ["yield", 1], rest]`, where the closure `rest` calls `b`.

use foldhash::HashSet;

use super::Emitter;
use super::jumps::{FrameKind, Tail};
use crate::rhai::{self, Block, Stmt, StmtKind, js};
use crate::scopes::Parent;
use crate::syntax::{Body, Expr, ExprKind, Function, Intrinsic, Pattern, Span};

/// The function of the placeholder. Its arguments are the step and the number of the `yield`.
const PLACEHOLDER: &str = "yield";

impl<'a> Emitter<'a> {
    /// Translates the body of a generator, or a `yield` or `yield*`, which becomes a numbered placeholder.
    pub(super) fn intrinsic(&mut self, intrinsic: Intrinsic, call: &Expr, argument: &'a Expr) -> rhai::Expr {
        let kind = match (intrinsic, argument.function()) {
            (Intrinsic::Generator, Some(body)) => return self.generator(body),
            (Intrinsic::Delegate, _) => "yield*",
            _ => "yield",
        };

        let Some(number) = self.at.yields else {
            return self.unsupported(call.span, "yield outside of a generator", "rename it");
        };
        // JavaScript evaluates the object and the key of a target before it suspends.
        if let Parent::Expr(user) = self.scopes.parent(call)
            && let ExprKind::Assign { target, .. } = &user.kind
            && let Pattern::Target(target) = &**target
            && !matches!(target.member(), Some((object, _)) if matches!(object.kind, ExprKind::This))
        {
            return self.unsupported(
                user.span,
                "an assignment of yield to a member",
                "assign it to a variable first",
            );
        }

        self.at.yields = Some(number + 1);
        let step = step(kind, [self.value(argument)]);
        rhai::Expr::call(PLACEHOLDER, [step, rhai::Expr::position(number)])
    }

    /// Returns whether the code in a part of the source may suspend the generator that it is in.
    pub(super) fn may_yield(&self, span: Span) -> bool {
        let mut callees = self.scopes.calls_in(span).filter_map(Expr::callee);
        self.at.yields.is_some() && callees.any(|callee| matches!(callee.kind, ExprKind::Intrinsic(_)))
    }

    /// Translates the statements of a generator to a call of `js::generator`.
    fn generator(&mut self, function: &'a Function) -> rhai::Expr {
        let outer_function = std::mem::replace(&mut self.at.function, self.scopes.id_of(function));
        let outer_yields = self.at.yields.replace(0);
        let kind = FrameKind::Function {
            is_arrow: true,
            uses_self: false,
        };
        let (body, _) = self.in_frame(kind, Vec::new(), |this, _| {
            if let Body::Block(body, span) = &function.body {
                this.braces(body, *span, Tail::Nothing);
            }
        });
        let yields = std::mem::replace(&mut self.at.yields, outer_yields);
        self.at.function = outer_function;

        let mut cutter = Cutter {
            sent: self.unused_name("sent"),
            line: self.source.line_of(function.span.start),
            yields: HashSet::default(),
        };
        let start = cutter.closure(Vec::new(), body);
        // A placeholder is left over if the body cannot be cut there, as in `f(yield x)` or inside of `try`.
        if yields != Some(cutter.yields.len()) {
            let advice = "write `yield x;` or `name = yield x;`, outside of try, catch and finally";
            return self.unsupported(function.span, "a generator with this use of yield", advice);
        }
        js("generator", [start])
    }
}

/// A block that has been cut: its statements up to the first step, that step, and the closures for the rest.
struct Cut {
    start: Block,
    step: rhai::Expr,
    rest: Vec<rhai::Expr>,
}

/// Cuts the body of one generator into closures.
struct Cutter {
    /// The name of the parameter for the value of a `yield`.
    sent: String,
    /// The line of the statement that was cut last.
    line: crate::Line,
    /// The numbers of the placeholders that have become steps. A `switch` may repeat one in several cases.
    yields: HashSet<String>,
}

impl Cutter {
    fn closure(&mut self, params: Vec<String>, body: Block) -> rhai::Expr {
        rhai::Expr::closure(params, self.block(body))
    }

    /// Returns a block whose value is the first step of `body`.
    fn block(&mut self, body: Block) -> Block {
        let cut = self.cut(body);
        self.join(cut)
    }

    /// Turns a cut into a block whose value is a single step, which also runs the rest.
    fn join(&self, cut: Cut) -> Block {
        let Cut {
            mut start,
            step: first,
            rest,
        } = cut;
        let value = if rest.is_empty() {
            first
        } else {
            step("then", std::iter::once(first).chain(rest))
        };
        start.push(self.stmt(StmtKind::Value(value)));
        start
    }

    /// Cuts a block at the first statement that suspends the generator. Without such a statement, the step is `()`.
    fn cut(&mut self, mut start: Block) -> Cut {
        let position = start.iter_mut().position(suspends);
        let mut after = start.split_off(position.unwrap_or(start.len()));
        for stmt in &mut start {
            // Any loop around this block has been cut, and is no longer a Rhai loop.
            let leaves_loop = true;
            return_jumps(stmt, leaves_loop);
        }
        let Some(first) = after.first_mut() else {
            return Cut {
                start,
                step: rhai::Expr::Unit,
                rest: Vec::new(),
            };
        };

        // A statement that uses the value of its `yield` becomes the first one of the rest.
        let line = first.line;
        let is_statement = matches!(first.kind, StmtKind::Effect { .. });
        let (step, params) = match placeholder(first) {
            Some(value) if !is_statement => {
                let call = std::mem::replace(value, rhai::Expr::name(&self.sent));
                (self.take_step(call), vec![self.sent.clone()])
            }
            _ => (self.step_of(after.remove(0)), Vec::new()),
        };

        let rest = self.continuations(params, after);
        self.line = line;
        Cut { start, step, rest }
    }

    /// Returns the closures that run the statements `after` a step. The first of them takes `params`.
    fn continuations(&mut self, params: Vec<String>, after: Block) -> Vec<rhai::Expr> {
        if !after.iter().any(Stmt::is_code) {
            return Vec::new();
        }

        // Closures follow each other instead of being nested, unless the later ones need a variable.
        let mut cut = self.cut(after);
        let declares = cut
            .start
            .iter()
            .any(|stmt| matches!(stmt.kind, StmtKind::Declare { .. }));
        let later = if declares {
            Vec::new()
        } else {
            std::mem::take(&mut cut.rest)
        };

        let mut closures = vec![rhai::Expr::closure(params, self.join(cut))];
        closures.extend(later);
        closures
    }

    /// Takes the step out of a placeholder, and records its number as handled.
    fn take_step(&mut self, call: rhai::Expr) -> rhai::Expr {
        let rhai::Expr::Call { mut args, .. } = call else {
            return call;
        };
        if let Some(rhai::Expr::Number(number)) = args.items.pop().map(|number| number.value) {
            self.yields.insert(number);
        }
        args.items.remove(0).value
    }

    /// Converts a statement that suspends the generator.
    fn step_of(&mut self, stmt: Stmt) -> rhai::Expr {
        self.line = stmt.line;
        let branches = match stmt.kind {
            StmtKind::Effect { expr, .. } => return self.take_step(expr),
            StmtKind::For {
                element, list, body, ..
            } => return step("for", [list, self.closure(vec![element], body)]),
            StmtKind::Loop { test, mut body } => {
                body.splice(0..0, test.map(|test| self.break_unless(test)));
                return step("loop", [self.closure(Vec::new(), body)]);
            }
            StmtKind::DoWhile { mut body, test } => {
                body.push(self.break_unless(test));
                return step("loop", [self.closure(Vec::new(), body)]);
            }
            StmtKind::Block(body) => StmtKind::Block(self.block(body)),
            StmtKind::If { test, then, otherwise } => StmtKind::If {
                test,
                then: self.block(then),
                otherwise: self.block(otherwise),
            },
            StmtKind::Switch { value, cases } => StmtKind::Switch {
                value,
                cases: cases
                    .into_iter()
                    .map(|(values, body)| (values, self.block(body)))
                    .collect(),
            },
            other => other,
        };
        rhai::Expr::Block {
            body: vec![Stmt { kind: branches, ..stmt }],
            is_inline: false,
        }
    }

    fn break_unless(&self, test: rhai::Expr) -> Stmt {
        self.stmt(StmtKind::If {
            test: test.negated(),
            then: vec![self.stmt(StmtKind::Break)],
            otherwise: Vec::new(),
        })
    }

    fn stmt(&self, kind: StmtKind) -> Stmt {
        Stmt::new(kind, self.line)
    }
}

fn step(kind: &str, operands: impl IntoIterator<Item = rhai::Expr>) -> rhai::Expr {
    rhai::Expr::Array(std::iter::once(rhai::Expr::string(kind)).chain(operands).collect())
}

/// Returns the placeholder that is the whole value of a statement.
fn placeholder(stmt: &mut Stmt) -> Option<&mut rhai::Expr> {
    let (StmtKind::Effect { expr: value, .. }
    | StmtKind::Declare { value, .. }
    | StmtKind::Assign { value, .. }
    | StmtKind::Return(Some(value))) = &mut stmt.kind
    else {
        return None;
    };
    let is_placeholder = matches!(value, rhai::Expr::Call { function, .. } if function == PLACEHOLDER);
    if is_placeholder { Some(value) } else { None }
}

/// Returns whether a statement has a `yield` at which it can be cut.
fn suspends(stmt: &mut Stmt) -> bool {
    if placeholder(stmt).is_some() {
        return true;
    }
    let is_try = matches!(stmt.kind, StmtKind::Try { .. });
    !is_try && inner_statements(stmt).any(suspends)
}

/// Makes a statement return a step where it leaves the generator, or a loop that has been cut.
///
/// `leaves_loop` says whether a `break` or `continue` here belongs to a loop that has been cut. Inside of a loop that
/// stays whole, they remain Rhai's own.
fn return_jumps(stmt: &mut Stmt, leaves_loop: bool) {
    let jump = match &mut stmt.kind {
        StmtKind::Return(value) => Some(step("return", value.take())),
        StmtKind::Break if leaves_loop => Some(step("break", [])),
        StmtKind::Continue if leaves_loop => Some(step("continue", [])),
        _ => None,
    };
    if jump.is_some() {
        stmt.kind = StmtKind::Return(jump);
    }

    let is_whole_loop = matches!(
        stmt.kind,
        StmtKind::Loop { .. } | StmtKind::DoWhile { .. } | StmtKind::For { .. }
    );
    inner_statements(stmt).for_each(|inner| return_jumps(inner, leaves_loop && !is_whole_loop));
}

fn inner_statements(stmt: &mut Stmt) -> impl Iterator<Item = &mut Stmt> {
    let blocks = match &mut stmt.kind {
        StmtKind::Block(body)
        | StmtKind::Loop { body, .. }
        | StmtKind::DoWhile { body, .. }
        | StmtKind::For { body, .. } => vec![body],
        StmtKind::If { then, otherwise, .. } => vec![then, otherwise],
        StmtKind::Try { body, handler, .. } => vec![body, handler],
        StmtKind::Switch { cases, .. } => cases.iter_mut().map(|(_, body)| body).collect(),
        _ => Vec::new(),
    };
    blocks.into_iter().flatten()
}
