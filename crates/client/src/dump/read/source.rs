//! The files of a dump in any format.

use std::fs::File;
use std::io::{self, Cursor, ErrorKind, IsTerminal, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_agency::{CancelCheck, LenientParseError, Value, json};
use flate2::read::MultiGzDecoder;
use zip::ZipArchive;

use super::super::{DumpError, Result, manifest};
use super::{PathCheck, debug_package};

/// Maximum size of a dump, and of a file in it.
const MAX_FILE_BYTES: u64 = u32::MAX as u64;

const NO_DUMP_FILES: &str = "it contains no dump files";

/// Bytes that are read or decompressed between two checks for cancellation.
const CHUNK_BYTES: u64 = 1 << 20;

/// An opened dump.
#[derive(derive_more::Debug, Clone)]
pub(super) struct DumpSource {
    pub(super) path: PathBuf,
    /// File names; empty for a recorded response.
    pub(super) names: Vec<String>,
    content: SourceContent,
    /// Asked before each access: the files of a folder are read on demand, and may have become links by then.
    #[debug(skip)]
    may_read: PathCheck,
}

/// A zip archive in memory; a clone is cheap.
type Archive = ZipArchive<Cursor<Arc<[u8]>>>;

#[derive(Debug, Clone)]
enum SourceContent {
    /// An archive, and the folder in it that has the dump, such as `dump/`.
    Zip(Archive, String),
    Folder,
    /// A JSON object with a member for each file.
    Members(Value),
    /// A recorded response instead of a dump.
    Response(Value),
}

impl DumpSource {
    pub(super) fn open(path: &Path, may_read: PathCheck, cancel: CancelCheck<'_>) -> Result<Self> {
        if may_read(path) && path.is_dir() {
            return Self::open_folder(path, may_read, cancel);
        }

        let content = read_path(path, &may_read, cancel)?;
        let is_zip = [b"PK\x03\x04", b"PK\x05\x06"]
            .iter()
            .any(|head| content.starts_with(*head));
        let (names, content) = if is_zip {
            zip_content(path, content, cancel)?
        } else if debug_package::is_tar(&content) {
            json_content(debug_package::read(path, &content, cancel)?)
        } else {
            let parsed = parse(path, "content", decode(path, content, cancel)?, cancel);
            json_content(parsed.map_err(|error| match error {
                DumpError::Malformed {
                    source: LenientParseError::Malformed(error),
                    ..
                } => not_a_dump(path)(error),
                other => other,
            })?)
        };

        if let SourceContent::Response(response) = &content
            && !matches!(response, Value::Object(_) | Value::Array(_))
        {
            return Err(not_a_dump(path)(NO_DUMP_FILES));
        }

        Ok(Self {
            path: path.to_owned(),
            names,
            content,
            may_read,
        })
    }

    fn open_folder(path: &Path, may_read: PathCheck, cancel: CancelCheck<'_>) -> Result<Self> {
        let entries = std::fs::read_dir(path).map_err(unreadable(path))?;
        let name =
            |entry: io::Result<std::fs::DirEntry>| entry.map(|entry| entry.file_name().to_string_lossy().into_owned());
        let names: io::Result<Vec<String>> = entries.map(name).collect();
        let mut names = names.map_err(unreadable(path))?;
        names.sort_unstable();

        if names.iter().any(|name| is_dump_file(name)) {
            return Ok(Self {
                path: path.to_owned(),
                names,
                content: SourceContent::Folder,
                may_read,
            });
        }

        match &find_dumps(path, &names)[..] {
            [] => Err(not_a_dump(path)(NO_DUMP_FILES)),
            [one] => Self::open(&path.join(one), may_read, cancel),
            several => Err(not_a_dump(path)(format!(
                "it is a folder of {} dumps; name one of them: {}",
                several.len(),
                several.join(", ")
            ))),
        }
    }

    /// The recorded response, if this is not a dump.
    pub(super) fn response(&self) -> Option<&Value> {
        match &self.content {
            SourceContent::Response(response) => Some(response),
            _ => None,
        }
    }

    /// Content of a file; `None` if it does not exist.
    pub(super) fn text(&self, name: &str, cancel: CancelCheck<'_>) -> Result<Option<Vec<u8>>> {
        if !self.names.iter().any(|found| found == name) {
            return Ok(None);
        }

        Ok(match &self.content {
            SourceContent::Zip(archive, folder) => {
                Some(zip_member(&self.path, archive, &format!("{folder}{name}"), cancel)?)
            }
            SourceContent::Folder => {
                let path = self.path.join(name);
                Some(decode(&path, read_path(&path, &self.may_read, cancel)?, cancel)?)
            }
            SourceContent::Members(members) => members
                .get(name)
                .map(|part| serde_json::to_vec(part).unwrap_or_default()),
            SourceContent::Response(_) => None,
        })
    }

    /// Parsed file; `None` if it does not exist.
    pub(super) fn parsed(&self, name: &str, cancel: CancelCheck<'_>) -> Result<Option<Value>> {
        if let SourceContent::Members(members) = &self.content {
            return Ok(members.get(name).cloned());
        }
        self.text(name, cancel)?
            .map(|text| parse(&self.path, name, text, cancel))
            .transpose()
    }
}

/// The files of a dump in an archive, or the response in its only JSON file.
fn zip_content(path: &Path, content: Vec<u8>, cancel: CancelCheck<'_>) -> Result<(Vec<String>, SourceContent)> {
    let archive: Archive = ZipArchive::new(Cursor::new(content.into())).map_err(not_a_dump(path))?;
    let names: Vec<String> = archive
        .file_names()
        .filter_map(Result::ok)
        .map(|name| name.into_owned())
        .collect();
    let file_name = |name: &str| name.rsplit('/').next().unwrap_or_default().to_owned();
    if let Some(first) = names.iter().find(|name| is_dump_file(&file_name(name))) {
        let folder = first[..first.len() - file_name(first).len()].to_owned();
        let inside = names.iter().filter_map(|name| name.strip_prefix(&folder));
        let names = inside.map(str::to_owned).collect();
        return Ok((names, SourceContent::Zip(archive, folder)));
    }
    let is_json = |name: &&String| {
        let name = file_name(name);
        !name.starts_with("._") && [".json", ".json.gz"].iter().any(|end| name.ends_with(end))
    };
    let mut texts = names.iter().filter(is_json);
    match (texts.next(), texts.next()) {
        (Some(only), None) => {
            let text = zip_member(path, &archive, only, cancel)?;
            Ok(json_content(parse(path, only, text, cancel)?))
        }
        _ => Err(not_a_dump(path)(NO_DUMP_FILES)),
    }
}

/// Returns whether a folder with this file is itself a dump.
fn is_dump_file(name: &str) -> bool {
    let kinds = ["agencyConfig_", "agencyState_", "agencyPlan_"];
    name == manifest::MANIFEST_FILE || kinds.iter().any(|kind| name.starts_with(kind))
}

/// The dumps in a folder such as the one of `dump --output`.
fn find_dumps<'a>(folder: &Path, names: &'a [String]) -> Vec<&'a str> {
    let is_dump = |name: &&str| {
        [".zip", ".json.gz", ".tar.gz"]
            .iter()
            .any(|suffix| name.ends_with(suffix))
            || folder.join(name).join(manifest::MANIFEST_FILE).is_file()
    };
    names.iter().map(String::as_str).filter(is_dump).collect()
}

fn json_content(content: Value) -> (Vec<String>, SourceContent) {
    match content
        .as_object()
        .filter(|files| files.get(manifest::MANIFEST_FILE).is_some())
    {
        Some(files) => {
            let names = files.keys().map(|name| name.to_string()).collect();
            (names, SourceContent::Members(content))
        }
        None => (Vec::new(), SourceContent::Response(content)),
    }
}

fn unreadable(path: &Path) -> impl Fn(io::Error) -> DumpError {
    move |source| DumpError::Unreadable {
        path: path.to_owned(),
        source,
    }
}

pub(super) fn not_a_dump<E: ToString>(path: &Path) -> impl Fn(E) -> DumpError {
    move |reason| DumpError::NotADump {
        path: path.to_owned(),
        reason: reason.to_string(),
    }
}

fn zip_member(path: &Path, archive: &Archive, name: &str, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    let mut archive = archive.clone();
    let file = archive.by_name(name).map_err(not_a_dump(path))?;
    decode(path, read_all(path, file, cancel)?, cancel)
}

/// Reads a file, a pipe, or the standard input for `-`.
fn read_path(path: &Path, may_read: &PathCheck, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    if !may_read(path) {
        return Err(DumpError::Forbidden { path: path.to_owned() });
    }

    // the standard input may be a socket, which cannot be opened by its path
    if path != Path::new("-") && path != Path::new("/dev/stdin") {
        return read_all(path, File::open(path).map_err(unreadable(path))?, cancel);
    }

    let stdin = io::stdin();
    if stdin.is_terminal() {
        let error = io::Error::other("the standard input is a terminal, not a dump");
        return Err(unreadable(path)(error));
    }
    read_all(path, stdin.lock(), cancel)
}

/// Decompresses a file if necessary, and converts it to UTF-8.
fn decode(path: &Path, content: Vec<u8>, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    let is_gzip = content.starts_with(b"\x1f\x8b");
    let text = if is_gzip {
        read_all(path, MultiGzDecoder::new(&*content), cancel)?
    } else {
        content
    };
    Ok(json::utf16_to_utf8(text))
}

/// Reads an input of unknown size.
pub(super) fn read_all(path: &Path, mut from: impl Read, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    let failed = |source: io::Error| match source.kind() {
        ErrorKind::InvalidInput | ErrorKind::InvalidData | ErrorKind::UnexpectedEof => not_a_dump(path)(source),
        _ => unreadable(path)(source),
    };

    let mut text = Vec::new();
    while from.by_ref().take(CHUNK_BYTES).read_to_end(&mut text).map_err(failed)? as u64 == CHUNK_BYTES {
        if text.len() as u64 > MAX_FILE_BYTES {
            return Err(not_a_dump(path)(format!(
                "a file is larger than {MAX_FILE_BYTES} bytes"
            )));
        }
        if cancel().is_break() {
            let (path, part) = (path.to_owned(), "content".to_owned());
            return Err(DumpError::Malformed {
                path,
                part,
                source: LenientParseError::Cancelled,
            });
        }
    }
    Ok(text)
}

pub(super) fn parse(path: &Path, part: &str, text: Vec<u8>, cancel: CancelCheck<'_>) -> Result<Value> {
    json::parse_lenient(&text, cancel).map_err(|source| DumpError::Malformed {
        path: path.to_owned(),
        part: part.to_owned(),
        source,
    })
}
