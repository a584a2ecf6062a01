const { ArangoError } = require('@arangodb');

function check() { return true; }
print(n => n + 1, check, [check, (a, b) => a + b]);

class Server {
  toString() { return 'a server'; }
}
print(new Server(), { leader: new Server() }, { _PRINT(context) { context.output += 'custom'; } });

const error = new ArangoError();
error.errorNum = 10;
error.errorMessage = 'no name';
print(error, error.message, error.code, error.original);
print(Object.assign(Object.create(Object.prototype), { a: 1 }));
