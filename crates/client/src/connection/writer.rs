//! A client that inserts documents in the background, and records the outcome of each write.
//!
//! Its loop is one asynchronous function. A simulation runs the loop as a task, so that a seed reproduces it. In real
//! time, the loop has its own thread, on which requests and sleeps block.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use std::{fmt, io};

use agencysh_os::detached::spawn_detached;
use agencysh_os::lock;
use percent_encoding::utf8_percent_encode;
use serde_json::{Value, json};

use super::Connection;
use super::connection::{PATH_SEGMENT, with_database};
use crate::client::{BoxFuture, finish};
use crate::http::{HttpClient, HttpError, Request, Response};
use crate::{AsyncTransport, ClientAuth};
use agencysh_control::{RunControl, Stop};

const STOP_POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Where a [`Writer`] writes, and how often.
#[derive(Debug, Clone, Copy)]
pub struct WriterOptions<'a> {
    /// Name of the database.
    pub database: &'a str,
    /// Name of the collection, which must be sharded by `_key`.
    pub collection: &'a str,
    /// Minimum time between the starts of two consecutive writes.
    pub interval: Duration,
    /// Timeout of one write.
    pub timeout: Duration,
}

/// The keys of a [`Writer`]'s documents by outcome, each list in the order of the writes.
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
    fn record(&mut self, key: String, outcome: Outcome) {
        let (keys, message) = match outcome {
            Outcome::Acknowledged => return self.acknowledged.push(key),
            Outcome::Failed(message) => (&mut self.failed, message),
            Outcome::Unknown(message) => (&mut self.unknown, message),
        };
        keys.push(key);
        *self.errors.entry(message).or_default() += 1;
    }
}

enum Outcome {
    Acknowledged,
    Failed(String),
    Unknown(String),
}

impl Outcome {
    fn of(result: Result<Response, HttpError>) -> Self {
        match result {
            Ok(response) => match response.status {
                201 | 202 => Self::Acknowledged,
                400 | 401 | 403 | 404 => Self::Failed(error_message(&response)),
                // Even a conflict proves nothing, because the coordinator may have sent the write twice.
                _ => Self::Unknown(error_message(&response)),
            },
            Err(error) if error.may_have_arrived() => Self::Unknown(error.to_string()),
            Err(error) => Self::Failed(error.to_string()),
        }
    }
}

fn error_message(response: &Response) -> String {
    let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
    let message = body["errorMessage"].as_str().unwrap_or(&response.message);
    format!("HTTP {}: {message}", response.status)
}

/// The state that a writer shares with its loop.
#[derive(Debug, Default)]
struct Progress {
    writes: Writes,
    is_writing: bool,
    is_stopped: bool,
}

impl Progress {
    /// Returns false if no more writes may start.
    fn begin_write(&mut self) -> bool {
        self.is_writing = !self.is_stopped;
        self.is_writing
    }

    fn end_write(&mut self, key: String, outcome: Outcome) {
        self.writes.record(key, outcome);
        self.is_writing = false;
    }
}

/// Inserts documents one at a time and without retries, until it is stopped or dropped.
#[derive(Debug)]
pub struct Writer {
    /// `DATABASE/COLLECTION`
    name: String,
    progress: Arc<Mutex<Progress>>,
    /// Controls the thread's requests and sleeps.
    background: RunControl,
}

impl Writer {
    /// Starts to write to the server of a connection, with its credentials, in the environment of `control`.
    ///
    /// # Errors
    /// The thread or task cannot be started.
    pub fn start(connection: &Connection, options: WriterOptions<'_>, control: &RunControl) -> io::Result<Self> {
        let writer = Self {
            name: format!("{}/{}", options.database, options.collection),
            progress: Arc::default(),
            background: RunControl::default(),
        };

        let collection = utf8_percent_encode(options.collection, PATH_SEGMENT);
        let path = with_database(options.database, &format!("/_api/document/{collection}"));
        let workload = Workload {
            url: format!("{}{path}", connection.endpoint().url()),
            auth: connection.auth().clone(),
            interval: options.interval,
            timeout: options.timeout,
            progress: Arc::clone(&writer.progress),
        };

        if let Some(simulation) = crate::simulation::network(control) {
            simulation.spawn_client(Box::new(|transport| Box::pin(workload.run(transport))))?;
        } else {
            let transport = Arc::new(BlockingTransport {
                http: connection.http.clone(),
                control: writer.background.clone(),
            });
            spawn_detached("writer", move || finish(workload.run(transport)))?;
        }
        Ok(writer)
    }

    /// Waits for the write in flight, and returns all writes.
    ///
    /// # Errors
    /// The deadline passes first.
    pub fn stop(&self, control: &RunControl) -> Result<Writes, Stop> {
        lock(&self.progress).is_stopped = true;
        while lock(&self.progress).is_writing {
            control.sleep(STOP_POLL_INTERVAL)?;
        }
        Ok(lock(&self.progress).writes.clone())
    }
}

impl fmt::Display for Writer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "writer to {}", self.name)
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        lock(&self.progress).is_stopped = true;
        self.background.interrupt();
    }
}

struct Workload {
    url: String,
    auth: ClientAuth,
    interval: Duration,
    timeout: Duration,
    progress: Arc<Mutex<Progress>>,
}

impl Workload {
    async fn run(self, transport: Arc<dyn AsyncTransport>) {
        // The prefix separates the keys of several writers in one collection.
        let prefix = transport.random() >> 32;
        let mut number = 0_u64;

        while lock(&self.progress).begin_write() {
            number += 1;
            let key = format!("{prefix:08x}-{number}");
            let start = transport.now();
            let outcome = self.insert(&*transport, &key).await;
            lock(&self.progress).end_write(key, outcome);

            let elapsed = transport.now().saturating_duration_since(start);
            transport.sleep(self.interval.saturating_sub(elapsed)).await;
        }
    }

    async fn insert(&self, transport: &dyn AsyncTransport, key: &str) -> Outcome {
        let auth = match self.auth.header() {
            Ok(auth) => auth,
            Err(error) => return Outcome::Failed(error.to_string()),
        };

        let request = Request::new("POST", self.url.as_str())
            .header("content-type", "application/json")
            .body(json!({ "_key": key }).to_string())
            .auth(auth)
            .timeout(self.timeout);
        Outcome::of(transport.send(request).await)
    }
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
            // The sleep is only interrupted when the writer is dropped, and then the loop ends anyway.
            let _ = self.control.sleep(duration);
        })
    }

    fn send(&self, request: Request) -> BoxFuture<'_, Result<Response, HttpError>> {
        Box::pin(async move { self.http.send(request, &self.control) })
    }
}
