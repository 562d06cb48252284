"""A client with every method of protocol 1. It holds the data itself. With the argument true, it corrupts lists and drops messages."""

from __future__ import annotations

import collections
import sys
import threading
from pathlib import Path
from typing import Any

import chaos_client

IS_BROKEN = sys.argv[1] == "true"
lock = threading.Lock()
rows: dict[str, str] = {}
lists: dict[str, list[Any]] = collections.defaultdict(list)


class Client:
    def __init__(self, node: chaos_client.Node) -> None:
        assert node.number == 0 and node.session >= -1 and node.address == f"{node.host}:8080"
        assert issubclass(chaos_client.NotLeader, chaos_client.Refused)
        self.held: tuple[str, str] | None = None

    def __getattribute__(self, name: str) -> Any:
        Path(__file__).with_name("called-" + name).touch()
        return super().__getattribute__(name)

    def ready(self) -> bool:
        return True

    def leader(self) -> bool:
        return True

    def put(self, key: str, value: str) -> None:
        with lock:
            rows[key] = value

    def get(self, key: str) -> str | None:
        return rows.get(key)

    def list(self, prefix: str) -> dict[str, str]:
        with lock:
            return {key: value for key, value in rows.items() if key.startswith(prefix)}

    def delete(self, key: str) -> bool:
        with lock:
            return rows.pop(key, None) is not None

    def swap(self, key: str, expected: str, value: str) -> bool:
        with lock:
            if matches := rows.get(key) == expected:
                rows[key] = value
            return matches

    def txn(self, steps: Any) -> Any:
        reads = []
        with lock:
            for key, number in steps:
                if number is None:
                    reads.append(lists[key].copy())
                else:
                    lists[key] += [number, number] if IS_BROKEN else [number]
        return reads

    def declare(self, queue: str) -> None:
        lists.setdefault(queue, [])

    def enqueue(self, queue: str, message: str) -> None:
        if not (IS_BROKEN and message.endswith("0")):
            lists[queue].append(message)

    def dequeue(self, queue: str) -> Any:
        with lock:
            if not lists[queue]:
                return None
            self.held = queue, lists[queue].pop(0)
            return self.held[1], {"receipt": self.held[1]}

    def ack(self, receipt: Any) -> None:
        assert self.held and receipt == {"receipt": self.held[1]}
        self.held = None

    def close(self) -> None:
        if self.held:
            lists[self.held[0]].insert(0, self.held[1])


chaos_client.serve(Client, refused=(PermissionError,))
