//! Finds the core file of a process by the system's core pattern; see core(5). No setting of the system is changed.
//!
//! The pattern either hands the core to a program, or is a path with fields such as `/cores/core.%e.%p`. Of the
//! programs, only systemd-coredump is supported. A path cannot simply be expanded, because we do not know all values
//! that the kernel has filled in. So it is matched like a glob, and the newest file wins.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use nix::sys::resource::{Resource, getrlimit};
use nix::sys::signal::Signal;

use super::error::AnalysisError;
use super::tool::{self, AnalysisDeadline};
use crate::Crash;

/// systemd-coredump compresses and stores a core after the process has gone.
const SYSTEMD_TIMEOUT: Duration = Duration::from_secs(30);
const SYSTEMD_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Calls `spawn` while the soft limit for core files is raised to the hard one, so that the child inherits it.
pub(crate) fn with_core_files<T>(spawn: impl FnOnce() -> T) -> T {
    use nix::sys::resource::setrlimit;

    // The limit belongs to the whole process; setting it only in the child would need unsafe code.
    static LIMIT: std::sync::Mutex<()> = std::sync::Mutex::new(());
    let _guard = agencysh_os::lock(&LIMIT);
    let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_CORE) else {
        return spawn();
    };

    // If this fails, the report of a crash says that there is no core file.
    let _ = setrlimit(Resource::RLIMIT_CORE, hard, hard);
    let child = spawn();
    let _ = setrlimit(Resource::RLIMIT_CORE, soft, hard);
    child
}

/// Returns whether the default action of a signal writes a core file; see signal(7).
pub(crate) fn dumps_core(signal: i32) -> bool {
    use Signal::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGQUIT, SIGSEGV, SIGSYS, SIGTRAP, SIGXCPU, SIGXFSZ};
    [
        SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGQUIT, SIGSEGV, SIGSYS, SIGTRAP, SIGXCPU, SIGXFSZ,
    ]
    .iter()
    .any(|known| *known as i32 == signal)
}

/// Finds the core file of a crashed server that ran in `home`. A core held by systemd is copied to `output`.
pub(super) fn find(
    crash: &Crash,
    home: &Path,
    output: &Path,
    limit: AnalysisDeadline<'_>,
) -> Result<PathBuf, AnalysisError> {
    // A core in the server's directory was moved when the server ended.
    let prefix = format!("{}_{}_core", crash.server, crash.pid);
    if let Some(moved) = crash.files.iter().find(|file| file_name(file).starts_with(&prefix)) {
        return Ok(moved.clone());
    }

    let pattern = system_pattern()?;
    if pattern.contains("systemd-coredump") {
        let core = output.join(prefix);
        from_systemd(Path::new("coredumpctl"), crash.pid, &core, limit)?;
        return Ok(core);
    }
    // The kernel passes the core to a program, or to a socket.
    if pattern.starts_with(['|', '@']) {
        let handler = pattern[1..].split_whitespace().next().unwrap_or_default().to_owned();
        return Err(AnalysisError::UnknownCoreHandler { handler });
    }

    let is_in_container = Path::new("/.dockerenv").exists();
    let pids = Pids {
        local: crash.pid,
        global: if is_in_container { None } else { Some(crash.pid) },
    };
    if let Some(core) = find_by_pattern(&pattern, home, pids) {
        return Ok(core);
    }

    if getrlimit(Resource::RLIMIT_CORE).is_ok_and(|(_, hard)| hard == 0) {
        return Err(AnalysisError::CoreFilesDisabled);
    }
    Err(AnalysisError::NoCoreFile { pattern })
}

/// The system's core pattern. On macOS, the default pattern is assumed.
fn system_pattern() -> Result<String, AnalysisError> {
    if cfg!(target_os = "macos") {
        return Ok("/cores/core.%P".to_owned());
    }
    read_pattern(Path::new("/proc/sys/kernel/core_pattern"))
}

fn read_pattern(path: &Path) -> Result<String, AnalysisError> {
    let pattern = std::fs::read_to_string(path).map_err(|error| AnalysisError::UnreadablePattern {
        path: path.to_owned(),
        error,
    })?;
    Ok(pattern.trim().to_owned())
}

/// The ids of a process, as they appear in the names of core files.
#[derive(Clone, Copy)]
struct Pids {
    /// `%p`: the id in its own pid namespace.
    local: i64,
    /// `%P`: the id on the host, which is unknown in a container.
    global: Option<i64>,
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// The newest file that matches a pattern, which may be relative to `home`.
fn find_by_pattern(pattern: &str, home: &Path, pids: Pids) -> Option<PathBuf> {
    let root = if pattern.starts_with('/') { Path::new("/") } else { home };

    // `kernel.core_uses_pid` appends the pid
    newest_match(&format!("{pattern}.%p"), root, pids).or_else(|| newest_match(pattern, root, pids))
}

/// The newest file below `root` that matches a pattern and is not empty.
fn newest_match(pattern: &str, root: &Path, pids: Pids) -> Option<PathBuf> {
    let mut paths = vec![root.to_owned()];
    for part in pattern.split('/').filter(|part| !part.is_empty()) {
        paths = paths.iter().flat_map(|folder| entries(folder, part, pids)).collect();
    }

    let files = paths.into_iter().filter_map(|path| {
        let file = path.metadata().ok()?;
        let has_content = file.is_file() && file.len() > 0;
        if !has_content {
            return None;
        }
        Some((file.modified().ok()?, path))
    });
    files.max().map(|(_, path)| path)
}

/// The entries of a directory that match one part of a pattern.
fn entries(folder: &Path, pattern: &str, pids: Pids) -> Vec<PathBuf> {
    if !pattern.contains('%') {
        return vec![folder.join(pattern)];
    }
    let Ok(entries) = std::fs::read_dir(folder) else {
        return Vec::new();
    };
    entries
        .flatten()
        .map(|entry| entry.path())
        .filter(|path| matches(pattern, &file_name(path), pids))
        .collect()
}

/// Returns whether the kernel could have expanded `pattern` to `name` for this process.
///
/// Each call consumes the text up to the first field and that field, and recurses for the rest. For example,
/// `core.%e.%p` matches `core.arangod.17` if the pid is 17.
fn matches(pattern: &str, name: &str, pids: Pids) -> bool {
    let Some((literal, after_percent)) = pattern.split_once('%') else {
        return pattern == name;
    };
    let Some(name) = name.strip_prefix(literal) else {
        return false;
    };

    let mut characters = after_percent.chars();
    let field = characters.next();
    let rest = characters.as_str();
    let after = |text: &str| name.strip_prefix(text).is_some_and(|name| matches(rest, name, pids));

    match field {
        Some('%') => after("%"),
        Some('p') => after(&pids.local.to_string()),
        Some('P') if let Some(pid) = pids.global => after(&pid.to_string()),
        // Numbers that we do not know, such as the user id or the time.
        Some('P' | 'c' | 'C' | 'd' | 'g' | 'i' | 'I' | 's' | 't' | 'u') => {
            matches_after(char::is_ascii_digit, rest, name, pids)
        }
        // The names of the executable and the host.
        Some('e' | 'E' | 'f' | 'h') => matches_after(|_any_character| true, rest, name, pids),
        // The kernel drops unknown fields.
        _ => matches(rest, name, pids),
    }
}

/// Returns whether `name` consists of one or more allowed characters, and a rest that matches `pattern`.
fn matches_after(is_allowed: fn(&char) -> bool, pattern: &str, name: &str, pids: Pids) -> bool {
    name.char_indices()
        .take_while(|(_, character)| is_allowed(character))
        .any(|(index, character)| matches(pattern, &name[index + character.len_utf8()..], pids))
}

/// Lets `coredumpctl` write the newest core of a process to `core`.
///
/// A failure may only mean that systemd has not stored the core yet, so the command is retried for a while.
fn from_systemd(program: &Path, pid: i64, core: &Path, limit: AnalysisDeadline<'_>) -> Result<(), AnalysisError> {
    let messages = core.with_extension("log");
    let waiting = limit.at_most(SYSTEMD_TIMEOUT);
    loop {
        let mut command = Command::new(program);
        // An older process may have had the same pid.
        command.args(["--no-pager", "--since=-1h", "--output"]).arg(core);
        command.args(["dump", &pid.to_string()]);

        let status = tool::run(&mut command, &tool::create_output(&messages)?, limit);
        let text = tool::read_output(&messages);
        // A leftover file does no harm to the analysis.
        let _ = std::fs::remove_file(&messages);

        match status {
            Ok(Some(status)) if status.success() => return Ok(()),
            Err(error) if error.kind() == ErrorKind::NotFound => return Err(AnalysisError::NoCoredumpctl),
            Err(error) => {
                let program = "coredumpctl";
                return Err(AnalysisError::Start { program, error });
            }
            Ok(_) if waiting.has_ended() => {
                let last_line = text.lines().next_back().unwrap_or("no response in time").to_owned();
                return Err(AnalysisError::NoCoreFileInSystemd { pid, last_line });
            }
            Ok(_) => std::thread::sleep(SYSTEMD_POLL_INTERVAL),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    fn on_host(pid: i64) -> Pids {
        Pids {
            local: pid,
            global: Some(pid),
        }
    }

    #[test]
    fn any_global_pid_matches_only_in_a_container() {
        let in_container = Pids {
            local: 17,
            global: None,
        };
        assert!(matches("core.%P", "core.4711", in_container));
        assert!(matches("core.%P", "core.17", on_host(17)));
        assert!(!matches("core.%P", "core.4711", on_host(17)));
    }

    #[test]
    fn an_unreadable_pattern_is_reported() {
        let message = read_pattern(Path::new("/nowhere/pattern")).unwrap_err().to_string();
        assert!(message.starts_with("cannot read /nowhere/pattern"), "{message}");
    }

    #[test]
    fn fields_of_patterns_match_what_the_kernel_writes() {
        for (pattern, name, expected) in [
            ("core-%e-%p-%t", "core-Sched-Worker-17-1700000000", true),
            ("core-%e-%p-%t", "core-arangod-171-1700000000", false),
            ("core.%p", "core.17", true),
            ("core.%p", "core.170", false),
            ("%E.%s.%h.core", "!usr!sbin!arangod.11.büro.core", true),
            ("core.%t", "core.txt", false),
            ("100%%.%z%p%", "100%.17", true),
        ] {
            assert_eq!(matches(pattern, name, on_host(17)), expected, "{pattern} {name}");
        }
    }

    #[test]
    fn patterns_are_absolute_or_relative_to_the_server() {
        let folder = tempfile::tempdir().unwrap();
        let home = folder.path();
        std::fs::create_dir(home.join("1000")).unwrap();
        for name in ["1000/arangod.17", "1000/arangod.18", "dump.17", "dump"] {
            std::fs::write(home.join(name), "x").unwrap();
        }

        let absolute = format!("{}/%u/%e.%p", home.display());
        let found = find_by_pattern(&absolute, Path::new("/nowhere"), on_host(17));
        assert_eq!(found, Some(home.join("1000/arangod.17")));
        assert_eq!(find_by_pattern(&absolute, home, on_host(19)), None);
        assert_eq!(find_by_pattern("dump", home, on_host(17)), Some(home.join("dump.17")));
        assert_eq!(find_by_pattern("dump", home, on_host(19)), Some(home.join("dump")));
    }

    #[test]
    fn coredumpctl_is_asked_until_it_has_the_core() {
        let folder = tempfile::tempdir().unwrap();
        let program = folder.path().join("ctl");
        let core = folder.path().join("out/core");
        let limit = AnalysisDeadline::new(Duration::from_secs(60), &|| false);
        let missing = from_systemd(&program, 17, &core, limit).unwrap_err().to_string();
        assert!(missing.contains("coredumpctl is not installed"), "{missing}");

        // Another process writes the script, because a concurrent fork could keep a file that we opened busy.
        let script = "#!/bin/sh\n[ -e $0.asked ] || { : >$0.asked; exit 1; }\necho $5 $6 >$4";
        let mut write = Command::new("sh");
        write
            .args(["-c", r#"printf %s "$1" >"$0""#])
            .arg(&program)
            .arg(script)
            .status()
            .unwrap();
        std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).unwrap();

        from_systemd(&program, 17, &core, limit).unwrap();
        assert_eq!(std::fs::read_to_string(core).unwrap(), "dump 17\n");
    }
}
