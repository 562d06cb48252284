"""checkout.py shop PROVIDER MODE | provider: a shop that repeats a failed charge.

With the MODE new-key, it takes a new key after an error. After a timeout it keeps the key, so a busy host does not trigger the bug.
"""

import http.client
import json
import sys
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

charges = {}


def charge(order):
    key = order
    for _ in range(3):
        provider = http.client.HTTPConnection(sys.argv[2], timeout=0.5)
        try:
            provider.request("POST", f"/charges/{order}?token=hunter2", headers={"Key": key})
            response = provider.getresponse()
            response.read()
            if response.status == 200:
                return 200
        except TimeoutError:
            continue
        except (OSError, http.client.HTTPException):
            pass
        finally:
            provider.close()
        if sys.argv[3] == "new-key":
            key = uuid.uuid4().hex
    return 503


class Handler(BaseHTTPRequestHandler):
    def respond(self, status, value):
        body = json.dumps(value).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        self.respond(charge(self.path.split("/")[-1]), {})

    def do_POST(self):
        charges[self.headers["Key"]] = self.path
        self.respond(200, {"charged": True})

    def do_GET(self):
        orders = list(charges.values())
        self.respond(200, {"twice": len(orders) - len(set(orders))})


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, client_address):
        pass


Server(("", 8080), Handler).serve_forever()
