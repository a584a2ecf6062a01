//! Effects of calls on variables.

use rhai::{Expr, FnCallExpr};

use super::aliases::{ANY_KEY, AccessPath, Change, PointsTo};
use super::function::{Block, Function};
use super::{ResultSource, function_key, is_changing};
use crate::ast_path::{called_variable, closure_function, part_text};

/// Functions that remove elements and return them.
const REMOVALS: &[&str] = &["drain", "pop", "remove", "retain", "shift"];

/// Other functions that change an array or map in place.
const MUTATORS: &[&str] = &[
    "append",
    "clear",
    "dedup",
    "fill_with",
    "insert",
    "mixin",
    "push",
    "reverse",
    "sort",
    "sort_by",
    "sort_desc",
    "splice",
];

/// Functions that return a new array or map with the same elements.
const SELECTIONS: &[&str] =
    &["extract", "filter", "order", "order_by", "order_desc", "reversed", "values"];

/// Functions of the language that are not those of a map in the script with the same name.
const COMMON_FUNCTIONS: &[&str] = &["contains", "find", "get", "keys", "len", "map"];

/// Functions of the library `js` that return an element of their first argument, a collection of elements, or one of such collections.
const JS_SELECTIONS: [&[&str]; 3] = [
    &["find", "first", "head", "last", "max_by", "min_by"],
    &[
        "compact",
        "difference",
        "drop",
        "filter",
        "initial",
        "intersection",
        "key_by",
        "order_by",
        "reject",
        "rest",
        "sort_by",
        "tail",
        "take",
        "union",
        "uniq",
        "uniq_by",
        "values",
        "without",
    ],
    &["chunk", "group_by", "partition"],
];

/// Methods that call their function with two elements.
const COMPARING_METHODS: &[&str] = &["dedup", "order", "order_by", "sort", "sort_by"];

impl Function<'_> {
    /// `f(x)`, `js::filter(list, |x| …)`, `a + b`
    pub(super) fn call(&mut self, call: &FnCallExpr, is_used: bool) -> PointsTo {
        // `x == ()` is the same for a changed copy
        if let ("==" | "!=", [value, Expr::Unit(_)]) = (&*call.name, call.args.as_slice())
            && matches!(value, Expr::Variable(..))
        {
            return PointsTo::default();
        }
        let module = call.namespace.path.first().map(|root| root.name.as_str());
        let mut arguments: Vec<PointsTo> = Vec::new();
        let (function, first) = (function_key(&call.name, call.args.len()), self.reads.len());
        for argument in &call.args {
            let elements: Vec<PointsTo> = arguments
                .first()
                .filter(|_| module == Some("js"))
                .map(|list| list.member(ANY_KEY))
                .into_iter()
                .collect();
            let value = self.argument(argument, &elements, Block::Loop);
            arguments.push(value);
        }
        // a closure in a variable
        if let Some(variable) = called_variable(call) {
            let closure = self.script.named_closures.function(variable).cloned();
            let function = closure.unwrap_or_else(|| function_key(variable, call.args.len() - 1));
            return self.invoke(&function, &arguments[1..], is_used);
        }
        match module {
            Some("js") => {
                let is_selection = |names: &&[&str]| names.contains(&call.name.as_str());
                let Some(depth) = JS_SELECTIONS.iter().position(is_selection) else {
                    return PointsTo::default();
                };
                let element =
                    arguments.first().map(|list| list.member(ANY_KEY)).unwrap_or_default();
                (0..depth).fold(element, |value, _| value.within(ANY_KEY))
            }
            Some(_) => PointsTo::default(),
            None if call.name == "+" => {
                let mut joined = PointsTo::default();
                arguments.iter().for_each(|one| joined.add(one.elements()));
                joined
            }
            None => {
                for read in &mut self.reads[first..] {
                    read.function = Some(function.clone());
                }
                self.invoke(&function, &arguments, is_used)
            }
        }
    }

    /// Analyses an argument; a closure is called with `elements`.
    fn argument(&mut self, argument: &Expr, elements: &[PointsTo], kind: Block) -> PointsTo {
        match closure_function(argument) {
            Some(closure) => {
                let result = self.closure(closure, elements, kind);
                if kind == Block::Closure { PointsTo::default() } else { result }
            }
            // `list.for_each(change)`
            None => match argument {
                Expr::Variable(name, ..) if self.variable(&name.1).0.is_empty() => {
                    self.invoke(&function_key(&name.1, 1), &elements[..elements.len().min(1)], true)
                }
                _ => self.value(argument),
            },
        }
    }

    /// Calls a function of the script: adds the changes that it makes to copies of the arguments.
    fn invoke(&mut self, function: &str, arguments: &[PointsTo], is_used: bool) -> PointsTo {
        let script = self.script;
        let Some(summary) = script.summaries.get(function) else { return PointsTo::default() };
        let moment = self.now();
        self.calls.push(moment.clone());
        for change in &summary.changes {
            let argument = arguments.get(change.parameter).cloned().unwrap_or_default();
            let object = change.keys.iter().fold(argument, |value, key| value.member(key));
            self.changes.extend(object.places().map(|place| Change {
                place: place.clone(),
                member: change.member.clone(),
                moment: moment.clone(),
                position: change.position,
                is_this: false,
                is_used,
                parameter: Some((function.to_owned(), change.name.clone())),
            }));
        }
        let mut result = PointsTo::default();
        for part in &summary.results {
            let source = match &part.source {
                ResultSource::Argument(index, keys) => {
                    let argument = arguments.get(*index).cloned().unwrap_or_default();
                    keys.iter().fold(argument, |value, key| value.member(key))
                }
                ResultSource::Variable(place) if summary.function == self.name => {
                    PointsTo(vec![(Vec::new(), place.clone())])
                }
                ResultSource::Variable(_) => continue,
            };
            result.add(part.keys.iter().rev().fold(source, |value, key| value.within(key)));
        }
        result
    }

    /// Returns the values of a path: `a.b[0].c()`.
    pub(super) fn parts(&mut self, root: &Expr, parts: &[&Expr], is_used: bool) -> PointsTo {
        let mut value = self.places(root, true);
        let mut closure = match root {
            Expr::Variable(variable, ..) => Some(variable.1.to_string()),
            _ => None,
        };
        for (index, part) in parts.iter().enumerate() {
            value = match part {
                Expr::MethodCall(call, _) => {
                    let is_used = is_used || index + 1 < parts.len();
                    self.method(call, &value, closure.as_deref(), root, is_used)
                }
                Expr::Property(property, _) if property.2 == "len" => {
                    self.read(&value, true);
                    PointsTo::default()
                }
                part => {
                    let key = self.key(part);
                    value.member(&key)
                }
            };
            closure = None;
        }
        value
    }

    /// Returns a key in a path, whose variables are read.
    pub(super) fn key(&mut self, part: &Expr) -> String {
        match part {
            Expr::Property(property, _) => property.2.to_string(),
            Expr::StringConstant(key, _) => key.to_string(),
            Expr::IntegerConstant(index, _) if *index >= 0 => index.to_string(),
            part => {
                self.value(part);
                part_text(part).unwrap_or_else(|| ANY_KEY.to_owned())
            }
        }
    }

    /// Calls a method of `receiver`; `variable` is its name if it is a whole variable.
    fn method(
        &mut self,
        call: &FnCallExpr,
        receiver: &PointsTo,
        variable: Option<&str>,
        root: &Expr,
        is_used: bool,
    ) -> PointsTo {
        let name = call.name.as_str();
        let element = receiver.member(ANY_KEY);
        let is_stored = ["insert", "push"].contains(&name);
        let kind = if is_stored { Block::Closure } else { Block::Loop };
        let is_mutation = REMOVALS.contains(&name) && (name != "remove" || call.args.len() == 1)
            || MUTATORS.contains(&name) && is_changing(call);
        if !is_mutation || is_used {
            self.read(receiver, ["is_empty", "keys", "len"].contains(&name));
        }
        // a first value is no element
        let is_reduction = name.starts_with("reduce") && call.args.len() > 1;
        let first = if is_reduction { PointsTo::default() } else { element.clone() };
        // other functions get the index
        let takes_two = name.starts_with("reduce") || COMPARING_METHODS.contains(&name);
        let elements = [first, if takes_two { element.clone() } else { PointsTo::default() }];
        let elements = if is_stored { &[] } else { elements.as_slice() };
        let arguments: Vec<PointsTo> =
            call.args.iter().map(|one| self.argument(one, elements, kind)).collect();
        let script = self.script;
        // functions of the script
        if let ("call", Some(variable)) = (name, variable) {
            let function = script.named_closures.function(variable).cloned();
            return function
                .map_or_else(PointsTo::default, |one| self.invoke(&one, &arguments, is_used));
        }
        let closure = script.named_closures.function(name).cloned();
        let closure = closure.filter(|_| !COMMON_FUNCTIONS.contains(&name));
        let function = closure.unwrap_or_else(|| function_key(name, call.args.len()));
        if let Some(summary) = script.summaries.get(&function) {
            if summary.changes_this {
                // the result of a function is a copy
                let copy = match root {
                    Expr::FnCall(call, _) => {
                        let name = format!("{}(…)", called_variable(call).unwrap_or(&call.name));
                        Some(PointsTo(vec![(
                            Vec::new(),
                            AccessPath::of(self.declare(&name, receiver)),
                        )]))
                    }
                    _ => None,
                };
                self.changed(copy.as_ref().unwrap_or(receiver), root.start_position(), is_used);
            }
            return self.invoke(&function, &arguments, is_used);
        }
        if is_mutation {
            self.changed(receiver, root.start_position(), is_used);
            let added = match (name, arguments.last()) {
                ("append" | "mixin" | "splice", Some(values)) => values.member(ANY_KEY),
                ("insert" | "push", Some(value)) => value.clone(),
                _ => PointsTo::default(),
            };
            for place in receiver.places() {
                self.copy(&place.with(&[ANY_KEY.to_owned()]), &added);
            }
            let removed = match receiver.places().next() {
                Some(place) if REMOVALS.contains(&name) => self.without(&element, place.variable),
                _ => return PointsTo::default(),
            };
            return if ["drain", "retain"].contains(&name) {
                removed.within(ANY_KEY)
            } else {
                removed
            };
        }
        match name {
            "find" => element,
            "get" => match call.args.first() {
                Some(Expr::StringConstant(key, _)) if !key.contains('/') => receiver.member(key),
                _ => element,
            },
            "map" => arguments.into_iter().next().unwrap_or_default().within(ANY_KEY),
            "reduce" => arguments.into_iter().next().unwrap_or_default(),
            _ if SELECTIONS.contains(&name) => receiver.elements(),
            _ => PointsTo::default(),
        }
    }
}
