//! Type inference within a file. Nothing is known about members of objects and about values from other files.
//!
//! `kinds` defines the types, `results` gives the types of calls and well-known names, and this file infers the rest.
//! `handles` follows the values that come from arangosh's API, and `magnitude` decides which products stay integers.
//!
//! The inference does not follow control flow: the type of a variable is the union of all that is assigned to it
//! anywhere. Only the types of variables and of function results are stored, and that of an expression is computed from
//! them on demand.

mod handles;
mod kinds;
mod magnitude;
mod results;

use std::cell::RefCell;

use foldhash::HashMap;

use crate::numbers;
use crate::operator::{BinaryOp, UnaryOp};
use crate::scopes::{BindingId, FunctionId, Parent, Scopes, ValueSource};
use crate::syntax::{Body, Expr, ExprKind, Function, Pattern, Stmt, StmtKind, for_each_child};

use handles::HandleKind;
pub(crate) use kinds::{Kinds, Type};
use results::builtin_type;

/// If types still change after this many iterations, none of them is certain.
const MAX_ITERATIONS: usize = 50;

/// Methods whose callback gets an element and its index.
const ELEMENT_METHODS: &[&str] = &[
    "each",
    "every",
    "filter",
    "find",
    "findIndex",
    "flatMap",
    "forEach",
    "map",
    "reject",
    "some",
];

/// Other members of arrays that neither change the array nor return it.
const READING_MEMBERS: &[&str] = &["concat", "includes", "indexOf", "join", "length", "reduce", "slice"];

/// Remembers what all values of a variable have in common, so that not each of its uses looks at all its assignments.
#[derive(Default)]
struct VariableCache<T>(RefCell<HashMap<(BindingId, usize), T>>);

impl<T: Clone> VariableCache<T> {
    /// The result also depends on the number of further variables that `compute` may follow.
    fn get(&self, id: BindingId, variables_left: usize, compute: impl FnOnce() -> T) -> T {
        let known = self.0.borrow().get(&(id, variables_left)).cloned();
        known.unwrap_or_else(|| {
            let result = compute();
            self.0.borrow_mut().insert((id, variables_left), result.clone());
            result
        })
    }
}

/// The inferred type of each variable, and of the result of each function.
pub(crate) struct Types<'a> {
    scopes: &'a Scopes<'a>,
    bindings: Vec<Type>,
    results: Vec<Type>,
    bounds: VariableCache<f64>,
    handle_kinds: VariableCache<Option<HandleKind>>,
}

impl<'a> Types<'a> {
    pub(crate) fn of(scopes: &'a Scopes<'a>) -> Self {
        // Types can depend on each other in cycles, so start with empty types and iterate until nothing changes.
        let mut types = Self::filled(scopes, Type::default());
        for _ in 0..MAX_ITERATIONS {
            let old_bindings = types.bindings.clone();
            let old_results = types.results.clone();
            for (id, info) in scopes.functions.iter().enumerate() {
                types.results[id] = info
                    .function
                    .map_or(Type::any(), |function| types.result_type(function));
            }
            for id in 0..scopes.bindings.len() {
                types.bindings[id] = types.binding_type(id);
            }

            if old_bindings == types.bindings && old_results == types.results {
                return types;
            }
        }
        Self::filled(scopes, Type::any())
    }

    fn filled(scopes: &'a Scopes<'a>, initial: Type) -> Self {
        Self {
            scopes,
            bindings: vec![initial; scopes.bindings.len()],
            results: vec![initial; scopes.functions.len()],
            bounds: VariableCache::default(),
            handle_kinds: VariableCache::default(),
        }
    }

    /// Computes the union of all values of a variable. The type of an array's elements is kept only if no code can
    /// change them.
    fn binding_type(&self, id: BindingId) -> Type {
        let sources = self.scopes.bindings[id].sources.iter();
        let assigned: Type = sources.map(|source| self.source_type(id, *source)).collect();
        if self.has_only_uses(id, |expr| self.is_read(expr)) {
            assigned
        } else if self.has_only_uses(id, |expr| self.is_read(expr) || self.is_pushed_to(expr)) {
            assigned.with_any_elements().with_holes(assigned.may_have_holes)
        } else {
            assigned.with_any_elements()
        }
    }

    /// The type of the value that a variable gets from one of its sources.
    fn source_type(&self, id: BindingId, source: ValueSource<'a>) -> Type {
        let is_part = self.scopes.part_keys.contains_key(&id);
        match source {
            ValueSource::Element(list) if is_part => self.part_of_element(id, Some(list)),
            ValueSource::Argument(callback, 0) if is_part => self.part_of_element(id, self.receiver_of(callback)),
            ValueSource::Argument(..) if is_part => Type::any(),
            ValueSource::Value(value) => self.expr(value),
            ValueSource::Element(list) => self.expr(list).element(),
            ValueSource::Key => Type::of(Kinds::STRING),
            ValueSource::Function(_) | ValueSource::Class => Type::of(Kinds::FUNCTION),
            ValueSource::Compound(operator, value) => arithmetic(
                operator,
                self.bindings[id],
                value.map_or(Type::of(Kinds::INT), |value| self.expr(value)),
            ),
            // No code sees the initial `undefined`, so it adds nothing to the type.
            ValueSource::Uninitialized if self.scopes.bindings[id].is_assigned_before_use => Type::default(),
            ValueSource::Uninitialized => Type::of(Kinds::UNDEFINED),
            ValueSource::Argument(function, at) => self.argument(function, at),
            ValueSource::Rest => Type::of(Kinds::ARRAY),
            ValueSource::Part(_) | ValueSource::Caught | ValueSource::Unknown => Type::any(),
        }
    }

    /// The type of a variable destructured from a loop element. Only the key in a pair of `Object.entries` is known.
    fn part_of_element(&self, id: BindingId, list: Option<&Expr>) -> Type {
        let Some(ExprKind::Call { callee, .. }) = list.map(|list| &list.kind) else {
            return Type::any();
        };
        let is_entry = self.scopes.builtin(callee).as_deref() == Some("Object.entries");
        if is_entry && self.scopes.part_keys[&id] == ["0"] {
            Type::of(Kinds::STRING)
        } else {
            Type::any()
        }
    }

    /// Returns `list` for the callback in `list.map(callback)`.
    pub(crate) fn receiver_of(&self, callback: FunctionId) -> Option<&'a Expr> {
        let (callee, _) = self.scopes.call_with(callback)?;
        let (list, method) = callee.member()?;
        let passes_elements = ELEMENT_METHODS.contains(&method);
        if passes_elements { Some(list) } else { None }
    }

    /// Returns whether a variable is never assigned to, and each of its uses is accepted.
    fn has_only_uses(&self, id: BindingId, accepts: impl Fn(&Expr) -> bool) -> bool {
        let references = &self.scopes.bindings[id].references;
        references.iter().all(|reference| reference.expr.is_some_and(&accepts))
    }

    fn is_pushed_to(&self, expr: &Expr) -> bool {
        let member = self.scopes.member_of(expr).and_then(Expr::member);
        matches!(member, Some((_, "push")))
    }

    /// Returns whether a use of an array neither changes it nor passes it on.
    fn is_read(&self, expr: &Expr) -> bool {
        match self.scopes.parent(expr) {
            Parent::Stmt(stmt) => matches!(stmt.kind, StmtKind::ForEach { .. }),
            Parent::Expr(user) => match &user.kind {
                ExprKind::Member { name, .. } => {
                    let mut names = ELEMENT_METHODS.iter().chain(READING_MEMBERS);
                    names.any(|reading| reading == name) && !self.scopes.is_written(user)
                }
                ExprKind::Index { index, .. } => self.expr(index).is(Kinds::INT) && !self.scopes.is_written(user),
                _ => false,
            },
            _ => false,
        }
    }

    /// Returns the type of an argument if all calls of the function are known.
    fn argument(&self, function: FunctionId, at: usize) -> Type {
        let Some(declared) = self.scopes.functions[function].function else {
            return Type::any();
        };
        let passed = match (self.scopes.call_with(function), self.scopes.calls(declared)) {
            (Some((callee, args)), _) => self.callback_argument(callee, args, at),
            (None, Some(calls)) => calls.into_iter().map(|args| self.passed_type(args, at)).collect(),
            (None, None) => Type::any(),
        };

        match declared.params.get(at) {
            Some(Pattern::Default(_, default)) => passed.without(Kinds::UNDEFINED).or(self.expr(default)),
            _ => passed,
        }
    }

    /// Returns the type of the argument at position `at` of one call. After a spread, positions are unknown.
    fn passed_type(&self, args: &[Expr], at: usize) -> Type {
        if args.iter().any(Expr::is_spread) {
            return Type::any();
        }
        args.get(at).map_or(Type::of(Kinds::UNDEFINED), |arg| self.expr(arg))
    }

    /// Returns the type that `callee` passes to its callback at position `at`. It is known for built-in methods, as in
    /// `list.map(callback)`, and for their counterparts in lodash, as in `_.map(list, callback)`.
    fn callback_argument(&self, callee: &Expr, args: &[Expr], at: usize) -> Type {
        let path = self.scopes.builtin(callee);
        let lodash = path.as_deref().and_then(|path| path.strip_prefix("lodash."));
        let (list, method, args) = match (lodash, callee.member(), args) {
            (Some(name), _, [list, args @ ..]) => (self.expr(list), name, args),
            (_, Some((list, name)), _) if self.scopes.path(callee).is_none() && self.has_built_in(list, name) => {
                (self.expr(list), name, args)
            }
            _ => return Type::any(),
        };

        let gets_elements = ELEMENT_METHODS.contains(&method);
        let visits_holes = lodash.is_some() || method.starts_with("find");
        let element = if visits_holes {
            list.element()
        } else {
            list.present_element()
        };
        match (method, at) {
            ("reduce" | "reduceRight", 0) => self.accumulator(list, args),
            ("reduce" | "reduceRight", 1) | ("sort", 0 | 1) => element,
            ("replace", 0) => Type::of(Kinds::STRING),
            (_, 0) if gets_elements => element,
            // lodash also iterates over objects, and then passes the key.
            (_, 1) if gets_elements && lodash.is_some() && !list.is(Kinds::ARRAY) => {
                Type::of(Kinds::STRING | Kinds::INT)
            }
            // A `Map` has keys of any type.
            (_, 1) if gets_elements && (method != "forEach" || list.is(Kinds::ARRAY)) => Type::of(Kinds::INT),
            _ => Type::any(),
        }
    }

    /// Returns the result type of a function as inferred so far.
    fn result(&self, function: &Function) -> Type {
        self.results[self.scopes.id_of(function)]
    }

    /// Computes the result type of a function anew from its `return` statements.
    fn result_type(&self, function: &Function) -> Type {
        if function.unsupported.is_some() {
            return Type::any();
        }

        let reaches_end = matches!(&function.body, Body::Block(body, _) if !ends_with_return(body));
        let undefined = Type::of(Kinds::UNDEFINED);
        let returns = &self.scopes.info(function).returns;
        let returned: Type = returns
            .iter()
            .map(|value| value.map_or(undefined, |value| self.expr(value)))
            .collect();
        if reaches_end { returned.or(undefined) } else { returned }
    }

    pub(crate) fn expr(&self, expr: &Expr) -> Type {
        crate::cancel::check();
        if let Some(path) = self.scopes.path(expr) {
            return path.builtin().map_or(Type::any(), builtin_type);
        }
        // `a?.b.c` is undefined as a whole
        if expr.is_optional_chain() {
            return Type::any();
        }

        match &expr.kind {
            ExprKind::Name(_) => self.scopes.binding_of(expr).map_or(Type::any(), |id| self.bindings[id]),
            ExprKind::Undefined => Type::of(Kinds::UNDEFINED),
            ExprKind::Null => Type::of(Kinds::NULL),
            ExprKind::Bool(_) => Type::of(Kinds::BOOL),
            ExprKind::Number(literal) if numbers::value(literal).is_some_and(numbers::is_whole) => Type::of(Kinds::INT),
            ExprKind::Number(_) => Type::of(Kinds::FLOAT),
            ExprKind::Str(_) | ExprKind::Template(_) => Type::of(Kinds::STRING),
            ExprKind::Regex { .. } => Type::of(Kinds::OTHER),
            ExprKind::Function(_) | ExprKind::Class(_) => Type::of(Kinds::FUNCTION),
            ExprKind::Array(items) => {
                let elements = items.iter().map(|item| self.array_item(item.as_ref()));
                Type::list(elements.collect()).with_holes(items.iter().any(Option::is_none))
            }
            ExprKind::Object(_) => Type::of(Kinds::OBJECT),
            ExprKind::Unary(UnaryOp::Not | UnaryOp::Delete, _) => Type::of(Kinds::BOOL),
            ExprKind::Unary(UnaryOp::Typeof, _) => Type::of(Kinds::STRING),
            ExprKind::Unary(UnaryOp::Void, _) => Type::of(Kinds::UNDEFINED),
            ExprKind::Unary(UnaryOp::BitNot, _) => Type::of(Kinds::INT),
            ExprKind::Unary(_, value) | ExprKind::Update { target: value, .. } => {
                arithmetic(BinaryOp::Sub, self.expr(value), Type::of(Kinds::INT))
            }
            ExprKind::Binary(operator, left, right) => self.binary(*operator, left, right),
            ExprKind::Conditional(_, then, otherwise) => self.expr(then).or(self.expr(otherwise)),
            ExprKind::Assign { value, .. } => self.expr(value).with_any_elements(),
            ExprKind::Compound {
                operator,
                target,
                value,
            } => arithmetic(*operator, self.expr(target), self.expr(value)),
            ExprKind::Member { object, name, .. } if name == "length" => self.length_type(object),
            ExprKind::Index { object, index, .. } if self.expr(index).is(Kinds::INT) => {
                self.expr(object).element().or(Type::of(Kinds::UNDEFINED))
            }
            ExprKind::Call { callee, args, .. } => self.call(callee, args),
            ExprKind::New { callee, .. } => match self.scopes.builtin(callee).as_deref() {
                Some("Array") => Type::of(Kinds::ARRAY),
                Some("Date" | "RegExp" | "Set" | "Map") => Type::of(Kinds::OTHER),
                _ => Type::of(Kinds::OBJECT | Kinds::ARRAY | Kinds::OTHER),
            },
            ExprKind::Sequence(items) => items.last().map_or(Type::any(), |last| self.expr(last)),
            _ => Type::any(),
        }
    }

    /// The type of `object.length`, which is an integer for strings and arrays.
    fn length_type(&self, object: &Expr) -> Type {
        let object_type = self.expr(object);
        let is_not_inferred_yet = object_type.kinds.is_empty();
        if is_not_inferred_yet || object_type.is(Kinds::STRING | Kinds::ARRAY | Kinds::NULLISH) {
            Type::of(Kinds::INT)
        } else {
            Type::any()
        }
    }

    /// The type of the elements that an item adds to an array literal; `None` is a hole.
    fn array_item(&self, item: Option<&Expr>) -> Type {
        let Some(item) = item else {
            return Type::of(Kinds::UNDEFINED);
        };
        match &item.kind {
            ExprKind::Spread(list) => self.expr(list).element(),
            _ => self.expr(item),
        }
    }

    fn binary(&self, operator: BinaryOp, left: &Expr, right: &Expr) -> Type {
        if operator.is_relation() {
            return Type::of(Kinds::BOOL);
        }

        let is_positive = match &right.kind {
            ExprKind::Number(literal) => numbers::value(literal).is_some_and(|value| value > 0.0),
            _ => false,
        };
        // An operation that turns two integers into an integer is typed like a subtraction.
        let keeps_integers = || arithmetic(BinaryOp::Sub, self.expr(left), self.expr(right));
        match operator {
            // `n % 0` is NaN, and `n ** -1` a fraction
            BinaryOp::Rem if is_positive => keeps_integers(),
            BinaryOp::Pow if is_positive && self.is_exact(operator, left, right) => keeps_integers(),
            BinaryOp::Mul if self.is_exact(operator, left, right) => keeps_integers(),
            _ => arithmetic(operator, self.expr(left), self.expr(right)),
        }
    }
}

/// The type of the result of an operator.
pub(crate) fn arithmetic(operator: BinaryOp, left: Type, right: Type) -> Type {
    match operator {
        // `a && b` yields `a` only if that is falsy, which no object is.
        BinaryOp::And => Type::of(left.kinds & Kinds::PRIMITIVE).or(right),
        BinaryOp::Or | BinaryOp::Coalesce => left.without(Kinds::NULLISH).or(right),
        BinaryOp::BitAnd | BinaryOp::BitOr | BinaryOp::BitXor => Type::of(Kinds::INT),
        BinaryOp::Shl | BinaryOp::Shr | BinaryOp::UnsignedShr => Type::of(Kinds::INT),
        BinaryOp::Add if left.is(Kinds::STRING) || right.is(Kinds::STRING) => Type::of(Kinds::STRING),
        // An operand has no type yet. A later iteration will infer it.
        _ if left.kinds.is_empty() || right.kinds.is_empty() => Type::default(),
        BinaryOp::Add | BinaryOp::Sub if left.or(right).is(Kinds::INT) => Type::of(Kinds::INT),
        BinaryOp::Add if !left.or(right).is(Kinds::NUMBER | Kinds::BOOL | Kinds::NULLISH) => {
            Type::of(Kinds::STRING | Kinds::NUMBER)
        }
        _ => Type::of(Kinds::NUMBER),
    }
}

/// Returns whether control never reaches the end of a body.
pub(crate) fn ends_with_return(body: &[Stmt]) -> bool {
    match body.last().map(|last| &last.kind) {
        Some(StmtKind::Return(_) | StmtKind::Throw(_)) => true,
        Some(StmtKind::If {
            then,
            otherwise: Some(otherwise),
            ..
        }) => branch_ends_with_return(then) && branch_ends_with_return(otherwise),
        // A declaration after the `return` is hoisted.
        Some(StmtKind::Function(_)) => ends_with_return(&body[..body.len() - 1]),
        Some(StmtKind::While { test, body }) => matches!(test.kind, ExprKind::Bool(true)) && !has_break(body),
        Some(StmtKind::Try { body, handler, .. }) => {
            let handler = handler.as_ref().map(|handler| &*handler.body);
            branch_ends_with_return(body) && handler.is_none_or(branch_ends_with_return)
        }
        _ => false,
    }
}

fn branch_ends_with_return(branch: &Stmt) -> bool {
    ends_with_return(branch.statements())
}

fn has_break(stmt: &Stmt) -> bool {
    let mut found = matches!(stmt.kind, StmtKind::Break(_));
    for_each_child(stmt, &mut |child| found |= has_break(child));
    found
}
