//! Makes the leaders of a collection recover its shards from their replicated logs.
//!
//! A collection is one that `db` returns, or the name of one in the current database.
//!
//! ```rhai
//! import "agency/recovery" as recovery;
//! import "db" as db;
//! db::create_database("shop", #{ replicationVersion: "2" });
//! db::use_database("shop");
//! let orders = db::create("orders", #{ replicationFactor: 3 });
//! let log = recovery::logs_of(orders)[0];
//! let term = log.term();
//!
//! recovery::recover(orders);
//! assert(log.term() > term);
//! ```

import "agency/logs" as logs;
import "agency/support/readiness" as readiness;
import "options" as options;
import "wait" as wait;

/// Lists the logs of a collection in the order of its shards.
///
/// `recovery::logs_of(collection: map | string, options?: map) -> array`
///
/// Options: `cluster`; `database`, for a collection that is given by its name.
/// Errors: `log.unsupported` without replication version 2; those of `cluster.shards`.
/// arangosh equivalent: `agencyMgr.getCollectionShardsAndLogs`.
fn logs_of(collection) { logs_of(collection, #{}) }
fn logs_of(collection, options) {
    let options = options::checked(options, #{ cluster: (), database: () });
    let cluster = options.cluster ?? cluster::current();
    if type_of(collection) == "string" {
        collection = #{ name: collection, database: options.database ?? arango::database() };
    }

    let shards = cluster.shards(collection.name, collection.database);
    if shards.is_empty() {
        // A smart edge collection has no shards of its own; a hidden collection holds its edges.
        shards = cluster.shards(`_local_${collection.name}`, collection.database);
    }
    shards.map(|shard| logs::of_shard(shard))
}

/// Starts an election in each log of a collection, and waits until the winners have recovered their shards.
///
/// `recovery::recover(collection: map | string, options?: map) -> ()`
///
/// Options: `wait` (true); `timeout` (120 s for all logs together); those of `logs_of`.
/// Errors: those of `logs_of`, before anything is written; `wait.timeout`.
/// arangosh equivalent: `agencyMgr.bumpTermOfLogsAndWaitForConfirmation`.
fn recover(collection) { recover(collection, #{}) }
fn recover(collection, options) {
    let options = options::checked(options, #{ wait: true, timeout: 120, cluster: (), database: () });
    let logs = logs_of(collection, #{ cluster: options.cluster, database: options.database });

    for log in logs {
        // A leader that the Target requests would take over again right after the election.
        log.set_leader(());
        log.bump_term(#{ wait: false });
    }

    if options.wait {
        wait::poll(|| first_problem(logs) ?? true, #{ label: "the recovery of all shards", timeout: options.timeout });
    }
}

private fn first_problem(logs) {
    for log in logs {
        let problem = readiness::problem(log, log.read());
        if problem != () {
            return `${log}: ${problem}`;
        }
    }
}
