// The fields of a subclass are set after the constructor of its parent.
class Server {
  role = 'none';
  constructor(id) { this.id = id; this.port = 0; }
  static kind() { return 'server'; }
}
class Agent extends Server {
  port = 8531;
  label = `agent ${this.id}`;
  static kind() { return `${super.kind()} of the agency`; }
}
class Leader extends Agent {
  title = `leading ${this.label}`;
  constructor() { super('A'); this.role = this.title; }
}
class Timeout extends Error {
  name = 'Timeout';
  constructor() { super('too late'); }
}
print(JSON.stringify(new Leader()), Leader.kind(), String(new Timeout()));
