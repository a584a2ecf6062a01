// JavaScript rounds a product beyond 2^53. Small ones stay integers of Rhai.
let seed = 7;
const draw = () => seed = (seed * 1103515245 + 12345) % 2147483648;
print([draw(), draw(), draw()].join());

let factorial = 1;
for (let i = 1; i <= 22; i++) {
  factorial *= i;
  if (i * 2 > 40) {
    print(`${i * 1000}: ${factorial}`);
  }
}
