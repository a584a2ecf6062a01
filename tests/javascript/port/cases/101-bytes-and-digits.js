const fs = require('fs');

const bytes = new Buffer('añb\n');
const copy = Buffer.from(bytes);
bytes[0] = 256 + 65;
bytes[9] = 1;
print(bytes.length, bytes[4], bytes[9], bytes instanceof Buffer, bytes.utf8Slice(0, 3), `${copy}`.trim());
print(['hex', 'base64'].map((encoding) => bytes.toString(encoding)).join(), JSON.stringify(new Buffer(2)));
print([...Buffer.from('-_8', 'base64')].join(), Buffer.from('e4', 'hex').toString('binary'));

const file = fs.getTempFile();
fs.writeFileSync(file, Buffer.from([255, 0]));
print(fs.readFileSync(file).toString('hex'));
fs.remove(file);

print(['NFC', 'NFD', 'NFKC', undefined].map((form) => 'n\u0303\ufb01'.normalize(form).length).join());
print((1125899906842624.25).toFixed(1), (1125899906842624.25).toExponential(16), (2.5).toExponential(0));
