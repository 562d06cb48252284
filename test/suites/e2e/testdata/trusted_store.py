"""trusted_store.py STORE HABIT: a front end for read_only.py. With the habit "stays", it refuses writes after the store's first error."""

import sys
import threading
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

STORE, HABIT = sys.argv[1:]
failed = threading.Event()


def forward(method: str, path: str, body: bytes) -> tuple[int, bytes]:
    if failed.is_set() and HABIT == "stays" and method == "PUT":
        return 500, b""
    try:
        connection = HTTPConnection(STORE)
        connection.request(method, path, body)
        response = connection.getresponse()
        return response.status, response.read()
    except (OSError, HTTPException):
        return 503, b""


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        status, body = forward(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))))
        if status == 500:
            failed.set()
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.do_PUT()


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
