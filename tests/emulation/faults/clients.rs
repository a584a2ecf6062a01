//! Clients that increment, set, swap, push and read values through `AgencyClient`.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientError, ClientOptions, Outcome as WriteOutcome, Transaction};
use agencysh_control::RunControl;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::faults::history::{Content, Event, History, Key, KeyKind, Operation, Outcome};
use crate::faults::operation_budget::OperationBudget;

/// Keys per kind: few enough for conflicts between clients, and enough to keep each history short.
pub const KEYS: u64 = 6;

/// First number of the counters with a single client, which it increments in the same request as a read.
const OWN_COUNTERS: u64 = 1000;

/// Client threads with a common budget.
pub struct Clients {
    pub budget: Arc<OperationBudget>,
    /// Client numbers in the history.
    pub numbers: Range<u64>,
    threads: Vec<JoinHandle<()>>,
}

/// Configuration of several clients.
#[derive(Clone)]
pub struct ClientGroup {
    pub endpoints: Vec<Endpoint>,
    /// One client per timeout, which applies to each of its operations.
    pub timeouts: Vec<Duration>,
}

impl Clients {
    /// Starts the clients; `first` is the number of the first one.
    pub fn start(history: &Arc<History>, group: &ClientGroup, first: u64, random: &mut StdRng) -> Self {
        let budget = Arc::<OperationBudget>::default();

        let mut threads = Vec::new();
        for (position, timeout) in group.timeouts.iter().enumerate() {
            // The clients begin with different agents.
            let mut endpoints = group.endpoints.clone();
            endpoints.rotate_left(position % group.endpoints.len());

            let client = Client {
                number: first + position as u64,
                client: connect(endpoints, *timeout),
                history: Arc::clone(history),
                random: StdRng::seed_from_u64(random.random()),
                known: HashMap::new(),
                count: 0,
            };
            let budget = Arc::clone(&budget);
            threads.push(thread::spawn(move || client.run(&budget)));
        }

        Self {
            budget,
            numbers: first..first + group.timeouts.len() as u64,
            threads,
        }
    }

    /// Stops the clients after their current operation.
    pub fn stop(&mut self) {
        self.budget.close();
        for thread in self.threads.drain(..) {
            let result = thread.join();
            // The panic message has been printed already.
            assert!(result.is_ok() || thread::panicking(), "a client panicked");
        }
    }
}

impl Drop for Clients {
    fn drop(&mut self) {
        self.stop();
    }
}

pub fn connect(endpoints: Vec<Endpoint>, timeout: Duration) -> AgencyClient {
    let options = ClientOptions {
        endpoints,
        timeout,
        // Agents restart within this time.
        connect_timeout: timeout,
        ..ClientOptions::default()
    };
    AgencyClient::new(options, RunControl::default()).unwrap()
}

/// Returns all keys that several clients use.
pub fn keys() -> impl Iterator<Item = Key> {
    let kinds = [KeyKind::Counter, KeyKind::Register, KeyKind::List];
    kinds
        .into_iter()
        .flat_map(|kind| (0..KEYS).map(move |number| Key { kind, number }))
}

pub struct OperationResult {
    pub outcome: Outcome,
    pub index: Option<u64>,
}

struct Client {
    number: u64,
    client: AgencyClient,
    history: Arc<History>,
    random: StdRng,
    /// Last known value of each register.
    known: HashMap<Key, Content>,
    count: u64,
}

impl Client {
    /// Runs operations until the budget is closed.
    fn run(mut self, budget: &OperationBudget) {
        while budget.acquire() {
            self.run_operation();
            budget.complete();
        }
    }

    fn run_operation(&mut self) {
        let number = self.random.random_range(0..KEYS);
        let choice = self.random.random_range(0..10);
        let key = |kind| Key { kind, number };

        match self.random.random_range(0..3) {
            0 => match choice {
                0..4 => self.write(key(KeyKind::Counter), Operation::Increment),
                4..7 => self.increment_and_read(key(KeyKind::Counter), key(KeyKind::Counter)),
                _ => self.read(key(KeyKind::Counter)),
            },
            1 => match choice {
                0..3 => {
                    let new = self.unique_number();
                    self.write(key(KeyKind::Register), Operation::Set(new));
                }
                3..7 => {
                    let key = key(KeyKind::Register);
                    let new = self.unique_number();
                    let old = self.known.get(&key).cloned().unwrap_or(Content::Missing);
                    self.write(key, Operation::Swap { old, new });
                }
                _ => self.read(key(KeyKind::Register)),
            },
            _ => match choice {
                0..7 => {
                    let element = self.unique_number();
                    self.write(key(KeyKind::List), Operation::Push(element));
                }
                _ => self.read(key(KeyKind::List)),
            },
        }
    }

    /// Returns a number that no other client writes.
    fn unique_number(&mut self) -> u64 {
        self.count += 1;
        self.number * 1_000_000 + self.count
    }

    fn unique_id(&mut self) -> String {
        format!("client-{}", self.unique_number())
    }

    fn write(&mut self, key: Key, operation: Operation) {
        let id = self.unique_id();
        let path = key.path();
        let mut transaction = Transaction::new().operation(&path, request(&operation));
        if let Operation::Swap { old, .. } = &operation {
            transaction = transaction.when(&path, condition(old));
        }
        transaction = transaction.with_client_id(&id);

        let begin = self.history.now();
        let result = match self.client.write(&[transaction]) {
            Ok(response) => match response.outcome(0) {
                WriteOutcome::Applied { index } => OperationResult {
                    outcome: Outcome::Applied(None),
                    index: Some(index),
                },
                WriteOutcome::PreconditionFailed => OperationResult {
                    outcome: Outcome::PreconditionFailed,
                    index: None,
                },
                other => panic!("{other:?} of {operation:?}"),
            },
            Err(error) => result_of(&error),
        };

        if let (Outcome::Applied(_), Operation::Set(new) | Operation::Swap { new, .. }) = (&result.outcome, &operation)
        {
            self.known.insert(key, Content::Number(*new));
        }
        self.log(key, operation, result, Some(id), begin);
    }

    /// Reads a key, in half of the cases in one request with a write.
    fn read(&mut self, key: Key) {
        if self.random.random_bool(0.5) {
            let own = Key {
                kind: KeyKind::Counter,
                number: OWN_COUNTERS + self.number,
            };
            self.increment_and_read(own, key);
            return;
        }

        let begin = self.history.now();
        let result = match self.client.read(&[&key.path()]) {
            Ok(tree) => self.read_result(key, &tree),
            Err(error) => result_of(&error),
        };
        self.log(key, Operation::Read, result, None, begin);
    }

    /// Reads one key and increments another one in the same request, which is not atomic. The read comes first,
    /// because only then is it certain to see committed data.
    fn increment_and_read(&mut self, counter: Key, key: Key) {
        let id = self.unique_id();
        let increment = json!([{ counter.path(): request(&Operation::Increment) }, {}, id]);

        let begin = self.history.now();
        let response = self.client.transact(&[json!([key.path()]), increment]);
        match response {
            Ok((_, results)) => {
                let result = OperationResult {
                    outcome: Outcome::Applied(None),
                    index: results[1].as_u64(),
                };
                self.log(counter, Operation::Increment, result, Some(id), begin);
                let read = self.read_result(key, &results[0]);
                self.log(key, Operation::Read, read, None, begin);
            }
            Err(error) => {
                self.log(counter, Operation::Increment, result_of(&error), Some(id), begin);
            }
        }
    }

    fn read_result(&mut self, key: Key, tree: &Value) -> OperationResult {
        let value = key.content_in(tree);
        if key.kind == KeyKind::Register {
            self.known.insert(key, value.clone());
        }
        OperationResult {
            outcome: Outcome::Applied(Some(value)),
            index: None,
        }
    }

    fn log(&self, key: Key, operation: Operation, result: OperationResult, id: Option<String>, begin: u64) {
        self.history.add(Event {
            client: self.number,
            key,
            operation,
            outcome: result.outcome,
            id,
            index: result.index,
            begin,
            end: self.history.now(),
        });
    }
}

/// Maps an error to the outcome of the write: all errors except `UnknownOutcome` mean that it was not applied.
pub fn result_of(error: &ClientError) -> OperationResult {
    let outcome = match error {
        ClientError::UnknownOutcome { .. } => Outcome::Unknown,
        ClientError::NoLeader { .. }
        | ClientError::RedirectLoop { .. }
        | ClientError::Unreachable { .. }
        // This comes only from reads: a write whose connection is reset has an unknown outcome.
        | ClientError::ConnectionReset { .. }
        | ClientError::Timeout { .. }
        | ClientError::Rejected { .. }
        | ClientError::Http(_) => Outcome::NotApplied,
        other => panic!("unexpected error {}: {other}", other.kind()),
    };
    OperationResult { outcome, index: None }
}

pub fn request(operation: &Operation) -> Value {
    match operation {
        Operation::Increment => json!({ "op": "increment" }),
        Operation::Set(new) | Operation::Swap { new, .. } => json!({ "op": "set", "new": new }),
        Operation::Push(element) => json!({ "op": "push", "new": element }),
        Operation::Read => json!({}),
    }
}

pub fn condition(old: &Content) -> Value {
    match old {
        Content::Missing => json!({ "oldEmpty": true }),
        Content::Number(number) => json!({ "old": number }),
        Content::List(list) => json!({ "old": list }),
    }
}
