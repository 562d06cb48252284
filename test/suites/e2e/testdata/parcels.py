"""A shop whose two workers take turns, each with its own connection to a depot. It ships a parcel a little after its response."""

import contextlib
import itertools
import json
import queue
import sys
import threading
import time
from collections.abc import Callable
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

role, port, *settings = sys.argv[1:]
parcels: dict[str, str] = {}
unshipped: queue.Queue[str] = queue.Queue()
FAILURES = (OSError, HTTPException)


def depot(method: str, path: str) -> object:
    _, kind, key = (path + "/").split("/")[:3]
    if method == "PUT" and kind == "parcels":
        parcels.setdefault(key, "new")
    if method == "PUT" and kind == "shipments":
        parcels[key] = "shipped"
    if kind == "unshipped":
        return [key for key, state in list(parcels.items()) if state == "new"]
    return parcels.get(key)


class Worker:
    def __init__(self) -> None:
        self.connection = HTTPConnection(settings[0], timeout=2)
        self.lock = threading.Lock()
        self.skips_next = False

    def call(self, method: str, path: str) -> list[str]:
        try:
            self.connection.request(method, path)
            response = self.connection.getresponse()
            body = response.read()
            if response.status != 200 or not body:
                raise OSError(response.status)
            return list(json.loads(body) or [])
        except FAILURES:
            self.connection.close()
            raise

    def order(self, key: str) -> None:
        with self.lock:
            if self.skips_next:
                self.skips_next = False
                return
            try:
                self.call("PUT", "/parcels/" + key)
            except FAILURES:
                self.skips_next = settings[1] == "stale-worker"
                raise
            unshipped.put(key)

    def insist(self, method: str, path: str) -> list[str]:
        while True:
            with contextlib.suppress(*FAILURES):
                return self.call(method, path)
            time.sleep(0.05)


def recover(worker: Worker) -> None:
    for key in worker.insist("GET", "/unshipped"):
        if settings[1] == "careless-start":
            try:
                worker.call("PUT", "/claims/" + key)
            except FAILURES:
                return
        else:
            worker.call("PUT", "/claims/" + key)  # an error ends the process, which is correct
        unshipped.put(key)


def ship(key: str) -> None:
    Worker().insist("PUT", "/shipments/" + key)


def ship_all() -> None:
    while True:
        threading.Timer(0.5, ship, [unshipped.get()]).start()  # so a kill always finds open work


def shop() -> Callable[[str, str], object]:
    recover(Worker())
    threading.Thread(target=ship_all, daemon=True).start()
    workers = itertools.cycle([Worker(), Worker()])
    return lambda method, path: next(workers).order(path.split("/")[2]) if method == "PUT" else None


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def do_GET(self) -> None:
        try:
            status, body = 200, json.dumps(route(self.command, self.path)).encode()
        except FAILURES:
            status, body = 500, b""
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_GET

    def log_message(self, *_: object) -> None:
        pass


route = depot if role == "depot" else shop()
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", int(port)), Handler).serve_forever()
