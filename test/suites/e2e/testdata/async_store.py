import json, queue, sys, threading, urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

(host, port), folder, peers = sys.argv[1].split(":"), sys.argv[2], sys.argv[3].split(",")
log = open(folder + "/log", "a+")
log.seek(0)
data = dict(json.loads(line) for line in log)  # a deleted key has the value null
waiting = queue.Queue()

class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        key, body = self.path.split("/")[2], self.rfile.read(int(self.headers.get("Content-Length", 0)))
        assert len(body) == int(self.headers.get("Content-Length", 0)), "the sender has died halfway"
        data[key] = body.decode() if self.command == "PUT" else None
        log.write(json.dumps([key, data[key]]) + "\n")
        log.flush()
        self.answer(200, "stored")
        if "X-Copy" not in self.headers:  # the bug: the client has its answer, but no other node has the value
            waiting.put((self.command, key, body))
    do_DELETE = do_PUT

    def do_GET(self):
        key, live = self.path.removeprefix("/keys").lstrip("/"), {k: v for k, v in data.copy().items() if v is not None}
        self.answer(200 if not key or key in live else 404, live.get(key, "") if key else json.dumps(live))

    def answer(self, status, text):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

def replicate():
    for method, key, body in iter(waiting.get, None):
        for peer in peers:
            try:
                urllib.request.urlopen(urllib.request.Request(f"http://{peer}/keys/{key}", body, {"X-Copy": "1"}, method=method), timeout=1).close()
            except OSError:
                pass  # the node is away

threading.Thread(target=replicate, daemon=True).start()
ThreadingHTTPServer((host, int(port)), Handler).serve_forever()
