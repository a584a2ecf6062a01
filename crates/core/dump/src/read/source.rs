//! The files of a dump in any format.
//!
//! The format is recognized by the content, not by the name, since a dump may come from a pipe. Whether it is a
//! directory, a zip archive or one JSON object, `DumpFiles` offers its files by name. Any other JSON object or array
//! counts as a *recorded response*, such as the saved body of `GET /_api/agency/state`.

use std::fmt::Display;
use std::io::{self, Cursor, IsTerminal};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use agencysh_os::text::decode_document;
use agencysh_store::{CancelCheck, LenientParseError, Value};
use flate2::read::MultiGzDecoder;
use zip::ZipArchive;
use zip::result::ZipResult;

use super::super::{DumpError, Result, filter, manifest};
use super::content::{GZIP_MAGIC, not_a_dump, parse, read_all, read_file, unreadable};
use super::{PathCheck, beginning, debug_package};

const NO_DUMP_FILES: &str = "it contains no dump files";

const FORMATS: &str = "a dump is a JSON file, which may be compressed with gzip or zip, a zip archive or directory of \
                       `agencysh dump`, or a debug package (tar.gz)";

/// The first bytes of a zip archive with files, and of an empty one.
const ZIP_MAGICS: [&[u8]; 2] = [b"PK\x03\x04", b"PK\x05\x06"];

#[derive(derive_more::Debug, Clone)]
pub(super) struct DumpFiles {
    pub(super) path: PathBuf,
    /// File names; empty for a recorded response.
    pub(super) names: Vec<String>,
    content: SourceContent,
    /// Called before each access, because a directory's files are read on demand and may have become links by then.
    #[debug(skip)]
    may_read: PathCheck,
    /// Whether secrets are masked in each file that is parsed.
    is_masked: bool,
}

/// A zip archive in memory; a clone is cheap.
type MemoryZip = ZipArchive<Cursor<Arc<[u8]>>>;

#[derive(Debug, Clone)]
enum SourceContent {
    Zip {
        archive: MemoryZip,
        /// The index in the archive for each of the dump's file names.
        indexes: Vec<usize>,
    },
    Folder,
    /// A JSON object with a member for each file.
    Members(Value),
    /// A recorded response instead of a dump.
    Response(Value),
}

impl DumpFiles {
    pub(super) fn open(path: &Path, may_read: PathCheck, cancel: CancelCheck<'_>) -> Result<Self> {
        if may_read(path) && path.is_dir() {
            return Self::open_folder(path, may_read, cancel);
        }

        let bytes = read_path(path, &may_read, cancel)?;
        let OpenedFile { names, content } = open_file(path, bytes, cancel)?;
        if let SourceContent::Response(response) = &content
            && !matches!(response, Value::Object(_) | Value::Array(_))
        {
            return Err(unknown_format(path, NO_DUMP_FILES));
        }

        Ok(Self {
            path: path.to_owned(),
            names,
            content,
            may_read,
            is_masked: false,
        })
    }

    /// Opens a directory that is a dump itself, or that contains exactly one.
    fn open_folder(path: &Path, may_read: PathCheck, cancel: CancelCheck<'_>) -> Result<Self> {
        let entries = std::fs::read_dir(path).map_err(unreadable(path))?;
        let names: io::Result<Vec<String>> = entries
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
            .collect();
        let mut names = names.map_err(unreadable(path))?;
        names.sort_unstable();

        if names.iter().any(|name| is_dump_file(name)) {
            return Ok(Self {
                path: path.to_owned(),
                names,
                content: SourceContent::Folder,
                may_read,
                is_masked: false,
            });
        }

        match &find_dumps(path, &names)[..] {
            [] => Err(unknown_format(path, NO_DUMP_FILES)),
            [only] => Self::open(&path.join(only), may_read, cancel),
            several => Err(not_a_dump(path)(format!(
                "it is a directory of {} dumps; name one of them: {}",
                several.len(),
                several.join(", ")
            ))),
        }
    }

    /// The same files without their secrets.
    pub(super) fn masked(mut self, cancel: CancelCheck<'_>) -> Result<Self> {
        self.is_masked = true;
        if let SourceContent::Response(response) = &mut self.content {
            *response = masked_value(&self.path, "content", response, cancel)?;
        }
        Ok(self)
    }

    /// The recorded response, if this is not a dump.
    pub(super) fn response(&self) -> Option<&Value> {
        match &self.content {
            SourceContent::Response(response) => Some(response),
            _ => None,
        }
    }

    /// Content of a file in UTF-8; `None` if it does not exist.
    pub(super) fn text(&self, name: &str, cancel: CancelCheck<'_>) -> Result<Option<Vec<u8>>> {
        let bytes = self.bytes(name, cancel)?;
        bytes.map(|bytes| to_utf8(&self.path, name, bytes)).transpose()
    }

    /// Decompressed content of a file; `None` if it does not exist.
    fn bytes(&self, name: &str, cancel: CancelCheck<'_>) -> Result<Option<Vec<u8>>> {
        let Some(position) = self.names.iter().position(|known| known == name) else {
            return Ok(None);
        };

        Ok(match &self.content {
            SourceContent::Zip { archive, indexes } => {
                Some(zip_member(&self.path, archive, indexes[position], cancel)?)
            }
            SourceContent::Folder => {
                let path = self.path.join(name);
                Some(decompress(&path, read_path(&path, &self.may_read, cancel)?, cancel)?)
            }
            SourceContent::Members(members) => {
                let text = members.get(name).map(serde_json::to_vec);
                text.transpose().map_err(not_a_dump(&self.path))?
            }
            SourceContent::Response(_) => None,
        })
    }

    /// Parsed file; `None` if it does not exist.
    pub(super) fn parsed(&self, name: &str, cancel: CancelCheck<'_>) -> Result<Option<Value>> {
        let value = if let SourceContent::Members(members) = &self.content {
            members.get(name).cloned()
        } else {
            let bytes = self.bytes(name, cancel)?;
            bytes
                .map(|bytes| parse_file(&self.path, name, bytes, cancel))
                .transpose()?
        };

        match value {
            Some(value) if self.is_masked => masked_value(&self.path, name, &value, cancel).map(Some),
            value => Ok(value),
        }
    }
}

/// Masks a file after it has been parsed, because the filter knows only JSON in UTF-8.
fn masked_value(path: &Path, name: &str, value: &Value, cancel: CancelCheck<'_>) -> Result<Value> {
    let text = serde_json::to_vec(value).map_err(not_a_dump(path))?;
    parse(path, name, filter::mask(&text).map_err(unreadable(path))?, cancel)
}

/// What a single archive or JSON file has turned out to contain.
struct OpenedFile {
    /// The names of the dump's files; empty for a recorded response.
    names: Vec<String>,
    content: SourceContent,
}

/// Recognizes the format of a file by its `bytes`.
fn open_file(path: &Path, bytes: Vec<u8>, cancel: CancelCheck<'_>) -> Result<OpenedFile> {
    if ZIP_MAGICS.iter().any(|magic| bytes.starts_with(magic)) {
        zip_content(path, bytes, cancel)
    } else if debug_package::is_tar(&bytes) {
        Ok(json_content(debug_package::read(path, &bytes, cancel)?))
    } else {
        Ok(json_content(parse_whole_file(path, bytes, cancel)?))
    }
}

/// Parses a file that is not an archive. If it is not JSON either, it is not a dump.
fn parse_whole_file(path: &Path, content: Vec<u8>, cancel: CancelCheck<'_>) -> Result<Value> {
    match parse_file(path, "content", decompress(path, content, cancel)?, cancel) {
        Err(DumpError::Malformed {
            source: LenientParseError::Malformed(error),
            ..
        }) => Err(unknown_format(path, error)),
        parsed => parsed,
    }
}

/// Parses a decompressed file. If it is something other than JSON, the error says what.
pub(super) fn parse_file(path: &Path, part: &str, content: Vec<u8>, cancel: CancelCheck<'_>) -> Result<Value> {
    let description = beginning::describe(&content);
    let parsed = to_utf8(path, part, content).and_then(|text| parse(path, part, text, cancel));

    let is_malformed = matches!(
        &parsed,
        Err(DumpError::Malformed {
            source: LenientParseError::Malformed(_),
            ..
        })
    );
    match description {
        Some(description) if is_malformed => Err(malformed(path, part, description)),
        _ => parsed,
    }
}

fn to_utf8(path: &Path, part: &str, content: Vec<u8>) -> Result<Vec<u8>> {
    let text = decode_document(content).map_err(|problem| malformed(path, part, &format!("it is {problem}")))?;
    Ok(text.into_bytes())
}

fn malformed(path: &Path, part: &str, reason: &str) -> DumpError {
    DumpError::Malformed {
        path: path.to_owned(),
        part: part.to_owned(),
        source: LenientParseError::Malformed(serde::de::Error::custom(reason)),
    }
}

fn unknown_format(path: &Path, reason: impl Display) -> DumpError {
    not_a_dump(path)(format!("{reason}; {FORMATS}"))
}

/// The files of a dump in an archive, or the response in its only JSON file.
fn zip_content(path: &Path, content: Vec<u8>, cancel: CancelCheck<'_>) -> Result<OpenedFile> {
    let archive: MemoryZip = ZipArchive::new(Cursor::new(content.into())).map_err(not_a_dump(path))?;
    // PowerShell separates the directories with backslashes.
    let with_slashes = archive
        .file_names()
        .map(|name| name.map(|name| name.replace('\\', "/")));
    let names: ZipResult<Vec<String>> = with_slashes.collect();
    let names = names.map_err(not_a_dump(path))?;

    if let Some(first) = names.iter().find(|name| is_dump_file(file_name(name))) {
        // The first dump file determines the directory. Files outside of it are ignored.
        let folder = &first[..first.len() - file_name(first).len()];
        let (indexes, names): (Vec<usize>, Vec<String>) = names
            .iter()
            .enumerate()
            .filter_map(|(index, name)| Some((index, name.strip_prefix(folder)?.to_owned())))
            .unzip();
        return Ok(OpenedFile {
            names,
            content: SourceContent::Zip { archive, indexes },
        });
    }

    let mut texts = names
        .iter()
        .enumerate()
        .filter(|(_, name)| is_json_file(file_name(name)));
    match (texts.next(), texts.next()) {
        (Some((index, only)), None) => {
            let bytes = zip_member(path, &archive, index, cancel)?;
            Ok(json_content(parse_file(path, only, bytes, cancel)?))
        }
        _ => Err(unknown_format(path, NO_DUMP_FILES)),
    }
}

/// The name of a member of an archive without its directory.
fn file_name(member: &str) -> &str {
    member.rsplit('/').next().unwrap_or_default()
}

fn is_json_file(name: &str) -> bool {
    // macOS adds a file `._NAME` with metadata to archives.
    !name.starts_with("._") && [".json", ".json.gz"].iter().any(|suffix| name.ends_with(suffix))
}

/// Returns whether a directory with this file is itself a dump.
fn is_dump_file(name: &str) -> bool {
    let kinds = ["agencyConfig_", "agencyState_", "agencyPlan_"];
    name == manifest::MANIFEST_FILE || kinds.iter().any(|kind| name.starts_with(kind))
}

/// Finds the dumps in a directory, such as one given to `dump --output`.
fn find_dumps<'a>(folder: &Path, names: &'a [String]) -> Vec<&'a str> {
    names
        .iter()
        .map(String::as_str)
        .filter(|name| is_dump(folder, name))
        .collect()
}

fn is_dump(folder: &Path, name: &str) -> bool {
    let is_archive = [".zip", ".json.gz", ".tar.gz"]
        .iter()
        .any(|suffix| name.ends_with(suffix));
    is_archive || folder.join(name).join(manifest::MANIFEST_FILE).is_file()
}

/// An object with a manifest is a dump in one file; anything else is a recorded response.
fn json_content(content: Value) -> OpenedFile {
    match content.as_object() {
        Some(files) if files.get(manifest::MANIFEST_FILE).is_some() => {
            let names = files.keys().map(|name| name.to_string()).collect();
            OpenedFile {
                names,
                content: SourceContent::Members(content),
            }
        }
        _ => OpenedFile {
            names: Vec::new(),
            content: SourceContent::Response(content),
        },
    }
}

fn zip_member(path: &Path, archive: &MemoryZip, index: usize, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    // Reading moves the archive's cursor. The clone has its own, and shares the bytes.
    let mut archive = archive.clone();
    let file = archive.by_index(index).map_err(not_a_dump(path))?;
    decompress(path, read_all(path, file, cancel)?, cancel)
}

/// Reads a file, a pipe, or the standard input for `-`.
fn read_path(path: &Path, may_read: &PathCheck, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    if !may_read(path) {
        return Err(DumpError::Forbidden { path: path.to_owned() });
    }

    // The standard input may be a socket, which cannot be opened by its path.
    if path != Path::new("-") && path != Path::new("/dev/stdin") {
        return read_file(path, cancel);
    }

    let stdin = io::stdin();
    if stdin.is_terminal() {
        let error = io::Error::other("the standard input is a terminal, not a dump");
        return Err(unreadable(path)(error));
    }
    read_all(path, stdin.lock(), cancel)
}

/// Decompresses a file if necessary.
fn decompress(path: &Path, content: Vec<u8>, cancel: CancelCheck<'_>) -> Result<Vec<u8>> {
    if content.starts_with(GZIP_MAGIC) {
        read_all(path, MultiGzDecoder::new(&*content), cancel)
    } else {
        Ok(content)
    }
}
