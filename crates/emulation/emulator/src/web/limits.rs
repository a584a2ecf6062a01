//! Limits that keep a client from blocking others.
//!
//! Beyond a limit of size or number, a request fails. A timeout ends the connection or the request.

use std::time::Duration;

/// Limits for the clients of one server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerLimits {
    /// Maximum number of client connections. A further one replaces the connection that has been idle for longest; if
    /// none is idle, its request fails with 503.
    pub max_clients: usize,
    /// Extra connections beyond `max_clients` that may send one request, because they may come from another agent.
    pub max_pending: usize,
    /// Connections of other agents, which do not count as clients.
    pub max_peers: usize,
    /// Timeout from the first byte of a request to the end of its headers.
    pub head_timeout: Duration,
    /// Timeout for clients that stall while sending a body or receiving a response.
    pub stall_timeout: Duration,
    /// Each time this many bytes are transferred, the stall timeout is extended by one second.
    pub min_bytes_per_second: u32,
    /// Maximum size of a request body, before and after decompression.
    pub max_body_bytes: usize,
    /// Maximum number of waiting polls. Further ones fail with 503.
    pub max_polls: usize,
    /// Maximum number of running async jobs. Further ones fail with 503.
    pub max_jobs: usize,
    /// Time limit of an async job.
    pub job_timeout: Duration,
    /// Stored responses of async jobs; beyond that the oldest are dropped.
    pub max_job_results: usize,
    /// Total size of the stored responses.
    pub max_job_result_bytes: usize,
    /// Retention time of stored responses.
    pub job_result_lifetime: Duration,
}

impl Default for ServerLimits {
    fn default() -> Self {
        Self {
            max_clients: 4096,
            max_pending: 64,
            max_peers: 256,
            head_timeout: Duration::from_secs(15),
            stall_timeout: Duration::from_secs(30),
            min_bytes_per_second: 1024,
            max_body_bytes: 1 << 30,
            max_polls: 2048,
            max_jobs: 10_000,
            // This is longer than any poll.
            job_timeout: Duration::from_secs(20 * 60),
            max_job_results: 10_000,
            max_job_result_bytes: 512 << 20,
            job_result_lifetime: Duration::from_secs(3600),
        }
    }
}
