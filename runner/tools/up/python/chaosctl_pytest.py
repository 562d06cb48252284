"""The fixture `chaos`. With the setting `chaos_system`, pytest starts the cluster itself, unless it runs under `chaosctl up`."""

from __future__ import annotations

import importlib
import json
import os
import re
import shlex
import sys
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from chaosctl_cluster import Cluster
from chaosctl_guard import Guard, current_guard
from chaosctl_up import Chaos, ChaosError

__tracebackhide__ = True

# pytest sets this variable if it has started the cluster in CHAOS_URL. It holds the rules for the guard. The workers of xdist inherit both.
STARTED_BY_PYTEST = "CHAOS_STARTED_BY_PYTEST"
# This variable has the pid of the first pytest, and the time from which its children count as parts of the run.
TEST_RUNNER = "CHAOS_TEST_RUNNER"
# This variable is set under the filter. A pytest that a test starts keeps the cluster and the guard of that test.
GUARDED = "CHAOS_GUARDED"
# This worker uses the cluster of the controller, which runs no test but needs the variables for conftest.py.
FIRST_WORKER = "gw0"
# In a later worker, these variables would lead the new nodes to the cluster of the controller.
DEFAULT_SERVERS = ("PGHOST", "PGPORT", "MYSQL_HOST", "MYSQL_TCP_PORT", "MYSQL_UNIX_PORT")


@pytest.fixture
def chaos() -> Iterator[Chaos]:
    """The cluster of chaosctl. The end of the test heals its faults, and waits until the nodes are ready."""
    client = Chaos()
    yield client
    client.close()


def pytest_addoption(parser: pytest.Parser) -> None:
    system = "the description, Compose file or built-in system of the cluster that pytest starts"
    parser.getgroup("chaosctl").addoption("--chaos-system", metavar="SYSTEM", help=system)
    parser.addini("chaos_system", system)
    parser.addini("chaos_flags", "further flags of chaosctl up, such as --set sync=no")
    parser.addini("chaos_program", "the path of chaosctl", default="chaosctl")


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Start the cluster before conftest.py and the settings of Django, which may read the variables when they are imported."""
    options = early_config.known_args_namespace
    system = options.chaos_system or early_config.getini("chaos_system")
    if not system or options.help or options.version:
        return
    is_under_up = STARTED_BY_PYTEST not in os.environ
    if "CHAOS_URL" in os.environ and (is_under_up or GUARDED in os.environ):
        return
    patches = pytest.MonkeyPatch()
    early_config.add_cleanup(patches.undo)
    try:
        if _needs_own_cluster():
            _start(early_config, system, patches)
        _guard(early_config, patches)
    except ChaosError as error:
        raise pytest.UsageError(f"chaos_system: {error}") from None


def _start(early_config: pytest.Config, system: str, patches: pytest.MonkeyPatch) -> None:
    _check_no_hidden_cluster()
    if STARTED_BY_PYTEST in os.environ:
        for name in DEFAULT_SERVERS:
            patches.delenv(name, raising=False)
    else:
        ticks = int(time.clock_gettime(time.CLOCK_BOOTTIME) * os.sysconf("SC_CLK_TCK"))
        patches.setenv(TEST_RUNNER, f"{os.getpid()} {ticks}")
    is_from_flag = early_config.known_args_namespace.chaos_system
    folder = early_config.invocation_params.dir if is_from_flag else _settings_folder(early_config)
    arguments = ["--system", system, *_flags(early_config.getini("chaos_flags"))]
    cluster = Cluster(_find_program(early_config), arguments, folder, current_guard().outside)
    if "PYTEST_XDIST_WORKER" in os.environ:
        cluster.end_with_parent()
    early_config.pluginmanager.register(_Header(cluster.new_messages()))
    early_config.add_cleanup(lambda: _stop(cluster))
    for name, value in {**cluster.env, STARTED_BY_PYTEST: json.dumps(cluster.rules)}.items():
        patches.setenv(name, value)


def _guard(early_config: pytest.Config, patches: pytest.MonkeyPatch) -> None:
    rules = json.loads(os.environ[STARTED_BY_PYTEST])
    if "guard" not in rules:
        raise ChaosError("this chaosctl cannot keep the tests from your servers: install the release of pytest-chaosctl")
    if rules["guard"]["off"]:
        return
    guard = current_guard()
    guard.limit(_find_program(early_config), rules, os.environ.get(TEST_RUNNER, ""), patches)
    early_config.add_cleanup(guard.release)
    refusals = _Refusals(guard)
    early_config.pluginmanager.register(refusals)
    early_config.add_cleanup(refusals.print_rest)
    patches.setenv(GUARDED, "1")
    if "PYTEST_XDIST_WORKER" not in os.environ:
        _start_workers_outside(guard, patches)


def _start_workers_outside(guard: Guard, patches: pytest.MonkeyPatch) -> None:
    """Each worker of xdist installs a filter of its own, and so must not inherit this one."""
    with suppress(ImportError):
        group = importlib.import_module("execnet").Group
        make_gateway = group.makegateway

        def patched(*args: Any, **options: Any) -> Any:
            with pytest.MonkeyPatch.context() as environment:
                environment.delenv(GUARDED, raising=False)
                return guard.outside(lambda: make_gateway(*args, **options))

        patches.setattr(group, "makegateway", patched)


def _needs_own_cluster() -> bool:
    is_later_worker = os.environ.get("PYTEST_XDIST_WORKER", FIRST_WORKER) != FIRST_WORKER
    return "CHAOS_URL" not in os.environ or is_later_worker


def _check_no_hidden_cluster() -> None:
    """tox removes most variables, but not PATH. A second cluster would silently ignore the flags of the first one."""
    if re.search(r"/chaosctl-up-\w+/\w+/bin(:|$)", os.environ.get("PATH", "")):
        raise ChaosError("pytest runs under chaosctl up, but has lost CHAOS_URL: keep CHAOS_*, as with pass_env of tox, or leave up out")


def _flags(setting: str) -> list[str]:
    """Give the logs of each further worker a folder of their own."""
    try:
        flags = shlex.split(setting)
    except ValueError as error:
        raise ChaosError(f"chaos_flags is no command line: {error}") from None
    worker = os.environ.get("PYTEST_XDIST_WORKER", FIRST_WORKER)
    for position, flag in enumerate(flags):
        is_folder = flag.startswith("--logs=") or flags[position - 1 : position] == ["--logs"]
        if is_folder and worker != FIRST_WORKER:
            flags[position] = f"{flag}/{worker}"
    return flags


def _settings_folder(config: pytest.Config) -> Path:
    return config.inipath.parent if config.inipath else config.rootpath


def _find_program(config: pytest.Config) -> str:
    setting: str = config.getini("chaos_program")
    return str(_settings_folder(config) / Path(setting).expanduser()) if "/" in setting else setting


def _stop(cluster: Cluster) -> None:
    messages = cluster.close()
    if messages:
        print(messages, file=sys.stderr)


class _Refusals:
    """Names the servers that the guards of this process and of its workers have refused."""

    def __init__(self, guard: Guard) -> None:
        self._guard = guard
        self._of_workers: list[str] = []
        self._shown: list[str] = []

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        output = getattr(session.config, "workeroutput", None)
        if output is not None:
            self._shown = output["chaos_refusals"] = self._guard.notes()

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any) -> None:
        self._of_workers += getattr(node, "workeroutput", {}).get("chaos_refusals", [])

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        notes = self._take_new()
        if notes:
            terminalreporter.section("refused connections", yellow=True)
        for note in notes:
            terminalreporter.write_line(note)

    def print_rest(self) -> None:
        """There is no summary with --no-summary, or if a refusal has kept conftest.py from loading."""
        for note in self._take_new():
            print(note, file=sys.stderr)

    def _take_new(self) -> list[str]:
        notes = [note for note in dict.fromkeys(self._guard.notes() + self._of_workers) if note not in self._shown]
        self._shown = self._shown + notes
        return notes


class _Header:
    """Shows the messages of the start, such as the warning that the host has no sandbox."""

    def __init__(self, messages: str) -> None:
        self._messages = messages

    @pytest.hookimpl(trylast=True)
    def pytest_sessionstart(self, session: pytest.Session) -> None:
        terminal = session.config.pluginmanager.get_plugin("terminalreporter")
        if terminal and not hasattr(session.config, "workerinput"):
            terminal.write_line(self._messages)
