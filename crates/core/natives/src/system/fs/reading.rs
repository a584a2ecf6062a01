//! Built-in functions that read files.

use std::io::{BufReader, Read};
use std::path::Path;

use agencysh_os::text::{BYTE_ORDER_MARK, decode, decode_lossy};
use agencysh_runtime::check_room;
use agencysh_runtime::prelude::*;

use super::files::{DeadlineFile, DeadlineReader};
use super::{BUFFER_BYTES, ELEMENT_BYTES, fs_error, invalid_text, io_error, resolve};
use crate::kinds;

/// Maximum size of a file that is read whole.
pub(crate) const MAX_FILE_BYTES: u64 = 1 << 30;

fn too_large(action: &str, path: &Path) -> NativeError {
    let message = format!("more than {MAX_FILE_BYTES} bytes");
    fs_error(kinds::FS_TOO_LARGE, ErrorCode::SysError, action, path, &message)
}

/// Reads everything, up to `MAX_FILE_BYTES`. `expected_bytes` only sizes the buffer, and is 0 if it is unknown.
fn read_all(action: &str, path: &Path, reader: impl Read, expected_bytes: u64) -> Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(usize::try_from(expected_bytes).unwrap_or_default());
    // Read one extra byte to detect that the limit is exceeded.
    reader
        .take(MAX_FILE_BYTES + 1)
        .read_to_end(&mut bytes)
        .map_err(io_error(action, path))?;

    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(too_large(action, path));
    }
    Ok(bytes)
}

/// Decodes the contents of a file. Replacing invalid bytes would silently change a hash or a copy of the file.
fn to_text(bytes: Vec<u8>, path: &str, options: &CallOptions) -> Result<String> {
    let keeps_mark = options.is_set("keep_mark")? && bytes.starts_with(BYTE_ORDER_MARK.as_bytes());

    let mut text = if options.is_set("lossy")? {
        decode_lossy(&bytes).into_owned()
    } else {
        decode(bytes).map_err(|problem| invalid_text(path, problem))?
    };
    if keeps_mark {
        text.insert_str(0, BYTE_ORDER_MARK);
    }
    Ok(text)
}

#[natives("fs")]
pub(crate) mod natives {
    /// Reads a file as a string.
    ///
    /// `fs::read(path: string, options?: map) -> string`
    ///
    /// At most 1073741824 bytes; a larger file is an error. A byte order mark selects UTF-8 or UTF-16, and is dropped;
    /// without one, the file is UTF-8. Use `fs::read_blob` for a file that is not text.
    /// Option `keep_mark: boolean = false`: keeps the byte order mark of UTF-8, as arangosh does.
    /// Option `lossy: boolean = false`: replaces invalid text with U+FFFD, as arangosh does.
    /// Errors: `fs.invalid_text`;
    /// `fs.not_found` (14); `fs.failed` (2), also for a directory; `fs.too_large` (2); `deadline.script` (36)
    /// while a pipe has no data; `permission.files` (11).
    /// arangosh equivalent: `SYS_READ`, `FS_READ`, `fs.read(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// assert::equal(fs::read(path), "hello");
    /// ```
    fn read(run: &Run, path: &str, options: CallOptions) -> Result<String> {
        to_text(read_blob(run, path)?, path, &options)
    }

    /// Reads a file as bytes, at most 1073741824.
    ///
    /// `fs::read_blob(path: string) -> blob`
    ///
    /// Errors: `fs.not_found` (14); `fs.failed` and `fs.too_large` (2); `deadline.script` (36) while a pipe has no
    /// data; `permission.files` (11).
    /// arangosh equivalent: `SYS_READ_BUFFER`, `fs.readBuffer(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "hello");
    /// assert::equal(fs::read_blob(path).len, 5);
    /// ```
    fn read_blob(run: &Run, path: &str) -> Result<Blob> {
        let path = &resolve(run, path)?;
        let reader = DeadlineFile::open(path, &run.control)?;
        match reader.len() {
            len if len > MAX_FILE_BYTES => Err(too_large("reading", path)),
            len => {
                check_room(run, len as usize)?;
                read_all("reading", path, reader, len)
            }
        }
    }

    /// Reads the lines of a file, without newlines and carriage returns.
    ///
    /// `fs::read_lines(path: string, options?: map) -> array`
    ///
    /// Options of `read`.
    /// Errors: `fs.invalid_text`; `fs.not_found` (14); `fs.failed` (2); `permission.files` (11).
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "a\r\nb");
    /// assert::equal(fs::read_lines(path), ["a", "b"]);
    /// ```
    fn read_lines(run: &Run, path: &str, options: CallOptions) -> Result<Array> {
        let text = read(run, path, options)?;
        check_room(run, text.len() + text.lines().count() * ELEMENT_BYTES)?;
        Ok(text.lines().map(Into::into).collect())
    }

    /// Reads a gzip file as a string, at most 1073741824 bytes.
    ///
    /// `fs::read_gzip(path: string, options?: map) -> string`
    ///
    /// Options of `read`.
    /// Errors: `fs.invalid_text`;
    /// `fs.not_found` (14); `fs.failed` (2), also for a file that is not gzip; `fs.too_large` (2);
    /// `permission.files` (11).
    /// arangosh equivalent: `SYS_READ_GZIP`, `fs.readGzip(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/agent.log.gz";
    /// fs::write_gzip(path, "started");
    /// assert::equal(fs::read_gzip(path), "started");
    /// ```
    fn read_gzip(run: &Run, path: &str, options: CallOptions) -> Result<String> {
        let name = path;
        let path = &resolve(run, path)?;
        let compressed = DeadlineFile::open(path, &run.control)?;
        // A small file can expand enormously, so the decompressed stream checks the deadline too.
        let reader = DeadlineReader::new(flate2::read::MultiGzDecoder::new(compressed), &run.control);
        to_text(read_all("unpacking", path, reader, 0)?, name, &options)
    }

    /// Computes the Adler-32 checksum of a file, 0 to 4294967295.
    ///
    /// `fs::adler32(path: string) -> integer`
    ///
    /// Errors: `fs.not_found` (14); `fs.failed` (2); `permission.files` (11).
    /// arangosh equivalent: `FS_ADLER32`, `fs.adler32(path)`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/notes.txt";
    /// fs::write(path, "abc");
    /// assert::equal(fs::adler32(path), 38600999);
    /// ```
    fn adler32(run: &Run, path: &str) -> Result<INT> {
        let path = &resolve(run, path)?;
        let reader = BufReader::with_capacity(BUFFER_BYTES, DeadlineFile::open(path, &run.control)?);
        adler2::adler32(reader)
            .map(INT::from)
            .map_err(io_error("reading", path))
    }
}
