//! Recovers the order and the positions of the members of map literals, and the positions of `?[`.
//!
//! Rhai's parser moves each member with a constant value into a sorted map, so the syntax tree has neither its position
//! nor its place among the other members. We therefore record the keys of each literal from the tokens, and later find
//! that record by the position of the literal.
//!
//! # Very large sources
//!
//! Rhai stores lines and columns in 16 bits. Beyond line or column 65,535, as in a large JSON document on one line,
//! different literals have the same position. The token hook cannot change a position, and counting the literals in the
//! tree does not work either, because the tree keeps neither constant members nor functions in source order. Only the
//! content of a token reaches the tree. So such a literal gets a serial number, which is appended to its first key
//! before the parser sees it, and which [`MapLiterals::remove_numbers`] removes right after parsing. Sources within
//! the limit are never changed.

use std::collections::{HashMap, HashSet};

use rhai::{ASTFlags, Dynamic, Expr, Ident, LexError, ParseError, Position, Token};

use super::visit::{Code, Part};

/// Rhai stops counting lines and columns here, so later tokens have no position of their own.
pub const MAX_POSITION: usize = u16::MAX as usize;

/// Precedes the number in a first key. Unicode reserves this noncharacter for the internal use of programs.
const MARKER: char = '\u{FDD1}';

/// Returns the suffix that attaches the number of a literal to its first key.
fn number_suffix(number: usize) -> String {
    format!("{MARKER}{number}")
}

/// Returns the number that is attached to a key, if any.
fn number_in(key: &str) -> Option<usize> {
    let (_, number) = key.rsplit_once(MARKER)?;
    number.parse().ok()
}

/// Returns whether other tokens may have the same position.
fn is_ambiguous(position: Position) -> bool {
    position.line() == Some(MAX_POSITION) || position.position() == Some(MAX_POSITION)
}

/// Connects a literal in the syntax tree with the keys that were recorded for it.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum LiteralId {
    Position(Position),
    Number(usize),
}

/// The keys of the map literals in a source.
#[derive(Default)]
pub struct MapLiterals {
    keys: HashMap<LiteralId, Vec<LiteralKey>>,
    /// The braces that are open, innermost last. `None` is a block.
    open: Vec<Option<OpenLiteral>>,
    /// How many keys carry a number.
    numbered: usize,
    /// The latest token that would be a key if a colon followed.
    candidate: Option<Ident>,
    /// The positions of the tokens `?[`, which the syntax tree does not always show either.
    optional_indexes: HashSet<Position>,
}

/// A map literal whose closing brace has not been read yet.
struct OpenLiteral {
    id: LiteralId,
    keys: Vec<LiteralKey>,
}

struct LiteralKey {
    name: Ident,
    /// The positions of the outermost map literals in its value.
    maps: Vec<Position>,
}

impl MapLiterals {
    /// Reads the next token of the source, and adds the number to a first key that needs one.
    pub(crate) fn note(&mut self, token: &mut Token, pos: Position) {
        let enclosing_literal = self.open.last_mut().and_then(Option::as_mut);
        match token {
            Token::QuestionBracket => {
                self.optional_indexes.insert(pos);
            }
            Token::LeftBrace => self.open.push(None),
            Token::MapStart => {
                if let Some(outer) = enclosing_literal
                    && let Some(key) = outer.keys.last_mut()
                {
                    key.maps.push(pos);
                }
                self.open.push(Some(OpenLiteral {
                    id: LiteralId::Position(pos),
                    keys: Vec::new(),
                }));
            }
            Token::RightBrace => {
                if let Some(literal) = self.open.pop().flatten() {
                    self.keys.insert(literal.id, literal.keys);
                }
            }
            Token::Identifier(text) | Token::StringConstant(text) => {
                let Some(literal) = enclosing_literal else { return };
                if is_ambiguous(pos) && literal.keys.is_empty() {
                    literal.id = LiteralId::Number(self.numbered);
                    text.push_str(&number_suffix(self.numbered));
                    self.numbered += 1;
                }
                let name = text.as_str().into();
                self.candidate = Some(Ident { name, pos });
            }
            Token::Colon => {
                if let Some(literal) = enclosing_literal
                    && let Some(name) = self.candidate.take()
                {
                    literal.keys.push(LiteralKey { name, maps: Vec::new() });
                }
            }
            _ => {}
        }
    }

    /// Marks exactly those indexes as optional that are written with `?[`. Rhai's parser forgets the operator if a dot
    /// follows the index, and takes that of the next index if one follows.
    pub(super) fn restore_optional_indexes(&self, code: &mut Code) {
        if self.optional_indexes.is_empty() {
            return;
        }

        code.walk_up(&mut |part| {
            let (Part::Expression(mut link) | Part::Target(mut link)) = part else {
                return;
            };
            loop {
                if let Expr::Index(_, flags, position) = link
                    && !is_ambiguous(*position)
                {
                    flags.set(ASTFlags::NEGATED, self.optional_indexes.contains(position));
                }
                let (Expr::Dot(pair, ..) | Expr::Index(pair, ..)) = link else {
                    break;
                };
                link = &mut pair.rhs;
            }
        });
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
                // Without its number, the literal could not be restored later.
                self.restore(literal);
                if remove_number(literal) {
                    removed += 1;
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
        // The template has all keys, with the constant values. The members are those with a computed value.
        let (members, template) = &mut **map;
        if members.len() >= template.len() {
            return;
        }
        let Some(keys) = self.keys.get(&self.id_of(template, *position)) else {
            return;
        };

        // The computed members are in source order already, so the constant ones are merged in between them.
        let mut computed = std::mem::take(members).into_iter().peekable();
        for LiteralKey { name, maps } in keys {
            if let Some(member) = computed.next_if(|(key, _)| key.name == name.name) {
                members.push(member);
            } else {
                let value = template.get_mut(name.as_str()).map(Dynamic::take).unwrap_or_default();
                members.push((name.clone(), as_literal(value, name.pos, &mut maps.iter())));
            }
        }
        members.extend(computed);
    }

    /// Identifies a literal by the number in one of its keys if it has one, and otherwise by its position.
    fn id_of(&self, template: &rhai::Map, position: Position) -> LiteralId {
        if self.numbered > 0
            && let Some(number) = template.keys().find_map(|key| number_in(key))
        {
            return LiteralId::Number(number);
        }
        LiteralId::Position(position)
    }
}

/// Removes the number from the first key of a restored literal.
///
/// Returns false if there is no number, or if it has hidden a duplicate key from the parser.
fn remove_number(literal: &mut Expr) -> bool {
    let Expr::Map(map, _) = literal else { return false };
    let (members, template) = &mut **map;
    let Some((first_key, _)) = members.first_mut() else {
        return false;
    };
    let Some((written_name, _)) = first_key.name.rsplit_once(MARKER) else {
        return false;
    };

    template.remove(first_key.name.as_str());
    let is_unique = template.insert(written_name.into(), Dynamic::UNIT).is_none();
    first_key.name = written_name.into();
    is_unique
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
