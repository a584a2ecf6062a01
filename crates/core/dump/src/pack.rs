//! Writes dumps as zip archive, gzip file or directory.
//!
//! Each part is compressed into its own temporary file next to the dump, so that agents can be dumped in parallel. The
//! complete dump is assembled from these files and renamed last. A dump in memory has its parts there too.

use std::fs::{File, Permissions};
use std::io::{self, BufWriter, ErrorKind, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use agencysh_os::atomic_file::{OWNER_ONLY, StagedFile, sync_parent};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::Value;
use tempfile::{SpooledTempFile, TempDir};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

use super::options::{DumpDestination, DumpFormat};

const BUFFER_BYTES: usize = 128 * 1024;

/// Number of numbered names that are tried for a new dump.
const MAX_NAME_ATTEMPTS: u32 = 100_000;

pub(super) struct DumpWriter {
    format: DumpFormat,
    /// `None` for a dump in memory.
    folder: Option<PathBuf>,
}

/// A part that is being written: a zip archive with one member in a temporary file.
pub(super) type PartWriter = ZipWriter<BufWriter<SpooledTempFile>>;

/// A complete part with its name in the dump.
pub(super) struct NamedPart {
    pub(super) name: String,
    pub(super) is_json: bool,
    /// The temporary file.
    pub(super) packed: SpooledTempFile,
}

impl DumpWriter {
    /// Starts a dump in `folder`, or else in memory. Creates missing directories.
    pub(super) fn new_in(folder: Option<&Path>, format: DumpFormat) -> io::Result<Self> {
        let Some(folder) = folder else {
            return Ok(Self { format, folder: None });
        };
        // The parent of a bare file name is the empty path.
        let folder = if folder.as_os_str().is_empty() {
            Path::new(".")
        } else {
            folder
        };
        std::fs::create_dir_all(folder)?;
        Ok(Self {
            format,
            folder: Some(folder.to_owned()),
        })
    }

    /// Starts a part. It is a zip archive of its own, so that `write_zip` can copy it without compressing it again.
    pub(super) fn start_part(&self) -> io::Result<PartWriter> {
        // The number is the size above which the data moves from memory to disk: at once, or never.
        let file = match &self.folder {
            Some(folder) => tempfile::spooled_tempfile_in(0, folder),
            None => tempfile::spooled_tempfile(usize::MAX),
        };
        let mut writer = ZipWriter::new(buffered(file));
        // The size is not known in advance, and may exceed 4 GiB.
        let options = SimpleFileOptions::default()
            .compression_method(CompressionMethod::Deflated)
            .compression_level(Some(1))
            .unix_permissions(OWNER_ONLY)
            .large_file(true);
        writer.start_file("part", options)?;
        Ok(writer)
    }

    pub(super) fn write_part(&self, text: &[u8]) -> io::Result<SpooledTempFile> {
        let mut part = self.start_part()?;
        part.write_all(text)?;
        finish_part(part)
    }

    fn assemble(&self, parts: Vec<NamedPart>, file: impl Write + Seek) -> io::Result<()> {
        match self.format {
            DumpFormat::Gzip => write_gzip(parts, file),
            DumpFormat::Zip | DumpFormat::Folder => write_zip(parts, file),
        }
    }

    /// Assembles the dump and renames it to its destination. Returns its path, or its bytes if it is in memory.
    ///
    /// # Errors
    /// `AlreadyExists` for an existing [`DumpDestination::Exactly`].
    pub(super) fn finish(self, parts: Vec<NamedPart>, destination: &DumpDestination) -> io::Result<(PathBuf, Vec<u8>)> {
        let Some(parent) = &self.folder else {
            let mut content = Vec::new();
            self.assemble(parts, io::Cursor::new(&mut content))?;
            return Ok((PathBuf::new(), content));
        };

        let mut file = StagedFile::new_in(parent, OWNER_ONLY)?;
        self.assemble(parts, file.file())?;
        if self.format != DumpFormat::Folder {
            return Ok((file.commit_new(candidates(destination, self.format))?, Vec::new()));
        }

        // A directory is made by unpacking the zip archive under a hidden name, so that it appears only when complete.
        let folder = tempfile::Builder::new()
            .prefix(".agencydump-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(parent)?;
        ZipArchive::new(file.file())?.extract(folder.path())?;
        for entry in std::fs::read_dir(folder.path())? {
            File::open(entry?.path())?.sync_all()?;
        }
        Ok((persist_folder(folder, destination)?, Vec::new()))
    }
}

/// Completes a part; returns its temporary file.
pub(super) fn finish_part(part: PartWriter) -> io::Result<SpooledTempFile> {
    let mut file = part.finish()?.into_inner().map_err(io::IntoInnerError::into_error)?;
    file.seek(SeekFrom::Start(0))?;
    Ok(file)
}

fn buffered<W: Write>(file: W) -> BufWriter<W> {
    BufWriter::with_capacity(BUFFER_BYTES, file)
}

/// Copies the compressed parts into one zip archive.
fn write_zip(parts: Vec<NamedPart>, file: impl Write + Seek) -> io::Result<()> {
    let mut writer = ZipWriter::new(buffered(file));
    for NamedPart { name, packed, .. } in parts {
        let mut part = ZipArchive::new(packed)?;
        writer.raw_copy_file_rename(part.by_index_raw(0)?, name)?;
    }
    writer.finish()?.flush()
}

/// Writes one JSON object with a member for each part; text becomes a string.
fn write_gzip(parts: Vec<NamedPart>, file: impl Write) -> io::Result<()> {
    let mut encoder = GzEncoder::new(buffered(file), Compression::fast());
    let mut separator = "{\n";
    for NamedPart { name, is_json, packed } in parts {
        write!(encoder, "{separator}{}: ", Value::from(name))?;
        separator = ",\n";

        let mut part = ZipArchive::new(packed)?;
        let mut part = part.by_index(0)?;
        if is_json {
            io::copy(&mut part, &mut encoder)?;
        } else {
            let mut text = Vec::new();
            part.read_to_end(&mut text)?;
            write!(encoder, "{}", Value::from(String::from_utf8_lossy(&text)))?;
        }
    }

    // There is always a manifest, so the brace has been opened.
    encoder.write_all(b"\n}\n")?;
    encoder.finish()?.flush()
}

/// Renames a finished directory to the first free name among the `candidates`, and returns its path.
fn persist_folder(folder: TempDir, destination: &DumpDestination) -> io::Result<PathBuf> {
    for target in candidates(destination, DumpFormat::Folder) {
        if target.symlink_metadata().is_ok() {
            continue;
        }

        // This fails for an existing directory that is not empty.
        match std::fs::rename(folder.path(), &target) {
            Ok(()) => {
                // This keeps the folder from being deleted on drop.
                let _ = folder.keep();
                return sync_parent(&target).map(|()| target);
            }
            Err(error) if target.symlink_metadata().is_err() => return Err(error),
            // Another process has taken the name in the meantime.
            Err(_) => {}
        }
    }
    Err(ErrorKind::AlreadyExists.into())
}

/// Possible paths of a dump in order of preference.
fn candidates(destination: &DumpDestination, format: DumpFormat) -> impl Iterator<Item = PathBuf> + '_ {
    (0..MAX_NAME_ATTEMPTS).map_while(move |attempt| match destination {
        DumpDestination::Exactly(path) if attempt == 0 => Some(path.clone()),
        DumpDestination::Exactly(_) | DumpDestination::Memory => None,
        DumpDestination::Folder { folder, stem } => {
            let number = if attempt == 0 {
                String::new()
            } else {
                format!("_{attempt}")
            };
            Some(folder.join(format!("{stem}{number}{}", format.file_suffix())))
        }
    })
}

#[cfg(test)]
mod tests {
    use flate2::read::GzDecoder;

    use super::*;

    #[test]
    fn strings_are_quoted_whatever_they_contain() {
        let folder = tempfile::tempdir().unwrap();
        let archive = DumpWriter::new_in(Some(folder.path()), DumpFormat::Gzip).unwrap();
        for text in [
            &b""[..],
            b"plain \"text\"\n",
            "z\u{fc}rich \u{1f600} \u{e9}".as_bytes(),
            b"a\xffb\xc3",
        ] {
            let packed = archive.write_part(text).unwrap();
            let part = NamedPart {
                name: "x".to_owned(),
                is_json: false,
                packed,
            };

            let mut file = tempfile::tempfile().unwrap();
            write_gzip(vec![part], &mut file).unwrap();
            file.seek(SeekFrom::Start(0)).unwrap();

            let written: Value = serde_json::from_reader(GzDecoder::new(file)).unwrap();
            assert_eq!(written["x"], *String::from_utf8_lossy(text));
        }
    }
}
