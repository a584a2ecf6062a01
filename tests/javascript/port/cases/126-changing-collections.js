// An iterator sees the changes of its collection, and is used up by whatever reads it.
const jobs = new Map([["a", 1], ["b", 2], ["c", 3]]);
for (const name of jobs.keys()) {
  print(name);
  jobs.delete("b");
  if (name === "a") { jobs.set("d", 4); }
}
for (const [name, count] of jobs.entries()) {
  print(name, count);
  jobs.set("d", 40);
}

const pending = new Set([1]);
for (const number of pending.values()) {
  if (number < 20) { pending.add(number * 3); }
}
print([...pending].join());

const values = jobs.values();
jobs.set("e", 5);
values.label = "counts";
print(values.next().value);
const [second] = values;
for (const value of values) {
  print(second, value);
  break;
}
print([...values].join(), Array.from(values).length, values.next().done);
jobs.set("f", 6);
print(values.next().done);

const keys = jobs.keys();
jobs.clear();
print(new Set(keys).size);

const queue = ["x"];
for (const [index, item] of queue.entries()) {
  print(index, item);
  if (index < 2) { queue.push(item + "x"); }
}

const matches = "a1b2".matchAll(/\d/g);
print([...matches].length, [...matches].length);
