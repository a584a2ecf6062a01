//! The language is Rhai as published: its results, its known faults, our limits, and the examples of its pages.

use std::sync::{Arc, Mutex};

use agencysh::{Host, HostBuilder, HostError, LaunchOptions, Permissions, Script};
use rhai::module_resolvers::StaticModuleResolver;
use rhai::{Engine, Module, Scope};

use crate::markdown;

fn printed(script: &str) -> Result<String, HostError> {
    printed_by(Host::builder(), script)
}

fn printed_by(builder: HostBuilder, script: &str) -> Result<String, HostError> {
    let output = Arc::new(Mutex::new(String::new()));
    let sink = Arc::clone(&output);
    let host = builder
        .permissions(Permissions::all())
        .output(move |text| sink.lock().unwrap().push_str(text))
        .build()?;

    host.run(Script::text("script.rhai", script))?;
    Ok(output.lock().unwrap().clone())
}

/// Returns the Rhai code blocks of a Markdown page.
fn examples(page: &str) -> Vec<String> {
    let examples = markdown::examples(page, "rhai");
    assert!(examples.len() >= 2, "only {} examples", examples.len());
    examples
}

#[test]
fn no_rule_copies_a_variable_a_constant_or_a_member() {
    struct Counted(Arc<Mutex<usize>>);
    impl Clone for Counted {
        fn clone(&self) -> Self {
            *self.0.lock().unwrap() += 1;
            Self(Arc::clone(&self.0))
        }
    }

    let copies = Arc::new(Mutex::new(0));
    let counter = Arc::clone(&copies);
    let mut module = Module::new();
    module.set_native_fn("counted", move || Ok(Counted(Arc::clone(&counter))));

    module.set_native_fn("take_copies", move || {
        Ok(std::mem::take(&mut *copies.lock().unwrap()).to_string())
    });
    let builder = Host::builder().module("own", module);
    let builder = builder.module_source("other", "export const MAP = #{ a: own::counted() };");

    for test in [
        r#"assert("a" in map && key !in map && !(key in map))"#,
        r#"["a", "b"].filter(|name| name in map || name.to_upper() !in map)"#,
        "key !in MAP && `${key}2` !in MAP",
        "is_known(key) || key in other::MAP",
        "[key].some(|name| same(name) in nested.inner[same(0)])",
        r#"nested.has("a") && 1 in nested.inner[-1].list"#,
        "assert(!map.contains(key) && !nested.inner[0].contains(key) && 0 < nested.inner[same(0)].list.len)",
        "[map.b ?? 0, map[key] == (), nested?.inner?[0]?.list?.len(), nested.inner[0].c != ()]",
        "nested.inner[0][key] = 1; map.c = map.c ?? 1",
        "nested.inner[0].list += 1; nested.inner[same(0)].list += 1; nested?.inner.push(1)",
        "(|| if `${key}2` !in map { map[key] = 1; }).call()",
    ] {
        let script = format!(
            r#"import "other" as other;
            const MAP = #{{ a: own::counted() }};
            fn is_known(key) {{ key in global::MAP }}
            fn has(key) {{ key in this.inner[0] }}
            fn same(value) {{ value }}
            let map = MAP; let key = "b"; let nested = #{{ inner: [MAP + #{{ list: [1, MAP] }}] }};
            own::take_copies();
            {test};
            print(own::take_copies());"#
        );
        assert_eq!(printed_by(builder.clone(), &script).unwrap(), "0\n", "{test}");
    }
}

#[test]
fn in_gives_the_result_of_a_plain_engine() {
    let plain = Engine::new();
    let host = Host::builder().allow_missing_keys(true).build().unwrap();
    let definitions = r#"let list = [1, 2.0, "a", 'b', [3], ()]; const LIST = list; let calls = 0;
        let map = #{ a: 1, list: list, text: "ab", contains: |key| true };
        let next = || { calls += 1; list.pop() }; let name = || { calls += 1; "text" };"#;
    let items = [
        "1",
        "2",
        "1.0",
        "\"a\"",
        "\"b\"",
        "'a'",
        "[3]",
        "()",
        "list.pop()",
        "next.call()",
        "call(|x| x.list.pop(), map)",
        "map.remove(\"a\")",
        "{ list = 1..3; 2 }",
    ];
    let containers = [
        "list",
        "LIST",
        "map",
        "map.list",
        "map.list[4]",
        "map.list[9]",
        "map[name.call()]",
        "map.none",
        "map.none?.x",
        "calls",
    ];

    for (item, container) in items
        .iter()
        .flat_map(|item| containers.map(|container| (item, container)))
    {
        for test in ["{} in {}", "{} !in {}", "(|| {} in {}).call()"] {
            let test = test.replacen("{}", item, 1).replacen("{}", container, 1);
            let program = format!(
                "{definitions} let result = `failed`; try {{ result = {test}; }} catch {{}} `${{result}} ${{calls}}`"
            );

            let expected = plain.eval::<String>(&program).unwrap();
            assert_eq!(host.eval(&program).unwrap().value.to_string(), expected, "{test}");
        }
    }
}

#[test]
fn only_some_forms_allow_a_missing_key() {
    let host = Host::builder().build().unwrap();
    for code in [
        "m.no",
        "m[`no`]",
        "m.no.b ?? 1",
        "m[name][`b`] ?? 1",
        "m.no.b == ()",
        "m.no.len() ?? 1",
        "m.x ?? m.no",
        "m.no == true",
        "m?.a[m.no]",
        "m?.a.get(m.no)",
        "read(m)?.b",
        "m?.values().map(|value| value.no)",
        "m.a.x = m.no",
        "m.no = m.no",
        "m.no.b = 1",
        "m.no.no = 1",
        "m[name][name] ?? 1",
        "tree.no.no ?? 1",
        "m.no += `text`",
        "m[name] += 1",
        "m[name.to_lower()] += `text`",
        "m[m.no] ?? 1",
        "m[tree[name]] ?? 1",
        "m?.a.x = m.no",
        "name in m.no",
        "eval(`m.no`)",
        "tree.a.no",
        "tree.no.b ?? 1",
        "#{ a: tree }.a.no",
    ] {
        let script = format!(
            r#"fn read(m) {{ m.no }} let m = #{{ a: #{{ b: 1 }} }}; let tree = json::tree(m.to_json()); let name = "no";
            try {{ {code}; }} catch (error) {{ return [error.kind, error.context.key, m.len()]; }}"#
        );
        let caught = host.eval(&script).unwrap().value.to_string();
        assert_eq!(caught, r#"["script.unknown_key", "no", 1]"#, "{code}");
    }

    let allowed = r#"let tree = json::tree(`{"a": null}`);
        [tree.a, tree.b ?? 1, tree?.tag, [tree][0][`${1}`] ?? (), tree["b"] == ()]"#;
    assert_eq!(host.eval(allowed).unwrap().value.to_string(), "[(), 1, (), (), true]");
}

#[test]
fn an_optional_index_skips_the_steps_that_follow_it() {
    for chain in [
        "none?[0].name",
        "none?[0][1]",
        "none?[0..6]?.len()",
        "m?[`no`]?[`b`]?.c",
        "m.no?[0][1].len()",
        "[m, none][1]?[`a`].b",
        "{ none?[`a`].b = 1; none }",
    ] {
        let script = format!("let none = (); let m = #{{}}; print(type_of({chain}));");
        assert_eq!(printed(&script).unwrap(), "()\n", "{chain}");
    }
    for script in ["let rows = [()]; rows?[0][0].name", "let rows = (); rows[0]?[1]"] {
        assert!(printed(script).is_err(), "{script}");
    }
}

#[test]
fn the_error_of_a_missing_key_has_the_advice_that_its_line_allows() {
    let similar = r#"did you mean "ready"?"#;
    for (code, expected) in [
        ("for one in all { print(1 + one.redy); }", similar),
        ("let i = 1; all[i - 1].redy", similar),
        ("json::tree(json::stringify([all])).map(|tree| tree[0].redy)", similar),
        ("all[0].redy += 1", similar),
        ("all.pop().redy", "has no key \"redy\"\n"),
        ("if all[0].up {}", ".up ?? false"),
        ("let is_down = true && !all[0].up;", ".up ?? false"),
        ("assert(all[0].up)", ".up ?? false"),
        ("if all[0].lag > 1 {}", ".lag ?? default"),
    ] {
        let error = printed(&format!("let all = [#{{ ready: 1 }}]; {code}")).unwrap_err();
        assert!(error.to_string().contains(expected), "{code}: {error}");
    }
}

#[test]
fn a_module_that_the_harness_has_compiled_creates_keys_and_fails_at_missing_ones() {
    let engine = Engine::new();
    let functions = "fn tally(key) { let m = #{}; m[key] = 1; m.total = 1; m.len() } fn read(m) { m.no }";
    let module = Module::eval_ast_as_new(Scope::new(), &engine.compile(functions).unwrap(), &engine).unwrap();
    let host = Host::builder().module("rig", module).build().unwrap();

    assert_eq!(host.eval_as::<i64>("rig::tally(`a`)").unwrap(), 2);
    assert_eq!(host.eval("rig::read(#{})").unwrap_err().kind(), "script.unknown_key");
}

#[test]
fn a_getter_in_the_index_of_a_compound_assignment_runs_once() {
    let script = r#"let keys = js::execute_script("var all = ['a', 'b']; ({ get next() { return all.shift(); } })");
        let m = #{ a: 1, b: 1 }; m[keys.next] += 1; print(m.a, m.b);"#;
    assert_eq!(printed(script).unwrap(), "2 1\n");
}

#[test]
fn javascript_reads_a_key_that_a_map_lacks_as_undefined() {
    let script = r#"let read = js::execute_script("m => typeof m.no");
        let write = js::execute_script("m => { try { m.no.key = 1; } catch (error) { return error.name; } }");
        print(read.call(#{}), write.call(#{}));"#;
    assert_eq!(printed(script).unwrap(), "undefined TypeError\n");
}

#[test]
fn a_host_can_read_a_missing_key_as_unit() {
    let script = r#"print(#{}.a, json::tree("{}").a);"#;
    assert_eq!(
        printed_by(Host::builder().allow_missing_keys(true), script).unwrap(),
        "null null\n"
    );
}

#[test]
fn a_caught_error_of_the_engine_has_the_members_of_all_errors() {
    let script = "try { 1.nothing(); } catch (e) { print(e.kind, e.name, e.error_num, e.code, e.context, e.line); }";
    assert_eq!(
        printed(script).unwrap(),
        "script.unknown_function Error null null { } 1\n"
    );
}

#[test]
fn a_closure_can_read_the_map_or_array_with_which_its_chain_begins() {
    let values = "let m = #{ a: 1, b: 2, list: [1, 2] }; let list = [1, 2];";
    for (chain, expected) in [
        ("m.keys().filter(|key| m[key] == 2)", r#"[ "b" ]"#),
        ("m.list.map(|x| x + m.a)", "[ 2, 3 ]"),
        ("{ m.get = |f| this.a = 7; m.get(|| m); m.a }", "7"),
        ("list.map(|x| list.filter(|y| y < x + list.len()).len())", "[ 2, 2 ]"),
        (
            "{ let seen = []; list.for_each(|i| seen.push(list[i])); seen }",
            "[ 1, 2 ]",
        ),
    ] {
        assert_eq!(
            printed(&format!("{values} print({chain});")).unwrap(),
            format!("{expected}\n")
        );
    }

    for chain in [
        "list.retain(|x| x < list.len())",
        "list.for_each(|| this += list.len())",
        "m.keys().map(|key| m.remove(key))",
    ] {
        let script = format!("{values} let f = list.map(|x| list[0]);\n{chain};");
        let error = printed(&script).unwrap_err();
        let line = error.location().map(|location| location.line);
        assert_eq!((error.kind(), line), ("script.data_race", Some(2)), "{chain}");
    }
}

#[test]
fn arrays_have_a_sum_and_extremes_and_ranges_are_mapped() {
    let script = r#"print([].sum(), [1, 2.5].sum(), [].max(), ["b", "a"].min(), json::tree("[2, 1.5]").max());
        print((1..=3).map(|i| i * i), (0..4).filter(|i| i % 2 == 1));"#;
    assert_eq!(printed(script).unwrap(), "0 3.5 null a 2\n[ 1, 4, 9 ] [ 1, 3 ]\n");

    for script in [
        "[1, `2`].sum()",
        "[1, `2`].max()",
        "[1 << 62, 1 << 62].sum()",
        "(0..1 << 60).map(|i| i)",
    ] {
        let limits = agencysh::Limits {
            array_size: Some(1000),
            ..Default::default()
        };
        assert!(printed_by(Host::builder().limits(limits), script).is_err(), "{script}");
    }
}

#[test]
fn a_closure_can_use_the_handle_with_which_its_chain_begins() {
    for (chain, expected) in [
        (
            r#"agency.get("Shop").keys().map(|key| agency.get(`Shop/${key}`))"#,
            "[ 1, 2 ]",
        ),
        (
            r#"{ let read = |key| agency.get(`Shop/${key}`); agency.get("Shop").keys().map(read) }"#,
            "[ 1, 2 ]",
        ),
        (r#"agency.update("Shop/a", |old| old + agency.get("Shop/b"))"#, "3"),
        ("tree.keys().map(|key| tree[key])", "[ 1, 2 ]"),
        (
            "{ let m = #{ it: agency, n: 1 }; m.it.tree(`Shop`).values().map(|x| x + m.n) }",
            "[ 2, 3 ]",
        ),
        (
            "{ [1].for_each(|| this += 1); tree.keys().map(|key| tree[key]) }",
            "[ 1, 2 ]",
        ),
        (
            "{ let set = |x| this = x; let f = || tree; tree.call(set, 1 + 1); tree }",
            "2",
        ),
        (
            "[0].map(|zero| tree.keys().map(|key| { let value = tree[key]; tree = tree; value }))[0]",
            "[ 1, 2 ]",
        ),
    ] {
        let script = format!(
            r#"let agency = agency::current(); agency.set("Shop", #{{ a: 1, b: 2 }}); let tree = agency.tree("Shop");
            print({chain});"#
        );
        let builder = Host::builder().target(LaunchOptions::simulated(1, 0, 0));
        assert_eq!(
            printed_by(builder, &script).unwrap(),
            format!("{expected}\n"),
            "{chain}"
        );
    }

    let assigning =
        r#"fn open(f) { this = f.call(); } let t = json::tree("[7]"); t.open(|| 1); let g = || t; print(t);"#;
    assert_eq!(printed(assigning).unwrap(), "1\n");
}

#[test]
fn the_value_of_a_break_is_rewritten_like_any_other() {
    let builder = Host::builder().module_source("runner", r#"private fn label() { "module" } fn run(f) { f.call() }"#);
    let script =
        r#"import "runner" as runner; fn label() { "script" } print(runner::run(loop { break Fn("label"); }));"#;
    assert_eq!(printed_by(builder, script).unwrap(), "script\n");
}

#[test]
fn rhai_does_not_walk_into_the_value_of_a_break() {
    let ast = Engine::new().compile("loop { break missing(); }").unwrap();
    assert!(ast.walk(&mut |nodes| !matches!(nodes.last(), Some(rhai::ASTNode::Expr(rhai::Expr::FnCall(..))))));
}

#[test]
fn programs_give_the_result_of_a_plain_engine() {
    let plain = Engine::new();
    let host = Host::builder().build().unwrap();
    for program in [
        "[10, 20, 30].reduce(|count, _x| (count ?? 0) + 1)",
        "[1, 2].reduce_rev(|text, x, i| `${text}${x}${i}`)",
        "let x = [5, 5, 5]; x.for_each(|i| this *= i); x",
        "[#{ up: true }, #{}].filter(|server| server?.up)",
        "let x = [1, 2]; x.map(|| { this += 1; 0 }); x",
        "fn is_big(x) { x > 1 } [1, 2].filter(\"is_big\")",
        "#{ a: 1 }.map(|key, value| value + 1)",
        "#{ a: #{ b: 1 } }.get(\"a/b\")",
        "let l = [1, 2, 3, 4]; [l.extract(-2..4), l.drain(-2..3), l]",
        "[[\"a\", 'b'].index_of(\"b\"), [\"a\", \"a\"].index_of(\"a\", -1), [1].index_of(\"a\", 7)]",
        "[\"ab\".split(\"\"), \"105\" - \"5\", \"5\" == 5, () != 1, 7 / 2, round(2.5)]",
        "switch 'a' { \"a\" => 1, _ => 2 }",
        "fn f() { try { throw 1; } catch { 2 } } f()",
        "let f = []; for x in [1, 2] { f.push(|| x); } f.map(|g| g.call())",
        "fn add(y) { x += y; } let x = 5; add!(1); x",
        "eval(\"let y = 2\"); y",
        "let x = 1; eval(\"x + 1\")",
        "let m = #{}; let n = 1; eval(`let k = 2; m.a = m.get(\"b\") ?? k; return m; 3`).a + n",
        "let m = #{ a: #{ list: [] } }; m?.a?.list?.push(1); m.b?.c = 1; m.a[`x${1}`] = m?[`y`]; m",
        "let m = #{ list: [] }; m?.list.push(1); [m, m?.no.type_of(), m.no?.a.b(), #{}?.no.to_string().len]",
        "let m = #{ a: #{ b: 1 } }; let keys = [`b`, `a`, 2]; m[keys.pop()][keys.pop()] += keys.pop(); [m, keys]",
        "fn or(other) { this ?? other } let m = #{}; let x = 1; m?.a.or([x, #{ x: x }])",
        "let m = #{}; m.a += { m.a = 1; 2 }; m?.text += `x`; m",
        "fn put() { this.a = 1; } const MAP = #{}; try { MAP.put(); } catch { return MAP; }",
        "let m = #{ a: () }; [m.a, m.b ?? m.c ?? 1, m.b == (), () != m[`b`], m.b?.c, m?.b]",
        "let m = #{ a: #{ b: [#{}] } }; [m?[`a`].x, m.a.b?[0].x, m?[`a`][`b`][0].x]",
        "if is_def_var(\"z\") { z } else { 0 }",
        "fn f() {} [Fn(\"f\"), f, Fn(\"f\").name, `${f}`]",
        "\"use js\"; 7 / 2",
        "// js::list\nlet a = [1]; let b = a; b.push(2); a",
    ] {
        let expected = plain.eval::<rhai::Dynamic>(program).unwrap();
        let actual = host
            .eval(program)
            .unwrap_or_else(|error| panic!("{program}: {error}"))
            .value;
        assert_eq!(format!("{actual:?}"), format!("{expected:?}"), "{program}");
    }
}

#[test]
fn reading_a_part_of_a_value_does_not_change_it() {
    for (value, reading, result) in [
        ("`PRMR-1234`", "x[0..6].to_lower().split(`-`).pop()", "1"),
        ("`abc`", "x[0].to_string().split(`-`)", r#"["a"]"#),
        ("#{ id: `abc` }", "x.id[0..2].sub_string(1).pop()", "b"),
        (
            "[`a b`]",
            "x[0][0..3].to_upper().split(` `)[1][0].to_string().split(`-`).len",
            "1",
        ),
        ("[[1]]", "x[0].map(|n| n + x.len()).pop()", "2"),
        ("`12-a`", "x[..=1].parse_int().to_string().pop()", "2"),
        ("`abc`", "x[1..x.len].len.to_string().pop()", "2"),
        ("`abc`", "x[0..2].to_lower().split(`-`).for_each(|| 1) ?? 0", "0"),
        ("`abcdef`", "x[4..2].split(`-`).pop().len", "0"),
        ("`abcdef`", "x[4..2][..1].split(`-`).pop().len", "0"),
        ("`ABC`", "{ x?[0..2].to_lower().split(`-`).take() }", r#"["ab"]"#),
        ("#{}", "x.id?[0..2].sub_string(x.len()).pop() ?? 0", "0"),
        ("255", "x[0..4].to_string().pop()", "5"),
        ("js::value([`A`])", "x[0].to_lower().split(`-`).take()", r#"["a"]"#),
        ("js::value([[1]])", "x[0].map(|n| n + 1).map(|n| n * 2)", "[4]"),
    ] {
        for keyword in ["let", "const"] {
            let program = format!(
                "{keyword} x = {value}; let before = x.to_string(); let result = {reading};
                 print(`${{x.to_string() == before}} ${{js::plain(result)}}`);"
            );
            assert_eq!(printed(&program).unwrap().trim(), format!("true {result}"), "{program}");
        }
    }
}

#[test]
fn a_chain_changes_an_element_but_never_deletes_a_slice() {
    let element = "let a = [#{ n: 0, next: || { this.n += 1; [1] } }]; let x = a[0].next().pop(); print(a[0].n);";
    assert_eq!(printed(element).unwrap().trim(), "1");

    let change = "let text = `abc`; text[0..2].pop().to_string(); print(text);";
    assert_eq!(printed(change).unwrap().trim(), "ac");
    let overload = "fn int.to_upper() { this } let text = `abc`; text[0..2].to_upper().pop(); print(text);";
    assert_eq!(printed(overload).unwrap().trim(), "abc");

    let slice = |last: &str| {
        printed(&format!(
            "let text = `abc`; let range = 0..2; print(text[range].to_upper().{last});"
        ))
    };
    assert_eq!(slice("len()").unwrap().trim(), "2");
    assert_eq!(slice("starts_with(`A`)").unwrap().trim(), "true");
    for last in ["pop()", "take()"] {
        let error = slice(last).unwrap_err();
        assert!(error.to_string().contains("store the slice"), "{error}");
    }
}

#[test]
fn a_variable_of_a_switch_arm_ends_with_the_arm() {
    let program = "let c = 7; let d = 8; switch 1 { 1 => let b = 2, _ => () } print(d);";
    assert_eq!(printed(program).unwrap().trim(), "8");
}

#[test]
fn programs_fail_as_on_a_plain_engine() {
    for program in [
        "let f = |x| x; f(1)",
        "(|x| x).call(1, 2)",
        "if 1 { }",
        "const L = [2, 1]; L.sort()",
        "const L = [2, 1]; L.sort(|a, b| a - b)",
        "const S = \"a\"; S.replace(\"a\", \"b\")",
        "fn f() { undeclared } f()",
    ] {
        assert!(Engine::new().run(program).is_err(), "{program}");
        assert!(printed(program).is_err(), "{program}");
    }
}

#[test]
fn rhai_still_has_the_faults_that_we_describe() {
    let mut modules = StaticModuleResolver::new();
    for example in &examples(include_str!("../../docs/explanation/dependencies.md")) {
        let mut engine = Engine::new();
        let first_line = example.lines().next().unwrap();
        // An example that starts with a file name is a module for the next example.
        if let Some(name) = first_line
            .strip_prefix("// ")
            .and_then(|name| name.strip_suffix(".rhai"))
        {
            let ast = engine.compile(example).unwrap();
            modules.insert(name, Module::eval_ast_as_new(Scope::new(), &ast, &engine).unwrap());
            continue;
        }

        let output = Arc::new(Mutex::new(String::new()));
        let sink = Arc::clone(&output);
        engine.on_print(move |line| sink.lock().unwrap().push_str(line));
        engine.set_module_resolver(std::mem::take(&mut modules));
        let result = engine.run(example);

        let (_, stated) = example.rsplit_once("// prints ").unwrap();
        let (stated, _) = stated.split_once("; expected: ").unwrap();
        match result {
            Ok(()) => assert_eq!(*output.lock().unwrap(), stated, "{example}"),
            Err(error) => assert!(error.to_string().starts_with(stated), "{example}{error}"),
        }
    }
}

#[test]
fn rhai_gives_no_position_to_an_error_of_the_callback_for_missing_functions() {
    let mut engine = Engine::new();
    #[allow(deprecated, reason = "rhai marks unstable functions as deprecated")]
    engine.on_missing_function(|_, _, _, _| Err("broken".into()));
    assert!(engine.run("1.missing()").unwrap_err().position().is_none());
}

#[test]
fn our_workarounds_give_the_expected_results() {
    for (script, expected) in [
        (r#"print(["abs", "len"].index_of("len"));"#, "1"),
        (r#"let l = ["clear"]; l.index_of("clear"); print(l);"#, r#"[ "clear" ]"#),
        ("for byte in blob(1, 7) { print(byte + 1); }", "8"),
        (r#"import "wait" as w; fn f() {} print(Fn("f").to_debug());"#, "Fn(f)"),
        (r#"print(#{ a: "\u00a0\x01" }.to_json());"#, "{\"a\":\"\u{a0}\\u0001\"}"),
        (
            "let m = #{ a: [2.0, 0.0 / 0.0, 'c', blob(1)] }; print(m.to_json() == json::stringify(m));",
            "true",
        ),
        (
            "let m = #{ id: 1 }; m.f = || m.id; try { m.to_json(); } catch (e) { print(e.kind); }",
            "argument.invalid",
        ),
        (
            "fn depth(n) { if n == 0 { 0 } else { [n].map(|n| depth(n - 1))[0] + 1 } } print(depth(40));",
            "40",
        ),
    ] {
        assert_eq!(printed(script).unwrap(), format!("{expected}\n"), "{script}");
    }
}

#[test]
fn every_example_of_the_pages_prints_the_stated_output() {
    let pages = [
        include_str!("../../docs/explanation/scripts.md"),
        include_str!("../../docs/explanation/from_javascript.md"),
        include_str!("../../docs/guides/documents.md"),
        include_str!("../../docs/explanation/agency_in_five_minutes.md"),
    ];
    for example in &pages.map(examples).concat() {
        let expected: String = example
            .lines()
            .filter(|line| line.contains("print("))
            .filter_map(|line| line.rsplit_once(" // "))
            .map(|(_, value)| format!("{value}\n"))
            .collect();

        let builder = Host::builder().target(LaunchOptions::simulated(1, 2, 1));
        let output = printed_by(builder, example).unwrap_or_else(|error| panic!("{example}{error}"));
        assert_eq!(output, expected, "{example}");
    }
}

#[test]
fn reading_functions_do_not_change_a_string() {
    for call in [
        "extract(1)",
        "extract(1, 2)",
        "extract(1..=2)",
        "split(\"=\")",
        "trimmed()",
        "pad_end(20)",
    ] {
        let script = format!("let map = #{{ text: \"key=value\" }}; map.text.{call}; print(map.text);");
        assert_eq!(printed(&script).unwrap(), "key=value\n", "{call}");
    }
}

#[test]
fn the_deadline_of_a_script_can_be_caught() {
    let script = r#"
        let n = 0;
        try { time::with_deadline(0.05, || { loop { n += 1; } }); } catch (e) { print(e.kind); }
        try { time::with_deadline(0.05, || { loop {} }); } catch (e) { print(e.kind); }
        try { time::set_deadline(0.05); loop { n += 1; } } catch (e) { print(e.kind); }
        time::clear_deadline();
    "#;
    assert_eq!(printed(script).unwrap(), "deadline.script\n".repeat(3));
}

#[test]
fn an_endless_recursion_is_an_error() {
    for script in [
        "fn down(n) { down(n + 1) } down(1)",
        "fn one() { [1].for_each(|| other()) } fn other() { one() } one()",
    ] {
        let error = printed(script).unwrap_err();
        assert_eq!(error.kind(), "script.stack_overflow", "{script}");
    }

    let caught = "fn down(n) { down(n + 1) } try { down(1); } catch (e) { print(e.kind); }";
    assert_eq!(printed(caught).unwrap(), "script.stack_overflow\n");

    let fits = r#"fn fits(n) { if n > 0 { fits(n - 1) } else { "fits" } } print(fits(250));"#;
    assert_eq!(printed(fits).unwrap(), "fits\n");
}

#[test]
fn a_caught_error_has_the_kind_of_an_uncaught_one() {
    let host = agencysh::Host::builder().build().unwrap();
    for code in [
        "1 / 0",
        "[1][2]",
        "nothing()",
        "this.x",
        "import `nowhere` as m;",
        "throw #{ error: true, message: `no` }",
    ] {
        let uncaught = host.eval(&format!("fn f() {{ {code} }} f()")).unwrap_err();
        let caught = host
            .eval(&format!(
                "fn f() {{ {code} }} assert::throws(|| f(), `{}`).kind",
                uncaught.kind()
            ))
            .unwrap();
        assert_eq!(caught.value.to_string(), uncaught.kind(), "{code}");
    }
}

#[test]
fn a_list_of_js_is_added_to_a_string_as_text_and_has_no_ranges() {
    let script = "let text = `x`; text += js::list([1, 2]); let all = [0]; all += js::list([1]); print(text, all);";
    assert_eq!(printed(script).unwrap(), "x1,2 [ 0, 1 ]\n");
    assert!(printed("js::list([1, 2])[0..1]").is_err());
}
