//! The functions and classes of a file as they are written, before any pass edits the text.
//!
//! A script can observe the `name`, the `length` and the source text of a function, none of which survives translation.
//! They are recorded as the function's *origin*. The walk visits inner nodes first, so an assignment or a class can
//! amend the origins of the functions in it.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_js::loader::translation::FunctionOrigin;
use agencysh_js::objects::private_members;

use crate::operator::BinaryOp;
use crate::source::SourceEdit;
use crate::syntax::{
    Body, Class, Expr, ExprKind, Function, Key, MemberKind, Pattern, Program, Property, Span, Stmt, StmtKind,
};
use crate::walk::{self, Visitor};

#[derive(Default)]
pub(crate) struct Origins {
    text: Arc<str>,
    /// The keys are the offsets at which the functions begin in the edited text.
    by_offset: BTreeMap<usize, FunctionOrigin>,
}

impl Origins {
    /// Collects the functions of `program`, which has just been parsed from `text`.
    pub(crate) fn of(program: &Program, text: &str) -> Self {
        let mut origins = Self {
            text: text.into(),
            by_offset: BTreeMap::new(),
        };
        walk::all(&program.body, &mut origins);
        if is_strict(&program.body) {
            origins.set_strict(Span {
                start: 0,
                end: text.len(),
            });
        }
        origins
    }

    /// Returns the origins for the text that results from applying the sorted `edits` to `text`.
    pub(crate) fn edited(&self, text: &str, edits: &[SourceEdit]) -> Self {
        let mut edits = edits.iter().peekable();
        let mut added = 0;
        let mut removed = 0;

        let mut by_offset = BTreeMap::new();
        for (offset, origin) in &self.by_offset {
            while let Some((span, replacement)) = edits.next_if(|(span, _)| span.end <= *offset) {
                // An edit keeps the line breaks.
                let replaced = text.get(span.start..span.end).unwrap_or_default();
                added += replacement.len() + replaced.matches('\n').count();
                removed += replaced.len();
            }
            // A function that starts inside of replaced text no longer exists.
            if edits.peek().is_none_or(|(span, _)| !span.contains(*offset)) {
                by_offset.insert(offset + added - removed, origin.clone());
            }
        }
        Self {
            text: Arc::clone(&self.text),
            by_offset,
        }
    }

    /// The origin of the function or class at `span`; `None` if an edit has added it.
    pub(crate) fn get(&self, span: Span) -> Option<&FunctionOrigin> {
        self.by_offset.get(&span.start)
    }

    /// Records a function or class. An anonymous one has an empty name, as in JavaScript, until `infer_name` sets it.
    fn add(&mut self, span: Span, name: Option<&str>, length: usize, is_constructor: bool) {
        let origin = FunctionOrigin {
            name: name.unwrap_or_default().to_owned(),
            length,
            file_text: Arc::clone(&self.text),
            range: span.start..span.end,
            is_constructor,
            has_global_this: true,
            ignores_this: false,
            declaration: None,
        };
        // The parser wraps the value of a class field in a function with the same span. The value is visited first.
        self.by_offset.entry(span.start).or_insert(origin);
    }

    /// Marks the functions in `span` as strict: called without an object, they do not get the global one as `this`.
    fn set_strict(&mut self, span: Span) {
        for (_, origin) in self.by_offset.range_mut(span.start..span.end) {
            origin.has_global_this = false;
        }
    }

    /// The origin of an expression that is a function or class.
    fn of_value(&mut self, value: &Expr) -> Option<&mut FunctionOrigin> {
        match &value.kind {
            ExprKind::Function(function) => self.by_offset.get_mut(&function.span.start),
            ExprKind::Class(class) => self.by_offset.get_mut(&class.span.start),
            _ => None,
        }
    }

    /// Gives an anonymous function the name of what it initializes.
    fn infer_name(&mut self, value: &Expr, name: &str) {
        if let Some(origin) = self.of_value(value).filter(|origin| origin.name.is_empty()) {
            name.clone_into(&mut origin.name);
        }
    }

    /// Amends the origin of a member's value. It is named after the key; a method or accessor is no constructor, and
    /// its source text does not include `static`.
    fn amend_member(&mut self, key: &Key, kind: MemberKind, value: &Expr) {
        if let Key::Name(name) = key {
            self.infer_name(value, private_members::name_of(name).unwrap_or(name));
        }
        if kind != MemberKind::Field
            && let Some(origin) = self.of_value(value)
        {
            origin.is_constructor = false;
            if let Some(method) = origin.text().strip_prefix("static ") {
                origin.range.start = origin.range.end - method.trim_start().len();
            }
        }
    }
}

impl Visitor for Origins {
    fn function(&mut self, function: &Function) {
        let name = function.name.as_ref().map(|name| name.text.as_str());
        let generator = function.generator_body();
        let is_constructor = !function.arrow && generator.is_none();
        self.add(function.span, name, required_parameters(function), is_constructor);
        if matches!(&generator.unwrap_or(function).body, Body::Block(body, _) if is_strict(body)) {
            self.set_strict(function.span);
        }
    }

    fn class(&mut self, class: &Class) {
        let name = class.name.as_ref().map(|name| name.text.as_str());
        let mut length = 0;
        for member in &class.members {
            let Some(value) = &member.value else { continue };
            if matches!(&member.key, Key::Name(key) if key == "constructor") {
                length = value.function().map_or(0, required_parameters);
                // Only a stack shows the name of a constructor.
                self.infer_name(value, &format!("new {}", name.unwrap_or("<anonymous>")));
            }
            self.amend_member(&member.key, member.kind, value);
        }

        let is_constructor = true;
        self.add(class.span, name, length, is_constructor);
        // The code of a class is always strict.
        self.set_strict(class.span);
    }

    fn assignment(&mut self, target: &Pattern, value: &Expr) {
        if let Pattern::Name(name) = target {
            self.infer_name(value, &name.text);
        }
    }

    fn expr(&mut self, expr: &Expr) {
        if let ExprKind::Compound {
            operator,
            target,
            value,
        } = &expr.kind
            && matches!(operator, BinaryOp::And | BinaryOp::Or | BinaryOp::Coalesce)
            && let Some(name) = target.name()
        {
            self.infer_name(value, name);
        }

        let ExprKind::Object(properties) = &expr.kind else {
            return;
        };
        for property in properties {
            if let Property::Value { key, kind, value, .. } = property {
                self.amend_member(key, *kind, value);
            }
        }
    }
}

/// The `length` of a function.
pub(crate) fn required_parameters(function: &Function) -> usize {
    let params = function.params.iter();
    params
        .take_while(|param| !matches!(param, Pattern::Default(..)))
        .count()
}

/// Returns whether "use strict" is among the strings with which a body begins.
fn is_strict(body: &[Stmt]) -> bool {
    let mut directives = body.iter().map_while(|stmt| match &stmt.kind {
        StmtKind::Expr(expr) if let ExprKind::Str(text) = &expr.kind => Some(text),
        _ => None,
    });
    directives.any(|text| text == "use strict")
}
