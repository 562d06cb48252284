"""A store whose nodes share one folder. Arguments: the host, the port, and a habit."""

import fcntl
import json
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        os.write(log, json.dumps([self.path[1:], value]).encode() + b"\n")
        self.respond("")

    def do_GET(self) -> None:
        with open("../rows") as rows:
            self.respond(json.dumps(dict(json.loads(line) for line in rows if line.endswith("\n"))))

    def respond(self, text: str) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(text.encode())


host, port, habit = sys.argv[1:4]
if habit == "daemon":
    if os.fork():
        os._exit(0)
    os.setsid()
    if os.fork():
        os._exit(0)
log = os.open("../rows", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
if habit.isdigit() and os.fstat(log).st_size > 0:  # a second port, which it opens after a restart
    ThreadingHTTPServer(("127.0.0.1", int(habit)), Handler)
if habit == "locks":
    fcntl.flock(os.open(__file__, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
if habit == "cannot_restart":
    print("no metrics: address already in use", flush=True)
    if os.fstat(log).st_size > 0:
        sys.exit("the log is unreadable")
ThreadingHTTPServer.request_queue_size = 128
server = ThreadingHTTPServer((host, int(port)), Handler)
with open(os.path.join(os.path.dirname(__file__), "address"), "w") as address:
    address.write(f"{host}:{port}")
server.serve_forever()
