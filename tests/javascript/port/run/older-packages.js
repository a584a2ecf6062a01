function ParseError(message) {
  Error.call(this);
  this.name = "ParseError";
  this.message = message;
}
ParseError.prototype = Object.create(Error.prototype);
const error = new ParseError("unexpected end");
print(error instanceof Error, error instanceof TypeError, ({}) instanceof Error, String(error));
print(parseFloat("2.5", 10));
