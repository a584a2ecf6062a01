//! Follows the examples in the README, as a new user does. Its Rust program is a documentation test of the crate.

use crate::markdown;
use crate::repl::Repl;
use crate::support::{Folder, assert_contains};
use crate::walkthrough::run_page;

const README: &str = include_str!("../../../README.md");

#[test]
fn commands_work_in_their_order() {
    // Above the first heading are only the commands of Cargo that build the program and run this test.
    let (introduction, examples) = README.split_once("\n## ").unwrap();
    assert_eq!(markdown::examples(introduction, "sh").len(), 1);

    let folder = Folder::new();
    run_page(examples, &folder, &[("AGENCYSH_SEED", "1")]);

    assert!(folder.path().join("owner.rhai").exists());
}

#[test]
fn the_repl_answers_as_shown() {
    let session = markdown::examples(README, "text").remove(0);
    let (_prompt, session) = session.split_once("> ").unwrap();
    let (entry, answer) = session.trim_end().split_once('\n').unwrap();

    let mut repl = Repl::start();
    assert_contains(&repl.run(entry), answer);
    repl.enter("exit");
    assert_eq!(repl.ended().0, 0);
}
