//! The report of `port`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use agencysh_model::words::count;
use agencysh_port::Finding;
use serde::Serialize;
use serde_json::{Value, json};

use super::{PortedFile, ScriptStatus};
use crate::console::{OutputFormat, output};

/// The text report lists all findings if there are at most this many.
const MAX_LISTED_FINDINGS: usize = 200;

/// Number of different findings in a shortened text.
const MAX_GROUPS: usize = 40;

/// Number of locations shown for each finding in a shortened report.
const MAX_PLACES: usize = 3;

/// Number of failed files, and of edited scripts, in the text.
const MAX_FILES: usize = 20;

/// Prints the report. It goes to stderr if the scripts are printed to stdout.
pub(super) fn print(format: OutputFormat, has_scripts_on_stdout: bool, files: &[PortedFile]) {
    let summary = PortSummary::of(files);

    if matches!(format, OutputFormat::Json | OutputFormat::Yaml) {
        let files: Vec<Value> = files.iter().map(file_json).collect();
        let report = agencysh_natives::from_json(json!({ "summary": summary, "files": files }));
        // Both formats can represent any value that came from JSON.
        let text = output::format_value(&report, format).ok().flatten().unwrap_or_default();
        if has_scripts_on_stdout {
            output::eprintln(&text);
        } else {
            output::write(&format!("{text}\n"));
        }
        return;
    }

    // Never shorten with --stdout, because `run` tells users to use that option for the full list.
    let is_shortened = summary.findings > MAX_LISTED_FINDINGS && !has_scripts_on_stdout;
    let lines = [
        finding_lines(files, is_shortened),
        file_lines(files),
        vec![summary.line()],
    ]
    .concat();
    for line in &lines {
        if has_scripts_on_stdout {
            output::note(line);
        } else {
            output::write_line(line);
        }
    }
}

#[derive(Serialize)]
struct PortSummary {
    files: usize,
    lines: usize,
    complete: usize,
    failed: usize,
    /// Scripts that were up to date.
    unchanged: usize,
    /// Scripts that were left as they are, because they have been edited.
    kept: usize,
    findings: usize,
}

impl PortSummary {
    fn of(files: &[PortedFile]) -> Self {
        let scripts: Vec<_> = files.iter().filter_map(|file| file.script.as_ref().ok()).collect();
        Self {
            files: files.len(),
            lines: files.iter().map(|file| file.lines).sum(),
            complete: files
                .iter()
                .filter(|file| file.script.is_ok() && file.findings.is_empty())
                .count(),
            failed: files.len() - scripts.len(),
            unchanged: scripts
                .iter()
                .filter(|script| script.status == ScriptStatus::Unchanged)
                .count(),
            kept: scripts
                .iter()
                .filter(|script| script.status == ScriptStatus::Kept)
                .count(),
            findings: files.iter().map(|file| file.findings.len()).sum(),
        }
    }

    fn line(&self) -> String {
        let Self {
            files,
            lines,
            complete,
            failed,
            unchanged,
            kept,
            findings,
        } = *self;
        let mut line = format!(
            "{} with {}: {complete} translated completely, {} to complete by hand ({}), {failed} failed",
            count(files, "file"),
            count(lines, "line"),
            files - complete - failed,
            count(findings, "place"),
        );
        if unchanged > 0 {
            line += &format!("; {unchanged} up to date");
        }
        if kept > 0 {
            line += &format!("; {} kept", count(kept, "edited script"));
        }
        line
    }
}

fn finding_json(finding: &Finding) -> Value {
    json!({ "line": finding.line, "construct": finding.construct, "advice": finding.advice })
}

fn file_json(file: &PortedFile) -> Value {
    let script = file.script.as_ref().ok();
    json!({
        "source": file.source.to_string_lossy(),
        "target": script.and_then(|script| script.path.as_deref()).map(Path::to_string_lossy),
        "status": match script.map(|script| script.status) {
            Some(ScriptStatus::Translated) => "translated",
            Some(ScriptStatus::Kept) => "kept",
            Some(ScriptStatus::Unchanged) => "unchanged",
            Some(ScriptStatus::Overwritten) => "overwritten",
            None => "failed",
        },
        "lines": file.lines,
        "findings": file.findings.iter().map(finding_json).collect::<Vec<_>>(),
        "error": file.script.as_ref().err().map(ToString::to_string),
    })
}

/// A line of a JavaScript source.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place<'a> {
    file: &'a Path,
    line: usize,
}

/// All places that have the same finding.
struct FindingGroup<'a> {
    construct: &'a str,
    advice: &'a str,
    places: Vec<Place<'a>>,
}

/// Groups the locations by construct and advice, most frequent first. One fix often applies to a whole group.
fn grouped_findings(files: &[PortedFile]) -> Vec<FindingGroup<'_>> {
    let mut by_text = BTreeMap::new();
    for file in files {
        for Finding {
            line,
            construct,
            advice,
        } in &file.findings
        {
            let group = by_text.entry((construct, advice)).or_insert_with(|| FindingGroup {
                construct,
                advice,
                places: Vec::new(),
            });
            group.places.push(Place {
                file: &file.source,
                line: *line,
            });
        }
    }

    let mut groups: Vec<FindingGroup<'_>> = by_text.into_values().collect();
    for group in &mut groups {
        group.places.sort_unstable();
    }
    groups.sort_by_key(|group| (Reverse(group.places.len()), group.places.first().copied()));
    groups
}

/// Each finding once, with its places.
fn finding_lines(files: &[PortedFile], is_shortened: bool) -> Vec<String> {
    let groups = grouped_findings(files);
    let max_groups = if is_shortened { MAX_GROUPS } else { usize::MAX };
    let max_places = if is_shortened { MAX_PLACES } else { usize::MAX };
    let (listed, omitted) = groups.split_at(max_groups.min(groups.len()));

    let mut lines = Vec::new();
    for FindingGroup {
        construct,
        advice,
        places,
    } in listed
    {
        let (shown, others) = places.split_at(max_places.min(places.len()));
        let mut shown = shown
            .iter()
            .map(|Place { file, line }| format!("{}:{line}", file.display()));

        if let Some(first) = shown.next() {
            lines.push(format!("{first}: {construct} has no translation: {advice}"));
        }
        lines.extend(shown.map(|place| format!("  also at {place}")));
        if !others.is_empty() {
            lines.push(format!("  and {}", count_of(others)));
        }
    }

    if !omitted.is_empty() {
        let places: Vec<Place<'_>> = omitted.iter().flat_map(|group| &group.places).copied().collect();
        lines.push(format!(
            "{}: {}",
            count(omitted.len(), "rarer finding"),
            count_of(&places)
        ));
    }
    if is_shortened {
        lines.push("--format json lists all places".to_owned());
    }
    lines
}

fn count_of(places: &[Place<'_>]) -> String {
    let files: BTreeSet<&Path> = places.iter().map(|place| place.file).collect();
    format!(
        "{} in {}",
        count(places.len(), "more place"),
        count(files.len(), "file")
    )
}

/// The files that have no script, or one that had been edited. The list of discarded edits is never shortened.
fn file_lines(files: &[PortedFile]) -> Vec<String> {
    let mut kept = Vec::new();
    let mut overwritten = Vec::new();
    let mut failed = Vec::new();
    for file in files {
        match &file.script {
            Ok(script) => {
                let path = script.path.as_ref().unwrap_or(&file.source).display();
                match script.status {
                    ScriptStatus::Kept => kept.push(format!("{path}: kept, because it has been edited")),
                    ScriptStatus::Overwritten => {
                        overwritten.push(format!("{path}: overwritten; its edits are discarded"))
                    }
                    ScriptStatus::Translated | ScriptStatus::Unchanged => {}
                }
            }
            Err(problem) => failed.push(format!("{}: not translated: {problem}", file.source.display())),
        }
    }

    [
        shortened(kept, "edited script"),
        overwritten,
        shortened(failed, "failed file"),
    ]
    .concat()
}

fn shortened(mut lines: Vec<String>, noun: &str) -> Vec<String> {
    if lines.len() > MAX_FILES {
        let others = lines.split_off(MAX_FILES).len();
        lines.push(format!(
            "and {}; --format json lists all",
            count(others, &format!("more {noun}"))
        ));
    }
    lines
}
