// Variables hide functions and constants of the same name; functions hide neither methods nor operators.

const LIMIT = 3;
const error = "constant";

fn count(list) {
    list.length
}

fn own_contains(a, b) {
    "mine"
}

fn keys() {
    "mine"
}

fn scaled(count_) {
    js::list([1, 2]).map(js::function(|function__, x| x * count_, #{ length: 1 }))
}

fn local() {
    let count_ = 0;
    let add = js::function(|function__| { count_ += 2; }, #{ name: "add" });
    add.call();
    count_
}

js::print_line(
    scaled(5),
    local(),
    count(js::list([1])),
    js::list([[1, 2]]).map(js::function(|function__, list| count(list), #{ length: 1 }))
);
js::print_line(
    js::in_object("a", #{ a: 1 }),
    ["a"].index_of("a") != -1,
    own_contains(1, 2),
    keys(),
    js::keys(#{ b: 1 })
);

for LIMIT in [7] {
    print(LIMIT);
}
try {
    throw js::error("caught");
} catch (error) {
    let error = js::caught(error);
    js::print_line(js::property(error, "message"));
}
print(LIMIT, error);
