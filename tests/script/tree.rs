//! A `Tree` is immutable, and can be read like maps and arrays.

use std::sync::{Arc, Mutex};

use agencysh::{Host, HostError, LaunchOptions};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

const JSON: &str = r#"`{"a": {"list": [3, 1, 2.5], "name": " x ", "none": null},
    "rows": [{"n": 1}, {"n": 2}], "tag": 7}`"#;

/// Returns the printed value of `code`, in which `t` is [`JSON`] as read by the function `parse` of `json::`.
fn result(parse: &str, code: &str) -> Result<String, HostError> {
    let output = Arc::new(Mutex::new(String::new()));
    let printed = Arc::clone(&output);
    let host = Host::builder()
        .output(move |text| printed.lock().unwrap().push_str(text))
        .build()?;

    host.eval(&format!("let t = json::{parse}({JSON}); print({{ {code} }});"))?;
    Ok(output.lock().unwrap().clone())
}

#[test]
fn reading_gives_what_it_gives_for_maps_and_arrays() {
    for code in [
        "t",
        "`${t} ${t.a.list}`",
        r#"[t.a.list[0], t["a"]["list"][-1], t.tag, t?.missing, t?.len, t.a.list.len]"#,
        "[t.missing?.x, t.a?.name, t.a.none ?? 1, t.rows?[0]?.n]",
        r#"["a" in t, "none" in t.a, "b" !in t, 1 in t.a.list, #{ n: 2 } in t.rows]"#,
        "let sum = 0; for (row, i) in t.rows { sum += row.n * i; } sum",
        "[t.keys(), t.a.values(), t.len(), t.rows.len(), t.is_empty(), t.rows.is_empty]",
        r#"[t.get("tag"), t.get("x"), t.a.list.get(1), t.a.list.get(9)]"#,
        "[t == t, t.rows[0] == #{ n: 1.0 }, [3, 1, 2.5] == t.a.list]",
        "[t.rows[0] != t.rows[1], [t.rows[0]] == [#{ n: 1 }]]",
        "[t == (), t != (), t.a == 1, t.a.list == #{}]",
        "[type_of(t), type_of(t.rows), type_of(t.a.name)]",
        "t.rows.filter(|row| row.n > 1).map(|row| row.n)",
        "[t.rows.some(|row| row.n > 1), t.rows.find(|row| row.n == 2), t.a.list.reduce(|a, b| a + b, 0)]",
        r#"[t.a.list.order(), t.a.list.reversed(), t.a.list.extract(1..3), t.a.list.join("-"), t.a.list.index_of(1)]"#,
        "t.a.filter(|key, value| value != ())",
        "let all = [0] + t.a.list + t.rows; all.append(t.rows); [all, t.rows + t.rows, t.rows[0] + #{ m: 1 }]",
        "[t.a.name.len(), t.a.name.to_upper(), t.rows[0].keys(), t.a.name.split()]",
        r#"[json::stringify(t), json::stringify(#{ inner: t.rows }, 2), t.to_json(), json::to_yaml(t)]"#,
        r#"[json::get(t, "rows/1/n"), json::set(t, "rows/0/n", 5), json::equal(t, t)]"#,
        "term::table(t.rows)",
        r#"switch t.a.list { [3, 1] => "part", [3, 1, 2.5] => "all", _ => "none" }"#,
        r#"t.rows.map(|row| switch row { #{ n: 2 } => "second", () => "null", _ => "other" })"#,
        r#"let row = t.rows[0]; let read = || row; switch [row, t.tag] { [#{ n: 1 }, 7] => "both", _ => "none" }"#,
        "let sum = 0; t.a.list.for_each(|| sum += this); sum",
        "let l = [1, 2].zip(t.a.list, |a, b| a + b); l.splice(0, 1, t.rows); l.splice(0..1, t.a.list); l",
        "[[t.rows, t.a.list].flat(), #{ inner: t.a }.to_json(), errors::normalize(#{ inner: t.rows }).message]",
        "[[t.a.list, t.a.list].order(|list| list), js::keys(t), js::is_equal(t.a.list, [3, 1, 2.5])]",
        "let size = |map| map.len(); const C = t; [size.call(C.a), C.a.name.len()]",
    ] {
        let on_tree = result("tree", code).unwrap_or_else(|error| panic!("{code}: {error}"));
        assert_eq!(on_tree, result("parse", code).unwrap(), "{code}");
    }
}

const NESTED: &str = r#"`{"k": {"k": ["a-b", -3, 1.5], "tag": [[2, 1], ["c", "d"]]},
    "tag": [{"k": "e-f", "tag": -7}, {"k": [true, null], "tag": {"k": {}, "tag": []}}]}`"#;

/// Returns steps of a chain that only read a value of this type. `key` is "k", and `at` is 1.
#[rustfmt::skip]
fn reading_steps(type_name: &str) -> [&'static [&'static str]; 2] {
    match type_name {
        "map" => [
            &[".k", ".tag", "[key]", r#"["tag"]"#, "?.k", "?[key]"],
            &[
                ".keys()", ".values()", ".len()", ".is_empty()", ".get(key)", ".contains(key)", ".to_json()", ".none",
                "?.none", ".filter(|k, v| k == key)", ".map(|k, v| v)", ".to_string()", ".to_debug()", ".own()",
            ],
        ],
        "array" => [
            &["[0]", "[at]", "[-1]", "?[0]"],
            &[
                ".len", ".len()", ".is_empty", ".get(at)", ".contains(1)", ".index_of(1)", ".extract(0..1)", "[9]",
                ".map(|x| x)", ".map(|| this)", ".filter(|x| x != ())", ".find(|x| true)", ".find_map(|x| x)",
                ".some(|x| x == 1)", ".all(|x| true)", ".reduce(|a, x| x)", ".reduce_rev(|a, x| x, 0)", ".flat()",
                ".reversed()", ".order()", ".max()", ".sum()", ".join(key)", ".zip(t.tag, |a, b| b)", ".to_string()",
                ".contains(t.tag[0])", ".index_of(t.tag[1])", ".own()",
            ],
        ],
        "string" => [
            &[r#".split("-")"#, ".to_chars()", ".to_upper()"],
            &[".len", ".len()", "[0]", "[0..1]", ".sub_string(1)", ".contains(key)", ".trimmed()", ".to_blob()"],
        ],
        "i64" | "f64" => [&[".to_string()", ".abs()"], &[".is_zero", ".sign()", ".max(1)", ".own()"]],
        _ => [&[".to_string()"], &[".type_of()", ".own()"]],
    }
}

#[test]
fn any_chain_of_reads_gives_the_same_for_a_tree_and_a_map() {
    let host = Host::builder().build().unwrap();
    let mut random = StdRng::seed_from_u64(agencysh_test_setup::seed());
    let places = [
        "let t = VALUE; let r = tCHAIN;",
        "const t = VALUE; let r = tCHAIN;",
        "let t = VALUE; let read = || tCHAIN; let r = read.call();",
        "let t = VALUE; let outer = [#{ t: t }]; let r = outer[0].tCHAIN;",
        "let t = VALUE; let r = VALUECHAIN;",
    ];

    let mut differences = Vec::new();
    for _ in 0..1000 {
        let place = places.choose(&mut random).unwrap();
        let mut chain = String::new();
        let mut type_name = "map".to_owned();
        for _ in 0..7 {
            // Most steps lead further into the value.
            let [inward, others] = reading_steps(&type_name);
            chain += [inward, inward, others]
                .choose(&mut random)
                .unwrap()
                .choose(&mut random)
                .unwrap();

            let [on_map, on_tree] = ["parse", "tree"].map(|parse| {
                let code = place
                    .replace("CHAIN", &chain)
                    .replace("VALUE", &format!("json::{parse}({NESTED})"));
                let code = format!("fn own() {{ this }} let key = `k`; let at = 1; {code} [type_of(r), `${{r}}`]");
                host.eval_as::<[String; 2]>(&code)
                    .map_err(|error| error.kind().to_owned())
            });
            if on_tree != on_map {
                differences.push(format!("{place} {chain}: {on_tree:?} instead of {on_map:?}"));
                break;
            }
            let Ok([next_type, _]) = on_map else { break };
            type_name = next_type;
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[cfg(feature = "javascript")]
#[test]
fn reading_an_element_of_a_javascript_list_does_not_clear_it() {
    let code = "let list = js::value([-3]); list[0].abs().to_string().split().len(); list[0]";
    assert_eq!(result("parse", code).unwrap(), "-3\n");
}

#[test]
fn a_loop_over_a_map_visits_its_keys() {
    let keys = result(
        "tree",
        "let keys = []; for key in t.a { keys.push(key); } keys.join(\" \")",
    );
    assert_eq!(keys.unwrap(), "list name none\n");
}

#[test]
fn a_change_is_an_error_that_names_the_remedy() {
    for code in [
        "t.b = 1",
        "t.tag = 1",
        r#"t["a"].list[0] += 1"#,
        "t.rows[5] = 1",
        "t.rows[0] = ()",
        "t.b = ()",
        "t.rows[0].take().len()",
        "t.rows[0].n.set_bit(3, true).to_string()",
        r#"t["a"].name.trim()"#,
        "t.a.list.for_each(|| this += 1)",
        "t.rows[0].n = 5",
        "t.a.name.trim()",
        "t.a.list.push(1)",
        "t.a.list.sort()",
        "let list = t.a.list; list += 1",
        r#"t.remove("a")"#,
        "t += #{ b: 1 }",
        "for row in t.rows { row.n = 0; }",
    ] {
        let error = result("tree", code).unwrap_err();
        assert_eq!(error.kind(), "tree.read_only", "{code}: {error}");
        assert!(
            error.message().contains("to_map()") && error.location().is_some(),
            "{code}: {error}"
        );
    }
}

#[test]
fn a_copy_can_be_changed_at_any_depth() {
    let code = "let m = t.to_map(); m.rows[0].n = 5; let l = t.rows.to_array(); l[1].n = 6; \
                `${m.rows[0].n} ${l[1].n} ${t.rows[0].n}`";
    assert_eq!(result("tree", code).unwrap(), "5 6 1\n");
}

#[test]
fn an_index_out_of_bounds_is_an_error() {
    for code in ["t.rows[2]", "t.rows[-3]"] {
        let error = result("tree", code).unwrap_err().to_string();
        assert!(error.contains("out of bounds"), "{code}: {error}");
    }
}

#[cfg(feature = "emulator")]
#[test]
fn a_large_get_mentions_tree_once() {
    let lines = Arc::new(Mutex::new(Vec::new()));
    let logged = Arc::clone(&lines);
    let host = Host::builder()
        .target(LaunchOptions::embedded(1, 0, 0))
        .log_sink(move |record| logged.lock().unwrap().push(record.message.clone()))
        .build()
        .unwrap();

    host.eval(r#"let a = agency::current(); a.set("big", "x".repeat(5000000)); a.set("small", 1);"#)
        .unwrap();
    host.eval(r#"let a = agency::current(); a.get("small"); a.tree("big");"#)
        .unwrap();
    assert_eq!(*lines.lock().unwrap(), [] as [String; 0]);

    host.eval(r#"let a = agency::current(); a.get("big"); a.get("big");"#)
        .unwrap();
    let lines = lines.lock().unwrap();
    assert!(
        matches!(&lines[..], [line] if line.contains("agency::tree")),
        "{lines:?}"
    );
}

#[test]
fn a_switch_refuses_a_handle_unless_it_only_tests_for_its_absence() {
    let host = Host::builder()
        .target(LaunchOptions::embedded(1, 0, 0))
        .build()
        .unwrap();
    let switch =
        |cases: &str| host.eval_as::<i64>(&format!("let it = [cluster::leader()]; switch it[0] {{ {cases} }}"));

    let error = switch(r#""agent1" => 1, _ => 2"#).unwrap_err().to_string();
    assert!(error.contains("a server matches no case of a switch"), "{error}");
    assert_eq!(switch("() => 1, _ => 2").unwrap(), 2);
}
