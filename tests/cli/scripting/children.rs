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
