//! ER1-ER8 (host-natives.md).

use crate::engine::TestEngine;

/// Spec: ER1
#[test]
fn a_caught_error_is_a_map_with_the_function_name() {
    let engine = TestEngine::new();
    let error = engine.error(r#"fs::read("/no/such")"#);
    assert_eq!(error["name"].to_string(), "ArangoError");
    assert_eq!(error["error_num"].as_int(), Ok(14));
    assert_eq!(error["kind"].to_string(), "fs.not_found");

    let context = error["context"].read_lock::<rhai::Map>().unwrap();
    assert_eq!(context["func"].to_string(), "fs::read");
    assert_eq!(context["path"].to_string(), "/no/such");
}

/// Spec: ER2
#[test]
fn normalize_accepts_anything() {
    let engine = TestEngine::new();
    for thrown in [r#""text""#, "5", "()", "[1][7]", r#"fs::read("/no")"#, "#{ a: 1 }"] {
        let script = format!(
            r#"
                let seen = ();
                try {{ throw {thrown}; }} catch (e) {{ seen = errors::normalize(e); }}
                ["name", "error_num", "code", "message", "context"].all(|k| k in seen)
            "#
        );
        engine.assert_true(&script);
    }
}

/// Spec: ER3
#[test]
fn an_engine_error_keeps_message_and_line() {
    let engine = TestEngine::new();
    engine.assert_true("try { [1][7] } catch (e) { return errors::normalize(e).context.engine.line == 1; }");
}

/// Spec: ER4
#[test]
fn rethrowing_does_not_change_an_error() {
    let engine = TestEngine::new();
    let error = engine.error(r#"try { fs::read("/no") } catch (e) { throw e; }"#);
    assert_eq!(error["kind"].to_string(), "fs.not_found");
    assert_eq!(error["error_num"].as_int(), Ok(14));
}

/// Spec: ER6
#[test]
fn a_string_instead_of_a_number_raises_10() {
    let engine = TestEngine::new();
    for script in [
        r#"time::sleep("1")"#,
        r#"sleep("1")"#,
        r#"random::digits("5")"#,
        "fs::read(5)",
    ] {
        assert_eq!(engine.error_num(script), 10, "{script}");
    }

    let message = engine.error("fs::read(5)")["message"].to_string();
    assert!(message.contains("must be a string, not an integer"), "{message}");
}

/// Spec: ER7
#[test]
fn an_unknown_option_suggests_a_similar_one() {
    let engine = TestEngine::new();
    let error = engine.error("fs::list(dir, #{ mising_ok: true })");
    assert_eq!(error["error_num"].as_int(), Ok(10));
    let message = error["message"].to_string();
    assert!(
        message.contains("mising_ok") && message.contains("'missing_ok'"),
        "{message}"
    );
}

/// Spec: ER8
#[test]
fn error_names_and_numbers_can_be_looked_up() {
    let engine = TestEngine::new();
    engine.assert_true(r#"errors::number_of("HTTP_PRECONDITION_FAILED") == 412"#);
    engine.assert_true(r#"errors::message_of(36) == "disabled" && errors::message_of(98765) == ()"#);
    engine.assert_true("errors::BAD_PARAMETER == 10 && errors::DISABLED == 36");

    for (name, number) in [
        ("HTTP_NOT_FOUND", 404),
        ("ARANGO_DATABASE_NOT_FOUND", 1228),
        ("SIMPLE_CLIENT_COULD_NOT_READ", 2003),
        ("AGENCY_MALFORMED_GOSSIP_MESSAGE", 20001),
        ("AGENCY_MALFORMED_TRANSACTION", 20030),
        ("SUPERVISION_GENERAL_FAILURE", 20501),
        ("QUEUE_FULL", 21003),
    ] {
        engine.assert_true(&format!(
            r#"errors::{name} == {number} && errors::number_of("{name}") == {number}"#
        ));
        engine.assert_true(&format!("errors::message_of({number}) != ()"));
    }
}

/// Spec: ER1
#[test]
fn all_errors_of_functions_have_all_members_and_a_position() {
    let engine = TestEngine::new();
    for (script, func) in [
        ("fs::read(5)", "fs::read"),
        ("random::digits(0)", "random::digits"),
        (r#"json::parse("{")"#, "json::parse"),
        (r#"jwt::decode("k", "x")"#, "jwt::decode"),
        (r#"sleep("x")"#, "sleep"),
        ("blob(1 << 62)", "blob"),
        ("cluster::current()", "cluster::current"),
        ("agency::current()", "agency::current"),
        (r#"arango::get("/x")"#, "arango::get"),
        (r#"arango::response("GET", "/x")"#, "arango::response"),
        (r#"agency::get("x")"#, "agency::current"),
        (r#"agency::connect(#{ endpoints: "h" }).get(5)"#, "agency::get"),
        (r#"http::get("/x")"#, "http::get"),
        ("http::endpoint_to_url(5)", "http::endpoint_to_url"),
        (r#"term::color("pink")"#, "term::color"),
        (r#"log::info("agnecy", 1)"#, "log::info"),
        (r#"errors::make("x", "y")"#, "errors::make"),
        ("net::port_free(0)", "net::port_free"),
        (r#"env::set("", 1)"#, "env::set"),
        ("time::iso8601(1e300)", "time::iso8601"),
        (r#"crypto::hex_decode("x")"#, "crypto::hex_decode"),
    ] {
        let error = engine.error(script);
        for key in ["kind", "name", "error_num", "code", "message", "context"] {
            assert!(error.contains_key(key), "{script}: no {key}");
        }

        let context = error["context"].read_lock::<rhai::Map>().unwrap();
        assert_eq!(context["func"].to_string(), func, "{script}");
    }
}

/// Spec: ER6
#[test]
fn wrong_types_have_the_same_kind_and_integral_floats_are_integers() {
    let engine = TestEngine::new();
    for script in [
        "time::set_deadline(())",
        r#"fs::write(dir + "/x", 5)"#,
        "crypto::md5(1)",
        r#"json::stringify(1, "2")"#,
        "json::get(#{}, 5)",
        "random::digits(5.5)",
        "random::range(0.0/0.0, 5)",
        "random::digits(1e19)",
        r#"net::find_free_port(1, 65535, ["a"])"#,
        r#"env::set("A", [])"#,
        "fs::list(dir, #{ missing_ok: 1 })",
        r#"http::get("http://127.0.0.1:1/", #{ timeout: "1" })"#,
        r#"http::get("http://127.0.0.1:1/", #{ max_redirects: 1.5 })"#,
        r#"http::post("http://127.0.0.1:1/", #{})"#,
        r#"agency::connect(#{ endpoints: "h" }).poll("x", 1)"#,
        r#"agency::connect(#{ endpoints: "h" }).poll(1, "x")"#,
        r#"agency::connect(#{ endpoints: "h" }).set(1, 2)"#,
        r#"agency::connect(#{ endpoints: "h" }).watch("x", 1, 1)"#,
        r#"agency::connect(#{ endpoints: "h", timeout: "1" })"#,
    ] {
        let error = engine.error(script);
        assert_eq!(error["error_num"].as_int(), Ok(10), "{script}");
        assert_eq!(error["kind"].to_string(), "argument.type", "{script}: {error:?}");
    }

    engine.assert_true("random::digits(5.0).len == 5 && random::range(2.0, 2) == 2");
    engine.assert_true(
        r#"json::stringify([1], 2.0) == json::stringify([1], 2) && errors::message_of(36.0) == "disabled""#,
    );
    engine.assert_true(r#"let n = 3.0; let text = random::digits(n); type_of(n) == "f64" && text.len == 3"#);
    engine.assert_true(r#"fs::write(dir + "/m", ""); fs::set_mode(dir + "/m", 384.0); true"#);
}

/// Spec: ER2, ER3
#[test]
fn normalize_always_returns_all_keys_and_keeps_engine_errors() {
    let engine = TestEngine::new();
    engine.assert_true(
        r#"let e = errors::normalize("oops"); e.name == "Error" && e.message == "oops" && e.error_num == ()"#,
    );
    engine.assert_true(r#"let e = errors::normalize(5); e.context.value == 5 && e.name == "Error""#);
    engine.assert_true(r#"let e = errors::normalize(()); e.context.value == () && "value" in e.context"#);
    engine.assert_true(
        "let e = (); try {\n nowhere_to_be_found(); \n} catch (x) { e = errors::normalize(x); }
         e.context.engine.line == 2 && \"nowhere_to_be_found\" in e.context.engine.message && e.name == \"Error\"",
    );
    engine.assert_true(
        r#"let a = errors::make(10, "no", #{ x: 1 }); let b = errors::normalize(a); a == b && b.context.x == 1"#,
    );
    engine.assert_true(
        r#"
            errors::is_error(errors::make(10, "x"))
                && !errors::is_error(errors::make(10, "x"), 11)
                && !errors::is_error(5)
        "#,
    );
    engine.assert_true(
        r#"
            errors::text("t") == "Error: t"
                && errors::number_of("ERROR_DISABLED") == 36
                && errors::number_of("NO") == ()
        "#,
    );
}
