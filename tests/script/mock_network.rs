//! Mock servers in virtual time. A response takes no time, and a server that hangs takes exactly the request's timeout.

use std::io::ErrorKind;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

use agencysh::{Host, HostBuilder, Permissions};
use agencysh_client::http::{Endpoint, HttpError, HttpPhase};
use agencysh_client::simulation::SimulatedNetwork;
use agencysh_client::{AgencyClient, ClientOptions, Discovery};
use agencysh_cluster::{Action, Backend, Capabilities, Cluster, ClusterError, Server, ServerAccess};
use agencysh_control::{RunControl, Simulation};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use ureq::http::{Request, Response};

use crate::server::{MockResponse, ReceivedRequest};

/// URL that refuses connections.
pub(crate) const CLOSED_PORT: &str = "http://mock.invalid:1";

/// More requests to one server mean a loop without delays, which would never end.
const MAX_REQUESTS: usize = 10_000;

type Handler = dyn Fn(&ReceivedRequest) -> MockResponse + Send + Sync;

/// Clones share the clock and the servers.
#[derive(Clone)]
pub(crate) struct MockNetwork {
    start: Instant,
    elapsed: Arc<Mutex<Duration>>,
    random: Arc<Mutex<StdRng>>,
    servers: Arc<Mutex<Vec<VirtualServer>>>,
}

#[derive(Clone)]
pub(crate) struct VirtualServer {
    pub(crate) url: String,
    handler: Arc<Handler>,
    requests: Arc<Mutex<Vec<ReceivedRequest>>>,
}

impl VirtualServer {
    /// All requests so far.
    pub(crate) fn requests(&self) -> Vec<ReceivedRequest> {
        self.requests.lock().unwrap().clone()
    }
}

impl MockNetwork {
    pub(crate) fn new() -> Self {
        let random = Arc::new(Mutex::new(StdRng::seed_from_u64(1)));
        Self {
            start: Instant::now(),
            elapsed: Arc::default(),
            random,
            servers: Arc::default(),
        }
    }

    /// Adds a server.
    pub(crate) fn serve(
        &self,
        handler: impl Fn(&ReceivedRequest) -> MockResponse + Send + Sync + 'static,
    ) -> VirtualServer {
        let mut servers = self.servers.lock().unwrap();
        let url = format!("http://mock.invalid:{}", 1001 + servers.len());
        let server = VirtualServer {
            url,
            handler: Arc::new(handler),
            requests: Arc::default(),
        };
        servers.push(server.clone());
        server
    }

    /// Virtual time since the start.
    pub(crate) fn elapsed(&self) -> Duration {
        *self.elapsed.lock().unwrap()
    }

    /// A `RunControl` whose waits and requests take place in this network.
    pub(crate) fn control(&self) -> RunControl {
        RunControl::in_environment(agencysh_client::simulation::environment(Arc::new(self.clone())))
    }

    /// A client of these agents with a timeout for each operation.
    pub(crate) fn client(&self, urls: &[&str], timeout: Duration) -> AgencyClient {
        let options = ClientOptions {
            endpoints: urls.iter().map(|url| Endpoint::parse(url).unwrap()).collect(),
            timeout,
            // Most mock agents know neither terms nor each other.
            fence_writes: false,
            discovery: Discovery::Off,
            ..ClientOptions::default()
        };
        AgencyClient::new(options, self.control()).unwrap()
    }

    /// A host with all permissions whose scripts run in this network.
    pub(crate) fn host(&self) -> HostBuilder {
        let cluster = Cluster::new(Arc::new(NoServers), self.control());
        Host::builder().permissions(Permissions::all()).target(cluster)
    }
}

impl Simulation for MockNetwork {
    fn seed(&self) -> u64 {
        1
    }

    fn now(&self) -> Instant {
        self.start + self.elapsed()
    }

    fn system_now(&self) -> SystemTime {
        SystemTime::UNIX_EPOCH + self.elapsed()
    }

    fn random(&self) -> u64 {
        self.random.lock().unwrap().next_u64()
    }

    fn sleep(&self, duration: Duration, _: &RunControl) {
        *self.elapsed.lock().unwrap() += duration;
    }
}

impl SimulatedNetwork for MockNetwork {
    fn send(
        &self,
        request: Request<Vec<u8>>,
        timeout: Duration,
        control: &RunControl,
    ) -> Result<Response<Vec<u8>>, HttpError> {
        let authority = request.uri().authority().unwrap();
        let url = format!("http://{authority}");
        let endpoint = format!("tcp://{authority}");
        let server = self
            .servers
            .lock()
            .unwrap()
            .iter()
            .find(|server| server.url == url)
            .cloned();
        let Some(server) = server else {
            let source = ErrorKind::ConnectionRefused.into();
            return Err(HttpError::Unreachable { endpoint, source });
        };

        let request = received(&request);
        let mut requests = server.requests.lock().unwrap();
        assert!(requests.len() < MAX_REQUESTS, "requests without delays: {request:?}");
        requests.push(request.clone());
        match (server.handler)(&request) {
            MockResponse::Raw(bytes) => Ok(parse_response(&bytes)),
            MockResponse::Hang => {
                self.sleep(timeout, control);
                Err(HttpError::Timeout {
                    endpoint,
                    after: timeout,
                    phase: HttpPhase::Read,
                })
            }
            MockResponse::Reset => Err(HttpError::Broken {
                endpoint,
                phase: HttpPhase::Read,
                source: std::io::ErrorKind::ConnectionReset.into(),
            }),
            _ => panic!("this response needs a socket"),
        }
    }
}

fn received(request: &Request<Vec<u8>>) -> ReceivedRequest {
    let headers = request.headers().iter();
    ReceivedRequest {
        method: request.method().to_string(),
        target: request.uri().path_and_query().unwrap().to_string(),
        headers: headers
            .map(|(name, value)| (name.to_string(), value.to_str().unwrap().to_owned()))
            .collect(),
        body: String::from_utf8_lossy(request.body()).into_owned(),
        bytes: request.body().clone(),
        connection: 0,
    }
}

fn parse_response(bytes: &[u8]) -> Response<Vec<u8>> {
    let (head, body) = str::from_utf8(bytes).unwrap().split_once("\r\n\r\n").unwrap();
    let mut lines = head.lines();
    let status = lines.next().unwrap().split(' ').nth(1).unwrap();

    let mut response = Response::builder().status(status);
    for (name, value) in lines.filter_map(|line| line.split_once(": ")) {
        response = response.header(name, value);
    }
    response.body(body.into()).unwrap()
}

/// A host takes its environment from the cluster of its target.
struct NoServers;

impl Backend for NoServers {
    fn capabilities(&self) -> Capabilities {
        Capabilities::default()
    }

    fn access(&self) -> Result<ServerAccess, ClusterError> {
        Ok(ServerAccess::default())
    }

    fn servers(&self, _: &RunControl) -> Result<Vec<Server>, ClusterError> {
        Ok(Vec::new())
    }

    fn act(&self, server: &str, _: &Action, _: &RunControl) -> Result<(), ClusterError> {
        Err(ClusterError::UnknownServer {
            name: server.to_owned(),
            known: Vec::new(),
        })
    }

    fn shutdown(&self, _: Duration, _: &RunControl) -> Result<(), ClusterError> {
        Ok(())
    }
}
