// Prints the seconds that a number of tasks take, each of which waits for a request of 50 ms. Needs embedded agents.

let count = parse_int(env::args()[0]);
let agent = cluster::leader();
agency::get("x");
cluster::delay(agent, 0.05);

let tasks = [];
tasks.pad(count, || agency::get("x"));
let start = time::monotonic();
task::all(tasks);
print(time::monotonic() - start);
