let list = [1, 2, 3];
for (let i = 0; i < 3 && list[i] > 0; i++) {
    print(i);
}
for (let i = 9; i > 0; i -= 3) { print(i); }
for (const x of list) print(x);
for x in list { for y in list { continue outer; } }
switch list.len() { 1, 2 => print("few"), _ => {} }
try { print(1); } finally { print(2); }
