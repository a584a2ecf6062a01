//! Searches the logs of all servers of a cluster.

use std::fs::OpenOptions;
use std::io::{BufRead, BufReader, Read};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use agencysh_model::timestamp::parse_timestamp;
use agencysh_runtime::check_room;
use agencysh_runtime::log::{LogLevel, log};
use agencysh_runtime::prelude::*;
use regex::Regex;
use serde::Deserialize;

use super::{Cluster, Server};
use crate::cluster_error;
use crate::data::regex::cached_regex;
use crate::kinds;

/// The time that a server gets for its latest messages.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// A longer line is searched in pieces.
const MAX_LINE_BYTES: u64 = 16 << 20;

/// The part at the start of a line that has its time.
const TIME_BYTES: usize = 64;

const BYTES_BETWEEN_CHECKS: usize = 1 << 20;

/// How a line begins in arangod's format for JSON.
const JSON_START: &str = "{\"time\":\"";

struct LogLine {
    time: Option<SystemTime>,
    text: String,
}

/// The matches in the log of one server.
struct SearchedLog {
    lines: Vec<LogLine>,
    /// True if the server may have logged more than was searched.
    is_partial: bool,
}

/// The response of `/_admin/log/entries`.
#[derive(Deserialize)]
struct Entries {
    messages: Vec<Entry>,
}

#[derive(Deserialize)]
struct Entry {
    id: Option<u64>,
    date: String,
    level: String,
    topic: String,
    message: String,
}

fn no_log(problem: impl ToString) -> NativeError {
    NativeError::arango(kinds::CLUSTER_NO_LOG, ErrorCode::SysError, problem.to_string())
}

/// The word with which a message begins, if that may be its time.
fn time_in(line: &str) -> Option<&str> {
    let line = line.strip_prefix(JSON_START).unwrap_or(line);
    let word = line[..line.floor_char_boundary(TIME_BYTES)].split([' ', '"']).next()?;
    let may_be_time = word.starts_with(|first: char| first.is_ascii_digit()) && word.contains(':');
    if may_be_time { Some(word) } else { None }
}

/// Returns the matching lines. Those that continue a message have its time.
fn search_lines(run: &Run, mut file: impl BufRead, pattern: &Regex) -> Result<Vec<LogLine>> {
    let mut found = Vec::new();
    let mut bytes = Vec::new();
    let mut time = String::new();
    let mut unchecked = 0;
    loop {
        bytes.clear();
        let mut limited = (&mut file).take(MAX_LINE_BYTES);
        if limited.read_until(b'\n', &mut bytes).map_err(no_log)? == 0 {
            return Ok(found);
        }
        unchecked += bytes.len();
        if unchecked >= BYTES_BETWEEN_CHECKS {
            run.control.check()?;
            check_room(run, std::mem::take(&mut unchecked))?;
        }

        let line = String::from_utf8_lossy(&bytes);
        let line = line.trim_end_matches(['\n', '\r']);
        if let Some(word) = time_in(line) {
            word.clone_into(&mut time);
        }
        if pattern.is_match(line) {
            found.push(LogLine {
                time: parse_timestamp(&time),
                text: line.to_owned(),
            });
        }
    }
}

/// Opens the log of a server; `None` unless it is known, on this machine, permitted, and in use.
fn log_file(run: &Run, server: &Server) -> Option<impl BufRead> {
    let path = run.permitted_host_path(server.log_file.as_ref()?).ok()?;
    let mut file = BufReader::new(path.open(OpenOptions::new().read(true)).ok()?);
    let is_empty = file.fill_buf().ok()?.is_empty();
    if is_empty { None } else { Some(file) }
}

/// Searches the latest messages, which a server keeps in memory.
fn search_entries(cluster: &Cluster, server: &Server, pattern: &Regex) -> Result<SearchedLog> {
    if server.state.is_down() {
        return Err(no_log(format!("it is {}", server.state)));
    }
    let path = "/_admin/log/entries?upto=debug";
    let response = cluster.read(&server.name, path, REQUEST_TIMEOUT);
    let response = response.map_err(cluster_error)?;
    if response.status != 200 {
        return Err(no_log(format!("status {}", response.status)));
    }

    let Entries { messages } = serde_json::from_slice(&response.body).map_err(no_log)?;
    // A server that keeps its messages has logged at least its start.
    let first = messages
        .first()
        .ok_or_else(|| no_log("it keeps no messages in memory"))?;
    // The memory of a process is lost in a restart, and arangod also shortens long messages.
    let is_whole = cluster.backend().kind().is_in_process() && first.id == Some(0);

    let lines = messages.into_iter().map(|entry| LogLine {
        time: parse_timestamp(&entry.date),
        text: format!("{} {} {{{}}} {}", entry.date, entry.level, entry.topic, entry.message),
    });
    Ok(SearchedLog {
        lines: lines.filter(|line| pattern.is_match(&line.text)).collect(),
        is_partial: !is_whole,
    })
}

/// Searches the log of each server, or says why it cannot.
fn search_all(run: &Run, cluster: &Cluster, pattern: &Regex) -> Result<Vec<(String, Result<SearchedLog>)>> {
    // A log matters most when the agency is down.
    let servers = cluster.without_removed(cluster.servers_for_diagnosis().map_err(cluster_error)?);
    let results = run.control.environment().map_concurrently(servers, |server| {
        let searched = match log_file(run, &server) {
            Some(file) => search_lines(run, file, pattern).map(|lines| SearchedLog {
                lines,
                is_partial: false,
            }),
            None => search_entries(cluster, &server, pattern),
        };
        (server.name, searched)
    });
    run.control.check_run()?;
    Ok(results)
}

#[natives("cluster")]
pub mod natives {
    /// Searches the logs of all servers for a regular expression.
    ///
    /// `cluster.search_logs(pattern: string, options?: map) -> map`
    ///
    /// Returns `lines`, `unasked` and `partial`. Each of the `lines` is a map with the name of its `server`, its `time`
    /// in Unix seconds or `()`, and its `text`; the earliest comes first. `unasked` has the names of the servers whose
    /// log could not be searched, or that keep none, and a warning says why. `partial` has the names of those of which
    /// only the latest lines were searched. So no match proves something only if both are empty.
    /// A log file is searched whole if it is known and can be read, without the files of earlier rotations. Any other
    /// server is asked, for up to 5 s, and has its latest 2,048 messages. For a server inside this process, that is its
    /// whole log until it has written more.
    /// Option `timeout: seconds`: limits the whole call.
    /// Errors: `regex.syntax`; those of `cluster::servers`.
    ///
    /// ```rhai
    /// cluster::find("dbserver1").kill();
    /// let found = cluster::search_logs("(?i)fatal");
    /// assert::equal(found, #{ lines: [], unasked: ["dbserver1"], partial: [] });
    /// ```
    fn search_logs(run: &Run, cluster: &mut Cluster, pattern: &str, options: CallOptions) -> Result<Map> {
        let pattern = cached_regex(run, pattern)?;
        let results = options.within_timeout(&run.control, || search_all(run, cluster, &pattern))?;

        let mut found = Vec::new();
        let mut unasked = Array::new();
        let mut partial = Array::new();
        for (server, result) in results {
            let server = ImmutableString::from(server);
            match result {
                Ok(SearchedLog { lines, is_partial }) => {
                    found.extend(lines.into_iter().map(|line| (server.clone(), line)));
                    if is_partial {
                        partial.push(server.into());
                    }
                }
                Err(error) if error.kind().starts_with("limit.") => return Err(error),
                Err(error) => {
                    let warning = format!("cannot search the log of {server}: {}", error.message());
                    log(run, LogLevel::Warning, "cluster", &warning.into())?;
                    unasked.push(server.into());
                }
            }
        }

        found.sort_by_key(|(_, line)| line.time);
        let lines = found.into_iter().map(|(server, LogLine { time, text })| {
            let seconds = time.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
            let time = seconds.map_or(Dynamic::UNIT, |seconds| seconds.as_secs_f64().into());
            Dynamic::from(map_of([
                ("server", server.into()),
                ("time", time),
                ("text", text.into()),
            ]))
        });
        Ok(map_of([
            ("lines", lines.collect::<Array>().into()),
            ("unasked", unasked.into()),
            ("partial", partial.into()),
        ]))
    }
}
