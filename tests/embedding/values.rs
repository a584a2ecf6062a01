//! Values cross between languages as docs/reference/values.md says.

use agencysh::{Host, HostError, LaunchOptions, Permissions, Script};
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::eval_json;

/// Gives JavaScript the manager's client as `agency`.
const AGENCY: &str = r#"var agency = require("agency/agents").wait_until_ready().cluster.agency();"#;

/// The largest integer that JavaScript prints exactly.
const MAX_EXACT: i64 = 1 << 53;

fn host() -> Host {
    let builder = Host::builder().permissions(Permissions::all());
    builder.target(LaunchOptions::simulated(1, 0, 0)).build().unwrap()
}

fn try_javascript(host: &Host, code: &str) -> Result<Value, HostError> {
    host.run(Script::text("values.js", code))?.to_json()
}

fn javascript(host: &Host, code: &str) -> Value {
    try_javascript(host, code).unwrap_or_else(|error| panic!("{}", error.report()))
}

/// The numbers that have the same form in all languages.
fn common_numbers() -> BoxedStrategy<Value> {
    let integers = (-MAX_EXACT..=MAX_EXACT).prop_map(Value::from);
    let fractions = any::<i32>().prop_map(|number| Value::from((f64::from(number) + 0.5) / 1000.0));
    prop_oneof![integers, fractions].boxed()
}

/// Also the numbers that JavaScript converts.
fn all_numbers() -> BoxedStrategy<Value> {
    let whole_floats = any::<i32>().prop_map(|number| Value::from(f64::from(number)));
    let signed = any::<i64>().prop_map(Value::from);
    let unsigned = any::<u64>().prop_map(Value::from);
    prop_oneof![common_numbers(), whole_floats, signed, unsigned].boxed()
}

fn values(numbers: BoxedStrategy<Value>) -> impl Strategy<Value = Value> {
    let flags = any::<bool>().prop_map(Value::from);
    let strings = any::<String>().prop_map(Value::from);
    let scalars = prop_oneof![Just(Value::Null), flags, strings, numbers];

    scalars.prop_recursive(4, 24, 4, |parts| {
        let arrays = vec(parts.clone(), 0..4).prop_map(Value::Array);
        let members = btree_map("[ab01 é/.]{0,3}", parts, 0..4);
        let objects = members.prop_map(|members| Value::Object(members.into_iter().collect()));
        prop_oneof![arrays, objects]
    })
}

#[test]
fn any_value_survives_rhai_json_velocypack_and_an_untouched_variable() {
    let host = host();
    proptest!(ProptestConfig::with_cases(64), |(value in values(all_numbers()))| {
        host.set_variable("given", &value).unwrap();
        for way in ["given", "json::parse(json::stringify(given))", "vpack::decode(vpack::encode(given))"] {
            prop_assert_eq!(&eval_json(&host, way), &value, "{}", way);
        }

        host.set_variable("given", json!({"kept": value, "count": 1})).unwrap();
        javascript(&host, "given.count += 1;");
        prop_assert_eq!(host.variable::<Value>("given").unwrap(), json!({"kept": value, "count": 2}));
    });
}

#[test]
fn any_value_survives_javascript_and_the_agency() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("functions.js");
    let functions = "function same(value) { return value; } function text(value) { return JSON.stringify(value); }";
    std::fs::write(&file, functions).unwrap();

    let host = host();
    host.run_file(&file).unwrap();
    let ways = format!(
        "{AGENCY} agency.set('Test/list', [given]);
         [given, VPACK_TO_V8(V8_TO_VPACK([given]))[0], agency.get('Test/list')[0], agency.pop('Test/list')]
             .map((value) => JSON.stringify(value))"
    );
    // `JSON.stringify` would show `undefined` in the place of null.
    let parsed = |text: &Value| serde_json::from_str::<Value>(text.as_str().unwrap()).unwrap();

    proptest!(ProptestConfig::with_cases(64), |(value in values(common_numbers()))| {
        prop_assert_eq!(&host.call("same", json!([value])).unwrap(), &value);
        prop_assert_eq!(&parsed(&host.call("text", json!([value])).unwrap()), &value);

        host.set_variable("given", &value).unwrap();
        let texts = javascript(&host, &ways);
        for (way, text) in texts.as_array().unwrap().iter().enumerate() {
            prop_assert_eq!(&parsed(text), &value, "way {}", way);
        }
    });
}

#[test]
fn javascript_tells_the_null_of_the_agency_from_a_missing_key() {
    let code = format!(
        "{AGENCY} agency.set('Lock', {{ holder: null }});
         var seen = [];
         for (const path of ['Lock/holder', 'Lock/missing']) {{
             const note = (value) => {{ seen.push(String(value)); return true; }};
             note(agency.get(path));
             note(agency.wait_until(path, note));
             agency.watch(path, note);
         }}
         agency.update('Lock', (lock) => {{ seen.push(String(lock.holder)); return lock; }});
         seen.join()"
    );
    let expected = "null,null,null,null,undefined,undefined,undefined,undefined,null";
    assert_eq!(javascript(&host(), &code), expected);
}

#[test]
fn null_stays_null_on_its_way_through_a_rhai_script() {
    let folder = tempfile::tempdir().unwrap();
    let write = |name: &str, code: &str| {
        let file = folder.path().join(name);
        std::fs::write(&file, code).unwrap();
        json!(file)
    };
    let host = host();
    eval_json(&host, "agency::set(`Lock`, #{ holder: () })");

    let reader = "fn read() { [agency::get(`Lock/holder`), agency::get(`Lock`), #{ holder: () }] }";
    let module = write("lock.rhai", reader);
    let code = format!("var lock = require({module}).read(); lock[0] === null && JSON.stringify(lock)");
    assert_eq!(javascript(&host, &code), r#"[null,{"holder":null},{}]"#);

    let module = write(
        "show.js",
        "exports.show = function (value) { return JSON.stringify(value); };",
    );
    let code = format!("let shown = js::require({module}); shown.show(agency::get(`Lock`))");
    assert_eq!(eval_json(&host, &code), r#"{"holder":null}"#);
}

#[test]
fn undefined_is_not_written() {
    let host = host();
    javascript(&host, &format!("{AGENCY} agency.set('Shop', {{ list: [1] }});"));

    for (write, path) in [
        ("agency.set('Shop', undefined)", "value"),
        ("agency.set('Shop', { list: [2, undefined] })", r#"value["list"][1]"#),
        ("agency.push('Shop/list', undefined)", "value"),
        ("agency.cas('Shop/list', [1], undefined)", "new_value"),
        ("agency.write([[{ Shop: undefined }]])", r#"transactions[0][0]["Shop"]"#),
        (
            "agency.update('Shop', (shop) => ({ list: shop.lst }))",
            r#"the result["list"]"#,
        ),
        (
            "require('agency/state').update({ Shop: undefined })",
            r#"changes["Shop"]"#,
        ),
    ] {
        let error = try_javascript(&host, &format!("{AGENCY} {write}")).unwrap_err();
        assert!(
            error.message().contains(&format!("{path} is undefined")),
            "{write}: {error}"
        );
        assert_eq!(eval_json(&host, "agency::get(`Shop`)"), json!({"list": [1]}), "{write}");
    }

    let code = format!("{AGENCY} ['Shop/owner', 'Shop/list'].map((path) => agency.cas(path, undefined, 'Ada'))");
    assert_eq!(javascript(&host, &code), json!([true, false]));
}

#[test]
fn sets_and_maps_arrive_with_their_contents() {
    let host = host();
    let value = "[new Set(['a', null]), new Map([['a', new Set([1])]]), new Map([[1, 'a']]), new Date(NaN)]";
    let expected = json!([["a", null], {"a": [1]}, [[1, "a"]], null]);
    assert_eq!(javascript(&host, value), expected);

    javascript(&host, &format!("{AGENCY} agency.set('Test', {value});"));
    assert_eq!(eval_json(&host, "agency::get(`Test`)"), expected);
}

#[test]
fn an_object_with_private_state_is_written_by_its_to_json_or_not_at_all() {
    let host = host();
    let write = |method: &str| {
        let class = format!("class Price {{ #cents = 5; {method} }}");
        try_javascript(&host, &format!("{AGENCY} {class} agency.set('Prices', [new Price()]);"))
    };

    write("toJSON() { return { cents: this.#cents }; }").unwrap();
    for (method, problem) in [
        ("", "only private members at [0]"),
        ("toJSON() { return this.cents; }", "value[0] is undefined"),
    ] {
        let error = write(method).unwrap_err();
        assert!(error.message().contains(problem), "{error}");
    }
    assert_eq!(eval_json(&host, "agency::get(`Prices`)"), json!([{"cents": 5}]));
}

#[test]
fn what_json_cannot_hold_is_refused_with_its_path() {
    let host = host();
    for (code, part) in [
        ("({ a: [1, /x/] })", r#"a regular expression at ["a"][1]"#),
        ("({ get a() { return 1; } })", r#"a getter at ["a"]"#),
        ("var a = {}; a.own = a; a", r#"a circular reference at ["own"]"#),
        ("[class Shop {}]", "a function at [0]"),
        (
            "class Price { #cents = 5; } [new Price()]",
            "an object with only private members at [0]",
        ),
    ] {
        let error = try_javascript(&host, code).unwrap_err();
        assert_eq!(error.message(), format!("{part} cannot be represented in JSON"));
    }

    for code in ["json::stringify(#{ a: [|| 1] })", "agency::set(`Test`, #{ a: [|| 1] })"] {
        let error = host.eval(code).unwrap_err();
        assert!(error.message().contains(r#" at ["a"][0] "#), "{error}");
    }
}

#[test]
fn a_thrown_value_without_a_json_form_is_shown_without_its_secrets() {
    let host = host();
    let login = "{ host: 'north' + 'ern', password: 'hunter' + '-two', check: PART }";
    let in_rhai = format!("#{}", login.replace('\'', "`").replace("PART", "|| 1"));
    let in_javascript = login.replace("PART", "/x/");

    for (name, code) in [
        ("list.rhai", format!("throw [{in_rhai}];")),
        ("map.rhai", format!("throw {in_rhai};")),
        ("list.js", format!("throw [{in_javascript}];")),
        (
            "error.js",
            format!("var e = new Error('no'); e.login = {in_javascript}; throw e;"),
        ),
    ] {
        let report = host.run(Script::text(name, code.as_str())).unwrap_err().report();
        assert!(
            report.contains("northern") && !report.contains("hunter-two"),
            "{report}"
        );
    }
}

#[test]
fn an_object_that_an_earlier_run_has_kept_has_the_current_environment() {
    let host = host();
    host.eval("env::set(`TENANT`, `north`); env::set(`GONE`, `x`)").unwrap();
    javascript(&host, "global.kept = process.env; global.kept.OWN = 'own';");

    host.eval("env::set(`TENANT`, `south`); env::remove(`GONE`)").unwrap();
    let code = "[global.kept.TENANT, process.env.TENANT, 'GONE' in global.kept, global.kept.OWN]";
    assert_eq!(javascript(&host, code), json!(["south", "south", false, "own"]));
}
