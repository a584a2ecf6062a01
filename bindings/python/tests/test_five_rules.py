"""The five rules of where a run acts. The table is that of the command line, whose test explains it."""

from __future__ import annotations

import contextlib
import json
import re
import socket
import socketserver
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

import agencysh


class Relay(socketserver.ThreadingTCPServer):
    """Forwards a port to a server, and records what clients send."""

    daemon_threads = True

    def __init__(self, url: str) -> None:
        host, port = url.removeprefix("http://").split(":")
        self.destination = (host, int(port))
        self.requests = bytearray()
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)

    def finish_request(self, request, client_address) -> None:
        with socket.create_connection(self.destination) as server:
            responses = threading.Thread(target=copy, args=(server, request, bytearray()))
            responses.start()
            copy(request, server, self.requests)
            responses.join()


def copy(source: socket.socket, sink: socket.socket, record: bytearray) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            record += data
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


@contextlib.contextmanager
def relay_to(url: str) -> Iterator[Relay]:
    with Relay(url) as relay:
        threading.Thread(target=relay.serve_forever, args=(0.01,)).start()
        try:
            yield relay
        finally:
            relay.shutdown()


def test_each_request_goes_where_the_rules_say(tmp_path, monkeypatch):
    tables = (folder / "tests/cli/connections/five_rules.json" for folder in Path(__file__).parents)
    text = next(table for table in tables if table.exists()).read_text()
    (tmp_path / "shop.rhai").write_text("export const ORDERS = db::collection(`orders`);")
    monkeypatch.chdir(tmp_path)

    with contextlib.ExitStack() as stack:
        a = stack.enter_context(agencysh.Cluster(agents=1, dbservers=1, coordinators=2))
        b = stack.enter_context(agencysh.Cluster(agents=1, dbservers=1, coordinators=1))
        relays = []
        for name, cluster in [("a", a), ("b", b)]:
            with agencysh.Shell(cluster=cluster) as shell:
                shell.eval("db::create(`orders`);")
            for server in cluster.servers():
                relay = stack.enter_context(relay_to(server.url))
                relays.append(("a2" if server.name == "coordinator2" else name, relay))
        routes = ["{}:{}:{}:{}".format(*relay.destination, *relay.server_address) for _, relay in relays]

        urls = {
            "$AGENT_B": b.find("agent1").url,
            "$DOWN": "tcp://127.0.0.1:1",
            "$A2": a.find("coordinator2").url,
            "$A": a.find("coordinator1").url,
            "$B": b.find("coordinator1").url,
        }
        for name, url in urls.items():
            text = text.replace(name, url)
        monkeypatch.setenv("AGENCYSH_ENDPOINT", urls["$AGENT_B"])
        monkeypatch.setenv("AGENCYSH_CONNECT_TO", ",".join(routes))
        monkeypatch.setenv("PROGRAM", str(Path(sys.executable).with_name("agencysh")))

        rows = [row for row in json.loads(text) if row["interface"] == "python"]
        assert [row["rule"] for row in rows] == [1, 2, 3, 4, 5]
        for row in rows:
            output = []
            settings = {"connect_to": routes, "arguments": [urls["$B"]], "permissions": "all", "output": output.append}
            with agencysh.Shell(endpoints=urls["$A"], **settings) as shell:
                shell.eval("\n".join(row["code"]))

            reached = {}
            for name, relay in relays:
                for mark in re.findall(rb"MARK_([a-z]+)", bytes(relay.requests)):
                    reached.setdefault(name, set()).add(mark.decode())
                relay.requests.clear()
            assert reached == {name: set(marks) for name, marks in row["reaches"].items()}, row
            assert row.get("says", "") in "".join(output)
