//! The client for asynchronous programs.
//!
//! The protocol (`retry`, `once`) is written once, as asynchronous functions. The blocking client runs them with
//! [`finish`](super::finish): its requests and sleeps block, so that they never yield.

use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::status::LEADER_STATE_PATH;
use super::{AgencyClient, Agent, ClientOptions, PollResult, Result, Transaction, WriteOutcome};
use crate::agent_config::CONFIG_PATH;
use crate::{AsyncTransport, log};
use agencysh_control::{Backoff, RunControl, Stop};

/// The source of time and randomness of a client.
#[derive(Clone, Copy)]
pub(super) enum Runtime<'a> {
    Blocking(&'a RunControl),
    Async(&'a dyn AsyncTransport),
}

impl Runtime<'_> {
    pub(super) fn now(self) -> Instant {
        match self {
            Self::Blocking(control) => control.environment().now(),
            Self::Async(transport) => transport.now(),
        }
    }

    pub(super) fn random(self) -> u64 {
        match self {
            Self::Blocking(control) => control.environment().random(),
            Self::Async(transport) => transport.random(),
        }
    }

    pub(super) fn backoff(self) -> Backoff {
        match self {
            Self::Blocking(control) => control.services().backoff(),
            Self::Async(_) => Backoff::default(),
        }
    }

    pub(super) fn request_timeout(self, timeout: Duration) -> Duration {
        match self {
            Self::Blocking(control) => control.request_timeout(timeout),
            Self::Async(_) => timeout,
        }
    }

    pub(super) async fn sleep(self, duration: Duration) -> Result<(), Stop> {
        match self {
            Self::Blocking(control) => {
                log::agency(control, || format!("pausing for {:.3} s", duration.as_secs_f64()));
                control.sleep(duration).and_then(|()| control.check())
            }
            Self::Async(transport) => {
                transport.sleep(duration).await;
                Ok(())
            }
        }
    }
}

/// A client of one agency for asynchronous programs; clones share the likely leader. The methods mirror
/// [`AgencyClient`], with the same retries, guarantees and errors. An operation ends when its future is dropped.
#[derive(Clone, Debug)]
pub struct AsyncAgencyClient(AgencyClient);

#[allow(clippy::missing_errors_doc, reason = "see the methods of the blocking client")]
impl AsyncAgencyClient {
    /// Creates a client whose requests are sent by `transport`, which is in charge of TLS, too.
    pub fn new(options: ClientOptions, transport: Arc<dyn AsyncTransport>) -> Result<Self> {
        let client = AgencyClient::new(options, RunControl::default())?;
        Ok(Self(AgencyClient {
            transport: Some(transport),
            ..client
        }))
    }

    /// A client with a different per-operation timeout. It tracks the leader separately.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Self {
        Self(self.0.with_control(RunControl::default()).with_timeout(timeout))
    }

    /// See [`AgencyClient::endpoints`].
    pub fn endpoints(&self) -> Vec<String> {
        self.0.endpoints()
    }

    /// See [`AgencyClient::read`].
    pub async fn read(&self, paths: &[&str]) -> Result<Value> {
        self.0.read_with_budget(paths, &self.0.budget()).await
    }

    /// See [`AgencyClient::write`].
    pub async fn write(&self, transactions: &[Transaction]) -> Result<WriteOutcome> {
        self.0.send_write(transactions).await
    }

    /// See [`AgencyClient::transact`].
    pub async fn transact(&self, items: &[Value]) -> Result<(u16, Vec<Value>)> {
        self.0.send_transact(items).await
    }

    /// See [`AgencyClient::transient`].
    pub async fn transient(&self, items: &[Value]) -> Result<Vec<Value>> {
        self.0.send_transient(items).await
    }

    /// See [`AgencyClient::poll`].
    pub async fn poll<V: DeserializeOwned>(&self, index: u64, timeout: Duration) -> Result<PollResult<V>> {
        self.0.send_poll(index, timeout).await
    }

    /// The configuration of the likely leader; see [`AgencyClient::config`].
    pub async fn config(&self) -> Result<Value> {
        self.0.get_json(CONFIG_PATH, &self.0.budget()).await
    }

    /// Tree and log of the leader; see [`AgencyClient::state`].
    pub async fn state(&self) -> Result<Value> {
        self.0.get_json(LEADER_STATE_PATH, &self.0.budget()).await
    }

    /// See [`AgencyClient::agents`].
    pub async fn agents(&self) -> Result<Vec<Agent>> {
        self.0.agents_in(&self.config().await?)
    }
}
