"""What a harness shares with its shells: handles, variables, values, and the time of its threads."""

import dataclasses
import enum
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import agencysh


def test_every_handle_is_valid_in_every_shell_of_its_cluster():
    with agencysh.Cluster(agents=1, dbservers=3, coordinators=1, backend="simulated") as cluster:
        with agencysh.Shell(cluster=cluster) as first, agencysh.Shell(cluster=cluster) as second:
            first.db.create_database("shop", {"replicationVersion": "2"})
            log = first.logs.create(database="shop")
            orders = first.db.create("orders")
            first.agency.set("A", 1)

            for handle, use, expected in [
                (first.agency, "get(`A`)", 1),
                (cluster.shards("orders")[0], "followers()", []),
                (log, "leader()", log.leader()),
                (orders, "count()", 0),
                (first.db.cursor("FOR n IN 1..3 RETURN n"), "rest()", [1, 2, 3]),
                (first.jobs.resign_leadership("dbserver1"), "read().type", "resignLeadership"),
            ]:
                second.set_variable("handle", handle)
                assert second.eval(f"handle.{use}") == expected

            with agencysh.Shell(launch={"backend": "simulated"}) as other:
                for handle in (log, orders):
                    with pytest.raises(ValueError, match="another cluster"):
                        other.set_variable("handle", handle)


def test_a_wait_does_not_hold_up_the_kill_of_another_thread():
    waiting = threading.Event()
    launch = {"backend": "embedded", "agents": 1, "dbservers": 1}
    with agencysh.Shell(launch=launch, output=lambda _: waiting.set()) as shell, ThreadPoolExecutor() as threads:
        server = shell.cluster.find("dbserver1")
        script = "print(); wait::poll(|| cluster::current().find(`dbserver1`).state() == `stopped`)"
        wait = threads.submit(shell.eval, script)
        assert waiting.wait(60)
        assert shell.cluster.find("dbserver1") == server
        server.kill()
        wait.result()


def test_paths_enums_and_dataclasses_are_values():
    class Mode(enum.Enum):
        SINGLE = "single"

    @dataclasses.dataclass
    class Deployment:
        mode: Mode
        folders: list

    with agencysh.Shell(launch={"backend": "simulated"}) as shell:
        deployment = Deployment(Mode.SINGLE, [Path("/data")])
        shell.set_variable("deployment", deployment)
        shell.agency.set("A", deployment)
        assert shell.variable("deployment") == shell.agency.get("A") == {"mode": "single", "folders": ["/data"]}


def test_a_timeout_or_a_token_ends_one_call():
    with agencysh.Shell(launch={"backend": "embedded", "agents": 1}) as shell:
        shell.eval("fn forever() { sleep(3600) }")
        agency = shell.agency
        token = agencysh.CancelToken()
        token.cancel()

        for function, argument in [(shell.eval, "loop {}"), (shell.run_text, "loop {}"), (shell.call, "forever")]:
            with pytest.raises(agencysh.DeadlineExceeded):
                function(argument, timeout=0.05)
            with pytest.raises(agencysh.Interrupted):
                token.run(function, argument)
        with pytest.raises(agencysh.Interrupted):
            token.run(agency.set, "A", 1)

        assert shell.eval("sleep(0.1); agency::current().get(`A`)") is None
