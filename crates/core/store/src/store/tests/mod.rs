//! Tests of the statements in the protocol specification.

mod model;
mod near_values;
mod operators;
mod preconditions;
mod properties;
mod queries;
mod transactions;
mod tree;

use model::Verdict;
use serde_json::{Value as Json, json};

use super::Store;
use super::transaction::{TransactionOutcome, apply};

fn store(tree: &Json) -> Store {
    Store::from_value(tree.clone().into())
}

/// Applies a transaction; returns outcome and tree.
fn outcome(before: &Json, transaction: &Json) -> (TransactionOutcome, Json) {
    let mut store = store(before);
    let outcome = apply(&mut store, &transaction.clone().into());
    (outcome, store.root().into())
}

/// The tree after successful operations.
#[track_caller]
fn after(before: &Json, operations: &Json) -> Json {
    let (outcome, tree) = outcome(before, &json!([operations]));
    assert!(
        matches!(outcome, TransactionOutcome::Applied { .. }),
        "{operations} on {before}: {outcome:?}"
    );
    tree
}

/// Asserts that operations fail and change nothing.
#[track_caller]
fn fails(before: &Json, operations: &Json) {
    let (outcome, tree) = outcome(before, &json!([operations]));
    assert_eq!(outcome, TransactionOutcome::OperationFailed, "{operations} on {before}");
    assert_eq!(tree, *before, "{operations}");
}

/// Asserts the result of an operation on the node `v`; `None` is a missing node.
#[track_caller]
fn becomes(before: Option<Json>, operation: &Json, expected: Option<Json>) {
    let tree = |node: Option<Json>| node.map_or_else(|| json!({}), |node| json!({ "v": node }));
    let before = tree(before);
    let expected = tree(expected);
    let tree = after(&before, &json!({ "v": operation }));
    // serde_json distinguishes 1 from 1.0, which is what this test needs.
    assert_eq!(tree, expected, "{operation} on {before}");
}

/// Asserts that an operation on the node `v` fails.
#[track_caller]
fn rejects(before: Option<Json>, operation: &Json) {
    let tree = before.map_or_else(|| json!({}), |node| json!({ "v": node }));
    fails(&tree, &json!({ "v": operation }));
}

/// The outcome in terms of the model.
fn verdict(outcome: &TransactionOutcome) -> Verdict {
    match outcome {
        TransactionOutcome::Applied { .. } => Verdict::Applied,
        TransactionOutcome::PreconditionFailed { paths } => {
            let mut paths = paths.clone();
            paths.sort();
            Verdict::PreconditionFailed(paths)
        }
        TransactionOutcome::Forbidden => Verdict::Forbidden,
        TransactionOutcome::OperationFailed => Verdict::OperationFailed,
        TransactionOutcome::Structural { .. } => Verdict::Structural,
        TransactionOutcome::Malformed { .. } => Verdict::Malformed,
    }
}
