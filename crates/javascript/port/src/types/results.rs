//! Types of call results, and of the names that arangosh and JavaScript define.

use super::{Kinds, Type, Types};
use crate::interface::{ModuleFunction, ModuleMember};
use crate::paths::Path;
use crate::scopes::PREDICATES;
use crate::syntax::{Expr, ExprKind};

impl Types<'_> {
    /// Returns the result type of a call. It is known for the functions of JavaScript, arangosh and this file, and for
    /// methods of handles and built-in values whose name the file does not define itself.
    pub(super) fn call(&self, callee: &Expr, args: &[Expr]) -> Type {
        if let Some(path) = self.scopes.path(callee) {
            return self.path_result(&path, args);
        }
        if let Some(function) = self
            .scopes
            .binding_of(callee)
            .and_then(|id| self.scopes.function_of(id))
        {
            return self.result(function);
        }

        match &callee.kind {
            ExprKind::Member { object, name, .. } if !self.scopes.methods.contains(name) => {
                let handle = self.handle_without_own(object, name);
                match handle.as_ref().and_then(|handle| handle.member(name)) {
                    // The handle may come from a replacement of `db`.
                    Some(ModuleMember::Function(_)) if self.scopes.looks_up_shell => Type::any(),
                    Some(ModuleMember::Function(function)) => documented_type(function),
                    _ => match self.expr(object) {
                        receiver if self.may_be_foreign(receiver) => Type::any(),
                        receiver => self.method_result(receiver, name, args),
                    },
                }
            }
            _ => Type::any(),
        }
    }

    /// Returns whether a method with the name of a built-in one is certain to be that one.
    pub(crate) fn has_built_in(&self, object: &Expr, method: &str) -> bool {
        let is_foreign = self.scopes.has_foreign_objects() && self.may_be_foreign(self.expr(object));
        !is_foreign && !self.scopes.methods.contains(method)
    }

    /// Returns whether a value may be an object of another file, which can have methods of any name.
    fn may_be_foreign(&self, value: Type) -> bool {
        self.scopes.has_foreign_objects() && value.may_be(Kinds::OBJECT)
    }

    /// Returns the result type of the built-in method `name`, called on a value of the type `object`.
    fn method_result(&self, object: Type, name: &str, args: &[Expr]) -> Type {
        match name {
            "toUpperCase" | "toLowerCase" | "trim" | "trimStart" | "trimEnd" | "substring" | "substr" | "replace"
            | "replaceAll" | "join" | "charAt" | "padStart" | "padEnd" | "repeat" | "toFixed" | "toISOString"
            | "toString" => Type::of(Kinds::STRING),
            "indexOf" | "lastIndexOf" | "search" | "findIndex" | "localeCompare" | "push" => Type::of(Kinds::INT),
            "charCodeAt" | "getTime" => Type::of(Kinds::NUMBER),
            _ if PREDICATES.contains(&name) => Type::of(Kinds::BOOL),
            "forEach" => Type::of(Kinds::UNDEFINED),
            "split" => Type::list(Type::of(Kinds::STRING)),
            "match" | "exec" => Type::of(Kinds::ARRAY | Kinds::NULL),
            "map" => Type::list(self.callback_result(args.first())).with_holes(object.may_have_holes),
            // Unlike `is`, this test also accepts a receiver that inference has not reached yet.
            "filter" if Kinds::ARRAY.contains(object.kinds) => object.with_holes(false),
            "slice" | "reverse" | "sort" | "splice" if Kinds::ARRAY.contains(object.kinds) => object,
            "filter" => Type::list(Type::any()),
            "reverse" | "sort" | "splice" => Type::of(Kinds::ARRAY),
            "slice" | "concat" if object.is(Kinds::ARRAY | Kinds::STRING) => object.with_any_elements(),
            "slice" => Type::of(Kinds::ARRAY | Kinds::STRING),
            "find" | "pop" | "shift" => object.element().or(Type::of(Kinds::UNDEFINED)),
            "reduce" | "reduceRight" => self.accumulator(object, args),
            _ => Type::any(),
        }
    }

    /// The type of the result of `list.reduce(callback, start)`, and of the first argument of the callback.
    pub(super) fn accumulator(&self, list: Type, args: &[Expr]) -> Type {
        let start = args.get(1).map_or(list.element(), |start| self.expr(start));
        self.callback_result(args.first()).or(start).with_any_elements()
    }

    /// The result type of a callback: a function expression, or the name of a function.
    fn callback_result(&self, callback: Option<&Expr>) -> Type {
        let Some(callback) = callback else { return Type::any() };
        if let Some(path) = self.scopes.path(callback) {
            return self.path_result(&path, &[]);
        }
        self.scopes
            .function_in(callback)
            .map_or(Type::any(), |function| self.result(function))
    }

    fn first_argument(&self, args: &[Expr]) -> Type {
        args.first().map_or(Type::any(), |arg| self.expr(arg))
    }

    /// Returns the result type of a module's function, or of a built-in function such as `Object.keys`.
    fn path_result(&self, path: &Path, args: &[Expr]) -> Type {
        if let Path::Member(module, name) = path
            && let Some(ModuleMember::Function(function)) = module.member(name)
            && !self.scopes.is_bound_late(module)
        {
            return documented_type(function);
        }

        // Any other path gets the empty name, which only the last arm matches.
        match path.builtin().unwrap_or_default() {
            "Object.keys" | "lodash.keys" => Type::list(Type::of(Kinds::STRING)),
            "lodash.sortBy" | "lodash.filter" | "lodash.reject" | "lodash.uniq" | "lodash.difference"
            | "lodash.without" => Type::list(self.first_argument(args).element()),
            "lodash.map" => Type::list(self.callback_result(args.get(1))),
            "Array" => Type::of(Kinds::ARRAY),
            "Array.from" | "Object.entries" | "Object.values" | "lodash.flatten" | "lodash.range" | "lodash.values" => {
                Type::list(Type::any())
            }
            "Error" | "ArangoError" | "lodash.countBy" | "lodash.groupBy" => Type::of(Kinds::OBJECT),
            "Date" | "String" | "encodeURIComponent" | "String.fromCharCode" => Type::of(Kinds::STRING),
            "JSON.stringify" if self.first_argument(args).may_be(Kinds::UNDEFINED | Kinds::FUNCTION) => {
                Type::of(Kinds::STRING | Kinds::UNDEFINED)
            }
            "JSON.stringify" => Type::of(Kinds::STRING),
            "Boolean" | "isNaN" | "Array.isArray" | "lodash.has" | "lodash.includes" | "lodash.some"
            | "lodash.every" => Type::of(Kinds::BOOL),
            path if path.starts_with("lodash.is") || path.starts_with("Number.is") => Type::of(Kinds::BOOL),
            path if path == "print" || path.starts_with("console.") || path.starts_with("assertions.") => {
                Type::of(Kinds::UNDEFINED)
            }
            "lodash.size" | "lodash.indexOf" | "Date.now" => Type::of(Kinds::INT),
            "Math.abs" | "Math.min" | "Math.max"
                if !args.is_empty() && args.iter().map(|arg| self.expr(arg)).collect::<Type>().is(Kinds::INT) =>
            {
                Type::of(Kinds::INT)
            }
            path if path.starts_with("Math.") => Type::of(Kinds::NUMBER),
            "Number" | "parseFloat" | "parseInt" | "Date.parse" => Type::of(Kinds::NUMBER),
            _ => Type::any(),
        }
    }
}

/// The result type that a Rhai function's signature promises.
fn documented_type(function: &ModuleFunction) -> Type {
    match function.result.as_str() {
        "()" => Type::of(Kinds::UNDEFINED),
        "boolean" => Type::of(Kinds::BOOL),
        "string" => Type::of(Kinds::STRING),
        _ => Type::any(),
    }
}

/// Returns the type of a built-in name that is read as a value.
pub(super) fn builtin_type(path: &str) -> Type {
    match path {
        "Infinity" | "NaN" => Type::of(Kinds::FLOAT),
        _ if path.starts_with("errors.") && path.ends_with(".code") => Type::of(Kinds::INT),
        _ => Type::any(),
    }
}
