//! The methods that disturb the network of a cluster.

use crate::activity::{Activity, ClusterChange};
use agencysh_runtime::argument;
use agencysh_runtime::prelude::*;

use super::require_control;
use crate::cluster::{Cluster, Fault, identifier};
use crate::cluster_error;

/// Changes the network of a cluster.
fn inject_fault(run: &Run, cluster: &Cluster, fault: Fault) -> Result<()> {
    require_control(run, cluster)?;
    let change = ClusterChange::Network(fault.clone());
    Activity::change(run, change, || cluster.inject(fault)).map_err(cluster_error)
}

/// The identifiers of the servers in one group.
fn server_names(group: &Dynamic) -> Result<Vec<String>> {
    let group = &crate::to_plain(group);
    let Some(members) = group.read_lock::<Array>() else {
        return Err(argument::wrong_type("a group", "an array", group));
    };
    members.iter().map(identifier).collect()
}

#[natives("cluster")]
pub mod natives {
    /// Partitions the network between groups of servers.
    ///
    /// `cluster.partition(groups: array)`
    ///
    /// `groups` is an array of arrays; each element is a `Server`, or its id, name, short name, URL or endpoint.
    /// Servers in different groups cannot reach each other; those in no group, and those added later, form one group.
    /// A restarted server stays in its group. The script itself still reaches all servers. Requests across the
    /// partition get no response and time out. A second call replaces the first.
    /// Errors: `cluster.unsupported` (9) unless the servers are inside this process or their harness provides this,
    /// see `capabilities()`; `cluster.unknown_server` (10); `argument.invalid` (10) for a server that is named twice;
    /// `argument.type` (10). After these, the network is unchanged. `cluster.harness_failed`.
    ///
    /// ```rhai
    /// let old = cluster::agency().leader();
    /// cluster::partition([[old]]);
    /// cluster::agency().set("Test/while_partitioned", 1);   // a new leader is elected
    /// assert(cluster::agency().leader() != old);
    /// cluster::heal();
    /// ```
    fn partition(run: &Run, cluster: &mut Cluster, groups: Array) -> Result<()> {
        let groups = groups.iter().map(server_names).collect::<Result<_>>()?;
        inject_fault(run, cluster, Fault::Partition(groups))
    }

    /// Cuts the network in one direction: nothing that one server sends reaches another.
    ///
    /// `cluster.cut(from: Server | string, to: Server | string)`
    ///
    /// Requests that `from` sends to `to` time out. Requests in the other direction are executed, but their responses
    /// are lost. Cuts accumulate, and last until `heal`.
    /// Errors: as for `partition`.
    ///
    /// ```rhai
    /// let leader = cluster::leader();
    /// for follower in cluster::servers("agent").filter(|agent| agent != leader) {
    ///     cluster::cut(leader, follower);
    /// }
    /// cluster::agency().set("Test/while_cut", 1);   // the followers miss its heartbeats, and elect another
    /// assert(cluster::agency().leader() != leader.id);
    /// ```
    fn cut(run: &Run, cluster: &mut Cluster, from: Dynamic, to: Dynamic) -> Result<()> {
        let from = identifier(&from)?;
        let to = identifier(&to)?;
        inject_fault(run, cluster, Fault::Cut { from, to })
    }

    /// Delays every request and response that a server sends, including its responses to the script.
    ///
    /// `cluster.delay(server: Server | string, seconds: integer | float)`
    ///
    /// It replaces an earlier delay of that server, and lasts until `heal`.
    /// Errors: as for `partition`.
    ///
    /// ```rhai
    /// cluster::delay("coordinator1", 0.2);
    /// let start = time::now();
    /// cluster::find("coordinator1").request("GET", "/_api/version");
    /// assert(time::now() - start >= 0.2);
    /// ```
    fn delay(run: &Run, cluster: &mut Cluster, server: Dynamic, seconds: Dynamic) -> Result<()> {
        let server = identifier(&server)?;
        let delay = argument::seconds(&seconds, "the delay")?;
        inject_fault(run, cluster, Fault::Delay { server, delay })
    }

    /// Makes a server execute requests, and then close the connection without a response.
    ///
    /// `cluster.lose_responses(server: Server | string, probability?: float)`
    ///
    /// `probability` (1.0) applies to each request, whether another server or the script sent it. The fault lasts until
    /// `heal`.
    /// Errors: as for `partition`; `argument.invalid` (10) unless the probability is between 0 and 1.
    ///
    /// ```rhai
    /// cluster::lose_responses("coordinator1");
    /// assert::throws(|| cluster::find("coordinator1").request("GET", "/_api/version"), "http.closed");
    /// cluster::heal();
    /// ```
    fn lose_responses(run: &Run, cluster: &mut Cluster, server: Dynamic, probability: Option<Dynamic>) -> Result<()> {
        let probability = match probability {
            Some(given) => argument::number(&given, "the probability")?,
            None => 1.0,
        };
        let server = identifier(&server)?;
        inject_fault(run, cluster, Fault::LoseResponses { server, probability })
    }

    /// Ends all network faults: partition, cuts, delays and lost responses.
    ///
    /// `cluster.heal()`
    ///
    /// Requests that waited for a server across the partition continue or are retried at once. If the cluster cannot
    /// have such faults, the call does nothing.
    /// Errors: `cluster.wrong_state` after the shutdown of servers inside this process; `cluster.harness_failed`.
    ///
    /// ```rhai
    /// cluster::partition([["dbserver1", "agent1"], ["coordinator1"]]);
    /// cluster::heal();
    /// assert(cluster::agency().exists("Plan"));
    /// ```
    fn heal(run: &Run, cluster: &mut Cluster) -> Result<()> {
        inject_fault(run, cluster, Fault::Heal)
    }
}
