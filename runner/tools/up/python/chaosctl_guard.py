"""Keeps this process and its children from the servers of the host, and leads the usual addresses of the roles to the cluster.

`chaosctl up` starts its command under a seccomp filter. Plain pytest runs already, so it installs the same filter by itself, and hands
the listener to a chaosctl process that decides about each connection.
"""

from __future__ import annotations

import atexit
import base64
import ctypes
import errno
import json
import os
import socket
import subprocess
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path
from typing import Any, TypeVar

import pytest
from chaosctl_up import ChaosError

__tracebackhide__ = True

# These numbers are the same on all architectures.
SECCOMP_SET_MODE_FILTER = 1
PR_SET_NO_NEW_PRIVS = 38
PR_SET_PTRACER = 0x59616D61
INSTRUCTION_SIZE = 8

T = TypeVar("T")


class _Program(ctypes.Structure):
    """struct sock_fprog."""

    _fields_ = (("length", ctypes.c_ushort), ("instructions", ctypes.c_char_p))


def current_guard() -> Guard:
    """Return the guard of the calling thread. A filter cannot be removed, so a second pytest.main() needs the same one."""
    return _guard_of(threading.get_native_id())


@cache
def _guard_of(_thread: int) -> Guard:
    return Guard()


class Guard:
    """The filter of one thread and of all that it starts later. The first limit() installs it."""

    def __init__(self) -> None:
        self._libc = ctypes.CDLL(None, use_errno=True)
        self._pid = 0  # of chaosctl
        self._channel: socket.socket | None = None
        self._unfiltered = ThreadPoolExecutor(1, "chaosctl")

    def outside(self, function: Callable[[], T]) -> T:
        """Call a function without the filter. A process can have only one, so a cluster must start this way."""
        if self._channel is None:
            return function()
        return self._unfiltered.submit(function).result()

    def limit(self, program: str, served: dict[str, Any], runner: str, patches: pytest.MonkeyPatch) -> None:
        """Refuse the connections that leave a cluster, which `chaosctl up --serve` has described."""
        if self._channel is None:
            self._start(program)
        if _inspects_only_descendants():
            patches.setattr(subprocess.Popen, "__init__", _with_fork_hooks(subprocess.Popen.__init__))
        self._ask({"limit": served, "runner": runner})

    def notes(self) -> list[str]:
        """Return a sentence for each server that was refused since limit()."""
        return list(self._ask({}).get("notes", []))

    def release(self) -> None:
        """Let all connections pass."""
        self._ask({"release": True})

    def _start(self, program: str) -> None:
        channel, theirs = socket.socketpair()
        channel.settimeout(None)  # a plug-in may have set a default
        atexit.register(channel.close)
        with theirs:
            self._pid = _spawn(program, theirs)
        greeting = _receive(channel)
        if "error" in greeting:
            raise ChaosError(f"{greeting['error']} in chaos_flags", "unsupported")
        self._admit_inspection()
        os.register_at_fork(after_in_child=self._admit_inspection)
        self._unfiltered.submit(os.getpid).result()  # this starts the thread, which must be older than the filter
        listener, kind = self._install(greeting["filter"])
        try:
            # On this thread, sendmsg would wait for the very process to which it sends the listener.
            self._unfiltered.submit(socket.send_fds, channel, [bytes([kind])], [listener]).result()
        finally:
            os.close(listener)
        self._channel = channel

    def _install(self, recipe: dict[str, Any]) -> tuple[int, int]:
        """Return the listener, and the kind of the filter."""
        instructions = base64.b64decode(recipe["program"])
        program = _Program(len(instructions) // INSTRUCTION_SIZE, instructions)
        for attempt in recipe["attempts"]:
            arguments = [*map(ctypes.c_long, (recipe["number"], SECCOMP_SET_MODE_FILTER, attempt["flags"])), ctypes.byref(program)]
            listener = self._libc.syscall(*arguments)
            if listener < 0 and ctypes.get_errno() == errno.EACCES:  # only root may keep sudo working
                self._prctl(PR_SET_NO_NEW_PRIVS, 1)
                listener = self._libc.syscall(*arguments)
            if listener >= 0:
                return listener, attempt["kind"]
        reason = os.strerror(ctypes.get_errno())
        raise ChaosError(f"cannot keep the tests from your servers ({reason}): accept that with --allow all in chaos_flags", "unsupported")

    def _admit_inspection(self) -> None:
        """Let chaosctl read the addresses in the calls of this process. Without Yama, this fails and is not needed."""
        self._prctl(PR_SET_PTRACER, self._pid)

    def _prctl(self, option: int, value: int) -> None:
        self._libc.prctl(option, *map(ctypes.c_ulong, (value, 0, 0, 0)))

    def _ask(self, request: dict[str, Any]) -> dict[str, Any]:
        if self._channel is None:
            return {}
        self._channel.sendall(json.dumps(request).encode() + b"\n")
        return _receive(self._channel)


def _spawn(program: str, channel: socket.socket) -> int:
    """Start the guard. It may outlive pytest, so it gets neither its output nor its Ctrl-C."""
    streams: list[tuple[Any, ...]] = [
        (os.POSIX_SPAWN_DUP2, channel.fileno(), 0),
        (os.POSIX_SPAWN_OPEN, 1, os.devnull, os.O_WRONLY, 0),
        (os.POSIX_SPAWN_DUP2, 1, 2),
    ]
    try:
        return os.posix_spawnp(program, [program, "guard-pytest"], os.environ, file_actions=streams, setpgroup=0)
    except OSError as error:
        raise ChaosError(f"cannot run {program}: {error.strerror}") from None


def _receive(channel: socket.socket) -> dict[str, Any]:
    with channel.makefile("rb") as responses:
        line = responses.readline()
    if not line:
        raise ChaosError("the chaosctl process that guards the connections has ended: chaosctl and pytest-chaosctl must be of one release")
    response: dict[str, Any] = json.loads(line)
    return response


def _inspects_only_descendants() -> bool:
    """Report whether Yama keeps the guard, which is no ancestor of the tests, from a process that has not admitted it."""
    try:
        return Path("/proc/sys/kernel/yama/ptrace_scope").read_text().strip() == "1"
    except OSError:
        return False


def _with_fork_hooks(start: Callable[..., None]) -> Callable[..., None]:
    """subprocess runs the hooks of os.register_at_fork only if it has a preexec_fn."""
    position_of_preexec_fn = 7

    def patched(*args: Any, **options: Any) -> None:
        if len(args) <= position_of_preexec_fn and options.get("preexec_fn") is None:
            options["preexec_fn"] = os.getpid
        start(*args, **options)

    return patched
