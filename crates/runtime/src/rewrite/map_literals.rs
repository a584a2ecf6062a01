//! The members of map literals as they are written, and the places of `?[`.
//!
//! This needs tokens. Rhai's parser moves each member with a constant value into a sorted map, so the syntax tree has
//! neither its position nor its place among the other members.
//!
//! A literal is recognized by its position. But Rhai stops counting at line and column 65,535, so beyond these the
//! first key of each literal carries its number through the parser.

use std::collections::{HashMap, HashSet};

use rhai::{Dynamic, Expr, Ident, LexError, ParseError, Position, Token};

use super::visit::{Code, Part};

/// Rhai stops counting lines and columns here, so later tokens have no position of their own.
pub const MAX_POSITION: usize = u16::MAX as usize;

/// Precedes the number in a first key. Unicode reserves this noncharacter for the internal use of programs.
const MARKER: char = '\u{FDD1}';

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Id {
    Position(Position),
    Number(usize),
}

/// The keys of the map literals in a text.
#[derive(Default)]
pub struct MapLiterals {
    keys: HashMap<Id, Vec<Key>>,
    /// The braces that are open, innermost last. A map literal has the keys that have been read.
    open: Vec<Option<(Id, Vec<Key>)>>,
    /// How many keys carry a number.
    numbered: usize,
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
    /// Reads the next token of the text, and adds the number to a first key that needs one.
    pub(crate) fn note(&mut self, token: &mut Token, pos: Position) {
        match (&mut *token, self.open.last_mut()) {
            (Token::QuestionBracket, _) => drop(self.optional_indexes.insert(pos)),
            (Token::LeftBrace, _) => self.open.push(None),
            (Token::MapStart, outer) => {
                if let Some(key) = outer.and_then(|outer| outer.as_mut()?.1.last_mut()) {
                    key.maps.push(pos);
                }
                self.open.push(Some((Id::Position(pos), Vec::new())));
            }
            (Token::RightBrace, _) => self.keys.extend(self.open.pop().flatten()),
            (Token::Identifier(text) | Token::StringConstant(text), Some(Some((id, keys)))) => {
                let is_unknown = [pos.line(), pos.position()].contains(&Some(MAX_POSITION));
                if is_unknown && keys.is_empty() {
                    *id = Id::Number(self.numbered);
                    text.push_str(&format!("{MARKER}{}", self.numbered));
                    self.numbered += 1;
                }
                let name = text.as_str().into();
                self.candidate = Some(Ident { name, pos });
            }
            (Token::Colon, Some(Some((_, keys)))) => {
                keys.extend(self.candidate.take().map(|name| Key { name, maps: Vec::new() }));
            }
            _ => {}
        }
    }

    /// Takes the numbers out of the keys.
    ///
    /// # Errors
    /// Some literal is out of reach, such as the case of a `switch`, or has its first key twice.
    pub(super) fn remove_numbers(&self, code: &mut Code) -> Result<(), ParseError> {
        if self.numbered == 0 {
            return Ok(());
        }

        let mut removed = 0;
        for statement in code.outermost_statements() {
            Part::Statement(statement).walk(&mut |part| {
                let Part::Expression(literal) = part else { return };
                self.restore(literal);
                if let Expr::Map(map, _) = literal
                    && let (Some((first, _)), template) = (map.0.first_mut(), &mut map.1)
                    && let Some(name) = first.name.rsplit_once(MARKER).map(|(name, _)| name.to_owned())
                {
                    template.remove(first.name.as_str());
                    removed += usize::from(template.insert(name.as_str().into(), Dynamic::UNIT).is_none());
                    first.name = name.into();
                }
            });
        }

        if removed < self.numbered {
            let message = format!("beyond line or column {MAX_POSITION}, a map has a key twice or is a case of switch");
            return Err(LexError::Runtime(message).into_err(Position::NONE));
        }
        Ok(())
    }

    /// Gives a map literal all its members in the order of the text. A constant value gets the position of its key.
    pub fn restore(&self, literal: &mut Expr) {
        let Expr::Map(map, position) = literal else { return };
        let mut marked = map.1.keys().take_while(|_| self.numbered > 0);
        let number = marked.find_map(|key| key.rsplit_once(MARKER)?.1.parse().ok());
        let keys = self.keys.get(&number.map_or(Id::Position(*position), Id::Number));
        let Some(keys) = keys.filter(|_| map.0.len() < map.1.len()) else {
            return;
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
