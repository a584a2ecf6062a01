//! Builds the scopes of a file.
//!
//! `Walker` goes through the tree with a stack of open scopes. On entering a scope it declares all names of that scope,
//! so that a use resolves even if it precedes the declaration. On the way it records the parent of each expression,
//! each use of a variable, and each *source*: a place from which a variable gets a value.

mod declarations;
mod early_reads;

use foldhash::{HashMap, HashSet};

use super::{
    Binding, BindingId, BindingKind, Constructors, FILE, FunctionId, FunctionInfo, NameUse, PREDICATES, Parent, Scopes,
    ValueSource, address,
};
use crate::operator::BinaryOp;
use crate::syntax::{
    Body, Case, Class, DeclKind, Declarator, Expr, ExprKind, Function, Handler, Key, MemberKind, Mode, Name, Part,
    Pattern, Property, Span, Stmt, StmtKind,
};

pub(super) fn build(body: &[Stmt]) -> Scopes<'_> {
    let mut walker = Walker {
        scopes: Scopes::default(),
        blocks: Vec::new(),
        function: FILE,
        block: Span::default(),
        assigned: Vec::new(),
        initialized: HashSet::default(),
        constructors: Vec::new(),
        calls: Vec::new(),
        class_depth: 0,
        declarators: HashMap::default(),
    };

    walker.scopes.functions.push(FunctionInfo {
        is_strict: has_use_strict(body),
        ..FunctionInfo::default()
    });
    let end = body.last().map_or(0, |last| last.span.end);
    // The file's block ends after all others, which is how `Scopes::is_top_level` recognizes it.
    walker.open_scope(Span { start: 0, end: end + 1 });
    walker.hoist_vars(body);
    walker.hoist_block(body);
    for stmt in body {
        walker.stmt(stmt);
    }

    let mut scopes = walker.scopes;
    scopes.constructors = Constructors::of(&scopes, walker.constructors);
    scopes.call_sites = walker.calls.iter().map(|(_, call)| *call).collect();
    scopes.call_sites.sort_by_key(|call| call.span.start);
    scopes.written_members.sort_by_key(|member| member.span.start);
    let read_early = early_reads::find(&scopes, &walker.declarators, &walker.calls);
    finish_bindings(&mut scopes, &read_early);
    scopes
}

/// Adds the value sources that depend on all uses of a variable, and indexes the bindings in source order.
fn finish_bindings(scopes: &mut Scopes<'_>, read_early: &HashSet<BindingId>) {
    let mut ids: Vec<BindingId> = (0..scopes.bindings.len()).collect();
    ids.sort_by_key(|id| scopes.bindings[*id].at);

    for id in ids {
        // The uses of such a variable are not all uses of its function, so nothing may be inferred from them.
        if let Some(function) = scopes.value_of(id).and_then(Expr::function)
            && scopes.used_own_name(function).is_some()
        {
            scopes.bindings[id].sources.push(ValueSource::Unknown);
        }

        let binding = &mut scopes.bindings[id];
        // A `var` is undefined until its declaration has run.
        if binding.kind == BindingKind::Var && (is_used_early(binding) || read_early.contains(&id)) {
            binding.sources.push(ValueSource::Uninitialized);
        }

        scopes.by_owner.entry(binding.function).or_default().push(id);
        scopes.by_name.entry(binding.name.clone()).or_default().push(id);
    }
}

/// Returns whether a variable is used outside its declaring block, or before its declaration in the same function.
fn is_used_early(binding: &Binding<'_>) -> bool {
    binding.references.iter().any(|reference| {
        let precedes_declaration = reference.function == binding.function && reference.at < binding.at;
        precedes_declaration || !binding.block.contains(reference.at)
    })
}

/// Returns whether `"use strict"` is among the strings with which a file or function begins.
fn has_use_strict(body: &[Stmt]) -> bool {
    let mut directives = body.iter().map_while(|stmt| match &stmt.kind {
        StmtKind::Expr(expr) if let ExprKind::Str(text) = &expr.kind => Some(text),
        _ => None,
    });
    directives.any(|text| text == "use strict")
}

struct BlockScope {
    names: HashMap<String, BindingId>,
    span: Span,
    /// The length of [`Walker::assigned`] where the block begins.
    assigned_before: usize,
}

struct Walker<'a> {
    scopes: Scopes<'a>,
    blocks: Vec<BlockScope>,
    function: FunctionId,
    /// The span of the innermost of the open `blocks`.
    block: Span,
    /// The variables that are assigned on every path to the current code.
    assigned: Vec<BindingId>,
    /// The variables whose declarations have been passed.
    initialized: HashSet<BindingId>,
    /// The expressions that are used as constructors.
    constructors: Vec<&'a Expr>,
    /// Each call and `new`, with the function in which it is written.
    calls: Vec<(FunctionId, &'a Expr)>,
    /// The number of classes around the current code, which is strict if there is any.
    class_depth: usize,
    /// The first declaration with a value of each variable.
    declarators: HashMap<BindingId, Span>,
}

impl<'a> Walker<'a> {
    /// Records a use of a name. Returns its binding, or `None` for a global.
    fn record_reference(&mut self, name: &str, at: usize, expr: Option<&'a Expr>) -> Option<BindingId> {
        let innermost = self
            .blocks
            .iter()
            .rev()
            .find_map(|block| block.names.get(name))
            .copied();
        let Some(id) = innermost else {
            let reference = NameUse {
                at,
                function: self.function,
                expr,
            };
            self.scopes.globals.entry(name.to_owned()).or_default().push(reference);
            return None;
        };

        self.scopes.by_offset.insert(at, id);
        let function = self.function;
        let owner = self.scopes.bindings[id].function;
        self.scopes.bindings[id].references.push(NameUse { at, function, expr });
        if expr.is_some() && !self.assigned.contains(&id) {
            self.scopes.bindings[id].is_assigned_before_use = false;
        }

        let is_hoisted = matches!(self.scopes.bindings[id].kind, BindingKind::Var | BindingKind::Function);
        if function == owner && !is_hoisted && !self.initialized.contains(&id) {
            self.scopes.early_uses.insert(at);
        }

        // All functions between the use and the declaration capture the variable.
        let mut inner = function;
        while inner != owner && inner != FILE {
            self.scopes.functions[inner].free.insert(id);
            inner = self.scopes.functions[inner].parent;
        }
        Some(id)
    }

    fn add_source(&mut self, id: BindingId, source: ValueSource<'a>) {
        self.scopes.bindings[id].sources.push(source);
    }

    /// Records the source of each variable of a pattern.
    fn bind(&mut self, pattern: &'a Pattern, source: ValueSource<'a>, mode: Mode) {
        self.bind_part(pattern, source, Some(&[]), mode);
    }

    /// Binds part of a pattern. `keys` is its path within the destructured value, or `None` if that is unknown.
    fn bind_part(&mut self, pattern: &'a Pattern, source: ValueSource<'a>, keys: Option<&[String]>, mode: Mode) {
        match pattern {
            Pattern::Name(name) => self.bind_name(name, source, keys, mode),
            Pattern::Default(inner, default) => {
                self.expr(default, Parent::Other);
                // Type inference handles default values only for whole parameters.
                let keys = keys.filter(|keys| keys.is_empty() && matches!(source, ValueSource::Argument(..)));
                self.bind_part(inner, source, keys, mode);
            }
            Pattern::Object { entries, rest, .. } => {
                for entry in entries {
                    let keys = match &entry.key {
                        Key::Name(key) => {
                            self.scopes.member_names.insert(key);
                            append_key(keys, key.clone())
                        }
                        Key::Computed(key) => {
                            self.expr(key, Parent::Other);
                            None
                        }
                    };
                    self.bind_part(&entry.value, source, keys.as_deref(), mode);
                }
                if let Some(rest) = rest {
                    self.bind_part(rest, source, None, mode);
                }
            }
            Pattern::Array { items, rest, .. } => {
                for (at, item) in items.iter().enumerate() {
                    if let Some(item) = item {
                        let keys = append_key(keys, at.to_string());
                        self.bind_part(item, source, keys.as_deref(), mode);
                    }
                }
                if let Some(rest) = rest {
                    self.bind_part(rest, source, None, mode);
                }
            }
            Pattern::Target(target) => self.expr(target, Parent::Target),
        }
    }

    /// Records that the variable `name` gets the part of `source` that `keys` lead to. A global has no sources.
    fn bind_name(&mut self, name: &Name, source: ValueSource<'a>, keys: Option<&[String]>, mode: Mode) {
        let id = if mode == Mode::Declare {
            self.scopes.binding_at(name.span.start)
        } else {
            self.record_reference(&name.text, name.span.start, None)
        };
        let Some(id) = id else { return };
        if mode == Mode::Declare {
            self.initialized.insert(id);
        }
        match keys {
            Some([]) => self.add_source(id, source),
            Some(keys) if mode == Mode::Declare => {
                self.scopes.part_keys.insert(id, keys.to_vec());
                self.add_source(id, part_of(source));
            }
            _ => self.add_source(id, ValueSource::Unknown),
        }
    }

    fn block_of(&mut self, body: &'a [Stmt], span: Span) {
        self.scopes.blocks.insert(span);
        self.open_scope(span);
        self.hoist_block(body);
        for stmt in body {
            self.stmt(stmt);
        }
        self.close_scope();
    }

    /// Reads statements whose assignments do not count for the code after them, since they may be skipped.
    fn branch(&mut self, body: impl IntoIterator<Item = &'a Stmt>) {
        let assigned_before = self.assigned.len();
        for stmt in body {
            self.stmt(stmt);
        }
        self.assigned.truncate(assigned_before);
    }

    fn mark_assigned(&mut self, pattern: &Pattern) {
        for name in pattern.names() {
            self.assigned.extend(self.scopes.binding_at(name.span.start));
        }
    }

    fn stmt(&mut self, stmt: &'a Stmt) {
        let here = Parent::Stmt(stmt);
        match &stmt.kind {
            StmtKind::Expr(expr) => {
                self.expr(expr, here);
                if let ExprKind::Assign { target, .. } = &expr.kind {
                    self.mark_assigned(target);
                }
            }
            StmtKind::Throw(expr) => {
                self.scopes.thrown.push(expr);
                self.expr(expr, here);
            }
            StmtKind::Declare(_, declarators) => {
                for declarator in declarators {
                    self.declarator(declarator);
                }
            }
            StmtKind::Function(function) => {
                // A function declaration is hoisted, so it may be called before the assignments above it have run.
                let assigned = std::mem::take(&mut self.assigned);
                self.function(function, None);
                self.assigned = assigned;
            }
            StmtKind::Class(class) => self.class(class),
            StmtKind::Return(value) => {
                if let Some(value) = value {
                    self.expr(value, Parent::Result(self.function));
                }
                self.scopes.functions[self.function].returns.push(value.as_ref());
            }
            StmtKind::If { test, then, otherwise } => {
                self.expr(test, here);
                self.branch([&**then]);
                self.branch(otherwise.as_deref());
            }
            StmtKind::For {
                init,
                test,
                update,
                body,
            } => {
                self.open_scope(stmt.span);
                if let Some(init) = init {
                    self.hoist_block(std::slice::from_ref(init));
                    self.stmt(init);
                }
                for expr in test.iter().chain(update) {
                    self.expr(expr, here);
                }
                self.stmt(body);
                self.close_scope();
            }
            StmtKind::ForEach {
                of,
                kind,
                left,
                right,
                body,
            } => {
                self.expr(right, here);
                self.open_scope(stmt.span);
                let source = if *of {
                    ValueSource::Element(right)
                } else {
                    ValueSource::Key
                };
                self.bind_loop_variables(left, *kind, source);
                self.stmt(body);
                self.close_scope();
            }
            StmtKind::While { test, body } | StmtKind::DoWhile { body, test } => {
                self.expr(test, here);
                self.branch([&**body]);
            }
            StmtKind::Switch { value, cases } => {
                self.expr(value, here);
                self.switch_cases(cases, stmt.span);
            }
            StmtKind::Try {
                body,
                handler,
                finalizer,
            } => {
                self.stmt(body);
                if let Some(handler) = handler {
                    self.scopes.tried.push(body.span);
                    self.catch_clause(handler);
                }

                if let Some(finalizer) = finalizer {
                    self.stmt(finalizer);
                }
            }
            StmtKind::Labeled(_, body) => self.stmt(body),
            StmtKind::Block(body) => self.block_of(body, stmt.span),
            StmtKind::Break(_)
            | StmtKind::Continue(_)
            | StmtKind::Empty
            | StmtKind::Debugger
            | StmtKind::Unsupported(_) => {}
        }
    }

    /// Binds the pattern of `for … in` or `for … of`. `kind` is the keyword before the pattern, if there is one.
    fn bind_loop_variables(&mut self, left: &'a Pattern, kind: Option<DeclKind>, source: ValueSource<'a>) {
        for name in left.names() {
            match kind {
                Some(DeclKind::Const) => self.declare(name, BindingKind::Const),
                Some(DeclKind::Let) => self.declare(name, BindingKind::Let),
                _ => continue,
            };
        }
        let mode = if kind.is_some() { Mode::Declare } else { Mode::Assign };
        self.bind(left, source, mode);
        self.mark_assigned(left);
    }

    /// Walks the cases of a `switch`, which share one scope.
    fn switch_cases(&mut self, cases: &'a [Case], span: Span) {
        self.open_scope(span);
        for case in cases {
            self.hoist_block(&case.body);
        }
        for case in cases {
            if let Some(test) = &case.test {
                self.expr(test, Parent::Other);
            }
            self.branch(&case.body);
        }
        self.close_scope();
    }

    fn declarator(&mut self, declarator: &'a Declarator) {
        let Some(init) = &declarator.init else {
            return self.bind(&declarator.pattern, ValueSource::Uninitialized, Mode::Declare);
        };
        self.expr(init, Parent::Declarator(declarator));
        self.bind(&declarator.pattern, ValueSource::Value(init), Mode::Declare);
        self.mark_assigned(&declarator.pattern);
        for name in declarator.pattern.names() {
            if let Some(id) = self.scopes.binding_at(name.span.start) {
                self.declarators.entry(id).or_insert(declarator.span);
            }
        }
    }

    /// Walks a `catch`. Its parameter and its statements share one scope.
    fn catch_clause(&mut self, handler: &'a Handler) {
        self.open_scope(handler.body.span);
        if let Some(param) = &handler.param {
            for name in param.names() {
                self.declare(name, BindingKind::Catch);
            }
            self.bind(param, ValueSource::Caught, Mode::Declare);
        }
        self.hoist_block(handler.body.statements());
        handler.body.statements().iter().for_each(|inner| self.stmt(inner));
        self.close_scope();
    }

    /// Walks a function. `variable` is the variable that it is assigned to, if any.
    fn function(&mut self, function: &'a Function, variable: Option<BindingId>) {
        let id = self.scopes.functions.len();
        let parent = self.function;
        self.scopes.functions.push(FunctionInfo {
            function: Some(function),
            parent,
            is_strict: self.scopes.functions[parent].is_strict || self.class_depth > 0,
            ..FunctionInfo::default()
        });
        self.scopes.by_function.insert(address(function), id);
        self.function = id;

        self.open_scope(function.span);
        self.declare_own_name(function, variable);

        // Parameters and variables may hide that name.
        self.open_scope(function.span);
        self.bind_parameters(function, id);

        match &function.body {
            Body::Expr(expr) => {
                self.expr(expr, Parent::Result(id));
                self.scopes.functions[id].returns.push(Some(expr));
            }
            Body::Block(body, _) => {
                self.scopes.functions[id].is_strict |= has_use_strict(body);
                self.hoist_vars(body);
                self.hoist_block(body);
                body.iter().for_each(|stmt| self.stmt(stmt));
            }
        }

        // Leave the scope of the parameters, and then that of the function's own name.
        self.close_scope();
        self.close_scope();
        self.function = parent;
    }

    /// Declares the name of a function expression, which is visible only inside of the function.
    fn declare_own_name(&mut self, function: &'a Function, variable: Option<BindingId>) {
        let Some(name) = &function.name else { return };
        let is_hoisted_declaration = self.scopes.binding_at(name.span.start).is_some();
        if is_hoisted_declaration {
            return;
        }

        match (variable, self.blocks.last_mut()) {
            // In `const f = function g () { … g() … }`, both names mean the same. Any other variable may get a
            // new value, even from another file.
            (Some(variable), Some(block)) if self.scopes.bindings[variable].kind == BindingKind::Const => {
                block.names.insert(name.text.clone(), variable);
            }
            _ => {
                let own = self.declare(name, BindingKind::Function);
                self.add_source(own, ValueSource::Function(function));
            }
        }
    }

    /// Declares all parameters before it binds any, because a default value may name another parameter.
    fn bind_parameters(&mut self, function: &'a Function, id: FunctionId) {
        let patterns = function.params.iter().chain(function.rest.as_deref());
        for pattern in patterns {
            for name in pattern.names() {
                self.declare(name, BindingKind::Param);
            }
        }
        for (at, param) in function.params.iter().enumerate() {
            self.bind(param, ValueSource::Argument(id, at), Mode::Declare);
        }
        if let Some(rest) = &function.rest {
            self.bind(rest, ValueSource::Rest, Mode::Declare);
        }
    }

    fn class(&mut self, class: &'a Class) {
        if let Some(parent) = &class.parent {
            self.constructors.push(parent);
            self.expr(parent, Parent::Class);
        }
        if let Some(name) = &class.name {
            self.initialized.extend(self.scopes.binding_at(name.span.start));
        }
        self.class_depth += 1;
        for member in &class.members {
            if let Key::Computed(key) = &member.key {
                self.expr(key, Parent::Other);
            }
            if let Key::Name(name) = &member.key {
                self.record_method(name, member.kind);
            }
            if let Some(value) = &member.value {
                self.expr(value, Parent::Other);
            }
        }
        self.class_depth -= 1;
    }

    /// Returns whether the value of a member counts as a method. A predicate is often passed in or built by a call.
    fn is_method(&self, name: &str, value: &Expr) -> bool {
        if PREDICATES.contains(&name) {
            return !value.is_literal();
        }
        self.scopes.function_in(value).is_some()
    }

    /// Records that some object of the file has a method or accessor of this name.
    fn record_method(&mut self, name: &str, kind: MemberKind) {
        self.scopes.methods.insert(name.to_owned());
        if matches!(kind, MemberKind::Getter | MemberKind::Setter) {
            self.scopes.accessors.insert(name.to_owned());
        }
    }

    /// `this` belongs to the innermost function that is no arrow function.
    fn record_this(&mut self, expr: &'a Expr) {
        let mut id = self.function;
        self.scopes.functions[id].uses_this = true;
        while self.scopes.is_arrow(id) {
            id = self.scopes.functions[id].parent;
            self.scopes.functions[id].uses_this = true;
        }
        self.scopes.functions[id].this_exprs.push(expr);
    }

    /// `arguments`, too, belongs to the innermost function that is no arrow function.
    fn record_arguments(&mut self) {
        let mut id = self.function;
        while self.scopes.is_arrow(id) {
            id = self.scopes.functions[id].parent;
        }
        self.scopes.functions[id].uses_arguments = true;
    }

    fn expr(&mut self, expr: &'a Expr, parent: Parent<'a>) {
        crate::cancel::check();
        self.scopes.parents.insert(address(expr), parent);
        self.record_member_access(expr);
        self.constructors.extend(Constructors::operand_of(expr));

        let here = Parent::Expr(expr);
        match &expr.kind {
            ExprKind::Name(name) => {
                if name == "arguments" {
                    self.record_arguments();
                }
                self.record_reference(name, expr.span.start, Some(expr));
            }
            ExprKind::Intrinsic(_) => self.scopes.has_generators = true,
            ExprKind::This | ExprKind::Super => {
                self.scopes.this_uses.push((self.function, expr.span.start));
                self.record_this(expr);
            }
            ExprKind::Template(parts) => {
                for part in parts {
                    if let Part::Value(value) = part {
                        self.expr(value, here);
                    }
                }
            }
            ExprKind::Array(items) => items.iter().flatten().for_each(|item| self.expr(item, here)),
            ExprKind::Object(properties) => properties.iter().for_each(|property| self.property(property, here)),
            ExprKind::Function(function) => {
                let id = self.scopes.functions.len();
                let variable = self.scopes.initialized_by(expr);
                self.function(function, variable);
                self.scopes.functions[id].expr = Some(expr);
            }
            ExprKind::Class(class) => self.class(class),
            ExprKind::Unary(_, value) | ExprKind::Spread(value) => self.expr(value, here),
            ExprKind::Binary(_, left, right) => {
                self.expr(left, here);
                self.expr(right, here);
            }
            ExprKind::Conditional(test, then, otherwise) => {
                self.expr(test, here);
                self.expr(then, here);
                self.expr(otherwise, here);
            }
            ExprKind::Update { target, .. } => {
                self.expr(target, here);
                if let Some(id) = self.scopes.binding_of(target) {
                    // Unlike with `+`, the result is always a number.
                    self.add_source(id, ValueSource::Compound(BinaryOp::Sub, None));
                }
            }
            ExprKind::Compound {
                operator,
                target,
                value,
            } => {
                self.expr(target, here);
                self.expr(value, here);
                if let Some(id) = self.scopes.binding_of(target) {
                    self.add_source(id, ValueSource::Compound(*operator, Some(value)));
                }
            }
            ExprKind::Assign { target, value } => self.assignment(target, value, here),
            ExprKind::Member { object, .. } => self.expr(object, here),
            ExprKind::Index { object, index, .. } => {
                self.expr(object, here);
                self.expr(index, here);
            }
            ExprKind::Call { callee, args, .. } | ExprKind::New { callee, args } => {
                self.calls.push((self.function, expr));
                self.expr(callee, here);
                args.iter().for_each(|arg| self.expr(arg, here));
            }
            ExprKind::Sequence(items) => items.iter().for_each(|item| self.expr(item, here)),
            _ => {}
        }
    }

    /// Records which member `expr` names, and whether it is written. The parent of `expr` must have been recorded.
    fn record_member_access(&mut self, expr: &'a Expr) {
        self.scopes.member_names.extend(expr.member().map(|(_, name)| name));
        if expr.link().is_some() && self.scopes.is_written(expr) {
            self.scopes.written_members.push(expr);
            self.scopes.written_names.extend(expr.member().map(|(_, name)| name));
        }
    }

    /// Walks a member of the object literal `here`.
    fn property(&mut self, property: &'a Property, here: Parent<'a>) {
        match property {
            Property::Spread(value) => self.expr(value, here),
            Property::Value { key, kind, value, .. } => {
                if let Key::Computed(key) = key {
                    self.expr(key, Parent::Other);
                }
                self.expr(value, here);
                if let Key::Name(name) = key
                    && self.is_method(name, value)
                {
                    self.record_method(name, *kind);
                }
            }
        }
    }

    /// Walks the assignment `here`. Assigning a function to a member defines a method.
    fn assignment(&mut self, target: &'a Pattern, value: &'a Expr, here: Parent<'a>) {
        let Pattern::Target(member) = target else {
            self.bind(target, ValueSource::Value(value), Mode::Assign);
            return self.expr(value, here);
        };

        self.expr(member, here);
        self.expr(value, here);
        if let Some((_, name)) = member.member()
            && self.is_method(name, value)
        {
            self.record_method(name, MemberKind::Method);
        }
    }
}

/// The source of the parts of a destructured value.
fn part_of(source: ValueSource<'_>) -> ValueSource<'_> {
    match source {
        ValueSource::Value(value) => ValueSource::Part(value),
        ValueSource::Caught => ValueSource::Unknown,
        other => other,
    }
}

/// Appends `key` to a path of keys. An unknown path stays unknown.
fn append_key(keys: Option<&[String]>, key: String) -> Option<Vec<String>> {
    keys.map(|keys| [keys, &[key]].concat())
}
