//! `writer`: writes documents in the background, while a script causes faults.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::connection::Connection;
use agencysh_cluster::Role;
use agencysh_cluster::writer::{Anomaly, ReadBackError, Writer, WriterOptions};
use agencysh_runtime::prelude::*;
use agencysh_runtime::random::current_seed;
use serde_json::json;

use crate::FailureNotes;
use crate::cluster::arango::data_server;
use crate::cluster::arango::origin::Origin;
use crate::handle_trait::{Handle, HandleDeclaration};
use crate::kinds;

/// The number of anomalies that the report of a failure shows.
const REPORTED_ANOMALIES: usize = 5;

const WRITES_PER_SECOND: RangeInclusive<FLOAT> = 0.001..=1000.0;
const OPERATIONS: [&str; 3] = ["insert", "update", "remove"];

/// The `Writer` of a script. It stops when its last copy is dropped.
pub(crate) type SharedWriter = Arc<Writer>;

impl Handle for SharedWriter {
    const DECLARATION: HandleDeclaration = HandleDeclaration {
        alternatives: &[
            ("acknowledged", "stop().acknowledged"),
            ("failed", "stop().failed"),
            ("unknown", "stop().unknown"),
        ],
        ..HandleDeclaration::new("Writer", "a writer")
    };

    fn label(&self) -> String {
        self.to_string()
    }

    fn through(&self, _cluster: &agencysh_cluster::Cluster) -> Result<Self> {
        Ok(Arc::clone(self))
    }

    fn is_same(&self, other: &Self) -> Result<bool> {
        Ok(Arc::ptr_eq(self, other))
    }
}

/// Option `timeout: seconds`: limits the whole call; by default each request has its own timeout.
#[natives("writer")]
pub mod natives {
    /// Starts writing documents in the background.
    ///
    /// `writer::start(database: string, collection: string, options?: map) -> Writer`
    ///
    /// Internal: `collection.start_writer` uses it.
    /// The writer keeps its rate while requests hang, with up to 64 in flight but only one for each key, and never
    /// retries. It uses the coordinators of the collection's cluster in turn, or else only its server. It runs
    /// until `writer.stop()`, or until no variable holds it. In a simulation it writes whenever time passes. Its
    /// choices come from the seed of the run, and do not affect `random`.
    /// Option `operations: array = ["insert"]`: you can add "update" and "remove".
    /// Option `per_second: number = 10`: the highest rate.
    /// Option `timeout: seconds = 5`: a write that takes longer has an unknown outcome.
    /// Option `origin: any`: a result of `arango::origin`; the current server by default.
    /// Errors: `argument.invalid` (10); `arango.no_connection`; `writer.start` (4) when no thread can be started.
    ///
    /// ```rhai
    /// let writer = db::create("orders").start_writer(#{ per_second: 20 }); // calls writer::start(…)
    /// time::sleep(1);
    /// assert::equal(writer.stop().failed, []);
    /// ```
    fn start(run: &Run, database: &str, collection: &str, options: CallOptions) -> Result<SharedWriter> {
        run.require(Permission::AgencyWrites)?;
        // The options with a default in their declarations above always have a value.
        let per_second = options.number("per_second")?.unwrap_or_default();
        if !WRITES_PER_SECOND.contains(&per_second) {
            let (min, max) = WRITES_PER_SECOND.into_inner();
            bail!("per_second must be between {min} and {max}, not {per_second}");
        }
        let timeout = options.duration("timeout")?.unwrap_or_default();
        ensure!(!timeout.is_zero(), "timeout must be above 0");

        let operations = options.strings("operations")?.unwrap_or_default();
        if let Some(unknown) = operations.iter().find(|name| !OPERATIONS.contains(&name.as_str())) {
            bail!("unknown operation '{unknown}': use insert, update or remove");
        }
        let has = |operation: &str| operations.iter().any(|name| name == operation);
        ensure!(
            has("insert"),
            "operations must include 'insert', because a writer changes only its own documents"
        );

        let connection = match options.value("origin")? {
            Some(origin) => Origin::from_argument(origin)?.connection(run)?,
            None => data_server::connection(run)?,
        };
        let options = WriterOptions {
            other_servers: &other_coordinators(run, &connection),
            database,
            collection,
            interval: Duration::from_secs_f64(per_second.recip()),
            timeout,
            updates: has("update"),
            removes: has("remove"),
            seed: current_seed(run),
        };
        let writer = Writer::start(&connection, options, &run.control).map_err(|error| {
            let message = format!("cannot start a writer: {error}");
            NativeError::arango(kinds::WRITER_START, ErrorCode::Internal, message)
        })?;
        Ok(Arc::new(writer))
    }

    /// Stops a writer after the writes in flight, and returns the key of each write by outcome.
    ///
    /// `writer.stop() -> map`
    ///
    /// The server has confirmed the keys in `acknowledged`. Those in `failed` were rejected or never sent. Those in
    /// `unknown` may have been written, as after a timeout. `errors` has the number of writes for each error message.
    /// A key appears once for each write to it. A second call returns the same.
    /// Errors: `deadline.script`.
    ///
    /// ```rhai
    /// let writer = db::create("orders").start_writer();
    /// time::sleep(1);
    /// assert(writer.stop().acknowledged.len() > 0);
    /// ```
    fn stop(run: &Run, writer: &mut SharedWriter) -> Result<Dynamic> {
        let writes = writer.stop(&run.control)?;
        Ok(from_json(json!({
            "acknowledged": writes.acknowledged,
            "failed": writes.failed,
            "unknown": writes.unknown,
            "errors": writes.errors,
        })))
    }

    /// Stops a writer, reads its documents, and returns the writes whose outcome they contradict.
    ///
    /// `writer.anomalies(options?: map) -> array`
    ///
    /// Each anomaly has a `kind`: `"lost"` if an acknowledged insert or update is missing in the end, `"stale_read"` if
    /// only an earlier response has lacked it, `"resurrected"` if a removed
    /// document exists, and `"unexpected"` if a failed insert or update exists. A write with an unknown outcome may
    /// take effect at any time, or never. `key`, `operation` and `number` identify the write.
    /// `history` lists the requests for the key, each with `number`, `time` (seconds since the writer started),
    /// `operation`, `outcome` and possibly `error`. If the response showed the document before the operation, `found`
    /// has the numbers of the updates in it, or is `"missing"`.
    /// If the test or the script fails afterwards, its report shows the first five anomalies in full.
    /// Each call reads again, from any of the servers that the writer wrote to.
    /// Errors: `writer.read` (4) when a document cannot be read; `deadline.script`.
    ///
    /// ```rhai
    /// let orders = db::create("orders", #{ replicationFactor: 2 });
    /// let writer = orders.start_writer(#{ operations: ["insert", "update", "remove"] });
    /// let shard = orders.shards()[0];
    /// let leader = shard.leader();
    /// leader.kill();
    /// shard.wait_for_failover(leader);
    /// assert::equal(writer.anomalies(), []);
    /// ```
    fn anomalies(run: &Run, writer: &mut SharedWriter, options: CallOptions) -> Result<Dynamic> {
        options.within_timeout(&run.control, || match writer.anomalies(&run.control) {
            Ok(anomalies) => {
                note_anomalies(run, writer, &anomalies);
                Ok(from_json(json!(anomalies)))
            }
            Err(ReadBackError::Stopped(stop)) => Err(stop.into()),
            Err(ReadBackError::Failed(reason)) => {
                let remedy = "a coordinator and all shards of the collection must be available";
                let message = format!("cannot read the documents of the {writer}: {reason}; {remedy}");
                Err(NativeError::arango(kinds::WRITER_READ, ErrorCode::Internal, message))
            }
        })
    }
}

/// Returns the URLs of the other coordinators, if the server of `connection` is one in a cluster that the run knows.
fn other_coordinators(run: &Run, connection: &Connection) -> Vec<String> {
    // The run's own cluster comes last, because looking at it may start its servers.
    let clusters = run.target.clusters.started_clusters();
    for cluster in clusters.iter().rev() {
        let cluster = cluster.with_control(run.control.clone());
        let Ok(coordinators) = cluster.servers_with(Role::Coordinator) else {
            continue;
        };
        let urls = coordinators.into_iter().map(|coordinator| coordinator.url);
        let (own, others): (Vec<_>, Vec<_>) = urls.partition(|url| connection.endpoint().serves(url));
        if !own.is_empty() {
            return others;
        }
    }
    Vec::new()
}

/// Keeps the evidence for the report, since assertions shorten their values and `tear_down` may drop the collection.
fn note_anomalies(run: &Run, writer: &SharedWriter, anomalies: &[Anomaly]) {
    if anomalies.is_empty() {
        return;
    }

    let shown = anomalies.len().min(REPORTED_ANOMALIES);
    let mut lines = vec![format!("anomalies of the {writer} ({shown} of {}):", anomalies.len())];
    lines.extend(anomalies[..shown].iter().map(|anomaly| json!(anomaly).to_string()));
    FailureNotes::add(run, &lines.join("\n"));
}
