//! The network of servers in this process: its faults, and the ports of a simulation.
//!
//! Faults apply to whole requests and responses, in the same way over TCP and in a simulation: [`transmit`] is the
//! sender's part, [`deliver`] the receiver's. A port identifies a server.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::http::{LostResponse, recorded_path};
use agencysh_os::port_reservation::PortReservation;
use axum::body::Bytes;
use axum::http::{Method, Request, Response, Uri, header};
use tokio::sync::{mpsc, oneshot, watch};

use super::{ServerNode, latency, random, system_now};
use crate::lock;

/// Host of all simulated servers. No name server knows it, so that another program cannot reach a real server by
/// mistake.
const SIMULATED_HOST: &str = "simulated.invalid";

const FIRST_SIMULATED_PORT: u16 = 8531;

/// Maximum number of requests queued for a suspended server, like a listen backlog. Beyond that, senders wait.
const BACKLOG: usize = 1024;

/// Number of dropped responses that a network remembers.
const MAX_DROPPED_RESPONSES: usize = 2000;

/// The address of a server, which it keeps over restarts.
#[derive(Clone, Debug)]
pub struct Address {
    pub(super) port: u16,
    pub(super) endpoint: String,
    /// Absent in a simulation.
    pub(super) reservation: Option<Arc<PortReservation>>,
}

impl Address {
    /// The endpoint, such as `tcp://127.0.0.1:8531`.
    pub fn endpoint(&self) -> &str {
        &self.endpoint
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }
}

/// One direction between two servers, given by their ports.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct NetworkLink {
    from: u16,
    to: u16,
}

#[derive(Debug, Default)]
struct NetworkFaults {
    /// The partition group of each port. Servers that are not listed form one more group.
    groups: BTreeMap<u16, usize>,
    /// The links on which all messages are dropped.
    cuts: BTreeSet<NetworkLink>,
    delays: BTreeMap<u16, Duration>,
    /// Probability that a response of a server is lost.
    losses: BTreeMap<u16, f64>,
}

impl NetworkFaults {
    /// Returns whether messages get through in this direction. Two unlisted servers are both in the group `None`.
    fn is_open(&self, from: u16, to: u16) -> bool {
        self.groups.get(&from) == self.groups.get(&to) && !self.cuts.contains(&NetworkLink { from, to })
    }
}

/// The network faults between the servers of a cluster; at first there are none. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Network {
    faults: watch::Sender<NetworkFaults>,
    /// The most recently dropped responses, each with the port of its server.
    dropped: Arc<Mutex<VecDeque<(u16, LostResponse)>>>,
}

impl Network {
    /// Separates groups of servers from each other, and from all others; replaces an earlier partition.
    pub fn partition(&self, groups: &[Vec<Address>]) {
        let groups = groups
            .iter()
            .enumerate()
            .flat_map(|(number, group)| group.iter().map(move |server| (server.port, number)));
        self.faults.send_modify(|faults| faults.groups = groups.collect());
    }

    /// Drops the requests and responses of one server to another; the opposite direction stays as it is.
    pub fn cut(&self, from: &Address, to: &Address) {
        self.faults.send_modify(|faults| {
            faults.cuts.insert(NetworkLink {
                from: from.port,
                to: to.port,
            });
        });
    }

    /// Delays every request and response that a server sends.
    pub fn delay(&self, server: &Address, delay: Duration) {
        self.faults.send_modify(|faults| {
            faults.delays.insert(server.port, delay);
        });
    }

    /// With this probability, the server executes a request and then closes the connection without a response.
    pub fn lose_responses(&self, server: &Address, probability: f64) {
        self.faults.send_modify(|faults| {
            faults.losses.insert(server.port, probability);
        });
    }

    /// Ends all faults.
    pub fn heal(&self) {
        self.faults.send_replace(NetworkFaults::default());
    }

    /// The recently dropped responses of a server, the oldest first.
    pub fn lost_responses(&self, server: &Address) -> Vec<LostResponse> {
        let dropped = lock(&self.dropped);
        let own = dropped.iter().filter(|(port, _)| *port == server.port);
        own.map(|(_, response)| response.clone()).collect()
    }

    fn record_drop(&self, port: u16, response: LostResponse) {
        let mut dropped = lock(&self.dropped);
        if dropped.len() == MAX_DROPPED_RESPONSES {
            dropped.pop_front();
        }
        dropped.push_back((port, response));
    }

    /// The network and the port of the current server; `None` for a client, and in a process with one server.
    fn current() -> Option<(Self, u16)> {
        ServerNode::with_current(|node| Some((node.environment().network.clone(), node.port()?))).flatten()
    }

    /// Waits for the delay of the messages of `sender`, if it has one.
    async fn wait_delay(&self, sender: u16) {
        let delay = self.faults.borrow().delays.get(&sender).copied();
        if let Some(delay) = delay.filter(|delay| !delay.is_zero()) {
            tokio::time::sleep(delay).await;
        }
    }

    /// Waits until no fault drops messages in this direction.
    async fn wait_open(&self, from: u16, to: u16) {
        // This cannot fail: `self` holds the sender.
        let _ = self
            .faults
            .subscribe()
            .wait_for(|faults| faults.is_open(from, to))
            .await;
    }
}

/// Runs `exchange`, a request of the current server to `receiver`. While the outbound direction is cut, the request
/// waits, as TCP would retransmit it. If the return direction is cut, the response is lost. The result is then `None`,
/// but only after the fault has ended, so the caller sees a silent server until then.
pub(crate) async fn transmit<T>(receiver: &Uri, exchange: impl Future<Output = T>) -> Option<T> {
    let (Some((network, from)), Some(to)) = (Network::current(), receiver.port_u16()) else {
        return Some(exchange.await);
    };

    network.wait_delay(from).await;
    network.wait_open(from, to).await;
    let response = exchange.await;

    if network.faults.borrow().is_open(to, from) {
        return Some(response);
    }
    network.wait_open(to, from).await;
    None
}

/// Runs `respond` to produce the current server's response to a request. Returns `None` if the response is lost.
pub(crate) async fn deliver<B>(
    method: Method,
    target: Uri,
    respond: impl Future<Output = Response<B>>,
) -> Option<Response<B>> {
    let response = respond.await;
    let Some((network, port)) = Network::current() else {
        return Some(response);
    };

    network.wait_delay(port).await;
    let loss = network.faults.borrow().losses.get(&port).copied();
    if !loss.is_some_and(happens) {
        return Some(response);
    }

    let dropped = LostResponse {
        time: system_now(),
        method: method.to_string(),
        path: recorded_path(target.path()),
        status: response.status().as_u16(),
    };
    network.record_drop(port, dropped);
    None
}

/// Returns true with this probability.
fn happens(probability: f64) -> bool {
    // Draw only as many bits as an `f64` represents exactly.
    let draw = random() >> (u64::BITS - f64::MANTISSA_DIGITS);
    let range = 1_u64 << f64::MANTISSA_DIGITS;
    (draw as f64) < probability * range as f64
}

/// A request to a simulated server, and the channel for its response.
pub(crate) type Delivery = (Request<Bytes>, oneshot::Sender<Response<Bytes>>);

/// Reason why a request in a simulation has no response.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SimulatedError {
    #[error("the server is not part of the simulation")]
    Outside,
    #[error("connection refused")]
    Refused,
    #[error("connection closed without a response")]
    Closed,
}

/// The ports of a simulation that have been reserved, with their latest listeners.
#[derive(Default)]
pub(crate) struct Ports(Mutex<BTreeMap<u16, Option<mpsc::Sender<Delivery>>>>);

impl Ports {
    pub(super) fn reserve(&self) -> io::Result<Address> {
        let mut ports = lock(&self.0);
        let port = match ports.keys().next_back() {
            Some(last) => last.checked_add(1).ok_or(io::ErrorKind::AddrNotAvailable)?,
            None => FIRST_SIMULATED_PORT,
        };
        ports.insert(port, None);
        Ok(Address {
            port,
            endpoint: format!("tcp://{SIMULATED_HOST}:{port}"),
            reservation: None,
        })
    }

    pub(super) fn listen(&self, port: u16) -> mpsc::Receiver<Delivery> {
        let (sender, requests) = mpsc::channel(BACKLOG);
        lock(&self.0).insert(port, Some(sender));
        requests
    }

    /// Sends a request with an absolute URL within the simulation of the current task.
    pub(crate) async fn request(mut request: Request<Bytes>) -> Result<Response<Bytes>, SimulatedError> {
        let url = std::mem::take(request.uri_mut());
        if url.host() != Some(SIMULATED_HOST) || url.scheme_str() != Some("http") {
            return Err(SimulatedError::Outside);
        }

        // Strip the URL to path and query, as the server would read it from a connection.
        *request.uri_mut() = url.path_and_query().cloned().map(Uri::from).unwrap_or_default();
        let length = request.body().len();
        request.headers_mut().insert(header::CONTENT_LENGTH, length.into());

        latency().await;
        // The connection is refused if nobody has ever listened on the port, or if its latest listener is gone.
        let listener = super::with_world(|world| lock(&world.ports.0).get(&url.port_u16()?)?.clone());
        let listener = listener.flatten().ok_or(SimulatedError::Refused)?;
        let (sender, response) = oneshot::channel();
        listener
            .send((request, sender))
            .await
            .map_err(|_| SimulatedError::Refused)?;

        let response = response.await;
        latency().await;
        response.map_err(|_| SimulatedError::Closed)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use tokio::task::JoinHandle;
    use tokio::time::{Instant, sleep};

    use super::*;
    use crate::environment::{Environment, simulate};

    const MINUTE: Duration = Duration::from_secs(60);

    fn addresses<const N: usize>(environment: &Environment) -> [Address; N] {
        [(); N].map(|()| environment.reserve_address().unwrap())
    }

    /// Starts a request that takes a second; the flag tells whether it has arrived.
    fn request(environment: &Environment, from: &Address, to: &Address) -> (Arc<AtomicBool>, JoinHandle<Option<()>>) {
        let has_arrived = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&has_arrived);
        let url = Uri::try_from(to.endpoint()).unwrap();
        let exchange = async move {
            flag.store(true, Ordering::Relaxed);
            sleep(Duration::from_secs(1)).await;
        };
        let node = ServerNode::new(environment.clone(), from.port);
        (has_arrived, node.spawn(async move { transmit(&url, exchange).await }))
    }

    async fn respond() -> Option<Response<()>> {
        let target = Uri::from_static("/_api/version?token=secret");
        deliver(Method::GET, target, async { Response::new(()) }).await
    }

    #[test]
    fn requests_between_the_groups_of_a_partition_wait_for_its_end() {
        simulate(async |environment| {
            let [a, b, c, unlisted] = addresses(&environment);
            environment
                .network()
                .partition(&[vec![a.clone(), b.clone()], vec![c.clone()]]);
            let pairs = [(&a, &b), (&a, &c), (&c, &b), (&unlisted, &a), (&c, &unlisted)];
            let requests = pairs.map(|(from, to)| request(&environment, from, to));

            sleep(MINUTE).await;
            let arrived = requests
                .each_ref()
                .map(|(has_arrived, _)| has_arrived.load(Ordering::Relaxed));
            assert_eq!(arrived, [true, false, false, false, false]);

            environment.network().heal();
            for (_, response) in requests {
                assert_eq!(response.await.unwrap(), Some(()));
            }
        });
    }

    #[test]
    fn a_cut_loses_the_responses_to_requests_in_the_other_direction() {
        simulate(async |environment| {
            let [a, b] = addresses(&environment);
            environment.network().cut(&a, &b);
            let forward = request(&environment, &a, &b);
            let backward = request(&environment, &b, &a);

            sleep(MINUTE).await;
            assert!(!forward.0.load(Ordering::Relaxed));
            assert!(backward.0.load(Ordering::Relaxed) && !backward.1.is_finished());

            environment.network().heal();
            assert_eq!((forward.1.await.unwrap(), backward.1.await.unwrap()), (Some(()), None));
        });
    }

    #[test]
    fn delays_and_losses_apply_to_what_a_server_sends() {
        simulate(async |environment| {
            let [a, b] = addresses(&environment);
            let node = ServerNode::new(environment.clone(), a.port);
            let start = Instant::now();
            environment.network().delay(&a, MINUTE);
            request(&environment, &a, &b).1.await.unwrap();
            node.spawn(respond()).await.unwrap();
            assert_eq!(start.elapsed(), 2 * MINUTE + Duration::from_secs(1));

            for (probability, expected) in [(0.0, 0..=0), (0.25, 200..=300), (1.0, 1000..=1000)] {
                environment.network().lose_responses(&a, probability);
                let mut lost = 0;
                for _ in 0..1000 {
                    lost += usize::from(node.spawn(respond()).await.unwrap().is_none());
                }
                assert!(expected.contains(&lost), "{lost} at {probability}");
            }

            let dropped = environment.network().lost_responses(&a);
            assert_eq!((dropped[0].path.as_str(), dropped[0].status), ("/_api/version", 200));
            assert!(environment.network().lost_responses(&b).is_empty());
        });
    }
}
