const show = (...values) => print(JSON.stringify(values));
const thrown = (action) => { try { action(); } catch (e) { return e.name; } };

// Errors
function JobError(message) { this.message = message; }
JobError.prototype = Object.create(TypeError.prototype, { constructor: { value: JobError } });
const old = new JobError('aborted');
show('' + old, old instanceof Error, old instanceof TypeError, old instanceof RangeError);
class Timeout extends RangeError {
  name = 'Timeout';
  toString() { return `<${super.toString()}>`; }
}
const late = new Timeout('late', { cause: 5 });
show(String(late), late.cause, late instanceof RangeError, new TypeError('a').constructor.name);
try { old.retry(1); } catch (e) { show(e.name, e.message.endsWith('retry is not a function')); }
show(thrown(() => 'a'.repeat(-1)), thrown(() => new Set().forEach(1)), thrown(() => [].sort(1)));

// Prototypes
const base = { role: 'agent' };
const derived = { __proto__: base, id: 1 };
const later = {};
later.__proto__ = derived;
show(later.role, Object.keys(derived), Object.getPrototypeOf(later) === derived, base.__proto__ === Object.prototype);
show(thrown(() => { base.__proto__ = later; }), 'constructor' in Object.create(null));
show([base, 1, 'a', null].map((value) => value === Object(value)), Object(2) + 1, Object.keys(Object('ab')));

// Borrowed methods and iterators
const sparse = { 0: 'a', 2: 'c', length: '3' };
show([].filter.call(sparse, () => true), [].lastIndexOf.call(sparse, 'c'), [].slice.call(new Set([1])));
show(Math.max.apply(null, { 0: 4, 1: 7, length: 2 }), String.prototype.trim.call(12));
show(thrown(() => Set.prototype.has.call(new Map(), 1)));
const shrinking = [1, 2, 3];
show(thrown(() => [...sparse]), Array.from(sparse), shrinking.findIndex((x) => shrinking.pop() && x === undefined));
const keys = new Map([['a', 1], ['b', 2]]).keys();
show(keys.next(), keys.next().value, keys.next().done);
show([parseInt, Object.keys, [].slice, Date].map((f) => f.name + f.length), Buffer.byteLength('Köln'));

// Dates
show(typeof Date(), new Date(8.64e15), new Date(-8.64e15), new Date(8.64e15 + 1), new Date(-1));
for (const text of [
  '2024-03-05 10:00:00 UTC', '2024-03-05 10:00:00.123456 +01:00', '2024-03-05T10:00:00-0130', '2024-02-30',
  '2024-03-05T24:00Z', '2024-3-5 GMT', '3/5/2024, 1:02:03 PM EST', 'Tue Mar  5 10:00:00 UTC 2024',
  '05-Mar-2024 10:00 GMT+2', 'Tue, 05 Mar 2024 10:00:00 GMT', '2024-03-05 10:00 CET', '2024-13-01', 'never',
]) {
  show(text, new Date(text));
}
print(String(Date.parse('PRMR-1a2b3c')), new Date('May 1,2024').toISOString());
