//! Expressions, by precedence climbing. Literals that consist of constants become constants.
//!
//! Each method parses the construct that it is named after. From the loosest binding to the tightest, these are
//! `ternary` (`a ? b : c`), `binary` (`a + b`), `unary` (`-a`), `access` (`a.b[c]`) and `primary`.
//!
//! LIMIT and OPTIONS accept only constants, so they rely on `{keepNull: false}` or `+1` being folded into one.

use std::collections::BTreeSet;
use std::sync::Arc;

use agencysh_store::{Object, Value};

use super::QueryParser;
use crate::ast::{Accessor, BinaryOperator, Expression, UnaryOperator};
use crate::error::{QueryError, Result, unsupported};
use crate::lexer::Token;
use crate::values::apply_unary;

/// Levels of brackets and operands; protects the stack of parser and evaluator.
const MAX_EXPRESSION_DEPTH: usize = 100;

/// What `IN` means outside brackets.
#[derive(Clone, Copy, PartialEq)]
enum InKeyword {
    Operator,
    /// `IN` ends the expression, and the collection to write to follows.
    Terminator,
}

impl<'a> QueryParser<'a> {
    pub(super) fn expression(&mut self) -> Result<Expression> {
        self.ternary(InKeyword::Operator)
    }

    /// Parses an expression of a write, which ends at `IN`.
    pub(super) fn expression_before_in(&mut self) -> Result<Expression> {
        self.ternary(InKeyword::Terminator)
    }

    /// Runs `parse` one level deeper, unless that exceeds the limit. Every recursion of the parser passes through here.
    fn nested<T>(&mut self, parse: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth == MAX_EXPRESSION_DEPTH {
            return Err(QueryError::TooMuchNesting(MAX_EXPRESSION_DEPTH));
        }

        self.depth += 1;
        let parsed = parse(self);
        self.depth -= 1;
        parsed
    }

    fn ternary(&mut self, in_keyword: InKeyword) -> Result<Expression> {
        let min_precedence = 0;
        let condition = self.binary(min_precedence, in_keyword)?;
        if !self.accept("?") {
            return Ok(condition);
        }

        self.nested(|parser| {
            // `a ?: b` means the same as `a || b`
            if parser.accept(":") {
                let rest = vec![(BinaryOperator::Or, parser.ternary(in_keyword)?)];
                return Ok(Expression::Binary(Box::new(condition), rest));
            }

            let if_true = parser.expression()?;
            parser.expect(":")?;
            let if_false = parser.ternary(in_keyword)?;
            Ok(Expression::Ternary(Box::new([condition, if_true, if_false])))
        })
    }

    /// Parses operands as long as their operators have at least this precedence.
    ///
    /// The result is a flat list that is evaluated from left to right. Operators that bind tighter end up inside the
    /// right operands: `a + b * c - d` becomes `a`, followed by `+ (b * c)` and `- d`.
    fn binary(&mut self, min_precedence: u8, in_keyword: InKeyword) -> Result<Expression> {
        let first = self.unary()?;
        let mut rest = Vec::new();
        loop {
            self.reject_unsupported_operator()?;
            let Some(operator) = self.binary_operator(0) else { break };
            let is_end = operator == BinaryOperator::In && in_keyword == InKeyword::Terminator;
            if is_end || operator.precedence() < min_precedence {
                break;
            }

            // `NOT IN` is the only operator of two tokens
            self.accept("NOT");
            self.advance();
            // Operators of equal precedence associate to the left.
            let tighter = operator.precedence() + 1;
            rest.push((operator, self.nested(|parser| parser.binary(tighter, in_keyword))?));
        }

        Ok(if rest.is_empty() {
            first
        } else {
            Expression::Binary(Box::new(first), rest)
        })
    }

    /// The operator that begins after `skipped` tokens.
    pub(super) fn binary_operator(&self, skipped: usize) -> Option<BinaryOperator> {
        Some(match self.peek_reserved(skipped) {
            "||" | "OR" => BinaryOperator::Or,
            "&&" | "AND" => BinaryOperator::And,
            "==" => BinaryOperator::Equal,
            "!=" => BinaryOperator::NotEqual,
            "IN" => BinaryOperator::In,
            "NOT" if self.peek_reserved(skipped + 1) == "IN" => BinaryOperator::NotIn,
            "<" => BinaryOperator::Less,
            "<=" => BinaryOperator::LessOrEqual,
            ">" => BinaryOperator::Greater,
            ">=" => BinaryOperator::GreaterOrEqual,
            ".." => BinaryOperator::Range,
            "+" => BinaryOperator::Add,
            "-" => BinaryOperator::Subtract,
            "*" => BinaryOperator::Multiply,
            "/" => BinaryOperator::Divide,
            "%" => BinaryOperator::Remainder,
            _ => return None,
        })
    }

    /// Fails at a valid operator outside the subset, which would otherwise be reported as a syntax error.
    fn reject_unsupported_operator(&self) -> Result<()> {
        match (self.peek_reserved(0), self.peek_reserved(1)) {
            (operator @ ("LIKE" | "=~" | "!~"), _) | ("NOT", operator @ ("LIKE" | "=~" | "!~")) => {
                unsupported(format!("the operator {operator}"))
            }
            (quantifier @ ("ALL" | "ANY" | "NONE"), _) if self.binary_operator(1).is_some() => {
                unsupported(format!("array comparisons with {quantifier}"))
            }
            _ if self.is_word(0, "AT") && self.is_word(1, "LEAST") => unsupported("array comparisons with AT LEAST"),
            _ => Ok(()),
        }
    }

    fn unary(&mut self) -> Result<Expression> {
        let operator = match self.peek_reserved(0) {
            "!" | "NOT" => UnaryOperator::Not,
            "+" => UnaryOperator::Plus,
            "-" => UnaryOperator::Minus,
            _ => return self.access(),
        };
        self.advance();

        Ok(match self.nested(Self::unary)? {
            Expression::Constant(value) => Expression::Constant(apply_unary(operator, &value)),
            operand => Expression::Unary(operator, Box::new(operand)),
        })
    }

    fn access(&mut self) -> Result<Expression> {
        let is_scalar = matches!(
            self.peek(0),
            Token::Reserved("NULL" | "TRUE" | "FALSE") | Token::Number(_) | Token::String(_)
        );
        let base = self.nested(Self::primary)?;
        // AQL's grammar has no accessors after such a literal, unless it is in parentheses.
        if is_scalar {
            return Ok(base);
        }

        let mut accessors = Vec::new();
        loop {
            if self.accept(".") {
                let path = self.attribute_path()?;
                accessors.extend(path.into_iter().map(|name| Accessor::Attribute(name.into())));
            } else if self.accept("[") {
                accessors.push(Accessor::Index(self.nested(Self::index)?));
            } else if accessors.is_empty() {
                return Ok(base);
            } else {
                return Ok(Expression::Access(Box::new(base), accessors));
            }
        }
    }

    /// What follows a dot: a name, or a bind parameter with a name or an array of names.
    fn attribute_path(&mut self) -> Result<Vec<&'a str>> {
        let Token::Parameter(key) = self.peek(0) else {
            return Ok(vec![self.name("the name of an attribute")?]);
        };

        let value = self.parameter(key)?;
        let names = value.as_array().unwrap_or(std::slice::from_ref(value));
        let path: Option<Vec<&str>> = names.iter().map(Value::as_str).collect();
        match path {
            Some(path) if !path.is_empty() => Ok(path),
            _ => Err(QueryError::ParameterType(key.clone())),
        }
    }

    /// Parses the rest of `[index]`, after the opening bracket.
    fn index(&mut self) -> Result<Expression> {
        if let operator @ ("*" | "?") = self.peek_reserved(0) {
            return unsupported(format!("the array operator [{operator}]"));
        }

        let index = self.expression()?;
        self.expect("]")?;
        Ok(index)
    }

    /// Parses a literal, a bind parameter, a variable, a call, or an expression in parentheses.
    fn primary(&mut self) -> Result<Expression> {
        if self.is_at_collection() {
            let name = self.read_collection()?;
            self.query.collection_operand.get_or_insert(name);
            // This is never evaluated, because `execute` rejects the query first.
            return Ok(Expression::Constant(Value::Null));
        }

        let constant = match self.peek(0) {
            Token::Reserved("NULL") => Value::Null,
            Token::Reserved("TRUE") => Value::Bool(true),
            Token::Reserved("FALSE") => Value::Bool(false),
            Token::Number(number) => number.clone(),
            Token::String(text) => text.as_str().into(),
            Token::Parameter(key) => return self.parameter(key).cloned().map(Expression::Constant),
            Token::Name(name) => return self.variable_or_call(name),
            Token::Reserved("(") => return self.parenthesized(),
            Token::Reserved("[") => return self.array(),
            Token::Reserved("{") => return self.object(),
            Token::Reserved("LIKE") if self.peek_reserved(1) == "(" => return self.call("LIKE"),
            _ => return Err(self.unexpected("an expression")),
        };
        self.advance();
        Ok(Expression::Constant(constant))
    }

    fn variable_or_call(&mut self, name: &str) -> Result<Expression> {
        match self.peek_reserved(1) {
            "(" => self.call(&name.to_ascii_uppercase()),
            "::" => unsupported("user-defined functions"),
            _ => {
                self.advance();
                self.scope.position(name).map(Expression::Variable)
            }
        }
    }

    /// Parses a call. The next token is the name of the function, which `function` has in upper case.
    fn call(&mut self, function: &str) -> Result<Expression> {
        if !matches!(function, "LENGTH" | "CONCAT" | "RAND") {
            return unsupported(format!("the function {function}()"));
        }
        self.advance();
        self.expect("(")?;

        // `LENGTH(collection)` is the only expression that may have a collection as its operand.
        if function == "LENGTH" && self.is_at_collection() && self.peek_reserved(1) == ")" {
            let collection = self.read_collection()?;
            self.advance();
            self.query.counts_collection = true;
            return Ok(Expression::CollectionLength(collection));
        }

        let mut arguments = self.list(")", Self::expression_or_subquery)?;
        match (function, arguments.len()) {
            ("LENGTH", 1) => Ok(Expression::Length(Box::new(arguments.remove(0)))),
            ("CONCAT", 1..) => Ok(Expression::Concat(arguments)),
            ("RAND", 0) => Ok(Expression::Random),
            _ => Err(QueryError::ArgumentCount(function.to_owned())),
        }
    }

    fn parenthesized(&mut self) -> Result<Expression> {
        self.expect("(")?;
        let expression = self.expression_or_subquery()?;
        self.expect(")")?;
        Ok(expression)
    }

    /// Parses an expression at a place where AQL also allows a subquery, and reports the latter as unsupported.
    fn expression_or_subquery(&mut self) -> Result<Expression> {
        if self.is_at_operation() {
            unsupported("subqueries")
        } else {
            self.expression()
        }
    }

    fn array(&mut self) -> Result<Expression> {
        self.expect("[")?;
        let elements = self.list("]", Self::expression)?;

        let constants: Option<Vec<Value>> = elements.iter().map(|element| element.as_constant().cloned()).collect();
        Ok(match constants {
            Some(constants) => Expression::Constant(constants.into()),
            None => Expression::Array(elements),
        })
    }

    fn object(&mut self) -> Result<Expression> {
        self.expect("{")?;
        let members = self.list("}", Self::member)?;

        // AQL does not specify which value wins if a name is repeated.
        let mut names = BTreeSet::new();
        for (name, _) in &members {
            if !names.insert(Arc::clone(name)) {
                return unsupported(format!("an object with the attribute '{name}' twice"));
            }
        }

        let constants: Option<Object> = members
            .iter()
            .map(|(name, value)| Some((Arc::clone(name), value.as_constant()?.clone())))
            .collect();
        Ok(match constants {
            Some(constants) => Expression::Constant(Value::Object(constants)),
            None => Expression::Object(members),
        })
    }

    /// Parses one `name: value` of an object literal.
    fn member(&mut self) -> Result<(Arc<str>, Expression)> {
        let name = match self.peek(0) {
            // `{name}` is short for `{name: name}`
            Token::Name(name) if matches!(self.peek_reserved(1), "," | "}") => {
                self.advance();
                let variable = Expression::Variable(self.scope.position(name)?);
                return Ok((name.as_str().into(), variable));
            }
            Token::Name(name) | Token::String(name) => {
                self.advance();
                name
            }
            Token::Parameter(key) => self.name_parameter(key)?,
            Token::Reserved("[") => return unsupported("computed attribute names"),
            Token::Number(_) => return unsupported("numbers as attribute names"),
            _ => return Err(self.unexpected("the name of an attribute")),
        };

        self.expect(":")?;
        Ok((name.into(), self.expression()?))
    }

    /// Parses comma-separated items, an optional trailing comma, and the closing bracket.
    fn list<T>(&mut self, closing: &str, item: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = Vec::new();
        while !self.accept(closing) {
            if self.accept("...") {
                return unsupported("the spread operator");
            }
            items.push(item(self)?);

            if !self.accept(",") {
                self.expect(closing)?;
                break;
            }
        }

        Ok(items)
    }
}
