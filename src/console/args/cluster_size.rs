//! The numbers of servers that `--embedded`, `--simulated` and `--processes` take.

/// The servers of a script that gets one of these options without numbers.
pub(super) const AGENTS_ONLY: ClusterSize = ClusterSize {
    agents: 3,
    dbservers: 0,
    coordinators: 0,
};

/// The servers of a script that gets none of these options.
pub(super) const DEFAULT_SIZE: ClusterSize = ClusterSize {
    dbservers: 3,
    coordinators: 1,
    ..AGENTS_ONLY
};

const SIZE_SYNTAX: &str = "AGENTS,DBSERVERS,COORDINATORS or agents=A,dbservers=D,coordinators=C";

/// Number of servers by role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ClusterSize {
    pub(crate) agents: usize,
    pub(crate) dbservers: usize,
    pub(crate) coordinators: usize,
}

impl ClusterSize {
    /// Returns whether there are servers besides the agents.
    fn has_members(self) -> bool {
        self.dbservers + self.coordinators > 0
    }
}

/// Why a string is not a valid [`ClusterSize`].
#[derive(Debug, thiserror::Error)]
pub(super) enum ClusterSizeError {
    #[error("'{0}' is not valid: expected {SIZE_SYNTAX}")]
    UnknownRole(String),
    #[error("'{0}' is given twice")]
    RepeatedRole(String),
    #[error("'{0}' is not a number")]
    NotANumber(String),
}

/// Parses `3`, `3,3,1` or `agents=3,dbservers=3,coordinators=1`; each number is optional.
pub(super) fn parse_servers(text: &str) -> Result<ClusterSize, ClusterSizeError> {
    let roles = ["agents", "dbservers", "coordinators"];
    let mut servers = AGENTS_ONLY;

    let mut seen = Vec::new();
    for (index, part) in text.split(',').enumerate() {
        // A number without a name has the role of its position.
        let (role, number) = match (part.split_once('='), roles.get(index)) {
            (Some((role, number)), _) => (role.trim(), number),
            (None, Some(role)) => (*role, part),
            (None, None) => return Err(ClusterSizeError::UnknownRole(part.to_owned())),
        };
        let count = match role {
            "agents" => &mut servers.agents,
            "dbservers" => &mut servers.dbservers,
            "coordinators" => &mut servers.coordinators,
            _ => return Err(ClusterSizeError::UnknownRole(part.to_owned())),
        };
        if seen.contains(&role) {
            return Err(ClusterSizeError::RepeatedRole(role.to_owned()));
        }

        *count = number
            .trim()
            .parse()
            .map_err(|_| ClusterSizeError::NotANumber(number.to_owned()))?;
        seen.push(role);
    }

    Ok(servers)
}

/// The value in `env::options()`; a number when there are only agents.
pub(super) fn servers_json(servers: ClusterSize) -> serde_json::Value {
    let ClusterSize {
        agents,
        dbservers,
        coordinators,
    } = servers;
    if servers.has_members() {
        format!("agents={agents},dbservers={dbservers},coordinators={coordinators}").into()
    } else {
        agents.into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_counts_are_given_in_order_or_by_role() {
        for (text, numbers) in [
            ("1", [1, 0, 0]),
            ("3,3,1", [3, 3, 1]),
            ("5, 2", [5, 2, 0]),
            ("agents=3,dbservers=3,coordinators=1", [3, 3, 1]),
            ("dbservers=2", [3, 2, 0]),
            ("coordinators=1,agents=1", [1, 0, 1]),
        ] {
            let servers = parse_servers(text).unwrap();
            assert_eq!(
                [servers.agents, servers.dbservers, servers.coordinators],
                numbers,
                "{text}"
            );
        }

        for text in [
            "",
            "x",
            "1,2,3,4",
            "agent=1",
            "agents=1,agents=1",
            "1,agents=3",
            "-1",
            "=1",
        ] {
            assert!(parse_servers(text).is_err(), "{text}");
        }
    }
}
