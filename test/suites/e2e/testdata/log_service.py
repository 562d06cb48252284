"""A log with consumer groups on one node: log_service.py PORT DEFECT. Without arguments, it is the persistent client of that service."""

import collections
import http.server
import json
import sys
import time
import urllib.request

SESSION = 0.3  # seconds for which a member keeps a partition without a poll
PARTITIONS = 2
logs = collections.defaultdict(list)
committed = collections.defaultdict(lambda: -1)
owners = {}


def produce(queue, partition, message):
    log = logs[queue, partition]
    offset = 2 * len(log)
    if sys.argv[2] != "truncates" or not message.endswith("0"):
        log.append({"partition": partition, "offset": offset, "message": message})
    return offset


def poll(queue, group, member):
    records = []
    for partition in range(PARTITIONS):
        owner, seen = owners.get((group, partition), (member, 0))
        if owner == member or time.monotonic() - seen > SESSION:
            owners[group, partition] = member, time.monotonic()
            records += [r for r in logs[queue, partition] if r["offset"] > committed[group, partition]][:10]
    return [r["message"] for r in records] if sys.argv[2] == "no-offsets" else records


def commit(group, partition, offset):
    committed[group, partition] = max(offset, committed[group, partition])


CALLS = {"/produce": produce, "/poll": poll, "/commit": commit}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        args = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path != "/poll":
            print(json.dumps([self.path, args]), file=journal, flush=True)
        result = CALLS[self.path](*args)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"result": result}).encode())


class Server(http.server.HTTPServer):
    request_queue_size = 128


class Client:
    def __init__(self, node):
        self._address, self._opener = node.address, urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self._name = time.monotonic_ns()

    def _call(self, name, *args):
        with self._opener.open(f"http://{self._address}/{name}", json.dumps(args).encode()) as response:
            return json.load(response)["result"]

    def produce(self, queue, partition, message):
        return self._call("produce", queue, partition, message)

    def poll(self, queue, group):
        return self._call("poll", queue, group, self._name)

    def commit(self, queue, group, partition, offset):
        self._call("commit", group, partition, offset)


if len(sys.argv) > 1:
    journal = open("journal", "a+")
    journal.seek(0)
    for path, stored in map(json.loads, journal):
        CALLS[path](*stored)
    Server(("", int(sys.argv[1])), Handler).serve_forever()
else:
    import chaos_client

    chaos_client.serve(Client)
