"""A store with a change feed and locks, on SQLite: service.py HOST PORT"""

from __future__ import annotations

import json
import sqlite3
import sys
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlsplit

RETAINED = 500  # changes
POLL_SECONDS = 0.3


class TooOld(Exception):
    """The changes after a position are discarded."""


class Store:
    """Callers hold the condition."""

    def __init__(self) -> None:
        self.changed = threading.Condition()
        self.db = sqlite3.connect("data.db", isolation_level=None, check_same_thread=False)
        self.db.executescript("""
            PRAGMA journal_mode = WAL;
            PRAGMA synchronous = FULL;
            CREATE TABLE IF NOT EXISTS changes (seq INTEGER PRIMARY KEY, key TEXT, value TEXT);
            CREATE TABLE IF NOT EXISTS locks (name TEXT PRIMARY KEY, owner TEXT, expires REAL, token INTEGER);
        """)

    def head(self) -> int:
        return int(self.db.execute("SELECT coalesce(max(seq), 0) FROM changes").fetchone()[0])

    def append(self, key: str, value: str | None) -> None:
        self.db.execute("INSERT INTO changes (key, value) VALUES (?, ?)", (key, value))
        self.changed.notify_all()

    def poll(self, after: int) -> list[dict[str, Any]]:
        """Returns the next changes, and then a progress mark."""
        self.changed.wait_for(lambda: self.head() > after, POLL_SECONDS)
        if after < self.head() - RETAINED:
            raise TooOld
        rows = self.db.execute("SELECT seq, key, value FROM changes WHERE seq > ? ORDER BY seq", (after,))
        return [*({"seq": seq, "key": key, "value": value} for seq, key, value in rows), {"seq": self.head()}]

    def acquire(self, name: str, owner: str, ttl: float) -> int | None:
        """Returns the fencing token, or None if the lock is taken."""
        expires, token = self.db.execute("SELECT expires, token FROM locks WHERE name = ?", (name,)).fetchone() or (0, 0)
        if expires > time.time():
            return None
        self.db.execute("REPLACE INTO locks VALUES (?, ?, ?, ?)", (name, owner, time.time() + ttl, token + 1))
        return int(token + 1)

    def renew(self, name: str, owner: str, ttl: float) -> bool:
        return self.expire(name, owner, time.time() + ttl)

    def expire(self, name: str, owner: str, at: float) -> bool:
        update = "UPDATE locks SET expires = ? WHERE name = ? AND owner = ? AND expires > ?"
        return self.db.execute(update, (at, name, owner, time.time())).rowcount == 1


class Handler(BaseHTTPRequestHandler):
    store: Store

    def route(self) -> None:
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query))
        try:
            if url.path in ("/lines", "/sse"):
                self.stream(url.path == "/sse", int(query["after"]))
                return
            with self.store.changed:
                status, body = self.call(url.path, query)
        except TooOld:
            status, body = 410, "too old"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    do_GET = do_POST = route

    def call(self, path: str, query: dict[str, str]) -> tuple[int, Any]:
        store = self.store
        if path == "/head":
            return 200, store.head()
        if path == "/poll":
            return 200, {"changes": store.poll(int(query["after"]))}
        if path in ("/put", "/delete"):
            store.append(query["key"], query.get("value"))
            return 200, True
        if path == "/acquire":
            token = store.acquire(query["lock"], query["owner"], int(query["ttl_ms"]) / 1000)
            return (409, "taken") if token is None else (200, {"token": token})
        if path == "/renew":
            return (200, True) if store.renew(query["lock"], query["owner"], int(query["ttl_ms"]) / 1000) else (409, "not held")
        if path == "/release":
            return (200, True) if store.expire(query["lock"], query["owner"], 0) else (409, "not held")
        return 404, "no such path"

    def follow(self, after: int) -> Iterator[dict[str, Any]]:
        try:
            while True:
                with self.store.changed:
                    messages = self.store.poll(after)
                yield from messages
                after = max(after, messages[-1]["seq"])
        except TooOld:
            yield {"gone": True}

    def stream(self, is_sse: bool, after: int) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream" if is_sse else "application/x-ndjson")
        self.end_headers()
        for message in self.follow(after):
            line = json.dumps(message) + "\n"
            self.wfile.write((f"data: {line}\n" if is_sse else line).encode())

    def log_message(self, *args: Any) -> None:
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request: Any, client_address: Any) -> None:
        if not isinstance(sys.exc_info()[1], ConnectionError):  # watchers leave at any time
            print("request failed:", sys.exc_info()[1], file=sys.stderr)


def serve(store: Store, handler: type[Handler]) -> None:
    handler.store = store
    Server((sys.argv[1], int(sys.argv[2])), handler).serve_forever()


if __name__ == "__main__":
    serve(Store(), Handler)
