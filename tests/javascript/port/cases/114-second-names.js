// An object changes under another name while a loop or an expression uses it.
function append(list, value) { list.push(value); }
const plan = { todo: [1], load: { one: 5, two: 1 } };
for (let i = 0; i < plan.todo.length; i++) {
  if (i < 2) { append(plan.todo, i); }
}
print(plan.todo.join());

const load = plan.load;
for (const [server, shards] of Object.entries(load)) {
  plan.load.two++;
  print(server, shards);
}
for (const server in plan.load) {
  delete load[server === 'one' ? 'two' : 'one'];
  print(server);
}

const terms = [1, 2];
const sameTerms = terms;
terms.forEach((term) => { sameTerms.push(term); });
print(terms.join());

// The bound depends on the counter.
const limits = [3, 1, 3];
for (let i = 0; i < limits[i]; i++) { print(i); }

function restart(owner) { owner.todo = []; return 7; }
const samePlan = plan;
plan.todo.push(restart(samePlan));
plan.todo[0] = restart(samePlan);
print(plan.todo.length);
print(JSON.stringify({ ...load, next: plan.load.one++ }));

// Only some values have forEach.
function visit(callback) { callback('own'); }
for (const value of [JSON.parse('{"a": 1}'), new Set(['set']), 'text', { forEach: visit }]) {
  try {
    value.forEach((element) => { print(element); });
  } catch (error) {
    print(error.name);
  }
}
try {
  for (const shards of plan.load.values()) { print(shards); }
} catch (error) {
  print(error.name);
}
