"""A store on one node with compare-and-set. With the argument "blind", it does not compare."""

import json
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

data, lock = {}, threading.Lock()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def handle_request(self):
        key, body = self.path.removeprefix("/keys").lstrip("/"), self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        if self.command == "POST":
            time.sleep(0.01)  # so that other clients change the value first, however the threads are scheduled
        with lock:
            status, text = self.apply(key, body)
        self.send_response(status)
        self.send_header("Content-Length", len(text.encode()))
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_PUT = do_POST = do_DELETE = handle_request

    def apply(self, key, body):
        if not key:
            return 200, json.dumps(data)
        if self.command == "PUT":
            data[key] = body
        elif key not in data:
            return 404, ""
        elif self.command == "DELETE":
            del data[key]
        elif self.command == "POST":
            swap = json.loads(body)
            if data[key] != swap["expected"] and sys.argv[2] != "blind":
                return 412, ""
            data[key] = swap["value"]
        return 200, data.get(key, "")


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", int(sys.argv[1])), Handler).serve_forever()
