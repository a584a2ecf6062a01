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

import "<stdlib>/agency/support/operation" as operation;
import "<stdlib>/agency/support/store" as store;
import "<stdlib>/agency/support/terms" as terms;

/// Lists the logs of a collection in the order of its shards.
///
/// `recovery::logs_of(collection: Collection | string, options?: map) -> array`
///
/// Options of `agency/logs::all`.
/// Errors: `log.unsupported` without replication version 2; those of `cluster::shards`.
/// arangosh equivalent: `agencyMgr.getCollectionShardsAndLogs`.
fn logs_of(collection) { logs_of(collection, #{}) }
fn logs_of(collection, options) {
    let options = errors::check_options(options, #{ database: "string", cluster: "Cluster", timeout: "seconds" });
    operation::read(`the logs of ${collection}`, options, || logs_in(shards_of(collection, options)))
}

/// Starts an election in each log of a collection, and waits until the winners have recovered their shards.
///
/// `recovery::recover(collection: Collection | string, options?: map) -> ()`
///
/// The Target stays as it is, so a leader that it appoints takes over again from the winner.
/// All elections start in one transaction. As `log.bump_term` does, this first lets the supervision finish its work.
/// Option `wait: boolean = true`.
/// Option `timeout: seconds = 120`.
/// Options of `logs_of` except `timeout`.
/// Errors: those of `logs_of`, and `argument.invalid` if an election could not succeed, before anything is written;
/// those of `log.bump_term` and `wait::poll`.
/// arangosh equivalent: `agencyMgr.bumpTermOfLogsAndWaitForConfirmation`.
fn recover(collection) { recover(collection, #{}) }
fn recover(collection, options) {
    let options = errors::check_options(options, #{
        wait: #{ type: "boolean", "default": true },
        timeout: #{ type: "seconds", "default": 120 },
        database: "string",
        cluster: "Cluster",
    });

    terms::start(`the logs of ${collection}`, options, || {
        let shards = shards_of(collection, options);
        #{
            logs: logs_in(shards),
            related: [`Plan/Collections/${shards[0].database}/${shards[0].collection_id}`],
        }
    })
}

/// Lists the shards of a collection; there is at least one.
private fn shards_of(collection, options) {
    if type_of(collection) == "Collection" {
        options.cluster = options.cluster ?? arango::cluster_of(collection._origin);
    } else if type_of(collection) == "string" {
        collection = #{ name: collection, database: options.database ?? arango::database() };
    }

    let cluster = operation::cluster_in(options);
    let shards = cluster.shards(collection.name, collection.database);
    if shards.is_empty() {
        // A smart edge collection has no shards of its own; a hidden collection holds its edges.
        shards = cluster.shards(`_local_${collection.name}`, collection.database);
    }
    if shards.is_empty() {
        throw errors::of_kind("cluster.unknown_shard", `the Plan has no shards of ${collection.name}`);
    }
    shards
}

/// The shards have just been read, so `of_shard` is needed only to say why one has no log.
private fn logs_in(shards) {
    shards.map(|shard| store::log_handle(shard.cluster, shard.database, shard.log_id ?? logs::of_shard(shard).id))
}
