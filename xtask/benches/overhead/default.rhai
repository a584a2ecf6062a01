// Counts in a map whose keys may be missing.
let counts = #{};
for i in 0..600000 {
    let shard = `s${i % 5000}`;
    counts[shard] = (counts[shard] ?? 0) + 1;
}
print(counts.len());
