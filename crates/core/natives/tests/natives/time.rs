//! D1-D14 (host-natives.md).

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use agencysh_control::RunControl;
use agencysh_emulator::environment::Simulation;
use rhai::EvalAltResult;

use crate::engine::TestEngine;

/// An engine in virtual time, and its deadline.
fn simulated() -> (TestEngine, RunControl) {
    let control = RunControl::in_environment(agencysh_client::simulation::environment(Simulation::start(1).unwrap()));
    (TestEngine::with(|builder| builder.control(control.clone())), control)
}

/// The virtual time that `work` takes.
fn duration_of(control: &RunControl, work: impl FnOnce()) -> Duration {
    let start = control.environment().now();
    work();
    control.environment().since(start)
}

/// The time of the system clock in Unix seconds.
fn system_time() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs_f64()
}

/// Spec: D1
#[test]
fn now_is_the_system_clock() {
    let before = system_time();
    let now = TestEngine::new().eval("time::now()").as_float().unwrap();
    assert!((-1.0..60.0).contains(&(now - before)), "{now}, {before}");
}

/// Spec: D2
#[test]
fn sleep_takes_integers_floats_and_negatives() {
    let (engine, control) = simulated();
    let script = "sleep(2); sleep(0.25); time::sleep(-5); time::sleep(-0.5); sleep(0);";
    assert_eq!(
        duration_of(&control, || engine.exec(script)),
        Duration::from_millis(2250)
    );
}

/// Spec: D2, D3
#[test]
fn a_real_sleep_lasts_for_its_duration_or_until_the_deadline() {
    let engine = TestEngine::new();
    let start = Instant::now();
    assert_eq!(
        engine.error_num("sleep(0.05); time::set_deadline(0.05); sleep(1e9); sleep(0)"),
        36
    );
    assert!(start.elapsed() >= Duration::from_millis(100));
}

/// Spec: D3
#[test]
fn a_sleep_returns_normally_at_the_deadline_and_the_next_call_raises() {
    let (engine, control) = simulated();
    let slept = duration_of(&control, || engine.exec("time::set_deadline(7); sleep(60);"));
    assert_eq!(slept, Duration::from_secs(7));
    assert_eq!(engine.error_num("sleep(60)"), 36);
}

/// Spec: D4
#[test]
fn functions_raise_after_the_deadline_until_it_is_cleared() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"
            time::set_deadline(0.01);
            try { sleep(60); } catch { }
            let raised = 0;
            for i in 0..3 { try { sleep(0); } catch (e) { if e.error_num == 36 { raised += 1; } } }
            fs::write(dir + "/x", "1");
            log::info("x");
            print(1);
            time::clear_deadline();
            sleep(0);
            raised == 3
        "#,
    );
}

/// Spec: D5
#[test]
fn clear_returns_whether_the_deadline_had_passed() {
    let engine = TestEngine::new();
    engine.assert_true("time::set_deadline(0.01); try { sleep(60); } catch { } time::clear_deadline()");
    engine.assert_true("time::set_deadline(100); !time::clear_deadline() && !time::clear_deadline()");
}

/// Spec: D6
#[test]
fn zero_and_negative_timeouts_clear_the_deadline() {
    TestEngine::new().assert_true(
        "
            time::set_deadline(100);
            time::set_deadline(0);
            let a = time::deadline_remaining();
            time::set_deadline(100);
            time::set_deadline(-1.5);
            a == () && time::deadline_remaining() == ()
        ",
    );
}

/// Spec: D7
#[test]
fn an_expired_deadline_can_be_caught() {
    let engine = TestEngine::new();
    let script = "
            let number = 0;
            time::set_deadline(0.02);
            try { sleep(60); } catch { }
            try { sleep(1); } catch (error) { number = error.error_num; }
            number
        ";
    assert_eq!(engine.eval(script).as_int().unwrap(), 36);
}

/// Spec: D11
#[test]
fn an_interrupt_can_expire_the_script_deadline() {
    let control = RunControl::default();
    let engine = TestEngine::with(|builder| builder.control(control.clone()));
    engine.exec("time::interrupt_sets_deadline(true)");
    control.interrupt();
    let error = engine.error("sleep(1)");
    assert_eq!(error["error_num"].as_int(), Ok(36));
    assert_eq!(error["message"].to_string(), agencysh_control::INTERRUPT_REASON);
    engine.assert_true(r#"time::clear_deadline() && time::deadline_reason() == "interrupted by a signal""#);
}

/// Spec: D13
#[test]
fn remaining_is_unit_without_a_deadline_and_never_negative() {
    let engine = TestEngine::new();
    engine.assert_true("time::deadline_remaining() == ()");
    engine.assert_true(
        "
            time::set_deadline(0.01);
            try { sleep(60); } catch { }
            time::deadline_remaining() == 0.0 && time::deadline_reached()
        ",
    );
}

/// Spec: D14
#[test]
fn the_run_deadline_cannot_be_caught_or_cleared() {
    let (engine, control) = simulated();
    control.set_run_timeout(Some(Duration::from_secs(12)));

    let elapsed = duration_of(&control, || {
        let script = "loop { try { time::clear_deadline(); sleep(5); } catch (e) { } }";
        let error = engine.try_eval(script).unwrap_err();
        assert!(matches!(*error, EvalAltResult::ErrorTerminated(..)), "{error}");
    });
    assert_eq!(elapsed, Duration::from_secs(12));
}

#[test]
fn an_interrupt_ends_a_sleep() {
    let control = RunControl::default();
    let engine = TestEngine::with(|builder| builder.control(control.clone()));
    let start = Instant::now();
    let interrupter = std::thread::spawn(move || {
        // The result is the same if the interrupt comes first. A wait hook would tell when the sleep has begun, but it
        // makes the sleep poll, and this one has to be woken.
        std::thread::sleep(Duration::from_millis(100));
        control.interrupt();
    });

    assert!(matches!(
        *engine.try_eval("try { sleep(60) } catch { 1 }").unwrap_err(),
        EvalAltResult::ErrorTerminated(..)
    ));

    interrupter.join().unwrap();
    assert!(start.elapsed() < Duration::from_secs(30), "{:?}", start.elapsed());
}

#[test]
fn timestamps_round_trip_through_iso8601() {
    let engine = TestEngine::new();
    assert_eq!(
        engine.eval_string("time::iso8601(1704164645.678)"),
        "2024-01-02T03:04:05.678Z"
    );

    engine.assert_true(r#"time::parse_iso8601("2024-01-02T04:04:05.678+01:00") == 1704164645.678"#);
    for short in ["2024-01-02T04:04:00+0100", "2024-01-02T03:04Z", "2024-01-02 01:04-02"] {
        engine.assert_true(&format!(r#"time::parse_iso8601("{short}") == 1704164640.0"#));
    }

    assert_eq!(
        engine.error(r#"time::parse_iso8601("soon")"#)["name"].to_string(),
        "SyntaxError"
    );
    assert_eq!(engine.error_num("time::iso8601(1e300)"), 10);
}

/// Spec: D1
#[test]
fn now_has_a_precision_below_one_millisecond() {
    let engine = TestEngine::new();
    let has_fraction = (0..20).any(|_| {
        let before = system_time();
        let now = engine.eval("time::now()").as_float().unwrap();
        assert!(before <= now + 1e-6 && now <= system_time() + 1e-6);
        (now * 1e3).fract() > 1e-3
    });
    assert!(has_fraction);
}

/// Spec: D2
#[test]
fn invalid_durations_return_immediately() {
    let (engine, control) = simulated();
    let script = "sleep(0.0 / 0.0); sleep(-1.0 / 0.0); time::sleep(-9223372036854775807 - 1)";
    assert_eq!(duration_of(&control, || engine.exec(script)), Duration::ZERO);

    for endless in ["1.0 / 0.0", "9223372036854775807", "1e300"] {
        let script = format!("time::set_deadline(5); sleep({endless}); sleep(0)");
        let elapsed = duration_of(&control, || assert_eq!(engine.error_num(&script), 36));
        assert_eq!(elapsed, Duration::from_secs(5), "{endless}");
    }
}

/// Spec: D4
#[test]
fn all_functions_that_check_the_deadline_raise_36() {
    let engine = TestEngine::new();
    engine.exec("time::set_deadline(0.01); try { sleep(60); } catch { }");
    for checked in [
        "sleep(0)",
        "time::sleep(0.0)",
        r#"http::get("http://127.0.0.1:1/")"#,
        r#"http::download("http://127.0.0.1:1/", dir + "/x")"#,
        "net::can_connect(1)",
        r#"net::port_free("localhost:1")"#,
        "term::read_line()",
        "cluster::current()",
        r#"agency::connect(#{ endpoints: "h" }).get("x")"#,
        r#"agency::connect(#{ endpoints: "h" }).set("x", 1)"#,
        r#"agency::connect(#{ endpoints: "h" }).poll(0)"#,
        r#"agency::connect(#{ endpoints: "h" }).watch("x", |v| true)"#,
        r#"agency::connect(#{ endpoints: "h" }).leader()"#,
    ] {
        let error = engine.error(checked);
        assert_eq!(error["error_num"].as_int(), Ok(36), "{checked}: {error:?}");
        assert_eq!(error["kind"].to_string(), "deadline.script", "{checked}");
    }

    engine.exec(
        r#"
            fs::write(dir + "/x", "");
            fs::read(dir + "/x");
            fs::list_tree(dir);
            crypto::md5("x");
            net::port_free("127.0.0.1:0");
            log::error("x");
            random::digits(1);
            json::parse("1")
        "#,
    );
}

/// Spec: D6
#[test]
fn nan_and_infinity_are_handled() {
    let engine = TestEngine::new();
    engine.assert_true("time::set_deadline(0.0 / 0.0); time::deadline_remaining() == ()");
    engine.assert_true("time::set_deadline(1.0 / 0.0); time::deadline_remaining() > 1e9");
    engine.assert_true("time::set_deadline(9223372036854775807); time::deadline_remaining() > 1e9");
}

/// Spec: D12
#[test]
fn setting_and_clearing_reset_the_reason() {
    let control = RunControl::default();
    let engine = TestEngine::with(|builder| builder.control(control.clone()));
    for (change, reason) in [
        ("time::set_deadline(60)", "execution deadline reached"),
        (
            "time::clear_deadline(); time::clear_deadline()",
            "interrupted by a signal",
        ),
    ] {
        engine.exec("time::interrupt_sets_deadline(true)");
        control.interrupt();
        engine.assert_true(r#"time::deadline_reason() == "interrupted by a signal""#);
        engine.assert_true(&format!(r#"{change}; time::deadline_reason() == "{reason}""#));
    }
}

#[test]
fn timestamps_out_of_range_are_rejected() {
    let engine = TestEngine::new();
    for timestamp in [
        "0.0 / 0.0",
        "1.0 / 0.0",
        "-1e300",
        "9223372036854775807",
        "-9223372036854775807",
        "253402300800",
    ] {
        assert_eq!(
            engine.error_num(&format!("time::iso8601({timestamp})")),
            10,
            "{timestamp}"
        );
        assert_eq!(
            engine.error_num(&format!("time::local({timestamp})")),
            10,
            "{timestamp}"
        );
    }

    assert_eq!(
        engine.eval_string("time::iso8601(253402300799)"),
        "9999-12-31T23:59:59.000Z"
    );
    assert_eq!(engine.eval_string("time::iso8601(-0.5)"), "1969-12-31T23:59:59.500Z");

    engine.exec("time::local(-62135596800); time::local(253402300799)");
    for bad in ["", "2024-01-32", "2024-13-01T00:00:00Z", "2024-01-02T03:04:05"] {
        assert_eq!(
            engine.error(&format!(r#"time::parse_iso8601("{bad}")"#))["name"].to_string(),
            "SyntaxError"
        );
    }
}
