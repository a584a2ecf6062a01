//! Converts Rhai's syntax tree to the nodes of an [`AnalyzedScript`].
//!
//! This is a single recursive pass that also resolves variables. A node is always added after its children, and these
//! in their order. The ids of a subtree are therefore consecutive, which `Node::contains` and `Node::descendants` rely
//! on.

use std::collections::{HashMap, HashSet};

use agencysh_natives::handle::type_named;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::rewrite::CLOSURE_PREFIX;
use agencysh_runtime::rewrite::visit;
use rhai::{
    AST, ASTFlags, BinaryExpr, Expr, FlowControl, FnCallExpr, FnPtr, Ident, OpAssignment, Position, ScriptFuncDef,
    Shared, Stmt, StmtBlock,
};

use super::{AnalyzedScript, Name, NodeEntry, NodeId, NodeKind, RhaiType, VariableEntry, VariableId};
use crate::diagnostic::IndexedSource;

/// Lowers the top level and then each named function. Callers and types are left for `AnalyzedScript::new` to fill in.
pub(super) fn lower<'a>(catalogue: &'static Catalogue, source: &'a IndexedSource, ast: &AST) -> AnalyzedScript<'a> {
    let (closures, mut functions): (Vec<_>, Vec<_>) = ast
        .iter_fn_def()
        .partition(|function| function.name.starts_with(CLOSURE_PREFIX));
    functions.sort_by_key(|function| function.body.start_position());

    let mut lowering = Lowering {
        script: AnalyzedScript {
            catalogue,
            source,
            is_entry: false,
            nodes: Vec::new(),
            variables: Vec::new(),
            functions: HashMap::new(),
            callers: HashMap::new(),
            keys: HashSet::new(),
        },
        closures: closures
            .into_iter()
            .map(|closure| (closure.name.as_str(), closure))
            .collect(),
        visible: Vec::new(),
    };

    lowering.block(ast.statements(), Position::START);
    for function in functions {
        let node = lowering.named_function(function);
        lowering
            .script
            .functions
            .entry(function.name.clone())
            .or_default()
            .push(node);
    }
    lowering.script
}

/// The state of the pass. Each method that is named after a construct adds its nodes and returns the topmost one.
struct Lowering<'a, 'ast> {
    script: AnalyzedScript<'a>,
    /// Rhai turns each closure into a function with a generated name. It is lowered where that name is used.
    closures: HashMap<&'ast str, &'ast Shared<ScriptFuncDef>>,
    /// Variables in scope, innermost last. A scope ends by truncating this to the length that it had at its start.
    visible: Vec<VariableId>,
}

impl Lowering<'_, '_> {
    /// Appends a node and makes it the parent of `children`, which must be the subtrees that were added last.
    fn add(&mut self, kind: NodeKind, position: Position, children: Vec<NodeId>) -> NodeId {
        let nodes = &mut self.script.nodes;
        let id = nodes.len();
        let first_descendant = children.first().map_or(id, |first| nodes[*first].first_descendant);
        for child in &children {
            nodes[*child].parent = Some(id);
        }

        nodes.push(NodeEntry {
            kind,
            position,
            parent: None,
            children,
            first_descendant,
            variables: Vec::new(),
        });
        id
    }

    /// Brings variables into scope. Their declaring node does not exist yet, and is set later by [`Self::declare`].
    fn push_variables<'n>(&mut self, names: impl IntoIterator<Item = &'n Name>) -> Vec<VariableId> {
        let first = self.script.variables.len();
        self.script
            .variables
            .extend(names.into_iter().map(|name| VariableEntry {
                name: name.clone(),
                declaration: 0,
                uses: Vec::new(),
                value_type: None,
            }));

        let variables: Vec<VariableId> = (first..self.script.variables.len()).collect();
        self.visible.extend(&variables);
        variables
    }

    /// Links the variables from `push_variables` with the node that declares them, and returns that node.
    fn declare(&mut self, node: NodeId, variables: Vec<VariableId>) -> NodeId {
        for variable in &variables {
            self.script.variables[*variable].declaration = node;
        }
        self.script.nodes[node].variables = variables;
        node
    }

    fn named_function(&mut self, function: &ScriptFuncDef) -> NodeId {
        let kind = NodeKind::Function {
            name: Some(function.name.clone()),
        };
        self.function(kind, function, function.params.iter(), function.body.start_position())
    }

    /// Adds a closure that captures `captured` variables.
    fn closure(&mut self, function: &ScriptFuncDef, captured: usize, position: Position) -> NodeId {
        // Rhai lists captured variables as leading parameters. Skipping them resolves their uses to the outer scope.
        let parameters = function.params.iter().skip(captured);
        self.function(NodeKind::Function { name: None }, function, parameters, position)
    }

    /// Adds a node that declares `parameters` and has the body of `function` as its child.
    fn function<'n>(
        &mut self,
        kind: NodeKind,
        function: &ScriptFuncDef,
        parameters: impl IntoIterator<Item = &'n Name>,
        position: Position,
    ) -> NodeId {
        let outer = self.visible.len();
        let parameters = self.push_variables(parameters);

        let body = self.block(visit::body(function).statements(), position);
        self.visible.truncate(outer);

        let node = self.add(kind, position, vec![body]);
        self.declare(node, parameters)
    }

    fn block(&mut self, statements: &[Stmt], position: Position) -> NodeId {
        let outer = self.visible.len();
        let children = statements.iter().map(|statement| self.statement(statement)).collect();
        self.visible.truncate(outer);
        self.add(NodeKind::Block, position, children)
    }

    fn body(&mut self, block: &StmtBlock) -> NodeId {
        self.block(block.statements(), block.position())
    }

    fn statement(&mut self, statement: &Stmt) -> NodeId {
        let position = statement.position();
        match statement {
            Stmt::Expr(expression) => self.expression(expression),
            Stmt::FnCall(call, position) => self.call(call, *position),
            Stmt::Block(block) => self.body(block),
            Stmt::Var(parts, ..) => {
                let (name, value, ..) = &**parts;
                self.declaration(name, value)
            }
            Stmt::For(parts, position) => self.for_loop(parts, *position),
            Stmt::TryCatch(parts, position) => self.try_catch(parts, *position),
            Stmt::Assignment(parts) => {
                let (assignment, operands) = &**parts;
                self.assignment(assignment, &operands.lhs, &operands.rhs)
            }
            Stmt::If(parts, _) => self.if_else(parts, position),
            Stmt::While(parts, _) | Stmt::Do(parts, ..) => self.while_loop(parts, position),
            Stmt::Switch(parts, _) => {
                let (subject, cases) = &**parts;
                self.switch(subject, &cases.expressions, position)
            }
            // The flag distinguishes `throw` from `return`, and `break` from `continue`.
            Stmt::Return(value, flags, _) if flags.contains(ASTFlags::BREAK) => {
                self.operation(NodeKind::Throw, position, value.as_deref())
            }
            Stmt::Return(value, ..) => self.operation(NodeKind::Return, position, value.as_deref()),
            Stmt::BreakLoop(value, flags, _) if flags.contains(ASTFlags::BREAK) => {
                self.operation(NodeKind::Break, position, value.as_deref())
            }
            Stmt::Import(parts, _) => {
                let (path, ..) = &**parts;
                self.operation(NodeKind::Other, position, [path])
            }
            _ => self.add(NodeKind::Other, position, Vec::new()),
        }
    }

    /// Adds a node whose children are all expressions.
    fn operation<'e>(
        &mut self,
        kind: NodeKind,
        position: Position,
        operands: impl IntoIterator<Item = &'e Expr>,
    ) -> NodeId {
        let children = self.expressions(operands);
        self.add(kind, position, children)
    }

    fn if_else(&mut self, parts: &FlowControl, position: Position) -> NodeId {
        let condition = self.expression(&parts.expr);
        let then_branch = self.body(&parts.body);
        let else_branch = self.body(&parts.branch);
        self.add(NodeKind::If, position, vec![condition, then_branch, else_branch])
    }

    fn while_loop(&mut self, parts: &FlowControl, position: Position) -> NodeId {
        let condition = self.expression(&parts.expr);
        let body = self.body(&parts.body);
        self.add(NodeKind::Loop, position, vec![condition, body])
    }

    fn switch(&mut self, subject: &Expr, cases: &[BinaryExpr], position: Position) -> NodeId {
        let mut children = vec![self.expression(subject)];
        for BinaryExpr { lhs: guard, rhs: value } in cases {
            children.push(self.operation(NodeKind::Case, value.position(), [guard, value]));
        }
        self.add(NodeKind::Switch, position, children)
    }

    fn assignment(&mut self, assignment: &OpAssignment, target: &Expr, value: &Expr) -> NodeId {
        let operator = assignment.get_op_assignment_info().map(|(.., operator)| operator);
        let children = self.expressions([target, value]);
        self.add_key(children[0]);
        self.add(NodeKind::Assignment { operator }, assignment.position(), children)
    }

    /// Notes the key that an assignment to `map.key` or `map["key"]` creates.
    fn add_key(&mut self, target: NodeId) {
        let nodes = &self.script.nodes;
        // A member holds its key itself, while an index has it as its second child.
        let last = nodes[target]
            .children
            .get(1)
            .map_or(&nodes[target], |index| &nodes[*index]);
        if let NodeKind::Member(key) | NodeKind::String(key) = &last.kind {
            self.script.keys.insert(key.clone());
        }
    }

    /// Adds a `let` or `const`. The value is lowered first, so that in `let x = x` it refers to the outer variable.
    fn declaration(&mut self, name: &Ident, value: &Expr) -> NodeId {
        let value = self.expression(value);
        let variables = self.push_variables([&name.name]);
        let node = self.add(NodeKind::Let, name.pos, vec![value]);
        self.declare(node, variables)
    }

    fn for_loop(&mut self, parts: &(Ident, Option<Ident>, FlowControl), position: Position) -> NodeId {
        let (element, counter, flow) = parts;
        let iterated = self.expression(&flow.expr);

        let outer = self.visible.len();
        let variables = self.push_variables(std::iter::once(element).chain(counter).map(|name| &name.name));
        let body = self.body(&flow.body);
        self.visible.truncate(outer);

        let node = self.add(NodeKind::For, position, vec![iterated, body]);
        self.declare(node, variables)
    }

    fn try_catch(&mut self, parts: &FlowControl, position: Position) -> NodeId {
        let tried = self.body(&parts.body);

        let outer = self.visible.len();
        let variables = match &parts.expr {
            Expr::Variable(error, ..) => {
                let (_, name, ..) = &**error;
                self.push_variables([name])
            }
            _ => Vec::new(),
        };
        let handler = self.body(&parts.branch);
        self.visible.truncate(outer);

        let node = self.add(NodeKind::Try, position, vec![tried, handler]);
        self.declare(node, variables)
    }

    fn expressions<'e>(&mut self, expressions: impl IntoIterator<Item = &'e Expr>) -> Vec<NodeId> {
        expressions
            .into_iter()
            .map(|expression| self.expression(expression))
            .collect()
    }

    fn expression(&mut self, expression: &Expr) -> NodeId {
        let position = expression.position();
        if let Some((name, captured)) = closure_of(expression)
            && let Some(closure) = self.closures.get(name.as_str()).copied()
        {
            return self.closure(closure, captured, position);
        }

        match expression {
            Expr::Stmt(block) => self.body(block),
            Expr::FnCall(call, _) => self.call(call, position),
            Expr::Dot(pair, ..) | Expr::Index(pair, ..) => {
                let root = self.expression(&pair.lhs);
                self.chain(root, expression)
            }
            Expr::Variable(variable, ..) => {
                let (_, name, namespace, _) = &**variable;
                if namespace.is_empty() {
                    return self.variable(name, position);
                }

                let kind = NodeKind::ModuleVariable {
                    module: namespace.to_string().into(),
                    name: name.clone(),
                };
                self.add(kind, position, Vec::new())
            }
            Expr::InterpolatedString(parts, _) => self.operation(NodeKind::Template, position, parts),
            Expr::Array(elements, _) => self.operation(NodeKind::Array, position, elements),
            Expr::Map(map, _) => {
                let (entries, ..) = &**map;
                self.map_literal(entries, position)
            }
            Expr::And(operands, _) => self.operation(NodeKind::Operator("&&".into()), position, operands.iter()),
            Expr::Or(operands, _) => self.operation(NodeKind::Operator("||".into()), position, operands.iter()),
            Expr::Coalesce(operands, _) => self.operation(NodeKind::Operator("??".into()), position, operands.iter()),
            other => self.add(leaf(other), position, Vec::new()),
        }
    }

    fn map_literal(&mut self, entries: &[(Ident, Expr)], position: Position) -> NodeId {
        self.script.keys.extend(entries.iter().map(|(key, _)| key.name.clone()));

        let keys = entries.iter().map(|(key, _)| (key.name.clone(), key.pos)).collect();
        let values = entries.iter().map(|(_, value)| value);
        self.operation(NodeKind::Map(keys), position, values)
    }

    fn variable(&mut self, name: &Name, position: Position) -> NodeId {
        let innermost = self
            .visible
            .iter()
            .rfind(|id| self.script.variables[**id].name == *name);
        // A name without a declaration refers to a function or to a variable of the host.
        let Some(&variable) = innermost else {
            return self.add(NodeKind::Other, position, Vec::new());
        };

        let node = self.add(NodeKind::Variable(variable), position, Vec::new());
        self.script.variables[variable].uses.push(node);
        node
    }

    fn call(&mut self, call: &FnCallExpr, position: Position) -> NodeId {
        let name = call.name.clone();
        // A short form becomes the call that it stands for, so that each rule holds for both.
        if let Some(module) = self.namespace_of_short_form(call) {
            let current = NodeKind::Call {
                module: Some(module),
                name: "current".into(),
            };
            let mut children = vec![self.add(current, position, Vec::new())];
            children.extend(self.expressions(&call.args));
            return self.add(NodeKind::Method(name), position, children);
        }

        let kind = if call.is_operator_call() {
            NodeKind::Operator(name)
        } else {
            let module = if call.is_qualified() {
                Some(call.namespace.to_string().into())
            } else {
                None
            };
            NodeKind::Call { module, name }
        };

        let arguments = self.expressions(&call.args);
        self.add(kind, position, arguments)
    }

    /// Returns `agency` for a call such as `agency::get(path)`, which means `agency::current().get(path)`.
    fn namespace_of_short_form(&self, call: &FnCallExpr) -> Option<Name> {
        let [root] = &call.namespace.path[..] else { return None };
        let catalogue = self.script.catalogue;
        if !catalogue.has_short_forms(&root.name) || self.script.source.aliases.contains(root.name.as_str()) {
            return None;
        }

        let mut methods = catalogue.methods(type_named(&root.name)?);
        if !methods.any(|(method, _)| method == call.name) {
            return None;
        }
        Some(root.name.clone())
    }

    /// Applies the right side of a dot or bracket to a value: Rhai stores `a.b[0].c` as `a.(b[0.c])`.
    ///
    /// The result nests to the left instead, as `((a.b)[0]).c`, so that each step has its receiver as its first child.
    fn chain(&mut self, value: NodeId, link: &Expr) -> NodeId {
        let (Expr::Dot(pair, flags, _) | Expr::Index(pair, flags, _)) = link else {
            return value;
        };

        // The flag marks an index that is a chain of its own, as in `a[b.c]`.
        let is_index = matches!(link, Expr::Index(..));
        let is_last = is_index && flags.contains(ASTFlags::BREAK);
        let (step, rest) = match &pair.rhs {
            rest @ (Expr::Dot(next, ..) | Expr::Index(next, ..)) if !is_last => (&next.lhs, Some(rest)),
            step => (step, None),
        };

        let mut children = vec![value];
        let kind = match step {
            Expr::Property(property, _) if !is_index => {
                let (_getter, _setter, name) = &**property;
                NodeKind::Member(name.clone())
            }
            Expr::MethodCall(call, _) if !is_index => {
                children.extend(self.expressions(&call.args));
                NodeKind::Method(call.name.clone())
            }
            index => {
                children.push(self.expression(index));
                NodeKind::Index
            }
        };

        let node = self.add(kind, step.position(), children);
        rest.map_or(node, |rest| self.chain(node, rest))
    }
}

fn leaf(expression: &Expr) -> NodeKind {
    match expression {
        Expr::IntegerConstant(value, _) => NodeKind::Integer(*value),
        Expr::StringConstant(text, _) => NodeKind::String(text.clone()),
        Expr::FloatConstant(..) => NodeKind::Literal(RhaiType::Float),
        Expr::BoolConstant(..) => NodeKind::Literal(RhaiType::Bool),
        Expr::CharConstant(..) => NodeKind::Literal(RhaiType::Char),
        Expr::Unit(_) => NodeKind::Literal(RhaiType::Unit),
        Expr::ThisPtr(_) => NodeKind::This,
        _ => NodeKind::Other,
    }
}

/// Returns the name of a closure's function, and the number of variables that it captures: Rhai passes them by `curry`.
///
/// A closure without captures is a constant function pointer. One with captures is a block that shares the variables
/// and then calls `curry(pointer, variables…)`.
fn closure_of(expression: &Expr) -> Option<(String, usize)> {
    let parts = match expression {
        Expr::Stmt(block) => match block.statements() {
            [Stmt::Share(_), Stmt::Expr(curry)] if let Expr::FnCall(call, _) = &**curry => &call.args[..],
            _ => return None,
        },
        other => std::slice::from_ref(other),
    };

    let [Expr::DynamicConstant(function, _), captured @ ..] = parts else {
        return None;
    };
    let name = function.read_lock::<FnPtr>()?.fn_name().to_owned();
    Some((name, captured.len()))
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn a_short_form_gets_the_diagnostics_of_its_method() {
        for script in [
            r#"agency::set("x");"#,
            r#"agency::get("x", #{ timout: 1 });"#,
            r#"agency::cas("x", 1, 2); 1"#,
            r#"agency::watch("x", |value| value == 1); 1"#,
            r#"agency::health() == "GOOD""#,
            "cluster::leader().kil()",
            "for server in cluster::servers() { print(`Supervision/Health/${server}`); }",
        ] {
            let messages = |script: &str| Vec::from_iter(check(script).into_iter().map(|found| found.error.message));
            assert_eq!(messages(script).len(), 1, "{script}");
            assert_eq!(messages(script), messages(&script.replace("::", "::current().")));
        }
    }
}
