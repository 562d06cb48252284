"""mailer.py server | worker QUEUE PROVIDER SECONDS BUG: a worker that takes mails from a queue, and sends them.

Each mail takes it some seconds. The bug is the role to which its requests have no timeout.
"""

import contextlib
import http.client
import json
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

is_sent = {}


def call(role, method, path):
    address = sys.argv[2] if role == "queue" else sys.argv[3]
    timeout = None if role == sys.argv[5] else 0.3
    with contextlib.closing(http.client.HTTPConnection(address, timeout=timeout)) as connection:
        connection.request(method, path)
        return json.load(connection.getresponse())


def work():
    while True:
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            for key in call("queue", "GET", "/waiting"):
                time.sleep(float(sys.argv[4]))
                call("provider", "POST", f"/mails/{key}")
                call("queue", "POST", f"/sent/{key}")
        time.sleep(0.02)


class Handler(BaseHTTPRequestHandler):
    def respond(self, value):
        body = json.dumps(value).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        is_sent.setdefault(self.path.split("/")[-1], False)
        self.respond({})

    def do_POST(self):
        is_sent[self.path.split("/")[-1]] = True
        self.respond({})

    def do_GET(self):
        self.respond([key for key, sent in list(is_sent.items()) if not sent][:3])


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, client_address):
        pass


if sys.argv[1] == "worker":
    work()
Server(("", 8080), Handler).serve_forever()
