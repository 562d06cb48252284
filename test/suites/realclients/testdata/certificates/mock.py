"""Usage: mock.py KEYS [mutual]. A provider with its own certificate. Each response counts the POSTs so far."""

import ssl
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

charges = []


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        charges.append(self.rfile.read(int(self.headers["Content-Length"])))
        self.do_GET()

    def do_GET(self):
        body = b"%d" % len(charges)
        self.send_response_only(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(f"{sys.argv[1]}/cert.pem", f"{sys.argv[1]}/key.pem")
if "mutual" in sys.argv:
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(f"{sys.argv[1]}/cert.pem")
HTTPServer.handle_error = lambda *_: None
server = HTTPServer(("", 8080), Handler)  # it serves one connection at a time
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
