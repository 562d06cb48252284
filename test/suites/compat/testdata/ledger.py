"""A store in one file, which it syncs only if its habit is "careful". Usage: ledger.py PORT FOLDER HABIT"""
import json
import os
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

port, folder, habit = sys.argv[1:]
ledger = open(os.path.join(folder, "ledger"), "a+b", 0)
os.fsync(os.open(folder, os.O_RDONLY))
ledger.seek(0)
rows = {}
for line in ledger.read().split(b"\n"):
    try:
        rows.update(json.loads(line))
    except (ValueError, TypeError):
        pass  # a torn row
lock = threading.Lock()


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        row = {self.path[1:]: self.rfile.read(int(self.headers["Content-Length"])).decode()}
        with lock:
            ledger.write(b"\n" + json.dumps(row).encode() + b"\n")
            if habit == "careful":
                os.fsync(ledger.fileno())
            rows.update(row)
        self.send_response(204)
        self.end_headers()

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(dict(rows)).encode())

    def log_message(self, *_):
        pass


ThreadingHTTPServer(("", int(port)), Handler).serve_forever()
