//! Law 2, *checked means required*: if a second client acts between two requests of a call, the result is that of some
//! order of the two, or an error.
//!
//! The test does not say which results are right. It finds them by running the two clients one after the other.

use std::cell::OnceCell;
use std::rc::Rc;
use std::sync::{Arc, mpsc};
use std::time::Duration;

use agencysh::HostError;
use agencysh::rhai::Dynamic;
use serde_json::Value;

use crate::gate::{Exchange, Interception};
use crate::once::outcome;
use crate::operation::{Exemption, Operation, Subject, row};
use crate::runner::Law;
use crate::world::World;

/// A call that takes longer has waited for something that the second client has made impossible.
const MAX_DURATION: Duration = Duration::from_secs(100);

#[derive(Clone, Copy)]
enum RivalTurn {
    First,
    BeforeRequest(usize),
    Last,
}

#[derive(derive_more::Debug)]
struct Case {
    rival: String,
    request: usize,
    /// The endings of both orders, which the cases of one rival share.
    #[debug(skip)]
    serial: Rc<OnceCell<[Ending; 2]>>,
}

#[derive(Debug, PartialEq)]
struct Ending {
    summary: Value,
    times_applied: Option<f64>,
    /// The results of the call and of a rival that does the same, if they can be compared.
    results: Vec<Value>,
}

#[test]
fn what_was_checked_is_required() {
    let law = Law {
        test: "checked::",
        agents: 1,
        sampled_in_full: &["agency::shift", "state::update", "logs::create", "log::bump_term"],
        sample_step: 30,
        cases,
        check,
    };
    law.check_table();
}

fn cases(world: &mut World, operation: &Operation) -> Vec<Case> {
    let removal = match operation.subject {
        Subject::Keys => Some(r#"agency.remove("Test/own")"#),
        Subject::Log => Some("log.drop()"),
        Subject::Job => Some("agency.remove(`Target/ToDo/${job.id}`)"),
        Subject::Shard => Some(r#"db::collection("orders").drop()"#),
        // A server that runs cannot be removed.
        Subject::Servers => None,
    };
    let mut rivals = Vec::from_iter(operation.rivals.iter().copied().chain(removal).map(str::to_owned));
    if operation.effect.is_some() && !operation.is_exempt(Exemption::SameCall) {
        rivals.push(operation.call());
    }

    let requests = world.requests_of(operation).len();
    let mut cases = Vec::new();
    for rival in rivals {
        let serial = Rc::default();
        cases.extend((0..requests).map(|request| Case {
            rival: rival.clone(),
            request,
            serial: Rc::clone(&serial),
        }));
    }
    cases
}

fn check(world: &mut World, operation: &Operation, case: &Case) {
    let (ending, error) = race(world, operation, &case.rival, RivalTurn::BeforeRequest(case.request));
    if operation.effect.is_none() && !operation.is_result_compared {
        return;
    }

    let orders = [RivalTurn::First, RivalTurn::Last];
    let serial = case
        .serial
        .get_or_init(|| orders.map(|turn| race(world, operation, &case.rival, turn).0));
    let is_possible = match &error {
        None => serial.contains(&ending),
        // An error without an outcome is a refusal.
        Some(error) if matches!(outcome(error), None | Some("unchanged")) => {
            rival_alone(world, operation, &case.rival) == ending.summary
        }
        Some(_) => {
            serial.iter().any(|order| order.summary == ending.summary)
                || rival_alone(world, operation, &case.rival) == ending.summary
        }
    };
    let report = error.as_ref().map_or("success", HostError::message);
    assert!(
        is_possible,
        "it has ended with {report} and {ending:?}, but the orders give {serial:?}"
    );
}

fn rival_alone(world: &mut World, operation: &Operation, rival: &str) -> Value {
    world.prepare(operation);
    world.needs_reset = true;
    world.other.run(rival);
    world.summary()
}

/// Runs an operation and its rival, and returns the ending and the error of the operation.
fn race(world: &mut World, operation: &Operation, rival: &str, turn: RivalTurn) -> (Ending, Option<HostError>) {
    world.prepare(operation);
    world.needs_reset = true;
    let before = world.measure(operation);

    let (sender, received) = mpsc::channel();
    let other = world.other.clone();
    let code = rival.to_owned();
    let act = move || sender.send(other.eval(&code)).unwrap();

    let mut interception = None;
    match turn {
        RivalTurn::First => act(),
        RivalTurn::BeforeRequest(number) => {
            let handle = Box::new(move |exchange: Exchange| {
                act();
                exchange.send()
            });
            interception = Some(Interception { number, handle });
        }
        RivalTurn::Last => {}
    }
    let call = world.call(&operation.call(), interception);
    // A rival that comes last may undo the effect, so the orders cannot show whether it was there at the return.
    if let (Ok(_), Some(code)) = (&call.result, operation.postcondition) {
        assert_eq!(
            world.other.value(code).as_bool(),
            Ok(true),
            "it has succeeded without {code}"
        );
    }
    let rival_result = received.try_recv().unwrap_or_else(|_| world.other.eval(rival));

    for error in [&call.result, &rival_result]
        .into_iter()
        .filter_map(|result| result.as_ref().err())
    {
        assert!(
            !error.kind().starts_with("script."),
            "the code was not prepared: {}",
            error.report()
        );
    }
    assert!(
        call.duration < MAX_DURATION,
        "it has waited in vain: {:?}",
        call.result.map_err(|error| error.report())
    );

    let mut results = Vec::new();
    if operation.is_result_compared {
        results.push(as_json(world, &call.result));
        if rival == operation.call() {
            results.push(as_json(world, &rival_result));
        }
    }
    let ending = Ending {
        summary: world.summary(),
        times_applied: world.times_applied(operation, before),
        results,
    };
    (ending, call.result.err())
}

fn as_json(world: &World, result: &Result<Dynamic, HostError>) -> Value {
    match result {
        Ok(value) => {
            let mut client = world.other.clone();
            client.variables.insert("result".into(), value.clone());
            agencysh::to_json(&client.value("fixture::comparable(result)")).unwrap()
        }
        Err(error) => error.kind().into(),
    }
}

#[test]
fn a_call_whose_term_is_overwritten_fails_at_once() {
    let mut world = World::start(Subject::Shard, 1, agencysh_test_setup::seed());
    let of_shard = "fixture::keep_plan(logs::of_shard(shard))";
    // Without elections, the first log does not become ready, as if the second had stalled it.
    let of_second = r#"fixture::keep_plan(recovery::logs_of("orders", #{ database: "shop" })[1]);
        servers::set_maintenance(true)"#;
    let of_manager = r#"import "arangosh/agency_mgr" as manager;
        manager::bumpTermOfLogsAndWaitForConfirmation("shop", #{ _name: "orders" })"#;

    for (keeping, code) in [
        (of_shard, "logs::of_shard(shard).bump_term()"),
        (of_shard, r#"recovery::recover("orders")"#),
        (of_shard, of_manager),
        (of_second, of_manager),
    ] {
        world.prepare(&row("", &[]).before(keeping));
        let other = world.other.clone();
        let rival = "if !agency.exists(`Fixture/is_overwritten`) && !fixture::has_former_term() {
            fixture::write_plan_back();
        }";
        *world.gate.before_each.lock().unwrap() = Some(Arc::new(move || other.run(rival)));
        let call = world.call(code, None);
        *world.gate.before_each.lock().unwrap() = None;

        let error = call.result.unwrap_err();
        assert_eq!(error.kind(), "log.term_overwritten", "{code}: {}", error.report());
        assert!(error.message().contains("call bump_term"), "{}", error.report());
        assert!(call.duration < Duration::from_secs(5), "{code}: {:?}", call.duration);
    }
}

/// Two clients may both queue the same move. A coordinator queues any job twice.
#[test]
fn the_second_of_two_equal_jobs_ends_without_harm() {
    for (start, is_done) in [
        ("jobs::move_shard(shard, #{ to: spare })", "shard.leader() == spare"),
        (
            "jobs::move_shard(classic, #{ to: classic_spare })",
            "classic.leader() == classic_spare",
        ),
        (
            "jobs::resign_leadership(server)",
            "shard.leader() != server && classic.leader() != server",
        ),
        (
            "jobs::clean_out(server)",
            "agency.get(`Target/CleanedServers`) == [server.id]",
        ),
    ] {
        let mut world = World::start(Subject::Shard, 1, agencysh_test_setup::seed());
        world.prepare(&row("", &[]));
        world.caller.run(&format!(
            "servers::set_maintenance(true);
            let first = {start};
            let id = `${{agency.unique_id()}}`;
            agency.set(`Target/ToDo/${{id}}`, agency.get(`Target/ToDo/${{first.id}}`) + #{{ jobId: id }});
            servers::set_maintenance(false);

            cluster.wait_until_healthy();
            assert({is_done});
            assert::equal([shard.followers().len(), classic.followers().len()], [2, 1]);
            fixture::use_shard(shard);
            fixture::use_shard(classic);"
        ));
    }
}

/// A job that is queued and started between two requests may leave no trace in `Target/ToDo`.
#[test]
fn a_clean_out_is_not_queued_beside_a_job_that_has_started_since_its_last_read() {
    let mut world = World::start(Subject::Job, 1, agencysh_test_setup::seed());
    let clean_out = row("jobs::clean_out", &["spare"]).effect("fixture::queued_jobs().len()");
    let requests = world.requests_of(&clean_out);
    let last_write = requests.iter().rposition(|request| request.is_write).unwrap();

    // A job on the spare server itself would be refused for another reason, and the seed decides which one that is.
    let rival = r#"let other = cluster.servers("dbserver").find(|each| each != spare);
        agency.set("Target/Pending/7", #{ type: "resignLeadership", jobId: "7", server: other.id })"#;
    let (ending, error) = race(&mut world, &clean_out, rival, RivalTurn::BeforeRequest(last_write));
    // The supervision is in maintenance, so the call does not wait for that job.
    let error = error.unwrap();
    assert!(error.message().contains("until job 7 "), "{}", error.report());
    assert_eq!(ending.times_applied, Some(0.0));
}

/// The rolling restart has too many cases for the sample, so this is the one that matters most.
#[test]
fn a_rolling_restart_leaves_the_maintenance_that_an_operator_has_started_meanwhile() {
    let mut world = World::start(Subject::Servers, 1, 1);
    let restart = row("servers::rolling_restart", &[]).option("roles", r#"["dbserver"]"#);
    let last_write = world
        .requests_of(&restart)
        .iter()
        .rposition(|request| request.is_write)
        .unwrap();

    let (ending, error) = race(
        &mut world,
        &restart,
        "servers::set_maintenance(true)",
        RivalTurn::BeforeRequest(last_write),
    );
    assert!(error.is_none() && world.missed == 0, "{error:?}");
    assert_eq!(ending.summary["is_in_maintenance"], true);
}
