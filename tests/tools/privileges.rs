//! `agencysh arangod --uid`, which only root can use.

use crate::machine::{ROOT, as_root_in_group};
use crate::requirements::{Test, tests};

pub(crate) const TESTS: &[Test] = tests! {
    a_server_with_another_user_leaves_the_groups_of_root: [ROOT];
};

/// Starts a server, and prints its groups once it has changed its user. The test itself may not signal that process.
const SCRIPT: &str = r#"
    "$0" arangod --uid 987003 --gid 987004 --agency.activate true --agency.size 1 \
        --server.authentication false --server.endpoint tcp://127.0.0.1:0 >&2 &
    trap 'kill $!; wait' EXIT
    until grep -q '^Uid:.987003' /proc/$!/status; do
        kill -0 $! || exit
        sleep 0.05
    done
    grep ^Groups: /proc/$!/status
"#;

fn a_server_with_another_user_leaves_the_groups_of_root() {
    let mut command = as_root_in_group("4242", "timeout");
    command.args(["60", "sh", "-c", SCRIPT, env!("CARGO_BIN_EXE_agencysh")]);
    let output = command.output().unwrap();

    let stdout = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(stdout.trim(), "Groups:\t987004", "{stderr}");
}
