// Prints, for each kind of operation on text, how many times as long it takes for four times the text.
// TEXT_LINES is the size of the smaller text. A line of output has the ratio, a tab and the operation.
const LINES = Number(process.env.TEXT_LINES);
const ROUNDS = 3;
const WIDTH = 200;
const now = require('internal').time;

let sharedText = '';

function appendToShared(line) {
  sharedText += line;
}

class Report {
  constructor() {
    this.text = '';
  }

  add(line) {
    this.text += line;
  }
}

const operations = {
  '`length` and `text[i]`': text => {
    let found = 0;
    for (let i = 0; i < text.length; i += WIDTH) {
      found += text[i] === '.' ? 1 : 0;
    }
    return found;
  },
  '`charAt`, `charCodeAt`, `slice` and `substring`': text => {
    for (let i = 0; i < text.length; i += WIDTH) {
      text.charAt(i).concat(text.charCodeAt(i), text.slice(i, i + 5), text.substring(i, i + 5));
    }
  },
  '`indexOf` and `startsWith` from a position': text => {
    for (let i = 0; i >= 0; i = text.indexOf('\n', i + 1)) {
      text.startsWith('shard', i);
    }
  },
  '`exec` in a loop': text => {
    const pattern = /shard (s\d+)/g;
    while (pattern.exec(text));
  },
  '`test` with a sticky pattern': text => {
    const pattern = /leader/y;
    for (let i = 0; i < text.length; i += WIDTH) {
      pattern.lastIndex = i;
      pattern.test(text);
    }
  },
  '`match` and `matchAll`': text => [text.match(/s\d+/g), [...text.matchAll(/shard (s\d+)/g)]],
  '`split`': text => [text.split('\n'), text.split(/\s+/)],
  '`replace`': text => text.replace(/s(\d+)/g, '$&:$1').replace(/s(\d+)/g, (shard, number) => number),
  'appending to a variable': (text, lines) => {
    let result = lines[0];
    for (const line of lines) {
      result += line;
      result = result + result.length + '\n';
    }
  },
  'appending to captured and shared variables': (text, lines) => {
    let result = lines[0];
    const append = line => { result = `${result}${line}`; };
    sharedText = '';
    lines.forEach(append);
    lines.forEach(appendToShared);
  },
  'appending to members and elements': (text, lines) => {
    const report = new Report();
    const columns = [''];
    for (const line of lines) {
      report.add(line);
      report.text = report.text + '\n';
      columns[0] += line;
    }
  },
};

function seconds(operation, line, count) {
  const text = line.repeat(count);
  const lines = text.split('\n');
  const start = now();
  operation(text, lines);
  return now() - start;
}

function growth(operation, line) {
  const small = [];
  const large = [];
  for (let round = 0; round < ROUNDS; round++) {
    small.push(seconds(operation, line, LINES));
    large.push(seconds(operation, line, 4 * LINES));
  }
  return Math.min(...large) / Math.min(...small);
}

for (const [name, operation] of Object.entries(operations)) {
  for (const [alphabet, ending] of [['ASCII', 'o shard s1\n'], ['not ASCII', 'ö shard s1\n']]) {
    print(`${growth(operation, ending.padStart(WIDTH, '.')).toFixed(1)}\t${name}, ${alphabet}`);
  }
}
