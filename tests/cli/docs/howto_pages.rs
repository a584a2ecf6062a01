//! Runs the commands of the how-to pages, in their order.
//!
//! These pages speak of the reader's own cluster and files. The tests provide them, and put their names in the place
//! of those in the page.

use crate::markdown::examples;
use crate::support::Folder;
use crate::walkthrough::run_page;

/// Starts a small cluster, and writes the URLs of two servers into the files `agent` and `coordinator`.
const CLUSTER: &str = r#"
agencysh cluster up --agents 1 --dbservers 1 --coordinators 1 --topology t.json &
agencysh eval --topology t.json 'cluster::current().servers("agent")[0].url' > agent
agencysh eval --topology t.json 'cluster::current().servers("coordinator")[0].url' > coordinator
"#;

/// Replaces texts in a page. Each must be there, or the page has changed under the test.
fn replaced(page: &str, replacements: &[(&str, &str)]) -> String {
    replacements.iter().fold(page.to_owned(), |page, (old, new)| {
        assert!(page.contains(old), "the page no longer has {old:?}");
        page.replace(old, new)
    })
}

/// Runs a page. Before the first place with each text of `steps`, it runs the commands that the page takes for granted.
fn run(page: &str, steps: &[(&str, &str)], replacements: &[(&str, &str)]) {
    let mut page = page.to_owned();
    for (text, commands) in steps {
        let place = page
            .find(text)
            .unwrap_or_else(|| panic!("the page no longer has {text:?}"));
        page.insert_str(place, &format!("\n```sh\n{commands}\n```\n\n"));
    }

    run_page(&replaced(&page, replacements), &Folder::new(), &[]);
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_testing_guide_works_as_shown() {
    run(include_str!("../../../docs/guides/testing.md"), &[], &[]);
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_chaos_guide_works_as_shown() {
    run(include_str!("../../../docs/guides/chaos.md"), &[], &[]);
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_documents_guide_works_as_shown() {
    run(include_str!("../../../docs/guides/documents.md"), &[], &[]);
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_replace_arangosh_guide_works_as_shown() {
    run(include_str!("../../../docs/guides/replace_arangosh.md"), &[], &[]);
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_restrictions_guide_works_as_shown() {
    run(include_str!("../../../docs/guides/restrictions.md"), &[], &[]);
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_porting_guide_works_as_shown() {
    let suite = r#"
mkdir suites
echo 'const jsunity = require("jsunity");' > suites/one.js
echo 'function Suite() { return { testSum: function () { assertEqual(2, 1 + 1); } }; }' >> suites/one.js
echo 'jsunity.run(Suite); return jsunity.done();' >> suites/one.js
printf '[cluster]\nagents = 1\n' > suites/agencysh.toml
"#;
    run(
        include_str!("../../../docs/guides/porting.md"),
        &[("# Porting", suite)],
        &[("run FILE.js", "run suites/one.js"), (" DIR ", " suites ")],
    );
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_editors_guide_works_as_shown() {
    let scripts = "mkdir scripts; echo 'let x=1;' | tee old.rhai > scripts/one.rhai";
    run(
        include_str!("../../../docs/guides/editors.md"),
        &[("# Editors", scripts)],
        &[("\ncargo xtask vscode\n", "\n# needs Node.js and Visual Studio Code\n")],
    );
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_dumps_guide_works_as_shown() {
    let dump = r#"
echo 'let a = agency::current(); a.get("Plan"); time::sleep(40); a.set("Supervision/Shards/s417", 9001);' > lock.rhai
echo 'fs::rename(dump::agency(cluster::current()).archive, "dump.zip");' >> lock.rhai
agencysh run --simulated=1,2,1 --seed 1 lock.rhai
"#;
    let change = "agencysh set Target/Note changed";
    run(
        include_str!("../../../docs/guides/dumps.md"),
        &[
            ("# Dumps", CLUSTER),
            ("If you cannot reach", "echo secret > password.txt"),
            ("## Read a dump", dump),
            ("### Compare", change),
        ],
        &[
            ("AGENCYSH_ENDPOINT=http://127.0.0.1:8531", "AGENCYSH_TOPOLOGY=t.json"),
            ("http://127.0.0.1:8531", "$(cat agent)"),
            ("http://127.0.0.1:8529", "$(cat coordinator)"),
            ("15:09:23", "00:00:30"),
            ("--at 10m", "--at 10s"),
            ("4711", "20"),
        ],
    );
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_inspect_guide_works_as_shown() {
    let dumps = r"
agencysh dump --topology t.json --output before.zip
agencysh dump --topology t.json --output after.zip
cp after.zip dump.zip
";

    // These commands serve until Ctrl-C, so they go to the background once they have printed their address.
    let page = include_str!("../../../docs/guides/inspect.md");
    let block = examples(page, "sh").remove(0);
    let commands = block.lines().map(|line| line.split(" # ").next().unwrap());
    let served: Vec<String> = commands
        .map(|command| format!("$ {command} --no-open &\n…http://127.0.0.1:…\n"))
        .collect();

    run(
        &page.replace(&format!("sh\n{block}"), &format!("console\n{}", served.concat())),
        &[
            ("# Inspect", CLUSTER),
            ("# Inspect", "export AGENCYSH_TOPOLOGY=t.json"),
            ("## See a cluster", dumps),
        ],
        &[("http://127.0.0.1:8531", "$(cat agent)")],
    );
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_maintenance_guide_works_as_shown() {
    let cluster = r#"
agencysh cluster up --agents 1 --dbservers 4 --coordinators 2 --topology t.json &
export AGENCYSH_TOPOLOGY=t.json
echo 'let avoid = [cluster::current().find("DBServer0004").id];' > create.rhai
echo 'let made = db::create(env::args()[0], #{ replicationFactor: 2, avoidServers: avoid });' >> create.rhai
echo 'made.shard("any").wait_until_in_sync(); print(made.shards()[0].name);' >> create.rhai
agencysh eval 'cluster::current().find("DBServer0001").id' > first
agencysh eval 'cluster::current().find("DBServer0003").id' > third
"#;
    let stop = r#"
agencysh cluster kill DBServer0003
agencysh eval 'cluster::current().find("DBServer0003").wait_until_failed()'
"#;
    let shard = "agencysh run create.rhai movable > shard";

    // The supervision would replace the leader by itself, so it is stopped, and its verdict is written for it.
    let lose_leader = r"
agencysh run create.rhai leaderless > shard
agencysh server resign DBServer0002
agencysh maintenance on --for 600
agencysh cluster kill DBServer0001
agencysh set Supervision/Health/$(cat first)/Status FAILED
";
    let miss_a_write = r#"agencysh eval 'db::collection("leaderless").insert(#{})'"#;
    let shop = r#"
agencysh eval 'db::create_database("shop", #{ replicationFactor: 2 })'
agencysh eval 'db::use_database("shop"); db::create("orders").shard("any").wait_until_in_sync()'
agencysh eval 'cluster::current().wait_until_healthy()'
"#;

    run(
        include_str!("../../../docs/guides/maintenance.md"),
        &[
            ("# Maintenance", cluster),
            ("## Restart a server", shop),
            ("Then stop the server", stop),
            ("## Move shards", shard),
            ("## A shard has lost", lose_leader),
            ("## A follower stays", miss_a_write),
        ],
        &[
            ("export AGENCYSH_ENDPOINT=http://127.0.0.1:8531", ""),
            ("s1234", "$(cat shard)"),
            ("PRMR-3", "'$(cat third)'"),
            // Nobody is there to answer the questions.
            ("\nagencysh server resign", "\nagencysh server resign --yes"),
            ("\nagencysh server maintenance", "\nagencysh server maintenance --yes"),
            ("\nagencysh server clean-out", "\nagencysh server clean-out --yes"),
            ("\nagencysh server remove", "\nagencysh server remove --yes"),
            ("\nagencysh maintenance on", "\nagencysh maintenance on --yes"),
            ("\nagencysh maintenance off", "\nagencysh maintenance off --yes"),
            ("\nagencysh shard move", "\nagencysh shard move --yes"),
            ("--max 20", "--yes --max 20"),
            ("DBServer0002  # promotes", "DBServer0002 --yes # promotes"),
            ("DBServer0001\n```", "DBServer0001 --yes\n```"),
            ("collection set shop", "collection set --yes shop"),
        ],
    );
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_connecting_guide_works_as_shown() {
    let script = "echo 'print(agency::current().leader());' > script.rhai";
    let secured = r#"
agencysh cluster down --topology t.json
echo secret > secret.txt
agencysh cluster up --agents 1 --tls --jwt-secret-file secret.txt --data d --topology tls.json &
agencysh eval --topology tls.json 'cluster::current().servers("agent")[0].url' > secured
cp d/ca.pem ca.pem
"#;
    run(
        include_str!("../../../docs/guides/connecting.md"),
        &[
            ("# Connecting", CLUSTER),
            ("# Connecting", script),
            ("## With authentication", secured),
            ("## To servers that", "agencysh cluster down --topology tls.json"),
        ],
        &[
            // `export` would not expand the value
            ("export AGENCYSH_ENDPOINT", "AGENCYSH_ENDPOINT"),
            ("8531\nagencysh status\n", "8531 agencysh status\n"),
            ("http://127.0.0.1:8531", "$(cat agent)"),
            ("http://10.0.0.1:8531", "$(cat agent)"),
            ("http://10.0.0.2:8531", "$(cat agent)"),
            ("https://10.0.0.1:8531", "$(cat secured)"),
            // These two need other machines. The tests in `networks.rs` use the same options.
            ("```sh\nssh", "```text\nssh"),
            ("```sh\nkubectl", "```text\nkubectl"),
        ],
    );
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_clusters_guide_works_as_shown() {
    let endpoint = r#"$(agencysh eval --topology t.json 'cluster::current().servers("agent")[0].endpoint')"#;
    run(
        include_str!("../../../docs/guides/clusters.md"),
        &[],
        &[
            ("ssl://127.0.0.1:35087", endpoint),
            // The tests need no other programs.
            ("### Use curl\n\n```sh\n", "### Use curl\n\n```sh\n# needs curl\n"),
            // The single agents go to the background once they lead.
            ("127.0.0.1:8531", "127.0.0.1:0"),
            ("sh\nagencysh arangod", "console\n$ agencysh arangod"),
            ("./agent\n", "./agent &\n…is the leader…\n"),
            ("false\n```", "false &\n…is the leader…\n```"),
        ],
    );
}

#[test]
#[ignore = "run by .ci/run: replays a page"]
fn the_compatibility_page_works_as_shown() {
    run(include_str!("../../../docs/reference/compatibility.md"), &[], &[]);
}
