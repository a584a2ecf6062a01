// Functions are called with fewer and with more arguments than they name.

// The variables that functions share.
const state = js::object(#{ calls: 0 });

fn waitText(seconds, unit) {
    let unit = unit ?? "seconds";
    `${seconds} ${unit}`
}

fn waitText(seconds) {
    waitText(seconds, ())
}

print(waitText(5));
print(waitText(5, "minutes"));
print(waitText(5, ()));

fn endpoint(port, host, protocol) {
    let host = host ?? "127.0.0.1";
    let protocol = protocol ?? (if host == "localhost" { "http" } else { "tcp" });
    `${protocol}://${host}:${port}`
}

fn endpoint(port, host) {
    endpoint(port, host, ())
}

fn endpoint(port) {
    endpoint(port, (), ())
}

print(endpoint(8530));
print(endpoint(8530, "localhost"));
print(endpoint(8530, (), "ssl"));

fn optional(name, options) {
    options = options ?? js::object();
    let size = if options.size == () { 3 } else { options.size };
    `${name} of ${js::text(size)}`
}

fn optional(name) {
    optional(name, ())
}

print(optional("agency"));
print(optional("agency", js::object(#{ size: 5 })));
print(optional("agency", js::object(#{ size: 0 })));

// a missing argument is undefined, one too many is ignored
fn second(a, b) {
    b
}

fn second(a) {
    second(a, ())
}

js::print_line(second(1) == (), js::invoke(second, 1, 2, 3));

let join = js::variadic(1, |separator, parts| {
    `${parts.length}: ${parts.join(separator)}`
});
print(js::invoke(join, "/"));
print(js::invoke(join, "/", "arango", "Plan", "Version"));

fn nextId() {
    { global::state.calls += 1; global::state.calls }
}

fn server(name, id) {
    let id = id ?? nextId();
    `${name}${id}`
}

fn server(name) {
    server(name, ())
}

print(server("a"), server("b", 9), server("c"), state.calls);

// a list in a default is a new one for each call
fn collect(item, list) {
    let list = list ?? js::list();
    list.push(item);
    list
}

fn collect(item) {
    collect(item, ())
}

collect(1);
js::print_line(collect(2));
let mine = js::list([0]);
collect(1, mine);
js::print_line(collect(2, mine), mine.length);

fn create(name, options) {
    let parts = options ?? js::object();
    let shards = js::property(parts, "shards") ?? 1;
    let replicas = js::property(parts, "replicas") ?? 1;
    let wait = js::property(parts, "wait");
    js::print_line(name, shards, replicas, wait == ());
}

fn create(name) {
    create(name, ())
}

create("orders");
create("orders", js::object(#{ replicas: 3 }));
create("orders", js::object(#{ wait: false, shards: 9 }));
