//! A client that writes documents in the background, records the outcome of each write, and checks the result.
//!
//! Several workers share one schedule, so that the rate holds while requests hang. Only one of them has a key at a
//! time, which keeps its history in order. A simulation runs each worker as a task, so that a seed reproduces it. In
//! real time, each has a thread, on which requests and sleeps block.
//!
//! A `Writer` is the caller's handle, each worker runs a copy of the `Workload`, and they meet in the `WriterState`. In
//! the end the writer reads all documents back, and `history` compares them with the recorded outcomes.

mod history;

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agencysh_client::connection::{Connection, PATH_SEGMENT, with_database};
use agencysh_client::http::{Auth, HttpClient, HttpError, Request, Response};
use agencysh_client::{AsyncTransport, BoxFuture, ClientAuth, finish};
use agencysh_control::{RunControl, Stop};
use agencysh_os::detached::spawn_detached;
use agencysh_os::lock;
use agencysh_os::poll;
use percent_encoding::utf8_percent_encode;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use history::{DocumentState, RecordedRequest, RequestKind, RequestOutcome, UPDATE_PREFIX};

pub use history::Anomaly;

const STOP_POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The highest number of requests in flight.
const MAX_WORKERS: u32 = 64;
const KEYS_PER_READ: usize = 1000;
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// The target, operations and rate of a [`Writer`].
#[derive(Debug, Clone, Copy)]
pub struct WriterOptions<'a> {
    /// The base URLs of the coordinators that get the requests in turn, besides the server of the connection.
    pub other_servers: &'a [String],
    /// Name of the database.
    pub database: &'a str,
    /// Name of the collection, which must be sharded by `_key`.
    pub collection: &'a str,
    /// Minimum time between the starts of two consecutive writes.
    pub interval: Duration,
    /// Timeout of one write.
    pub timeout: Duration,
    /// Whether the writer also updates the documents that it has inserted.
    pub updates: bool,
    /// Whether it also removes them.
    pub removes: bool,
    /// Seed for the choice of operations and documents.
    pub seed: u64,
}

impl WriterOptions<'_> {
    /// The operations to draw from, each repeated according to its weight.
    fn operation_mix(&self) -> Vec<RequestKind> {
        // Removals are rarer than inserts, so that documents of every age remain for the final check.
        let mut operations = vec![RequestKind::Insert; 2];
        if self.updates {
            operations.extend([RequestKind::Update; 2]);
        }
        if self.removes {
            operations.push(RequestKind::Remove);
        }
        operations
    }

    /// Enough workers that one is free even if every request runs into its timeout, up to [`MAX_WORKERS`].
    fn worker_count(&self) -> u32 {
        // One worker waits for the next start, so the intervals of the others have to span a whole timeout.
        let mut count: u32 = 0;
        while count < MAX_WORKERS && self.interval * count.saturating_sub(1) < self.timeout {
            count += 1;
        }
        count
    }
}

/// The key of each write of a [`Writer`] by outcome, each list in the order of the writes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Writes {
    /// The server has confirmed these.
    pub acknowledged: Vec<String>,
    /// These were rejected, or never sent.
    pub failed: Vec<String>,
    /// These may have been applied, or may still be.
    pub unknown: Vec<String>,
    /// The number of failed and unknown writes for each error message.
    pub errors: BTreeMap<String, u64>,
}

impl Writes {
    fn record(&mut self, key: String, outcome: RequestOutcome) {
        let (keys, message) = match outcome {
            RequestOutcome::Acknowledged => return self.acknowledged.push(key),
            RequestOutcome::Failed(message) => (&mut self.failed, message),
            RequestOutcome::Unknown(message) => (&mut self.unknown, message),
        };
        keys.push(key);
        *self.errors.entry(message).or_default() += 1;
    }
}

/// Why a [`Writer`] could not read its documents.
#[derive(Debug, thiserror::Error)]
pub enum ReadBackError {
    /// The run was interrupted, or its deadline has passed.
    #[error(transparent)]
    Stopped(#[from] Stop),
    /// There was no response, or one that leaves the state of a document open.
    #[error("{0}")]
    Failed(String),
}

/// Returns the outcome of a request, and the state in which it found the document.
fn interpret(operation: RequestKind, key: &str, response: &Response) -> (RequestOutcome, Option<DocumentState>) {
    let body = || serde_json::from_slice::<Value>(&response.body).unwrap_or_default();
    match (response.status, operation) {
        // This may be the sign-in page of a gateway.
        (200..=202, _) if !body().is_object() => (RequestOutcome::Unknown(error_message(response)), None),
        (200..=202, RequestKind::Insert) => (RequestOutcome::Acknowledged, None),
        (200..=202, RequestKind::Read) => (RequestOutcome::Acknowledged, DocumentState::of(key, &body())),
        (200..=202, _) => (RequestOutcome::Acknowledged, DocumentState::of(key, &body()["old"])),
        (404, RequestKind::Read | RequestKind::Update) => (
            RequestOutcome::Failed(error_message(response)),
            DocumentState::of(key, &body()),
        ),
        (400 | 401 | 403, _) | (404, RequestKind::Insert) => (RequestOutcome::Failed(error_message(response)), None),
        // The coordinator may have sent the write twice. So even a conflict proves nothing, and neither does a removal
        // that finds no document.
        _ => (RequestOutcome::Unknown(error_message(response)), None),
    }
}

fn error_message(response: &Response) -> String {
    let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
    let message = body["errorMessage"].as_str().unwrap_or(&response.message);
    format!("HTTP {}: {message}", response.status)
}

/// The write that a worker is about to make.
struct NextWrite {
    operation: RequestKind,
    /// The document to update or remove. An insert has none, because its key is made from the number of its request.
    existing_key: Option<String>,
}

/// The state that a writer shares with its workers.
#[derive(Debug)]
struct WriterState {
    /// All requests that have ended, with their keys.
    events: Vec<(String, RecordedRequest)>,
    /// The number of requests that have begun.
    requests: u64,
    writes_in_flight: usize,
    is_stopped: bool,
    /// The earliest time for a write that no worker has claimed yet.
    next_start: Instant,
    /// Separates the keys of several writers in one collection, even if they have the same seed.
    prefix: Option<u64>,
    generator: StdRng,
    /// The keys of the documents that must exist, and that no worker is changing.
    idle_keys: Vec<String>,
}

impl WriterState {
    fn new(started: Instant, seed: u64) -> Self {
        Self {
            events: Vec::new(),
            requests: 0,
            writes_in_flight: 0,
            is_stopped: false,
            next_start: started,
            prefix: None,
            generator: StdRng::seed_from_u64(seed),
            idle_keys: Vec::new(),
        }
    }

    /// Claims the next start, and returns the time until then. Starts that have been missed are not made up for.
    fn claim_start(&mut self, now: Instant, interval: Duration) -> Duration {
        let start = self.next_start.max(now);
        self.next_start = start + interval;
        start - now
    }

    /// Chooses a write, and takes the key of an existing document out of the pool. Returns `None` after the stop.
    fn begin_write(&mut self, operations: &[RequestKind]) -> Option<NextWrite> {
        if self.is_stopped {
            return None;
        }
        self.writes_in_flight += 1;

        // Both are always drawn, so that an outcome does not shift the later choices.
        let operation = operations[self.generator.random_range(0..operations.len())];
        let choice = self.generator.random::<u32>() as usize;
        if operation == RequestKind::Insert || self.idle_keys.is_empty() {
            return Some(NextWrite {
                operation: RequestKind::Insert,
                existing_key: None,
            });
        }
        let key = self.idle_keys.swap_remove(choice % self.idle_keys.len());
        Some(NextWrite {
            operation,
            existing_key: Some(key),
        })
    }

    fn begin_request(&mut self) -> u64 {
        self.requests += 1;
        self.requests
    }
}

/// The document API of one collection.
#[derive(Debug, Clone)]
struct Documents {
    /// Its URL on each server.
    urls: Vec<String>,
    auth: ClientAuth,
}

impl Documents {
    fn new(connection: &Connection, options: &WriterOptions<'_>) -> Self {
        let collection = utf8_percent_encode(options.collection, PATH_SEGMENT);
        let path = with_database(options.database, &format!("/_api/document/{collection}"));
        let servers = std::iter::once(connection.endpoint().url()).chain(options.other_servers.iter().cloned());
        Self {
            urls: servers.map(|server| format!("{server}{path}")).collect(),
            auth: connection.auth().clone(),
        }
    }

    /// Builds a request for the server whose `turn` it is.
    fn request(&self, turn: u64, method: &'static str, suffix: &str, body: Option<Value>) -> Result<Request, String> {
        let auth = self.auth.header().map_err(|error| error.to_string())?;
        let url = &self.urls[usize::try_from(turn).unwrap_or_default() % self.urls.len()];
        let request =
            Request::new(method, format!("{url}{suffix}")).auth(Some(auth.unwrap_or_else(Auth::default_user)));
        Ok(match body {
            Some(body) => request
                .header("content-type", "application/json")
                .body(body.to_string()),
            None => request,
        })
    }
}

/// Writes documents at a steady rate and without retries, until it is stopped or dropped.
#[derive(Debug, derive_more::Display)]
#[display("writer to {name}")]
pub struct Writer {
    /// `DATABASE/COLLECTION`
    name: String,
    documents: Documents,
    http: HttpClient,
    started: Instant,
    progress: Arc<Mutex<WriterState>>,
    /// Controls the threads' requests and sleeps.
    background: RunControl,
}

impl Writer {
    /// Starts to write with the credentials of a connection, in the environment of `control`.
    ///
    /// # Errors
    /// A thread or task cannot be started.
    pub fn start(connection: &Connection, options: WriterOptions<'_>, control: &RunControl) -> io::Result<Self> {
        let started = control.environment().now();
        let writer = Self {
            name: format!("{}/{}", options.database, options.collection),
            documents: Documents::new(connection, &options),
            http: connection.http.clone(),
            started,
            progress: Arc::new(Mutex::new(WriterState::new(started, options.seed))),
            background: RunControl::default(),
        };

        let workload = Workload {
            documents: writer.documents.clone(),
            operations: options.operation_mix(),
            started: writer.started,
            interval: options.interval,
            timeout: options.timeout,
            progress: Arc::clone(&writer.progress),
        };

        for _ in 0..options.worker_count() {
            let workload = workload.clone();
            if let Some(simulation) = agencysh_client::simulation::network(control) {
                simulation.spawn_client(Box::new(|transport| Box::pin(workload.run(transport))))?;
            } else {
                let transport = Arc::new(BlockingTransport {
                    http: connection.http.clone(),
                    control: writer.background.clone(),
                });
                spawn_detached("writer", move || finish(workload.run(transport)))?;
            }
        }
        Ok(writer)
    }

    /// Waits for the writes in flight, and returns all writes.
    ///
    /// # Errors
    /// The deadline passes first.
    pub fn stop(&self, control: &RunControl) -> Result<Writes, Stop> {
        let mut writes = Writes::default();
        for (key, event) in self.final_events(control)? {
            if event.operation != RequestKind::Read {
                writes.record(key, event.outcome);
            }
        }
        Ok(writes)
    }

    /// Stops the writer, reads all its documents, and returns the anomalies in the order of their requests.
    ///
    /// # Errors
    /// A document cannot be read, or the deadline passes.
    pub fn anomalies(&self, control: &RunControl) -> Result<Vec<Anomaly>, ReadBackError> {
        let mut histories = BTreeMap::<String, Vec<RecordedRequest>>::new();
        for (key, event) in self.final_events(control)? {
            histories.entry(key).or_default().push(event);
        }

        // Each history ends with the final read, which is numbered after all requests of the workers.
        let number = lock(&self.progress).requests + 1;
        let mut histories: Vec<_> = histories.into_iter().collect();
        let mut anomalies = Vec::new();
        for batch in histories.chunks_mut(KEYS_PER_READ) {
            let time = seconds_between(self.started, control.environment().now());
            let keys: Vec<&str> = batch.iter().map(|(key, _)| key.as_str()).collect();
            let states = self.read_from_any_server(&keys, control)?;

            for ((key, events), found) in batch.iter_mut().zip(states) {
                events.push(RecordedRequest {
                    number,
                    time,
                    operation: RequestKind::Read,
                    outcome: RequestOutcome::Acknowledged,
                    found: Some(found),
                });
                anomalies.extend(history::anomalies(key, events));
            }
        }
        anomalies.sort_by_key(|anomaly| anomaly.number);
        Ok(anomalies)
    }

    /// Stops the workers, waits for the writes in flight, and returns the requests in the order in which they began.
    fn final_events(&self, control: &RunControl) -> Result<Vec<(String, RecordedRequest)>, Stop> {
        lock(&self.progress).is_stopped = true;
        control.poll_until(STOP_POLL_INTERVAL, poll::FOREVER, || {
            lock(&self.progress).writes_in_flight == 0
        })?;
        let mut events = lock(&self.progress).events.clone();
        events.sort_by_key(|(_, event)| event.number);
        Ok(events)
    }

    /// Tries the servers in turn. If all of them fail, returns the last error.
    fn read_from_any_server(&self, keys: &[&str], control: &RunControl) -> Result<Vec<DocumentState>, ReadBackError> {
        let mut states = self.read(0, keys, control);
        for turn in 1..self.documents.urls.len() as u64 {
            if !matches!(states, Err(ReadBackError::Failed(_))) {
                break;
            }
            states = self.read(turn, keys, control);
        }
        states
    }

    /// Returns one state for each key.
    fn read(&self, turn: u64, keys: &[&str], control: &RunControl) -> Result<Vec<DocumentState>, ReadBackError> {
        let request = self.documents.request(turn, "PUT", "?onlyget=true", Some(json!(keys)));
        let request = request.map_err(ReadBackError::Failed)?.timeout(READ_TIMEOUT);
        let response = self.http.send(request, control).map_err(|error| match error {
            HttpError::Stopped(stop) => ReadBackError::Stopped(stop),
            other => ReadBackError::Failed(other.to_string()),
        })?;
        if !(200..=202).contains(&response.status) {
            return Err(ReadBackError::Failed(error_message(&response)));
        }

        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        let states = keys.iter().enumerate().map(|(position, key)| {
            let value = &body[position];
            DocumentState::of(key, value)
                .ok_or_else(|| ReadBackError::Failed(format!("the response for '{key}' is {value}")))
        });
        states.collect()
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        lock(&self.progress).is_stopped = true;
        self.background.interrupt();
    }
}

/// All that a worker needs. Each worker has a clone, and they share only `progress`.
#[derive(Clone)]
struct Workload {
    documents: Documents,
    /// Each element is equally likely.
    operations: Vec<RequestKind>,
    started: Instant,
    interval: Duration,
    timeout: Duration,
    progress: Arc<Mutex<WriterState>>,
}

impl Workload {
    /// The loop of one worker.
    async fn run(self, transport: Arc<dyn AsyncTransport>) {
        let transport = &*transport;
        // The first worker draws the prefix for all of them; 32 bits give the eight hex digits in a key.
        let prefix = *lock(&self.progress)
            .prefix
            .get_or_insert_with(|| transport.random() >> 32);

        loop {
            let pause = lock(&self.progress).claim_start(transport.now(), self.interval);
            transport.sleep(pause).await;
            let Some(next) = lock(&self.progress).begin_write(&self.operations) else {
                return;
            };

            let number = lock(&self.progress).begin_request();
            let key = next.existing_key.unwrap_or_else(|| format!("{prefix:08x}-{number}"));
            let must_exist = self.write(transport, number, next.operation, &key).await;

            let mut progress = lock(&self.progress);
            if must_exist {
                progress.idle_keys.push(key);
            }
            progress.writes_in_flight -= 1;
        }
    }

    /// Makes one write, and returns whether the document must exist afterwards.
    async fn write(&self, transport: &dyn AsyncTransport, number: u64, operation: RequestKind, key: &str) -> bool {
        match operation {
            RequestKind::Insert => {
                let insert = self.perform(transport, number, operation, key).await;
                insert.outcome == RequestOutcome::Acknowledged
            }
            RequestKind::Remove => self.read_and_remove(transport, number, key).await,
            _ => must_still_exist(&self.perform(transport, number, operation, key).await),
        }
    }

    /// Removes a document, and returns whether it must still exist. A removal with an unknown outcome would hide an
    /// earlier loss, so the document is read first.
    async fn read_and_remove(&self, transport: &dyn AsyncTransport, read_number: u64, key: &str) -> bool {
        let read = self.perform(transport, read_number, RequestKind::Read, key).await;
        match read.found {
            Some(DocumentState::Updates(_)) => {
                let removal_number = lock(&self.progress).begin_request();
                let removal = self.perform(transport, removal_number, RequestKind::Remove, key).await;
                must_still_exist(&removal)
            }
            Some(DocumentState::Missing) => false,
            // The read has shown nothing, so the removal is skipped and the document stays.
            None => true,
        }
    }

    /// Sends one request, and records it.
    async fn perform(
        &self,
        transport: &dyn AsyncTransport,
        number: u64,
        operation: RequestKind,
        key: &str,
    ) -> RecordedRequest {
        let time = seconds_between(self.started, transport.now());
        // Requests are numbered from 1, and the first one goes to the first server.
        let turn = number - 1;
        let documents = &self.documents;
        let request = match operation {
            RequestKind::Insert => documents.request(turn, "POST", "", Some(json!({ "_key": key }))),
            RequestKind::Update => {
                let patch = json!({ format!("{UPDATE_PREFIX}{number}"): true });
                documents.request(turn, "PATCH", &format!("/{key}?returnOld=true"), Some(patch))
            }
            RequestKind::Remove => documents.request(turn, "DELETE", &format!("/{key}?returnOld=true"), None),
            RequestKind::Read => documents.request(turn, "GET", &format!("/{key}"), None),
        };

        let (outcome, found) = match request {
            Ok(request) => match transport.send(request.timeout(self.timeout)).await {
                Ok(response) => interpret(operation, key, &response),
                Err(error) if error.may_have_arrived() => (RequestOutcome::Unknown(error.to_string()), None),
                Err(error) => (RequestOutcome::Failed(error.to_string()), None),
            },
            Err(message) => (RequestOutcome::Failed(message), None),
        };

        let event = RecordedRequest {
            number,
            time,
            operation,
            outcome,
            found,
        };
        lock(&self.progress).events.push((key.to_owned(), event.clone()));
        event
    }
}

/// Returns whether a document that existed before `request` is certain to exist after it.
fn must_still_exist(request: &RecordedRequest) -> bool {
    !request.may_have_removed() && request.found != Some(DocumentState::Missing)
}

/// The time from `start` to `end` in seconds, rounded to milliseconds.
fn seconds_between(start: Instant, end: Instant) -> f64 {
    (end.saturating_duration_since(start).as_secs_f64() * 1000.0).round() / 1000.0
}

/// The clock and network of the system. Its futures block, and so never yield.
struct BlockingTransport {
    http: HttpClient,
    control: RunControl,
}

impl AsyncTransport for BlockingTransport {
    fn now(&self) -> Instant {
        self.control.environment().now()
    }

    fn random(&self) -> u64 {
        self.control.environment().random()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            // The sleep is only interrupted when the writer is dropped, and then the worker ends anyway.
            let _ = self.control.sleep(duration);
        })
    }

    fn send(&self, request: Request) -> BoxFuture<'_, Result<Response, HttpError>> {
        Box::pin(async move { self.http.send(request, &self.control) })
    }
}
