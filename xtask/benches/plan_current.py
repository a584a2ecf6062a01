"""Counts shards whose servers in Current differ from those in Plan. Argument: a file with an agency's tree."""

import json
import sys


def main():
    with open(sys.argv[1], encoding="utf-8") as file:
        tree = json.load(file)["arango"]
    plan = tree["Plan"]["Collections"]
    current = tree["Current"]["Collections"]

    differing = []
    for database in plan:
        collections = plan[database]
        reported = current[database]
        for id in collections:
            shards = collections[id]["shards"]
            reported_shards = reported[id]
            for shard in shards:
                if shards[shard] != reported_shards[shard]["servers"]:
                    differing.append(f"{database}/{id}/{shard}")
    print(len(differing))


main()
