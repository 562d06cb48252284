"""A journal of orders. VERSION selects a bug, or an attempt to fix it."""

import json
import os
import signal
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

VERSION = "correct"
path = sys.argv[3] if VERSION == "moves its data" else sys.argv[2] + "/journal"
journal = os.open(path, os.O_RDWR | os.O_CREAT | os.O_APPEND)
os.fsync(os.open(os.path.dirname(path), os.O_RDONLY))
with open(path) as file:
    orders = file.read().split()
is_restart = len(orders) > 0

if VERSION == "forgets":
    orders = []
elif VERSION == "recovers once":
    os.ftruncate(journal, 0)
elif VERSION == "exits":
    signal.signal(signal.SIGCONT, lambda *_: os._exit(1))
os.write(journal, b"\n")  # ends a torn line
lock = threading.Lock()


def append(key: str) -> None:
    with lock:
        if VERSION == "syncs too early":
            os.fsync(journal)
        os.write(journal, key.encode() + b"\n")
        if VERSION not in ("never syncs", "syncs too early", "moves its data"):
            os.fsync(journal)
        orders.append(key)
    time.sleep(0.01)  # lets the next client sync before this one gets its response


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        append(self.path[1:])
        self.respond(None)

    def do_GET(self) -> None:
        if self.path == "/audit":
            self.respond({"doubled": int(VERSION == "charges twice" and is_restart)})
        else:
            self.respond({"found": self.path[1:] in orders})

    def respond(self, value: object) -> None:
        body = json.dumps(value).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", int(sys.argv[1])), Handler).serve_forever()
