//! `ui`: the page in a headless browser.

use agencysh::unstable::launch_cluster;
use agencysh_cluster::LaunchOptions;
use serde_json::json;

use crate::browser::Browser;
use crate::machine::CHROMIUM;
use crate::page::{MARKUP, RunningPage, dump, planned};
use crate::program::{Folder, agencysh};
use crate::requirements::{Test, tests};
use crate::running_cluster::RunningCluster;

pub(crate) const TESTS: &[Test] = tests! {
    each_view_shows_a_dump_at_any_time_and_names_are_text: [CHROMIUM];
    the_worst_comes_first_and_names_lead_to_their_pages: [CHROMIUM];
    the_overview_follows_the_slider_in_a_file_too: [CHROMIUM];
    a_file_shows_no_other_diagnosis_for_a_moment_that_it_lacks: [CHROMIUM];
    shards_are_not_called_healthy_in_a_part_of_a_tree_or_in_a_broken_collection: [CHROMIUM];
    no_view_is_wider_than_a_phone: [CHROMIUM];
    the_tree_keeps_its_integers_and_its_place_and_finds_what_it_shows: [CHROMIUM];
    each_server_of_a_problem_lists_it: [CHROMIUM];
    what_cannot_be_read_is_shown: [CHROMIUM];
    the_page_updates_with_a_running_agency_and_its_slider_goes_back: [CHROMIUM];
    updates_keep_focus_input_selection_scrolling_and_open_nodes: [CHROMIUM];
    details_stay_open_when_their_finding_is_rendered_again: [CHROMIUM];
    a_stopped_server_is_shown: [CHROMIUM];
    the_page_works_under_the_security_policy_of_its_server: [CHROMIUM];
};

fn each_view_shows_a_dump_at_any_time_and_names_are_text() {
    let folder = Folder::new();
    let page = folder.path_of("page.html");
    let written = agencysh(&["ui", &dump(&folder), "--html", &page]);
    assert_eq!(written.code, Some(0), "{}", written.stderr);

    let mut browser = Browser::start();
    for (view, expected) in [
        (
            "overview",
            vec!["Degraded\nshop/<img", "DBServer0001", "1 of 2 shards healthy"],
        ),
        (
            "overview?at=1",
            vec!["2 of 2 shards healthy", "the state of 2023-11-14 22:13:20 UTC"],
        ),
        ("events?q=onerror", vec!["2023-11-14 22:14:20", MARKUP]),
        ("servers", vec!["\\u202eDBServer0002"]),
        ("server?name=PRMR-1", vec!["DBServer0001", "leads 1, follows 1", MARKUP]),
        (
            &*format!("collection?name=shop/{MARKUP}"),
            vec!["s2\tDegraded", "not in sync"],
        ),
        ("collection?name=shop/missing", vec!["no such collection"]),
        ("jobs", vec!["The agency has no jobs"]),
        (
            "shards",
            vec![MARKUP, "Follower on DBServer0001: not in sync", "\\u202eDBServer0002"],
        ),
        ("shards?at=1&trouble=1", vec!["0 of 2 shards"]),
        (
            "shards?q=s2",
            vec!["1 of 2 shards", "DBServer0001 is planned, but not in sync"],
        ),
        (
            "tree?path=/arango/Plan/__proto__",
            vec!["</script><b>", "2023-11-14 22:13:20"],
        ),
        (
            "tree?q=dbserver0001",
            vec!["6 found", "/arango/Supervision/Health/PRMR-1/ShortName"],
        ),
        (
            "changes?from=1",
            vec!["1 change from 2023-11-14 22:13:20 to 2023-11-14 22:14:20", "PRMR-2:abc"],
        ),
        ("changes?from=1&q=onerror", vec!["1 change from", "/shop/7/s2/servers"]),
        ("changes?q=missing&net=1", vec!["No change matches this filter"]),
        ("changes?from=2&net=1", vec!["The list begins at this moment"]),
    ] {
        browser.open(&format!("file://{page}#{view}"));
        for text in expected {
            browser.wait_for(text);
        }
        assert_eq!(browser.evaluate("document.images.length"), 0, "{view}");
    }
}

/// DBServer0002 fails in entry 3 of 6. It has the only copy of `shop/zebras`, and a follower of `shop/apples`, of a
/// system collection and of a replicated log. A job that would replace it has no free server.
fn outage(folder: &Folder) -> String {
    let both = json!(["PRMR-1", "PRMR-2"]);
    let only = json!(["PRMR-2"]);
    let mut entries = serde_json::Map::new();
    for (id, name, servers) in [(1, "_graphs", &both), (2, "apples", &both), (3, "zebras", &only)] {
        let shard = format!("s{id}");
        let factor = servers.as_array().unwrap().len();
        let plan = planned(id, name, factor, &json!({ &shard: servers }));
        entries.insert(format!("/arango/Plan/Collections/shop/{id}"), plan);
        let current = json!({ shard: { "servers": servers } });
        entries.insert(format!("/arango/Current/Collections/shop/{id}"), current);
    }

    let health = |name| json!({ "Status": "GOOD", "ShortName": name });
    let participants = json!({ "PRMR-1": {}, "PRMR-2": {} });
    let cluster = json!({ "/arango": {
        "Plan": {
            "DBServers": { "PRMR-1": "none", "PRMR-2": "none" }, "Databases": { "shop": {} },
            "ReplicatedLogs": { "shop": { "9": { "participantsConfig": { "participants": participants } } } },
        },
        "Supervision": { "Health": { "PRMR-1": health("DBServer0001"), "PRMR-2": health("DBServer0002") } },
        "Current": {}, "Target": {}, "Sync": {}, "InitDone": true,
    } });
    let job = json!({
        "type": "failedFollower", "jobId": "7", "database": "shop", "collection": "2", "shard": "s2",
        "fromServer": "PRMR-2",
    });
    let requests = [
        cluster,
        entries.into(),
        json!({ "/arango/Supervision/Health/PRMR-2/Status": "FAILED" }),
        json!({ "/arango/Plan/Version": 2 }),
        json!({ "/arango/Plan/Version": 3 }),
        json!({ "/arango/Target/ToDo/7": job }),
    ];
    let log = requests.iter().zip(1_i64..).map(|(request, index)| {
        json!({ "_key": index, "term": 1, "epoch_millis": 1_700_000_040_000 + index * 60_000, "request": request })
    });
    folder.file("outage.json", json!({ "log": log.collect::<Vec<_>>() }).to_string())
}

fn click(browser: &mut Browser, selector: &str) {
    browser.evaluate(&format!("document.querySelector({}).click()", json!(selector)));
}

fn the_worst_comes_first_and_names_lead_to_their_pages() {
    let folder = Folder::new();
    let mut browser = Browser::start();
    let page = RunningPage::start(&[&outage(&folder)]);

    browser.open(&format!("http://{}/", page.address));
    browser.wait_for("Unavailable\nshop/zebras\nDegraded\nshop/apples\n1 system collection");
    let worst = browser
        .evaluate("document.querySelector('.problem').innerText")
        .to_string();
    for part in ["shop/zebras", "22:17:00 UTC", "only copy", "start DBServer0002"] {
        assert!(worst.contains(part), "{part}: {worst}");
    }
    let requested = "performance.getEntriesByType('resource').some(({ name }) => /history|details/.test(name))";
    assert_eq!(
        browser.evaluate(requested),
        false,
        "the first view needs only the summary"
    );

    click(&mut browser, ".problem a[href^='#server']");
    browser.wait_for("leads 1, follows 2");
    click(&mut browser, "td a[href$=apples]");
    browser.wait_for("Replication factor\n2");
    browser.wait_for("Why it waits\nno DB-server is free");

    click(&mut browser, "nav a[href='#shards']");
    browser.wait_for("2 of 3 shards");
    let shards = "[...document.querySelectorAll('.id')].map(id => id.innerText)";
    assert_eq!(browser.evaluate(shards), json!(["s3", "s2"]));
    click(&mut browser, ".heading a");
    browser.wait_for("s1");

    click(&mut browser, "nav a[href='#logs']");
    browser.wait_for("1 replicated log");
    browser.wait_for("Follower on DBServer0002: server lost");
}

fn the_overview_follows_the_slider_in_a_file_too() {
    let folder = Folder::new();
    let dump = outage(&folder);
    let file = folder.path_of("page.html");
    assert_eq!(agencysh(&["ui", &dump, "--html", &file]).code, Some(0));
    let mut browser = Browser::start();
    let page = RunningPage::start(&[&dump]);

    for address in [format!("http://{}/", page.address), format!("file://{file}")] {
        browser.open(&address);
        browser.wait_for("1 open job");
        click(&mut browser, ".event-mark.error");
        browser.wait_for("22:17:00 UTC, after entry 3. Back");
        browser.wait_for("0 of 3 shards healthy");

        click(&mut browser, "[aria-label='Next write']");
        browser.wait_for("after entry 4. Back");

        click(&mut browser, "[aria-label='Previous event']");
        click(&mut browser, "[aria-label='Previous event']");
        browser.wait_for("3 of 3 shards healthy");
    }
}

fn shards_are_not_called_healthy_in_a_part_of_a_tree_or_in_a_broken_collection() {
    let folder = Folder::new();
    let mut broken = planned(2, "broken", 1, &json!({ "s2": ["PRMR-1"] }));
    // This makes it an edge collection, which lacks its edge indexes.
    broken["type"] = json!(3);
    let collections = json!({ "1": planned(1, "valid", 1, &json!({ "s1": ["PRMR-1"] })), "2": broken });
    let tree = json!({ "arango": { "Plan": {
        "DBServers": { "PRMR-1": "none" }, "Databases": { "shop": {} }, "Collections": { "shop": collections },
    } } });
    let mut browser = Browser::start();
    let page = RunningPage::start(&[&folder.file("plan.json", tree.to_string())]);

    browser.open(&format!("http://{}/#shards", page.address));
    browser.wait_for("no edge index");
    let headings = "[...document.querySelectorAll('.heading .badge')].map(badge => badge.innerText)";
    assert_eq!(browser.evaluate(headings), json!(["Degraded", "Unknown"]));
}

fn no_view_is_wider_than_a_phone() {
    let folder = Folder::new();
    let mut browser = Browser::start();
    let page = RunningPage::start(&[&outage(&folder)]);
    browser.resize(390, 800);

    let views = [
        "overview", "events", "servers", "shards", "logs", "jobs", "tree", "changes",
    ];
    for view in views
        .into_iter()
        .chain(["server?name=PRMR-2", "collection?name=shop/apples"])
    {
        browser.open(&format!("http://{}/#{view}", page.address));
        browser.wait_until("document.querySelector('main[aria-busy=false]')");
        let too_wide = "[...document.querySelectorAll('html, header, nav, main, footer')]
            .filter(part => part.scrollWidth > 390).map(part => part.tagName)";
        assert_eq!(browser.evaluate(too_wide), json!([]), "{view}");
    }
}

fn what_cannot_be_read_is_shown() {
    let cluster = RunningCluster::start(&["--agents", "3", "--dbservers", "1"]);
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--topology", cluster.file()]);
    browser.open(&format!("http://{}/", page.address));
    browser.wait_for("3 of 3 agents up");

    for agent in ["agent1", "agent2"] {
        assert_eq!(cluster.control(&["kill", agent]).code, Some(0));
    }
    browser.wait_for("Cannot read ");
    browser.wait_for("1 of 3 agents up");
}

fn the_page_updates_with_a_running_agency_and_its_slider_goes_back() {
    let agency = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let endpoint = agency.agent_urls().unwrap().remove(0);
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--endpoint", &endpoint]);

    browser.open(&format!("http://{}/#tree?path=/arango/Target/Note", page.address));
    browser.wait_for("Live");
    browser.wait_for("This key does not exist");

    for value in ["first", "second"] {
        let set = agencysh(&["set", "Target/Note", value, "--endpoint", &endpoint]);
        assert_eq!(set.code, Some(0), "{}", set.stderr);
        browser.wait_for(&format!("\"{value}\""));
    }

    click(&mut browser, "[aria-label='Previous write']");
    browser.wait_for("Note\n\"first\"");
    drop(page);
    browser.wait_for("agencysh has ended");
}

fn updates_keep_focus_input_selection_scrolling_and_open_nodes() {
    let agency = launch_cluster(LaunchOptions::embedded(1, 0, 0)).unwrap();
    let endpoint = agency.agent_urls().unwrap().remove(0);
    let set = |path: &str, value: &str| {
        let result = agencysh(&["set", path, value, "--endpoint", &endpoint]);
        assert_eq!(result.code, Some(0), "{}", result.stderr);
    };
    let keys: serde_json::Map<_, _> = (0..200).map(|n| (format!("key{n}"), json!(n))).collect();
    set("Many", &json!(keys).to_string());

    let mut browser = Browser::start();
    let page = RunningPage::start(&["--endpoint", &endpoint]);

    // The node is far from the selected one, in a parent that was opened by a click.
    browser.open(&format!("http://{}/#tree", page.address));
    browser.wait_for("Many\n200");
    browser.evaluate("document.querySelector('[data-key=\"/arango/Many\"]').click()");
    browser.evaluate("list = document.querySelector('.rows'); list.focus(); list.scrollTop = 2600");
    browser.wait_for("key110\n110");
    browser.evaluate("getSelection().selectAllChildren(list.querySelector('[data-key$=key110] .key'))");
    set("Many/key111", "changed");
    browser.wait_for("key111\n\"changed\"");
    let kept = browser.evaluate("[document.activeElement === list, list.scrollTop, `${getSelection()}`]");
    assert_eq!(kept, json!([true, 2600, "key110"]));

    // The cursor is in the middle of a typed text.
    browser.open(&format!("http://{}/#changes", page.address));
    browser.wait_for("/arango/Many/key111");
    browser.evaluate(
        "field = document.querySelector('input[type=search]'); field.focus();
        document.execCommand('insertText', false, 'many'); field.setSelectionRange(2, 2)",
    );
    set("Many/key5", "typed");
    browser.wait_for("\"typed\"");
    let kept = browser.evaluate("[document.activeElement === field, field.value, field.selectionStart]");
    assert_eq!(kept, json!([true, "many", 2]));

    // The focus is on a link whose own text changes.
    browser.open(&format!("http://{}/#overview", page.address));
    browser.wait_for("0 open jobs");
    browser.evaluate("document.querySelector('.totals [data-key=jobs]').focus()");
    set("Target/Failed/1", "{}");
    browser.wait_for("0 open jobs, 1 failed");
    assert_eq!(
        browser.evaluate("document.activeElement.innerText"),
        "0 open jobs, 1 failed"
    );
}

fn details_stay_open_when_their_finding_is_rendered_again() {
    let folder = Folder::new();
    let job = json!({ "type": "moveShard", "jobId": 1 });
    let tree = json!({ "arango": {
        "Plan": { "Version": 1, "Databases": {}, "Collections": {}, "DBServers": {} },
        "Current": { "Version": 1, "Databases": {}, "Collections": {} },
        "Supervision": { "Health": {} },
        "Target": { "ToDo": { "1": job, "2": job } },
    } });
    let mut browser = Browser::start();
    let page = RunningPage::start(&[&folder.file("dump.json", tree.to_string())]);
    browser.open(&format!("http://{}/#overview", page.address));
    browser.wait_for("Evidence: 2 paths");

    // The links of the finding get the new parameter.
    let after = browser.evaluate(
        "const summary = () => document.querySelector('summary[data-key^=job-malformed]');
        const before = summary();
        before.click();
        before.focus();
        location.hash = 'overview?from=1';
        new Promise(resolve => addEventListener('hashchange', resolve))
            .then(() => [summary() !== before, summary().parentNode.open, document.activeElement === summary()])",
    );

    assert_eq!(after, json!([true, true, true]));
}

fn a_stopped_server_is_shown() {
    let args = ["--agents", "1", "--dbservers", "2", "--supervision-grace-period", "1"];
    let cluster = RunningCluster::start(&args);
    let mut browser = Browser::start();
    let page = RunningPage::start(&["--topology", cluster.file()]);
    browser.open(&format!("http://{}/#overview", page.address));
    browser.wait_for("2 of 2 servers good");
    assert_eq!(cluster.control(&["kill", "DBServer0002"]).code, Some(0));
    browser.wait_for("1 of 2 servers good");
    browser.wait_for("DBServer0002 FAILED");
}

fn the_page_works_under_the_security_policy_of_its_server() {
    let folder = Folder::new();
    let page = RunningPage::start(&[&dump(&folder)]);
    let mut browser = Browser::start();

    browser.open(&format!("http://{}/#shards", page.address));
    browser.wait_for("2 shards");
}

fn the_tree_keeps_its_integers_and_its_place_and_finds_what_it_shows() {
    let folder = Folder::new();
    let tree = json!({ "arango": {
        "Ids": { "Large": u64::MAX, "Odd\u{202e}": 1 },
        "Plan": { "DBServers": { "PRMR-1": "none" } },
        "Supervision": { "Health": { "PRMR-1": { "ShortName": "DBServer0001" } } },
    } });
    let dump = folder.file("tree.json", tree.to_string());
    let file = folder.path_of("page.html");
    assert_eq!(agencysh(&["ui", &dump, "--html", &file]).code, Some(0));
    let page = RunningPage::start(&[&dump]);
    let mut browser = Browser::start();

    for address in [format!("http://{}/", page.address), format!("file://{file}")] {
        browser.open(&format!("{address}#tree"));
        browser.wait_for("Supervision");
        for key in ["Ids", "Plan"] {
            click(&mut browser, &format!("[data-key='/arango/{key}']"));
        }
        browser.evaluate("location.hash = '#servers'");
        browser.wait_until("!document.querySelector('.browser')");
        browser.evaluate("history.back()");
        browser.wait_for("18446744073709551615");

        for (query, found) in [
            ("551615", "Ids/Large"),
            ("u202e", "Ids/Odd"),
            ("dbserver0001", "DBServers/PRMR-1"),
        ] {
            browser.evaluate(&format!("location.hash = '#tree?q={query}'"));
            browser.wait_for(found);
        }
    }
}

fn each_server_of_a_problem_lists_it() {
    let folder = Folder::new();
    let ids = ["PRMR-1", "PRMR-2", "PRMR-3", "PRMR-4", "PRMR-5"];
    let for_each =
        |value: serde_json::Value| json!(serde_json::Map::from_iter(ids.map(|id| (id.into(), value.clone()))));
    let tree = json!({ "arango": {
        "Plan": {
            "DBServers": for_each(json!("none")), "Databases": { "shop": {} },
            "Collections": { "shop": { "1": planned(1, "orders", 5, &json!({ "s1": ids })) } },
        },
        "Current": { "Collections": { "shop": { "1": { "s1": { "servers": ids } } } } },
        "Supervision": { "Health": for_each(json!({ "Status": "FAILED" })) },
    } });
    let page = RunningPage::start(&[&folder.file("tree.json", tree.to_string())]);
    let mut browser = Browser::start();
    for id in ids {
        browser.open(&format!("http://{}/#server?name={id}", page.address));
        browser.wait_until("document.querySelector('.problems .unavailable')");
    }
}

fn a_file_shows_no_other_diagnosis_for_a_moment_that_it_lacks() {
    // A long name that does not compress soon fills the file.
    let numbers = std::iter::successors(Some(1_u64), |n| Some(n * 48_271 % 2_147_483_647));
    let name: String = numbers.take(30_000).map(|n| n.to_string()).collect();
    let server = json!({
        "/arango/Plan/DBServers/PRMR-1": "none",
        "/arango/Supervision/Health/PRMR-1": { "Status": "GOOD", "ShortName": "DBServer0001", "Endpoint": name },
    });
    let requests = std::iter::once(server).chain((2..=40).map(|n| json!({ "/arango/Plan/Version": n })));
    let log = requests
        .zip(1_u64..)
        .map(|(request, index)| json!({ "_key": index, "epoch_millis": index * 1000, "request": request }));

    let folder = Folder::new();
    let dump = folder.file("log.json", json!({ "log": log.collect::<Vec<_>>() }).to_string());
    let file = folder.path_of("page.html");
    assert_eq!(agencysh(&["ui", &dump, "--html", &file]).code, Some(0));

    let mut browser = Browser::start();
    browser.open(&format!("file://{file}#servers?at=10"));
    browser.wait_for("no room for the diagnosis after entry 10");
    browser.wait_until("!document.querySelector('table, .notice-past')");
    click(&mut browser, "main p:last-child a");
    browser.wait_for("Back to the latest");
    browser.wait_for("DBServer0001");
}
