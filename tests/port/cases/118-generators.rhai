// Generators run lazily, keep their variables, and end when a loop leaves them.

let show = js::variadic(0, js::function(|function__, values| print(js::stringify(values)), #{ name: "show" }));

fn tickets(counter) {
    js::generator(|| {
        let n = 1;
        ["loop", || {
            ["then", ["for", ["L", "R"], |side| {
                ["yield", counter + n + side]
            }], || {
                n += 1;
                ()
            }]
        }]
    })
}

let roll = tickets("A");
js::invoke(
    show,
    js::property(roll.next(), "value"),
    js::property(roll.next(), "value"),
    js::property(roll.next(), "value")
);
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
                    ["then", ["yield", js::function(|function__| n, #{})], || {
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
        .map(
            js::function(
                |function__, word| if js::typeof(word) == "function" { js::invoke(word) } else { word },
                #{ length: 1 }
            )
        )
);

let Bag = js::function(js::class("Bag", js::object(#{
    "field items": js::function(|function__| js::list([1, 2, 3]), #{ name: "items", constructor: true }),
    "[Symbol.iterator]": js::function(|function__| { let self = this; js::generator(|| {
        ["yield*", js::property(self, "items")]
    }) }, #{ name: "[Symbol.iterator]" }),
})), #{ name: "Bag", constructor: true });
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
    "[Symbol.iterator]": js::function(
        |function__| js::object(#{
            next: js::function(|function__| js::object(#{ value: 1 }), #{ name: "next" }),
            "return": js::function(|function__| { print("closed"); js::object() }, #{ name: "return" }),
        }),
        #{ name: "[Symbol.iterator]" }
    ),
});
for one in js::iterate(endless) {
    break;
}
js::invoke(
    show,
    js::keys(endless),
    js::typeof(js::list()["[Symbol.iterator]"]),
    js::property(js::apply_method("ab", "[Symbol.iterator]", []).next(), "value")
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
    js::invoke(show, js::property(error, "name"), js::property(itself.next(), "done"));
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
    js::invoke(show, js::property(error, "message"));
}
try {
    js::list_from(steps(), show);
} catch (error) {
    let error = js::caught(error);
    js::invoke(show, js::property(error, "message"));
}

// A built-in iterator keeps the elements that a pattern has not taken.
let digits = js::apply_method(js::list([1, 2, 3]), "[Symbol.iterator]", []);
let firstDigit = js::iterate(digits, 1)[0];
js::print_line(firstDigit, js::chain(digits).join());
