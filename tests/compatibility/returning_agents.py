"""No acknowledged write may be lost while agents are killed, lose their disks and change their addresses.

returning_agents.py PROGRAM [SECONDS] [WRITERS]     PROGRAM is agencysh; by default 600 seconds and 200 writers
"""

import http.client
import json
import os
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import uuid

program = shutil.which(sys.argv[1]) or sys.exit(f"there is no program {sys.argv[1]}")
seconds = int(sys.argv[2]) if len(sys.argv) > 2 else 600
writers = int(sys.argv[3]) if len(sys.argv) > 3 else 200
folder = tempfile.mkdtemp()
agents = ["AGNT-a", "AGNT-b", "AGNT-c"]


def free_port():
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        return free.getsockname()[1]


ports = {agent: free_port() for agent in agents}
processes = {}


def start(agent):
    command = [
        program,
        "arangod",
        "--agency.activate",
        "true",
        "--agency.size",
        "3",
        "--server.authentication",
        "false",
        "--server.endpoint",
        f"tcp://127.0.0.1:{ports[agent]}",
        "--agency.disaster-recovery-id",
        agent,
        "--log.file",
        f"{folder}/{agent}.log",
        f"{folder}/{agent}",
    ]
    for peer in agents:
        command += ["--agency.endpoint", f"tcp://127.0.0.1:{ports[peer]}"]
    processes[agent] = subprocess.Popen(command)


def send(port, path, body=None, timeout=15):
    """Returns the port of the agent that responds, after redirects, with status and body."""
    while True:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
        try:
            connection.request("GET" if body is None else "POST", path, body and json.dumps(body))
            response = connection.getresponse()
            text = response.read()
        finally:
            connection.close()
        if response.status != 307:
            return port, response.status, text
        port = int(response.getheader("location").split("/")[2].split(":")[1])


def commit_index(agent):
    try:
        return json.loads(send(ports[agent], "/_api/agency/config", timeout=2)[2])["commitIndex"]
    except (OSError, http.client.HTTPException, ValueError, KeyError):
        return 0


acknowledged = set()
# writes whose response was lost, with their client ids
unknown = {}
end = time.monotonic() + seconds


def write(writer):
    port, number = ports[agents[writer % 3]], 0
    while time.monotonic() < end:
        operations, client_id = {f"/keys/{writer}/{number}": {"op": "set", "new": number}}, str(uuid.uuid4())
        try:
            port, status, text = send(port, "/_api/agency/write", [[operations, {}, client_id]])
            if status == 200 and json.loads(text)["results"][0] > 0:
                acknowledged.add((writer, number))
                number += 1
                continue
        except (OSError, http.client.HTTPException):
            pass

        unknown[writer, number] = client_id
        number += 1
        port = ports[random.choice(agents)]
        time.sleep(0.05)


def wait_until(description, condition):
    limit = time.monotonic() + 120
    while not condition():
        if time.monotonic() > limit:
            sys.exit(f"timeout: {description}; the logs are in {folder}")
        time.sleep(0.1)


def post(path, body):
    """Returns the parsed response of the leader, or `None` without one."""
    for agent in agents:
        try:
            _, status, text = send(ports[agent], path, body, 60)
            if status in (200, 404):
                return json.loads(text)
        except (OSError, http.client.HTTPException):
            pass
    return None


def keys():
    response = post("/_api/agency/read", [["/keys"]])
    return response and response[0]["keys"]


def disturb_agents():
    """Kills and restarts random agents until the time is up; returns the numbers of faults."""
    counts = {"killed": 0, "lost disks": 0, "new addresses": 0}
    while time.monotonic() < end:
        agent = random.choice(agents)
        processes[agent].kill()
        processes[agent].wait()
        counts["killed"] += 1

        if random.random() < 0.5:
            shutil.rmtree(f"{folder}/{agent}")
            counts["lost disks"] += 1
        if random.random() < 0.5:
            ports[agent] = free_port()
            counts["new addresses"] += 1

        start(agent)
        before = max(commit_index(peer) for peer in agents if peer != agent)
        wait_until(f"{agent} comes back", lambda: commit_index(agent) >= before > 0)
        wait_until(f"{agent} votes again", lambda: not os.path.exists(f"{folder}/{agent}/rejoining"))
    return counts


def is_stored(tree, key):
    writer, number = key
    return str(number) in tree.get(str(writer), {})


def check_unknown_writes(tree):
    """Returns the writes without a response that are missing, although the agency reports them as applied."""
    ids, indices = list(unknown.values()), []
    for first in range(0, len(ids), 10_000):
        indices += post("/_api/agency/inquire", ids[first : first + 10_000])["results"]

    applied = [key for key, index in zip(unknown, indices) if index > 0]
    missing = [key for key in applied if not is_stored(tree, key)]
    # agents keep the client ids of recent writes only
    forgotten = sum(is_stored(tree, key) for key, index in zip(unknown, indices) if index == 0)

    print(
        f"{len(unknown)} writes without a response: {len(applied)} applied according to inquire, "
        f"of which {len(missing)} are missing; {forgotten} applied and forgotten"
    )
    return missing


try:
    for agent in agents:
        start(agent)
    wait_until("the first leader", lambda: all(map(commit_index, agents)))

    threads = [threading.Thread(target=write, args=(writer,), daemon=True) for writer in range(writers)]
    for thread in threads:
        thread.start()
    counts = disturb_agents()
    for thread in threads:
        thread.join()

    wait_until("a leader at the end", lambda: keys() is not None)
    tree = keys()
    lost = [key for key in acknowledged if not is_stored(tree, key)]
    print(f"{counts}: {len(acknowledged)} acknowledged writes, {len(lost)} lost")
    lost += check_unknown_writes(tree)
finally:
    for process in processes.values():
        process.kill()
        process.wait()

shutil.rmtree(folder)
sys.exit(1 if lost else 0)
