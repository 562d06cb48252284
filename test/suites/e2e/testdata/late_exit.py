"""A store in a shared folder. After an error of its own disk, a node answers a given number of lists, and exits at the next."""

import json
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

PORT, SHARED, LISTS, LOSES = int(sys.argv[1]), Path(sys.argv[2]), int(sys.argv[3]), sys.argv[4] == "true"
journal = os.open("journal", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
lists_left = None


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        global lists_left
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        try:
            os.write(journal, b"\0")
            os.fsync(journal)
        except OSError:
            lists_left = LISTS
        (SHARED / self.path[1:]).symlink_to(value)  # one call, which a kill cannot interrupt
        self.answer("stored")

    def do_GET(self):
        global lists_left
        is_comparison = "warmup" not in self.path  # the liveness check lists the warm-up's keys
        if is_comparison and lists_left == 0:
            if LOSES:
                for row in SHARED.iterdir():
                    row.unlink()
            os._exit(1)
        if is_comparison and lists_left:
            lists_left -= 1
        self.answer({row.name: os.readlink(row) for row in SHARED.iterdir()})

    def answer(self, content):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(content).encode())

    def log_message(self, *_):
        pass


HTTPServer.request_queue_size = 64
HTTPServer(("", PORT), Handler).serve_forever()
