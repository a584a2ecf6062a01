const text = "{\"a\": [1, 2.5, true, null], \"b\": {\"c\": \"line\\nbreak\"}, \"d\": []}";
let value = js::parse(text);

js::print_line(js::property(value.a, 1), js::split(value.b.c, "\n").length, js::property(value.d, "length"));
js::print_line(js::stringify(value));
js::print_line(js::stringify(value, js::NULL, 2));
print(js::stringify([[], #{}], js::NULL, 4));
print(js::split(js::stringify(#{ a: 1 }, (), "\t"), "\n").length);

print(js::stringify("a \"quoted\" text\\"), js::stringify(5), js::stringify(js::NULL), js::stringify([true]));
print(js::stringify(#{ b: js::function(|function__| 1, #{ name: "b" }), c: 1 }));

// a copy through the text shares nothing with the original
let copy = js::parse(js::stringify(value));
copy.a.push("more");
copy.b.c = "changed";
js::print_line(
    js::property(value.a, "length"),
    js::property(copy.a, "length"),
    !js::identical(js::property(value.b, "c"), js::property(copy.b, "c"))
);

fn tryParse(s) {
    try {
        return js::parse(s);
    } catch (e) {
        js::caught(e);
        return `not JSON: ${s}`;
    }
}

js::print_line(tryParse("[1"), tryParse("\"x\""), tryParse(" 12 "), tryParse(""));

// comparing by the text
fn equal(a, b) {
    js::stringify(a) == js::stringify(b)
}

print(equal(js::list([1, #{ a: 2 }]), js::list([1, #{ a: 2 }])), equal(js::object(), js::list()));

let body = js::stringify([[#{ "/arango/x": #{ "new": 5, op: "set" } }, #{ "/arango/x": #{ oldEmpty: true } }]]);
print(body);
js::print_line(
    body.length,
    js::property(js::property(js::property(js::property(js::parse(body), 0), 0), "/arango/x"), "new")
);
print(`answer: ${js::stringify(#{ code: 200, error: false })}`);
let nested = js::parse(js::parse("\"{\\\"x\\\": 1}\""));
js::print_line(js::add(js::property(nested, "x"), 1), 4, js::parse("4.0"), js::parse("1e2"));
