//! Inputs and outputs of runs: arguments, seeds, sinks, deadlines.

use std::time::Duration;

use agencysh::{Host, LaunchOptions, Script};
use agencysh_test_support::markdown::examples;
use serde_json::json;

use crate::{CapturedLines, eval_json};

const NUMBERS: &str = "[random::int32(), random::digits(9), random::choose([1, 2, 3, 4, 5, 6])]";

#[test]
fn arguments_of_the_host_are_defaults_for_its_runs() {
    let host = Host::builder().arguments(["-v", "shop"]).build().unwrap();
    assert_eq!(eval_json(&host, "env::args()"), json!(["-v", "shop"]));
    let outcome = host.run(Script::text("a", "env::args()").arguments(["other"])).unwrap();
    assert_eq!(outcome.to_json().unwrap(), json!(["other"]));
    assert_eq!(eval_json(&host, "env::args()"), json!(["-v", "shop"]));
}

#[test]
fn a_file_gets_arguments_and_its_functions_can_be_called() {
    let folder = tempfile::tempdir().unwrap();
    let script = folder.path().join("a.rhai");
    std::fs::write(&script, "fn twice(x) { x * 2 }\ntwice(parse_int(env::args()[0]))").unwrap();
    let host = Host::builder().build().unwrap();
    assert_eq!(
        host.run(Script::file(&script).arguments(["21"]))
            .unwrap()
            .to_json()
            .unwrap(),
        42
    );
    assert_eq!(host.call("twice", json!([1.5])).unwrap(), 3.0);
    assert_eq!(
        host.call("twice", json!(4)).unwrap(),
        8,
        "a single value is the only argument"
    );
    assert_eq!(
        host.call("twice", json!([])).unwrap_err().kind(),
        "script.unknown_function"
    );

    let missing = host.run_file(folder.path().join("b.rhai")).unwrap_err();
    assert!(missing.message().contains("b.rhai"), "{missing}");
}

#[test]
fn hosts_with_the_same_seed_have_the_same_random_numbers() {
    let host = |seed| Host::builder().seed(seed).build().unwrap();
    let first = host(7);
    let second = host(7);
    let third = host(8);
    let numbers = eval_json(&first, NUMBERS);
    assert_eq!(numbers, eval_json(&second, NUMBERS));
    assert_ne!(numbers, eval_json(&third, NUMBERS));
    assert_ne!(
        numbers,
        eval_json(&first, NUMBERS),
        "the sequence continues in the next run"
    );

    let unseeded = || Host::builder().build().unwrap();
    assert_ne!(eval_json(&unseeded(), NUMBERS), eval_json(&unseeded(), NUMBERS));
}

#[test]
fn output_notes_and_log_lines_go_to_their_sinks() {
    let printed = CapturedLines::default();
    let noted = CapturedLines::default();
    let logged = CapturedLines::default();
    let print = printed.clone();
    let note = noted.clone();
    let log = logged.clone();
    let host = Host::builder()
        .output(move |text| print.push(text))
        .notes(move |line| note.push(line))
        .log_sink(move |record| {
            log.push(&format!("{} {}", record.topic, record.message));
        })
        .build()
        .unwrap();

    host.eval("print(1, [2]); log::warn(\"agency\", \"careful\")").unwrap();
    assert_eq!(printed.all(), ["1 [ 2 ]\n"]);
    assert_eq!(logged.all(), ["agency careful"]);
    assert_eq!(noted.all(), [] as [&str; 0]);
}

#[test]
fn a_deadline_that_the_script_sets_counts_as_one() {
    let own = Host::builder().build().unwrap();
    let error = own.eval("time::set_deadline(0.01); loop { sleep(0.01) }").unwrap_err();
    assert!(error.is_deadline(), "{error}");
    assert_eq!(error.stop(), None);
}

#[test]
fn a_value_without_a_json_representation_is_an_error() {
    let host = Host::builder().build().unwrap();
    assert!(host.eval("|x| x + 1").unwrap().to_json().is_err());
    host.run(Script::text("a.rhai", "fn f() { |x| x }")).unwrap();
    let error = host.call("f", json!([])).unwrap_err();
    assert_eq!(error.error_num(), Some(10), "{error}");
}

#[test]
fn the_javascript_of_the_page_on_embedding_runs_without_permissions() {
    let page = include_str!("../../docs/guides/embedding.md");
    let code = examples(page, "js").remove(0);
    let script = tempfile::NamedTempFile::with_suffix(".js").unwrap();
    std::fs::write(&script, code).unwrap();

    let printed = CapturedLines::default();
    let sink = printed.clone();
    let builder = Host::builder().target(LaunchOptions::embedded(1, 3, 1));
    let host = builder.output(move |text| sink.push(text)).build().unwrap();
    host.run_file(&script).unwrap();
    assert_eq!(printed.all().concat(), "2 followers\n");
}

#[test]
fn the_translation_of_the_main_file_is_part_of_its_run() {
    let folder = tempfile::tempdir().unwrap();
    let [long, short] = ["long.js", "short.js"].map(|name| folder.path().join(name));
    // A translation that is not stopped ends with a syntax error.
    std::fs::write(&long, "a = [1, 2].length;\n".repeat(10_000) + ")").unwrap();
    std::fs::write(&short, "var a = [1, 2].length;\n".repeat(100)).unwrap();

    let host = Host::builder().build().unwrap();
    let stop = || host.run(Script::file(&long).deadline(Duration::from_nanos(1)));
    assert!(stop().unwrap_err().is_deadline());
    host.run_file(&short).unwrap();
    assert!(stop().unwrap_err().is_deadline());
    assert!(host.check_file(&short).unwrap().is_empty());
}
