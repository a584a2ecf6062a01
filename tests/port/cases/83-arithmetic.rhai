// Arithmetic converts its operands, and whole results have no fraction.

// The variables that functions share.
const state = js::object(#{ calls: 0 });

let data = js::parse("{\"id\":\"105\",\"five\":\"5\",\"n\":7,\"yes\":true,\"half\":0.5,\"nothing\":null}");
js::print_line(
    js::sub(data.id, data.five),
    js::sub(data.id, 5),
    js::sub(200, data.id),
    js::mul(data.five, 2),
    js::rem(data.id, 10),
    js::pow(data.five, 2),
    js::negate(data.five)
);
js::print_line(
    js::add(data.id, 1),
    js::add(1, data.id),
    js::add(data.n, 1),
    js::add(data.yes, 1),
    js::add(data.missing, 1),
    js::rem(data.n, 0),
    js::mul(data.half, 4)
);
print(
    `${js::text(js::mul(data.half, 4))} ${js::text(js::add(data.half, data.half))} ${js::text(data.nothing)} ${js::text(js::div(data.n, 0))}`,
    js::list([js::mul(data.half, 2)]).join()
);
print(js::bit_or(data.id, 0), js::bit_and(data.five, 4), js::shift_left(data.half, 1));

let id = data.id;
id = js::increment(id);
let rest = data.id;
rest = js::sub(rest, data.five);
let joined = data.id;
joined = js::add(joined, 1);
data.five = js::sub(data.five, 1);
let before = { let before2 = js::number(data.id); data.id = js::increment(before2); before2 };
js::print_line(id, rest, joined, data.five, before, data.id);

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
    js::add(js::or(data.unknown, 0), 1)
);

fn length(text) {
    if text != "" { text.length } else { text }
}

js::print_line([length(""), length("ab")]);
