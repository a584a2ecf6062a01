//! Which servers a run uses. Python and pytest have tests for the same table of settings.

use agencysh::HostBuilder;
use serde_json::Value;

use crate::support::{Folder, agencysh_in, assert_exit, assert_prints, output_of, program};

#[test]
fn explicit_settings_give_the_same_target_in_each_front_end() {
    let folder = Folder::new();
    let table: Value =
        serde_json::from_str(&include_str!("targets.json").replace("FILE", &folder.path_of("t.json"))).unwrap();
    folder.file("t.json", table["topology"].to_string());
    let probe = table["probe"].as_str().unwrap();

    for row in table["rows"].as_array().unwrap() {
        let options = Vec::from_iter(row["options"].as_str().unwrap().split(' '));
        let of_program = agencysh_in(&folder, &[&options[..], &["eval", probe]].concat());
        // The C library passes its settings to this function.
        let of_library = HostBuilder::from_json(&row["settings"]);

        match row["target"].as_str() {
            Some(target) => {
                assert_prints(&of_program, &format!("{target}\n"));
                assert_eq!(
                    of_library.unwrap().build().unwrap().eval_as::<String>(probe).unwrap(),
                    target
                );
            }
            None => {
                assert_exit(&of_program, 2, "cannot be");
                assert!(of_library.is_err(), "{row}");
            }
        }
    }
}

#[test]
fn a_run_that_was_meant_for_running_servers_fails_at_its_first_use_of_one() {
    let folder = Folder::new();
    let file = folder.file("a.conf", "[server]\nusername = root\n");
    for first_use in [
        "agency::current()",
        "cluster::current()",
        "db::collections()",
        "http::get(`/`)",
    ] {
        let code = format!("print(1); {first_use}");
        for (command, cause) in [
            (
                program().arg("--server.database=shop"),
                "--server.database needs an endpoint",
            ),
            (program().args(["-c", &file]), "--server.username needs an endpoint"),
            (
                program().env("AGENCYSH_ENDPOINT", ""),
                "AGENCYSH_ENDPOINT is set but empty",
            ),
            (
                program().env("AGENCYSH_TOPOLOGY", ""),
                "AGENCYSH_TOPOLOGY is set but empty",
            ),
        ] {
            let result = output_of(command.args(["eval", &code]));
            assert_exit(&result, 1, cause);
            assert_eq!(result.stdout, "1\n");
        }
    }
}
