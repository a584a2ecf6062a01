//! Runs the operations of a query in their order, each on all rows.
//!
//! A query starts with a single empty row, so that `RETURN 1` has one result. Each operation takes all rows and leaves
//! new ones: FOR multiplies them, FILTER removes some, LET makes each one longer. Nothing is streamed.
//!
//! This crate does no I/O. At a write, the whole `Execution` moves into a `PendingWrite`, which the caller resumes once
//! it has written the documents.

use std::cmp::Ordering;
use std::mem;
use std::sync::Arc;

use agencysh_store::{Object, Value};

use crate::ast::{Expression, Operation, Projection, Query, SortKey, Write, WriteKind, WriteOptions};
use crate::budget::check_row_count;
use crate::error::{QueryError, Result};
use crate::evaluator::{Collections, Evaluator, Random};
use crate::values::{compare, from_count, is_true};

/// The values of the variables, in the order of their declaration.
type Row = Vec<Value>;

/// The state in which a query has stopped.
pub enum QueryProgress {
    /// The query has ended.
    Done(QueryResult),
    /// The query is waiting for the caller to write documents.
    Write(Box<PendingWrite>),
}

/// The result of a finished query.
#[derive(Debug)]
pub struct QueryResult {
    /// The values of RETURN.
    pub rows: Vec<Value>,
    /// The first [`MAX_WARNINGS`](crate::MAX_WARNINGS) warnings.
    pub warnings: Vec<QueryError>,
    /// Statistics of the query.
    pub statistics: QueryStatistics,
}

/// Counters of a query.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueryStatistics {
    /// Successful writes of a document.
    pub writes_executed: usize,
    /// Failed writes under `ignoreErrors`.
    pub writes_ignored: usize,
    /// Documents that loops have visited.
    pub scanned: usize,
    /// Rows that filters have removed.
    pub filtered: usize,
    /// Rows before the last LIMIT, if there is one.
    pub full_count: Option<usize>,
}

/// A query that has stopped at a write.
pub struct PendingWrite {
    /// One of [`Query::written_collections`].
    pub collection: String,
    /// The operation.
    pub kind: WriteKind,
    /// The objects to write, as in a batch request to the document API. Except for inserts, each has the string `_key`.
    pub elements: Vec<Value>,
    /// The options of the operation.
    pub options: WriteOptions,
    /// Whether the query continues after this write, so that the results need `old` and `new`.
    pub needs_documents: bool,
    execution: Execution,
}

impl PendingWrite {
    /// Continues with a result for each element: an object that may have `old` and `new`, or `None` for a failure that
    /// is ignored.
    ///
    /// # Errors
    /// As [`Query::execute`].
    pub fn resume(self, results: Vec<Option<Value>>) -> Result<QueryProgress> {
        let mut execution = self.execution;
        for (mut row, result) in mem::take(&mut execution.rows).into_iter().zip(results) {
            let Some(result) = result else {
                execution.statistics.writes_ignored += 1;
                continue;
            };
            // The parser has reserved two positions for `OLD` and `NEW`. A missing document becomes null.
            row.extend(["old", "new"].map(|name| result.get(name).cloned().unwrap_or_default()));
            execution.rows.push(row);
            execution.statistics.writes_executed += 1;
        }

        execution.run()
    }
}

impl Query {
    /// Runs the query up to its end or its first write. `collections` must match [`Self::read_collections`].
    ///
    /// # Errors
    /// An operation gets a value of the wrong type, or a limit is exceeded.
    pub fn execute(self: Arc<Self>, collections: Arc<Collections>, random: Random) -> Result<QueryProgress> {
        if let Some(name) = &self.collection_operand {
            return Err(QueryError::CollectionAsOperand(name.clone()));
        }

        let mut evaluator = Evaluator::new(collections, random);
        for warning in &self.warnings {
            evaluator.warn(warning.clone());
        }

        let execution = Execution {
            query: self,
            next_operation: 0,
            rows: vec![Row::new()],
            evaluator,
            statistics: QueryStatistics::default(),
        };
        execution.run()
    }
}

/// The state of a running query, which is kept while the query waits for a write.
struct Execution {
    query: Arc<Query>,
    next_operation: usize,
    rows: Vec<Row>,
    evaluator: Evaluator,
    statistics: QueryStatistics,
}

impl Execution {
    /// Continues at `next_operation`, up to the next write or the end of the query.
    fn run(mut self) -> Result<QueryProgress> {
        let query = Arc::clone(&self.query);
        while let Some(operation) = query.operations.get(self.next_operation) {
            self.next_operation += 1;
            match operation {
                Operation::ForCollection(name) => self.loop_over_collection(name)?,
                Operation::ForArray(source) => self.loop_over_array(source)?,
                Operation::Filter(condition) => self.filter(condition)?,
                Operation::Let(value) => self.assign(value)?,
                Operation::Sort(keys) => self.sort(keys)?,
                Operation::Limit { offset, count } => self.limit(*offset, *count),
                Operation::Count => self.rows = vec![vec![from_count(self.rows.len())]],
                Operation::Write(write) => return self.suspend_for_write(write),
            }
        }

        let rows = match &query.projection {
            Some(projection) => self.project(projection)?,
            None => Vec::new(),
        };

        Ok(QueryProgress::Done(QueryResult {
            rows,
            warnings: self.evaluator.warnings,
            statistics: self.statistics,
        }))
    }

    fn loop_over_collection(&mut self, name: &str) -> Result<()> {
        let collections = Arc::clone(&self.evaluator.collections);
        let documents = collections.get(name).map_or(&[][..], Vec::as_slice);
        for row in mem::take(&mut self.rows) {
            self.append_rows(&row, documents)?;
            self.statistics.scanned += documents.len();
        }
        Ok(())
    }

    fn loop_over_array(&mut self, source: &Expression) -> Result<()> {
        for row in mem::take(&mut self.rows) {
            let array = self.evaluator.evaluate(source, &row)?;
            self.append_rows(&row, array.as_array().ok_or(QueryError::ArrayExpected)?)?;
        }
        Ok(())
    }

    /// Appends a copy of `row` for each value of a loop's variable.
    fn append_rows(&mut self, row: &[Value], values: &[Value]) -> Result<()> {
        check_row_count(self.rows.len() + values.len())?;
        self.evaluator
            .budget
            .charge_slots(values.len().saturating_mul(row.len() + 1))?;

        self.rows
            .extend(values.iter().map(|value| [row, std::slice::from_ref(value)].concat()));
        Ok(())
    }

    fn filter(&mut self, condition: &Expression) -> Result<()> {
        for row in mem::take(&mut self.rows) {
            if is_true(&self.evaluator.evaluate(condition, &row)?) {
                self.rows.push(row);
            } else {
                self.statistics.filtered += 1;
            }
        }
        Ok(())
    }

    fn assign(&mut self, value: &Expression) -> Result<()> {
        self.evaluator.budget.charge_slots(self.rows.len())?;
        for row in &mut self.rows {
            let value = self.evaluator.evaluate(value, row)?;
            row.push(value);
        }
        Ok(())
    }

    fn sort(&mut self, keys: &[SortKey]) -> Result<()> {
        self.evaluator
            .budget
            .charge_slots(self.rows.len().saturating_mul(keys.len()))?;

        // Each sort key is evaluated once. That is faster, and otherwise `RAND()` would give no consistent order.
        let mut keyed_rows = Vec::with_capacity(self.rows.len());
        for row in mem::take(&mut self.rows) {
            let values = keys.iter().map(|key| self.evaluator.evaluate_operand(&key.value, &row));
            keyed_rows.push((values.collect::<Result<Vec<Value>>>()?, row));
        }

        keyed_rows.sort_by(|(left, _), (right, _)| compare_keys(keys, left, right));
        self.rows = keyed_rows.into_iter().map(|(_, row)| row).collect();
        Ok(())
    }

    fn limit(&mut self, offset: usize, count: usize) {
        self.statistics.full_count = Some(self.rows.len());
        self.rows.drain(..offset.min(self.rows.len()));
        self.rows.truncate(count);
    }

    /// Evaluates the operand of RETURN in each row.
    fn project(&mut self, projection: &Projection) -> Result<Vec<Value>> {
        let mut values = Vec::with_capacity(self.rows.len());
        for row in mem::take(&mut self.rows) {
            let value = self.evaluator.evaluate(&projection.value, &row)?;
            self.evaluator.budget.charge(&value)?;
            values.push(value);
        }

        Ok(if projection.is_distinct {
            distinct(values)
        } else {
            values
        })
    }

    /// Computes the element to write for each row, and keeps only the rows that yield one.
    ///
    /// Rows and elements thus correspond by position, which `PendingWrite::resume` relies on.
    fn suspend_for_write(mut self, write: &Write) -> Result<QueryProgress> {
        let mut elements = Vec::with_capacity(self.rows.len());
        for row in mem::take(&mut self.rows) {
            let subject = self.evaluator.evaluate(&write.subject, &row)?;
            let content = write.content.as_ref().map(|value| self.evaluator.evaluate(value, &row));

            match write_element(write.kind, subject, content.transpose()?) {
                Ok(element) => {
                    self.evaluator.budget.charge(&element)?;
                    elements.push(element);
                    self.rows.push(row);
                }
                Err(_) if write.options.ignore_errors => self.statistics.writes_ignored += 1,
                Err(error) => return Err(error),
            }
        }

        let is_last = self.next_operation == self.query.operations.len();
        Ok(QueryProgress::Write(Box::new(PendingWrite {
            collection: write.collection.clone(),
            kind: write.kind,
            elements,
            options: write.options,
            needs_documents: !is_last || self.query.projection.is_some(),
            execution: self,
        })))
    }
}

/// Orders two rows by the first sort key in which they differ. `left` and `right` have one value for each of `keys`.
fn compare_keys(keys: &[SortKey], left: &[Value], right: &[Value]) -> Ordering {
    for (position, key) in keys.iter().enumerate() {
        let ordering = compare(&left[position], &right[position]);
        if ordering.is_ne() {
            return if key.is_descending {
                ordering.reverse()
            } else {
                ordering
            };
        }
    }
    Ordering::Equal
}

/// Removes duplicates, keeping the first occurrence of each value in the original order.
fn distinct(values: Vec<Value>) -> Vec<Value> {
    let mut numbered: Vec<(usize, Value)> = values.into_iter().enumerate().collect();
    // The sort is stable, so the first of equal values stays.
    numbered.sort_by(|(_, left), (_, right)| compare(left, right));
    numbered.dedup_by(|(_, left), (_, right)| compare(left, right).is_eq());

    numbered.sort_by_key(|(position, _)| *position);
    numbered.into_iter().map(|(_, value)| value).collect()
}

/// Combines the operands of a write into one object.
///
/// In `UPDATE "a" WITH {n: 1}`, the subject is `"a"`, the content is `{n: 1}`, and the result is `{_key: "a", n: 1}`.
/// Without WITH, the subject is also the content.
fn write_element(kind: WriteKind, subject: Value, content: Option<Value>) -> Result<Value> {
    let mut element = match (kind, content.as_ref().unwrap_or(&subject)) {
        (WriteKind::Remove, _) => Object::new(),
        (WriteKind::Insert, Value::Object(_)) => return Ok(subject),
        (_, Value::Object(object)) => object.clone(),
        _ => return Err(QueryError::DocumentType),
    };

    // Only the subject selects the document, whatever key and revision the content has.
    let key = match (&subject, subject.get("_key")) {
        (Value::String(key), _) | (_, Some(Value::String(key))) => key,
        (Value::Object(_), _) => return Err(QueryError::KeyMissing),
        _ => return Err(QueryError::DocumentType),
    };
    // Unlike AQL, the document API would accept an id.
    if key.contains('/') {
        return Err(QueryError::IdAsKey(key.to_string()));
    }

    element.insert("_key".into(), Value::String(Arc::clone(key)));
    match subject.get("_rev") {
        Some(revision) => element.insert("_rev".into(), revision.clone()),
        None => element.remove("_rev"),
    };
    Ok(Value::Object(element))
}
