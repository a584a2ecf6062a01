// Assigns to the keys of a map and the elements of an array.
let server = #{ shards: 0, leaders: 0 };
let counts = [0, 0, 0];
for i in 0..1000000 {
    server.shards = i;
    server.leaders += 1;
    counts[i % 3] = i;
}
print(server.leaders);
