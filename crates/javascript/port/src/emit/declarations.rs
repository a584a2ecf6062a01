//! Declarations of variables and functions.
//!
//! In JavaScript, a function can be called before its declaration, and a closure can name a variable that is declared
//! later. Rhai's variables exist only after their `let`. So `Hoisting` moves each closure up to the first statement
//! that may call it, and declares variables early where needed.
//!
//! The `Plan` has decided what each name becomes: a `fn`, a constant, a plain variable, a member of the *state* (the
//! object with the variables that a `fn` uses), or a member of a *group* (the object through which recursive closures
//! call each other). This module writes the declaration of each kind, and the expression that refers to it.

use agencysh_js::loader::translation::Form;

use super::Emitter;
use super::jumps::FrameKind;
use crate::names::export_name;
use crate::rhai::{self, Item, Items, js};
use crate::scopes::{BindingId, BindingKind, FILE, ValueSource};
use crate::syntax::{Class, DeclKind, Declarator, Function, Mode, Name, Pattern, Span, Stmt, StmtKind};

/// A variable that is declared without a value, ahead of its declaration in the source.
pub(super) struct EarlyVariable {
    pub(super) id: BindingId,
    /// The index of the statement that it must precede.
    pub(super) before: usize,
}

/// The declarations of a block that have to move up, because Rhai does not hoist them.
pub(super) struct Hoisting {
    /// For each statement, the index of the statement that it must precede. Only functions move.
    pub(super) positions: Vec<usize>,
    pub(super) variables: Vec<EarlyVariable>,
    /// For each statement, whether it becomes a `fn` and so is not executed as part of the block.
    is_fn: Vec<bool>,
}

impl Hoisting {
    /// Returns whether the statement at `at` is the last one that the block executes after hoisting.
    pub(super) fn is_last(&self, at: usize) -> bool {
        (at + 1..self.positions.len()).all(|later| self.is_fn[later] || self.positions[later] <= at)
    }
}

impl<'a> Emitter<'a> {
    /// Decides where the declarations of a block go. Functions are placed first, because one that moves up also needs
    /// its variables earlier.
    pub(super) fn hoisting(&self, body: &'a [Stmt]) -> Hoisting {
        let functions: Vec<Option<BindingId>> = body.iter().map(|stmt| self.function_declared_by(stmt)).collect();
        let needed = self.first_calls(body, &functions);

        let is_fn: Vec<bool> = (body.iter().zip(&functions))
            .map(|(stmt, id)| stmt.is_empty() || id.is_some_and(|id| self.plan.functions.contains_key(&id)))
            .collect();
        let positions = (0..body.len())
            .map(|at| {
                let moves = matches!(body[at].kind, StmtKind::Function(_)) && !is_fn[at];
                if moves { needed[at].min(at) } else { at }
            })
            .collect();

        let mut hoisting = Hoisting {
            positions,
            variables: Vec::new(),
            is_fn,
        };
        for id in self.scopes.declared_in(self.at.function, span_of(body)) {
            if let Some(before) = self.early_position(body, &hoisting.positions, id) {
                hoisting.variables.push(EarlyVariable { id, before });
            }
        }
        hoisting
    }

    /// Declares the groups for the recursive functions of a block.
    pub(super) fn declare_groups(&mut self, body: &[Stmt]) {
        let span = span_of(body);
        for id in self.scopes.declared_in(self.at.function, span) {
            if let Some(group) = self.plan.groups.get(&id)
                && self.scopes.bindings[id].block.start < span.start
                && self.out.declared_groups.insert(group.clone())
            {
                self.push_let(group, js("object", []));
            }
        }
    }

    /// Returns the function that a statement declares, if JavaScript hoists it or it becomes a `fn`.
    fn function_declared_by(&self, stmt: &Stmt) -> Option<BindingId> {
        match &stmt.kind {
            StmtKind::Function(function) => self.scopes.binding_at(function.name.as_ref()?.span.start),
            StmtKind::Declare(_, declarators) => match declarators.as_slice() {
                [only] => {
                    let id = self.scopes.variable_of(&only.pattern)?;
                    let becomes_fn = self.plan.functions.contains_key(&id);
                    if becomes_fn { Some(id) } else { None }
                }
                _ => None,
            },
            _ => None,
        }
    }

    /// For each statement, the index of the earliest statement during which its code may run.
    ///
    /// `functions` has the function that each statement declares, if any. Other statements run at their own index. A
    /// function starts at `body.len()`, which means never, or at 0 if other files can call it or a `var` replaces it.
    fn first_calls(&self, body: &[Stmt], functions: &[Option<BindingId>]) -> Vec<usize> {
        let mut first: Vec<usize> = functions
            .iter()
            .enumerate()
            .map(|(at, id)| match id {
                Some(id) if self.scopes.shared.contains(id) || self.is_var_and_function(*id) => 0,
                Some(_) => body.len(),
                None => at,
            })
            .collect();

        // A function may run as early as any statement that names it. That statement may itself declare a function, so
        // repeat until nothing changes.
        let mut has_changed = true;
        while has_changed {
            has_changed = false;
            for (at, id) in functions.iter().enumerate() {
                let references = id.iter().flat_map(|id| &self.scopes.bindings[*id].references);
                let users = references.filter_map(|reference| statement_at(body, reference.at));
                let earliest = users.map(|user| first[user]).min();
                if let Some(earliest) = earliest
                    && earliest < first[at]
                {
                    first[at] = earliest;
                    has_changed = true;
                }
            }
        }
        first
    }

    /// Returns whether a name is declared both as a function and with `var`. The function is its first value.
    fn is_var_and_function(&self, id: BindingId) -> bool {
        let binding = &self.scopes.bindings[id];
        binding.kind == BindingKind::Var && matches!(binding.sources.first(), Some(ValueSource::Function(_)))
    }

    /// The index of the statement before which a variable must be declared, if its declaration is too late or nested.
    fn early_position(&self, body: &[Stmt], positions: &[usize], id: BindingId) -> Option<usize> {
        let binding = &self.scopes.bindings[id];
        let own = statement_at(body, binding.at)?;
        if !self.is_fresh(id) || self.plan.functions.contains_key(&id) || self.scopes.alias(id).is_some() {
            return None;
        }
        if self.is_var_and_function(id) {
            return Some(0);
        }

        let uses = binding
            .references
            .iter()
            .filter_map(|reference| Some((statement_at(body, reference.at)?, reference)));

        if !declares(&body[own], binding.at) {
            // The declaration is nested in this statement, where it can usually stay.
            if self.can_stay_in_block(id) {
                return None;
            }
            let first_use = uses.map(|(at, _)| positions[at]).min().unwrap_or(own);
            return Some(first_use.min(own));
        }

        // A use is too early if it is written before the declaration, or inside it as in `const f = () => f()`.
        let early_uses = uses.filter(|(at, reference)| {
            let is_in_own_value = reference.at < binding.at
                || declarator_at(&body[own], binding.at)
                    .is_none_or(|declarator| declarator.span.contains(reference.at));
            let comes_earlier = output_order(positions, *at) < output_order(positions, own);
            comes_earlier || (*at == own && is_in_own_value)
        });
        early_uses.map(|(at, _)| positions[at]).min()
    }

    /// Returns whether a variable that is declared in a nested block can have its `let` there.
    ///
    /// A `var` belongs to the whole function, and keeps its value from one loop iteration to the next. That can be
    /// observed if it is declared without a value, is declared again, or is captured.
    fn can_stay_in_block(&self, id: BindingId) -> bool {
        let binding = &self.scopes.bindings[id];
        let is_initialized = binding
            .sources
            .iter()
            .all(|source| !matches!(source, ValueSource::Uninitialized));
        // Each assignment is a source, and so is each declaration.
        let is_declared_once = binding.sources.len() <= self.writes(id).count() + 1;
        let is_local = is_initialized && is_declared_once && !self.is_captured(id);
        binding.kind != BindingKind::Var || is_local
    }

    /// Returns whether a variable still has to be declared, so that its declaration becomes a `let`.
    pub(super) fn is_fresh(&self, id: BindingId) -> bool {
        !self.out.declared.contains(&id) && !self.plan.is_global(id) && !self.plan.groups.contains_key(&id)
    }

    /// Returns false if a pattern is just a name that is never used.
    pub(super) fn is_used(&self, pattern: &Pattern) -> bool {
        self.scopes
            .variable_of(pattern)
            .is_none_or(|id| !self.scopes.bindings[id].references.is_empty())
    }

    pub(super) fn variable_name(&self, id: BindingId) -> String {
        self.at
            .renamed
            .get(&id)
            .map_or(self.plan.name(id), String::as_str)
            .to_owned()
    }

    /// The name in Rhai of the variable that `name` declares. It is empty for a name without a binding.
    pub(super) fn declared_name(&self, name: &Name) -> String {
        self.scopes
            .binding_at(name.span.start)
            .map(|id| self.variable_name(id))
            .unwrap_or_default()
    }

    /// Returns the expression by which the current code refers to a variable or function.
    pub(super) fn variable(&self, id: BindingId) -> rhai::Expr {
        let name = self.variable_name(id);

        if self.plan.functions.contains_key(&id) {
            // Rhai cannot use a function name as a value before the function's definition.
            let is_known = self.out.declared.contains(&id) && !self.at.is_movable;
            let pointer = if is_known {
                rhai::Expr::Name(name)
            } else {
                rhai::Expr::call("Fn", [rhai::Expr::Str(name)])
            };
            return self.with_declared_origin(id, pointer);
        }
        if let Some(group) = self.plan.groups.get(&id) {
            return js("recursive", [rhai::Expr::name(group), rhai::Expr::Str(name)]);
        }
        if self.plan.state.contains(&id) {
            let prefix = if self.is_in_function() { "global::" } else { "" };
            let (object, member) = if self.scopes.shared.contains(&id) {
                (&self.plan.shared_name, &self.scopes.bindings[id].name)
            } else {
                (&self.plan.state_name, &name)
            };
            return rhai::Expr::name(format!("{prefix}{object}")).member(member);
        }

        // A closure can capture a constant only after its declaration.
        let can_capture = self.out.declared.contains(&id) && !self.at.is_movable && !self.scopes.is_exported(id);
        let is_global = self.plan.constants.contains(&id) && self.is_in_function() && !can_capture;
        rhai::Expr::Name(if is_global { format!("global::{name}") } else { name })
    }

    fn is_in_function(&self) -> bool {
        self.at
            .frames
            .iter()
            .any(|frame| matches!(frame.kind, FrameKind::Function { .. }))
    }

    /// Translates one `pattern = value` of a `var`, `let` or `const`.
    pub(super) fn declarator(&mut self, kind: DeclKind, declarator: &'a Declarator) {
        let id = self.scopes.variable_of(&declarator.pattern);
        let Some(init) = &declarator.init else {
            // `var x;` does not change the value of `x`
            if kind != DeclKind::Var
                || id.is_some_and(|id| !self.out.declared.contains(&id) && !self.plan.state.contains(&id))
            {
                self.destructure(&declarator.pattern, rhai::Expr::Unit, Mode::Declare);
            }
            return;
        };

        match (id, init.function()) {
            (Some(id), Some(function)) => self.function_variable(id, function),
            _ => self.destructure_expr(&declarator.pattern, init, Mode::Declare),
        }
    }

    /// Translates `function name() { … }`. Using it outside of its block is unsupported, since Rhai's scope ends there.
    pub(super) fn function_declaration(&mut self, function: &'a Function) {
        let Some(name) = &function.name else { return };
        let Some(id) = self.scopes.binding_at(name.span.start) else {
            return;
        };

        let binding = &self.scopes.bindings[id];
        let is_used_outside = binding
            .references
            .iter()
            .any(|reference| !binding.block.contains(reference.at));
        if (is_used_outside && !self.is_var_and_function(id)) || self.replaces_outer_name(id) {
            return self.push_unsupported(function.span, "this function", "declare it outside of the block");
        }

        let was_movable = self.at.is_movable;
        self.at.is_movable |= binding.function == FILE;
        self.function_variable(id, function);
        self.at.is_movable = was_movable;
    }

    /// Returns whether a function in a block is also assigned to a `var` or function around that block, which is in
    /// use. In strict mode it only hides that name.
    fn replaces_outer_name(&self, id: BindingId) -> bool {
        let inner = &self.scopes.bindings[id];
        let mut namesakes = self.scopes.bindings_named(&inner.name);
        !self.scopes.functions[inner.function].is_strict
            && namesakes.any(|outer| {
                let is_around = outer.kind == BindingKind::Var
                    || (outer.kind == BindingKind::Function && outer.block.contains(inner.at));
                is_around && !outer.references.is_empty() && outer.function == inner.function && outer.at != inner.at
            })
    }

    /// Defines the function of the variable `id` in its planned form: a `fn`, a member of a group, or a closure.
    fn function_variable(&mut self, id: BindingId, function: &'a Function) {
        if self.plan.functions.contains_key(&id) {
            return self.named_function(id, function);
        }

        if let Some(group) = self.plan.groups.get(&id) {
            return self.add_to_group(group, id, function);
        }

        let mut value = self.function_value(function);
        if self.becomes_class(id, function) {
            value = js(
                "constructor",
                [rhai::Expr::string(&self.scopes.bindings[id].name), value],
            );
        }
        self.declare_variable(id, value);
    }

    /// Returns whether the variable `id` gets its function through `js::constructor`. That creates another object,
    /// which the function's own name would not refer to.
    pub(super) fn becomes_class(&self, id: BindingId, function: &Function) -> bool {
        self.scopes.is_class_like(id) && self.scopes.used_own_name(function).is_none()
    }

    /// `let name = value;`, or an assignment if the variable exists.
    pub(super) fn declare(&mut self, name: &Name, value: rhai::Expr) {
        if let Some(id) = self.scopes.binding_at(name.span.start) {
            self.declare_variable(id, value);
        }
    }

    /// Gives a variable its first value, and exports it under each name that the module has for it.
    ///
    /// A member of the state, or a variable that has been declared early, exists already and is only assigned to.
    fn declare_variable(&mut self, id: BindingId, value: rhai::Expr) {
        let name = self.variable_name(id);
        if self.plan.state.contains(&id) {
            if !self.starts_in_state(id) {
                self.push_assign(self.variable(id), value);
            }
            self.out.declared.insert(id);
            return;
        }
        if !self.out.declared.insert(id) {
            return self.push_assign(rhai::Expr::Name(name), value);
        }

        self.push_declaration(id, name.clone(), value);
        if self.scopes.shared_aliases.contains(&id) {
            let global = rhai::Expr::name(&self.plan.shared_name).member(&self.scopes.bindings[id].name);
            self.push_assign(global, rhai::Expr::Name(name));
        }
    }

    /// Adds the `let` or `const` of a new variable, and an `export` for each other name under which it is exported.
    fn push_declaration(&mut self, id: BindingId, name: String, value: rhai::Expr) {
        let mut exports = Vec::new();
        if self.scopes.is_exported(id) {
            let names = self.exports.names_of(&self.scopes.bindings[id].name);
            exports.extend(names.filter_map(export_name));
        }
        let keywords = match (self.plan.constants.contains(&id), exports.contains(&name)) {
            (_, true) => "export const",
            (true, false) => "const",
            (false, false) => "let",
        };

        self.push(rhai::StmtKind::Declare {
            keywords,
            name: name.clone(),
            value,
        });

        for export in exports.into_iter().filter(|export| *export != name) {
            self.push(rhai::StmtKind::Export {
                local: name.clone(),
                name: export,
            });
        }
    }

    /// Returns whether a variable is initialized directly in the literal of the file's state object.
    ///
    /// That holds for a top-level `let` without a value, or with a literal one and no assignment above it.
    fn starts_in_state(&self, id: BindingId) -> bool {
        let binding = &self.scopes.bindings[id];
        let is_unshared_top_level_let =
            self.scopes.is_top_level(id) && binding.kind == BindingKind::Let && !self.scopes.shared.contains(&id);
        if !is_unshared_top_level_let {
            return false;
        }

        match binding.sources[0] {
            ValueSource::Value(value) => value.is_literal() && self.writes(id).all(|write| write.at > binding.at),
            ValueSource::Uninitialized => true,
            _ => false,
        }
    }

    /// Initializes each variable that redeclares a predefined global with the value of that global.
    pub(super) fn declare_inherited(&mut self) {
        for id in self
            .scopes
            .inherited
            .iter()
            .filter(|id| !self.scopes.shared.contains(id))
        {
            let name = &self.scopes.bindings[*id].name;
            let value =
                super::modules::optional_variable_of_file(name).unwrap_or_else(|| js("globals", []).member(name));
            self.declare_variable(*id, value);
        }
    }

    /// Declares the object that holds the variables shared with other files.
    fn declare_shared(&mut self) {
        if self.scopes.shared_names().next().is_none() {
            return;
        }

        let value = if matches!(self.form, Form::LocalEval(_)) {
            js("outer_variables", [])
        } else {
            let names = self.scopes.shared_names().map(rhai::Expr::Str);
            js("globals", [rhai::Expr::Array(names.collect())])
        };
        self.push(rhai::StmtKind::Declare {
            keywords: "const",
            name: self.plan.shared_name.clone(),
            value,
        });
    }

    /// Declares the objects that hold the variables shared by functions.
    pub(super) fn declare_state(&mut self) {
        self.declare_shared();

        let mut members = Items::default();
        for id in self.plan.state.difference(&self.scopes.shared).copied() {
            let value = match self.scopes.bindings[id].sources[0] {
                ValueSource::Value(value) if self.starts_in_state(id) => self.operand(value),
                _ => rhai::Expr::Unit,
            };
            members.items.push(Item {
                key: Some(self.variable_name(id)),
                ..value.into()
            });
        }

        if members.len() == 0 {
            return;
        }

        let name = self.plan.state_name.clone();
        let value = js("object", [rhai::Expr::Map(members)]);
        self.push(rhai::StmtKind::Comment(
            " The variables that functions share.".to_owned(),
        ));
        self.push(rhai::StmtKind::Declare {
            keywords: "const",
            name,
            value,
        });
    }
}

/// Sort key of a statement after hoisting: at each position, the moved functions come first, in their order.
fn output_order(positions: &[usize], at: usize) -> (usize, usize) {
    let has_moved = positions[at] != at;
    (positions[at], if has_moved { at } else { usize::MAX })
}

fn span_of(body: &[Stmt]) -> Span {
    let start = body.first().map_or(0, |first| first.span.start);
    let end = body.last().map_or(0, |last| last.span.end);
    Span { start, end }
}

/// The statement that an offset lies in.
fn statement_at(body: &[Stmt], offset: usize) -> Option<usize> {
    let at = body.partition_point(|stmt| stmt.span.start <= offset).checked_sub(1)?;
    if body[at].span.contains(offset) { Some(at) } else { None }
}

/// Returns whether a statement itself declares the name at `offset`.
fn declares(stmt: &Stmt, offset: usize) -> bool {
    match &stmt.kind {
        StmtKind::Function(Function { name, .. }) | StmtKind::Class(Class { name, .. }) => {
            name.as_ref().is_some_and(|name| name.span.start == offset)
        }
        _ => declarator_at(stmt, offset).is_some(),
    }
}

fn declarator_at(stmt: &Stmt, offset: usize) -> Option<&Declarator> {
    let StmtKind::Declare(_, declarators) = &stmt.kind else {
        return None;
    };
    declarators
        .iter()
        .find(|declarator| declarator.pattern.names().iter().any(|name| name.span.start == offset))
}
