const prefix = 'shop';
const names = [];
let count = 0;
function label (n) {
  return prefix + n;
}

require('internal').load(__dirname + '/lib/plug-in.js');
addName();
print(count, names.join());
