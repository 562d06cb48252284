"""A store of one node's memory and a shared folder, which refuses to work unless its life went as described."""
import json
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

assert os.getuid() == 65534, "it runs as another user"
assert open("init").read() == "once\n", "init has not run exactly once"
assert (sys.argv[1] == "true") != os.path.exists("started"), "FirstStart is wrong"
open("started", "w").close()
shared: str = sys.argv[2]
state: dict[str, bool] = {"formed": sys.argv[1] != "true" or sys.argv[3] != "0", "busy": False}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/keys":
            self.answer(200, {key: open(f"{shared}/keys/{key}").read() for key in os.listdir(shared + "/keys")})
        else:
            self.answer(200 if state["formed"] else 503, state)

    def do_PUT(self) -> None:
        with open(shared + self.path, "wb") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])))
        self.answer(200, "stored")

    def do_POST(self) -> None:
        _, name, value = self.path.split("/")
        state[name] = value == "on"
        self.answer(200, state)

    def answer(self, status: int, content: object) -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(content).encode())


ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
