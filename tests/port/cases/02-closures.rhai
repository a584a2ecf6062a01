// Functions inside functions read and change the variables around them.

// The variables that functions share.
const state = js::object(#{ attempts: 0 });

fn makeCounter(start) {
    let value = start;
    js::object(#{
        next: js::function(|function__| {
            value += 1;
            value
        }, #{ name: "next", constructor: true }),
        reset: js::function(|function__| { value = start; }, #{ name: "reset" }),
        value: js::function(|function__| value, #{ name: "value" }),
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
    tasks.push(js::function(|function__| `task ${i}`, #{}));
}
js::print_line(tasks.map(js::function(|function__, f| js::invoke(f), #{ length: 1 })));

// with var there is only one
let late = js::list();
let k = ();
k = 0;
while k < 3 {
    late.push(js::function(|function__| k, #{}));
    k += 1;
}
js::print_line(late.map(js::function(|function__, f| js::invoke(f), #{ length: 1 })));

fn addTo(n) {
    js::function(|function__, m| js::add(n, m), #{ length: 1 })
}

js::print_line(js::invoke(addTo(3), 4));

const log = js::list();

fn withLog(name, action) {
    global::log.push(`begin ${name}`);
    let result = js::invoke(action);
    global::log.push(`end ${name}`);
    result
}

let answer = withLog(
    "outer",
    js::function(|function__| js::mul(withLog("inner", js::function(|function__| 7, #{})), 6), #{})
);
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

print(retry(5, js::function(|function__, n| js::identical(n, 3), #{ length: 1 })));
print(retry(5, js::function(|function__| false, #{})), state.attempts);
