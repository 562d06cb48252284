"""phases.py PORT BUG: a journal that is rewritten at each restart, at a stop, and after every third write."""

import errno
import json
import os
import signal
import socket
import sys
import zlib

bug = sys.argv[2]


def encode(key: str, value: str) -> bytes:
    record = json.dumps([key, value]).encode()
    return b"%08x%s\n" % (zlib.crc32(record), record)


def write_all(fd: int, data: bytes) -> None:
    while data:
        data = data[os.write(fd, data):]
        if bug == "ignores-count":
            return


def read_journal() -> dict[str, str]:
    found = {}
    with open("journal", "rb", buffering=0) as file:
        for line in file.read().split(b"\n"):
            if not line[8:] or line[:8] != b"%08x" % zlib.crc32(line[8:]):
                break
            key, value = json.loads(line[8:])
            found[key] = value
    return found


def rewrite(kept: dict[str, str], phase: str) -> int:
    fd = os.open("next", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    write_all(fd, b"".join(encode(*row) for row in kept.items()))
    if "unsynced-" + phase not in bug:
        os.fsync(fd)
    if "removed-" + phase in bug:
        os.unlink("journal")
    os.rename("next", "journal")
    os.fsync(directory)
    os.fsync(fd)
    return fd


class Store:
    def __init__(self) -> None:
        is_restart = os.path.exists("journal")
        self.rows = read_journal() if is_restart else {}
        phase = "reopening" if os.path.exists("stopped") else "recovery"
        self.fd = rewrite(self.rows, phase if is_restart else "start")
        self.has_failed = False

    def put(self, key: str, value: str) -> bool:
        if self.has_failed and bug != "goes-on":
            return False
        try:
            write_all(self.fd, encode(key, value))
            os.fsync(self.fd)
            self.rows[key] = value
            if len(self.rows) % 3 == 0:
                self.compact()
        except OSError as error:
            if error.errno == errno.ENOSPC and bug == "frees-space":
                os.ftruncate(self.fd, 0)
            self.has_failed = True
            return False
        return True

    def compact(self) -> None:
        if bug == "goes-on":
            return
        try:
            kept = read_journal()
        except OSError:
            if bug != "ignores-read":
                raise
            kept = {}
        self.fd = rewrite(kept, "load")

    def stop(self, *_: object) -> None:
        rewrite({} if self.has_failed and bug == "spoiled-stop" else self.rows, "stop")
        os.makedirs("stopped", exist_ok=True)
        os._exit(0)

    def respond(self, method: str, key: str, body: str) -> tuple[int, object]:
        if method == "GET":
            return (200, self.rows) if not key else (200 if key in self.rows else 404, {})
        key = key or os.urandom(8).hex()
        return 200 if self.put(key, body) else 500, {"id": key}


directory = os.open(".", os.O_RDONLY)
store = Store()
signal.signal(signal.SIGTERM, store.stop)
listener = socket.create_server((os.environ["HOST"], int(sys.argv[1])))
while True:
    with listener.accept()[0] as connection, connection.makefile("rb") as request:
        words = request.readline().decode().split()
        length = 0
        while header := request.readline().strip().lower():
            if header.startswith(b"content-length:"):
                length = int(header.split(b":")[1])
        if words:
            status, result = store.respond(words[0], words[1][1:], request.read(length).decode())
            text = json.dumps(result).encode()
            connection.sendall(b"HTTP/1.0 %d -\r\nContent-Length: %d\r\n\r\n%s" % (status, len(text), text))
