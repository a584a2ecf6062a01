//! Runs the examples in `docs/scripts.md`.

use crate::support::{Folder, agencysh};

/// The code blocks in this language.
fn blocks(language: &str) -> Vec<&'static str> {
    let begin = format!("```{language}\n");
    let parts = include_str!("../../docs/scripts.md").split(&*begin).skip(1);
    parts.map(|part| part.split("```").next().unwrap()).collect()
}

#[test]
fn the_first_script_prints_the_output_in_its_comments() {
    let folder = Folder::new();
    let result = agencysh(&["run", &folder.file("first.rhai", blocks("rhai")[0])]);
    assert_eq!(
        (result.stdout.as_str(), result.code),
        ("s1\ntrue\n1\n", Some(0)),
        "{}",
        result.stderr
    );
}

#[test]
fn the_error_looks_as_shown() {
    let folder = Folder::new();
    let script = folder.file("first.rhai", blocks("rhai")[0]);
    let result = agencysh(&["run", "--endpoint", "tcp://127.0.0.1:1", &script]);
    let shown = blocks("text")[0].replace("127.0.0.1:8531", "127.0.0.1:1");
    assert_eq!(result.stderr.replace(&script, "first.rhai"), shown);
    assert_eq!(result.code, Some(3));
}

#[cfg(feature = "emulator")]
#[test]
fn the_script_of_logs_prints_terms() {
    let folder = Folder::new();
    let script = folder.file("logs.rhai", blocks("rhai")[1]);
    let result = agencysh(&["run", "--simulated=3,4,1", "--seed", "1", &script]);
    let ends = ["has 3 servers and a leader in term 1", "led again in term 3"];
    let right = result.stdout.lines().zip(ends).all(|(line, end)| line.ends_with(end));
    assert!(
        right && result.stdout.lines().count() == 2,
        "{}{}",
        result.stdout,
        result.stderr
    );
}
