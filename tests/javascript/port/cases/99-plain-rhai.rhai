// A variable is never undefined if it is assigned to before each read.
fn assignments(flag) {
    let i = ();
    let key = ();
    let maybe = ();
    let skipped = ();
    let failed = ();
    let late = ();
    i = 0;
    while i < 2 {
        print(`round ${i}`);
        i += 1;
    }
    for entry in js::keys_in(js::object(#{ b: 1, a: 2 })) {
        key = entry;
        print(`key ${key}`);
    }

    if flag {
        maybe = 1;
    } else {
        print(`else ${js::text(maybe)}`);
    }
    if flag == true {
        skipped = 1;
    } else {
        print(`default ${js::text(skipped)}`);
    }
    try {
        js::parse("{");
        failed = 1;
    } catch (e) {
        js::caught(e);
        print(`catch ${js::text(failed)}`);
    }
    let show = || { print(`hoisted ${js::text(late)}`); };

    show.call();
    late = 1;
}

assignments(false);

// These two need nothing of `counter`.
fn isEven(n) {
    n == 0 || isOdd(n - 1)
}

fn isOdd(n) {
    n != 0 && isEven(n - 1)
}

fn counter(start) {
    let shifted = |n, by| start + n + (by ?? 0);
    let twice = |n| shifted.call(shifted.call(n, ()), ());
    print(twice.call(1));
    || isEven(start)
}

js::print_line(js::invoke(counter(4)));

fn first() {
    let label = || "first";
    || label.call()
}

fn second(label1) {
    let label = || "second";
    || `${label.call()}${label1}`
}

js::print_line(js::invoke(first()), js::invoke(second("!")));

let countArguments = js::variadic(0, |arguments| {
    let count = || arguments.length;
    count.call()
});
js::print_line(js::invoke(countArguments, 4, 5));

// An error without a code differs from every number.
try {
    throw js::error("no code");
} catch (e) {
    let e = js::caught(e);
    print(js::identical(e.code, 404), !js::identical(e.code, 404));
}

print(js::stringify([#{ a: js::object(#{ z: 1, x: 2, y: 3 }), b: [js::object(#{ d: 1, c: 2 })] }]));
