//! Stands between a client and the simulated network, lists its requests, and hands one of them to the test.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, SystemTime};

use agencysh_client::http::HttpError;
use agencysh_client::is_read_only_request;
use agencysh_client::simulation::SimulatedNetwork;
use agencysh_control::{RunControl, Simulation};
use ureq::http;

pub(crate) type Reply = Result<http::Response<Vec<u8>>, HttpError>;

/// Takes the place of the network for the request with this number.
pub(crate) struct Interception {
    pub(crate) number: usize,
    pub(crate) handle: Box<dyn FnOnce(Exchange) -> Reply + Send>,
}

/// A request that has not been sent yet.
pub(crate) struct Exchange {
    pub(crate) request: http::Request<Vec<u8>>,
    pub(crate) timeout: Duration,
    pub(crate) network: Arc<dyn SimulatedNetwork>,
    control: RunControl,
}

impl Exchange {
    pub(crate) fn send(self) -> Reply {
        self.network.send(self.request, self.timeout, &self.control)
    }
}

/// A request in the list of a call.
///
/// A wait sends the same reads again and again. So a read is listed only once before the call's first write, and once
/// after it. Every write is listed.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ListedRequest {
    pub(crate) path: String,
    pub(crate) is_write: bool,
    follows_write: bool,
    port: Option<u16>,
    body: String,
}

pub(crate) struct Gate {
    network: Arc<dyn SimulatedNetwork>,
    call: Mutex<Option<ObservedCall>>,
}

struct ObservedCall {
    requests: Vec<ListedRequest>,
    interception: Option<Interception>,
}

impl Gate {
    pub(crate) fn new(network: Arc<dyn SimulatedNetwork>) -> Self {
        Self {
            network,
            call: Mutex::default(),
        }
    }

    /// Runs a call of the client, and returns its result and its requests.
    pub(crate) fn observe<T>(
        &self,
        interception: Option<Interception>,
        call: impl FnOnce() -> T,
    ) -> (T, Vec<ListedRequest>) {
        *self.call.lock().unwrap() = Some(ObservedCall {
            requests: Vec::new(),
            interception,
        });
        let result = call();
        (result, self.call.lock().unwrap().take().unwrap().requests)
    }

    /// Lists a request, and returns the interception if it is for this one.
    fn list(&self, request: &http::Request<Vec<u8>>) -> Option<Interception> {
        let mut call = self.call.lock().unwrap();
        let call = call.as_mut()?;

        let path = request.uri().path().to_owned();
        let body = String::from_utf8_lossy(request.body()).into_owned();
        let is_transient_read = path.ends_with("/transient") && !body.contains('{');
        let listed = ListedRequest {
            is_write: !is_read_only_request(request.method().as_str(), &path) && !is_transient_read,
            follows_write: call.requests.iter().any(|earlier| earlier.is_write),
            port: request.uri().port_u16(),
            path,
            body,
        };
        if !listed.is_write && call.requests.contains(&listed) {
            return None;
        }

        let number = call.requests.len();
        call.requests.push(listed);
        call.interception.take_if(|interception| interception.number == number)
    }
}

impl SimulatedNetwork for Gate {
    fn send(&self, request: http::Request<Vec<u8>>, timeout: Duration, control: &RunControl) -> Reply {
        let Some(interception) = self.list(&request) else {
            return self.network.send(request, timeout, control);
        };

        let exchange = Exchange {
            request,
            timeout,
            network: Arc::clone(&self.network),
            control: control.clone(),
        };
        // The handler may send requests of its own, and a thread can have only one under way.
        std::thread::spawn(|| (interception.handle)(exchange)).join().unwrap()
    }
}

impl Simulation for Gate {
    fn seed(&self) -> u64 {
        self.network.seed()
    }

    fn now(&self) -> Instant {
        self.network.now()
    }

    fn system_now(&self) -> SystemTime {
        self.network.system_now()
    }

    fn random(&self) -> u64 {
        self.network.random()
    }

    fn sleep(&self, duration: Duration, control: &RunControl) {
        self.network.sleep(duration, control);
    }
}
