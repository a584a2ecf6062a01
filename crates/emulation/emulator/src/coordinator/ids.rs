//! Ids that are unique in a cluster, reserved in the agency in blocks (cluster-model.md §7.2).

use std::ops::Range;

use agencysh_model::{Transaction, paths};
use agencysh_store::ErrorCode;

use super::Coordinator;
use super::http_json::bad_request;
use crate::web::{ApiError, ApiResult};

/// Number of ids that are reserved at a time.
pub(super) const ID_BLOCK_SIZE: u64 = 1_000_000;
/// The agency increments signed integers.
const MAX_ID: u64 = i64::MAX as u64;

/// Ids that are reserved in the agency and not yet used.
pub(super) type ReservedIds = tokio::sync::Mutex<Range<u64>>;

impl Coordinator {
    pub(super) async fn unique_id(&self) -> ApiResult<u64> {
        self.unique_ids(1).await
    }

    /// Returns the first of `count` consecutive ids.
    pub(super) async fn unique_ids(&self, count: u64) -> ApiResult<u64> {
        let mut reserved = self.reserved_ids.lock().await;
        if reserved.end - reserved.start < count {
            let minimum = 0;
            *reserved = self.reserve_ids(ID_BLOCK_SIZE.max(count), minimum).await?;
        }

        let first = reserved.start;
        reserved.start += count;
        Ok(first)
    }

    /// As [`Self::unique_ids`]; these and all later ids are at least `minimum`.
    pub(super) async fn unique_ids_at_least(&self, count: u64, minimum: u64) -> ApiResult<u64> {
        let mut reserved = self.reserved_ids.lock().await;
        // The rest of the block is given up, as its ids are too small.
        if reserved.start < minimum {
            *reserved = 0..0;
        }
        Ok(self.reserve_ids(count, minimum).await?.start)
    }

    /// Reserves `count` ids, none below `minimum`, by a compare-and-swap of `Sync/LatestID`. Despite its name, that is
    /// the next free id: if it is 10 and the count is 3, the result is `10..13` and it becomes 13.
    async fn reserve_ids(&self, count: u64, minimum: u64) -> ApiResult<Range<u64>> {
        self.read_and_write(|tree| {
            let latest = tree.number(paths::LATEST_ID).ok_or_else(|| {
                let message = "Sync/LatestID in the agency is not a number";
                ApiError::new(ErrorCode::HttpServiceUnavailable, message)
            })?;

            let first = latest.max(minimum).max(1);
            let after = first.checked_add(count).filter(|after| *after <= MAX_ID);
            let after = after.ok_or_else(|| bad_request("no ids are left"))?;

            let transaction = Transaction::new().set(paths::LATEST_ID, after);
            Ok((transaction.when_equal(paths::LATEST_ID, latest), first..after))
        })
        .await
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::json;

    use super::*;
    use crate::coordinator::tests::TestCluster;

    /// Spec: S2
    #[tokio::test(start_paused = true)]
    async fn coordinators_and_scripts_never_get_the_same_number() {
        let cluster = TestCluster::bootstrapped();
        let crdn1 = cluster.coordinator("CRDN-1");
        let crdn2 = cluster.coordinator("CRDN-2");
        let mut seen = BTreeSet::new();
        for _ in 0..3 {
            assert!(seen.insert(crdn1.unique_id().await.unwrap()));
            assert!(seen.insert(crdn2.unique_id().await.unwrap()));
            assert!(seen.insert(cluster.tree().number(paths::LATEST_ID).unwrap()));
            cluster.apply(Transaction::new().increment(paths::LATEST_ID));
            let first = crdn1.unique_ids(ID_BLOCK_SIZE - 1).await.unwrap();
            assert!(seen.range(first..first + ID_BLOCK_SIZE - 1).next().is_none());
            seen.extend([first, first + ID_BLOCK_SIZE - 2]);
        }

        assert_eq!(crdn2.unique_ids_at_least(2, 1 << 40).await.unwrap(), 1 << 40);
        assert!(crdn2.unique_id().await.unwrap() > (1 << 40) + 1);
    }

    /// Spec: S2
    #[tokio::test(start_paused = true)]
    async fn a_stale_view_reserves_no_id_twice() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.freeze();
        cluster.apply(Transaction::new().set(paths::LATEST_ID, 500));
        let thawing = async {
            tokio::task::yield_now().await;
            cluster.thaw();
        };
        let (id, ()) = tokio::join!(coordinator.unique_id(), thawing);
        assert_eq!(id.unwrap(), 500);
    }

    /// Spec: cluster-model.md §7.2
    #[tokio::test(start_paused = true)]
    async fn an_invalid_counter_yields_no_id() {
        for garbage in [
            json!("x"),
            json!(-5),
            json!([1]),
            json!(u64::MAX),
            json!(i64::MAX),
            json!(i64::MAX - 5),
        ] {
            let cluster = TestCluster::bootstrapped();
            cluster.set(paths::LATEST_ID, garbage.clone());
            assert!(cluster.coordinator("CRDN-1").unique_id().await.is_err(), "{garbage}");
            assert_eq!(cluster.json(paths::LATEST_ID), garbage);
        }
    }
}
