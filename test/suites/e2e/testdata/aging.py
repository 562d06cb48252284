"""A store of one node that logs a panic in cycle 3, but only if it has served cycle 1: aging.py PORT"""

import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

rows = {}


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        key = self.path[1:]
        rows[key] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if key.startswith("chaos-c3.") and any(other.startswith("chaos-c1.") for other in list(rows)):
            print("panic: too old", flush=True)
        self.answer(b"")

    def do_GET(self):
        self.answer(json.dumps(dict(rows)).encode())

    def answer(self, body):
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *args):
        pass


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", int(sys.argv[1])), Handler).serve_forever()
