//! The directive `"use js";`: arrays and maps are shared as in JavaScript.

use std::sync::{Arc, Mutex};

use agencysh::host::{Host, HostBuilder, HostError, Permissions, Session};

fn builder(output: &Arc<Mutex<String>>) -> HostBuilder {
    let printed = Arc::clone(output);
    Host::builder()
        .permissions(Permissions::all())
        .output(move |text| printed.lock().unwrap().push_str(text))
        .module_source(
            "plain",
            "export const LIST = [1]; fn make() { #{ list: [] } } fn add(list, x) { list.push(x); list } \
             fn last(list) { list.sort(); list[-1] += 1; list[-1] } fn joined(a, b) { a + b } \
             fn copied() { let a = [1]; let b = a; b.push(2); a } fn is_same(a, b) { a == b } \
             fn first(f) { f.call([#{ n: 1 }]) }",
        )
        .module_source("js_lists", "\"use js\"; fn make() { let a = [1]; let b = a; b.push(2); a }")
}

fn printed(script: &str) -> String {
    let output = Arc::default();
    let result = builder(&output).build().unwrap().run_str("script.rhai", script, &[] as &[&str]);
    assert!(result.is_ok(), "{script}: {result:?}");
    output.lock().unwrap().trim_end().replace('\n', " ; ")
}

#[test]
fn changes_are_seen_wherever_a_value_is() {
    for (script, expected) in [
        // variables, arguments, loops, closures
        ("let a = [1]; let b = a; b.push(2); print(a);", "[ 1, 2 ]"),
        ("let a = 0; a = #{ n: 1 }; let b = a; b.n = 2; print(a);", "{ \"n\" : 2 }"),
        ("fn add(l) { l.push(1); } let l = []; add(l); print(l);", "[ 1 ]"),
        ("fn f(l) { let m = l; m.push(1); l } print(f([]));", "[ 1 ]"),
        ("let l = [#{ n: 1 }]; for x in l { x.n += 1; } print(l[0].n);", "2"),
        ("let l = [[1], [2]]; for (x, i) in l { x[0] = i; } print(l);", "[ [ 0 ], [ 1 ] ]"),
        ("let l = []; let add = |x| l.push(x); add.call(1); print(l);", "[ 1 ]"),
        ("let m = #{ l: [] }; let f = |x| x.l.push(1); f.call(m); print(m.l);", "[ 1 ]"),
        ("const L = []; fn add() { global::L.push(1); } add(); L.push(2); print(L);", "[ 1, 2 ]"),
        // containers
        ("let x = #{}; let a = [x]; let b = #{ x: x }; a[0].n = 1; print(b.x.n, x.n);", "1 1"),
        ("let t = #{ a: #{} }; let n = t; n = n.a; n.b = 1; print(t.a.b);", "1"),
        (
            "let list = #{ head: (), tail: () }; for n in 1..4 { let node = #{ n: n, next: () }; \
             if list.head == () { list.head = node; } else { list.tail.next = node; } list.tail = node; } \
             let node = list.head; while node != () { print(node.n); node = node.next; }",
            "1 ; 2 ; 3",
        ),
        ("let a = #{}; a.itself = a; print(a.itself.itself == a);", "true"),
        (
            "try { throw #{ message: \"busy\" }; } catch (e) { print(`failed: ${e}`); }",
            "failed: { \"message\" : \"busy\" }",
        ),
        // results of functions
        ("let l = [#{ n: 1 }]; let x = l.find(|x| x.n == 1); x.n = 2; print(l[0].n);", "2"),
        ("let l = [#{ n: 1 }]; let x = l.filter(|x| x.n == 1)[0]; x.n = 2; print(l[0].n);", "2"),
        (
            "print([\"a\", \"b\", \"a\"].reduce(|n, x| { n[x] = (n[x] ?? 0) + 1; n }, #{}));",
            "{ \"a\" : 2, \"b\" : 1 }",
        ),
        ("let a = json::parse(`{\"x\":{}}`); let x = a.x; x.n = 1; print(a.x.n);", "1"),
        (
            "let a = \"b,a\".split(\",\"); let b = a; b.push(\"c\"); print(a.sort());",
            "[ \"a\", \"b\", \"c\" ]",
        ),
        ("let a = eval(\"[1]\"); let b = a; b.push(2); print(a);", "[ 1, 2 ]"),
        (
            "try { fs::read(\"/none\"); } catch (e) { let f = e; f.n = 1; print(e.n, e.kind); }",
            "1 fs.not_found",
        ),
        // methods
        ("let a = #{ n: 1, add: |x| { this.n += x; this } }; a.add(2).add(3); print(a.n);", "6"),
        ("fn next() { this.shift() } let l = [1, 2]; print(l.next(), l);", "1 [ 2 ]"),
        ("let l = [#{ n: 1 }]; l.for_each(|| this.n = 5); print(l[0].n);", "5"),
        (
            "let m = #{ n: 1, add: |l| { let self = this; l.forEach(|x| self.n += x); } }; m.add([2]); print(m.n);",
            "3",
        ),
        (
            "fn make() { let n = 0; || n += 1 } let f = make(); print(f == f, [f, make()].filter(|g| g != f).len());",
            "true 1",
        ),
        // spread
        ("let x = #{}; let a = [x]; let b = a + [1]; b[0].n = 1; print(a.len(), x.n);", "1 1"),
    ] {
        assert_eq!(printed(&format!("\"use js\"; {script}")), expected, "{script}");
    }
}

#[test]
fn values_have_the_methods_of_both_languages() {
    for (script, expected) in [
        ("print(type_of([]), type_of(#{}), #{}.type_of());", "array map map"),
        (
            "let l = [3, 1, 2]; print(l.sort(|a, b| a - b)[0], l.order(), l.length);",
            "1 [ 1, 2, 3 ] 3",
        ),
        ("let l = [#{ n: 2 }, #{ n: 1 }]; l.sort(|x| x.n); print(l[0].n);", "1"),
        (
            "let l = [1, 2, 3]; print(l.remove(0), l.extract(1), l.slice(0, 1), l);",
            "1 [ 3 ] [ 2 ] [ 2, 3 ]",
        ),
        ("let l = [1, 2]; l.insert(0, 5); l.retain(|x| x > 1); print(l);", "[ 5, 2 ]"),
        ("let m = #{ a: 1 }; m.mixin(#{ b: 2 }); print(m.remove(\"a\"), m);", "1 { \"b\" : 2 }"),
        (
            "let m = #{ a: 1, b: 2 }; print(m.filter(|k, v| v > 1), m.map(|k, v| v * 2).a);",
            "{ \"b\" : 2 } 2",
        ),
        ("let m = #{ a: #{ b: 1 } }; print(m.get(\"a/b\"), m.to_json());", "1 {\"a\":{\"b\":1}}"),
        (
            "print([1, [2]] == [1, [2]], [1] != [2], [1] in [[1]], [[1]].index_of([1]));",
            "true true true 0",
        ),
        ("let m = #{ sum: 0.0 }; m.sum += 3; print(m.sum / 2);", "1.5"),
        (
            "let n = 7; print(n / 2, 6 / 2, (n / 2).floor(), -7 / 2, 0.3 / 3 > 0.09); n /= 4; print(n);",
            "3.5 3 3 -3.5 true ; 1.75",
        ),
        (
            "let l = [1, 2, 3]; print(l[(l.len() / 2).floor()]); for i in 0..(l.len() / 2).round() { print(i); }",
            "2 ; 0 ; 1",
        ),
        (
            "try { 1 / 0 } catch (e) { print(e.message); } print([9, 3].map(|x| x / 2));",
            "Division by zero: 1 / 0 ; [ 4.5, 1.5 ]",
        ),
        (
            "let m = #{ later: 1, before: #{ b: 1, a: 2 } }; m.c = 3; print(m.keys(), m.before.values());",
            "[ \"later\", \"before\", \"c\" ] [ 1, 2 ]",
        ),
        ("print([1, 2][-1] == (), `${[1, 2]}`);", "true 1,2"),
        ("let C = js::class(\"C\", #{ \"get term\": || 2 }); print(js::construct(C).term);", "2"),
        ("print([1, 2].at(-1), [1, 2].get(-1));", "2 2"),
        (
            "let l = [3, 5]; let i = -1; let next = || { i += 1; i }; l[next()] /= 2; print(l, i);",
            "[ 1.5, 5 ] 0",
        ),
        ("print(js::max(), js::number(\"Infinity\") - 1 > 1e308, 0.0 / 0);", "-Infinity true NaN"),
        (
            "print(\"a\".localeCompare(\"Ä\", (), #{ sensitivity: \"base\" }), \"a02\".localeCompare(\"a2\", (), #{ numeric: true }));",
            "0 0",
        ),
        (
            "try { throw js::error(\"x\", \"Skip\"); } catch (e) { print(errors::normalize(e).name); }",
            "Skip",
        ),
        // closures that use the value whose method calls them
        (
            "let l = []; l.push(#{ f: || l.length, g: || { l.push(1); } }); l[0].g(); print(l[0].f());",
            "2",
        ),
        ("let m = #{}; m.a = || m.keys(); let k = \"a\"; print(m[k].call());", "[ \"a\" ]"),
        (
            "let m = #{ a: [1, 2] }; let k = \"a\"; m[k].forEach(|x| print(m[k].length)); print(m[k].every(|x| m[k].length == 2));",
            "2 ; 2 ; true",
        ),
        (
            "let next = #{ a: [\"b\"], b: [] }; let f = (); f = |from| { print(from); next[from].forEach(|to| f.call(to)); }; f.call(\"a\");",
            "a ; b",
        ),
    ] {
        assert_eq!(printed(&format!("\"use js\"; {script}")), expected, "{script}");
    }
}

#[test]
fn conditions_have_any_type() {
    for (script, expected) in [
        (
            "for x in [0, 1, \"\", \"a\", (), [], #{}, 0.0, true] { if x { print(x); } }",
            "1 ; a ; [ ] ; { } ; true",
        ),
        (
            "let m = #{ n: 0 }; print(m.n || 5, m.x || \"none\", m.x && m.x.y, !m.x, !!m);",
            "5 none null true true",
        ),
        ("let l = [1, 2]; while l.length { l.pop(); } print(l.len() || \"empty\");", "empty"),
        ("let n = 3; do { n -= 1; } while n; print(n, n ?? 1, 1 < 2 && 2 < 1);", "0 0 false"),
        ("fn name(x) { x || \"none\" } print(name(\"\"), [0, 1].filter(|x| x));", "none [ 1 ]"),
        (
            "const values = |o| if type_of(o) == \"map\" { o.keys().map(|k| values(o[k])).join() } else { o }; print(values(#{ a: 1, b: #{ c: 2 } }));",
            "1,2",
        ),
        (
            "const walk = |n| \"outer\"; const run = |t| { const walk = |n| if n.child { walk(n.child) } else { n.name }; walk(t) }; print(run(#{ child: #{ name: \"x\" } }));",
            "x",
        ),
        ("print(\"DB1\".length, \"\".length || \"empty\");", "3 empty"),
        ("print(switch 1 { 1 if \"\" => \"a\", 1 if \"b\" => \"b\" });", "b"),
    ] {
        assert_eq!(printed(&format!("\"use js\"; {script}")), expected, "{script}");
    }
}

#[test]
fn modules_keep_their_own_rules() {
    for (script, expected) in [
        ("let l = [10]; plain::add(l, 9); print(plain::last(l), l);", "11 [ 9, 11 ]"),
        ("let a = plain::make(); let b = a; b.list.push(1); print(a.list);", "[ 1 ]"),
        ("let a = plain::LIST; let b = a; b.push(2); print(a, plain::LIST);", "[ 1, 2 ] [ 1 ]"),
        (
            "print(plain::copied(), plain::joined([1], [2]), plain::is_same([1], [1]));",
            "[ 1 ] [ 1, 2 ] true",
        ),
        ("print(plain::first(|l| { let m = l; m.push(1); l.len() }));", "2"),
    ] {
        let script =
            format!("// comment\n/* and */ \"use js\";\nimport \"plain\" as plain; {script}");
        assert_eq!(printed(&script), expected, "{script}");
    }
    let script =
        "import \"js_lists\" as lists; let a = [1]; let b = a; b.push(2); print(a, lists::make());";
    assert_eq!(printed(script), "[ 1 ] [ 1, 2 ]");
    let script = "let x = 1; \"use js\"; let a = [1]; let b = a; b.push(2); print(a);";
    assert_eq!(printed(script), "[ 1 ]");
}

#[cfg(feature = "emulator")]
#[test]
fn the_agency_returns_and_takes_shared_values() {
    let target = agencysh::host::Target::embedded(1);
    let host = builder(&Arc::default()).target(target).build().unwrap();
    let script = "\"use js\"; let agency = agency::current(); agency.set(\"a\", #{ l: [1] }); \
        let tree = agency.get(\"a\"); let l = tree.l; l.push(2); agency.set(\"a\", tree); \
        agency.update(\"a\", |old| { let l = old.l; l.push(3); old }); agency.get(\"a/l\")";
    assert_eq!(host.eval_as::<Vec<i64>>(script).unwrap(), [1, 2, 3]);
}

#[test]
fn errors_have_their_location_in_the_script() {
    let run = |script: &str| {
        let host = builder(&Arc::default()).build().unwrap();
        host.run_str("script.rhai", script, &[] as &[&str]).unwrap_err()
    };
    for (script, column) in [
        ("let l = [1, [2]]; l.unknown();", 21),
        ("let m = #{ a: 1 }; m.a.b.c = 1;", 24),
        ("[1].order(|a, b| a.x); [1, 2].order(|a, b| a.x);", 46),
        ("try { [1, 2].order(|a, b| a.x); } catch (e) { throw e; }", 29),
        ("throw [1];", 1),
        ("let l = [#{ a: [] }]; for x in l { x.a.push(missing(1)); }", 45),
    ] {
        let error = run(&format!("\"use js\";\n{script}"));
        let HostError::Script(error) = error else { panic!("{script}: {error}") };
        let location = error.location.clone().unwrap();
        assert_eq!((location.line, location.column), (2, Some(column)), "{script}: {error}");
    }
}

#[test]
fn functions_for_arrays_have_the_errors_of_the_language() {
    for (script, expected) in [
        ("[1, 2].sort(|a, b| a > b);", "not a boolean"),
        ("\"a\".localeCompare(\"b\", \"sv\");", "the locale 'sv' is not supported"),
        (
            "\"a\".localeCompare(\"b\", (), #{ caseFirst: \"upper\" });",
            "'caseFirst: upper' is not supported",
        ),
        ("1.5.toLocaleString(\"en\", #{ minimumFractionDigits: 2 });", "not supported"),
        ("js::date(0).toLocaleDateString(\"de\");", "not supported"),
        ("js::stringify(#{}, (), 2);", "js::stringify(value, 2)"),
        ("let m = #{ n: 1, f: || [1].map(|x| x * this.n) }; m.f();", "`let self = this;`"),
    ] {
        let host = builder(&Arc::default()).build().unwrap();
        let result = host.run_str("script.rhai", &format!("\"use js\"; {script}"), &[] as &[&str]);
        let Err(HostError::Script(error)) = result else { panic!("{script}: {result:?}") };
        let text = format!("{} {}", error.message, error.hint.unwrap_or_default());
        assert!(text.contains(expected), "{script}: {text}");
    }
}

#[test]
fn check_warns_of_no_copies() {
    let warnings = |script: &str| {
        let host = builder(&Arc::default()).build().unwrap();
        let found = host.check_script("script.rhai", script).unwrap();
        found.into_iter().map(|warning| warning.kind).collect::<Vec<_>>()
    };
    let copies = "fn add(l) { l.push(1); }\nlet m = #{ l: [] };\nlet l = m.l;\nl.push(1);\nadd(l);\n\
        for x in [#{}] { x.n = 1; }\nlet s = l.sort();\nprint(m, s);\n";
    assert_eq!(
        warnings(copies),
        ["warning.lost_change", "warning.lost_change", "warning.unused_change"]
    );
    assert_eq!(warnings(&format!("\"use js\";\n{copies}")), [""; 0]);
    let shared = "\"use js\";\nlet l = [#{ t: [] }];\nfn tags(l) { return l.find(|x| x.t).t; }\ntags(l).push(1);\nprint(l);";
    assert_eq!(warnings(shared), [""; 0]);
    let queue =
        "\"use js\";\nlet l = [1];\nfor i in 0..l.length { if l[i] < 3 { l.push(l[i] + 1); } }";
    assert_eq!(warnings(queue), ["warning.loop_counter"]);
    let pairs =
        "\"use js\";\nlet m = js::map_of([]);\nfor (key, value) in m { print(key, value); }";
    assert_eq!(warnings(pairs), ["warning.destructuring"]);
    assert_eq!(warnings("let l = [];\n\"use js\";\nprint(l);"), ["warning.directive"]);
    let others =
        "\"use js\";\nlet l = [1, 2];\nprint(1 / 2, `a\\n`);\nlet t = \"a\".trim();\nl.pusch(t);";
    assert_eq!(
        warnings(others),
        ["warning.escape", "warning.unused_change", "script.unknown_function"]
    );
}

#[test]
fn values_leave_a_run_as_ordinary_ones() {
    let host = builder(&Arc::default()).build().unwrap();
    let outcome = host.eval("\"use js\"; #{ l: [1] }").unwrap();
    assert_eq!(outcome.to_json().unwrap(), serde_json::json!({ "l": [1] }));
}

#[test]
fn the_directive_applies_to_the_rest_of_a_session() {
    let mut session = Session::new(builder(&Arc::default()).build().unwrap());
    for input in ["\"use js\";", "let a = [1]; let b = a;", "fn add(l) { l.push(2); }", "add(b);"] {
        session.eval(input).unwrap();
    }
    assert_eq!(session.eval("a.len()").unwrap().value.as_int(), Ok(2));
}

#[test]
fn methods_of_an_element_leave_it_as_it_is() {
    for (script, expected) in [
        (
            "let l = [\" a;1\"]; print(l[0].trimmed().split(\";\"), l);",
            "[ \"a\", \"1\" ] [ \" a;1\" ]",
        ),
        (
            "let m = #{ a: \"x-y\" }; print(m[\"a\"].to_upper().split(\"-\"), m);",
            "[ \"X\", \"Y\" ] { \"a\" : \"x-y\" }",
        ),
        ("let l = [-5]; print(l[0].abs().to_string(), l);", "5 [ -5 ]"),
        ("let l = [[3, 1]]; print(l[0].map(|x| x).len(), l);", "2 [ [ 3, 1 ] ]"),
    ] {
        assert_eq!(printed(&format!("\"use js\"; {script}")), expected, "{script}");
    }
}
