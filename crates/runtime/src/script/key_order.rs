//! Lets `js::object(#{ b: 1, a: 2 })` know the order in which its keys are written.
//!
//! Rhai sorts the keys of a map, and does not let us change the syntax tree of a function. So if a literal in
//! `js::object(…)` or `js::list(…)` has unsorted keys, the script is parsed a second time, with a number in front of
//! each of these keys. No script sees such a map: it goes straight to the function, which removes the numbers.

use std::collections::HashMap;
use std::sync::Mutex;

use rhai::{AST, ASTNode, Expr, FnCallExpr, LexError, ParseError, Position, Stmt, Token};

use crate::lock;

/// Starts a numbered key. Unicode reserves this noncharacter for the internal use of programs.
const MARKER: char = '\u{FDD0}';

/// All numbers have this many digits, so that they sort as strings.
const DIGITS: usize = 6;

/// Rhai stops counting lines and columns here, so later tokens have no position of their own.
const MAX_POSITION: usize = u16::MAX as usize;

/// The index of each key in its map, by the position of the key.
type Indexes = HashMap<Position, usize>;

/// Returns a key as the script has written it.
pub fn written_key(key: &str) -> &str {
    let written = key.strip_prefix(MARKER).and_then(|numbered| numbered.get(DIGITS..));
    written.unwrap_or(key)
}

/// The keys to number, while a script is parsed the second time.
#[derive(Debug, Default)]
pub(super) struct KeyOrder(Mutex<Indexes>);

impl KeyOrder {
    /// Returns `ast` unchanged, or parses the same text again with numbered keys.
    ///
    /// The result passes through `finish`, which may parse the text once more.
    pub(super) fn prepare(
        &self,
        ast: AST,
        parse: impl FnOnce() -> Result<AST, ParseError>,
        finish: impl FnOnce(AST) -> Result<AST, ParseError>,
    ) -> Result<AST, ParseError> {
        let mut indexes = Indexes::new();
        ast.walk(&mut |nodes| visit(nodes, &mut indexes));
        if indexes.is_empty() {
            return finish(ast);
        }

        let is_ambiguous = |key: &Position| [key.line(), key.position()].contains(&Some(MAX_POSITION));
        if let Some(position) = indexes.keys().copied().filter(is_ambiguous).min() {
            let message = format!(
                "an object beyond line or column {MAX_POSITION} would lose the order of its keys; split the script, \
                 or move its data to a JSON file"
            );
            return Err(LexError::Runtime(message).into_err(position));
        }

        *lock(&self.0) = indexes;
        let parsed = parse().and_then(finish);
        lock(&self.0).clear();
        parsed
    }

    /// For `Engine::on_parse_token`.
    #[inline]
    pub(super) fn token(&self, token: Token, position: Position) -> Token {
        if let Token::Identifier(key) | Token::StringConstant(key) = &token
            && let Some(index) = lock(&self.0).get(&position)
        {
            return Token::StringConstant(Box::new(format!("{MARKER}{index:0DIGITS$}{key}").into()));
        }
        token
    }
}

/// For `AST::walk`, which continues as long as this returns true.
fn visit(nodes: &[ASTNode], indexes: &mut Indexes) -> bool {
    match nodes.last() {
        Some(ASTNode::Expr(Expr::FnCall(call, _)) | ASTNode::Stmt(Stmt::FnCall(call, _))) if keeps_order(call) => {
            for argument in &call.args {
                add_keys(argument, indexes);
            }
            true
        }
        // Rhai's walk leaves out the value of a `break`.
        Some(ASTNode::Stmt(Stmt::BreakLoop(Some(value), ..))) => {
            value.walk(&mut Vec::new(), &mut |nodes| visit(nodes, indexes))
        }
        _ => true,
    }
}

fn keeps_order(call: &FnCallExpr) -> bool {
    matches!(&call.namespace.path[..], [root] if root.name == "js") && matches!(call.name.as_str(), "object" | "list")
}

/// Adds the keys of the unsorted maps in a literal, and in the literals that are its elements or members.
fn add_keys(literal: &Expr, indexes: &mut Indexes) {
    match literal {
        Expr::Array(elements, _) => {
            for element in elements {
                add_keys(element, indexes);
            }
        }
        Expr::Map(map, _) => {
            let is_sorted = map.0.iter().map(|(key, _)| key.as_str()).is_sorted();
            for (index, (key, value)) in map.0.iter().enumerate() {
                if !is_sorted {
                    indexes.insert(key.pos, index);
                }
                add_keys(value, indexes);
            }
        }
        _ => {}
    }
}
