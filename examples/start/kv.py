"""A replicated key-value store, with the bug of docs/guides/describe.md. Usage: kv.py [HOST:]PORT FOLDER PEERS

It guarantees that two nodes have a write when it returns 200.
"""

import json
import os
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

QUORUM = 1

Rows = dict[str, list[float | str]]  # key: [time, value]; the later time wins

host, _, port = sys.argv[1].rpartition(":")
folder, peers = sys.argv[2], sys.argv[3].split(",")
log = open(f"{folder}/log", "a+")
log.seek(0)
rows: Rows = dict(json.loads(line) for line in log)
lock = threading.Lock()


def store(changes: Rows) -> None:
    with lock:
        for key, row in changes.items():
            if key not in rows or row > rows[key]:
                print(json.dumps([key, row]), file=log, flush=True)
                rows[key] = row
        os.fsync(log.fileno())


def send(peer: str, changes: Rows) -> bool:
    try:
        urllib.request.urlopen(f"http://{peer}/copy", json.dumps(changes).encode(), timeout=0.3).close()
        return True
    except OSError:
        return False


def repair() -> None:
    """Give a node that was away what it has missed."""
    while True:
        time.sleep(0.3)
        for peer in peers:
            send(peer, rows.copy())


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        if os.path.exists(f"{folder}/maintenance"):
            self.respond(423, "in maintenance")
            return
        change: Rows = {self.path.removeprefix("/keys/"): [time.time(), self.body()]}
        store(change)
        copies = 1 + sum(send(peer, change) for peer in peers)
        self.respond(200 if copies >= QUORUM else 503, f"{copies} copies")

    def do_POST(self) -> None:
        store(json.loads(self.body()))
        self.respond(200, "copied")

    def do_GET(self) -> None:
        values = {key: str(row[1]) for key, row in rows.copy().items()}
        key = self.path.removeprefix("/keys").lstrip("/")
        if not key:
            self.respond(200, json.dumps(values))
        elif key in values:
            self.respond(200, values[key])
        else:
            self.respond(404, "")

    def body(self) -> str:
        return self.rfile.read(int(self.headers["Content-Length"])).decode()

    def respond(self, status: int, text: str) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))  # or a crash could pass for an empty value
        self.end_headers()
        self.wfile.write(text.encode())


threading.Thread(target=repair, daemon=True).start()
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
