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
    js::list([10, 9, 1, 100]).sort(|a, b| a - b),
    js::list([1, 2, 3]).sort(|a, b| b - a)
);
let servers = js::list([
    #{ name: "c", shards: 2 }, #{ name: "a", shards: 5 }, #{ name: "b", shards: 2 },
]);
servers.sort(|l, r| {
    if !js::identical(l.shards, r.shards) {
        return js::sub(r.shards, l.shards);
    }
    if js::less(l.name, r.name) { -1 } else { 1 }
});
print(servers.map(|s| s.name).join(""));
let sorted = servers.slice().sort(|l, r| l.name.localeCompare(r.name));
js::print_line(sorted[0].name, servers[1].name);

// methods that give a new one
let list = js::list([1, 2, 3, 4, 5]);
js::print_line(list.slice(1, 3), list.slice(-2), list.concat([6], 7), list.join("-"), list.length);
print(list.indexOf(3), list.indexOf(9), list.includes(2), list.lastIndexOf(5));
js::print_line(
    list.find(|n| js::greater(n, 3)), list.find(|n| js::greater(n, 9)) == (),
    list.findIndex(|n| js::greater(n, 3)), list.findIndex(|n| js::greater(n, 9))
);
print(
    list.some(|n| js::greater(n, 4)),
    list.every(|n| js::greater(n, 4)),
    js::list().some(|n| n),
    js::list().every(|n| n)
);
js::print_line(js::list([[1, 2], [3, [4]]]).flat(), js::list([1, 2]).flatMap(|n| js::list([n, n * 10])));
js::print_line(
    js::list_from(#{ length: 3 }, |v, i| js::mul(i, 2)),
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
js::list([5, 6]).forEach(|n, i, all| { print(n, i, all.length); });
let last = list[list.length - 1];
js::print_line(last, list.map(|n| js::identical(js::rem(n, 2), 0)), list.map(js::builtin("String")));
if list.indexOf(1) != -1 && list.indexOf(0) == -1 {
    print("as expected");
}
