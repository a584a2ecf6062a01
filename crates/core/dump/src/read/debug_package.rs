//! The archive that `arangodb_operator debug-package` writes in Kubernetes: a tar file, compressed by gzip.
//!
//! For each deployment it has `…/NAME/agency/dump.json`, a coordinator's response to `GET /_api/cluster/agency-dump`,
//! and `…/NAME/agency/state.json`, a read of `/` at the leading agent. A file whose request has failed is missing or
//! empty.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, Read};
use std::path::Path;

use agencysh_store::{CancelCheck, Value};
use flate2::read::MultiGzDecoder;

use super::content::{GZIP_MAGIC, cancelled, not_a_dump, read_all};
use super::source::parse_file;
use crate::Result;

/// The files of a deployment; the first one has the log, too.
const FILES: [&str; 2] = ["/agency/dump.json", "/agency/state.json"];

/// Marks the first header of a tar file, at [`TAR_MAGIC_OFFSET`].
const TAR_MAGIC: &[u8] = b"ustar";
const TAR_MAGIC_OFFSET: usize = 257;

/// Maximum size of the headers of a file. They are kept in memory, and can declare a name of any length.
const MAX_HEADER_BYTES: u64 = 1 << 20;

/// The contents of [`FILES`], by the directory of their deployment.
type Deployments = BTreeMap<String, [Option<Vec<u8>>; 2]>;

/// A reader with a byte limit that stops when it is cancelled, even while a large file is being skipped.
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
        let Some(rest) = self.allowance.get().checked_sub(length as u64) else {
            return Err(io::Error::other("a tar header is too large"));
        };
        self.allowance.set(rest);
        Ok(length)
    }
}

fn decompressed(content: &[u8]) -> Box<dyn Read + '_> {
    if content.starts_with(GZIP_MAGIC) {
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

/// Returns the recorded agency response. The package must contain only one deployment.
pub(super) fn read(path: &Path, content: &[u8], cancel: CancelCheck<'_>) -> Result<Value> {
    let response = read_deployments(path, content, cancel).and_then(|files| parse_only_deployment(path, files, cancel));

    // The tar reader reports a cancellation like any other error.
    response.map_err(|error| if cancel().is_break() { cancelled(path) } else { error })
}

/// Collects the agency files in one pass over the archive.
///
/// The tar reader buffers headers of any size, so it is allowed only a limited number of bytes, which is renewed for
/// each file. The limit is in a `Cell` because the archive owns the reader.
fn read_deployments(path: &Path, content: &[u8], cancel: CancelCheck<'_>) -> Result<Deployments> {
    let mut deployments = Deployments::new();
    let allowance = &Cell::new(MAX_HEADER_BYTES);
    let mut archive = tar::Archive::new(LimitedReader {
        inner: decompressed(content),
        allowance,
        cancel,
    });

    for entry in archive.entries().map_err(not_a_dump(path))? {
        let entry = entry.map_err(not_a_dump(path))?;
        // The size of a sparse file includes its holes, which take no bytes in the archive.
        let is_sparse = entry.header().entry_type().is_gnu_sparse();
        let stored = if is_sparse {
            entry.header().entry_size().unwrap_or(0)
        } else {
            entry.size()
        };
        // This is enough for this file and the headers of the next one.
        allowance.set(stored.saturating_add(MAX_HEADER_BYTES));

        let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
        let agency_file = FILES
            .iter()
            .enumerate()
            .find_map(|(at, file)| Some((at, name.strip_suffix(file)?)));
        if let Some((at, folder)) = agency_file
            && entry.size() > 0
        {
            // More than one deployment is an error, and the message needs only their names.
            let is_only = deployments.keys().all(|known| known == folder);
            let text = if is_only {
                Some(read_all(path, entry, cancel)?)
            } else {
                None
            };
            deployments.entry(folder.to_owned()).or_default()[at] = text;
        }
    }

    Ok(deployments)
}

/// Parses the first valid one of [`FILES`]; if none is valid, returns the last file's error.
fn parse_only_deployment(path: &Path, deployments: Deployments, cancel: CancelCheck<'_>) -> Result<Value> {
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
            if let Some(text) = text
                && result.is_err()
            {
                result = parse_file(path, &format!("{folder}{file}"), text, cancel);
            }
        }
    }
    result
}
