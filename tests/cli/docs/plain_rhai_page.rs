//! Runs each example of `docs/explanation/plain_rhai.md` on a plain engine and with the program.

use std::sync::{Arc, Mutex};

use rhai::module_resolvers::FileModuleResolver;
use rhai::{Engine, EvalAltResult};

use crate::markdown::examples;
use crate::support::{Folder, agencysh_in};

const PAGE: &str = include_str!("../../../docs/explanation/plain_rhai.md");

/// The lines that a script has printed, and its error.
struct Outcome {
    lines: Vec<String>,
    error: Option<String>,
}

impl Outcome {
    /// The page has the whole output, but only the beginning of an error.
    fn mismatch(mut self, stated: &str) -> Option<String> {
        let printed = self.lines.join(" ");
        let has_failed = self.error.is_some();
        self.lines.extend(self.error);
        let actual = self.lines.join(" ");

        let states_error = stated.len() > printed.len();
        if actual.starts_with(stated) && stated.starts_with(&printed) && states_error == has_failed {
            return None;
        }
        Some(format!("the page says: {stated}\nthe result is: {actual}"))
    }
}

fn on_plain_engine(example: &str, folder: &Folder) -> Outcome {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&lines);
    let mut engine = Engine::new();
    engine.on_print(move |line| sink.lock().unwrap().push(line.to_owned()));
    engine.set_module_resolver(FileModuleResolver::new_with_path(folder.path()));
    engine.register_fn("assert", |holds: bool| -> Result<(), Box<EvalAltResult>> {
        if holds { Ok(()) } else { Err("assertion failed".into()) }
    });

    let call = test_function(example).unwrap_or_default();
    let result = engine.run(&format!("{example}{call}"));
    Outcome {
        lines: lines.lock().unwrap().clone(),
        error: result.err().map(|error| error.unwrap_inner().to_string()),
    }
}

fn with_program(example: &str, folder: &Folder) -> Outcome {
    let is_test = test_function(example).is_some();
    folder.file("example_test.rhai", example);
    let result = agencysh_in(folder, &[if is_test { "test" } else { "run" }, "example_test.rhai"]);

    // The test runner writes its report to stdout.
    let printed = if is_test { "" } else { &result.stdout };
    let report = if is_test { &result.stdout } else { &result.stderr };
    Outcome {
        lines: printed.lines().map(str::to_owned).collect(),
        error: report.find("error[").map(|start| report[start..].to_owned()),
    }
}

/// Returns `test_name()` if the example is a test.
fn test_function(example: &str) -> Option<&str> {
    let (signature, _) = example.strip_prefix("fn ")?.split_once(' ')?;
    if signature.starts_with("test_") {
        Some(signature)
    } else {
        None
    }
}

#[test]
fn each_example_has_the_stated_results_in_plain_rhai_and_in_agencysh() {
    let folder = Folder::new();
    let mut mismatches = Vec::new();
    for section in PAGE.split("\n### ").skip(1) {
        assert!(section.contains("// agencysh: "), "no example in {section}");

        for example in &examples(section, "rhai") {
            let Some((_, results)) = example.split_once("// Rhai: ") else {
                let module = example.lines().next().unwrap().strip_prefix("// ").unwrap();
                folder.file(module, example);
                continue;
            };

            let (plain, ours) = results.trim_end().split_once("\n// agencysh: ").unwrap();
            assert_ne!(plain, ours);
            mismatches.extend(on_plain_engine(example, &folder).mismatch(plain));
            mismatches.extend(with_program(example, &folder).mismatch(ours));
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n\n"));
}
