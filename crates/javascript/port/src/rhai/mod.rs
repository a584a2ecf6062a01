//! The syntax tree of the translation.
//!
//! Nothing reads the text of a translation: it is built as this tree, and `print` alone knows about quotes,
//! parentheses, comments and line breaks.

mod origin;
mod print;
mod shorten;
mod text;

pub(crate) use origin::FunctionNeeds;
pub(crate) use print::print;
pub(crate) use shorten::shorten;
pub(crate) use text::is_verbatim;

use crate::Line;
use crate::names::is_member_name;

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Stmt {
    pub(crate) kind: StmtKind,
    /// The line of the JavaScript that it comes from.
    pub(crate) line: Line,
    /// The comment after it.
    pub(crate) comment: Option<String>,
}

impl Stmt {
    pub(crate) fn new(kind: StmtKind, line: Line) -> Self {
        Self {
            kind,
            line,
            comment: None,
        }
    }

    pub(crate) fn is_code(&self) -> bool {
        !matches!(self.kind, StmtKind::Blank | StmtKind::Comment(_))
    }
}

pub(crate) type Block = Vec<Stmt>;

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum StmtKind {
    Blank,
    /// One line, without the slashes.
    Comment(String),
    Import {
        path: String,
        alias: String,
    },
    /// A declaration. `keywords` is `let`, `const` or `export const`.
    Declare {
        keywords: &'static str,
        name: String,
        value: Expr,
    },
    Export {
        local: String,
        name: String,
    },
    /// `title` is the name of a test in arangosh.
    Function {
        is_private: bool,
        title: Option<String>,
        name: String,
        params: Vec<String>,
        body: Block,
    },
    Assign {
        target: Expr,
        operator: &'static str,
        value: Expr,
    },
    /// An expression statement. At the end of a function, Rhai returns its value unless `is_unit` is set.
    Effect {
        expr: Expr,
        is_unit: bool,
    },
    /// The expression that gives the enclosing block its value.
    Value(Expr),
    Return(Option<Expr>),
    Throw(Expr),
    Break,
    Continue,
    Block(Block),
    If {
        test: Expr,
        then: Block,
        otherwise: Block,
    },
    /// `while`, or `loop` without a test.
    Loop {
        test: Option<Expr>,
        body: Block,
    },
    DoWhile {
        body: Block,
        test: Expr,
    },
    For {
        element: String,
        index: Option<String>,
        list: Expr,
        body: Block,
    },
    /// The case without values is the default.
    Switch {
        value: Expr,
        cases: Vec<(Vec<Expr>, Block)>,
    },
    Try {
        body: Block,
        error: String,
        handler: Block,
    },
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Expr {
    Unit,
    Bool(bool),
    Number(String),
    Str(String),
    /// A string with many backslashes.
    RawStr(String),
    /// Strings are written as text, all else in `${…}`.
    Template(Vec<Expr>),
    /// A variable, possibly qualified with a module: `global::limit`.
    Name(String),
    Array(Items),
    Map(Items),
    Closure {
        params: Vec<String>,
        body: Box<Expr>,
    },
    Call {
        function: String,
        args: Items,
    },
    /// An exact form, with a fact from which [`shorten`] chooses the form for a reader.
    Annotated(Box<Expr>, Fact),
    Link {
        object: Box<Expr>,
        link: Link,
        optional: bool,
    },
    Unary(&'static str, Box<Expr>),
    Binary {
        operator: &'static str,
        left: Box<Expr>,
        right: Box<Expr>,
        starts_line: bool,
    },
    If {
        test: Box<Expr>,
        then: Box<Expr>,
        otherwise: Box<Expr>,
    },
    /// A block used as an expression. With `is_inline`, it may be printed on one line.
    Block {
        body: Block,
        is_inline: bool,
    },
}

impl Expr {
    pub(crate) fn name(name: impl Into<String>) -> Self {
        Self::Name(name.into())
    }

    pub(crate) fn string(text: impl Into<String>) -> Self {
        Self::Str(text.into())
    }

    pub(crate) fn integer(number: impl Into<i64>) -> Self {
        Self::Number(number.into().to_string())
    }

    pub(crate) fn position(index: usize) -> Self {
        Self::Number(index.to_string())
    }

    pub(crate) fn null() -> Self {
        Self::name("js::NULL")
    }

    pub(crate) fn call(function: impl Into<String>, args: impl Into<Items>) -> Self {
        Self::Call {
            function: function.into(),
            args: args.into(),
        }
    }

    pub(crate) fn closure(params: Vec<String>, body: Block) -> Self {
        Self::Closure {
            params,
            body: Box::new(Self::Block { body, is_inline: false }),
        }
    }

    pub(crate) fn choice(test: Self, then: Self, otherwise: Self) -> Self {
        Self::If {
            test: Box::new(test),
            then: Box::new(then),
            otherwise: Box::new(otherwise),
        }
    }

    pub(crate) fn binary(self, operator: &'static str, right: Self) -> Self {
        Self::Binary {
            operator,
            left: Box::new(self),
            right: Box::new(right),
            starts_line: false,
        }
    }

    pub(crate) fn link(self, link: Link, optional: bool) -> Self {
        Self::Link {
            object: Box::new(self),
            link,
            optional,
        }
    }

    pub(crate) fn member(self, name: &str) -> Self {
        self.index(Self::string(name))
    }

    pub(crate) fn index(self, key: Self) -> Self {
        self.link(Link::to(key), false)
    }

    pub(crate) fn method(self, name: &str, args: impl Into<Items>) -> Self {
        self.link(
            Link::Method {
                name: name.to_owned(),
                args: args.into(),
                starts_line: false,
            },
            false,
        )
    }

    pub(crate) fn with_fact(self, fact: Fact) -> Self {
        Self::Annotated(Box::new(self), fact)
    }

    pub(crate) fn negated(self) -> Self {
        match self {
            Self::Bool(value) => Self::Bool(!value),
            Self::Unary("!", inner) => *inner,
            Self::Binary {
                operator: "==",
                left,
                right,
                ..
            } => left.binary("!=", *right),
            Self::Binary {
                operator: "!=",
                left,
                right,
                ..
            } => left.binary("==", *right),
            other => Self::Unary("!", Box::new(other)),
        }
    }

    /// Returns whether Rhai can assign to it: a variable, or a member of one at any depth.
    pub(crate) fn is_place(&self) -> bool {
        match self {
            Self::Name(_) => true,
            Self::Link {
                object,
                link: Link::Member(_) | Link::Index(_),
                optional: false,
            } => object.is_place(),
            _ => false,
        }
    }
}

/// A property of an expression that follows from the source.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Fact {
    /// For `js::function` with a closure or a class.
    Function(FunctionNeeds),
    /// For the pointer to the `fn` of this name.
    Pointer(Box<str>, FunctionNeeds),
    /// For `js::property`: nothing suggests a string or a number, and Rhai's own access would fail for one.
    ExpectsObject,
    /// For `js::truthy`: the value comes from a method such as `startsWith`, and the file defines none of that name.
    BuiltInPredicate,
    /// For `js::iterate`: the file has no iterators of its own, and the value is not known to be a string.
    NoIterator,
    /// For `js::invoke`: the module that declares the function has an overload for these arguments.
    FitsParameters,
}

/// A step that follows an object in a chain.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Link {
    Member(String),
    Index(Box<Expr>),
    Method {
        name: String,
        args: Items,
        starts_line: bool,
    },
}

impl Link {
    /// `.name`, or `[key]` for computed keys and reserved words.
    pub(crate) fn to(key: Expr) -> Self {
        match key {
            Expr::Str(name) if is_member_name(&name) => Self::Member(name),
            key => Self::Index(Box::new(key)),
        }
    }
}

/// Arguments, elements or members, with the layout of the original.
#[derive(Debug, Clone, PartialEq, Default)]
pub(crate) struct Items {
    pub(crate) items: Vec<Item>,
    /// Comments between the last item and the bracket.
    pub(crate) last_comments: Vec<String>,
}

impl FromIterator<Expr> for Items {
    fn from_iter<I: IntoIterator<Item = Expr>>(values: I) -> Self {
        Self {
            items: values.into_iter().map(Item::from).collect(),
            last_comments: Vec::new(),
        }
    }
}

impl<const N: usize> From<[Expr; N]> for Items {
    fn from(values: [Expr; N]) -> Self {
        values.into_iter().collect()
    }
}

impl Items {
    pub(crate) fn len(&self) -> usize {
        self.items.len()
    }

    /// Pads the arguments with `()` until there are `count` of them.
    pub(crate) fn padded(mut self, count: usize) -> Self {
        self.items.resize(count.max(self.len()), Expr::Unit.into());
        self
    }

    /// Prepends `first` to the items.
    pub(crate) fn after<const N: usize>(mut self, first: [Expr; N]) -> Self {
        self.items.splice(0..0, first.map(Item::from));
        self
    }
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Item {
    pub(crate) key: Option<String>,
    pub(crate) value: Expr,
    /// The JavaScript line number, if the item is the first on its line.
    pub(crate) starts_line: Option<Line>,
    pub(crate) follows_blank: bool,
    pub(crate) comments_before: Vec<String>,
    pub(crate) comment_after: Option<String>,
}

impl From<Expr> for Item {
    fn from(value: Expr) -> Self {
        Self {
            key: None,
            value,
            starts_line: None,
            follows_blank: false,
            comments_before: Vec::new(),
            comment_after: None,
        }
    }
}

/// A call of a function of the library `js`.
pub(crate) fn js(function: &str, args: impl Into<Items>) -> Expr {
    Expr::call(format!("js::{function}"), args)
}

/// Returns whether a function that ends with this block may implicitly return something other than `()`.
pub(crate) fn leaks_value(block: &[Stmt]) -> bool {
    let Some(last) = block.iter().rfind(|stmt| stmt.is_code()) else {
        return false;
    };

    match &last.kind {
        StmtKind::Effect { is_unit, .. } => !is_unit,
        StmtKind::Block(body) => leaks_value(body),
        StmtKind::If { then, otherwise, .. } => leaks_value(then) || leaks_value(otherwise),
        StmtKind::Try { body, handler, .. } => leaks_value(body) || leaks_value(handler),
        StmtKind::Switch { cases, .. } => cases.iter().any(|(_, body)| leaks_value(body)),
        _ => false,
    }
}
