//! Parses the sequence of operations, and each read-only operation.

use agencysh_store::Value;

use super::QueryParser;
use crate::ast::{Expression, Operation, Projection, SortKey, WriteKind};
use crate::error::{QueryError, Result, unsupported};
use crate::lexer::Token;
use crate::values::as_double;

/// The keywords with which a query or a subquery can begin.
const OPERATION_KEYWORDS: &[&str] = &[
    "COLLECT", "FILTER", "FOR", "INSERT", "LET", "LIMIT", "REMOVE", "REPLACE", "RETURN", "SORT", "UPDATE", "UPSERT",
    "WINDOW", "WITH",
];

/// The name of these constructs in errors.
const GRAPH_SEARCH: &str = "graph traversals and path searches";

impl<'a> QueryParser<'a> {
    /// Parses a whole query, which must end with RETURN or with a write.
    pub(super) fn operations(&mut self) -> Result<()> {
        if self.accept("WITH") {
            return unsupported("WITH before a query");
        }

        while !self.accept("RETURN") {
            let is_after_write = matches!(self.query.operations.last(), Some(Operation::Write(_)));
            if is_after_write && self.tokens.is_empty() {
                return Ok(());
            }
            self.operation()?;
        }

        if self.peek_reserved(0) == "DISTINCT" && !self.scope.is_in_loop() {
            return Err(self.unexpected("an expression, as there is no FOR"));
        }
        let is_distinct = self.accept("DISTINCT");
        self.query.projection = Some(Projection {
            value: self.expression()?,
            is_distinct,
        });
        if self.tokens.is_empty() {
            Ok(())
        } else {
            Err(self.unexpected("the end of the query"))
        }
    }

    /// Returns whether the next token begins a query.
    pub(super) fn is_at_operation(&self) -> bool {
        OPERATION_KEYWORDS.contains(&self.peek_reserved(0))
    }

    /// Parses one operation and appends it to the query. The keyword is consumed here, so the method for each kind of
    /// operation starts after it.
    fn operation(&mut self) -> Result<()> {
        let parse: fn(&mut Self) -> Result<Operation> = match self.peek_reserved(0) {
            "FOR" => Self::for_loop,
            "FILTER" => |parser| parser.expression().map(Operation::Filter),
            "LET" => Self::assignment,
            "SORT" => Self::sort,
            "LIMIT" => Self::limit,
            "COLLECT" => Self::collect,
            "INSERT" => |parser| parser.write(WriteKind::Insert),
            "UPDATE" => |parser| parser.write(WriteKind::Update),
            "REPLACE" => |parser| parser.write(WriteKind::Replace),
            "REMOVE" => |parser| parser.write(WriteKind::Remove),
            keyword @ ("UPSERT" | "WINDOW") => return unsupported(keyword),
            _ => return Err(self.unexpected("RETURN or another operation")),
        };

        // One LET may have several assignments.
        loop {
            // This skips the keyword or the comma.
            self.advance();
            let operation = parse(self)?;
            let has_more = matches!(operation, Operation::Let(_)) && self.peek_reserved(0) == ",";
            self.query.operations.push(operation);
            if !has_more {
                return Ok(());
            }
        }
    }

    /// Parses `variable IN source`. Only graph searches have several variables, as in `FOR vertex, edge IN …`.
    fn for_loop(&mut self) -> Result<Operation> {
        let variable = self.variable_name()?;
        if self.accept(",") {
            return unsupported(GRAPH_SEARCH);
        }
        self.expect("IN")?;

        self.reject_direction()?;
        let operation = if self.is_at_collection() && !self.has_operator_after_next() {
            Operation::ForCollection(self.read_collection()?)
        } else {
            Operation::ForArray(self.expression()?)
        };

        // The expression that looked like a range may have been the depth of a traversal.
        self.reject_direction()?;
        if let Some(word) = ["SEARCH", "OPTIONS"].iter().find(|word| self.is_word(0, word)) {
            return unsupported(format!("FOR with {word}"));
        }

        self.scope.enter_loop();
        self.scope.declare(variable)?;
        Ok(operation)
    }

    /// Returns whether the next token is only the beginning of an expression.
    fn has_operator_after_next(&self) -> bool {
        matches!(self.peek_reserved(1), "." | "[" | "?") || self.binary_operator(1).is_some()
    }

    /// Fails if the next token is the direction of a graph search, as in `FOR v IN 1..3 OUTBOUND start edges`.
    fn reject_direction(&self) -> Result<()> {
        match self.peek_reserved(0) {
            "OUTBOUND" | "INBOUND" | "ANY" => unsupported(GRAPH_SEARCH),
            _ => Ok(()),
        }
    }

    fn assignment(&mut self) -> Result<Operation> {
        let variable = self.variable_name()?;
        self.expect("=")?;
        let value = self.expression()?;

        // The variable is declared last, so that the value cannot refer to it.
        self.scope.declare(variable)?;
        Ok(Operation::Let(value))
    }

    fn variable_name(&mut self) -> Result<&'a str> {
        match self.peek_reserved(0) {
            "[" | "{" => unsupported("destructuring"),
            _ => self.name("the name of a variable"),
        }
    }

    fn sort(&mut self) -> Result<Operation> {
        let mut keys = Vec::new();
        loop {
            let value = self.expression()?;
            if matches!(self.peek(0), Token::Parameter(_) | Token::String(_)) {
                return unsupported("a value as the direction of SORT");
            }
            // At most one direction is consumed, and ascending is the default.
            let is_descending = !self.accept("ASC") && self.accept("DESC");
            keys.push(SortKey { value, is_descending });

            if !self.accept(",") {
                return Ok(Operation::Sort(keys));
            }
        }
    }

    /// Parses `count` or `offset, count`. A count of null means that there is no limit.
    fn limit(&mut self) -> Result<Operation> {
        let first = self.expression()?;
        let (offset, count) = if self.accept(",") {
            (row_count(&first)?, self.expression()?)
        } else {
            (0, first)
        };

        let count = match count {
            Expression::Constant(Value::Null) => usize::MAX,
            count => row_count(&count)?,
        };
        Ok(Operation::Limit { offset, count })
    }

    /// Parses `WITH COUNT INTO variable`, the only supported form of COLLECT.
    fn collect(&mut self) -> Result<Operation> {
        if matches!(self.peek(0), Token::Name(_)) || self.accept("AGGREGATE") {
            return unsupported("forms of COLLECT other than COLLECT WITH COUNT INTO");
        }
        self.expect("WITH")?;
        if !self.is_word(0, "COUNT") {
            return Err(self.unexpected("'COUNT'"));
        }
        self.advance();
        self.expect("INTO")?;

        let variable = self.name("the name of a variable")?;
        if self.is_word(0, "OPTIONS") {
            return unsupported("COLLECT with OPTIONS");
        }

        self.scope.discard_all();
        self.scope.declare(variable)?;
        Ok(Operation::Count)
    }
}

/// The offset or count of a LIMIT.
fn row_count(expression: &Expression) -> Result<usize> {
    let Some(value) = expression.as_constant() else {
        return unsupported("expressions in LIMIT");
    };
    let number = as_double(value).filter(|&number| number >= 0.0);
    number.map(|number| number as usize).ok_or(QueryError::InvalidLimit)
}
