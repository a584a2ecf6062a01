// `switch` compares with `===`: a character is a string, and a whole quotient an integer.
function name (value) {
  switch (value) {
    case 'a': return 'letter';
    case 1: return 'one';
    case 1.5: return 'fraction';
    default: return 'other';
  }
}
const data = JSON.parse('{"word":"abc","n":7,"one":"1"}');
print(name(data.word[0]), name(data.n / 7), name(0.5 * 2), name(data.n / 14 * 3), name(data.one), name([1]), name());
for (const letter of data.word) { print(name(letter), typeof letter === 'string'); }

// a closure captures the variable
let state = 1;
let mode = 'a';
const advance = () => { state++; mode += 'b'; };
advance();
switch (state) { case 2: print('two'); break; default: print('miss'); }
switch (mode) { case 'ab': print('ab'); break; default: print('miss'); }

const limit = data.n / 0;
switch (limit) { case Infinity: print('infinite'); break; default: print('miss'); }
switch (0.1 + 0.2) { case data.n / 70 * 3.5: case -1: print('hit'); break; default: print('neither'); }
