//! Indexes: those that a collection must have, and those that its shards report.
//!
//! The Plan has one list of indexes for a collection, while Current has one for each shard, reported by its leader. The
//! first checks look at the planned list. The last four compare it with the reports, through `compare_reports`.

use std::rc::Rc;

use agencysh_model::collection::{EDGE_COLLECTION, index_id, indexes, is_true};
use agencysh_model::words::plain;
use agencysh_model::{Collection, Snapshot, Step, child_str, is_creator_running};
use agencysh_store::Value;
use serde_json::json;

use crate::Impact::{self, Degraded, Leftover, Note};
use crate::cache::CachedSnapshot;
use crate::finding::Problem;

checks! {
    "primary-index-missing": Collections => primary_index_missing;
    "edge-index-broken": Collections => edge_index_broken;
    "collection-type-mismatch": Collections => type_mismatch;
    "id-not-unique": Collections => not_unique;
    "view-missing": Collections => view_missing;
    "index-creation-stuck": Collections => creation_stuck;
    "index-creation-failed": Collections => creation_failed;
    "index-missing": Collections => missing;
    "index-mismatch": Collections => mismatch;
    "index-leftover": Collections => leftover;
}

/// `type` of document collections.
const DOCUMENT_COLLECTION: u64 = 2;

/// An index that every edge collection has.
struct EdgeIndex {
    id: &'static str,
    field: &'static str,
}

/// arangod gives both of these the name `edge`.
const EDGE_INDEXES: [EdgeIndex; 2] = [
    EdgeIndex {
        id: "1",
        field: "_from",
    },
    EdgeIndex { id: "2", field: "_to" },
];

fn planned_indexes<'a>(collection: &Collection<'a>) -> &'a [Value] {
    collection.plan.at("indexes").elements()
}

fn has_shards(collection: &Collection<'_>) -> bool {
    !collection.plan.at("shards").unrecorded().is_empty()
}

fn kind(index: &Value) -> Option<&str> {
    child_str(index, "type")
}

fn label(index: &Value) -> String {
    plain(index.get("name").or_else(|| index.get("id")))
}

/// Returns whether an index has the given type and covers just the given field.
fn is_index_on(index: &Value, wanted: &str, field: &str) -> bool {
    let fields = index.get("fields").and_then(Value::as_array);
    kind(index) == Some(wanted) && matches!(fields, Some([only]) if only.as_str() == Some(field))
}

fn find_index<'a>(collection: &Collection<'a>, wanted: &str, field: &str) -> Option<&'a Value> {
    planned_indexes(collection)
        .iter()
        .find(|index| is_index_on(index, wanted, field))
}

fn primary_index_missing(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    if find_index(collection, "primary", "_key").is_some() || !has_shards(collection) {
        return None;
    }

    let cause = "the Plan has no primary index on _key";
    Some(Note.at(&collection.plan.at("indexes"), "may be slow in lookups by key", cause))
}

/// Reports an edge collection without an index on `_from` or `_to`. The fix writes both edge indexes anew, and is
/// offered only with replication version 1.
fn edge_index_broken(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    // The hidden parts of a smart edge collection have one edge index each.
    if collection.plan.at("type").number() != Some(EDGE_COLLECTION) || collection.plan.at("isSmartChild").is_true() {
        return None;
    }
    let mut fields = EDGE_INDEXES.into_iter().map(|index| index.field);
    let field = fields.find(|field| find_index(collection, "edge", field).is_none())?;
    if !has_shards(collection) {
        return None;
    }

    let node = collection.plan.at("indexes");
    let cause = format!("there is no edge index on {field}");
    let problem = Degraded.at(&node, "may fail in graph queries", cause);
    // The fix writes only the Plan. With replication version 2, the supervision derives that entry from Target.
    if collection.has_logs() {
        return Some(problem);
    }

    let repaired = with_new_edge_indexes(planned_indexes(collection));
    let fix = Step::new("restore", format!("the edge index of {}", collection.full_name())).set(&node, repaired);
    Some(problem.fix(fix))
}

/// Returns the planned indexes with the two regular edge indexes in place of any others of that type.
fn with_new_edge_indexes(planned: &[Value]) -> Vec<Value> {
    let edge_indexes = EDGE_INDEXES.into_iter().map(|EdgeIndex { id, field }| {
        json!({ "id": id, "type": "edge", "name": "edge", "fields": [field], "unique": false, "sparse": false }).into()
    });
    let others = planned.iter().filter(|index| kind(index) != Some("edge"));
    let mut repaired: Vec<Value> = edge_indexes.chain(others.cloned()).collect();
    // This moves the primary index to the front. The sort is stable, so the edge indexes come right after it.
    repaired.sort_by_key(|index| kind(index) != Some("primary"));
    repaired
}

fn type_mismatch(_: &Snapshot, collection: &Collection<'_>) -> Option<Problem> {
    let node = collection.plan.at("type");
    let has_edge_index = planned_indexes(collection)
        .iter()
        .any(|index| kind(index) == Some("edge"));
    if !has_edge_index || node.number() != Some(DOCUMENT_COLLECTION) {
        return None;
    }

    let cause = "the type is 2, for documents, but there are edge indexes";
    Some(Note.at(&node, "may be unusable in graphs", cause))
}

fn not_unique(_: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    let indexes = planned_indexes(collection);

    let mut problems = Vec::new();
    for key in ["id", "name"] {
        if let Some(repeated) = first_repeated(indexes, key) {
            let cause = format!("several indexes have the {key} {}", plain(Some(repeated)));
            let problem = Degraded.at(&collection.plan.at("indexes"), "may use the wrong index", cause);
            problems.push(problem.next("drop one of these indexes, and create it again"));
        }
    }
    problems
}

/// The first attribute value that occurs in two indexes. The two edge indexes may have the same name.
fn first_repeated<'a>(indexes: &'a [Value], key: &str) -> Option<&'a Value> {
    for (position, index) in indexes.iter().enumerate() {
        let Some(value) = index.get(key) else { continue };
        if key == "name" && kind(index) == Some("edge") {
            continue;
        }

        let earlier = &indexes[..position];
        if earlier.iter().any(|other| other.get(key) == Some(value)) {
            return Some(value);
        }
    }
    None
}

fn view_missing(snapshot: &CachedSnapshot<'_>, collection: &Collection<'_>) -> Vec<Problem> {
    let links = planned_indexes(collection)
        .iter()
        .filter(|index| kind(index) == Some("arangosearch"));

    let mut problems = Vec::new();
    for link in links {
        let Some(view) = child_str(link, "view") else {
            continue;
        };
        if !view_exists(snapshot, collection.database, view) {
            let cause = format!("the index {} links the view {view}, which does not exist", label(link));
            let consequence = "may maintain a search index that nothing uses";
            problems.push(Leftover.at(&collection.plan.at("indexes"), consequence, cause));
        }
    }
    problems
}

/// A link names its view by `globallyUniqueId`. For an old view, that is the view's id or ends with the id.
fn view_exists(snapshot: &CachedSnapshot<'_>, database: &str, linked: &str) -> bool {
    let views = snapshot.tree.node("Plan/Views").child(database);
    let unique_ids = snapshot.cache.view_ids.get_for(&snapshot.tree, database, || {
        let ids = views
            .children()
            .filter_map(|(_, view)| view.at("globallyUniqueId").string());
        Rc::new(ids.map(str::to_owned).collect())
    });
    unique_ids.contains(linked) || linked.rsplit('/').next().is_some_and(|id| views.child(id).exists())
}

fn creation_stuck(snapshot: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    let cause = "the index has isBuilding, but the coordinator that was creating it has failed or restarted";

    let mut problems = Vec::new();
    for index in planned_indexes(collection) {
        // With replication version 2, and in older versions, an index that is being built names no coordinator.
        let has_creator = child_str(index, "coordinator").is_some();
        if is_true(index, "isBuilding") && has_creator && !is_creator_running(&snapshot.tree, index) {
            let consequence = format!("cannot use the index {} yet", label(index));
            let problem = Note.at(&collection.plan.at("indexes"), consequence, cause);
            problems.push(problem.next("wait until the supervision completes or drops it"));
        }
    }
    problems
}

/// The index in `indexes` that has the same id as `index`.
fn counterpart<'a>(indexes: &'a [Value], index: &Value) -> Option<&'a Value> {
    indexes.iter().find(|candidate| index_id(candidate) == index_id(index))
}

/// The wording of a problem with one index of a shard.
struct Discrepancy {
    consequence: String,
    cause: String,
}

/// The entries for one index id in the Plan and in the report of a shard. At least one of them exists.
struct IndexPair<'a> {
    planned: Option<&'a Value>,
    reported: Option<&'a Value>,
}

/// Matches indexes by id. The planned ones come first, followed by those that are only reported.
fn pair_by_id<'a>(planned: &'a [Value], reported: &'a [Value]) -> impl Iterator<Item = IndexPair<'a>> {
    let expected = planned.iter().map(move |index| IndexPair {
        planned: Some(index),
        reported: counterpart(reported, index),
    });
    let surplus = reported
        .iter()
        .filter(move |index| counterpart(planned, index).is_none())
        .map(|index| IndexPair {
            planned: None,
            reported: Some(index),
        });
    expected.chain(surplus)
}

/// Calls `compare` for each index of each shard, and makes a problem of each discrepancy that it returns.
///
/// Shards that report no indexes at all are skipped.
fn compare_reports(
    collection: &Collection<'_>,
    impact: Impact,
    compare: impl Fn(IndexPair<'_>) -> Option<Discrepancy>,
) -> Vec<Problem> {
    let planned = planned_indexes(collection);
    let Some(reports) = collection.current.value().and_then(Value::as_object) else {
        return Vec::new();
    };

    let mut problems = Vec::new();
    // The shards of a collection usually report the same indexes, so a list that has passed is not compared again.
    let mut last_correct: &[Value] = &[];
    for (shard, report) in reports.iter() {
        let reported = indexes(report);
        if reported.is_empty() || reported == last_correct {
            continue;
        }

        let discrepancies: Vec<Discrepancy> = pair_by_id(planned, reported).filter_map(&compare).collect();
        if discrepancies.is_empty() {
            last_correct = reported;
        }
        for Discrepancy { consequence, cause } in discrepancies {
            let node = collection.current.child(&**shard).at("indexes");
            let problem = impact.at(&node, consequence, cause);
            problems.push(problem.affecting(collection, Some(shard.as_ref())));
        }
    }
    problems
}

/// Reports an index for which a shard has an error. A vector index that is not ready is left to `missing`.
fn creation_failed(_: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    compare_reports(collection, Degraded, |pair| {
        let planned = pair.planned?;
        let reported = pair.reported?;
        // If building an index fails, the client gets the error and the coordinator removes the index again.
        if is_true(planned, "isBuilding") {
            return None;
        }
        let has_failed = is_true(reported, "error") && unready_training_state(reported).is_none();
        if !has_failed {
            return None;
        }

        let id = plain(reported.get("id"));
        let number = plain(reported.get("errorNum"));
        let message = plain(reported.get("errorMessage"));
        let consequence = format!("may fail in queries that use the index {}", label(planned));
        let cause = format!("index {id} could not be created: error {number}, {message}");
        Some(Discrepancy { consequence, cause })
    })
}

/// The state of a vector index that is not ready.
fn unready_training_state(reported: &Value) -> Option<&str> {
    child_str(reported, "trainingState").filter(|state| *state != "ready")
}

/// Reports an index that is complete in the Plan, but that a shard has not reported or has not trained yet.
fn missing(_: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    compare_reports(collection, Note, |pair| {
        let index = pair.planned?;
        if is_true(index, "isBuilding") {
            return None;
        }

        let cause = match pair.reported {
            None => "the index is planned, but the leader has not reported it".to_owned(),
            Some(reported) => match unready_training_state(reported)? {
                "unusable" => {
                    let reason = child_str(reported, "errorMessage").unwrap_or("its trainingState is unusable");
                    format!("the vector index waits for documents that it can be trained on: {reason}")
                }
                state => format!("the vector index is still {state}"),
            },
        };
        let consequence = format!("cannot use the index {} yet", label(index));
        Some(Discrepancy { consequence, cause })
    })
}

/// Reports an index whose `fields` or `unique` differ. An attribute that only one side has is no difference.
fn mismatch(_: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    compare_reports(collection, Note, |pair| {
        let planned = pair.planned?;
        let reported = pair.reported?;
        let differs = |key: &str| {
            planned
                .get(key)
                .zip(reported.get(key))
                .is_some_and(|(plan, report)| plan != report)
        };

        // The fields of views and inverted indexes are objects, to which the servers add attributes.
        let first_field_name = || planned.get("fields")?.as_array()?.first()?.as_str();
        let has_other_fields = differs("fields") && first_field_name().is_some();
        let is_different = differs("unique") || has_other_fields;
        if !is_different || is_true(planned, "isBuilding") {
            return None;
        }

        let cause = format!(
            "the index {} has different fields than planned, or differs in \"unique\"",
            label(planned)
        );
        let consequence = "may give wrong results in queries".to_owned();
        Some(Discrepancy { consequence, cause })
    })
}

fn leftover(_: &Snapshot, collection: &Collection<'_>) -> Vec<Problem> {
    compare_reports(collection, Leftover, |pair| {
        let index = pair.reported?;
        // An entry with an error stands for an index that could not be created.
        if pair.planned.is_some() || is_true(index, "error") {
            return None;
        }

        let cause = format!(
            "the index {} is reported, but not planned: the leader has not dropped it",
            label(index)
        );
        let consequence = "may use more disk space than needed".to_owned();
        Some(Discrepancy { consequence, cause })
    })
}
