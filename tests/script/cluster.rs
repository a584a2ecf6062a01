//! Clusters that scripts launch, attach to, inspect and stop.

use std::path::Path;

use agencysh::unstable::Target;
use agencysh::{Host, Permissions, Script};
use agencysh_cluster::LaunchOptions;

/// Runs a script with `assert`, a folder and the program in scope. Returns the host, which owns the launched servers.
fn run_in(folder: &Path, script: &str) -> Host {
    run_on(Target::None, folder, script)
}

fn run_on(target: Target, folder: &Path, script: &str) -> Host {
    let host = Host::builder()
        .permissions(Permissions::all())
        .target(target)
        .seed(1)
        .build()
        .unwrap();
    let script = format!(
        "import \"assert\" as assert;\nimport \"agency/servers\" as servers;\nimport \"wait\" as wait;\n\
         let folder = {:?};\nlet program = {:?};\n{script}",
        folder.to_string_lossy(),
        env!("CARGO_BIN_EXE_agencysh"),
    );

    if let Err(error) = host.run(Script::text("test", &script)) {
        panic!("{error}");
    }
    host
}

fn run(script: &str) {
    let folder = tempfile::tempdir().unwrap();
    run_in(folder.path(), script);
}

/// Runs a script in virtual time; the clusters that it launches are simulated.
fn simulate(script: &str) {
    let folder = tempfile::tempdir().unwrap();
    run_on(LaunchOptions::simulated(1, 0, 0).into(), folder.path(), script);
}

/// Spec: M11
#[test]
fn an_even_number_of_agents_is_rejected_before_anything_is_created() {
    run(r#"
        for backend in ["processes", "embedded"] {
            for agents in [0, 2] {
                let options = #{ agents: agents, backend: backend };
                if backend == "processes" { options.root = folder + "/root"; }
                assert::throws(|| cluster::launch(options), "usage.agency_size");
            }
        }
        assert(!fs::exists(folder + "/root"));
        let error = assert::throws(|| cluster::launch(#{ dbserver: 1 }), "argument.invalid");
        assert(error.message.contains("did you mean 'dbservers'?"));
        assert::throws(|| cluster::launch(#{ backend: "embedded", tls: true }), "cluster.unsupported");
    "#);
}

/// Spec: M10, M14
#[test]
fn the_default_is_three_agents_and_options_are_not_modified() {
    simulate(
        r#"
        let options = #{};
        let c = cluster::launch(options);
        assert::equal(options, #{});
        assert::equal(c.servers().map(|server| server.role), ["agent", "agent", "agent"]);
        let snapshot = c.snapshot();
        assert::equal(snapshot.agencyConfig.supervision, true);
        assert::equal(snapshot.agencyConfig.waitForSync, false);
        assert::equal(snapshot.options.dump_agency_on_error, true);
        assert(c.agency().exists("Plan/Version"));
    "#,
    );
}

/// Spec: M12
#[test]
fn a_cluster_attached_by_its_snapshot_has_the_same_data() {
    simulate(
        r#"
        let c = cluster::launch(#{ agents: 3, dbservers: 1, coordinators: 1 });
        let first = c.snapshot();
        let files = fs::list(folder);
        let again = cluster::adopt(first);
        assert::equal(again.snapshot(), first);
        let twice = cluster::adopt(again.snapshot());
        assert::equal(twice.snapshot(), first);
        assert::equal(twice.servers("agent").len(), 3);

        assert::equal(twice.number, c.number);
        assert::equal(fs::list(folder), files);
        assert::equal(twice.agency().leader(), c.agency().leader());

        assert::throws(|| twice.find("dbserver1").suspend(), "cluster.not_ours");
        assert::throws(|| twice.shutdown(), "cluster.not_ours");

        // Without a process to look at, a suspended server cannot be told from one that is cut off.
        c.find("dbserver1").suspend();
        assert::equal(cluster::adopt(c.snapshot()).find("dbserver1").state(), "unreachable");
    "#,
    );
}

/// Spec: M13
#[test]
fn a_snapshot_has_secrets_only_on_request() {
    run(r#"
        let c = cluster::launch(#{
            agents: 1, program: program, root: folder + "/root", output_directory: folder + "/out",
            jwt_secret: "open-sesame-0123456789",
        });
        let shown = json::stringify(c.snapshot());
        assert(!shown.contains("open-sesame"));

        let whole = c.snapshot(#{ secrets: true });
        assert(json::stringify(whole).contains("open-sesame"));

        // With the secret the servers accept requests.
        let again = cluster::adopt(whole);
        assert::equal(again.snapshot(#{ secrets: true }), whole);
        assert::equal(again.agency().leader(), c.agency().leader());
        let agent = again.find("agent1");
        assert::equal(agent.request("GET", "/_api/agency/config").code, 200);
        let stranger = #{ headers: #{ Authorization: "bearer x" } };
        assert::equal(agent.request("GET", "/_api/agency/config", stranger).code, 401);
        assert::equal(c.agency().request("GET", "/_api/agency/config", stranger).code, 401);

        // The processes can be signalled, too.
        agent.suspend();
        wait::poll(|| c.find("agent1").state() == "suspended" || agent.state() == "suspended");
        agent.resume();
        agent.kill();
        assert::equal(agent.state(), "stopped");
        wait::poll(|| !c.check_alive().is_empty());
    "#);
}

/// Spec: M81
#[test]
fn servers_start_and_stop_in_order_and_maintenance_comes_first() {
    let folder = tempfile::tempdir().unwrap();
    let wrapper = folder.path().join("wrapper");
    // The wrapper records when each server starts and ends.
    let text = format!(
        "#!/bin/sh\ncase \"$*\" in *PRIMARY*) role=dbserver;; *COORDINATOR*) role=coordinator;; *) role=agent;; esac\n\
         echo \"start $role\" >> {folder}/order\n\
         {program} \"$@\" &\nchild=$!\ntrap 'kill -TERM $child' TERM\n\
         wait $child\nwait $child\ncode=$?\necho \"end $role\" >> {folder}/order\nexit $code\n",
        folder = folder.path().display(),
        program = env!("CARGO_BIN_EXE_agencysh"),
    );

    std::fs::write(&wrapper, text).unwrap();
    let executable = std::os::unix::fs::PermissionsExt::from_mode(0o755);
    std::fs::set_permissions(&wrapper, executable).unwrap();

    run_in(
        folder.path(),
        r#"
        let c = cluster::launch(#{
            agents: 1, dbservers: 2, coordinators: 1, program: folder + "/wrapper", output_directory: folder + "/out",
        });
        let report = c.shutdown();
        assert::equal(report.killed, []);
        assert::equal(report.crashes, []);
        assert(report.maintenance);
        assert(fs::exists(report.dump));
        assert(report.dump.ends_with(`agencydump_${c.number}.zip`));

        let order = fs::read(folder + "/order").split("\n").filter(|line| line != "");
        assert::equal(order[0], "start agent");
        // The order of these lines is up to the scheduler.
        let members = order.extract(1, 3);
        members.sort();
        assert::equal(members, ["start coordinator", "start dbserver", "start dbserver"]);
        assert::equal(order.extract(4), ["end coordinator", "end dbserver", "end dbserver", "end agent"]);
        assert::equal(c.servers().map(|server| server.state()), ["stopped", "stopped", "stopped", "stopped"]);
        assert::throws(|| c.find("agent1").restart(), "cluster.wrong_state");
        "#,
    );
}

/// Spec: M82
#[test]
fn only_processes_killed_by_others_are_reported_as_crashed() {
    let folder = tempfile::tempdir().unwrap();
    run_in(
        folder.path(),
        r#"
        let c = cluster::launch(#{
            agents: 1, dbservers: 1, program: program, root: folder + "/root", output_directory: folder + "/out",
        });
        let dbserver = c.find("dbserver1");
        dbserver.kill();
        assert::equal(dbserver.status().exit_status, #{ signal: 9 });
        assert::equal(dbserver.status().pid, ());

        dbserver.restart();
        dbserver.stop();
        assert::equal(c.check_alive(), []);

        let agent = c.find("agent1");
        fs::write(folder + "/root/agent1/alubsan.log.agencysh.1", "heap-use-after-free");
        process::kill(agent.status().pid, process::SIGKILL);
        wait::poll(|| !c.check_alive().is_empty(), #{ timeout: 60 });
        let crash = c.check_alive()[0];
        assert::equal([crash.server, crash.pid, crash.signal], ["agent1", agent.status().pid, 9]);
        assert(crash.log.contains("serves at"));

        // Crash files are moved from the server's folder to the output directory.
        assert::equal(crash.files, [`${folder}/out/agent1_${crash.pid}_alubsan.log.agencysh.1`]);
        assert::equal(agent.state(), "crashed");
        "#,
    );
}

/// Spec: M82
#[test]
fn a_crash_can_expire_the_scripts_deadline_with_a_reason() {
    run(r#"
        let c = cluster::launch(#{
            agents: 1, program: program, root: folder + "/root", output_directory: folder + "/out",
            on_crash: "deadline",
        });
        let pid = c.find("agent1").status().pid;
        process::kill(pid, process::SIGABRT);
        let error = assert::throws(|| { sleep(60); sleep(60); }, "deadline.script");
        assert(error.message.contains(`agent1 (process ${pid}) crashed: signal 6`));
    "#);
}

/// Spec: ME8
#[test]
fn a_stopped_server_has_no_pid_and_reports_its_exit() {
    run(r#"
        let servers = [
            cluster::launch(#{ agents: 1, dbservers: 1, program: program, root: folder + "/root" }),
            cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 1 }),
        ].map(|c| c.find("dbserver1"));
        for server in servers {
            let before = server.status().pid;
            server.stop();
            assert::equal([server.state(), server.status().pid, server.status().exit_status.exit], ["stopped", (), 0]);
            server.restart();
            assert(server.status().pid != () && server.status().pid != before);
        }
    "#);
}

/// Spec: M83
#[test]
fn a_restarted_instance_keeps_its_identity_and_is_monitored_again() {
    run(r#"
        let c = cluster::launch(#{
            agents: 1, dbservers: 1, program: program, root: folder + "/root", output_directory: folder + "/out",
            arguments: #{ dbserver: ["--log.level", "all=info"] },
        });
        let dbserver = c.find("dbserver1");
        let before = dbserver.status();
        dbserver.restart(["--log.level", "all=debug"]);
        let after = dbserver.status();
        assert(before.pid != after.pid);
        for key in ["port", "data_dir", "id", "name", "url"] {
            assert::equal(before[key], after[key]);
        }

        // New options replace old ones and are kept.
        let levels = |words| words.filter(|word| word == "--log.level").len();
        assert::equal(levels.call(after.arguments), 1);
        assert("all=debug" in after.arguments && !("all=info" in after.arguments));
        dbserver.restart();
        assert("all=debug" in dbserver.status().arguments);

        process::kill(dbserver.status().pid, process::SIGABRT);
        wait::poll(|| !c.check_alive().is_empty(), #{ timeout: 60 });
        assert::equal(c.check_alive()[0].signal, 6);
        assert::equal(servers::revive_all(#{ cluster: c }).map(|server| server.name), ["dbserver1"]);
        assert::equal(c.add_dbserver().name, "dbserver2");
        assert::equal(c.servers("dbserver").len(), 2);
    "#);
}

#[test]
fn a_cluster_launched_by_another_process_is_attached_by_its_topology() {
    run(r#"
        let ours = cluster::launch(#{ agents: 1, dbservers: 1, program: program, root: folder + "/root" });
        let c = cluster::adopt(folder + "/root/topology.json");
        assert::equal(c.backend, "attached");
        assert(c.capabilities().control);

        c.find("dbserver1").suspend();
        assert::equal(ours.find("dbserver1").state(), "suspended");
        c.find(ours.find("dbserver1").id).resume();
        c.find("dbserver1").kill();
        assert::equal(c.find("dbserver1").status().exit_status, #{ signal: 9 });
        c.find("dbserver1").restart();
        assert::equal(c.find("dbserver1").state(), "running");

        // An option that the server rejects is not kept.
        assert::throws(|| c.find("dbserver1").restart(["--no-such-option", "1"]));
        assert("--no-such-option" !in ours.find("dbserver1").status().arguments);

        assert::throws(|| c.add_dbserver(), "cluster.not_ours");
        assert::throws(|| cluster::adopt(folder + "/none.json"), "cluster.no_topology");

        let adopted = cluster::adopt(#{ agents: [ours.find("agent1").endpoint] });
        assert::throws(|| adopted.find("agent1").suspend(), "cluster.not_ours");
        assert::throws(|| cluster::current(), "cluster.not_ours");
    "#);
}

/// Spec: ME15
#[test]
fn servers_use_ports_of_the_given_range() {
    run(r#"
        let c = cluster::launch(#{ agents: 1, dbservers: 1, program: program, ports: [23000, 23400] });
        for server in c.servers() {
            assert(server.port >= 23000 && server.port < 23400);
        }
    "#);
}

/// Spec: ME15
#[test]
fn a_server_that_cannot_listen_is_reported_with_its_port() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap();
    run(&format!(
        r#"
        let arguments = #{{ agent: ["--server.endpoint", "tcp://{address}"] }};
        let options = #{{ agents: 1, program: program, arguments: arguments, root: folder + "/root" }};
        let error = assert::throws(|| cluster::launch(options), "cluster.port_taken");
        assert(error.message.contains("agent1 cannot listen on {address}"), error.message);
    "#
    ));
}

/// Spec: ME15
#[cfg(target_os = "linux")]
#[test]
fn a_server_keeps_its_port_while_it_is_down() {
    run(r#"
        for backend in ["embedded", "processes"] {
            let c = cluster::launch(#{
                backend: backend, agents: 1, dbservers: 1, program: program, output_directory: folder,
            });
            let server = c.find("dbserver1");
            server.kill();
            assert(!(net::port_free(server.port) || net::can_connect(server.port)));
            server.restart();
            assert(net::can_connect(server.port));
            c.shutdown();
        }
    "#);
}

#[test]
fn settings_are_applied_to_all_agents_and_can_be_restored() {
    simulate(
        r#"
        let c = cluster::launch(#{ agents: 3 });
        let before = c.configure_agents(#{ supervision_delay_add_follower: 4, supervision_grace_period: 7.5 });
        assert::equal(before.keys(), ["agent1", "agent2", "agent3"]);
        assert::equal(before.agent2, #{ supervision_delay_add_follower: 0, supervision_grace_period: 10.0 });
        let during = c.configure_agents(before);
        assert::equal(during.agent3, #{ supervision_delay_add_follower: 4, supervision_grace_period: 7.5 });

        assert::throws(|| c.configure_agents(#{ supervision_delay_add_follower: -1 }), "argument.invalid");
        assert::throws(|| c.configure_agents(#{ delay: 1 }), "argument.invalid");

        // All agents are tried even if one does not respond.
        c.find("agent2").stop();
        assert::equal(c.configure_agents(#{ supervision_ok_threshold: 4 }).keys(), ["agent1", "agent3"]);

        let levels = c.set_log_level("agent", "agency", "trace");
        assert::equal(levels.keys(), ["agent1", "agent3"]);
        assert::equal(c.set_log_level((), "agency", levels.agent1).agent1, "trace");
        assert::throws(|| c.set_log_level("agents", "agency", "info"), "argument.invalid");
    "#,
    );
}

#[test]
fn servers_are_partitioned_by_name_id_or_handle() {
    simulate(
        r#"
        let c = cluster::launch(#{ agents: 1, dbservers: 1 });
        assert(c.capabilities().faults);
        let server = c.find("dbserver1");
        let status = || c.agency().get(`Supervision/Health/${server.id}/Status`);
        assert::equal(status.call(), "GOOD");

        for member in [server, server.short_name] {
            c.partition([[member]]);
            sleep(15);
            assert::equal(status.call(), "FAILED");
            c.heal();
            sleep(10);
            assert::equal(status.call(), "GOOD");
        }

        let error = assert::throws(|| c.partition([["dbserver1"], ["dbserver7"]]), "cluster.unknown_server");
        assert(error.message.contains("'dbserver7'"));
        let error = assert::throws(|| c.partition([["dbserver1", server.id]]), "argument.invalid");
        assert(error.message.contains("'dbserver1' is named twice"));
        assert::throws(|| c.partition(["dbserver1"]), "argument.type");
        assert::throws(|| c.partition([[7]]), "argument.type");

        assert(c.shutdown(#{ dump: false }).clean);
        assert::throws(|| c.partition([]), "cluster.wrong_state");
        assert::throws(|| c.heal(), "cluster.wrong_state");
    "#,
    );
}

#[test]
fn partitions_between_processes_are_unsupported() {
    run(r#"
        let c = cluster::launch(#{ agents: 1, program: program, root: folder + "/root" });
        let adopted = cluster::adopt(#{ agents: ["tcp://127.0.0.1:1"] });
        for unsupported in [c, adopted] {
            assert(!unsupported.capabilities().faults);
            let error = assert::throws(|| unsupported.partition([["agent1"]]), "cluster.unsupported");
            assert::equal(error.error_num, 9);
            assert(error.message.contains("simulated or embedded"));
            unsupported.heal();
        }
    "#);
}

#[test]
fn a_server_is_found_by_any_name_and_listed_until_it_is_removed() {
    simulate(
        r#"
        let c = cluster::launch(#{ agents: 1, dbservers: 4 });
        for number in 1..=4 {
            assert::equal(c.find(`DBServer000${number}`).name, `dbserver${number}`);
        }

        let server = c.find("dbserver4");
        for name in [server, server.id, server.url, `shop-${server.id.to_lower()}-5d1c0a`] {
            assert::equal(c.find(name), server);
        }
        let host = server.url.split("/")[2].split(":")[0];
        assert::contains(assert::throws(|| c.find(host), "cluster.unknown_server").message, "several servers");
        assert::throws(|| c.find(cluster::current().leader()), "cluster.unknown_server");

        server.kill();
        assert(server in c.servers());
        c.agency().remove(`Plan/DBServers/${server.id}`);
        assert(server !in c.servers());
    "#,
    );
}

#[test]
fn an_agent_is_healthy_while_it_knows_the_leader() {
    simulate(
        r#"
        let c = cluster::launch(#{});
        let agent = c.leader();
        c.partition([[agent]]);
        time::sleep(5);
        assert::throws(|| agent.wait_until_healthy(#{ timeout: 2 }), "wait.timeout");
        assert::throws(|| c.wait_until_healthy(#{ timeout: 2 }), "wait.timeout");

        c.heal();
        agent.wait_until_healthy();
    "#,
    );
}

#[test]
fn an_error_of_the_agency_names_the_operation_and_the_key() {
    simulate(
        r#"
        let agency = agency::current();
        cluster::current().leader().kill();
        let context = assert::throws(|| agency.set("Test/x", 1, #{ timeout: 1 })).context;
        assert::equal([context.op, context.key], ["set", "/arango/Test/x"]);
    "#,
    );
}

/// Spec: M15
#[test]
fn the_endpoint_of_an_agent_gives_servers_that_cannot_be_controlled() {
    let folder = tempfile::tempdir().unwrap();
    let _owner = run_in(
        folder.path(),
        r#"
        let c = cluster::launch(#{ backend: "embedded", agents: 1, dbservers: 2 });
        fs::write(folder + "/url", c.leader().url);
    "#,
    );
    let url = std::fs::read_to_string(folder.path().join("url")).unwrap();
    let endpoint = agencysh_client::http::Endpoint::parse(&url).unwrap();

    run_on(
        Target::agency(vec![endpoint], agencysh_client::ClientAuth::None),
        folder.path(),
        r#"
        let c = cluster::current();
        assert::equal(c.servers().map(|server| server.name), ["agent1", "dbserver1", "dbserver2"]);
        let server = c.find("DBServer0002");
        assert::equal(server, cluster::current().find("dbserver2"));
        assert::equal(server.health(), "GOOD");
        assert::equal(json::parse(server.request("GET", "/_admin/server/id").body).id, server.id);
        assert::throws(|| server.kill(), "cluster.not_ours");

        c.agency().set(`Target/MapUniqueToShortID/${server.id}/ShortName`, "DBServer0007");
        assert::equal(c.find("DBServer0007").to_debug(), "Server(dbserver2/DBServer0007)");
        assert(dump::agency(c, #{ output: folder + "/named.zip" }).archive.ends_with("/named.zip"));
    "#,
    );
}

#[test]
fn processes_start_without_a_supervision() {
    run(r#"
        let options = #{ backend: "processes", agents: 1, dbservers: 1, coordinators: 0, supervision: false };
        let cluster = cluster::launch(options + #{ program: program });
        assert::equal(cluster.find("dbserver1").health(), ());
    "#);
}
