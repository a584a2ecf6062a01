//! A headless Chromium, driven through the DevTools protocol.

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};

use nix::sys::stat::Mode;
use nix::unistd::mkfifo;
use serde_json::{Value, json};

use crate::machine::find_chromium;
use crate::program::Folder;

/// Time for a text to appear.
const WAIT_MILLIS: u32 = 30_000;

/// The id of the DevTools session of a tab.
pub(crate) struct Tab(Value);

pub(crate) struct Browser {
    process: Child,
    requests: File,
    responses: BufReader<File>,
    session: Option<Value>,
    last_id: u64,
    _profile: Folder,
}

impl Browser {
    pub(crate) fn start() -> Self {
        let profile = Folder::new();
        let [requests, responses] = ["requests", "responses"].map(|name| {
            let path = profile.path().join(name);
            mkfifo(&path, Mode::S_IRWXU).unwrap();
            path
        });

        // The browser reads file descriptor 3 and writes 4.
        let process = Command::new("sh")
            .args(["-c", r#"exec "$0" "$@" 3<"$REQUESTS" 4>"$RESPONSES""#])
            .arg(find_chromium().unwrap())
            .args(["--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"])
            .args(["--remote-debugging-pipe", "--window-size=1300,900"])
            .arg(format!("--user-data-dir={}", profile.path().join("profile").display()))
            .env("REQUESTS", &requests)
            .env("RESPONSES", &responses)
            .stderr(Stdio::null())
            .spawn()
            .unwrap();

        // Opening a FIFO blocks until its other end is open, so the order is that of the shell's redirections.
        let requests = File::options().write(true).open(requests).unwrap();
        let responses = BufReader::new(File::open(responses).unwrap());
        let mut browser = Self {
            process,
            requests,
            responses,
            session: None,
            last_id: 0,
            _profile: profile,
        };

        browser.add_tab();
        browser
    }

    /// Opens an empty tab and selects it. It has a window of its own, because the timers of a hidden tab are slow.
    pub(crate) fn add_tab(&mut self) -> Tab {
        self.session = None;
        let target = self.call(
            "Target.createTarget",
            &json!({ "url": "about:blank", "newWindow": true }),
        );
        let target = json!({ "targetId": target["targetId"], "flatten": true });
        let tab = Tab(self.call("Target.attachToTarget", &target)["sessionId"].take());
        self.select(&tab);
        tab
    }

    /// Directs all further commands to a tab.
    pub(crate) fn select(&mut self, tab: &Tab) {
        self.session = Some(tab.0.clone());
    }

    /// Sends a command and returns its result.
    fn call(&mut self, method: &str, params: &Value) -> Value {
        let mut response = self.send(method, params);
        assert!(response["error"].is_null(), "{method}: {response}");
        response["result"].take()
    }

    /// Sends a command and returns the response. Messages end with a NUL byte; events in between are skipped.
    fn send(&mut self, method: &str, params: &Value) -> Value {
        self.last_id += 1;
        let mut request = json!({ "id": self.last_id, "method": method, "params": params });
        if let Some(session) = &self.session {
            request["sessionId"] = session.clone();
        }

        write!(self.requests, "{request}\0").unwrap();
        loop {
            let mut response = Vec::new();
            self.responses.read_until(0, &mut response).unwrap();
            response.pop();
            let response: Value = serde_json::from_slice(&response).unwrap();
            if response["id"] == self.last_id {
                return response;
            }
        }
    }

    pub(crate) fn open(&mut self, url: &str) {
        // A page with another fragment would not be loaded again.
        self.call("Page.navigate", &json!({ "url": "about:blank" }));
        self.call("Page.navigate", &json!({ "url": url }));
    }

    /// Sets the size of the window, in CSS pixels.
    pub(crate) fn resize(&mut self, width: u32, height: u32) {
        let size = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", &size);
    }

    /// Value of an expression or promise in the page.
    pub(crate) fn evaluate(&mut self, expression: &str) -> Value {
        let params = json!({ "expression": expression, "awaitPromise": true, "returnByValue": true });
        let mut result = self.call("Runtime.evaluate", &params);
        assert!(result["exceptionDetails"].is_null(), "{expression}: {result}");
        result["result"]["value"].take()
    }

    /// Waits until the page has loaded itself again after `cause`.
    pub(crate) fn wait_for_reload<T>(&mut self, cause: impl FnOnce() -> T) -> T {
        self.evaluate("window.isFormerPage = true");
        let result = cause();

        // A command that meets the reload fails.
        let params = json!({ "expression": "!window.isFormerPage" });
        crate::wait::wait_until("a reload", || {
            self.send("Runtime.evaluate", &params)["result"]["result"]["value"] == true
        });
        result
    }

    /// Waits until the page shows a text, including in tooltips.
    pub(crate) fn wait_for(&mut self, text: &str) {
        self.wait_until(&format!("content().includes({})", json!(text)));
    }

    /// Waits until an expression holds; `content()` in it is the text of the page.
    pub(crate) fn wait_until(&mut self, condition: &str) {
        let outcome = self.evaluate(&format!(
            "new Promise(resolve => {{
                const end = Date.now() + {WAIT_MILLIS};
                const titles = () => [...document.querySelectorAll('[title]')].map(node => node.title);
                const content = () => [document.body?.innerText, ...titles()].join('\\n');
                const check = () => ({condition}) ? resolve(true)
                    : Date.now() > end ? resolve(content()) : setTimeout(check, 20);
                check();
            }})",
        ));
        assert_eq!(outcome, true, "{condition}");
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
