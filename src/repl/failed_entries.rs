//! Decides whether the script of `:save` can leave out an entry that has failed.
//!
//! The entries after it may rely on whatever it has done before its failure. Without `db::use_database("staging")`, the
//! next entry would empty a collection of another database. So only an entry that has done nothing is left out.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use agencysh_client::connection::Connection;
use agencysh_client::http::{Request, add_request_observer};
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::local_changes;

use crate::host::{Host, ScriptError};

/// Counts the requests of a host that may have changed something.
#[derive(Default)]
struct WriteCounter {
    observing: OnceLock<()>,
    count: Arc<AtomicUsize>,
}

/// The number of writes that may have been applied since the first call.
fn applied_writes(host: &Host) -> usize {
    let counter = host.context.extension::<WriteCounter>();
    counter.observing.get_or_init(|| {
        let count = Arc::clone(&counter.count);
        add_request_observer(&host.context.control, move |request| {
            if request.is_read() {
                return None;
            }
            let count = Arc::clone(&count);
            let is_batch = has_several_transactions(request);
            Some(Box::new(move |outcome| {
                if outcome.may_have_applied(is_batch) {
                    count.fetch_add(1, Ordering::Relaxed);
                }
            }))
        });
    });
    counter.count.load(Ordering::Relaxed)
}

fn has_several_transactions(request: &Request) -> bool {
    request.url.contains("/_api/agency/") && request.decoded_body().is_some_and(|body| !body[1].is_null())
}

/// The connection and the number of writes of a session, before an entry.
pub(super) struct Checkpoint {
    connection: Option<Arc<Connection>>,
    has_server: bool,
    database: Option<String>,
    writes: usize,
}

impl Checkpoint {
    pub(super) fn of(host: &Host) -> Self {
        let connections = &host.context.target.connections;
        Self {
            connection: connections.reconnected(),
            has_server: connections.has_server(),
            database: connections.database(),
            writes: applied_writes(host) + local_changes::count(),
        }
    }

    /// Returns whether the connection is as it was, and no write has been applied since.
    pub(super) fn is_current(&self, host: &Host) -> bool {
        let now = Self::of(host);
        now.connection.as_ref().map(Arc::as_ptr) == self.connection.as_ref().map(Arc::as_ptr)
            && now.has_server == self.has_server
            && now.database == self.database
            && now.writes == self.writes
    }
}

/// Returns whether an error comes from a function or a module of the user, and not from the entry itself.
///
/// `wrapper` names the Rhai that has run a translated entry.
pub(super) fn is_from_called_code(error: &ScriptError, wrapper: Option<&str>) -> bool {
    let calls = error.trace.iter().flat_map(|frame| &frame.location);
    let mut places = calls
        .chain(&error.location)
        .filter(|place| !place.source.starts_with(SOURCE_PREFIX) && Some(place.source.as_str()) != wrapper)
        .map(|place| (&place.source, place.line, place.column));
    places.next().is_some_and(|first| places.any(|place| place != first))
}
