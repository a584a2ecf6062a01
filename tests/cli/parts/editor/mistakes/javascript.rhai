let x = 1;
let y = x > 0 ? "a" : "b";
let m = {"a": 1};
let a, b;
let s = new Set();
++x;
for (let i = 0; i < 3; i++) { print(i) }
let t = x || "none";
let all = [...s];
