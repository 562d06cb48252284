"""bank.py api LEDGER BUGS | ledger: an API that books at a ledger.

The bugs are words. With credit or debit, that request is repeated under a new token. With note, its error is ignored. With looks, the
API asks the ledger before it repeats a request. With lockout, it refuses a user after a failed booking.
A request that times out is sent again as it was, so a busy host triggers no bug. Only "looks" needs that timeout.
"""

import http.client
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

tokens = {}
locked = set()


def call(method, path, attempts=10):
    ledger = http.client.HTTPConnection(sys.argv[2], timeout=0.5)
    try:
        ledger.request(method, path)
        response = ledger.getresponse()
        body = response.read()
    except TimeoutError:
        if attempts == 1 or "looks" in sys.argv[3]:
            raise
        return call(method, path, attempts - 1)
    except http.client.HTTPException as error:
        raise OSError(error) from error
    finally:
        ledger.close()
    if response.status != 200:
        raise OSError(response.status)
    return json.loads(body)


def book(kind, key):
    bugs = sys.argv[3]
    prefix = "/v2" if "renamed" in bugs else ""
    try:
        call("POST", f"{prefix}/{kind}/{key}?token=0")
    except OSError:
        if kind == "note" and kind in bugs or "looks" in bugs and key in call("GET", "/all"):
            return
        call("POST", f"{prefix}/{kind}/{key}?token={int(kind in bugs)}")


class Handler(BaseHTTPRequestHandler):
    def respond(self, status, value):
        body = json.dumps(value).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        user = self.headers["X-User"]
        if user in locked:
            return self.respond(423, {})
        try:
            book(*self.path.split("/")[1:])
        except OSError:
            if "lockout" in sys.argv[3]:
                locked.add(user)
            return self.respond(503, {})
        return self.respond(200, {})

    def do_POST(self):
        key, token = self.path.split("/")[-1].split("?")
        tokens.setdefault(key, set()).add(token)
        self.respond(200, {})

    def do_GET(self):
        least = 2 if self.path == "/twice" else 1
        self.respond(200, [key for key, seen in list(tokens.items()) if len(seen) >= least])


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, client_address):
        pass


Server(("", 8080), Handler).serve_forever()
