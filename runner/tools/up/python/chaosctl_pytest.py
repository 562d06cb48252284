"""The fixture `chaos`. With the setting `chaos_system`, pytest starts the cluster itself, unless it runs under `chaosctl up`."""

from __future__ import annotations

import json
import os
import re
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from chaosctl_cluster import Cluster
from chaosctl_localhost import Localhost
from chaosctl_up import Chaos, ChaosError

__tracebackhide__ = True

# pytest sets this variable if it has started the cluster in CHAOS_URL. It holds the routes. The workers of xdist inherit both.
STARTED_BY_PYTEST = "CHAOS_STARTED_BY_PYTEST"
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
    patches = pytest.MonkeyPatch()
    early_config.add_cleanup(patches.undo)
    if _needs_own_cluster():
        if STARTED_BY_PYTEST in os.environ:
            for name in DEFAULT_SERVERS:
                patches.delenv(name, raising=False)
        cluster = _start(early_config, system)
        for name, value in {**cluster.env, STARTED_BY_PYTEST: json.dumps(cluster.routes)}.items():
            patches.setenv(name, value)
    if STARTED_BY_PYTEST in os.environ:
        Localhost(json.loads(os.environ[STARTED_BY_PYTEST])).install(patches)


def _start(early_config: pytest.Config, system: str) -> Cluster:
    options = early_config.known_args_namespace
    settings_folder = early_config.inipath.parent if early_config.inipath else early_config.rootpath
    folder = early_config.invocation_params.dir if options.chaos_system else settings_folder
    try:
        _check_no_hidden_cluster()
        arguments = ["--system", system, *_flags(early_config.getini("chaos_flags"))]
        cluster = Cluster(_find_program(early_config.getini("chaos_program"), settings_folder), arguments, folder)
    except ChaosError as error:
        raise pytest.UsageError(f"chaos_system: {error}") from None
    if "PYTEST_XDIST_WORKER" in os.environ:
        cluster.end_with_parent()
    early_config.pluginmanager.register(_Header(cluster.new_messages()))
    early_config.add_cleanup(lambda: _stop(cluster))
    return cluster


def _needs_own_cluster() -> bool:
    if "CHAOS_URL" not in os.environ:
        return True
    is_later_worker = os.environ.get("PYTEST_XDIST_WORKER", FIRST_WORKER) != FIRST_WORKER
    return is_later_worker and STARTED_BY_PYTEST in os.environ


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


def _find_program(setting: str, folder: Path) -> str:
    return str(folder / Path(setting).expanduser()) if "/" in setting else setting


def _stop(cluster: Cluster) -> None:
    messages = cluster.close()
    if messages:
        print(messages, file=sys.stderr)


class _Header:
    """Shows the messages of the start, such as the warning that the host has no sandbox."""

    def __init__(self, messages: str) -> None:
        self._messages = messages

    @pytest.hookimpl(trylast=True)
    def pytest_sessionstart(self, session: pytest.Session) -> None:
        terminal = session.config.pluginmanager.get_plugin("terminalreporter")
        if terminal and not hasattr(session.config, "workerinput"):
            terminal.write_line(self._messages)
