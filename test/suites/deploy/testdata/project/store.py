"""A store that keeps its rows in the SQLite database of its second argument."""

import json
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

database = sqlite3.connect(sys.argv[2], isolation_level=None)
database.execute("PRAGMA synchronous = OFF")
database.execute("CREATE TABLE IF NOT EXISTS rows (key PRIMARY KEY, value)")


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        database.execute("REPLACE INTO rows VALUES (?, ?)", (self.path[1:], value))
        self.respond({})

    def do_GET(self):
        self.respond(dict(database.execute("SELECT * FROM rows")))

    def respond(self, body):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())


HTTPServer.request_queue_size = 128
HTTPServer((sys.argv[3], int(sys.argv[1])), Handler).serve_forever()
