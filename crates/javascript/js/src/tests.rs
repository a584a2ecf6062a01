//! Compares expressions with the results of their JavaScript equivalents in node, and tests what has no equivalent.

use std::time::{Duration, Instant};

use agencysh_control::RunControl;
use agencysh_runtime::library::Catalogue;
use agencysh_runtime::{Limits, NativeContextBuilder, compact, to_plain};
use rhai::{Dynamic, Engine, EvalAltResult};

use crate::objects::object::JsObject;

/// The results are in JSON, in which `()` and NaN are null.
const EXPRESSIONS: &[(&str, &str)] = &[
    // null and undefined
    (
        r#"[js::NULL, (), 0, 0.5, js::div(0, 0), "", 'a', false, || 1, js::list(), [], #{}]
            .map(|x| (x == js::NULL) + "" + (js::NULL != x) + (x == ()))"#,
        concat!(
            r#"["truefalsefalse","falsetruetrue","falsetruefalse","falsetruefalse","falsetruefalse","#,
            r#""falsetruefalse","falsetruefalse","falsetruefalse","falsetruefalse","falsetruefalse","#,
            r#""falsetruefalse","falsetruefalse"]"#,
        ),
    ),
    (
        r#"[js::typeof(js::NULL), js::text(()), `${js::NULL}`, js::add(js::NULL, 1), js::truthy(js::NULL)]"#,
        r#"["object","undefined","null",1,false]"#,
    ),
    (
        "[js::same(js::NULL, ()), js::same(js::NULL, 0), js::at_least(js::NULL, 0), js::at_least((), 0)]",
        "[true,false,true,false]",
    ),
    (
        "[js::object(#{ a: (), b: js::NULL }), js::value(#{ a: () }), js::stringify(()) == ()]",
        r#"[{"b":null},{"a":null},true]"#,
    ),
    (
        r#"[js::list([js::NULL, (), "z", 1]).sort().map(|x| js::text(x)), js::list([js::NULL, 1]).join()]"#,
        r#"[["1","null","z","undefined"],",1"]"#,
    ),
    (
        r#"[
            js::sort_by([(), js::NULL, 2, 1]).map(|x| js::text(x)),
            js::get(#{ a: js::NULL }, "a", 1),
            js::min_of([js::NULL, 1])
        ]"#,
        r#"[["1","2","null","undefined"],null,1]"#,
    ),
    (r#"js::regex("a").exec("b") == js::NULL"#, "true"),
    (
        r#"compact(js::list([(), js::NULL, js::div(1, 0)]))"#,
        r#""[ undefined, null, Infinity ]""#,
    ),
    // names of JavaScript as values
    (
        r#"js::list(["10", "10", "10"]).map(js::builtin("parseInt"))"#,
        "[10,null,2]",
    ),
    (r#"js::apply(js::builtin("Math.max"), (), js::range(100))"#, "99"),
    (
        r#"[js::builtin("Math").floor == js::builtin("Math.floor"), js::list().constructor == js::builtin("Array")]"#,
        "[true,true]",
    ),
    (
        r#"{
            let e = js::construct(js::class("E", js::builtin("TypeError"), #{}), "m");
            [e.message, js::instance_of(e, js::builtin("Error"))]
        }"#,
        r#"["m",true]"#,
    ),
    (
        r#"[
            js::invoke(js::builtin("Array"), 2),
            js::construct("Array", 2, 3),
            js::builtin("errors").ERROR_ARANGO_CONFLICT.code
        ]"#,
        "[[null,null],[2,3],1200]",
    ),
    (
        r#"[
            js::call_on("abc", js::builtin("Array.prototype.slice"), 1),
            js::typeof(js::list().map),
            js::typeof(js::property("", "trim"))
        ]"#,
        r#"[["b","c"],"function","function"]"#,
    ),
    // members
    (
        r#"[
            js::in_object("length", []),
            js::in_object(1, [5]),
            js::in_object("toString", #{}),
            js::keys_in(js::NULL)
        ]"#,
        "[true,false,true,[]]",
    ),
    (
        r#"js::keys_in(js::construct(js::class("A", #{ n: 1, method: || 1 })))"#,
        r#"["n"]"#,
    ),
    (
        r#"{ let l = js::list([7]); l.name = 8; [js::keys(l), js::values(l)] }"#,
        r#"[["0","name"],[7,8]]"#,
    ),
    (
        r#"{
            let o = js::object(#{ a: 1, b: 2, c: 3 });
            js::delete(o, "a");
            o.a = 4;
            js::delete(o, "b");
            js::delete(o, "c");
            o.b = 5;
            o
        }"#,
        r#"{"a":4,"b":5}"#,
    ),
    (
        "{ let o = js::freeze(#{ inner: #{} }); o.inner.n = 1; try { o.n = 1; } catch {} o }",
        r#"{"inner":{"n":1}}"#,
    ),
    (
        "{ let s = js::set([1]); for n in js::iterate(s) { if n < 3 { s.add(n + 1); } } s.size }",
        "3",
    ),
    (
        r#"{ let o = js::object(#{ a: #{ b: 1, c: 2 } }); [js::omit(o, "a.b"), o] }"#,
        r#"[{"a":{"c":2}},{"a":{"b":1,"c":2}}]"#,
    ),
    (
        r#"js::parse("{\"a\":1,\"b\":[2]}", |k, v| if k == "a" { () } else if v == 2 { 3 } else { v })"#,
        r#"{"b":[3]}"#,
    ),
    (
        "{ let l = js::list([2, 1]); [l.toSorted(), l.toSpliced(0, 1), js::apply_method(l, `with`, [-1, 5]), l] }",
        "[[1,2],[1],[2,5],[2,1]]",
    ),
    // strings
    (r#""abc".charAt(1) + "abc".charAt(9)"#, r#""b""#),
    (r#""abc".charCodeAt(0)"#, "97"),
    (r#""a-b-a".indexOf("a", 1)"#, "4"),
    (r#""a-b-a".lastIndexOf("a", 3)"#, "0"),
    (r#""abcdef".slice(-3, -1)"#, r#""de""#),
    (r#""abc".substring(2, 0)"#, r#""ab""#),
    (r#""abcdef".substr(-3, 2)"#, r#""de""#),
    (r#""7".padStart(3, "ab")"#, r#""ab7""#),
    (r#""abc".startsWith("b", 1)"#, "true"),
    (r#""abc".endsWith("b", 2)"#, "true"),
    (r#""aä".localeCompare("az")"#, "-1"),
    (r#"js::split("a,b,,c", ",")"#, r#"["a","b","","c"]"#),
    (r#"js::split("abc", "")"#, r#"["a","b","c"]"#),
    (r#"js::split("a1b2", js::regex("(\\d)"))"#, r#"["a","1","b","2",""]"#),
    (r#"js::split("a b c", " ", 2)"#, r#"["a","b"]"#),
    (r#"js::replace("a.b.c", ".", "$&$&")"#, r#""a..b.c""#),
    (r#""a.b.c".replaceAll(".", "-")"#, r#""a-b-c""#),
    (
        r#"["aaa".lastIndexOf("aa", 0), "abc".at(-9), "abc".codePointAt(9), "abc".slice(2, 1)]"#,
        r#"[0,null,null,""]"#,
    ),
    (
        r#"[js::split("a,b", ",", -1), js::char_code(55357, 56832)]"#,
        r#"[["a","b"],"😀"]"#,
    ),
    (
        r#"js::decode_uri("a%20b%2Fc") + js::encode_uri("ü?/")"#,
        r#""a b%2Fc%C3%BC?/""#,
    ),
    // regular expressions
    (
        r#"js::replace("john smith", js::regex("(\\w+) (\\w+)"), "$2, $1$$")"#,
        r#""smith, john$""#,
    ),
    (
        r#"js::replace("aBcD", js::regex("[A-Z]", "g"), |m, at| "_" + m + at)"#,
        r#""a_B1c_D3""#,
    ),
    (r#"js::replace("abc", js::regex("", "g"), "-")"#, r#""-a-b-c-""#),
    (r#"js::matches("a1b22", js::regex("\\d+", "g"))"#, r#"["1","22"]"#),
    (
        r#"js::matches("a1b22", js::regex("([a-z])(\\d)(x)?"))"#,
        r#"["a1","a","1",null]"#,
    ),
    (
        r#"js::matches("a1", js::regex("(?<name>[a-z])")).groups"#,
        r#"{"name":"a"}"#,
    ),
    (
        r#"{ let r = js::regex("a", "g"); [r.test("aa"), r.lastIndex, r.test("aa"), r.test("aa"), r.lastIndex] }"#,
        "[true,1,true,false,0]",
    ),
    (r#""xab".search(js::regex("(?<=x)a"))"#, "1"),
    (r#""a.b".search(".")"#, "0"),
    (
        r#"js::replace("abcdefghijkl", js::regex("(a)(b)(c)(d)(e)(f)(g)(h)(i)(j)(k)"), "$11$10$1$0$12")"#,
        r#""kja$0a2l""#,
    ),
    (
        r#"{ let r = js::regex("a", "y"); [r.test("aab"), r.test("aab"), r.test("aab"), r.lastIndex] }"#,
        "[true,true,false,0]",
    ),
    // numbers
    (
        "js::text(js::div(7, 2)) + js::text(js::div(6, 2)) + js::text(js::div(1, 0))",
        r#""3.53Infinity""#,
    ),
    (r#"js::add("a", 1.0)"#, r#""a1""#),
    ("js::add(true, 1)", "2"),
    ("js::add([1, 2], 3)", r#""1,23""#),
    (r#"js::sub("5", 2)"#, "3"),
    ("js::rem(-7, 3)", "-1"),
    (
        r#"[js::less("10", "9"), js::less("10", 9), js::less("a", 1)]"#,
        "[true,false,false]",
    ),
    (
        r#"[js::same("1", 1), js::same("", 0), js::same((), 0), js::same([1], "1")]"#,
        "[true,true,false,true]",
    ),
    (
        r#"[js::parse_int("42abc"), js::parse_int("-0x1f"), js::parse_int("z", 36), js::parse_float("1.5.2")]"#,
        "[42,-31,35,1.5]",
    ),
    (
        r#"[js::number(" 12 "), js::number(""), js::number("0x10"), js::number(true), js::number([5])]"#,
        "[12,0,16,1,5]",
    ),
    (
        "[2.5.toFixed(0), 1.005.toFixed(2), 1234.5678.toFixed(2), (-1.5).toFixed(0)]",
        r#"["3","1.00","1234.57","-2"]"#,
    ),
    (
        "[255.toString(16), 0.5.toString(2), 0.0000001.toString(), js::text(1.0e21)]",
        r#"["ff","0.1","1e-7","1e+21"]"#,
    ),
    (
        "[js::round(2.5), js::round(-2.5), js::trunc(-3.7), js::floor(-3.2), js::pow(2, -1)]",
        "[3,-2,-3,-4,0.5]",
    ),
    ("[js::max(3, 9, 4), js::min_of([3, 1])]", "[9,1]"),
    (
        "[2.5.toPrecision(1), 0.00001.toPrecision(2), 1234.5.toExponential(1), 1234567.891.toLocaleString()]",
        r#"["3","0.000010","1.2e+3","1,234,567.891"]"#,
    ),
    (
        "[0.1.toString(36), (-255.5).toString(16), js::text(123456789012345680000.0)]",
        r#"["0.3lllllllllm","-ff.8","123456789012345680000"]"#,
    ),
    (
        r#"{ let least = js::number("Infinity"); [js::less(5, least), js::less(-least, -5),
            js::text(least), js::text(-least), least] }"#,
        r#"[true,true,"Infinity","-Infinity",null]"#,
    ),
    (
        r#"[js::number("1_0"), js::number("inf"), js::number("-0x1"), js::number("5."), js::parse_float("-.5e1x")]"#,
        "[null,null,null,5,-5]",
    ),
    // lists
    ("js::list([10, 9, 1, ()]).sort()", "[1,10,9,null]"),
    ("js::list([10, 9, 1]).sort(|a, b| a - b)", "[1,9,10]"),
    (
        r#"{
            let l = js::list([1, 2, 3, 4]);
            [l.splice(1, 2, "x"), l, l.push(5, 6), l.shift(), l.unshift(0), l.pop(), l.len]
        }"#,
        r#"[[2,3],[0,"x",4,5],5,1,5,6,4]"#,
    ),
    (
        r#"{ let l = js::list(); l[2] = "c"; l.length = 2; l.len = 0; [l, l.len, l[7], l[-1]] }"#,
        "[[null,null],2,null,null]",
    ),
    ("js::list([1, 2, 3]).concat([4], 5, [[6]])", "[1,2,3,4,5,[6]]"),
    ("js::list([1, [2, [3, [4]]]]).flat(2)", "[1,2,3,[4]]"),
    (r#"js::list([1, (), [2, 3]]).join("-")"#, r#""1--2,3""#),
    ("js::list([1, 2, 3, 4]).filter(|x, i| i % 2)", "[2,4]"),
    (
        r#"js::list(["a", "b"]).map(|x, i, l| x + i + l.len)"#,
        r#"["a02","b12"]"#,
    ),
    (r#"js::list([1, 2, 3]).reduceRight(|a, b| a + "" + b)"#, r#""321""#),
    (
        "[
            js::list([3, 4]).find(|x| x > 3),
            js::list([3, 4]).findIndex(|x| x > 9),
            js::list([3, 4]).findLast(|x| x > 1)
        ]",
        "[4,-1,4]",
    ),
    ("js::list_from(#{ length: 3 }, |_v, i| i * 2)", "[0,2,4]"),
    (r#"js::chain("ab", [1], js::set([2, 2]))"#, r#"["a","b",1,2]"#),
    (
        r#""" + js::list([1, 2]).indexOf(2) + js::list([3]).includes(3)"#,
        r#""1true""#,
    ),
    ("js::list([5, 1, 4]).sort(|a, b| a > b)", "[5,1,4]"),
    (
        "[js::list([1, 2, 1]).lastIndexOf(1, -2), js::list([1]).at(-2)]",
        "[0,null]",
    ),
    (
        "{ let l = js::list([1, 2, 3]); [l.splice(-1), l.splice(1, -1), l.splice(), l] }",
        "[[3],[],[],[1,2]]",
    ),
    (
        "[js::list([1]) == [1], [js::object(#{ a: 1 })] == [#{ a: 1 }], js::concat([1], 2) != [1, 2]]",
        "[true,true,false]",
    ),
    // objects
    (
        r#"{ let o = js::object(); o.b = 1; o["10"] = 2; o[9] = 3; o.a = 4; js::entries(o) }"#,
        r#"[["9",3],["10",2],["b",1],["a",4]]"#,
    ),
    ("js::assign(#{}, #{ a: 1, b: 1 }, (), #{ b: 2 })", r#"{"a":1,"b":2}"#),
    (
        r#"{
            let o = js::object(#{ a: 1, "get double": || this.a * 2, "set half": |x| { this.a = x * 2; } });
            o.half = 5;
            [o.double, o]
        }"#,
        r#"[20,{"a":10,"double":20}]"#,
    ),
    (
        r#"js::from_entries([["a", 1], ["get next", || 2]])["get next"].call()"#,
        "2",
    ),
    (
        "{ let o = js::object(#{ a: #{ b: [] } }); let p = o.a; p.b.push(1); o.a.b.push(2); p.b.len }",
        "2",
    ),
    // functions
    ("js::invoke(|| this == ())", "true"),
    // Set, Map
    (
        r#"{ let s = js::set([3, 1, 3, "1"]); [s.size, s.has(1), s.has("3"), s.delete(3), js::list(s.add(2))] }"#,
        r#"[3,true,false,true,[1,"1",2]]"#,
    ),
    (
        r#"{
            let k = js::object();
            let m = js::map_of([[k, 1], ["x", 2]]);
            [m.get(k), m.get(js::object()), m.set("x", 3).get("x"), js::list(m.keys()).len]
        }"#,
        "[1,null,3,2]",
    ),
    (r#"js::set([js::number("x"), js::div(0, 0), 0, -0.0]).size"#, "2"),
    // JSON
    (
        r#"js::parse("{\"b\": 1, \"\\u0061\": [true, -2, 1e2, \"\\n\", {}], \"b\": 18446744073709551615}")"#,
        r#"{"b":18446744073709552000,"a":[true,-2,100,"\n",{}]}"#,
    ),
    (
        r#"js::stringify(js::parse("{\"b\": [1, 2.50, 4.0], \"a\": null}"))"#,
        r#""{\"b\":[1,2.5,4],\"a\":null}""#,
    ),
    (
        "js::stringify(#{ a: [1, #{}], f: || 1 }, (), 2)",
        r#""{\n  \"a\": [\n    1,\n    {}\n  ]\n}""#,
    ),
    (
        "js::stringify(#{ at: js::date(0) })",
        r#""{\"at\":\"1970-01-01T00:00:00.000Z\"}""#,
    ),
    ("js::stringify([js::date(js::number(()))])", r#""[null]""#),
    (
        r#"[
            js::stringify(#{ a: 1, b: [#{ a: 2, c: 3 }] }, ["a", "b"]),
            js::stringify([1, "x"], |k, v| if v == "x" { k } else { v })
        ]"#,
        r#"["{\"a\":1,\"b\":[{\"a\":2}]}","[1,\"1\"]"]"#,
    ),
    // dates
    (
        r#"js::date("2024-02-28T23:59:30+02:00").toISOString()"#,
        r#""2024-02-28T21:59:30.000Z""#,
    ),
    (
        "js::date(2024, 1, 30, 25).toISOString()",
        r#""2024-03-02T01:00:00.000Z""#,
    ),
    (
        "js::text(js::date(0))",
        r#""Thu Jan 01 1970 00:00:00 GMT+0000 (Coordinated Universal Time)""#,
    ),
    (
        r#"[
            js::parse_date("2024-01-01"),
            js::parse_date("Wed, 01 May 2024 10:00:00 GMT"),
            js::parse_date("May 1, 2024"),
            js::parse_date("no")
        ]"#,
        "[1704067200000,1714557600000,1714521600000,null]",
    ),
    (
        "{ let a = js::date(1000); let b = js::date(3000); [b - a, b > a, js::sub(b, 500)] }",
        "[2000,true,2500]",
    ),
    (
        "{
            let d = js::date(2024, 0, 31, 23, 59);
            [d.toLocaleString(), d.toTimeString(), d.toUTCString(), d.setMonth(1), d.getDay()]
        }",
        concat!(
            r#"["1/31/2024, 11:59:00 PM","23:59:00 GMT+0000 (Coordinated Universal Time)","#,
            r#""Wed, 31 Jan 2024 23:59:00 GMT",1709423940000,6]"#,
        ),
    ),
    (
        r#"["2024-05", "2024-05-01T10:00:00-0130", "5/1/2024", "Wed May 01 2024 10:00:00 GMT+0200 (CEST)",
            "2024-13-01", ""].map(|text| js::parse_date(text))"#,
        "[1714521600000,1714563000000,1714521600000,1714550400000,null,null]",
    ),
    // lodash
    (
        r#"js::sort_by([#{ n: 2, s: "a" }, #{ n: 1, s: "b" }, #{ n: 1, s: "a" }], ["n", "s"]).map(|x| x.n + x.s)"#,
        r#"["1a","1b","2a"]"#,
    ),
    ("js::group_by([1, 2, 3], |n| n % 2)", r#"{"0":[2],"1":[1,3]}"#),
    (r#"js::count_by(["a", "bb", "cc"], "length")"#, r#"{"1":1,"2":2}"#),
    (
        "js::merge(#{ a: #{ x: 1 }, l: [1, 2, 3] }, #{ a: #{ y: 2 }, l: [9] })",
        r#"{"a":{"x":1,"y":2},"l":[9,2,3]}"#,
    ),
    (
        r#"[js::get(#{ a: [#{ b: 1 }] }, "a[0].b"), js::get((), "a", 5), js::has(#{ a: () }, "a")]"#,
        "[1,5,true]",
    ),
    ("js::difference([1, 2, 3], [2], [3])", "[1]"),
    (
        r#"[js::is_equal(#{ a: [1, 2.0] }, #{ a: [1.0, 2] }), js::is_equal([1, 2], [2, 1]), js::is_equal("1", 1)]"#,
        "[true,false,false]",
    ),
    (
        "[js::range(2, 8, 3), js::range(-3), js::range(1, 4, 0)]",
        "[[2,5],[0,-1,-2],[1,1,1]]",
    ),
    (
        "js::set_path(js::set_path(#{}, \"a.b[1].c\", 4), [\"x\"], 5)",
        r#"{"a":{"b":[null,{"c":4}]},"x":5}"#,
    ),
    (
        "{ let m = js::merge(#{ a: #{ b: 1 } }, #{ a: [1], d: js::date(0) }); [m, js::instance_of(m.d, \"Date\")] }",
        r#"[{"a":[1],"d":"1970-01-01T00:00:00.000Z"},true]"#,
    ),
    (
        r#"[
            js::is_equal(js::set([1, 2]), js::set([2, 1])),
            js::is_equal(["a"], js::matches("a", js::regex("a"))),
            js::is_equal(js::error("a"), js::error("b"))
        ]"#,
        "[true,true,false]",
    ),
    (
        r#"[
            js::filter([#{ a: 1 }, #{ a: 2 }], ["a", 2]),
            js::pick(#{ a: #{ b: 1, c: 2 } }, "a.b"),
            js::omit(#{ a: 1, b: 2, c: 3 }, "a", "b")
        ]"#,
        r#"[[{"a":2}],{"a":{"b":1}},{"c":3}]"#,
    ),
    (
        "[
            js::count_by([1, 2, 1]),
            js::sum_by([#{ n: 1 }, #{}], \"n\"),
            js::take([1, 2], -1),
            js::chunk([1, 2]),
            js::order_by([2, 1])
        ]",
        r#"[{"1":2,"2":1},1,[],[[1],[2]],[1,2]]"#,
    ),
    // functions and classes
    (
        "[js::invoke(|a, b| [a, b], 1), js::invoke(|| 5, 1, 2), js::apply(|a, b| a + b, (), [1, 2])]",
        "[[1,null],5,3]",
    ),
    ("js::invoke(js::variadic(1, |a, rest| [a, rest]), 1, 2, 3)", "[1,[2,3]]"),
    (
        "[js::object(#{ a: 1 }).len(), js::list().is_empty(), js::set([1]).len()]",
        "[1,true,1]",
    ),
    (
        r#"{
            let A = js::class("A", #{
                constructor: |n| { this.n = n; },
                twice: || this.n * 2,
                "static of": |n| n + 1
            });
            let B = js::class("B", A, #{ tags: [], twice: || js::call_super(A, "twice", this) + 1 });
            let b = js::construct(B, 4);
            [b.twice(), B.of(1), js::instance_of(b, A), js::instance_of(js::construct(A, 1), B), b.keys()]
        }"#,
        r#"[9,2,true,false,["n","tags"]]"#,
    ),
    (
        r#"{
            let E = js::class("MyError", "Error", #{});
            let e = js::construct(E, "text");
            [e.message, js::instance_of(e, "Error"), js::text(e)]
        }"#,
        r#"["text",true,"Error: text"]"#,
    ),
    // counts and positions
    ("[js::times(-3, |n| n), js::times(2.5, |n| n)]", "[[],[0,1]]"),
    (
        "[-3, -2, 1, 2, ()].map(|i| js::list([7, 8]).at(i))",
        "[null,7,8,null,7]",
    ),
    (
        r#"{
            let calls = js::list();
            let last = js::object(#{ valueOf: || { calls.push(1); -1 } });
            [js::list([7, 8]).at(last), js::apply_method(js::list([7, 8]), "with", [last, 9]), calls.length]
        }"#,
        "[8,[7,9],2]",
    ),
];

fn engine(context: NativeContextBuilder) -> Engine {
    let mut engine = Engine::new();
    engine.set_max_expr_depths(0, 0);
    static CATALOGUE: Catalogue = Catalogue::new(&[&crate::LIBRARY], &[]);
    agencysh_runtime::register(&mut engine, context.catalogue(&CATALOGUE).build());
    engine.register_fn("compact", |value: Dynamic| compact(&value));
    engine
}

fn run(script: &str) -> Result<Dynamic, Box<EvalAltResult>> {
    engine(NativeContextBuilder::default()).eval(script)
}

fn text(script: &str) -> String {
    match run(script) {
        Ok(value) => value.to_string(),
        Err(error) => format!("error: {error}"),
    }
}

/// The string of the error that JavaScript would catch.
fn caught(action: &str) -> String {
    text(&format!(
        "try {{ {action} }} catch (e) {{ return js::text(js::caught(e)); }}"
    ))
}

#[test]
fn expressions_have_the_results_of_javascript() {
    let mut wrong = Vec::new();
    for (expression, expected) in EXPRESSIONS {
        let actual = text(&format!("let result = {expression}; js::stringify([result])"));
        if actual != format!("[{expected}]") {
            wrong.push(format!("{expression}\n  is       {actual}\n  expected [{expected}]"));
        }
    }

    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn dates_have_only_the_methods_of_javascript() {
    for name in ["toFooString", "fooHours", "setDay"] {
        let call = format!("js::apply_method(js::date(0), `{name}`, [1])");
        let message = text(&format!("try {{ {call}; }} catch (e) {{ return e.message; }}"));
        assert_eq!(message, format!("{name} is not a function"));
    }
}

#[test]
fn every_listed_method_can_be_called() {
    for (class, value) in [
        ("Array", "js::list([1])"),
        ("Date", "js::date(0)"),
        ("Function", "|| 1"),
        ("Map", "js::map_of()"),
        ("Number", "1.5"),
        ("Object", "js::object()"),
        ("RegExp", "js::regex(`a`)"),
        ("Set", "js::set()"),
        ("String", "`a`"),
    ] {
        for name in crate::objects::prototypes::BuiltinMethod::all(class).map(|method| method.name) {
            let call = format!("js::apply_method({value}, `{name}`, [])");
            let message = text(&format!("try {{ {call}; }} catch (e) {{ return e.message; }}"));
            assert_ne!(message, format!("{name} is not a function"), "{class}");
            assert!(!crate::is_missing_method(name), "{name}");
        }
    }
}

#[test]
fn methods_of_an_object_hide_the_functions_of_rhai() {
    for call in [
        "contains(1)",
        "to_string()",
        "to_debug()",
        "join(`.`)",
        "sleep(0)",
        "exit(0)",
        "tag()",
        "len()",
        "trim()",
    ] {
        let (name, _) = call.split_once('(').unwrap();
        assert_eq!(
            text(&format!("js::object(#{{ {name}: || `own` }}).{call}")),
            "own",
            "{call}"
        );
    }
}

#[test]
fn null_has_no_members() {
    for action in [
        "x.a",
        "x[0]",
        "x.a = 1",
        "x.tag",
        "x.push(1)",
        "x.other()",
        "for y in x { print(y); }",
        "js::keys(x)",
        "js::property(x, 0)",
        "js::iterate(x)",
        "js::trim(x)",
    ] {
        let script = format!("let x = js::NULL; try {{ {action}; }} catch (e) {{ return js::caught(e).name; }}");
        assert_eq!(text(&script), "TypeError", "{action}");
    }
}

#[test]
fn assertions_compare_as_those_of_jsunity() {
    for (assertion, failure) in [
        ("assert_equal(12, `12`)", ""),
        ("assert_equal([], #{})", ""),
        ("assert_equal(#{ a: #{ b: 1 }, c: 2 }, #{ a: #{ b: 1, c: 2 } })", ""),
        ("assert_equal(js::NULL, ())", "undefined is not the expected null"),
        (
            "assert_equal([1, 2, 3], [2, `2`, 3], `first`)",
            "first: [ 2, \"2\", 3 ] is not the expected [ 1, 2, 3 ]\n  [0]: 2, expected 1",
        ),
        ("assert_true(#{})", ""),
        ("assert_true()", "undefined is not true"),
        ("assert_false(`0`, #{ n: 1 })", r#"{ "n" : 1 }: "0" is not false"#),
        ("assert_exception(5)", "nothing was thrown"),
    ] {
        let script = format!("try {{ js::{assertion}; }} catch (e) {{ return e.message; }}");
        assert_eq!(text(&script), failure, "{assertion}");
    }
}

#[test]
fn all_variables_share_an_object() {
    for script in [
        "let a = js::object(#{ n: 1 }); let b = a; b.n += 2; a.n == 3",
        "fn add(list) { list.push(1); } let a = js::list(); add(a); a.len == 1",
        "let a = js::list([#{ n: 1 }]); for x in a { x.n = 7; } a[0].n == 7",
        "let a = js::list([1]); a == a && a != js::list([1])",
        "let a = js::list([1, 2]); let n = 0; for x in a { n += 1; if n < 5 { a.push(x); } } n == 6",
    ] {
        assert_eq!(text(script), "true", "{script}");
    }
}

#[test]
fn closures_use_the_object_whose_handle_calls_them() {
    for script in [
        "let l = js::list([1, 2, 3]); js::handle(l).filter(|x| x < l.len).len == 2",
        "let o = js::object(#{ n: 1 }); js::set_member(o, `f`, || o.n + 1); js::handle(o).f() == 2",
        "let o = js::object(); js::set_member(o, `f`, || { o = js::object(#{ n: 5 }); }); js::handle(o).f(); o.n == 5",
    ] {
        assert_eq!(text(script), "true", "{script}");
    }
}

#[test]
fn results_depend_on_the_arguments_only() {
    for script in [
        "let a = js::uniq([1, 2]); let b = a; b.push(3); a.len == 3",
        "let a = js::pick(#{ n: 1 }, `n`); let b = a; b.n = 2; a.n == 2",
        "type_of(js::sum([1.5, 1.5])) == `i64` && type_of(js::parse_float(`1`)) == `i64`",
        "`ab`.charAt(1) == `b` && 1.5.toFixed(0) == `2`",
    ] {
        assert_eq!(text(script), "true", "{script}");
    }
}

#[test]
fn values_of_rhai_keep_their_operators_and_functions() {
    for expression in [
        r#""105" - "5""#,
        r#""5" < 7"#,
        "() < 1",
        "7 / 2",
        "(-2.5).round()",
        "2.5.floor()",
        "3.0.to_string()",
        "let f = || 1; f == f",
        "[1].includes(1)",
    ] {
        let by_rhai = Engine::new().eval::<Dynamic>(expression);
        let with_objects = run(&format!("let unused = js::object(); {expression}"));
        let printed = |result: Result<Dynamic, _>| result.ok().map(|value| value.to_string());
        assert_eq!(printed(with_objects), printed(by_rhai), "{expression}");
    }
}

#[test]
fn a_method_that_fails_is_called_once() {
    let script = "let n = 0; let o = js::object(#{ f: || { n += 1; throw 1; }, map: |x| { n += 1; throw 1; } });
        try { o.f() } catch {}
        try { o.map(1) } catch {}
        try { js::list([1]).map(|x| { n += 1; throw 1; }) } catch {}
        try { [1].map(|x| { n += 1; throw 1; }) } catch {}
        n";
    assert_eq!(text(script), "4");
}

#[test]
fn errors_are_those_of_javascript() {
    assert_eq!(caught("throw js::error(\"no leader\")"), "Error: no leader");
    assert_eq!(caught("throw \"text\""), "text");
    assert!(caught("().name").starts_with("TypeError: "));
    assert!(caught("js::parse(\"[1\")").starts_with("SyntaxError: "));
    assert_eq!(
        caught("throw js::arango_error(#{ errorNum: 1200, errorMessage: \"conflict\" })"),
        "ArangoError 1200: conflict"
    );
    assert!(caught("blob(9223372036854775807)").starts_with("ArangoError 10: "));
}

#[test]
fn operations_on_cyclic_and_deep_values_terminate() {
    for (script, expected) in [
        ("let a = js::list([1]); a.push(a); js::text(a)", "1,"),
        ("let a = js::list([1]); a.push(a); compact(a)", "[ 1, ... ]"),
        (
            "let a = js::object(); a.a = a; js::is_equal(a, js::clone_deep(a))",
            "true",
        ),
        ("let a = js::object(); a.a = a; js::plain(a).len()", "1"),
        (
            "let a = js::object(); a.a = a; try { js::stringify(a) } catch (e) { return e.name; }",
            "TypeError",
        ),
        (
            "let a = (); for i in 0..20000 { a = js::list([a]); } js::is_equal(a, js::clone_deep(a))",
            "true",
        ),
    ] {
        assert_eq!(text(script), expected, "{script}");
    }
}

#[test]
fn objects_that_refer_to_each_other_are_freed_with_their_thread() {
    let value = std::thread::spawn(|| {
        run("let a = js::object(#{ n: 1 }); a.own = a; js::set_member(a, `f`, || a); a").unwrap()
    });
    let value = value.join().unwrap();
    assert_eq!(to_plain(&value).to_string(), "#{}");
}

#[test]
fn a_suspended_generator_is_freed_when_it_is_dropped() {
    let script = r#"let kept = js::object();
        { let held = kept; js::generator(|| ["loop", || ["yield", held]]).next(); }
        kept"#;
    let kept = JsObject::of(&run(script).unwrap()).unwrap();
    assert_eq!(kept.references(), 1);
}

#[test]
fn lists_and_objects_obey_the_limits_of_the_run() {
    let limits = Limits {
        array_size: Some(10),
        map_size: Some(10),
        ..Limits::default()
    };
    let engine = engine(NativeContextBuilder {
        limits,
        ..NativeContextBuilder::default()
    });

    for script in [
        "let l = js::list(); loop { l.push(1); }",
        "let l = js::list(); l[1000] = 1;",
        "let o = js::object(); for i in 0..100 { o[i] = i; }",
        "js::list_of(100)",
        r#"js::list(js::generator(|| ["loop", || ["yield", 1]]))"#,
    ] {
        let error = engine.eval::<Dynamic>(script).unwrap_err();
        assert!(format!("{error:?}").contains("limit.size"), "{script}: {error:?}");
    }
}

#[test]
fn a_search_without_end_ends_with_the_run() {
    let control = RunControl::default();
    control.start_run(Some(Duration::from_millis(200)));
    let engine = engine(NativeContextBuilder {
        control,
        ..NativeContextBuilder::default()
    });
    let started = Instant::now();
    let script = "js::regex(\"^(a+)+$\").test(\"a\".repeat(60) + \"!\")";
    assert!(engine.eval::<Dynamic>(script).is_err());
    assert!(started.elapsed() < Duration::from_secs(20));
}

#[test]
fn long_chains_of_prototypes_and_bound_functions_are_dropped() {
    for link in ["js::create(a)", "js::bind(a, ())"] {
        let script = format!("let a = js::object(); for i in 0..50000 {{ a = {link}; }} a = 1; a");
        assert_eq!(text(&script), "1", "{link}");
    }
}
