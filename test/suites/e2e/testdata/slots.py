"""A store on one node that writes each row into a slot of one file. Its last argument says how it treats its disk."""

import fcntl
import json
import mmap
import os
import struct
import sys
import threading
import zlib
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT, HABIT = int(sys.argv[1]), sys.argv[2]
SLOT, SIZE = 4096, 512 * 4096
EXT4_IOC_SHUTDOWN = 0x8004587D

if not os.path.exists("slots"):
    with open("new", "wb") as new:
        new.write(bytes(SIZE))
        new.flush()
        os.fsync(new.fileno())
    os.rename("new", "slots")
    os.fsync(os.open(".", os.O_RDONLY))

rows, end = {}, 0
with open("slots", "rb") as stored:
    for offset in range(0, SIZE, SLOT):
        slot = stored.read(SLOT).rstrip(b"\0")
        if not slot:
            continue
        end = offset + SLOT
        if HABIT != "trusting" and slot[:8] != b"%08x" % zlib.crc32(slot[8:]):
            if HABIT.startswith("strict") or stored.read(SLOT).rstrip(b"\0"):
                sys.exit("a slot is damaged")
            end = offset  # the last write was torn
            break
        key, _, value = slot[8:].decode("latin-1").partition(" ")
        rows[key] = value.rstrip(" ")

fd = os.open("slots", os.O_RDWR | (os.O_DIRECT if HABIT == "direct" else 0))
memory, aligned, lock = mmap.mmap(fd, SIZE), mmap.mmap(-1, SLOT), threading.Lock()
if HABIT.startswith("mapped"):
    # Since Linux 6.16, ext4 may cache many slots in one large folio. The next write to such a folio would then save a slot whose own
    # sync has failed, and nothing would be lost. These calls give each slot a page of its own.
    os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
    memory.madvise(mmap.MADV_RANDOM)


def store(key, value):
    global end
    body = f"{key} {value}".encode().ljust(SLOT - 8)
    aligned[:] = b"%08x" % zlib.crc32(body) + body
    if HABIT == "trusting":  # without padding, so that each damage changes a row
        aligned[:] = (bytes(8) + body.rstrip()).ljust(SLOT, b"\0")
    at, end = end, end + SLOT
    if HABIT == "strict-copying":  # an append that no start reads
        with open("copy", "ab") as copy:
            copy.write(b"\xff" * SLOT)
    try:
        if HABIT.startswith("mapped"):
            memory[at:end] = aligned
            memory.flush(at, SLOT)
        else:
            os.pwrite(fd, aligned, at)
            if HABIT != "direct":
                os.fdatasync(fd)
    except OSError:
        if HABIT == "aborting":  # as ext4 does after an error of its own blocks
            fcntl.ioctl(fd, EXT4_IOC_SHUTDOWN, struct.pack("I", 2))
            return False
        if not HABIT.endswith("careless"):
            os._exit(1)
    rows[key] = value
    return True


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self):
        value = self.rfile.read(int(self.headers["Content-Length"])).decode()
        with lock:
            is_stored = store(self.path[1:], value)
        self.send_response(200 if is_stored else 500)
        self.end_headers()

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(dict(rows)).encode())

    def log_message(self, *_):
        pass


ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer(("", PORT), Handler).serve_forever()
