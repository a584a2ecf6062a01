//! The syntax tree of a JavaScript file.

use agencysh_js::objects::private_members;

use crate::operator::{BinaryOp, UnaryOp};

/// Byte offsets in the source: start and end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(crate) struct Span {
    pub(crate) start: usize,
    pub(crate) end: usize,
}

impl Span {
    /// The empty span at an offset.
    pub(crate) fn at(start: usize) -> Self {
        Self { start, end: start }
    }

    pub(crate) fn contains(self, offset: usize) -> bool {
        (self.start..self.end).contains(&offset)
    }
}

/// A comment with its delimiters.
#[derive(Debug, Clone)]
pub(crate) struct Comment {
    pub(crate) span: Span,
    pub(crate) text: String,
}

#[derive(Debug, Default)]
pub(crate) struct Program {
    pub(crate) body: Vec<Stmt>,
    pub(crate) comments: Vec<Comment>,
}

#[derive(Debug, Clone)]
pub(crate) struct Name {
    pub(crate) text: String,
    pub(crate) span: Span,
}

#[derive(Debug, Clone)]
pub(crate) struct Stmt {
    pub(crate) kind: StmtKind,
    pub(crate) span: Span,
}

impl Stmt {
    pub(crate) fn is_empty(&self) -> bool {
        matches!(self.kind, StmtKind::Empty)
    }

    /// The statements of a block, or else the statement itself.
    pub(crate) fn statements(&self) -> &[Self] {
        match &self.kind {
            StmtKind::Block(body) => body,
            _ => std::slice::from_ref(self),
        }
    }

    /// Returns whether the statement has the same effect no matter when it runs.
    pub(crate) fn is_inert(&self) -> bool {
        match &self.kind {
            StmtKind::Function(_) | StmtKind::Empty => true,
            StmtKind::Expr(expr) => expr.is_literal(),
            StmtKind::Declare(_, declarators) => declarators.iter().all(|declarator| {
                matches!(declarator.pattern, Pattern::Name(_)) && declarator.init.as_ref().is_none_or(Expr::is_inert)
            }),
            _ => false,
        }
    }

    pub(crate) fn is_loop(&self) -> bool {
        matches!(
            self.kind,
            StmtKind::For { .. } | StmtKind::ForEach { .. } | StmtKind::While { .. } | StmtKind::DoWhile { .. }
        )
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeclKind {
    Var,
    Let,
    Const,
}

#[derive(Debug, Clone)]
pub(crate) struct Declarator {
    pub(crate) pattern: Pattern,
    pub(crate) init: Option<Expr>,
    pub(crate) span: Span,
}

#[derive(Debug, Clone)]
pub(crate) enum StmtKind {
    Expr(Expr),
    Declare(DeclKind, Vec<Declarator>),
    Function(Function),
    Class(Class),
    Return(Option<Expr>),
    If {
        test: Expr,
        then: Box<Stmt>,
        otherwise: Option<Box<Stmt>>,
    },
    For {
        init: Option<Box<Stmt>>,
        test: Option<Expr>,
        update: Option<Expr>,
        body: Box<Stmt>,
    },
    /// `for … in` and `for … of`.
    ForEach {
        of: bool,
        kind: Option<DeclKind>,
        left: Pattern,
        right: Expr,
        body: Box<Stmt>,
    },
    While {
        test: Expr,
        body: Box<Stmt>,
    },
    DoWhile {
        body: Box<Stmt>,
        test: Expr,
    },
    Switch {
        value: Expr,
        cases: Vec<Case>,
    },
    /// Each of the three bodies is a block.
    Try {
        body: Box<Stmt>,
        handler: Option<Handler>,
        finalizer: Option<Box<Stmt>>,
    },
    Throw(Expr),
    Break(Option<String>),
    Continue(Option<String>),
    Labeled(String, Box<Stmt>),
    Block(Vec<Stmt>),
    Empty,
    Debugger,
    /// Syntax that has no translation; the string names the construct.
    Unsupported(&'static str),
}

#[derive(Debug, Clone)]
pub(crate) struct Case {
    /// The value after `case`, or `None` for `default`.
    pub(crate) test: Option<Expr>,
    pub(crate) body: Vec<Stmt>,
    pub(crate) span: Span,
}

#[derive(Debug, Clone)]
pub(crate) struct Handler {
    pub(crate) param: Option<Pattern>,
    pub(crate) body: Box<Stmt>,
}

#[derive(Debug, Clone)]
pub(crate) enum Pattern {
    Name(Name),
    Object {
        entries: Vec<PatternEntry>,
        rest: Option<Box<Pattern>>,
    },
    Array {
        items: Vec<Option<Pattern>>,
        rest: Option<Box<Pattern>>,
    },
    Default(Box<Pattern>, Box<Expr>),
    /// `a.b` in an assignment.
    Target(Box<Expr>),
}

impl Pattern {
    /// The names that it declares or assigns to.
    pub(crate) fn names(&self) -> Vec<&Name> {
        match self {
            Self::Name(name) => vec![name],
            Self::Object { entries, rest } => entries
                .iter()
                .map(|entry| &entry.value)
                .chain(rest.as_deref())
                .flat_map(Self::names)
                .collect(),
            Self::Array { items, rest } => items
                .iter()
                .flatten()
                .chain(rest.as_deref())
                .flat_map(Self::names)
                .collect(),
            Self::Default(inner, _) => inner.names(),
            Self::Target(_) => Vec::new(),
        }
    }
}

/// Whether the names of a pattern are declared or assigned to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Declare,
    Assign,
}

#[derive(Debug, Clone)]
pub(crate) struct PatternEntry {
    pub(crate) key: Key,
    pub(crate) value: Pattern,
}

#[derive(Debug, Clone)]
pub(crate) enum Key {
    Name(String),
    Computed(Box<Expr>),
}

#[derive(Debug, Clone)]
pub(crate) struct Function {
    pub(crate) name: Option<Name>,
    pub(crate) params: Vec<Pattern>,
    pub(crate) rest: Option<Box<Pattern>>,
    pub(crate) body: Body,
    pub(crate) arrow: bool,
    /// The name of the construct, if the function has no translation.
    pub(crate) unsupported: Option<&'static str>,
    pub(crate) span: Span,
}

impl Function {
    /// Returns the function that has the statements of a generator.
    pub(crate) fn generator_body(&self) -> Option<&Self> {
        let Body::Expr(body) = &self.body else { return None };
        match body.call()? {
            (callee, [body]) if matches!(callee.kind, ExprKind::Intrinsic(Intrinsic::Generator)) => body.function(),
            _ => None,
        }
    }
}

#[derive(Debug, Clone)]
pub(crate) enum Body {
    Expr(Box<Expr>),
    Block(Vec<Stmt>, Span),
}

#[derive(Debug, Clone)]
pub(crate) struct Class {
    pub(crate) name: Option<Name>,
    pub(crate) parent: Option<Box<Expr>>,
    pub(crate) members: Vec<Member>,
    pub(crate) span: Span,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemberKind {
    Method,
    Getter,
    Setter,
    Field,
}

#[derive(Debug, Clone)]
pub(crate) struct Member {
    pub(crate) key: Key,
    pub(crate) kind: MemberKind,
    pub(crate) is_static: bool,
    pub(crate) value: Option<Expr>,
    pub(crate) span: Span,
}

#[derive(Debug, Clone)]
pub(crate) struct Expr {
    pub(crate) kind: ExprKind,
    pub(crate) span: Span,
}

impl Expr {
    /// Returns whether the expression is a primitive literal.
    pub(crate) fn is_literal(&self) -> bool {
        use ExprKind::{Bool, Null, Number, Str, Undefined};
        matches!(self.kind, Bool(_) | Null | Number(_) | Str(_) | Undefined)
    }

    /// Returns whether evaluating the expression runs no code.
    pub(crate) fn is_inert(&self) -> bool {
        match &self.kind {
            ExprKind::Name(_) | ExprKind::Regex { .. } | ExprKind::Function(_) => true,
            ExprKind::Array(items) => items.is_empty(),
            ExprKind::Object(members) => members.is_empty(),
            _ => self.is_literal(),
        }
    }

    /// Returns whether the expression can be evaluated repeatedly: it is cheap and has no side effects.
    pub(crate) fn is_simple(&self) -> bool {
        match &self.kind {
            ExprKind::Name(_) | ExprKind::This => true,
            ExprKind::Member {
                object,
                optional: false,
                ..
            } => object.is_simple(),
            ExprKind::Index {
                object,
                index,
                optional: false,
            } => object.is_simple() && index.is_simple(),
            _ => self.is_literal(),
        }
    }

    /// The function of a call, with or without `new`.
    pub(crate) fn callee(&self) -> Option<&Self> {
        match &self.kind {
            ExprKind::Call { callee, .. } | ExprKind::New { callee, .. } => Some(callee),
            _ => None,
        }
    }

    /// The callee and the arguments of a call without `new`.
    pub(crate) fn call(&self) -> Option<(&Self, &[Self])> {
        match &self.kind {
            ExprKind::Call { callee, args, .. } => Some((callee, args)),
            _ => None,
        }
    }

    pub(crate) fn is_spread(&self) -> bool {
        matches!(self.kind, ExprKind::Spread(_))
    }

    /// For a member access, index or call, returns the expression on its left and whether `?.` joins them.
    pub(crate) fn link(&self) -> Option<(&Expr, bool)> {
        match &self.kind {
            ExprKind::Member { object, optional, .. }
            | ExprKind::Index { object, optional, .. }
            | ExprKind::Call {
                callee: object,
                optional,
                ..
            } => Some((object, *optional)),
            _ => None,
        }
    }

    /// Returns whether a `?.` in this chain may short-circuit it.
    pub(crate) fn is_optional_chain(&self) -> bool {
        self.link()
            .is_some_and(|(object, optional)| optional || object.is_optional_chain())
    }

    /// The name that a chain of members begins with.
    pub(crate) fn root(&self) -> Option<&Expr> {
        match &self.kind {
            ExprKind::Name(_) | ExprKind::This => Some(self),
            ExprKind::Member { object, .. } | ExprKind::Index { object, .. } => object.root(),
            _ => None,
        }
    }

    pub(crate) fn name(&self) -> Option<&str> {
        match &self.kind {
            ExprKind::Name(name) => Some(name),
            _ => None,
        }
    }

    /// Returns object and member name for an access with a constant name: `a.b` or `a["b"]`.
    pub(crate) fn member(&self) -> Option<(&Expr, &str)> {
        match &self.kind {
            ExprKind::Member { object, name, .. } => Some((object, name)),
            ExprKind::Index { object, index, .. } => match &index.kind {
                ExprKind::Str(name) => Some((object, name)),
                _ => None,
            },
            _ => None,
        }
    }

    /// Returns whether the expression is `object.#name`.
    pub(crate) fn is_private_member(&self) -> bool {
        self.member()
            .is_some_and(|(_, key)| private_members::name_of(key).is_some())
    }

    /// The keys and values of an object literal, if all its members have the form `name: value`.
    pub(crate) fn fields(&self) -> Option<Vec<(&str, &Self)>> {
        let ExprKind::Object(properties) = &self.kind else {
            return None;
        };

        let fields = properties.iter().map(|property| match property {
            Property::Value {
                key: Key::Name(name),
                kind: MemberKind::Field,
                value,
                ..
            } => Some((name.as_str(), value)),
            _ => None,
        });
        fields.collect()
    }

    pub(crate) fn function(&self) -> Option<&Function> {
        match &self.kind {
            ExprKind::Function(function) => Some(function),
            _ => None,
        }
    }
}

#[derive(Debug, Clone)]
pub(crate) enum Property {
    /// `a: 1`, `a`, `a () {}`, `get a () {}`.
    Value {
        key: Key,
        kind: MemberKind,
        value: Expr,
        span: Span,
    },
    Spread(Expr),
}

#[derive(Debug, Clone)]
pub(crate) enum Part {
    Str(String),
    Value(Expr),
}

#[derive(Debug, Clone)]
pub(crate) enum ExprKind {
    Name(String),
    This,
    Super,
    Undefined,
    Null,
    Bool(bool),
    /// The source of the literal.
    Number(String),
    Str(String),
    Template(Vec<Part>),
    Regex {
        pattern: String,
        flags: String,
    },
    /// An array literal. `None` is a hole, as in `[1, , 2]`.
    Array(Vec<Option<Expr>>),
    Object(Vec<Property>),
    Function(Box<Function>),
    Class(Box<Class>),
    Unary(UnaryOp, Box<Expr>),
    Binary(BinaryOp, Box<Expr>, Box<Expr>),
    Conditional(Box<Expr>, Box<Expr>, Box<Expr>),
    /// `++` and `--`. `by`: 1 or -1.
    Update {
        by: i8,
        prefix: bool,
        target: Box<Expr>,
    },
    Assign {
        target: Box<Pattern>,
        value: Box<Expr>,
    },
    /// Compound assignments such as `+=`; the operator is without `=`.
    Compound {
        operator: BinaryOp,
        target: Box<Expr>,
        value: Box<Expr>,
    },
    Member {
        object: Box<Expr>,
        name: String,
        optional: bool,
    },
    Index {
        object: Box<Expr>,
        index: Box<Expr>,
        optional: bool,
    },
    Call {
        callee: Box<Expr>,
        args: Vec<Expr>,
        optional: bool,
    },
    New {
        callee: Box<Expr>,
        args: Vec<Expr>,
    },
    Spread(Box<Expr>),
    Sequence(Vec<Expr>),
    /// The callee of a call that stands for other syntax.
    Intrinsic(Intrinsic),
    Unsupported(&'static str),
}

/// Syntax that is written as a call with one argument, so that each analysis assumes that it runs unknown code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intrinsic {
    /// The whole body of a `function*`. The argument is an arrow function with the statements as they are written.
    Generator,
    Yield,
    /// `yield*`
    Delegate,
}

/// Calls `visit` with each statement directly inside of another one.
pub(crate) fn for_each_child<'s>(stmt: &'s Stmt, visit: &mut dyn FnMut(&'s Stmt)) {
    match &stmt.kind {
        StmtKind::If { then, otherwise, .. } => {
            visit(then);
            if let Some(otherwise) = otherwise {
                visit(otherwise);
            }
        }
        StmtKind::For { body, .. }
        | StmtKind::ForEach { body, .. }
        | StmtKind::While { body, .. }
        | StmtKind::DoWhile { body, .. }
        | StmtKind::Labeled(_, body) => visit(body),
        StmtKind::Switch { cases, .. } => cases.iter().flat_map(|case| &case.body).for_each(visit),
        StmtKind::Try {
            body,
            handler,
            finalizer,
        } => {
            visit(body);
            if let Some(handler) = handler {
                visit(&handler.body);
            }
            if let Some(finalizer) = finalizer {
                visit(finalizer);
            }
        }
        StmtKind::Block(body) => body.iter().for_each(visit),
        _ => {}
    }
}

/// Returns whether a statement returns from its function.
pub(crate) fn has_return(stmt: &Stmt) -> bool {
    if matches!(stmt.kind, StmtKind::Return(_)) {
        return true;
    }
    let mut found = false;
    for_each_child(stmt, &mut |child| found |= has_return(child));
    found
}
