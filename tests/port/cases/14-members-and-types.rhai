// typeof, instanceof, in, delete, hasOwnProperty

let kinds = js::list([1, 1.5, "text", true, #{}, [], js::function(|function__| 1, #{}), js::builtin("print")]);
print(kinds.map(js::function(|function__, v| js::typeof(v), #{ length: 1 })).join(" "));
print(kinds.filter(js::function(|function__, v| js::is_list(v), #{ length: 1 })).length);

fn describe(value) {
    if js::typeof(value) == "string" {
        return `text of ${js::text(js::property(value, "length"))}`;
    }
    if js::typeof(value) == "number" {
        return if js::is_integer(value) { "integer" } else { "fraction" };
    }
    if js::typeof(value) == "function" {
        return "function";
    }
    if js::instance_of(value, "Array") {
        return `list of ${js::text(js::property(value, "length"))}`;
    }
    if js::instance_of(value, "Error") {
        return `error: ${js::text(js::property(value, "message"))}`;
    }
    if js::truthy(value) { `object with ${js::keys(value).join()}` } else { "nothing" }
}

for v in js::list(["abc", 3, 3.25, js::builtin("print"), [1, 2], js::error("x"), #{ a: 1 }, js::NULL]) {
    print(describe(v));
}

let servers = js::object(#{ "PRMR-1": "GOOD", "PRMR-2": "BAD", "PRMR-3": "GOOD" });
print(js::in_object("PRMR-1", servers), js::in_object("PRMR-9", servers));
js::delete(servers, "PRMR-2");
js::delete(servers, "PRMR-9");
print(js::keys(servers).length, servers.hasOwnProperty("PRMR-2"));
if !js::in_object("PRMR-2", servers) {
    print("gone");
}

const job = js::object(#{ creator: "x", jobId: "7", timeCreated: "2024" });
for key in ["creator", "timeCreated"] {
    js::delete(job, key);
}
js::print_line(job);
js::delete(job, "jobId");
js::print_line(job, js::keys(job).length == 0);

for id in js::keys(servers) {
    js::delete(servers, id);
}
js::print_line(servers);

let options = js::object(#{ cluster: true });
if !options.hasOwnProperty("agencySize") {
    options.agencySize = 3;
}
if js::typeof(options.tries) == "undefined" {
    options.tries = 1;
}
js::print_line(js::add(options.agencySize, options.tries));

fn isObject(v) {
    js::typeof(v) == "object" && v != js::NULL && !js::is_list(v)
}

js::print_line(js::list([#{}, [], js::NULL, "x"]).map(isObject));
