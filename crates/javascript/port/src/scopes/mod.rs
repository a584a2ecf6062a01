//! Scope analysis: declarations and uses of names by function.
//!
//! This file defines the result, and `builder` computes it. A binding also records what it requires or exports, so this
//! module and the modules that handle requires and exports refer to each other.
//!
//! A *binding* is a declared name, with its uses and the sources of its values. The syntax tree has neither ids nor
//! links to parents, so names are identified by their byte offset (`at`), and expressions and functions by their
//! address.

mod builder;
mod constructors;
mod presence;

use std::cell::RefCell;
use std::collections::BTreeSet;

use agencysh_js::is_constructor_name;
use constructors::Constructors;
use foldhash::{HashMap, HashSet};

use crate::SessionNames;
use crate::exports::Exports;
use crate::operator::{BinaryOp, UnaryOp};
use crate::paths::Path;
use crate::requires::Required;
use crate::syntax::{Declarator, Expr, ExprKind, Function, Pattern, Span, Stmt, StmtKind};

pub(crate) type BindingId = usize;
pub(crate) type FunctionId = usize;

/// The file itself, as a function.
pub(crate) const FILE: FunctionId = 0;

/// JavaScript's methods that return a boolean.
pub(crate) const PREDICATES: [&str; 8] = [
    "endsWith",
    "every",
    "has",
    "hasOwnProperty",
    "includes",
    "some",
    "startsWith",
    "test",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BindingKind {
    Var,
    Let,
    Const,
    Param,
    Function,
    Class,
    Catch,
}

/// Source of an assigned value.
#[derive(Debug, Clone, Copy)]
pub(crate) enum ValueSource<'a> {
    /// `x = value`
    Value(&'a Expr),
    /// A part of a destructured value; see [`Scopes::part_keys`].
    Part(&'a Expr),
    /// `for (const x of list)`: the list.
    Element(&'a Expr),
    /// `for (const x in object)`.
    Key,
    Function(&'a Function),
    Class,
    /// `x += value`, `x++`: the operator.
    Compound(BinaryOp, Option<&'a Expr>),
    /// `let x;`
    Uninitialized,
    /// An argument: function and position.
    Argument(FunctionId, usize),
    /// The rest of the arguments: a list.
    Rest,
    Caught,
    /// A value of which nothing is known, such as a destructured one with a default.
    Unknown,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct NameUse<'a> {
    pub(crate) at: usize,
    pub(crate) function: FunctionId,
    /// The expression that uses the name, or `None` if the name is assigned to in a pattern.
    pub(crate) expr: Option<&'a Expr>,
}

#[derive(Debug)]
pub(crate) struct Binding<'a> {
    pub(crate) name: String,
    pub(crate) kind: BindingKind,
    pub(crate) function: FunctionId,
    pub(crate) at: usize,
    /// The block with the declaration, even for `var`.
    pub(crate) block: Span,
    /// Where the values of the variable come from. The first entry belongs to the declaration.
    pub(crate) sources: Vec<ValueSource<'a>>,
    pub(crate) references: Vec<NameUse<'a>>,
    /// An assignment is certain to have run before each read, as in `var i; for (i = 0; i < n; i++) { … }`.
    pub(crate) is_assigned_before_use: bool,
}

impl<'a> Binding<'a> {
    /// The expressions that name the variable. The targets of plain assignments are not included.
    pub(crate) fn uses(&self) -> impl Iterator<Item = &'a Expr> {
        self.references.iter().filter_map(|reference| reference.expr)
    }

    /// Returns whether the variable is never reassigned.
    pub(crate) fn is_constant(&self) -> bool {
        self.sources.len() == 1
    }

    pub(crate) fn is_captured(&self) -> bool {
        self.references
            .iter()
            .any(|reference| reference.function != self.function)
    }
}

#[derive(Debug, Default)]
pub(crate) struct FunctionInfo<'a> {
    /// `None` for `FILE`.
    pub(crate) function: Option<&'a Function>,
    /// The function as an expression; declarations and methods have none.
    pub(crate) expr: Option<&'a Expr>,
    pub(crate) parent: FunctionId,
    /// The free variables: bindings of enclosing functions that this function, or one nested in it, uses.
    pub(crate) free: BTreeSet<BindingId>,
    pub(crate) is_strict: bool,
    pub(crate) uses_this: bool,
    /// The `this` expressions that belong to it, including those of its arrow functions.
    pub(crate) this_exprs: Vec<&'a Expr>,
    pub(crate) uses_arguments: bool,
    /// The value of each `return`, or `None` for one without a value.
    pub(crate) returns: Vec<Option<&'a Expr>>,
}

/// The construct that an expression is a direct part of.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Parent<'a> {
    Expr(&'a Expr),
    Stmt(&'a Stmt),
    Declarator(&'a Declarator),
    /// The result of a function.
    Result(FunctionId),
    /// The expression is a target in a destructuring assignment, like `a.b` in `[a.b, c] = d`.
    Target,
    /// The expression is the superclass in `class … extends`.
    Class,
    /// The default of a pattern, a class member, …
    Other,
}

/// All that is known about the names of one file. `Scopes::of` fills in what the syntax tree shows. The fields about
/// other files, the installation and the session are set afterwards.
#[derive(Debug, Default)]
pub(crate) struct Scopes<'a> {
    pub(crate) bindings: Vec<Binding<'a>>,
    pub(crate) functions: Vec<FunctionInfo<'a>>,
    /// The binding of each name, keyed by the offset of the name.
    by_offset: HashMap<usize, BindingId>,
    /// The parent of each expression, keyed by the address of the expression.
    parents: HashMap<usize, Parent<'a>>,
    by_function: HashMap<usize, FunctionId>,
    /// For each variable in a destructuring pattern, the path of keys to its value.
    pub(crate) part_keys: HashMap<BindingId, Vec<String>>,
    /// Declarations of each function, in source order.
    by_owner: HashMap<FunctionId, Vec<BindingId>>,
    by_name: HashMap<String, Vec<BindingId>>,
    /// The uses of names that nothing declares.
    pub(crate) globals: HashMap<String, Vec<NameUse<'a>>>,
    /// The offsets of the names that are certain to be used before their declaration has run.
    pub(crate) early_uses: HashSet<usize>,
    /// The members that the file assigns to or deletes, in source order.
    pub(crate) written_members: Vec<&'a Expr>,
    /// The names of those members.
    pub(crate) written_names: HashSet<&'a str>,
    /// The calls of `require` and `internal.load` that refer to files.
    pub(crate) requires: HashMap<Span, Required>,
    /// Members of modules that this file, or one that is ported with it, assigns to.
    pub(crate) assigned_members: Vec<Path>,
    /// The global variables that are known to be assigned or declared.
    pub(crate) known_globals: HashSet<String>,
    /// The variables that are members of the global object, or of the caller of `eval`.
    pub(crate) shared: BTreeSet<BindingId>,
    /// The aliases and constants whose values are also given to the global object.
    pub(crate) shared_aliases: BTreeSet<BindingId>,
    /// The variables that have the value of a predefined global until they are assigned.
    pub(crate) inherited: Vec<BindingId>,
    /// The names of all members that the file mentions.
    pub(crate) member_names: HashSet<&'a str>,
    /// Whether the file runs, or is run by, JavaScript that the translator has not seen.
    pub(crate) may_run_unseen_code: bool,
    /// Whether any member of a module, or a name such as `exit`, may have been replaced.
    pub(crate) binds_late: bool,
    /// Whether names such as `db` and `print` are read from the global object, since other code may replace them.
    pub(crate) looks_up_shell: bool,
    /// The shared variables that repeat one of those names, as `var db = require("internal").db` does.
    pub(crate) shell_variables: Vec<BindingId>,
    /// The undeclared names and members of `global` that have been resolved to their initial values.
    pub(crate) resolved_globals: RefCell<BTreeSet<String>>,
    /// Whether the file uses a built-in name that is among `known_globals`.
    pub(crate) has_replaced_global: bool,
    /// Whether ArangoDB's own modules are on the module path. They supply the members that ours lack.
    pub(crate) has_installation: bool,
    /// Whether the user has named an installation, which may be incomplete.
    pub(crate) has_startup_directory: bool,
    /// Whether the modules were looked up by `port`, and not by the run that uses them.
    pub(crate) is_ported: bool,
    /// Whether the file has the global functions of mocha.
    pub(crate) is_spec: bool,
    pub(crate) has_generators: bool,
    /// The blocks in braces, other than the bodies of functions.
    pub(crate) blocks: HashSet<Span>,
    /// The blocks of `try` that have a `catch`.
    pub(crate) tried: Vec<Span>,
    /// The function and the offset of each `this` and `super`.
    pub(crate) this_uses: Vec<(FunctionId, usize)>,
    /// The operands of `throw`.
    pub(crate) thrown: Vec<&'a Expr>,
    /// The statements of the file itself.
    pub(crate) statements: &'a [Stmt],
    /// Names of the members that hold a function, in this file or in a file that it requires.
    pub(crate) methods: HashSet<String>,
    /// Names of members that have a getter or a setter.
    pub(crate) accessors: HashSet<String>,
    /// The names declared in this file that other files can use.
    exported: HashSet<String>,
    /// All calls, including `new` expressions, in source order.
    call_sites: Vec<&'a Expr>,
    constructors: Constructors,
    /// The session that the code continues, if the code is a session entry.
    pub(crate) session: Option<&'a SessionNames>,
}

impl<'a> Scopes<'a> {
    pub(crate) fn of(body: &'a [Stmt]) -> Self {
        Self {
            statements: body,
            ..builder::build(body)
        }
    }

    pub(crate) fn with_exports(self, exports: &Exports) -> Self {
        let Exports::Declared(names) = exports else { return self };
        Self {
            exported: names.iter().map(|export| export.local.clone()).collect(),
            ..self
        }
    }

    /// Shares the top-level variables with the other entries of a session, which may assign anything to them.
    pub(crate) fn join_session(&mut self, session: &'a SessionNames) {
        self.session = Some(session);
        for id in 0..self.bindings.len() {
            if self.is_top_level(id) {
                self.bindings[id].sources.push(ValueSource::Unknown);
            }
        }
    }

    /// Returns whether an earlier entry of the session has declared a variable.
    pub(crate) fn is_from_session(&self, id: BindingId) -> bool {
        self.is_top_level(id)
            && self
                .session
                .is_some_and(|session| session.has_variable(&self.bindings[id].name))
    }

    /// If an expression names a `fn` of the session, returns that name.
    pub(crate) fn session_function<'e>(&self, expr: &'e Expr) -> Option<&'e str> {
        let functions = &self.session?.functions;
        self.global_name(expr)
            .filter(|name| functions.iter().any(|function| function == name))
    }

    /// Returns whether a name is declared outside of functions and blocks.
    pub(crate) fn is_top_level(&self, id: BindingId) -> bool {
        let binding = &self.bindings[id];
        // The builder lets the file's block end after the last statement, which no other block does.
        binding.function == FILE && binding.block.end > self.statements.last().map_or(0, |last| last.span.end)
    }

    /// Returns whether a name is in scope in the whole file. That includes a `var` in a top-level block.
    pub(crate) fn has_file_scope(&self, id: BindingId) -> bool {
        let binding = &self.bindings[id];
        let is_hoisted = binding.function == FILE && binding.kind == BindingKind::Var;
        is_hoisted || self.is_top_level(id)
    }

    /// Returns whether a value of unknown type may be an object of other code, with methods of any name.
    pub(crate) fn has_foreign_objects(&self) -> bool {
        self.may_run_unseen_code || self.looks_up_shell || self.has_replaced_global
    }

    pub(crate) fn shared_names(&self) -> impl Iterator<Item = String> {
        self.shared
            .union(&self.shared_aliases)
            .map(|id| self.bindings[*id].name.clone())
    }

    /// The part of the source in which a name is declared.
    pub(crate) fn scope_of(&self, id: BindingId) -> Span {
        let binding = &self.bindings[id];
        if binding.kind != BindingKind::Var {
            return binding.block;
        }
        let function = self.functions[binding.function].function;
        function.map_or(
            Span {
                start: 0,
                end: usize::MAX,
            },
            |function| function.span,
        )
    }

    /// Returns whether `span` is a top-level statement, or part of a top-level declaration.
    pub(crate) fn is_top_level_code(&self, span: Span) -> bool {
        self.statements.iter().any(|stmt| match &stmt.kind {
            StmtKind::Declare(_, declarators) => declarators.iter().any(|declarator| declarator.span == span),
            StmtKind::Expr(_) => stmt.span == span,
            _ => false,
        })
    }

    pub(crate) fn is_exported(&self, id: BindingId) -> bool {
        self.is_top_level(id) && self.exported.contains(&self.bindings[id].name)
    }

    /// If an expression is an undeclared identifier, returns its name.
    pub(crate) fn global_name<'e>(&self, expr: &'e Expr) -> Option<&'e str> {
        if self.binding_of(expr).is_some() {
            return None;
        }
        expr.name()
    }

    /// The undeclared names that the file assigns to.
    pub(crate) fn assigned_globals(&self) -> impl Iterator<Item = String> {
        let assigned = self
            .globals
            .iter()
            .filter(|(_, uses)| uses.iter().any(|usage| usage.expr.is_none()));
        assigned.map(|(name, _)| name.clone())
    }

    /// Returns the member access `expr.name` of which `expr` is the object, if there is one.
    pub(crate) fn member_of(&self, expr: &Expr) -> Option<&'a Expr> {
        let user = self.parent_expr(expr)?;
        let (object, _) = user.member()?;
        if std::ptr::eq(object, expr) { Some(user) } else { None }
    }

    pub(crate) fn all_calls(&self) -> impl Iterator<Item = &'a Expr> {
        self.call_sites.iter().copied()
    }

    /// Iterates over a function and its enclosing functions, up to but not including `outer`.
    pub(crate) fn functions_between(
        &self,
        inner: FunctionId,
        outer: FunctionId,
    ) -> impl Iterator<Item = FunctionId> + Clone {
        let functions = std::iter::successors(Some(inner), |id| Some(self.functions[*id].parent));
        functions.take_while(move |id| *id != outer && *id != FILE)
    }

    /// Returns whether a variable is a function that Rhai can call itself: it has a fixed number of parameters, no
    /// `this`, and no members.
    pub(crate) fn is_called_plainly(&self, id: BindingId) -> bool {
        self.function_of(id).is_some_and(|function| {
            let info = self.info(function);
            function.unsupported.is_none()
                && function.rest.is_none()
                && !info.uses_arguments
                && !info.uses_this
                && !self.is_class_like(id)
        })
    }

    /// Returns whether a function is used as an object: `new f()`, `f.prototype`, `f.member = …`.
    pub(crate) fn is_class_like(&self, id: BindingId) -> bool {
        let binding = &self.bindings[id];

        // Other files, or later entries of a session, may construct it.
        let declared = match binding.sources.first() {
            Some(ValueSource::Function(function)) => Some(*function),
            Some(ValueSource::Value(value)) => value.function(),
            _ => None,
        };
        let is_constructor = is_constructor_name(&binding.name)
            && declared.is_some_and(|function| !function.arrow && self.info(function).uses_this);
        is_constructor || binding.uses().any(|expr| self.is_used_as_class(expr))
    }

    /// Returns whether this use of a function treats it as an object: it follows `new`, `instanceof` or `extends`, its
    /// `prototype` is read, or one of its members is written.
    pub(crate) fn is_used_as_class(&self, expr: &Expr) -> bool {
        match (self.parent(expr), self.member_of(expr)) {
            (_, Some(member)) => matches!(member.member(), Some((_, "prototype"))) || self.is_written(member),
            (Parent::Expr(user), None) => match &user.kind {
                ExprKind::New { callee: class, .. } | ExprKind::Binary(BinaryOp::Instanceof, _, class) => {
                    std::ptr::eq(&**class, expr)
                }
                _ => false,
            },
            (parent, None) => matches!(parent, Parent::Class),
        }
    }

    pub(crate) fn binding_at(&self, offset: usize) -> Option<BindingId> {
        self.by_offset.get(&offset).copied()
    }

    /// The variable that a pattern consists of, if it is a plain name.
    pub(crate) fn variable_of(&self, pattern: &Pattern) -> Option<BindingId> {
        let Pattern::Name(name) = pattern else { return None };
        self.binding_at(name.span.start)
    }

    /// The variable `name`, if `value` is the initializer in a declaration such as `const name = value`.
    pub(crate) fn initialized_by(&self, value: &Expr) -> Option<BindingId> {
        match self.parent(value) {
            Parent::Declarator(declarator) => self.variable_of(&declarator.pattern),
            _ => None,
        }
    }

    /// Returns the names that a function declares within a part of the source.
    pub(crate) fn declared_in(&self, function: FunctionId, span: Span) -> impl Iterator<Item = BindingId> {
        let ids = self.by_owner.get(&function).map(Vec::as_slice).unwrap_or_default();
        let first = ids.partition_point(|id| self.bindings[*id].at < span.start);
        ids[first..]
            .iter()
            .copied()
            .take_while(move |id| self.bindings[*id].at < span.end)
    }

    pub(crate) fn bindings_named(&self, name: &str) -> impl Iterator<Item = &Binding<'a>> {
        self.by_name
            .get(name)
            .into_iter()
            .flatten()
            .map(|id| &self.bindings[*id])
    }

    /// Resolves a name to its binding.
    pub(crate) fn binding_of(&self, expr: &Expr) -> Option<BindingId> {
        expr.name()?;
        self.binding_at(expr.span.start)
    }

    pub(crate) fn parent(&self, expr: &Expr) -> Parent<'a> {
        self.parents.get(&address(expr)).copied().unwrap_or(Parent::Other)
    }

    /// The expression that `expr` is a direct part of.
    pub(crate) fn parent_expr(&self, expr: &Expr) -> Option<&'a Expr> {
        match self.parent(expr) {
            Parent::Expr(user) => Some(user),
            _ => None,
        }
    }

    pub(crate) fn id_of(&self, function: &Function) -> FunctionId {
        self.by_function.get(&address(function)).copied().unwrap_or(FILE)
    }

    pub(crate) fn info(&self, function: &Function) -> &FunctionInfo<'a> {
        &self.functions[self.id_of(function)]
    }

    pub(crate) fn is_arrow(&self, id: FunctionId) -> bool {
        self.functions[id].function.is_some_and(|function| function.arrow)
    }

    /// The function that a variable always refers to.
    pub(crate) fn function_of(&self, id: BindingId) -> Option<&'a Function> {
        let binding = &self.bindings[id];
        if !binding.is_constant() {
            return None;
        }
        match binding.sources[0] {
            ValueSource::Function(function) => Some(function),
            ValueSource::Value(expr) => expr.function(),
            _ => None,
        }
    }

    /// Resolves a function expression, or a variable that always refers to the same function, to that function.
    pub(crate) fn function_in<'e>(&'e self, expr: &'e Expr) -> Option<&'e Function> {
        expr.function().or_else(|| self.function_of(self.binding_of(expr)?))
    }

    /// The expression that gives a variable its only value.
    pub(crate) fn value_of(&self, id: BindingId) -> Option<&'a Expr> {
        match self.bindings[id].sources[..] {
            [ValueSource::Value(value)] => Some(value),
            _ => None,
        }
    }

    /// Returns the call of which `expr` is the callee, and its arguments.
    pub(crate) fn call_of(&self, expr: &Expr) -> Option<(&'a Expr, &'a [Expr])> {
        let call = self.parent_expr(expr)?;
        let (callee, args) = call.call()?;
        if !std::ptr::eq(callee, expr) {
            return None;
        }
        Some((call, args))
    }

    /// The callee and the arguments of the call that has a function expression among its arguments.
    pub(crate) fn call_with(&self, callback: FunctionId) -> Option<(&'a Expr, &'a [Expr])> {
        let expr = self.functions[callback].expr?;
        let (callee, args) = self.parent_expr(expr)?.call()?;
        if std::ptr::eq(callee, expr) {
            return None;
        }
        Some((callee, args))
    }

    /// The calls in a part of the source.
    pub(crate) fn calls_in(&self, span: Span) -> impl Iterator<Item = &'a Expr> {
        starting_in(&self.call_sites, span)
    }

    /// The members that a part of the source assigns to or deletes.
    pub(crate) fn written_in(&self, span: Span) -> impl Iterator<Item = &'a Expr> {
        starting_in(&self.written_members, span)
    }

    /// Returns whether the code assigns to a variable or member, or deletes it.
    pub(crate) fn is_written(&self, expr: &Expr) -> bool {
        match self.parent(expr) {
            Parent::Expr(user) => match &user.kind {
                ExprKind::Assign { value, .. } | ExprKind::Compound { value, .. } => !std::ptr::eq(&**value, expr),
                ExprKind::Update { .. } | ExprKind::Unary(UnaryOp::Delete, _) => true,
                _ => false,
            },
            parent => matches!(parent, Parent::Target),
        }
    }

    /// The binding that names a function: its own declaration, or the variable that it initializes.
    pub(crate) fn name_of(&self, function: &Function) -> Option<BindingId> {
        match self.info(function).expr {
            Some(expr) => self.initialized_by(expr),
            None => self.binding_at(function.name.as_ref()?.span.start),
        }
    }

    /// The name of a function expression, if the function refers to itself by it.
    pub(crate) fn used_own_name(&self, function: &Function) -> Option<BindingId> {
        let id = self.binding_at(function.name.as_ref()?.span.start)?;
        let binding = &self.bindings[id];
        if binding.function != self.id_of(function) || binding.references.is_empty() {
            return None;
        }
        Some(id)
    }

    /// The arguments of all calls of a function; `None` if other files or functions may call it, too.
    pub(crate) fn calls(&self, function: &Function) -> Option<Vec<&'a [Expr]>> {
        let calls = self.call_exprs(function)?.into_iter();
        Some(calls.filter_map(Expr::call).map(|(_, args)| args).collect())
    }

    /// All calls of a function; `None` if other files or functions may call it, too.
    pub(crate) fn call_exprs(&self, function: &Function) -> Option<Vec<&'a Expr>> {
        let id = self.name_of(function)?;
        let binding = &self.bindings[id];
        if !binding.is_constant() || self.is_exported(id) {
            return None;
        }

        // Any use other than a call may pass the function on.
        binding
            .references
            .iter()
            .map(|reference| self.call_of(reference.expr?).map(|(call, _)| call))
            .collect()
    }
}

/// Returns the expressions that start within `span`. `sorted` must be ordered by start offset.
fn starting_in<'a>(sorted: &[&'a Expr], span: Span) -> impl Iterator<Item = &'a Expr> {
    let first = sorted.partition_point(|expr| expr.span.start < span.start);
    sorted[first..]
        .iter()
        .copied()
        .take_while(move |expr| expr.span.start < span.end)
}

/// Identifies a node of the tree, which is borrowed and so cannot move.
fn address<T>(node: &T) -> usize {
    std::ptr::from_ref(node).addr()
}
