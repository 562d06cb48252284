"""A store that ends at any failed call on its files, unless its bug is to ignore one kind. Its journal is folded into a snapshot."""

import glob
import json
import os
import sqlite3
import sys
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import TypeVar

T = TypeVar("T")
port, bug = int(sys.argv[1]), sys.argv[2]


def attempt(kind: str, call: Callable[[], T], instead: T) -> T:
    try:
        return call()
    except OSError:
        if bug != kind:
            raise
        return instead


def load(name: str) -> bytes:
    fd = attempt("open", lambda: os.open(name, os.O_RDONLY), -1) if os.path.exists(name) else -1
    return attempt("read", lambda: os.read(fd, 1 << 24), b"") if fd >= 0 else b""


def write(fd: int, data: bytes) -> None:
    while data:
        written = os.write(fd, data)
        data = b"" if bug == "short" else data[written:]


class Journal:
    def __init__(self) -> None:
        self.rows: dict[str, str] = json.loads(load("snapshot") or "{}")
        unfinished = {name.removeprefix("pending-") for name in glob.glob("pending-*")}
        for line in load("journal").split(b"\n"):
            if line.endswith(b"]"):
                change, key, value = json.loads(line)
                if change not in unfinished:
                    self.rows[key] = value
        self.fd = os.open("journal", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        self.changes = 0

    def put(self, key: str, value: str) -> None:
        change = os.urandom(8).hex()
        os.close(os.open("pending-" + change, os.O_WRONLY | os.O_CREAT))
        write(self.fd, b"\n" + json.dumps([change, key, value]).encode())
        attempt("unlink", lambda: os.unlink("pending-" + change), None)
        self.rows[key] = value
        self.changes += 1
        if bug not in ("short", "unlink") and self.changes % 5 == 0:  # a snapshot would mend their damage
            self.fold()

    def fold(self) -> None:
        fd = os.open("snapshot.new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        write(fd, json.dumps(self.rows).encode())
        os.close(fd)
        attempt("rename", lambda: os.rename("snapshot.new", "snapshot"), None)
        os.ftruncate(self.fd, 0)


class SQLite:
    def __init__(self, journal_mode: str) -> None:
        self.db = sqlite3.connect("rows.db", isolation_level=None)
        self.db.execute("PRAGMA journal_mode=" + journal_mode)
        self.db.execute("PRAGMA synchronous=FULL")
        self.db.execute("PRAGMA wal_autocheckpoint=10")
        self.db.execute("CREATE TABLE IF NOT EXISTS rows (key PRIMARY KEY, value)")

    @property
    def rows(self) -> dict[str, str]:
        return dict(self.db.execute("SELECT key, value FROM rows"))

    def put(self, key: str, value: str) -> None:
        self.db.execute("REPLACE INTO rows VALUES (?, ?)", (key, value))


store = SQLite(bug.removeprefix("sqlite-")) if bug.startswith("sqlite-") else Journal()


class Handler(BaseHTTPRequestHandler):
    def respond(self, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.respond(json.dumps(store.rows).encode())

    def do_PUT(self) -> None:
        store.put(self.path[1:], self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.respond(b"")

    def log_message(self, *_: object) -> None:
        pass


class Server(HTTPServer):
    request_queue_size = 128

    def handle_error(self, *_: object) -> None:
        error = sys.exc_info()[1]
        if not isinstance(error, ConnectionError):
            sys.exit(str(error))


Server(("", port), Handler).serve_forever()
