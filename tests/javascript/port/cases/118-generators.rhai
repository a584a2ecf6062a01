// Generators run lazily, keep their variables, and end when a loop leaves them.

let show = js::variadic(0, |values| print(js::stringify(values)));

fn tickets(counter) {
    js::generator(|| {
        let n = 1;
        ["loop", || {
            ["then", ["for", ["L", "R"], |side| {
                ["yield", `${counter}${n}${side}`]
            }], || {
                n += 1;
                ()
            }]
        }]
    })
}

let roll = tickets("A");
js::invoke(show, roll.next().value, roll.next().value, roll.next().value);
for ticket in js::iterate(roll) {
    break;
}
js::invoke(show, roll.next());

fn ask() {
    js::generator(|| {
        ["then", ["yield", "question"], |sent| {
            let answer = sent;
            if js::truthy(answer) {
                return ["return", answer];
            }
            ["yield", "again"]
        }]
    })
}

fn relay() {
    js::generator(|| {
        ["then", ["yield*", ask()], |sent| {
            let result = sent;
            ["yield*", js::list([result, "end"])]
        }]
    })
}

let dialog = relay();
js::invoke(
    show,
    dialog.next(),
    dialog.next(7),
    js::apply_method(dialog, "return", [1]),
    dialog.next(),
    js::list_from(relay())
);

fn words(numbers) {
    js::generator(|| {
        ["for", numbers, |n| {
            let n = n;
            ["then", {
                switch n {
                    1 => {
                        ["then", ["yield", "one"], || {
                            ["yield", "two"]
                        }]
                    }
                    2 => {
                        ["yield", "two"]
                    }
                    3 => {
                        return ["continue"];
                        ()
                    }
                    _ => {
                        return ["break"];
                        ()
                    }
                }
            }, || {
                ["loop", || {
                    ["then", ["yield", || n], || {
                        if true {
                            return ["break"];
                        }
                        ()
                    }]
                }]
            }]
        }]
    })
}

js::invoke(
    show,
    js::chain(words(js::list([1, 2, 3, 4, 1])))
        .map(|word| if js::typeof(word) == "function" { js::invoke(word) } else { word })
);

let Bag = js::class("Bag", js::object(#{
    "field items": || js::list([1, 2, 3]),
    "[Symbol.iterator]": || { let self = this; js::generator(|| {
        ["yield*", self.items]
    }) },
}));
let list = js::list(js::construct(Bag));
let first = list[0];
let others = list.slice(1);
js::invoke(
    show,
    first,
    others,
    js::set(js::construct(Bag)).size,
    js::apply(js::builtin("Math.max"), (), js::chain(js::construct(Bag)))
);

let endless = js::object(#{
    "[Symbol.iterator]": || js::object(#{
        next: || js::object(#{ value: 1 }),
        "return": || { print("closed"); js::object() },
    }),
});
for one in js::iterate(endless) {
    break;
}
js::invoke(
    show,
    js::keys(endless),
    js::typeof(js::list()["[Symbol.iterator]"]),
    js::apply_method("ab", "[Symbol.iterator]", []).next().value
);

fn nested() {
    js::generator(|| {
        ["yield", global::itself.next()]
    })
}

const itself = nested();
try {
    js::chain(itself);
} catch (error) {
    let error = js::caught(error);
    js::invoke(show, error.name, itself.next().done);
}

fn steps() {
    js::generator(|| {
        print("first");
        ["then", ["yield", 1], || {
            print("second");
            throw js::error("broken");
            ()
        }]
    })
}

try {
    for step in js::iterate(steps()) {
        continue;
    }
} catch (error) {
    let error = js::caught(error);
    js::invoke(show, error.message);
}
try {
    js::list_from(steps(), show);
} catch (error) {
    let error = js::caught(error);
    js::invoke(show, error.message);
}

// A built-in iterator keeps the elements that a pattern has not taken.
let digits = js::apply_method(js::list([1, 2, 3]), "[Symbol.iterator]", []);
let firstDigit = js::iterate(digits, 1)[0];
js::print_line(firstDigit, js::chain(digits).join());
