"""Turns a class with put, get and list into a persistent client of chaosctl.

chaosctl puts this file on the PYTHONPATH of the client. It needs only the standard library.

    class Client:
        def __init__(self, node: chaos_client.Node) -> None: ...  # connects
        def put(self, key: str, value: str) -> None: ...
        def get(self, key: str) -> str | None: ...
        def list(self, prefix: str) -> dict[str, str]: ...

    chaos_client.serve(Client)

A client of a queue has enqueue(queue, message), dequeue(queue), which returns None or (message, receipt), and ack(receipt) instead.
A client of a log has produce(queue, partition, message), which returns the offset, poll(queue, group), which returns a list of
(partition, offset, message), and commit(queue, group, partition, offset).
The section watch calls watch(prefix, position), which returns a list of events. The section lock calls acquire(lock, owner, ttl_ms),
renew(lock, owner, ttl_ms) and release(lock, owner), which return False if they are denied. All their arguments are strings.
Operations and invariants of a description may call any other public method.

Each session has one object for each node, and each object has a thread of its own. A method that returns is acknowledged. One that
raises Refused had no effect. After any other exception the outcome is unknown, and the object is closed and replaced.
"""

from __future__ import annotations

import json
import os
import queue
import sys
import threading
import traceback
from typing import Any, BinaryIO, Callable, NamedTuple, NoReturn

PROTOCOL = 1
OPERATIONS = ("put", "get", "list", "delete", "swap", "leader", "ready", "txn", "declare", "enqueue", "dequeue", "ack")


class Node(NamedTuple):
    """The node that a connection is meant for."""

    number: int  # from 0
    host: str
    port: int
    session: int  # the client of the workload, from 0; -1 for the requests of chaosctl itself

    @property
    def address(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


class Refused(Exception):
    """The request certainly had no effect."""


class NotLeader(Refused):
    """The request had no effect, because another node accepts changes."""


_request = threading.local()


def answered_by(node: int | str | tuple[str, int] | Node | None) -> None:
    """Reports the node that answered the current request: its number, name, address, or host and port. Call it in the method."""
    if isinstance(node, Node):
        node = node.number
    elif isinstance(node, tuple):
        node = Node(0, node[0], node[1], 0).address
    _request.report = {} if node is None else {"answered_by": node if isinstance(node, int) else str(node)}


def serve(client: Callable[[Node], Any], refused: tuple[type[Exception], ...] = ()) -> NoReturn:
    """Answers requests until chaosctl ends. The driver's exceptions in refused mean the same as Refused."""
    output = _Output()
    own = [name for name in dir(client) if name[0] != "_" and name not in (*OPERATIONS, "open", "close") and callable(getattr(client, name, None))]
    output.send({"protocol": PROTOCOL, "operations": [name for name in OPERATIONS if hasattr(client, name)] + own})
    connections: dict[int, _Connection] = {}
    for line in _take_stdin():
        request = json.loads(line)
        number = request["connection"]
        if request["op"] == "open":
            connections[number] = _Connection(client, (Refused, *refused), output)
        connection = connections.pop(number) if request["op"] == "close" else connections[number]
        connection.requests.put(request)
    os._exit(0)  # the threads of a driver may never end


def _take_stdin() -> BinaryIO:
    """Returns the real stdin. A program that the client starts would otherwise read requests."""
    requests = os.fdopen(os.dup(0), "rb")
    with open(os.devnull, "rb") as nothing:
        os.dup2(nothing.fileno(), 0)
    return requests


class _Output:
    """Owns the real stdout. What the program and its driver print goes to stderr."""

    def __init__(self) -> None:
        self._file = os.fdopen(os.dup(1), "wb")
        os.dup2(2, 1)
        sys.stdout.flush()
        sys.stdout = sys.stderr
        self._lock = threading.Lock()
        self._encode = json.JSONEncoder(default=_to_json, allow_nan=False).encode
        self._traced: set[tuple[str, type]] = set()

    def send(self, answer: dict[str, Any]) -> None:
        line = (self._encode(answer) + "\n").encode()
        with self._lock:
            self._file.write(line)
            self._file.flush()

    def trace(self, request: dict[str, Any], error: Exception) -> None:
        """Prints the first traceback of each kind: a fault causes hundreds of equal ones."""
        kind = (request["op"], type(error))
        if kind not in self._traced:
            self._traced.add(kind)
            sys.stderr.write(f"{request['op']} for node {request['node']}: {traceback.format_exc()}")


class _Connection:
    """Runs the requests for one object of the user, in one thread, because many drivers are not thread-safe."""

    def __init__(self, client: Callable[[Node], Any], refused: tuple[type[Exception], ...], output: _Output) -> None:
        self.requests: queue.SimpleQueue[dict[str, Any]] = queue.SimpleQueue()
        self._client, self._refused, self._output = client, refused, output
        self._object: Any = None
        threading.Thread(target=self._run, daemon=True).start()

    def _run(self) -> None:
        try:
            while (request := self.requests.get())["op"] != "close":
                self._answer(request)
            self._close(request)
        except BaseException:  # such as sys.exit, which would end only this thread
            traceback.print_exc()
            os._exit(1)

    def _answer(self, request: dict[str, Any]) -> None:
        answered_by(None)
        try:
            self._output.send({"id": request["id"], **self._call(request["op"], request["node"], request.get("args", ())), **_request.report})
        except Exception as error:
            answer = {"id": request["id"], "outcome": "unknown", "error": f"{type(error).__name__}: {error}"}
            if isinstance(error, self._refused):
                answer.update(outcome="refused", reason="not_leader" if isinstance(error, NotLeader) else "")
            else:
                self._output.trace(request, error)
            self._output.send({**answer, **_request.report})

    def _call(self, operation: str, node: int, args: Any) -> dict[str, Any]:
        if operation == "open":
            self._object = self._client(Node(node, args[0]["host"], args[0]["port"], args[0]["session"]))
            return {"outcome": "acknowledged"}
        value = getattr(self._object, operation)(*args)
        if operation == "swap" and value not in (True, False):
            raise TypeError(f"swap must return True or False, not {value!r}")
        if operation in ("swap", "delete", "ready") and value is not None and value in (False,):
            return {"outcome": "refused", "reason": {"swap": "mismatch", "delete": "not_found"}.get(operation, "")}
        if operation == "list" and value is not None:
            value = {key.decode(errors="replace") if isinstance(key, bytes) else key: text for key, text in dict(value).items()}
        has_value = operation in ("get", "list", "leader", "txn", "dequeue") or operation not in OPERATIONS
        return {"outcome": "acknowledged", "value": value if has_value else None}

    def _close(self, request: dict[str, Any]) -> None:
        try:
            if hasattr(self._object, "close"):
                self._object.close()
        except Exception as error:
            self._output.trace(request, error)


def _to_json(value: object) -> str:
    if isinstance(value, (bytes, bytearray, memoryview)):
        return bytes(value).decode(errors="replace")
    raise TypeError(f"the result must be made of strings, numbers, lists and dicts, not of {type(value).__name__}")
