"""Makes a large dump out of a small one, for the benchmarks `doctor` and `port`."""

SHARDS = 3


def add_collections(dump, count):
    """Adds healthy collections with two replicas of each shard, modelled on _users."""
    tree = dump["agency"]["arango"]
    servers = list(tree["Plan"]["DBServers"])
    planned, reported = (tree[part]["Collections"]["_system"] for part in ("Plan", "Current"))
    users = next(key for key, collection in planned.items() if collection["name"] == "_users")
    [shard_of_users] = reported[users].values()
    for number in range(count):
        key = 1_000_000 + 10 * number
        shards = {f"s{key + 1 + shard}": [servers[(number + shard + copy) % len(servers)] for copy in range(2)]
                  for shard in range(SHARDS)}
        planned[str(key)] = dict(
            planned[users], id=str(key), name=f"c{number}", isSystem=False, numberOfShards=SHARDS, shards=shards)
        reported[str(key)] = {name: dict(shard_of_users, servers=copies, failoverCandidates=copies)
                              for name, copies in shards.items()}
    tree["Sync"]["LatestID"] = max(tree["Sync"]["LatestID"], 1_000_000 + 10 * count)
