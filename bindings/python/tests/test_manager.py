"""The agency manager, as a harness uses it. `cargo xtask python` also checks this file with `mypy --strict`."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from agencysh import Server, Shell


@pytest.fixture
def shell() -> Iterator[Shell]:
    with Shell(launch={"backend": "simulated", "agents": 3, "dbservers": 5, "coordinators": 2}, seed=1) as shell:
        shell.db.create_database("shop", {"replicationVersion": "2"})
        shell.db.use_database("shop")
        yield shell
        shell.db.use_database("_system")
        shell.db.drop_database("shop")


def spare(shell: Shell, used: list[Server]) -> Server:
    """Returns a DB-server that is none of ``used``."""
    return next(server for server in shell.cluster.servers("dbserver") if server not in used)


def test_a_log_is_created_written_and_dropped(shell: Shell) -> None:
    log = shell.logs.create({"writeConcern": 2})
    index = log.append({"coins": 3})
    assert log.entry(index)["coins"] == 3
    assert len(log.participants()) == 3

    log.drop()
    assert log not in shell.logs.all()


def test_a_job_reconfigures_a_log(shell: Shell) -> None:
    log = shell.logs.create({"writeConcern": 2})
    successor = log.followers()[0]

    job = log.reconfigure(leader=successor, add=[spare(shell, log.participants())], remove=[log.followers()[1]])
    job.wait_until_finished(timeout=600)

    assert job.state() == "Finished"
    assert log.leader() == successor


def test_a_collection_is_recovered(shell: Shell) -> None:
    orders = shell.db.create("orders", {"numberOfShards": 3, "replicationFactor": 3})
    orders.insert({"_key": "first"})
    log = shell.logs.of_shard(orders.shards()[0])
    term = log.term()

    shell.recovery.recover(orders)

    assert log.term() > term
    assert orders.count() == 1


def test_a_shard_moves(shell: Shell) -> None:
    shard = shell.db.create("orders", {"replicationFactor": 2}).shards()[0]
    target = spare(shell, [shard.leader(), *shard.followers()])

    shell.jobs.move_shard(shard, from_=shard.leader(), to=target).wait_until_finished()

    assert shard.leader() == target


def test_no_write_is_lost_in_a_restart(shell: Shell) -> None:
    shell.db.use_database("_system")
    orders = shell.db.create("orders", {"replicationFactor": 2})
    writer = orders.start_writer(per_second=5)

    shell.servers.rolling_restart(roles=["coordinator"])

    assert writer.stop()["acknowledged"]
    assert writer.anomalies() == []
