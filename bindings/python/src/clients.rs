//! Clients of one agency: each operation has its own, so that it can be interrupted alone.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use agencysh::unstable::{AgencyClient, Cluster, Environment, OwnerProcess, RecorderSlot, RunControl, lock};

use crate::signals::drop_detached;

/// Clients that share connections, each with its own deadline.
pub(crate) struct ClientPool {
    owner: OwnerProcess,
    base: AgencyClient,
    /// Keeps the servers running, as a program may drop their shell or cluster and keep the agency.
    servers: Mutex<Option<Cluster>>,
    recorder: Arc<RecorderSlot>,
    state: Mutex<PoolState>,
    closed: AtomicBool,
}

#[derive(Default)]
struct PoolState {
    idle: Vec<AgencyClient>,
    next_lease_number: u64,
    /// Deadlines of running operations, by the number of their lease.
    active: Vec<(u64, RunControl)>,
    /// Number of interrupts so far.
    interrupts: u64,
}

impl PoolState {
    fn interrupt_active(&self) {
        for (_, control) in &self.active {
            control.interrupt();
        }
    }
}

impl Drop for ClientPool {
    fn drop(&mut self) {
        drop_detached(self.take_servers());
    }
}

impl ClientPool {
    /// Creates a pool of copies of `base`. If `servers` are given, the pool keeps them running.
    pub(crate) fn new(base: AgencyClient, servers: Option<Cluster>, recorder: Arc<RecorderSlot>) -> Self {
        Self {
            owner: OwnerProcess::default(),
            base,
            servers: Mutex::new(servers),
            recorder,
            state: Mutex::default(),
            closed: AtomicBool::new(false),
        }
    }

    /// Clock and network of the clients.
    pub(crate) fn environment(&self) -> &Environment {
        self.base.control().environment()
    }

    fn take_servers(&self) -> Option<Cluster> {
        lock(&self.servers).take()
    }

    /// The process whose connections these are.
    pub(crate) fn owner(&self) -> OwnerProcess {
        self.owner
    }

    /// Takes a client for one operation; `None` if the agency is closed.
    pub(crate) fn lease(&self) -> Option<Lease<'_>> {
        let mut state = lock(&self.state);
        if self.is_closed() {
            return None;
        }

        let client = state
            .idle
            .pop()
            .unwrap_or_else(|| self.base.with_control(self.base.control().independent()));

        client
            .control()
            .obey_cancellation(agencysh::unstable::OnCancel::FailCall);
        client.control().services().report_to(&self.recorder);
        let number = state.next_lease_number;
        state.next_lease_number += 1;
        state.active.push((number, client.control().clone()));
        Some(Lease {
            clients: self,
            client,
            number,
        })
    }

    /// Interrupts all running operations.
    pub(crate) fn interrupt(&self) {
        let mut state = lock(&self.state);
        state.interrupts += 1;
        state.interrupt_active();
    }

    /// Number of interrupts so far.
    pub(crate) fn interrupts(&self) -> u64 {
        lock(&self.state).interrupts
    }

    /// Interrupts all running operations and rejects new ones. The caller has another handle of the servers.
    pub(crate) fn close(&self) {
        drop(self.take_servers());

        // This happens under the lock, so that each lease is either interrupted or rejected.
        let mut state = lock(&self.state);
        self.closed.store(true, Ordering::Relaxed);
        state.interrupt_active();
        state.idle.clear();
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.closed.load(Ordering::Relaxed)
    }
}

/// A client that returns to the pool when dropped.
pub(crate) struct Lease<'a> {
    clients: &'a ClientPool,
    pub(crate) client: AgencyClient,
    number: u64,
}

impl Drop for Lease<'_> {
    fn drop(&mut self) {
        let mut state = lock(&self.clients.state);
        state.active.retain(|(number, _)| *number != self.number);

        // An interrupt was meant for this operation, not for the client's next one.
        self.client.control().clear_interrupt();
        if !self.clients.is_closed() {
            state.idle.push(self.client.clone());
        }
    }
}
