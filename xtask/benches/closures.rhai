// Filters, converts and counts 200 000 sizes with closures.
let sizes = [];
for i in 0..200000 { sizes.push(i * 7919 % 10007); }

let overhead = 16;
let limit = 5000;
let large = sizes.filter(|size| size + overhead > limit).map(|size| size * 2 + overhead);

let even = 0;
large.for_each(|| if this % 4 == 0 { even += 1; });

let checks = [|size| size % 3 == 0, |size| size > 2 * limit, |size| size < overhead];
let passed = checks.map(|check| large.filter(check).len());
print(`${large.len()} ${large.reduce(|sum, size| sum + size, 0)} ${even} ${passed[0]} ${passed[1]} ${passed[2]}`);
