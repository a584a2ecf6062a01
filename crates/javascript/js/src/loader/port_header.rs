//! The comment at the top of a ported file, which `port`, `run` and `test` use to detect changes to it or its source.
//!
//! ```text
//! // Ported from "orders.js", a jsunity suite
//! // Hashes: source 5f1c0e6a9b3d2c47, translation 0a8e41d7c2b96f35; globals: JSON db
//! ```
//!
//! Modification times would not work, because a checkout resets them. The comment also has the kind of a source that is
//! or may be a test, since the translation does not always show that, and has to be found when its source is gone. The
//! globals are the [bound](super::bound_globals) names: `db::_drop` does not show whether the source has used the
//! global `db`, or has required it.

use std::path::{Path, PathBuf};

use agencysh_os::atomic_file::parent_folder;
use agencysh_os::text::{BYTE_ORDER_MARK, decode_lossy, is_utf16, without_mark};
use agencysh_runtime::script::paths::{absolute_file, normalized, relative_path, shortest_path};
use agencysh_runtime::script::{ScriptError, read_script_bytes};
use agencysh_runtime::with_causes;
use agencysh_syntax::file_kind::{FileKind, Uncertainty};
use sha2::{Digest, Sha256};

use super::kind::kind_of;
use super::stub::{STUB_ADVICE, is_stub};
use crate::kinds;

const SOURCE_LINE: &str = "// Ported from ";
const LOADED_MARK: &str = ", for internal.load";
const HASHES_LINE: &str = "// Hashes: source ";
const BETWEEN_HASHES: &str = ", translation ";
const GLOBALS_MARK: &str = "; globals:";
const NO_GLOBALS: &str = "none";

const KIND_MARKS: [(FileKind, &str); 5] = [
    (FileKind::Suite, ", a jsunity suite"),
    (FileKind::Spec, ", a mocha spec"),
    (
        FileKind::Uncertain(Uncertainty::NoDeclaration),
        ", which declares no test",
    ),
    (
        FileKind::Uncertain(Uncertainty::NoSpecName),
        ", which is not named as a spec",
    ),
    (FileKind::Uncertain(Uncertainty::IndirectRun), ", which may run a suite"),
];

/// A hash has to notice edits, not attacks, so the beginning of SHA-256 is enough.
const HASH_BYTES: usize = 8;

/// The header of a ported file.
#[derive(Debug)]
pub struct PortHeader {
    /// The absolute path of the source.
    pub source: PathBuf,
    /// The [`Self::hash`] that the source had when it was ported.
    pub source_hash: String,
    /// The kind that the source had then. A module counts as a script.
    pub source_kind: FileKind,
    /// Whether it was translated for `internal.load`, which only the file that loads it shows.
    pub is_loaded: bool,
    /// The global names whose initial values it uses. Ports of the first releases do not list them.
    pub bound_globals: Option<Vec<String>>,
    /// Whether the rest of the file differs from what `port` has written.
    pub is_edited: bool,
}

impl PortHeader {
    /// The number of lines that [`Self::prepend`] adds.
    pub const LINES: usize = 3;

    /// Returns the hash of a file's contents. It is the same for both kinds of line endings, and UTF-16 counts as its
    /// text in UTF-8. Other files are hashed as bytes, because JavaScript need not be valid UTF-8.
    pub fn hash(contents: &[u8]) -> String {
        let converted = is_utf16(contents).then(|| decode_lossy(contents));
        let contents = converted.as_deref().map_or(contents, str::as_bytes);

        let mut hasher = Sha256::new();
        for line in contents.split(|byte| *byte == b'\n') {
            hasher.update(line.strip_suffix(b"\r").unwrap_or(line));
            hasher.update(b"\n");
        }
        hex::encode(&hasher.finalize()[..HASH_BYTES])
    }

    /// Returns whether a file has the contents that were ported, even if it has been saved in another encoding since.
    pub fn is_port_of(&self, contents: &[u8]) -> bool {
        let is_source = |contents: &[u8]| Self::hash(contents) == self.source_hash;
        if is_source(contents) {
            return true;
        }

        // The byte order mark of UTF-8 is a part of the hash.
        let text = decode_lossy(contents);
        is_source(text.as_bytes()) || is_source(format!("{BYTE_ORDER_MARK}{text}").as_bytes())
    }

    /// Returns the absolute directory of a script. The source path in its header is relative to this directory.
    pub fn script_directory(script: &Path) -> PathBuf {
        normalized(parent_folder(&absolute_file(script)))
    }

    /// Returns the contents of the file `script`: this header, and the translation of its source.
    pub fn prepend(&self, script: &Path, translation: &str) -> String {
        let relative = relative_path(&self.source, &Self::script_directory(script));
        // As JSON, no file name can end the comment.
        let name = serde_json::Value::from(relative.to_string_lossy());
        let rest = format!("\n{translation}");
        let own_hash = Self::hash(rest.trim_end().as_bytes());
        let kind = KIND_MARKS.iter().find(|(kind, _)| *kind == self.source_kind);
        let kind = kind.map_or("", |(_, mark)| mark);
        let loaded = if self.is_loaded { LOADED_MARK } else { "" };
        let hashes = format!("{HASHES_LINE}{}{BETWEEN_HASHES}{own_hash}", self.source_hash);
        let globals = match self.bound_globals.as_deref() {
            Some([]) => format!("{GLOBALS_MARK} {NO_GLOBALS}"),
            Some(names) => format!("{GLOBALS_MARK} {}", names.join(" ")),
            None => String::new(),
        };
        let text = format!("{SOURCE_LINE}{name}{kind}{loaded}\n{hashes}{globals}\n{rest}");
        format!("{}\n", text.trim_end())
    }

    /// Reads the header in the `text` of the file `script`. It is also found below a licence, for example.
    pub fn read(script: &Path, text: &str) -> Option<Self> {
        let mut lines: Vec<&str> = without_mark(text).lines().collect();
        let first = lines
            .windows(2)
            .position(|pair| pair[0].starts_with(SOURCE_LINE) && pair[1].starts_with(HASHES_LINE))?;

        // Both lines are removed, because the hash of the translation covers everything but them.
        let source_line = lines.remove(first).strip_prefix(SOURCE_LINE)?;
        let (name, marks) = source_line.split_at(source_line.rfind('"')? + 1);
        let name: String = serde_json::from_str(name).ok()?;
        let kind = KIND_MARKS.into_iter().find(|(_, mark)| marks.starts_with(mark));
        let (source_hash, own_hash) = lines
            .remove(first)
            .strip_prefix(HASHES_LINE)?
            .split_once(BETWEEN_HASHES)?;
        let (own_hash, bound_globals) = match own_hash.split_once(GLOBALS_MARK) {
            Some((hash, names)) => {
                let names = names.split_whitespace().filter(|name| *name != NO_GLOBALS);
                (hash, Some(names.map(str::to_owned).collect()))
            }
            None => (own_hash, None),
        };

        // If both files have been renamed, the source is not gone.
        let mut source = normalized(&Self::script_directory(script).join(&name));
        let sibling = absolute_file(&script.with_extension("js"));
        let was_sibling = !name.contains('/');
        if was_sibling && !source.is_file() && sibling.is_file() {
            source = sibling;
        }

        Some(Self {
            source,
            source_kind: kind.map_or(FileKind::Script, |(kind, _)| kind),
            is_loaded: marks.ends_with(LOADED_MARK),
            source_hash: source_hash.to_owned(),
            bound_globals,
            is_edited: Self::hash(lines.join("\n").trim_end().as_bytes()) != own_hash,
        })
    }

    /// Returns an error if the source of the file `script` has changed. A source that is gone, or that forwards to
    /// the script, has not changed: the script has replaced it.
    pub fn outdated_error(&self, script: &Path) -> Option<ScriptError> {
        if !self.source.is_file() {
            return None;
        }

        let source = shortest_path(&self.source);
        let source = source.display();
        let mut hint = format!("run `agencysh port` for '{source}' again, or remove that file if it is no longer used");
        #[expect(
            clippy::disallowed_methods,
            reason = "the contents are only compared, and no script gets them"
        )]
        let problem = match read_script_bytes(&self.source) {
            Ok(contents) if self.is_port_of(&contents) => return None,
            Ok(contents) => {
                let text = decode_lossy(&contents);
                if let Ok(FileKind::Forwarder(port)) = kind_of(&self.source, &text)
                    && port.canonicalize().ok() == script.canonicalize().ok()
                {
                    return None;
                }
                if is_stub(&self.source, &text, script) {
                    hint = format!("'{source}' only seems to lead to Rhai code; {STUB_ADVICE}");
                } else if self.is_edited {
                    hint = format!(
                        "the port has been edited: make the same change there and write `source {}` into the comment \
                         at its top, discard the edits with `agencysh port --force`, or remove '{source}' if it is no \
                         longer used",
                        Self::hash(&contents)
                    );
                }
                format!("'{source}' has changed since it was ported to '{}'", script.display())
            }
            Err(error) => format!("'{}' may be outdated: {}", script.display(), with_causes(&error)),
        };
        Some(ScriptError::new(kinds::TEST_OUTDATED_TRANSLATION, problem).with_hint(hint))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_of_a_source_is_that_of_its_bytes() {
        assert_eq!(PortHeader::hash(b"f();\r\n"), "2db587433b862df6");
        assert_eq!(PortHeader::hash(b"\xef\xbb\xbff();\r\n"), "8fb5311c12b60952");
        assert_eq!(PortHeader::hash(b"f(); // \xe4\n"), "de0d58360fb018ab");
    }

    #[test]
    fn any_change_but_that_of_line_endings_is_an_edit() {
        let script = Path::new("/tree/out/a.rhai");
        let source = Path::new("/tree/in/a \"b\"\n.js");
        for translation in ["print(1);\n", ""] {
            let written = PortHeader {
                source: source.to_owned(),
                source_hash: "1234".to_owned(),
                source_kind: FileKind::Spec,
                is_loaded: true,
                bound_globals: Some(vec!["db".to_owned()]),
                is_edited: false,
            };
            let text = written.prepend(script, translation);
            for (text, is_edited) in [
                (text.clone(), false),
                (format!("\u{FEFF}{text}"), false),
                (text.replace('\n', "\r\n"), false),
                (format!("{text}print(2);\n"), true),
                (format!("// A licence\n{text}"), true),
            ] {
                let header = PortHeader::read(script, &text).unwrap();
                assert_eq!(header.source, source);
                assert!(header.source_kind == FileKind::Spec && header.is_loaded);
                assert_eq!(header.is_edited, is_edited, "{text}");
            }
        }
        assert!(PortHeader::read(script, "// Ported from memory\nprint(1);").is_none());
    }
}
