describe('shards', function () {
  before(function () { this.count = 2; print('before shards'); });
  after(() => print('after shards'));
  beforeEach(() => print('  before each'));
  afterEach(() => print('  after each'));

  describe('leaders', () => {
    before('a description', () => print('before leaders'));
    beforeEach(() => print('    before each leader'));
    afterEach(() => print('    after each leader'));
    after(() => print('after leaders'));

    it('resign', function () { print('      count', this.count); });
    it('resign', () => { throw new Error('still the leader'); });
    it.skip('return', () => print('never'));
  });

  it('are counted', () => print('      limit', limit));

  describe.skip('views', () => {
    before(() => print('never'));
    it('follow', () => print('never'));
  });

  describe('followers', () => {
    before(() => { throw new Error('no followers'); });
    after(() => print('after followers'));
    it('catch up', () => print('never'));
    it('are dropped', () => print('never'));
  });
});

const limit = 3;
