"""causes.py DIR BUG PORT: a store with a journal, and with counters that it rightly never syncs."""

import http.server
import json
import os
import signal
import sys

folder, bug = sys.argv[1:3]
sync_flag = os.O_DSYNC if bug == "writes-through" else 0
journal = os.open(folder + "/journal", os.O_RDWR | os.O_CREAT | os.O_APPEND | sync_flag)
counters = os.open(folder + "/counters", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
os.fsync(os.open(folder, os.O_RDONLY))
rows: dict[str, str] = {}
for line in os.pread(journal, 1 << 26, 0).splitlines():
    if line.endswith(b"]") and line.startswith(b"[") and b"\0" not in line and bug != "forgets":
        rows.update([json.loads(line)])


def stop(*_: object) -> None:
    if bug == "truncates-at-stop":
        os.ftruncate(journal, 0)
        os.fsync(journal)
    os._exit(0)


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass

    def do_PUT(self) -> None:
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        os.write(counters, b".")
        # The padding gives each record pages of its own, which no later sync writes again.
        os.write(journal, b"\n[" + b" " * 9000 + json.dumps([self.path[1:], value]).encode()[1:] + b"\n")
        try:
            if bug not in ("never-syncs", "writes-through"):
                os.fsync(journal)
        except OSError:
            pass
        rows[self.path[1:]] = value
        self.do_GET()

    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(rows).encode())


signal.signal(signal.SIGTERM, stop)
http.server.HTTPServer(("", int(sys.argv[3])), Handler).serve_forever()
