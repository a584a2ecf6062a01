//! Collects what a function does with the values of its variables, in the order of its text.

use rhai::{ASTFlags, Expr, ImmutableString, Position, Stmt, StmtBlock};

use super::Script;
use super::aliases::{
    ANY_KEY, AccessPath, Change, PointsTo, ProgramPoint, Read, Replacement, ValueCopy,
};
use crate::ast_path::{closure_function, path_parts};

/// Parts of names for copies that are made to be changed.
const COPY_NAMES: &[&str] = &[
    "after", "backup", "before", "changed", "clone", "copy", "draft", "expected", "modified",
    "new", "old", "original", "previous", "snapshot", "sorted", "temp", "tmp", "updated",
];

/// Number of `this` among the parameters.
pub(super) const THIS: usize = usize::MAX;

pub(super) struct Variable {
    pub(super) name: String,
    /// The blocks around its declaration.
    pub(super) blocks: Vec<usize>,
    /// True if its parts are shared: those of `js::value(…)`.
    pub(super) is_shared: bool,
    pub(super) is_constant: bool,
    /// True if others may use its value after the function: that of `this`, and maps with functions.
    pub(super) outlives: bool,
    /// For the argument of a caller: the function, and the index of the parameter.
    pub(super) argument: Option<(String, usize)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Block {
    /// A part that may not run.
    Branch,
    /// One that ends with `return` or `throw`.
    LastBranch,
    /// A loop, or a closure that a function calls at once.
    Loop,
    /// A closure that may be called later.
    Closure,
}

impl Block {
    /// Returns whether the block may run again after something that is in it or not.
    pub(super) fn is_repeated(self, is_inside: bool) -> bool {
        match self {
            Self::Branch | Self::LastBranch => false,
            Self::Loop => is_inside,
            Self::Closure => true,
        }
    }
}

/// A function of a script, with the closures in it.
pub(super) struct Function<'a> {
    pub(super) script: &'a Script,
    pub(super) name: String,
    pub(super) variables: Vec<Variable>,
    /// Indexes of the visible variables.
    visible: Vec<usize>,
    /// The kinds of all blocks.
    pub(super) blocks: Vec<Block>,
    /// The statements that they belong to: only one of several branches runs.
    pub(super) statements: Vec<usize>,
    /// The blocks around the current expression.
    open: Vec<usize>,
    order: usize,
    /// The values of `this` in the closures around the current expression.
    this: Vec<PointsTo>,
    /// The values that each of them returns.
    results: Vec<PointsTo>,
    pub(super) copies: Vec<ValueCopy>,
    pub(super) reads: Vec<Read>,
    pub(super) replacements: Vec<Replacement>,
    pub(super) changes: Vec<Change>,
    /// Calls of functions and closures of the script.
    pub(super) calls: Vec<ProgramPoint>,
    /// The results of closures by name.
    pub(super) closure_results: Vec<(String, PointsTo, ProgramPoint)>,
}

impl<'a> Function<'a> {
    pub(super) fn of(
        script: &'a Script,
        name: &str,
        parameters: &[ImmutableString],
        statements: &[Stmt],
    ) -> Self {
        let mut function = Self {
            script,
            name: name.to_owned(),
            variables: Vec::new(),
            visible: Vec::new(),
            blocks: Vec::new(),
            statements: Vec::new(),
            open: Vec::new(),
            order: 0,
            this: Vec::new(),
            results: Vec::new(),
            copies: Vec::new(),
            reads: Vec::new(),
            replacements: Vec::new(),
            changes: Vec::new(),
            calls: Vec::new(),
            closure_results: Vec::new(),
        };
        function.body(name, parameters, &[], None, statements);
        function
    }

    /// Analyses a function or closure, and returns its value. `this` is the value for which a callback without parameters is called.
    fn body(
        &mut self,
        name: &str,
        parameters: &[ImmutableString],
        arguments: &[PointsTo],
        this: Option<PointsTo>,
        statements: &[Stmt],
    ) -> PointsTo {
        let visible = self.visible.len();
        let this = match this {
            Some(element) => element,
            None => {
                let this = self.declare("this", &PointsTo::default());
                self.variables[this].outlives = true;
                self.variables[this].argument = Some((name.to_owned(), THIS));
                PointsTo(vec![(Vec::new(), AccessPath::of(this))])
            }
        };
        self.this.push(this);
        self.results.push(PointsTo::default());
        for (index, parameter) in parameters.iter().enumerate() {
            let argument = self.declare("", &PointsTo::default());
            self.variables[argument].argument = Some((name.to_owned(), index));
            let mut value = PointsTo(vec![(Vec::new(), AccessPath::of(argument))]);
            value.add(arguments.get(index).cloned().unwrap_or_default());
            let variable = self.declare(parameter, &value);
            self.variables[variable].is_shared = self.script.has_shared_values;
        }
        let mut result = self.run(statements.iter(), true);
        result.add(self.results.pop().unwrap_or_default());
        self.this.pop();
        self.visible.truncate(visible);
        let moment = self.now();
        self.closure_results.push((name.to_owned(), result.clone(), moment));
        result
    }

    /// Analyses a closure. `arguments` are known if a function calls it at once with elements of a list.
    pub(super) fn closure(
        &mut self,
        (name, captured): (String, usize),
        arguments: &[PointsTo],
        kind: Block,
    ) -> PointsTo {
        let script = self.script;
        let Some((function, statements)) = script.closures.get(&name) else {
            return PointsTo::default();
        };
        let parameters = &function.params[captured.min(function.params.len())..];
        let element = arguments.first().filter(|_| parameters.is_empty()).cloned();
        let open = self.enter(kind);
        let result = self.body(&name, parameters, arguments, element, statements);
        self.open.truncate(open);
        result
    }

    /// Begins a block; returns the number of those around it.
    fn enter(&mut self, kind: Block) -> usize {
        self.order += 1;
        self.enter_branch(kind, self.order)
    }

    fn enter_branch(&mut self, kind: Block, statement: usize) -> usize {
        self.blocks.push(kind);
        self.statements.push(statement);
        self.open.push(self.blocks.len() - 1);
        self.open.len() - 1
    }

    pub(super) fn now(&mut self) -> ProgramPoint {
        self.order += 1;
        ProgramPoint { order: self.order, blocks: self.open.clone() }
    }

    pub(super) fn declare(&mut self, name: &str, value: &PointsTo) -> usize {
        let is_shared = !value.0.is_empty()
            && value.0.iter().any(|(_, place)| self.variables[place.variable].is_shared);
        self.variables.push(Variable {
            name: name.to_owned(),
            blocks: self.open.clone(),
            is_shared,
            is_constant: false,
            outlives: false,
            argument: None,
        });
        let variable = self.variables.len() - 1;
        self.visible.push(variable);
        self.copy(&AccessPath::of(variable), value);
        variable
    }

    pub(super) fn variable(&self, name: &str) -> PointsTo {
        let is_it = |index: &&usize| self.variables[**index].name == name;
        let found = self.visible.iter().rev().find(is_it);
        PointsTo(found.map(|index| (Vec::new(), AccessPath::of(*index))).into_iter().collect())
    }

    /// Stores a value.
    pub(super) fn copy(&mut self, target: &AccessPath, value: &PointsTo) {
        let name = &self.variables[target.variable].name;
        if name.split('_').any(|part| COPY_NAMES.contains(&part)) {
            return;
        }
        let moment = self.now();
        for (keys, original) in &value.0 {
            if original.variable != target.variable {
                let (copy, original) = (target.with(keys), original.clone());
                self.copies.push(ValueCopy { copy, original, moment: moment.clone() });
            }
        }
    }

    pub(super) fn read(&mut self, value: &PointsTo, is_size: bool) {
        let moment = self.now();
        self.reads.extend(value.0.iter().map(|(_, place)| Read {
            place: place.clone(),
            is_size,
            function: None,
            moment: moment.clone(),
        }));
    }

    /// Returns the same values without those of a variable that is about to get another one.
    pub(super) fn without(&mut self, value: &PointsTo, variable: usize) -> PointsTo {
        let moment = self.now();
        let mut others = PointsTo::default();
        for (keys, place) in &value.0 {
            let aliases = match place.variable == variable {
                true => self.aliases(place, &moment).into_iter().map(|one| one.place).collect(),
                false => vec![place.clone()],
            };
            let aliases = aliases.into_iter().filter(|one| one.variable != variable);
            others.add(PointsTo(aliases.map(|one| (keys.clone(), one)).collect()));
        }
        others
    }

    /// Analyses statements; returns the value of the last one if something uses it.
    fn run<'b>(&mut self, statements: impl Iterator<Item = &'b Stmt>, has_value: bool) -> PointsTo {
        let visible = self.visible.len();
        let mut statements = statements.peekable();
        let mut value = PointsTo::default();
        while let Some(statement) = statements.next() {
            value = self.statement(statement, has_value && statements.peek().is_none());
        }
        self.visible.truncate(visible);
        value
    }

    fn branch(&mut self, statement: usize, block: &StmtBlock, has_value: bool) -> PointsTo {
        let kind = match block.iter().last() {
            Some(Stmt::Return(..)) => Block::LastBranch,
            _ => Block::Branch,
        };
        let open = self.enter_branch(kind, statement);
        let value = self.run(block.iter(), has_value);
        self.open.truncate(open);
        value
    }

    fn statement(&mut self, statement: &Stmt, has_value: bool) -> PointsTo {
        match statement {
            Stmt::Expr(expression) if has_value => return self.value(expression),
            Stmt::Expr(expression) => drop(self.places(expression, false)),
            Stmt::FnCall(call, _) => return self.call(call, has_value),
            Stmt::Block(block) => return self.run(block.iter(), has_value),
            Stmt::Var(parts, flags, _) => {
                let value = self.value(&parts.1);
                let variable = self.declare(&parts.0.name, &value);
                let is_literal = matches!(parts.1, Expr::Array(..) | Expr::Map(..));
                let is_known = !value.0.is_empty() || is_literal;
                let declared = &mut self.variables[variable];
                declared.is_shared |= self.script.has_shared_values && !is_known;
                declared.is_constant = flags.contains(ASTFlags::CONSTANT) && is_literal;
            }
            Stmt::Assignment(parts) => {
                let value = self.value(&parts.1.rhs);
                self.assign(&parts.1.lhs, value, parts.0.is_op_assignment());
            }
            Stmt::If(parts, _) => {
                self.value(&parts.expr);
                let statement = self.now().order;
                let mut value = self.branch(statement, &parts.body, has_value);
                value.add(self.branch(statement, &parts.branch, has_value));
                return value;
            }
            Stmt::TryCatch(parts, _) => {
                let (first, second) = (self.now().order, self.now().order);
                self.branch(first, &parts.body, false);
                self.branch(second, &parts.branch, false);
            }
            Stmt::Switch(parts, _) => {
                self.value(&parts.0);
                let mut value = PointsTo::default();
                let statement = self.now().order;
                for case in &parts.1.expressions {
                    let open = self.enter_branch(Block::Branch, statement);
                    self.value(&case.lhs);
                    value.add(self.places(&case.rhs, has_value));
                    self.open.truncate(open);
                }
                return value;
            }
            Stmt::While(parts, _) | Stmt::Do(parts, ..) => {
                let open = self.enter(Block::Loop);
                self.value(&parts.expr);
                self.run(parts.body.iter(), false);
                self.open.truncate(open);
            }
            Stmt::For(parts, _) => {
                let list = self.value(&parts.2.expr);
                let (open, visible) = (self.enter(Block::Loop), self.visible.len());
                self.declare(&parts.0.name, &list.member(ANY_KEY));
                if let Some(counter) = &parts.1 {
                    self.declare(&counter.name, &PointsTo::default());
                }
                self.run(parts.2.body.iter(), false);
                self.open.truncate(open);
                self.visible.truncate(visible);
            }
            Stmt::Return(Some(value), ..) => {
                let value = self.value(value);
                if let Some(results) = self.results.last_mut() {
                    results.add(value);
                }
            }
            Stmt::BreakLoop(Some(value), ..) => drop(self.value(value)),
            _ => {}
        }
        PointsTo::default()
    }

    /// `x = value`, `x.member = value`
    fn assign(&mut self, target: &Expr, value: PointsTo, is_combined: bool) {
        let position = target.start_position();
        let mut sources: Vec<usize> = value.0.iter().map(|(_, place)| place.variable).collect();
        let (root, mut parts) = path_parts(target);
        let Some(last) = parts.pop() else {
            for place in self.places(root, true).places().cloned().collect::<Vec<_>>() {
                if is_combined {
                    self.read(&PointsTo(vec![(Vec::new(), place)]), false);
                    continue;
                }
                let value = self.without(&value, place.variable);
                let moment = self.now();
                let sources = std::mem::take(&mut sources);
                self.replacements.push(Replacement { place: place.clone(), sources, moment });
                self.copy(&place, &value);
            }
            return;
        };
        let object = self.parts(root, &parts, true);
        let member = self.key(last);
        if is_combined {
            self.read(&object.member(&member), false);
        }
        for place in object.places() {
            let moment = self.now();
            self.changes.push(Change {
                place: place.clone(),
                member: Some(member.clone()),
                moment: moment.clone(),
                position,
                is_this: matches!(root, Expr::ThisPtr(_)),
                is_used: false,
                parameter: None,
            });
            let place = place.with(std::slice::from_ref(&member));
            if !is_combined {
                let sources = sources.clone();
                self.replacements.push(Replacement { place: place.clone(), sources, moment });
            }
            self.copy(&place, &value);
        }
    }

    /// Returns the values of an expression that is used.
    pub(super) fn value(&mut self, expression: &Expr) -> PointsTo {
        let value = self.places(expression, true);
        // a call has already read its arguments, and may have changed them
        let is_call = match expression {
            Expr::Dot(..) | Expr::Index(..) => {
                matches!(path_parts(expression).1.last(), Some(Expr::MethodCall(..)))
            }
            other => !matches!(other, Expr::Variable(..) | Expr::ThisPtr(_)),
        };
        if !is_call {
            self.read(&value, false);
        }
        value
    }

    pub(super) fn places(&mut self, expression: &Expr, is_used: bool) -> PointsTo {
        if let Some(closure) = closure_function(expression) {
            self.closure(closure, &[], Block::Closure);
            return PointsTo::default();
        }
        let mut value = PointsTo::default();
        match expression {
            Expr::Variable(variable, ..) if variable.2.path.is_empty() => {
                return self.variable(&variable.1);
            }
            Expr::ThisPtr(_) => return self.this.last().cloned().unwrap_or_default(),
            Expr::Dot(..) | Expr::Index(..) => {
                let (root, parts) = path_parts(expression);
                return self.parts(root, &parts, is_used);
            }
            Expr::Stmt(block) => return self.run(block.iter(), is_used),
            Expr::FnCall(call, _) => return self.call(call, is_used),
            Expr::Array(items, _) => {
                for (index, item) in items.iter().enumerate() {
                    value.add(self.value(item).within(&index.to_string()));
                }
            }
            Expr::Map(map, _) => {
                for (key, member) in &map.0 {
                    value.add(self.value(member).within(&key.name));
                }
                // its functions may change the variables when the map already has copies
                if map.0.iter().any(|(_, member)| closure_function(member).is_some()) {
                    let variable = self.declare("the map", &value);
                    self.variables[variable].outlives = true;
                }
            }
            Expr::Coalesce(operands, _) => {
                operands.iter().for_each(|one| value.add(self.value(one)));
            }
            Expr::And(operands, _) | Expr::Or(operands, _) => {
                operands.iter().for_each(|one| drop(self.value(one)));
            }
            Expr::InterpolatedString(parts, _) => {
                parts.iter().for_each(|one| drop(self.value(one)));
            }
            _ => {}
        }
        value
    }

    pub(super) fn changed(&mut self, object: &PointsTo, position: Position, is_used: bool) {
        let moment = self.now();
        self.changes.extend(object.places().map(|place| Change {
            place: place.clone(),
            member: None,
            moment: moment.clone(),
            position,
            is_this: false,
            is_used,
            parameter: None,
        }));
    }
}
