//! Splits a query into tokens. All AQL tokens are recognized, so that the parser can name what it does not support.

use std::fmt;

use agencysh_store::Value;

use crate::error::{QueryError, Result};

const MAX_TOKENS: usize = 4_000_000;

/// Reserved words. Others, such as `COUNT` and `OPTIONS`, are names that have a meaning in some places.
#[rustfmt::skip]
const KEYWORDS: &[&str] = &[
    "AGGREGATE", "ALL", "ALL_SHORTEST_PATHS", "AND", "ANY", "ASC", "COLLECT", "DESC", "DISTINCT", "FALSE", "FILTER",
    "FOR", "GRAPH", "IN", "INBOUND", "INSERT", "INTO", "K_PATHS", "K_SHORTEST_PATHS", "LET", "LIKE", "LIMIT", "NONE",
    "NOT", "NULL", "OR", "OUTBOUND", "REMOVE", "REPLACE", "RETURN", "SHORTEST_PATH", "SORT", "TRUE", "UPDATE", "UPSERT",
    "WINDOW", "WITH",
];

/// Each symbol must come before its prefixes, such as `<=` before `<`.
const SYMBOLS: &[&str] = &[
    "...", "..", "::", "==", "!=", "<=", ">=", "&&", "||", "=~", "!~", ".", ",", ":", "?", "=", "!", "<", ">", "+",
    "-", "*", "/", "%", "(", ")", "[", "]", "{", "}",
];

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Token {
    /// A keyword in upper case, or a symbol.
    Reserved(&'static str),
    Name(String),
    Number(Value),
    String(String),
    /// A bind parameter. For `@name`, this holds `name`, which is its key in the request's `bindVars`.
    Parameter(String),
    /// A bind parameter for a collection. For `@@name`, this holds the key `@name`.
    CollectionParameter(String),
    End,
}

impl fmt::Display for Token {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Reserved(text) => write!(formatter, "'{text}'"),
            Self::Name(name) => write!(formatter, "name '{name}'"),
            Self::Number(_) => formatter.write_str("number"),
            Self::String(_) => formatter.write_str("string"),
            Self::Parameter(key) | Self::CollectionParameter(key) => {
                write!(formatter, "bind parameter '@{key}'")
            }
            Self::End => formatter.write_str("end of query"),
        }
    }
}

/// The tokens with their byte offsets, without [`Token::End`].
pub(crate) fn tokenize(query: &str) -> Result<Vec<(Token, usize)>> {
    let mut lexer = Lexer {
        query,
        rest: query,
        token_offset: 0,
    };

    let mut tokens = Vec::new();
    while let Some(token) = lexer.next_token()? {
        if tokens.len() == MAX_TOKENS {
            let limit = format!("the query has more than {MAX_TOKENS} tokens");
            return Err(QueryError::ResourceLimit(limit));
        }
        tokens.push((token, lexer.token_offset));
    }

    Ok(tokens)
}

struct Lexer<'a> {
    query: &'a str,
    rest: &'a str,
    /// Where the current token or comment begins.
    token_offset: usize,
}

impl<'a> Lexer<'a> {
    fn next_token(&mut self) -> Result<Option<Token>> {
        self.skip_whitespace_and_comments()?;
        let Some(first) = self.rest.chars().next() else {
            return Ok(None);
        };

        let token = match first {
            '"' | '\'' => Token::String(self.quoted(first)?),
            '`' | '´' => Token::Name(self.quoted(first)?),
            '@' => self.parameter()?,
            '0'..='9' => self.number()?,
            '.' if self.is_at_fraction() => self.number()?,
            'a'..='z' | 'A'..='Z' | '_' | '$' => self.word(),
            _ => match self.accept_any(SYMBOLS) {
                Some(symbol) => Token::Reserved(symbol),
                None => return Err(self.error(format!("unexpected character {first:?}"))),
            },
        };
        Ok(Some(token))
    }

    fn skip_whitespace_and_comments(&mut self) -> Result<()> {
        loop {
            self.take_while(|character| character.is_ascii_whitespace());
            self.token_offset = self.offset();

            if self.accept("//") {
                self.take_while(|character| character != '\n');
            } else if self.accept("/*") {
                let comment = self.rest.split_once("*/");
                (_, self.rest) = comment.ok_or_else(|| self.error("unterminated comment"))?;
            } else {
                return Ok(());
            }
        }
    }

    fn word(&mut self) -> Token {
        self.accept("$");
        self.take_while(is_name_character);

        let word = self.token_text();
        match KEYWORDS.iter().find(|keyword| keyword.eq_ignore_ascii_case(word)) {
            Some(keyword) => Token::Reserved(keyword),
            None => Token::Name(word.to_owned()),
        }
    }

    fn parameter(&mut self) -> Result<Token> {
        self.accept("@");
        let is_collection = self.accept("@");
        if self.take_while(is_name_character).is_empty() {
            return Err(self.error("bind parameter without a name"));
        }

        let key = self.token_text()[1..].to_owned();
        Ok(if is_collection {
            Token::CollectionParameter(key)
        } else {
            Token::Parameter(key)
        })
    }

    fn number(&mut self) -> Result<Token> {
        for (prefix, radix) in [("0x", 16), ("0X", 16), ("0b", 2), ("0B", 2)] {
            if self.accept(prefix) {
                let number = u32::from_str_radix(self.take_while(is_name_character), radix);
                let number = number.map_err(|_| self.error("invalid number"))?;
                return Ok(Token::Number(Value::Int(number.into())));
            }
        }

        self.decimal_number()
    }

    /// Reads a number such as `12`, `.5` or `1.5e-3`. An integer that exceeds 64 bits becomes a double.
    fn decimal_number(&mut self) -> Result<Token> {
        let whole = self.digits();
        if whole.len() > 1 && whole.starts_with('0') {
            return Err(self.error("number with a leading zero"));
        }
        if self.is_at_fraction() {
            self.accept(".");
            self.digits();
        }
        if self.accept_any(&["e+", "e-", "e", "E+", "E-", "E"]).is_some() {
            self.digits();
        }

        let text = self.token_text();
        match (text.parse::<u64>(), text.parse::<f64>()) {
            (Ok(integer), _) => Ok(Token::Number(integer.into())),
            (_, Ok(double)) if double.is_finite() => Ok(Token::Number(Value::Double(double))),
            _ => Err(self.error("invalid number")),
        }
    }

    fn digits(&mut self) -> &'a str {
        self.take_while(|character| character.is_ascii_digit())
    }

    /// A dot without a digit after it is an operator, as in `1..5`.
    fn is_at_fraction(&self) -> bool {
        matches!(self.rest.as_bytes(), [b'.', b'0'..=b'9', ..])
    }

    /// The content of a string or a quoted name.
    fn quoted(&mut self, quote: char) -> Result<String> {
        // This skips the opening quote.
        self.quoted_character()?;

        let mut text = String::new();
        loop {
            match self.quoted_character()? {
                '\\' => text.push(self.escape()?),
                character if character == quote => return Ok(text),
                character => text.push(character),
            }
        }
    }

    fn quoted_character(&mut self) -> Result<char> {
        let mut characters = self.rest.chars();
        let character = characters.next().ok_or_else(|| self.error("missing closing quote"))?;
        self.rest = characters.as_str();
        Ok(character)
    }

    /// The character that the text after a backslash stands for.
    fn escape(&mut self) -> Result<char> {
        Ok(match self.quoted_character()? {
            'b' => '\u{8}',
            'f' => '\u{c}',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'u' => self
                .unicode_escape()
                .ok_or_else(|| self.error("invalid Unicode escape"))?,
            other => other,
        })
    }

    fn unicode_escape(&mut self) -> Option<char> {
        let first = self.code_unit()?;
        if let Some(character) = char::from_u32(first.into()) {
            return Some(character);
        }

        // A surrogate is valid only with its other half.
        if !self.accept("\\u") {
            return None;
        }
        let second = self.code_unit()?;
        char::decode_utf16([first, second]).next()?.ok()
    }

    fn code_unit(&mut self) -> Option<u16> {
        let (digits, rest) = self.rest.split_at_checked(4)?;
        self.rest = rest;
        // `from_str_radix` accepts a sign
        if digits.starts_with('+') {
            return None;
        }
        u16::from_str_radix(digits, 16).ok()
    }

    /// Skips `prefix` if it comes next.
    fn accept(&mut self, prefix: &str) -> bool {
        let Some(rest) = self.rest.strip_prefix(prefix) else {
            return false;
        };
        self.rest = rest;
        true
    }

    /// Skips the first of `prefixes` that comes next, and returns it.
    fn accept_any(&mut self, prefixes: &[&'static str]) -> Option<&'static str> {
        let prefix = prefixes.iter().copied().find(|&prefix| self.rest.starts_with(prefix))?;
        self.accept(prefix);
        Some(prefix)
    }

    fn take_while(&mut self, matches: impl Fn(char) -> bool) -> &'a str {
        let length = self
            .rest
            .find(|character| !matches(character))
            .unwrap_or(self.rest.len());
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }

    fn offset(&self) -> usize {
        self.query.len() - self.rest.len()
    }

    fn token_text(&self) -> &'a str {
        &self.query[self.token_offset..self.offset()]
    }

    fn error(&self, problem: impl Into<String>) -> QueryError {
        QueryError::syntax(self.query, self.token_offset, problem)
    }
}

fn is_name_character(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}
