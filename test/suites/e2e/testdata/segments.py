"""A store on one node with a log, which it folds into a snapshot after 300 rows. Its last argument names its bug."""

import json
import os
import socketserver
import sys
import zlib

PORT, BUG = int(sys.argv[1]), sys.argv[2]
folder = os.open(".", os.O_RDONLY)
rows = json.load(open("snapshot")) if os.path.exists("snapshot") else {}
log, valid = os.open("wal", os.O_RDWR | os.O_CREAT | os.O_APPEND), 0
for line in open("wal", "rb"):
    if BUG != "no-checksum" and line[:8] != b"%08x" % zlib.crc32(line[8:]):
        break
    rows.update(json.loads(line[8:]))
    valid += len(line)
os.ftruncate(log, valid)
os.fsync(log)
os.fsync(folder)


def rotate():
    with open("snapshot.new", "w") as new:
        json.dump(rows, new)
        new.flush()
        os.fsync(new.fileno())
    if BUG == "early-truncate":
        os.ftruncate(log, 0)
        os.fsync(log)
    os.rename("snapshot.new", "snapshot")
    os.fsync(folder)
    os.ftruncate(log, 0)
    os.fsync(log)


def store(key, value):
    record = json.dumps({key: value}).encode() + b"\n"
    record = b"%08x" % zlib.crc32(record) + record
    while record:
        record = record[os.write(log, record):]
    os.fsync(log)
    rows[key] = value
    if len(rows) % 300 == 0:
        rotate()


class Handler(socketserver.StreamRequestHandler):
    """Speaks just enough HTTP, because importing http.server would double the time of each crash point."""

    def handle(self):
        request, length = self.rfile.readline().decode().split(), 0
        while header := self.rfile.readline().strip().lower():
            if header.startswith(b"content-length:"):
                length = int(header[15:])
        if length:
            store(request[1][1:], self.rfile.read(length).decode())
        if request:
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + (b"" if length else json.dumps(rows).encode()))


socketserver.TCPServer.allow_reuse_address, socketserver.TCPServer.request_queue_size = True, 64
socketserver.TCPServer(("", PORT), Handler).serve_forever()
