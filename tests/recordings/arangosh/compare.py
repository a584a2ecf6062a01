#!/usr/bin/env python3
"""Compares a program under the name arangosh with the recorded answers of the real arangosh.

    compare.py PROGRAM [--only WORD] [--wording] [--json FILE]
    compare.py PROGRAM --real REAL_ARANGOSH --record

A probe is one line of a file *.txt in probes/; the answers are in answers.json beside it.
No server and no ArangoDB tree is needed: stub.py stands in for the server.

Lines that begin with `#!` say how a file runs:
    shell      a probe is a command for sh, with `arangosh` on the path; its stdout and exit code count
    connected  the shell is connected to the stub, and the requests of a probe count, too
    output     what a probe prints counts, too (without the prefixes of log lines)
    processes  the shell is allowed to start processes and to test ports
Otherwise a probe is a JavaScript expression, or a block in braces that returns a value. It sees D (a fresh
directory with a few files), URL and ENDPOINT (the stub), and the modules in MODULES below.

A line `[ordinary]`, `[wrong]` or `[accepted]` begins a section: calls that a script makes, calls with wrong
arguments, and differences that are deliberate or not worth mending. The last are not counted, and
docs/reference/differences.md lists them.

Verdicts:
    same      equal value, or equal error
    wording   both throw an error of the same class and number, in other words (differs only with --wording)
    stops     the program ends the run and says that it cannot do this
    throws    the program throws an error that a script can catch, where arangosh returns
    error     both throw, with another class, errorNum or code
    lenient   arangosh throws, and the program returns
    silent    both return, with another value, output or exit code
    requests  equal result, but other requests
"""

import argparse
import collections
import gzip
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import zipfile

sys.dont_write_bytecode = True
from stub import Stub

HERE = pathlib.Path(__file__).resolve().parent
MODULES = dict(
    internal="internal",
    fs="fs",
    crypto="@arangodb/crypto",
    request="@arangodb/request",
    arangodb="@arangodb",
    path="path",
    semver="semver",
    _="lodash",
)
SECONDS = int(os.environ.get("COMPARE_SECONDS", 300))

DRIVER = r"""
const shell = require("internal"), files = require("fs");
function show(value, depth) {
  const type = typeof value;
  if (value === undefined) return { $: "undefined" };
  if (type === "number") return isFinite(value) ? value : { $: String(value) };
  if (value === null || type === "string" || type === "boolean") return value;
  if (type !== "object" || depth > 12) return { $: type };
  if (value instanceof Buffer) return { $: "Buffer", hex: value.toString("hex") };
  if (value instanceof Date) return { $: "Date", time: value.getTime() };
  if (Array.isArray(value)) return value.map(one => show(one, depth + 1));
  const members = {};
  Object.keys(value).forEach(key => { members[key] = show(value[key], depth + 1); });
  return members;
}
function failure(error) {
  if (!(error instanceof Error)) return { class: typeof error, message: String(error) };
  return { class: error.name, errorNum: error.errorNum, code: error.code, message: String(error.message) };
}
for (const probe of JSON.parse(files.read("todo.json"))) {
  files.write("current", String(probe.number));
  shell.output("\n@@" + probe.number + "\n");
  let answer;
  try {
    const result = shell.executeScript(probe.text, undefined, "probe");
    answer = result.threw ? { error: failure(result.value) } : { value: show(result.value, 0) };
  } catch (error) {
    answer = { stops: String(error.message) };
  }
  shell.output("\n@@end\n");
  files.append("done", JSON.stringify([probe.number, answer]) + "\n");
}
"""


def read_probes(file):
    modes, section, probes = set(), "ordinary", []
    for line in file.read_text(encoding="utf-8").split("\n"):
        if line.startswith("#!"):
            modes |= set(line[2:].split())
        elif line in ("[ordinary]", "[wrong]", "[accepted]"):
            section = line[1:-1]
        elif line.strip() and not line.startswith("#"):
            probes.append((section, line))
    return modes, probes


def fill(folder):
    (folder / "sub").mkdir(parents=True)
    (folder / "empty").mkdir()
    for name, data in {
        "a.txt": b"alpha\n",
        "sub/b.txt": b"beta",
        "zero": b"",
        "bytes": b"a\x00\xff\xfeb",
        "rows.csv": b'x,y\n1,"two, ""2"""\n\n3,\n',
        "rows.jsonl": b'{"b":1,"a":2}\n\n[2]\n',
        "data.json": b'{"b":1,"a":[1.5]}',
        "text.gz": gzip.compress(b"packed", mtime=0),
    }.items():
        (folder / name).write_bytes(data)
        (folder / name).chmod(0o644)
    (folder / "link").symlink_to("a.txt")
    (folder / "dangling").symlink_to("nowhere")
    with zipfile.ZipFile(folder / "two.zip", "w") as archive:
        archive.writestr("one.txt", "1")
        archive.writestr("deep/two.txt", "2")


def script(code, folder, stub):
    names = "".join(
        f'const {name} = require("{module}"); '
        for name, module in MODULES.items()
        if re.search(rf"(?<![\w.\"'/@]){name}[.[()]|in {name}$", code)
    )
    names += f'const D = {json.dumps(str(folder))}, URL = "{stub.url}", ENDPOINT = "{stub.endpoint}"; '
    body = code if code.startswith("{") else f"{{ return {code}; }}"
    return (
        f"(function () {{ {names}try {{ return {{ threw: false, value: (function () {body})() }}; }} "
        "catch (thrown) { return { threw: true, value: thrown }; } })()"
    )


def call(command, work, cwd, stub, errors):
    """Returns the exit code and the output, and ends whatever the command has left behind."""
    environment = dict(
        PATH=f"{work}/bin:{os.environ['PATH']}",
        HOME=str(cwd),
        AGENCYSH_NO_CACHE="1",
        TMPDIR=f"{work}/tmp",
        LC_ALL="C.UTF-8",
        TZ="UTC",
        PROBE_WORD="word",
        ENDPOINT=stub.endpoint,
        URL=stub.url,
    )
    with tempfile.TemporaryFile() as output:
        child = subprocess.Popen(
            command,
            cwd=cwd,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=errors,
            start_new_session=True,
            umask=0o022,
        )
        try:
            code = child.wait(SECONDS)
        except subprocess.TimeoutExpired:
            code = "timeout"
        try:
            os.killpg(child.pid, signal.SIGKILL)
        except (ProcessLookupError, PermissionError):
            pass
        child.wait()
        output.seek(0)
        return code, output.read().decode("utf-8", "replace")


def run_scripts(codes, modes, work, stub):
    answers = {}
    target = [stub.endpoint, "--server.password", ""] if "connected" in modes else ["none"]
    options = []
    if "processes" in modes:
        options = ["--javascript.allow-external-process-control", "true", "--javascript.allow-port-testing", "true"]
    (work / "driver.js").write_text(DRIVER)
    while len(answers) < len(codes):
        todo = [
            dict(number=n, text=script(code, work / f"d{n}", stub)) for n, code in enumerate(codes) if n not in answers
        ]
        (work / "todo.json").write_text(json.dumps(todo))
        (work / "done").write_text("")
        (work / "current").write_text("start")
        command = ["arangosh", *options, "--server.endpoint", *target, "--javascript.execute", "driver.js"]
        code, output = call(command, work, work, stub, subprocess.STDOUT)
        if (work / "current").read_text() == "start":
            sys.exit(f"the shell does not start:\n{output}")
        answers.update(json.loads(line) for line in (work / "done").read_text("utf-8", "replace").split("\n") if line)
        last = int((work / "current").read_text())
        answers.setdefault(
            last, dict(stops=f"the shell ended with {code}: " + output.split(f"@@{last}\n")[-1].strip()[:300])
        )
        if "output" in modes:
            for number, text in re.findall(r"\n@@(\d+)\n(.*?)\n@@end(?=\n)", output, re.S):
                answers[int(number)]["output"] = re.sub(
                    r"(?m)^(\x1b\[[\d;]*m)?\d{4}-\d\d-\d\dT\S+ (\[[\d-]+\] )?(\w )?[A-Z]+ +(\[\w{5}\] )?(\{[\w-]+\} )?",
                    "",
                    text,
                )
    if "connected" in modes:
        for number, answer in answers.items():
            answer["requests"] = stub.requests[str(number)]
    return [answers[number] for number in range(len(codes))]


def run(program, codes, modes):
    with tempfile.TemporaryDirectory() as name, Stub(pathlib.Path(name).resolve() / "current") as stub:
        work = pathlib.Path(name).resolve()
        (work / "bin").mkdir()
        (work / "tmp").mkdir()
        (work / "bin/arangosh").symlink_to(os.path.abspath(shutil.which(program) or program))
        for number in range(len(codes)):
            fill(work / f"d{number}")
        if "shell" in modes:
            results = (
                call(["sh", "-c", code], work, work / f"d{n}", stub, subprocess.DEVNULL) for n, code in enumerate(codes)
            )
            answers = [dict(value=dict(exit=code, stdout=output)) for code, output in results]
        else:
            answers = run_scripts(codes, modes, work, stub)
        text = re.sub(re.escape(str(work)) + r"(/d\d+)?", "<D>", json.dumps(answers))
        return json.loads(re.sub(r"<D>/tmp/[\w.-]+", "<TEMP>", text).replace(f":{stub.port}", ":<PORT>"))


def equal(one, other):
    return json.dumps(one, sort_keys=True) == json.dumps(other, sort_keys=True)


def verdict(real, ours):
    if "stops" in ours:
        return "same" if "stops" in real else "stops"
    if "error" in ours and "value" in real:
        return "throws"
    if "value" in ours and "value" not in real:
        return "lenient"
    if "error" in ours and not all(
        ours["error"].get(key) == real.get("error", {}).get(key) for key in ("class", "errorNum", "code")
    ):
        return "error"
    if not all(equal(real.get(key), ours.get(key)) for key in ("value", "output")):
        return "silent"
    if not equal(real.get("requests"), ours.get("requests")):
        return "requests"
    return "same" if real.get("error") == ours.get("error") else "wording"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--real", help="the real arangosh, for --record")
    parser.add_argument("--record", action="store_true", help="renew answers.json")
    parser.add_argument("--only", default="", help="only the files with this word in their names")
    parser.add_argument("--wording", action="store_true", help="another wording of an error is a difference")
    parser.add_argument("--json", type=pathlib.Path, help="write all results to this file")
    given = parser.parse_args()
    if given.record != bool(given.real):
        parser.error("--record and --real belong together")
    folder = HERE / "probes"
    store = folder / "answers.json"
    recorded = json.loads(store.read_text()) if store.exists() else {}
    agreeing = {"same"} if given.wording else {"same", "wording"}
    rows = []
    for file in sorted(file for file in folder.glob("*.txt") if given.only in file.stem):
        modes, probes = read_probes(file)
        codes = [code for _, code in probes]
        if given.record:
            recorded[file.stem] = dict(zip(codes, run(given.real, codes, modes)))
            store.write_text(json.dumps(recorded, indent=1, sort_keys=True) + "\n")
        if not set(codes) <= set(recorded.get(file.stem, ())):
            sys.exit(f"{file.name} has probes without a recorded answer")
        for (section, code), ours in zip(probes, run(given.program, codes, modes)):
            real = recorded[file.stem][code]
            row = dict(file=file.stem, section=section, probe=code, verdict=verdict(real, ours), real=real, ours=ours)
            rows.append(row)
            if row["verdict"] not in agreeing and section != "accepted":
                keys = [key for key in sorted({*real, *ours}) if not equal(real.get(key), ours.get(key))]
                print(f"{row['verdict'].upper()} {file.stem} [{section}] {code}")
                for who, answer in (("arangosh", real), ("program ", ours)):
                    print(
                        f"    {who}",
                        json.dumps({key: answer[key] for key in keys if key in answer}, sort_keys=True)[:600],
                        flush=True,
                    )
    if given.json:
        given.json.write_text(json.dumps(rows, indent=1))
    for section in ("ordinary", "wrong", "accepted"):
        counts = collections.Counter(row["verdict"] for row in rows if row["section"] == section)
        print(f"{section}:", ", ".join(f"{count} {name}" for name, count in counts.most_common()) or "none")
    counted = [row["verdict"] in agreeing for row in rows if row["section"] != "accepted"]
    print(f"{sum(counted)} same, {len(counted) - sum(counted)} differ")
    return 0 if all(counted) else 1


if __name__ == "__main__":
    sys.exit(main())
