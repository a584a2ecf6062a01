//! Reads the small files that configure a run: options, topologies, certificates, keys and passwords.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// Far more than a bundle of all public certificate authorities. It also ends the reading of a device.
const MAX_BYTES: u64 = 16 << 20;

/// Reads a whole file, which may be a pipe.
///
/// # Errors
/// Those of [`std::fs::read`], and `FileTooLarge`.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    // One byte more shows whether the limit is exceeded.
    let mut bytes = Vec::new();
    File::open(path)?.take(MAX_BYTES + 1).read_to_end(&mut bytes)?;

    if bytes.len() as u64 > MAX_BYTES {
        let message = format!("the file is larger than {MAX_BYTES} bytes");
        return Err(io::Error::new(ErrorKind::FileTooLarge, message));
    }
    Ok(bytes)
}
