// There is one kind of number: 7 / 2 is 3.5, and 6 / 2 is 3, not 3.0.

js::print_line(js::div(7, 2), js::div(6, 2), js::div(1, 3), js::div(-7, 2), js::add(0.1, 0.2));
js::print_line(7 % 3, -7 % 3, js::rem(5.5, 2));
js::print_line(1, 2.5, 1000, 0x1f, js::add(js::div(1, 4), js::div(3, 4)));
print(`average: ${js::text(js::div(3 + 4 + 5, 3))}`);
print(`half: ${js::text(js::div(5, 2))}, whole: ${js::text(js::div(4, 2))}`);
print(js::stringify(#{ a: js::div(4, 2), b: 2, c: 1.5 }));

js::print_line(
    js::floor(js::div(7, 2)),
    js::floor(js::div(-7, 2)),
    js::ceil(js::div(7, 2)),
    js::round(2.5),
    js::round(2.4),
    js::abs(-3)
);
js::print_line(js::min(3, 1, 2), js::max(3, 1, 2), js::pow(2, 10), js::sqrt(81), 2 ** 3);
print((1234.5678).toFixed(2), (2).toFixed(1));

js::print_line(
    js::parse_int("42"), js::parse_int("42abc"), js::parse_int("ff", 16), js::parse_int("007", 10),
    js::parse_float("2.50"), js::number("8"), js::number("8.5")
);
print(js::is_nan(js::parse_int("abc")), js::is_integer(5), js::is_integer(5.5), js::is_nan(js::number("x")));

// counting inside expressions
let i = 5;
print({ i += 1; i - 1 }, i, { i += 1; i }, { i -= 1; i + 1 }, { i -= 1; i });
let list = js::list(["a", "b", "c"]);
let at = 0;
js::print_line(js::add(js::add(list[{ at += 1; at - 1 }], list[{ at += 1; at - 1 }]), list[at]), at);
let ids = js::object();
let next = 1;
for name in ["x", "y", "x"] {
    if !js::truthy(ids[name]) {
        ids[name] = { next += 1; next - 1 };
    }
}
js::print_line(ids, next);
let tries = 0;
while ({ tries += 1; tries }) < 4 {}
print(tries);
let left = 3;
while ({ left -= 1; left + 1 }) > 0 {
    print("left", left);
}

// sizes and shares
fn megabytes(bytes) {
    js::div(js::round(js::mul(js::div(js::div(bytes, 1024), 1024), 10)), 10)
}

js::print_line(megabytes(5 * 1024 * 1024), megabytes(123456789));

fn percent(part, whole) {
    `${js::div(100 * part, whole).toFixed(1)} %`
}

print(percent(1, 3), percent(2, 2));
let perServer = js::div(10, 4);
js::print_line(js::greater(perServer, 2), js::identical(js::mul(perServer, 4), 10), js::mul(js::floor(perServer), 4));
let sum = 0;
for n in [1, 2, 4] {
    sum = js::add(sum, js::div(n, 2));
}
js::print_line(sum, js::identical(sum, 3.5));
const seconds = 3725;
print(
    js::text(js::floor(js::div(seconds, 3600))) + ":" + js::text(js::floor(js::div(seconds % 3600, 60))) + ":"
        + seconds % 60
);
print(
    js::greater(js::div(1, 0), 1000000000),
    js::is_nan(js::div(0, 0)),
    js::bit_or(js::div(5, 2), 0),
    js::bit_not(js::bit_not(js::div(7, 2))),
    js::bit_and(6, 3),
    js::shift_left(1, 4)
);
print(1000000000 * 1000, 9007199254740991);
