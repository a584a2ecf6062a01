// Results of functions: `try` has no value in Rhai, and the last statement of a function has one.
function caught () { try { throw new Error('x'); } catch (e) { return 2; } }
function tried () { try { return 1; } catch (e) { return 2; } }
const nested = (fails) => {
  if (fails) {
    try { JSON.parse('{'); return 'parsed'; } catch (e) { return e.name; }
  } else {
    try { return 'body'; } finally { print('finally'); }
  }
};
function rescued () { try { throw new Error('x'); } catch (e) { return e.message; } finally { print('cleanup'); } }
print(caught(), tried(), nested(true), nested(false), rescued());

const log = [];
function quiet () { try { log.push(1); } catch (e) { print(e); } }
function sometimes (x) { if (x) { return 'yes'; } else { log.push(2); } }
const object = { add () { log.push(3); } };
print(quiet() === undefined, sometimes(1), sometimes(0) === undefined, object.add() === undefined);
print([1, 2].map(function () { log.push(4); }).every(x => x === undefined));

let last = 0;
const remember = (x) => last = x;
print(remember(4), last);
