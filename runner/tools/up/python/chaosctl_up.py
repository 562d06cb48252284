"""The client for the cluster of `chaosctl up`. It needs only the standard library."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import urllib.parse
from dataclasses import dataclass
from types import TracebackType
from typing import Any

__tracebackhide__ = True  # pytest then shows the line of the test


class ChaosError(Exception):
    """An error of the API. The code names its kind, such as "bad_request" or "no_effect"."""

    def __init__(self, message: str, code: str = "", evidence: dict[str, Any] | None = None) -> None:
        super().__init__(message)
        self.code = code
        self.evidence = evidence


@dataclass(frozen=True)
class Node:
    """A node keeps its addresses through restarts and resets."""

    node: int
    role: str
    host: str
    port: int
    address: str
    loopback: str
    running: bool
    log: str


class Fault:
    """An active fault. The end of its `with` block heals it."""

    def __init__(self, chaos: Chaos, path: str) -> None:
        self._chaos = chaos
        self._path = path
        self._is_healed = False
        self.evidence: dict[str, Any] = {}
        self.unreported: ChaosError | None = None

    def heal(self) -> dict[str, Any]:
        """End the fault, wait for the nodes that it has killed, and return the evidence."""
        if not self._is_healed:
            self._is_healed = True
            try:
                self.evidence = self._chaos.call("DELETE", self._path)
            except ChaosError as error:
                self.evidence = error.evidence or {}
                raise
        return self.evidence

    def __enter__(self) -> Fault:
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        try:
            self.heal()
        except ChaosError as failure:
            if error is None:
                raise
            # The test's own exception says more. If the test catches that one, close() still raises this one.
            self.unreported = failure


class Chaos:
    """The cluster of `chaosctl up`."""

    Error = ChaosError

    def __init__(self) -> None:
        if "CHAOS_URL" not in os.environ:
            raise ChaosError("no cluster runs: set chaos_system for pytest, or start this program with: chaosctl up --system FILE -- COMMAND")
        self._url = urllib.parse.urlsplit(os.environ["CHAOS_URL"])
        self._faults: list[Fault] = []

    def fault(self, text: str, *, allow_no_effect: bool = False, shared: bool = False) -> Fault:
        """Start a fault in the syntax of --fault. Other test processes may take a shared one."""
        started = self.call("POST", f"/faults?pid={os.getpid()}&shared={bool(shared)}", text)
        fault = Fault(self, f"/faults/{started['id']}?allow_no_effect={bool(allow_no_effect)}")
        self._faults.append(fault)
        return fault

    def ready(self) -> None:
        """Wait until the nodes accept requests. A node that has crashed is an error."""
        self.call("POST", "/ready")

    def reset(self) -> None:
        """Replace the cluster with one on empty data."""
        self.call("POST", "/reset")

    def nodes(self, role: str | None = None) -> list[Node]:
        """Return all nodes, or those of a role."""
        nodes = [Node(**node) for node in self.call("GET", "/cluster")["nodes"]]
        roles = sorted({node.role for node in nodes})
        if role is not None and role not in roles:
            raise ChaosError(f"the system has no role {role!r}: it has {', '.join(roles)}", "bad_request")
        return [node for node in nodes if role in (None, node.role)]

    def node(self, role: str | None = None) -> Node:
        """Return the first node of a role, or else the primary."""
        if role is not None:
            return self.nodes(role)[0]
        cluster = self.call("GET", "/cluster")
        if cluster["primary"] is None:
            raise ChaosError("the cluster has no leader now: ready() waits for one", "not_ready")
        return Node(**cluster["nodes"][cluster["primary"]])

    def close(self) -> None:
        """Heal the faults of this client, wait for the nodes, and raise the errors that the test has not seen."""
        errors = []
        while self._faults:
            fault = self._faults.pop()
            try:
                fault.heal()
            except ChaosError as error:
                errors.append(error)
            if fault.unreported:
                errors.append(fault.unreported)
        try:
            self.call("POST", "/ready?finished=true")
        except ChaosError as error:
            errors.append(error)
        if errors:
            raise ChaosError("; ".join(map(str, errors)), errors[0].code, errors[0].evidence)

    def call(self, method: str, path: str, body: str = "") -> dict[str, Any]:
        """Send a request to the API. It has no timeout, also if the test has set a default one."""
        with contextlib.closing(http.client.HTTPConnection(self._url.netloc, timeout=None)) as connection:
            connection.request(method, self._url.path + path, body.encode())
            response = connection.getresponse()
            result: dict[str, Any] = json.load(response)
        if response.status != http.client.OK:
            raise ChaosError(result["error"], result["code"], result.get("evidence"))
        return result
