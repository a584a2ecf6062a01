// Arrays are shared, and their methods are JavaScript's, not Rhai's functions of the same names.

let numbers = js::list([3, 10, 2]);
js::print_line(
    numbers.reduce(js::function(|function__, a, b| a + b, #{ length: 2 })),
    js::list([2, 3]).reduce(js::function(|function__, a, b| a * b, #{ length: 2 })),
    numbers.reduce(js::function(|function__, a, b, i| js::add(a, i), #{ length: 3 }), 0)
);
js::print_line(
    js::split("ab", ""),
    js::split("a,b", ",")[5] == (),
    js::list([3, 10, 2]).sort(),
    js::list([3, 10, 2]).sort(js::function(|function__, a, b| a - b, #{ length: 2 }))
);
js::print_line(
    js::list([0, 1, ""]).filter(js::function(|function__, x| x, #{ length: 1 })),
    js::list([1, 2]).some(js::function(|function__, x| x - 1, #{ length: 1 })),
    js::list([js::add(0.1, 0.2)]).includes(0.3),
    js::list([js::div(1, 0), 2]).join()
);
let each = js::list([1, 2]).forEach(js::function(|function__, x| { print(x); }, #{ length: 1, constructor: true }));
print(each == ());

let rows = [];
let row = js::object(#{ n: 1 });
rows.push(row);
rows.push(js::object(#{ n: 2 }));
row.n = 5;
for item in rows {
    item.n = js::increment(item.n);
}
for item in js::list([#{ n: 1 }]) {
    let same = item;
    same.n = 2;
    js::print_line(item.n);
}
js::print_line(rows);

let queue = js::list([1]);
for x in queue {
    if js::less(x, 3) {
        queue.push(js::add(x, 1));
    }
}
let mixed = js::list([1]);
let alias = mixed;
alias.push("2");
for x in mixed {
    js::print_line(js::sub(x, 1), js::less(x, 10));
}
js::print_line(queue);

// passing a large array takes no time
let large = js::list();
for i in 0..20000 {
    large.push(i);
}

fn at(list, i) {
    list[i]
}

let sum = 0;
let i = 0;
while i < large.length {
    sum += js::appended(sum, at(large, i));
    i += 1;
}
js::print_line(sum);
