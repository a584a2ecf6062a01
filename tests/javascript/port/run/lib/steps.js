exports.first = function () { return 1; };
exports.second = function (a, b) {
  return exports.first() + 1; // as written
};
exports.fail = function fail(value) {
  return value.missing.member;
};
