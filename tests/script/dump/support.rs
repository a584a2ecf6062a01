//! Mock agents, and the content of their dumps.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::Path;
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientAuth, ClientOptions};
use agencysh_control::RunControl;
use agencysh_dump::{
    AgentProcessState, CompletedDump, DumpDestination, DumpError, DumpFormat, DumpOptions, DumpTarget, dump_agency,
};

use crate::server::{MockResponse, MockServer, ReceivedRequest, json};

pub(crate) fn client(url: &str, auth: ClientAuth) -> AgencyClient {
    let endpoints = vec![Endpoint::parse(url).unwrap()];
    let options = ClientOptions {
        endpoints,
        access: auth.into(),
        ..ClientOptions::default()
    };
    AgencyClient::new(options, RunControl::default()).unwrap()
}

pub(crate) fn agent(name: &str, pid: Option<u32>, url: &str) -> DumpTarget {
    DumpTarget {
        name: name.to_owned(),
        id: None,
        pid,
        url: url.to_owned(),
        state: AgentProcessState::Alive,
    }
}

pub(crate) fn options(folder: &Path) -> DumpOptions {
    let destination = DumpDestination::Folder {
        folder: folder.to_owned(),
        stem: "agencydump_1".to_owned(),
    };
    DumpOptions {
        request_timeout: Duration::from_secs(20),
        ..DumpOptions::new(destination)
    }
}

pub(crate) fn take(
    client: &AgencyClient,
    agents: &[DumpTarget],
    options: &DumpOptions,
) -> Result<CompletedDump, DumpError> {
    dump_agency(client, agents, options, &|| Ok(()), &mut |_| {})
}

/// Starts a mock agent with these response bodies.
pub(crate) fn mock_agent(config: &str, state: &str, tree: &str) -> MockServer {
    let config = config.to_owned();
    let state = state.to_owned();
    let tree = tree.to_owned();
    MockServer::start(move |request| respond_as_agent(request, &config, &state, &tree))
}

fn respond_as_agent(request: &ReceivedRequest, config: &str, state: &str, tree: &str) -> MockResponse {
    match &*request.target {
        "/_api/agency/config" => json(200, config),
        "/_api/agency/state" => json(200, state),
        "/_api/agency/read" => json(200, &format!("[{tree}]")),
        _ => json(
            200,
            &format!("{{\"spearhead\":[{{}}],\"read_db\":[{tree}],\"transient\":[{{}}]}}"),
        ),
    }
}

/// Returns the files in a dump of any format.
pub(crate) fn files(archive: &Path, format: DumpFormat) -> BTreeMap<String, String> {
    match format {
        DumpFormat::Zip => files_in_zip(archive),
        DumpFormat::Gzip => files_in_gzip(archive),
        DumpFormat::Folder => files_in_folder(archive),
    }
}

fn files_in_zip(archive: &Path) -> BTreeMap<String, String> {
    let mut zip = zip::ZipArchive::new(std::fs::File::open(archive).unwrap()).unwrap();
    (0..zip.len())
        .map(|index| {
            let mut file = zip.by_index(index).unwrap();
            let mut text = String::new();
            file.read_to_string(&mut text).unwrap();
            (file.name().unwrap().into_owned(), text)
        })
        .collect()
}

/// The archive is one JSON object with a member for each file; a file that is not JSON is a string.
fn files_in_gzip(archive: &Path) -> BTreeMap<String, String> {
    let file = std::fs::File::open(archive).unwrap();
    let members: BTreeMap<String, serde_json::Value> =
        serde_json::from_reader(flate2::read::MultiGzDecoder::new(file)).unwrap();

    members
        .into_iter()
        .map(|(name, content)| match content {
            serde_json::Value::String(text) => (name, text),
            value => (name, value.to_string()),
        })
        .collect()
}

fn files_in_folder(folder: &Path) -> BTreeMap<String, String> {
    std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| {
            let entry = entry.unwrap();
            let text = std::fs::read_to_string(entry.path()).unwrap();
            (entry.file_name().into_string().unwrap(), text)
        })
        .collect()
}
