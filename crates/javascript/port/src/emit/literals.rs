//! Array and object literals.
//!
//! Rhai's arrays and maps are copied where JavaScript's are shared, and a Rhai map sorts its keys. So a literal is
//! wrapped in a call that converts it, unless the caller asks for a *plain* one. A literal that Rhai's syntax cannot
//! express is assembled at run time:
//!
//! ```text
//! [1, 2]              js::list([1, 2])
//! { b: 1, a: 2 }      js::object(#{ b: 1, a: 2 })
//! [1, ...rest]        js::chain([1], rest)
//! { [key]: 1 }        js::from_entries([[key, 1]])
//! { ...base, a: 1 }   js::assign(#{}, base, #{ a: 1 })
//! ```
//!
//! In a map, an accessor is a function under the key `"get NAME"` or `"set NAME"`.

use foldhash::HashSet;

use super::Emitter;
use super::calls::MAX_ARGUMENTS;
use crate::rhai::{self, Items, js};
use crate::scopes::Parent;
use crate::syntax::{Expr, ExprKind, Key, MemberKind, Property, Span};

/// A larger object is written as a list of entries, because Rhai parses a map in quadratic time.
const MAX_MAP_MEMBERS: usize = 1000;

/// A field, method or accessor in an object literal.
struct LiteralMember<'a> {
    key: &'a Key,
    kind: MemberKind,
    value: &'a Expr,
}

impl<'a> Emitter<'a> {
    /// Translates an array or object literal. With `is_plain`, it becomes a Rhai array or map if possible.
    pub(super) fn literal(&mut self, expr: &'a Expr, is_plain: bool) -> rhai::Expr {
        let (class, literal) = match &expr.kind {
            ExprKind::Array(items) if items.iter().flatten().any(Expr::is_spread) => {
                return self.spread_list(&items.iter().map(Option::as_ref).collect::<Vec<_>>());
            }
            // Only a list of `js` can keep a hole.
            ExprKind::Array(items) if items.iter().any(Option::is_none) => {
                return wrap_in_conversion("list", rhai::Expr::Array(self.elements(expr.span, items)));
            }
            ExprKind::Array(items) => ("list", rhai::Expr::Array(self.elements(expr.span, items))),
            ExprKind::Object(properties) if names_prototype(properties) => {
                return self.object_with_prototype(expr.span, properties);
            }
            ExprKind::Object(properties) if properties.iter().any(is_spread) => {
                return self.assign_properties(rhai::Expr::Map(Items::default()), properties);
            }
            ExprKind::Object(properties) if !fits_rhai_map(properties) => {
                return self.object_from_entries(expr.span, properties);
            }
            ExprKind::Object(properties) => ("object", rhai::Expr::Map(self.map_members(expr.span, properties))),
            _ => return self.operand(expr),
        };

        if is_plain {
            literal
        } else if expr.is_inert() {
            // Only `[]` and `{}` are inert, and they need no argument.
            js(class, [])
        } else {
            wrap_in_conversion(class, literal)
        }
    }

    /// Translates `{ __proto__: parent, … }`: creates an object with that prototype, then assigns the other members.
    fn object_with_prototype(&mut self, span: Span, properties: &'a [Property]) -> rhai::Expr {
        if has_accessor(properties) {
            return self.unsupported(span, "an accessor beside __proto__", "use Object.setPrototypeOf");
        }

        match properties {
            // One member is `__proto__`. If it is none of the others, it is the first.
            [Property::Value { value, .. }, others @ ..] if !names_prototype(others) => {
                let object = js("create", [self.value(value)]);
                self.assign_properties(object, others)
            }
            _ => self.unsupported(span, "__proto__ after other members", "make it the first member"),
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

    /// Translates the elements of an array without spreads.
    fn elements(&mut self, span: Span, items: &'a [Option<Expr>]) -> Items {
        // A hole has no span. Placing it at the opening bracket keeps it from starting a line.
        let hole = Span::at(span.start);
        let parts = items
            .iter()
            .map(|item| (item.as_ref().map_or(hole, |item| item.span), item.as_ref()));
        self.items(span, parts, |this, item| {
            let no_key = None;
            (no_key, this.element_or_hole(item))
        })
    }

    fn element_or_hole(&mut self, item: Option<&'a Expr>) -> rhai::Expr {
        item.map_or_else(|| js("hole", []), |item| self.operand(item))
    }

    /// Translates members to the entries of a Rhai map. `fits_rhai_map` must hold, so that no key is computed.
    fn map_members(&mut self, span: Span, properties: &'a [Property]) -> Items {
        let members = explicit_members(properties);
        self.items(span, members, |this, LiteralMember { key, kind, value }| {
            let name = if let Key::Name(name) = key { name.as_str() } else { "" };
            (Some(member_key(name, kind)), this.operand(value))
        })
    }

    /// Builds an object from `[key, value]` pairs, for members that do not fit in a Rhai map.
    fn object_from_entries(&mut self, span: Span, properties: &'a [Property]) -> rhai::Expr {
        let members = explicit_members(properties);
        let entries = self.items(span, members, |this, LiteralMember { key, kind, value }| {
            let key = if matches!(kind, MemberKind::Getter | MemberKind::Setter) {
                let advice = "assign those members afterwards";
                this.unsupported(value.span, "an accessor beside computed names", advice)
            } else {
                match key {
                    Key::Name(name) => rhai::Expr::string(name),
                    Key::Computed(key) => this.operand(key),
                }
            };
            let pair = rhai::Expr::Array([key, this.operand(value)].into());
            let no_key = None;
            (no_key, pair)
        });
        js("from_entries", [rhai::Expr::Array(entries)])
    }

    /// Copies `properties` into `target` with `Object.assign`. Each spread object is one argument, and so is each run
    /// of ordinary members between them.
    fn assign_properties(&mut self, target: rhai::Expr, properties: &'a [Property]) -> rhai::Expr {
        let mut parts = vec![target];
        for group in properties.chunk_by(|left, right| !is_spread(left) && !is_spread(right)) {
            if let [Property::Spread(value)] = group {
                parts.push(self.spread_members(value, properties));
                continue;
            }

            // A group is never empty, so it has a span.
            let spans = explicit_members(group).map(|(span, _)| span);
            let span = spans
                .reduce(|all, next| Span { end: next.end, ..all })
                .unwrap_or_default();
            if fits_rhai_map(group) {
                parts.push(ordered_map(self.map_members(span, group)));
            } else {
                parts.push(self.object_from_entries(span, group));
            }
        }

        self.call_builtin("Object.assign", parts.into_iter().collect())
    }

    /// Translates an object that is spread. It is copied at once if one of the later `properties` may change it.
    fn spread_members(&mut self, value: &'a Expr, properties: &[Property]) -> rhai::Expr {
        let may_change_later = properties
            .iter()
            .rev()
            .take_while(|later| !matches!(later, Property::Spread(spread) if spread.span == value.span))
            .any(|later| self.property_has_effects(later));

        let object = self.operand(value);
        if may_change_later {
            js("assign", [rhai::Expr::Map(Items::default()), object])
        } else {
            object
        }
    }

    /// Builds a list that includes the elements of other lists: `[a, ...b]`.
    ///
    /// Each spread list is one argument of `js::chain`, and so is each run of ordinary elements between them.
    /// `None` is a hole.
    pub(super) fn spread_list(&mut self, items: &[Option<&'a Expr>]) -> rhai::Expr {
        let spread = |item: &Option<&'a Expr>| item.filter(|item| item.is_spread());
        let groups = items.chunk_by(|left, right| spread(left).is_none() && spread(right).is_none());
        let mut parts: Vec<rhai::Expr> = Vec::new();
        let mut later = items;
        for group in groups {
            later = &later[group.len()..];
            let spread = spread(&group[0]);
            if let Some(list) = spread {
                parts.push(self.operand(list));
            } else {
                let elements = group.iter().map(|item| self.element_or_hole(*item));
                parts.push(rhai::Expr::Array(elements.collect()));
            }

            // The parts so far are joined by an inner call if no further argument fits, or if the list that has just
            // been spread must be copied before a later element can change it.
            let may_change_later = later.iter().flatten().any(|later| self.has_effects(later));
            if parts.len() == MAX_ARGUMENTS || (spread.is_some() && may_change_later) {
                // The result is spread in turn, which would fill the holes.
                let keeps_holes = parts.len() < MAX_ARGUMENTS && items.iter().any(Option::is_none);
                let joined = parts.split_off(if keeps_holes { parts.len() - 1 } else { 0 });
                parts.push(js("chain", joined.into_iter().collect::<Items>()));
            }
        }

        js("chain", parts.into_iter().collect::<Items>())
    }
}

fn is_spread(property: &Property) -> bool {
    matches!(property, Property::Spread(_))
}

fn has_accessor(properties: &[Property]) -> bool {
    explicit_members(properties).any(|(_, member)| matches!(member.kind, MemberKind::Getter | MemberKind::Setter))
}

/// The members of an object literal that are not spread, each with its span.
fn explicit_members(properties: &[Property]) -> impl Iterator<Item = (Span, LiteralMember<'_>)> {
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
fn fits_rhai_map(properties: &[Property]) -> bool {
    // Accessors can only be written in a map, however large it is.
    if properties.len() > MAX_MAP_MEMBERS && !has_accessor(properties) {
        return false;
    }

    let mut seen = HashSet::default();
    for (_, LiteralMember { key, kind, value }) in explicit_members(properties) {
        let Key::Name(name) = key else { return false };

        // A function under a name such as "get users" would become an accessor. A literal cannot be a function.
        if has_kind_prefix(name) && !value.is_literal() {
            return false;
        }
        let is_new = seen.insert(member_key(name, kind));
        if !is_new {
            return false;
        }
    }
    true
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
        wrap_in_conversion("object", rhai::Expr::Map(members))
    }
}

/// Builds `js::object(literal)` or `js::list(literal)`.
fn wrap_in_conversion(class: &'static str, mut literal: rhai::Expr) -> rhai::Expr {
    remove_inner_conversions(&mut literal);
    js(class, [literal])
}

/// Replaces each `js::object(#{ … })` that is nested in a literal with the bare map. The outermost call converts the
/// literals inside as well, and keeps the order of their keys.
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

/// Returns whether the members are written in the order in which a Rhai map would keep them.
fn are_sorted(properties: &[Property]) -> bool {
    let keys = explicit_members(properties).map(|(_, LiteralMember { key, kind, .. })| match key {
        Key::Name(name) => member_key(name, kind),
        // Any value will do, since an object with a computed key never becomes a map.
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
    explicit_members(properties).any(|(_, member)| matches!(member.key, Key::Name(name) if name == "__proto__"))
}
