// Strings and numbers have no members, but can be asked for them.

const plan = js::parse(
    "{\"Version\": 7, \"Lock\": \"\", \"Up\": true, \"shop\": {\"isBuilding\": true, \"name\": \"s\"}}"
);
print(
    js::keys(plan)
        .filter(js::function(|function__, key| js::property(js::property(plan, key), "isBuilding"), #{ length: 1 }))
        .join()
);
print(
    js::values(plan)
        .map(
            js::function(
                |function__, value| `${js::text(js::property(value, "name"))} ${js::text(js::property(value, 0))} ${js::text(js::property(value, "length"))}`,
                #{ length: 1 }
            )
        ).join()
);
for entry in js::entries(plan) {
    let key = entry[0];
    let value = entry[1];
    let name = js::property(value, "name");
    js::print_line(key, name, js::property(value, "isBuilding"));
}

fn isShop(node) {
    js::property(node, "name") == "s"
}

for key in js::keys_in(plan) {
    print(isShop(js::property(plan, key)));
}
print(js::property(plan.Version, "major") == (), js::property(plan.Lock, 0) != "_");

try {
    js::print_line(js::global_variable("nope"));
} catch (error) {
    let error = js::caught(error);
    print(js::text(error));
}
