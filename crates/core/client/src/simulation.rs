//! The network of a simulation, which takes the place of sockets in the [`Environment`] of a simulated run.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use agencysh_control::{Environment, RunControl, Simulation};
use ureq::http;

use crate::http::{HttpError, HttpPhase};
use crate::{AsyncTransport, BoxFuture};

/// Creates the task of a client, given the clock and network of its simulation.
pub type SimulatedClient = Box<dyn FnOnce(Arc<dyn AsyncTransport>) -> BoxFuture<'static, ()>>;

/// Servers in virtual time, as a client sees them.
pub trait SimulatedNetwork: Simulation {
    /// Sends a request to a simulated server and lets the servers run until it responds.
    ///
    /// # Errors
    /// [`HttpError::OutsideSimulation`] for other servers, and the errors of a real network.
    fn send(
        &self,
        request: http::Request<Vec<u8>>,
        timeout: Duration,
        control: &RunControl,
    ) -> Result<http::Response<Vec<u8>>, HttpError>;

    /// Starts a client that runs beside the caller, whenever the caller lets time pass.
    ///
    /// # Errors
    /// The simulation has no tasks, like a mock that only responds to requests.
    fn spawn_client(&self, _client: SimulatedClient) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// Lets the client whose request is being [sent](SimulatedNetwork::send) on this thread look for a better server, as it
/// does while it waits at a socket. Returns the time after which to call this again, if at all.
///
/// If there is such a time, the client ends the request itself, because it may extend the timeout.
///
/// # Errors
/// The client has abandoned the request.
pub fn check_silence() -> Result<Option<Duration>, HttpError> {
    let Some(next_check) = crate::http::check_silence(HttpPhase::Read)? else {
        return Ok(None);
    };
    Ok(Some(next_check.min(crate::http::remaining(HttpPhase::Read)?)))
}

/// Returns the environment in which runs use the clock and the network of a simulation.
pub fn environment(simulation: Arc<dyn SimulatedNetwork>) -> Environment {
    Environment::simulated(Arc::clone(&simulation) as _, simulation)
}

/// Returns the network of a run, if it is simulated.
pub fn network(control: &RunControl) -> Option<&Arc<dyn SimulatedNetwork>> {
    control.environment().network()
}
