"""Options from the command line, the environment and the configuration file, in this order of precedence."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Callable, NamedTuple, Optional

import pytest

# Id of the process that began the session; tests may run in forked children.
PROCESS = pytest.StashKey[int]()

# The number of markers in the configuration file. pytest and its plugins append theirs to that list.
PROJECT_MARKERS = pytest.StashKey[int]()

# Like pytest's `python_files`, this exists only in the configuration file.
JS_FILES = "agencysh_js_files"


class Option(NamedTuple):
    """One option: ``--agencysh-NAME``, and ``agencysh_NAME`` in the configuration file."""

    name: str
    metavar: Optional[str]
    help: str
    variable: Optional[str] = None
    repeated: bool = False

    @property
    def switch(self) -> bool:
        return self.metavar is None


_OPTIONS = [
    Option("endpoint", "URL", "endpoint of a running agent; repeatable", repeated=True),
    Option("topology", "FILE", "topology file of a running cluster"),
    Option("embedded", "N", "number of agents in the test process, must be odd (default: 3)"),
    Option("simulated", None, "run agents and the clusters of agency_cluster in simulated time"),
    Option("seed", "N", "seed of tests in scripts and of simulated clusters (default: a random one)", "AGENCYSH_SEED"),
    Option("processes", None, "start agents and the clusters of agency_cluster as processes"),
    Option("arangod", "PROGRAM", "program to start, such as a real arangod; implies --agencysh-processes"),
    Option("jwt-secret-file", "FILE", "file with the JWT secret of the agents", "AGENCYSH_JWT_SECRET_FILE"),
    Option("jwt-token", "TOKEN", "signed JWT", "AGENCYSH_JWT_TOKEN"),
    Option("username", "NAME", "user name", "AGENCYSH_USERNAME"),
    Option("password-file", "FILE", "file with the user's password", "AGENCYSH_PASSWORD_FILE"),
    Option("ca-file", "FILE", "CA certificates to trust, as PEM", "AGENCYSH_CA_FILE"),
    Option("client-cert", "FILE", "client certificate, as PEM", "AGENCYSH_CLIENT_CERT"),
    Option("client-key", "FILE", "private key of the client certificate, as PEM", "AGENCYSH_CLIENT_KEY"),
    Option("proxy", "URL", "proxy for all servers that the tests have not started", "AGENCYSH_PROXY"),
    Option("connect-to", "MAPPING", "HOST:PORT:TO_HOST:TO_PORT, as in curl; repeatable", "AGENCYSH_CONNECT_TO", True),
    Option("insecure", None, "accept any certificate", "AGENCYSH_INSECURE"),
    Option(
        "deadline",
        "SECONDS",
        "timeout for scripts and agency operations of one test (default: none; 900 for tests in scripts)",
    ),
    Option("allow-unsupported", None, "succeed even if tests need what the emulator does not support"),
    Option("dumps", "DIR", "directory for dumps of failed tests (default: agencysh-dumps in pytest's basetemp)"),
]
_BY_NAME = {option.name: option for option in _OPTIONS}

# The options that name servers.
_KINDS = ("endpoint", "topology", "embedded", "simulated", "processes", "arangod")

# These name servers for the commands of agencysh. Tests write and remove data, so they never follow a forgotten export.
_IGNORED_VARIABLES = ("AGENCYSH_ENDPOINT", "AGENCYSH_TOPOLOGY")


def add_to(parser: pytest.Parser) -> None:
    """Declares all options."""
    group = parser.getgroup("agencysh", "agencysh: agencies, clusters and tests in scripts")
    parser.addini(JS_FILES, "patterns for the jsunity files to collect, such as tests/js/*.js", type="args", default=[])
    for option in _OPTIONS:
        variable = f" [env: {option.variable}]" if option.variable else ""
        settings: dict[str, Any] = {"dest": _dest(option.name), "default": None, "help": option.help + variable}

        if option.switch:
            settings["action"] = "store_true"
        else:
            settings["metavar"] = option.metavar
            settings["action"] = "append" if option.repeated else "store"
        group.addoption(f"--agencysh-{option.name}", **settings)

        if option.repeated:
            parser.addini(_dest(option.name), option.help, type="linelist", default=None)
        else:
            parser.addini(_dest(option.name), option.help, type="string", default=None)


@dataclass(frozen=True)
class Target:
    """The agency of the tests."""

    #: ``embedded``, ``simulated``, ``processes``, ``endpoint`` or ``topology``
    kind: str = "embedded"
    #: whether an option selects it
    is_explicit: bool = False
    agents: int = 3
    endpoints: tuple[str, ...] = ()
    topology: Optional[Path] = None
    arangod: Optional[Path] = None
    seed: Optional[int] = None
    access: dict[str, Any] = field(default_factory=dict)
    #: the settings of `agencysh.Shell` for the way to all servers that the tests have not started
    route: dict[str, Any] = field(default_factory=dict)

    @property
    def is_own(self) -> bool:
        """Whether its servers are started for the tests."""
        return self.kind in ("embedded", "simulated", "processes")

    def arguments(self) -> list[str]:
        """Returns the command-line options that select these servers, without credentials."""
        if not self.is_explicit:
            return []
        if self.kind == "endpoint":
            return ["--agencysh-endpoint=" + re.sub("//.*@", "//", endpoint) for endpoint in self.endpoints]
        if self.kind == "topology":
            return [f"--agencysh-topology={self.topology}"]
        if self.kind == "embedded":
            return [f"--agencysh-embedded={self.agents}"]
        program = [] if self.arangod is None else [f"--agencysh-arangod={self.arangod}"]
        return [f"--agencysh-{self.kind}", *program]

    def launch(self) -> dict[str, Any]:
        """Returns the options of `agencysh.Cluster` for all started servers."""
        if self.kind == "simulated":
            return self.seeded({"backend": "simulated"})
        if self.kind != "processes":
            return {"backend": "embedded"}

        options: dict[str, Any] = {"backend": "processes"}
        if self.arangod is not None:
            options["arangod"] = str(self.arangod)
        if "jwt_secret_file" in self.access:
            options["jwt_secret_file"] = self.access["jwt_secret_file"]
        return options

    def seeded(self, launch: dict[str, Any]) -> dict[str, Any]:
        """Adds the seed to the options of a simulated cluster without one."""
        if launch.get("backend") != "simulated" or self.seed is None:
            return launch
        return {"seed": self.seed, **launch}

    def shell(self) -> dict[str, Any]:
        """Returns the settings of `agencysh.Shell` for running servers."""
        where: dict[str, Any] = {"endpoints": list(self.endpoints)}
        if self.topology is not None:
            where = {"topology": str(self.topology)}
        return {**where, **self.access, **self.route}

    def script_shell(self) -> dict[str, Any]:
        """Returns the settings of `agencysh.Shell` for tests in scripts, if their servers are started for them."""
        if not self.is_explicit:
            # each file declares its own servers
            return self.route
        return {"launch": self.launch(), **self.route}


class _Source(NamedTuple):
    """A source of options."""

    value: Callable[[Option], Any]
    name: Callable[[Option], str]
    folder: Path
    #: its name for `choose_target`
    origin: str


class _Given(NamedTuple):
    """An option, with the source that sets it."""

    source: _Source
    option: Option

    @property
    def name(self) -> str:
        """The name of the option in its source."""
        return self.source.name(self.option)

    @property
    def value(self) -> Any:
        return self.source.value(self.option)

    def file(self) -> Path:
        """The value as the path of an existing file."""
        path = self.source.folder / str(self.value)
        if not path.is_file():
            raise pytest.UsageError(f"{self.name}: there is no file '{path}'")
        return path

    def file_text(self) -> str:
        """The text of that file, decoded as the program does it."""
        from agencysh._agencysh import decode_text

        path = self.file()
        try:
            return decode_text(path.read_bytes())
        except ValueError as error:
            raise pytest.UsageError(f"{self.name}: '{path}' is {error}") from None

    def is_set(self) -> bool:
        """Whether the source has the option. An empty value counts, as it may be meant to name servers."""
        return bool(self.value) or (self.source.origin == "argument" and self.value is not None)

    def setting(self) -> dict[str, Any]:
        """Describes an option that names servers for `choose_target`."""
        kind = self.option.name
        servers: dict[str, Any] = {"kind": "started", "value": "processes" if kind == "arangod" else kind}
        if kind == "endpoint":
            servers = {"kind": "endpoints", "value": list(self.value or [])}
        elif kind == "topology":
            servers = {"kind": "topology", "value": str(self.value or "")}
        return {"name": self.name, "origin": self.source.origin, "servers": servers}

    def needs(self, name: str) -> pytest.UsageError:
        """The error for an option that is useless without another one."""
        return pytest.UsageError(f"{self.name} needs {self.source.name(_BY_NAME[name])}")


def _dest(name: str) -> str:
    return "agencysh_" + name.replace("-", "_")


def _sources(config: pytest.Config, environment: bool) -> Iterator[_Source]:
    here = config.invocation_params.dir
    yield _Source(
        lambda option: config.getoption(_dest(option.name)),
        lambda option: f"--agencysh-{option.name}",
        here,
        "argument",
    )
    if environment:
        yield _Source(_variable, lambda option: str(option.variable), here, "variable")
    folder = config.inipath.parent if config.inipath else config.rootpath
    yield _Source(lambda option: _in_file(config, option), lambda option: _dest(option.name), folder, "pytest_file")


def _variable(option: Option) -> Any:
    text = os.environ.get(option.variable, "") if option.variable else ""
    if not text:
        return None

    if option.switch:
        return text.lower() not in ("0", "false", "no", "off")
    return [part.strip() for part in text.split(",")] if option.repeated else text


def _in_file(config: pytest.Config, option: Option) -> Any:
    value = config.getini(_dest(option.name))
    if option.switch and value:
        return str(value).lower() in ("1", "true", "yes", "on")
    return value


class PluginOptions:
    """The options from all sources.

    ``environment=False`` ignores variables: an invalid one must not break test runs without agencysh.
    """

    def __init__(self, config: pytest.Config, environment: bool = True) -> None:
        self._sources = list(_sources(config, environment))

    def target(self) -> Target:
        """The agency of the tests.

        Errors: `pytest.UsageError` for contradictory options and invalid values.
        """
        route = {
            name.replace("-", "_"): given.value for name in ("proxy", "connect-to") if (given := self._first(name))
        }
        return replace(self._target(), seed=self._seed(), access=self._access(), route=route)

    def _seed(self) -> Optional[int]:
        seed = self._first("seed")
        if seed is None:
            return None

        text = str(seed.value)
        if not text.isdecimal():
            raise pytest.UsageError(f"{seed.name}: expected a whole number, not '{text}'")
        return int(text)

    def _target(self) -> Target:
        given, servers = self._choose()
        kind = servers.get("kind")
        if kind == "missing":
            raise pytest.UsageError(servers["value"])
        if given is None:
            return Target()

        if kind == "none":
            raise pytest.UsageError(f"{given.name}: tests need an agency, not 'none'")
        if kind == "endpoints":
            return Target("endpoint", True, endpoints=tuple(servers["value"]))
        if kind == "topology":
            return Target("topology", True, topology=given.file())
        if servers["value"] == "embedded":
            return Target("embedded", True, _agents(given.name, given.value))
        arangod = self._first("arangod") if servers["value"] == "processes" else None
        return Target(servers["value"], True, arangod=arangod.file() if arangod else None)

    def ignored_variable(self) -> Optional[str]:
        """The name of a variable that seems to select the agency, if no option does."""
        given, _ = self._choose()
        if given is not None:
            return None
        return next((name for name in _IGNORED_VARIABLES if os.environ.get(name)), None)

    def deadline(self) -> Optional[float]:
        """Timeout for scripts and agency operations of one test, in seconds."""
        deadline = self._first("deadline")
        if deadline is None:
            return None

        try:
            seconds = float(deadline.value)
        except ValueError:
            seconds = 0.0
        if not 0 < seconds < float("inf"):
            raise pytest.UsageError(f"{deadline.name}: '{deadline.value}' is not a number of seconds above 0")
        return seconds

    def dumps(self) -> Optional[Path]:
        """The folder for dumps, or None."""
        dumps = self._first("dumps")
        return None if dumps is None else dumps.source.folder / dumps.value

    def allows_unsupported(self) -> bool:
        """Whether the run succeeds even with unsupported tests."""
        return self._first("allow-unsupported") is not None

    def _first(self, name: str) -> Optional[_Given]:
        """The option in the source with the highest precedence that sets it."""
        option = _BY_NAME[name]
        return next((_Given(source, option) for source in self._sources if source.value(option)), None)

    def _choose(self) -> tuple[Optional[_Given], dict[str, Any]]:
        """Lets agencysh choose among the options that name servers. Returns the one that counts, and the servers."""
        options = (_Given(source, _BY_NAME[kind]) for source in self._sources for kind in _KINDS)
        by_name = {given.name: given for given in options if given.is_set()}
        if not by_name:
            # a run that does not use agencysh must not have to load it
            return None, {}

        from agencysh._agencysh import choose_target

        try:
            choice = json.loads(choose_target(json.dumps([given.setting() for given in by_name.values()])))
        except ValueError as error:
            raise pytest.UsageError(str(error)) from None
        return by_name[choice["setting"]["name"]] if choice["setting"] else None, choice["servers"]

    def _access(self) -> dict[str, Any]:
        """The settings of `agencysh.Shell` for authentication and TLS."""
        access: dict[str, Any] = {}
        credentials = []
        for name in ("jwt-secret-file", "jwt-token", "username"):
            given = self._first(name)
            if given is not None:
                credentials.append(given.name)
                access[name.replace("-", "_")] = str(given.file()) if given.option.metavar == "FILE" else given.value
        if len(credentials) > 1:
            raise pytest.UsageError(f"{credentials[0]} cannot be used with {credentials[1]}")

        password = self._first("password-file")
        if password is not None:
            if "username" not in access:
                raise password.needs("username")
            access["password"] = password.file_text().rstrip("\r\n")

        for name in ("ca-file", "client-cert", "client-key"):
            given = self._first(name)
            if given is not None:
                access[name.replace("-", "_")] = str(given.file())
        if self._first("insecure") is not None:
            access["insecure"] = True
        return access


def _agents(name: str, text: str) -> int:
    try:
        agents = int(text)
    except ValueError:
        agents = 0
    if agents < 1 or agents % 2 == 0:
        raise pytest.UsageError(f"{name}: '{text}' is not an odd number")
    return agents
