//! Script tests as a test target of Cargo.

use agencysh::TestOptions;
use agencysh::{Harness, Host, Permissions};

const SCRIPT: &str = "
    fn test_one() { print(\"hello\"); }
    fn test_two() {
        throw \"broken\";
    }
    fn test_three() { test::skip(\"not today\"); }
";

struct Scripts(tempfile::TempDir);

impl Scripts {
    fn new(files: &[(&str, &str)]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = folder.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        Self(folder)
    }

    /// Returns the exit code and the output.
    fn run(&self, args: &[&str]) -> (u8, String) {
        let mut output = Vec::new();
        let args = args.iter().map(ToString::to_string);
        let code = Harness::new(self.0.path()).host(Host::builder()).run(args, &mut output);
        (code, String::from_utf8(output).unwrap())
    }
}

#[test]
fn each_function_is_a_test_with_a_result() {
    let scripts = Scripts::new(&[("a_test.rhai", SCRIPT)]);
    let (code, output) = scripts.run(&[]);
    assert_eq!(code, 101, "{output}");
    assert!(output.starts_with("\nrunning 3 tests\n"), "{output}");

    for line in [
        "test a_test.rhai::test_one ... ok\n",
        "test a_test.rhai::test_two ... FAILED\n",
        "test a_test.rhai::test_three ... ignored, not today\n",
        "a_test.rhai:4:9\n",
        "to repeat a_test.rhai with the same seed, set AGENCYSH_SEED=",
        "test result: FAILED. 1 passed; 1 failed; 1 ignored; 0 measured; 0 filtered out",
    ] {
        assert!(output.contains(line), "{line}: {output}");
    }

    assert!(!output.contains("hello"), "passed tests have no output: {output}");
    assert!(scripts.run(&["--nocapture"]).1.contains("    hello\n"));
}

#[test]
fn an_unsupported_test_counts_as_failed_unless_it_is_allowed() {
    let script = r#"fn cluster() { #{ agents: 1 } }
        fn test_a() { cluster::current().leader().request("PUT", "/_admin/debug/failat/x"); }"#;
    let scripts = Scripts::new(&[("a_test.rhai", script)]);

    // Either run fails, because nothing passes.
    for (options, verdict, totals) in [
        (
            TestOptions::default(),
            "... UNSUPPORTED",
            "0 passed; 1 failed; 0 ignored",
        ),
        (
            TestOptions::default().allow_unsupported(),
            "... ignored, unsupported",
            "0 passed; 0 failed; 1 ignored",
        ),
    ] {
        let harness = Harness::new(scripts.0.path())
            .host(Host::builder().permissions(Permissions::all()))
            .options(options);
        let mut output = Vec::new();
        assert_eq!(harness.run(Vec::new(), &mut output), 101);

        let output = String::from_utf8(output).unwrap();
        for part in [verdict, totals, "the failure point \"x\""] {
            assert!(output.contains(part), "{part}: {output}");
        }
    }
}

#[test]
fn tests_can_be_listed_and_filtered() {
    let scripts = Scripts::new(&[("a_test.rhai", SCRIPT), ("sub/b_test.rhai", "fn test_one() {}")]);
    let (code, listed) = scripts.run(&["--list", "--format", "terse"]);
    let expected = "a_test.rhai::test_one: test\na_test.rhai::test_two: test\n\
                    a_test.rhai::test_three: test\nsub/b_test.rhai::test_one: test\n";
    assert_eq!((code, listed.as_str()), (0, expected));

    let (code, output) = scripts.run(&["test_one"]);
    assert_eq!(code, 0, "{output}");
    assert!(
        output.contains("2 passed; 0 failed; 0 ignored; 0 measured; 2 filtered out"),
        "{output}"
    );

    let (code, output) = scripts.run(&["--exact", "sub/b_test.rhai::test_one"]);
    assert_eq!(code, 0);
    assert!(
        output.contains("1 passed;") && output.contains("3 filtered out"),
        "{output}"
    );
    assert!(scripts.run(&["--ignored"]).1.contains("running 0 tests"));
}

#[test]
fn a_file_with_a_syntax_error_is_a_failed_test() {
    let scripts = Scripts::new(&[("a_test.rhai", "fn test_one() {}"), ("b_test.rhai", "fn test_(")]);
    assert_eq!(
        scripts.run(&["--list", "--format=terse"]).1,
        "a_test.rhai::test_one: test\nb_test.rhai: test\n"
    );

    let (code, output) = scripts.run(&[]);
    assert_eq!(code, 101, "{output}");
    assert!(output.contains("test b_test.rhai ... FAILED\n"), "{output}");
    assert!(output.contains("1 passed; 1 failed;"), "{output}");

    let (code, output) = scripts.run(&["b_test.rhai", "--exact"]);
    assert_eq!(code, 101, "{output}");
    assert!(output.contains("0 passed; 1 failed;"), "{output}");
    assert_eq!(scripts.run(&["test_one"]).0, 0);
}

#[test]
fn invalid_paths_and_options_are_reported() {
    let missing = Harness::new("/no/such/folder");
    let mut output = Vec::new();
    assert_eq!(missing.run([], &mut output), 101);
    assert!(String::from_utf8(output).unwrap().contains("/no/such/folder"));
    let (code, output) = Scripts::new(&[]).run(&["--fast"]);
    assert_eq!((code, output.as_str()), (101, "error: unknown option '--fast'\n"));
    assert_eq!(Scripts::new(&[]).run(&[]).0, 101, "nothing has passed");
}
