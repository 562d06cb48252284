"""Offers the calls of a library over HTTP: host.py [HOST:]PORT SYNCHRONOUS. For another library, replace the lines with db."""

import contextlib
import json
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

db = sqlite3.connect("rows.db", isolation_level=None)  # in the node's folder; each statement commits
db.execute("PRAGMA journal_mode = WAL")
db.execute("CREATE TABLE IF NOT EXISTS rows (key PRIMARY KEY, value)")
db.execute(f"PRAGMA synchronous = {sys.argv[2]}")


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        db.execute("REPLACE INTO rows VALUES (?, ?)", (self.path[1:], value))
        self.respond("stored")  # only after the library has returned

    def do_DELETE(self) -> None:
        db.execute("DELETE FROM rows WHERE key = ?", (self.path[1:],))
        self.respond("deleted")

    def do_GET(self) -> None:
        self.respond(dict(db.execute("SELECT key, value FROM rows")))

    def respond(self, content: object) -> None:
        body = json.dumps(content).encode()
        with contextlib.suppress(OSError):  # the client may have given up
            self.send_response_only(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)


HTTPServer.request_queue_size = 256
host, _, port = sys.argv[1].rpartition(":")
HTTPServer((host, int(port)), Handler).serve_forever()
