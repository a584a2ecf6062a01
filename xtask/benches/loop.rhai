// Counts to 2 000 000 and sums up every third number.
let i = 0;
let sum = 0;
while i < 2000000 {
    if i % 3 == 0 { sum += i; }
    i += 1;
}
print(sum);
