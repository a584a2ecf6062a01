// Strings and numbers have no members, but can be asked for them.
const plan = JSON.parse('{"Version": 7, "Lock": "", "Up": true, "shop": {"isBuilding": true, "name": "s"}}');
print(Object.keys(plan).filter((key) => plan[key].isBuilding).join());
print(Object.values(plan).map((value) => `${value.name} ${value[0]} ${value.length}`).join());
for (const [key, value] of Object.entries(plan)) {
  const { name } = value;
  print(key, name, value.isBuilding);
}

function isShop (node) {
  return node.name === 's';
}
for (const key in plan) {
  print(isShop(plan[key]));
}
print(plan.Version.major === undefined, plan.Lock[0] !== '_');

try {
  print(nope);
} catch (error) {
  print(String(error));
}
try {
  ((value) => value.first.second)(7);
} catch (error) {
  print(error instanceof TypeError);
}
