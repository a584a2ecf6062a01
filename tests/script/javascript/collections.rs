//! Rhai's functions for arrays and maps, applied to the lists and objects of `js`.

use std::any::TypeId;
use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};

use agencysh::{Host, Script};
use rhai::{Array, Dynamic, Engine, FnPtr, INT, ImmutableString, Map};
use serde_json::{Value, json};

const GUIDE: &str = include_str!("../../../docs/guides/porting.md");

/// Returns the name and the parameter types of each global function with an array or map as its receiver.
fn signatures(host: &Host) -> BTreeSet<(String, Vec<TypeId>)> {
    let mut engine = Engine::new();
    host.register_functions(&mut engine);

    let mut functions = engine.collect_fn_metadata(
        None,
        |function| {
            let types = function.metadata.param_types.to_vec();
            if !function.namespace.is_empty() || !is_collection(*types.first()?) {
                return None;
            }
            Some((function.metadata.name.to_string(), types))
        },
        true,
    );
    // This operator is part of the evaluator, and so has no metadata.
    for value in [TypeId::of::<Array>(), TypeId::of::<Map>(), TypeId::of::<Dynamic>()] {
        functions.push(("+=".to_owned(), vec![TypeId::of::<Array>(), value]));
    }
    functions.into_iter().collect()
}

fn is_collection(id: TypeId) -> bool {
    id == TypeId::of::<Array>() || id == TypeId::of::<Map>()
}

/// Returns arguments of a type; none for the types of the host, such as trees.
fn samples(id: TypeId) -> &'static [&'static str] {
    let all: [(TypeId, &[&str]); 8] = [
        (TypeId::of::<Array>(), &["[10, 9, 9, 1]", "[[`a`, 1]]"]),
        (TypeId::of::<Map>(), &["#{ a: 1, b: 9 }", "#{ b: [2] }"]),
        (TypeId::of::<INT>(), &["1", "-2"]),
        (TypeId::of::<ImmutableString>(), &["`a`", "`toString`"]),
        (TypeId::of::<Dynamic>(), &["9", "[`a`, 1]"]),
        (TypeId::of::<FnPtr>(), &["|x| x == 9", "|x, y| x == y", "|x, y| x - y"]),
        (TypeId::of::<Range<INT>>(), &["1..3"]),
        (TypeId::of::<RangeInclusive<INT>>(), &["1..=2"]),
    ];
    all.iter()
        .find(|(known, _)| *known == id)
        .map_or(&[], |(_, samples)| samples)
}

/// Returns all ways to pick one argument for each parameter.
fn combinations(parameters: impl Iterator<Item = Vec<String>>) -> Vec<Vec<String>> {
    let mut lists = vec![Vec::new()];
    for choices in parameters {
        for list in std::mem::take(&mut lists) {
            for choice in &choices {
                lists.push([list.as_slice(), std::slice::from_ref(choice)].concat());
            }
        }
    }
    lists
}

/// Returns a script whose value is the result of a call, and the receiver after it.
fn script(name: &str, arguments: &[String]) -> String {
    let others = arguments[1..].join(", ");
    let call = match name.strip_prefix("get$") {
        Some(property) => format!("it.{property}"),
        None if matches!(name, "debug" | "print") => format!("{name}(it)"),
        None if name.starts_with(char::is_alphabetic) => format!("it.{name}({others})"),
        None => format!("it {name} {others}"),
    };
    format!("let it = {}; let result = {{ {call} }}; [result, it]", arguments[0])
}

fn evaluate(host: &Host, script: &str) -> Result<Value, String> {
    match host.eval(script) {
        Ok(outcome) => Ok(outcome.to_json().unwrap()),
        Err(error) => Err(error.message().to_owned()),
    }
}

/// Returns whether the guide lists a name as one that means something else in JavaScript.
fn is_documented(name: &str) -> bool {
    let rows = GUIDE
        .lines()
        .skip_while(|line| !line.starts_with("| Name | Array or map |"));
    let mut names = rows.map_while(|row| row.split('|').nth(1));
    names.any(|cell| cell.contains(&format!("`{name}`")))
}

/// Repeats a call with lists and objects in all places of arrays and maps, and describes the wrong results.
fn differences(host: &Host, name: &str, types: &[TypeId], plain: &[String], expected: &Value) -> Vec<String> {
    let forms = plain.iter().zip(types).map(|(argument, id)| {
        let mut forms = vec![argument.clone()];
        if is_collection(*id) {
            forms.push(format!("js::value({argument})"));
        }
        forms
    });

    let mut wrong = Vec::new();
    for arguments in &combinations(forms)[1..] {
        let script = script(name, arguments);
        match evaluate(host, &script) {
            Ok(actual) if actual == *expected => {}
            Err(message) if message.contains("js::plain") => {}
            _ if arguments[0] != plain[0] && is_documented(name) => {}
            actual => wrong.push(format!("{script}\n  is {actual:?}, expected {expected}")),
        }
    }
    wrong
}

#[test]
fn every_function_works_as_in_rhai_or_shows_the_conversion() {
    let host = Host::builder().output(|_| {}).build().unwrap();
    let signatures = signatures(&host);
    assert!(signatures.len() > 100, "{}", signatures.len());

    let mut untested: BTreeSet<_> = signatures.iter().map(|(name, _)| name).collect();
    let mut wrong = Vec::new();
    for (name, types) in &signatures {
        let choices = types
            .iter()
            .map(|id| samples(*id).iter().map(ToString::to_string).collect());
        for plain in combinations(choices) {
            if let Ok(expected) = evaluate(&host, &script(name, &plain)) {
                untested.remove(name);
                wrong.extend(differences(&host, name, types, &plain, &expected));
            }
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(untested.is_empty(), "no sample fits {untested:?}");
}

#[test]
fn lists_and_objects_mix_with_arrays_and_maps() {
    let host = Host::builder().build().unwrap();
    for (script, expected) in [
        ("[1] + js::list([2]) + json::tree(`[3]`)", json!([1, 2, 3])),
        (
            "let m = #{ a: [1] }; m.a += js::list([2]); m.a += json::tree(`[3]`); m.a",
            json!([1, 2, 3]),
        ),
        (
            "let a = js::list([1]); let b = a; b += [2]; b += 3; a",
            json!([1, 2, 3]),
        ),
        (
            "let a = js::list([1]); a += js::list([2]); a += json::tree(`[3]`); a",
            json!([1, 2, 3]),
        ),
        ("let a = js::list([1]); [take(a), a]", json!([[1], null])),
        (
            "json::set([js::object(#{ a: 1 })], `0/b`, 2)",
            json!([{"a": 1, "b": 2}]),
        ),
        ("[js::list([1]), 2].flat()", json!([1, 2])),
        ("[js::list([`a`, 1])].to_map()", json!({"a": 1})),
        ("type_of(js::plain([js::list()])[0])", json!("array")),
        (
            "errors::check_options(#{ a: js::list([1]) }, #{ a: `array` })",
            json!({"a": [1]}),
        ),
        (
            "term::table([js::object(#{ a: 1 })]) == term::table([#{ a: 1 }])",
            json!(true),
        ),
        (
            "process::to_argv(#{ a: js::list([1, 2]) }) == process::to_argv(#{ a: [1, 2] })",
            json!(true),
        ),
    ] {
        assert_eq!(evaluate(&host, script), Ok(expected), "{script}");
    }
}

#[test]
fn an_array_gets_the_elements_of_a_list_although_a_number_has_the_same_name() {
    let host = Host::builder().build().unwrap();
    host.set_variable("a", [1]).unwrap();

    let script = "fn zero() { let a = 0; a } a += js::list([2]); a += json::tree(`[3]`);";
    host.run(Script::text("script.rhai", script)).unwrap();

    assert_eq!(host.variable::<Value>("a").unwrap(), json!([1, 2, 3]));
}

#[test]
fn translated_code_keeps_the_results_of_javascript() {
    let host = Host::builder().build().unwrap();
    for (script, expected) in [
        ("js::add(js::list([1]), js::list([2]))", "12"),
        ("let a = js::list([1]); a += js::appended(a, [2]); a", "12"),
        ("js::typeof(js::property(js::list(), `len`))", "undefined"),
        (
            "try { js::object().map(|x| x); } catch (e) { return js::caught(e).message; }",
            "map is not a function",
        ),
    ] {
        assert_eq!(evaluate(&host, script), Ok(json!(expected)), "{script}");
    }
}
