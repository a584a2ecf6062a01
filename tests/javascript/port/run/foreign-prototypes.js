// Neither data nor a mixin changes what an object is.
const _ = require('lodash');
const data = JSON.parse('{"__proto__":{"admin":true},"constructor":{"prototype":{"admin":true}}}');
class User {}
_.merge(new User(), data);
_.set(new User(), '__proto__.admin', true);
print(String(new User().admin), String({ ...data }.admin), Object.keys({ ...data }).join());

class Admin extends User { level = 1; constructor () { super(); } }
Admin.prototype.constructor = class Mixin {};
print(new Admin().level);
