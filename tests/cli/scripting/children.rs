//! The programs and the scripts that a script starts.

use crate::support::{Folder, agencysh_in, assert_prints};

#[test]
fn both_outputs_can_go_to_one_file() {
    let folder = Folder::new();
    for stderr in ["file: `log`", "file: `./log`", "file: `log`, append: true"] {
        let script = format!(
            "let files = #{{ stdout: #{{ file: `log` }}, stderr: #{{ {stderr} }} }};
             process::run(`sh`, [`-c`, `echo a >&2; echo b; printf c >&2`], files);
             fs::read(`log`)"
        );
        assert_prints(&agencysh_in(&folder, &["eval", &script]), "a\nb\nc\n");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn the_runner_ends_a_leftover_child_with_its_descendants() {
    let folder = Folder::new();
    let script = "
        fn cluster() { #{ agents: 1, backend: `embedded` } }
        fn test_a() {
            process::start(`sh`, [`-c`, `sleep 100 >/dev/null 2>&1 & echo $! >new; mv new pid; wait`]);
            wait::poll(|| fs::exists(`pid`));
        }";
    folder.file("a_test.rhai", script);
    agencysh_in(&folder, &["test", "a_test.rhai"]);

    let pid = std::fs::read_to_string(folder.path_of("pid")).unwrap();
    // A process that has ended has no command line, even before it is reaped.
    assert_eq!(
        std::fs::read(format!("/proc/{}/cmdline", pid.trim())).unwrap_or_default(),
        b""
    );
}
