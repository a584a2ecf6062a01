//! Where values come from.
//!
//! A parameter, or the result of a module's function, may be anything: a shared object of the library `js`, whose
//! methods are JavaScript's, or a map with closures. Rules that hold only for Rhai's own values check a value's origin.
//!
//! A value is *plain* if every way in which it can arise leads back to a literal or to a built-in function outside
//! `js`. When in doubt, the search answers no.
//!
//! A plain array may hold values that are not plain, so each question has a *depth*: the number of members or indexes
//! between the value at hand and the part in question. Asking about `a.b` at depth 0 means asking about `a` at depth 1,
//! and if `a` is `#{ b: x }`, about `x` at depth 0.

use super::{Mutation, Node, NodeKind, RhaiType, Variable, VariableId};

/// Maximum number of expressions through which a value is traced. The limit also breaks cycles.
pub(super) const MAX_STEPS: usize = 200;

/// Methods whose callback gets the elements of the receiver.
pub(super) const ITERATING_METHODS: &[&str] = &["all", "drain", "filter", "find", "find_map", "map", "retain", "some"];

/// Methods whose result comes from a callback.
const DELEGATING_METHODS: &[&str] = &["call", "find_map", "map", "reduce", "reduce_rev", "update", "zip"];

impl Node<'_> {
    /// Returns whether a value certainly comes from literals and from built-in functions outside `js`. A `depth` above
    /// 0 checks the value's parts instead: depth 1 means `value.key` and `value[index]`.
    pub(crate) fn is_plain(self, depth: usize) -> bool {
        OriginSearch {
            steps_left: MAX_STEPS,
            allows_handles: true,
            visited: Vec::new(),
        }
        .is_plain(self, depth)
    }

    /// Returns whether a value is plain and certainly no handle: it comes from literals, from JSON or from the agency.
    pub(crate) fn is_data(self, depth: usize) -> bool {
        OriginSearch {
            steps_left: MAX_STEPS,
            allows_handles: false,
            visited: Vec::new(),
        }
        .is_plain(self, depth)
    }

    /// Returns whether this is a call of `js::plain`.
    pub(crate) fn is_plain_copy(self) -> bool {
        self.built_in_call() == Some((Some("js"), "plain")) && self.arguments().len() == 1
    }
}

fn is_method_of_agency(call: Node<'_>) -> bool {
    call.documented_callee()
        .is_some_and(|method| method.namespace == "agency")
}

/// A search for the origins of a value; it gives up after [`MAX_STEPS`].
struct OriginSearch {
    steps_left: usize,
    /// Whether handles count as plain. If not, only built-in functions that are known to return data are accepted.
    allows_handles: bool,
    /// The variables of `let` that the search has reached, each with the depth in question.
    visited: Vec<(VariableId, usize)>,
}

impl OriginSearch {
    fn is_plain(&mut self, value: Node<'_>, depth: usize) -> bool {
        match value.value_type() {
            // The type of a container says nothing about its parts, so these are traced below.
            Some(RhaiType::Array | RhaiType::Map) if depth > 0 => {}
            // `()` is a placeholder for a value from elsewhere, as in an overload for an optional parameter.
            Some(RhaiType::Unit) => return false,
            Some(_) => return true,
            None => {}
        }
        if self.steps_left == 0 {
            return false;
        }
        self.steps_left -= 1;

        match value.kind() {
            // `depth` is at least 1 here: at depth 0, the type of the literal has decided above.
            NodeKind::Array | NodeKind::Map(_) => value.children().all(|part| self.is_plain(part, depth - 1)),
            _ if depth == 0 && value.is_container_in_cell() => true,
            // Any file may have stored the value. It may well be a handle, but an object of `js` needs no cell.
            _ if value.is_cell_value() => self.allows_handles && !value.may_have_js_in_cells(),
            NodeKind::Member(_) | NodeKind::Index => self.is_plain(value.child(0), depth + 1),
            NodeKind::Operator(_) => value.children().all(|operand| self.is_plain(operand, depth)),
            NodeKind::Block | NodeKind::If => value.tails().into_iter().all(|tail| self.is_plain(tail, depth)),
            NodeKind::Variable(_) => value
                .variable()
                .is_some_and(|variable| self.holds_plain(variable, depth)),
            _ => self.returns_plain(value, depth),
        }
    }

    /// Returns whether the result of a call is plain. A node that is no call is not.
    fn returns_plain(&mut self, call: Node<'_>, depth: usize) -> bool {
        if let Some(function) = call.callee() {
            return function
                .results()
                .into_iter()
                .all(|result| self.is_plain(result, depth));
        }

        match call.built_in_call() {
            _ if call.is_plain_copy() => true,
            Some((Some(namespace), name)) if !self.allows_handles => (namespace, name) == ("json", "parse"),
            Some((None, "get")) if !self.allows_handles && is_method_of_agency(call) => true,
            // A function that takes a callback may pass on whatever that returns.
            Some((Some(namespace), _)) => {
                !matches!(namespace, "cell" | "js") && call.arguments().all(|argument| argument.closure().is_none())
            }
            Some((None, "keys")) if call.method().is_some() => self.is_plain(call.child(0), 0),
            Some((None, "filter" | "values")) if call.method().is_some() => self.is_plain(call.child(0), depth),
            Some((None, "find")) if call.method().is_some() => self.is_plain(call.child(0), depth + 1),
            Some((None, method)) if call.method().is_some() => {
                // `map` always returns an array; only its elements come from the callback.
                let is_mapped_array = method == "map" && depth == 0;
                let is_from_receiver = is_mapped_array || !DELEGATING_METHODS.contains(&method);
                // The result may resemble the receiver, as with `filter`, or be one of its elements, as with `pop`.
                let receiver = call.child(0);
                is_from_receiver && self.is_plain(receiver, depth) && self.is_plain(receiver, depth + 1)
            }
            _ => false,
        }
    }

    /// Returns whether the first value of a variable is plain, and also everything that is stored in it later.
    fn holds_plain(&mut self, variable: Variable<'_>, depth: usize) -> bool {
        let declaration = variable.declaration();
        let begins_plain = match declaration.kind() {
            // `m[key] = m[key] ?? []` leads back to `m`, which adds no further origin.
            NodeKind::Let if self.visited.contains(&(variable.id, depth)) => return true,
            NodeKind::Let => {
                self.visited.push((variable.id, depth));
                self.is_plain(declaration.child(0), depth)
            }
            NodeKind::For => self.is_plain(declaration.child(0), depth + 1),
            NodeKind::Function { .. } => self.receives_plain(declaration, variable.position(), depth),
            _ => false,
        };

        let Some(changes) = self.traceable_changes(variable) else {
            return false;
        };
        begins_plain && changes.into_iter().all(|change| self.stores_plain(change, depth))
    }

    /// Returns the changes that may store a value in a variable, or `None` if one of them cannot be traced.
    fn traceable_changes<'a>(&self, variable: Variable<'a>) -> Option<Vec<Mutation<'a>>> {
        // `set` is not among the changes, since the agency has such a method, too. On a map, it stores its argument.
        let is_container = matches!(
            variable.initial_value().and_then(Node::value_type),
            Some(RhaiType::Array | RhaiType::Map)
        );
        let mut changes: Vec<Mutation<'_>> = variable.changes().collect();
        for (node, depth) in variable.uses().filter_map(first_method_call) {
            let method = node.method().unwrap_or_default();
            if method == "set" && (is_container || !self.allows_handles) {
                changes.push(Mutation { node, depth: depth + 1 });
            }
            // Through `this`, these can store anything.
            if !self.allows_handles && (method == "for_each" || node.script.may_define(method)) {
                return None;
            }
        }
        Some(changes)
    }

    /// Returns whether a change leaves the parts of its variable at `depth` plain.
    ///
    /// `list.push(x)` stores `x` itself, whereas `list.append(x)` stores the elements of `x`, which are one level
    /// deeper.
    fn stores_plain(&mut self, change: Mutation<'_>, depth: usize) -> bool {
        let stores_parts = matches!(change.node.method(), Some("append" | "fill_with" | "mixin" | "splice"));
        match (change.stored_value(), depth.checked_sub(change.depth)) {
            (Some(stored), Some(below)) if stores_parts => self.is_plain(stored, below + 1),
            (Some(stored), Some(below)) => self.is_plain(stored, below),
            // The change stores nothing, or only at a deeper level than the one in question.
            _ => true,
        }
    }

    /// Returns whether a function or closure gets only plain values for the parameter with this index.
    fn receives_plain(&mut self, function: Node<'_>, parameter: usize, depth: usize) -> bool {
        if let Some(call) = function.parent()
            && let Some(method) = call.method()
        {
            if ITERATING_METHODS.contains(&method) {
                return self.is_plain(call.child(0), depth + 1);
            }
            match method {
                "reduce" | "reduce_rev" => {
                    return match call.arguments().nth(1) {
                        Some(start) if parameter == 0 => self.is_plain(start, depth),
                        _ => self.is_plain(call.child(0), depth + 1),
                    };
                }
                // These get a value from the agency.
                "update" | "wait_until" | "watch" if !call.script.may_define(method) => return true,
                _ => {}
            }
        }

        // Without a call in this script, the arguments come from an importer or from the host.
        function.callers().next().is_some()
            && function.callers().all(|call| {
                call.arguments()
                    .nth(parameter)
                    .is_some_and(|argument| self.is_plain(argument, depth))
            })
    }
}

/// Returns the first method call in the chain that begins with `start`, and the number of members before it.
fn first_method_call(start: Node<'_>) -> Option<(Node<'_>, usize)> {
    let mut receiver = start;
    let mut depth = 0;
    while receiver.is_first_child() {
        let step = receiver.parent()?;
        match step.kind() {
            NodeKind::Method(_) => return Some((step, depth)),
            NodeKind::Member(_) | NodeKind::Index => depth += 1,
            _ => break,
        }
        receiver = step;
    }
    None
}
