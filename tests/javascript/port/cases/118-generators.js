// Generators run lazily, keep their variables, and end when a loop leaves them.
const show = (...values) => print(JSON.stringify(values));

function* tickets(counter) {
  for (let n = 1; ; n++) {
    for (const side of ["L", "R"]) {
      yield counter + n + side;
    }
  }
}
const roll = tickets("A");
show(roll.next().value, roll.next().value, roll.next().value);
for (const ticket of roll) break;
show(roll.next());

function* ask() {
  const answer = yield "question";
  if (answer) return answer;
  yield "again";
}
function* relay() {
  const result = yield* ask();
  yield* [result, "end"];
}
const dialog = relay();
show(dialog.next(), dialog.next(7), dialog.return(1), dialog.next(), Array.from(relay()));

function* words(numbers) {
  outer: for (const n of numbers) {
    switch (n) {
      case 1: yield "one";
      case 2: yield "two"; break;
      case 3: continue outer;
      default: break outer;
    }
    do { yield () => n; } while (false);
  }
}
show([...words([1, 2, 3, 4, 1])].map((word) => typeof word === "function" ? word() : word));

class Bag {
  items = [1, 2, 3];
  *[Symbol.iterator]() { yield* this.items; }
}
const [first, ...others] = new Bag();
show(first, others, new Set(new Bag()).size, Math.max(...new Bag()));

const endless = {
  [Symbol.iterator]: () => ({ next: () => ({ value: 1 }), return() { print("closed"); return {}; } }),
};
for (const one of endless) break;
show(Object.keys(endless), typeof [][Symbol.iterator], "ab"[Symbol.iterator]().next().value);

function* nested() { yield itself.next(); }
const itself = nested();
try { [...itself]; } catch (error) { show(error.name, itself.next().done); }

function* steps() { print("first"); yield 1; print("second"); throw new Error("broken"); }
try { for (const step of steps()) {} } catch (error) { show(error.message); }
try { Array.from(steps(), show); } catch (error) { show(error.message); }

// A built-in iterator keeps the elements that a pattern has not taken.
const digits = [1, 2, 3][Symbol.iterator]();
const [firstDigit] = digits;
print(firstDigit, [...digits].join());
