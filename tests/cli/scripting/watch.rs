//! `--watch` of `run` and `test`.

use std::fs::File;
use std::process::Command;

use nix::sys::signal::{Signal, kill};

use crate::running_cluster::RunningCluster;
use crate::support::{Background, Folder, agencysh, assert_exit, pid_of};
use crate::wait::wait_for;

/// The program with `--watch`, in a folder with its output in the files `stdout` and `stderr`.
struct Watch<'a> {
    folder: &'a Folder,
    program: Background,
}

impl<'a> Watch<'a> {
    fn start(folder: &'a Folder, args: &[&str]) -> Self {
        let file = |name| File::create(folder.path().join(name)).unwrap();
        let program = Command::new(env!("CARGO_BIN_EXE_agencysh"))
            .current_dir(folder.path())
            .args(args)
            .stdout(file("stdout"))
            .stderr(file("stderr"))
            .spawn()
            .unwrap();
        Self {
            folder,
            program: Background(program),
        }
    }

    /// Writes a file atomically, because the program would run once more if it saw the file empty.
    fn save(&self, name: &str, content: impl AsRef<[u8]>) {
        let temporary = self.folder.file(&format!("{name}.tmp"), content);
        std::fs::rename(temporary, self.folder.path().join(name)).unwrap();
    }

    /// Waits for the end of this run, and returns stderr so far.
    fn wait_for_run(&self, number: usize) -> String {
        wait_for(&format!("end of run {number}"), || {
            let errors = self.folder.read("stderr");
            if errors.matches("waiting for changes").count() == number {
                Some(errors)
            } else {
                None
            }
        })
    }

    /// Presses Ctrl-C and returns the exit code.
    fn interrupt(&mut self) -> Option<i32> {
        kill(pid_of(&self.program.0), Signal::SIGINT).unwrap();
        self.program.0.wait().unwrap().code()
    }
}

#[test]
fn a_forwarder_runs_again_when_its_port_appears_or_changes() {
    let folder = Folder::new();
    folder.file("a.js", "module.exports = require('./a.rhai');");
    let watch = Watch::start(&folder, &["--endpoint=none", "run", "--watch", "a.js"]);
    assert!(watch.wait_for_run(1).contains("forwards to its port"));

    for number in [2, 3] {
        watch.save("a.rhai", format!("print({number});"));
        watch.wait_for_run(number);
    }
    assert_eq!(folder.read("stdout"), "2\n3\n");
}

#[test]
fn a_script_runs_again_after_a_change_of_its_module() {
    let folder = Folder::new();
    folder.file("inner.rhai", "fn text() { \"one\" }");
    folder.file("helper.rhai", "import \"inner\" as inner; fn text() { inner::text() }");
    let main = "import \"helper\" as helper;\nlet a = agency::current();\na.increment(\"Runs\");\n\
                print(helper::text(), a.get(\"Runs\"), env::args());";
    folder.file("main.rhai", main);
    let mut watch = Watch::start(&folder, &["run", "--watch", "main.rhai", "--watch"]);
    let errors = watch.wait_for_run(1);
    assert!(
        errors.contains("changes to helper.rhai, inner.rhai, main.rhai\n"),
        "{errors}"
    );

    watch.save("inner.rhai", "fn text() {");
    let errors = watch.wait_for_run(2);
    assert!(errors.contains("changed: inner.rhai\nerror[script.syntax]"), "{errors}");

    watch.save("inner.rhai", "fn text() { \"three\" }");
    watch.wait_for_run(3);
    assert_eq!(watch.interrupt(), Some(130));

    // The agency has stayed up.
    assert_eq!(
        folder.read("stdout"),
        "one 1 [ \"--watch\" ]\nthree 2 [ \"--watch\" ]\n"
    );
}

fn ends_with_repeated_line(text: &str) -> bool {
    text.lines()
        .rev()
        .take(2)
        .is_sorted_by(|last, previous| last == previous)
}

#[test]
fn test_files_run_again_when_they_are_affected() {
    let folder = Folder::new();
    folder.file("helper.rhai", "fn value() { 1 }");
    let test = "import \"helper\" as helper;\n\
                fn test_a() { fs::append(\"agents\", agency::current().agents()[0].id + \"\\n\"); }";
    // A simulated cluster is never used again.
    let cluster = "fn cluster() { #{ agents: 1, backend: \"embedded\" } }\n";
    folder.file("a_test.rhai", format!("{cluster}{test}"));
    folder.file("b_test.rhai", "fn test_b() {}");

    let mut watch = Watch::start(&folder, &["test", "--watch"]);
    watch.wait_for_run(1);

    watch.save("helper.rhai", "fn value() { 22 }");
    let errors = watch.wait_for_run(2);
    assert!(errors.contains("changed: helper.rhai\n"), "{errors}");

    // The cluster is used again, unless the agency responds too slowly to be compared.
    let mut runs = 2;
    while !ends_with_repeated_line(&folder.read("agents")) {
        runs += 1;
        assert!(runs < 10, "{}", folder.read("agents"));
        watch.save("helper.rhai", format!("fn value() {{ {} }}", "2".repeat(runs)));
        watch.wait_for_run(runs);
    }

    watch.save("new/c_test.rhai", "fn test_c() {}");
    watch.wait_for_run(runs + 1);
    assert_eq!(watch.interrupt(), Some(130));

    let out = folder.read("stdout");
    let ended = ["a_test.rhai::test_a", "b_test.rhai::test_b", "new/c_test.rhai::test_c"]
        .map(|name| out.matches(&format!("ok      {name}")).count());
    assert_eq!(ended, [runs, 1, 1], "{out}");
}

#[test]
fn options_that_contradict_watch_are_rejected() {
    for (args, problem) in [
        (&["run", "--watch", "-"][..], "--watch: needs a file, not stdin"),
        (&["run", "--watch", "/"], "--watch: '/' is not a regular file"),
        (
            &["test", "--watch", "--shard", "1/2"],
            "'--watch' cannot be used with '--shard",
        ),
    ] {
        let result = agencysh(args);
        assert_exit(&result, 2, problem);
    }
}

#[test]
fn a_suite_in_javascript_runs_again_after_a_change_of_its_module_or_project() {
    let folder = Folder::new();
    folder.file("agencysh.toml", "[cluster]\nagents = 1");
    folder.file("helper.js", "exports.one = () => 1;\n");
    folder.file(
        "suite.js",
        "const jsunity = require('jsunity');\nconst helper = require('./helper');\n\
         function Suite () { return { testOne: function () { assertEqual(1, helper.one()); } }; }\n\
         jsunity.run(Suite);\nreturn jsunity.done();\n",
    );
    let mut watch = Watch::start(&folder, &["test", "--watch", "--no-dump"]);
    watch.wait_for_run(1);
    assert!(!folder.read("stdout").contains("FAILED"));

    watch.save("helper.js", "exports.one = () => 22;\n");
    assert!(watch.wait_for_run(2).contains("changed: helper.js\n"));
    assert!(folder.read("stdout").contains("FAILED"));

    watch.save("agencysh.toml", "[cluster]\nagents = 1 # enough");
    assert!(watch.wait_for_run(3).contains("changed: agencysh.toml\n"));
    assert_eq!(watch.interrupt(), Some(130));
}

#[test]
fn a_script_stays_with_its_cluster_if_the_topology_file_changes() {
    let clusters = [(); 2].map(|()| RunningCluster::start(&["--agents", "1"]));
    let [first, second] = clusters
        .each_ref()
        .map(|cluster| std::fs::read(cluster.file()).unwrap());
    let folder = Folder::new();
    folder.file("t.json", first);
    let code = "agency::increment(`Runs`); cluster::agency().increment(`Runs`);";
    folder.file("a.rhai", code);
    let watch = Watch::start(&folder, &["--topology=t.json", "run", "--watch", "a.rhai"]);
    watch.wait_for_run(1);

    watch.save("t.json", second);
    watch.save("a.rhai", format!("{code} print(agency::get(`Runs`));"));
    watch.wait_for_run(2);
    assert_eq!(folder.read("stdout"), "4\n");
}
