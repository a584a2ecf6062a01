//! Array and object literals.

use foldhash::HashSet;

use super::Emitter;
use super::calls::MAX_ARGUMENTS;
use crate::rhai::{self, Items, js};
use crate::scopes::Parent;
use crate::syntax::{Expr, ExprKind, Key, MemberKind, Property, Span};

/// A larger object is written as a list of entries, because Rhai parses a map in quadratic time.
const MAX_MAP_MEMBERS: usize = 1000;

impl<'a> Emitter<'a> {
    /// Translates an array or object literal. With `is_plain`, it becomes a Rhai array or map if possible.
    pub(super) fn literal(&mut self, expr: &'a Expr, is_plain: bool) -> rhai::Expr {
        let (class, literal) = match &expr.kind {
            ExprKind::Array(items) if items.iter().flatten().any(Expr::is_spread) => {
                return self.spread_list(&items.iter().flatten().collect::<Vec<_>>());
            }
            ExprKind::Array(items) => ("list", rhai::Expr::Array(self.elements(expr.span, items))),
            ExprKind::Object(properties) if names_prototype(properties) => {
                if has_accessor(properties) {
                    return self.unsupported(expr.span, "an accessor beside __proto__", "use Object.setPrototypeOf");
                }
                return match properties.as_slice() {
                    [Property::Value { value, .. }, others @ ..] if !names_prototype(others) => {
                        let object = js("create", [self.value(value)]);
                        self.merged(object, others)
                    }
                    _ => self.unsupported(expr.span, "__proto__ after other members", "make it the first member"),
                };
            }
            ExprKind::Object(properties) if properties.iter().any(is_spread) => {
                return self.merged(rhai::Expr::Map(Items::default()), properties);
            }
            ExprKind::Object(properties) if !is_map(properties) => {
                return self.entries(expr.span, properties);
            }
            ExprKind::Object(properties) => ("object", rhai::Expr::Map(self.members(expr.span, properties))),
            _ => return self.operand(expr),
        };

        match literal {
            _ if is_plain => literal,
            _ if expr.is_inert() => js(class, []),
            _ => converted(class, literal),
        }
    }

    /// Returns whether the script could notice that Rhai sorts the keys of this object literal.
    pub(super) fn needs_order(&self, literal: &Expr) -> bool {
        matches!(&literal.kind, ExprKind::Object(properties) if !are_sorted(properties))
            && !self.is_only_compared(literal)
    }

    /// Returns whether a literal is all or part of an operand in an assertion that ignores the order of keys.
    fn is_only_compared(&self, literal: &Expr) -> bool {
        let Parent::Expr(user) = self.scopes.parent(literal) else {
            return false;
        };
        match &user.kind {
            ExprKind::Array(_) | ExprKind::Object(_) => self.is_only_compared(user),
            ExprKind::Call { callee, args, .. } => {
                let name = self.scopes.builtin(callee);
                matches!(
                    name.as_deref(),
                    Some("assertions.assertEqual" | "assertions.assertNotEqual")
                ) && args.iter().take(2).any(|arg| std::ptr::eq(arg, literal))
            }
            _ => false,
        }
    }

    fn elements(&mut self, span: Span, items: &'a [Option<Expr>]) -> Items {
        let hole = Span::at(span.start);
        let parts = items
            .iter()
            .map(|item| (item.as_ref().map_or(hole, |item| item.span), item.as_ref()));
        self.items(span, parts, |this, item| {
            (None, item.map_or(rhai::Expr::Unit, |item| this.operand(item)))
        })
    }

    fn members(&mut self, span: Span, properties: &'a [Property]) -> Items {
        self.items(span, values(properties), |this, LiteralMember { key, kind, value }| {
            let name = if let Key::Name(name) = key { name.as_str() } else { "" };
            (Some(member_key(name, kind)), this.operand(value))
        })
    }

    /// `{ [key]: value }`, and objects that have a key twice.
    fn entries(&mut self, span: Span, properties: &'a [Property]) -> rhai::Expr {
        let entries = self.items(span, values(properties), |this, LiteralMember { key, kind, value }| {
            let key = match key {
                _ if matches!(kind, MemberKind::Getter | MemberKind::Setter) => this.unsupported(
                    value.span,
                    "an accessor beside computed names",
                    "assign those members afterwards",
                ),
                Key::Name(name) => rhai::Expr::string(name),
                Key::Computed(key) => this.operand(key),
            };
            (None, rhai::Expr::Array([key, this.operand(value)].into()))
        });
        js("from_entries", [rhai::Expr::Array(entries)])
    }

    /// `{ ...a, b: 1 }`
    fn merged(&mut self, target: rhai::Expr, properties: &'a [Property]) -> rhai::Expr {
        let mut parts = vec![target];
        for group in properties.chunk_by(|left, right| !is_spread(left) && !is_spread(right)) {
            let spans = values(group).map(|(span, _)| span);
            let span = spans.reduce(|all, next| Span { end: next.end, ..all });
            parts.push(match (group, span) {
                ([Property::Spread(value)], _) => self.spread_members(value, properties),
                (_, Some(span)) if is_map(group) => ordered_map(self.members(span, group)),
                (_, span) => self.entries(span.unwrap_or_default(), group),
            });
        }

        self.call_builtin("Object.assign", parts.into_iter().collect())
    }

    /// Translates an object that is spread. It is copied at once if one of the later `properties` may change it.
    fn spread_members(&mut self, value: &'a Expr, properties: &[Property]) -> rhai::Expr {
        let is_changed = properties
            .iter()
            .rev()
            .take_while(|later| !matches!(later, Property::Spread(spread) if spread.span == value.span))
            .any(|later| self.property_has_effects(later));

        let object = self.operand(value);
        if is_changed {
            js("assign", [rhai::Expr::Map(Items::default()), object])
        } else {
            object
        }
    }

    /// Builds a list that includes the elements of other lists: `[a, ...b]`.
    pub(super) fn spread_list(&mut self, items: &[&'a Expr]) -> rhai::Expr {
        let groups = items.chunk_by(|left, right| !left.is_spread() && !right.is_spread());
        let mut parts: Vec<rhai::Expr> = Vec::new();
        for group in groups {
            let values = group.iter().map(|item| self.operand(item));
            parts.push(if group[0].is_spread() {
                values.last().unwrap_or(rhai::Expr::Unit)
            } else {
                rhai::Expr::Array(values.collect())
            });

            // A later element may change a list that has been spread.
            let end = group[group.len() - 1].span.end;
            let is_changed = items
                .iter()
                .any(|later| later.span.start > end && self.has_effects(later));
            if parts.len() == MAX_ARGUMENTS || (group[0].is_spread() && is_changed) {
                parts = vec![js("chain", parts.into_iter().collect::<Items>())];
            }
        }

        js("chain", parts.into_iter().collect::<Items>())
    }
}

fn is_spread(property: &Property) -> bool {
    matches!(property, Property::Spread(_))
}

fn has_accessor(properties: &[Property]) -> bool {
    values(properties).any(|(_, member)| matches!(member.kind, MemberKind::Getter | MemberKind::Setter))
}

/// A field, method or accessor in an object literal.
struct LiteralMember<'a> {
    key: &'a Key,
    kind: MemberKind,
    value: &'a Expr,
}

/// The members of an object literal that are not spread, each with its span.
fn values(properties: &[Property]) -> impl Iterator<Item = (Span, LiteralMember<'_>)> {
    properties.iter().filter_map(|property| match property {
        Property::Value { key, kind, value, span } => Some((
            *span,
            LiteralMember {
                key,
                kind: *kind,
                value,
            },
        )),
        Property::Spread(_) => None,
    })
}

/// Returns whether these members fit in a Rhai map: their names are constant and distinct.
fn is_map(properties: &[Property]) -> bool {
    if properties.len() > MAX_MAP_MEMBERS && !has_accessor(properties) {
        return false;
    }

    let mut seen = HashSet::default();
    values(properties).all(|(_, LiteralMember { key, kind, value })| match key {
        Key::Name(name) => (value.is_literal() || !has_kind_prefix(name)) && seen.insert(member_key(name, kind)),
        Key::Computed(_) => false,
    })
}

/// Returns whether `js` would take the start of a name for the kind of the member, as in `"get users"`.
pub(super) fn has_kind_prefix(name: &str) -> bool {
    matches!(name.split_once(' '), Some(("get" | "set" | "static" | "field", _)))
}

/// Builds an argument for `js` that keeps the order of the members: a map if they are sorted, or else an object.
pub(super) fn ordered_map(members: Items) -> rhai::Expr {
    if members.items.iter().map(|item| &item.key).is_sorted() {
        rhai::Expr::Map(members)
    } else {
        converted("object", rhai::Expr::Map(members))
    }
}

/// Builds `js::object(literal)` or `js::list(literal)`.
fn converted(class: &'static str, mut literal: rhai::Expr) -> rhai::Expr {
    remove_inner_conversions(&mut literal);
    js(class, [literal])
}

/// The outermost call converts the literals inside as well, and keeps the order of their keys.
fn remove_inner_conversions(literal: &mut rhai::Expr) {
    match literal {
        rhai::Expr::Array(parts) | rhai::Expr::Map(parts) => {
            for part in &mut parts.items {
                remove_inner_conversions(&mut part.value);
            }
        }
        rhai::Expr::Call { function, args } if function == "js::object" => {
            if let [only] = args.items.as_mut_slice()
                && matches!(only.value, rhai::Expr::Map(_))
            {
                *literal = std::mem::replace(&mut only.value, rhai::Expr::Unit);
            }
        }
        _ => {}
    }
}

fn are_sorted(properties: &[Property]) -> bool {
    let keys = values(properties).map(|(_, LiteralMember { key, kind, .. })| match key {
        Key::Name(name) => member_key(name, kind),
        Key::Computed(_) => String::new(),
    });
    keys.is_sorted()
}

/// The key of a member in a map that `js` converts.
pub(super) fn member_key(name: &str, kind: MemberKind) -> String {
    match kind {
        MemberKind::Getter => format!("get {name}"),
        MemberKind::Setter => format!("set {name}"),
        MemberKind::Method | MemberKind::Field => name.to_owned(),
    }
}

fn names_prototype(properties: &[Property]) -> bool {
    values(properties).any(|(_, member)| matches!(member.key, Key::Name(name) if name == "__proto__"))
}
