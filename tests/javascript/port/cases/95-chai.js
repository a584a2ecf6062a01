const { expect, assert, Assertion } = require('chai');

function check (name, action) {
  try {
    action();
    print(name, 'holds');
  } catch (error) {
    print(name, 'fails with', error.name);
  }
}

const shard = { leader: 'a', followers: ['b', 'c'], progress: null, plan: { term: 3 } };

for (const value of [0, 1, '1', true, false, null, undefined]) {
  const name = JSON.stringify(value) || 'undefined';
  check(`${name} equal`, () => expect(value).to.equal(1));
  check(`${name} true`, () => { expect(value).to.be.true; });
  check(`${name} not null`, () => { expect(value).to.not.be.null; });
  check(`${name} exist`, () => { expect(value).to.exist; });
  check(`${name} ok`, () => { expect(value).to.be.ok; });
  check(`${name} number`, () => expect(value).to.be.a('number'));
}

for (const n of [1, 2, 3]) {
  check(`${n} above`, () => expect(n).to.be.above(2));
  check(`${n} below`, () => expect(n).to.be.lessThan(2));
  check(`${n} least`, () => expect(n).to.be.at.least(2));
  check(`${n} most`, () => expect(n).to.be.at.most(2));
  check(`${n} within`, () => expect(n).to.be.within(2, 3));
  check(`${n} oneOf`, () => expect(n).to.be.oneOf([1, 3]));
  check(`${n} length.of`, () => expect(shard.followers).to.have.length.of(n));
  check(`${n} length`, () => expect('ab').to.have.length(n));
  check(`${n} not lengthOf`, () => expect(shard.followers).not.to.have.lengthOf(n));
  check(`${n} length least`, () => expect(shard.followers).to.have.length.of.at.least(n));
}
check('no length', () => expect(5).not.to.have.lengthOf(1));

check('same object', () => expect(shard.plan).to.equal({ term: 3 }));
check('deep', () => expect(shard.plan).to.deep.equal({ term: 3 }));
check('eql', () => expect(shard.plan).to.eql({ term: '3' }));
check('array', () => expect([]).to.be.an('array').that.is.empty);
check('not an object', () => expect([]).to.be.an('object'));
check('instance', () => expect(new TypeError('x')).to.be.an.instanceof(Error));

check('all keys', () => expect(shard.plan).to.have.all.keys({ term: 0 }));
check('too few keys', () => expect(shard).to.have.all.keys(['leader', 'plan']));
check('some keys', () => expect(shard).to.contain.all.keys('leader', 'plan'));
check('any key', () => expect(shard).to.have.any.keys('leader', 'other'));
check('no key', () => expect(shard).to.have.any.keys('other'));

check('property', () => expect(shard).to.have.property('progress'));
check('missing property', () => expect(shard).to.have.property('other'));
check('its value', () => expect(shard).to.have.property('leader', 'b'));
check('not its value', () => expect(shard).to.not.have.property('leader', 'b'));
check('path', () => expect(shard).to.have.deep.property('plan.term', 3));
check('property of a string', () => expect('ab').to.have.property('length', 2));
check('inherited property', () => expect(Object.create(shard)).to.have.property('leader'));
check('chain', () => expect(shard).to.have.property('followers').that.has.lengthOf(2).and.includes('c'));

check('element', () => expect(shard.followers).to.include('a'));
check('object element', () => expect([{ a: 1 }]).to.include({ a: 1 }));
check('members', () => expect(shard).to.include({ leader: 'a' }));
check('same elements', () => expect(shard.followers).to.have.members(['c', 'b']));
check('fewer elements', () => expect(shard.followers).to.have.members(['c']));
check('substring', () => expect('leader').to.contain('lea').and.have.string('der'));
check('match', () => expect('s100').to.match(/^s\d+$/));
check('no match', () => expect('x').to.match(/^s/));

check('no property of nothing', () => expect(shard.other).to.not.have.property('error'));
check('not the value of nothing', () => expect({ a: 1 }).to.not.include({ b: 1 }));
check('not these keys', () => expect(shard).to.not.have.keys('leader'));
check('empty number', () => { expect(3).to.be.empty; });
check('not one of nothing', () => expect('a').to.not.be.oneOf(shard.other));

Assertion.addProperty('does', function () { return this; });
check('added word', () => expect(shard).to.be.an('object').that.does.not.have.property('leader'));

const refuse = () => { throw new RangeError('too many shards'); };
check('throw', () => expect(refuse).to.throw());
check('throw class', () => expect(refuse).to.throw(RangeError, /many/));
check('throw other class', () => expect(refuse).to.throw(TypeError));
check('throw other text', () => expect(refuse).to.throw('few'));
check('not throw', () => expect(refuse).not.to.throw());
check('nothing thrown', () => expect(() => 1).to.throw());

for (const value of [{}, [], null]) {
  check('isObject', () => assert.isObject(value, 'a message'));
  check('isArray', () => assert.isArray(value));
  check('assert', () => assert(value));
}

try {
  expect(1, 'the term').to.equal(2);
} catch (error) {
  print(error.message);
}
