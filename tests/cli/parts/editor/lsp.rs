//! `lsp`: a session with the language server.

use std::io::{BufReader, Write};
use std::path::Path;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use lsp_server::{Message, Notification, Request, Response};
use serde_json::{Value, json};

use crate::support::{Background, Folder};

/// Enough for every response on a busy machine.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// The editor's end of a session with a running language server.
struct Editor {
    program: Background,
    input: ChildStdin,
    messages: Receiver<Message>,
    next_id: i32,
}

impl Editor {
    fn start(folder: &Path) -> Self {
        let mut program = Command::new(env!("CARGO_BIN_EXE_agencysh"))
            .arg("lsp")
            .env("XDG_CACHE_HOME", folder.join("cache"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();

        let mut output = BufReader::new(program.stdout.take().unwrap());
        let (sender, messages) = channel();
        std::thread::spawn(move || {
            while let Ok(Some(message)) = Message::read(&mut output) {
                if sender.send(message).is_err() {
                    return;
                }
            }
        });

        Self {
            input: program.stdin.take().unwrap(),
            program: Background(program),
            messages,
            next_id: 0,
        }
    }

    fn notify(&mut self, method: &str, params: Value) {
        let message = Message::Notification(Notification::new(method.to_owned(), params));
        message.write(&mut self.input).unwrap();
    }

    /// Sends a request and returns the result or the error message.
    fn request(&mut self, method: &str, params: Value) -> Result<Value, String> {
        self.next_id += 1;
        let request = Request::new(self.next_id.into(), method.to_owned(), params);
        Message::Request(request).write(&mut self.input).unwrap();

        loop {
            if let Message::Response(Response { id, response_result }) =
                self.messages.recv_timeout(RESPONSE_TIMEOUT).unwrap()
            {
                assert_eq!(id, self.next_id.into());
                return response_result.map_err(|error| error.message);
            }
        }
    }

    /// Diagnostics of a version of a document.
    fn diagnostics(&mut self, version: i32) -> Value {
        loop {
            if let Message::Notification(notification) = self.messages.recv_timeout(RESPONSE_TIMEOUT).unwrap()
                && notification.method == "textDocument/publishDiagnostics"
                && notification.params["version"] == version
            {
                return notification.params["diagnostics"].clone();
            }
        }
    }
}

fn uri(path: impl AsRef<Path>) -> String {
    format!("file://{}", path.as_ref().canonicalize().unwrap().display())
}

/// Parameters for the position after a part of the text.
fn after(uri: &str, text: &str, part: &str) -> Value {
    let offset = text.find(part).unwrap() + part.len();
    let line = text[..offset].matches('\n').count();
    let character = text[..offset].rsplit('\n').next().unwrap().encode_utf16().count();
    json!({ "textDocument": { "uri": uri }, "position": { "line": line, "character": character } })
}

fn labels(completion: &Value) -> Vec<&str> {
    completion
        .as_array()
        .unwrap()
        .iter()
        .map(|item| item["label"].as_str().unwrap())
        .collect()
}

#[test]
fn an_editor_gets_responses_about_a_script() {
    let folder = Folder::new();
    let helper = uri(folder.file("helper.rhai", "/// Doubles a number.\nfn twice(n) {\n    n * 2\n}\n"));
    let text = "import \"helper\" as helper;\n\
                import \"db\" as db;\n\
                let list = [1];\n\
                print(\"𝄞\" + fs::raed(\"é\"));\n\
                helper::twice(list.len());\n";
    let main = uri(folder.file("main.rhai", text));
    let mut editor = Editor::start(folder.path());

    let early = editor.request("textDocument/hover", json!({}));
    assert!(early.unwrap_err().contains("'initialize'"));

    let root = json!({ "capabilities": {}, "workspaceFolders": [{ "uri": uri(folder.path()), "name": "" }] });
    editor.request("initialize", root).unwrap();
    editor.notify("initialized", json!({}));
    let document = json!({ "uri": main, "languageId": "rhai", "version": 1, "text": text });
    editor.notify("textDocument/didOpen", json!({ "textDocument": document }));

    // An error comes with a fix.
    let diagnostics = editor.diagnostics(1);
    assert_eq!(diagnostics.as_array().unwrap().len(), 1, "{diagnostics}");
    assert_eq!(diagnostics[0]["code"], "script.unknown_function");
    let range = range(3, 13, 21);
    assert_eq!(diagnostics[0]["range"], range);
    let context = json!({ "diagnostics": diagnostics });
    let params = json!({ "textDocument": { "uri": main }, "range": range, "context": context });
    let fixes = editor.request("textDocument/codeAction", params).unwrap();
    assert_eq!(
        fixes[0]["edit"]["changes"][&main][0],
        json!({ "range": range, "newText": "fs::read" })
    );

    // The text is changed but not saved.
    let text = text.replace("raed(\"é\")", "read(\"é\", )") + "list.\nwait::";
    let version = json!({ "uri": main, "version": 2 });
    let change = json!({ "textDocument": version, "contentChanges": [{ "text": text }] });
    editor.notify("textDocument/didChange", change);

    let completion = editor
        .request("textDocument/completion", after(&main, &text, "\nlist."))
        .unwrap();
    let methods = labels(&completion);
    assert!(
        methods.contains(&"push") && !methods.contains(&"to_upper"),
        "{methods:?}"
    );
    let completion = editor
        .request("textDocument/completion", after(&main, &text, "\nwait::"))
        .unwrap();
    assert!(labels(&completion).contains(&"poll"), "{completion}");
    let completion = editor
        .request("textDocument/completion", after(&main, &text, "print("))
        .unwrap();
    for name in ["list", "helper", "fs", "print", "while"] {
        assert!(labels(&completion).contains(&name), "{name}: {completion}");
    }

    let help = editor
        .request("textDocument/signatureHelp", after(&main, &text, "\"é\", "))
        .unwrap();
    assert!(
        help["signatures"][0]["label"]
            .as_str()
            .unwrap()
            .starts_with("fs::read("),
        "{help}"
    );
    assert_eq!(help["activeParameter"], 1);

    for (part, expected) in [("helper::tw", "Doubles a number."), ("fs::re", "Reads"), ("len", "len")] {
        let hover = editor.request("textDocument/hover", after(&main, &text, part)).unwrap();
        assert!(
            hover["contents"]["value"].as_str().unwrap().contains(expected),
            "{part}: {hover}"
        );
    }

    // These requests concern names in several files.
    let at = after(&main, &text, "helper::tw");
    let definition = editor.request("textDocument/definition", at.clone()).unwrap();
    assert_eq!(
        (&definition[0]["uri"], &definition[0]["range"]["start"]["line"]),
        (&json!(helper), &json!(1))
    );

    let library = editor
        .request("textDocument/definition", after(&main, &text, "import \"db"))
        .unwrap();
    let library = library[0]["uri"]
        .as_str()
        .unwrap()
        .strip_prefix("file://")
        .unwrap()
        .to_owned();
    assert!(std::fs::read_to_string(library).unwrap().contains("fn query("));

    // The search for references must not wait for a pipe.
    nix::unistd::mkfifo(&folder.path().join("pipe.rhai"), nix::sys::stat::Mode::S_IRWXU).unwrap();
    let mut rename = at.clone();
    rename["newName"] = json!("double");
    let changes = editor.request("textDocument/rename", rename.clone()).unwrap()["changes"].clone();
    assert_eq!(
        (
            changes[&main].as_array().unwrap().len(),
            changes[&helper].as_array().unwrap().len()
        ),
        (1, 1)
    );

    rename["newName"] = json!("if");
    assert!(
        editor
            .request("textDocument/rename", rename)
            .unwrap_err()
            .contains("not a valid name")
    );

    let mut references = after(&main, &text, "let li");
    references["context"] = json!({ "includeDeclaration": true });
    let references = editor.request("textDocument/references", references).unwrap();
    assert_eq!(references.as_array().unwrap().len(), 3, "{references}");

    // These requests concern the whole document.
    let whole = json!({ "textDocument": { "uri": main }, "options": { "tabSize": 4, "insertSpaces": true } });
    let symbols = editor.request("textDocument/documentSymbol", whole.clone()).unwrap();
    assert_eq!(symbols[0]["name"], "list");
    let folds = editor.request("textDocument/foldingRange", whole.clone()).unwrap();
    assert_eq!(
        (&folds[0]["kind"], &folds[0]["endLine"]),
        (&json!("imports"), &json!(1))
    );
    let edits = editor.request("textDocument/formatting", whole).unwrap();
    assert!(
        edits[0]["newText"].as_str().unwrap().contains("read(\"é\",));"),
        "{edits}"
    );

    // The editor sends invalid messages.
    editor.input.write_all(b"Content-Length: 9\r\n\r\n{\"id\": }}").unwrap();
    assert!(
        editor
            .request("no/such", json!(null))
            .unwrap_err()
            .contains("unknown method 'no/such'")
    );
    assert!(editor.request("textDocument/hover", json!({ "position": -1 })).is_err());
    editor.notify("textDocument/didChange", json!([1]));
    let mut missing = at;
    missing["textDocument"]["uri"] = json!("untitled:other");
    assert!(
        editor
            .request("textDocument/hover", missing)
            .unwrap_err()
            .contains("is not open")
    );

    editor.request("shutdown", json!(null)).unwrap();
    editor.notify("exit", json!(null));
    assert!(editor.program.0.wait().unwrap().success());
}

/// A range within one line.
fn range(line: u32, start: u32, end: u32) -> Value {
    json!({ "start": { "line": line, "character": start }, "end": { "line": line, "character": end } })
}

#[test]
fn fixes_and_errors_of_modules_have_their_ranges_in_the_editor() {
    let folder = Folder::new();
    let broken = uri(folder.file("broken.rhai", "\nfn f( {}"));
    let text = "#!/usr/bin/env agencysh\nimport \"broken\" as broken;\nprint(`𝄞\\ta\\n`);\n";
    let main = uri(folder.file("main.rhai", text));
    let mut editor = Editor::start(folder.path());
    editor.request("initialize", json!({ "capabilities": {} })).unwrap();
    editor.notify("initialized", json!({}));
    let document = json!({ "uri": main, "languageId": "rhai", "version": 1, "text": text });
    editor.notify("textDocument/didOpen", json!({ "textDocument": document }));

    let diagnostics = editor.diagnostics(1);
    assert_eq!(diagnostics[0]["range"], range(1, 7, 15), "{diagnostics}");
    assert_eq!(
        diagnostics[0]["relatedInformation"][0]["location"],
        json!({ "uri": broken, "range": range(1, 6, 6) })
    );

    let context = json!({ "diagnostics": [diagnostics[1]] });
    let params = json!({ "textDocument": { "uri": main }, "range": diagnostics[1]["range"], "context": context });
    let fixes = editor.request("textDocument/codeAction", params).unwrap();
    let edits = json!([
        { "range": range(2, 9, 11), "newText": "${\"\\t\"}" },
        { "range": range(2, 12, 14), "newText": "${\"\\n\"}" },
    ]);
    assert_eq!(fixes[0]["edit"]["changes"][&main], edits, "{fixes}");
}

#[test]
fn modules_are_found_along_the_module_path_of_the_project() {
    let folder = Folder::new();
    folder.file("lib/helper.rhai", "fn twice(n) { n * 2 }");
    let text = "import \"helper\" as helper;\nhelper::twice(1);\n";
    let mut editor = Editor::start(folder.path());
    editor.request("initialize", json!({ "capabilities": {} })).unwrap();
    editor.notify("initialized", json!({}));

    let mut diagnostics_with = |version: i32, settings: &str| {
        folder.file(&format!("{version}/agencysh.toml"), settings);
        let main = uri(folder.file(&format!("{version}/main.rhai"), text));
        let document = json!({ "uri": main, "languageId": "rhai", "version": version, "text": text });
        editor.notify("textDocument/didOpen", json!({ "textDocument": document }));
        editor.diagnostics(version)
    };
    assert_eq!(diagnostics_with(1, "module-path = [\"../lib\"]"), json!([]));
    assert_eq!(diagnostics_with(2, "")[0]["code"], "import.not_found");
    assert!(
        diagnostics_with(3, "modules = 1")
            .to_string()
            .contains("agencysh.toml:1")
    );
}
