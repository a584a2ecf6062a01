// methods that change the list they are called on
let queue = js::list(["c", "a", "b"]);
print(queue.push("d", "e"), queue.length);
js::print_line(queue.pop(), queue.shift(), queue.unshift("z"), queue);
queue.sort();
js::print_line(queue);
queue.reverse();
js::print_line(queue);
let taken = queue.splice(1, 2);
js::print_line(taken, queue);
queue.splice(1, 0, "m", "n");
js::print_line(queue);
queue.splice(2);
js::print_line(queue, queue.length);

// sort without a comparator compares texts
js::print_line(
    js::list([10, 9, 1, 100]).sort(),
    js::list([10, 9, 1, 100]).sort(js::function(|function__, a, b| a - b, #{ length: 2 })),
    js::list([1, 2, 3]).sort(js::function(|function__, a, b| b - a, #{ length: 2 }))
);
let servers = js::list([
    #{ name: "c", shards: 2 }, #{ name: "a", shards: 5 }, #{ name: "b", shards: 2 },
]);
servers.sort(js::function(|function__, l, r| {
    if !js::identical(js::property(l, "shards"), js::property(r, "shards")) {
        return js::sub(js::property(r, "shards"), js::property(l, "shards"));
    }
    if js::less(js::property(l, "name"), js::property(r, "name")) { -1 } else { 1 }
}, #{ length: 2, constructor: true }));
print(servers.map(js::function(|function__, s| js::property(s, "name"), #{ length: 1 })).join(""));
let sorted = servers.slice()
    .sort(
        js::function(|function__, l, r| js::property(l, "name").localeCompare(js::property(r, "name")), #{ length: 2 })
    );
js::print_line(js::property(sorted[0], "name"), js::property(servers[1], "name"));

// methods that give a new one
let list = js::list([1, 2, 3, 4, 5]);
js::print_line(list.slice(1, 3), list.slice(-2), list.concat([6], 7), list.join("-"), list.length);
print(list.indexOf(3), list.indexOf(9), list.includes(2), list.lastIndexOf(5));
js::print_line(
    list.find(js::function(|function__, n| js::greater(n, 3), #{ length: 1 })),
    list.find(js::function(|function__, n| js::greater(n, 9), #{ length: 1 })) == (),
    list.findIndex(js::function(|function__, n| js::greater(n, 3), #{ length: 1 })),
    list.findIndex(js::function(|function__, n| js::greater(n, 9), #{ length: 1 }))
);
print(
    list.some(js::function(|function__, n| js::greater(n, 4), #{ length: 1 })),
    list.every(js::function(|function__, n| js::greater(n, 4), #{ length: 1 })),
    js::list().some(js::function(|function__, n| n, #{ length: 1 })),
    js::list().every(js::function(|function__, n| n, #{ length: 1 }))
);
js::print_line(
    js::list([[1, 2], [3, [4]]]).flat(),
    js::list([1, 2]).flatMap(js::function(|function__, n| js::list([n, n * 10]), #{ length: 1 }))
);
js::print_line(
    js::list_from(#{ length: 3 }, js::function(|function__, v, i| js::mul(i, 2), #{ length: 2 })),
    js::apply(js::builtin("Array"), (), [3]).fill("x"),
    js::list_from("abc")
);
js::print_line(
    js::is_list(list),
    js::is_list("no"),
    js::chain("ab"),
    js::apply(js::builtin("Array"), (), [3]).join("-")
);

// places beyond the end
let slots = js::list();
slots[0] = "first";
slots[slots.length] = "second";
js::print_line(slots, slots[7] == (), slots[-1] == ());
slots.length = 0;
js::print_line(slots);
js::list([5, 6])
    .forEach(
        js::function(
            |function__, n, i, all| { js::print_line(n, i, js::property(all, "length")); },
            #{ length: 3, constructor: true }
        )
    );
let last = list[list.length - 1];
js::print_line(
    last,
    list.map(js::function(|function__, n| js::identical(js::rem(n, 2), 0), #{ length: 1 })),
    list.map(js::builtin("String"))
);
if list.indexOf(1) != -1 && list.indexOf(0) == -1 {
    print("as expected");
}
