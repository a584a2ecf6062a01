// A character beyond the basic plane counts twice.
for (const padding of ["", "é".repeat(200), "😀".repeat(100)]) {
  const text = padding + "a😀b😀c";
  const at = padding.length;
  print(text.length - at, [...text].length, text[at + 3], text.charAt(at + 6), text.at(-1), text[at + 7]);
  print(text.indexOf("b") - at, text.lastIndexOf("😀") - at, text.indexOf("😀", at + 2) - at, text.search(/c/) - at);
  print(text.lastIndexOf("😀", at + 5) - at, text.includes("😀b", at + 2), text.startsWith("b", at + 2));
  print(text.startsWith("b", at + 3), text.endsWith("😀", at + 3), text.endsWith("😀", at + 2));
  print(text.slice(at + 1, at + 4), text.substring(at + 4), text.substr(-3, 2), text.slice(at + 2, at + 2).length);
  print(text.charCodeAt(at + 1), text.charCodeAt(at + 2), text.codePointAt(at + 1), text.codePointAt(at + 2));

  const letter = /[a-c]/g;
  print(letter.exec(text).index - at, letter.exec(text).index - at, letter.lastIndex - at);
  print(text.replace(/c/, (found, index) => index - at).slice(at));
}
print("😀".padStart(4, "-"), "x".padEnd(5, "😀"), Object.keys("a😀").join(), "a😀".split("", 1).join());
print(String.fromCharCode("😀".charCodeAt(0), "😀".charCodeAt(1)));
const { length } = ["a😀"].pop();
print(length);
