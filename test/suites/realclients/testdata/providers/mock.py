"""A provider in plain HTTP. GET /ran counts the changes that it has run."""

import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ran = []


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def respond(self, body):
        self.send_response_only(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.respond(b"%d" % len(ran))

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        ran.append(self.path)
        self.respond(json.dumps({"id": "re_1", "object": "refund"}).encode())

    def do_DELETE(self):
        ran.append(self.path)
        self.respond(b"")


ThreadingHTTPServer.handle_error = lambda *_: None
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
