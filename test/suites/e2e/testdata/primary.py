"""A correct key-value store whose primary is always node 0. A majority has every acknowledged write on disk."""
import json, os, sys, threading, urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

address, nodes, folder = sys.argv[1], sys.argv[2].split(","), sys.argv[3]
primary, quorum = nodes[0], len(nodes) // 2 + 1
changed = threading.Condition()
file = open(folder + "/log", "a+")
file.seek(0)
log = [json.loads(line) for line in file]
replicated = {node: 0 for node in nodes if node != address}  # how many entries each replica has


def append(entries):
    file.write("".join(json.dumps(entry) + "\n" for entry in entries))
    file.flush()
    os.fsync(file.fileno())
    log.extend(entries)


def replicate(node):
    while True:
        with changed:
            changed.wait_for(lambda: replicated[node] < len(log), timeout=0.2)
            start = replicated[node]
            body = json.dumps([start, log[start:]]).encode()
        try:
            with urllib.request.urlopen(f"http://{node}/log", body, timeout=2) as answer:
                count = int(answer.read())
        except OSError:
            continue
        with changed:
            replicated[node] = count
            changed.notify_all()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        start, entries = json.loads(self.body())
        with changed:
            if start <= len(log):
                append(entries[len(log) - start:])
            self.answer(200, str(len(log)))

    def do_PUT(self):
        value = self.body().decode()
        if address != primary:
            return self.answer(421, "not the primary")
        with changed:
            append([[self.path.split("/")[2], value]])
            count = len(log)
            changed.notify_all()
            has_quorum = changed.wait_for(lambda: 1 + sum(n >= count for n in replicated.values()) >= quorum, timeout=5)
        self.answer(200 if has_quorum else 503, "")

    def do_GET(self):
        with changed:
            self.answer(200, primary if self.path == "/primary" else json.dumps(dict(log)))

    def body(self):
        return self.rfile.read(int(self.headers["Content-Length"]))

    def answer(self, status, text):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())


if address == primary:
    for replica in replicated:
        threading.Thread(target=replicate, args=(replica,), daemon=True).start()
ThreadingHTTPServer(("", int(address.split(":")[1])), Handler).serve_forever()
