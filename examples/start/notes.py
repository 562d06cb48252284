"""A key-value store on one node, with the bug of the README. Usage: notes.py [HOST:]PORT FOLDER"""

import json
import os
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

SYNC = False

host, _, port = sys.argv[1].rpartition(":")
folder = sys.argv[2]
path = f"{folder}/notes.log"
lock = threading.Lock()
notes: dict[str, str] = {}


def encode(key: str, value: str) -> bytes:
    return json.dumps([key, value]).encode() + b"\n"


def read_log() -> None:
    """Read the records up to the first one that a crash has left incomplete."""
    if not os.path.exists(path):
        return
    with open(path, "rb") as old:
        for line in old:
            if not line.endswith(b"\n") or b"\0" in line:
                return
            key, value = json.loads(line)
            notes[key] = value


def rewrite_log() -> None:
    """Start a new log, because after a failed fsync the old one can show records that are not on the disk."""
    with open(f"{path}.new", "wb") as new:
        new.writelines(encode(key, value) for key, value in notes.items())
        new.flush()
        os.fsync(new.fileno())
    os.replace(f"{path}.new", path)
    os.fsync(os.open(folder, os.O_RDONLY))


def store(key: str, value: str) -> None:
    record = encode(key, value)
    with lock:
        try:
            if log.write(record) < len(record):
                raise OSError("short write")
            if SYNC:
                os.fsync(log.fileno())
        except OSError:
            os._exit(1)  # the log's contents are unknown after an error, so restart from the disk
        notes[key] = value


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        length = int(self.headers["Content-Length"])
        body = self.rfile.read(length)
        if len(body) < length:
            return  # the connection broke
        store(self.path.removeprefix("/keys/"), body.decode())
        self.respond(200, "stored")

    def do_GET(self) -> None:
        key = self.path.removeprefix("/keys/")
        if key in notes:
            self.respond(200, notes[key])
        else:
            self.respond(404, "no such note")

    def respond(self, status: int, text: str) -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """Keep the log for errors."""


read_log()
rewrite_log()
log = open(path, "ab", buffering=0)
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
