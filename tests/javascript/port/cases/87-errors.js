// `catch` gets the innermost error, however many calls are in between.
function inner (value) { return value.missing.member; }
function outer (value) { return [value].map(x => inner(x)); }
const describe = (action) => {
  try {
    action();
  } catch (e) {
    return [e instanceof TypeError, e instanceof Error, e.name, e.message.includes('\n')].join();
  }
  return 'nothing';
};
print(describe(() => inner({})));
print(describe(() => outer({})));
print(describe(() => JSON.parse('{}').noMethod()));
print(describe(() => [1].forEach(() => [2].map(() => { throw new RangeError('deep'); }))));
print(describe(() => [].reduce((a, b) => a + b)));

const thrown = { code: 7 };
try { [1].map(() => { throw thrown; }); } catch (e) { print(e === thrown, e.code); }
