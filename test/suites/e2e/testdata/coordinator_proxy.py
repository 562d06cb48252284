"""A node of a cluster whose node 0 is the recipe coordinator: coordinator_proxy.py HOST PORT NODE ADDRESS_OF_NODE_0 BUG

The other nodes pass each request on. Node 2 has the bug, such as "/poll=500", and then gives that status for that path.
"""

import gzip
import sys
from http.client import HTTPConnection

import service

NODE, PRIMARY, BUG = sys.argv[3:]
STATUSES = dict(part.split("=") for part in BUG.split("+") if "=" in part and NODE == "2")


class Proxy(service.Handler):
    def route(self):
        status, body = STATUSES.get(self.path.partition("?")[0]), b"planted"
        if status is None:
            connection = HTTPConnection(PRIMARY)
            connection.request(self.command, self.path)
            response = connection.getresponse()
            status, body = response.status, response.read()
        self.send_response(int(status))
        if BUG == "gzip" and self.path.startswith("/poll"):
            self.send_header("Content-Encoding", "gzip")
            body = gzip.compress(body)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = route


service.serve(service.Store(), service.Handler if NODE == "0" else Proxy)
