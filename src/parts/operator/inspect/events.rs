//! `events`: what has happened, according to the agency's log.
//!
//! Each revision of the tree is shown to an `EventRecorder`, which derives the events. The whole log is read before
//! the options become a filter, because they may name servers and collections that no longer exist. Without a log,
//! the timestamps in the tree give a rough substitute.

use std::ops::{Bound, ControlFlow};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use agencysh_doctor::{Event, EventFilter, EventRecorder, Severity};
use agencysh_dump::source::{LogPosition, Moment, Source};
use agencysh_model::{Advice, Gap, Revision, advice};
use agencysh_natives::{self as natives, NativeResult, source_error};
use agencysh_os::detached::spawn_detached;
use clap::Args;
use serde_json::json;

use super::layout::{date_and_clock, date_and_time};
use crate::console::{ExitCode, OutputFormat};
use crate::host::kinds;
use crate::parts::operator::command_context::{CommandContext, usage_error};

const AFTER_HELP: &str = "Examples:
  agencysh events dump.zip
  agencysh events dump.zip --since 15:09 --until 15:12 --server DBServer0003
  agencysh events --collection shop/orders --format json
  agencysh events --since 10m --follow

Exit codes:
    0  the whole log was read
    2  the dump cannot be read, or a server or collection is unknown
    3  no server can be reached, or there is no log";

#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct EventsArgs {
    /// Read this dump instead of a running cluster; `-` is stdin
    #[arg(value_name = "DUMP", conflicts_with_all = ["dump", "follow"])]
    file: Option<PathBuf>,
    /// The same as DUMP
    #[arg(short, long, value_name = "FILE", conflicts_with = "follow")]
    dump: Option<PathBuf>,
    /// Start at this log index or time in UTC: 15:09:23, 2026-11-28T15:09:23Z, or 10m ago
    #[arg(long, value_name = "TIME|INDEX")]
    since: Option<Moment>,
    /// End at this log index or time
    #[arg(long, value_name = "TIME|INDEX", conflicts_with = "follow")]
    until: Option<Moment>,
    /// Only events of this server, given by its short name, id or endpoint; repeatable
    #[arg(long, value_name = "NAME")]
    server: Vec<String>,
    /// Only events of this collection, as NAME or DATABASE/NAME; repeatable
    #[arg(long, value_name = "NAME")]
    collection: Vec<String>,
    /// Keep printing events as they happen; JSON output has one event per line
    #[arg(short, long)]
    follow: bool,
}

/// The part of the log that was read.
#[derive(Default)]
struct LogHistory {
    recorder: EventRecorder,
    first_index: u64,
    first_time: Option<SystemTime>,
    /// `None` if there is no log.
    last: Option<Revision>,
}

impl LogHistory {
    fn read(source: &Source) -> NativeResult<(Self, Option<Gap>)> {
        let mut history = Self::default();
        let gap = source
            .history(&mut |revision| history.add(revision.clone()))
            .map_err(source_error)?;

        // The log of a follower may lack the latest events.
        match source {
            Source::Dump(dump) if gap.is_none() => Ok((history, dump.leader_gap().map_err(source_error)?)),
            _ => Ok((history, gap)),
        }
    }

    fn add(&mut self, revision: Revision) {
        if self.last.is_none() {
            self.first_index = revision.index;
        }
        // The very first entry of an agency is empty, and may have the time 0.
        let time = revision.time.filter(|time| *time > SystemTime::UNIX_EPOCH);
        self.first_time = self.first_time.or(time);
        self.recorder.observe(&revision);
        self.last = Some(revision);
    }

    /// Says how far back the log reaches. The events alone do not show whether anything happened before them.
    fn extent(&self) -> String {
        let Some(last) = &self.last else {
            return "there is no log; these are the timestamps of jobs and of servers that are not GOOD, in UTC"
                .to_owned();
        };

        let entries = format!("entries {} to {}", self.first_index, last.index);
        match self.first_time.zip(last.time) {
            Some((first, last)) => {
                let [first, last] = [first, last].map(date_and_time);
                format!("the log covers {first} to {last} UTC ({entries})")
            }
            None => format!("the log has the {entries}"),
        }
    }
}

pub(super) fn run(context: &CommandContext<'_>, args: &EventsArgs) -> NativeResult<ExitCode> {
    let source = context.open(args.dump.as_deref().or(args.file.as_deref()), None)?;
    let (mut history, gap) = LogHistory::read(&source)?;
    if history.last.is_none() && !args.follow {
        history.recorder = EventRecorder::from_timestamps(&source.snapshot().map_err(source_error)?.tree);
    }
    let filter = build_filter(context, args, &source, &history)?;

    let mut printer = EventPrinter { context, date: None };
    if context.is_text() {
        context.say(history.extent());
        printer.date = history.first_time.map(date_and_clock).map(|(date, _)| date);
    } else {
        context.note(history.extent());
    }

    if args.follow {
        context.report_gaps(&gap, ExitCode::OK);
        return follow(&source, history, &filter, printer);
    }

    let events = history.recorder.selected_events(&filter);
    context.keep_result(|context| context.emit(json!(events)))?;
    if !context.is_text() {
        context.emit(json!(events))?;
    } else if events.is_empty() {
        context.say("no events");
    } else {
        for event in &events {
            printer.print_line(event);
        }
    }

    // Free the log in the background, as freeing takes a fifth of the reading time. If no thread starts, free it here.
    let _ = spawn_detached("agencysh-free", move || drop((source, history)));
    Ok(context.report_gaps(&gap, ExitCode::OK))
}

/// Prints the events so far, then new ones as they become final, until the run is stopped.
fn follow(
    source: &Source,
    history: LogHistory,
    filter: &EventFilter,
    mut printer: EventPrinter<'_>,
) -> NativeResult<ExitCode> {
    let LogHistory { mut recorder, last, .. } = history;
    let environment = printer.context.run.control.environment();
    let mut last_index = last.as_ref().map(|last| last.index);
    let mut changed_at = environment.system_now();
    // If the age of the last entry is unknown, it counts as new.
    let age = age_of_revision(source, last.as_ref())?;
    printer.stream(&recorder.take_settled(filter, age.unwrap_or_default()))?;

    // An event is final after a period without changes. Repeated revisions let us notice that time has passed.
    let mut printed = Ok(());
    let followed = source.follow_with_repeats(last.unwrap_or_default(), &mut |change| {
        let now = environment.system_now();
        match change {
            Err(gap) => printer.context.note(gap.to_string()),
            Ok(revision) if last_index == Some(revision.index) || revision.index == 0 => {}
            Ok(revision) => {
                last_index = Some(revision.index);
                changed_at = now;
                recorder.observe(revision);
            }
        }

        let idle = now.duration_since(changed_at).unwrap_or_default();
        printed = printer.stream(&recorder.take_settled(filter, idle));
        if printed.is_ok() {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    });

    // Print the pending events too, or a deadline or an interrupt would lose the last few seconds.
    printer.stream(&recorder.take_settled(filter, Duration::MAX))?;
    followed.map_err(source_error)?;
    printed.map(|()| ExitCode::OK)
}

/// Returns how long ago a revision was written, by the cluster's clock, which may differ from the local one.
fn age_of_revision(source: &Source, revision: Option<&Revision>) -> NativeResult<Option<Duration>> {
    let Source::Live(client) = source else {
        return Ok(None);
    };
    let Some(now) = client.cluster_time()? else {
        return Ok(None);
    };
    let written = revision.and_then(|revision| revision.time);
    Ok(written.and_then(|time| now.duration_since(time).ok()))
}

/// Turns the options into a filter. A server or collection that the log never mentions is an error.
fn build_filter(
    context: &CommandContext<'_>,
    args: &EventsArgs,
    source: &Source,
    history: &LogHistory,
) -> NativeResult<EventFilter> {
    let mut filter = EventFilter::default();
    for name in &args.server {
        let name = if source.is_live() {
            context.agency_name(name)
        } else {
            name.clone()
        };
        filter.servers.extend(find_servers(context, &history.recorder, &name)?);
    }
    for name in &args.collection {
        filter
            .collections
            .extend(find_collections(context, &history.recorder, name)?);
    }

    limit_range(&mut filter, args, source, history)?;
    Ok(filter)
}

/// Applies `--since` and `--until`. Both are inclusive, and each is either an index or a time.
fn limit_range(filter: &mut EventFilter, args: &EventsArgs, source: &Source, history: &LogHistory) -> NativeResult<()> {
    let since = args.since.map(|moment| position(moment, source, history)).transpose()?;
    let until = args.until.map(|moment| position(moment, source, history)).transpose()?;
    let has_time_limit = [since, until]
        .iter()
        .any(|limit| matches!(limit, Some(LogPosition::Time(_))));
    if has_time_limit && history.last.is_some() && history.first_time.is_none() {
        return Err(usage_error(
            kinds::USAGE_MOMENT,
            "the entries of this log have no times; give an index",
        ));
    }

    let (first_index, last_index) = &mut filter.indexes;
    let (first_time, last_time) = &mut filter.times;
    match since {
        Some(LogPosition::Index(index)) => *first_index = Bound::Included(index),
        Some(LogPosition::Time(time)) => *first_time = Bound::Included(time),
        None => {}
    }
    match until {
        Some(LogPosition::Index(index)) => *last_index = Bound::Included(index),
        Some(LogPosition::Time(time)) => *last_time = Bound::Included(last_covered_time(time)),
        None => {}
    }
    Ok(())
}

/// A time without a fraction covers its whole second: `--until 15:09:23` includes an event at 15:09:23.999.
fn last_covered_time(time: SystemTime) -> SystemTime {
    let end = time + Duration::from_millis(999);
    let any_index = 0;
    let is_whole_second = LogPosition::Time(time)
        .compare_entry(any_index, Some(end))
        .is_some_and(|order| order.is_eq());
    if is_whole_second { end } else { time }
}

/// Resolves a moment such as `10m`, which counts back from the present or from the end of a dump.
fn position(moment: Moment, source: &Source, history: &LogHistory) -> NativeResult<LogPosition> {
    let now = match (moment, source) {
        (Moment::Index(_), _) if history.last.is_none() => {
            return Err(usage_error(
                kinds::USAGE_MOMENT,
                "without a log there are no indexes; give a time",
            ));
        }
        (Moment::Index(_) | Moment::Time(_), _) => None,
        (_, Source::Live(client)) => client.cluster_time()?,
        (_, Source::Dump(_)) => source.snapshot().map_err(source_error)?.now,
    };

    // The present cannot be earlier than the last entry. An absolute moment does not depend on it.
    let last_time = history.last.as_ref().and_then(|last| last.time);
    let now = [now, last_time].into_iter().flatten().max();
    Ok(moment.position(history.first_time, now.unwrap_or(SystemTime::UNIX_EPOCH)))
}

/// The ids of all servers that had this name at any time in the log. After a replacement there are several.
fn find_servers(context: &CommandContext<'_>, recorder: &EventRecorder, name: &str) -> NativeResult<Vec<String>> {
    // Commands print the same endpoint with `tcp://` and with `http://`.
    let is_name = |known: &String| without_scheme(known).eq_ignore_ascii_case(without_scheme(name));
    let servers = recorder.server_names();
    let matching = servers
        .iter()
        .filter(|(id, names)| is_name(id) || names.iter().any(is_name));
    let ids: Vec<String> = matching.map(|(id, _)| id.clone()).collect();
    if !ids.is_empty() {
        return Ok(ids);
    }

    let known = servers.keys().chain(servers.values().flatten());
    Err(unknown_name_error(
        context,
        "server",
        name,
        known.map(String::as_str),
        "servers",
    ))
}

fn without_scheme(name: &str) -> &str {
    name.split_once("://")
        .map_or(name, |(_, address)| address.trim_end_matches('/'))
}

/// The full names of the collections with a name, which may be in several databases.
fn find_collections(context: &CommandContext<'_>, recorder: &EventRecorder, name: &str) -> NativeResult<Vec<String>> {
    let known = recorder.collection_names();
    let matching: Vec<String> = known
        .iter()
        .filter(|full_name| spelled_like(name, full_name) == name)
        .cloned()
        .collect();
    if !matching.is_empty() {
        return Ok(matching);
    }

    let spellings = known.iter().map(|full_name| spelled_like(name, full_name));
    Err(unknown_name_error(context, "collection", name, spellings, "shards"))
}

/// Returns the name of a collection, qualified with its database only if `given` is.
fn spelled_like<'a>(given: &str, full_name: &'a str) -> &'a str {
    match full_name.split_once('/') {
        Some((_, short_name)) if !given.contains('/') => short_name,
        _ => full_name,
    }
}

/// Suggests a similar name among the `known` ones, or else the `command` that lists such names.
fn unknown_name_error<'a>(
    context: &CommandContext<'_>,
    noun: &str,
    name: &str,
    known: impl Iterator<Item = &'a str>,
    command: &str,
) -> natives::NativeError {
    let hint = agencysh_runtime::did_you_mean(name, known);
    let hint =
        hint.unwrap_or_else(|| context.text_of(advice!["`", Advice::inspection(command), "` lists the current ones"]));
    usage_error(
        kinds::USAGE_NAME,
        format!("the log mentions no {noun} '{name}'; {hint}"),
    )
}

/// Prints events, with a line for the date whenever that changes.
struct EventPrinter<'a> {
    context: &'a CommandContext<'a>,
    /// The day that was printed last.
    date: Option<String>,
}

impl EventPrinter<'_> {
    fn print_line(&mut self, event: &Event) {
        let Some((date, time)) = event.time.map(date_and_clock) else {
            self.print_row(&format!("#{}", event.index), event);
            return;
        };
        if self.date.as_ref() != Some(&date) {
            self.context.say(&date);
            self.date = Some(date);
        }
        self.print_row(&time, event);
    }

    /// Prints an event after `when`, which is its time of day or its log index.
    fn print_row(&self, when: &str, event: &Event) {
        let severity = if event.severity == Severity::Notice {
            ""
        } else {
            event.severity.label()
        };
        self.context.say(format!("{when:8}  {severity:7}  {}", event.text));
    }

    /// Prints events in a form that a program can read one by one as they arrive.
    fn stream(&mut self, events: &[Event]) -> NativeResult<()> {
        for event in events {
            match self.context.format {
                OutputFormat::Json => self.context.run.write(&format!("{}\n", json!(event))),
                // In YAML, consecutive one-element arrays read as a single array.
                OutputFormat::Yaml => self.context.emit(json!([event]))?,
                OutputFormat::Text | OutputFormat::Table => self.print_line(event),
            }
        }
        Ok(())
    }
}
