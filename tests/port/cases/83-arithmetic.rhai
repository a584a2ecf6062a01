// Arithmetic converts its operands, and whole results have no fraction.

// The variables that functions share.
const state = js::object(#{ calls: 0 });

let data = js::parse("{\"id\":\"105\",\"five\":\"5\",\"n\":7,\"yes\":true,\"half\":0.5,\"nothing\":null}");
js::print_line(
    js::sub(js::property(data, "id"), js::property(data, "five")),
    js::sub(js::property(data, "id"), 5),
    js::sub(200, js::property(data, "id")),
    js::mul(js::property(data, "five"), 2),
    js::rem(js::property(data, "id"), 10),
    js::pow(js::property(data, "five"), 2),
    js::negate(js::property(data, "five"))
);
js::print_line(
    js::add(js::property(data, "id"), 1),
    js::add(1, js::property(data, "id")),
    js::add(js::property(data, "n"), 1),
    js::add(js::property(data, "yes"), 1),
    js::add(js::property(data, "missing"), 1),
    js::rem(js::property(data, "n"), 0),
    js::mul(js::property(data, "half"), 4)
);
print(
    `${js::text(js::mul(js::property(data, "half"), 4))} ${js::text(js::add(js::property(data, "half"), js::property(data, "half")))} ${js::text(js::property(data, "nothing"))} ${js::text(js::div(js::property(data, "n"), 0))}`,
    js::list([js::mul(js::property(data, "half"), 2)]).join()
);
print(
    js::bit_or(js::property(data, "id"), 0),
    js::bit_and(js::property(data, "five"), 4),
    js::shift_left(js::property(data, "half"), 1)
);

let id = js::property(data, "id");
id = js::increment(id);
let rest = js::property(data, "id");
rest = js::sub(rest, js::property(data, "five"));
let joined = js::property(data, "id");
joined = js::add(joined, 1);
data.five = js::sub(data.five, 1);
let before = { let before2 = js::number(data.id); data.id = js::increment(before2); before2 };
js::print_line(id, rest, joined, js::property(data, "five"), before, js::property(data, "id"));

let counts = js::object(#{ a: 1, b: 1 });

fn key() {
    if ({ global::state.calls += 1; global::state.calls - 1 }) == 0 { "a" } else { "b" }
}

let target = counts;
let key2 = key();
target[key2] = js::increment(target[key2]);
let target = counts;
let key2 = key();
target[key2] = js::mul(target[key2], 2.5);
js::print_line(counts, state.calls);

fn fallback(value) {
    js::or(value, [])
}

js::print_line(
    fallback(0),
    fallback(""),
    fallback(false),
    fallback(js::list([1])),
    js::add(js::or(js::property(data, "unknown"), 0), 1)
);

fn length(text) {
    if text != "" { text.length } else { text }
}

js::print_line([length(""), length("ab")]);
