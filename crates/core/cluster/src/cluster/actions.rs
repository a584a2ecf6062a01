//! Actions on servers, and faults of the network. Each is checked before it is passed on to the `Backend`.

use agencysh_os::lock;

use super::Cluster;
use super::turns::Turn;
use crate::backend::no_faults;
use crate::{Action, ClusterError, Fault, Result, Server};

impl Cluster {
    fn take_turn(&self) -> Result<Turn<'_>> {
        self.check_owner()?;
        self.turns.take(&self.control)
    }

    /// Changes the state of a server, and waits until that is done. Changes from threads and tasks take turns.
    ///
    /// # Errors
    /// There is no such server, it is in the wrong state, the backend cannot do this, the handle is
    /// [read-only](Self::with_read_only), or the server does not start again.
    pub fn act(&self, server: &str, action: &Action) -> Result<()> {
        self.check_control(action.name())?;
        let _turn = self.take_turn()?;
        let server = self.find(server)?;
        if *action == Action::PowerOff && !self.backend.capabilities().faults {
            return Err(no_faults());
        }
        self.backend.check_action(action)?;

        // A suspended server would not answer, and a restart is possible in any state.
        let brings_back = matches!(action, Action::Resume | Action::Restart(_));
        let state = if brings_back {
            server.state
        } else {
            self.observe(server.clone())?.state
        };
        action.check(&server.name, state)?;

        let _wait = self
            .control
            .services()
            .begin_wait(format_args!("{} to {}", server.name, action.name()));
        self.act_watched(&server, action)
    }

    /// Suspends a server, as SIGSTOP does a process: it sends nothing, and requests wait.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn suspend(&self, server: &str) -> Result<()> {
        self.act(server, &Action::Suspend)
    }

    /// Resumes a suspended server.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn resume(&self, server: &str) -> Result<()> {
        self.act(server, &Action::Resume)
    }

    /// Kills a server with SIGKILL.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn kill(&self, server: &str) -> Result<()> {
        self.act(server, &Action::KILL)
    }

    /// Kills a server, which loses the data that it has not synced to its disk.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn power_off(&self, server: &str) -> Result<()> {
        self.act(server, &Action::PowerOff)
    }

    /// Stops a server gracefully.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn stop(&self, server: &str) -> Result<()> {
        self.act(server, &Action::Stop)
    }

    /// Restarts a server with the same id, endpoint and data; a running server is stopped first.
    ///
    /// # Errors
    /// As [`Self::act`].
    pub fn restart(&self, server: &str) -> Result<()> {
        self.act(server, &Action::Restart(Vec::new()))
    }

    /// Injects a network fault. Partitions and cuts apply between servers, so this process still reaches all of them.
    ///
    /// ```
    /// # use agencysh_cluster::{Fault, LaunchOptions};
    /// let options = LaunchOptions::simulated(3, 0, 0).with_seed(42);
    /// let cluster = agencysh_in_process::launch(options, Default::default())?;
    /// let agency = cluster.agency()?;
    /// let isolated = agency.leader()?.id;
    ///
    /// cluster.inject(Fault::Partition(vec![vec![isolated.clone()]]))?;
    /// cluster.control().sleep(std::time::Duration::from_secs(5))?;
    /// assert_ne!(agency.leader()?.id, isolated);
    /// cluster.heal()?;
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// Fails if the backend cannot have this fault, if a server is unknown or named twice, or if a probability is not
    /// between 0 and 1.
    pub fn inject(&self, mut fault: Fault) -> Result<()> {
        self.check_owner()?;
        let capabilities = self.backend.capabilities();
        match fault {
            _ if capabilities.faults => {}
            Fault::Heal if self.network_faults().is_empty() => return Ok(()),
            Fault::Heal | Fault::Partition(_) if capabilities.partitions => self.check_control("partition")?,
            _ => return Err(no_faults()),
        }
        let _turn = self.backend.has_harness().then(|| self.take_turn()).transpose()?;

        if let Fault::LoseResponses { probability, .. } = &fault
            && !(0.0..=1.0).contains(probability)
        {
            let message = format!("a probability must be between 0 and 1, not {probability}");
            return Err(ClusterError::InvalidArgument(message));
        }

        self.resolve_names(&mut fault)?;
        let _shield = self.control.shield();
        let injected = self.backend.inject(&fault, &self.control);

        // A harness that has failed may have done a part of its work.
        let mut faults = lock(&self.network_faults);
        match (&fault, &injected) {
            (Fault::Heal, Ok(())) => faults.clear(),
            (Fault::Heal, Err(_)) => {}
            (_, Ok(()) | Err(ClusterError::Harness { .. })) => {
                faults.retain(|earlier| !replaces(&fault, earlier));
                faults.push(fault);
            }
            (_, Err(_)) => {}
        }
        injected
    }

    /// The faults that have been injected since the network was last healed, apart from those that others replace.
    pub fn network_faults(&self) -> Vec<Fault> {
        lock(&self.network_faults).clone()
    }

    /// Replaces each name in a fault by the one that the backend knows. Fails if two refer to the same server.
    fn resolve_names(&self, fault: &mut Fault) -> Result<()> {
        let mut named = Vec::new();
        for server in crate::servers_in(fault) {
            *server = self.find(server)?.name;
            if named.contains(server) {
                return Err(ClusterError::InvalidArgument(format!("'{server}' is named twice")));
            }
            named.push(server.clone());
        }
        Ok(())
    }

    /// Separates groups of servers from each other and from the rest; short for [`Fault::Partition`].
    ///
    /// # Errors
    /// As [`Self::inject`].
    pub fn partition<G: AsRef<[S]>, S: AsRef<str>>(&self, groups: &[G]) -> Result<()> {
        let groups = groups
            .iter()
            .map(|group| group.as_ref().iter().map(|name| name.as_ref().to_owned()).collect())
            .collect();
        self.inject(Fault::Partition(groups))
    }

    /// Ends all network faults. Does nothing if the backend cannot have any.
    ///
    /// # Errors
    /// In-process servers fail to start or have been shut down, or a harness fails to end its partition.
    pub fn heal(&self) -> Result<()> {
        self.inject(Fault::Heal)
    }

    /// Starts another DB-server and returns it once it is GOOD.
    ///
    /// # Errors
    /// It does not start, or the backend cannot do this.
    pub fn add_dbserver(&self) -> Result<Server> {
        let _turn = self.take_turn()?;
        let _wait = self.control.services().begin_wait("a DB-server to start");
        self.find(&self.backend.add_dbserver(&self.control)?)
    }
}

/// Returns whether a fault takes the place of an earlier one.
fn replaces(fault: &Fault, earlier: &Fault) -> bool {
    match (fault, earlier) {
        (Fault::Partition(_), Fault::Partition(_)) => true,
        (Fault::Delay { server, .. }, Fault::Delay { server: other, .. })
        | (Fault::LoseResponses { server, .. }, Fault::LoseResponses { server: other, .. }) => server == other,
        _ => fault == earlier,
    }
}
