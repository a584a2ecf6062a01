//! `init`: the first files of a project.

use crate::support::{Folder, agencysh_in};

#[test]
fn a_new_project_passes_the_commands_of_its_workflow() {
    let folder = Folder::new();
    let created = agencysh_in(&folder, &["init"]);
    assert_eq!(
        (created.code, created.stdout.lines().count()),
        (Some(0), 4),
        "{created:?}"
    );

    // One seed is enough to see that the options exist.
    let workflow = folder.read(".github/workflows/agencysh.yml");
    let workflow = workflow.replace("--seeds 10", "--seeds 1");
    let commands: Vec<&str> = workflow
        .lines()
        .filter_map(|line| line.trim().strip_prefix("- run: agencysh "))
        .collect();
    assert_eq!(commands.len(), 3);
    for command in commands {
        let result = agencysh_in(&folder, &command.split(' ').collect::<Vec<_>>());
        assert_eq!(result.code, Some(0), "{command}: {result:?}");
    }
}

#[test]
fn the_workflow_caches_the_program_before_a_test_can_fail() {
    let folder = Folder::new();
    agencysh_in(&folder, &["init"]);

    let workflow = folder.read(".github/workflows/agencysh.yml");
    let steps = ["cache/restore@", "install --locked", "cache/save@", "- run: agencysh"];
    let positions = steps.map(|step| workflow.find(step).expect(step));
    assert!(positions.is_sorted(), "{workflow}");
}

#[test]
fn the_page_about_tests_shows_the_first_test() {
    let folder = Folder::new();
    agencysh_in(&folder, &["init"]);

    let text = folder.read("tests/failover_test.rhai");
    let code = &text[text.find("fn ").unwrap()..];
    assert!(
        include_str!("../../../../docs/guides/testing.md").contains(code),
        "{code}"
    );
}

#[test]
fn nothing_is_overwritten() {
    let folder = Folder::new();
    let own = folder.file("my project/agencysh.toml", "# mine\n");
    let elsewhere = folder.path().join("elsewhere");
    std::fs::create_dir(folder.path().join("my project/tests")).unwrap();
    std::os::unix::fs::symlink(&elsewhere, folder.path().join("my project/tests/failover_test.rhai")).unwrap();

    let result = agencysh_in(&folder, &["init", "my project"]);

    let verbs: Vec<&str> = result
        .stdout
        .lines()
        .map(|line| line.split(' ').next().unwrap())
        .collect();
    assert_eq!(
        (result.code, verbs),
        (Some(0), vec!["kept", "kept", "created", "created"]),
        "{result:?}"
    );
    assert_eq!(result.stderr, "next: agencysh test 'my project'\n");
    assert_eq!(std::fs::read_to_string(own).unwrap(), "# mine\n");
    assert!(!elsewhere.exists());
}

#[test]
fn git_ignores_the_output_directory() {
    let folder = Folder::new();
    agencysh_in(&folder, &["init"]);
    assert!(folder.read(".gitignore").ends_with("\n/out/\n"));
    assert!(!agencysh_in(&folder, &["init"]).stdout.contains("created"));

    folder.file(".gitignore", "/target\n");
    agencysh_in(&folder, &["init"]);
    assert_eq!(folder.read(".gitignore"), "/target\n");
    assert_eq!(folder.read("out/.gitignore"), "*\n");
}
