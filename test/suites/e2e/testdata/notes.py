"""Notes behind a login, in a service that starts sealed: notes.py none|forgets."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

sessions = set()
unsealed = []
if sys.argv[1] == "forgets":
    for note in Path().glob("note-*"):
        note.unlink()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        cookie = self.headers["Cookie"]
        print("cookie:", cookie)
        note = Path("note-" + self.path[1:])
        if self.path == "/unseal":
            unsealed.append(True)
        elif not unsealed:
            return self.respond(503)
        elif self.path == "/login":
            cookie = "sid=private" + os.urandom(8).hex()
            sessions.add(cookie)
        elif cookie not in sessions and self.path != "/public":
            return self.respond(401)
        elif self.command == "POST":
            note.touch()
        elif not note.exists():
            return self.respond(404, cookie)
        return self.respond(200, cookie)

    def do_GET(self):
        self.do_POST()

    def respond(self, status, cookie=None):
        body = f"hello {cookie}".encode()
        self.send_response_only(status)
        self.send_header("Set-Cookie", cookie or "")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
