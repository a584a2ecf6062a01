//! Mock agents in virtual time, for the timeouts and delays of the client.

use std::io::ErrorKind;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

use agencysh_client::http::{Endpoint, HttpError, HttpPhase};
use agencysh_client::simulation::SimulatedNetwork;
use agencysh_client::{AgencyClient, ClientError, ClientOptions, Discovery};
use agencysh_control::{RunControl, Simulation};
use ureq::http::{Request, Response};

use crate::server::{MockResponse, ReceivedRequest};

/// Time that every request takes to arrive. Responses take none.
pub const LATENCY: Duration = Duration::from_millis(1);

/// URL of a port that refuses connections.
pub const CLOSED_PORT: &str = "http://mock.invalid:1";

const FIRST_PORT: usize = 8531;

type Handler = dyn Fn(&ReceivedRequest) -> Option<MockResponse> + Send + Sync;

/// Virtual time since the start. Clones share it.
#[derive(Clone, Default)]
pub struct Clock(Arc<Mutex<Duration>>);

impl Clock {
    pub fn elapsed(&self) -> Duration {
        *self.0.lock().unwrap()
    }

    pub fn advance(&self, duration: Duration) {
        *self.0.lock().unwrap() += duration;
    }
}

#[derive(Clone)]
pub struct MockAgent {
    pub url: String,
    handler: Arc<Handler>,
    /// With the times at which they were sent.
    requests: Arc<Mutex<Vec<(Duration, ReceivedRequest)>>>,
}

impl MockAgent {
    /// Returns all requests received so far.
    pub fn requests(&self) -> Vec<ReceivedRequest> {
        self.requests
            .lock()
            .unwrap()
            .iter()
            .map(|(_, request)| request.clone())
            .collect()
    }

    /// Returns the milliseconds at which these requests were sent.
    pub fn request_times(&self) -> Vec<u128> {
        self.requests
            .lock()
            .unwrap()
            .iter()
            .map(|(time, _)| time.as_millis())
            .collect()
    }
}

/// A network of mock agents. Its random numbers are so small that delays have no jitter.
pub struct Mocks {
    pub clock: Clock,
    start: Instant,
    random: AtomicU64,
    agents: Mutex<Vec<MockAgent>>,
}

impl Mocks {
    pub fn new() -> Arc<Self> {
        Arc::new(Self {
            clock: Clock::default(),
            start: Instant::now(),
            random: AtomicU64::new(0),
            agents: Mutex::default(),
        })
    }

    /// Adds an agent on the next port, whatever the host. Without a response, it refuses the connection.
    pub fn agent<R: Into<Option<MockResponse>>>(
        &self,
        handler: impl Fn(&ReceivedRequest) -> R + Send + Sync + 'static,
    ) -> MockAgent {
        let url = self.next_url();
        let handler = Arc::new(move |request: &ReceivedRequest| handler(request).into());
        let agent = MockAgent {
            url,
            handler,
            requests: Arc::default(),
        };
        self.agents.lock().unwrap().push(agent.clone());
        agent
    }

    /// The URL that the next agent gets.
    pub fn next_url(&self) -> String {
        format!("http://mock.invalid:{}", FIRST_PORT + self.agents.lock().unwrap().len())
    }

    /// A client with the default timeouts.
    pub fn client(self: &Arc<Self>, urls: &[&str]) -> AgencyClient {
        let options = ClientOptions {
            // Most mock agents know neither terms nor each other.
            fence_writes: false,
            discovery: Discovery::Redirects,
            ..ClientOptions::default()
        };
        self.client_with(urls, options)
    }

    pub fn client_with(self: &Arc<Self>, urls: &[&str], options: ClientOptions) -> AgencyClient {
        let endpoints = urls.iter().map(|url| Endpoint::parse(url).unwrap()).collect();
        let control = RunControl::in_environment(agencysh_client::simulation::environment(Arc::<Self>::clone(self)));
        AgencyClient::new(ClientOptions { endpoints, ..options }, control).unwrap()
    }

    /// Checks that `operation` takes exactly this time, and returns its result.
    #[track_caller]
    pub fn takes<T>(&self, expected: Duration, operation: impl FnOnce() -> T) -> T {
        let begin = self.clock.elapsed();
        let result = operation();
        assert_eq!(self.clock.elapsed() - begin, expected);
        result
    }

    /// Checks that a read ends at its timeout with this kind of error, and returns the error.
    #[track_caller]
    pub fn read_error_at_timeout(self: &Arc<Self>, urls: &[&str], kind: &str) -> ClientError {
        let error = self.takes(default_timeout(), || self.client(urls).get("x").unwrap_err());
        assert_eq!(error.kind(), kind, "{error}");
        error
    }

    /// Lets the agent of a request respond; `None` if the connection is refused.
    fn deliver(&self, request: Request<Vec<u8>>, sent: Duration) -> Option<MockResponse> {
        let index = usize::from(request.uri().port_u16()?).checked_sub(FIRST_PORT)?;
        let agent = self.agents.lock().unwrap().get(index)?.clone();

        let (head, bytes) = request.into_parts();
        let headers = head.headers.iter();
        let headers = headers.map(|(name, value)| (name.to_string(), value.to_str().unwrap().to_owned()));
        let request = ReceivedRequest {
            method: head.method.to_string(),
            target: head.uri.path_and_query()?.to_string(),
            headers: headers.collect(),
            body: String::from_utf8_lossy(&bytes).into_owned(),
            bytes,
            connection: 0,
        };

        let response = (agent.handler)(&request)?;
        agent.requests.lock().unwrap().push((sent, request));
        Some(response)
    }
}

/// The timeout of an operation of [`Mocks::client`].
pub fn default_timeout() -> Duration {
    ClientOptions::default().timeout
}

impl Simulation for Mocks {
    fn seed(&self) -> u64 {
        0
    }

    fn now(&self) -> Instant {
        self.start + self.clock.elapsed()
    }

    fn system_now(&self) -> SystemTime {
        SystemTime::UNIX_EPOCH + self.clock.elapsed()
    }

    fn random(&self) -> u64 {
        self.random.fetch_add(1, Ordering::Relaxed)
    }

    fn sleep(&self, duration: Duration, _: &RunControl) {
        self.clock.advance(duration);
    }
}

impl SimulatedNetwork for Mocks {
    fn send(
        &self,
        request: Request<Vec<u8>>,
        timeout: Duration,
        _: &RunControl,
    ) -> Result<Response<Vec<u8>>, HttpError> {
        let endpoint = format!("tcp://{}", request.uri().authority().unwrap());
        let sent = self.clock.elapsed();
        self.clock.advance(LATENCY);

        let response = self.deliver(request, sent);
        if matches!(response, Some(MockResponse::Hang)) || self.clock.elapsed() > sent + timeout {
            // The client gives up at its timeout, even if the handler has advanced the clock further.
            *self.clock.0.lock().unwrap() = sent + timeout;
            return Err(HttpError::Timeout {
                endpoint,
                after: timeout,
                phase: HttpPhase::Read,
            });
        }

        match response {
            None => Err(HttpError::Unreachable {
                endpoint,
                source: ErrorKind::ConnectionRefused.into(),
            }),
            Some(MockResponse::Raw(bytes)) => Ok(parse_response(&String::from_utf8(bytes).unwrap())),
            Some(MockResponse::RawClose(bytes)) if bytes.is_empty() => Err(HttpError::Closed { endpoint }),
            Some(_) => panic!("this response needs a socket"),
        }
    }
}

fn parse_response(text: &str) -> Response<Vec<u8>> {
    let (head, body) = text.split_once("\r\n\r\n").unwrap();
    let mut lines = head.lines();
    let status = lines.next().unwrap().split(' ').nth(1).unwrap();

    let mut response = Response::builder().status(status);
    for (name, value) in lines.map(|line| line.split_once(": ").unwrap()) {
        response = response.header(name, value);
    }
    response.body(body.into()).unwrap()
}
