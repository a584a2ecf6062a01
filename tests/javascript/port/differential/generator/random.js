// Random choices that a seed repeats.
'use strict';

class Random {
  constructor(seed) {
    this.state = seed >>> 0;
  }

  /** A number in [0, 1): a Weyl sequence, scrambled by multiplications and shifts. */
  fraction() {
    this.state = (this.state + 0x9e3779b9) >>> 0;
    let bits = Math.imul(this.state ^ (this.state >>> 16), 0x85ebca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
    return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32;
  }

  /** Both bounds are included. */
  integer(min, max) {
    return min + Math.floor(this.fraction() * (max - min + 1));
  }

  chance(probability) {
    return this.fraction() < probability;
  }

  /** Returns nothing if there are no items. */
  pick(items) {
    return items[this.integer(0, items.length - 1)];
  }

  /** Picks from pairs of weight and item. */
  weighted(pairs) {
    let rest = this.fraction() * pairs.reduce((sum, [weight]) => sum + weight, 0);
    return (pairs.find(([weight]) => (rest -= weight) < 0) ?? pairs[0])[1];
  }

  /** Up to `count` different items, in random order. */
  sample(items, count) {
    const rest = [...items];
    const take = () => rest.splice(this.integer(0, rest.length - 1), 1)[0];
    return Array.from({ length: Math.min(count, rest.length) }, take);
  }

  /** Between `min` and `max` results of `make`, which gets the index. */
  several(min, max, make) {
    return Array.from({ length: this.integer(min, max) }, (_, index) => make(index));
  }
}

module.exports = { Random };
