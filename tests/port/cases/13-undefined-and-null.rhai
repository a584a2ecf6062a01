// The two kinds of nothing, and what differs between them. Few programs depend
// on it; this one needs a value of its own for `undefined`.

const tree = js::object(#{ empty: js::NULL, version: 0 });

print(tree.empty == js::NULL, tree.empty == (), tree.missing == js::NULL, tree.missing == ());
print(js::is_nil(js::NULL), js::NULL == ());
print(js::in_object("empty", tree), js::in_object("missing", tree), tree.hasOwnProperty("empty"));
print(js::typeof(js::NULL), js::typeof(()), js::typeof(tree.missing));
print(`empty: ${js::text(tree.empty)}, missing: ${js::text(tree.missing)}`);
js::print_line(tree.empty, tree.missing);

tree.cleared = ();
print(js::in_object("cleared", tree), js::keys(tree).length);
print(js::stringify(tree));
print(js::stringify([js::NULL, ()]));

fn withDefault(value) {
    let value = value ?? "default";
    value
}

js::print_line(withDefault(()), withDefault(js::NULL));
let empty = js::property(tree, "empty") ?? "e";
let missing = js::property(tree, "missing") ?? "m";
js::print_line(empty, missing);

fn read(path) {
    js::split(path, "/")
        .reduce(
            js::function(
                |function__, node, part| if node == () || node == js::NULL { () } else { js::property(node, part) },
                #{ length: 2 }
            ),
            global::tree
        )
}

js::print_line(read("empty") == js::NULL, read("empty/below") == (), read("version"));

fn nothing() {}

fn early(x) {
    if x == 0 {
        return;
    }
    js::NULL
}

print(nothing() == (), early(0) == (), early(1) == js::NULL);
try {
    js::print_line(js::property(tree.missing, "below"));
} catch (e) {
    let e = js::caught(e);
    print(`error: ${js::instance_of(e, "TypeError")}`);
}
