// A comment after a statement without a semicolon does not swallow what gives the text its value.
print(eval('for (const n of [1, 2]) n * 2 // doubled'));
print(eval('if (true) 5 /* five */ // and more'));
