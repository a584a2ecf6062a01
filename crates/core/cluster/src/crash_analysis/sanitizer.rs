//! Options and reports of ASan, LSan, TSan and UBSan.
//!
//! Each server is started with options that send its reports to files in its own directory. A `ReportReader` collects
//! what has been added to them, and `headline` and `excerpt` shorten that text for a test report.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use crate::Server;

/// ASan, LSan and UBSan share a runtime, and so a file. The runtime appends the program's name and the pid.
const SHARED_LOG: &str = "alubsan.log";
const TSAN_LOG: &str = "tsan.log";

/// Maximum size of one read from a file.
const MAX_READ_BYTES: u64 = 64 << 20;
const MAX_EXCERPT_LINES: usize = 60;
const MAX_LINE_CHARS: usize = 240;

/// In a UBSan report, this separates the source location from the problem.
const UBSAN_MARKER: &str = ": runtime error: ";

/// Without one of these, a file has only notices, such as the suppressions that were used.
///
/// The order matters: `headline` takes the line with the first of these markers that the report contains.
const ERROR_MARKERS: [&str; 7] = [
    "SUMMARY: ",
    "ERROR: ",
    "WARNING: ThreadSanitizer",
    UBSAN_MARKER,
    "FATAL: ",
    "fatal error",
    "CHECK failed",
];

/// Variables that make a server's sanitizers write to its directory. They keep the options that this process has.
pub(crate) fn environment(home: &Path) -> [(&'static str, std::ffi::OsString); 4] {
    let variable = |name: &'static str, defaults: &str, log_file: &str| {
        let given = std::env::var(name).unwrap_or_default();
        (name, options(defaults, &given, &home.join(log_file)).into())
    };
    [
        variable("ASAN_OPTIONS", "", SHARED_LOG),
        variable("LSAN_OPTIONS", "", SHARED_LOG),
        variable("UBSAN_OPTIONS", "print_stacktrace=1", SHARED_LOG),
        variable("TSAN_OPTIONS", "", TSAN_LOG),
    ]
}

/// Builds the value of one variable. The last occurrence of an option counts, so the user's `given` options override
/// our `defaults`, but not the path of the log.
fn options(defaults: &str, given: &str, log: &Path) -> String {
    let suppressions = absolute_suppressions(given);

    // The path is quoted, as spaces, commas and colons separate options.
    let log = format!("log_path=\"{}\":log_exe_name=true", log.display());
    let all = [defaults, given, suppressions.as_deref().unwrap_or_default(), &log];
    all.into_iter()
        .filter(|options| !options.is_empty())
        .collect::<Vec<_>>()
        .join(":")
}

/// Repeats a relative `suppressions` option with an absolute path, because the server has another working directory.
fn absolute_suppressions(options: &str) -> Option<String> {
    let value = options
        .rsplit([':', ',', ' '])
        .find_map(|option| option.strip_prefix("suppressions="))?;
    let file = Path::new(value.trim_matches(['"', '\'']));
    if file.is_absolute() || !file.is_file() {
        return None;
    }

    let file = std::path::absolute(file).ok()?;
    Some(format!("suppressions=\"{}\"", file.display()))
}

/// The name that a sanitizer gave a file, without the prefix added in the output directory; `None` for other files.
pub(crate) fn report_name(name: &str) -> Option<&str> {
    [SHARED_LOG, TSAN_LOG]
        .iter()
        .find_map(|log| name.find(log))
        .map(|start| &name[start..])
}

/// Reads the reports of one server as they grow: TSan and UBSan let it continue after an error.
#[derive(Debug, Default)]
pub(super) struct ReportReader {
    /// Bytes that have been read, by [`report_name`].
    offsets: BTreeMap<String, u64>,
    /// Bytes that have been read from the server's own log.
    log_offset: u64,
    /// The process that has written the last report file; the server may have been restarted since.
    pub(super) pid: Option<i64>,
}

impl ReportReader {
    /// The errors that sanitizers have reported since the last call.
    pub(super) fn read_new(&mut self, server: &Server) -> Option<String> {
        let log = server.log_file.as_deref()?;
        let in_home = std::fs::read_dir(log.parent()?).into_iter().flatten().flatten();
        let mut files: Vec<PathBuf> = in_home.map(|entry| entry.path()).collect();
        // When a server ends, its reports may be moved to the output directory. They keep their offsets there.
        files.extend(server.crash_files.iter().cloned());

        let mut reports = Vec::new();
        for file in files {
            let name = file.file_name().unwrap_or_default().to_string_lossy();
            let Some(name) = report_name(&name) else { continue };
            let offset = self.offsets.entry(name.to_owned()).or_default();
            if let Ok(text) = read_from(&file, offset)
                && !text.is_empty()
            {
                // The name ends with the pid.
                self.pid = name.rsplit('.').next().and_then(|pid| pid.parse().ok());
                reports.push(text);
            }
        }

        // In a program with ASan, GCC's UBSan ignores `log_path`.
        if let Ok(text) = read_from(log, &mut self.log_offset) {
            reports.push(ubsan_lines(&text));
        }

        reports.retain(|report| ERROR_MARKERS.iter().any(|marker| report.contains(marker)));
        if reports.is_empty() {
            return None;
        }
        Some(reports.join("\n"))
    }
}

/// The text of a file from `offset` on, which is advanced.
fn read_from(path: &Path, offset: &mut u64) -> io::Result<String> {
    let mut file = File::open(path)?;
    file.seek(SeekFrom::Start(*offset))?;
    let mut bytes = Vec::new();
    *offset += file.take(MAX_READ_BYTES).read_to_end(&mut bytes)? as u64;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// The reports of UBSan in a server's log: `FILE:LINE:COLUMN: runtime error: …`, and the frames after it.
fn ubsan_lines(log: &str) -> String {
    let mut lines = Vec::new();
    let mut is_in_report = false;
    for line in log.lines() {
        let continues_report = is_in_report && line.starts_with("    #");
        is_in_report = continues_report || begins_ubsan_report(line);
        if is_in_report {
            lines.push(line);
        }
    }
    lines.join("\n")
}

/// The server's own messages may have the marker, too, but no source location before it.
fn begins_ubsan_report(line: &str) -> bool {
    line.split_once(UBSAN_MARKER)
        .is_some_and(|(location, _)| !location.contains(' ') && location.ends_with(|last: char| last.is_ascii_digit()))
}

/// The first error of a report in one line, such as `AddressSanitizer: 64 byte(s) leaked in 1 allocation(s).`
pub(super) fn headline(report: &str) -> String {
    let line = ERROR_MARKERS
        .iter()
        .find_map(|marker| report.lines().find(|line| line.contains(marker)));
    line.unwrap_or_default()
        .trim_start_matches("SUMMARY: ")
        .chars()
        .take(MAX_LINE_CHARS)
        .collect()
}

/// The beginning of a report, without rulers and ASan's map of the shadow memory.
pub(super) fn excerpt(report: &str) -> String {
    let lines = report
        .lines()
        .take_while(|line| !line.starts_with("Shadow bytes around"));
    let lines: Vec<&str> = lines.filter(|line| !line.trim_matches(['=', ' ']).is_empty()).collect();

    let shown = lines.iter().take(MAX_EXCERPT_LINES);
    let mut shown: Vec<String> = shown.map(|line| line.chars().take(MAX_LINE_CHARS).collect()).collect();
    if lines.len() > MAX_EXCERPT_LINES {
        shown.push(format!("… and {} more lines", lines.len() - MAX_EXCERPT_LINES));
    }
    shown.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Role;

    #[test]
    fn given_options_are_kept() {
        let given = "print_stacktrace=0:suppressions=Cargo.toml:log_path=x";
        let expected = format!(
            "a=1:{given}:suppressions=\"{}\":log_path=\"/a b/tsan.log\":log_exe_name=true",
            std::path::absolute("Cargo.toml").unwrap().display()
        );
        assert_eq!(options("a=1", given, Path::new("/a b/tsan.log")), expected);
    }

    #[test]
    fn each_error_is_read_once_even_if_its_file_is_moved() {
        let folder = tempfile::tempdir().unwrap();
        let home = folder.path().join("home");
        let moved = folder.path().join("a_7_tsan.log.x.7");
        let mut server = Server::new("a".to_owned(), Role::Agent, String::new());
        server.log_file = Some(home.join("log"));
        std::fs::create_dir(&home).unwrap();
        let mut reader = ReportReader::default();

        std::fs::write(home.join("alubsan.log.x.7"), "Suppressions used:\n  1 64 malloc\n").unwrap();
        std::fs::write(home.join("log"), "12:00 WARNING query 1: runtime error: no\n").unwrap();
        assert_eq!(reader.read_new(&server), None);

        std::fs::write(home.join("tsan.log.x.7"), "SUMMARY: one\n").unwrap();
        assert_eq!(reader.read_new(&server).as_deref(), Some("SUMMARY: one\n"));
        assert_eq!(reader.read_new(&server), None);

        std::fs::remove_file(home.join("tsan.log.x.7")).unwrap();
        std::fs::write(&moved, "SUMMARY: one\nSUMMARY: two\n").unwrap();
        server.crash_files.push(moved);
        assert_eq!(reader.read_new(&server).as_deref(), Some("SUMMARY: two\n"));
        assert_eq!(reader.pid, Some(7));
    }

    #[test]
    fn ubsan_is_found_in_the_log() {
        let report = "a.c:3:9: runtime error: signed integer overflow\n    #0 0x55 in add a.c:3";
        assert_eq!(
            ubsan_lines(&format!("INFO ready\n{report}\n\nINFO bye\n    #0 other")),
            report
        );
    }
}
