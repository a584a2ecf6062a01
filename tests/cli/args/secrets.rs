//! Passes a secret in every supported way, and checks that it appears in no output and in no written file.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use crate::repl::Repl;
use crate::support::{Folder, agencysh_in, assert_contains, embedded, output_of, program};

const PLANTED: &str = "hunter2xyz";

/// Each of these fails, with the secret in its source line.
const STATEMENTS: [&str; 16] = [
    r#"http::get("http://root:hunter2xyz@127.0.0.1:x")"#,
    r#"http::get("x?access_token=hunter2xyz")"#,
    r#"http::get("x", #{ jwt_token: "hunter2xyz" })"#,
    r#"http::get("x", #{ headers: #{ authorization: "bearer hunter2xyz" } })"#,
    r#"agency::connect(#{ endpoints: [], username: "root", password: "hunter2xyz" })"#,
    r#"arango::reconnect("ftp://h", "_system", "root", "hunter2xyz")"#,
    r#"cluster::launch(#{ agents: 2, jwt_secret: "hunter2xyz" })"#,
    r#"cluster::launch(#{ agents: 2, arguments: ["--server.jwt-secret", "hunter2xyz"] })"#,
    r#"throw jwt::server_token("hunter2xyz")"#,
    r#"jwt::decode("hunter2xyz", jwt::encode("hunter2xyz", #{}) + "x")"#,
    r#"crypto::hmac("hunter2xyz", "message", "sha0")"#,
    r#"let login = #{ passwd: "hunter2xyz" }; js::console_error("%j", login); js::assert_equal("", login.passwd)"#,
    r#"let login = #{ password: "hunter2xyz" }; log::warn(login); throw login"#,
    r#"assert::equal(["--server.password", "hunter2xyz", "--server.jwt-secret=hunter2xyz"], [])"#,
    r#"let login = #{ passwd: "hunter2xyz" }; js::console_error(login); throw [login]"#,
    r#"assert::equal(#{ password: "hunter2xyz" }, #{ password: "hunter2xyz!" })"#,
];

fn assert_clean(place: &str, bytes: impl AsRef<[u8]>) {
    let text = String::from_utf8_lossy(bytes.as_ref());
    // Our JSON Web Tokens begin with `eyJ0`.
    assert!(!text.contains(PLANTED) && !text.contains("eyJ0"), "{place}: {text}");
}

/// Searches all files below a path, also inside archives, and returns their number.
fn assert_files_clean(path: &Path) -> usize {
    if let Ok(entries) = std::fs::read_dir(path) {
        return entries.map(|entry| assert_files_clean(&entry.unwrap().path())).sum();
    }
    if let Ok(mut archive) = zip::ZipArchive::new(std::fs::File::open(path).unwrap()) {
        let unpacked = Folder::new();
        archive.extract(unpacked.path()).unwrap();
        return assert_files_clean(unpacked.path());
    }
    assert_clean(&path.to_string_lossy(), std::fs::read(path).unwrap());
    1
}

#[test]
fn no_secret_is_printed_or_written() {
    let cluster = embedded(1, 0, 0);
    let agent = cluster.agent_urls().unwrap().remove(0);
    let url = agent.replace("//", &format!("//root:{PLANTED}@"));

    let inputs = Folder::new();
    let file = inputs.file("hidden", PLANTED);
    let config = inputs.file("a.conf", format!("[server]\npassword = {PLANTED}\n"));
    let malformed = inputs.file("b.conf", format!("[server]\npassword {PLANTED}\n"));
    let topology = inputs.file("t.json", format!(r#"{{"agents": "{url}"}}"#));
    let tests = STATEMENTS.iter().enumerate();
    let tests: String = tests
        .map(|(number, code)| format!("fn test_{number}() {{ {code} }}\n"))
        .collect();
    let tests = inputs.file("a_test.rhai", tests);

    // Words with an upper-case name are environment variables.
    let run = |line: &str| {
        let folder = Folder::new();
        let (variables, words): (Vec<_>, Vec<_>) = line.split(' ').partition(|word| word.starts_with("AGENCYSH_"));
        let variables = variables.iter().filter_map(|word| word.split_once('='));
        let output = output_of(program().current_dir(folder.path()).envs(variables).args(words));
        assert_clean(line, format!("{}{}", output.stdout, output.stderr));
        (output, assert_files_clean(folder.path()))
    };

    for way in [
        format!("--endpoint {agent} --jwt-token {PLANTED}"),
        format!("--endpoint {agent} --jwt-secret-file {file}"),
        format!("--endpoint {agent} --username root --password-file {file}"),
        format!("--endpoint {agent} --server.username root --server.password={PLANTED}"),
        format!("--endpoint {agent} --server.username root --define P={PLANTED} --server.password @P@"),
        format!("--endpoint {agent} --server.username root -c {config}"),
        format!("--endpoint {agent} AGENCYSH_JWT_TOKEN={PLANTED}"),
    ] {
        let way = format!("{way} --log-level all=trace");
        assert_eq!(run(&format!("{way} eval env::options()")).0.code, Some(0), "{way}");
        assert!(run(&format!("{way} dump")).1 > 0, "{way}");

        let reports = "--report junit=a.xml --report jsonl=a.jsonl --legacy-reports legacy";
        let (output, files) = run(&format!("{way} test --no-dump {reports} {tests}"));
        assert_contains(&format!("{output:?}"), "16 failed");
        assert!(files > 3, "{way}");
    }

    for line in [
        format!("--endpoint {url} eval env::options()"),
        format!("--endpoint {url} dump"),
        format!("AGENCYSH_ENDPOINT={url} test {tests}"),
        format!("-c {malformed} eval 1"),
        format!("--topology {topology} status"),
        format!("status {url}"),
        format!("completions {url}"),
        format!("--jwt-secret={PLANTED} status"),
        format!("test --server-option server.jwt-secret={PLANTED} {tests}"),
        url.clone(),
    ] {
        run(&line);
    }

    let mut repl = Repl::start();
    for entry in STATEMENTS {
        repl.run(entry);
    }
    repl.run(&format!(":target {url}"));
    assert_clean("the prompt", repl.run(":target"));
    repl.enter("exit");
    assert_eq!(assert_files_clean(repl.ended().1.path()), 1);
}

#[test]
fn a_secret_argument_is_masked_on_a_later_line_of_its_call() {
    let folder = Folder::new();
    folder.file("a.rhai", "jwt::decode(\n    \"hunter2xyz\", missing(),\n);");
    folder.file(
        "b.rhai",
        "arango::reconnect(\n\"a\",\n\"b\",\n\"c\",\n\"hunter2xyz\" + missing());",
    );
    folder.file(
        "c.js",
        "require('@arangodb/crypto').jwtEncode(\n  'hunter2xyz', missing.x);",
    );

    for file in ["a.rhai", "b.rhai", "c.js"] {
        for command in ["run", "check"] {
            let output = agencysh_in(&folder, &[command, file]);
            let text = format!("{}{}", output.stdout, output.stderr);
            assert_clean(file, &text);
            assert_contains(&text, "SECRET");
        }
    }
}

#[test]
fn assertions_of_javascript_mask_what_they_read_under_a_secret_name() {
    let folder = Folder::new();
    let script = r#"const { expect, assert } = require("chai");
        const { assertEqual, assertNull } = require("jsunity").jsUnity.assertions;
        const user = { name: "ada", password: "hunter" + "2xyz" };
        for (const check of [
            () => assertEqual("", user.password),
            () => assertNull(user["password"]),
            () => expect(user.password).to.equal(""),
            () => expect("").to.equal(user.password),
            () => assert.equal(user.password, ""),
            () => require("chai").assert.equal(user.password, ""),
            () => assertEqual("", user.name),
        ]) {
            try { check(); } catch (error) { print(error.message); }
        }"#;
    folder.file("a.js", script);
    assert_eq!(
        agencysh_in(&folder, &["port", "a.js", "--output", "ported"]).code,
        Some(0)
    );

    for file in ["a.js", "ported/a.rhai"] {
        let output = agencysh_in(&folder, &["--endpoint", "none", "run", file]);
        assert_clean(file, &output.stdout);
        assert_eq!(
            output.stdout.lines().filter(|line| line.contains("SECRET")).count(),
            6,
            "{output:?}"
        );
        assert_contains(&output.stdout, "ada");
    }
}

#[test]
fn only_the_owner_can_read_dumps_and_undo_files() {
    let folder = Folder::new();
    let cluster = embedded(1, 1, 1);
    let agent = cluster.agent_urls().unwrap().remove(0);

    for (command, file) in [
        ("dump --output", "dump.zip"),
        ("set Test/a 1 --undo", "set.json"),
        ("maintenance on --yes --undo", "mode.json"),
    ] {
        let line = format!("--endpoint {agent} {command} {file}");
        let output = agencysh_in(&folder, &line.split(' ').collect::<Vec<_>>());
        assert_eq!(output.code, Some(0), "{output:?}");
        let mode = folder.path().join(file).metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{command}");
    }
}

#[test]
fn load_and_save_stay_inside_the_root() {
    let root = Folder::new();
    let outside = Folder::new();
    let mut repl = Repl::start_with(&["--fs-root", &root.path().to_string_lossy()]);

    for (folder, is_allowed) in [(&outside, false), (&root, true)] {
        let shown = repl.run(&format!(":load {}", folder.file("a.rhai", "1111 * 1111")));
        assert_eq!(shown.contains("1234321"), is_allowed, "{shown}");
        repl.run(&format!(":save {}", folder.path_of("b.rhai")));
        assert_eq!(folder.path().join("b.rhai").exists(), is_allowed);
    }
    repl.leave();
}
