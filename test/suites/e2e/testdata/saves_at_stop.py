"""Keeps its rows in memory. With the argument "saves", it writes them to a file when it is asked to stop."""

import json
import os
import signal
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

port, file, habit = int(sys.argv[1]), Path(sys.argv[2], "rows"), sys.argv[3]
rows = json.loads(file.read_text()) if file.exists() else {}


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        rows[self.path[1:]] = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        self.answer(200, "")

    def do_GET(self):
        key = self.path[1:]
        self.answer(200 if not key or key in rows else 404, rows.get(key, "") if key else json.dumps(rows))

    def answer(self, status, text):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


def stop(*_):
    if habit == "saves":
        file.write_text(json.dumps(rows))
    os._exit(0)


signal.signal(signal.SIGTERM, stop)
HTTPServer(("", port), Handler).serve_forever()
