//! The archive that `arangodb_operator debug-package` writes in Kubernetes: a tar file, compressed by gzip.
//!
//! For each deployment it has `…/NAME/agency/dump.json`, a coordinator's response to `GET /_api/cluster/agency-dump`,
//! and `…/NAME/agency/state.json`, a read of `/` at the leading agent. A file whose request has failed is missing or
//! empty.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::Path;

use agencysh_agency::{CancelCheck, LenientParseError, Value};
use flate2::read::MultiGzDecoder;

use super::source::{not_a_dump, parse, read_all};
use crate::dump::{DumpError, Result};

/// The files of a deployment; the first one has the log, too.
const FILES: [&str; 2] = ["/agency/dump.json", "/agency/state.json"];

/// What the first header of a tar file has, and where.
const TAR_MAGIC: &[u8] = b"ustar";
const TAR_MAGIC_OFFSET: usize = 257;

/// Maximum size of the headers of a file. They are kept in memory, and can declare a name of any length.
const MAX_HEADER_BYTES: u64 = 1 << 20;

/// Reads no more than it is allowed to, and ends at a cancellation, also while a large file is skipped.
struct LimitedReader<'a> {
    inner: Box<dyn Read + 'a>,
    allowance: &'a Cell<u64>,
    cancel: CancelCheck<'a>,
}

impl Read for LimitedReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if (self.cancel)().is_break() {
            return Err(io::Error::other("cancelled"));
        }

        let length = self.inner.read(buffer)?;
        let rest = self.allowance.get().checked_sub(length as u64);
        self.allowance
            .set(rest.ok_or_else(|| io::Error::other("a tar header is too large"))?);
        Ok(length)
    }
}

fn decompressed(content: &[u8]) -> Box<dyn Read + '_> {
    if content.starts_with(b"\x1f\x8b") {
        Box::new(MultiGzDecoder::new(content))
    } else {
        Box::new(content)
    }
}

/// Returns whether this is a tar file, with or without gzip.
pub(super) fn is_tar(content: &[u8]) -> bool {
    let mut header = [0; TAR_MAGIC_OFFSET + TAR_MAGIC.len()];

    // The name in a header is padded with zeros, which JSON in UTF-8 does not have.
    decompressed(content).read_exact(&mut header).is_ok() && header.ends_with(TAR_MAGIC) && header.contains(&0)
}

/// The recorded response with the agency of the only deployment.
pub(super) fn read(path: &Path, content: &[u8], cancel: CancelCheck<'_>) -> Result<Value> {
    read_archive(path, content, cancel).map_err(|error| {
        if cancel().is_continue() {
            return error;
        }
        let (path, part) = (path.to_owned(), "content".to_owned());
        DumpError::Malformed {
            path,
            part,
            source: LenientParseError::Cancelled,
        }
    })
}

fn read_archive(path: &Path, content: &[u8], cancel: CancelCheck<'_>) -> Result<Value> {
    let mut deployments: BTreeMap<String, [Option<Vec<u8>>; 2]> = BTreeMap::new();
    let allowance = &Cell::new(MAX_HEADER_BYTES);
    let mut archive = tar::Archive::new(LimitedReader {
        inner: decompressed(content),
        allowance,
        cancel,
    });

    for entry in archive.entries().map_err(not_a_dump(path))? {
        let entry = entry.map_err(not_a_dump(path))?;
        let is_sparse = entry.header().entry_type().is_gnu_sparse();
        let stored = if is_sparse {
            entry.header().entry_size().unwrap_or(0)
        } else {
            entry.size()
        };
        allowance.set(stored.saturating_add(MAX_HEADER_BYTES));

        let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
        let found = FILES
            .iter()
            .enumerate()
            .find_map(|(at, file)| Some((at, name.strip_suffix(file)?)));
        if let Some((at, folder)) = found.filter(|_| entry.size() > 0) {
            // Several deployments are an error, which needs only their names.
            let is_only = deployments.keys().all(|known| known == folder);
            let text = is_only.then(|| read_all(path, entry, cancel)).transpose()?;
            deployments.entry(folder.to_owned()).or_default()[at] = text;
        }
    }

    if deployments.len() > 1 {
        let files: Vec<_> = deployments
            .keys()
            .map(|folder| format!("{folder}{}", FILES[0]))
            .collect();
        return Err(not_a_dump(path)(format!(
            "it has the agencies of {} deployments; unpack it, and name one of {}",
            files.len(),
            files.join(", ")
        )));
    }

    let mut result = Err(not_a_dump(path)(
        "it is a tar file without agency/dump.json or agency/state.json, which the debug package of the \
         Kubernetes operator has if the agency has responded",
    ));
    for (folder, texts) in deployments {
        for (file, text) in FILES.iter().zip(texts) {
            if let Some(text) = text.filter(|_| result.is_err()) {
                result = parse(path, &format!("{folder}{file}"), text, cancel);
            }
        }
    }
    result
}
