"""A node that responds to GET /PORT with the status 200 if it can connect to that port of localhost, and else with 502."""

import socket
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        with socket.socket() as client:
            error = client.connect_ex(("127.0.0.1", int(self.path[1:])))
        self.send_response(502 if error else 200)
        self.end_headers()


HTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
