// Long strings have an index and grow in place. Neither may be visible.
const long = 'ab'.repeat(200);

function checksum(text) {
  let sum = 0;
  for (let i = 0; i < text.length; i += 7) {
    sum = (sum * 31 + text.charCodeAt(i) + text.indexOf(text[i], i + 1) + text.slice(i, i + 70).length) % 99991;
  }
  return sum;
}

function grow(text) {
  const versions = [];
  for (const suffix of ['c', 'ö€'.repeat(50), 1.5, null, [1, 2], { valueOf: () => 7 }]) {
    text += suffix;
    print(text.length, checksum(text), text.at(-1), text.charAt(text.length).length, text.lastIndexOf('€'));
    versions.push(text);
    text = text + 1 + 2;
    text = `${text}ü${3}`;
  }
  print(versions.map(version => version.length).join(), text.slice(-30));
}
grow(long);
grow(5);

// The old value is read first, and stays if the other operand throws.
function order(text) {
  const report = { text, lines: [text], count: 1 };
  const reset = () => { text = report.text = ''; return '!'; };
  for (const step of [2, 3]) {
    text += reset();
    report.text = text;
    report.text += reset();
    report.lines[0] += step;
    report.count += step;
    try {
      report.text += { toString() { throw new Error(report.text.length); } };
    } catch (error) {
      print(error.message, report.text.length, report.lines[0].slice(-3), report.count);
    }
  }
}
order(long);

const base = { text: long };
const watched = Object.defineProperty({}, ['te', 'xt'].join(''), { get: () => long, set: text => print(text.length) });
for (const object of [Object.create(base), watched]) {
  object.text += 'x';
  print(object.text.length, base.text.length);
}

const log = ('ö'.repeat(6000) + ' s12\n').repeat(3);
const shard = /s(\d+)/g;
for (let found = shard.exec(log); found; found = shard.exec(log)) {
  print(found.index, shard.lastIndex, found.input.length);
}
print([...log.matchAll(shard)].map(found => found.index).join());
print(log.replace(/ö+/g, (letters, index) => index).split(/\s+/).join(), 'aöö'.replace(/ö*?|a/g, '-'));
print('baaöc'.replace(/a*/g, '-'));

const token = /(s)\d|ö/y;
for (const start of [0, 6000, 6001, log.length]) {
  token.lastIndex = start;
  print(JSON.stringify(token.exec(log)), token.lastIndex);
}
