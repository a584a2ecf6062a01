// Calls a function of an imported module.
import "weights" as weights;

let shard = #{ size: 3 };
let total = 0;
for i in 0..600000 {
    total += weights::of_shard(shard);
}
print(total);
