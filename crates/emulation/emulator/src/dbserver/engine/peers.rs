//! Requests to other servers: one at a time to each server, with the messages of all logs.
//!
//! A queue holds the names of logs rather than messages. A message is created only when its batch is sent, so it
//! includes the entries that were appended while the previous request was in flight.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use agencysh_model::{LogName, ServerId};
use axum::http::{Method, StatusCode};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::{EngineCommand, LogEngine, RunningLog};
use crate::dbserver::log::message::{AppendEntries, AppendResponse};
use crate::environment;
use crate::member::PeerError;

pub(crate) const APPEND_PATH: &str = "/_api/log/internal/append";

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_BATCH_MESSAGES: usize = 400;
/// Approximate size of the entries in a batch.
const MAX_BATCH_BYTES: usize = 4 << 20;

/// Messages of several logs to one server.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(crate) struct AppendBatch {
    /// The receiver. Another server may reuse its port.
    pub(crate) to: ServerId,
    pub(crate) messages: Vec<BatchedAppend>,
}

#[derive(Debug, Deserialize, Serialize)]
pub(crate) struct BatchedAppend {
    #[serde(flatten)]
    pub(crate) log: LogName,
    pub(crate) append: AppendEntries,
}

#[derive(Debug, Default, Deserialize, Serialize)]
pub(crate) struct BatchResponse {
    /// In the order of the messages.
    #[serde(default)]
    pub(crate) responses: Vec<AppendResponse>,
}

/// The logs that have messages for another server.
#[derive(Debug, Default)]
pub(super) struct PeerQueue {
    pub(super) pending_logs: BTreeSet<LogName>,
    /// True while a request to the server is in flight.
    is_busy: bool,
}

impl PeerQueue {
    /// Takes logs off the queue and creates their next messages, until the queue is empty or a batch is full.
    fn take_messages(
        &mut self,
        logs: &mut BTreeMap<LogName, RunningLog>,
        to: &ServerId,
        now: Instant,
    ) -> Vec<BatchedAppend> {
        let mut messages = Vec::new();
        let mut bytes = 0;
        while messages.len() < MAX_BATCH_MESSAGES && bytes < MAX_BATCH_BYTES {
            let Some(log) = self.pending_logs.pop_first() else {
                break;
            };
            if let Some(running) = logs.get_mut(&log)
                && let Some(append) = running.participant.next_append_entries(to, now)
            {
                let sizes = append.entries.iter().map(|entry| entry.approximate_bytes());
                bytes += sizes.sum::<usize>();
                messages.push(BatchedAppend { log, append });
            }
        }
        messages
    }
}

impl LogEngine {
    /// Sends pending messages to all servers without a request in flight.
    pub(super) fn send_batches(&mut self, now: Instant) {
        let ready: Vec<ServerId> = self
            .peers
            .iter()
            .filter(|(_, peer)| !peer.is_busy && !peer.pending_logs.is_empty())
            .map(|(id, _)| id.clone())
            .collect();
        for to in ready {
            self.send_batch(to, now);
        }
    }

    /// Sends one batch in a separate task. If the server is known but has no endpoint, its logs stay in the queue.
    fn send_batch(&mut self, to: ServerId, now: Instant) {
        let Some(peer) = self.peers.get_mut(&to) else { return };
        let Some(endpoint) = self.tree.endpoint(&to).map(str::to_owned) else {
            if !self.reboot_ids.contains_key(&to) {
                // The server was removed. Logs that still need it add it again.
                self.peers.remove(&to);
            }
            return;
        };

        let batch = AppendBatch {
            to: to.clone(),
            messages: peer.take_messages(&mut self.logs, &to, now),
        };
        if batch.messages.is_empty() {
            return;
        }

        peer.is_busy = true;
        let peers = self.member.peers.clone();
        environment::spawn_in(&mut self.tasks, async move {
            let response = peers
                .send_json(&endpoint, Method::POST, APPEND_PATH, Some(&batch), REQUEST_TIMEOUT)
                .await;
            Box::new(move |engine: &mut Self| engine.handle_batch_response(&to, batch.messages, response))
                as EngineCommand
        });
    }

    /// Passes each response to the log that sent the message. Responses are matched by position, so unless there is
    /// exactly one for each message, all messages count as failed.
    fn handle_batch_response(
        &mut self,
        to: &ServerId,
        sent: Vec<BatchedAppend>,
        response: Result<(StatusCode, BatchResponse), PeerError>,
    ) {
        let now = Instant::now();
        let Some(peer) = self.peers.get_mut(to) else { return };
        peer.is_busy = false;

        let responses = match response {
            Ok((StatusCode::OK, batch)) if batch.responses.len() == sent.len() => {
                batch.responses.into_iter().map(Some).collect()
            }
            failure => {
                log_debug!("a DB-server accepts no entries to={:?} response={failure:?}", &**to);
                vec![None; sent.len()]
            }
        };

        for (BatchedAppend { log, append }, response) in sent.into_iter().zip(responses) {
            if let Some(running) = self.logs.get_mut(&log) {
                match response {
                    Some(response) => running.participant.handle_response(to, response, now),
                    None => running
                        .participant
                        .request_failed(to, append.term, append.sequence, now),
                }
                self.dirty.insert(log);
            }
        }
    }
}
