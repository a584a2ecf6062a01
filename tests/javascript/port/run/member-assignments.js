// An assignment reads each step of its target once, and writes only the last.
const events = [];
const inner = { list: [1] };
const outer = {
  get inner() { events.push("get"); return inner; },
  set inner(value) { events.push("set"); },
  helper() {},
  nothing: null,
};
function fill(object, key) {
  object.inner.list[key] = "new";
  object.helper.calls = 2;
}
fill(outer, 1);
print(events.join(), inner.list.join(), outer.helper.calls);

for (const name of ["nothing", "missing"]) {
  try {
    outer[name].value = 1;
  } catch (error) {
    print(error.name, error.message, error.stack.includes("member-assignments.js:19:"));
  }
}
