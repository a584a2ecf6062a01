//! Follows the examples in the README, as a new user does.

use crate::support::Folder;
use crate::walkthrough::run_page;

#[test]
fn examples_work_in_their_order_in_an_empty_folder() {
    // above this heading are only the commands of Cargo that build the program and run this test
    let (introduction, examples) = include_str!("../../README.md").split_once("\n## Examples\n").unwrap();
    assert!(introduction.contains("export PATH="));
    assert_eq!(introduction.matches("```sh").count(), 1);

    let folder = Folder::new();
    run_page(examples, &folder, &[("AGENCYSH_SEED", "1")]);

    assert!(folder.path().join("dump.zip").exists());
}
