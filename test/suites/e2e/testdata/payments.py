"""payments.py ADDRESS [PROVIDER MAIL MODE]: a payment provider, or a shop that repeats each failed call to it and to its mail server.

The provider gives a new id to each login and each search too. With the MODE blind, the shop sends no idempotency key.
"""

import http.client
import json
import smtplib
import sys
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

charges = {}


def post(path, order):
    headers = {} if sys.argv[4] == "blind" else {"Idempotency-Key": order}
    provider = http.client.HTTPConnection(sys.argv[2], timeout=5)
    try:
        provider.request("POST", path, json.dumps({"order": order}), headers)
        json.load(provider.getresponse())
    finally:
        provider.close()


def mail(order):
    with smtplib.SMTP(sys.argv[3], local_hostname="shop", timeout=5) as server:
        server.login("shop", "made-up")
        server.sendmail("shop@example.com", f"{order}@example.com", "Subject: Thanks\n\nYour order is paid.")


def repeat(call, *args):
    try:
        call(*args)
    except (OSError, ValueError, http.client.HTTPException):
        call(*args)


class Handler(BaseHTTPRequestHandler):
    def respond(self, value):
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())

    def do_PUT(self):
        order = self.path.split("/")[-1]
        for path in ("/login", "/search", "/charges"):
            repeat(post, path, order)
        repeat(mail, order)
        self.respond({})

    def do_POST(self):
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["order"]
        result = {"id": uuid.uuid4().hex, "order": order}
        if self.path == "/charges":
            result = charges.setdefault(self.headers["Idempotency-Key"] or result["id"], result)
        self.respond(result)

    def do_GET(self):
        self.respond([charge["order"] for charge in list(charges.values())])


host, port = sys.argv[1].split(":")
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
