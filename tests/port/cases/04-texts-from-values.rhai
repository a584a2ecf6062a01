// Template strings, `+` with texts, and what values look like as texts.

const name = "shop";
let servers = js::list(["PRMR-1", "PRMR-2"]);
let log = js::object(#{ id: 7, leader: js::NULL, config: #{ writeConcern: 2 } });

print(`database ${name} has ${servers.length} servers`);
print(
    `first: ${js::text(servers[0])}, log ${js::text(js::add(log.id, 1))}, concern ${js::text(js::property(log.config, "writeConcern"))}`
);
print(`list: ${js::text(servers)}`);
print(`list: ${js::text(servers)}`);
print(`leader ${js::text(log.leader)}, active ${true}`);
print(`${1 + 2} and ${1}${2}`);
print(`${5}${js::text(0.5)}`);
print(`path: ${["arango", "Plan", name].join("/")}/`);
print(`nested: ${servers.map(js::function(|function__, s| `<${js::text(s)}>`, #{ length: 1 })).join("")}`);
print("a dollar: $5, a brace: {}, both: ${name}, a tick: `");
print("tab:\tend, quote: ' and \", backslash: \\, unicode: ä");
print(`several
  lines, the second one
    indented`);

let message = "servers: ";
for s in servers {
    message += `${js::text(s)} `;
}
message += `(${(if servers.length > 1 { "many" } else { "one" })})`;
print(message);

fn status(health) {
    if health == "GOOD" { "fine" } else if health == "BAD" { "slow" } else { "gone" }
}

print(js::list(["GOOD", "BAD", "FAILED"]).map(status).join());

print(js::text(12) + js::text(true) + js::text(js::NULL) + js::text([1, [2, 3]]));
print((12.5).toString() + (255).toString(16));
print(`${js::text(#{ a: 1 })}`);
js::print_line(servers, log.config, "text", 5, js::NULL, false);
js::print_line([]);
js::print_line(#{});
js::print_line([#{ id: 1, tags: ["x", "y"] }, js::NULL, "text"]);
print();
print("end");
