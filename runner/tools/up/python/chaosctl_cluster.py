"""Starts a cluster for tests that do not run under `chaosctl up`. It needs only the standard library."""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import tempfile
import threading
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from chaosctl_up import ChaosError


class Cluster:
    """A running `chaosctl up --serve`. It ends with this process, also after SIGKILL."""

    def __init__(self, program: str, arguments: Sequence[str], folder: Path, call: Callable[[Callable[[], Any]], Any]) -> None:
        """`call` runs the function that starts the process."""
        self._messages = tempfile.TemporaryFile()  # noqa: SIM115
        self._read = 0
        self._closed = threading.Event()
        # In a session of its own, the cluster outlasts Ctrl-C until the tests have cleaned up.
        start = partial(
            subprocess.Popen,
            [program, "up", "--serve", *arguments],
            cwd=folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._messages,
            start_new_session=True,
        )
        try:
            self._process: subprocess.Popen[bytes] = call(start)
        except OSError as error:
            self._messages.close()
            raise ChaosError(f"cannot run {program}: {error.strerror}: install chaosctl, or give its path in chaos_program") from None
        line = self._process.stdout.readline() if self._process.stdout else b""
        if not line.startswith(b'{"env":'):
            reason = self.close() or f"{shlex.join([program, 'up', '--serve', *arguments])} has printed no variables"
            raise ChaosError(f"the cluster has not started:\n{reason}", "not_ready")
        served = json.loads(line)
        self.env: dict[str, str] = served.pop("env")
        self.rules: dict[str, Any] = served  # for the guard

    def end_with_parent(self) -> None:
        """Also end the cluster with the parent of this process. A worker of xdist outlives a killed controller by many seconds."""
        parent = os.getppid()

        def watch() -> None:
            while os.getppid() == parent:
                if self._closed.wait(0.1):
                    return
            self._process.terminate()

        threading.Thread(target=watch, name="chaosctl", daemon=True).start()

    def new_messages(self) -> str:
        """Return what chaosctl has written to stderr since the last call."""
        descriptor = self._messages.fileno()
        text = os.pread(descriptor, os.fstat(descriptor).st_size, self._read)
        self._read += len(text)
        return text.decode(errors="replace").strip()

    def close(self) -> str:
        """End the cluster, and return its last messages, such as a crash that no test has seen."""
        self._closed.set()
        for pipe in (self._process.stdin, self._process.stdout):
            if pipe:
                pipe.close()
        self._process.terminate()  # a forked child of the tests may still have the pipe
        self._process.wait()
        messages = self.new_messages()
        self._messages.close()
        return messages
