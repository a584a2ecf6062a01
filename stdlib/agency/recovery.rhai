//! Makes the leaders of a collection recover its shards from their replicated logs.
//!
//! A collection is one that `db` returns, or the name of one in the current database.
//!
//! ```rhai
//! db::create_database("shop", #{ replicationVersion: "2" });
//! db::use_database("shop");
//! let orders = db::create("orders", #{ replicationFactor: 3 });
//! let log = recovery::logs_of(orders)[0];
//! let term = log.term();
//!
//! recovery::recover(orders);
//! assert(log.term() > term);
//! ```

import "<stdlib>/agency/support/feasibility" as feasibility;
import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;

/// Lists the logs of a collection in the order of its shards.
///
/// `recovery::logs_of(collection: Collection | string, options?: map) -> array`
///
/// Options of `agency/logs::all`.
/// Errors: `log.unsupported` without replication version 2; those of `cluster.shards`.
/// arangosh equivalent: `agencyMgr.getCollectionShardsAndLogs`.
fn logs_of(collection) { logs_of(collection, #{}) }
fn logs_of(collection, options) {
    let options = errors::check_options(options, #{ database: "string", cluster: "Cluster", timeout: "seconds" });
    if type_of(collection) == "string" {
        collection = #{ name: collection, database: options.database ?? arango::database() };
    }

    operation::read(`the logs of ${collection.name}`, options, || {
        let cluster = operation::cluster_in(options);
        let shards = cluster.shards(collection.name, collection.database);
        if shards.is_empty() {
            // A smart edge collection has no shards of its own; a hidden collection holds its edges.
            shards = cluster.shards(`_local_${collection.name}`, collection.database);
        }
        // These shards have just been read, so `of_shard` is needed only to say why one has no log.
        shards.map(|shard| store::log_handle(cluster, shard.database, shard.log_id ?? logs::of_shard(shard).id))
    })
}

/// Starts an election in each log of a collection, and waits until the winners have recovered their shards.
///
/// `recovery::recover(collection: Collection | string, options?: map) -> ()`
///
/// The Target stays as it is, so a leader that it appoints takes over again from the winner.
/// It checks that its elections can succeed before it starts them, but not in the same transaction. If a server fails
/// in between, the call can time out.
/// Option `wait: boolean = true`.
/// Option `timeout: seconds = 120`.
/// Options of `logs_of` except `timeout`.
/// Errors: those of `logs_of`, and `argument.invalid` if an election could not succeed, before anything is written;
/// those of `wait::poll`.
/// arangosh equivalent: `agencyMgr.bumpTermOfLogsAndWaitForConfirmation`.
fn recover(collection) { recover(collection, #{}) }
fn recover(collection, options) {
    let options = errors::check_options(options, #{
        wait: #{ type: "boolean", "default": true },
        timeout: #{ type: "seconds", "default": 120 },
        database: "string",
        cluster: "Cluster",
    });

    let find_logs = || {
        let found = logs_of(collection, #{ cluster: options.cluster, database: options.database });
        if options.wait && !found.is_empty() {
            let model = model::read(found[0].cluster, status_paths(found));
            for log in found {
                let problem = model.election_problem(log.database, log.id);
                feasibility::refuse_if(problem, log, log.participants().map(|server| server.id), model, options);
            }
        }
        found
    };

    operation::run_steps(`the recovery of ${collection}`, options, find_logs, |logs| {
        for log in logs {
            log.bump_term(#{ wait: false, timeout: options.timeout });
        }
        if options.wait && !logs.is_empty() {
            wait_until_ready(logs, #{ label: `the logs of ${collection} to be ready`, timeout: options.timeout });
        }
    })
}

private fn status_paths(logs) { logs.map(|log| store::status_paths(log)).flat() }

/// Waits once for all logs of a collection, since each wait needs new heartbeats.
private fn wait_until_ready(logs, options) {
    model::wait_for(logs[0].cluster, status_paths(logs), |model| {
        let planned = model.logs();
        if planned.len() < logs.len() {
            throw errors::of_kind("log.not_found", "a log has been dropped during its recovery");
        }
        let late = planned.find(|status| status.problem != ());
        if late == () { true } else { `log ${late.database}/${late.id}: ${late.problem}` }
    }, options);
}
