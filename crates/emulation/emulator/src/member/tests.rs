//! Helpers of unit tests: an in-memory agency for transactions, and members without registration and HTTP server.

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use agencysh_client::http::Endpoint;
use agencysh_client::{AsyncAgencyClient, ClientOptions};
use agencysh_model::{Transaction, Tree};
use agencysh_store::Store;
use agencysh_store::store::transaction::{self, TransactionOutcome as Outcome};
use serde_json::Value as Json;

use super::{AgencyView, Member, MemberAgency, MemberConfig, MemberRole, PeerClient};
use crate::environment;
use crate::web::FailurePoints;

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
    pub(crate) fn without_view(id: &str, client: AsyncAgencyClient) -> Self {
        Self {
            id: id.into(),
            role: MemberRole::DbServer,
            view: AgencyView::default(),
            agency: MemberAgency::start(client),
            peers: PeerClient::new(None),
            failure_points: FailurePoints::default(),
            reboot_id: AtomicU64::new(0),
        }
    }

    /// A DB-server without a reachable agency.
    pub(crate) fn without_agency(id: &str) -> Self {
        let endpoints = vec![Endpoint::parse("tcp://127.0.0.1:1").unwrap()];
        let options = ClientOptions {
            endpoints,
            ..ClientOptions::default()
        };
        let client = AsyncAgencyClient::new(options, Arc::new(PeerClient::new(None))).unwrap();
        Self::without_view(id, client)
    }

    /// A member whose view follows the agency.
    pub(crate) fn for_test(role: MemberRole, client: AsyncAgencyClient) -> Self {
        let mut member = Self::without_view(&format!("{}-test", role.id_prefix()), client.clone());
        member.role = role;
        member.adopt_reboot_id(1);
        environment::spawn(member.view.clone().poll_changes(client));
        member
    }
}
