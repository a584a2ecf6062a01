//! The unsupported features that were requested from an emulated server, and how its clients learn of them.
//!
//! An entry is a noun phrase, such as `POST /_api/view` or `the failure point "x"`. The process that started a server
//! reads its [`UnsupportedRecord`] from memory or from a file. This works no matter which client sent the request, and
//! even if the server no longer responds. A client that knows only the endpoint finds the entries for a request in the
//! response's [`HEADER`]. Neither needs an extra request, which would cost time and change the course of a simulation.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Mutex;
use std::time::SystemTime;

use agencysh_control::RunControl;
use agencysh_os::lock;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use ureq::http::{HeaderMap, HeaderValue};

/// The response header with one percent-encoded entry; it may be repeated.
pub const HEADER: &str = "x-agencysh-unsupported";

/// The name of the record in the directory of a server process.
pub const FILE_NAME: &str = "unsupported.json";

/// Limits the memory that a client, or a server, can make the other side use.
const MAX_ENTRIES: usize = 256;

/// Clients limit the number of headers.
const MAX_HEADERS: usize = 16;

const ENCODED: &AsciiSet = &CONTROLS.add(b'%');

/// The entries that a run has encountered so far.
#[derive(Default)]
struct RunEntries(Mutex<BTreeSet<String>>);

/// Records that a run has encountered an unsupported feature.
pub fn add(control: &RunControl, entry: String) {
    let entries = control.services().extension::<RunEntries>();
    let mut entries = lock(&entries.0);
    if entries.len() < MAX_ENTRIES {
        entries.insert(entry);
    }
}

/// Precedes the name of a backend in an entry that needs no real server.
const NEEDS_BACKEND: &str = " without the backend ";

/// Returns the entry for a feature that the emulator has only with another backend.
pub fn without_backend(feature: &str, backend: &str) -> String {
    format!("{feature}{NEEDS_BACKEND}`{backend}`")
}

/// Returns the backend with which the emulator has all of these features, if there is one.
pub fn sufficient_backend<'a>(entries: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let backend_of = |entry: &'a str| Some(entry.rsplit_once(NEEDS_BACKEND)?.1.trim_matches('`'));
    let backends: BTreeSet<&str> = entries.into_iter().map(backend_of).collect::<Option<_>>()?;
    // `processes` has all that `embedded` adds.
    backends.last().copied()
}

/// Takes the entries that a run has encountered since the last call.
pub fn take(control: &RunControl) -> BTreeSet<String> {
    std::mem::take(&mut lock(&control.services().extension::<RunEntries>().0))
}

/// The unsupported features that were requested from one server.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct UnsupportedRecord {
    /// When each entry was last requested. This is system time even in a simulation, because the simulation never reads
    /// these times.
    last_asked: BTreeMap<String, SystemTime>,
    /// The entries that apply until further notice: options, and failure points that are set.
    pub active: BTreeSet<String>,
}

impl UnsupportedRecord {
    /// Reads the record in a server's directory. Returns `None` if there is none, as with every real server.
    pub fn read(folder: &Path) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(folder.join(FILE_NAME)).ok()?).ok()
    }

    /// Records that a feature is being requested now. If the record is full, its oldest entry is dropped.
    pub fn add(&mut self, entry: &str) {
        self.last_asked.insert(entry.to_owned(), SystemTime::now());

        if self.last_asked.len() > MAX_ENTRIES
            && let Some((oldest, _)) = self.last_asked.iter().min_by_key(|(_, time)| **time)
        {
            self.last_asked.remove(&oldest.clone());
        }
    }

    /// The entries that were asked for at `start` or later.
    pub fn asked_since(&self, start: SystemTime) -> impl Iterator<Item = String> {
        let recent = self.last_asked.iter().filter(move |(_, time)| **time >= start);
        recent.map(|(entry, _)| entry.clone())
    }
}

/// Adds entries to those in the headers of a response.
///
/// Duplicates are merged, and only the first `MAX_HEADERS` entries in sorted order are kept.
pub fn add_to_headers(headers: &mut HeaderMap, mut entries: BTreeSet<String>) {
    entries.extend(from_headers(headers));
    headers.remove(HEADER);

    for entry in entries.iter().take(MAX_HEADERS) {
        if let Ok(value) = HeaderValue::try_from(utf8_percent_encode(entry, ENCODED).to_string()) {
            headers.append(HEADER, value);
        }
    }
}

/// The entries in the headers of a response, without control characters, as they may be shown in a terminal.
pub fn from_headers(headers: &HeaderMap) -> impl Iterator<Item = String> {
    headers.get_all(HEADER).iter().map(|value| {
        let entry = percent_decode(value.as_bytes()).decode_utf8_lossy();
        entry.replace(char::is_control, " ")
    })
}
