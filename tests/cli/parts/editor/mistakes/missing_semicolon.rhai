let x = 5
let y = 6;
print(x + y);
