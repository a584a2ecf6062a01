//! Records the features that a server was asked for but does not emulate. A test that hits one gets no verdict.
//!
//! A handler makes an entry with [`note`]. A response with status 501 needs no such call: its method and path are
//! recorded unless the handler has named something more precise. [`agencysh_client::unsupported`] describes how entries
//! reach a client.

use std::collections::BTreeSet;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use agencysh_client::unsupported::{FILE_NAME, UnsupportedRecord, add_to_headers, from_headers};
use agencysh_os::atomic_file::StagedFile;
use agencysh_os::suggestion::nearest_within;
use axum::body::Body;
use axum::http::{HeaderMap, Request, StatusCode};
use axum::response::Response;

use super::async_jobs::NextHandler;
use super::{RequestPath, query_parameters};
use crate::lock;

/// Entries are cut to this length, since they include text from clients.
const MAX_ENTRY_CHARS: usize = 200;

tokio::task_local! {
    static CURRENT_REQUEST: Arc<RequestEntries>;
}

/// Keeps the [`UnsupportedRecord`] of one server. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct UnsupportedRecorder {
    record: Arc<Mutex<UnsupportedRecord>>,
    folder: Option<Arc<Path>>,
}

impl UnsupportedRecorder {
    /// Continues the record in the directory of a server process, and writes each change there.
    pub fn in_folder(folder: PathBuf) -> Self {
        let recorder = Self {
            record: Arc::new(Mutex::new(UnsupportedRecord::read(&folder).unwrap_or_default())),
            folder: Some(folder.into()),
        };
        recorder.deactivate_all();
        recorder
    }

    /// A copy of the record.
    pub fn record(&self) -> UnsupportedRecord {
        lock(&self.record).clone()
    }

    /// Adds an entry that applies until it is deactivated, such as for an option that has no effect.
    pub fn activate(&self, entry: &str) {
        let entry = printable(entry);
        self.change(|record| {
            record.add(&entry);
            record.active.insert(entry);
        });
    }

    pub(super) fn deactivate(&self, entry: &str) {
        let entry = printable(entry);
        if lock(&self.record).active.contains(&entry) {
            self.change(|record| {
                record.active.remove(&entry);
            });
        }
    }

    /// Deactivates the entries from the previous run of the server.
    pub fn deactivate_all(&self) {
        if !self.active().is_empty() {
            self.change(|record| record.active.clear());
        }
    }

    fn active(&self) -> BTreeSet<String> {
        lock(&self.record).active.clone()
    }

    /// Edits the record and saves it. The lock is held for both, so that an older version cannot replace a newer file.
    fn change(&self, edit: impl FnOnce(&mut UnsupportedRecord)) {
        let mut record = lock(&self.record);
        edit(&mut record);

        // The file is written before the response, after which the client may kill this server.
        if let Some(folder) = &self.folder
            && let Err(error) = write(&record, folder)
        {
            log_warn!("cannot write '{}': {error}", folder.join(FILE_NAME).display());
        }
    }
}

fn write(record: &UnsupportedRecord, folder: &Path) -> io::Result<()> {
    let mut staged = StagedFile::new_in(folder, 0o600)?;
    staged.file().write_all(&serde_json::to_vec(record)?)?;
    let overwrite = true;
    staged.rename(&folder.join(FILE_NAME), overwrite)
}

fn printable(entry: &str) -> String {
    let characters = entry.chars().filter(|character| !character.is_control());
    characters.take(MAX_ENTRY_CHARS).collect()
}

/// Records that the current request asks for something that is not emulated. `entry` is a noun phrase, such as
/// `schema validation`. The call must come from the task of the handler, not from one that the handler has spawned.
pub(crate) fn note(entry: &str) {
    // Unit tests call handlers without a server around them.
    let _ = CURRENT_REQUEST.try_with(|request| request.add(entry));
}

/// Records each of the `given` members that is not `served`, as in `collection option 'id'`, unless it is misspelt.
pub(crate) fn note_unserved(subject: &str, given: impl IntoIterator<Item = impl AsRef<str>>, served: &[&str]) {
    for name in given {
        let name = name.as_ref();
        if !served.contains(&name) && !is_misspelt(name, served) {
            note(&format!("{subject} '{name}'"));
        }
    }
}

/// Returns whether a name that is not `served` is the client's mistake, so that ArangoDB would not know it either.
pub(super) fn is_misspelt(name: &str, served: &[&str]) -> bool {
    // ArangoDB's options are in camel case.
    if name.trim_start_matches('_').contains(['_', '-']) {
        return true;
    }

    // Short names, such as `id` and `cid`, are similar by chance.
    let max_typos = match name.len() {
        0..=3 => 0,
        4..=8 => 1,
        _ => 2,
    };
    let served = served.iter().map(|known| known.to_ascii_lowercase());
    nearest_within(max_typos, &name.to_ascii_lowercase(), served).is_some()
}

/// Forwards the entries in another server's response to the client of the current request, if there is one.
pub(super) fn pass_on(headers: &HeaderMap) {
    let _ = CURRENT_REQUEST.try_with(|request| lock(&request.entries).extend(from_headers(headers)));
}

/// The entries that concern one request.
pub(super) struct RequestEntries {
    recorder: UnsupportedRecorder,
    entries: Mutex<BTreeSet<String>>,
    /// Whether the handler has made an entry.
    has_own_entry: AtomicBool,
}

impl RequestEntries {
    pub(super) fn new(recorder: UnsupportedRecorder) -> Arc<Self> {
        Arc::new(Self {
            entries: Mutex::new(recorder.active()),
            has_own_entry: AtomicBool::new(false),
            recorder,
        })
    }

    /// Wraps the handler of the request, so that it can call [`note`].
    pub(super) fn around(self: Arc<Self>, next: NextHandler) -> NextHandler {
        Box::new(|request| Box::pin(self.run(request, next)))
    }

    /// Runs the handler, and then records what it does not report itself: a missing route, or ignored query parameters.
    async fn run(self: Arc<Self>, request: Request<Body>, next: NextHandler) -> Response {
        let method = request.method().clone();
        let uri = request.uri().clone();
        // arangod refuses a chunked body with the same status.
        let is_chunked = super::body::is_chunked(request.headers());
        let response = CURRENT_REQUEST.scope(Arc::clone(&self), next(request)).await;

        let is_implemented = response.status() != StatusCode::NOT_IMPLEMENTED;
        if !is_implemented && !is_chunked && !self.has_own_entry.load(Ordering::Relaxed) {
            let path = RequestPath::new(uri.path());
            if is_missing_route(&path) {
                self.add(&format!("{method} {}", path.text));
            }
        }
        if is_implemented && let Some(query) = uri.query() {
            for name in query_parameters::unserved(&RequestPath::new(uri.path()), query) {
                self.add(&format!("query parameter '{name}'"));
            }
        }
        self.with_header(response)
    }

    /// Adds the entries so far to a response.
    pub(super) fn with_header(&self, mut response: Response) -> Response {
        let mut entries = self.recorder.active();
        entries.extend(lock(&self.entries).iter().cloned());
        if !entries.is_empty() {
            add_to_headers(response.headers_mut(), entries);
        }
        response
    }

    fn add(&self, entry: &str) {
        let entry = printable(entry);
        self.recorder.change(|record| record.add(&entry));
        lock(&self.entries).insert(entry);
        self.has_own_entry.store(true, Ordering::Relaxed);
    }
}

/// The entries that `handler` makes.
#[cfg(test)]
pub(crate) async fn noted_by(handler: impl Future) -> Vec<String> {
    let request = RequestEntries::new(UnsupportedRecorder::default());
    CURRENT_REQUEST.scope(Arc::clone(&request), handler).await;
    lock(&request.entries).iter().cloned().collect()
}

/// Returns whether status 501 for this path means that the emulator lacks something.
fn is_missing_route(path: &RequestPath) -> bool {
    match path.segments()[..] {
        // These belong to another role, so arangod refuses them too. Clients use that to detect the role.
        ["_api", "agency" | "agency_priv", ..]
        | ["_open", "auth", ..]
        | ["_api", "cluster", "endpoints"]
        | ["_api", "log", _, "local-status" | "global-status"] => false,
        // Collections cannot be renamed in any cluster.
        ["_api", "collection", _, "rename"] => false,
        // The status comes from a stored result, whose request has been recorded.
        ["_api", "job", ..] => false,
        _ => true,
    }
}
