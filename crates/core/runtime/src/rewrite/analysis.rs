//! An analysis of a whole source, for the rules and the linker.
//!
//! It is made in one walk before any rule changes the tree. Variables are known by name only, without their scopes, so
//! a fact about one variable is assumed for all of that name.

use std::collections::{HashMap, HashSet};

use rhai::{Expr, FnCallExpr, ImmutableString, Module, Namespace, ScriptFuncDef, Stmt};

use super::CLOSURE_PREFIX;
use super::visit::{self, Code, Part};
use crate::library::Catalogue;

/// A name, and a number of parameters without the receiver.
pub type NameAndArity = (ImmutableString, usize);

/// The function that pauses a script.
pub(crate) const BREAKPOINT: &str = "breakpoint";

/// Common built-in functions that leave their first argument as it is.
const READING_FUNCTIONS: [&str; 6] = [rhai::OP_CONTAINS, "get", "is_empty", "keys", "len", "values"];

/// The symbol information of a source that the linker needs at run time.
#[derive(Debug, Default)]
pub struct Names {
    /// The alias and the member of each `alias::member`.
    pub qualified: HashSet<(ImmutableString, ImmutableString)>,
    /// The functions that it calls without a module, apart from one overload that calls another.
    pub called: HashSet<ImmutableString>,
    /// The literal paths that it passes to `js::require`.
    pub required: HashSet<ImmutableString>,
    /// The literal names that it passes to `js::builtin` and `js::instance_of`.
    pub built_ins: HashSet<ImmutableString>,
    /// For each function that has a parameter with a default, the number of parameters before that one.
    pub(crate) required_parameters: HashMap<ImmutableString, usize>,
}

/// The constructs that occur in a source.
#[derive(Default)]
pub struct Analysis {
    /// The libraries that it can use.
    pub(super) catalogue: &'static Catalogue,
    /// The aliases of its imports.
    pub(crate) aliases: Vec<ImmutableString>,
    /// Whether `f!(…)` or `eval` may give it names that it does not declare.
    pub(crate) has_dynamic_names: bool,
    /// The paths of its imports, as far as they are literals.
    pub imported_paths: Vec<ImmutableString>,
    /// Whether it uses a namespace whose functions load modules, such as those of the prelude.
    pub loads_modules: bool,
    /// Whether it is an input of a session, and so shares its variables and functions with other inputs.
    pub is_session_input: bool,
    /// Whether it has a breakpoint, at which the inputs of a REPL may call its functions.
    has_breakpoint: bool,
    /// Levels of sub-modules in its longest path.
    pub(crate) nesting: usize,
    /// The methods that it calls.
    pub methods: HashSet<NameAndArity>,
    /// The names after its dots, other than those of methods.
    pub properties: HashSet<ImmutableString>,
    /// The properties on the left sides of its assignments.
    pub assigned_properties: HashSet<ImmutableString>,
    pub(crate) names: Names,
    /// The functions that it defines.
    functions: HashSet<NameAndArity>,
    /// The variables that its closures capture.
    pub(super) captured: HashSet<ImmutableString>,
    /// The variables that its closures may change.
    pub(super) changed_by_closures: HashSet<ImmutableString>,
    /// Whether a function replaces its receiver, with `this = …`.
    assigns_this: bool,
}

impl Analysis {
    pub(super) fn of(Code { statements, functions }: &mut Code, catalogue: &'static Catalogue) -> Self {
        let signatures = functions
            .iter()
            .map(|function| (function.name.clone(), function.params.len()));
        let mut analysis = Self {
            catalogue,
            functions: signatures.collect(),
            ..Self::default()
        };
        analysis.add_code(statements, &NameAndArity::default());
        for function in functions {
            let signature = (function.name.clone(), function.params.len());
            analysis.add_code(visit::body_mut(function).statements_mut(), &signature);
            if let Some(count) = first_default(function) {
                analysis.names.required_parameters.insert(signature.0, count);
            }
        }
        analysis
    }

    /// Adds the functions of the earlier inputs of a session. The code of other inputs may do anything.
    pub(crate) fn add_session(&mut self, functions: &Module) {
        self.is_session_input = true;
        self.assigns_this = true;
        for (.., function) in functions.iter_script_fn_info() {
            self.functions.insert((function.name.clone(), function.params.len()));
            // Captured variables are among a closure's parameters, and cannot be told from the others here.
            if function.name.starts_with(CLOSURE_PREFIX) {
                self.captured.extend(function.params.iter().cloned());
            }
        }
        self.changed_by_closures.extend(self.captured.iter().cloned());
    }

    /// Returns whether the source has a name that begins with `namespace::`.
    pub fn uses_namespace(&self, namespace: &str) -> bool {
        self.names.qualified.iter().any(|(alias, _)| alias == namespace)
    }

    /// Returns whether a method may replace its receiver. `call` takes a function from anywhere.
    pub(super) fn may_assign_this(&self, method: &FnCallExpr) -> bool {
        method.name == "call" || (self.assigns_this && self.defines(method))
    }

    /// Returns whether the source has a function that a template may call.
    pub(super) fn may_define_to_string(&self) -> bool {
        self.functions.iter().any(|(name, _)| name == "to_string")
    }

    pub(super) fn defines(&self, call: &FnCallExpr) -> bool {
        self.functions.contains(&(call.name.clone(), call.args.len()))
    }

    /// Returns whether the code of the source may run together with that of another.
    pub(crate) fn meets_other_files(&self) -> bool {
        // Code that is passed to `eval` may contain imports.
        !self.aliases.is_empty() || self.has_dynamic_names || self.loads_modules || self.has_breakpoint
    }

    /// Returns whether `call` is a plain call of the built-in function with this name and number of arguments.
    pub(crate) fn is_built_in(&self, call: &FnCallExpr, name: &str, arguments: usize) -> bool {
        call.name == name && call.args.len() == arguments && !call.is_qualified() && !self.defines(call)
    }

    /// Adds the statements of a `function`, which has no name at the top level.
    fn add_code(&mut self, statements: &mut [Stmt], function: &NameAndArity) {
        let is_closure = function.0.starts_with(CLOSURE_PREFIX);
        for statement in statements {
            Part::Statement(statement).walk(&mut |part| {
                if is_closure {
                    self.changed_by_closures.extend(self.changed_variable(part));
                }
                self.add(part, function);
            });
        }
    }

    /// Records the facts about one part of `function`, without looking at its children.
    fn add(&mut self, part: &mut Part<'_>, function: &NameAndArity) {
        match part {
            Part::Statement(Stmt::Import(import, _)) => {
                self.aliases.push(import.1.name.clone());
                if let Expr::StringConstant(path, _) = &import.0 {
                    self.imported_paths.push(path.clone());
                }
            }
            Part::Statement(Stmt::Share(variables)) => {
                let names = variables.iter().map(|(variable, _)| variable.name.clone());
                self.captured.extend(names);
            }
            Part::Expression(Expr::FnCall(call, _)) => {
                self.add_path(&call.namespace, member_of(call));
                self.add_literal_name(call);
                let (own_name, own_arity) = function;
                let is_overload = call.name == *own_name && call.args.len() != *own_arity;
                if !call.is_qualified() && !is_overload {
                    self.names.called.insert(member_of(call).clone());
                }
                let inspects_scope = !call.is_qualified() && matches!(call.name.as_str(), "eval" | "is_def_var");
                self.has_dynamic_names |= call.capture_parent_scope || inspects_scope;
                self.has_breakpoint |= call.name == BREAKPOINT;
            }
            Part::Expression(Expr::MethodCall(call, _)) => {
                self.methods.insert((call.name.clone(), call.args.len()));
            }
            Part::Expression(Expr::Variable(variable, ..)) => {
                let (_, name, namespace, _) = &**variable;
                self.add_path(namespace, name);
            }
            Part::Expression(Expr::Property(names, _)) => {
                self.properties.insert(names.2.clone());
            }
            Part::Target(Expr::ThisPtr(_)) => self.assigns_this = true,
            Part::Target(target) => {
                for step in visit::chain(target) {
                    if let Expr::Property(names, _) = step {
                        self.assigned_properties.insert(names.2.clone());
                    }
                }
            }
            _ => {}
        }
    }

    fn add_literal_name(&mut self, call: &FnCallExpr) {
        let names = match call.name.as_str() {
            "require" => &mut self.names.required,
            "builtin" | "instance_of" => &mut self.names.built_ins,
            _ => return,
        };
        if let Some(Expr::StringConstant(name, _)) = call.args.last() {
            names.insert(name.clone());
        }
    }

    /// Records a qualified name such as `a::b::member`; a name without a namespace is ignored.
    fn add_path(&mut self, namespace: &Namespace, member: &ImmutableString) {
        let Some(root) = namespace.path.first() else { return };
        self.names.qualified.insert((root.name.clone(), member.clone()));
        self.loads_modules |= self.catalogue.prelude_module(&root.name).is_some();
        // The first segment is the alias of the import. Only the others are sub-modules.
        self.nesting = self.nesting.max(namespace.path.len() - 1);
    }

    /// Returns the variable that this part may change, without looking at its children: by an assignment, as the
    /// receiver of a method, or as the first argument of a function, which Rhai passes by reference.
    pub(super) fn changed_variable(&self, part: &mut Part<'_>) -> Option<ImmutableString> {
        let may_change = |call: &FnCallExpr| !READING_FUNCTIONS.contains(&call.name.as_str()) || self.defines(call);
        match part {
            Part::Target(target) => variable_name(visit::chain(target)[0]),
            Part::Expression(chain @ (Expr::Dot(..) | Expr::Index(..))) => {
                let parts = visit::chain(chain);
                let is_changed = parts
                    .iter()
                    .any(|part| matches!(part, Expr::MethodCall(call, _) if may_change(call)));
                if is_changed { variable_name(parts[0]) } else { None }
            }
            Part::Expression(Expr::FnCall(call, _)) if !call.is_operator_call() && may_change(call) => {
                // In `call(f, x)`, the first argument of `f` is `x`.
                let first_argument = if call.name == "call" {
                    call.args.get(1)
                } else {
                    call.args.first()
                };
                variable_name(first_argument?)
            }
            _ => None,
        }
    }
}

/// Returns the name that a call refers to. For `Fn("f")` and an arangosh module's `member("f")`, that is `f`.
fn member_of(call: &FnCallExpr) -> &ImmutableString {
    match (call.name.as_str(), &call.args[..]) {
        ("Fn" | "member", [Expr::StringConstant(name, _)]) => name,
        _ => &call.name,
    }
}

/// Returns the position of the first parameter that gets a default, as in `let limit = limit ?? 10;`.
fn first_default(function: &mut ScriptFuncDef) -> Option<usize> {
    let name = visit::body_mut(function).statements().iter().find_map(|statement| {
        let Stmt::Var(declaration, ..) = statement else {
            return None;
        };
        let Expr::Coalesce(operands, _) = &declaration.1 else {
            return None;
        };
        variable_name(operands.first()?).filter(|name| *name == declaration.0.name)
    })?;
    function.params.iter().position(|parameter| *parameter == name)
}

/// Returns the name of a variable, or `this`.
pub(super) fn variable_name(expression: &Expr) -> Option<ImmutableString> {
    match expression {
        Expr::Variable(variable, ..) => Some(variable.1.clone()),
        Expr::ThisPtr(_) => Some("this".into()),
        _ => None,
    }
}
