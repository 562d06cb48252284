"""A shop in one process. Usage: orders.py PORT FOLDER VARIANT"""
import json
import os
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

port, folder, variant = sys.argv[1:]
STOCK = 6
PAGE = 10
path = os.path.join(folder, "orders")
is_restart = os.path.exists(path)
journal = open(path, "a+")
journal.seek(0)
orders = {} if variant == "forgets" else dict(json.loads(line) for line in journal)
lock = threading.Lock()


class Handler(BaseHTTPRequestHandler):
    def respond(self, status, text):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def do_PUT(self):
        value = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        if not self.path.startswith("/orders/"):
            print("no route for", self.path, flush=True)
            return self.respond(404, "no such route")
        key = self.path.removeprefix("/orders/")
        with lock:
            if variant == "stays-closed" and is_restart:
                return self.respond(400, "connection already closed")
            if variant == "sells-out" and len(orders) >= STOCK:
                return self.respond(400, "sold out")
            print(json.dumps([key, value]), file=journal, flush=True)
            orders[key] = value
        self.respond(200, "{}")

    def do_GET(self):
        with lock:
            known = dict(orders)
        key = self.path.removeprefix("/orders/")
        if self.path == "/orders":
            self.respond(200, json.dumps(dict(list(known.items())[:PAGE]) if variant == "has-pages" else known))
        elif key in known and variant == "wrong-index" and is_restart:
            self.respond(200, min(known.values()))
        elif key in known and not (variant == "lost-index" and is_restart and "warmup" not in key):
            self.respond(200, known[key])
        else:
            self.respond(404, "")

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 64


Server(("", int(port)), Handler).serve_forever()
