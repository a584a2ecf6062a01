// Comparisons of values whose types only the run shows, of floats, of infinity and of NaN.

let data = js::parse("{\"text\":\"5\",\"ten\":\"10\",\"n\":7,\"yes\":true,\"list\":[3],\"half\":0.5}");

fn order(a, b) {
    [js::less(a, b), js::at_most(a, b), js::greater(a, b), js::at_least(a, b)].join(",")
}

fn equality(a, b) {
    [js::identical(a, b), !js::identical(a, b), js::same(a, b), !js::same(a, b)].join(",")
}

let pairs = js::list([
    [js::property(data, "text"), js::property(data, "n")], [js::property(data, "ten"), js::property(data, "text")],
    [js::property(data, "ten"), js::property(data, "n")], [js::property(data, "missing"), 1],
    [js::property(data, "yes"), 1], [js::property(data, "list"), 3],
    [js::builtin("Infinity"), js::builtin("Infinity")], [3.5, js::builtin("Infinity")],
    [js::negate(js::builtin("Infinity")), 2], [js::builtin("NaN"), 1], [js::builtin("NaN"), js::builtin("NaN")],
    [js::add(0.1, 0.2), 0.3], [1e-20, 0],
    [js::mul(js::property(data, "half"), 2), 1], [js::property(data, "list"), js::property(data, "list")],
    [js::property(data, "list"), [3]],
]);
for pair in pairs {
    let list = js::iterate(pair, 2);
    let a = list[0];
    let b = list[1];
    print(order(a, b), equality(a, b));
}

print(equality(order, order), equality(order, equality));
print(
    js::less(js::property(data, "text"), 7),
    js::at_least(js::property(data, "text"), 5),
    js::at_most(js::property(data, "missing"), 1),
    js::at_least(js::property(data, "missing"), 1),
    js::greater(7, js::property(data, "text")),
    js::identical(js::property(data, "text"), 5)
);
print(
    !js::identical(js::parse_int("x"), 1),
    !js::identical(js::div(1, 0), 2),
    js::identical(js::div(1, 0), js::builtin("Infinity")),
    js::greater(js::floor(js::div(js::property(data, "n"), 0)), 5),
    js::identical(js::sub(js::add(0.1, 0.2), 0.3), 0)
);

let least = js::builtin("Infinity");
let most = js::negate(js::builtin("Infinity"));
js::print_line(
    least,
    `${js::text(most)}`,
    if js::truthy(least) { "truthy" } else { "falsy" },
    if js::truthy(js::builtin("NaN")) { "truthy" } else { "falsy" },
    if js::truthy(1e-20) { "truthy" } else { "falsy" }
);
for x in [3.5, 2, 8.25] {
    if js::less(x, least) {
        least = x;
    }
    most = js::max(most, x);
}
js::print_line(least, most, js::min(js::builtin("Infinity"), 2.5), js::max(1.5, js::negate(js::builtin("Infinity"))));

fn rounds(limit) {
    let count = 0;
    for i in 0..js::range_end(limit) {
        if ({ count += 1; count }) == 5 {
            break;
        }
    }
    let i = 1;
    while js::at_most(i, limit) && i < 3 {
        count += 10;
        i += 1;
    }
    count
}

print(rounds("3"), rounds(2.5), rounds(js::property(data, "missing")), rounds(js::builtin("Infinity")));
