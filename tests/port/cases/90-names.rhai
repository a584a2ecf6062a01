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
    js::list([1, 2]).map(|x| x * count_)
}

fn local() {
    let count_ = 0;
    let add = || { count_ += 2; };
    add.call();
    count_
}

js::print_line(scaled(5), local(), count(js::list([1])), js::list([[1, 2]]).map(|list| count(list)));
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
    js::print_line(error.message);
}
print(LIMIT, error);
