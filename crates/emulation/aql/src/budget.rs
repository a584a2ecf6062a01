//! Limits that end a query before it exhausts memory or stack, or runs for minutes.

use agencysh_store::Value;

use crate::error::{QueryError, Result};

/// Maximum number of rows after any operation, and of elements in a range.
const MAX_ROWS: usize = 1_000_000;

/// Maximum total size of the values that a query builds, writes and returns, whether or not it keeps them.
const MAX_BYTES: usize = 512 << 20;

/// Bytes of a string that count as one step.
const BYTES_PER_STEP: usize = 64;

/// Maximum number of values that the operators of a query may visit.
const MAX_STEPS: usize = 500_000_000;

/// Maximum nesting of a value. A message that wraps such a value stays within the 200 levels that servers parse.
const MAX_VALUE_DEPTH: usize = 190;

pub(crate) fn check_row_count(rows: usize) -> Result<()> {
    if rows > MAX_ROWS {
        let limit = format!("a loop or range has more than {MAX_ROWS} rows");
        return Err(QueryError::ResourceLimit(limit));
    }
    Ok(())
}

/// Counts the memory and the work of a query.
#[derive(Default)]
pub(crate) struct Budget {
    used_bytes: usize,
    steps: usize,
}

impl Budget {
    /// Counts references to values that exist already, as in a row.
    pub(crate) fn charge_slots(&mut self, count: usize) -> Result<()> {
        self.charge_bytes(count.saturating_mul(size_of::<Value>()))
    }

    /// Counts a value in full, including shared parts, because comparing or encoding the value visits every part.
    pub(crate) fn charge(&mut self, value: &Value) -> Result<()> {
        self.charge_nested(value, 0)
    }

    /// Counts the work of comparing or converting a value, which takes no memory.
    pub(crate) fn charge_visit(&mut self, value: &Value) -> Result<()> {
        self.steps += steps(value);
        if self.steps > MAX_STEPS {
            let limit = format!("the query visits more than {MAX_STEPS} values");
            return Err(QueryError::ResourceLimit(limit));
        }
        Ok(())
    }

    fn charge_nested(&mut self, value: &Value, depth: usize) -> Result<()> {
        if depth > MAX_VALUE_DEPTH {
            return Err(QueryError::TooMuchNesting(MAX_VALUE_DEPTH));
        }
        self.charge_slots(1)?;

        match value {
            Value::String(text) => self.charge_bytes(text.len()),
            Value::Array(elements) => elements
                .iter()
                .try_for_each(|element| self.charge_nested(element, depth + 1)),
            Value::Object(object) => object.iter().try_for_each(|(name, member)| {
                self.charge_bytes(name.len())?;
                self.charge_nested(member, depth + 1)
            }),
            _ => Ok(()),
        }
    }

    fn charge_bytes(&mut self, bytes: usize) -> Result<()> {
        self.used_bytes = self.used_bytes.saturating_add(bytes);
        if self.used_bytes > MAX_BYTES {
            let limit = format!("the query needs more than {} MiB", MAX_BYTES >> 20);
            return Err(QueryError::ResourceLimit(limit));
        }
        Ok(())
    }
}

/// The work of visiting a value with all its parts.
fn steps(value: &Value) -> usize {
    1 + match value {
        Value::String(text) => text.len() / BYTES_PER_STEP,
        Value::Array(elements) => elements.iter().map(steps).sum(),
        Value::Object(object) => object.iter().map(|(_, member)| steps(member)).sum(),
        _ => 0,
    }
}
