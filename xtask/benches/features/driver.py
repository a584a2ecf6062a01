"""Times one feature in Python. `xtask/src/bench/features/mod.rs` describes the arguments and the output."""

from __future__ import annotations

import json
import os
import sys
import time
from pathlib import Path
from typing import Any, Callable

import agencysh


def read_json(name: str) -> Any:
    return json.loads(Path(name).read_text())


def count_items(collections: dict[str, Any]) -> int:
    return sum(collection["name"].startswith("item") for collection in collections.values())


def raise_term(log: agencysh.Log) -> bool:
    term = log.term()
    log.bump_term()
    return log.term() > term


def move_leader(shell: agencysh.Shell, shard: agencysh.Shard, servers: list[agencysh.Server]) -> bool:
    leader = shard.leader()
    spare = next(server for server in servers if server != leader)
    shell.jobs.move_shard(shard, from_=leader, to=spare).wait_until_finished()
    return shard.leader() == spare


def prepare(shell: agencysh.Shell, feature: str) -> Callable[[], object]:
    """Makes the input of a feature, which is not timed, and returns the call that is."""

    def shard(collection: str) -> agencysh.Shard:
        return shell.db.collection(collection).shards()[0]

    def replicated_log() -> agencysh.Log:
        return shell.logs.get(shell.agency.get("Bench/log"), database="logs")

    def echo_function() -> str:
        shell.run_text("fn echo(value) { value }")
        return "echo"

    records = read_json("records.json")
    features: dict[str, tuple[Callable[[], Any], Callable[[Any], object]]] = {
        "get": (lambda: shell.agency, lambda agency: len(agency.get("Bench/small"))),
        "get-large": (lambda: shell.agency, lambda agency: len(agency.get("Bench/large"))),
        "set": (lambda: shell.agency, lambda agency: agency.set("Bench/written", ["item"])),
        "set-large": (lambda: shell.agency, lambda agency: agency.set("Bench/written", records)),
        "cas": (lambda: shell.agency, lambda agency: agency.cas("Bench/small", ["item"], ["item"])),
        "transaction": (lambda: read_json("transaction.json"), lambda items: shell.agency.write(items)),
        "wait": (lambda: shell.agency, lambda agency: len(agency.wait_until("Bench/large", bool))),
        "filter-plan": (lambda: shell.agency, lambda agency: count_items(agency.get("Plan/Collections/_system"))),
        "server-health": (lambda: shard("stored").leader(), lambda server: server.health() == "GOOD"),
        "shard-leader": (lambda: shard("stored"), lambda stored: stored.leader().role == "dbserver"),
        "log-leader": (replicated_log, lambda log: log.leader().role == "dbserver"),
        "logs-of": (lambda: shell.recovery, lambda recovery: len(recovery.logs_of("orders", database="logs"))),
        "create-log": (lambda: shell.logs, lambda logs: logs.create({"writeConcern": 2}, database="logs").id > 0),
        "bump-term": (replicated_log, raise_term),
        "recover": (lambda: shell.recovery, lambda recovery: not recovery.recover("orders", database="logs")),
        "maintenance": (lambda: shell.servers, lambda servers: not any(map(servers.set_maintenance, [True, False]))),
        "move-shard": (lambda: (shell, shard("moved"), shell.cluster.servers("dbserver")), lambda to: move_leader(*to)),
        "dump": (lambda: shell.cluster, lambda cluster: Path(cluster.dump("dumps")).is_file()),
        "server-request": (lambda: shell.agency.leader(), lambda to: to.request("GET", "/_api/version")["code"] == 200),
        "document": (lambda: shell.db.collection("stored"), lambda collection: len(collection.get("one")["tags"])),
        "query": (lambda: shell.db, lambda db: len(db.query("FOR d IN stored FILTER d.rank >= 0 RETURN d"))),
        "insert": (lambda: shell.db.collection("inserted"), lambda collection: len(collection.insert(records))),
        "call": (echo_function, lambda name: len(shell.call(name, records))),
        "test": (lambda: "sums_test.rhai", lambda path: shell.test(path).passed),
    }

    make_input, action = features[feature]
    value = make_input()
    return lambda: action(value)


def main() -> None:
    budget = float(sys.argv[2])
    with agencysh.Shell(topology=os.environ.get("AGENCYSH_TOPOLOGY"), permissions="all") as shell:
        action = prepare(shell, sys.argv[1])

        durations: list[float] = []
        total = 0.0
        while total < budget or (len(durations) < 3 and total < 10 * budget):
            started = time.perf_counter()
            result = action()
            durations.append(time.perf_counter() - started)
            total += durations[-1]
    print(json.dumps([durations, result]))


main()
