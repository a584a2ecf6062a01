//! Stands between a client and the simulated network, lists its requests, and hands one of them to the test.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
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
    pub(crate) body: String,
}

pub(crate) struct Gate {
    network: Arc<dyn SimulatedNetwork>,
    call: Mutex<Option<ObservedCall>>,
    responses: Mutex<ResponseSizes>,
    /// The work of another client, which precedes every request.
    pub(crate) before_each: Mutex<Option<Arc<dyn Fn() + Send + Sync>>>,
    /// The address to which the next request goes instead. That of a suspended server loses it without a sign.
    pub(crate) diversion: Mutex<Option<http::Uri>>,
    /// The number of writes whose preconditions have failed.
    pub(crate) conflicts: AtomicUsize,
}

/// The bytes of the responses, by the path and the body of their request.
type ResponseSizes = HashMap<(String, Vec<u8>), Vec<usize>>;

struct ObservedCall {
    requests: Vec<ListedRequest>,
    interception: Option<Interception>,
}

impl Gate {
    pub(crate) fn new(network: Arc<dyn SimulatedNetwork>) -> Self {
        Self {
            network,
            call: Mutex::default(),
            responses: Mutex::default(),
            before_each: Mutex::default(),
            diversion: Mutex::default(),
            conflicts: AtomicUsize::default(),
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
        self.take_responses();
        let result = call();
        (result, self.call.lock().unwrap().take().unwrap().requests)
    }

    /// Returns the sizes of the responses since the start of the last call, except for an intercepted one.
    pub(crate) fn take_responses(&self) -> ResponseSizes {
        std::mem::take(&mut self.responses.lock().unwrap())
    }

    /// Lists a request, and returns the interception if it is for this one.
    fn list(&self, request: &http::Request<Vec<u8>>) -> Option<Interception> {
        let mut call = self.call.lock().unwrap();
        let call = call.as_mut()?;

        let path = request.uri().path().to_owned();
        let body = String::from_utf8_lossy(request.body()).into_owned();
        let is_transient_read = path.ends_with("/transient") && !body.contains('{');
        let changes_nothing = is_transient_read || body.contains(agencysh_model::paths::SIGN_OF_LIFE);
        let listed = ListedRequest {
            is_write: !is_read_only_request(request.method().as_str(), &path) && !changes_nothing,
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
    fn send(&self, mut request: http::Request<Vec<u8>>, timeout: Duration, control: &RunControl) -> Reply {
        if let Some(address) = self.diversion.lock().unwrap().take() {
            *request.uri_mut() = address;
        }
        let work = self.before_each.lock().unwrap().clone();
        if let Some(work) = work {
            std::thread::spawn(move || work()).join().unwrap();
        }

        let Some(interception) = self.list(&request) else {
            let key = (request.uri().path().to_owned(), request.body().clone());
            let response = self.network.send(request, timeout, control)?;
            if response.status() == http::StatusCode::PRECONDITION_FAILED {
                self.conflicts.fetch_add(1, Ordering::Relaxed);
            }
            self.responses
                .lock()
                .unwrap()
                .entry(key)
                .or_default()
                .push(response.body().len());
            return Ok(response);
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
