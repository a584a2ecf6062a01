// Adds a database with NUMBER shards to the plan, and prints how many it has.

let arguments = env::args();
if arguments.len() != 2 {
    print("usage: shards NAME NUMBER");
    exit(2);
}
let name = arguments[0];
let number = parse_int(arguments[1]);

for i in 0..number {
    agency::set(`Plan/Collections/${name}/s${i}`, #{ numberOfReplicas: 2 });
}
print(`${name} has ${agency::get("Plan/Collections/" + name).len()} shards`);
