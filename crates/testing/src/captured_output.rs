//! What a test prints and logs. Only the beginning and the end of a long output stay in memory; the whole goes to a
//! file.

use std::fs::File;
use std::io::{self, BufWriter, Seek, Write};
use std::path::{Path, PathBuf};

use agencysh_os::atomic_file::{DEFAULT_MODE, StagedFile};
use agencysh_runtime::NativeContext;

/// Size of the beginning of a long output in reports, and of its end.
const KEPT_BYTES: usize = 64 << 10;

/// Maximum size of the file, so that a test that prints in an endless loop does not fill the disk.
const MAX_FILE_BYTES: u64 = 1 << 30;

/// The output and the log messages of a host.
#[derive(Debug, Default)]
pub struct CapturedOutput {
    head: String,
    /// What follows `head`, or the end of that.
    tail: String,
    total_bytes: u64,
    /// A temporary file with the whole output; `None` while that fits into a report.
    spool: Option<io::Result<BufWriter<File>>>,
}

impl CapturedOutput {
    /// Appends text.
    pub fn push(&mut self, text: &str) {
        self.total_bytes += text.len() as u64;
        if self.spool.is_none() && self.total_bytes > 2 * KEPT_BYTES as u64 {
            self.spool = Some(self.start_spool());
        }
        if self.total_bytes <= MAX_FILE_BYTES
            && let Some(Ok(spool)) = &mut self.spool
            && let Err(error) = spool.write_all(text.as_bytes())
        {
            self.spool = Some(Err(error));
        }

        let mut rest = text;
        if self.tail.is_empty() {
            let start = first_bytes(text, KEPT_BYTES - self.head.len());
            self.head.push_str(start);
            rest = &text[start.len()..];
        }

        // The tail is cut only when it has doubled, so that short lines do not each move it.
        if self.tail.len() + rest.len() > 2 * KEPT_BYTES {
            let room = KEPT_BYTES.saturating_sub(rest.len());
            self.tail = last_bytes(&self.tail, room).to_owned();
            rest = last_bytes(rest, KEPT_BYTES);
        }
        self.tail.push_str(rest);
    }

    fn start_spool(&self) -> io::Result<BufWriter<File>> {
        let mut spool = BufWriter::new(tempfile::tempfile()?);
        spool.write_all(self.head.as_bytes())?;
        spool.write_all(self.tail.as_bytes())?;
        Ok(spool)
    }

    /// The text so far, without the middle of a long one.
    pub fn excerpt(&self) -> String {
        self.text_with_remark("")
    }

    fn text_with_remark(&self, remark: &str) -> String {
        let head = &self.head;
        if self.total_bytes <= 2 * KEPT_BYTES as u64 {
            return format!("{head}{}", self.tail);
        }
        with_gap(head, last_bytes(&self.tail, KEPT_BYTES), self.total_bytes, remark)
    }

    /// Returns the text for reports. A long one names the file `STEM.output.txt` in `folder`, which this writes.
    pub(crate) fn finish(mut self, run: &NativeContext, folder: &Path, stem: &str) -> String {
        let Some(spool) = self.spool.take() else {
            return self.excerpt();
        };

        let remark = match save(spool, run, folder, stem) {
            Ok(file) if self.total_bytes > MAX_FILE_BYTES => {
                format!("; up to {MAX_FILE_BYTES} bytes of the output are in {}", file.display())
            }
            Ok(file) => format!("; the whole output is in {}", file.display()),
            Err(problem) => format!("; cannot write the whole output: {problem}"),
        };
        self.text_with_remark(&remark)
    }
}

/// Copies the temporary file to `folder`. The name gets a number if another attempt or seed has taken it.
#[expect(clippy::disallowed_methods, reason = "`permitted_host_path` comes first")]
fn save(spool: io::Result<BufWriter<File>>, run: &NativeContext, folder: &Path, stem: &str) -> Result<PathBuf, String> {
    let permitted = run.permitted_host_path(folder);
    let permitted = permitted.map_err(|error| error.message().to_owned())?;
    let names = (1..u32::MAX).map(|number| match number {
        1 => permitted.join(format!("{stem}.output.txt")),
        _ => permitted.join(format!("{stem}.{number}.output.txt")),
    });

    let saved = spool.and_then(|spool| {
        let mut spool = spool.into_inner().map_err(io::IntoInnerError::into_error)?;
        spool.rewind()?;
        permitted.create_dir_all()?;
        let mut staged = StagedFile::new_in(&permitted, DEFAULT_MODE)?;
        io::copy(&mut spool, staged.file())?;
        staged.commit_new(names)
    });
    let file = saved.map_err(|error| error.to_string())?;
    Ok(folder.join(file.file_name().unwrap_or_default()))
}

/// Joins the beginning and the end of a text of `total_bytes`, with a line that says how much is missing.
pub(crate) fn with_gap(head: &str, tail: &str, total_bytes: u64, remark: &str) -> String {
    let omitted = total_bytes - (head.len() + tail.len()) as u64;
    format!("{head}\n[{omitted} bytes omitted{remark}]\n{tail}")
}

/// The first whole characters that fit into `max` bytes.
pub(crate) fn first_bytes(text: &str, max: usize) -> &str {
    &text[..text.floor_char_boundary(max)]
}

/// The last whole characters that fit into `max` bytes.
pub(crate) fn last_bytes(text: &str, max: usize) -> &str {
    &text[text.ceil_char_boundary(text.len().saturating_sub(max))..]
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    fn captured(text: &str, piece_chars: usize) -> CapturedOutput {
        let mut output = CapturedOutput::default();
        let letters: Vec<char> = text.chars().collect();
        for piece in letters.chunks(piece_chars) {
            output.push(&piece.iter().collect::<String>());
        }
        output
    }

    #[test]
    fn output_up_to_the_limit_is_kept_whole() {
        let text = format!("{}ab", "字".repeat(2 * KEPT_BYTES / 3));
        assert_eq!(text.len(), 2 * KEPT_BYTES);

        for piece_chars in [1, 1000, text.len()] {
            let output = captured(&text, piece_chars);
            assert!(output.excerpt() == text && output.spool.is_none(), "{piece_chars}");
        }
    }

    #[test]
    fn a_long_output_keeps_its_ends_in_memory_and_the_whole_in_a_file() {
        let text: String = (0..60_000).map(|number| format!("{number}字\n")).collect();
        let head = first_bytes(&text, KEPT_BYTES);
        let expected = with_gap(head, last_bytes(&text, KEPT_BYTES), text.len() as u64, "");

        for piece_chars in [7, 50_000, 70_000, text.len()] {
            let output = captured(&text, piece_chars);
            assert!(output.excerpt() == expected, "{piece_chars}");
            assert!(output.tail.len() <= 2 * KEPT_BYTES);

            let mut file = output.spool.unwrap().unwrap().into_inner().unwrap();
            let mut whole = String::new();
            file.rewind().unwrap();
            file.read_to_string(&mut whole).unwrap();
            assert!(whole == text, "{piece_chars}");
        }
    }
}
