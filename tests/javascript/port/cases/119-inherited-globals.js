// A var at the top of a script begins with the value of the global of that name.
var ARGUMENTS = ARGUMENTS || ['none'];
var parseInt;
var db = db || null;
print(ARGUMENTS.length, parseInt('12'), typeof db._create);

// the variables of the file, too
var require = require;
var module = module || null;
print(typeof require, module === null);
