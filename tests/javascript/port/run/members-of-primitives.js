const readers = {
  dot: (value) => value.code,
  name: (value) => value.name,
  keyword: (value) => value.default,
  index: (value) => value[0],
  negative: (value) => value[-1],
  computed: (value, key) => value[key],
  pattern: ({ code }) => code,
  keywordPattern: ({ default: code }) => code,
  method: (value) => typeof value.toFixed,
  length: (value) => value.length,
  text: (value) => `${value.length} ${value.length + 1} ${value.length ? "some" : "none"}`,
  longer: (value) => value.length > 0,
};
for (const [name, read] of Object.entries(readers)) {
  print(name, ["text", "", 7, 1.5, true, () => 1].map((value) => String(read(value, "code"))).join());
}
try { readers.dot(undefined); } catch (error) { print(error.name); }
