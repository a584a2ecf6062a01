//! Handles the requests of an editor.
//!
//! Three threads share the work. One reads messages ahead, the calling thread owns the workspace and answers requests
//! in order, and a third checks documents, so that a slow check does not delay a response. All of them write through
//! the same `MessageWriter`.

use std::collections::{BTreeMap, VecDeque};
use std::io::{BufRead, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex, PoisonError};

use agencysh_syntax::format;
use lsp_server::{ErrorCode, Message, Notification, Request, RequestId, Response};
use lsp_types::{
    DocumentHighlight, InitializeResult, LogMessageParams, MessageType, PublishDiagnosticsParams, ServerInfo, TextEdit,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::ScriptChecker;
use crate::capabilities::server_capabilities;
use crate::diagnostics::{diagnostics, quick_fixes};
use crate::navigation::{folding_ranges, symbols};
use crate::protocol::Positions;
use crate::reference;
use crate::transport::next_message;
use crate::workspace::{Document, Workspace, path_of};

type RequestResult<T = Value> = Result<T, RequestError>;

/// The error with which the server answers a request.
struct RequestError {
    code: ErrorCode,
    message: String,
}

impl RequestError {
    fn new(code: ErrorCode, message: String) -> Self {
        Self { code, message }
    }
}

/// Serves an editor until it sends `exit` or closes the input.
/// Returns whether the editor requested a shutdown first, as the protocol demands.
pub fn serve(
    host: Arc<dyn ScriptChecker>,
    input: impl BufRead + Send + 'static,
    output: impl Write + Send + 'static,
) -> bool {
    let output = MessageWriter(Arc::new(Mutex::new(Box::new(output))));

    // Reading ahead lets a cancellation overtake the request that it cancels.
    let (sender, messages) = mpsc::channel();
    let reader_output = output.clone();
    std::thread::spawn(move || read_messages(input, &sender, &reader_output));

    let (checks, jobs) = mpsc::channel();
    let checker_host = Arc::clone(&host);
    let checker_output = output.clone();
    std::thread::spawn(move || check_documents(&*checker_host, &jobs, &checker_output));

    // Load the reference in the background, since it would delay the first request too much.
    let catalogue = host.catalogue();
    std::thread::spawn(move || reference::methods(catalogue, Some("string")));

    let mut server = LanguageServer {
        workspace: Workspace::new(host),
        output,
        checks,
        phase: SessionPhase::Started,
        has_snippets: false,
    };

    let mut queue = VecDeque::new();
    while let Some(message) = next_uncancelled(&messages, &mut queue, &server.output) {
        match message {
            Message::Request(request) => server.respond(request),
            Message::Notification(notification) if notification.method == "exit" => break,
            Message::Notification(notification) => {
                // Notifications have no response; a panic has been reported to stderr.
                let _ = catch_unwind(AssertUnwindSafe(|| server.handle_notification(&notification)));
            }
            // The server sends no requests.
            Message::Response(_) => {}
        }
    }

    server.phase == SessionPhase::ShutDown
}

/// Passes on the messages of the input, and reports invalid ones to the editor's log.
fn read_messages(mut input: impl BufRead, sender: &Sender<Message>, output: &MessageWriter) {
    while let Some(message) = next_message(&mut input) {
        match message {
            Ok(message) => {
                // The server has ended.
                if sender.send(message).is_err() {
                    return;
                }
            }
            Err(error) => {
                let params = LogMessageParams {
                    kind: MessageType::Error,
                    message: error.to_string(),
                };
                output.notify("window/logMessage", params);
            }
        }
    }
}

/// The next message; `None` at the end of the input. Cancelled requests get their response at once.
///
/// Everything that has arrived is first moved to `queue`, where a cancellation can still find its request.
fn next_uncancelled(
    messages: &Receiver<Message>,
    queue: &mut VecDeque<Message>,
    output: &MessageWriter,
) -> Option<Message> {
    if queue.is_empty() {
        queue.push_back(messages.recv().ok()?);
    }

    for message in messages.try_iter() {
        if let Message::Notification(notification) = &message
            && notification.method == "$/cancelRequest"
            && let Ok(id) = serde_json::from_value::<RequestId>(notification.params["id"].clone())
            && let Some(index) = queue
                .iter()
                .position(|waiting| matches!(waiting, Message::Request(request) if request.id == id))
        {
            queue.remove(index);
            let message = "cancelled by the editor".to_owned();
            output.send(Response::new_err(id, ErrorCode::RequestCanceled as i32, message));
        } else {
            queue.push_back(message);
        }
    }

    // The queue is empty if all its requests were cancelled.
    match queue.pop_front() {
        Some(message) => Some(message),
        None => messages.recv().ok(),
    }
}

/// The output, shared by threads.
#[derive(Clone)]
struct MessageWriter(Arc<Mutex<Box<dyn Write + Send>>>);

impl MessageWriter {
    fn send(&self, message: impl Into<Message>) {
        let mut output = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // Ignore write errors: an editor that has stopped reading also closes our input.
        let _ = message.into().write(&mut *output);
    }

    fn notify(&self, method: &str, params: impl Serialize) {
        self.send(Notification::new(method.to_owned(), params));
    }
}

/// A request to check a document. If `document` is `None`, its diagnostics are cleared.
struct CheckJob {
    uri: String,
    document: Option<Document>,
}

/// Checks the newest version of each document.
fn check_documents(host: &dyn ScriptChecker, jobs: &Receiver<CheckJob>, output: &MessageWriter) {
    while let Ok(first) = jobs.recv() {
        // A later job for a document replaces the earlier one in the map, so outdated versions are skipped.
        let newest: BTreeMap<String, CheckJob> = std::iter::once(first)
            .chain(jobs.try_iter())
            .map(|job| (job.uri.clone(), job))
            .collect();

        for CheckJob { uri, document } in newest.into_values() {
            // A panic in one check must not end the checks of later versions.
            let checked = catch_unwind(AssertUnwindSafe(|| match &document {
                Some(document) => diagnostics(host, &document.path, &document.index),
                None => Vec::new(),
            }));

            if let Ok(diagnostics) = checked {
                let params = PublishDiagnosticsParams {
                    uri: uri.into(),
                    version: document.map(|document| document.version),
                    diagnostics,
                };
                output.notify("textDocument/publishDiagnostics", params);
            }
        }
    }
}

/// The protocol's life cycle. Requests about documents are allowed only between `initialize` and `shutdown`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum SessionPhase {
    Started,
    Initialized,
    ShutDown,
}

struct LanguageServer {
    workspace: Workspace,
    output: MessageWriter,
    checks: Sender<CheckJob>,
    phase: SessionPhase,
    /// Whether the editor supports snippets, which place the cursor inside inserted text.
    has_snippets: bool,
}

impl LanguageServer {
    /// Sends the response to a request, even if its handler panics.
    fn respond(&mut self, Request { id, method, params }: Request) {
        let result = catch_unwind(AssertUnwindSafe(|| self.handle_request(&method, &params)))
            .unwrap_or_else(|_| Err(RequestError::new(ErrorCode::InternalError, "internal error".to_owned())));

        let response = match result {
            Ok(result) => Response::new_ok(id, result),
            Err(RequestError { code, message }) => Response::new_err(id, code as i32, message),
        };
        self.output.send(response);
    }

    fn handle_request(&mut self, method: &str, params: &Value) -> RequestResult {
        match (self.phase, method) {
            (SessionPhase::Started, "initialize") => self.initialize(params),
            (SessionPhase::Started, _) => {
                let message = "the first request has to be 'initialize'".to_owned();
                Err(RequestError::new(ErrorCode::ServerNotInitialized, message))
            }
            (_, "initialize") | (SessionPhase::ShutDown, _) => {
                let message = format!("'{method}' is not allowed after initialize or shutdown");
                Err(RequestError::new(ErrorCode::InvalidRequest, message))
            }
            (SessionPhase::Initialized, "shutdown") => {
                self.phase = SessionPhase::ShutDown;
                Ok(Value::Null)
            }
            (SessionPhase::Initialized, _) => self.document_request(method, params),
        }
    }

    fn document_request(&self, method: &str, params: &Value) -> RequestResult {
        let workspace = &self.workspace;
        Ok(match method {
            "textDocument/completion" => {
                let (document, offset) = self.cursor(params)?;
                json!(workspace.completion(document, offset, self.has_snippets))
            }
            "textDocument/hover" => {
                let (document, offset) = self.cursor(params)?;
                json!(workspace.hover(document, offset))
            }
            "textDocument/signatureHelp" => {
                let (document, offset) = self.cursor(params)?;
                json!(workspace.signature_help(document, offset))
            }
            "textDocument/definition" => {
                let (document, offset) = self.cursor(params)?;
                json!(workspace.definition(document, offset))
            }
            "textDocument/references" => {
                let (document, offset) = self.cursor(params)?;
                json!(workspace.references(document, offset))
            }
            "textDocument/documentHighlight" => self.highlights(params)?,
            "textDocument/prepareRename" => {
                let (document, offset) = self.cursor(params)?;
                let range = workspace.prepare_rename(document, offset).map_err(failed)?;
                json!(document.index.lsp_range(&range))
            }
            "textDocument/rename" => {
                let (document, offset) = self.cursor(params)?;
                let new_name: String = parameter(params, "/newName")?;
                json!(workspace.rename(document, offset, &new_name).map_err(failed)?)
            }
            "textDocument/documentSymbol" => json!(symbols(&self.document(params)?.index)),
            "textDocument/foldingRange" => json!(folding_ranges(&self.document(params)?.index)),
            "textDocument/formatting" => self.formatting_edits(params)?,
            "textDocument/codeAction" => self.code_actions(params)?,
            _ => {
                return Err(RequestError::new(
                    ErrorCode::MethodNotFound,
                    format!("unknown method '{method}'"),
                ));
            }
        })
    }

    /// Returns all uses, within its document, of the name under the cursor.
    fn highlights(&self, params: &Value) -> RequestResult {
        let (Document { index, .. }, offset) = self.cursor(params)?;
        let name = index.name_at(offset);
        let ranges = name.into_iter().flat_map(|name| index.references(&name.target));
        Ok(ranges
            .map(|range| json!(DocumentHighlight::new(index.lsp_range(&range), None)))
            .collect())
    }

    /// Returns one edit that replaces the whole document, or none if it is formatted already.
    fn formatting_edits(&self, params: &Value) -> RequestResult {
        let index = &self.document(params)?.index;
        let new_text = format(&index.text).map_err(|error| failed(error.to_string()))?;
        let range = index.lsp_range(&(0..index.text.len()));
        if new_text == index.text {
            Ok(json!([]))
        } else {
            Ok(json!([TextEdit { range, new_text }]))
        }
    }

    /// Returns the quick fixes for the diagnostics in a range.
    fn code_actions(&self, params: &Value) -> RequestResult {
        let document = self.document(params)?;
        let range = parameter(params, "/range")?;
        // Editors send this request at each movement of the cursor.
        if parameter::<Vec<Value>>(params, "/context/diagnostics")?.is_empty() {
            return Ok(Value::Null);
        }
        Ok(json!(quick_fixes(&*self.workspace.host, document, range)))
    }

    /// Keeps the workspace in step with the editor, and queues the checks that this calls for. Ignores unknown methods.
    fn handle_notification(&mut self, Notification { method, params }: &Notification) -> RequestResult<()> {
        match method.as_str() {
            "textDocument/didOpen" => self.update(params, parameter(params, "/textDocument/text")?)?,
            "textDocument/didChange" => {
                // The server has requested the full text of each version.
                let changes = params["contentChanges"].as_array();
                // Without a change this is `null`, for which `parameter` reports the missing text.
                let change = changes.and_then(|changes| changes.last()).unwrap_or_default();
                self.update(params, parameter(change, "/text")?)?;
            }
            "textDocument/didClose" => {
                let uri = document_uri(params)?;
                self.workspace.close(&uri);
                self.queue_check(CheckJob { uri, document: None });
            }
            // Other documents may import the saved one.
            "textDocument/didSave" => {
                for document in self.workspace.documents() {
                    let uri = document.uri.clone();
                    self.queue_check(CheckJob {
                        uri,
                        document: Some(document.clone()),
                    });
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn update(&mut self, params: &Value, text: String) -> RequestResult<()> {
        let uri = document_uri(params)?;
        let version = parameter(params, "/textDocument/version")?;

        let document = self.workspace.update(uri.clone(), version, text).clone();
        self.queue_check(CheckJob {
            uri,
            document: Some(document),
        });
        Ok(())
    }

    fn queue_check(&self, job: CheckJob) {
        // Sending fails only if the checking thread has ended, which happens when the server does.
        let _ = self.checks.send(job);
    }

    fn document(&self, params: &Value) -> RequestResult<&Document> {
        let uri = document_uri(params)?;
        self.workspace
            .document(&uri)
            .ok_or_else(|| RequestError::new(ErrorCode::InvalidParams, format!("the document '{uri}' is not open")))
    }

    /// The document of a request, and the offset of its position.
    fn cursor(&self, params: &Value) -> RequestResult<(&Document, usize)> {
        let document = self.document(params)?;
        Ok((document, document.index.offset(parameter(params, "/position")?)))
    }

    fn initialize(&mut self, params: &Value) -> RequestResult {
        let capabilities: Value = parameter(params, "/capabilities")?;

        let folders = params["workspaceFolders"].as_array().into_iter().flatten();
        self.workspace.folders = folders
            .filter_map(|folder| folder["uri"].as_str())
            .map(path_of)
            .collect();
        // Some editors send only the root folder.
        if self.workspace.folders.is_empty() {
            self.workspace.folders.extend(params["rootUri"].as_str().map(path_of));
        }

        self.has_snippets = capabilities["textDocument"]["completion"]["completionItem"]["snippetSupport"] == true;
        self.phase = SessionPhase::Initialized;

        Ok(json!(InitializeResult {
            capabilities: server_capabilities(),
            server_info: Some(ServerInfo {
                name: "agencysh".to_owned(),
                version: Some(env!("CARGO_PKG_VERSION").to_owned()),
            }),
        }))
    }
}

fn failed(error: impl std::fmt::Display) -> RequestError {
    RequestError::new(ErrorCode::RequestFailed, error.to_string())
}

/// Reads the parameter at a JSON pointer. Unlike the structures of `lsp_types`, this accepts a message that lacks a
/// required member for which the server has no use.
fn parameter<T: DeserializeOwned>(params: &Value, pointer: &str) -> RequestResult<T> {
    let invalid = |problem| RequestError::new(ErrorCode::InvalidParams, format!("parameter '{pointer}': {problem}"));
    let value = params.pointer(pointer).ok_or_else(|| invalid("missing".to_owned()))?;
    T::deserialize(value).map_err(|error| invalid(error.to_string()))
}

fn document_uri(params: &Value) -> RequestResult<String> {
    parameter(params, "/textDocument/uri")
}
