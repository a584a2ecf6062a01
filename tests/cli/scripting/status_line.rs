//! A terminal shows what a long wait is waiting for.

use std::process::Command;

use crate::support::{Folder, agencysh_in, assert_prints};
use crate::terminal::Terminal;

/// Ends once the test has created the file `go`.
const WAIT: &str = r#"wait::poll(|| if fs::exists("go") { true } else { #{ copied: 3, password: "hunter2" } }, #{
    label: "the last " + "shards",
}); print("over")"#;

/// Takes longer than a wait needs to be shown.
const TIMEOUT: &str = "try { wait::poll(|| false, #{ timeout: 2.6 }); } catch {} print(1);";

fn spawn(folder: &Folder, arguments: &[&str]) -> Terminal {
    let mut command = Terminal::program();
    command.current_dir(folder.path()).args(arguments);
    Terminal::spawn(command)
}

#[test]
fn a_long_wait_is_shown_without_secrets_and_erased_at_its_end() {
    let folder = Folder::new();
    let mut terminal = spawn(&folder, &["eval", WAIT]);

    terminal.expect(r#" s for the last shards; last seen: { "copied" : 3, "password" : "S"#);
    folder.file("go", "");
    terminal.expect("\r\x1b[Kover\r\n");
    assert_eq!(terminal.wait(), (String::new(), Some(0)));
}

#[test]
fn a_wait_of_the_manager_and_a_missing_leader_are_shown() {
    for (code, shown) in [
        (
            "let server = cluster::find(`dbserver1`); server.kill(); server.wait_until_healthy()",
            " s for dbserver1 to be healthy; last seen: ",
        ),
        (
            "cluster::leader().kill(); agency::get(`Plan`, #{ timeout: 100 })",
            " s for the agency; last seen: ",
        ),
    ] {
        spawn(&Folder::new(), &["--embedded=1,1,0", "eval", code]).expect(shown);
    }
}

#[test]
fn the_start_of_servers_is_shown() {
    let folder = Folder::new();
    let script = "#!/bin/sh\n[ \"$1\" = --version ] && { echo server-version: 3.12.7; exit; }\nexec sleep 100\n";
    let arangod = folder.file("arangod", script);
    Command::new("chmod").args(["+x", &arangod]).status().unwrap();

    let mut terminal = spawn(&folder, &["cluster", "up", "--agents", "1", "--arangod", &arangod]);
    terminal.expect(" s for the servers to start; last seen: ");
    terminal.send_control('c');
    terminal.wait();
}

#[test]
fn an_unfinished_line_of_output_is_not_overwritten() {
    let code = format!("term::write(`copying`); {TIMEOUT}");
    assert_eq!(spawn(&Folder::new(), &["eval", &code]).wait().0, "copying1\r\n");
}

#[test]
fn a_pipe_gets_no_status_line() {
    assert_prints(&agencysh_in(&Folder::new(), &["eval", TIMEOUT]), "1\n");
}

#[test]
fn a_wait_is_shown_if_stdout_is_a_file_and_at_every_prompt() {
    for (line, entry) in [
        (r#""$0" eval "term::write(\`a\`); $1" > record"#, None),
        (r#""$0" --endpoint none | cat"#, Some(":load wait.rhai")),
        ("./arangosh --server.endpoint none", Some(":load wait.rhai")),
    ] {
        let folder = Folder::new();
        folder.file("wait.rhai", format!("{WAIT}; exit(0)"));
        let program = env!("CARGO_BIN_EXE_agencysh");
        std::os::unix::fs::symlink(program, folder.path().join("arangosh")).unwrap();

        let mut command = Command::new("sh");
        command.args(["-c", line, program, WAIT]).current_dir(folder.path());
        command.env("TERM", "xterm").env("HOME", folder.path());
        let mut terminal = Terminal::spawn(command);
        if let Some(entry) = entry {
            terminal.expect("> ");
            terminal.send(format!("{entry}\r").as_bytes());
        }
        terminal.expect(" s for the last shards");
        folder.file("go", "");
        assert_eq!(terminal.wait().1, Some(0), "{line}");
    }
}

#[test]
fn a_script_under_the_name_arangosh_has_no_status_line() {
    let folder = Folder::new();
    let arangosh = folder.path().join("arangosh");
    std::os::unix::fs::symlink(env!("CARGO_BIN_EXE_agencysh"), &arangosh).unwrap();
    let script = folder.file("wait.rhai", TIMEOUT);

    let mut command = Command::new(arangosh);
    command
        .env("TERM", "xterm")
        .args(["--server.endpoint=none", "--javascript.execute", &script]);
    assert_eq!(Terminal::spawn(command).wait().0, "1\r\n");
}
