// The module that module.rhai imports.
fn of_shard(shard) { shard.size * 2 + 1 }
