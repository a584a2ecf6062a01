//! The value of an expression in a row.
//!
//! An operand of the wrong type is never an error in AQL: it is converted, or the result is null. Evaluation therefore
//! fails only when the query exceeds its budget, to which it charges the values that it builds (memory) and those that
//! it compares or converts (work).

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_store::{Object, Value};

use crate::ast::{Accessor, BinaryOperator, Expression};
use crate::budget::{Budget, check_row_count};
use crate::error::{QueryError, Result};
use crate::values::{
    append_text, apply_unary, as_double, compare, element, from_count, from_double, is_true, length, to_double,
    to_integer,
};

/// A query keeps this many warnings, and drops further ones.
pub const MAX_WARNINGS: usize = 1000;

/// The documents of collections, by the names that a query uses. A collection without an entry is empty.
pub type Collections = BTreeMap<String, Vec<Value>>;

/// The source of `RAND()`: numbers from 0 (inclusive) to 1 (exclusive).
pub type Random = Box<dyn FnMut() -> f64 + Send + Sync>;

/// Evaluates the expressions of one query within its budget.
pub(crate) struct Evaluator {
    pub(crate) collections: Arc<Collections>,
    pub(crate) budget: Budget,
    pub(crate) warnings: Vec<QueryError>,
    random: Random,
}

impl Evaluator {
    pub(crate) fn new(collections: Arc<Collections>, random: Random) -> Self {
        Self {
            collections,
            budget: Budget::default(),
            warnings: Vec::new(),
            random,
        }
    }

    /// Computes the value of an expression. `row` must hold all variables that were in scope when it was parsed.
    pub(crate) fn evaluate(&mut self, expression: &Expression, row: &[Value]) -> Result<Value> {
        match expression {
            Expression::Constant(value) => Ok(value.clone()),
            Expression::Variable(position) => Ok(row[*position].clone()),
            Expression::Array(elements) => self.array(elements, row),
            Expression::Object(members) => self.object(members, row),
            Expression::Access(base, accessors) => self.access(base, accessors, row),
            Expression::Unary(operator, operand) => Ok(apply_unary(*operator, &self.evaluate_operand(operand, row)?)),
            Expression::Binary(first, rest) => {
                let first = self.evaluate(first, row)?;
                rest.iter().try_fold(first, |left, (operator, right)| {
                    self.binary(left, *operator, right, row)
                })
            }
            Expression::Ternary(parts) => {
                let [condition, if_true, if_false] = &**parts;
                let condition = self.evaluate(condition, row)?;
                self.evaluate(if is_true(&condition) { if_true } else { if_false }, row)
            }
            Expression::Length(operand) => Ok(from_count(length(&self.evaluate_operand(operand, row)?))),
            Expression::CollectionLength(name) => Ok(from_count(self.collections.get(name).map_or(0, Vec::len))),
            Expression::Concat(arguments) => self.concat(arguments, row),
            Expression::Random => Ok(Value::Double((self.random)())),
        }
    }

    /// Evaluates an operand that is going to be compared or converted, and charges that work to the budget.
    pub(crate) fn evaluate_operand(&mut self, operand: &Expression, row: &[Value]) -> Result<Value> {
        let value = self.evaluate(operand, row)?;
        self.budget.charge_visit(&value)?;
        Ok(value)
    }

    fn array(&mut self, elements: &[Expression], row: &[Value]) -> Result<Value> {
        let elements = elements.iter().map(|element| self.evaluate(element, row));
        let array = Value::from(elements.collect::<Result<Vec<Value>>>()?);

        self.budget.charge(&array)?;
        Ok(array)
    }

    fn object(&mut self, members: &[(Arc<str>, Expression)], row: &[Value]) -> Result<Value> {
        let members = members
            .iter()
            .map(|(name, value)| Ok((Arc::clone(name), self.evaluate(value, row)?)));
        let object = Value::Object(members.collect::<Result<Object>>()?);

        self.budget.charge(&object)?;
        Ok(object)
    }

    /// Evaluates a chain such as `base.a[0].b`. A part that does not exist is null, and so is everything below it.
    fn access(&mut self, base: &Expression, path: &[Accessor], row: &[Value]) -> Result<Value> {
        let base = self.evaluate(base, row)?;
        let mut value = &base;
        for accessor in path {
            let part = match accessor {
                Accessor::Attribute(name) => value.get(name),
                Accessor::Index(index) => element(value, &self.evaluate(index, row)?),
            };
            value = part.unwrap_or(&Value::Null);
        }
        Ok(value.clone())
    }

    fn concat(&mut self, arguments: &[Expression], row: &[Value]) -> Result<Value> {
        let mut text = String::new();
        for argument in arguments {
            let value = self.evaluate(argument, row)?;
            self.budget.charge(&value)?;

            match value.as_array() {
                // An array as the only argument stands for its elements.
                Some(parts) if arguments.len() == 1 => {
                    parts.iter().for_each(|part| append_text(part, &mut text));
                }
                _ => append_text(&value, &mut text),
            }
        }

        Ok(Value::String(text.into()))
    }

    /// Applies an operator. `right` is passed unevaluated, because `||` and `&&` may not need it, and `IN` can test a
    /// range without building it.
    fn binary(&mut self, left: Value, operator: BinaryOperator, right: &Expression, row: &[Value]) -> Result<Value> {
        use BinaryOperator as Operator;

        self.budget.charge_visit(&left)?;
        let right = match operator {
            Operator::Or if is_true(&left) => return Ok(left),
            Operator::And if !is_true(&left) => return Ok(left),
            Operator::In | Operator::NotIn => {
                let holds = match self.is_element(&left, right, row)? {
                    Some(true) => operator == Operator::In,
                    Some(false) => operator == Operator::NotIn,
                    None => false,
                };
                return Ok(Value::Bool(holds));
            }
            _ => self.evaluate_operand(right, row)?,
        };

        Ok(match operator {
            Operator::Equal => Value::Bool(compare(&left, &right).is_eq()),
            Operator::NotEqual => Value::Bool(compare(&left, &right).is_ne()),
            Operator::Less => Value::Bool(compare(&left, &right).is_lt()),
            Operator::LessOrEqual => Value::Bool(compare(&left, &right).is_le()),
            Operator::Greater => Value::Bool(compare(&left, &right).is_gt()),
            Operator::GreaterOrEqual => Value::Bool(compare(&left, &right).is_ge()),
            Operator::Range => self.range(range_bound(&left), range_bound(&right))?,
            Operator::Add => from_double(to_double(&left) + to_double(&right)),
            Operator::Subtract => from_double(to_double(&left) - to_double(&right)),
            Operator::Multiply => from_double(to_double(&left) * to_double(&right)),
            Operator::Divide | Operator::Remainder if to_double(&right) == 0.0 => {
                self.warn(QueryError::DivisionByZero);
                Value::Null
            }
            Operator::Divide => from_double(to_double(&left) / to_double(&right)),
            Operator::Remainder => from_double(to_double(&left) % to_double(&right)),
            // `||` and `&&` yield an operand, not a boolean. `IN` and `NOT IN` have returned above.
            Operator::Or | Operator::And | Operator::In | Operator::NotIn => right,
        })
    }

    /// Evaluates `value IN array`. Returns `None` for a non-array, for which both `IN` and `NOT IN` are false.
    fn is_element(&mut self, value: &Value, array: &Expression, row: &[Value]) -> Result<Option<bool>> {
        // A filter would otherwise build the range again for each row.
        if let Some((from, to)) = array.as_range() {
            let from = range_bound(&self.evaluate(from, row)?);
            let to = range_bound(&self.evaluate(to, row)?);
            let range = i128::from(from.min(to))..=i128::from(from.max(to));
            let is_whole = as_double(value).is_some_and(|number| number.fract() == 0.0);
            return Ok(Some(is_whole && range.contains(&to_integer(value))));
        }

        let array = self.evaluate_operand(array, row)?;
        Ok(array
            .as_array()
            .map(|elements| elements.iter().any(|element| compare(element, value).is_eq())))
    }

    /// The integers from `from` to `to`, both included, ascending or descending.
    fn range(&mut self, from: i64, to: i64) -> Result<Value> {
        let length = usize::try_from(from.abs_diff(to))
            .unwrap_or(usize::MAX)
            .saturating_add(1);
        check_row_count(length)?;
        self.budget.charge_slots(length)?;

        let mut elements: Vec<Value> = (from.min(to)..=from.max(to)).map(Value::Int).collect();
        if from > to {
            elements.reverse();
        }
        Ok(elements.into())
    }

    pub(crate) fn warn(&mut self, warning: QueryError) {
        if self.warnings.len() < MAX_WARNINGS {
            self.warnings.push(warning);
        }
    }
}

/// Converts an operand of `..`.
fn range_bound(value: &Value) -> i64 {
    to_integer(value).clamp(i64::MIN.into(), i64::MAX.into()) as i64
}
