//! Tells what a file that is not JSON begins with. It may be too large for an editor, and is never quoted, because it
//! may be any file, with secrets.

use agencysh_os::text;

/// Bytes at the beginning of a file that are examined.
const EXAMINED_BYTES: usize = 1024;

/// The first bytes of compressed files and archives. A dump is examined after one layer of gzip or zip is removed.
const SIGNATURES: &[(&[u8], &str)] = &[
    (b"\xfd7zXZ\0", "it is compressed with xz"),
    (b"\x5d\0\0", "it is compressed with lzma"),
    (b"LZIP", "it is compressed with lzip"),
    (b"\x28\xb5\x2f\xfd", "it is compressed with zstd"),
    (b"BZh", "it is compressed with bzip2"),
    (b"\x04\x22\x4d\x18", "it is compressed with lz4"),
    (b"\x1f\x9d", "it is compressed with compress"),
    (b"7z\xbc\xaf\x27\x1c", "it is a 7z archive"),
    (b"Rar!\x1a\x07", "it is a RAR archive"),
    (b"\x1f\x8b", "it is compressed with gzip twice"),
    (b"PK\x03\x04", "it is a zip archive that has been compressed again"),
];

/// Describes a file by its beginning. Returns `None` if it may be a JSON object or array, which the parser can judge.
pub(super) fn describe(content: &[u8]) -> Option<&'static str> {
    if let Some(&(_, description)) = SIGNATURES.iter().find(|(start, _)| content.starts_with(start)) {
        return Some(description);
    }
    // The error of decoding names the encoding.
    text::check_encoding(content).ok()?;

    let start = text::decode_lossy(&content[..content.len().min(EXAMINED_BYTES)]);
    let start = start.trim_start();
    // Escape sequences colour the text of a terminal.
    let is_binary = |letter: char| letter.is_control() && !letter.is_whitespace() && letter != '\x1b';

    match start.chars().next() {
        None if content.len() <= EXAMINED_BYTES => Some("it is empty"),
        None | Some('{' | '[') if !begins_with_tag(start) => None,
        // A compressed body may follow.
        _ if has_status_line(start) => Some("it begins with HTTP headers, which `curl` saves with -i or -v"),
        _ if start.contains(is_binary) => Some("it begins with binary data"),
        Some('<') => Some("it begins with HTML or XML, such as the page of a proxy"),
        _ => Some("it begins with text that is not a JSON object or array"),
    }
}

/// `curl -v` writes other lines first, and marks those of the response with `<`.
fn has_status_line(text: &str) -> bool {
    text.lines()
        .any(|line| line.trim_start_matches(['<', ' ']).starts_with("HTTP/"))
}

/// The lines of logs and prompts begin like an array, as in `[INFO] text`.
fn begins_with_tag(text: &str) -> bool {
    let parts = text.strip_prefix('[').and_then(|rest| rest.split_once(']'));
    parts.is_some_and(|(tag, rest)| !tag.is_empty() && !tag.contains(['[', '{', '"']) && !rest.trim().is_empty())
}
