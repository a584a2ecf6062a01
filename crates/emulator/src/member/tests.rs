//! Helpers of unit tests: an in-memory agency for transactions, and members without registration and HTTP server.

use std::sync::atomic::AtomicU64;

use serde_json::Value as Json;

use super::{AgencyView, Member, MemberAgency, MemberConfig, MemberRole, PeerClient, Suspension};
use crate::partition::Link;
use agencysh_agency::Store;
use agencysh_agency::store::transaction::{self, TransactionOutcome as Outcome};
use agencysh_client::AgencyClient;
use agencysh_model::{Transaction, Tree};

#[derive(Debug, Default)]
pub(super) struct Agency(Store);

impl Agency {
    /// Returns whether the preconditions held.
    pub(super) fn run(&mut self, transaction: &Transaction) -> bool {
        match transaction::apply(&mut self.0, &transaction.to_value()) {
            Outcome::Applied { .. } => true,
            Outcome::PreconditionFailed { .. } => false,
            wrong => panic!("{wrong:?}: {transaction:?}"),
        }
    }

    pub(super) fn set(&mut self, path: &str, value: Json) {
        assert!(self.run(&Transaction::new().set(path, value)));
    }

    pub(super) fn tree(&self) -> Tree {
        Tree::new(self.0.root().clone())
    }

    /// Value at a path, or `null`.
    pub(super) fn json(&self, path: &str) -> Json {
        self.tree().get(path).map(Json::from).unwrap_or_default()
    }
}

/// Configuration without a reachable agency.
pub(super) fn config(role: MemberRole) -> MemberConfig {
    MemberConfig::new(role, "tcp://127.0.0.1:1", Vec::new())
}

impl Member {
    /// A DB-server whose agency view is not updated.
    pub(crate) fn without_view(id: &str, agency: MemberAgency) -> Self {
        Self {
            id: id.into(),
            role: MemberRole::DbServer,
            suspension: Suspension::default(),
            view: AgencyView::default(),
            agency,
            peers: PeerClient::new(None, Link::default()),
            reboot_id: AtomicU64::new(0),
        }
    }

    /// A member whose view follows the agency.
    pub(crate) fn for_test(role: MemberRole, client: AgencyClient) -> Self {
        let agency = MemberAgency::start(client.clone(), Suspension::default());
        let mut member = Self::without_view(&format!("{}-test", role.id_prefix()), agency);
        member.role = role;
        member.adopt_reboot_id(1);
        let (view, suspension) = (member.view.clone(), member.suspension.clone());
        tokio::spawn(async move { view.poll_changes(client, suspension).await });
        member
    }
}
