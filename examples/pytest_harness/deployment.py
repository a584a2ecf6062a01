"""The harness as it was before agencysh: it starts a single server or a cluster, and restarts their processes.

The variable ARANGOD is the command of a server. The default is the emulator. That has no single server, so the mode
"single" then starts a cluster as well, and reveals only its coordinator.
"""

import os
import secrets
import shlex
import socket
import subprocess
import sys

EMULATOR = [sys.executable, "-m", "agencysh", "arangod"]
ARANGOD = shlex.split(os.environ.get("ARANGOD", "")) or EMULATOR


def free_endpoints(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    endpoints = [f"tcp://127.0.0.1:{each.getsockname()[1]}" for each in sockets]
    for each in sockets:
        each.close()
    return endpoints


class Process:
    def __init__(self, command, endpoint, log):
        self.command = command
        self.endpoint = endpoint
        self.log = log
        self.start()

    def start(self):
        with self.log.open("a") as log:
            self.child = subprocess.Popen(self.command, stdout=log, stderr=log)

    def kill(self):
        self.child.kill()
        self.child.wait()

    def restart(self):
        self.kill()
        self.start()


class Deployment:
    def __init__(self, mode, folder):
        self.mode = mode
        self.storage = "single1" if mode == "single" else "dbserver1"
        self.folder = folder
        self.secret = secrets.token_hex(16)
        self.processes = {}

    def start(self):
        (self.folder / "secret").write_text(self.secret)
        if self.mode == "single" and ARANGOD != EMULATOR:
            self._start("single1", free_endpoints(1)[0], [])
            return

        agent, dbserver, coordinator = free_endpoints(3)
        options = ["--agency.activate=true", "--agency.size=1", "--agency.supervision=true"]
        self._start("agent1", agent, [*options, f"--agency.my-address={agent}"])
        for role, endpoint in [("dbserver", dbserver), ("coordinator", coordinator)]:
            options = [
                f"--cluster.my-role={role.upper()}",
                f"--cluster.my-address={endpoint}",
                f"--cluster.agency-endpoint={agent}",
                "--cluster.system-replication-factor=1",
            ]
            self._start(f"{role}1", endpoint, options)
        if self.mode == "single":
            self.processes["single1"] = self.processes.pop("coordinator1")

    def _start(self, name, endpoint, options):
        common = [
            "--configuration=none",
            f"--server.endpoint={endpoint}",
            f"--server.jwt-secret-keyfile={self.folder / 'secret'}",
            f"--database.directory={self.folder / name}",
        ]
        self.processes[name] = Process(ARANGOD + common + options, endpoint, self.folder / f"{name}.log")

    def endpoints(self, role):
        return [process.endpoint for name, process in self.processes.items() if name.startswith(role)]

    def restart_storage(self):
        self.processes[self.storage].restart()

    def close(self):
        for process in self.processes.values():
            process.kill()
