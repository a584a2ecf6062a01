//! Types of the results of calls, and of names of arangosh and JavaScript.

use super::{ARRAY, BOOL, FLOAT, FUNCTION, INT, NULL, NUMBER, OBJECT, STRING, Type, Types, UNDEFINED};
use crate::interface::Member;
use crate::paths::Path;
use crate::syntax::{Expr, ExprKind};

impl Types<'_> {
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
                self.method(self.expr(object), name, args)
            }
            _ => Type::any(),
        }
    }

    fn method(&self, object: Type, name: &str, args: &[Expr]) -> Type {
        match name {
            "toUpperCase" | "toLowerCase" | "trim" | "trimStart" | "trimEnd" | "substring" | "substr" | "replace"
            | "replaceAll" | "join" | "charAt" | "padStart" | "padEnd" | "repeat" | "toFixed" | "toISOString"
            | "toString" => Type::of(STRING),
            "indexOf" | "lastIndexOf" | "search" | "findIndex" | "localeCompare" | "push" => Type::of(INT),
            "charCodeAt" | "getTime" => Type::of(NUMBER),
            "includes" | "startsWith" | "endsWith" | "some" | "every" | "hasOwnProperty" | "test" | "has" => {
                Type::of(BOOL)
            }
            "forEach" => Type::of(UNDEFINED),
            "split" => Type::list(Type::of(STRING)),
            "match" | "exec" => Type::of(ARRAY | NULL),
            "map" => Type::list(self.callback_result(args.first())),
            "filter" | "slice" | "reverse" | "sort" | "splice" if object.bits & !ARRAY == 0 => object,
            "filter" | "reverse" | "sort" | "splice" => Type::of(ARRAY),
            "slice" | "concat" if object.is(ARRAY | STRING) => object.with_any_elements(),
            "slice" => Type::of(ARRAY | STRING),
            "find" | "pop" | "shift" => object.element().or(Type::of(UNDEFINED)),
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

    fn path_result(&self, path: &Path, args: &[Expr]) -> Type {
        let first = || args.first().map_or(Type::any(), |arg| self.expr(arg));
        if let Path::Member(module, name) = path
            && let Some(Member::Function(function)) = module.member(name)
        {
            return match function.result.as_str() {
                "()" => Type::of(UNDEFINED),
                "boolean" => Type::of(BOOL),
                "string" => Type::of(STRING),
                _ => Type::any(),
            };
        }

        match path.builtin().unwrap_or_default() {
            "Object.keys" | "lodash.keys" => Type::list(Type::of(STRING)),
            "lodash.sortBy" | "lodash.filter" | "lodash.reject" | "lodash.uniq" | "lodash.difference"
            | "lodash.without" => Type::list(first().element()),
            "lodash.map" => Type::list(self.callback_result(args.get(1))),
            "Array" | "Array.from" | "Object.entries" | "Object.values" | "lodash.flatten" | "lodash.range"
            | "lodash.values" => Type::of(ARRAY),
            "Error" | "ArangoError" | "lodash.countBy" | "lodash.groupBy" => Type::of(OBJECT),
            "String" | "encodeURIComponent" | "String.fromCharCode" => Type::of(STRING),
            "JSON.stringify" if first().may_be(UNDEFINED | FUNCTION) => Type::of(STRING | UNDEFINED),
            "JSON.stringify" => Type::of(STRING),
            "Boolean" | "isNaN" | "Array.isArray" | "lodash.has" | "lodash.includes" | "lodash.some"
            | "lodash.every" => Type::of(BOOL),
            path if path.starts_with("lodash.is") || path.starts_with("Number.is") => Type::of(BOOL),
            path if path == "print" || path.starts_with("console.") || path.starts_with("assertions.") => {
                Type::of(UNDEFINED)
            }
            "lodash.size" | "lodash.indexOf" | "Date.now" => Type::of(INT),
            "Math.abs" | "Math.min" | "Math.max"
                if !args.is_empty() && args.iter().map(|arg| self.expr(arg)).collect::<Type>().is(INT) =>
            {
                Type::of(INT)
            }
            path if path.starts_with("Math.") => Type::of(NUMBER),
            "Number" | "parseFloat" | "parseInt" | "Date.parse" => Type::of(NUMBER),
            _ => Type::any(),
        }
    }
}

pub(super) fn builtin_type(path: &str) -> Type {
    match path {
        "Infinity" | "NaN" => Type::of(FLOAT),
        _ if path.starts_with("errors.") && path.ends_with(".code") => Type::of(INT),
        _ => Type::any(),
    }
}
