// Functions inside functions read and change the variables around them.

// The variables that functions share.
const state = js::object(#{ attempts: 0 });

fn makeCounter(start) {
    let value = start;
    js::object(#{
        next: || {
            value += 1;
            value
        },
        reset: || { value = start; },
        value: || value,
    })
}

let a = makeCounter(0);
let b = makeCounter(100);
a.next();
a.next();
b.next();
js::print_line(a.value(), b.value());
a.reset();
js::print_line(a.value(), b.value());

// a callback that counts
let statuses = ["GOOD", "BAD", "GOOD", "FAILED"];
let good = 0;
const others = js::list();
for (status, index) in statuses {
    if status == "GOOD" {
        good += 1;
    } else {
        others.push(`${index}:${status}`);
    }
}
print(`${good} are good, others: ${others.join(" ")}`);

// each round of the loop has a variable of its own
let tasks = js::list();
for i in 0..3 {
    let i = i;
    tasks.push(|| `task ${i}`);
}
js::print_line(tasks.map(|f| js::invoke(f)));

// with var there is only one
let late = js::list();
let k = ();
k = 0;
while k < 3 {
    late.push(|| k);
    k += 1;
}
js::print_line(late.map(|f| js::invoke(f)));

fn addTo(n) {
    |m| js::add(n, m)
}

js::print_line(js::invoke(addTo(3), 4));

const log = js::list();

fn withLog(name, action) {
    global::log.push(`begin ${name}`);
    let result = js::invoke(action);
    global::log.push(`end ${name}`);
    result
}

let answer = withLog("outer", || js::mul(withLog("inner", || 7), 6));
js::print_line(answer);
print(log.join(", "));

fn retry(limit, action) {
    while global::state.attempts < limit {
        global::state.attempts += 1;
        if js::truthy(js::invoke(action, global::state.attempts)) {
            return global::state.attempts;
        }
    }
    -1
}

print(retry(5, |n| js::identical(n, 3)));
print(retry(5, || false), state.attempts);
