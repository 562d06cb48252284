"""A store in memory that demands three credentials, and repeats them in its log and its errors."""

import base64
import json
import os
import shlex
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import quote

LOGIN = os.environ["LOGIN"]
BASIC = "Basic " + base64.b64encode(LOGIN.encode()).decode()
ECHO = " ".join([LOGIN, quote(LOGIN), json.dumps(LOGIN), shlex.quote(LOGIN), BASIC])
rows = {}
failed = set()


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.headers["Authorization"] != BASIC or LOGIN.count("Zq9") != 3:
            return self.answer(401, "wrong login")
        if self.path.endswith("w7") and self.path not in failed:
            failed.add(self.path)
            print("panic:", ECHO, flush=True)
            return self.answer(500, ECHO)
        rows[self.path[1:]] = value
        self.answer(200, "stored")

    def do_GET(self):
        self.answer(*((200, rows) if self.path == "/" else (500, ECHO)))

    def answer(self, status, content):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(content).encode())


print("starting with", ECHO, flush=True)
HTTPServer.request_queue_size = 64
server = HTTPServer(("", int(sys.argv[1])), Handler)
with open("pid", "w") as file:
    print(os.getpid(), file=file)
server.serve_forever()
