function attempt(action) {
  try {
    print(String(action()));
  } catch (error) {
    print(error.name);
  }
}
attempt(() => { const limit = 1; limit = 2; });
attempt(() => { const limit = 1; return limit ||= 2; });
attempt(() => { for (const term of [1]) { term++; } });
attempt(() => { const early = late.length; let late = 'a'; return early; });
attempt((first = second, second = 1) => first);
attempt(() => { const {} = null; });

// These keys are ordinary ones.
const steps = { 'get users': () => 1, ['set ' + 'mode']: () => 2, 0.0000001: 3, \u{61}b: 4 };
print(Object.keys(steps).join(), typeof { 'get users'() {} }['get users']);
