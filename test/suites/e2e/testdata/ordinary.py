"""A store with one ordinary habit, or one mistake: PORT FOLDER HABIT NODE PEERS. Node 0 leads, and copies each change to its peers."""

import contextlib
import ctypes
import http.client
import json
import os
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT, FOLDER, HABIT, NODE = sys.argv[1:5]
PEERS = [peer for peer in "".join(sys.argv[5:]).split(",") if peer]
CAPACITY = 60
LIFETIME = 0.5

rows: dict[str, str] = {}
written_at: dict[str, float] = {}
lock = threading.Lock()


def apply(key: str, value: str | None) -> None:
    rows.pop(key, None)
    if value is not None:
        rows[key] = value
        written_at[key] = time.time()
    if HABIT == "evicts" and len(rows) > CAPACITY:
        del rows[next(iter(rows))]


def open_journal() -> int:
    journal = os.open(FOLDER + "/journal", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
    os.fsync(os.open(FOLDER, os.O_RDONLY))
    with open(FOLDER + "/journal", "rb") as lines:
        for line in lines:
            with contextlib.suppress(ValueError):
                apply(*json.loads(line))
    return journal


def change(method: str, key: str, body: str) -> tuple[int, str]:
    if HABIT == "sells-out" and len(rows) >= CAPACITY:
        return 409, "sold out"
    value = body if method == "PUT" else None
    record = f"\n{json.dumps([key, value])}\n".encode()
    if os.write(JOURNAL, record) < len(record):
        return 500, "the disk is full"
    os.fsync(JOURNAL)
    apply(key, value)
    for peer in PEERS if NODE == "0" else []:
        with contextlib.closing(http.client.HTTPConnection(peer)) as connection:
            connection.request(method, "/copy/" + key, body.encode())
            connection.getresponse()
    return 200, ""


def read(key: str) -> tuple[int, str]:
    if key in rows:
        return 200, rows[key]
    return {"misses-as-null": (200, "null"), "misses-as-error": (500, "KeyError")}.get(HABIT, (404, ""))


def respond(method: str, path: str, body: str) -> tuple[int, str]:
    route, _, key = path[1:].partition("/")
    if HABIT == "expires":
        for old in [k for k in rows if written_at[k] < time.time() - LIFETIME]:
            del rows[old]
    if route == "leader":
        return 200, json.dumps(NODE == "0")
    if route == "echo":
        is_mixed_up = HABIT == "mixes-up" and key.endswith("7") and "warmup" not in key
        return 200, json.dumps({"key": "another" if is_mixed_up else key})
    if route == "keys" and NODE != "0":
        return 421, "not the leader"
    if method != "GET":
        return change(method, key, body)
    return read(key) if key else (200, json.dumps(rows))


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def serve(self) -> None:
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(length)
        if len(body) < length:
            return
        with lock:
            status, text = respond(self.command, self.path, body.decode())
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text.encode())))
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_PUT = do_DELETE = serve


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_: object) -> None:
        """A client may leave at any time."""


def wait_in_vfork() -> None:
    """Starts a program that never gets beyond the opening of its input. Unlike os.posix_spawn, ctypes lets other threads run."""
    pipe = f"{FOLDER}/input-{os.getpid()}".encode()
    os.mkfifo(pipe)
    libc = ctypes.CDLL(None)
    actions = ctypes.create_string_buffer(256)
    libc.posix_spawn_file_actions_init(actions)
    libc.posix_spawn_file_actions_addopen(actions, 0, pipe, os.O_RDONLY, 0)
    libc.posix_spawn(None, b"/bin/true", actions, None, (ctypes.c_char_p * 2)(b"true"), None)


JOURNAL = open_journal()
threading.Thread(target=Server(("", int(PORT)), Handler).serve_forever).start()
if HABIT == "spawns":
    wait_in_vfork()
threading.Event().wait()
