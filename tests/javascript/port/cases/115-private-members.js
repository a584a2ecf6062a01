class Login {
  #password;
  #attempts = [];
  static #count = 0;
  constructor(user, password) { this.user = user; this.#password = password; Login.#count++; }
  #matches(text) { return text === this.#password; }
  get #tries() { return this.#attempts.length; }
  check(text) { this.#attempts.push(text); return `${this.#matches(text)} ${this.#tries} ${Login.#count}`; }
  change(text) { this.#p\u0061ssword += text; }
  static isLogin(value) { return #password in value; }
}
class Admin extends Login {
  #password = 'other';
  own() { return this.#password; }
}

const admin = Object.freeze(new Admin('root', 'a'));
admin.change('b');
print(admin.check('ab'), admin.own(), typeof admin['#password']);
print(JSON.stringify(admin), Object.getOwnPropertyNames(admin).join(), Object.keys(Login).length);
print(Login.isLogin(admin), Login.isLogin({ ...admin }));
try {
  admin.own.call({});
} catch (error) {
  print(error.name);
}
