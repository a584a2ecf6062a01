//! The members of map literals as they are written, and the places of `?[`.
//!
//! This needs tokens. Rhai's parser moves each member with a constant value into a sorted map, so the syntax tree has
//! neither its position nor its place among the other members.

use std::collections::{HashMap, HashSet};

use rhai::{Dynamic, Expr, Ident, Position, Token};

/// Rhai stops counting lines and columns here, so later tokens have no position of their own.
pub(super) const MAX_POSITION: usize = u16::MAX as usize;

/// The keys of the map literals in a text.
#[derive(Default)]
pub(crate) struct MapLiterals {
    /// By the position of the literal.
    keys: HashMap<Position, Vec<Key>>,
    /// The braces that are open, innermost last. A map literal has its position and the keys that have been read.
    open: Vec<Option<(Position, Vec<Key>)>>,
    /// The latest token that would be a key if a colon followed.
    candidate: Option<Ident>,
    /// The positions of the tokens `?[`, which the syntax tree does not always show either.
    pub(super) optional_indexes: HashSet<Position>,
}

struct Key {
    name: Ident,
    /// The positions of the outermost map literals in its value.
    maps: Vec<Position>,
}

impl MapLiterals {
    /// Reads the next token of the text.
    pub(crate) fn note(&mut self, token: &Token, pos: Position) {
        match (token, self.open.last_mut()) {
            (Token::QuestionBracket, _) => drop(self.optional_indexes.insert(pos)),
            (Token::LeftBrace, _) => self.open.push(None),
            (Token::MapStart, outer) => {
                if let Some(key) = outer.and_then(|outer| outer.as_mut()?.1.last_mut()) {
                    key.maps.push(pos);
                }
                self.open.push(Some((pos, Vec::new())));
            }
            (Token::RightBrace, _) => self.keys.extend(self.open.pop().flatten()),
            (Token::Identifier(name) | Token::StringConstant(name), Some(Some(_))) => {
                let name = name.as_str().into();
                self.candidate = Some(Ident { name, pos });
            }
            (Token::Colon, Some(Some((_, keys)))) => {
                keys.extend(self.candidate.take().map(|name| Key { name, maps: Vec::new() }));
            }
            _ => {}
        }
    }

    /// Gives a map literal all its members in the order of the text. A constant value gets the position of its key.
    ///
    /// Returns `false` if the literal lies beyond [`MAX_POSITION`], and so cannot be told from others.
    pub(super) fn restore(&self, literal: &mut Expr) -> bool {
        let Expr::Map(map, position) = literal else { return true };
        let is_exact = ![position.line(), position.position()].contains(&Some(MAX_POSITION));
        let Some(keys) = self.keys.get(position).filter(|_| is_exact) else {
            return false;
        };

        let (members, constants) = &mut **map;
        let mut computed = std::mem::take(members).into_iter().peekable();
        for Key { name, maps } in keys {
            members.push(computed.next_if(|(key, _)| key.name == name.name).unwrap_or_else(|| {
                let value = constants.get_mut(name.as_str()).map(Dynamic::take).unwrap_or_default();
                (name.clone(), as_literal(value, name.pos, &mut maps.iter()))
            }));
        }
        members.extend(computed);
        true
    }
}

/// Converts a constant back to the literal from which it was parsed. `maps` has the positions of its outermost maps.
fn as_literal(value: Dynamic, position: Position, maps: &mut std::slice::Iter<Position>) -> Expr {
    if value.is_array() {
        let elements = value.cast::<rhai::Array>().into_iter();
        let elements = elements.map(|element| as_literal(element, position, maps));
        return Expr::Array(elements.collect(), position);
    }
    if value.is_map() {
        let position = maps.next().copied().unwrap_or(position);
        return Expr::Map(Box::new((Default::default(), value.cast())), position);
    }
    Expr::from_dynamic(value, position)
}
