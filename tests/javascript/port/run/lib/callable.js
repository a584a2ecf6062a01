module.exports = function (n) { return n + 1; };
module.exports.limit = 7;
module.exports.twice = function (n) { return this(this(n)); };
