"""A sharded store without failover. A node passes a change on to the first owner of its key, which copies it to the second one."""
import json
import sys
import threading
import zlib
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

me, nodes, copies = int(sys.argv[1]), sys.argv[2].split(","), int(sys.argv[3])
rows, order = {}, threading.Lock()


class Handler(BaseHTTPRequestHandler):
    def respond(self, body=b""):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)

    def forward(self, node, path, value):
        peer = HTTPConnection(nodes[node % len(nodes)])
        peer.request("PUT", path, value)
        peer.getresponse().read()

    def do_GET(self):
        self.respond(json.dumps({key: value.decode() for key, value in rows.copy().items() if value}).encode())

    def do_PUT(self):
        _, kind, key = self.path.split("/", 2)
        value, owner = self.rfile.read(int(self.headers.get("Content-Length", 0))), zlib.crc32(key.encode()) % len(nodes)
        if kind == "copy":
            rows[key] = value
        elif owner != me:
            self.forward(owner, self.path, value)
        else:
            with order:
                rows[key] = value
                if copies > 1:
                    self.forward(me + 1, "/copy/" + key, value)
        self.respond()

    do_DELETE = do_PUT


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
