// Operators on values whose types only the run shows, and the order in which arguments are evaluated.

// The variables that functions share.
const state = js::object(#{ n: 1 });

let data = js::parse("{\"a\":\"105\",\"b\":\"5\",\"n\":7}");

fn minus(a, b) {
    js::sub(a, b)
}

fn less(a, b) {
    js::less(a, b)
}

js::print_line(
    minus(js::property(data, "a"), js::property(data, "b")),
    less(js::property(data, "b"), js::property(data, "n")),
    js::sub(js::property(data, "a"), js::property(data, "b")),
    js::less(js::property(data, "b"), js::property(data, "n")),
    js::less(js::property(data, "missing"), 1)
);

let best = js::builtin("Infinity");
for x in [3.5, 2.5] {
    if js::less(x, best) {
        best = x;
    }
}
js::print_line(best);

switch js::value(js::property("abc", 0)) {
    "a" => {
        print("hit");
    }
    _ => {
        print("miss");
    }
}
switch js::value(js::div(js::property(data, "n"), 7)) {
    1 => {
        print("hit");
    }
    _ => {
        print("miss");
    }
}

fn next() {
    { global::state.n += 1; global::state.n }
}

fn first(a, b) {
    a
}

print(first(state.n, next()));

fn factorial(k) {
    if k < 2 { 1 } else { k * factorial(k - 1) }
}

print(factorial(5));

fn tried() {
    try {
        throw js::error("x");
    } catch (e) {
        js::caught(e);
        return 2;
    }
}

print(tried());
