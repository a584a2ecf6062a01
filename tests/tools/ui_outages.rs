//! `ui`: the page in a headless browser, while the agency, agencysh or the network fails.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::{Arc, Mutex};

use agencysh::unstable::launch_cluster;
use agencysh_cluster::{Cluster, LaunchOptions};
use nix::sys::signal::Signal;
use serde_json::json;

use crate::browser::Browser;
use crate::machine::CHROMIUM;
use crate::page::{RunningPage, dump};
use crate::program::Folder;
use crate::relay::{Relay, address_of};
use crate::requirements::{Test, tests};
use crate::running_cluster::RunningCluster;
use crate::server::{MockResponse, MockServer, ReceivedRequest, reserve_ports, respond};

pub(crate) const TESTS: &[Test] = tests! {
    a_silent_agency_replaces_the_verdict_until_it_returns: [CHROMIUM];
    a_diagnosis_that_hangs_does_not_delay_the_next_one: [CHROMIUM];
    a_silent_agencysh_replaces_the_verdict_until_it_returns: [CHROMIUM];
    a_dead_server_is_shown_before_the_supervision_notices: [CHROMIUM];
    the_page_starts_anew_when_agencysh_returns_with_other_data: [CHROMIUM];
    the_page_starts_anew_when_another_agency_has_the_port: [CHROMIUM];
    views_recover_from_failed_and_lost_requests: [CHROMIUM];
    ten_tabs_follow_the_agency_at_once: [CHROMIUM];
};

const IS_CURRENT: &str = "/Live\\s+\\d+ s old/.test(content()) && document.querySelector('.totals')";

/// What a [`Proxy`] does instead of forwarding a request.
type Fault = fn(&ReceivedRequest) -> Option<MockResponse>;

/// An HTTP proxy whose faults a test can change.
struct Proxy {
    url: String,
    fault: Arc<Mutex<Fault>>,
}

impl Proxy {
    fn to(address: &str) -> Self {
        let address = address.to_owned();
        let fault = Arc::new(Mutex::new((|_| None) as Fault));
        let current = Arc::clone(&fault);
        let server = MockServer::start(move |request| {
            let fault = *current.lock().unwrap();
            fault(request).unwrap_or_else(|| MockResponse::RawClose(forward(request, &address).unwrap_or_default()))
        });
        Self { url: server.url, fault }
    }

    fn inject(&self, fault: Fault) {
        *self.fault.lock().unwrap() = fault;
    }

    fn heal(&self) {
        self.inject(|_| None);
    }
}

fn forward(request: &ReceivedRequest, address: &str) -> std::io::Result<Vec<u8>> {
    let ReceivedRequest {
        method, target, body, ..
    } = request;
    let mut stream = TcpStream::connect(address)?;
    let headers = format!("host: localhost\r\nconnection: close\r\ncontent-length: {}", body.len());
    stream.write_all(format!("{method} {target} HTTP/1.1\r\n{headers}\r\n\r\n{body}").as_bytes())?;

    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    // A client that learns the real address of an agent would go around the proxy. Both addresses have the same length.
    Ok(response.replace(address, request.header("host").unwrap()).into_bytes())
}

/// A single agent with a value at `Note`, and its endpoint.
fn agency_with(note: &str) -> (Cluster, String) {
    let cluster = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    set_note(&cluster, note);
    let endpoint = cluster.agent_urls().unwrap().remove(0);
    (cluster, endpoint)
}

fn set_note(cluster: &Cluster, note: &str) {
    cluster.agency().unwrap().set("Note", json!(note)).unwrap();
}

/// Waits until the headline has a text, and neither the former verdict nor the totals.
fn wait_for_headline(browser: &mut Browser, text: &str) {
    let headline = "document.querySelector('.headline')?.innerText.trim()";
    browser.wait_until(&format!(
        "/^Cannot tell whether anything is unavailable: {text}$/.test({headline}) && !content().includes('Live')"
    ));
}

fn a_silent_agency_replaces_the_verdict_until_it_returns() {
    let cluster = RunningCluster::start(&["--agents", "1"]);
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--topology", cluster.file()]);
    browser.open(&format!("http://{}/", page.address));
    browser.wait_until(IS_CURRENT);

    assert_eq!(cluster.control(&["suspend", "agent1"]).code, Some(0));
    wait_for_headline(&mut browser, "the agency has not answered for \\d+ s");
    browser.wait_until("parseInt(document.querySelector('.age').innerText) >= 7");

    browser.evaluate("location.hash = 'servers'");
    browser.wait_for("The agency does not answer");

    assert_eq!(cluster.control(&["resume", "agent1"]).code, Some(0));
    browser.evaluate("location.hash = 'overview'");
    browser.wait_until(IS_CURRENT);
}

fn a_diagnosis_that_hangs_does_not_delay_the_next_one() {
    let (_cluster, endpoint) = agency_with("first");
    let proxy = Proxy::to(address_of(&endpoint));
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--endpoint", &proxy.url, "--timeout", "600"]);
    browser.open(&format!("http://{}/", page.address));
    browser.wait_until(IS_CURRENT);

    // The log can still be read, so only its age shows that the diagnosis is old.
    proxy.inject(|request| (request.target == "/_api/agency/read").then_some(MockResponse::Hang));
    wait_for_headline(&mut browser, "waiting for a new diagnosis");

    proxy.inject(|_| Some(MockResponse::Hang));
    wait_for_headline(&mut browser, "the agency has not answered for \\d+ s");

    // The requests that were lost stay unanswered.
    proxy.heal();
    browser.wait_until(IS_CURRENT);
}

fn a_silent_agencysh_replaces_the_verdict_until_it_returns() {
    let (_cluster, endpoint) = agency_with("first");
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--endpoint", &endpoint]);
    browser.open(&format!("http://{}/", page.address));
    browser.wait_until(IS_CURRENT);

    page.signal(Signal::SIGSTOP);
    wait_for_headline(&mut browser, "agencysh has not answered for \\d+ s");
    browser.wait_until("parseInt(document.querySelector('.age').innerText) >= 7");
    browser.evaluate("location.hash = 'tree?path=/arango/Note'");
    browser.wait_for("Loading…");

    page.signal(Signal::SIGCONT);
    browser.wait_for("\"first\"");
    browser.evaluate("location.hash = 'overview'");
    browser.wait_until(IS_CURRENT);
}

fn a_dead_server_is_shown_before_the_supervision_notices() {
    let cluster = RunningCluster::start(&["--agents", "1", "--dbservers", "2", "--coordinators", "1"]);
    cluster.eval("servers::set_maintenance(true)");
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--topology", cluster.file()]);
    browser.open(&format!("http://{}/", page.address));
    browser.wait_for("3 of 3 servers good");

    assert_eq!(cluster.control(&["kill", "DBServer0002"]).code, Some(0));
    browser.wait_for("2 of 3 servers good");
}

fn the_page_starts_anew_when_agencysh_returns_with_other_data() {
    // Both dumps have the same log indexes, and neither is ever diagnosed again.
    let folder = Folder::new();
    let first = dump(&folder);
    let second = folder.file(
        "other.json",
        folder.read("dump.json").replace("DBServer000", "Replacement"),
    );
    let address = format!("127.0.0.1:{}", reserve_ports(1));
    let mut browser = Browser::start();
    let page = RunningPage::start(&[&first, "--listen", &address]);
    browser.open(&format!("http://{address}/#servers?at=1"));
    browser.wait_for("DBServer0001");

    drop(page);
    browser.wait_for("Disconnected");
    let _page = browser.wait_for_reload(|| RunningPage::start(&[&second, "--listen", &address]));

    browser.wait_for("Replacement1");
    let shown = browser.evaluate("[document.title, location.hash]");
    assert_eq!(shown, json!(["other.json – agencysh", "#servers"]));
}

fn the_page_starts_anew_when_another_agency_has_the_port() {
    let (first, first_endpoint) = agency_with("first");
    let (second, second_endpoint) = agency_with("second");
    let port = Relay::to(&first_endpoint);
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--endpoint", &format!("http://{}", port.address)]);
    browser.open(&format!("http://{}/#tree?path=/arango/Note", page.address));
    browser.wait_for("\"first\"");

    browser.wait_for_reload(|| {
        first.shutdown().unwrap();
        port.switch_to(&second_endpoint);
    });
    browser.wait_until("content().includes('second') && !content().includes('first')");

    set_note(&second, "third");
    browser.wait_for("\"third\"");
}

fn views_recover_from_failed_and_lost_requests() {
    let folder = Folder::new();
    let page = RunningPage::start(&[&dump(&folder)]);
    let proxy = Proxy::to(&page.address);
    let mut browser = Browser::start();

    proxy.inject(|request| request.target.starts_with("/timeline").then(|| respond(502, &[], "")));
    browser.open(&proxy.url);
    browser.wait_for("The agency could not be loaded: timeline: HTTP status 502");
    proxy.heal();
    browser.wait_for("1 of 2 shards healthy");

    let fail: Fault = |request| (!request.target.starts_with("/updates")).then(|| respond(502, &[], ""));
    let lose: Fault = |request| (!request.target.starts_with("/updates")).then_some(MockResponse::Hang);
    for (view, fault, problem, content) in [
        ("tree", fail, "history: HTTP status 502", "InitDone"),
        ("shards", lose, "no response in time", "2 shards"),
        (
            "overview?at=1",
            fail,
            "overview: HTTP status 502",
            "2 of 2 shards healthy",
        ),
    ] {
        proxy.inject(fault);
        browser.evaluate(&format!("location.hash = '{view}'"));
        browser.wait_for(&format!("This view could not be loaded: {problem}"));

        proxy.heal();
        browser.wait_for(content);
        browser.wait_until("!content().includes('could not be loaded')");
    }
}

fn ten_tabs_follow_the_agency_at_once() {
    let (cluster, endpoint) = agency_with("first");
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--endpoint", &endpoint]);

    let mut tabs = Vec::new();
    for _ in 0..10 {
        tabs.push(browser.add_tab());
        browser.open(&format!("http://{}/#tree?path=/arango/Note", page.address));
        browser.wait_for("\"first\"");
    }

    set_note(&cluster, "second");
    for tab in &tabs {
        browser.select(tab);
        browser.wait_for("\"second\"");
        browser.wait_for("Live");
    }
}
