// Inner functions that use themselves or each other, and a variable of the function around them.
fn parity(label) {
    let even_group = js::object();
    js::set_member(
        even_group,
        "even",
        js::function(
            |function__, even_group, n| {
                if js::identical(n, 0) {
                    `${label} even`
                } else {
                    js::recursive(even_group, "odd").call(js::sub(n, 1))
                }
            },
            #{ name: "even", length: 1, constructor: true }
        )
    );
    js::set_member(
        even_group,
        "odd",
        js::function(
            |function__, even_group, n| {
                if js::identical(n, 0) {
                    `${label} odd`
                } else {
                    js::recursive(even_group, "even").call(js::sub(n, 1))
                }
            },
            #{ name: "odd", length: 1, constructor: true }
        )
    );
    js::recursive(even_group, "even")
}

fn leaves(tree) {
    let walk_group = js::object();
    let found = js::list();
    js::set_member(
        walk_group,
        "walk",
        js::function(
            |function__, walk_group, node| if js::is_list(node) {
                node.forEach(js::recursive(walk_group, "walk"))
            } else {
                found.push(node)
            },
            #{ name: "walk", length: 1 }
        )
    );
    js::recursive(walk_group, "walk").call(tree);
    found.join()
}

fn itself(step) {
    {
        let again_group = js::object();
        js::set_member(
            again_group,
            "again",
            js::function(
                |function__, again_group, n| {
                    if js::greater(n, 0) {
                        js::recursive(again_group, "again").call(js::sub(n, step))
                    } else {
                        js::recursive(again_group, "again")
                    }
                },
                #{ name: "again", length: 1, constructor: true }
            )
        );
        js::recursive(again_group, "again")
    }
}

fn total(start) {
    let add_group = js::object();
    js::set_member(
        add_group,
        "add",
        js::variadic(
            1,
            js::function(
                |function__, add_group, first, rest| {
                    if first == () {
                        start
                    } else {
                        js::add(first, js::apply(js::recursive(add_group, "add"), (), js::chain(rest)))
                    }
                },
                #{ name: "add", length: 1, constructor: true }
            )
        )
    );
    js::invoke(js::recursive(add_group, "add"), 1, 2, 3)
}

let list = js::list([parity("a"), parity("b")]);
let first = list[0];
let second = list[1];
js::print_line(js::invoke(first, 3), js::invoke(second, 4), leaves(js::list([1, [2, [3]]])), total(10));
let again = itself(2);
print(js::text(js::identical(js::invoke(again, 5), again)), js::text(js::identical(again, itself(2))));
