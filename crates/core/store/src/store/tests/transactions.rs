//! W1–W11: the structure of transactions (agency-protocol.md).

use serde_json::{Value as Json, json};

use super::super::transaction::TransactionOutcome;
use super::outcome;

#[track_caller]
fn rejected(transaction: &Json) -> TransactionOutcome {
    let (outcome, tree) = outcome(&json!({"k": 1}), transaction);
    assert_eq!(tree, json!({"k": 1}), "{transaction}");
    outcome
}

/// Spec: W1
#[test]
fn transactions_have_one_to_three_elements() {
    for (transaction, id) in [
        (json!([{"a": 1}]), None),
        (json!([{"a": 1}, {}]), None),
        (json!([{"a": 1}, {"k": 1}, "id"]), Some("id")),
        (json!([{"a": 1}, {}, ""]), None),
    ] {
        let (outcome, tree) = outcome(&json!({"k": 1}), &transaction);
        let operations = json!({"a": 1}).into();
        assert_eq!(
            outcome,
            TransactionOutcome::Applied {
                operations,
                client_id: id.map(Into::into)
            }
        );
        assert_eq!(tree, json!({"a": 1, "k": 1}));
    }
}

/// Spec: W4
#[test]
fn an_element_that_is_no_array_is_a_syntax_error() {
    for transaction in [json!({"a": 1}), json!("x"), json!(null), json!(7)] {
        let message = "Transaction syntax is [{<operations>}, {<preconditions>}, \"clientId\"]".to_owned();
        assert_eq!(rejected(&transaction), TransactionOutcome::Malformed { message });
    }
}

/// Spec: W5
#[test]
fn malformed_transactions_are_rejected() {
    for transaction in [json!([]), json!(["x"]), json!([7]), json!([{"a": 1}, null])] {
        let outcome = rejected(&transaction);
        assert!(
            matches!(outcome, TransactionOutcome::Structural { .. }),
            "{transaction}: {outcome:?}"
        );
    }

    assert_eq!(
        rejected(&json!([{"a": 1}, {}, "id", 0])),
        TransactionOutcome::OperationFailed
    );

    let message = "Expecting type String".to_owned();
    assert_eq!(
        rejected(&json!([{"a": 1}, {}, 7])),
        TransactionOutcome::Malformed { message }
    );
}

/// Spec: W6
#[test]
fn no_operations_are_malformed_unless_a_precondition_fails() {
    for transaction in [json!([{}]), json!([{}, {}]), json!([{}, {"k": 1}])] {
        let message = "Index out of bounds".to_owned();
        assert_eq!(rejected(&transaction), TransactionOutcome::Malformed { message });
    }
    let paths = vec!["k".to_owned()];
    assert_eq!(
        rejected(&json!([{}, {"k": "no"}])),
        TransactionOutcome::PreconditionFailed { paths }
    );
}

/// Spec: W8
#[test]
fn a_failed_operation_changes_nothing() {
    assert_eq!(
        rejected(&json!([{"k": {"op": "set"}}, {}])),
        TransactionOutcome::OperationFailed
    );
}

/// Spec: W10
#[test]
fn an_operator_name_that_is_no_string_is_structural() {
    for op in [json!(1), json!(null), json!({}), json!(["set"])] {
        let outcome = rejected(&json!([{"a": 1, "k": {"op": op, "new": 2}}]));
        assert!(matches!(outcome, TransactionOutcome::Structural { .. }), "{outcome:?}");
    }
    for step in [json!(u64::MAX), json!(1e300)] {
        let outcome = rejected(&json!([{"k": {"op": "increment", "step": step}}]));
        assert!(matches!(outcome, TransactionOutcome::Structural { .. }), "{outcome:?}");
    }
}

/// Spec: W11
#[test]
fn keys_of_the_agents_are_forbidden() {
    for path in [".agency", "/.agency", "/.agency/x", "x.agency", ".agencyfoo"] {
        assert_eq!(
            rejected(&json!([{"a": 1, path: 1}])),
            TransactionOutcome::Forbidden,
            "{path}"
        );
        assert_eq!(
            rejected(&json!([{path: 1}, {"k": "no"}])),
            TransactionOutcome::Forbidden,
            "{path}"
        );
    }
    for path in ["a/.agency", "/a.agency", "//.agency"] {
        let (outcome, _) = outcome(&json!({}), &json!([{path: 1}]));
        assert!(matches!(outcome, TransactionOutcome::Applied { .. }), "{path}");
    }
}
