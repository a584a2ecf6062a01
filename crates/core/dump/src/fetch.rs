//! Requests the data of one agent and streams the responses into parts of the dump.
//!
//! An agent is asked for its configuration, its state with the log, and its tree. The configuration comes first,
//! because it tells whether the agent leads, and thus how to read the tree. Dumps are mostly taken when something is
//! broken, so a failed request is recorded for the manifest and the next one is still sent.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use agencysh_client::http::{Endpoint, HttpError, Identity, Request, Response};
use agencysh_client::{AgencyClient, ClientError};
use agencysh_control::RunControl;
use agencysh_os::with_causes;
use serde_json::{Value, json};
use tempfile::SpooledTempFile;

use super::filter::{Filter, mask};
use super::manifest::{AgentRecord, COORDINATOR, ErrorRecord, FileRecord};
use super::options::{AgentProcessState, DumpTarget};
use super::pack::{DumpWriter, NamedPart, PartWriter, finish_part};
use crate::kinds;

/// Maximum size of configurations and error responses that are kept in memory.
const MAX_PREFIX_BYTES: usize = 1 << 20;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// An agent whose data is fetched.
pub(super) struct AgentToFetch<'a> {
    pub(super) target: &'a DumpTarget,
    /// Suffix of its file names.
    pub(super) label: &'a str,
    /// Number of bytes received from it.
    pub(super) received: &'a AtomicU64,
}

#[derive(Default)]
pub(super) struct FetchedAgent {
    pub(super) record: AgentRecord,
    pub(super) parts: Vec<NamedPart>,
    /// True if the agent responded to any request.
    pub(super) responded: bool,
}

impl FetchedAgent {
    fn add_file(&mut self, name: String, is_json: bool, packed: SpooledTempFile, bytes: u64) {
        self.record.files.push(FileRecord {
            name: name.clone(),
            bytes,
        });
        self.parts.push(NamedPart { name, is_json, packed });
    }

    fn add_error(&mut self, file: &str, kind: &str, status: Option<u16>, message: String) {
        self.record.errors.push(ErrorRecord {
            file: file.to_owned(),
            kind: kind.to_owned(),
            status,
            message,
        });
    }

    /// Records a request that got no complete response.
    fn add_request_error(&mut self, file: &str, error: &ClientError) {
        let status = None;
        if matches!(error, ClientError::Stopped(_)) {
            let message = "timeout of the dump".to_owned();
            self.add_error(file, kinds::DUMP_TIMEOUT, status, message);
        } else {
            self.add_error(file, error.kind(), status, with_causes(error));
        }
    }

    fn add_bad_answer(&mut self, file: &str, problem: String) {
        self.add_error(file, kinds::AGENCY_BAD_ANSWER, Some(200), problem);
    }

    /// Records whether the agent leads according to its configuration, and its id unless that is known already.
    fn record_identity(&mut self, config: &Value) {
        let Some(id) = config.pointer("/configuration/id").and_then(Value::as_str) else {
            return;
        };
        let leader = config.get("leaderId").and_then(Value::as_str);
        self.record.leader = Some(leader == Some(id));
        self.record.id.get_or_insert_with(|| id.to_owned());
    }

    /// Adds the results of another request, which replace files with the same name.
    fn merge(&mut self, other: Self) {
        let is_replaced = |name: &String| other.parts.iter().any(|part| part.name == *name);
        self.parts.retain(|part| !is_replaced(&part.name));
        self.record.files.retain(|file| !is_replaced(&file.name));

        self.parts.extend(other.parts);
        self.record.files.extend(other.record.files);
        self.record.errors.extend(other.record.errors);
        self.responded |= other.responded;
    }
}

/// A request whose response becomes a file of the dump.
#[derive(Clone, Copy)]
struct FileRequest {
    /// File name without the agent's label and the extension.
    file: &'static str,
    target: &'static str,
    /// Body of a POST request; empty for GET.
    body: &'static str,
    /// Only this member of the response is stored.
    member: Option<&'static str>,
}

impl FileRequest {
    /// The name of an agent's file, without the extension.
    fn file_of(self, agent: &AgentToFetch<'_>) -> String {
        format!("{}_{}", self.file, agent.label)
    }
}

const fn get(file: &'static str, target: &'static str) -> FileRequest {
    FileRequest {
        file,
        target,
        body: "",
        member: None,
    }
}

const CONFIG: FileRequest = get("agencyConfig", "/_api/agency/config");
const STATE: FileRequest = get("agencyState", "/_api/agency/state");
/// The state of the leading agent, through a coordinator.
const COORDINATOR_STATE: FileRequest = get("agencyState", "/_api/cluster/agency-dump");
/// The tree of the leader. Naming one key that begins with a dot makes the agent return all such keys.
const READ: FileRequest = FileRequest {
    body: r#"[["/","/arango/.license"]]"#,
    ..get("agencyPlan", "/_api/agency/read")
};
/// The tree of any agent. A follower's tree is older than its log.
const STORES: FileRequest = FileRequest {
    member: Some("read_db"),
    ..get("agencyPlan", "/_api/agency/stores")
};

pub(super) struct Fetcher<'a> {
    pub(super) client: &'a AgencyClient,
    pub(super) control: RunControl,
    pub(super) request_timeout: Duration,
    pub(super) archive: &'a DumpWriter,
}

impl Fetcher<'_> {
    /// Fetches configuration, state and tree of an agent.
    ///
    /// # Errors
    /// The dump cannot be written. Errors of the agent are recorded.
    pub(super) fn fetch_agent(&self, agent: &AgentToFetch<'_>) -> io::Result<FetchedAgent> {
        let record = new_record(agent.target);
        let mut fetched = FetchedAgent {
            record: record.clone(),
            ..FetchedAgent::default()
        };
        if record.skipped.is_some() {
            return Ok(fetched);
        }

        let config = self.fetch_file(agent, &mut fetched, CONFIG)?;
        // A server without the agency's API may be a coordinator.
        if config.is_none() && fetched.record.errors.iter().any(means_no_agency_api) {
            // This starts from a fresh record, since the missing configuration is no error for a coordinator.
            let mut dump = FetchedAgent {
                record,
                ..FetchedAgent::default()
            };
            if self.fetch_file(agent, &mut dump, COORDINATOR_STATE)?.is_some() {
                dump.record.plan_source = Some(COORDINATOR.to_owned());
                return Ok(dump);
            }
            fetched.merge(dump);
            return Ok(fetched);
        }

        // Without a valid response, `fetch_file` has recorded the error.
        if let Some(config) = config {
            match parse_config(&config) {
                Ok(config) => fetched.record_identity(&config),
                Err(problem) => fetched.add_bad_answer(&CONFIG.file_of(agent), problem),
            }
        }

        self.fetch_file(agent, &mut fetched, STATE)?;
        self.fetch_tree(agent, &mut fetched)?;
        Ok(fetched)
    }

    /// Fetches the tree with `READ` from the leader, and with `STORES` from any other agent or if that read fails.
    fn fetch_tree(&self, agent: &AgentToFetch<'_>, fetched: &mut FetchedAgent) -> io::Result<()> {
        // The leader may have lost its leadership; the error is only kept if `stores` fails, too.
        let mut attempt = FetchedAgent::default();
        let is_leader = fetched.record.leader == Some(true);
        if is_leader && self.fetch_file(agent, &mut attempt, READ)?.is_some() {
            fetched.record.plan_source = Some("read".to_owned());
        } else if self.fetch_file(agent, fetched, STORES)?.is_some() {
            fetched.record.plan_source = Some("stores".to_owned());
            return Ok(());
        }

        fetched.merge(attempt);
        Ok(())
    }

    /// Fetches one file; returns the beginning of a valid response.
    ///
    /// The file and any error of the agent are added to `fetched`. `Ok(None)` means that the agent has failed, and
    /// `Err` that the dump cannot be written.
    fn fetch_file(
        &self,
        agent: &AgentToFetch<'_>,
        fetched: &mut FetchedAgent,
        request: FileRequest,
    ) -> io::Result<Option<Vec<u8>>> {
        let file = request.file_of(agent);
        let filter = Filter::new(self.archive.start_part()?, request.member);
        let mut sink = FilteringSink {
            filter,
            prefix: Vec::new(),
            received: agent.received,
        };
        let response = match self.send(agent.target, request, &mut sink) {
            Ok(response) => response,
            // A failure to write ends the dump; failures of the agent are only recorded.
            Err(ClientError::Http(HttpError::Sink { source, .. })) => return Err(source),
            Err(error) => {
                fetched.add_request_error(&file, &error);
                return Ok(None);
            }
        };

        fetched.responded = true;
        if response.status != 200 {
            self.store_error(fetched, &file, &response, &sink.prefix)?;
            return Ok(None);
        }

        let (part, summary) = sink.filter.finish()?;
        let is_json = summary.is_json;
        if !is_json {
            // The body is kept to show what the agent sent.
            fetched.add_file(format!("{file}.txt"), is_json, finish_part(part)?, summary.bytes);
            fetched.add_bad_answer(&file, "the response is not JSON".to_owned());
            return Ok(None);
        }
        if let Some(name) = request.member
            && !summary.has_member
        {
            fetched.add_bad_answer(&file, format!("the response has no member '{name}'"));
            return Ok(None);
        }

        fetched.add_file(format!("{file}.json"), is_json, finish_part(part)?, summary.bytes);
        Ok(Some(sink.prefix))
    }

    fn send(
        &self,
        agent: &DumpTarget,
        file: FileRequest,
        sink: &mut FilteringSink<'_>,
    ) -> Result<Response, ClientError> {
        let method = if file.body.is_empty() { "GET" } else { "POST" };
        let mut request = Request::new(method, format!("{}{}", agent.url, file.target))
            .auth(self.client.auth().header()?)
            // The dump compresses it anyway.
            .header("accept-encoding", "identity")
            .timeout(self.request_timeout)
            .connect_timeout(CONNECT_TIMEOUT);
        if !file.body.is_empty() {
            request = request.header("content-type", "application/json").body(file.body);
        }
        if let Ok(endpoint) = Endpoint::parse(&agent.url) {
            // An endpoint that the user gave may be a load balancer in front of the agents.
            let identity = match &agent.id {
                Some(id) if !self.client.known_servers().is_given(&endpoint) => Identity::Agent(id.clone()),
                _ => Identity::AnyAgent,
            };
            request.recipient = self.client.recipient(&endpoint, identity);
        }
        Ok(self.client.http().send_to(request, &self.control, |_| Some(sink))?)
    }

    /// Stores a response with a status other than 200 as `FILE.error.json`.
    fn store_error(&self, fetched: &mut FetchedAgent, file: &str, response: &Response, body: &[u8]) -> io::Result<()> {
        let masked = mask(body)?;
        let value: Value = serde_json::from_slice(&masked).unwrap_or_else(|_| String::from_utf8_lossy(&masked).into());
        let headers: BTreeMap<_, _> = response.headers.iter().cloned().collect();
        let text = json!({ "status": response.status, "headers": headers, "body": value });

        // The text is masked again, because headers may contain secrets, too.
        let packed = self.archive.write_part(&mask(format!("{text:#}\n").as_bytes())?)?;
        let is_json = true;
        fetched.add_file(format!("{file}.error.json"), is_json, packed, body.len() as u64);

        let server_message = value.get("errorMessage").unwrap_or(&value["message"]);
        let is_redirect = response.header("location").is_some() && matches!(response.status, 300..=399);
        let reason = if is_redirect {
            "a redirect, which is not followed"
        } else if response.status == 401 {
            self.client.auth().rejection_reason()
        } else {
            server_message.as_str().unwrap_or(&response.message)
        };
        let message = format!("status {}: {reason}", response.status);
        fetched.add_error(file, kinds::AGENCY_REFUSED, Some(response.status), message);
        Ok(())
    }
}

/// Parses a configuration whose syntax the filter has accepted. It may still be too large, or have an invalid value.
fn parse_config(prefix: &[u8]) -> Result<Value, String> {
    serde_json::from_slice(prefix).map_err(|error| {
        let reason = if error.is_eof() {
            format!("it is larger than {MAX_PREFIX_BYTES} bytes")
        } else {
            error.to_string()
        };
        format!("the configuration cannot be parsed, so it is unknown whether this agent leads: {reason}")
    })
}

fn means_no_agency_api(error: &ErrorRecord) -> bool {
    matches!(error.status, Some(404 | 405 | 501))
}

/// The record of an agent before any request. Only an agent that is alive gets requests.
fn new_record(agent: &DumpTarget) -> AgentRecord {
    let (state, exit, skipped) = match &agent.state {
        AgentProcessState::Alive => ("alive", None, None),
        AgentProcessState::Dead { end } => ("dead", Some(end.clone()), Some(format!("it exited: {end}"))),
        AgentProcessState::Suspended => ("suspended", None, Some("it is suspended".to_owned())),
    };

    AgentRecord {
        name: agent.name.clone(),
        id: agent.id.clone(),
        pid: agent.pid,
        url: agent.url.clone(),
        state: state.to_owned(),
        exit,
        skipped,
        ..AgentRecord::default()
    }
}

/// Passes a response body to the filter.
struct FilteringSink<'r> {
    filter: Filter<PartWriter>,
    /// The first [`MAX_PREFIX_BYTES`], unfiltered.
    prefix: Vec<u8>,
    received: &'r AtomicU64,
}

impl Write for FilteringSink<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.received.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        let room = MAX_PREFIX_BYTES - self.prefix.len();
        self.prefix.extend_from_slice(&bytes[..bytes.len().min(room)]);
        self.filter.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
