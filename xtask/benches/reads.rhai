// Reads a small value from an agent again and again. Arguments: HOST:PORT, number of reads.
let agency = agency::connect(#{ endpoints: [`http://${env::args()[0]}`] });
let count = env::args()[1].parse_int();
agency.set("bench/value", 1);

let sum = 0;
for i in 0..count {
    sum += agency.get("bench/value");
}
print(sum);
