//! Infers which values are handles, such as servers, from the signatures in the reference.
//!
//! Unlike the types of Rhai, these are inferred on demand, because the reference takes some time to read.

use agencysh_natives::handle::{HandleType, element_type, type_named};
use agencysh_runtime::reference::NativeDoc;

use super::origin::{ITERATING_METHODS, MAX_STEPS};
use super::{Node, NodeKind, RhaiType, Variable};

/// The namespaces whose functions may return handles, besides the modules of the standard library.
const NAMESPACES_WITH_HANDLES: &[&str] = &["agency", "cell", "cluster", "writer"];

/// What a value is known to be: one handle, or an array of handles of the same type.
#[derive(Clone, Copy, PartialEq)]
enum HandleShape {
    Handle(&'static HandleType),
    List(&'static HandleType),
}

impl HandleShape {
    fn handle(self) -> Option<&'static HandleType> {
        match self {
            Self::Handle(handle) => Some(handle),
            Self::List(_) => None,
        }
    }

    fn element(self) -> Option<Self> {
        match self {
            Self::Handle(_) => None,
            Self::List(handle) => Some(Self::Handle(handle)),
        }
    }

    fn of_result(function: &NativeDoc) -> Option<Self> {
        match element_type(function) {
            Some(element) => type_named(element).map(Self::List),
            None => type_named(function.signature.result.as_ref()?).map(Self::Handle),
        }
    }
}

impl Node<'_> {
    /// Returns the type of a value that is certainly a handle.
    pub(crate) fn handle_type(self) -> Option<&'static HandleType> {
        HandleInference { steps_left: MAX_STEPS }.shape(self)?.handle()
    }

    /// Returns the documentation of what this node calls: a function with a namespace, or the method of a handle.
    pub(crate) fn documented_callee(self) -> Option<&'static NativeDoc> {
        match self.kind() {
            NodeKind::Call {
                module: Some(module),
                name,
            } => documented_function(self, module, name),
            NodeKind::Method(name) => {
                let handle = self.child(0).handle_type()?;
                let mut methods = self.script.catalogue.method_docs(handle);
                methods.find(|method| method.name == name.as_str())
            }
            _ => None,
        }
    }
}

/// Traces a value back to the documented call that produced it.
///
/// All methods return `None` both for a value that is no handle and for one about which they are not certain.
struct HandleInference {
    /// How many more expressions may be visited. This ends the search in recursive functions and cyclic assignments.
    steps_left: usize,
}

impl HandleInference {
    fn shape(&mut self, value: Node<'_>) -> Option<HandleShape> {
        self.steps_left = self.steps_left.checked_sub(1)?;

        match value.kind() {
            NodeKind::Variable(_) => self.of_variable(value.variable()?),
            NodeKind::Array => self.common(value.children())?.handle().map(HandleShape::List),
            NodeKind::Operator(name) if name == "+" || name == "??" => self.common(value.children()),
            NodeKind::Index if value.child(1).value_type() != Some(RhaiType::Range) => {
                self.shape(value.child(0))?.element()
            }
            // The property `cluster` of a handle is a handle itself.
            NodeKind::Member(name) if name == "cluster" => {
                self.shape(value.child(0))?.handle()?;
                type_named(name).map(HandleShape::Handle)
            }
            NodeKind::Method(name) => self.of_method(value, name),
            NodeKind::Call { module: None, .. } => self.common(value.callee()?.results()),
            NodeKind::Call {
                module: Some(module),
                name,
            } => match value.built_in_call() {
                Some((Some("random"), "choose")) => self.shape(value.arguments().next()?)?.element(),
                Some((Some(namespace), _)) if !NAMESPACES_WITH_HANDLES.contains(&namespace) => None,
                _ => HandleShape::of_result(documented_function(value, module, name)?),
            },
            _ => None,
        }
    }

    /// Returns the shape that all values have, if there is at least one value.
    fn common<'a>(&mut self, values: impl IntoIterator<Item = Node<'a>>) -> Option<HandleShape> {
        let mut shapes = values.into_iter().map(|value| self.shape(value));
        let first = shapes.next()??;
        if !shapes.all(|shape| shape == Some(first)) {
            return None;
        }
        Some(first)
    }

    /// Infers the result of a method of a handle, or of an array method that selects from a list of handles.
    fn of_method(&mut self, call: Node<'_>, name: &str) -> Option<HandleShape> {
        match (self.shape(call.child(0))?, name) {
            (HandleShape::Handle(handle), _) => {
                let mut methods = call.script.catalogue.method_docs(handle);
                HandleShape::of_result(methods.find(|method| method.name == name)?)
            }
            // The script has its own function of this name, which may return anything.
            _ if call.callee().is_some() => None,
            (list, "extract" | "filter" | "order_by" | "reversed") => Some(list),
            (list, "find" | "get" | "pop" | "shift") => list.element(),
            _ => None,
        }
    }

    /// Returns the shape of a variable's first value, provided that all later changes preserve it.
    fn of_variable(&mut self, variable: Variable<'_>) -> Option<HandleShape> {
        // Code that asks for the type is prepared for other values, too. `for_each` may replace the elements.
        let mut users = variable.uses().filter_map(Node::parent);
        if users.any(|user| user.built_in_call() == Some((None, "type_of")) || user.method() == Some("for_each")) {
            return None;
        }

        let declaration = variable.declaration();
        let shape = match declaration.kind() {
            NodeKind::Let => self.shape(declaration.child(0))?,
            NodeKind::For if variable.position() == 0 => self.shape(declaration.child(0))?.element()?,
            NodeKind::Function { .. } => self.of_parameter(declaration, variable.position())?,
            _ => return None,
        };

        let keeps_shape = variable.changes().all(|change| match change.depth {
            0 => self.shape(change.node.child(1)) == Some(shape),
            // A method such as `insert` changes an array, but not a handle.
            _ => shape.handle().is_some(),
        });
        if !keeps_shape {
            return None;
        }
        Some(shape)
    }

    /// Infers a parameter from the list that its closure iterates over, or else from the arguments of all callers.
    fn of_parameter(&mut self, function: Node<'_>, position: usize) -> Option<HandleShape> {
        if let Some(call) = function.parent()
            && call.method().is_some_and(|method| ITERATING_METHODS.contains(&method))
        {
            // Only the first parameter gets the element.
            let element = self.shape(call.child(0))?.element();
            return if position == 0 { element } else { None };
        }

        // `value.name(…)` may call the method of a handle instead of the function.
        let callers = function
            .callers()
            .filter(|call| call.method().is_none_or(|name| name == "call"));
        self.common(callers.filter_map(|call| call.arguments().nth(position)))
    }
}

/// Finds `module::name` in the reference. arangosh's modules return objects of `js`, and no handles.
fn documented_function(call: Node<'_>, module: &str, name: &str) -> Option<&'static NativeDoc> {
    let catalogue = call.script.catalogue;
    match call.script.source.index.import_path(module) {
        Some(path) if path.starts_with("arangosh/") => None,
        Some(path) => catalogue
            .module_reference(path)
            .iter()
            .find(|function| function.name == name),
        None => catalogue.function_docs(module).find(|function| function.name == name),
    }
}
