//! Names, closures, callbacks, limits and warnings; the examples of docs/language.md.

use std::sync::{Arc, Mutex};

use agencysh::host::{Host, HostBuilder, HostError, Permissions};

const PAGE: &str = include_str!("../../docs/language.md");

fn builder(output: &Arc<Mutex<String>>) -> HostBuilder {
    let printed = Arc::clone(output);
    Host::builder()
        .permissions(Permissions::all())
        .output(move |text| printed.lock().unwrap().push_str(text))
        .module_source(
            "pool",
            "const SIZE = 7;\n\
             private fn label(x) { `pool ${x}` }\n\
             fn each(list, f) { list.map(|x| f.call(x)) }\n\
             fn call_it(f) { f.call() }\n\
             fn first(x) { label(x) + global::SIZE }\n\
             fn labeller() { |x| label(x) }",
        )
        .module_source("objects", "fn make() { js::object() } fn is_small(x) { x < 3 }")
        .module_source("other", "fn label(x) { `other ${x}` } fn given(f) { label(f.call(1)) }")
}

fn printed(script: &str) -> Result<String, HostError> {
    let output = Arc::default();
    builder(&output).build().unwrap().run_str("script.rhai", script, &[] as &[&str])?;
    let text = output.lock().unwrap().clone();
    Ok(text)
}

#[test]
fn values_are_compared_and_searched_as_in_javascript() {
    for (script, expected) in [
        // infinite values, and NaN
        (
            "let x = 1.0 / 0; print(x > 5, 5 < x, x == x, x != 5.0, x < 5);",
            "true true true true false",
        ),
        ("let x = 0.0 / 0; print(x != x, x != 0.0, x == 0.0, x < 1.0);", "true true false false"),
        ("print([\"push\", \"pop\"].index_of(\"pop\"));", "1"),
        ("let l = [\"clear\"]; l.index_of(\"clear\"); print(l);", "[ \"clear\" ]"),
        ("print([1, 2, 3, 4].extract(-3..3), \"abcdef\".extract(-3..5));", "[ 2, 3 ] de"),
        ("print([1, 2, 3].get(-10) == ());", "true"),
        ("let n = 0; let next = || { n += 1; n }; print(n, next.call(), n);", "0 1 1"),
        (
            "fn sum(a, b) { a + b } let n = 0; let next = || { n += 1; n }; \
             let l = []; for i in 0..4 { l.push(sum(n, next.call())); } print(l);",
            "[ 1, 3, 5, 7 ]",
        ),
        ("let n = 0; do { n += 1; if n < 3 { continue; } } while n < 5; print(n);", "5"),
        ("fn f() { try { 1 } catch { 2 } } print(f());", "1"),
        ("print(1.0 / 0, [-1.0 / 0, 0.0 / 0], `${1.0 / 0}`);", "inf [ -inf, NaN ] inf"),
        ("fn f() { try { throw 1; } catch { 2 } } print(f());", "2"),
    ] {
        assert_eq!(printed(script).unwrap(), format!("{expected}\n"), "{script}");
    }
    for wrong in [
        // the key, where the value is meant
        "print(#{ a: 1 }.filter(|x| x == 1));",
        "#{ a: 1 }.for_each(|x| print(x));",
        "print(\"10\" < 9);",
        "print(0.97 >= \"0.9\");",
        "let m = #{}; print(m.missing < 3);",
        // dates and modules with objects change no operators
        "let d = js::date(); print(#{}.missing < 3);",
        "let l = js::truthy(1); print(#{}.missing < 3, js::replace(\"a\", js::regex(\"a\"), \"b\"));",
        "import \"objects\" as o; print(o::make().missing < 3);",
        "print(() >= ());",
        "print(\"a\" > ());",
        "print([1] < 2);",
        "[1].map(\"len\");",
        "[1, 2].map((|x| x).curry(1, 2));",
    ] {
        assert!(printed(wrong).is_err(), "{wrong}");
    }
    // as in JavaScript, where its objects are
    assert_eq!(
        printed("let o = js::object(); print(o.missing < 3, () >= 1);").unwrap(),
        "false false\n"
    );
    assert_eq!(printed("import \"objects\" as o; print(o::is_small(()));").unwrap(), "false\n");
}

#[test]
fn functions_of_lodash_return_ordinary_values_for_ordinary_ones() {
    for (script, expected) in [
        (
            "let l = js::uniq([3, 10, 3, 9]); l.sort(); l += 4; print(l, l[-1]);",
            "[ 3, 9, 10, 4 ] 4",
        ),
        (
            "print(js::uniq([[1], [1], [2]]), js::uniq([#{ a: 1 }, #{ a: 1 }]).len());",
            "[ [ 1 ], [ 2 ] ] 1",
        ),
        ("print(js::filter([#{ n: [1, 2] }], |x| x.n[-1] == 2)[0].n[-1]);", "2"),
        ("print(js::includes([1, 2], '1'), js::includes([\"1\"], '1'));", "false true"),
        (
            "let g = js::group_by([1, 2, 3], |n| n % 2); g[\"1\"].remove(0); print(g);",
            "{ \"0\" : [ 2 ], \"1\" : [ 3 ] }",
        ),
        (
            "let m = js::pick(#{ a: 1, b: [2] }, \"b\"); let n = m; n.b.push(3); print(m, type_of(m));",
            "{ \"b\" : [ 2 ] } map",
        ),
        (
            "let m = js::merge(#{ a: #{ x: 1 } }, #{ a: #{ y: 2.0 } }); print(m.a.y / 4, m.a.x);",
            "0.5 1",
        ),
        (
            "print(js::sum([0.5, 1.5]) / 4, js::map([1.0], |x| x)[0] / 2, js::clone([3.0])[0] / 2);",
            "0.5 0.5 1.5",
        ),
        (
            "print(js::flatten_deep([1, [2, [3]]]), js::difference([[1], [2]], [[2]]));",
            "[ 1, 2, 3 ] [ [ 1 ] ]",
        ),
        // objects stay what they are
        ("let l = js::uniq(js::list([10, 9])); print(l.sort(), l[-1] == ());", "[ 10, 9 ] true"),
        (
            "let o = js::object(); let l = js::map([1, 2], |n| o); l[0].x = 1; print(o.x, l.len);",
            "1 2",
        ),
    ] {
        assert_eq!(printed(script).unwrap(), format!("{expected}\n"), "{script}");
    }
}

#[test]
fn a_negative_start_of_a_range_counts_from_the_end() {
    for (call, expected) in [
        ("let l = [1, 2, 3, 4]; print(l.drain(-2..4), l);", "[ 3, 4 ] [ 1, 2 ]"),
        ("let l = [1, 2, 3, 4]; print(l.drain(-2..=2), l);", "[ 3 ] [ 1, 2, 4 ]"),
        ("let l = [1, 2, 3, 4]; print(l.retain(-2..4), l);", "[ 1, 2 ] [ 3, 4 ]"),
        ("let l = [1, 2]; print(l.retain(1..1), l);", "[ 1, 2 ] [ ]"),
        ("let l = [1, 2]; print(l.retain(5, 1), l);", "[ 1, 2 ] [ ]"),
        ("let l = [1, 2, 3, 4]; l.splice(-2..4, [5]); print(l);", "[ 1, 2, 5 ]"),
        ("let l = [1, 2, 3, 4]; print(l.extract(-2..4), l.extract(-9..2));", "[ 3, 4 ] [ 1, 2 ]"),
        ("let s = \"abcd\"; s.crop(-2..4); print(s);", "cd"),
        ("const S = \"abcd\"; print(S.sub_string(-2..4), S.extract(-3..=2));", "cd bc"),
        ("let b = blob(4, 7); b.splice(-2..4, blob(1)); print(b.len());", "3"),
        ("let b = blob(4, 7); b.write_le(-1..4, 1); print(b.drain(-1..4)[0], b[0]);", "1 7"),
        (
            "let b = blob(4, 7); print(b.retain(0..0).len(), b.len(), b.parse_be_int(-1..4));",
            "4 0 0",
        ),
        ("let b = blob(4, 7); print(b.parse_le_int(-1..4), b.extract(-3..4).len());", "7 3"),
    ] {
        assert_eq!(printed(call).unwrap(), format!("{expected}\n"), "{call}");
    }
    assert!(printed("const L = [1, 2]; L.drain(0..1);").is_err());
}

#[test]
fn reading_functions_do_not_change_a_string() {
    for call in [
        "extract(1)",
        "extract(1, 2)",
        "extract(1..2)",
        "extract(1..=2)",
        "sub_string(1)",
        "split(\"=\")",
        "trimmed()",
        "to_upper()",
        "index_of(\"=\")",
        "pad_end(20)",
    ] {
        let script =
            format!("let map = #{{ text: \"key=value\" }}; map.text.{call}; print(map.text);");
        assert_eq!(printed(&script).unwrap(), "key=value\n", "{call}");
    }
}

#[test]
fn every_example_of_the_page_prints_the_stated_output() {
    let mut examples = 0;
    for (start, part) in PAGE.match_indices("```rhai\n") {
        let text = PAGE[start + part.len()..].split("```").next().unwrap();
        let expected: String = text
            .lines()
            .filter(|line| line.contains("print("))
            .filter_map(|line| line.rsplit_once(" // "))
            .map(|(_, value)| format!("{value}\n"))
            .collect();
        assert_eq!(printed(text).unwrap(), expected, "{text}");
        examples += 1;
    }
    assert!(examples > 12, "only {examples} examples");
}

#[test]
fn names_are_resolved_in_the_scope_where_they_are_written() {
    let script = r#"
        import "pool" as pool;
        import "other" as other;
        fn label(x) { `mine ${x}` }
        fn first(x) { label(x) }
        for i in 0..3 {
            print(label(i));
            print(pool::first(i));
            print(other::given(|x| pool::call_it(|| label(x))));
        }
        print(pool::each([1], |x| first(x)));
        print(other::given(pool::labeller()));
        const MINE = 3;
        fn mine() { global::MINE }
        print(pool::call_it(|| mine() + global::MINE));
        // the name of a function stands for all functions of that name
        fn label() { "none" }
        fn label(x, y) { "two" }
        print(pool::call_it(|| pool::call_it(label)));
        fn import_another() { import "other" as pool; }
        for i in 0..4 { import_another(); }
        print(pool::first(1));
    "#;
    let round = |i| format!("mine {i}\npool {i}7\nother mine 1\n");
    let expected = format!(
        "{}{}{}[ \"mine 1\" ]\nother pool 1\n6\nnone\npool 17\n",
        round(0),
        round(1),
        round(2)
    );
    assert_eq!(printed(script).unwrap(), expected);
}

#[test]
fn closures_keep_the_value_of_their_iteration_and_errors_their_locations() {
    let script = r#"
        let f = [];
        for name in ["a", "b"] { f.push(|| name); }
        fn in_function() { let f = []; for (x, i) in [5, 6] { f.push(|| x + i); } f.map(|g| g.call()) }
        let o = #{ m: #{ k: 1 } };
        print([f.map(|g| g.call()), in_function(), "k" in o.m, "k" !in o.m, "x" !in o]);
    "#;
    assert_eq!(printed(script).unwrap(), "[ [ \"a\", \"b\" ], [ 5, 7 ], true, false, true ]\n");
    let error = printed("let m = #{}; if \"a\" !in m { throw 1; }").unwrap_err();
    assert!(error.to_string().starts_with("script.rhai:1:29"), "{error}");
}

#[test]
fn functions_of_the_script_replace_neither_variables_nor_operators() {
    let script = r#"
        fn total(list) { list.len() }
        fn contains(list, x) { "own" }
        let total = total([1, 2]);
        let nested = || [1].map(|x| total + x);
        print(nested.call(), 1 in [1], contains([1], 1));
    "#;
    assert_eq!(printed(script).unwrap(), "[ 3 ] true own\n");
}

#[test]
fn variables_of_loops_and_catch_hide_constants() {
    let script = r#"
        const job = "outer";
        for job in ["a"] { print(job); }
        for (x, job) in ["a"] { print(job); }
        try { throw "thrown"; } catch (job) { print(job); }
        print(job);
    "#;
    assert_eq!(printed(script).unwrap(), "a\n0\nthrown\nouter\n");
}

#[test]
fn closures_use_the_variable_that_a_method_is_called_on() {
    let script = r#"
        let fib = ();
        fib = |n| if n < 2 { n } else { fib.call(n - 1) + fib.call(n - 2) };
        let map = #{ a: 1, b: 2 };
        map.keys().for_each(|key| map[key] *= 10);
        let list = [1, 2];
        list.for_each(|x| list.push(x));
        let next = #{ a: ["b"], b: [] };
        let reach = (); reach = |from| { list.push(from); next[from].for_each(|to| reach.call(to)); };
        reach.call("a");
        print(fib.call(10), map, list);
    "#;
    let expected = "55 { \"a\" : 10, \"b\" : 20 } [ 1, 2, 1, 2, \"a\", \"b\" ]\n";
    assert_eq!(printed(script).unwrap(), expected);
}

#[test]
fn closures_are_called_like_functions() {
    for (script, expected) in [
        ("let f = |x| x + 1; print(f(1), [1].map(|x| f(x)));", "2 [ 2 ]"),
        ("fn run(action) { action(1, 2) } print(run(|a, b| a + b));", "3"),
        ("const fib = |n| if n < 2 { n } else { fib(n - 1) + fib(n - 2) }; print(fib(10));", "55"),
        (
            "fn f(n) { let sum = |n| if n == 0 { 0 } else { n + sum(n - 1) }; sum(n) } print(f(4));",
            "10",
        ),
        ("let n = 0; let add = |x| { n += x; n }; let f = add; add(1); print(f(2), n);", "3 3"),
        // surplus arguments are ignored
        ("let f = || 1; let m = #{ f: |x| x }; print(f(7), f.call(7), m.f(1, 2));", "1 1 1"),
        // names of built-in functions
        (
            "let max = |a, b| `${a} ${b}`; print(max(1, 2), [1].map(|x| max(x, 0)));",
            "1 2 [ \"1 0\" ]",
        ),
        ("let abs = |x| abs(x) + 1; print(abs(-1), [-2].map(|x| abs(x)));", "2 [ 3 ]"),
        ("let label = |x| label(x) + \"!\"; fn label(x) { `l${x}` } print(label(1));", "l1!"),
        ("let f = |x| x; let f = |x| f(x) + 1; print(f(1));", "2"),
        ("let max = 5; print(max(1, 2), [7].map(|x| max(x, max)));", "2 [ 7 ]"),
        ("const max = 5; print(max(1, max));", "5"),
        ("fn size(x) { x.len() } let size = size([1, 2]); print(size, size([1]));", "2 1"),
    ] {
        assert_eq!(printed(script).unwrap(), format!("{expected}\n"), "{script}");
    }
}

#[test]
fn a_switch_compares_as_the_operator_does() {
    let script = r#"
        let kinds = "";
        for letter in "a-b" { kinds += switch letter { "a" | "b" => "x", _ => "?" }; }
        print(kinds, switch 2.0 { 2 => "two", _ => "other" }, switch 2.5 { 2 => "two", _ => "other" });
    "#;
    assert_eq!(printed(script).unwrap(), "x?x two other\n");
}

#[test]
fn errors_show_a_corrected_line() {
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    let mut wrong = Vec::new();
    for (script, expected) in [
        ("let m = #{}; if m { 1 }", "write: let m = #{}; if m != () { 1 }"),
        // a missing boolean
        ("let m = #{}; if m.up { 1 }", "write: let m = #{}; if m.up ?? false { 1 }"),
        ("let m = #{}; if !m.up { 1 }", "if !(m.up ?? false) { 1 }"),
        ("let m = #{}; if m.n == () && m[\"up\"] { 1 }", "&& m[\"up\"] ?? false { 1 }"),
        ("let m = #{}; let up = m.up || m.n == 1;", "let up = m.up ?? false || m.n == 1;"),
        ("[#{}].filter(|x| x.up);", "[#{}].filter(|x| x.up ?? false);"),
        ("[#{}].filter(|x| x.up && x.n == 1);", "|x| x.up ?? false && x.n == 1"),
        ("[#{ n: \"a\" }].find(|x| x.n);", "[#{ n: \"a\" }].find(|x| (x.n ?? \"\") != \"\");"),
        ("let m = #{ n: \"a\" }; if m.n ?? false { 1 }", "if (m.n ?? \"\") != \"\" { 1 }"),
        ("let m = #{ n: [] }; if !(m.n ?? false) { 1 }", "if m.n == () { 1 }"),
        ("let m = #{ n: \"a\" }; if m.n { 1 }", "; if (m.n ?? \"\") != \"\" { 1 }"),
        // a missing list, map or text
        ("let m = #{}; if m.l && m.l.len() > 0 { 1 }", "if m.l != () && m.l.len() > 0 { 1 }"),
        ("let x = [1].find(|x| x == 2); if !x { 1 }", "if x == () { 1 }"),
        ("print([#{}, #{ l: [] }].filter(|x| x.l));", "filter(|x| x.l != ())"),
        ("let s = (); if s { print(s); }", "if s != () { print(s); } // for true and false: s"),
        // lengths and types
        ("let l = []; print(l.length || \"no\");", "if l.len() != 0 { l.len() } else { \"no\" }"),
        (
            "let t = \"\"; t == \"integer\" && Number.isInteger(1)",
            "t == \"integer\" && js::is_integer(1)",
        ),
        ("print(typeof(1));", "print(type_of(1)); // type_of returns \"i64\" or"),
        ("let least = Infinity;", "let least = 1.0 / 0;"),
        ("parseFloat(\"1\") / 2", "write: js::parse_float(\"1\") / 2"),
        // unknown functions whose closure uses the list
        ("let l = [1]; l.every(|x| l[0] == x)", "l.all(|x| l[0] == x)"),
        ("let l = [1]; l.forEach(|x| l.push(x));", "l.for_each(|x| l.push(x));"),
        // missing members
        ("let m = #{}; m[\"a\"][\"b\"]", "the value before the brackets is ()"),
        ("let m = #{}; m.list.push(1);", "m.list = m.list ?? []"),
        ("assert_eq(1, 1);", "import \"assert\" as assert; assert::equal(a, b)"),
        ("let m = #{}; let k = \"a\"; if !m[k] { 1 }", "if m[k] == () { 1 } // for true and false"),
        ("let m = #{}; let t = m.n || \"x\";", "let t = js::or(m.n, \"x\");"),
        (
            "let n = 3; let t = n > 2 && \"a\" || \"b\";",
            "let t = if n > 2 { \"a\" } else { \"b\" };",
        ),
        ("let n = 3; let t = n > 2 && n < 9 || `no`;", "let t = js::or(if n > 2 { n < 9 }, `no`);"),
        ("let n = 1; if n == 2 { 1 }\nelse if n === 1 { 2 }", "write: else if n == 1 { 2 }"),
        ("let m = #{ a: 1 }; m.get(\"b\", 5)", "(m.get(\"b\") ?? 5)"),
        ("let m = #{ l: [] }; m.message || m.l.join();", "js::or(m.message, m.l.join"),
        ("let l = [1]; l[l.len()] ?? 5", "l.get(l.len()) ?? 5"),
        ("let n = 9; fn f(x) { n + x } f(1);", "closures see it: let f = |x| …"),
        ("const log = []; fn f() { log.push(1); } f();", "global::log"),
        ("const A = 1; print(global::A);", "outside of functions, write A"),
        ("let m = #{ f: |a, b| a }; m.f(1);", "it takes 2, got 1"),
        ("print((0..3).map(|i| i * 2));", "write js::range(start, end).map(|i| …)"),
        ("let m = #{ f: |x| x }; m.f && m.f(1);", "if m.f != () { m.f(1) };"),
        ("let m = #{}; m.l = m.l || #{};", "; m.l = m.l ?? #{};"),
        ("[1].filter(|x| x % 2)", "[1].filter(|x| x % 2 != 0)"),
        ("let n = 5; (n / 2).toFixed(1)", "(n / 2.0).to_fixed(1)"),
        ("let n = 1; if n % 2 { 1 }", "if n % 2 != 0 { 1 }"),
        ("let a = #{}; let b = #{}; let c = #{ ...a, ...b };", "let c = a + b;"),
        (
            "let a = 1; let b = 2; [a, b] = [b, a + b];",
            "{ let pair = [b, a + b]; a = pair[0]; b = pair[1]; }",
        ),
        (
            "let a = []; let b = #{}; Array.isArray(a) !== Array.isArray(b);",
            "(type_of(a) == \"array\") != (type_of(b) == \"array\")",
        ),
        // with the methods of JavaScript
        (
            "\"use js\"; let s = js::set([1]); let n = s.has(1) === true;",
            "let n = s.has(1) == true;",
        ),
        (
            "\"use js\"; let l = [2]; let t = l.sort().join() === \"2\";",
            "let t = l.sort().join() == \"2\";",
        ),
        ("\"use js\"; throw new Error(\"x\");", "throw js::error(\"x\");"),
        ("\"use js\"; let r = /[,;]/;", "let r = js::regex(`[,;]`);"),
        ("let e = new Error(\"busy\"); throw e;", "let e = #{ message: \"busy\" };"),
        // in words
        ("let sum = (...numbers) => numbers.length;", "pass an array"),
        ("let m = #{}; let y = m.a = {};", "maps and arrays are copied"),
        ("let d = 5; d.getTime()", "js::date(value)"),
        ("let n = 1; let f = |x| n += x; fn run(a) { a() } run(f)", "it takes 1, got 0"),
        ("let m = #{ \"call\": || 5 }; m.call()", "map[\"call\"].call()"),
        ("let n = 1; fn f() { n++; } f();", "functions see only their parameters"),
        ("switch 1 { 1, 2 => 3, _ => 4 }", "separated by |"),
        ("try { 1 } finally { 2 }", "there is no finally"),
        ("for x in 0..3 { for y in 0..3 { continue outer; } }", "no labels"),
        ("let s = \"a\"; if !s { 1 }", "write: let s = \"a\"; if s == \"\" { 1 }"),
        ("let n = 1; while n { 1 }", "while n != 0 {"),
        (
            "[2, 1].order(|a, b| max(a, b) - 2 || a - b)",
            "[max(a, b) - 2, a - b].find(|n| n != 0) ?? 0",
        ),
        (
            "[\"a\", \"b\"].order(|a, b| 0.0 * a.len() || a.localeCompare(b))",
            "[0.0 * a.len(), (if a < b { -1 } else if a > b { 1 } else { 0 })].find(|n| n != 0) ?? 0",
        ),
        ("let m = #{}; let n = 1; m[n] = 2;", "m[`${n}`] = 2;"),
        ("let l = [1]; let n = 0.0; l[n]", "l[n.to_int()]"),
        ("let l = [1]; l[1] = 2;", "write: let l = [1]; l.push(2);"),
        ("let m = #{ l: [1] }; m.l[3]=2;", "m.l.pad(3, ()); m.l.push(2);"),
        ("let x = 3; let y = 1; if x & y != 0 { 1 }", "if (x & y) != 0 { 1 }"),
        ("let l = [1]; let k = l.concat(4, [5]);", "let k = js::concat(l, 4, [5]);"),
        ("let l = []; l[0] = 5;", "l.push(5);"),
        ("let l = [1]; l[7] ?? 5", "l.get(7) ?? 5"),
        ("[1].map(|x, i, all| x)", "fewer parameters than |x, i, all|"),
        ("regex::replace(\"ab\", `a(b)`, |m, b| b)", "write |m| m.groups[1]"),
        ("[1].map(|_, i| i)", "[1].map(|x, i| i)"),
        ("[1].map(twice); fn twice(n) { n * 2 }", "[1].map(|n| twice(n));"),
        ("[\"1\"].map(parse_int)", "|x| parse_int(x)"),
        ("let m = regex::find(\"ab\", `(b)`); m[1]", "m.groups[1]"),
        ("let m = #{}; m.count < 3", "x ?? other"),
        ("let id = \"15\"; id - \"10\"", "parse_int(text)"),
        ("let m = #{ n: 1, up: || m.n += 1 };", "`this`: this.… in place of m.…"),
        ("let m = #{ n: 1 }; m.up = || m.n += 1; m.up();", "`this`: this.… in place of m.…"),
        ("let f = || || 1; f.call()()", ".call(…)"),
        ("const K = 1; switch 1 { K => 1, _ => 2 }", "if x == LIMIT"),
        ("let x = 5; switch x { _ if x > 2 => 1 }", "`_` has no condition"),
        ("fn f() { fn g() { 1 } }", "define it outside"),
        ("fn f(a) { 1 } fn f(b) { 2 }", "different numbers of parameters"),
        ("let m = #{ 1: 2 };", "let m = #{ \"1\": 2 };"),
        ("regex::find(\"a\", \"\\d\")", "back-quotes"),
        // caught values
        ("try { throw \"x\"; } catch (e) { e.message }", "errors::normalize(e).message }"),
        (
            "try { throw \"x\"; } catch (e) { if e.kind != \"y\" { e.code } }",
            "if errors::normalize(e).kind != \"y\" { errors::normalize(e).code }",
        ),
        (
            "try { throw #{ message: \"x\" }; } catch (e) { print(e.message || e); }",
            "print(errors::normalize(e).message);",
        ),
        // functions that may be missing
        ("let m = #{}; let f = m.f; if !f { 1 } else { f.call(1) }", "if f == () { 1 }"),
        ("let m = #{}; if m.f { m.f(1) }", "if m.f != () { m.f(1) }"),
        ("2.5.ceil()", "2.5.ceiling().to_int()"),
        ("[1, 2].splice(0, 1)", "[1, 2].drain(0, 1)"),
        ("\"5\".to_int()", "parse_int(text)"),
        ("16.sqrt()", "x.to_float().sqrt()"),
        ("let s = \"2\"; s * 2", "parse_float(text)"),
        ("let s = \"2\"; +s", "parse_float(text)"),
        ("let s = \"ab\"; s[0] + 2", "`${x}`"),
        ("\"a-b\".replaced('-', \"+\")", "takes strings, not characters"),
        ("[\"1\"].map(js::number)", "|x| js::number(x)"),
        ("let n = -2; 10 ** n", "10.0 ** -2"),
        ("let n = 1 << 62; n * 31", "js::int32(x)"),
        ("\"#\".repeat(4.5.floor())", "x.to_int()"),
        ("Math.imul(3, 4)", "js::imul(3, 4)"),
        ("let n = 1; ~n", "(x ^ -1)"),
        ("\"a\".replaced(js::regex(\"a\"), \"b\")", "js::replace(text, regex, new)"),
        ("let memo = |f| f; let fib = memo(|n| fib(n)); fib(1)", "let fib = (); fib = …;"),
        ("let n = 1; n >>> 0", "(x & 0xffffffff) >> n"),
        ("print(1, 2, 3, 4, 5, 6, 7, 8, 9)", "at most 8 values"),
        ("for i in 5.abs() { 1 }", "for i in 0..count"),
    ] {
        let hint = match host.eval(script) {
            Err(HostError::Script(error)) => error.hint.clone().unwrap_or_default(),
            other => format!("{other:?}"),
        };
        if !hint.contains(expected) {
            wrong.push(format!("{script}\n  {hint}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn deadlines_and_recursion_are_errors_that_can_be_caught() {
    let script = r#"
        let n = 0;
        try { time::with_deadline(0.05, || { loop { n += 1; } }); } catch (e) { print(e.kind); }
        try { time::with_deadline(0.05, || { loop {} }); } catch (e) { print(e.kind); }
        try { time::set_deadline(0.05); loop { n += 1; } } catch (e) { print(e.kind); }
        time::clear_deadline();
        fn down(n) { down(n + 1) }
        try { down(1); } catch (e) { print(e.message); }
        fn without_variables() { without_variables() }
        try { without_variables(); } catch (e) { print(e.message); }
        fn one() { [1].for_each(|x| other()) }
        fn other() { one() }
        try { one(); } catch (e) { print(e.kind); }
        fn fits(n) { if n > 0 { fits(n - 1) } else { "fits" } }
        print(fits(250));
    "#;
    let expected = "deadline.script\ndeadline.script\ndeadline.script\n\
        functions call each other more than 256 levels deep, now 'down'\n\
        functions call each other more than 256 levels deep, now 'without_variables'\n\
        script.stack_overflow\nfits\n";
    assert_eq!(printed(script).unwrap(), expected);
}

#[test]
fn check_warns_of_differences_from_javascript() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("script.rhai");
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    let warnings = |script: &str| {
        std::fs::write(&file, script).unwrap();
        let found = host.check_file(&file).unwrap();
        found.into_iter().map(|one| (one.kind, one.hint.unwrap())).collect::<Vec<_>>()
    };
    let mut wrong = Vec::new();
    let mut expect = |script: &str, expected: &[(&str, &str)]| {
        let found = warnings(script);
        let is_expected = |((kind, hint), (expected, part)): (&(String, String), &(&str, &str))| {
            *kind == format!("warning.{expected}") && hint.contains(part)
        };
        if found.len() != expected.len() || !found.iter().zip(expected).all(is_expected) {
            wrong.push(format!("{script}\n  {found:?}"));
        }
    };
    for (script, kind, hint) in [
        ("let n = 1; print(`line ${n}\\n`);", "escape", "print(`line ${n}${\"\\n\"}`);"),
        ("print(1 / 2);", "integer_division", "print(1 / 2.0);"),
        ("let n = 3; print(n / 2, 7 / 2);", "integer_division", "print(n / 2.0, 7 / 2.0);"),
        ("let s = \" a\"; let t = s.trim();", "unused_change", "let t = s.trimmed();"),
        ("let l = [\" a\"]; print(l.map(|s| s.trim()));", "unused_change", "|s| s.trimmed()"),
        (
            "let l = [2, 1]; for x in l.sort() { print(x); }",
            "unused_change",
            "for x in l.order() {",
        ),
        ("fn split(s) { s.split(\",\") }\nprint(split(\"a\"));", "hidden_function", "my_split"),
        ("fn sleep(x) { print(x); sleep(x); }", "hidden_function", "my_sleep"),
        ("let m = {}; m.a = 1;", "empty_block", "let m = #{};"),
        (
            "fn f(l) { for s in l { if s.x { s } } }",
            "unused_value",
            "write: fn f(l) { for s in l { if s.x { return s; } } }",
        ),
        (
            "fn f(l) { for s in l { if s.x { print(s); [s.x, \"a\"] } else { continue; } } }",
            "unused_value",
            "return [s.x, \"a\"];",
        ),
        ("fn f(l) { while l[0] { l.x } }", "unused_value", "return l.x;"),
        (
            "fn next(l) { l.shift() }\nfn f(l) { if l[0] { 1 } else { #{ a: l } } }\nlet l = [1]; js::uniq(l.sort());",
            "unused_change",
            "l.order()",
        ),
        ("let l = [1]; print(l.length == 1);", "property", "print(l.len() == 1);"),
        ("const LIST = [1]; LIST.push(2);", "constant", "let LIST"),
        ("const m = #{}; [\"a\"].for_each(|k| { m[k] = (m[k] ?? 0) + 1; });", "constant", "let m"),
        ("let a = 1; let b = 3; print(a / b * 100);", "integer_division", "a / b.to_float() * 100"),
        ("print([1].map(|x| x / 3 * 100));", "integer_division", "x / 3.0 * 100"),
        (
            "fn average(l) { l.reduce(|a, b| a + b) / l.len() }",
            "integer_division",
            "/ l.len().to_float() }",
        ),
        (
            "let s = #{ t: 5, n: 2 }; print((s.t / s.n).to_fixed(1));",
            "integer_division",
            "s.n.to_f",
        ),
        (
            "fn truncate(t, n, end) { t.extract(0, n) + end }\nprint(truncate(\"abc\", 1));",
            "hidden_function",
            "fn truncate with 2 parameters",
        ),
        (
            "let max = |a, b| a + b;\nfn f() { max(1, 2) }\nprint(f(), max(1, 2));",
            "hidden_function",
            "fn max with 2 parameters",
        ),
        ("let t = \" a \"; print(`[${t.trim()}]`);", "unused_change", "${t.trimmed()}"),
        (
            "let t = \" a \"; let u = if t.len() > 1 { t.trim() } else { t };",
            "unused_change",
            "{ t.trimmed() }",
        ),
        ("\"use js\"; let c = #{}; print(c.x || {});", "empty_block", "print(c.x || #{});"),
        (
            "\"use js\"; for i in 0..9 { if i == 2 { i += 1; continue; } print(i); }",
            "loop_counter",
            "while",
        ),
        ("let n = 9; n /= 2; print(n);", "integer_division", "n /= 2.0;"),
        ("let s = #{}; s[\"a\"] = true; print(s.size);", "property", "print(s.len());"),
        ("let x = 1; print(type_of(x) == \"number\");", "type_name", "in [\"i64\", \"f64\"]"),
        (
            "let m = #{}; let f = m.f; if !f { print(1); } else { f.call(1); }",
            "condition",
            "if f == () { print(1); }",
        ),
        ("let f = |x| x; try { if f { f.call(1); } } catch {}", "condition", "if f != () { f"),
        ("fn f(x) { if x > 1 { \"a\" } \"b\" }", "unused_value", "{ return \"a\"; }"),
        ("for i in 3..0 { print(i); }", "empty_range", "range(3, 0, -1)"),
        ("let s = \"abc\"; print(s.extract(1..-1));", "empty_range", "s.extract(1..s.len() - 1)"),
        ("let l = [1]; print(l[l.index_of(2)]);", "last_element", "index >= 0"),
        ("let l = [1]; let i = l.index_of(2); print(l[i]);", "last_element", "index >= 0"),
        ("let l = [1]; l.remove(l.index_of(2)); print(l);", "last_element", "index >= 0"),
        (
            "let l = [1]; let i = l.index_of(2); l.remove(i); print(l);",
            "last_element",
            "index >= 0",
        ),
        (
            "let m = #{}; (m.a ?? []).push(1); print(m);",
            "lost_change",
            "m.a = m.a ?? []; m.a.push(1)",
        ),
        (
            "let q = #{ l: [], add: |x| { this.l.push(x); this } };\nq.add(1).add(2); print(q.l);",
            "lost_change",
            "q = q.add(1).add(2);",
        ),
        ("fn f(x) { const m = #{ a: x }; m.b = 1; m }", "constant", "let m"),
        (
            "let t = #{}; let n = t;
             for p in [\"a\"] { if n[p] == () { n[p] = #{}; } n = n[p]; } print(t);",
            "lost_change",
            "begin the script with \"use js\"; or change t itself",
        ),
        (
            "let all = []; let e = ();
             for x in [1, 2] {
                 if x == 2 { e.l = [x]; continue; }
                 e = #{ l: [] };
                 all.push(e);
             } print(all);",
            "lost_change",
            "or change 'e' before it is copied",
        ),
        ("let l = [1]; for x in l { if x < 3 { l.push(x + 1); } }", "lost_change", "i < l.len()"),
        ("let l = [1]; for x in l { if x < 3 { l += x + 1; } }", "lost_change", "i < l.len()"),
        (
            "let m = #{ l: [1] }; for x in m.l { if x < 3 { m.l.push(x + 1); } }",
            "lost_change",
            "i < m.l.len()",
        ),
        (
            "let t = #{ a: [\"b\"] }; let l = [\"a\"]; for x in l { for y in t[x] ?? [] { l.push(y); } }",
            "lost_change",
            "i < l.len()",
        ),
        ("let m = #{ a: [] }; m.get(\"a\").push(2); print(m);", "lost_change", "m[\"a\"].push(2);"),
        (r"print(`a\\d+`);", "escape", r"print(`a\d+`);"),
        ("let m = #{}; print(\"a\" + m.x ?? \"b\");", "precedence", "\"a\" + (m.x ?? \"b\"));"),
        ("let m = #{}; m.n = m.n ?? 0 + 1; print(m);", "precedence", "m.n = (m.n ?? 0) + 1;"),
        ("let s = \"abcd\"; let t = s.truncate(3);", "unused_change", "let t = s.extract(0, 3);"),
        ("let s = \"abcd\"; print(s.crop(1, 2));", "unused_change", "print(s.extract(1, 2));"),
        (
            "let s = \"a-b\"; print(`${s.remove(\"-\")}`);",
            "unused_change",
            "s.replaced(\"-\", \"\")}`",
        ),
        ("let s = \"a)\"; let t = s.remove(\")\");", "unused_change", "s.replaced(\")\", \"\");"),
        ("fn f(s) { return s.pad(9, \" \"); }", "unused_change", "return s.pad_end(9, \" \");"),
        ("let l = [1]; print(l.clear());", "unused_change", "a statement of its own"),
        ("let l = [1, 2]; print(l.extract(-2..-1));", "empty_range", "(-2)..l.len() - 1"),
        ("let l = [3, 1]; js::sort(l); print(l);", "lost_change", "l = js::sort(l);"),
        ("print(\"%s is up\", \"DB1\");", "format_specifier", "`${name}`"),
        ("let m = #{}; js::set_member(m, \"a\", 1); print(m);", "lost_change", "m[key] = value;"),
        (
            "let l = [\"-n\", \"1\"]; for i in 0..l.len() { if l[i] == \"-n\" { i += 1; print(l[i]); } }",
            "loop_counter",
            "let i = 0; while i < l.len() { if l[i] == \"-n\" { i += 1; print(l[i]); } i += 1; }",
        ),
        (
            "let l = [1]; for x in l { x = 2; } print(l);",
            "lost_change",
            "for (x, i) in list { list[i] = …; }",
        ),
        (
            "let t = #{ a: #{ b: #{} } };\nlet n = t;\nfor k in [\"a\", \"b\"] { n = n[k]; }\nn.x = 1; print(t);",
            "lost_change",
            "or change t itself",
        ),
        (
            "let t = #{ a: #{ b: #{} } };\nlet n = t.a;\nn = n.b;\nn.x = 1; print(t);",
            "lost_change",
            "or change t.a.b itself",
        ),
        (
            "fn half(x) { return x / 2; }\nprint(half(3)); print(half(3.0));",
            "integer_division",
            "x / 2.0",
        ),
        ("let t = js::now(); print((js::now() - t) / 60);", "integer_division", "/ 60.0"),
        // other values with the same names
        (
            "let o = #{ n: 0.5 }; let l = [#{ n: 1 }]; print(l[0].n / 2, o.n / 2);",
            "integer_division",
            "l[0].n / 2.0",
        ),
        ("print(max(3, 1) / 2); let o = #{ max: 0.5 };", "integer_division", "max(3, 1) / 2.0"),
        ("let n = js::parse_int(\"7\"); print(n / 2);", "integer_division", "n / 2.0"),
        ("let a = 3; let b = 2; print(1 - b / a);", "integer_division", "1 - b / a.to_float()"),
        ("let a = 3; let b = 2; print(a / b - 1);", "integer_division", "a / b.to_float() - 1"),
        ("let a = 3; let b = 2; print(a / b == 1);", "integer_division", "a / b.to_float() == 1"),
        (
            "let l = [1, 2]; let sum = 4; print(sum / l.len() - 1);",
            "integer_division",
            "sum / l.len().to_float() - 1",
        ),
        (
            "const total = 10; const n = 4; print(total / n);",
            "integer_division",
            "total / n.to_float()",
        ),
        (
            "let n = 7; if n % 2 == 1 { print((n / 2).to_fixed(1)); }",
            "integer_division",
            "(n / 2.0).to_fixed(1)",
        ),
        (
            "fn load(s) { s.reduce(|sum, x| sum + x, 0) }\nlet l = [[4]]; print(l.map(|s| load(s) * 1.0));\nprint((load(l[0]) + 1) / 2);",
            "integer_division",
            "(load(l[0]) + 1) / 2.0",
        ),
        // closures without a value
        (
            "let n = 0; print([1, 2].map(|x| n += x));",
            "empty_result",
            "print([1, 2].map(|x| { n += x; n }));",
        ),
        (
            "let cache = #{}; let f = |n| n + 1;\nlet memo = |n| cache[n] = cache[n] ?? f.call(n);\nprint(memo.call(\"1\"));",
            "empty_result",
            "let memo = |n| { cache[n] = cache[n] ?? f.call(n); cache[n] };",
        ),
        (
            "let log = []; let f = |x| log.push(x);\nlet n = f.call(1); print(n);",
            "empty_result",
            "let f = |x| { log.push(x); log.len() };",
        ),
        (
            "let m = #{ n: 0, add: |x| this.n += x };\nprint(m.add(2));",
            "empty_result",
            "add: |x| { this.n += x; this.n } };",
        ),
        ("let n = 0; print([1].map(|x| { n += x }));", "empty_result", "|x| { n += x; n }));"),
        // plain text and regular expressions
        (
            "print(\"a1\".replaced(`\\d`, \"N\"));",
            "regular_expression",
            "print(regex::replace(\"a1\", `\\d`, \"N\"));",
        ),
        (
            "let s = \"a1\"; if s.contains(`^\\w+$`) { print(s); }",
            "regular_expression",
            "if regex::is_match(s, `^\\w+$`) {",
        ),
        (
            "let m = #{ s: \"a, b\" }; print(m.s.split(`,\\s*`)[0]);",
            "regular_expression",
            "print(regex::split(m.s, `,\\s*`)[0]);",
        ),
        ("let l = [1]; print(l + \"a\");", "list_as_text", "print(l + [\"a\"]);"),
        (
            "let q = #{ list: [#{ n: 1 }], time: 0 }; q.time = q.list.reduce(|m, x| min(m, x.n), 1.0 / 0);\n\
             print(q.list.reduce(|s, x| s + x.n, 0) / q.list.len());",
            "integer_division",
            "/ q.list.len().to_float()",
        ),
        (
            "let l = [#{ size: 0.5, n: 4 }, #{ size: 40, n: 3 }]; print(l.map(|x| x.size / x.n));",
            "integer_division",
            "x.size / x.n.to_float()",
        ),
        ("for x in [2.5, 7] { print(x / 2); }", "integer_division", "x / 2.0"),
        (
            "let m = #{ a: 1 }; for k in m { print(k, m[k]); }",
            "value_as_index",
            "write: for k in m.keys() { … }",
        ),
        ("print(0 in [5]);", "index_in_list", "index < list.len()"),
        ("let l = [\"a\", \"b\"]; print(1 in l);", "index_in_list", "index < list.len()"),
        (
            "let l = [\"a\"]; for i in 0..3 { if i in l { print(i); } }",
            "index_in_list",
            "index < list.len()",
        ),
        (
            "const l = [\"a\"]; for i in l { print(l[i]); }",
            "value_as_index",
            "for (x, i) in l { … }",
        ),
        ("let l = []; if !l.len() { print(1); }", "condition", "if l.len() == 0 { print(1); }"),
        (
            "let a = [2, 1]; let b = a.reverse(); print(a, b);",
            "unused_change",
            "a.reverse(); let b = a; print(a, b);",
        ),
        (
            "let t = \"a.b\"; let u = t.replace(\".\", \"/\");",
            "unused_change",
            "js::replace(t, \".\", \"/\")",
        ),
        ("let l = [1, 2]; print(l.extract(0, -1));", "empty_range", "l.extract(0..l.len() - 1)"),
        (
            "let l = [1, 2];\nprint(l\n    .filter(|x| x > 1)\n    .extract(0, -1));",
            "empty_range",
            "write a range: list.extract(0..list.len() - 1)",
        ),
        ("let x = 3; if x & 1 != 0 { print(x); }", "precedence", "if (x & 1) != 0 {"),
        // another loop variable for the next round
        (
            "for i in 0..4 { if i == 1 { i += 1; continue; } print(i); }",
            "loop_counter",
            "while i < 4",
        ),
        ("for i in 0..4 { if i == 1 { i += 1; } print(i); }", "loop_counter", "while i < 4"),
        (
            "let l = [1, 2]; for i in 0..l.len() { if l[i] == 1 { l.remove(i); } }",
            "loop_counter",
            "while i < l.len()",
        ),
        (
            "let l = [#{ c: [] }]; for i in 0..l.len() { for c in l[i].c { l.push(c); } }",
            "loop_counter",
            "while i < l.len()",
        ),
        (
            "for (k, v) in js::entries(#{}).filter(|e| e[1] > 1) { print(k, v); }",
            "destructuring",
            "let k = pair[0]; let v = pair[1];",
        ),
        (
            "let l = [[\"a\", 1]]; for (name, port) in l { print(name, port); }",
            "destructuring",
            "let port = pair[1];",
        ),
        ("let n = 3; print(1 << n - 1);", "precedence", "calculates '-' first"),
        ("let l = [3]; print(1 + l[0].abs() >> 1);", "precedence", "calculates '+' first"),
        ("let x = 2.5; print(x.log());", "logarithm", "x.ln()"),
        (
            "let c = #{ growth: 4 }; print(1 + c.growth / 100);",
            "integer_division",
            "c.growth / 100.0",
        ),
        ("let l = [50, 99.9]; print(l.map(|p| p / 100));", "integer_division", "p / 100.0"),
        ("fn hash(h, c) { (h * 31 + c) | 0 }", "int32", "js::int32(x)"),
        (
            "fn nth(l, p) { l[(p * l.len()).to_int()] }\nlet n = nth([1, 2], 0.5); print(n / 2);",
            "integer_division",
            "n / 2.0",
        ),
    ] {
        expect(script, &[(kind, hint)]);
    }
    for script in [
        "for s in [1] { print([1].filter(|x| x == s)); }",
        "let l = [1]; let x = l.find(|x| x == 1); if x != () { l.remove(l.index_of(x)); } print(l);",
        "let f = false; if !f { f = |x| x; } print(f.call(1));",
        "let l = [2, 1]; l.sort(); l.reverse(); print(\"a\\n\" + `b\\d` + 4 / 2); // 1 / 2",
        "let l = []; for s in [1] { let s = s; l.push(|| s); }",
        "let o = #{ a: 1 }; print(o.length ?? 10); let l = js::value([3, 1]); let s = l.sort(); print(s);",
        "let m = #{ length: 1 }; print(m.length); if true {} let f = || {};",
        "let l = []; for x in \"ab\" { switch x { \"a\" => l.push(x), _ => {} } } print(l);",
        "print([1].reduce(|a, b| a + b)); print(\"ab\".split(\"\"));",
        // no integers, or the same result with them
        "let l = [0.5, 2]; let sum = l.reduce(|a, b| a + b); print(sum / l.len());",
        "let l = [#{ n: 0.5 }, #{ n: 2 }]; print(l.reduce(|s, x| s + x.n, 0) / l.len());",
        "fn half(x) { x.n / 2 } let o = #{ n: 0.5 }; print(half(o), o.n / 2); let p = #{ n: 0.5 }; print(p.n / 2);",
        "print(js::parse_float(\"1\") / 2);",
        "let t = time::now(); print((time::now() - t) / 3); fn f(s) { s.ms / 2 } f(#{ ms: 1.5 });",
        "let l = [1, 2]; let middle = l.len() / 2; print(l[middle]); print(l.len() / 2 + 1);",
        "let n = 5; let x = 2; print(x > n / 2); print((n / 2).floor()); print(n / 2 % 2);",
        "let i = [1].index_of(2); if i >= 0 { print([1][i]); }",
        "let l = [1]; if l.contains(1) { let i = l.index_of(1); l.remove(i); } print(l);",
        "fn f(x) { if x > 1 { print(x) } if x > 2 { return 1; } if x > 3 { 4 } else { 5 } }",
        "let m = #{ n: 1 }; print((m.x ?? 0) + 1 + (m.n ?? 2)); let t = m.t ?? 60 * 60; print(t);",
        "let l = [[2, 1]]; l.for_each(|| this.sort()); l.for_each(|| this.clear()); print(l);",
        "let m = #{ a: 1 }; print(m.remove(\"a\")); let l = [1]; print(l.remove(0));",
        "for port in 1..3 { if port > 1 { port += 10; } print(port); }",
        "for name in [\" a\"] { name = name.trimmed(); print(name); }",
        "let s = 90; print(`${s / 60}:${s % 60}`); let l = [60]; print(s / l[0], s % l[0]);",
        "let a = 5; let b = 9; print((a / b / 3).floor());",
        // escape sequences that the function interprets
        r#"print(regex::split("a\nb", `\n|\t`), json::parse(`{"a": "b\n\\d+"}`));"#,
        r#"let line = `\r?\n`; print(regex::split("a\nb", line));"#,
        "let length = 3; for i in 0..length { print(i); }",
        "let l = [1, 2, 3]; let n = 2; print(l[l.len() / n - 1], l.len() / 2 - 1, (1 + 5 / n).floor());",
        "let n = 90; print(n / 2 + 1, n / 100 == 2);",
        "let n = 0; let add = |x| n += x; add.call(1); [1].for_each(|x| n += x); [1].for_each(add);",
        "fn run(f) { f.call(); } let n = 0; let add = || n += 1; run(|| add.call()); run(|| n += 1);",
        r#"print("a".contains(`C:\data`), "a b".split(" "), regex::split("a b", `\s`));"#,
        "print(5 !in [1, 2], 1 in [1, 2], \"servers: \" + [1], [1] + [2], [1, 2].extract(-1));",
        "let l = [1]; if 1 in l { l.remove(l.index_of(1)); } for x in l { l.remove(l.index_of(x)); }",
        "let l = [1]; for x in l { for i in 0..2 { l.push(x); } } print(l);",
        // functions of the script with names of built-in ones
        "fn get(o, k) { o[k] } fn max(a, b) { if a > b { a } else { b } } print(get([1], 0), max(1, 2));",
        "fn log(x) { print(x); } fn join(l, s) { l.reduce(|a, b| a + s + b) } log(join([\"a\"], \",\"));",
        "let o = js::object(); js::set_member(o, \"a\", 1); js::assign(o, #{ b: 1 }); print(o);",
        "let d = js::date(0); print(d.getTime());",
        "let n = 3; print((1 << n) - 1, 1 << (n - 1), -n >> 1, n << -1, n + 1 | n << 2); if n > 1 { n = 2 } -n >> 1",
        "let l = []; let a = (); for i in 0..2 { if a == () { a = #{ n: 0 }; l.push(a); } l[-1].n += 1; } print(l);",
        "for (pair, rank) in js::entries(#{}) { print(rank, pair[0]); }",
        "let l = [1, 2]; for i in 0..l.len() { if l[i] == 1 { l.remove(i); break; } }",
    ] {
        expect(script, &[]);
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn modules_of_a_script_are_checked_too() {
    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, text: &str| {
        let path = folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    };
    let script = file("script.rhai", "import \"one\" as one; import \"two\" as two; one::f(1);");
    file("one.rhai", "import \"two\" as two; fn f(x) { print(`${x}\\n`); }");
    file("two.rhai", "import \"assert\" as assert;\nfn g(s) { let t = s.trim(); t }");
    // methods of objects that a module creates
    file("counter.rhai", "fn make() { #{ n: 0, count: |x| this.n += x } }");
    let importer = file(
        "importer.rhai",
        "import \"counter\" as counter; let c = counter::make(); try { c.count(2); } catch {} print(c.n);",
    );
    let sources = |found: &[agencysh::host::ScriptError]| -> Vec<String> {
        let source = |one: &agencysh::host::ScriptError| {
            let source = &one.location.as_ref().unwrap().source;
            source.rsplit('/').next().unwrap().to_owned()
        };
        found.iter().map(source).collect()
    };
    let shown = Arc::new(Mutex::new(Vec::new()));
    let sink = Arc::clone(&shown);
    let host = Host::builder()
        .permissions(Permissions::all())
        .output(|_| {})
        .warnings(move |warning| sink.lock().unwrap().push(warning.clone()))
        .build()
        .unwrap();
    assert!(host.check_file(&importer).unwrap().is_empty());
    host.run_file(&importer, &[] as &[&str]).unwrap();
    assert!(shown.lock().unwrap().is_empty());
    assert_eq!(sources(&host.check_file(&script).unwrap()), ["one.rhai", "two.rhai"]);
    host.run_file(&script, &[] as &[&str]).unwrap();
    assert_eq!(sources(&shown.lock().unwrap()), ["one.rhai", "two.rhai"]);
}

#[test]
fn a_run_warns_of_unknown_functions_whose_errors_are_caught() {
    let warnings = |script: &str| {
        let shown = Arc::new(Mutex::new(Vec::new()));
        let sink = Arc::clone(&shown);
        let host = Host::builder()
            .warnings(move |warning| sink.lock().unwrap().push(warning.message.clone()))
            .build()
            .unwrap();
        host.run_str("script.rhai", script, &[] as &[&str]).ok();
        shown.lock().unwrap().clone()
    };
    for script in [
        "try { missing(1); } catch {}",
        "fn f() { missing(1) } try { f(); } catch (e) { print(e); }",
        "try { [1].for_each(|x| missing(x)); } catch {}",
    ] {
        assert_eq!(warnings(script), ["no function 'missing', which 'try' may hide"], "{script}");
    }
    let script = "js::regex(`a`); try { [1].slice(1); } catch {}";
    assert_eq!(warnings(script), ["no function 'slice', which 'try' may hide"]);
    let other = "fn f() { missing(1) } try { print(1); } catch {} f();";
    assert_eq!(warnings(other), ["no function 'missing'"]);
    for script in [
        "missing(1);",
        "try { print(1); } catch {} missing(1);",
        "fn f() { missing(1) } f();",
        "let m = #{ n: 0 }; let f = || { m.n += 1; }; f.call(); print(m.keys().map(|k| m[k]));",
    ] {
        assert!(warnings(script).is_empty(), "{script}");
    }
}

#[test]
fn constructs_of_javascript_are_shown_as_they_are_written_here() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("script.rhai");
    let host = Host::builder().permissions(Permissions::all()).build().unwrap();
    let findings = |line: &str| {
        let script = format!(
            "let m = #{{ a: 1, b: 2 }}; let x = [1, 2]; let s = \"ab\"; let i = 0;\n{line}\n"
        );
        std::fs::write(&file, script).unwrap();
        host.check_file(&file).unwrap()
    };
    let mut wrong = Vec::new();
    for (javascript, rhai) in [
        ("for (const k of Object.keys(m)) { print(k); }", "for k in m.keys() { print(k); }"),
        ("for (let n = 0; n < x.length; n++) { print(n); }", "for n in 0..x.len() { print(n); }"),
        ("for (const n in m) { print(n); }", "for n in m.keys() { print(n); }"),
        ("if (x.length === 2) return;", "if x.len() == 2 { return; }"),
        (
            "if (s.includes('b')) { print(typeof s === s); }",
            "if (s.contains('b')) { print(type_of(s) == s); }",
        ),
        ("console.log(JSON.stringify(m, null, 2));", "print(json::stringify(m, 2));"),
        ("let y = JSON.parse('{\"a\": 1}');", "let y = json::parse(\"{\\\"a\\\": 1}\");"),
        ("x.push(...[3, 4]);", "x.append([3, 4]);"),
        ("let y = [...x, 3];", "let y = js::values(x) + [3];"),
        ("let y = { ...m, c: 3 };", "let y = m + #{ c: 3 };"),
        ("async function f(y) { return await y; }", "fn f(y) { return y; }"),
        ("throw new Error(`no ${s}`);", "throw #{ message: `no ${s}` };"),
        ("let y = Object.assign({ c: 1 }, m);", "let y = js::assign(#{ c: 1 }, m);"),
        ("Object.assign(m, #{ c: 1 }, #{ d: 2 });", "m = js::assign(m, #{ c: 1 }, #{ d: 2 });"),
        ("let y = Object.assign(m, { c: 1 });", "m = js::assign(m, #{ c: 1 }); let y = m;"),
        ("let y = { ...m };", "let y = js::clone(m);"),
        ("let y = [...x];", "let y = js::values(x);"),
        ("print([...x, 3].map(|n| n * 2));", "print((js::values(x) + [3]).map(|n| n * 2));"),
        ("let y = { ...m, ...(m.c ?? #{}) };", "let y = m + (m.c ?? #{});"),
        ("let y = new Set(x);", "let y = js::set(x);"),
        ("let y = new Map();", "let y = js::map_of();"),
        ("let y = new RegExp(s);", "let y = js::regex(s);"),
        (
            "let y = Array.from({ length: 3 }, (_, n) => n * n);",
            "let y = js::range(3).map(|n| n * n);",
        ),
        ("print([...s].reverse().join(\"\"));", "print(js::values(s).reversed().join(\"\"));"),
        ("print(s.trimEnd());", "print(regex::replace(s, `\\s+$`, \"\"));"),
        ("print(s.charAt(0) + x.toString());", "print(js::char_at(s, 0) + js::text(x));"),
        ("print(Math.round(i / 3));", "print(js::round(i / 3.0));"),
        (
            "[x[0], x[1]] = [x[1], x[0]];",
            "{ let pair = [x[1], x[0]]; x[0] = pair[0]; x[1] = pair[1]; }",
        ),
        ("const LINE = /^a$/;", "const LINE = `^a$`;"),
        ("const [_, b] = x;", "const b = x[1];"),
        ("for (y in x) { print(y); }", "for y in x { print(y); }"),
        ("let y = m.l ?? (m.l = []);", "m.l = m.l ?? []; let y = m.l;"),
        ("print(typeof s === \"function\");", "print(type_of(s) == \"Fn\");"),
        (
            "print(s.slice(0, 1) + s.lastIndexOf(\"b\"));",
            "print(s.extract(0..1) + s.last_index_of(\"b\"));",
        ),
        ("print(Math.max(i, 1, 2));", "print(max(i, max(1, 2)));"),
        (
            "print(Math.max(...x) - Math.min(4, ...x));",
            "print(js::max(x.map(|n| js::number(n))) - js::min(([4] + x).map(|n| js::number(n))));",
        ),
        ("if x.length { print(s); }", "if x.len() != 0 { print(s); }"),
        ("i = s.search(/b/);", "i = (regex::find(s, `b`)?.index ?? -1);"),
        ("print(Math.max(i, 3), x.at(-1));", "print(max(i, 3), x.get(-1));"),
        ("i = parseFloat(s) || 0;", "i = js::or(js::parse_float(s), 0);"),
        (
            "for (k, v) in Object.entries(m) { print(k, v); }",
            "for k in m.keys() { let v = m[k]; print(k, v); }",
        ),
        (
            "let y = i > 0 ? \"a\" : i < 0 ? \"b\" : \"c\";",
            "let y = if i > 0 { \"a\" } else { if i < 0 { \"b\" } else { \"c\" } };",
        ),
        ("let y = null;", "let y = ();"),
        ("print(m.c === undefined);", "print(m.c == ());"),
        ("const f = (a, b) => a + b;", "const f = |a, b| a + b;"),
        ("let y = x.map(n => ({ n: n }));", "let y = x.map(|n| (#{ n: n }));"),
        ("let f = function (a) { a };", "let f = |a| { a };"),
        ("print('single quotes');", "print(\"single quotes\");"),
        ("print(m.hasOwnProperty(s));", "print(m.contains(s));"),
        (
            "print(Math.floor(i / 2.0) + Math.max(i, 1));",
            "print((i / 2.0).floor().to_int() + max(i, 1));",
        ),
        ("let y = parseInt(s, 16) + Number(s);", "let y = js::parse_int(s, 16) + js::number(s);"),
        ("setTimeout(|| print(1), 100);", "sleep(100 / 1000.0); (|| print(1)).call();"),
        ("let y = new Date(5);", "let y = js::date(5);"),
        ("import check from \"assert\";", "import \"assert\" as check;"),
        ("module.exports.LIMIT = 3;", "export const LIMIT = 3;"),
        ("let { a, b } = m;", "let a = m.a; let b = m.b;"),
        ("delete m.a;", "m.remove(\"a\");"),
        ("i++;", "i += 1;"),
        ("let y = /^a+$/.test(s);", "let y = regex::is_match(s, `^a+$`);"),
        ("let y = s.match(/a(b)/)[1];", "let y = regex::find(s, `a(b)`).groups[1];"),
        ("let y = s.match(/a(b)/);", "let y = regex::find(s, `a(b)`)?.groups;"),
        ("let y = s.match(/a(b)/).index;", "let y = regex::find(s, `a(b)`).index;"),
        (
            "for (const y of s.matchAll(/b/g)) { print(y[0]); }",
            "for y in regex::find_all(s, `b`).map(|m| m.groups) { print(y[0]); }",
        ),
        ("if (!s.match(/b/)) return;", "if !regex::is_match(s, `b`) { return; }"),
        ("let y = s.match(/b/g);", "let y = regex::find_all(s, `b`).map(|found| found.text);"),
        (
            "let y = s.replace(/b/g, d => d + 1);",
            "let y = regex::replace(s, `b`, |found| { let d = found.text; d + 1 });",
        ),
        ("let y = [s].map(Number);", "let y = [s].map(|x| js::number(x));"),
        // the value is calculated once
        (
            "let [a, b] = x.splice(0, 2);",
            "let pair = x.drain(0, 2); let a = pair[0]; let b = pair[1];",
        ),
        (
            "let { a, b: c, d = 1 } = m.get(s);",
            "let result = m.get(s); let a = result.a; let c = result.b; let d = result.d ?? 1;",
        ),
        (
            "print([x].filter(([a, b]) => b > 1));",
            "print([x].filter(|pair| { let a = pair[0]; let b = pair[1]; b > 1 }));",
        ),
        // assignments with a value
        ("const next = () => ++i;", "const next = || { i += 1; i };"),
        ("print(x[i++]);", "print(x[{ i += 1; i - 1 }]);"),
        ("fn f(y) { return y++; }", "fn f(y) { y += 1; return y - 1; }"),
        ("while ((i = i - 1) > 0) { print(i); }", "while ({ i = i - 1; i } > 0) { print(i); }"),
        ("(m.l = m.l || []).push(1);", "m.l = m.l ?? []; m.l.push(1);"),
        ("i = m.a = 5;", "m.a = 5; i = m.a;"),
        ("fn f(y) { return y.a = 5; }", "fn f(y) { y.a = 5; return y.a; }"),
        ("if (i === 0) i++; else i--;", "if i == 0 { i += 1; } else { i -= 1; }"),
        // loops
        (
            "for (let n = 0; n < 3 && n < i; n++) { print(n); }",
            "let n = 0; while n < 3 && n < i { print(n); n += 1; }",
        ),
        (
            "for (var n = 0, k = 3; n < k; n++) { print(n); }",
            "let n = 0; let k = 3; while n < k { print(n); n += 1; }",
        ),
        ("for (let n = 9; n > 0; n -= 3) { print(n); }", "for n in range(9, 0, -3) { print(n); }"),
        ("for (let n = 9; n >= 0; n--) { print(n); }", "for n in range(9, -1, -1) { print(n); }"),
        ("for (;;) { break; }", "loop { break; }"),
        ("if (i-- <= 3) return;", "if ({ i -= 1; i + 1 }) <= 3 { return; }"),
        // maps
        (
            "let y = { i, 10: s, get() { return 1; } };",
            "let y = #{ i: i, \"10\": s, get: || { return 1; } };",
        ),
        ("delete m.a?.[s];", "m.a?.remove(s);"),
        ("print(!m.a?.[s]?.length);", "print((m.a?[s]?.len() ?? 0) == 0);"),
        // others
        (
            "let y = [m].map(({ a, b }) => a + b);",
            "let y = [m].map(|one| { let a = one.a; let b = one.b; a + b });",
        ),
        ("print(s.replace(/,/g, \"-\"));", "print(regex::replace(s, `,`, \"-\"));"),
        ("let y = Object.keys(m).sort();", "let y = m.keys().order();"),
        ("let y = x.sort((a, b) => b - a);", "x.sort(|a, b| b - a); let y = x;"),
        ("let y = [...x].sort((a, b) => b - a);", "let y = x.order(|a, b| b - a);"),
        (
            "print(s.trim() === s.replace(\"a\", s));",
            "print(s.trimmed() == js::replace(s, \"a\", s));",
        ),
        ("m[s].sort(); print(i === 1);", "m[s].sort(); print(i == 1);"),
        ("print(Math.floor(i / 2));", "print((i / 2.0).floor().to_int());"),
        ("print(s.replace(/b/, s));", "print(js::replace(s, js::regex(`b`), s));"),
        ("print(s.replace(/<>/, s));", "print(js::replace(s, js::regex(`<>`), s));"),
        ("print(s.replace(/null/g, s));", "print(regex::replace(s, `null`, s));"),
        ("print(s.split(/ +/));", "print(regex::split(s, ` +`));"),
        ("print([...\"abc\"]);", "print(\"abc\".split(\"\"));"),
        ("print([...new Set(x)]);", "print(js::uniq(x));"),
        ("print(x.filter(Boolean));", "print(x.filter(|x| js::truthy(x)));"),
        ("print(!Array.isArray(x));", "print(!(type_of(x) == \"array\"));"),
        (
            "print(s.padStart(5, \"0\") + s.toUpperCase());",
            "print(s.pad_start(5, \"0\") + s.to_upper());",
        ),
        ("m.forEach((v, k) => print(k));", "m.for_each(|k, v| print(k));"),
        (
            "for k, v in #{ a: 1 } { print(k, v); }",
            "for k in (#{ a: 1 }).keys() { let v = #{ a: 1 }[k]; print(k, v); }",
        ),
        (
            "for (k, v) in #{ a: 1 } { print(k, v); }",
            "for k in #{a: 1}.keys() { let v = #{a: 1}[k]; print(k, v); }",
        ),
    ] {
        let found = findings(javascript);
        let hint = found.first().and_then(|one| one.hint.clone()).unwrap_or_default();
        let errors = findings(rhai);
        if hint.strip_prefix("write: ") != Some(rhai) || !errors.is_empty() {
            let errors: Vec<String> = errors.iter().map(|error| error.report()).collect();
            wrong.push(format!("{javascript}\n  {hint}\n{}", errors.join("\n")));
        }
    }
    let found = findings("let y = `\"${s.replace(/\"/g, s)}\"`;\nprint(x.join(\"\\n\"));");
    assert!(found.iter().all(|one| one.kind != "warning.escape"), "{found:?}");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
