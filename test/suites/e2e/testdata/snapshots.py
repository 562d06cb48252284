"""A store that keeps all rows in one file. BUG selects how it loses them."""
import json, os, sys
from http.server import BaseHTTPRequestHandler, HTTPServer

BUG = "forgets"
port, path = int(sys.argv[1]), sys.argv[2] + "/state.json"
rows = {}
is_unreadable = BUG == "unreadable" and os.path.exists(path)
if BUG == "fails_once" and os.path.exists(path) and not os.path.exists(__file__ + ".failed"):
    open(__file__ + ".failed", "w").close()
    is_unreadable = True
if os.path.exists(path) and BUG != "forgets":
    if BUG == "refuses":
        sys.exit("fatal: the state is locked")
    rows = json.load(open(path))
if BUG == "wears_out":
    with open(path + ".starts", "ab", 0) as starts:
        starts.write(b".")
        if starts.tell() >= 3:
            rows = {}


def save():
    if BUG == "unlinks" and os.path.exists(path):
        os.unlink(path)
    with open(path + ".tmp", "w") as file:
        json.dump(rows, file)
        file.flush()
        if BUG in ("unlinks", "wears_out"):
            os.fsync(file.fileno())
    if BUG == "backs_up" and os.path.exists(path):
        os.rename(path, path + ".old")
    os.rename(path + ".tmp", path)


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        rows[self.path[1:]] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        save()
        self.respond("")

    def do_GET(self):
        self.respond(json.dumps(rows))

    def respond(self, text):
        self.send_response(500 if is_unreadable else 200)
        self.send_header("Content-Length", len(text))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


HTTPServer.request_queue_size = 128
HTTPServer(("", port), Handler).serve_forever()
