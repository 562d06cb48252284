"""A store with one classic mistake: habits.py PORT HABIT careless|careful. The careful twin needs only what POSIX promises."""

import ctypes
import errno
import glob
import json
import mmap
import os
import struct
import sys
import zlib
from http.server import BaseHTTPRequestHandler, HTTPServer

habit, is_careful = sys.argv[2], sys.argv[3] == "careful"
OUTSIDE = os.getcwd() + "-values"


def sync(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def write(path: str, data: bytes, mode: str = "wb", is_synced: bool = True) -> None:
    with open(path, mode, 0) as file:
        while data:
            data = data[file.write(data):]
        if is_synced:
            os.fsync(file.fileno())


def read(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read()


def encode(rows: dict[str, str]) -> bytes:
    text = json.dumps(rows).encode()
    return b"\n%08x%s\n" % (zlib.crc32(text), text)


def load() -> dict[str, str]:
    if int(read("length")) > os.path.getsize("wal/log"):
        sys.exit("the log is shorter than its recorded length")
    loaded = {}
    for path in ["snap/state", "wal/log", *glob.glob("table*")]:
        for line in read(path).split(b"\n") if os.path.exists(path) else []:
            if line[8:] and line[:8] == b"%08x" % zlib.crc32(line[8:]):
                loaded.update(json.loads(line[8:]))
    return loaded


def replace_state(directory: str) -> None:
    write("snap/state.tmp", encode(rows))
    os.rename("snap/state.tmp", "snap/state")
    sync(directory)


def sync_mapping(descriptor: int) -> None:
    MS_SYNC = 4
    libc = ctypes.CDLL(None)
    libc.mmap.restype = ctypes.c_void_p
    size = os.fstat(descriptor).st_size
    libc.msync(ctypes.c_void_p(libc.mmap(None, size, mmap.PROT_READ, mmap.MAP_SHARED, descriptor, 0)), size, MS_SYNC)


def save(record: bytes) -> None:
    match habit:
        case "rewrite" if not is_careful:
            write("snap/state", encode(rows))
        case "rewrite" | "wrong-directory":
            replace_state("snap" if is_careful else ".")
        case "rename-first":
            write("snap/state.tmp", encode(rows), is_synced=is_careful)
            os.rename("snap/state.tmp", "snap/state")
            sync("snap/state")
            sync("snap")
        case "unlink-first":
            old = glob.glob("table*")
            write(f"table{len(rows)}", encode(rows), is_synced=is_careful)
            sync(".")
            for path in set(old) - {f"table{len(rows)}"}:
                os.unlink(path)
            sync(f"table{len(rows)}")
        case "early-pointer":
            write("wal/log", record, "ab", is_synced=is_careful)
            write("length", b"%12d" % os.path.getsize("wal/log"), "r+b", is_synced=False)
            sync("wal/log")
            sync("length")
        case "early-truncate":
            write("wal/log", record, "ab")
            replace_state("snap" if is_careful else "wal")
            write("wal/log", b"")
        case "read-only-map":
            write("wal/log", record, "ab", is_synced=False)
            with open("wal/log", "r+b" if is_careful else "rb") as file:
                sync_mapping(file.fileno())
        case "short-copy":
            write("wal/log", b"\n" * mmap.PAGESIZE + record, "ab", is_synced=False)
            write("newline", b"\n")
            os.sendfile(os.open("wal/log", os.O_WRONLY | os.O_DSYNC), os.open("newline", os.O_RDONLY), 0, 1 << 20)
        case "outside-renamed":
            write(OUTSIDE + ".tmp", record)
            os.rename(OUTSIDE + ".tmp", OUTSIDE)
            write("wal/log", record, "ab")
        case "outside" | "outside-late":
            write(OUTSIDE, record, "ab", is_synced=is_careful)
            write("wal/log", record, "ab")
            write(OUTSIDE + ".txt", b"a message that nothing reads", "ab", is_synced=False)
        case _:
            write("wal/log", record, "ab", is_synced=is_careful)


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        key = self.path[1:]
        rows[key] = self.rfile.read(int(self.headers["Content-Length"])).decode()
        save(encode({key: rows[key]}))
        self.respond("stored")

    def do_GET(self) -> None:
        if habit == "outside-late" and os.path.exists(OUTSIDE):
            sync(OUTSIDE)
        self.respond(rows)

    def respond(self, content: object) -> None:
        body = json.dumps(content).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if habit == "aio":
    IO_SETUP = {"x86_64": 206, "aarch64": 0}[os.uname().machine]
    ctypes.CDLL(None).syscall(IO_SETUP, 1, ctypes.byref(ctypes.c_ulong()))
if habit in ("idle-ring", "needed-ring"):
    IO_URING_SETUP = 425
    ctypes.CDLL(None, use_errno=True).syscall(IO_URING_SETUP, 1, ctypes.create_string_buffer(120))
    if habit == "needed-ring" and ctypes.get_errno() == errno.ENOSYS:
        sys.exit("no io_uring")
if habit == "own-listener":
    SECCOMP = {"x86_64": 317, "aarch64": 277}[os.uname().machine]
    allow_all = ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0x7FFF0000))
    if ctypes.CDLL(None).syscall(SECCOMP, 1, 8, struct.pack("HP", 1, ctypes.addressof(allow_all))) < 0:
        sys.exit("no seccomp listener")
if habit == "undumpable":  # only a helper, because the plain lab refuses such a server
    if os.fork() == 0:
        PR_SET_DUMPABLE = 4
        ctypes.CDLL(None).prctl(PR_SET_DUMPABLE, 0)
        sync(".")
        os._exit(0)
    os.wait()
if not os.path.exists("length"):
    for name in ["snap/state", "wal/log"]:
        os.makedirs(os.path.dirname(name), exist_ok=True)
        write(name, b"")
    write("length", b"%12d" % 0)
if habit.startswith("outside") and os.path.exists(OUTSIDE):
    read(OUTSIDE)
if habit == "linked-outside" and not os.path.exists(OUTSIDE):
    os.link("wal/log", OUTSIDE)
rows = load()
HTTPServer.request_queue_size = 256
HTTPServer((os.environ["HOST"], int(sys.argv[1])), Handler).serve_forever()
