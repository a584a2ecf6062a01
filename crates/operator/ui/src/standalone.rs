//! The page as one file that contains its data.
//!
//! Such a file has no server to ask, so each piece of data is embedded as a *document*: an element with an id and
//! compressed JSON. A *moment* is a past log index for which the file has a report. Reports are large, so only the
//! most important moments get one.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::io::{self, BufWriter};

use agencysh_os::output_file::OutputKind;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde::Serialize;

use crate::model::PageModel;
use crate::page::HtmlPage;

/// Space in the file for the reports of past moments.
const MAX_MOMENTS_BYTES: usize = 2_000_000;

/// The kind of file that holds a [`standalone_page`].
pub const STANDALONE_PAGE: OutputKind = OutputKind {
    noun: "a report of `agencysh ui`",
    matches: |start| start.starts_with("<!doctype html>") && start.contains("<title>agencysh</title>"),
};

/// The page as a file that makes no requests. It has the diagnosis of the latest state and, as space allows, diagnoses
/// for the moments of the events, and then for the other entries of the log.
///
/// # Errors
/// The data cannot be written as JSON.
pub fn standalone_page(model: &PageModel) -> io::Result<String> {
    // The history takes as long as all the other documents together.
    let (history, reports) = std::thread::scope(|scope| {
        let history = scope.spawn(|| document("history", &model.history));
        let reports = reports(model, MAX_MOMENTS_BYTES);
        let history = history.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        (history, reports)
    });
    Ok(HtmlPage::with_data(&(reports? + &history?)))
}

/// Returns all documents but the history. Moments are added in order of importance until one does not fit, and the
/// timeline tells the page which of them it has.
fn reports(model: &PageModel, max_moments_bytes: usize) -> io::Result<String> {
    let mut documents = String::new();
    let mut moments = BTreeSet::new();
    for index in wanted_moments(model) {
        if moments.contains(&index) {
            continue;
        }

        let report = document(&format!("details-{index}"), &model.report_at(Some(index)).details())?;
        if documents.len() + report.len() > max_moments_bytes {
            break;
        }
        documents += &report;
        moments.insert(index);
    }

    let mut timeline = model.timeline();
    timeline.moments = Some(moments.into_iter().collect());
    documents += &document("timeline", &timeline)?;
    documents += &document("overview", &model.report.summary())?;
    documents += &document("details", &model.report.details())?;
    Ok(documents)
}

/// The log indexes of past moments, the most important first. Moments after events rank above moments before them, and
/// within each group the more severe and then the later event comes first. All other entries follow, the latest first.
fn wanted_moments(model: &PageModel) -> Vec<u64> {
    let history = &model.history;
    let mut events: Vec<_> = model.events.iter().collect();
    events.sort_by_key(|event| (event.severity, Reverse(event.last_index)));

    let after = events.iter().map(|event| event.last_index);
    let before = events.iter().map(|event| event.index.saturating_sub(1));
    let indexes = after.chain(before).map(|index| history.revision_at(index).index);

    // The start of the log stands in for the moments before all others. Any write may change the diagnosis.
    let indexes = indexes
        .filter(|index| *index > history.oldest.index)
        .chain([history.oldest.index])
        .chain(history.entries.iter().rev().map(|entry| entry.index));
    indexes.filter(|index| *index < history.index).collect()
}

/// An element with a value as JSON, gzipped and in base64, which the page unpacks when it needs it.
fn document(id: &str, value: &impl Serialize) -> io::Result<String> {
    let mut packed = BufWriter::new(GzEncoder::new(Vec::new(), Compression::default()));
    serde_json::to_writer(&mut packed, value)?;

    let data = BASE64_STANDARD.encode(packed.into_inner()?.finish()?);
    Ok(format!("<script type=\"text/plain\" id=\"{id}\">{data}</script>\n"))
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow;

    use agencysh_control::RunControl;
    use agencysh_dump::Dump;
    use agencysh_dump::source::Source;
    use agencysh_model::AdviceTarget;
    use serde_json::json;

    use super::*;

    #[test]
    fn the_moments_of_the_worst_events_get_the_space() {
        let status = "/arango/Supervision/Health/PRMR-1/Status";
        let requests = [
            json!({ "/arango/Plan/DBServers/PRMR-1": "none", status: "GOOD" }),
            json!({ status: "FAILED" }),
            json!({ status: "GOOD" }),
            json!({ "/arango/Plan/Version": 2 }),
        ];
        let log = requests
            .iter()
            .zip(1_u64..)
            .map(|(request, index)| json!({ "_key": index, "epoch_millis": index * 60_000, "request": request }));

        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("log.json");
        std::fs::write(&path, json!({ "log": log.collect::<Vec<_>>() }).to_string()).unwrap();
        let dump = Dump::open(&path, &|| ControlFlow::Continue(())).unwrap();
        let source = Source::of_dump(dump, None, RunControl::after(None));
        let model = PageModel::read("log.json".to_owned(), &source, AdviceTarget::placeholder()).unwrap();

        let carried = |budget| {
            let documents = reports(&model, budget).unwrap();
            [2, 3].map(|index| documents.contains(&format!("id=\"details-{index}\"")))
        };
        let failure = document("details-2", &model.report_at(Some(2)).details()).unwrap();
        assert_eq!(carried(MAX_MOMENTS_BYTES), [true, true]);
        assert_eq!(carried(failure.len()), [true, false]);
        assert_eq!(carried(0), [false, false]);
    }
}
