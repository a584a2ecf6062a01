'use strict';
const _ = require('lodash');

class Stock {
  constructor(items) {
    this.items = new Map(Object.entries(items));
  }

  take(name, count = 1) {
    const left = this.items.get(name);
    if (left === undefined || left < count) {
      throw new RangeError(`not enough of ${name}`);
    }
    this.items.set(name, left - count);
    return this;
  }

  get total() {
    return _.sum([...this.items.values()]);
  }
}

exports.Stock = Stock;
exports.label = (name) => name.replace(/^(\w)/, (first) => first.toUpperCase());
