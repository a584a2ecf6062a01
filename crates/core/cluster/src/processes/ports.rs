//! Ports of a cluster. Agents with persisted data keep their ports, because they have persisted each other's endpoints.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use agencysh_os::atomic_file;
use agencysh_os::port_reservation::{PortReservation, loopback};

use super::options::server_name;
use super::{ClusterOptions, ProcessClusterError, Result, Role, file_error};

fn ports_file(data: &Path) -> PathBuf {
    data.join("ports.json")
}

/// Returns whether agents have run in this directory before.
pub(super) fn are_saved(data: &Path) -> bool {
    ports_file(data).exists()
}

/// Ports that the agents have to use: the saved ones, else those from `port_base` on, else `None`.
pub(super) fn fixed_agent_ports(options: &ClusterOptions) -> Result<Option<Vec<u16>>> {
    let count = options.launch.agents;
    let requested = options.port_base.map(|base| consecutive_ports(base, 0, count));
    let data = &options.data;
    if !are_saved(data) {
        return Ok(requested);
    }

    let path = ports_file(data);
    let text = std::fs::read(&path).map_err(file_error(&path))?;
    let saved = serde_json::from_slice(&text);
    let saved: Vec<u16> = saved.map_err(|error| file_error(&path)(error.into()))?;

    if saved.len() != count || requested.is_some_and(|ports| ports != saved) {
        return Err(ProcessClusterError::AgentsMismatch {
            data: data.clone(),
            ports: saved,
        });
    }

    Ok(Some(saved))
}

/// Saves the ports of the agents for the next start.
pub(super) fn save(data: &Path, ports: &[u16]) -> Result<()> {
    let path = ports_file(data);
    let text = serde_json::to_vec(ports).map_err(io::Error::from);
    text.and_then(|text| atomic_file::write(&path, &text, 0o644))
        .map_err(file_error(&path))
}

/// `count` consecutive ports from `base + offset` on.
pub(super) fn consecutive_ports(base: u16, offset: usize, count: usize) -> Vec<u16> {
    (offset..offset + count)
        .map(|position| base.saturating_add(u16::try_from(position).unwrap_or(u16::MAX)))
        .collect()
}

/// Reserves a port for each of the servers, which are given by role and number: the `fixed` ones, else free ones. No
/// server starts before all ports are reserved, so that none mistakes another cluster's server for its peer. For that
/// reason, a cluster also keeps the port of a stopped server from other clusters.
pub(super) fn reserve(
    options: &ClusterOptions,
    servers: &[(Role, usize)],
    fixed: Option<&[u16]>,
) -> Result<Vec<PortReservation>> {
    let Some(fixed) = fixed else {
        return reserve_free(options.launch.ports, servers.len()).map_err(ProcessClusterError::Port);
    };

    let reservations = servers.iter().zip(fixed).map(|(&(role, number), &port)| {
        let reservation = PortReservation::fixed(port).and_then(PortReservation::exclusive);
        reservation.map_err(|error| ProcessClusterError::PortTaken {
            name: server_name(role, number),
            problem: format!("cannot listen on {}: {error}", loopback(port)),
        })
    });
    reservations.collect()
}

/// Reserves free ports, from the half-open `range` if there is one.
fn reserve_free(range: Option<(u16, u16)>, count: usize) -> io::Result<Vec<PortReservation>> {
    let Some((from, to)) = range else {
        return (0..count).map(|_| PortReservation::any()?.exclusive()).collect();
    };

    let width = to.saturating_sub(from).max(1);
    // A random start makes conflicts with programs that do not reserve their ports unlikely.
    let start = rand::random_range(0..width);
    let candidates = (start..width).chain(0..start).map(|offset| from.saturating_add(offset));
    let reserved = candidates.filter_map(|port| PortReservation::unused(port).ok()?.exclusive().ok());
    let reserved: Vec<_> = reserved.take(count).collect();
    if reserved.len() < count {
        let message = format!("no {count} free ports from {from} to {}", to.saturating_sub(1));
        return Err(io::Error::new(ErrorKind::AddrNotAvailable, message));
    }
    Ok(reserved)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use agencysh_test_support::wait::wait_for;

    use super::*;

    /// Spec: ME15
    #[test]
    fn ports_of_a_range_are_reserved_until_they_are_released() {
        // The range is below the ephemeral ports, which others use.
        let range = 21_000..21_400;
        let reserved = reserve_free(Some((range.start, range.end)), 3).unwrap();
        let ports: Vec<u16> = reserved.iter().map(PortReservation::port).collect();
        assert!(
            ports.len() == 3 && ports.iter().all(|port| range.contains(port)),
            "{ports:?}"
        );

        let narrow = Some((ports[0], ports[0] + 1));
        assert!(reserve_free(narrow, 1).is_err(), "it is reserved already");
        drop(reserved);

        // A process that another test is starting holds a copy of the socket until its `exec`.
        let again = wait_for("the released port", || reserve_free(narrow, 1).ok());
        assert_eq!(again[0].port(), ports[0]);
        assert_eq!(again[0].listen().unwrap().local_addr().unwrap().port(), ports[0]);
    }
}
