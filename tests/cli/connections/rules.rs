//! What a script may do although it runs on one cluster: it owns its arguments, its environment and its modules.

use crate::support::{Folder, agencysh_in, assert_exit, assert_prints, embedded, output_of, program};

const UNREACHABLE: &str = "tcp://127.0.0.1:1";

#[test]
fn after_the_script_only_our_protective_options_are_refused() {
    let folder = Folder::new();
    folder.file("a.rhai", "print(env::args().len() - 1)");
    folder.file("staging.json", r#"{"agents": [{"endpoint": "tcp://127.0.0.1:2"}]}"#);
    folder.file("staging.conf", "[server]\nendpoint = tcp://127.0.0.1:2\n");
    let run = |args: &[&str]| {
        let mut shell = program();
        shell.current_dir(folder.path()).env("AGENCYSH_ENDPOINT", UNREACHABLE);
        output_of(shell.args(args))
    };

    for argument in [
        "https://127.0.0.1:2",
        "--host=tcp://127.0.0.1:2",
        "staging.json",
        "--endpoints",
        "-endpoint",
        "--define=PORT=2",
        "--configuration=missing.conf",
    ] {
        assert_eq!(run(&["a.rhai", "word", argument]).stdout, "1\n", "{argument}");
    }
    for (argument, advice) in [
        ("--read-only", "`--read-only`"),
        ("--readonly", "`--read-only`"),
        ("--jwtsecretfile=secret", "`--jwt-secret-file "),
        ("--configuration=staging.conf", "`--configuration FILE`"),
    ] {
        assert_exit(&run(&["a.rhai", "word", argument]), 2, advice);
        assert_eq!(run(&["a.rhai", "word", "--", argument]).code, Some(0), "{argument}");
    }

    let execute = |argument| run(&["--javascript.execute-string", "print(1)", "word", argument]);
    assert_eq!(execute("staging.json").stdout, "1\n");
    assert_exit(&execute("--readonly"), 2, "`--read-only`");
}
