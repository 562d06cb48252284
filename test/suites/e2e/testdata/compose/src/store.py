"""A store, and a front end that exits whenever it cannot reach it: store.py app|synced|unsynced."""

import json
import os
import sys
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.request import Request, urlopen

MODE = sys.argv[1]
KEYS = Path("/data/keys")


def forward(method: str, path: str, body: bytes) -> bytes:
    try:
        return bytes(urlopen(Request("http://my_store:9000" + path, body, method=method), timeout=10).read())
    except OSError:
        traceback.print_exc()
        os._exit(1)


def sync(path: Path) -> None:
    if MODE == "synced":
        file = os.open(path, os.O_RDONLY)
        os.fsync(file)
        os.close(file)


def store(method: str, path: str, body: bytes) -> bytes:
    if method == "GET":
        return json.dumps({file.name: file.read_text() for file in KEYS.iterdir()}).encode()
    new = KEYS.parent / os.urandom(8).hex()
    new.write_bytes(body)
    sync(new)
    new.rename(KEYS / path[1:])
    sync(KEYS)
    return b""


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.command == "PUT" and not body:  # the request was cut short
            return
        response = (forward if MODE == "app" else store)(self.command, self.path, body)
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(response), response))

    def do_PUT(self) -> None:
        self.do_GET()


class Server(ThreadingHTTPServer):
    request_queue_size = 256

    def handle_error(self, request: object, client_address: object) -> None:
        pass  # the other side was killed


if MODE == "app":
    forward("GET", "/", b"")
    urlopen("http://node0:9000/").close()
    assert os.environ["BRACES"] == "{{.Port}}"
    assert Path("/shared/formatted").exists()
    Path("/src/written").touch()
elif not Path("/certs/new").exists():
    Path("/certs/old").rename("/certs/new")
Server(("", 8000 if MODE == "app" else 9000), Handler).serve_forever()
