"""read_only.py PORT HABIT: a store that refuses writes after a disk error. Each habit but "correct" adds a defect."""

import json
import os
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

HABIT = sys.argv[2]
MARK = "had-error"
lock = threading.Lock()
failed = threading.Event()
journal = os.open("journal", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
with open("journal") as lines:
    rows: dict[str, str] = dict(json.loads(line) for line in lines)
if os.path.exists(MARK) and HABIT == "stays":
    failed.set()
if os.path.exists(MARK) and HABIT == "forgets":
    rows.clear()


def store(key: str, value: str) -> int:
    if failed.is_set():
        if HABIT == "hangs":
            threading.Event().wait()
        return 200 if HABIT == "lies" else 500
    with lock:
        try:
            os.write(journal, (json.dumps([key, value]) + "\n").encode())
        except OSError:
            failed.set()
            os.makedirs(MARK, exist_ok=True)
            return 500
        rows[key] = value
    return 200


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.send_response_only(store(self.path[1:], value))
        self.end_headers()

    def do_GET(self) -> None:
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps(dict(rows)).encode())


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", int(sys.argv[1])), Handler).serve_forever()
