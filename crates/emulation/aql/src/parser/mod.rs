//! A recursive descent parser, which also resolves variables and bind parameters.
//!
//! * `operations`: FOR, FILTER and the other operations that only read
//! * `writes`: INSERT, UPDATE, REPLACE, REMOVE and their options
//! * `expressions`: operators, literals and calls
//! * `scope`: the variables that are bound

mod expressions;
mod operations;
mod scope;
mod writes;

use std::collections::BTreeSet;

use agencysh_store::{Object, Value};
use scope::VariableScope;

use crate::ast::Query;
use crate::error::{QueryError, Result};
use crate::lexer::{Token, tokenize};

impl Query {
    /// Parses a query; `parameters` is `bindVars` of the HTTP API.
    ///
    /// # Errors
    /// The text is invalid AQL or is outside the supported subset, or a bind parameter is missing or unused.
    pub fn parse(text: &str, parameters: &Object) -> Result<Self> {
        let tokens = tokenize(text)?;
        if text.is_empty() {
            return Err(QueryError::Empty);
        }

        let mut parser = QueryParser {
            text,
            tokens: &tokens,
            parameters,
            used_parameters: BTreeSet::new(),
            scope: VariableScope::default(),
            depth: 0,
            query: Self::default(),
        };
        parser.operations()?;

        match parameters.keys().find(|&key| !parser.used_parameters.contains(&**key)) {
            Some(key) => Err(QueryError::ParameterUnused(key.to_string())),
            None => Ok(parser.query),
        }
    }
}

/// Builds `query` in a single pass over the tokens. It looks ahead, but never backtracks.
struct QueryParser<'a> {
    text: &'a str,
    /// The remaining tokens with their offsets in the text.
    tokens: &'a [(Token, usize)],
    parameters: &'a Object,
    used_parameters: BTreeSet<&'a str>,
    scope: VariableScope<'a>,
    /// Number of expressions around the current token.
    depth: usize,
    query: Query,
}

impl<'a> QueryParser<'a> {
    /// Returns the token after the next `skipped` ones, without consuming anything.
    fn peek(&self, skipped: usize) -> &'a Token {
        self.tokens.get(skipped).map_or(&Token::End, |(token, _)| token)
    }

    /// As `peek`, but returns the text of a keyword or symbol, so that callers can match on string literals. Any other
    /// token yields `""`, which equals no keyword or symbol.
    fn peek_reserved(&self, skipped: usize) -> &'static str {
        match self.peek(skipped) {
            Token::Reserved(text) => text,
            _ => "",
        }
    }

    /// Returns whether the token after `skipped` others is the given non-reserved word, such as `OPTIONS`.
    fn is_word(&self, skipped: usize, word: &str) -> bool {
        matches!(self.peek(skipped), Token::Name(name) if name.eq_ignore_ascii_case(word))
    }

    fn advance(&mut self) {
        self.tokens = self.tokens.get(1..).unwrap_or_default();
    }

    /// Skips the next token if it is this keyword or symbol.
    fn accept(&mut self, reserved: &str) -> bool {
        let is_next = self.peek_reserved(0) == reserved;
        if is_next {
            self.advance();
        }
        is_next
    }

    fn expect(&mut self, reserved: &str) -> Result<()> {
        if self.accept(reserved) {
            Ok(())
        } else {
            Err(self.unexpected(&format!("'{reserved}'")))
        }
    }

    /// Consumes a name. `expected` describes it for the syntax error, as in "a collection".
    fn name(&mut self, expected: &str) -> Result<&'a str> {
        let Token::Name(name) = self.peek(0) else {
            return Err(self.unexpected(expected));
        };
        self.advance();
        Ok(name)
    }

    /// A syntax error at the next token.
    fn unexpected(&self, expected: &str) -> QueryError {
        let offset = self.tokens.first().map_or(self.text.len(), |(_, offset)| *offset);
        let problem = format!("unexpected {}, expecting {expected}", self.peek(0));
        QueryError::syntax(self.text, offset, problem)
    }

    /// Skips the next token, which is the bind parameter `key`, and returns its value.
    fn parameter(&mut self, key: &'a str) -> Result<&'a Value> {
        self.advance();
        self.used_parameters.insert(key);
        self.parameters
            .get(key)
            .ok_or_else(|| QueryError::ParameterMissing(key.to_owned()))
    }

    /// As [`Self::parameter`], for the name of a collection or attribute.
    fn name_parameter(&mut self, key: &'a str) -> Result<&'a str> {
        let name = self.parameter(key)?.as_str().filter(|name| !name.is_empty());
        name.ok_or_else(|| QueryError::ParameterType(key.to_owned()))
    }

    /// Returns whether the next token names a collection. Any name does, unless it is a variable or a function.
    fn is_at_collection(&self) -> bool {
        match self.peek(0) {
            Token::CollectionParameter(_) => true,
            Token::Name(name) => !self.scope.is_variable(name) && !matches!(self.peek_reserved(1), "(" | "::"),
            _ => false,
        }
    }

    /// Parses the name of a collection that the query has not written to yet.
    fn collection(&mut self) -> Result<String> {
        let name = match self.peek(0) {
            Token::CollectionParameter(key) => self.name_parameter(key)?,
            _ => self.name("a collection")?,
        };

        if self.query.written_collections.contains(name) {
            return Err(QueryError::AccessAfterWrite(name.to_owned()));
        }
        Ok(name.to_owned())
    }

    /// As [`Self::collection`], and notes that the query reads it.
    fn read_collection(&mut self) -> Result<String> {
        let name = self.collection()?;
        self.query.read_collections.insert(name.clone());
        Ok(name)
    }
}
