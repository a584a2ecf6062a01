const steps = require("./lib/steps");
function describe(f) { print(JSON.stringify([f.name, f.length, f.toString()])); }
function declared(a, b = 2) { return a; }
declared(1);
let job = function (n) { return n * 41; };
const rest = (a, ...others) => others;
const object = { method(a) { return 1; }, field: () => 1, same: () => (1) };
class Server { constructor(id) { this.id = id; } static of(id) { return id; } url() {} }
function Old(a, b) { this.a = a; }
[declared, job, rest, object.method, object.field, object.same, Server, Server.of, Old].forEach(describe);
[new Server().url, steps.second, describe].forEach(describe);
print(`${job}`, String(job), "" + job, job + job, [job].join(), Function.prototype.toString.call(job));
job = "(" + job.toString() + ")(2)";
print(job, declared.bind(null).name, String(Math.floor));

// This only looks like a transaction.
print({ collections: [], action: () => "called" }.action());
